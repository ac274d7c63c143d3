//! Detects other producers' records interleaved with those of a transaction. Kafka allows this,
//! because it does not isolate transactional writes.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::format::Partition;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "int-send-skip",
    says: "records of others lie between those of one transaction",
    is_bad: false,
    example: "
        0 1 begin transaction send t-0 1; send t-0 2
        0 2 begin transaction send t-0 3
        1 1 done transaction send t-0 1@0; send t-0 2@2
        1 2 done transaction send t-0 3@1
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut by_offset: BTreeMap<&Partition, BTreeMap<i64, usize>> = BTreeMap::new();
    for (partition, _, write) in history.acknowledged() {
        if let Some(offset) = write.offset {
            by_offset.entry(partition).or_default().insert(offset, write.operation);
        }
    }
    let mut found = Vec::new();
    for (partition, writes) in by_offset {
        let mut last: BTreeMap<usize, i64> = BTreeMap::new();
        let mut before = None;
        for (offset, operation) in writes {
            let since = last.insert(operation, offset);
            if let (Some(since), Some(before)) = (since, before)
                && before != operation
                && history.operations[operation].transaction
            {
                found.push(format!("others lie between {since} and {offset} of {partition}"));
            }
            before = Some(operation);
        }
    }
    found
}
