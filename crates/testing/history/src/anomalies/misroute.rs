//! Detects records that were read from a partition that they were not sent to.

use super::Anomaly;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "misroute",
    says: "a record was read from a partition that nobody sent it to",
    is_bad: true,
    example: "
        0 1 begin alone send t-0 1
        1 1 done alone send t-0 1@0
        2 2 begin alone
        3 2 done alone poll t-1 1@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut found = Vec::new();
    for (partition, read) in &history.read {
        let writes = history.writes.get(partition);
        for (offset, value) in
            read.iter().flat_map(|(offset, values)| values.iter().map(move |it| (offset, it)))
        {
            if !writes.is_some_and(|writes| writes.contains_key(value)) {
                found.push(format!("{value} lies at {offset} of {partition}"));
            }
        }
    }
    found
}
