//! Consumer counters for application metrics.

use super::Consumer;

/// Totals since the consumer was made, and its current lag.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConsumerCounters {
    /// Records that polls and streams have returned.
    pub records: u64,
    /// Fetch requests that have ended, with or without a response.
    pub fetches: u64,
    /// Fetch requests that got no response.
    pub failed_fetches: u64,
    /// Bytes of record batches in the responses, before decompression.
    pub fetched_bytes: u64,
    /// Assignments that were received from the group.
    pub rebalances: u64,
    /// The largest [`Consumer::lag`] of the assigned partitions; `None` while none is known.
    pub max_lag: Option<i64>,
}

impl Consumer {
    /// The consumer's counters.
    #[must_use]
    pub fn counters(&self) -> ConsumerCounters {
        let max_lag = self.assignment().iter().filter_map(|partition| self.lag(partition)).max();
        ConsumerCounters { max_lag, ..*self.core.counters.borrow() }
    }
}
