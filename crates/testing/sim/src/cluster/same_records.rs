//! The invariant `in_sync_serve_same`: in an idle cluster, all replicas of a partition serve the
//! same records.
//!
//! Replicas compact and delete at different times. So records are compared from the highest local
//! start offset on, and of a compacted topic only the last one of each key. With `read_uncommitted`,
//! keys that transactions wrote are left out there: an aborted record may be gone on one replica.
//! With `read_committed`, deleted keys are left out, because their tombstones may have expired.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{NodeId, Offset};
use headwater_records::{BatchError, RecordsError, Scratch, batches, crc32c};
use headwater_storage::partition::{FetchBound, Partition};

use super::convergence::replicas;
use super::replicas::{fetch, tiered_local_start};
use crate::invariants::{Violation, require};
use crate::server::Server;

const INVARIANT: &str = "in_sync_serve_same";
const MAX_BATCH: usize = 1 << 20;

/// A record, with checksums for its key and value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ServedRecord {
    offset: Offset,
    pub key: Option<u32>,
    value: Option<u32>,
    is_transactional: bool,
}

/// Compares the replicas of each partition. They must have the same high watermark.
pub(super) fn compare(servers: &[Server], bound: FetchBound) -> Result<(), Violation> {
    for replicas in replicas(servers).values() {
        let start = replicas
            .values()
            .map(|it| tiered_local_start(it).unwrap_or_else(|| it.extent().0))
            .max()
            .unwrap_or(Offset::ZERO);
        let mut logs = Vec::new();
        for (node, replica) in replicas {
            logs.push(served(*node, replica, start, bound)?);
        }
        let Some((first_node, first)) = replicas.first_key_value() else { continue };
        let is_compacted = first.settings().topic.cleanup_compact;
        let views = if is_compacted && bound == FetchBound::LastStable {
            logs.into_iter().map(live).collect()
        } else {
            views(logs, is_compacted)
        };
        for (node, view) in replicas.keys().zip(&views) {
            let difference = view.symmetric_difference(&views[0]).next();
            require(INVARIANT, difference.is_none(), || {
                format!(
                    "{}: of the nodes {first_node} and {node} only one serves {difference:?}",
                    first.name
                )
            })?;
        }
    }
    Ok(())
}

/// Reduces each log to the records that must be equal on all replicas.
fn views(logs: Vec<Vec<ServedRecord>>, is_compacted: bool) -> Vec<BTreeSet<ServedRecord>> {
    if !is_compacted {
        return logs.into_iter().map(BTreeSet::from_iter).collect();
    }
    let transactional: BTreeSet<_> =
        logs.iter().flatten().filter(|it| it.is_transactional).map(|it| it.key).collect();
    let last_of_each_key = |log: Vec<ServedRecord>| {
        let compared = log.into_iter().filter(|it| !transactional.contains(&it.key));
        compared.map(|it| (it.key, it)).collect::<BTreeMap<_, _>>().into_values().collect()
    };
    logs.into_iter().map(last_of_each_key).collect()
}

/// The last record of each key that is not deleted.
pub(super) fn live(log: Vec<ServedRecord>) -> BTreeSet<ServedRecord> {
    let last: BTreeMap<_, _> = log.into_iter().map(|it| (it.key, it)).collect();
    last.into_values().filter(|it| it.value.is_some()).collect()
}

/// The records that a consumer gets from the replica on `node`, from `start` up to `bound`.
pub(super) fn served(
    node: NodeId,
    replica: &Arc<Partition>,
    start: Offset,
    bound: FetchBound,
) -> Result<Vec<ServedRecord>, Violation> {
    records(replica, start, bound).map_err(|why| Violation {
        invariant: INVARIANT,
        what: format!("{} on node {node}: {why}", replica.name),
    })
}

/// Why a replica's committed records cannot be read.
#[derive(Debug, thiserror::Error)]
enum ReadError {
    #[error("the replica is offline")]
    Offline,
    #[error("offset {0} cannot be read")]
    Unreadable(Offset),
    #[error("no batch is served at offset {0}")]
    NoBatch(Offset),
    #[error("the batch at {offset}: {cause}")]
    Checksum { offset: Offset, cause: BatchError },
    #[error(transparent)]
    Records(#[from] RecordsError),
}

/// Fails if an open transaction keeps a `read_committed` consumer below the high watermark.
fn records(
    replica: &Arc<Partition>,
    start: Offset,
    bound: FetchBound,
) -> Result<Vec<ServedRecord>, ReadError> {
    let end = replica.standing().ok_or(ReadError::Offline)?.high_watermark;

    let mut served = Vec::new();
    let mut from = start;
    let mut scratch = Scratch::new();
    let mut space = Vec::new();
    while from < end {
        let (read, bytes) = fetch(replica, from, bound).ok_or(ReadError::Unreadable(from))?;
        let before = from;
        for batch in batches(&bytes).map_while(Result::ok) {
            batch
                .verify_crc()
                .map_err(|cause| ReadError::Checksum { offset: batch.base_offset, cause })?;
            from = batch.next_offset();
            let is_aborted = read.aborted.iter().any(|it| {
                it.producer_id == batch.producer_id
                    && (it.first_offset..it.last_offset).contains(&batch.base_offset)
            });
            if batch.is_control() || is_aborted {
                continue;
            }

            for record in batch.records(&mut scratch, &mut space, MAX_BATCH)? {
                let record = record?;
                let key = record.key.map(crc32c);
                let value = record.value.map(crc32c);
                let is_transactional = batch.is_transactional();
                served.push(ServedRecord { offset: record.offset, key, value, is_transactional });
            }
        }

        if from <= before {
            return Err(ReadError::NoBatch(before));
        }
    }

    served.retain(|record| record.offset >= start);
    Ok(served)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether the replica comparison treats two logs of `(offset, key)` records as equal. In these
    /// tests, key 9 marks a transactional record.
    fn agree(logs: [&[(i64, u32)]; 2], is_compacted: bool) -> bool {
        let served = |&(offset, key): &(i64, u32)| ServedRecord {
            offset: Offset(offset),
            key: Some(key),
            value: None,
            is_transactional: key == 9,
        };
        let views = views(logs.map(|log| log.iter().map(served).collect()).into(), is_compacted);
        views[0] == views[1]
    }

    #[test]
    fn only_what_compaction_may_remove_may_differ() {
        let whole: &[(i64, u32)] = &[(0, 1), (1, 2), (2, 9), (3, 1)];
        assert!(agree([whole, &[(1, 2), (3, 1)]], true));
        assert!(!agree([whole, &[(1, 2), (3, 1)]], false));
        assert!(!agree([whole, &[(0, 1), (1, 2)]], true), "the last record of a key is missing");
        assert!(
            !agree([whole, &[(0, 3), (1, 2), (3, 1)]], true),
            "a record that the other never had"
        );
    }
}
