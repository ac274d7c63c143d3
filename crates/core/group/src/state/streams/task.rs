//! Tasks, their roles, and their lists in messages and records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// One partition of a subtopology.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaskId {
    /// The subtopology's id.
    pub subtopology: Arc<str>,
    /// The partition of the subtopology's source topics.
    pub partition: i32,
}

/// The role in which a member runs a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// The member processes the task's records.
    Active,
    /// The member keeps a copy of the task's state.
    Standby,
    /// The member restores the task's state before running it as active. Records can carry this
    /// role, but no assignor uses it.
    Warmup,
}

/// A set of streams tasks, each with its role: active, standby or warm-up.
pub type Tasks = BTreeSet<(Role, TaskId)>;

/// The sum of a task's changelog offsets, by task.
pub type TaskOffsets = BTreeMap<TaskId, i64>;

/// A member's tasks with their assignment epochs: for an active task the member epoch in which it
/// was assigned, for other roles 0.
pub(crate) type TaskEpochs = BTreeMap<(Role, TaskId), i32>;

/// Expands a subtopology and its partitions into tasks.
pub(crate) fn expand(
    role: Role,
    subtopology: &str,
    partitions: &[i32],
) -> impl Iterator<Item = (Role, TaskId)> {
    let subtopology: Arc<str> = Arc::from(subtopology);
    partitions
        .iter()
        .map(move |&partition| (role, TaskId { subtopology: Arc::clone(&subtopology), partition }))
}

/// Groups the tasks that have `role`, such as active or standby, into one entry per subtopology.
/// `tasks` must be sorted.
pub(crate) fn by_subtopology<'a, Entry>(
    tasks: impl IntoIterator<Item = &'a (Role, TaskId)>,
    role: Role,
    entry: impl Fn(String, Vec<i32>) -> Entry,
) -> Vec<Entry> {
    let tasks: Vec<&TaskId> =
        tasks.into_iter().filter(|(of, _)| *of == role).map(|(_, task)| task).collect();
    tasks
        .chunk_by(|a, b| a.subtopology == b.subtopology)
        .map(|tasks| {
            entry(
                tasks[0].subtopology.to_string(),
                tasks.iter().map(|task| task.partition).collect(),
            )
        })
        .collect()
}
