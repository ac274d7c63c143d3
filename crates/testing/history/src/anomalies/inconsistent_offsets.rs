//! Detects the anomaly in which clients observe two different records at the same offset of a
//! partition.

use super::Anomaly;
use crate::history::History;

pub(super) const ROW: Anomaly = Anomaly {
    name: "inconsistent-offsets",
    says: "two readers were given different records at one offset, or a producer was told another \
           one",
    is_bad: true,
    example: "
        0 1 begin alone send t-0 1
        1 1 done alone send t-0 1@0
        2 2 begin alone
        3 2 done alone poll t-0 2@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut found = Vec::new();
    for (partition, read) in &history.read {
        let two = read.iter().filter(|(_, values)| values.len() > 1);
        found.extend(
            two.map(|(offset, values)| format!("{values:?} lie at {offset} of {partition}")),
        );
    }
    for (partition, value, write) in history.acknowledged() {
        let there = write.offset.and_then(|offset| history.read.get(partition)?.get(&offset));
        if there.is_some_and(|values| !values.contains(&value)) {
            found.push(format!(
                "{value} of {partition} was told to lie at {:?}, where {there:?} is",
                write.offset
            ));
        }
    }
    found
}
