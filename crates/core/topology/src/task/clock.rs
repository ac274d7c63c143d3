//! Keeps a record whose timestamp is ahead of the clock from closing windows that are still open.
//!
//! Such a record advances the time that closes windows only to the clock, and only if no other
//! record is queued behind it, since that one may be part of a backlog. Where windows follow
//! watermarks, the runtime caps those instead.

use super::Task;
use super::metadata::CAPPED_TIME;
use crate::dataflow::{Context, TaskState};

impl Task {
    /// Limits the time that closes windows to `max_ahead_ms` after the clock. Call it after
    /// [`Task::resume`], and before [`Task::expect_watermarks`].
    pub fn cap_time_at_clock(&mut self, max_ahead_ms: i64) {
        self.state.max_ahead_ms = Some(max_ahead_ms);
        self.state.capped_time = self.state.metadata.get(CAPPED_TIME).copied();
    }

    pub(super) fn take_capped_time(&mut self) -> Option<i64> {
        self.state.metadata.remove(CAPPED_TIME);
        self.state.capped_time.take()
    }

    pub(super) fn note_capped_time(&mut self) {
        match self.state.capped_time {
            Some(time) => self.state.metadata.insert(CAPPED_TIME.to_owned(), time),
            None => self.state.metadata.remove(CAPPED_TIME),
        };
    }
}

/// Advances the task's stream time to an input record's timestamp.
pub(super) fn advance(cx: &mut Context<'_>, timestamp: i64, is_last_queued: impl Fn() -> bool) {
    let limit = cx.time_limit();
    let task = &mut *cx.task;
    let previous = task.stream_time;
    task.stream_time = previous.max(timestamp);

    if task.stream_time > limit && task.watermark.is_none() {
        let reached = match timestamp {
            _ if timestamp <= limit => timestamp,
            _ if is_last_queued() => limit,
            _ => -1,
        };
        let before = task.capped_time.unwrap_or(previous.min(limit));
        set_capped_time(task, Some(before.max(reached)));
    } else if task.capped_time.is_some() {
        set_capped_time(task, None);
    }
}

fn set_capped_time(task: &mut TaskState, time: Option<i64>) {
    task.capped_time = time;
    task.stores.iter_mut().for_each(|store| store.cap_expiry(time));
}
