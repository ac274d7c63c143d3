//! A token bucket quota, which rejects requests when it is exhausted
//! (`org.apache.kafka.common.metrics.stats.TokenBucket`, KIP-599). Unused tokens accumulate for at
//! most the total length of all quota windows. A client with a non-negative balance may take any
//! number at once, and must then wait until the balance is back to zero.

use std::time::Duration;

use crate::Windows;

/// A client's token balance.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TokenBucket {
    tokens: f64,
    updated_ms: i64,
}

impl TokenBucket {
    /// A full bucket.
    #[must_use]
    pub fn full(windows: Windows, limit: f64, now_ms: i64) -> Self {
        Self { tokens: most(windows, limit), updated_ms: now_ms }
    }

    fn refill(&mut self, windows: Windows, limit: f64, now_ms: i64) {
        let elapsed_ms = now_ms.saturating_sub(self.updated_ms).max(0);
        self.tokens = (self.tokens + limit * elapsed_ms as f64 / 1e3).min(most(windows, limit));
        self.updated_ms = now_ms;
    }

    /// Takes `count` tokens, even if the balance becomes negative.
    pub fn take(&mut self, windows: Windows, count: f64, limit: f64, now_ms: i64) {
        self.refill(windows, limit, now_ms);
        self.tokens -= count;
    }

    /// The throttle time: how long the bucket needs to refill from a negative token balance to
    /// zero.
    pub fn debt(&mut self, windows: Windows, limit: f64, now_ms: i64) -> Duration {
        self.refill(windows, limit, now_ms);
        let wait_ms = (-self.tokens / limit * 1e3).clamp(0.0, f64::from(i32::MAX));
        Duration::from_millis(wait_ms.round() as u64)
    }

    /// Whether the bucket is full again, so that it equals a new one.
    pub fn is_idle(&mut self, windows: Windows, limit: f64, now_ms: i64) -> bool {
        self.refill(windows, limit, now_ms);
        self.tokens >= most(windows, limit)
    }
}

fn most(windows: Windows, limit: f64) -> f64 {
    limit * windows.total().as_secs_f64()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn e4_a_client_that_owes_nothing_may_take_any_number() {
        let windows = Windows::default();
        let mut bucket = TokenBucket::full(windows, 2.0, 0);
        bucket.take(windows, 22.0, 2.0, 0);
        assert_eq!(bucket.debt(windows, 2.0, 0), Duration::ZERO);
        bucket.take(windows, 10.0, 2.0, 0);
        assert_eq!(bucket.debt(windows, 2.0, 0), Duration::from_secs(5));
        assert_eq!(bucket.debt(windows, 2.0, 4_500), Duration::from_millis(500));
        assert_eq!(bucket.debt(windows, 2.0, 5_000), Duration::ZERO);
        assert!(!bucket.is_idle(windows, 2.0, 15_999));
        assert!(bucket.is_idle(windows, 2.0, 16_000));
    }
}
