//! The log of one partition.

mod append;
mod close;
pub(crate) mod compacted;
mod duplicates;
mod epoch_recovery;
mod export;
mod inspect;
mod lost;
mod missing;
mod open;
mod prefix;
mod producers;
mod read;
mod removal;
mod repair;
mod replace;
mod retention;
mod salvage;
mod sync;
mod tiered;
mod timestamps;
mod truncate;

use std::ops::Range;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset, Uuid, planted};

use crate::aside::SetAside;
use crate::config::LogConfig;
use crate::disk::Disk;
use crate::epochs::LeaderEpochs;
use crate::error::LogError;
use crate::manifest::Manifest;
use crate::producer::ProducerState;
use crate::segment::Segment;

pub(crate) use append::marker_of;
pub use append::{Append, AppendContext, AppendError, Appended};
pub use duplicates::BatchSearch;
pub use export::{ExportedSegment, Uncopied};
pub use inspect::Inspection;
pub use open::{OpenContext, RecoveryReport};
pub use read::{Found, LogSlice, ReadPlan};
pub use removal::Removal;
pub use repair::{Repair, RepairError, Repaired};
pub use replace::recover_replaced_logs;
pub use retention::{DeletableSegment, Reason};
pub use salvage::Salvage;
pub use sync::SyncPlan;
pub use tiered::LogPrefix;
pub use timestamps::TimeSearch;

/// A callback through which the log's owner grants brief mutable access to the log.
pub type WithLog<'a> = &'a mut dyn FnMut(&mut dyn FnMut(&mut Log));

/// A partition's log. It has a single writer; read-only methods take `&self`.
pub struct Log {
    disk: Arc<dyn Disk>,
    dir: Arc<str>,
    config: LogConfig,
    topic_id: Option<Uuid>,
    /// Whether `partition.metadata` is on disk.
    topic_id_written: bool,
    /// The segments, oldest first; the last one is active. Empty if the log has never had a record.
    segments: Arc<Vec<Arc<Segment>>>,
    manifest: Arc<Manifest>,
    log_start_offset: Offset,
    log_end_offset: Offset,
    /// Whether the log starts before its first segment although tiering is disabled; see
    /// `prefix.rs`.
    keeps_prefix: bool,
    /// When the active segment was created or opened, in milliseconds.
    active_since_ms: i64,
    /// When the log was last appended to or opened. No batch was written later.
    last_write_ms: i64,
    epochs: LeaderEpochs,
    /// Whether an update of the leader epoch checkpoint is deferred until the next append.
    epochs_wait: bool,
    producers: ProducerState,
    sync: sync::SyncState,
    /// Whether closing the log must seal and sync the active segment even without unsynced appends,
    /// because its files may not be in their clean shutdown state.
    unsettled: bool,
    /// Whether recovery changed the length of the active segment's file. If so, a clean shutdown
    /// must sync that file.
    length_is_new: bool,
    /// Whether a segment replacement is in progress. While it is, no segment may be removed from
    /// the log.
    claimed: bool,
    /// The offset up to which the log was compacted, as stored in [`crate::names::COMPACTED`].
    compacted_to: Offset,
    /// The offset that is stored in [`crate::names::EXPIRED`].
    expired_to: Offset,
    /// Whether the partition's directory has yet to be created, because the attempts so far have
    /// failed.
    folder_is_missing: bool,
    /// Files with data that recovery or truncation removed, oldest first.
    set_aside: Vec<SetAside>,
    /// Whether damage was recorded since the log was opened. If not, the segments need not be
    /// checked for it.
    may_be_damaged: bool,
    /// The offset range in which damaged batches were skipped while the producer state was rebuilt.
    /// Duplicate detection lacks those batches.
    unreplayed: Option<Range<Offset>>,
    /// Pending searches for a producer's earlier batches in remote storage. An append requests such
    /// a search to detect duplicates.
    batch_searches: Vec<BatchSearch>,
    /// Whether batches missing from this log are skipped as permanently lost, because no other
    /// replica can restore them; see [`Log::accept_losses`].
    skips_missing: bool,
    poisoned: Option<String>,
}

impl Log {
    /// The partition directory, relative to the log directory.
    #[must_use]
    pub fn dir_name(&self) -> &str {
        &self.dir
    }

    /// The topic's id, once it is known.
    #[must_use]
    pub fn topic_id(&self) -> Option<Uuid> {
        self.topic_id
    }

    /// The log's settings.
    #[must_use]
    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    /// Replaces the settings. They apply from the next append. They never move the log start
    /// offset, even if they disable tiering; see [`Log::has_stale_prefix`].
    pub fn set_config(&mut self, config: LogConfig) {
        self.keeps_prefix = config.local_retention.is_none() && self.has_remote_prefix();
        self.config = config;
    }

    /// The first offset that can be read.
    #[must_use]
    pub fn log_start_offset(&self) -> Offset {
        self.log_start_offset
    }

    /// The offset that the next record gets.
    #[must_use]
    pub fn log_end_offset(&self) -> Offset {
        self.log_end_offset
    }

    /// How far a `read_committed` consumer may read: the first offset of an undecided transaction,
    /// or the high watermark.
    #[must_use]
    pub fn last_stable_offset(&self, high_watermark: Offset) -> Offset {
        planted!(self.config.planted, StablePastOpen, return high_watermark);
        let unstable = self.producers.first_unstable_offset(high_watermark);
        unstable
            .map_or(high_watermark, |offset| offset.max(self.log_start_offset).min(high_watermark))
    }

    /// Passes on the high watermark, so that completed transactions below it can be dropped from
    /// the producer state.
    pub fn on_high_watermark(&mut self, high_watermark: Offset) {
        self.producers.on_high_watermark(high_watermark);
    }

    /// The producer state.
    #[must_use]
    pub fn producers(&self) -> &ProducerState {
        &self.producers
    }

    /// Expires producers that have been idle for `producer_id_expiration_ms`.
    pub fn expire_producers(&mut self, now_ms: i64) {
        self.producers.remove_expired(now_ms, self.config.producer_id_expiration_ms);
    }

    /// The leader epochs and where they start.
    #[must_use]
    pub fn epochs(&self) -> &LeaderEpochs {
        &self.epochs
    }

    /// The newest leader epoch, from batches or [`Log::assign_epoch`].
    #[must_use]
    pub fn latest_epoch(&self) -> Option<LeaderEpoch> {
        self.epochs.latest().map(|entry| entry.epoch)
    }

    /// The result for an OffsetForLeaderEpoch request; see [`LeaderEpochs::end_offset_for`].
    #[must_use]
    pub fn end_offset_for_epoch(&self, epoch: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        self.epochs.end_offset_for(epoch, self.log_end_offset)
    }

    /// Records that a leader epoch starts at the log end offset. A new leader calls this before it
    /// appends.
    ///
    /// The checkpoint file is not written for an epoch without records: the first epoch after a
    /// restart would start at the same offset and replace the entry.
    pub fn assign_epoch(&mut self, epoch: LeaderEpoch) {
        self.epochs_wait |= self.epochs.assign(epoch, self.log_end_offset);
    }

    /// Copies the leader epoch cache from the log of which this log is a complete copy. The copied
    /// batches do not show where an epoch started if compaction removed its first batches.
    pub fn copy_epochs_of(&mut self, original: &Log) {
        if self.epochs != original.epochs {
            self.epochs = original.epochs.clone();
            self.sync.epochs_changed();
        }
    }

    /// Bytes of all segments.
    ///
    /// # Errors
    /// I/O errors.
    pub fn size_bytes(&self) -> Result<u64, LogError> {
        self.segments.iter().map(|segment| segment.size()).sum()
    }

    /// How many segments there are.
    #[must_use]
    pub fn segment_count(&self) -> usize {
        self.segments.len()
    }

    /// Base offsets of the segments, oldest first.
    pub fn segment_bases(&self) -> impl ExactSizeIterator<Item = Offset> + '_ {
        self.segments.iter().map(|segment| segment.base())
    }

    /// Marks the log as failed, so that it rejects all further changes. Used, for instance, after a
    /// failed sync, when the state in memory may not match the disk.
    pub fn poison(&mut self, why: &str) {
        self.poisoned.get_or_insert_with(|| why.to_owned());
    }

    /// # Errors
    /// [`LogError::Poisoned`] if the log has failed.
    pub fn check_poison(&self) -> Result<(), LogError> {
        match &self.poisoned {
            Some(why) => Err(LogError::Poisoned(why.clone())),
            None => Ok(()),
        }
    }

    pub(crate) fn is_writable(&self) -> bool {
        self.poisoned.is_none()
    }

    pub(crate) fn active(&self) -> Option<&Arc<Segment>> {
        self.segments.last()
    }

    /// Index of the last segment with a base offset of at most `offset`, or 0 if there is none.
    fn segment_for(&self, offset: Offset) -> usize {
        self.segments.partition_point(|segment| segment.base() <= offset).saturating_sub(1)
    }

    fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.dir)
    }
}
