//! Detects the anomaly in which a client sees a lower end offset for a partition than an earlier,
//! completed request saw.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::format::{Partition, Step};
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "offset-rewind",
    says: "somebody was told a lower end offset than somebody else before",
    is_bad: true,
    example: "
        0 1 begin alone
        1 1 done alone end t-0 9
        2 2 begin alone
        3 2 done alone end t-0 8
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut told: BTreeMap<&Partition, Vec<(u64, i64)>> = BTreeMap::new();
    let mut found = Vec::new();
    for (operation, step) in history.steps() {
        let Step::End { partition, offset } = step else { continue };
        let told = told.entry(partition).or_default();
        let before = told.iter().filter(|(ended_ms, _)| *ended_ms < operation.began_ms);
        if let Some(higher) =
            before.map(|(_, before)| *before).max().filter(|before| before > offset)
        {
            found.push(format!("{partition} ended at {higher}, and then at {offset}"));
        }
        told.push((operation.ended_ms, *offset));
    }
    found
}
