//! The last offset reset of each group, which any user who may reset that group can undo.

use std::collections::VecDeque;
use std::sync::Mutex;

use headwater_runtime::sync::lock;

use crate::api::{LastReset, OffsetChange};
use crate::kafka::partition;
use crate::lag::GroupState;

/// The oldest resets are forgotten once all together have more partitions.
const MAX_CHANGES: usize = 100_000;

#[derive(Default)]
pub(crate) struct Resets(Mutex<VecDeque<(String, LastReset)>>);

impl Resets {
    /// Remembers a reset, unless its `changes` have undone the last one.
    pub(crate) fn record(&self, group: &str, changes: &[OffsetChange], reset: LastReset) {
        let mut resets = lock(&self.0);
        let last = resets.iter().position(|it| it.0 == group).and_then(|at| resets.remove(at));
        if changes.is_empty() || last.is_some_and(|(_, last)| last.undo.changes == changes) {
            return;
        }

        resets.push_back((group.to_owned(), reset));
        let mut total: usize = resets.iter().map(|it| it.1.undo.changes.len()).sum();
        while total > MAX_CHANGES
            && let Some((_, oldest)) = resets.pop_front()
        {
            total -= oldest.undo.changes.len();
        }
    }

    /// The group's last reset, as long as the group is still where that has put it.
    pub(crate) fn undoable(&self, group: &GroupState) -> Option<LastReset> {
        let resets = lock(&self.0);
        let (_, reset) = resets.iter().find(|it| it.0 == group.id)?;
        reset.undo.changes.iter().all(|it| starts_at(group, it)).then(|| reset.clone())
    }
}

/// Whether the group's committed offset is the `old` one of a change.
pub(crate) fn starts_at(group: &GroupState, change: &OffsetChange) -> bool {
    let position = group.partitions.get(&partition(&change.topic, change.partition));
    position.and_then(|it| it.committed) == change.old.map(|old| old.0)
}
