//! A log's producer state: sequences, epochs and open transactions (`ProducerStateManager`).

pub mod check;
pub mod entry;
pub mod gaps;
pub mod snapshot;

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_base::{Offset, ProducerId};
use headwater_records::BatchHeader;

use check::{CompletedTransaction, Marker, Origin, Pending, ProducerError};
use entry::{BatchMetadata, ProducerEntry};

/// The producers of one log. Empty for most logs, and then nothing is allocated.
#[derive(Clone, Debug, Default)]
pub struct ProducerState {
    producers: BTreeMap<ProducerId, ProducerEntry>,
    /// Open transactions by first offset.
    ongoing: BTreeMap<Offset, ProducerId>,
    /// Ended transactions by first offset, with the marker's offset, until the high watermark has
    /// passed the marker.
    unreplicated: BTreeMap<Offset, Offset>,
    /// The offset up to which (exclusive) the log's batches have been applied to the producer
    /// state.
    map_end_offset: Offset,
    /// Offset of the newest snapshot that is written or was loaded.
    snapshot_offset: Offset,
}

/// The changes to the producer state that are applied if an append succeeds.
#[derive(Debug, Default)]
pub(crate) struct Update {
    /// The new state of each producer in the append. An append has few producers, usually one.
    pending: Vec<Pending>,
    started: Vec<(Offset, ProducerId)>,
    completed: Vec<CompletedTransaction>,
}

impl Update {
    /// Notes that the append's batches are written at `now_ms`.
    pub(crate) fn note_write(&mut self, now_ms: i64, expiration_ms: i64) {
        for pending in &mut self.pending {
            pending.entry.note_write(now_ms, expiration_ms);
        }
    }
}

impl ProducerState {
    /// An empty producer state at `offset`.
    #[must_use]
    pub fn starting_at(offset: Offset) -> ProducerState {
        ProducerState {
            map_end_offset: offset,
            snapshot_offset: offset,
            ..ProducerState::default()
        }
    }

    /// The state of one producer.
    #[must_use]
    pub fn get(&self, id: ProducerId) -> Option<&ProducerEntry> {
        self.producers.get(&id)
    }

    /// All producers, by id.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (ProducerId, &ProducerEntry)> {
        self.producers.iter().map(|(id, entry)| (*id, entry))
    }

    /// How many producers are known.
    #[must_use]
    pub fn len(&self) -> usize {
        self.producers.len()
    }

    /// Whether no producer is known.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.producers.is_empty()
    }

    /// The offset up to which (exclusive) the log's batches have been applied to the producer
    /// state.
    #[must_use]
    pub fn map_end_offset(&self) -> Offset {
        self.map_end_offset
    }

    /// Whether the state has advanced since the last snapshot.
    pub(crate) fn needs_snapshot(&self) -> bool {
        self.map_end_offset > self.snapshot_offset
    }

    /// The first offset and producer ID of each open transaction, oldest first.
    pub fn open_transactions(&self) -> impl ExactSizeIterator<Item = (Offset, ProducerId)> {
        self.ongoing.iter().map(|(first, id)| (*first, *id))
    }

    /// Where the oldest open transaction began.
    #[must_use]
    pub fn first_undecided_offset(&self) -> Option<Offset> {
        self.ongoing.keys().next().copied()
    }

    /// The oldest offset of a transaction that is open, or whose marker is at or above
    /// `high_watermark`.
    #[must_use]
    pub fn first_unstable_offset(&self, high_watermark: Offset) -> Option<Offset> {
        let undecided = self.first_undecided_offset();
        let waiting = self.unreplicated.iter().find(|&(_, &marker)| marker >= high_watermark);
        match (undecided, waiting.map(|(&first, _)| first)) {
            (Some(a), Some(b)) => Some(a.min(b)),
            (a, b) => a.or(b),
        }
    }

    /// Drops the completed transactions whose markers are below the high watermark.
    pub fn on_high_watermark(&mut self, high_watermark: Offset) {
        if !self.unreplicated.is_empty() {
            self.unreplicated.retain(|_, marker| *marker >= high_watermark);
        }
    }

    /// The batch that `batch` repeats, if it is one of the last five of its producer.
    pub(crate) fn find_duplicate(&self, batch: &BatchHeader) -> Option<BatchMetadata> {
        self.producers.get(&batch.producer_id)?.find_duplicate(batch)
    }

    /// Checks one batch of an append. `marker` is the contents of a control batch.
    pub(crate) fn check(
        &self,
        update: &mut Update,
        batch: &BatchHeader,
        marker: Option<Marker>,
        origin: Origin,
        transaction_version: i16,
    ) -> Result<(), ProducerError> {
        let id = batch.producer_id;
        let slot = match update.pending.iter().position(|pending| pending.producer_id == id) {
            Some(slot) => slot,
            None => {
                update.pending.push(Pending::new(id, self.producers.get(&id), origin));
                update.pending.len() - 1
            }
        };

        let pending = &mut update.pending[slot];
        if batch.is_control() {
            // A control batch that compaction has emptied has no marker and is ignored.
            if let Some(marker) = marker
                && let Some(completed) =
                    pending.append_marker(batch, marker, transaction_version)?
            {
                update.completed.push(completed);
            }
        } else if pending.append_data(batch)? {
            update.started.push((batch.base_offset, id));
        }

        Ok(())
    }

    /// Applies the changes of an append. Returns the aborted transactions with their last stable
    /// offsets, for the transaction index.
    pub(crate) fn commit(
        &mut self,
        update: Update,
        next_offset: Offset,
    ) -> Vec<AbortedTransaction> {
        for pending in update.pending {
            self.producers.insert(pending.producer_id, pending.entry);
        }
        for (first_offset, id) in update.started {
            self.ongoing.insert(first_offset, id);
        }
        let mut aborted = Vec::new();
        for completed in update.completed {
            let last_stable_offset = self.last_stable_offset_after(&completed);
            if completed.aborted {
                aborted.push(AbortedTransaction {
                    producer_id: completed.producer_id,
                    first_offset: completed.first_offset,
                    last_offset: completed.last_offset,
                    last_stable_offset,
                });
            }
            self.ongoing.remove(&completed.first_offset);
            self.unreplicated.insert(completed.first_offset, completed.last_offset);
        }
        self.map_end_offset = next_offset;
        aborted
    }

    fn last_stable_offset_after(&self, completed: &CompletedTransaction) -> Offset {
        // Consider only open transactions that start before this marker: a follower appends many
        // batches at once, so later ones may already be tracked.
        let mut before = self.ongoing.range(..completed.last_offset).map(|(first, _)| *first);
        before.find(|first| *first != completed.first_offset).unwrap_or(completed.last_offset + 1)
    }

    /// Advances the producer state past a range of lost batches, using the producer snapshot at the
    /// range's end if there is one. Open transactions whose markers may have been in the range are
    /// treated as aborted there, and are returned.
    pub(crate) fn skip_missing(
        &mut self,
        missing: Range<Offset>,
        snapshot: Option<ProducerState>,
    ) -> Vec<AbortedTransaction> {
        let open = std::mem::take(&mut self.ongoing);
        let last_stable_offset = open.keys().next().copied().unwrap_or_default();
        self.producers.values_mut().for_each(|entry| entry.transaction_first_offset = None);
        if let Some(snapshot) = snapshot {
            *self = snapshot;
        }
        let ended =
            open.into_iter().filter(|(first_offset, _)| !self.ongoing.contains_key(first_offset));
        ended
            .zip(missing.start.0..)
            .map(|((first_offset, producer_id), offset)| AbortedTransaction {
                producer_id,
                first_offset,
                last_offset: Offset(offset.min(missing.end.0 - 1)),
                last_stable_offset,
            })
            .collect()
    }

    /// Whether this producer state has the same open transactions as `other`, and the same last
    /// batch for each producer that wrote at or after offset `from`.
    pub(crate) fn includes(&self, other: &ProducerState, from: Offset) -> bool {
        let last_offset = |entry: &ProducerEntry| entry.last_batch().map(|batch| batch.last_offset);
        let mut recent = other.iter().filter(|(_, entry)| last_offset(entry) >= Some(from));
        self.ongoing == other.ongoing
            && recent.all(|(id, entry)| self.get(id).and_then(last_offset) == last_offset(entry))
    }

    /// Merges in each producer's epoch and sequence numbers from `other` if they are newer there.
    /// Open transactions are left unchanged.
    pub(crate) fn merge_sequences(&mut self, other: &ProducerState) {
        let recency = |entry: &ProducerEntry| {
            (entry.epoch, entry.last_batch().map(|batch| batch.last_offset))
        };
        for (id, entry) in other.iter() {
            let known = self.get(id);
            if known.is_none_or(|known| recency(known) < recency(entry)) {
                let transaction_first_offset =
                    known.and_then(|known| known.transaction_first_offset);
                self.producers.insert(id, ProducerEntry { transaction_first_offset, ..*entry });
            }
        }
    }

    /// Adds earlier batches that were looked up in the log, oldest first, to a producer's entry.
    pub(crate) fn complete(
        &mut self,
        id: ProducerId,
        before: &[BatchMetadata],
    ) -> Option<&ProducerEntry> {
        let entry = self.producers.get_mut(&id)?;
        entry.complete(before);
        Some(entry)
    }

    /// Counts the batches from offset `from` on as written at `latest_ms`, because the log does not
    /// store when a replayed batch was written.
    pub(crate) fn note_replayed(&mut self, from: Offset, latest_ms: i64, expiration_ms: i64) {
        for entry in self.producers.values_mut() {
            if entry.last_batch().is_some_and(|batch| batch.last_offset >= from) {
                entry.note_write(latest_ms, expiration_ms);
            }
        }
    }

    /// Removes producers that have been idle for `expiration_ms`.
    pub fn remove_expired(&mut self, now_ms: i64, expiration_ms: i64) {
        self.producers.retain(|_, entry| !entry.is_expired(now_ms, expiration_ms));
    }

    /// Encodes a snapshot of the state, which is valid at [`ProducerState::map_end_offset`].
    #[must_use]
    pub fn snapshot(&self) -> Vec<u8> {
        snapshot::encode(self.iter())
    }

    pub(crate) fn snapshot_taken(&mut self) {
        self.snapshot_offset = self.map_end_offset;
    }

    /// Builds the state from a snapshot at `offset`, omitting producers that have expired since.
    #[must_use]
    pub fn from_snapshot(
        offset: Offset,
        entries: Vec<(ProducerId, ProducerEntry)>,
        now_ms: i64,
        expiration_ms: i64,
    ) -> ProducerState {
        let mut state = ProducerState::starting_at(offset);
        for (id, entry) in entries {
            if entry.is_expired(now_ms, expiration_ms) {
                continue;
            }
            if let Some(first_offset) = entry.transaction_first_offset {
                state.ongoing.insert(first_offset, id);
            }
            state.producers.insert(id, entry);
        }
        state
    }

    /// Updates the state for a new log start offset.
    pub(crate) fn on_log_start_offset(&mut self, offset: Offset) {
        self.unreplicated.retain(|_, marker| *marker >= offset);
        self.map_end_offset = self.map_end_offset.max(offset);
    }
}

/// An aborted transaction, as the transaction index keeps it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbortedTransaction {
    /// The producer of the transaction.
    pub producer_id: ProducerId,
    /// Offset of the transaction's first record.
    pub first_offset: Offset,
    /// Offset of the abort marker.
    pub last_offset: Offset,
    /// The last stable offset when the marker was written.
    pub last_stable_offset: Offset,
}
