//! The runtime's monotonic timestamp type.

use std::ops::{Add, AddAssign, Sub};
use std::time::Duration;

/// A point in monotonic time: nanoseconds since the runtime started. Never decreases; unrelated to
/// the wall clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tick(pub u64);

impl Tick {
    /// The largest timestamp, which means "no deadline".
    pub const NEVER: Tick = Tick(u64::MAX);

    /// Whole milliseconds since the runtime started.
    pub fn as_millis(self) -> u64 {
        self.0 / 1_000_000
    }

    /// The time elapsed from `earlier` to `self`; zero if `earlier` is after `self`.
    pub fn since(self, earlier: Tick) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for Tick {
    type Output = Tick;

    /// Adds a duration, saturating at [`Tick::NEVER`].
    fn add(self, duration: Duration) -> Tick {
        Tick(self.0.saturating_add(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
    }
}

impl AddAssign<Duration> for Tick {
    fn add_assign(&mut self, duration: Duration) {
        *self = *self + duration;
    }
}

impl Sub<Tick> for Tick {
    type Output = Duration;

    /// The duration between two instants, as in [`Tick::since`].
    fn sub(self, earlier: Tick) -> Duration {
        self.since(earlier)
    }
}
