//! Checks the invariant that data never changes after it was visible to consumers.

use std::collections::BTreeMap;

use super::kept;
use crate::history::{ConsumedRecord, History, PartitionId, Retention};

/// Whether records visible in the node's run `incarnation` may be gone in the later run `then`:
/// power was lost in between, and the topic's acknowledgements do not wait for the disk.
fn may_forget(history: &History, place: PartitionId, incarnation: usize, then: usize) -> bool {
    use crate::history::End;
    let incarnations = history.incarnations.get(incarnation..then).unwrap_or_default();
    !history.is_on_disk(place) && incarnations.contains(&End::PowerLoss)
}

pub(super) fn seen_stays(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        let mut known: BTreeMap<i64, ConsumedRecord> = BTreeMap::new();
        for seen in &partition.seen {
            let Some(before) = known.insert(seen.offset, *seen) else { continue };
            let same = before.id == seen.id && before.checksum == seen.checksum;
            if !same && !may_forget(history, *place, before.incarnation, seen.incarnation) {
                violations.push(format!("{place}: {before:?} became {seen:?}"));
                break;
            }
        }
        let Some(read) = partition.last_reads.last() else { continue };
        let incarnation = history.incarnation();
        let gone = known.values().find(|seen| {
            seen.offset >= read.end && !may_forget(history, *place, seen.incarnation, incarnation)
        });
        if let Some(seen) = gone {
            violations
                .push(format!("{place}: {seen:?} was consumed, but the log ends at {}", read.end));
        }
    }
    violations
}

pub(super) fn high_watermark_monotonic(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        let mut highest = (0, 0);
        for &(incarnation, high_watermark) in &partition.high_watermarks {
            let (before, known) = highest;
            // Allow a lower high watermark if the node has not restarted, because responses to two
            // consumers may arrive out of order.
            if high_watermark < known && before == incarnation {
                continue;
            }
            if high_watermark < known && !may_forget(history, *place, before, incarnation) {
                violations.push(format!(
                    "{place}: {known} in incarnation {before}, {high_watermark} in incarnation \
                     {incarnation}"
                ));
                break;
            }
            highest = (incarnation, high_watermark);
        }
    }
    violations
}

pub(super) fn position_stays_valid(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        for told in &partition.out_of_range {
            if told.position >= told.start && !may_forget(history, *place, 0, told.incarnation) {
                violations.push(format!("{place}: {told:?}"));
            }
        }
    }
    violations
}

pub(super) fn no_consumer_skips(history: &History) -> Vec<String> {
    history.skips.iter().take(5).cloned().collect()
}

pub(super) fn clean_stop_changes_nothing(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for (place, partition) in kept(history) {
        let [before, after] = partition.last_reads.as_slice() else { continue };

        // Allow different log start offsets before and after the restart, because retention keeps
        // running, independently on each replica.
        let moves_on = history.retention(*place) != Retention::All
            && (after.start > before.start || history.replicated);
        // Also allow different log start offsets after an unacknowledged DeleteRecords, which may
        // have reached only some replicas.
        let is_in_doubt =
            |start| (partition.deletions.told..=partition.deletions.asked).contains(&start);
        let moves_on =
            moves_on || history.replicated && is_in_doubt(before.start) && is_in_doubt(after.start);

        let contents = |records: &[ConsumedRecord]| -> Vec<(i64, u32)> {
            let left = records.iter().filter(|seen| seen.offset >= after.start.max(before.start));
            left.map(|seen| (seen.offset, seen.checksum)).collect()
        };
        let (was, is) = (contents(&before.records), contents(&after.records));
        let same = (before.start == after.start || moves_on)
            && before.end == after.end
            && match history.is_compacted(*place) {
                // A compacted log may have fewer records after the restart. In a cluster it may
                // also have more, because another replica may have compacted less.
                true => history.replicated || is.iter().all(|record| was.contains(record)),
                false => was == is,
            };

        if !same {
            violations.push(format!(
                "{place}: {}..{} with {} records before, {}..{} with {} after",
                before.start,
                before.end,
                before.records.len(),
                after.start,
                after.end,
                after.records.len()
            ));
        }
    }

    violations
}
