//! Rate limits for throttled replication (`ReplicationQuotaManager`).

use std::collections::VecDeque;

/// A rate limit and its measurement windows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quota {
    /// The limit in bytes per second.
    pub rate: i64,
    /// Number of windows over which the rate is measured.
    pub windows: usize,
    /// The length of each window.
    pub window_ms: i64,
}

/// The bytes replicated in recent windows.
#[derive(Clone, Debug, Default)]
pub struct CopyRate {
    /// The start time and byte count of each window.
    windows: VecDeque<(i64, u64)>,
}

impl CopyRate {
    /// Records replicated bytes.
    pub fn record(&mut self, bytes: u64, quota: Quota, now_ms: i64) {
        self.forget(quota, now_ms);
        match self.windows.back_mut() {
            Some((began_ms, sum)) if now_ms - *began_ms < quota.window_ms => *sum += bytes,
            _ => self.windows.push_back((now_ms, bytes)),
        }
    }

    /// Whether the measured rate exceeds the quota. A burst counts until the average rate has
    /// fallen to the quota.
    pub fn is_exceeded(&mut self, quota: Quota, now_ms: i64) -> bool {
        self.forget(quota, now_ms);
        let Some((began_ms, _)) = self.windows.front() else { return false };
        let elapsed_ms = (now_ms - began_ms).max(quota.window_ms);
        let bytes: u64 = self.windows.iter().map(|(_, bytes)| bytes).sum();
        i128::from(bytes) * 1_000 > i128::from(quota.rate) * i128::from(elapsed_ms)
    }

    fn forget(&mut self, quota: Quota, now_ms: i64) {
        let most_ms =
            quota.window_ms.saturating_mul(i64::try_from(quota.windows).unwrap_or(i64::MAX));
        while self.windows.front().is_some_and(|(began_ms, _)| now_ms - began_ms >= most_ms) {
            self.windows.pop_front();
        }
    }
}
