//! A producer's records are stored out of send order.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::format::{Partition, Step};
use crate::history::{History, Outcome};

pub(super) const INTERNAL: Anomaly = Anomaly {
    name: "int-nonmonotonic-send",
    says: "two records of one operation lie in reverse order",
    is_bad: true,
    example: "
        0 1 begin transaction send t-0 1; send t-0 2
        1 1 done transaction send t-0 1@1; send t-0 2@0
    ",
    find: |history| reversed(history, true),
};

pub(super) const ROW: Anomaly = Anomaly {
    name: "nonmonotonic-send",
    says: "records of two consecutive operations of one producer lie in reverse order",
    is_bad: true,
    example: "
        0 1 begin alone send t-0 1
        1 1 done alone send t-0 1@1
        2 1 begin alone send t-0 2
        3 1 done alone send t-0 2@0
    ",
    find: |history| reversed(history, false),
};

fn reversed(history: &History, inside: bool) -> Vec<String> {
    let mut last: BTreeMap<(u32, &Partition), (usize, u64, i64)> = BTreeMap::new();
    let mut found = Vec::new();
    for (index, operation) in
        history.operations.iter().enumerate().filter(|(_, it)| it.outcome == Outcome::Done)
    {
        for step in &operation.steps {
            let Step::Send { partition, value, offset: Some(offset) } = step else { continue };
            let before = last.insert((operation.client, partition), (index, *value, *offset));
            if let Some((at, before, earlier)) = before
                && earlier >= *offset
                && (at == index) == inside
            {
                found.push(format!(
                    "{before} lies at {earlier} of {partition}, and {value} behind it at {offset}"
                ));
            }
        }
    }
    found
}
