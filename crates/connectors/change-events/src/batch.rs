//! Limits how many change events a source task's poll returns, and how long it waits for them.

use std::time::Duration;

use headwater_connect_data::Record;
use tokio::time::Instant;

const BATCH_RECORDS: usize = 1024;
const BATCH_BYTES: usize = 1 << 20;
/// How long a poll waits for its first record.
pub const POLL_WAIT: Duration = Duration::from_millis(200);
/// The pause after a small batch. The database sends rows one at a time, so a caught-up reader
/// would otherwise pay the per-batch overhead for every few rows.
const LINGER: Duration = Duration::from_millis(5);

/// The records of one poll.
pub struct Batch {
    pub records: Vec<Record>,
    /// The number of bytes received from the database for the batch's records.
    pub bytes: usize,
    started: Instant,
}

impl Batch {
    pub fn start() -> Self {
        Self { records: Vec::new(), bytes: 0, started: Instant::now() }
    }

    /// The earliest time at which to collect the next batch of change events; `None`, meaning at
    /// once, if this batch is at least half full.
    pub fn next_poll(&self) -> Option<Instant> {
        (!self.is_half_full()).then(|| self.started + LINGER)
    }

    pub fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    pub fn is_full(&self) -> bool {
        self.records.len() >= BATCH_RECORDS || self.bytes >= BATCH_BYTES
    }

    pub fn is_half_full(&self) -> bool {
        self.records.len() >= BATCH_RECORDS / 2 || self.bytes >= BATCH_BYTES / 2
    }

    pub fn is_late(&self) -> bool {
        Instant::now() >= self.started + POLL_WAIT
    }

    /// The deadline for waiting for more change events. `None` once the batch has records, which
    /// means not to wait.
    pub fn deadline(&self) -> Option<Instant> {
        self.is_empty().then_some(self.started + POLL_WAIT)
    }
}

/// A periodic timer: its interval, and the time at which it is next due.
pub struct Timer {
    period: Duration,
    next: Instant,
}

impl Timer {
    /// Creates a periodic timer that first fires immediately.
    pub fn new(period: Duration) -> Self {
        Self { period, next: Instant::now() }
    }

    pub fn fires(&mut self) -> bool {
        let now = Instant::now();
        let is_due = now >= self.next;
        if is_due {
            self.next = now + self.period;
        }
        is_due
    }
}
