//! The local part of a tiered log, whose oldest records may be only in remote storage.
//!
//! ```text
//! log start        local start        tiered end       log end
//!     │  remote only    │  in both tiers  │  local only   │
//! ```
//!
//! The local start offset is not stored: it is the base offset of the first segment.

use std::ops::Range;

use headwater_base::Offset;
use headwater_records::BatchHeader;

use super::{Log, Removal};
use crate::checkpoint::{EpochEntry, format_epochs};
use crate::disk::{ReadMode, replace_whole};
use crate::epochs::LeaderEpochs;
use crate::error::LogError;
use crate::names::{FileKind, LEADER_EPOCH_CHECKPOINT, file_name};
use crate::producer::ProducerState;

/// The state that a replica needs to start its local log after the records that are in remote
/// storage: their offset range, leader epochs and producer state.
pub struct LogPrefix {
    /// The offset range that the replica does not store locally: from the log start offset to its
    /// first local offset.
    pub offsets: Range<Offset>,
    /// The leader epoch history of the earlier records that the replica does not store locally.
    pub epochs: LeaderEpochs,
    /// The producer state at the end of the log's tiered part, which precedes this replica's local
    /// log.
    pub producers: ProducerState,
}

impl Log {
    /// Whether the topic has `remote.storage.enable`.
    #[must_use]
    pub fn is_tiered(&self) -> bool {
        self.config.local_retention.is_some()
    }

    /// The first offset that can be read from disk.
    #[must_use]
    pub fn local_start_offset(&self) -> Offset {
        let first = self.segments.first().filter(|_| self.is_tiered() || self.keeps_prefix);
        first.map_or(self.log_start_offset, |first| first.base().max(self.log_start_offset))
    }

    /// Whether the log's oldest records are only in remote storage.
    #[must_use]
    pub fn has_remote_prefix(&self) -> bool {
        self.local_start_offset() > self.log_start_offset
    }

    /// Returns the leader epochs and the producer state at the local log start offset. They
    /// initialize the future replica when a tiered log moves to another log directory.
    ///
    /// # Errors
    /// I/O errors.
    pub fn remote_prefix(&self) -> Result<LogPrefix, LogError> {
        let offsets = self.log_start_offset..self.local_start_offset();
        let producers = self.load_producers(offsets.end, i64::MIN)?;
        Ok(LogPrefix { offsets, epochs: self.epochs.clone(), producers })
    }

    /// Durably deletes all local segments and restarts the log at the end of `prefix`, which has
    /// the offsets, leader epochs and producer state of the records in remote storage.
    ///
    /// # Errors
    /// I/O errors; then the log refuses further changes.
    pub fn restart_after(&mut self, prefix: LogPrefix, now_ms: i64) -> Result<(), LogError> {
        debug_assert!(self.is_tiered(), "only a tiered log starts before its first segment");
        self.truncate_fully_and_start_at(prefix.offsets.start, now_ms)?;
        let LogPrefix { offsets, mut epochs, producers } = prefix;
        epochs.truncate_from_end(offsets.end);
        epochs.truncate_from_start(offsets.start);
        // Create the segment after the epoch checkpoint and the producer snapshot. A crash in
        // between leaves an empty log, and opening it discards those files.
        self.write_topic_id()?;
        self.replace_file(LEADER_EPOCH_CHECKPOINT, &format_epochs(epochs.entries()))?;
        let installed = self
            .replace_file(&file_name(offsets.end, FileKind::Snapshot), &producers.snapshot())
            .and_then(|()| self.add_segment(offsets.end, now_ms))
            .and_then(|_| {
                (self.log_end_offset, self.epochs, self.producers) =
                    (offsets.end, epochs, producers);
                self.close()
            });
        installed.inspect_err(|error| self.poison(&error.to_string()))
    }

    fn replace_file(&self, name: &str, bytes: &[u8]) -> Result<(), LogError> {
        let path = self.path(name);
        replace_whole(self.disk.as_ref(), &path, bytes).map_err(LogError::io(&path))
    }

    /// Adds the leader epochs of records in remote storage to the epoch cache; `earlier` lists them
    /// newest first. They are missing after a lost epoch checkpoint was rebuilt from the local
    /// batches.
    pub fn restore_remote_epochs(&mut self, earlier: &[EpochEntry]) {
        for entry in earlier {
            self.epochs.insert(entry.epoch, entry.start_offset);
            self.sync.epochs_changed();
        }
    }

    /// Whether local retention has passed for the records of the active segment.
    ///
    /// # Errors
    /// I/O errors.
    pub fn is_active_segment_expired(&self, now_ms: i64) -> Result<bool, LogError> {
        let (Some(limits), Some(active)) = (self.config.local_retention, self.active()) else {
            return Ok(false);
        };
        Ok(active.size()? > 0 && limits.ms >= 0 && active.local_age_ms(now_ms)? > limits.ms)
    }

    /// Rolls the active segment, so that it can be copied, if it has been open for `min_open_ms`.
    /// Without that limit, records with old timestamps would get a remote segment for each batch.
    ///
    /// # Errors
    /// I/O errors.
    pub fn roll_if_open_for(&mut self, min_open_ms: i64, now_ms: i64) -> Result<(), LogError> {
        // A negative age means that the clock was set back.
        let is_recent = (0..min_open_ms).contains(&now_ms.saturating_sub(self.active_since_ms));
        if is_recent || self.segments.is_empty() { Ok(()) } else { self.roll(now_ms) }
    }

    /// The local start offset if all segments that end at or below `offset` were deleted.
    #[must_use]
    pub fn local_start_without(&self, offset: Offset) -> Offset {
        let kept = self.segments.get(self.segment_for(offset));
        kept.map_or(Offset::ZERO, |kept| kept.base()).max(self.local_start_offset())
    }

    /// The header of the batch that contains `offset`; `None` if the log has no such intact batch.
    ///
    /// # Errors
    /// I/O errors and new damage.
    pub fn batch_at(&self, offset: Offset) -> Result<Option<BatchHeader>, LogError> {
        let segment = self.segments.get(self.segment_for(offset));
        let Some(segment) = segment.filter(|it| it.damage().is_empty()) else { return Ok(None) };
        let found = segment
            .with_temporary_handles(|| segment.locate(offset, u64::MAX, ReadMode::MayWait))?;
        Ok(found.map(|batch| batch.header).filter(|header| header.base_offset <= offset))
    }

    /// The local start offset that local retention allows, if all records below `tiered_end` are in
    /// remote storage.
    ///
    /// # Errors
    /// I/O errors.
    pub fn retained_from(&self, tiered_end: Offset, now_ms: i64) -> Result<Offset, LogError> {
        let Some(limits) = self.config.local_retention else { return Ok(self.log_start_offset) };
        let copied = self.segment_for(tiered_end);
        let mut start = self.local_start_offset();
        let mut bytes_left = self.size_bytes()?;
        for (index, segment) in self.segments[..copied].iter().enumerate() {
            bytes_left -= segment.size()?;
            let is_expired = u64::try_from(limits.bytes).is_ok_and(|limit| bytes_left >= limit)
                || (limits.ms >= 0 && segment.local_age_ms(now_ms)? > limits.ms);
            if !is_expired {
                break;
            }
            start = start.max(self.segments[index + 1].base());
        }
        Ok(start)
    }

    /// The end of the last damaged segment whose records are all below `tiered_end`. If the local
    /// log starts there, the segment's remote copy is read instead.
    #[must_use]
    pub fn copied_damage_end(&self, tiered_end: Offset) -> Option<Offset> {
        let copied = &self.segments[..self.segment_for(tiered_end)];
        let index = copied.iter().rposition(|segment| !segment.damage().is_empty())?;
        Some(self.segments[index + 1].base())
    }

    /// Removes the local segments that end at or below `offset`, whose records must be in remote
    /// storage. It stops at the recovery point, because only a checkpoint makes their leader epochs
    /// durable.
    ///
    /// # Errors
    /// As [`Log::delete_segments`].
    pub fn delete_copied_segments(
        &mut self,
        offset: Offset,
        now_ms: i64,
    ) -> Result<Removal, LogError> {
        match self.segment_for(offset.min(self.recovery_point())) {
            count @ 1.. if self.is_tiered() => self.delete_local_segments(count, now_ms),
            _ => Ok(Removal::default()),
        }
    }
}
