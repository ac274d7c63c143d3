//! The final logs contain only some of a transaction's records.

use std::collections::{BTreeMap, BTreeSet};

use super::Anomaly;
use crate::format::Partition;
use crate::history::{History, Outcome};

pub(super) const ROW: Anomaly = Anomaly {
    name: "torn-transaction",
    says: "at the end some records of a transaction are there, and others are not",
    is_bad: true,
    example: "
        0 1 begin transaction send t-0 1; send t-1 1
        1 1 unknown transaction
        2 2 begin alone
        3 2 done alone log t-0 1@0; log t-1
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let there: BTreeMap<&Partition, BTreeSet<u64>> = history
        .logs
        .iter()
        .map(|(partition, records)| {
            (partition, records.iter().map(|record| record.value).collect())
        })
        .collect();

    // Split each transaction's records into those that are present in the final logs and those that
    // are missing.
    let mut halves: BTreeMap<usize, [Vec<String>; 2]> = BTreeMap::new();
    for (partition, writes) in &history.writes {
        let Some(there) = there.get(partition) else { continue };
        for (value, write) in
            writes.iter().filter(|(_, write)| history.operations[write.operation].transaction)
        {
            let half = usize::from(!there.contains(value));
            halves.entry(write.operation).or_default()[half]
                .push(format!("{value} of {partition}"));
        }
    }

    let torn = halves.into_iter().filter(|(operation, [there, missing])| {
        let asked = history.operations[*operation].outcome != Outcome::Failed;
        asked && !there.is_empty() && !missing.is_empty()
    });
    torn.map(|(_, [there, missing])| {
        format!("{} is there, {} is not", there.join(", "), missing.join(", "))
    })
    .collect()
}
