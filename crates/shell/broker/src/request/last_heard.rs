//! How old a request can be.
//!
//! TCP delivers a request long after its sender has given the connection up and gone on over another one. In the first protocol of
//! transactions nothing in an EndTxn or a marker says which transaction it ends, so a late one would end the next (KAFKA-17754). One that
//! may be late is refused with an error that is retried: a sender that is still there asks again, and one that has gone does not.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

/// When a connection was opened, or last got an answer about a transaction, by the wall clock. Senders have one such request under way
/// at a time, so the next was sent later. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct LastHeard(Arc<AtomicI64>);

impl LastHeard {
    /// The next request is sent after this time.
    pub fn set(&self, wall_ms: i64) {
        self.0.store(wall_ms, Ordering::Relaxed);
    }

    /// The time after which this request was sent.
    #[must_use]
    pub fn get(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }
}
