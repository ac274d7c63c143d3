//! Rate-limits log messages that clients can trigger: a few lines per second, then a count of the
//! suppressed ones.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::tick::Tick;

/// The length of a rate-limit window.
const WINDOW: Duration = Duration::from_secs(1);
/// The maximum number of log lines of one kind per rate-limiting interval.
const LINES: u32 = 5;

#[derive(Debug)]
struct State {
    began: Tick,
    logged: u32,
    unlogged: u64,
}

/// The rate limiter for one kind of log message.
#[derive(Debug)]
pub struct LineLimit {
    state: Mutex<State>,
}

impl Default for LineLimit {
    fn default() -> Self {
        Self::new()
    }
}

impl LineLimit {
    /// Creates a rate limiter that has not counted any log lines.
    #[must_use]
    pub const fn new() -> Self {
        Self { state: Mutex::new(State { began: Tick(0), logged: 0, unlogged: 0 }) }
    }

    /// If a line may be logged now, returns the number suppressed since the last one.
    pub fn admit(&self, now: Tick) -> Option<u64> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        // Also start a new rate-limit window if the clock went backwards, which means that the node
        // has restarted.
        if now.since(state.began) >= WINDOW || now < state.began {
            (state.began, state.logged) = (now, 0);
        }
        if state.logged == LINES {
            state.unlogged += 1;
            return None;
        }
        state.logged += 1;
        Some(std::mem::take(&mut state.unlogged))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn excess_lines_are_suppressed_and_counted() {
        let limit = LineLimit::new();
        let at = |millis: u64| limit.admit(Tick(millis * 1_000_000));
        let logged = (0..1_000).filter(|millis| at(*millis).is_some()).count();
        assert_eq!(logged, 5);
        assert_eq!(at(1_000), Some(995));
        assert_eq!(at(1_001), Some(0));
        assert_eq!(at(2_500), Some(0));
        assert_eq!(at(0), Some(0), "a clock that began anew");
    }
}
