//! Validates a batch against its producer's state (`ProducerAppendInfo`).
//!
//! | batch against the producer's state               | result                                             |
//! | same sequence range as one of the last five      | duplicate, with the original offsets               |
//! | epoch smaller than the newest                    | INVALID_PRODUCER_EPOCH                             |
//! | epoch newer, sequence 0, or producer unknown     | append                                             |
//! | epoch newer, sequence not 0                      | OUT_OF_ORDER_SEQUENCE_NUMBER                       |
//! | same epoch, next sequence (0 after 2³¹−1)        | append                                             |
//! | same epoch, any other, older replays included    | OUT_OF_ORDER_SEQUENCE_NUMBER                       |
//! | not transactional inside an open transaction     | INVALID_TXN_STATE                                  |
//! | marker of an older coordinator                   | TRANSACTION_COORDINATOR_FENCED                     |
//!
//! Kafka 4.3 no longer returns DUPLICATE_SEQUENCE_NUMBER or UNKNOWN_PRODUCER_ID for a Produce
//! request: an unknown producer may start with any sequence.

use headwater_base::{Offset, ProducerEpoch, ProducerId};
use headwater_records::BatchHeader;

use super::entry::{BatchMetadata, ProducerEntry};

/// Where an append comes from, which decides what is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A Produce request: epochs, sequences and transactions are checked.
    Client,
    /// The append comes from a coordinator on this node, or is a transaction marker. Its producer
    /// epoch is validated, but its sequence numbers are not.
    Coordinator,
    /// Batches replicated from the partition leader or KRaft leader, which has already validated
    /// them.
    Replication,
}

/// Why a batch failed validation against the producer state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message("the partition"))]
pub enum ProducerError {
    /// INVALID_PRODUCER_EPOCH: the batch has a stale producer epoch.
    InvalidProducerEpoch {
        /// The producer of the batch.
        producer_id: ProducerId,
        /// The offset at which the rejected batch would have been appended.
        offset: Offset,
        /// The producer epoch in the batch.
        epoch: ProducerEpoch,
        /// The highest epoch seen for this producer.
        current: ProducerEpoch,
        /// Transaction version of a marker, −1 for data.
        transaction_version: i16,
    },
    /// OUT_OF_ORDER_SEQUENCE_NUMBER: the batch does not continue the producer's sequence.
    OutOfOrderSequence {
        /// The producer of the batch.
        producer_id: ProducerId,
        /// The offset that the batch would have had.
        offset: Offset,
        /// First sequence number of the batch.
        sequence: i32,
        /// The producer's last appended sequence number; −1 if it has appended nothing in this
        /// producer epoch.
        current: i32,
        /// The batch's producer epoch and the current producer epoch, if the batch starts a new
        /// epoch.
        new_epoch: Option<(ProducerEpoch, ProducerEpoch)>,
    },
    /// INVALID_TXN_STATE: the producer sent a non-transactional batch during a transaction.
    InvalidTransactionState {
        /// The producer of the batch.
        producer_id: ProducerId,
        /// The offset at which the rejected batch would have been appended.
        offset: Offset,
    },
    /// TRANSACTION_COORDINATOR_FENCED: the marker has a stale coordinator epoch.
    CoordinatorFenced {
        /// The producer of the transaction.
        producer_id: ProducerId,
        /// The offset at which the rejected transaction marker would have been appended.
        offset: Offset,
        /// The coordinator epoch in the marker.
        coordinator_epoch: i32,
        /// The highest coordinator epoch seen so far.
        current: i32,
    },
    /// A control batch lacks the required transaction marker.
    MalformedMarker {
        /// The producer of the batch.
        producer_id: ProducerId,
        /// The offset at which the rejected batch would have been appended.
        offset: Offset,
    },
}

impl ProducerError {
    /// Kafka's message for this error, for the partition `name` (`topic-0`).
    #[must_use]
    pub fn message(&self, name: &str) -> String {
        match self {
            Self::InvalidProducerEpoch {
                producer_id,
                offset,
                epoch,
                current,
                transaction_version,
            } => {
                format!(
                    "Epoch of producer {producer_id} at offset {offset} in {name} is {epoch}, \
                     which is {} the last seen epoch {current} (TV{transaction_version})",
                    if *transaction_version >= 2 { "<=" } else { "<" },
                )
            }
            Self::OutOfOrderSequence {
                producer_id,
                offset,
                sequence,
                new_epoch: Some((epoch, current)),
                ..
            } => {
                format!(
                    "Invalid sequence number for new epoch of producer {producer_id}at offset \
                     {offset} in partition {name}: {epoch} (request epoch), {sequence} (seq. \
                     number), {current} (current producer epoch)"
                )
            }
            Self::OutOfOrderSequence { producer_id, offset, sequence, current, .. } => format!(
                "Out of order sequence number for producer {producer_id} at offset {offset} in \
                 partition {name}: {sequence} (incoming seq. number), {current} (current end \
                 sequence number)"
            ),
            Self::InvalidTransactionState { producer_id, offset } => format!(
                "Expected transactional write from producer {producer_id} at offset {offset} in \
                 partition {name}"
            ),
            Self::CoordinatorFenced { producer_id, offset, coordinator_epoch, current } => format!(
                "Invalid coordinator epoch for producerId {producer_id} at offset {offset} in \
                 partition {name}: {coordinator_epoch} (zombie), {current} (current)"
            ),
            Self::MalformedMarker { producer_id, offset } => format!(
                "Control batch of producer {producer_id} at offset {offset} in partition {name} \
                 holds no transaction marker"
            ),
        }
    }
}

/// The contents of a transaction marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Marker {
    /// True for a commit, false for an abort.
    pub commit: bool,
    /// Epoch of the coordinator that wrote the marker.
    pub coordinator_epoch: i32,
    /// The record's timestamp in milliseconds.
    pub timestamp: i64,
}

/// A transaction that a marker has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompletedTransaction {
    /// The producer of the transaction.
    pub producer_id: ProducerId,
    /// Offset of the transaction's first record.
    pub first_offset: Offset,
    /// Offset of the transaction's marker.
    pub last_offset: Offset,
    /// Whether the transaction was aborted.
    pub aborted: bool,
}

/// A producer's tentative state while an append is validated. It replaces the current state if the
/// append succeeds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pending {
    pub(super) producer_id: ProducerId,
    pub(super) entry: ProducerEntry,
    /// Whether the log had state for this producer's epoch before the append. If not, any first
    /// sequence number is accepted.
    known: bool,
    origin: Origin,
}

impl Pending {
    pub(super) fn new(
        producer_id: ProducerId,
        entry: Option<&ProducerEntry>,
        origin: Origin,
    ) -> Pending {
        let entry = entry.copied().unwrap_or_default();
        Pending { producer_id, entry, known: entry.epoch != ProducerEpoch::NONE, origin }
    }

    fn check_epoch(
        &self,
        epoch: ProducerEpoch,
        offset: Offset,
        version: i16,
    ) -> Result<(), ProducerError> {
        let current = self.entry.epoch;
        let fenced = if version >= 2 { epoch <= current } else { epoch < current };
        // With transaction version 2, a marker that is retried after its transaction has ended is
        // harmlessly written again.
        let repeated =
            version >= 2 && epoch == current && self.entry.transaction_first_offset.is_none();
        if !fenced || repeated || self.origin == Origin::Replication {
            return Ok(());
        }
        Err(ProducerError::InvalidProducerEpoch {
            producer_id: self.producer_id,
            offset,
            epoch,
            current,
            transaction_version: version,
        })
    }

    fn check_sequence(&self, batch: &BatchHeader) -> Result<(), ProducerError> {
        let sequence = batch.base_sequence;
        let current = self.entry.last_sequence();
        let new_epoch = batch.producer_epoch != self.entry.epoch;
        let in_order = if new_epoch {
            sequence == 0 || self.entry.epoch == ProducerEpoch::NONE
        } else {
            let next = i64::from(current) + 1;
            !self.known || i64::from(sequence) == next || (sequence == 0 && current == i32::MAX)
        };
        if in_order {
            return Ok(());
        }
        Err(ProducerError::OutOfOrderSequence {
            producer_id: self.producer_id,
            offset: batch.base_offset,
            sequence,
            current,
            new_epoch: new_epoch.then_some((batch.producer_epoch, self.entry.epoch)),
        })
    }

    /// Validates and applies a data batch. Returns true if it begins a transaction.
    pub(super) fn append_data(&mut self, batch: &BatchHeader) -> Result<bool, ProducerError> {
        self.check_epoch(batch.producer_epoch, batch.base_offset, -1)?;
        if self.origin == Origin::Client {
            self.check_sequence(batch)?;
        }
        self.entry.add_batch(batch.producer_epoch, BatchMetadata::of(batch));
        match (self.entry.transaction_first_offset, batch.is_transactional()) {
            (Some(_), false) => Err(ProducerError::InvalidTransactionState {
                producer_id: self.producer_id,
                offset: batch.base_offset,
            }),
            (None, true) => {
                self.entry.transaction_first_offset = Some(batch.base_offset);
                Ok(true)
            }
            _ => Ok(false),
        }
    }

    /// Validates and applies a marker. Returns `None` if no transaction was open.
    pub(super) fn append_marker(
        &mut self,
        batch: &BatchHeader,
        marker: Marker,
        transaction_version: i16,
    ) -> Result<Option<CompletedTransaction>, ProducerError> {
        let offset = batch.base_offset;
        self.check_epoch(batch.producer_epoch, offset, transaction_version)?;
        let current = self.entry.coordinator_epoch;
        if current > marker.coordinator_epoch && self.origin != Origin::Replication {
            return Err(ProducerError::CoordinatorFenced {
                producer_id: self.producer_id,
                offset,
                coordinator_epoch: marker.coordinator_epoch,
                current,
            });
        }

        let completed =
            self.entry.transaction_first_offset.map(|first_offset| CompletedTransaction {
                producer_id: self.producer_id,
                first_offset,
                last_offset: offset,
                aborted: !marker.commit,
            });

        self.entry.set_epoch(batch.producer_epoch);
        self.entry.coordinator_epoch = marker.coordinator_epoch;
        self.entry.last_timestamp = marker.timestamp;
        self.entry.transaction_first_offset = None;
        Ok(completed)
    }
}
