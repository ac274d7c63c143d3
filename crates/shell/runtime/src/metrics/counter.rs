//! A counter that one thread increments and any thread may read.

use std::sync::atomic::{AtomicU64, Ordering};

/// A single-writer counter. An increment is a load and a store, with no locked instruction, and no
/// shared cache line if each core has its own counter. Concurrent writers would lose increments, so
/// they must use [`Counter::add_shared`].
#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    /// Increments the counter. Only the owning thread may call this.
    pub fn add(&self, n: u64) {
        self.0.store(self.0.load(Ordering::Relaxed).wrapping_add(n), Ordering::Relaxed);
    }

    /// Increments the counter from any thread, for infrequent events. Do not mix with
    /// [`Counter::add`].
    pub fn add_shared(&self, n: u64) {
        self.0.fetch_add(n, Ordering::Relaxed);
    }

    /// The counter's current value.
    #[must_use]
    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}
