//! Lets the reader of a table's chunks give way to the database's other sessions.

use std::time::Duration;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use tokio::time::{Instant, sleep_until};

/// The time limit of a repair's query for one chunk, and so of its lock.
pub const CHUNK_TIMEOUT: Duration = Duration::from_secs(5);
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const MAX_PAUSE: Duration = Duration::from_secs(5);
/// How long the queries for one chunk may keep failing.
const MAX_WAIT: Duration = Duration::from_secs(30 * 60);

/// After a query has met a lock or its time limit, the next one comes later and reads fewer rows.
pub struct ChunkBackoff {
    max_rows: usize,
    rows: usize,
    pause: Duration,
    next_attempt: Instant,
    failing_since: Option<Instant>,
}

impl ChunkBackoff {
    pub fn new(max_rows: usize) -> Self {
        Self {
            max_rows,
            rows: max_rows,
            pause: FIRST_PAUSE,
            next_attempt: Instant::now(),
            failing_since: None,
        }
    }

    /// The size of the next chunk.
    pub fn rows(&self) -> usize {
        self.rows
    }

    pub fn is_due(&self) -> bool {
        Instant::now() >= self.next_attempt
    }

    pub async fn until_due(&self) {
        sleep_until(self.next_attempt).await;
    }

    pub fn note_success(&mut self) {
        let rows = self.rows.saturating_mul(2).min(self.max_rows);
        *self = Self { rows, ..Self::new(self.max_rows) };
    }

    /// Postpones the next attempt. Once the wait is too long, it returns `cause` as a fatal error.
    pub fn note_failure(&mut self, cause: ConnectError) -> Result<()> {
        if self.failing_since.is_none() {
            tracing::info!(%cause, "a chunk is postponed");
        }
        if self.failing_since.get_or_insert_with(Instant::now).elapsed() >= MAX_WAIT {
            let minutes = MAX_WAIT.as_secs() / 60;
            let cause = cause.context(format_args!("Each attempt in {minutes} minutes has failed"));
            return Err(cause.with_kind(ErrorKind::Fatal));
        }

        self.rows = self.rows.div_ceil(2);
        self.next_attempt = Instant::now() + self.pause;
        self.pause = MAX_PAUSE.min(self.pause * 2);
        Ok(())
    }
}
