//! G1b: a consumer receives some of a transaction's records in a partition and skips the others.

use std::collections::{BTreeMap, BTreeSet};

use super::Anomaly;
use crate::format::{Partition, Step};
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "G1b",
    says: "a consumer was given some of a transaction's records in a partition and went past the \
           others",
    is_bad: true,
    example: "
        0 1 begin transaction send t-0 1; send t-0 2
        1 1 done transaction send t-0 1@0; send t-0 2@1
        2 2 begin alone
        3 2 done alone poll t-0 1@0
        4 1 begin transaction send t-0 3
        5 1 done transaction send t-0 3@3
        6 2 begin alone
        7 2 done alone poll t-0 3@3
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut given: BTreeMap<(u32, &Partition), BTreeMap<u64, i64>> = BTreeMap::new();
    // Keep the records that a consumer received before a seek separate from those that it received
    // afterwards.
    let mut earlier = Vec::new();
    for (operation, step) in history.steps() {
        match step {
            Step::Poll { partition, records } => {
                let values = given.entry((operation.client, partition)).or_default();
                values.extend(records.iter().map(|record| (record.value, record.offset)));
            }
            Step::Seek { partition } => {
                earlier.extend(given.remove_entry(&(operation.client, partition)))
            }
            _ => {}
        }
    }

    let mut found = Vec::new();
    for ((client, partition), values) in earlier.into_iter().chain(given) {
        let Some(writes) = history.writes.get(partition) else { continue };
        let first = values.values().min().copied().unwrap_or(0);
        let last = values.values().max().copied().unwrap_or(0);
        let begun: BTreeSet<usize> = values
            .keys()
            .filter_map(|value| writes.get(value))
            .map(|write| write.operation)
            .collect();

        // Report only records missed between the consumer's first and last offsets, because it may
        // start or stop in the middle of a transaction.
        let missed = writes.iter().filter(|(value, write)| {
            let passed = write.offset.is_some_and(|offset| (first..last).contains(&offset));
            passed && begun.contains(&write.operation) && !values.contains_key(value)
        });
        found.extend(
            missed
                .map(|(value, _)| format!("client {client} was not given {value} of {partition}")),
        );
    }

    found
}
