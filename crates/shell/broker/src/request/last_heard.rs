//! Bounds the age of a transactional request.
//!
//! TCP can deliver a request long after its sender has abandoned the connection and continued on another. In transaction protocol v1 an
//! EndTxn or a marker does not identify its transaction, so a late one would end the next (KAFKA-17754). A possibly late request gets a
//! retriable error, which only a sender that still uses the connection retries.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

/// The wall-clock time at which a connection was opened or last got a transactional response. Senders have one such request in flight
/// at a time, so the next one was sent later. Clones share the value.
#[derive(Clone, Debug, Default)]
pub struct LastResponseTime(Arc<AtomicI64>);

impl LastResponseTime {
    /// Records a lower bound for the time at which the client sends its next request.
    pub fn set(&self, wall_ms: i64) {
        self.0.store(wall_ms, Ordering::Relaxed);
    }

    /// The time after which this request was sent.
    #[must_use]
    pub fn get(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }
}
