//! The punctuation schedules of a task's processors.

use crate::id::NodeId;

/// The clock that drives a punctuation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clock {
    /// Punctuates by stream time, the largest timestamp that the task has processed, which does not
    /// advance without input. The first punctuation follows the first record; later ones are
    /// aligned to the interval.
    StreamTime,
    /// The system's time. The first punctuation comes one interval after scheduling.
    WallClock,
}

/// Identifies a periodic punctuation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule(u64);

struct Entry {
    schedule: Schedule,
    node: NodeId,
    interval_ms: i64,
    due_ms: i64,
}

/// A binary heap by due time that moves its entries as Java's `PriorityQueue` does, so that
/// punctuations which are due at the same time run in Kafka Streams' order.
#[derive(Default)]
struct Queue(Vec<Entry>);

impl Queue {
    fn push(&mut self, entry: Entry) {
        let mut at = self.0.len();
        self.0.push(entry);
        while let Some(parent) =
            at.checked_sub(1).map(|it| it / 2).filter(|it| self.0[at].due_ms < self.0[*it].due_ms)
        {
            self.0.swap(at, parent);
            at = parent;
        }
    }

    /// Removes the punctuation that is due first. The queue must not be empty.
    fn pop(&mut self) -> Entry {
        let first = self.0.swap_remove(0);
        let mut at = 0;
        loop {
            let children = (2 * at + 1..self.0.len()).take(2);
            let child = children.min_by_key(|it| self.0[*it].due_ms);
            let Some(child) = child.filter(|it| self.0[*it].due_ms < self.0[at].due_ms) else {
                return first;
            };
            self.0.swap(at, child);
            at = child;
        }
    }

    fn rebuild(&mut self, change: impl FnOnce(&mut Vec<Entry>)) {
        let mut entries = std::mem::take(&mut self.0);
        change(&mut entries);
        entries.into_iter().for_each(|entry| self.push(entry));
    }
}

#[derive(Default)]
pub(crate) struct Schedules {
    /// The scheduled punctuations, in one queue for each [`Clock`].
    queues: [Queue; 2],
    count: u64,
    /// The punctuations on which no result depends.
    maintenance: Vec<Schedule>,
}

impl Schedules {
    pub fn add(&mut self, node: NodeId, clock: Clock, interval_ms: i64, now_ms: i64) -> Schedule {
        self.count += 1;
        let schedule = Schedule(self.count);
        let due_ms = if clock == Clock::StreamTime { 0 } else { now_ms + interval_ms };
        self.queues[clock as usize].push(Entry { schedule, node, interval_ms, due_ms });
        schedule
    }

    /// Orders the scheduled punctuations as if parent processors had been initialized before their
    /// children, to match the order in Kafka Streams.
    pub fn order_by_node(&mut self) {
        for queue in &mut self.queues {
            queue.rebuild(|entries| entries.sort_by_key(|entry| (entry.node, entry.schedule.0)));
        }
    }

    pub fn cancel(&mut self, schedule: Schedule) {
        for queue in &mut self.queues {
            queue.rebuild(|entries| entries.retain(|entry| entry.schedule != schedule));
        }
    }

    pub fn mark_as_maintenance(&mut self, schedule: Schedule) {
        self.maintenance.push(schedule);
    }

    pub fn has_deferred_work(&self) -> bool {
        let entries = &self.queues[Clock::WallClock as usize].0;
        entries.iter().any(|entry| !self.maintenance.contains(&entry.schedule))
    }

    pub fn hasten_deferred_work(&mut self, now_ms: i64) {
        self.queues[Clock::WallClock as usize].rebuild(|entries| {
            for entry in entries {
                entry.due_ms = match self.maintenance.contains(&entry.schedule) {
                    true => entry.due_ms.max(now_ms + 1),
                    false => entry.due_ms.min(now_ms),
                };
            }
        });
    }

    pub fn next_due_ms(&self, clock: Clock) -> Option<i64> {
        self.queues[clock as usize].0.first().map(|entry| entry.due_ms)
    }

    /// Returns the most overdue punctuation schedule, if any, and advances it to its first
    /// punctuation after `time`. Missed punctuations are skipped.
    pub fn take_due(&mut self, clock: Clock, time: i64) -> Option<(NodeId, Schedule)> {
        self.next_due_ms(clock).filter(|due_ms| *due_ms <= time && *due_ms < i64::MAX)?;
        let queue = &mut self.queues[clock as usize];
        let entry = queue.pop();
        let last_ms = time - (time - entry.due_ms) % entry.interval_ms;
        let due = (entry.node, entry.schedule);
        queue.push(Entry { due_ms: last_ms.saturating_add(entry.interval_ms), ..entry });
        Some(due)
    }
}
