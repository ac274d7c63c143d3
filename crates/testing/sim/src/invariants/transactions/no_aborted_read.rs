//! Every `read_committed` fetch returns exactly the records in its range that are committed at the
//! end of the run.

use std::collections::BTreeSet;

use super::FEW;
use crate::history::{History, RecordId};

pub(crate) fn no_aborted_read(history: &History) -> Vec<String> {
    let Some(last) = history.transactions.last.last() else { return Vec::new() };
    let mut violations = Vec::new();
    for read in &history.transactions.reads {
        let given: BTreeSet<(i64, RecordId)> = read.records.iter().copied().collect();
        let of_place = last.records.iter().filter(|((place, _), _)| *place == read.place);
        let there: BTreeSet<(i64, RecordId)> = of_place
            .flat_map(|((_, id), offsets)| offsets.iter().map(|offset| (*offset, *id)))
            .filter(|(offset, _)| (read.from..read.to).contains(offset))
            .collect();
        let (incarnation, place) = (read.incarnation, read.place);
        if let Some(aborted) = given.difference(&there).next() {
            violations.push(format!(
                "{place}: {aborted:?} was read in incarnation {incarnation}, and is not committed"
            ));
        }
        if let Some(missed) = there.difference(&given).next() {
            violations.push(format!(
                "{place}: {missed:?} is committed, and was skipped in incarnation {incarnation}"
            ));
        }
    }
    violations.truncate(FEW);
    violations
}
