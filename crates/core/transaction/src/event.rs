//! Transaction events, for logging and metrics.

use std::sync::Arc;

use crate::transaction::ProducerIdAndEpoch;

/// A state change of a transactional id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// `transactional.id`.
    pub id: Arc<str>,
    /// The producer id and epoch after the event.
    pub producer: ProducerIdAndEpoch,
    pub kind: EventKind,
}

/// The kinds of transaction events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// InitProducerId succeeded.
    Initialized,
    /// A new producer fenced the old one, whose open transaction is aborted.
    Fenced,
    /// Partitions were added to the transaction.
    PartitionsAdded,
    /// The producer ended its transaction.
    Ended,
    /// The transaction timed out and is aborted.
    TimedOut,
    /// The transaction is complete: its commit or abort markers have been written to all of its
    /// partitions.
    Completed,
    /// The transactional id expired and is removed.
    Expired,
}
