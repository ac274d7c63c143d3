//! Keeps a partition available after records have been lost on every replica.

use std::ops::Range;

use headwater_base::{LeaderEpoch, Offset, ProducerId};
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchBuilder, BatchHeader, BatchOptions, empty_batch};

use super::{AppendError, Log, OpenContext};
use crate::damage::{Damage, LOSS_TIMESTAMP};
use crate::error::LogError;
use crate::producer::entry::ProducerEntry;
use crate::segment::expected::{Entry, Size};

impl Log {
    /// Records the offsets from the log end up to `end` as missing, so that they are not assigned
    /// again. The range is extended until it has an offset for each open transaction's abort
    /// marker, and one more that stays missing.
    ///
    /// # Errors
    /// I/O errors.
    pub fn skip_lost_end(mut self, end: Offset, now_ms: i64) -> Result<Log, LogError> {
        let end =
            end.max(self.log_end_offset + self.producers.open_transactions().len() as i64 + 1);
        self.close()?;
        let last = self.active().map_or(self.log_end_offset, |active| active.base());
        // This single manifest write records the lost offsets atomically. Reopening the log then
        // creates the segment files.
        self.manifest.update(|entries| {
            entries.extend([(last, Entry::new(Size::Incomplete)), (end, Entry::new(Size::Active))]);
        })?;
        let context = OpenContext {
            topic_id: self.topic_id,
            log_start_offset: self.log_start_offset,
            ..OpenContext::clean(now_ms)
        };
        let (mut log, _) = Log::open(self.disk, &self.dir, self.config, &context)?;
        log.sync.folder_is_new();
        Ok(log)
    }

    /// Accepts the loss of missing batches, preparing the log for reads that [skip
    /// them](super::ReadPlan::skipping_missing). This writes batches that are not replicated, so
    /// the partition must have no other replica.
    ///
    /// # Errors
    /// I/O errors.
    pub fn accept_losses(&mut self, now_ms: i64) -> Result<(), LogError> {
        if !self.has_missing_batches() {
            return Ok(());
        }
        let is_end_missing =
            self.damage().last().is_some_and(|it| it.offsets.end == self.log_end_offset);
        for index in 0..self.segments.len() {
            self.abort_undecided(index, now_ms)?;
        }
        if is_end_missing {
            self.append_empty_batch(now_ms)?;
        }
        self.skips_missing = true;
        Ok(())
    }

    /// Whether [`Log::accept_losses`] has accepted the loss of all missing offset ranges, so that
    /// they can be skipped.
    #[must_use]
    pub fn skips_missing(&self) -> bool {
        self.skips_missing
    }

    /// Writes an abort marker for each transaction whose marker may be among a segment's missing
    /// batches. Otherwise coordinators, compaction and Apache Kafka would apply the producer's next
    /// marker to it.
    fn abort_undecided(&self, index: usize, now_ms: i64) -> Result<(), LogError> {
        let segment = &self.segments[index];
        let Some(mut missing) = segment.missing() else { return Ok(()) };
        let producers = self.load_producers(missing.start, i64::MIN)?;
        let mut markers = Vec::new();
        for aborted in self.rebuild_aborted(index)? {
            if aborted.last_offset == missing.start
                && let Some(producer) = producers.get(aborted.producer_id)
            {
                markers.extend(self.abort_marker(
                    missing.start,
                    aborted.producer_id,
                    producer,
                    now_ms,
                ));
                missing.start = aborted.last_offset + 1;
            }
        }
        if markers.is_empty() {
            return Ok(());
        }
        segment.replace_tail(segment.size()?, &markers)?;
        segment.set_missing(missing)
    }

    /// Appends an abort marker for each open transaction, because the records that followed them
    /// are lost with their markers. The partition must have no other replica.
    ///
    /// # Errors
    /// I/O errors.
    pub fn abort_open_transactions(&mut self, now_ms: i64) -> Result<(), LogError> {
        for (_, id) in Vec::from_iter(self.producers.open_transactions()) {
            let Some(producer) = self.producers.get(id) else { continue };
            let marker =
                TransactionMarker { commit: false, coordinator_epoch: producer.coordinator_epoch };
            let epoch = self.latest_epoch().unwrap_or(LeaderEpoch(0));
            let batch = marker.batch(self.log_end_offset, epoch, (id, producer.epoch), now_ms);
            self.append_own_batch(&batch, now_ms)?;
        }
        Ok(())
    }

    fn abort_marker(
        &self,
        offset: Offset,
        id: ProducerId,
        producer: &ProducerEntry,
        now_ms: i64,
    ) -> Vec<u8> {
        let marker =
            TransactionMarker { commit: false, coordinator_epoch: producer.coordinator_epoch };
        let epoch = self.epoch_for_offset(offset).unwrap_or(LeaderEpoch::NONE);
        marker.batch(offset, epoch, (id, producer.epoch), now_ms)
    }

    /// Builds the batches that replace the damaged offsets before `end` when an operator accepts
    /// their loss: an abort marker for each transaction whose marker may be lost, then empty
    /// batches. The leader writes them as a [repair](super::Repair::run), and the followers repair
    /// their logs with them.
    ///
    /// Returns `None` if the transactions that were open before the lost range cannot be aborted in
    /// it: the range has too few offsets for the abort markers, or it does not end the segment, so
    /// their real markers may still follow.
    ///
    /// # Errors
    /// I/O errors.
    pub fn batches_for_loss(
        &self,
        damage: &Damage,
        end: Offset,
    ) -> Result<Option<Vec<u8>>, LogError> {
        let index = self.segment_for(damage.offsets.start);
        let before = self.load_producers(damage.offsets.start, i64::MIN)?;
        let after = match self.segments.get(index + 1) {
            Some(next) => self.snapshot_at(next.base())?.unwrap_or_default(),
            None => self.producers.clone(),
        };

        let mut offset = damage.offsets.start.max(self.log_start_offset);
        let ends_segment = damage.is_missing() && end == damage.offsets.end;
        let mut batches = Vec::new();
        for (_, id) in before
            .open_transactions()
            .filter(|it| after.open_transactions().all(|open| open != *it))
        {
            let Some(producer) = before.get(id).filter(|_| ends_segment && offset < end) else {
                return Ok(None);
            };
            // Give the abort marker the producer's last timestamp. Using the current time in the
            // middle of the log would break offset lookups by timestamp.
            batches.extend(self.abort_marker(offset, id, producer, producer.last_timestamp));
            offset = offset + 1;
        }

        while offset < end {
            // End each empty batch at a leader epoch boundary, because a follower would treat a
            // batch that crosses one as log divergence.
            let next_epoch =
                self.epochs.entries().iter().map(|it| it.start_offset).find(|it| *it > offset);
            let next = next_epoch.map_or(end, |start| start.min(end));
            let epoch = self.epoch_for_offset(offset).unwrap_or(LeaderEpoch::NONE);
            batches.extend(empty_batch_for(offset..next, epoch, LOSS_TIMESTAMP));
            offset = next;
        }

        Ok(Some(batches))
    }

    /// Appends an empty batch so that consumers can reach the log end: a consumer's position
    /// advances past an offset gap only when it reads a later batch.
    fn append_empty_batch(&mut self, now_ms: i64) -> Result<(), LogError> {
        let offsets = self.log_end_offset..self.log_end_offset + 1;
        let batch = empty_batch_for(offsets, self.latest_epoch().unwrap_or(LeaderEpoch(0)), now_ms);
        self.append_own_batch(&batch, now_ms)
    }

    fn append_own_batch(&mut self, batch: &[u8], now_ms: i64) -> Result<(), LogError> {
        match self.append_as_follower(batch, now_ms) {
            Ok(_) => Ok(()),
            Err(AppendError::Log(error)) => Err(error),
            Err(error) => unreachable!("a batch at the log end was rejected: {error}"),
        }
    }
}

/// Builds an empty record batch that spans `offsets`, which must all be in one segment.
fn empty_batch_for(
    offsets: Range<Offset>,
    leader_epoch: LeaderEpoch,
    max_timestamp: i64,
) -> Vec<u8> {
    let options =
        BatchOptions { base_offset: offsets.start, leader_epoch, ..BatchOptions::default() };
    let mut builder = BatchBuilder::new(options);
    builder.append(0, None, None, &[]);
    let header = BatchHeader::parse(&builder.build()).expect("the batch was just built");
    let last_offset_delta = i32::try_from(offsets.end - offsets.start - 1).unwrap_or(i32::MAX);
    empty_batch(&BatchHeader { last_offset_delta, max_timestamp, ..header })
}
