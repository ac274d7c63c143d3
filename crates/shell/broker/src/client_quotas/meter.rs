//! Measures what all connections of a client do together, and says how long they have to wait.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_quota::{QuotaKind, Rate, Windows};
use headwater_runtime::Tick;

#[derive(Debug)]
pub struct ClientMeter {
    windows: Windows,
    /// The longest time that a client is told to wait at once.
    longest_wait: Duration,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    limit: f64,
    rate: Rate,
    /// Milliseconds that clients were told to wait, and how often.
    waits: Rate,
    wait_count: Rate,
}

/// What was measured.
#[derive(Clone, Copy, Debug)]
pub struct Measured {
    /// A second.
    pub rate: f64,
    /// The mean of all waits, in milliseconds; not a number if there was none.
    pub throttle_time_ms: f64,
}

impl ClientMeter {
    /// Nothing measured yet.
    #[must_use]
    pub fn new(kind: QuotaKind, windows: Windows) -> Self {
        // As in `ClientRequestQuotaManager`: time that was taken cannot be given back by waiting longer.
        let longest_wait = if kind == QuotaKind::Request { windows.length } else { Duration::MAX };
        Self { windows, longest_wait, state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The limit from now on.
    pub fn set_limit(&self, limit: f64) {
        self.state().limit = limit;
    }

    /// How much one answer may carry, so that its client does not wait much longer than a window.
    #[must_use]
    pub fn at_a_time(&self) -> f64 {
        self.state().limit * self.windows.length.as_secs_f64()
    }

    /// Counts something, and says how long the client has to wait.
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

    /// Whether nothing was counted lately.
    #[must_use]
    pub fn is_idle(&self, now: Tick) -> bool {
        self.state().rate.is_idle(self.windows, now.as_millis())
    }

    /// What was measured.
    #[must_use]
    pub fn measured(&self, now: Tick) -> Measured {
        let (mut state, now_ms) = (self.state(), now.as_millis());
        let rate = state.rate.per_second(self.windows, now_ms);
        let waits = state.waits.per_second(self.windows, now_ms);
        Measured { rate, throttle_time_ms: waits / state.wait_count.per_second(self.windows, now_ms) }
    }
}
