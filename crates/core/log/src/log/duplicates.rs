//! Detects duplicate producer batches when the producer state is incomplete, after it was loaded
//! from a snapshot or rebuilt from a damaged log.
//!
//! A snapshot has only each producer's last batch, and a replay skips damaged batches. In both
//! cases a resent batch could be appended twice, or be rejected as out of order, after which its
//! producer sends it again with a new epoch. So an append whose result depends on damaged batches
//! fails with [`LogError::Damaged`], and the producer retries until another replica leads. One that
//! depends on batches in remote storage fails with [`LogError::not_cached`] until its
//! [`BatchSearch`] has finished.

use headwater_base::{Offset, ProducerEpoch, ProducerId};
use headwater_records::{BatchHeader, BatchView, batches};

use super::Log;
use crate::disk::ReadMode;
use crate::error::LogError;
use crate::producer::entry::{BATCHES_TO_RETAIN, BatchMetadata};

/// How many bytes before a producer's last batch are searched for its earlier batches.
const LOOK_BACK_BYTES: u64 = 64 << 20;
/// The maximum number of queued searches of remote storage for duplicate batches. When the queue is
/// full, a producer's search is requested again on a later retry.
const MAX_PENDING_SEARCHES: usize = 64;

/// The state of a backward search for a producer's earlier batches, for duplicate detection. It
/// lets the search continue from the local log into remote storage.
#[derive(Clone, Debug)]
pub struct BatchSearch {
    producer: (ProducerId, ProducerEpoch),
    /// The producer's known batches, oldest first.
    found: Vec<BatchMetadata>,
    before: Offset,
    bytes_left: u64,
}

impl BatchSearch {
    /// The lowest offset reached so far by the backward search for a producer's earlier batches.
    #[must_use]
    pub fn before(&self) -> Offset {
        self.before
    }

    /// Whether the search for a producer's earlier batches can stop: it has found enough for
    /// duplicate detection, reached sequence 0, or used up its byte limit.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.found.len() >= BATCHES_TO_RETAIN
            || self.found[0].first_sequence() == 0
            || self.bytes_left == 0
    }

    /// Continues the backward search for a producer's recent batches in `bytes`, the next older
    /// part of the log, which the caller must have verified. Skips offsets that were already
    /// searched.
    pub fn scan(&mut self, bytes: &[u8]) {
        let end = self.before;
        let mut found = Vec::new();
        for batch in batches(bytes).map_while(Result::ok).take_while(|it| it.base_offset < end) {
            self.skip_to(batch.base_offset);
            if (batch.producer_id, batch.producer_epoch) == self.producer && !batch.is_control() {
                found.push(BatchMetadata::of(batch.header()));
            }
        }
        found.append(&mut self.found);
        self.found = found;
        self.bytes_left = self.bytes_left.saturating_sub(bytes.len() as u64);
    }

    /// Makes the backward search for a producer's batches continue below `offset`.
    pub fn skip_to(&mut self, offset: Offset) {
        self.before = self.before.min(offset);
    }
}

impl Log {
    /// Dequeues the oldest pending search for a producer's earlier batches, which an append
    /// requested for duplicate detection.
    pub fn take_batch_search(&mut self) -> Option<BatchSearch> {
        (!self.batch_searches.is_empty()).then(|| self.batch_searches.remove(0))
    }

    /// Adds the earlier batches that `search` found to the producer's duplicate-detection state,
    /// unless that state has been replaced since the search began.
    pub fn finish_batch_search(&mut self, search: &BatchSearch) {
        let (id, epoch) = search.producer;
        self.batch_searches.retain(|pending| pending.producer != search.producer);
        let oldest = self
            .producers
            .get(id)
            .filter(|it| it.epoch == epoch)
            .and_then(|it| it.batches().first());
        if let Some(at) = search.found.iter().position(|batch| Some(batch) == oldest) {
            self.producers.complete(id, &search.found[..at]);
        }
    }

    /// Creates a search of remote storage for a producer's recent batches, for duplicate detection.
    /// `local` holds the batches already found on disk. Returns `None` if no search is needed.
    fn remote_search(&self, id: ProducerId, local: &[BatchMetadata]) -> Option<BatchSearch> {
        let entry = self.producers.get(id).filter(|_| self.has_remote_prefix())?;
        let found = [local, entry.batches()].concat();
        let before = found.first()?.first_offset().min(self.local_start_offset());
        let search =
            BatchSearch { producer: (id, entry.epoch), found, before, bytes_left: LOOK_BACK_BYTES };
        Some(search).filter(|it| !it.is_finished())
    }

    /// Records the offset range of the corrupt batches that were skipped when the producer state
    /// was rebuilt.
    pub(super) fn note_unreplayed(&mut self) -> Result<(), LogError> {
        let mut skipped = self.damage();
        // If there is a producer snapshot at the end of the last damaged segment, the producer
        // state already includes the corrupt batches, so do not record them as skipped.
        let next = skipped
            .last()
            .and_then(|last| self.segments.get(self.segment_for(last.offsets.start) + 1));
        if let Some(next) = next
            && self.snapshot_at(next.base())?.is_some()
        {
            skipped.clear();
        }
        let ranges = skipped.into_iter().map(|damage| damage.offsets).chain(self.unreplayed.take());
        self.unreplayed =
            ranges.reduce(|all, next| all.start.min(next.start)..all.end.max(next.end));
        Ok(())
    }

    /// Once all corruption is repaired, replays the previously skipped batches into the producer
    /// state.
    pub(super) fn replay_repaired(&mut self) -> Result<(), LogError> {
        if let Some(offsets) = self.unreplayed.clone().filter(|_| self.damage().is_empty()) {
            for index in self.segment_for(offsets.start)..=self.segment_for(offsets.end + -1) {
                self.replay_completed(index)?;
            }
            self.unreplayed = None;
        }
        Ok(())
    }

    /// Fails if this producer's latest batch may be in a damaged part of the log, and so may be
    /// missing from the producer state.
    pub(super) fn check_producer_known(&self, header: &BatchHeader) -> Result<(), LogError> {
        let Some(unreplayed) = &self.unreplayed else { return Ok(()) };
        let last = self.producers.get(header.producer_id).and_then(|entry| entry.last_batch());
        self.check_undamaged(last.map_or(Offset::ZERO, |batch| batch.last_offset), unreplayed.end)
    }

    /// Fails if the log has a damaged range that overlaps `start..end`. Missing batches that will
    /// not be repaired are ignored.
    fn check_undamaged(&self, start: Offset, end: Offset) -> Result<(), LogError> {
        let mut damage =
            self.damage().into_iter().filter(|it| !(self.skips_missing && it.is_missing()));
        let found = damage.find(|it| it.offsets.start < end && start < it.offsets.end);
        found.map_or(Ok(()), |damage| Err(LogError::Damaged(Box::new(damage))))
    }

    /// Checks whether an out-of-order batch duplicates an earlier one. The earlier batches are
    /// looked up in the log, once per producer.
    pub(super) fn find_earlier_duplicate(
        &mut self,
        header: &BatchHeader,
    ) -> Result<Option<BatchMetadata>, LogError> {
        let entry = self.producers.get(header.producer_id);
        let entry = entry.filter(|it| !it.is_complete() && it.epoch == header.producer_epoch);
        let Some(oldest) = entry.and_then(|it| it.batches().first().copied()) else {
            return Ok(None);
        };

        // Check whether the batch precedes the producer's oldest known batch, allowing for sequence
        // numbers that wrap modulo 2³¹.
        let is_earlier =
            oldest.first_sequence().wrapping_sub(header.base_sequence) & i32::MAX <= i32::MAX / 2;
        if !is_earlier {
            return Ok(None);
        }

        let found = self.find_earlier_batches(header, oldest, false)?;
        if !found.iter().any(|it| it.has_sequences_of(header)) {
            // No duplicate was found, so repeat the search with CRC checks: the original batch may
            // have a corrupt producer id or sequence number.
            self.find_earlier_batches(header, oldest, true)?;
        }

        let searched_from =
            found.iter().nth_back(BATCHES_TO_RETAIN - 1).map_or(Offset::ZERO, |it| it.last_offset);
        if let Err(damaged) = self.check_undamaged(searched_from, oldest.first_offset()) {
            // The searched offsets include damaged batches. Do not store the result in the producer
            // state, so that the search for duplicates runs again after the log is repaired.
            return found
                .into_iter()
                .find(|it| it.has_sequences_of(header))
                .map(Some)
                .ok_or(damaged);
        }

        if let Some(search) = self.remote_search(header.producer_id, &found) {
            let original = found.into_iter().find(|it| it.has_sequences_of(header));
            let pending = &mut self.batch_searches;
            if original.is_none()
                && pending.len() < MAX_PENDING_SEARCHES
                && pending.iter().all(|it| it.producer != search.producer)
            {
                pending.push(search);
            }
            return original.map(Some).ok_or_else(|| LogError::not_cached(&self.dir));
        }

        Ok(self
            .producers
            .complete(header.producer_id, &found)
            .and_then(|it| it.find_duplicate(header)))
    }

    /// Scans a limited part of the log before the batch `oldest` for batches with the same producer
    /// id and epoch as `wanted`, and returns them in offset order.
    fn find_earlier_batches(
        &self,
        wanted: &BatchHeader,
        oldest: BatchMetadata,
        verifies_crcs: bool,
    ) -> Result<Vec<BatchMetadata>, LogError> {
        let before = oldest.first_offset();
        let mut found = Vec::new();
        let mut bytes_left = LOOK_BACK_BYTES;
        for index in (0..=self.segment_for(before)).rev() {
            let segment = &self.segments[index];
            if found.len() >= BATCHES_TO_RETAIN || bytes_left == 0 || before < segment.base() {
                break;
            }

            let size = segment.size()?;
            let located = segment.locate(before, size, ReadMode::MayWait)?;
            let end = located.map_or(size, |located| located.position);
            let start = end.saturating_sub(bytes_left);
            bytes_left -= end - start;
            let start =
                if start == 0 { 0 } else { segment.aligned_end(0, start, ReadMode::MayWait)? };

            // The CRC does not cover a base offset. One that is too high shows only as an overlap
            // with the next batch or segment, so the walk must reach `oldest` or the segment's end.
            let end = located
                .filter(|located| BatchMetadata::of(&located.header) == oldest)
                .map_or(size, |located| located.end());
            let end_offset =
                self.segments.get(index + 1).map_or(self.log_end_offset(), |next| next.base());

            let mut here = Vec::new();
            segment.walk_bytes(start, end, &mut |header, batch| {
                if header.next_offset() > end_offset {
                    let base = format!("base offset {}", header.base_offset);
                    return Err(segment.damaged(start, segment.base(), "a batch", base));
                }
                if header.base_offset >= before {
                    return Ok(());
                }

                if verifies_crcs
                    && let Err(error) = BatchView::parse(&batch()?).and_then(|it| it.verify_crc())
                {
                    return Err(segment.damaged(
                        start,
                        header.base_offset,
                        "a valid batch",
                        error.to_string(),
                    ));
                }
                let same = header.producer_id == wanted.producer_id
                    && header.producer_epoch == wanted.producer_epoch
                    && !header.is_control();
                if same {
                    here.push(BatchMetadata::of(header));
                }
                Ok(())
            })?;

            here.append(&mut found);
            found = here;
        }

        Ok(found)
    }
}
