//! Detects the anomaly in which a group's committed offset decreases although no client committed a
//! lower offset.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::format::{Partition, Step};
use crate::history::{History, Outcome};

pub(super) const ROW: Anomaly = Anomaly {
    name: "commit-regression",
    says: "a fetched offset was lower than one whose commit had been acknowledged, and nobody had \
           committed a lower one since",
    is_bad: true,
    example: "
        0 1 begin alone commit g t-0 5
        1 1 done alone commit g t-0 5
        2 1 begin alone commit g t-0 9
        3 1 done alone commit g t-0 9
        4 2 begin alone
        5 2 done alone fetched g t-0 5
    ",
    find,
};

/// An offset commit that succeeded or may have succeeded, with the start and end times of the call.
struct Committed {
    began_ms: u64,
    ended_ms: u64,
    offset: i64,
}

fn find(history: &History) -> Vec<String> {
    let mut commits: BTreeMap<(&String, &Partition), Vec<Committed>> = BTreeMap::new();
    for (operation, step) in history.steps().filter(|(it, _)| it.outcome != Outcome::Failed) {
        if let Step::Commit { group, partition, offset } = step {
            // Give an offset commit with an unknown outcome no end time, because it may take effect
            // at any later time, or never.
            let ended_ms =
                if operation.outcome == Outcome::Done { operation.ended_ms } else { u64::MAX };
            let committed = Committed { began_ms: operation.began_ms, ended_ms, offset: *offset };
            commits.entry((group, partition)).or_default().push(committed);
        }
    }

    let mut found = Vec::new();
    for (operation, step) in history.steps() {
        let Step::Fetched { group, partition, offset } = step else { continue };
        let Some(commits) = commits.get(&(group, partition)) else { continue };
        let before = commits.iter().filter(|it| it.ended_ms < operation.began_ms);
        let Some(last) = before.max_by_key(|it| it.began_ms) else { continue };

        // Allow a lower offset if it comes from a concurrent commit, which may have been applied
        // last.
        let explained =
            commits.iter().any(|it| it.offset == *offset && it.ended_ms >= last.began_ms);
        let known = last.offset;
        if *offset < known && !explained {
            found.push(format!(
                "{group} had {offset} of {partition}, and {known} was committed before"
            ));
        }
    }

    found
}
