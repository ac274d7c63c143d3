//! How fast a broker without a copy quota uploads its segments.
//!
//! An upload at full speed takes CPU time and bandwidth from producers, and usually gains nothing
//! by ending early. While records are being appended, the broker therefore copies at this rate:
//!
//! ```text
//! BASE_RATE + PRODUCE_FACTOR × the produce rate of tiered partitions + backlog / DRAIN_SECONDS
//! ```
//!
//! That is more than producers add, so the backlog shrinks. All rates are in bytes per second.

use std::time::Duration;

use headwater_log::disk::Space;

/// The lowest copy rate, at which a segment of 1 GiB takes about a minute.
const BASE_RATE: f64 = (16 << 20) as f64;
/// The copy rate's multiple of the produce rate. The excess makes up for the time between uploads.
const PRODUCE_FACTOR: f64 = 2.0;
/// The time in which a backlog shrinks by a factor of e or more.
const DRAIN_SECONDS: f64 = 300.0;
/// A disk is filling if appends would use up its free space within this time.
const FILL_SECONDS: f64 = 6.0 * DRAIN_SECONDS;
/// A disk is also filling if less than its size divided by this number is free.
const LOW_SPACE_DIVISOR: u64 = 10;
/// Timers are too coarse for a shorter delay, so it is carried over to the next transfer.
const MIN_DELAY: Duration = Duration::from_millis(5);

/// The recent appends to one log directory, and its free space.
#[derive(Clone, Copy, Debug, Default)]
pub struct DirectoryLoad {
    /// The rate of appends by leaders and followers.
    pub append_rate: f64,
    /// The part of `append_rate` that this broker will have to upload.
    pub tiered_rate: f64,
    /// The disk's size and the space that records may still use, if they are known.
    pub space: Option<Space>,
}

impl DirectoryLoad {
    fn is_filling(&self, backlog: Backlog) -> bool {
        self.space.is_some_and(|Space { total, free }| {
            free < (total / LOW_SPACE_DIVISOR).max(backlog.bytes)
                || (free as f64) < self.append_rate * FILL_SECONDS
        })
    }
}

/// The copies that are due on a broker.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backlog {
    /// The size of the closed segments that their partitions have yet to copy.
    pub bytes: u64,
    /// The number of copies that free a full disk or replace a damaged remote segment.
    pub urgent_copies: u64,
}

/// The rate of all of a broker's copies together; `None` for full speed. An urgent copy lifts the
/// limit for the others too, because it may be queued behind them.
#[must_use]
pub fn copy_rate(backlog: Backlog, directories: &[DirectoryLoad]) -> Option<f64> {
    let is_idle = directories.iter().all(|it| it.append_rate == 0.0);
    let is_filling = directories.iter().any(|it| it.is_filling(backlog));
    if is_idle || is_filling || backlog.urgent_copies > 0 {
        return None;
    }

    let tiered_rate: f64 = directories.iter().map(|it| it.tiered_rate).sum();
    Some(BASE_RATE + PRODUCE_FACTOR * tiered_rate + backlog.bytes as f64 / DRAIN_SECONDS)
}

/// Spaces out the starts of transfers. A transfer's own duration counts towards the interval, so a
/// store that is slower than the rate is never delayed further.
#[derive(Debug, Default)]
pub struct TransferSchedule {
    next_start: Duration,
}

impl TransferSchedule {
    /// Schedules a transfer of `bytes` at the monotonic time `now`, and returns how long it must
    /// wait.
    pub fn delay(&mut self, now: Duration, bytes: u64, rate: Option<f64>) -> Option<Duration> {
        let Some(rate) = rate else {
            self.next_start = now;
            return None;
        };

        let delay = self.next_start.saturating_sub(now);
        self.next_start = now + delay + Duration::from_secs_f64(bytes as f64 / rate);
        (delay >= MIN_DELAY).then_some(delay)
    }
}
