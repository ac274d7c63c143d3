//! The leader epoch invariant: a partition's epoch never decreases, and it increases with every
//! restart of the node.

use super::kept;
use crate::history::History;

pub(super) fn new_leader_epoch_each_start(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        let mut latest: Option<(usize, i32)> = None;
        for &(incarnation, epoch) in &partition.leader_epochs {
            match latest {
                Some((before, old)) if incarnation > before && epoch <= old => {
                    violations.push(format!(
                        "{place}: epoch {old} in incarnation {before}, {epoch} in incarnation \
                         {incarnation}"
                    ));
                }
                Some((before, old)) if incarnation == before && epoch < old => {
                    violations.push(format!(
                        "{place}: epoch {old}, then {epoch}, in incarnation {incarnation}"
                    ));
                }
                _ => {}
            }
            latest = Some((incarnation, epoch));
        }
    }
    violations
}

pub(super) fn epochs_grow_in_log(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        for read in &partition.last_reads {
            let back =
                read.records.windows(2).find(|pair| pair[1].leader_epoch < pair[0].leader_epoch);
            if let Some(pair) = back {
                violations.push(format!("{place}: {:?} before {:?}", pair[0], pair[1]));
            }
        }
    }
    violations
}
