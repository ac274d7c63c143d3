//! The warnings of a task: the latest ones for its status, and each one once for the log.

use std::collections::{BTreeMap, VecDeque};

/// The maximum number of warnings of each kind that a task's status shows.
pub(crate) const MAX_SHOWN: usize = 20;
/// The number of recent warnings that are remembered in order to suppress duplicates.
const MAX_REMEMBERED: usize = 1024;
/// The maximum number of warnings of each kind that wait to be logged.
const MAX_UNLOGGED: usize = 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Gap,
    Other,
    /// Never suppressed as a duplicate, because a recreated topic has different records at the same
    /// offsets.
    SkippedRecord,
}

#[derive(Debug, Default)]
pub(crate) struct Warnings {
    shown: Latest<MAX_SHOWN>,
    unlogged: Latest<MAX_UNLOGGED>,
    remembered: VecDeque<String>,
    by_check: BTreeMap<&'static str, Vec<String>>,
}

/// The last `MAX` warnings of each [`Kind`]. A warning displaces only older ones of its own kind.
#[derive(Debug, Default)]
struct Latest<const MAX: usize> {
    by_kind: [VecDeque<String>; 3],
    displaced: u64,
}

impl<const MAX: usize> Latest<MAX> {
    fn push(&mut self, kind: Kind, message: String) {
        let queue = &mut self.by_kind[kind as usize];
        if queue.len() == MAX {
            queue.pop_front();
            self.displaced += 1;
        }
        queue.push_back(message);
    }
}

impl Warnings {
    pub(crate) fn add(&mut self, kind: Kind, message: String) {
        if kind != Kind::SkippedRecord {
            if self.shown.by_kind[kind as usize].contains(&message)
                || self.remembered.contains(&message)
            {
                return;
            }
            if self.remembered.len() == MAX_REMEMBERED {
                self.remembered.pop_front();
            }
            self.remembered.push_back(message.clone());
        }
        self.shown.push(kind, message.clone());
        self.unlogged.push(kind, message);
    }

    pub(crate) fn withdraw(&mut self, message: &str) {
        self.shown.by_kind[Kind::Other as usize].retain(|it| it != message);
        self.remembered.retain(|it| it != message);
    }

    pub(crate) fn replace(&mut self, check: &'static str, messages: Vec<String>) {
        let previous = self.by_check.insert(check, messages.clone()).unwrap_or_default();
        previous.iter().filter(|it| !messages.contains(it)).for_each(|it| self.withdraw(it));
        messages.into_iter().for_each(|message| self.add(Kind::Other, message));
    }

    /// Adds the message of a gap to the log only. The status shows it for as long as it is open.
    pub(crate) fn log_gap(&mut self, message: String) {
        self.unlogged.push(Kind::Gap, message);
    }

    /// The warnings for the status, and a count of those that do not fit, including `hidden_gaps`.
    pub(crate) fn shown(&self, hidden_gaps: u64) -> Vec<String> {
        let Latest { by_kind, displaced } = &self.shown;
        let displaced = displaced + hidden_gaps;
        let rest = (displaced > 0).then(|| {
            format!("Earlier warnings that are not shown: {displaced}. See the worker's log.")
        });
        by_kind.iter().flatten().cloned().chain(rest).collect()
    }

    pub(crate) fn take_unlogged(&mut self) -> Vec<String> {
        let Latest { by_kind, displaced } = std::mem::take(&mut self.unlogged);
        let summary = (displaced > 0)
            .then(|| format!("Warnings omitted because too many occurred at once: {displaced}."));
        summary.into_iter().chain(by_kind.into_iter().flatten()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{Kind, Warnings};
    use crate::{Context, FileAccess};

    #[test]
    fn skipped_records_are_not_deduplicated_and_displace_no_other_warning() {
        let mut warnings = Warnings::default();
        warnings.log_gap("gap".into());
        warnings.add(Kind::Other, "other".into());
        (0..1030).for_each(|_| warnings.add(Kind::SkippedRecord, "skipped".into()));
        assert_eq!(warnings.shown(0)[..3], ["other", "skipped", "skipped"]);
        let logged = warnings.take_unlogged();
        assert_eq!(
            logged[..3],
            ["Warnings omitted because too many occurred at once: 6.", "gap", "other"]
        );
        assert_eq!(logged[3..], ["skipped"; 1024]);
    }

    #[test]
    fn a_withdrawn_warning_leaves_the_status_until_it_is_reported_again() {
        let context = Context::new("c", 0, FileAccess::Unrestricted);
        context.warn("other");
        for _ in 0..2 {
            context.warn("locked");
            assert_eq!(context.report().warnings, ["other", "locked"]);
            context.withdraw_warning("locked");
            assert_eq!(context.report().warnings, ["other"]);
        }
        assert_eq!(context.take_unlogged_warnings(), ["other", "locked", "locked"]);
    }

    #[test]
    fn a_repeated_check_ends_only_its_own_former_warnings() {
        let context = Context::new("c", 0, FileAccess::Unrestricted);
        context.replace_warnings("server", vec!["old".into()]);
        context.replace_warnings("tables", vec!["a".into(), "b".into()]);
        context.replace_warnings("tables", vec!["b".into(), "c".into()]);

        assert_eq!(context.report().warnings, ["old", "b", "c"]);
        assert_eq!(context.take_unlogged_warnings(), ["old", "a", "b", "c"]);
    }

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
        assert_eq!(
            shown[21..],
            ["29", "Earlier warnings that are not shown: 10. See the worker's log."]
        );
        assert_eq!(context.take_unlogged_warnings().len(), 32);
        assert!(context.take_unlogged_warnings().is_empty());
    }
}
