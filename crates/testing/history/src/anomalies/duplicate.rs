//! Detects the anomaly in which one produced record appears at two offsets.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "duplicate",
    says: "a record of an idempotent producer was read at two offsets",
    is_bad: true,
    example: "
        0 1 begin alone send t-0 1
        1 1 done alone send t-0 1@0
        2 2 begin alone
        3 2 done alone poll t-0 1@0 1@1
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut found = Vec::new();
    for (partition, read) in &history.read {
        let mut first: BTreeMap<u64, i64> = BTreeMap::new();
        for (offset, value) in
            read.iter().flat_map(|(offset, values)| values.iter().map(move |it| (*offset, *it)))
        {
            if let Some(before) = first.insert(value, offset) {
                found.push(format!("{value} of {partition} lies at {before} and at {offset}"));
            }
        }
    }
    found
}
