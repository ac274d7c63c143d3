//! Limits a tool's throughput (`org.apache.kafka.tools.ThroughputThrottler`).

use std::time::Duration;

use headwater_runtime::{Runtime, Tick};

/// The minimum time that the throttle sleeps. Shorter delays are accumulated until they reach it.
const MIN_SLEEP: Duration = Duration::from_millis(2);
/// How long a tool sleeps if its target throughput is 0: effectively forever.
const FOREVER: Duration = Duration::from_secs(365 * 24 * 3600);

/// Limits the rate at which records are sent.
pub struct Throttle {
    /// Records per second; negative for no limit.
    target: f64,
    started: Tick,
    owed: Duration,
}

impl Throttle {
    /// A throttle that counts from now.
    pub fn new(target: f64, runtime: &Runtime) -> Self {
        Self { target, started: runtime.now(), owed: Duration::ZERO }
    }

    /// Sleeps after record `number` if the rate exceeds the target.
    pub async fn after(&mut self, number: u64, runtime: &Runtime) {
        if self.target < 0.0 {
            return;
        }
        let elapsed = (runtime.now() - self.started).as_secs_f64();
        #[expect(clippy::cast_precision_loss, reason = "a rate need not be exact")]
        let rate = number as f64 / elapsed;
        if elapsed <= 0.0 || rate <= self.target {
            return;
        }
        if self.target == 0.0 {
            runtime.sleep(FOREVER).await;
            return;
        }
        self.owed += Duration::from_secs_f64(1.0 / self.target);
        if self.owed >= MIN_SLEEP {
            let before = runtime.now();
            runtime.sleep(self.owed).await;
            self.owed = self.owed.saturating_sub(runtime.now() - before);
        }
    }
}
