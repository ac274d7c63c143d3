//! How the only replica of a partition continues without records that it has lost.

use headwater_base::{LeaderEpoch, Offset};
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchBuilder, BatchHeader, BatchOptions, empty_batch};

use super::{AppendError, Log, OpenContext};
use crate::error::LogError;
use crate::manifest::{Entry, Size};

impl Log {
    /// Records the offsets from the log end up to `end` as missing, so that they are not assigned again.
    ///
    /// # Errors
    /// I/O errors.
    pub fn skip_lost_end(mut self, end: Offset, now_ms: i64) -> Result<Log, LogError> {
        self.close()?;
        let last = self.active().map_or(self.log_end_offset, |active| active.base());
        // This single manifest write records the lost offsets atomically. Reopening the log then creates the segment files.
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

    /// Prepares the log for reads that [skip missing batches](super::ReadPlan::skipping_missing). It writes batches of its own, so
    /// the partition must have no other replica.
    ///
    /// # Errors
    /// I/O errors.
    pub fn accept_losses(&mut self, now_ms: i64) -> Result<(), LogError> {
        if !self.has_missing_batches() {
            return Ok(());
        }
        let is_end_missing = self.damage().last().is_some_and(|it| it.offsets.end == self.log_end_offset);
        for index in 0..self.segments.len() {
            self.abort_undecided(index, now_ms)?;
        }
        if is_end_missing { self.append_empty_batch(now_ms) } else { Ok(()) }
    }

    /// Writes an abort marker for each transaction whose marker may be among a segment's missing batches. Otherwise coordinators,
    /// compaction and Apache Kafka would apply the producer's next marker to it.
    fn abort_undecided(&self, index: usize, now_ms: i64) -> Result<(), LogError> {
        let segment = &self.segments[index];
        let Some(mut missing) = segment.missing() else { return Ok(()) };
        let producers = self.load_producers(missing.start, i64::MIN)?;
        let mut markers = Vec::new();
        for aborted in self.rebuild_aborted(index)? {
            if aborted.last_offset == missing.start
                && let Some(producer) = producers.get(aborted.producer_id)
            {
                let marker =
                    TransactionMarker { commit: false, coordinator_epoch: producer.coordinator_epoch };
                let epoch = self.epoch_for_offset(missing.start).unwrap_or(LeaderEpoch::NONE);
                markers.extend(marker.batch(
                    missing.start,
                    epoch,
                    (aborted.producer_id, producer.epoch),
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

    /// A consumer's position passes a gap only when it reads a later batch. Without one, it would never reach the log end.
    fn append_empty_batch(&mut self, now_ms: i64) -> Result<(), LogError> {
        let mut builder = BatchBuilder::new(BatchOptions {
            base_offset: self.log_end_offset,
            leader_epoch: self.latest_epoch().unwrap_or(LeaderEpoch(0)),
            ..BatchOptions::default()
        });
        builder.append(now_ms, None, None, &[]);
        let header = BatchHeader::parse(&builder.build()).expect("the batch was just built");
        match self.append_as_follower(&empty_batch(&header), now_ms) {
            Ok(_) => Ok(()),
            Err(AppendError::Log(error)) => Err(error),
            Err(error) => unreachable!("an empty batch at the log end was rejected: {error}"),
        }
    }
}
