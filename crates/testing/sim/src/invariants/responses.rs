//! Invariants of the responses that clients received.

use super::{complete, kept};
use crate::history::{History, PartitionHistory, PartitionId, Retention};

pub(super) fn latest_covers_acknowledged(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        for &(incarnation, floor, end) in &partition.latest {
            let may_forget = !history.is_on_disk(*place) && history.forgot_since(0);
            if end < floor && !may_forget {
                violations.push(format!(
                    "{place}: the latest offset is {end} in incarnation {incarnation}, with \
                     {floor} acknowledged before"
                ));
            }
        }
    }
    violations
}

pub(super) fn time_finds_first(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    // Skip compacted topics, whose logs may change between the read and the ListOffsets request.
    for (place, partition) in complete(history) {
        for read in &partition.last_reads {
            for &(timestamp, found) in &read.by_time {
                let first = read.records.iter().find(|record| record.timestamp >= timestamp);
                let expected = first.map_or(-1, |record| record.offset);
                if found != expected {
                    violations.push(format!(
                        "{place}: ListOffsets returned {found} for timestamp {timestamp}, expected \
                         {expected}"
                    ));
                }
            }
        }
    }
    violations
}

pub(super) fn producer_state_survives(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    // Skip partitions with compaction, retention or DeleteRecords. As in Apache Kafka, resending a
    // removed batch after a restart may fail as out of order; compaction is guaranteed to keep only
    // a producer's last batch.
    let whole = |(place, partition): &(&PartitionId, &PartitionHistory)| {
        history.retention(**place) == Retention::All && partition.deletions.asked == 0
    };
    for (place, partition) in complete(history).filter(whole) {
        let may_forget = !history.is_on_disk(*place) && history.forgot_since(0);
        if let Some((incarnation, id)) = partition.sequences_lost.first().filter(|_| !may_forget) {
            violations.push(format!("{place}: {id:?} in incarnation {incarnation}"));
        }
    }
    violations
}

pub(super) fn metadata_survives(history: &History) -> Vec<String> {
    history
        .metadata_faults
        .iter()
        .take(5)
        .map(|fault| format!("incarnation {}: {}", fault.incarnation, fault.what))
        .collect()
}

pub(super) fn answers_in_request_order(history: &History) -> Vec<String> {
    history.disorder.clone()
}

pub(super) fn answers_explained(history: &History) -> Vec<String> {
    history.unexplained.iter().take(5).cloned().collect()
}

pub(super) fn comes_to_rest(history: &History) -> Vec<String> {
    history.stuck.clone()
}
