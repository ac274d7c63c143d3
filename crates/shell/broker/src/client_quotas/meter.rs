//! Measures a client's usage across its connections and computes throttle times.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_quota::{QuotaKind, Rate, Windows};
use headwater_runtime::Tick;

#[derive(Debug)]
pub struct ClientMeter {
    windows: Windows,
    /// The longest single throttle time.
    longest_wait: Duration,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    limit: f64,
    rate: Rate,
    /// The total throttle time in milliseconds, and the number of throttles.
    waits: Rate,
    wait_count: Rate,
}

/// A snapshot of a client's usage, for metrics.
#[derive(Clone, Copy, Debug)]
pub struct QuotaUsage {
    /// Usage per second.
    pub rate: f64,
    /// The mean throttle time in milliseconds; NaN if the client was not throttled.
    pub throttle_time_ms: f64,
}

impl ClientMeter {
    #[must_use]
    pub fn new(kind: QuotaKind, windows: Windows) -> Self {
        // As in `ClientRequestQuotaManager`, request throttling is capped at one window: waiting
        // longer does not recover thread time.
        let longest_wait = if kind == QuotaKind::Request { windows.length } else { Duration::MAX };
        Self { windows, longest_wait, state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn set_limit(&self, limit: f64) {
        self.state().limit = limit;
    }

    /// The maximum size of one response in bytes, chosen so that the client is not throttled for
    /// much longer than one quota window.
    #[must_use]
    pub fn at_a_time(&self) -> f64 {
        self.state().limit * self.windows.length.as_secs_f64()
    }

    /// Records usage and returns the throttle time.
    pub fn count(&self, value: f64, now: Tick) -> Duration {
        let (mut state, now_ms) = (self.state(), now.as_millis());
        state.rate.record(self.windows, value, now_ms);
        let limit = state.limit;
        let wait = state.rate.excess(self.windows, limit, now_ms).min(self.longest_wait);
        if !wait.is_zero() {
            state.waits.record(self.windows, wait.as_secs_f64() * 1e3, now_ms);
            state.wait_count.record(self.windows, 1.0, now_ms);
        }
        wait
    }

    /// Whether no usage was recorded recently.
    #[must_use]
    pub fn is_idle(&self, now: Tick) -> bool {
        self.state().rate.is_idle(self.windows, now.as_millis())
    }

    /// The current rate and mean throttle time.
    #[must_use]
    pub fn measured(&self, now: Tick) -> QuotaUsage {
        let (mut state, now_ms) = (self.state(), now.as_millis());
        let rate = state.rate.per_second(self.windows, now_ms);
        let waits = state.waits.per_second(self.windows, now_ms);
        QuotaUsage {
            rate,
            throttle_time_ms: waits / state.wait_count.per_second(self.windows, now_ms),
        }
    }
}
