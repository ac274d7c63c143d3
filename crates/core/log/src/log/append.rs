//! Appends record batches to a partition's log, as a leader or as a follower.
//!
//! An append checks the batch structure, checks producer sequences and transactions, rolls if
//! needed, writes once, and only then updates the in-memory state. A failure before the write
//! changes nothing; a failed write is truncated away.

use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_records::control::TransactionMarker;
use headwater_records::copy::MAX_APPEND_OFFSETS;
use headwater_records::{BatchError, BatchHeader, BatchView, Scratch, batches, patch};

use super::Log;
use crate::error::LogError;
use crate::names::Stage;
use crate::producer::check::{Marker, Origin, ProducerError};
use crate::producer::entry::BatchMetadata;
use crate::producer::{AbortedTransaction, ProducerState, Update};
use crate::segment::{Preallocation, Segment};

/// The parameters of an append, other than the batches.
#[derive(Clone, Copy, Debug)]
pub struct AppendContext {
    /// The leader's epoch, written into the batches.
    pub leader_epoch: LeaderEpoch,
    /// The source of the batches, such as a client or replication.
    pub origin: Origin,
    /// `transaction.version` of the markers in the batches; −1 if there are none.
    pub transaction_version: i16,
    /// Wall clock in milliseconds.
    pub now_ms: i64,
}

impl AppendContext {
    /// The context for a Produce request.
    #[must_use]
    pub fn client(leader_epoch: LeaderEpoch, now_ms: i64) -> AppendContext {
        AppendContext { leader_epoch, origin: Origin::Client, transaction_version: -1, now_ms }
    }
}

/// The offsets and timestamp of appended batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appended {
    /// Offset of the first record.
    pub base_offset: Offset,
    /// Offset of the last record.
    pub last_offset: Offset,
    /// Largest timestamp of the batches, in milliseconds.
    pub max_timestamp: i64,
}

/// The result of a successful append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Append {
    /// The batches are in the log, not yet durable.
    Appended(Appended),
    /// The batches are duplicates, and nothing was written. Holds the offsets of the original
    /// append.
    Duplicate(Appended),
}

impl Append {
    fn duplicate_of(original: BatchMetadata) -> Append {
        Append::Duplicate(Appended {
            base_offset: original.first_offset(),
            last_offset: original.last_offset,
            max_timestamp: original.timestamp,
        })
    }

    /// The offsets of the batches; for duplicates, those of the original append.
    #[must_use]
    pub fn place(&self) -> Appended {
        match self {
            Append::Appended(place) | Append::Duplicate(place) => *place,
        }
    }
}

/// The outcome of a leader's checks.
enum Prepared {
    Duplicate(BatchMetadata),
    /// The batches' headers with their offsets, and their effect on the producer state.
    New(Vec<BatchHeader>, Update),
}

/// Why an append failed.
#[derive(Debug, thiserror::Error)]
pub enum AppendError {
    /// A check of the producer's sequence, epoch or transaction failed.
    #[error(transparent)]
    Producer(#[from] ProducerError),
    /// CORRUPT_MESSAGE: the bytes are not whole batches.
    #[error(transparent)]
    Malformed(BatchError),
    /// INVALID_RECORD: the input is empty or has invalid offsets.
    #[error("{0}")]
    Invalid(&'static str),
    /// RECORD_LIST_TOO_LARGE: more bytes than a segment may have.
    #[error(
        "Message batch size is {size} bytes in append, which exceeds the maximum configured \
         segment size of {limit}."
    )]
    TooLarge {
        /// The size in bytes of the rejected append, which exceeds `segment.bytes`.
        size: usize,
        /// The `segment.bytes` limit that the append exceeds.
        limit: u32,
    },
    /// A follower or observer received offsets below its log end offset, or copied batches do not
    /// start at it.
    #[error(
        "Unexpected offset in append. First offset {first} is less than the next offset {expected}."
    )]
    UnexpectedOffset {
        /// The base offset of the batch that was rejected.
        first: Offset,
        /// The log end offset, at which the batches should start.
        expected: Offset,
    },
    /// The append failed because of an error in the log's storage.
    #[error(transparent)]
    Log(#[from] LogError),
}

/// The marker in a control batch, if it holds one.
pub(crate) fn marker_of(batch: &BatchView<'_>) -> Option<Marker> {
    let mut space = Vec::new();
    let record = batch.records(&mut Scratch::new(), &mut space, 1 << 20).ok()?.next()?.ok()?;
    let marker = TransactionMarker::parse(record.key?, record.value?)?;
    Some(Marker {
        commit: marker.commit,
        coordinator_epoch: marker.coordinator_epoch,
        timestamp: record.timestamp,
    })
}

/// Validates a batch against the producer state. `header` must contain the assigned offsets.
pub(super) fn check_producers(
    producers: &ProducerState,
    update: &mut Update,
    batch: &BatchView<'_>,
    header: &BatchHeader,
    origin: Origin,
    transaction_version: i16,
) -> Result<(), ProducerError> {
    if !header.has_producer_id() {
        return Ok(());
    }
    let marker = if header.is_control() { marker_of(batch) } else { None };
    let empty = header.record_count == 0;
    if header.is_control() && marker.is_none() && !empty && origin != Origin::Replication {
        return Err(ProducerError::MalformedMarker {
            producer_id: header.producer_id,
            offset: header.base_offset,
        });
    }
    producers.check(update, header, marker, origin, transaction_version)
}

impl Log {
    /// Appends batches as the leader: assigns offsets and the leader epoch in place, checks the
    /// producer state, and writes. Client batches must have passed `validate_in_place`.
    ///
    /// # Errors
    /// See [`AppendError`]. The log is unchanged, but offsets may have been assigned in `bytes`.
    pub fn append_as_leader(
        &mut self,
        bytes: &mut [u8],
        context: &AppendContext,
    ) -> Result<Append, AppendError> {
        match self.prepare(bytes, context)? {
            Prepared::Duplicate(original) => Ok(Append::duplicate_of(original)),
            Prepared::New(headers, update) => {
                self.write(bytes, &headers, update, context.now_ms).map(Append::Appended)
            }
        }
    }

    /// Makes the checks of [`Log::append_as_leader`], but writes nothing. Returns its result for
    /// duplicates, and `None` for batches that it would write.
    ///
    /// # Errors
    /// See [`AppendError`].
    pub fn find_duplicate(
        &mut self,
        bytes: &mut [u8],
        context: &AppendContext,
    ) -> Result<Option<Append>, AppendError> {
        Ok(match self.prepare(bytes, context)? {
            Prepared::Duplicate(original) => Some(Append::duplicate_of(original)),
            Prepared::New(..) => None,
        })
    }

    fn prepare(
        &mut self,
        bytes: &mut [u8],
        context: &AppendContext,
    ) -> Result<Prepared, AppendError> {
        self.check_poison()?;

        let mut headers = parse(bytes)?;
        if let Some(old) = headers.iter().find(|header| header.magic != 2) {
            return Err(AppendError::Malformed(BatchError::UnsupportedMagic(old.magic)));
        }

        let mut next = self.log_end_offset;
        let mut position = 0;
        for header in &mut headers {
            let batch = &mut bytes[position..];
            patch::set_base_offset(batch, next);
            patch::set_leader_epoch(batch, context.leader_epoch);
            header.base_offset = next;
            header.leader_epoch = context.leader_epoch;
            if header.last_offset_delta < 0 {
                return Err(AppendError::Invalid("a batch ends before it begins"));
            }
            next = header.next_offset();
            position += header.size();
        }

        let mut update = Update::default();
        let mut position = 0;
        for header in &headers {
            let bytes = &bytes[position..position + header.size()];
            position += header.size();
            if !header.has_producer_id() {
                continue;
            }

            if context.origin == Origin::Client {
                if let Some(original) = self.producers.find_duplicate(header) {
                    return Ok(Prepared::Duplicate(original));
                }
                self.check_producer_known(header)?;
            }

            let batch = BatchView::parse(bytes).map_err(AppendError::Malformed)?;
            let (origin, version) = (context.origin, context.transaction_version);
            let checked =
                check_producers(&self.producers, &mut update, &batch, header, origin, version);
            if let Err(error) = checked {
                return self
                    .find_earlier_duplicate(header)?
                    .map(Prepared::Duplicate)
                    .ok_or(error.into());
            }
        }

        self.check_size(bytes)?;
        Ok(Prepared::New(headers, update))
    }

    /// Appends batches copied from another partition, as the leader. They keep their offsets, get
    /// the leader epoch in place, and must have passed `validate_copied`. The append is one write,
    /// even if it is larger than `segment.bytes`.
    ///
    /// # Errors
    /// See [`AppendError`]; the log is unchanged.
    pub fn append_copied(
        &mut self,
        bytes: &mut [u8],
        context: &AppendContext,
    ) -> Result<Appended, AppendError> {
        self.check_poison()?;
        let mut headers = parse(bytes)?;
        let mut expected = self.log_end_offset;
        if headers[0].base_offset != expected {
            return Err(AppendError::UnexpectedOffset { first: headers[0].base_offset, expected });
        }
        let mut position = 0;
        for header in &mut headers {
            if header.base_offset != expected {
                return Err(AppendError::Invalid("copied batches are not consecutive"));
            }
            patch::set_leader_epoch(&mut bytes[position..], context.leader_epoch);
            header.leader_epoch = context.leader_epoch;
            expected = header.next_offset();
            position += header.size();
        }
        if expected - self.log_end_offset > MAX_APPEND_OFFSETS {
            return Err(AppendError::Invalid("copied batches have more offsets than a segment"));
        }
        self.write(bytes, &headers, Update::default(), context.now_ms)
    }

    /// Appends batches that a follower or observer fetched, keeping their offsets and epochs.
    ///
    /// A single fetched batch that exceeds `segment.bytes` is written to its own segment rather
    /// than rejected, because the leader accepted it under an earlier setting.
    ///
    /// # Errors
    /// See [`AppendError`]; the log is unchanged.
    pub fn append_as_follower(
        &mut self,
        bytes: &[u8],
        now_ms: i64,
    ) -> Result<Appended, AppendError> {
        self.check_poison()?;
        let headers = parse(bytes)?;
        if headers.len() > 1 {
            self.check_size(bytes)?;
        }
        let mut expected = self.log_end_offset;
        for header in &headers {
            // Allow the first batch of an empty log to start below the log end offset, because the
            // fetch offset may fall inside that batch.
            let overlaps = self.log_end_offset == self.log_start_offset
                && expected == self.log_end_offset
                && header.last_offset() >= expected;
            if (header.base_offset < expected && !overlaps) || header.last_offset_delta < 0 {
                return Err(AppendError::UnexpectedOffset { first: header.base_offset, expected });
            }
            expected = header.next_offset();
        }
        let mut update = Update::default();
        for (batch, header) in batches(bytes).zip(&headers) {
            let batch = batch.map_err(AppendError::Malformed)?;
            check_producers(&self.producers, &mut update, &batch, header, Origin::Replication, -1)?;
        }
        self.write(bytes, &headers, update, now_ms)
    }

    fn check_size(&self, bytes: &[u8]) -> Result<(), AppendError> {
        if bytes.len() as u64 > u64::from(self.config.segment_bytes) {
            return Err(AppendError::TooLarge {
                size: bytes.len(),
                limit: self.config.segment_bytes,
            });
        }
        Ok(())
    }

    fn write(
        &mut self,
        bytes: &[u8],
        headers: &[BatchHeader],
        update: Update,
        now_ms: i64,
    ) -> Result<Appended, AppendError> {
        let [first, .., last] = headers else {
            return match headers {
                [only] => self.write_run(bytes, headers, only, only, update, now_ms),
                _ => Err(AppendError::Invalid("no batches")),
            };
        };
        self.write_run(bytes, headers, first, last, update, now_ms)
    }

    fn write_run(
        &mut self,
        bytes: &[u8],
        headers: &[BatchHeader],
        first: &BatchHeader,
        last: &BatchHeader,
        mut update: Update,
        now_ms: i64,
    ) -> Result<Appended, AppendError> {
        debug_assert!(
            first.base_offset >= self.log_end_offset
                || self.log_start_offset == self.log_end_offset,
            "only the first batch of an empty log may begin below the log end offset"
        );
        debug_assert!(
            headers.is_sorted_by(|a, b| a.next_offset() <= b.base_offset),
            "batches do not overlap"
        );

        let max_timestamp = headers.iter().map(|header| header.max_timestamp).max().unwrap_or(-1);
        self.create_folder()?;
        self.write_topic_id()?;
        self.unsettled = true;
        let segment =
            self.segment_for_append(bytes.len(), first, last.last_offset(), max_timestamp, now_ms)?;

        let ahead = Preallocation {
            preallocate: self.config.preallocate_bytes.into(),
            zeros: self.sync.zeros_ahead().min(self.config.headroom_bytes.into()),
            reserve: self.config.reserve_bytes.into(),
            limit: self.config.segment_bytes.into(),
        };
        if let Err((error, truncation_failed)) = segment.append(bytes, headers, ahead) {
            if truncation_failed {
                // The rollback failed, so mark the log unusable instead of returning the possibly
                // transient write error: the end of the file is unknown, even if space is freed.
                let why = format!("{error}, and the file could not be truncated");
                self.poison(&why);
                return Err(LogError::Poisoned(why).into());
            }
            return Err(error.into());
        }

        self.sync.appended(bytes.len() as u64);
        self.log_end_offset = last.next_offset();

        let mut epochs_changed = std::mem::take(&mut self.epochs_wait);
        for header in headers {
            epochs_changed |= self.epochs.assign(header.leader_epoch, header.base_offset);
        }
        if epochs_changed {
            self.sync.epochs_changed();
        }

        self.last_write_ms = now_ms;
        update.note_write(now_ms, self.config.producer_id_expiration_ms);
        let aborted = self.producers.commit(update, self.log_end_offset);
        if !aborted.is_empty()
            && let Err(error) = self.add_aborted(&segment, &aborted)
        {
            // Mark the log unusable: the abort markers are in the log, but their transactions could
            // not be added to the transaction index, so readers would not know that they were
            // aborted.
            self.poison(&error.to_string());
        }

        Ok(Appended {
            base_offset: first.base_offset,
            last_offset: last.last_offset(),
            max_timestamp,
        })
    }

    /// Adds aborted transactions to the active segment's transaction index. A missing or corrupt
    /// index is rebuilt, which reads the segment once.
    fn add_aborted(
        &self,
        active: &Segment,
        aborted: &[AbortedTransaction],
    ) -> Result<(), LogError> {
        if !active.add_aborted(aborted)? {
            self.rebuild_aborted(self.segments.len() - 1)?;
        }
        Ok(())
    }

    /// The active segment if it can take the batches, else a new one.
    fn segment_for_append(
        &mut self,
        size: usize,
        first: &BatchHeader,
        last_offset: Offset,
        max_timestamp: i64,
        now_ms: i64,
    ) -> Result<Arc<Segment>, LogError> {
        let fits = last_offset - self.log_end_offset <= i64::from(i32::MAX);
        let Some(active) = self.active().cloned() else {
            let base =
                if fits { self.log_end_offset.min(first.base_offset) } else { first.base_offset };
            return self.add_segment(base, now_ms);
        };

        let used = active.size()?;
        let aged = match active.first_timestamp()? {
            Some(timestamp) if timestamp >= 0 => max_timestamp.saturating_sub(timestamp),
            _ => now_ms.saturating_sub(self.active_since_ms),
        };
        let limit_ms = self.config.segment_ms - self.config.jitter_ms(&self.dir, active.base().0);
        let is_due = used + size as u64 > u64::from(self.config.segment_bytes) || aged > limit_ms;
        let roll =
            (used > 0 && is_due) || active.is_full(last_offset, self.config.segment_index_bytes)?;
        if !roll {
            return Ok(active);
        }

        // Roll at the log end offset if possible, so that compaction gaps stay inside a segment:
        // recovery treats a gap between segments as lost writes. Always do so for a replicated
        // legacy-format batch, whose header has no base offset if it is compressed.
        let begin = if fits || first.magic != 2 { self.log_end_offset } else { first.base_offset };
        self.roll_at(begin.max(self.log_end_offset), now_ms)
    }

    /// Rolls a new segment at the log end offset. Does nothing if the active segment is empty.
    ///
    /// # Errors
    /// I/O errors; the log is unchanged.
    pub fn roll(&mut self, now_ms: i64) -> Result<(), LogError> {
        self.check_poison()?;
        self.roll_at(self.log_end_offset, now_ms).map(|_| ())
    }

    fn roll_at(&mut self, base: Offset, now_ms: i64) -> Result<Arc<Segment>, LogError> {
        if let Some(active) = self.active().cloned() {
            if active.base() == base {
                return Ok(active);
            }
            self.sync_directory_before_roll()?;
            active.seal()?;
            self.sync.sealed(active);
            self.write_snapshot()?;
        }
        self.add_segment(base, now_ms)
    }

    /// Syncs the directory if a whole segment was filled without a directory sync. Otherwise a
    /// power loss could drop this segment's directory entry but keep a later one, and the log would
    /// lose its beginning.
    fn sync_directory_before_roll(&mut self) -> Result<(), LogError> {
        if !self.sync.has_unsynced_names() {
            return Ok(());
        }
        if let Err(source) = self.disk.sync_dir(&self.dir) {
            let error = LogError::Io { path: self.dir.to_string(), source };
            self.poison(&error.to_string());
            return Err(error);
        }
        self.sync.names_synced();
        Ok(())
    }

    pub(super) fn add_segment(
        &mut self,
        base: Offset,
        now_ms: i64,
    ) -> Result<Arc<Segment>, LogError> {
        let interval = self.config.index_interval_bytes;
        let segment =
            Segment::create(self.disk.clone(), self.dir.clone(), base, interval, Stage::Final)?;
        let segment = Arc::new(segment);
        Arc::make_mut(&mut self.segments).push(segment.clone());
        if self.segments.len() > 1 {
            self.manifest.segments_changed();
        }
        self.active_since_ms = now_ms;
        self.unsettled = true;
        self.sync.names_changed();
        Ok(segment)
    }
}

fn parse(bytes: &[u8]) -> Result<Vec<BatchHeader>, AppendError> {
    let mut headers = Vec::with_capacity(1);
    for batch in batches(bytes) {
        headers.push(*batch.map_err(AppendError::Malformed)?.header());
    }
    if headers.is_empty() {
        return Err(AppendError::Invalid("no batches"));
    }
    Ok(headers)
}
