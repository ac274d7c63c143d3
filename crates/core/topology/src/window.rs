//! Windows of aggregations and of joins.

use std::time::Duration;

/// A duration in milliseconds.
pub const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// A duration in seconds.
pub const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Returns a duration of `count` minutes.
pub const fn minutes(count: u64) -> Duration {
    seconds(count.saturating_mul(60))
}

/// A duration in hours.
pub const fn hours(count: u64) -> Duration {
    minutes(count.saturating_mul(60))
}

/// A duration in days.
pub const fn days(count: u64) -> Duration {
    hours(count.saturating_mul(24))
}

/// Converts a duration to milliseconds, capped at 36 million years so that sums of a few durations
/// cannot overflow.
pub(crate) fn to_ms(duration: Duration) -> i64 {
    duration.as_millis().min(1 << 60) as i64
}

/// A time interval in milliseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Window {
    /// The window's start, inclusive.
    pub start: i64,
    /// The window's end: exclusive for tumbling and hopping windows, inclusive for sliding and
    /// session windows.
    pub end: i64,
}

impl Window {
    pub(crate) fn sized(start: i64, size_ms: i64) -> Window {
        Window { start, end: start.saturating_add(size_ms) }
    }
}

/// The key of a windowed table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Windowed<K> {
    /// The record key, without the window.
    pub key: K,
    /// The window that contains the aggregated records.
    pub window: Window,
}

/// Windows of a fixed size, aligned to 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeWindows {
    pub(crate) size_ms: i64,
    pub(crate) advance_ms: i64,
    pub(crate) grace_ms: i64,
    pub(crate) has_grace: bool,
}

impl TimeWindows {
    /// Tumbling windows: each record is in exactly one window.
    pub fn tumbling(size: Duration) -> Self {
        TimeWindows::hopping(size, size)
    }

    /// Defines hopping windows of length `size`. A new window starts every `advance`, so windows
    /// overlap.
    pub fn hopping(size: Duration, advance: Duration) -> Self {
        TimeWindows {
            size_ms: to_ms(size),
            advance_ms: to_ms(advance),
            grace_ms: 0,
            has_grace: false,
        }
    }

    /// How long after its end a window accepts late records. Later ones are dropped.
    /// Without this call, the first late record fails its task.
    #[must_use]
    pub fn grace(self, grace: Duration) -> Self {
        TimeWindows { grace_ms: to_ms(grace), has_grace: true, ..self }
    }

    /// The windows that contain a timestamp, earliest first.
    pub(crate) fn containing(self, timestamp: i64) -> impl Iterator<Item = Window> {
        let first =
            (timestamp - self.size_ms + self.advance_ms).max(0) / self.advance_ms * self.advance_ms;
        std::iter::successors(Some(first), move |start| start.checked_add(self.advance_ms))
            .take_while(move |start| *start <= timestamp)
            .map(move |start| Window::sized(start, self.size_ms))
    }
}

/// One window for each distinct set of records that are at most a given time apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlidingWindows {
    pub(crate) difference_ms: i64,
    pub(crate) grace_ms: i64,
    pub(crate) has_grace: bool,
}

impl SlidingWindows {
    /// Creates sliding windows without a grace period. `difference` is the maximum time difference
    /// between two records of one window.
    pub fn of(difference: Duration) -> Self {
        SlidingWindows { difference_ms: to_ms(difference), grace_ms: 0, has_grace: false }
    }

    /// How long after its end a window accepts late records. Later ones are dropped.
    /// Without this call, the first late record fails its task.
    #[must_use]
    pub fn grace(self, grace: Duration) -> Self {
        SlidingWindows { grace_ms: to_ms(grace), has_grace: true, ..self }
    }
}

/// Session windows: a key's periods of activity, separated by an inactivity gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionWindows {
    pub(crate) gap_ms: i64,
    pub(crate) grace_ms: i64,
    pub(crate) has_grace: bool,
}

impl SessionWindows {
    /// Defines session windows in which a session ends when its key has had no record for longer
    /// than `gap`.
    pub fn with_gap(gap: Duration) -> Self {
        SessionWindows { gap_ms: to_ms(gap), grace_ms: 0, has_grace: false }
    }

    /// Sets the grace period: how long a session still accepts late records after its end plus the
    /// inactivity gap. Later ones are dropped. Without this call, the first one fails its task.
    #[must_use]
    pub fn grace(self, grace: Duration) -> Self {
        SessionWindows { grace_ms: to_ms(grace), has_grace: true, ..self }
    }
}

/// Windows of a fixed size, which never merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Windows {
    /// Tumbling or hopping windows.
    Time(TimeWindows),
    /// Sliding windows.
    Sliding(SlidingWindows),
}

impl From<TimeWindows> for Windows {
    fn from(windows: TimeWindows) -> Windows {
        Windows::Time(windows)
    }
}

impl From<SlidingWindows> for Windows {
    fn from(windows: SlidingWindows) -> Windows {
        Windows::Sliding(windows)
    }
}

/// The window of a stream-stream join: how far the right record's timestamp may be from the left
/// one's, inclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Within {
    pub(crate) before_ms: i64,
    pub(crate) after_ms: i64,
    pub(crate) grace_ms: i64,
    pub(crate) has_grace: bool,
    pub(crate) eager: bool,
}

impl Within {
    /// A join window in which the right stream's record is at most `before` earlier or `after`
    /// later than the left stream's.
    pub fn new(before: Duration, after: Duration) -> Self {
        Within {
            before_ms: to_ms(before),
            after_ms: to_ms(after),
            grace_ms: 0,
            has_grace: false,
            eager: false,
        }
    }

    /// A join window in which the two records' timestamps differ by at most `difference`.
    pub fn of(difference: Duration) -> Self {
        Within::new(difference, difference)
    }

    /// A join window in which the right stream's record is between zero and `after` later than the
    /// left stream's.
    pub fn after(after: Duration) -> Self {
        Within::new(Duration::ZERO, after)
    }

    /// A join window in which the right stream's record is between zero and `before` earlier than
    /// the left stream's.
    pub fn before(before: Duration) -> Self {
        Within::new(before, Duration::ZERO)
    }

    /// How long after its end the window accepts late records. Later ones are dropped.
    /// Without this call, the first late record fails its task.
    #[must_use]
    pub fn grace(self, grace: Duration) -> Self {
        Within { grace_ms: to_ms(grace), has_grace: true, ..self }
    }

    /// Left and outer joins emit an unmatched record at once, even if a match arrives later (Java's
    /// deprecated `JoinWindows.of`).
    #[must_use]
    pub fn eager(self) -> Self {
        Within { eager: true, ..self }
    }
}
