//! G1c: transactions read each other's records in a cycle.

use std::collections::{BTreeMap, BTreeSet};

use super::Anomaly;
use crate::format::Step;
use crate::history::{History, Outcome};

pub(super) const ROW: Anomaly = Anomaly {
    name: "G1c",
    says: "transactions read each other's records in a circle",
    is_bad: true,
    example: "
        0 1 begin transaction send t-0 1
        0 2 begin transaction send t-1 1
        1 1 done transaction send t-0 1@0; poll t-1 1@0
        1 2 done transaction send t-1 1@0; poll t-0 1@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    // For each transaction, the operations whose records it read.
    let mut sources: BTreeMap<usize, BTreeSet<usize>> = BTreeMap::new();
    for (index, operation) in history.operations.iter().enumerate() {
        if !operation.transaction || operation.outcome == Outcome::Failed {
            continue;
        }
        for step in &operation.steps {
            let Step::Poll { partition, records } = step else { continue };
            let writes = history.writes.get(partition);
            let read =
                records.iter().filter_map(|record| Some(writes?.get(&record.value)?.operation));
            sources.entry(index).or_default().extend(read.filter(|source| *source != index));
        }
    }
    // Repeatedly remove transactions that read from no remaining transaction, because they cannot
    // be in a cycle.
    loop {
        let known: BTreeSet<usize> = sources.keys().copied().collect();
        let before = sources.values().map(BTreeSet::len).sum::<usize>() + sources.len();
        sources.values_mut().for_each(|from| from.retain(|source| known.contains(source)));
        sources.retain(|_, from| !from.is_empty());
        if sources.values().map(BTreeSet::len).sum::<usize>() + sources.len() == before {
            break;
        }
    }
    let circle = || sources.keys().map(ToString::to_string).collect::<Vec<String>>().join(", ");
    if sources.is_empty() { Vec::new() } else { vec![format!("among operations {}", circle())] }
}
