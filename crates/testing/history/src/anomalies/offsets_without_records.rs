//! Detects the anomaly in which a transaction's consumer offsets are committed without its records,
//! or vice versa.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::format::{Partition, Step};
use crate::history::{History, Operation, Outcome};

pub(super) const ROW: Anomaly = Anomaly {
    name: "offsets-without-records",
    says: "a group's last offset is not that of the last transaction whose records are there",
    is_bad: true,
    example: "
        0 1 begin transaction send t-0 1; commit g s-0 5
        1 1 unknown transaction
        2 2 begin alone
        3 2 done alone log t-0; fetched g s-0 5
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    // Collect the last OffsetFetch result of each group and partition, which is its committed
    // offset after the workload.
    let mut last: BTreeMap<(&String, &Partition), (u64, i64)> = BTreeMap::new();
    for (operation, step) in history.steps() {
        if let Step::Fetched { group, partition, offset } = step {
            last.insert((group, partition), (operation.began_ms, *offset));
        }
    }

    let mut found = Vec::new();
    for ((group, partition), (at_ms, offset)) in last {
        let commits = history.steps().filter_map(|(operation, step)| match step {
            Step::Commit { group: of, partition: at, offset } if of == group && at == partition => {
                Some((operation, *offset))
            }
            _ => None,
        });
        let all: Vec<(&Operation, i64)> =
            commits.filter(|(operation, _)| operation.transaction).collect();

        let is_over = all.iter().all(|(it, _)| it.ended_ms <= at_ms || it.ended_ms == u64::MAX);
        let known = all.iter().all(|(operation, _)| is_there(history, operation).is_some());
        let there = all.iter().filter(|(operation, _)| is_there(history, operation) == Some(true));
        let there: Vec<i64> = there.map(|(_, offset)| *offset).collect();
        // Skip the group unless its transactions committed increasing offsets; otherwise the last
        // transaction does not determine the committed offset.
        let grows = there.windows(2).all(|pair| pair[0] < pair[1]);
        if all.is_empty() || !is_over || !grows {
            continue;
        }

        let expected = there.last().copied().unwrap_or(-1);
        if known && expected != offset {
            found.push(format!(
                "{group} stands at {offset} of {partition}, and records say {expected}"
            ));
        }
    }

    found
}

/// Whether a transaction's records are in the final log; `None` if the log was not read or the
/// transaction has no records.
fn is_there(history: &History, operation: &Operation) -> Option<bool> {
    if operation.outcome == Outcome::Failed {
        return Some(false);
    }
    operation.steps.iter().find_map(|step| match step {
        Step::Send { partition, value, .. } => {
            Some(history.logs.get(partition)?.iter().any(|record| record.value == *value))
        }
        _ => None,
    })
}
