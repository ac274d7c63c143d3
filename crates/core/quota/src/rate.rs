//! A windowed rate and its throttle time (`org.apache.kafka.common.metrics.stats.Rate`,
//! `QuotaUtils`).

use std::collections::VecDeque;
use std::time::Duration;

/// The sample windows over which rates are measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Windows {
    /// The number of windows (`quota.window.num`).
    pub count: u32,
    /// The length of each window (`quota.window.size.seconds`).
    pub length: Duration,
}

impl Default for Windows {
    fn default() -> Self {
        Self { count: 11, length: Duration::from_secs(1) }
    }
}

impl Windows {
    fn length_ms(self) -> u64 {
        u64::try_from(self.length.as_millis()).unwrap_or(u64::MAX).max(1)
    }

    /// The total duration of all quota sample windows.
    #[must_use]
    pub fn total(self) -> Duration {
        self.length.saturating_mul(self.count)
    }

    /// The largest burst that an idle client can send without exceeding `limit` per second.
    #[must_use]
    pub fn burst(self, limit: f64) -> f64 {
        limit * f64::from(self.count.saturating_sub(1)) * self.length.as_secs_f64()
    }
}

/// The sum recorded in one window.
#[derive(Clone, Copy, Debug)]
struct Sample {
    begun_ms: u64,
    last_ms: u64,
    sum: f64,
}

/// Measures a rate from samples of the recent quota windows, using monotonic time.
#[derive(Clone, Debug, Default)]
pub struct Rate {
    samples: VecDeque<Sample>,
}

impl Rate {
    /// Records a value. A negative value undoes an earlier one.
    pub fn record(&mut self, windows: Windows, value: f64, now_ms: u64) {
        self.forget(windows, now_ms);
        match self.samples.back_mut() {
            Some(sample) if now_ms.saturating_sub(sample.begun_ms) < windows.length_ms() => {
                sample.sum += value;
                sample.last_ms = now_ms;
            }
            _ => self.samples.push_back(Sample { begun_ms: now_ms, last_ms: now_ms, sum: value }),
        }
    }

    /// The current rate per second.
    pub fn per_second(&mut self, windows: Windows, now_ms: u64) -> f64 {
        self.forget(windows, now_ms);
        let sum: f64 = self.samples.iter().map(|sample| sample.sum).sum();
        sum * 1e3 / self.measured_ms(windows, now_ms)
    }

    /// The throttle time: how long the client must be idle until the rate falls to `limit`.
    pub fn excess(&mut self, windows: Windows, limit: f64, now_ms: u64) -> Duration {
        let rate = self.per_second(windows, now_ms);
        if rate <= limit {
            return Duration::ZERO;
        }
        let wait_ms = (rate - limit) / limit * self.measured_ms(windows, now_ms);
        // Cap the throttle time at `i32::MAX` milliseconds, because the Kafka protocol field is a
        // 32-bit integer.
        Duration::from_millis(wait_ms.min(f64::from(i32::MAX)).round() as u64)
    }

    /// Records a value only if the rate stays within `limit`.
    ///
    /// # Errors
    /// The throttle time, if the value would exceed the limit.
    pub fn take(
        &mut self,
        windows: Windows,
        value: f64,
        limit: f64,
        now_ms: u64,
    ) -> Result<(), Duration> {
        self.record(windows, value, now_ms);
        let wait = self.excess(windows, limit, now_ms);
        if wait.is_zero() {
            return Ok(());
        }
        self.record(windows, -value, now_ms);
        Err(wait)
    }

    /// Whether all samples have expired, so that this rate tracker is in the same state as a newly
    /// created one.
    pub fn is_idle(&mut self, windows: Windows, now_ms: u64) -> bool {
        self.forget(windows, now_ms);
        self.samples.is_empty()
    }

    fn forget(&mut self, windows: Windows, now_ms: u64) {
        let age_ms = windows.length_ms().saturating_mul(u64::from(windows.count));
        let is_over = |sample: &Sample| now_ms.saturating_sub(sample.last_ms) >= age_ms;
        while self.samples.front().is_some_and(is_over) {
            self.samples.pop_front();
        }
    }

    /// Returns the time span over which the rate is averaged. It is at least the length of all
    /// quota windows but one, which allows a burst after an idle period.
    fn measured_ms(&self, windows: Windows, now_ms: u64) -> f64 {
        let begun_ms = self.samples.front().map_or(now_ms, |sample| sample.begun_ms);
        let elapsed_ms = now_ms.saturating_sub(begun_ms);
        let whole = elapsed_ms / windows.length_ms();
        let missing = u64::from(windows.count.saturating_sub(1)).saturating_sub(whole);
        (elapsed_ms + missing * windows.length_ms()).max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Numbers from a seed (`splitmix64`).
    struct Random(u64);

    impl Random {
        fn below(&mut self, end: u64) -> u64 {
            self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
            let mut z = self.0;
            z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
            z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
            (z ^ (z >> 31)) % end
        }
    }

    fn rounds() -> u64 {
        headwater_testkit::seed_count(200)
    }

    #[test]
    fn e1_a_burst_is_let_through_and_then_the_limit_is_kept() {
        let mut rate = Rate::default();
        let windows = Windows::default();
        let mut free = 0;
        while rate.take(windows, 1.0, 10.0, 5_000).is_ok() {
            free += 1;
        }
        assert_eq!(free, 100, "ten seconds' worth");
        assert_eq!(windows.burst(10.0), 100.0);
        assert_eq!(rate.take(windows, 1.0, 10.0, 5_000), Err(Duration::from_millis(100)));
        assert!(!rate.is_idle(windows, 15_999));
        assert!(rate.is_idle(windows, 16_000));
    }

    /// A client achieves its quota with any request sizes, pauses and window settings.
    #[test]
    fn e2_a_client_that_obeys_the_waits_gets_its_limit() {
        for seed in 0..rounds() {
            let mut random = Random(seed);
            let length = Duration::from_secs(1 + random.below(3));
            let windows = Windows { count: 2 + random.below(20) as u32, length };
            let limit = 1e3 * (1 + random.below(100_000)) as f64;
            // Limit each simulated request to a fifth of the quota's allowed burst.
            let most = windows.burst(limit) / 5.0;
            let total_ms = windows.total().as_millis() as u64;
            let mut rate = Rate::default();
            let mut now_ms = 1_000_000;
            let mut sum = 0.0;
            let mut measured = None;
            while now_ms < 1_000_000 + 41 * total_ms {
                // Do not measure the first windows, which contain the initial burst.
                if now_ms >= 1_000_000 + total_ms && measured.is_none() {
                    measured = Some((now_ms, sum));
                }
                let value = most * (1 + random.below(1_000)) as f64 / 1e3;
                rate.record(windows, value, now_ms);
                sum += value;
                now_ms += rate.excess(windows, limit, now_ms).as_millis() as u64 + random.below(3);
            }
            let (begun_ms, before) = measured.expect("it goes on");
            let got = (sum - before) * 1e3 / (now_ms - begun_ms) as f64 / limit;
            assert!((0.9..=1.1).contains(&got), "seed {seed}: {got} of the limit, {windows:?}");
        }
    }
}
