//! Blocking waits for a condition.

use std::fmt::Debug;
use std::time::{Duration, Instant};

/// The timeout of every wait, long enough for an overloaded machine. Only a failing test reaches
/// it.
const TIMEOUT: Duration = Duration::from_secs(60);
const INTERVAL: Duration = Duration::from_millis(20);

/// Returns the first accepted observation, or the last one before the timeout.
fn observe_until<T>(mut observe: impl FnMut() -> T, accept: impl Fn(&T) -> bool) -> T {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let observed = observe();
        if accept(&observed) || Instant::now() > deadline {
            return observed;
        }
        std::thread::sleep(INTERVAL);
    }
}

/// Waits until `observe` returns a value. Panics with `what` after the timeout.
#[track_caller]
pub fn wait_for<T>(what: &str, observe: impl FnMut() -> Option<T>) -> T {
    let Some(value) = observe_until(observe, Option::is_some) else {
        panic!("timed out waiting: {what}")
    };
    value
}

/// Waits until the condition holds. Panics with `what` after the timeout.
#[track_caller]
pub fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    wait_for(what, || holds().then_some(()));
}

/// Waits until `observe` returns `expected`. Panics with both values after the timeout.
#[track_caller]
pub fn eventually<T: PartialEq<U> + Debug, U: Debug>(observe: impl FnMut() -> T, expected: U) {
    assert_eq!(observe_until(observe, |observed| *observed == expected), expected);
}
