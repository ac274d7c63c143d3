//! Detects the anomaly in which two members of a group are assigned the same partition in the same
//! generation.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::format::{Partition, Step};
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "double-ownership",
    says: "two members were given one partition in one generation",
    is_bad: true,
    example: "
        0 1 begin alone
        1 1 done alone assigned 3 t-0
        2 2 begin alone
        3 2 done alone assigned 3 t-0 t-1
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut owners: BTreeMap<(i64, &Partition), u32> = BTreeMap::new();
    let mut found = Vec::new();
    for (operation, step) in history.steps() {
        let Step::Assigned { generation, partitions } = step else { continue };
        for partition in partitions {
            let before = owners.insert((*generation, partition), operation.client);
            if let Some(before) = before.filter(|before| *before != operation.client) {
                let client = operation.client;
                found.push(format!(
                    "{partition} in generation {generation}: clients {before} and {client}"
                ));
            }
        }
    }
    found
}
