//! Detects a write cycle (anomaly G0): two transactions' records appear in opposite orders in two
//! partitions. Kafka allows this, because it does not isolate concurrent transactions' writes.

use std::collections::{BTreeMap, BTreeSet};

use super::Anomaly;
use crate::format::Partition;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "G0",
    says: "two transactions wrote before each other, in different partitions",
    is_bad: false,
    example: "
        0 1 begin transaction send t-0 1; send t-1 1
        0 2 begin transaction send t-0 2; send t-1 2
        1 1 done transaction send t-0 1@0; send t-1 1@1
        1 2 done transaction send t-0 2@1; send t-1 2@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut by_offset: BTreeMap<&Partition, BTreeMap<i64, usize>> = BTreeMap::new();
    for (partition, _, write) in history.acknowledged() {
        if let Some(offset) =
            write.offset.filter(|_| history.operations[write.operation].transaction)
        {
            by_offset.entry(partition).or_default().insert(offset, write.operation);
        }
    }
    let mut follows: BTreeSet<(usize, usize)> = BTreeSet::new();
    for writes in by_offset.values() {
        let order: Vec<usize> = writes.values().copied().collect();
        follows.extend(
            order.windows(2).filter(|pair| pair[0] != pair[1]).map(|pair| (pair[0], pair[1])),
        );
    }
    let both =
        follows.iter().filter(|(one, other)| one < other && follows.contains(&(*other, *one)));
    both.map(|(one, other)| format!("operations {one} and {other}")).collect()
}
