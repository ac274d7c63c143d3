//! An instance's counters, and the state and lag of its tasks.

use headwater_runtime::metrics::text::{Format, Kind, Text};

use crate::machine::assignment::TaskId;

/// A snapshot of the metrics of one streams application instance. Counters start at 0 when the
/// instance starts, and include work that was later rolled back.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Metrics {
    /// Records that tasks have read from source and repartition topics.
    pub processed_records: u64,
    /// Records that operators have dropped: late ones, and those without a key or value.
    pub dropped_records: u64,
    /// How often a record has arrived after one of its windows had closed.
    pub late_records: u64,
    /// Records that could not be deserialized.
    pub bad_records: u64,
    /// Records sent to sink, repartition, changelog and dead-letter topics.
    pub produced_records: u64,
    /// Records applied to restoring stores, standbys and global tables.
    pub restored_records: u64,
    /// Store reads that the record cache served.
    pub cache_hits: u64,
    /// Store reads that missed the record cache.
    pub cache_misses: u64,
    /// Successful commits.
    pub commits: u64,
    /// How often a thread has discarded its uncommitted work, because it was fenced or a request
    /// failed.
    pub rollbacks: u64,
    /// The tasks of the instance, ordered by id.
    pub tasks: Vec<TaskStatus>,
}

/// One task of an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TaskStatus {
    /// The task's id.
    pub id: TaskId,
    /// The index of the task's stream thread, from 0.
    pub thread: usize,
    /// The task's current state.
    pub state: TaskState,
    /// Offsets that are still to be processed or restored, if they are known.
    pub lag: Option<i64>,
}

/// The state of a stream task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TaskState {
    /// The task is active but still restoring, and does not process records yet.
    Restoring,
    /// The task is processing records.
    Running,
    /// The task is a standby: it follows the changelogs of a task that is active elsewhere.
    Standby,
}

impl Metrics {
    /// The metrics in Prometheus' text format, labelled with the application id.
    #[must_use]
    pub fn to_prometheus(&self, application_id: &str) -> String {
        let mut text = Text::new(Format::Plain);
        let application = ("application_id", application_id);

        for (name, help, value) in [
            (
                "processed_records",
                "Records read from source and repartition topics.",
                self.processed_records,
            ),
            ("dropped_records", "Records dropped by operators.", self.dropped_records),
            ("late_records", "Records that arrived after a window had closed.", self.late_records),
            ("bad_records", "Records that could not be deserialized.", self.bad_records),
            ("produced_records", "Records sent to any topic.", self.produced_records),
            (
                "restored_records",
                "Records applied to stores from their changelogs.",
                self.restored_records,
            ),
            ("cache_hits", "Store reads served by the record cache.", self.cache_hits),
            ("cache_misses", "Store reads not served by the record cache.", self.cache_misses),
            ("commits", "Successful commits.", self.commits),
            ("rollbacks", "Times that a thread discarded uncommitted work.", self.rollbacks),
        ] {
            let name = format!("headwater_streams_{name}_total");
            text.family(&name, Kind::Counter, help);
            text.sample(&name, &[application], value);
        }

        let states = [
            (TaskState::Restoring, "restoring"),
            (TaskState::Running, "running"),
            (TaskState::Standby, "standby"),
        ];
        text.family("headwater_streams_tasks", Kind::Gauge, "Tasks by state.");
        for (state, label) in states {
            let count = self.tasks.iter().filter(|task| task.state == state).count();
            text.sample("headwater_streams_tasks", &[application, ("state", label)], count);
        }

        text.family(
            "headwater_streams_task_lag",
            Kind::Gauge,
            "Offsets still to be processed or restored.",
        );
        for (task, lag) in
            self.tasks.iter().filter_map(|task| Some((task.id.to_string(), task.lag?)))
        {
            text.sample("headwater_streams_task_lag", &[application, ("task_id", &task)], lag);
        }

        text.finish();
        text.take()
    }
}
