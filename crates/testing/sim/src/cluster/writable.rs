//! The invariant `becomes_writable`: during faults, a partition with a healthy in-sync or eligible
//! replica accepts `acks=all` writes again, provided that the quorum has a majority and
//! `min.insync.replicas` replicas are healthy. A follower that must restart from remote storage
//! counts only while its partition of `__remote_log_metadata` meets the same conditions.

use std::time::Duration;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{NodeId, PartitionIndex, TopicIdPartition};
use headwater_metadata::Partition;
use headwater_tier::records::metadata_partition;

use super::clients::{Clients, Probe};
use super::convergence::replicas;
use super::fault::Fault;
use super::replicas::tiered_local_start;
use super::tiered::METADATA_MIN_ISR;
use super::tiered::hazards::Hazard;
use super::world::{Abort, World};

/// Roughly how long a node may accept records before it checks its free space again.
const DISK_FILLS: Duration = Duration::from_secs(2);

/// Checks write availability during faults: produces one record to each partition of the long-lived
/// topics, and waits for acknowledgements from the partitions that should be writable.
pub(super) async fn probe(world: &mut World, clients: &Clients) -> Result<(), Abort> {
    if world.outages.iter().any(|(_, fault)| fault.slows_other_nodes()) {
        return Ok(());
    }
    // Emptying a small disk needs `__remote_log_metadata`, which several faults can stop.
    if world.plan.hazard == Some(Hazard::SmallDisks) && world.outages.len() > 1 {
        return Ok(());
    }
    if world.outages.iter().any(|(_, fault)| *fault == Fault::FullDisk) {
        world.pass(DISK_FILLS).await?;
    }
    world.client.tell(format_args!("probing during {:?}", world.outages));
    let probes = clients.probe(&world.plan.topics);
    let refused = |world: &World| {
        let history = world.client.history.borrow();
        probes.iter().filter(|it| !it.is_acknowledged(&history)).find_map(|it| must_take(world, it))
    };
    world.until_or("becomes_writable", refused).await
}

fn is_healthy(world: &World, node: NodeId) -> bool {
    world.outages.iter().all(|(afflicted, _)| *afflicted != node)
}

fn has_quorum(world: &World) -> bool {
    let voters = &world.plan.roles.voters;
    let votes =
        |id: &&i32| is_healthy(world, NodeId(**id)) && world.rejoining != Some(NodeId(**id));
    2 * voters.iter().filter(votes).count() > voters.len()
}

fn can_commit(world: &World, state: &Partition, needed: usize) -> bool {
    let healthy = |nodes: &[NodeId]| nodes.iter().filter(|node| is_healthy(world, **node)).count();
    let can_lead = healthy(&state.isr) > 0 || healthy(&state.eligible_leader_replicas) > 0;
    can_lead && healthy(&state.replicas) >= needed
}

/// Counts the healthy followers that cannot catch up because their logs end below the leader's
/// local log start offset while the remote log metadata is unavailable; `None` if that metadata is
/// available.
fn blocked_followers(world: &World, id: TopicIdPartition) -> Option<usize> {
    let metadata = world.image.as_ref()?.topics.by_name(METADATA_TOPIC)?;
    if can_commit(
        world,
        metadata.partition(metadata_partition(id, metadata.partition_count()))?,
        METADATA_MIN_ISR,
    ) {
        return None;
    }
    let mut open = replicas(&world.servers).remove(&id)?;
    open.retain(|node, _| is_healthy(world, *node));
    let local_start = tiered_local_start(open.values().find(|it| it.leads())?)?;
    Some(open.values().filter(|it| it.extent().1 < local_start).count())
}

/// If the probed partition has enough healthy replicas that it must accept writes, returns the
/// violation message to report when it does not.
fn must_take(world: &World, probe: &Probe) -> Option<String> {
    let topic = world.image.as_ref()?.topics.by_id(probe.place.topic)?;
    let index = probe.place.partition;
    let state = topic.partition(PartitionIndex(index))?;
    let damaged = world.damaged.keys().any(|id| id.topic_id == topic.id && id.partition.0 == index);
    let id = TopicIdPartition { topic_id: topic.id, partition: PartitionIndex(index) };
    let needed = probe.min_insync_replicas + blocked_followers(world, id).unwrap_or(0);
    (has_quorum(world) && !damaged && can_commit(world, state, needed)).then(|| {
        format!("{}-{index} accepts no record during {:?}: {state:?}", topic.name, world.outages)
    })
}
