//! Requests ISR changes for all partitions that this node leads, batched into one AlterPartition
//! (`AlterPartitionManager`). `core/replica` decides on the changes and interprets the responses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, TopicIdPartition, Uuid};
use headwater_protocol::messages::alter_partition_request as request;
use headwater_protocol::messages::alter_partition_response::{
    AlterPartitionResponse, PartitionData,
};
use headwater_replica::{AlterPartitionResult, Proposal, Verdict};
use headwater_storage::partition::{EligibleBrokers, Partition};

use crate::broker::Broker;

/// The interval between checks for replicas that have caught up or are lagging.
const INTERVAL: Duration = Duration::from_millis(200);

/// A proposed ISR change that awaits the controller's decision.
struct Proposed {
    partition: Arc<Partition>,
    epoch: LeaderEpoch,
    proposal: Proposal,
    /// Whether the ISR expands or shrinks.
    expands: bool,
}

/// Proposes ISR changes to the controller, for as long as the node runs.
pub(crate) async fn run(broker: Arc<Broker>) {
    // A partition proposes again only after the metadata has settled its earlier proposal, which is
    // then replaced. A request must not have both: the response identifies results by partition.
    let mut proposed: BTreeMap<TopicIdPartition, Proposed> = BTreeMap::new();
    let mut images = broker.quorum.images();
    let mut brokers = images.get().cluster.clone();

    loop {
        // Also wake when broker registrations change: a failed broker blocks high watermarks until
        // the partitions learn that it is no longer eligible for the ISR.
        let changed = images.wait_for(|image| image.cluster != brokers);
        match broker.runtime.timeout(INTERVAL, changed).await {
            Ok(Ok(image)) => brokers = image.cluster.clone(),
            // End the task: the metadata channel closes when the node shuts down.
            Ok(Err(_)) => return,
            Err(_) => {}
        }

        let eligible = eligible(&broker);
        let now_ms = broker.runtime.now().as_millis() as i64;
        for partition in broker.partitions.all() {
            if let Some((epoch, proposal)) = partition.propose_isr(&eligible, now_ms) {
                let isr: Vec<i32> = proposal.isr.keys().map(|node| node.0).collect();
                let before = partition.isr();
                let expands = isr.len() > before.len();
                let change = if expands { "expanding" } else { "shrinking" };
                tracing::info!(partition = %partition.name, ?isr, ?before, "{change} ISR");
                proposed.insert(partition.id, Proposed { partition, epoch, proposal, expands });
            }
        }

        if !proposed.is_empty() {
            let answer = send_alter_partition(&broker, &proposed).await;
            proposed.retain(|_, it| it.answered(&broker, &answer) == Verdict::Retry);
        }
    }
}

/// The brokers eligible for an ISR: registered, unfenced, and not in controlled shutdown.
pub(crate) fn eligible(broker: &Broker) -> EligibleBrokers {
    let image = broker.image();
    let active = image.cluster.brokers().filter(|known| image.cluster.is_active(known.id));
    Arc::new(active.map(|known| (known.id, known.epoch)).collect())
}

/// Sends the proposed ISR changes to the controller in one AlterPartition request.
async fn send_alter_partition(
    broker: &Broker,
    proposed: &BTreeMap<TopicIdPartition, Proposed>,
) -> Result<AlterPartitionResponse, ErrorCode> {
    let mut topics: BTreeMap<Uuid, Vec<request::PartitionData>> = BTreeMap::new();
    for Proposed { partition, epoch, proposal, .. } in proposed.values() {
        let state = |(node, epoch): (&NodeId, &i64)| request::BrokerState {
            broker_id: node.0,
            broker_epoch: *epoch,
        };
        topics.entry(partition.id.topic_id).or_default().push(request::PartitionData {
            partition_index: partition.id.partition.0,
            leader_epoch: epoch.0,
            new_isr_with_epochs: proposal.isr.iter().map(state).collect(),
            partition_epoch: proposal.partition_epoch,
            ..request::PartitionData::default()
        });
    }

    let topics = topics
        .into_iter()
        .map(|(topic_id, partitions)| request::TopicData { topic_id, partitions });
    let request = request::AlterPartitionRequest {
        broker_id: broker.node_id.0,
        broker_epoch: broker.broker_epoch(),
        topics: topics.collect(),
    };

    let answer = broker.quorum.ask(request).await.map_err(|_| ErrorCode::NetworkException)?;
    match ErrorCode::from_code(answer.error_code) {
        ErrorCode::None => Ok(answer),
        // After a top-level error such as STALE_BROKER_EPOCH, the same proposals are retried.
        error => {
            tracing::warn!(
                error = error.name(),
                "the controller rejected AlterPartition; retrying"
            );
            Err(ErrorCode::NetworkException)
        }
    }
}

impl Proposed {
    fn answered(
        &self,
        broker: &Broker,
        answer: &Result<AlterPartitionResponse, ErrorCode>,
    ) -> Verdict {
        let id = self.partition.id;
        let of_partition = |answer: &AlterPartitionResponse| {
            let mut topics = answer.topics.iter().filter(|topic| topic.topic_id == id.topic_id);
            let mut partitions = topics.by_ref().flat_map(|topic| &topic.partitions);
            partitions.find(|partition| partition.partition_index == id.partition.0).map(decided)
        };
        let answer = match answer {
            Ok(answer) => of_partition(answer)
                .unwrap_or(AlterPartitionResult::Refused(ErrorCode::UnknownServerError)),
            Err(error) => AlterPartitionResult::Refused(*error),
        };
        if let AlterPartitionResult::Refused(error) = &answer {
            tracing::info!(
                partition = %self.partition.name, error = error.name(), "the ISR change failed"
            );
        }
        if matches!(answer, AlterPartitionResult::Done { .. }) {
            let copies = &broker.copies;
            if self.expands { &copies.isr_expands } else { &copies.isr_shrinks }.add_shared(1);
        }
        self.partition.isr_answered(self.epoch, self.proposal.number, answer)
    }
}

fn decided(partition: &PartitionData) -> AlterPartitionResult {
    match ErrorCode::from_code(partition.error_code) {
        ErrorCode::None => AlterPartitionResult::Done {
            leader_epoch: LeaderEpoch(partition.leader_epoch),
            partition_epoch: partition.partition_epoch,
            isr: partition.isr.iter().copied().map(NodeId).collect(),
        },
        error => AlterPartitionResult::Refused(error),
    }
}
