//! One transactional id: its producer, and the transaction that is open, ending or over (`TransactionMetadata`).

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::{ProducerEpoch, ProducerId, TopicPartition};

/// The level of `transaction.version` from which on the end of a transaction raises the epoch.
pub const EPOCH_PER_TRANSACTION: i16 = 2;

/// The last epoch that a client ever sees. The one behind it is for the coordinator to fence that one.
pub(crate) const LAST_EPOCH: i16 = i16::MAX - 1;

/// Who writes: a producer id, and which of its producers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerIdAndEpoch {
    /// The producer id.
    pub id: ProducerId,
    /// Its epoch.
    pub epoch: ProducerEpoch,
}

impl ProducerIdAndEpoch {
    /// No producer, as the protocol writes it.
    pub const NONE: Self = Self { id: ProducerId::NONE, epoch: ProducerEpoch::NONE };

    pub(crate) fn new(id: ProducerId, epoch: i16) -> Self {
        Self { id, epoch: ProducerEpoch(epoch) }
    }

    /// Whether there is no epoch left for a next producer of this id.
    #[must_use]
    pub fn is_exhausted(self) -> bool {
        self.epoch.0 >= LAST_EPOCH
    }
}

/// How far a transaction is. The numbers are those in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum TransactionState {
    /// The producer is initialized and has begun none.
    Empty = 0,
    /// Partitions belong to it.
    Ongoing = 1,
    /// It is decided that it commits.
    PrepareCommit = 2,
    /// It is decided that it aborts.
    PrepareAbort = 3,
    /// All partitions have their marker.
    CompleteCommit = 4,
    /// All partitions have their marker.
    CompleteAbort = 5,
}

impl TransactionState {
    const ALL: [Self; 6] = [
        Self::Empty,
        Self::Ongoing,
        Self::PrepareCommit,
        Self::PrepareAbort,
        Self::CompleteCommit,
        Self::CompleteAbort,
    ];

    /// The state with this number in the log.
    #[must_use]
    pub fn from_id(id: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|state| *state as i8 == id)
    }

    /// The state that Kafka's tools call by this name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.name() == name)
    }

    /// Kafka's name.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Ongoing => "Ongoing",
            Self::PrepareCommit => "PrepareCommit",
            Self::PrepareAbort => "PrepareAbort",
            Self::CompleteCommit => "CompleteCommit",
            Self::CompleteAbort => "CompleteAbort",
        }
    }

    /// Whether the outcome is decided and markers are on their way.
    #[must_use]
    pub fn is_prepared(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// `transactional.id`.
    pub id: Arc<str>,
    /// The producer that may write.
    pub producer: ProducerIdAndEpoch,
    /// The producer id before the last change of state; the same one unless that change gave a new one.
    pub previous_producer_id: ProducerId,
    /// The producer id that the end of this transaction will give, as the epochs of the old one are used up.
    pub next_producer_id: ProducerId,
    /// The epoch before, if it is the same producer that went on. Soft: the log does not have it.
    pub last_epoch: ProducerEpoch,
    /// How long a transaction may take, in milliseconds.
    pub timeout_ms: i32,
    /// How far it is.
    pub state: TransactionState,
    /// What it has written to.
    pub partitions: BTreeSet<TopicPartition>,
    /// When it began, by the wall clock; −1 before the first one.
    pub start_ms: i64,
    /// When this was written, by the wall clock.
    pub updated_ms: i64,
    /// The level of `transaction.version` that the client speaks.
    pub client_version: i16,
}

impl Transaction {
    /// An id that was not known, before its first producer has an epoch.
    pub(crate) fn new(id: &str, producer_id: ProducerId) -> Self {
        Self {
            id: Arc::from(id),
            producer: ProducerIdAndEpoch { id: producer_id, epoch: ProducerEpoch::NONE },
            previous_producer_id: ProducerId::NONE,
            next_producer_id: ProducerId::NONE,
            last_epoch: ProducerEpoch::NONE,
            timeout_ms: 0,
            state: TransactionState::Empty,
            partitions: BTreeSet::new(),
            start_ms: -1,
            updated_ms: -1,
            client_version: 0,
        }
    }

    /// What each change of state has in common.
    pub(crate) fn to(&self, state: TransactionState, wall_ms: i64) -> Self {
        Self { state, previous_producer_id: self.producer.id, updated_ms: wall_ms, ..self.clone() }
    }
}
