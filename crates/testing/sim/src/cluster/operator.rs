//! Simulates an operator: when all in-sync and eligible replicas of a partition have lost their
//! records, requests an unclean election of the best intact copy. Such an election loses nothing,
//! so all invariants still hold.

use std::time::Duration;

use headwater_base::NodeId;
use headwater_metadata::directory;
use headwater_protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use headwater_protocol::messages::alter_partition_reassignments_response::AlterPartitionReassignmentsResponse;
use headwater_protocol::messages::elect_leaders_request::{ElectLeadersRequest, TopicPartitions};
use headwater_protocol::messages::elect_leaders_response::ElectLeadersResponse;

use super::convergence::{absent, replicas};
use super::copies::Assigned;
use super::world::{Abort, World};
use crate::client::{Client, Lost};

/// How long the simulated operator waits for the cluster to elect a leader before intervening.
pub(super) const WAITS: Duration = Duration::from_secs(3);
const UNCLEAN: i8 = 1;

/// Acts as an operator: for each leaderless partition with no intact copy in its ISR or ELR, works
/// toward an unclean election of the best remaining replica.
pub(super) fn intervene(world: &World) -> Result<(), Abort> {
    if !world.has_lost_copies || absent(&world.servers).is_some() {
        return Ok(());
    }
    for partition in world.assigned() {
        let state = &partition.registration;
        let mut trusted = state.isr.iter().chain(&state.eligible_leader_replicas);
        if state.has_leader() || trusted.any(|node| world.has_copy(&partition, *node)) {
            continue;
        }
        let best = best_copy(world, &partition).ok_or_else(|| {
            Abort::Unprotected(format!("no intact copy of {} is left", partition.folder))
        })?;
        let client = world.client.clone();
        world.client.runtime.spawn_detached("operator", async move {
            // Ignore the election request's result; the simulated operator's next check sees
            // whether the partition has a leader.
            let _ = elect(&client, partition, best).await;
        });
    }
    Ok(())
}

fn best_copy(world: &World, partition: &Assigned) -> Option<NodeId> {
    let open = replicas(&world.servers).remove(&partition.id)?;
    // Avoid replicas whose log directory is marked `LOST` in the metadata, unless all are. This
    // applies even to a replica that was restored from a backup and may be intact.
    let is_lost = |node: &NodeId| partition.registration.directory(*node) == Some(directory::LOST);
    let are_all_lost = partition.registration.replicas.iter().all(is_lost);
    let intact = open
        .into_iter()
        .filter(|(node, _)| (are_all_lost || !is_lost(node)) && world.has_copy(partition, *node));
    let is_first = |node| partition.registration.preferred_replica() == node;
    let best = intact.max_by_key(|(node, replica)| {
        let last_epoch = replica.end_of_known_epoch(partition.registration.leader_epoch);
        (last_epoch, is_first(*node))
    });
    best.map(|(node, _)| node)
}

/// Requests an unclean election of `best`. Such an election picks the first live replica, so if
/// `best` is not first, this call only reorders the replicas.
async fn elect(client: &Client, partition: Assigned, best: NodeId) -> Result<(), Lost> {
    let index = partition.id.partition.0;
    let mut order = partition.registration.replicas.to_vec();
    if order[0] == best {
        client.tell(format_args!("the operator elects node {best} for {}", partition.folder));
        let topics = vec![TopicPartitions { topic: partition.topic, partitions: vec![index] }];
        let request = ElectLeadersRequest {
            election_type: UNCLEAN,
            topic_partitions: Some(topics),
            timeout_ms: 1_000,
        };
        let _: ElectLeadersResponse = client.ask(2, &request).await?;
        client.history.borrow_mut().counts.unclean_elections += 1;
        return Ok(());
    }

    client.tell(format_args!(
        "the operator makes node {best} the first replica of {}",
        partition.folder
    ));
    order.sort_by_key(|node| *node != best);
    let replicas = Some(order.iter().map(|node| node.0).collect());
    let partitions = vec![ReassignablePartition { partition_index: index, replicas }];
    let request = AlterPartitionReassignmentsRequest {
        timeout_ms: 1_000,
        allow_replication_factor_change: true,
        topics: vec![ReassignableTopic { name: partition.topic, partitions }],
    };

    let _: AlterPartitionReassignmentsResponse = client.ask(1, &request).await?;
    Ok(())
}
