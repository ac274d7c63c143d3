//! The invariant `becomes_writable`: during faults, a partition with a healthy in-sync or eligible replica accepts `acks=all` writes
//! again, provided that the quorum has a majority and `min.insync.replicas` replicas are healthy.

use std::time::Duration;

use headwater_base::{NodeId, PartitionIndex};

use super::clients::{Clients, Probe};
use super::fault::Fault;
use super::world::{Abort, World};

/// Roughly how long a node may accept records before it checks its free space again.
const DISK_FILLS: Duration = Duration::from_secs(2);

/// Sends one record to each partition of the long-lived topics, and waits for the partitions that must accept it.
pub(super) async fn probe(world: &mut World, clients: &Clients) -> Result<(), Abort> {
    if world.outages.iter().any(|(_, fault)| fault.slows_other_nodes()) {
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
    let votes = |id: &&i32| is_healthy(world, NodeId(**id)) && world.rejoining != Some(NodeId(**id));
    2 * voters.iter().filter(votes).count() > voters.len()
}

/// Describes the partition if it is required to be writable.
fn must_take(world: &World, probe: &Probe) -> Option<String> {
    let (topic, index) = (world.image.as_ref()?.topics.by_id(probe.place.topic)?, probe.place.partition);
    let state = topic.partition(PartitionIndex(index))?;
    let damaged = world.damaged.keys().any(|id| id.topic_id == topic.id && id.partition.0 == index);
    let healthy = |nodes: &[NodeId]| nodes.iter().filter(|node| is_healthy(world, **node)).count();
    let can_lead = healthy(&state.isr) > 0 || healthy(&state.eligible_leader_replicas) > 0;
    (has_quorum(world) && !damaged && can_lead && healthy(&state.replicas) >= probe.min_insync_replicas)
        .then(|| format!("{}-{index} accepts no record during {:?}: {state:?}", topic.name, world.outages))
}
