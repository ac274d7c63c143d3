//! The warnings of a task: the latest ones for its status, and each one once for the log.

use std::collections::VecDeque;

/// The maximum number of warnings of each kind that a task's status shows.
const MAX_SHOWN: usize = 20;
/// The number of recent warnings that are remembered in order to suppress duplicates.
const MAX_REMEMBERED: usize = 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Gap,
    Other,
}

#[derive(Debug, Default)]
pub(crate) struct Warnings {
    /// The warnings in the task's status, in one queue per [`Kind`], so that other warnings never displace one about missing data.
    shown: [VecDeque<String>; 2],
    remembered: VecDeque<String>,
    /// The number of warnings that have not been logged yet. The latest of them are at the end of `remembered`.
    unlogged: usize,
    displaced: u64,
}

impl Warnings {
    pub(crate) fn add(&mut self, kind: Kind, message: String) {
        let shown = &mut self.shown[kind as usize];
        if shown.contains(&message) || self.remembered.contains(&message) {
            return;
        }
        if shown.len() == MAX_SHOWN {
            shown.pop_front();
            self.displaced += 1;
        }
        shown.push_back(message.clone());
        if self.remembered.len() == MAX_REMEMBERED {
            self.remembered.pop_front();
        }
        self.remembered.push_back(message);
        self.unlogged += 1;
    }

    pub(crate) fn shown(&self) -> Vec<String> {
        let rest = (self.displaced > 0)
            .then(|| format!("Earlier warnings that are only in the worker's log: {}.", self.displaced));
        self.shown.iter().flatten().cloned().chain(rest).collect()
    }

    pub(crate) fn take_unlogged(&mut self) -> Vec<String> {
        let unlogged = std::mem::take(&mut self.unlogged);
        let omitted = unlogged.saturating_sub(self.remembered.len());
        let summary =
            (omitted > 0).then(|| format!("Warnings omitted because too many occurred at once: {omitted}."));
        let first = self.remembered.len().saturating_sub(unlogged);
        summary.into_iter().chain(self.remembered.range(first..).cloned()).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::{Context, FileAccess};

    #[test]
    fn the_log_counts_the_warnings_that_it_omits() {
        let context = Context::new("c", 0, FileAccess::Unrestricted);
        (0..1030).for_each(|number| context.warn(number.to_string()));
        let logged = context.take_unlogged_warnings();
        assert_eq!(logged[..2], ["Warnings omitted because too many occurred at once: 6.", "6"]);
        assert_eq!(logged.len(), 1025);
    }

    #[test]
    fn a_full_status_keeps_gaps_and_the_latest_warnings_and_each_is_logged_once() {
        let context = Context::new("c", 0, FileAccess::Unrestricted);
        context.warn_of_gap("early gap");
        (0..30).chain(0..30).for_each(|number| context.warn(number.to_string()));
        context.warn_of_gap("late gap");
        let shown = context.report().warnings;
        assert_eq!(shown[..3], ["early gap", "late gap", "10"]);
        assert_eq!(shown[21..], ["29", "Earlier warnings that are only in the worker's log: 10."]);
        assert_eq!(context.take_unlogged_warnings().len(), 32);
        assert!(context.take_unlogged_warnings().is_empty());
    }
}
