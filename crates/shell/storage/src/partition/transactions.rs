//! Transaction verification: decides whether a batch may begin a transaction in this partition.
//!
//! A transaction that is unknown to its coordinator would never end, and would block
//! `read_committed` consumers. The first batch of a transaction is therefore verified with the
//! coordinator. If the transaction's marker arrives before the response, the batch would begin a
//! hanging transaction. So a [`Verification`] starts before the request and is invalidated by the
//! producer's next marker, and a batch needs a valid one to begin a transaction
//! (`VerificationGuard`, KIP-890).
//!
//! The log accepts any sequence from a producer that it has no state for, so a second batch could
//! overtake a first one that failed with a retriable error. Under transaction version 2 every
//! transaction has its own epoch and must start at sequence 0 (`ProducerAppendInfo.checkSequence`).
//! Under earlier versions it must start at the lowest sequence that was verified. Unlike in Apache
//! Kafka, that rule does not apply to a producer whose sequence is known: one long-delayed request
//! would block all later ones.

use std::collections::BTreeMap;

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId};
use headwater_records::{BatchHeader, batches};

use super::{Partition, State};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Verification(u64);

/// The maximum number of pending transaction verifications (KIP-890). The oldest is evicted first.
const MAX_KEPT: usize = 10_000;

/// The pending checks with the transaction coordinator that this partition belongs to a producer's
/// transaction, by producer id.
#[derive(Debug, Default)]
pub(super) struct Verifications {
    last: u64,
    by_producer: BTreeMap<ProducerId, Entry>,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    verification: Verification,
    epoch: ProducerEpoch,
    /// Whether the producer gets a new epoch for each transaction (transaction version 2); see
    /// [`Partition::start_verification`].
    epoch_of_its_own: bool,
    lowest_sequence: i32,
}

impl Entry {
    /// The sequence at which the transaction must start if the log has no state for the producer's
    /// epoch.
    fn first_sequence(&self) -> i32 {
        if self.epoch_of_its_own { 0 } else { self.lowest_sequence }
    }
}

impl Verifications {
    fn begin(&mut self, batch: TransactionalBatch, epoch_of_its_own: bool) -> Verification {
        if let Some(entry) = self.by_producer.get_mut(&batch.producer)
            && entry.epoch >= batch.epoch
        {
            if entry.epoch == batch.epoch {
                entry.lowest_sequence = entry.lowest_sequence.min(batch.sequence);
            }
            return entry.verification;
        }
        if self.by_producer.len() >= MAX_KEPT {
            let oldest = self.by_producer.iter().min_by_key(|(_, entry)| entry.verification.0);
            if let Some(oldest) = oldest.map(|(producer, _)| *producer) {
                self.by_producer.remove(&oldest);
            }
        }
        self.last += 1;
        let verification = Verification(self.last);
        let (epoch, lowest_sequence) = (batch.epoch, batch.sequence);
        let entry = Entry { verification, epoch, epoch_of_its_own, lowest_sequence };
        self.by_producer.insert(batch.producer, entry);
        verification
    }

    /// Invalidates the pending transaction verifications of the producers whose batches were just
    /// replicated from another leader. Those verifications were started while this node was the
    /// leader.
    pub(super) fn replicated(&mut self, appended: &[u8]) {
        if self.by_producer.is_empty() {
            return;
        }
        for batch in batches(appended)
            .map_while(Result::ok)
            .filter_map(|it| TransactionalBatch::of(it.bytes()))
        {
            self.written(batch);
        }
    }

    /// Invalidates all pending transaction verifications. Called when the log skips batches,
    /// because a skipped batch may have been a marker that ended a transaction.
    pub(super) fn end_all(&mut self) {
        self.by_producer.clear();
    }

    /// Clears a producer's transaction verification state (KIP-890) after its batch or transaction
    /// marker was appended.
    pub(super) fn written(&mut self, written: TransactionalBatch) {
        let entry = self.by_producer.get(&written.producer);
        // Keep a verification whose producer epoch equals the marker's. Under transaction version
        // 2, a marker has the epoch of the next transaction, whose verification may already have
        // started.
        let is_of_the_one_before = |entry: &Entry| {
            written.is_marker && entry.epoch_of_its_own && entry.epoch == written.epoch
        };
        if !entry.is_some_and(is_of_the_one_before) {
            self.by_producer.remove(&written.producer);
        }
    }
}

/// The transaction-related fields of a batch header.
#[derive(Clone, Copy, Debug)]
pub struct TransactionalBatch {
    /// The producer id.
    pub producer: ProducerId,
    /// The producer epoch.
    pub epoch: ProducerEpoch,
    sequence: i32,
    is_marker: bool,
}

impl TransactionalBatch {
    /// Describes a transactional batch that a coordinator on this node writes on behalf of a
    /// producer. Such a batch has no sequence number.
    #[must_use]
    pub fn of_coordinator(producer: ProducerId, epoch: ProducerEpoch) -> Self {
        Self { producer, epoch, sequence: -1, is_marker: false }
    }

    /// Reads the transaction fields of a batch header; `None` for a non-transactional batch.
    #[must_use]
    pub fn of(batch: &[u8]) -> Option<Self> {
        Self::of_header(&BatchHeader::parse(batch).ok()?)
    }

    pub(super) fn of_header(header: &BatchHeader) -> Option<Self> {
        header.is_transactional().then(|| Self {
            producer: header.producer_id,
            epoch: header.producer_epoch,
            sequence: header.base_sequence,
            is_marker: header.is_control(),
        })
    }
}

impl State {
    fn is_open(&self, producer: ProducerId, epoch: ProducerEpoch) -> bool {
        let entry = self.log.producers().get(producer);
        entry.is_some_and(|entry| entry.transaction_first_offset.is_some() && entry.epoch == epoch)
    }

    /// Whether the log's producer state has a sequence number for the batch's producer epoch, so
    /// that the normal sequence check rejects out-of-order batches.
    fn knows_sequence(&self, batch: TransactionalBatch) -> bool {
        let entry = self.log.producers().get(batch.producer);
        entry.is_some_and(|entry| entry.epoch == batch.epoch && !entry.batches().is_empty())
    }

    /// Checks that a batch continues an open transaction, or is verified to begin one.
    pub(super) fn check_transaction(
        &self,
        batch: TransactionalBatch,
        verification: Option<Verification>,
    ) -> Result<(), ErrorCode> {
        if batch.is_marker || self.is_open(batch.producer, batch.epoch) {
            return Ok(());
        }
        match self.verifications.by_producer.get(&batch.producer) {
            Some(entry) if Some(entry.verification) != verification => {
                Err(ErrorCode::InvalidTxnState)
            }
            Some(entry)
                if entry.first_sequence() < batch.sequence && !self.knows_sequence(batch) =>
            {
                Err(ErrorCode::OutOfOrderSequenceNumber)
            }
            Some(_) => Ok(()),
            None => Err(ErrorCode::InvalidTxnState),
        }
    }
}

impl Partition {
    /// Starts verifying that this partition was added to a producer's transaction. Call it before
    /// sending the verification request to the coordinator. Returns `None` if the transaction is
    /// already open in this partition and needs no verification. `epoch_of_its_own` is true under
    /// transaction version 2, where each transaction has its own epoch.
    #[must_use]
    pub fn start_verification(
        &self,
        batch: TransactionalBatch,
        epoch_of_its_own: bool,
    ) -> Option<Verification> {
        let mut state = self.state();
        (!state.is_open(batch.producer, batch.epoch))
            .then(|| state.verifications.begin(batch, epoch_of_its_own))
    }
}
