//! Checks that log start offsets advance exactly as DeleteRecords and retention allow.

use super::kept;
use crate::history::{History, LastRead, PartitionHistory, PartitionId, Retention};

pub(super) fn deleted_stays_deleted(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    // Skip runs with damaged files or replication, where the log start offset may legitimately move
    // back: it is stored only in a checkpoint file, and a follower confirms a deletion before
    // writing that file, as in Apache Kafka.
    for (place, partition) in kept(history).filter(|_| !history.damaged && !history.replicated) {
        let told = partition.deletions.told;
        let back = partition.last_reads.iter().find(|read| read.start < told);
        violations.extend(back.map(|read| {
            format!(
                "{place}: the log starts at {}, but the records before {told} were deleted",
                read.start
            )
        }));
    }
    violations
}

pub(super) fn nothing_goes_too_early(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        let early = partition
            .last_reads
            .iter()
            .find_map(|read| find_premature_deletion(history, *place, partition, read));
        violations.extend(early.map(|what| format!("{place}: {what}")));
    }
    violations
}

/// Describes the violation if the log start offset has advanced too far.
fn find_premature_deletion(
    history: &History,
    place: PartitionId,
    partition: &PartitionHistory,
    read: &LastRead,
) -> Option<String> {
    let start = read.start;
    let asked = partition.deletions.asked;
    if start <= asked {
        return None;
    }

    match history.retention(place) {
        Retention::All => {
            Some(format!("the log starts at {start}, but DeleteRecords requested at most {asked}"))
        }
        // Skip the retention check for compacted topics, because compaction also removes recent
        // records and can shrink the log at any time.
        _ if history.is_compacted(place) => None,
        Retention::Bytes(limit) => {
            // Skip the size check after a power loss, failover or disk fault, which can drop the
            // log's tail after retention has deleted its head.
            let whole = !history.forgot_since(0) && history.counts.disk_faults == 0;
            (whole && read.bytes < limit)
                .then(|| format!("{} bytes are left with retention.bytes={limit}", read.bytes))
        }
        // Skip the time-based retention check in a cluster, because the nodes' clocks drift.
        Retention::Time(_) if history.replicated => None,
        Retention::Time(limit_ms) => {
            let gone = partition.sent.values().filter(|sent| {
                let offset = sent
                    .acknowledged
                    .filter(|it| history.must_survive(it))
                    .and_then(|it| it.offset);
                offset.is_some_and(|offset| (asked..start).contains(&offset))
            });
            let youngest = gone.map(|sent| sent.timestamp).max()?;
            (youngest + limit_ms >= read.at_ms).then(|| {
                format!(
                    "a record with timestamp {youngest} is deleted at {} with \
                     retention.ms={limit_ms}",
                    read.at_ms
                )
            })
        }
    }
}

pub(super) fn old_records_go(history: &History) -> Vec<String> {
    history.hoarded.clone()
}

pub(super) fn lies_where_it_was_moved(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history)
        .filter(|(_, partition)| !partition.last_reads.is_empty() && !history.replicated)
    {
        if partition.lies.len() != 1 {
            violations.push(format!("{place} is in {:?}", partition.lies));
            continue;
        }
        // Check that an accepted log directory move completed, unless there was a power loss or
        // disk fault: a future replica's directory is not durable, and a failed log directory
        // accepts no moves.
        let sure = |it: &&crate::history::Move| {
            it.taken && !history.forgot_since(it.incarnation) && history.counts.disk_faults == 0
        };
        if let Some(moved) = partition.moved.as_ref().filter(sure)
            && partition.lies[0] != moved.directory
        {
            violations.push(format!(
                "{place} was moved to {}, but is in {:?}",
                moved.directory, partition.lies
            ));
        }
    }
    violations
}

/// The number of partitions from which retention deleted records.
#[must_use]
pub fn retained(history: &History) -> u64 {
    let began_later = |(_, partition): &(&PartitionId, &PartitionHistory)| {
        partition.last_reads.last().is_some_and(|read| read.start > partition.deletions.asked)
    };
    kept(history).filter(began_later).count() as u64
}
