//! One transactional id: its producer, and the transaction that is open, ending or over
//! (`TransactionMetadata`).

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::{ProducerEpoch, ProducerId, TopicPartition};

/// The first level of `transaction.version` at which ending a transaction bumps the epoch.
pub const EPOCH_PER_TRANSACTION: i16 = 2;

/// The highest epoch that a client gets. The next one is reserved for fencing that client.
pub(crate) const LAST_EPOCH: i16 = i16::MAX - 1;

/// Identifies one incarnation of a producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerIdAndEpoch {
    pub id: ProducerId,
    pub epoch: ProducerEpoch,
}

impl ProducerIdAndEpoch {
    /// The producer id and epoch that mean "no producer" in the Kafka protocol.
    pub const NONE: Self = Self { id: ProducerId::NONE, epoch: ProducerEpoch::NONE };

    pub(crate) fn new(id: ProducerId, epoch: i16) -> Self {
        Self { id, epoch: ProducerEpoch(epoch) }
    }

    /// Whether this producer id has reached the highest epoch that a client may use.
    #[must_use]
    pub fn is_exhausted(self) -> bool {
        self.epoch.0 >= LAST_EPOCH
    }
}

/// The state of a transaction, with its code in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum TransactionState {
    /// The producer is initialized and has not begun a transaction.
    Empty = 0,
    /// A transaction is open.
    Ongoing = 1,
    /// The commit is decided, and markers are being written.
    PrepareCommit = 2,
    /// The abort is decided, and markers are being written.
    PrepareAbort = 3,
    /// All partitions of the transaction have their commit marker.
    CompleteCommit = 4,
    /// All partitions of the transaction have their abort marker.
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

    /// Kafka's name for the state.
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

    /// Whether the state is PrepareCommit or PrepareAbort: the outcome is decided, and the
    /// transaction markers are being written.
    #[must_use]
    pub fn is_prepared(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// `transactional.id`.
    pub id: Arc<str>,
    /// The producer id and epoch that currently own this transactional id.
    pub producer: ProducerIdAndEpoch,
    /// The producer id before the last state change. It differs from the current one only if that
    /// change assigned a new id.
    pub previous_producer_id: ProducerId,
    /// The producer id to use after this transaction, if the current id's epochs are exhausted.
    pub next_producer_id: ProducerId,
    /// The producer epoch before the last epoch bump, if the same producer kept using the
    /// transactional id afterwards. It is not stored in the transaction log.
    pub last_epoch: ProducerEpoch,
    /// How long a transaction may take, in milliseconds.
    pub timeout_ms: i32,
    pub state: TransactionState,
    /// The partitions added to the transaction.
    pub partitions: BTreeSet<TopicPartition>,
    /// The wall-clock start time; −1 before the producer's first transaction.
    pub start_ms: i64,
    /// The wall-clock time of the last update.
    pub updated_ms: i64,
    /// The level of `transaction.version` that the client uses.
    pub client_version: i16,
}

impl Transaction {
    /// A new transactional id, whose first producer has no epoch yet.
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

    /// Returns a copy of the transaction in the given `state`, with its update time and previous
    /// producer id set as for every state transition.
    pub(crate) fn to(&self, state: TransactionState, wall_ms: i64) -> Self {
        debug_assert!(
            !self.state.is_prepared()
                || !matches!(state, TransactionState::Empty | TransactionState::Ongoing),
            "a decided transaction completes before the next one begins"
        );
        Self { state, previous_producer_id: self.producer.id, updated_ms: wall_ms, ..self.clone() }
    }
}
