//! Detects the anomaly in which an acknowledged record has not been read by any consumer by the end
//! of the run.

use std::collections::BTreeSet;

use super::Anomaly;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "unseen",
    says: "an acknowledged record was read by nobody, though the last reader was told of an end \
           behind it",
    is_bad: true,
    example: "
        0 1 begin alone send t-0 1
        1 1 done alone send t-0 1@0
        4 2 begin alone
        5 2 done alone log t-0; end t-0 1
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut found = Vec::new();
    for (partition, records) in &history.logs {
        let seen: BTreeSet<u64> = records.iter().map(|record| record.value).collect();
        let unseen = history
            .acknowledged()
            .filter(|(at, value, _)| *at == partition && !seen.contains(value));
        found.extend(unseen.map(|(_, value, _)| format!("{value} of {partition}")));
    }
    found
}
