//! Chooses how long a follower's fetch may wait for records.
//!
//! A broker has one pending fetch for each leader that it follows, so in a large cluster the expiry
//! of these fetches is most of its idle cost. An append completes a pending fetch at once. A longer
//! wait delays only the log start offset, the high watermark, and the return to the ISR of a
//! follower that was removed meanwhile.

/// A fetcher is idle after this many empty Fetch responses.
const IDLE_AFTER_ROUNDS: u32 = 10;
/// Scales the maximum wait of an idle replica fetch with the cluster size: configured wait × broker
/// count / this constant.
const BROKERS_PER_WAIT: usize = 4;
const MAX_IDLE_WAIT_MS: i32 = 5_000;
/// An idle follower's fetch wait is capped so that it fetches at least this many times per
/// replication timeout.
const WAITS_PER_TIMEOUT: i64 = 6;
/// The fetch wait in milliseconds while a corrupt log range is being refetched in several parts.
const REPAIR_WAIT_MS: i32 = 50;

/// Classifies a follower's completed fetch as empty, a log repair or anything else, for choosing
/// the next fetch's wait time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Round {
    /// The leader's Fetch response had no records or other partition changes.
    Empty,
    /// The fetch retrieved batches to repair a corrupt range of the local log.
    Repair,
    /// An ordinary fetch that returned partition data, failed or was abandoned. Fetches that repair
    /// a damaged log are not included.
    Other,
}

/// The state that determines a replica fetcher's maximum wait time: the number of empty fetches,
/// and whether it is repairing a log.
#[derive(Clone, Copy, Debug, Default)]
pub struct FetchWait {
    empty_rounds: u32,
    is_repairing: bool,
}

impl FetchWait {
    /// Records the outcome of a fetch.
    pub fn record(&mut self, round: Round) {
        self.empty_rounds =
            if round == Round::Empty { self.empty_rounds.saturating_add(1) } else { 0 };
        self.is_repairing = round == Round::Repair;
    }

    /// Chooses `max_wait_ms` for the next Fetch request: normally `configured_ms`, capped during a
    /// log repair, and the result of `idle_ms` after repeated empty responses.
    #[must_use]
    pub fn max_wait_ms(&self, configured_ms: i32, idle_ms: impl FnOnce() -> i32) -> i32 {
        if self.is_repairing {
            configured_ms.min(REPAIR_WAIT_MS)
        } else if self.empty_rounds >= IDLE_AFTER_ROUNDS {
            idle_ms()
        } else {
            configured_ms
        }
    }
}

/// Computes the maximum fetch wait of an idle replica fetcher. It grows with the number of brokers,
/// up to a limit derived from `timeout_ms`, the smaller of `replica.lag.time.max.ms` and
/// `replica.socket.timeout.ms`.
#[must_use]
pub fn idle_wait_ms(configured_ms: i32, brokers: usize, timeout_ms: i64) -> i32 {
    let factor = i32::try_from(brokers / BROKERS_PER_WAIT).unwrap_or(i32::MAX);
    let limit_ms =
        i32::try_from(timeout_ms / WAITS_PER_TIMEOUT).unwrap_or(i32::MAX).min(MAX_IDLE_WAIT_MS);
    configured_ms.saturating_mul(factor).min(limit_ms).max(configured_ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_idle_wait_grows_with_the_cluster_and_stays_below_the_timeouts() {
        let by_size = [1, 7, 8, 20, 100].map(|brokers| idle_wait_ms(500, brokers, 30_000));
        assert_eq!(by_size, [500, 500, 1_000, 2_500, 5_000]);
        let by_timeout =
            [600, 6_000, i64::MAX].map(|timeout_ms| idle_wait_ms(500, 100, timeout_ms));
        assert_eq!(by_timeout, [500, 1_000, 5_000]);
    }

    #[test]
    fn only_consecutive_empty_responses_make_a_fetcher_idle() {
        let mut wait = FetchWait::default();
        let mut after = |round| {
            wait.record(round);
            wait.max_wait_ms(500, || 5_000)
        };
        assert_eq!([Round::Empty; 9].map(&mut after), [500; 9]);
        let rounds = [Round::Empty, Round::Other, Round::Empty, Round::Repair, Round::Empty];
        assert_eq!(rounds.map(after), [5_000, 500, 500, 50, 500]);
    }
}
