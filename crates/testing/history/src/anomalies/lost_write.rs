//! An acknowledged record is missing although later records are read.

use std::collections::BTreeSet;

use super::Anomaly;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "lost-write",
    says: "an acknowledged record was read by nobody, and a later one was, or the whole partition",
    is_bad: true,
    example: "
        0 1 begin alone send t-0 1
        1 1 done alone send t-0 1@0
        2 1 begin alone send t-0 2
        3 1 done alone send t-0 2@1
        4 2 begin alone
        5 2 done alone poll t-0 2@1
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut found = Vec::new();
    for (partition, writes) in &history.writes {
        let read = history.read.get(partition);
        let there: BTreeSet<u64> =
            read.iter().flat_map(|read| read.values().flatten().copied()).collect();
        let highest = match history.logs.contains_key(partition) {
            true => Some(i64::MAX),
            false => read.and_then(|read| read.last_key_value()).map(|(offset, _)| *offset),
        };
        let Some(highest) = highest else { continue };
        let lost = writes.iter().filter(|(value, write)| {
            let acknowledged =
                history.operations[write.operation].outcome == crate::history::Outcome::Done;
            acknowledged && !there.contains(value) && write.offset.unwrap_or(i64::MAX - 1) < highest
        });
        found.extend(lost.map(|(value, write)| {
            format!("{value} of {partition}, told to lie at {:?}", write.offset)
        }));
    }
    found
}
