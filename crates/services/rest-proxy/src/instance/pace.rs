//! How many records a response may have.
//!
//! Each request costs a commit, so a client with a backlog needs large responses. But a slow client
//! must return before its instance counts as idle. So the size follows the client's pace.

use std::time::Duration;

use headwater_client::shared::ConsumerRecord;
use tokio::time::Instant;

/// The records of one poll, which every client gets.
const POLL_RECORDS: usize = 500;
const MAX_RECORDS: usize = 10_000;
/// How long a client should need for a response with more.
const WORK_TIME: Duration = Duration::from_millis(250);

/// The number of records in the last response, and its time.
#[derive(Default)]
pub(crate) struct Pace(Option<(usize, Instant)>);

impl Pace {
    pub(super) fn note_response(&mut self, records: usize) {
        self.0 = Some((records, Instant::now()));
    }

    /// What the response to a request that begins now may have.
    pub(super) fn allowance(&mut self, max_bytes: usize) -> Allowance {
        let records =
            self.0.take().map_or(0, |(records, time)| next_count(records, time.elapsed()));
        // As JSON, the records are larger.
        Allowance { records, bytes: max_bytes / 2 }
    }
}

/// The records that a client may get after it has needed `elapsed` for `last` records.
fn next_count(last: usize, elapsed: Duration) -> usize {
    let in_time = last as f64 * WORK_TIME.div_duration_f64(elapsed);
    (in_time as usize).min(2 * last).min(MAX_RECORDS)
}

/// The room that is left in a response.
#[derive(Default)]
pub(super) struct Allowance {
    records: usize,
    bytes: usize,
}

impl Allowance {
    /// Subtracts the records of a poll. Returns whether another such poll would fit.
    pub(super) fn has_room_after(&mut self, polled: &[ConsumerRecord]) -> bool {
        let headers = polled.iter().flat_map(|it| &it.headers).map(|(_, value)| value);
        let parts = polled.iter().flat_map(|it| [&it.key, &it.value]).chain(headers);
        let bytes = parts.flatten().map(Vec::len).sum();

        self.records = self.records.saturating_sub(polled.len());
        self.bytes = self.bytes.saturating_sub(bytes);
        !polled.is_empty() && self.records >= POLL_RECORDS && self.bytes > bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_fast_client_gets_more_than_one_poll() {
        let after = |last, ms| next_count(last, Duration::from_millis(ms));

        assert_eq!([after(500, 0), after(500, 10), after(8_000, 10)], [1_000, 1_000, 10_000]);
        assert_eq!(
            [after(500, 250), after(10_000, 1_000), after(10_000, 250_000)],
            [500, 2_500, 10]
        );
        assert_eq!([after(0, 0), after(1, 0)], [0, 2]);
    }
}
