//! Tracks the earliest time at which a connection's transactional request can have been sent, to
//! detect requests that were delayed in the network.
//!
//! TCP can deliver a request long after its sender has abandoned the connection and continued on
//! another. In transaction protocol v1 an EndTxn or a marker does not identify its transaction, so
//! a late one would end the next (KAFKA-17754). A possibly late request gets a retriable error,
//! which only a sender that still uses the connection retries.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

/// The wall-clock time at which a connection was opened or last got a response to a transaction
/// request. It is a lower bound for when the next such request was sent, because clients have only
/// one in flight. Clones share the value.
#[derive(Clone, Debug, Default)]
pub struct LastResponseTime(Arc<AtomicI64>);

impl LastResponseTime {
    /// Stores the current wall-clock time as a lower bound for when the client sends its next
    /// request on this connection.
    pub fn set(&self, wall_ms: i64) {
        self.0.store(wall_ms, Ordering::Relaxed);
    }

    /// The earliest time at which the connection's current transactional request can have been
    /// sent.
    #[must_use]
    pub fn get(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }
}
