//! A byte rate limit shared by several tasks (`log.cleaner.io.max.bytes.per.second`,
//! `replica.alter.log.dirs.io.max.bytes.per.second`).

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use headwater_runtime::{Runtime, Tick};

/// The longest single sleep, so that a raised rate takes effect soon.
const MAX_PAUSE: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Backlog {
    bytes: f64,
    /// The time at which the throttle's byte backlog was last updated.
    at: Option<Tick>,
}

#[derive(Default)]
pub struct Throttle {
    backlog: Mutex<Backlog>,
}

impl Throttle {
    /// Accounts for `bytes`, and waits until the total is within the rate or `over` returns true.
    /// `rate` returns the current limit in bytes per second; `None` disables throttling and clears
    /// the accumulated bytes.
    pub async fn moved(
        &self,
        runtime: &Runtime,
        bytes: u64,
        rate: impl Fn() -> Option<f64>,
        over: impl Fn() -> bool,
    ) {
        let mut bytes = bytes as f64;
        while !over() {
            let Some(rate) = rate().map(|rate| rate.max(1.0)) else {
                *self.backlog.lock().unwrap_or_else(PoisonError::into_inner) = Backlog::default();
                return;
            };
            let pause = {
                let mut backlog = self.backlog.lock().unwrap_or_else(PoisonError::into_inner);
                let now = runtime.now();
                let drained = backlog.at.map_or(0.0, |at| now.since(at).as_secs_f64() * rate);
                backlog.bytes = (backlog.bytes - drained).max(0.0) + std::mem::take(&mut bytes);
                backlog.at = Some(now);
                backlog.bytes / rate
            };
            if pause < 1e-4 {
                return;
            }
            runtime
                .sleep(Duration::try_from_secs_f64(pause).unwrap_or(MAX_PAUSE).min(MAX_PAUSE))
                .await;
        }
    }
}
