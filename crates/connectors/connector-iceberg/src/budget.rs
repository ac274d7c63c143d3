//! The memory that the tasks of one process share for their buffers. The sink of a source has a task
//! for each table, and all of them can have a backlog at once.

use std::sync::atomic::{AtomicUsize, Ordering};

const LIMIT_BYTES: usize = 512 << 20;

pub(crate) static OF_PROCESS: Budget = Budget::new(LIMIT_BYTES);

pub(crate) struct Budget {
    limit: usize,
    bytes: AtomicUsize,
    /// The number of shares that are not empty.
    holders: AtomicUsize,
}

/// The bytes that one task has buffered.
pub(crate) struct Share<'a> {
    budget: &'a Budget,
    bytes: usize,
}

impl Budget {
    const fn new(limit: usize) -> Self {
        Self { limit, bytes: AtomicUsize::new(0), holders: AtomicUsize::new(0) }
    }

    pub(crate) fn share(&self) -> Share<'_> {
        Share { budget: self, bytes: 0 }
    }
}

impl Share<'_> {
    pub(crate) fn set(&mut self, bytes: usize) {
        let (budget, former) = (self.budget, std::mem::replace(&mut self.bytes, bytes));
        budget.bytes.fetch_add(bytes, Ordering::Relaxed);
        budget.bytes.fetch_sub(former, Ordering::Relaxed);
        budget.holders.fetch_add(usize::from(bytes > 0), Ordering::Relaxed);
        budget.holders.fetch_sub(usize::from(former > 0), Ordering::Relaxed);
    }

    /// Only a task with more than an equal part gives way, so a quiet table gets no tiny files.
    pub(crate) fn is_exceeded(&self) -> bool {
        let Budget { limit, bytes, holders } = self.budget;
        bytes.load(Ordering::Relaxed) > *limit
            && self.bytes >= limit / holders.load(Ordering::Relaxed).max(1)
    }
}

impl Drop for Share<'_> {
    fn drop(&mut self) {
        self.set(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_large_share_of_a_full_budget_is_exceeded() {
        let budget = Budget::new(100);
        let [mut large, mut small, mut third] = [(); 3].map(|()| budget.share());
        large.set(80);
        small.set(10);
        assert!(!large.is_exceeded());

        third.set(20);
        assert!(large.is_exceeded() && !small.is_exceeded() && !third.is_exceeded());
        drop(third);
        assert!(!large.is_exceeded());
    }
}
