//! Adapts a thread's transaction timeout to the work that one record causes.
//!
//! A record is never split between transactions, so one that takes longer than the timeout would be
//! rolled back forever. But after a crash without a successor, readers wait for the timeout, so it
//! is long only while such records occur.

use std::time::Duration;

/// The timeout returns to its setting after this many commits in a row that did not need more.
const QUICK_COMMITS: u32 = 1_000;

#[derive(Clone, Copy, Debug)]
pub(crate) struct TransactionTimeout {
    configured: Duration,
    max: Duration,
    current: Duration,
    quick_commits: u32,
    /// The timeout to return to after the transaction for which it was raised.
    before_raise: Option<Duration>,
}

impl TransactionTimeout {
    pub(crate) fn new(configured: Duration, max: Duration) -> TransactionTimeout {
        let max = max.max(configured);
        TransactionTimeout {
            configured,
            max,
            current: configured,
            quick_commits: 0,
            before_raise: None,
        }
    }

    pub(crate) fn current(&self) -> Duration {
        self.current
    }

    pub(crate) fn max(&self) -> Duration {
        self.max
    }

    /// Whether [`TransactionTimeout::raise`] would change the timeout.
    pub(crate) fn is_shorter_than(&self, needed: Duration) -> bool {
        self.current < needed.min(self.max)
    }

    /// Prepares for a transaction that is known to be long. Returns whether the timeout has changed.
    pub(crate) fn raise(&mut self, needed: Duration) -> bool {
        let is_shorter = self.is_shorter_than(needed);
        if is_shorter {
            self.before_raise = Some(self.current);
            self.current = needed.min(self.max);
        }
        is_shorter
    }

    /// Notes how long a transaction was open, whether or not it has committed. Returns whether the
    /// timeout has changed.
    pub(crate) fn observe(&mut self, open: Duration) -> bool {
        let before = self.current;
        let is_quick = open <= self.configured / 2;
        self.quick_commits = if is_quick { self.quick_commits.saturating_add(1) } else { 0 };

        let before_raise = self.before_raise.take();
        if open > self.current {
            self.current = open.saturating_mul(3).min(self.max);
        } else if let Some(timeout) = before_raise {
            self.current = timeout;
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
    fn it_is_raised_for_one_transaction() {
        let mut timeout = TransactionTimeout::new(10 * SECOND, 100 * SECOND);
        assert!(!timeout.raise(10 * SECOND) && timeout.raise(500 * SECOND));
        assert!(!timeout.is_shorter_than(500 * SECOND));

        assert!(timeout.observe(60 * SECOND));
        assert_eq!(timeout.current(), 10 * SECOND);
    }

    #[test]
    fn without_a_limit_it_stays() {
        assert!(!TransactionTimeout::new(SECOND, Duration::ZERO).observe(9 * SECOND));
    }
}
