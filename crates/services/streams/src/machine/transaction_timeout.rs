//! Adapts a thread's transaction timeout to the work that one record causes.
//!
//! A record is never split between transactions, so one that takes longer than the timeout would be
//! rolled back forever. But after a crash, readers wait for the timeout, so it is long only while
//! such records occur.

use std::time::Duration;

/// The timeout returns to its setting after this many commits in a row that did not need more.
const QUICK_COMMITS: u32 = 1_000;

#[derive(Clone, Copy, Debug)]
pub(crate) struct TransactionTimeout {
    configured: Duration,
    max: Duration,
    current: Duration,
    quick_commits: u32,
}

impl TransactionTimeout {
    pub(crate) fn new(configured: Duration, max: Duration) -> TransactionTimeout {
        let max = max.max(configured);
        TransactionTimeout { configured, max, current: configured, quick_commits: 0 }
    }

    pub(crate) fn current(&self) -> Duration {
        self.current
    }

    /// Notes how long a transaction was open, whether or not it has committed. Returns whether the
    /// timeout has changed.
    pub(crate) fn observe(&mut self, open: Duration) -> bool {
        let before = self.current;
        let is_quick = open <= self.configured / 2;
        self.quick_commits = if is_quick { self.quick_commits.saturating_add(1) } else { 0 };

        if open > self.current {
            self.current = open.saturating_mul(3).min(self.max);
        } else if self.quick_commits >= QUICK_COMMITS {
            self.current = self.configured;
        }
        self.current != before
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn it_grows_up_to_its_limit_and_returns() {
        let mut timeout = TransactionTimeout::new(10 * SECOND, 100 * SECOND);
        for (open, expected) in [(10, 10), (11, 33), (1, 33), (40, 100), (200, 100)] {
            timeout.observe(open * SECOND);
            assert_eq!(timeout.current(), expected * SECOND);
        }

        assert_eq!((1..=QUICK_COMMITS).find(|_| timeout.observe(SECOND)), Some(QUICK_COMMITS));
        assert_eq!(timeout.current(), 10 * SECOND);
    }

    #[test]
    fn without_a_limit_it_stays() {
        assert!(!TransactionTimeout::new(SECOND, Duration::ZERO).observe(9 * SECOND));
    }
}
