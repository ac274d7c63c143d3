//! Proves how current a stream of a database's log is.
//!
//! The absence of events proves nothing, and their timestamps are by another clock. So a task asks
//! for the end of the log once a second, on a second connection. When the stream has passed such a
//! mark, it has had everything that was committed before the question.

use std::collections::VecDeque;
use std::time::Duration;

use headwater_connector_api::now_ms;

use crate::Timer;

const INTERVAL: Duration = Duration::from_secs(1);
/// Beyond this number, a stream that is far behind keeps every second mark.
const MAX_MARKS: usize = 1024;

/// The ends of the log that the stream has yet to pass, with positions of the type `P`.
pub struct LogMarks<P> {
    timer: Timer,
    pending: VecDeque<(i64, P)>,
    complete_at_ms: Option<i64>,
}

impl<P> Default for LogMarks<P> {
    fn default() -> Self {
        Self { timer: Timer::new(INTERVAL), pending: VecDeque::new(), complete_at_ms: None }
    }
}

impl<P> LogMarks<P> {
    /// The present time if a mark is due. The caller then asks for the end of the log.
    pub fn due(&mut self) -> Option<i64> {
        self.timer.fires().then(now_ms)
    }

    pub fn add(&mut self, asked_at_ms: i64, end: P) {
        if self.pending.len() == MAX_MARKS {
            let mut keeps = [true, false].into_iter().cycle();
            self.pending.retain(|_| keeps.next() == Some(true));
        }
        self.pending.push_back((asked_at_ms, end));
    }

    /// Removes the marks up to the last one that the stream has reached.
    pub fn pass(&mut self, is_reached: impl Fn(&P) -> bool) {
        if let Some(last) = self.pending.iter().rposition(|(_, end)| is_reached(end)) {
            self.complete_at_ms = Some(self.pending[last].0);
            self.pending.drain(..=last);
        }
    }

    /// See [`headwater_connector_api::SourceTask::complete_at_ms`].
    pub fn complete_at_ms(&self) -> Option<i64> {
        self.complete_at_ms
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_complete_as_of_the_last_mark_that_it_has_passed() {
        let mut marks = LogMarks::default();
        [(1, 10), (2, 10), (3, 30)].into_iter().for_each(|(time, end)| marks.add(time, end));

        for (streamed, expected) in [(9, None), (29, Some(2)), (0, Some(2)), (30, Some(3))] {
            marks.pass(|end| *end <= streamed);
            assert_eq!(marks.complete_at_ms(), expected);
        }
    }

    #[test]
    fn a_long_backlog_has_fewer_marks_and_never_a_later_time() {
        let mut marks = LogMarks::default();
        (0..3000).for_each(|time| marks.add(time, time));
        assert!(marks.pending.len() <= MAX_MARKS);

        marks.pass(|end| *end <= 1001);
        assert!(matches!(marks.complete_at_ms(), Some(980..=1001)));
    }
}
