//! Observes tiered replicas continuously, and counts remote reads and restarts.
//!
//! | invariant | |
//! |---|---|
//! | `producers_outlive_local_log` | a replica knows each producer with a committed batch in either tier |
//! | `retention_covers_both_tiers` | the log start offset passes no batch that is well within `retention.ms` or `retention.bytes` |

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use headwater_base::{NodeId, Offset, TopicIdPartition};
use headwater_remote::RemoteLogManager;
use headwater_storage::partition::{LogView, Partition};

use crate::cluster::convergence::Replicas;
use crate::cluster::ledger::CommittedBatches;
use crate::cluster::world::World;
use crate::history::{PartitionId, Retention};
use crate::invariants::{Violation, require};
use crate::server::Server;

/// An upper bound on the size of one of the workload's records.
const MAX_RECORD_BYTES: u64 = 3_200;

#[derive(Default)]
pub(in crate::cluster) struct TierWatch {
    /// Each replica's local start offset and log end offset at the last check.
    local_logs: BTreeMap<(TopicIdPartition, NodeId), (Offset, Offset)>,
    /// The highest log start offset and log end offset that any replica had.
    highest: BTreeMap<TopicIdPartition, (Offset, Offset)>,
    /// The bytes that each node's current process had downloaded at the last check.
    downloaded: BTreeMap<NodeId, (Weak<RemoteLogManager>, u64)>,
    /// The latest wall-clock time of any node.
    now_ms: i64,
}

pub(in crate::cluster) fn look(
    world: &mut World,
    open: &BTreeMap<TopicIdPartition, Replicas>,
) -> Result<(), Violation> {
    for broker in world.servers.iter().filter_map(Server::broker) {
        let Some(remote) = &broker.remote else { continue };
        let process = Arc::downgrade(remote);
        let bytes = remote.counters().fetch_bytes.get();
        let before = world.tiers.downloaded.insert(broker.node_id, (process.clone(), bytes));
        let before =
            before.filter(|(known, _)| known.ptr_eq(&process)).map_or(0, |(_, bytes)| bytes);
        world.count(|counts| counts.remote_read_bytes += bytes - before);
        world.tiers.now_ms = world.tiers.now_ms.max(broker.runtime.wall_clock_ms());
    }
    for (node, replica) in
        open.values().flatten().filter(|(_, it)| it.settings().topic.tier.is_enabled)
    {
        let Some(view) = replica.view() else { continue };
        look_at_replica(world, *node, replica, &view).map_err(|it| Violation {
            what: format!("{} on node {node}: {}", replica.name, it.what),
            ..it
        })?;
    }
    Ok(())
}

fn look_at_replica(
    world: &mut World,
    node: NodeId,
    replica: &Partition,
    view: &LogView,
) -> Result<(), Violation> {
    let highest = world.tiers.highest.entry(replica.id).or_default();
    let start = highest.0.max(view.offsets.start);
    let end = highest.1.max(view.offsets.end);
    if std::mem::replace(highest, (start, end)).0 < start {
        check_retention(world, replica.id, start, end)?;
    }
    let before =
        world.tiers.local_logs.insert((replica.id, node), (view.local_start, view.offsets.end));
    let (local_start, log_end) = before.unwrap_or_default();
    if view.local_start > log_end.max(view.offsets.start) {
        world.count(|counts| counts.remote_restarts += 1);
    }
    if view.local_start == local_start
        || world.damaged.get(&replica.id).is_some_and(|it| it.node == node)
    {
        return Ok(());
    }
    check_producers(replica, world.replicas.ledger(replica.id), start, view.local_start)
}

fn check_producers(
    replica: &Partition,
    ledger: &CommittedBatches,
    start: Offset,
    end: Offset,
) -> Result<(), Violation> {
    let mut idempotent =
        ledger.since(start).take_while(|it| it.end <= end).filter(|it| it.last_sequence >= 0);
    let unknown =
        replica.with_producers(|known| idempotent.find(|it| known.get(it.producer).is_none()));
    require("producers_outlive_local_log", !matches!(unknown, Ok(Some(_))), || {
        format!("the producer of {unknown:?} is unknown; the local log starts at {end}")
    })
}

fn check_retention(
    world: &mut World,
    id: TopicIdPartition,
    start: Offset,
    end: Offset,
) -> Result<(), Violation> {
    let (mut history, ledger) = (world.client.history.borrow_mut(), world.replicas.ledger(id));
    let place = PartitionId { topic: id.topic_id, partition: id.partition.0 };
    let retention = history.retention(place);
    let requested = Offset(history.partition(place).deletions.asked);
    let is_allowed = match retention {
        _ if start <= requested => true,
        Retention::All => false,
        Retention::Time(ms) => ledger
            .since(requested)
            .take_while(|it| it.end <= start)
            .all(|it| it.max_timestamp + ms <= world.tiers.now_ms),
        // Check size retention loosely: uncommitted records also count, and the size of overlapping
        // remote segments is an estimate.
        Retention::Bytes(bytes) => {
            let uncommitted = (end - ledger.last().map_or(start, |it| it.end)).max(0) as u64;
            ledger.since(start).map(|it| it.bytes).sum::<u64>() + uncommitted * MAX_RECORD_BYTES
                >= bytes / 2
        }
    };
    require("retention_covers_both_tiers", is_allowed, || {
        format!("the log has {start}..{end} with {retention:?}")
    })
}
