//! Reassigns replicas under load, cancels reassignments, and elects preferred leaders.

use std::time::Duration;

use headwater_protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use headwater_protocol::messages::alter_partition_reassignments_response::AlterPartitionReassignmentsResponse;
use headwater_protocol::messages::elect_leaders_request::ElectLeadersRequest;
use headwater_protocol::messages::elect_leaders_response::ElectLeadersResponse;
use headwater_runtime::Random;

use super::{Stage, Switch};
use crate::client::{Client, Lost};

/// The longest pause between two partition reassignments.
const PAUSE: Duration = Duration::from_millis(300);
const REPLICAS: usize = 3;

/// Requests random partition reassignments until `switch` stops the workload.
pub async fn reassign(client: Client, switch: Switch, brokers: Vec<i32>) {
    let mut random = Random::new(client.runtime.random_u64());
    while switch.stage() == Stage::Running {
        // Ignore the result, because no record may be lost whether or not the reassignment or
        // election succeeds.
        let _ = reassign_random_partition(&client, brokers.clone(), &mut random).await;
        client.pause(PAUSE).await;
    }
}

async fn reassign_random_partition(
    client: &Client,
    mut brokers: Vec<i32>,
    random: &mut Random,
) -> Result<(), Lost> {
    let topics: Vec<_> =
        client.history.borrow().topics.values().filter(|topic| !topic.deleted).cloned().collect();
    if topics.is_empty() {
        return Ok(());
    }

    let topic = random.pick(&topics);
    let replicas = (0..REPLICAS)
        .map(|_| brokers.swap_remove(random.below(brokers.len() as u64) as usize))
        .collect();
    let partition = ReassignablePartition {
        partition_index: random.below(topic.partitions as u64) as i32,
        replicas: (!random.chance(6)).then_some(replicas),
    };
    client.tell(format_args!("reassigning {}: {partition:?}", topic.name));

    let request = AlterPartitionReassignmentsRequest {
        timeout_ms: 1_000,
        allow_replication_factor_change: true,
        topics: vec![ReassignableTopic { name: topic.name, partitions: vec![partition] }],
    };
    let answer: AlterPartitionReassignmentsResponse = client.ask(1, &request).await?;
    let taken =
        answer.responses.iter().flat_map(|topic| &topic.partitions).filter(|it| it.error_code == 0);
    client.history.borrow_mut().counts.reassignments += taken.count() as u64;

    if random.chance(2) {
        let preferred =
            ElectLeadersRequest { election_type: 0, topic_partitions: None, timeout_ms: 1_000 };
        let _: ElectLeadersResponse = client.ask(2, &preferred).await?;
    }
    Ok(())
}
