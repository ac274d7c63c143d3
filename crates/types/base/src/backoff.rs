//! Exponential back-off (`ExponentialBackoff`, KIP-580).

use std::time::Duration;

/// The delay before each retry, and how long failures may last before a rebootstrap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    first_ms: u64,
    most_ms: u64,
    patience_ms: u64,
}

/// The default of `metadata.recovery.rebootstrap.trigger.ms`.
const REBOOTSTRAP_TRIGGER_MS: u64 = 300_000;

/// The maximum jitter in either direction, as a percentage of the delay.
const JITTER_PERCENT: u64 = 20;

impl Backoff {
    /// Starts at `first_ms` and doubles up to `most_ms`, which also caps the first delay.
    #[must_use]
    pub fn new(first_ms: u64, most_ms: u64) -> Backoff {
        Backoff { first_ms: first_ms.min(most_ms), most_ms, patience_ms: REBOOTSTRAP_TRIGGER_MS }
    }

    /// Sets how long failures may last before a rebootstrap.
    #[must_use]
    pub fn with_patience(self, patience_ms: u64) -> Backoff {
        Backoff { patience_ms, ..self }
    }

    /// The client bootstraps again after this many milliseconds of failures.
    #[must_use]
    pub fn patience_ms(&self) -> u64 {
        self.patience_ms
    }

    /// The delay in milliseconds after `failures` consecutive failures (at least one). `random`
    /// determines the jitter.
    #[must_use]
    pub fn after(&self, failures: u32, random: u64) -> u64 {
        let base = self.without_jitter(failures);
        let span = base.saturating_mul(2 * JITTER_PERCENT) / 100;
        let low = base - base * JITTER_PERCENT / 100;
        let moved = low + if span == 0 { 0 } else { random % (span + 1) };
        moved.min(self.most_ms)
    }

    /// The delay of [`Backoff::after`] in milliseconds without jitter, for a caller whose retries
    /// cannot coincide with other callers'.
    #[must_use]
    pub fn without_jitter(&self, failures: u32) -> u64 {
        self.first_ms.saturating_mul(1 << failures.saturating_sub(1).min(62)).min(self.most_ms)
    }
}

/// The delays of one retry loop: a [`Backoff`] and its count of failures.
#[derive(Clone, Debug)]
pub struct Delays {
    backoff: Backoff,
    failures: u32,
    /// The state of a linear congruential generator, if there is jitter.
    random: Option<u64>,
}

impl Delays {
    /// Starts at `first` and doubles up to `max`, in whole milliseconds.
    #[must_use]
    pub fn new(first: Duration, max: Duration) -> Self {
        let millis = |time: Duration| u32::try_from(time.as_millis()).unwrap_or(u32::MAX).into();
        Self { backoff: Backoff::new(millis(first), millis(max)), failures: 0, random: None }
    }

    /// Adds jitter, so that loops with different seeds do not retry together after a shared outage.
    #[must_use]
    pub fn with_jitter(self, seed: u64) -> Self {
        Self { random: Some(seed), ..self }
    }

    /// Counts a failure, and returns the delay before the next attempt.
    pub fn next_delay(&mut self) -> Duration {
        self.failures = self.failures.saturating_add(1);
        self.random =
            self.random.map(|state| state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
        Duration::from_millis(match self.random {
            Some(state) => self.backoff.after(self.failures, state >> 32),
            None => self.backoff.without_jitter(self.failures),
        })
    }

    /// Returns the delay before restarting a task or process that failed after running for
    /// `ran_for`. If it ran for at least the maximum delay, the back-off is reset first.
    pub fn after_run(&mut self, ran_for: Duration) -> Duration {
        if ran_for >= Duration::from_millis(self.backoff.most_ms) {
            self.reset();
        }
        self.next_delay()
    }

    /// Starts again at the first delay.
    pub fn reset(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_double_up_to_their_limit_and_reset_after_a_long_run() {
        let max = Duration::from_secs(30);
        let mut delays = Delays::new(Duration::from_millis(100), max);
        let pauses = [Duration::ZERO; 11].map(|ran_for| delays.after_run(ran_for).as_millis());
        assert_eq!(
            pauses,
            [100, 200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 30_000, 30_000]
        );
        assert_eq!(delays.after_run(max).as_millis(), 100);
    }

    #[test]
    fn loops_with_different_seeds_retry_at_different_times() {
        let delays = Delays::new(Duration::from_secs(1), Duration::MAX);
        let first = (0..20).map(|seed| delays.clone().with_jitter(seed).next_delay().as_millis());
        let distinct = std::collections::BTreeSet::from_iter(first);
        assert!(
            distinct.len() > 15 && distinct.iter().all(|ms| (800..=1_200).contains(ms)),
            "{distinct:?}"
        );
    }

    #[test]
    fn delay_doubles_up_to_the_maximum() {
        let backoff = Backoff::new(100, 1_000);
        for (failures, low, high) in
            [(1, 80, 120), (2, 160, 240), (4, 640, 960), (5, 800, 1_000), (9_999, 800, 1_000)]
        {
            for random in [0, 1, 39, 1_000_003, u64::MAX] {
                let wait = backoff.after(failures, random);
                assert!((low..=high).contains(&wait), "{failures}: {wait}");
            }
        }
        assert_eq!(Backoff::new(0, 0).after(3, 7), 0);
        assert!(Backoff::new(5_000, 50).after(1, 3) <= 50);
    }
}
