//! Detects aborted reads (anomaly G1a): a `read_committed` consumer receives a record whose
//! transaction aborted or whose write definitely failed.

use super::Anomaly;
use crate::history::{History, Outcome};

pub(super) const ROW: Anomaly = Anomaly {
    name: "G1a",
    says: "a read_committed consumer was given a record that was aborted, or certainly not written",
    is_bad: true,
    example: "
        0 1 begin transaction send t-0 1
        1 1 failed transaction
        2 2 begin alone
        3 2 done alone poll t-0 1@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut found = Vec::new();
    for (partition, read) in &history.read {
        for (offset, values) in read {
            let aborted = values.iter().filter(|value| {
                history.writer(partition, **value).is_some_and(|it| it.outcome == Outcome::Failed)
            });
            found.extend(aborted.map(|value| format!("{value} at {offset} of {partition}")));
        }
    }
    found
}
