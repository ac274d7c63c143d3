//! Asks the controller to remove this node's impaired replicas from their ISRs: those on a full
//! disk, and damaged leaders.
//!
//! A replica asks to leave the ISR with an AlterPartition request that lists it with
//! [`LEAVING_EPOCH`]; Apache Kafka's controller rejects this. Followers send it too, so it is
//! separate from the leader's ISR changes (`isr.rs`), and the partition epoch orders the two. The
//! leader keeps the replica in its ISR until the metadata changes.
//!
//! A leader whose log is damaged cannot transfer leadership if the partition has no other replica.
//! Its reads skip the missing batches instead.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use headwater_base::{ErrorCode, NodeId, Offset, Uuid};
use headwater_controller::LEAVING_EPOCH;
use headwater_protocol::messages::alter_partition_request as request;
use headwater_storage::housekeeping::partitions_in;
use headwater_storage::log_directory::LogDirectory;
use headwater_storage::partition::{HandoverOutcome, Impairment, Partition};

use crate::broker::Broker;

/// The interval between attempts to leave the ISRs while a log directory is full or has damaged
/// replicas.
const INTERVAL: Duration = Duration::from_millis(500);
/// Before giving up its leadership, how long a leader waits for followers to replicate the records
/// that it acknowledged with acks=1.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
const DRAIN_POLL: Duration = Duration::from_millis(10);

struct ImpairedReplica {
    partition: Arc<Partition>,
    impairment: Impairment,
    log_end_offset: Offset,
}

/// Moves replicas with a full disk or a damaged log out of their ISRs, for as long as the node
/// runs.
pub(crate) async fn run(broker: Arc<Broker>) {
    let directories = broker.storage.data.all();
    let mut watches: Vec<_> =
        directories.map(|directory| Box::pin(watch(&broker, directory))).collect();
    poll_fn(|context| {
        let has_ended = watches.iter_mut().any(|watch| watch.as_mut().poll(context).is_ready());
        if has_ended { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

async fn watch(broker: &Broker, directory: &Arc<LogDirectory>) {
    loop {
        directory.impaired.notified().await;
        while hand_over_impaired(broker, directory).await || directory.is_full() {
            broker.runtime.sleep(INTERVAL).await;
        }
    }
}

/// Makes one attempt to remove a log directory's impaired replicas (full disk or damaged log) from
/// their ISRs. Returns whether it has any.
async fn hand_over_impaired(broker: &Broker, directory: &Arc<LogDirectory>) -> bool {
    let mut is_impaired = false;
    let mut leaving = Vec::new();
    for partition in partitions_in(&broker.storage, directory) {
        let Some(impairment) = partition.impairment() else { continue };
        is_impaired = true;

        if impairment == Impairment::Damaged && partition.must_skip_missing() {
            let now_ms = broker.runtime.wall_clock_ms();
            directory.io.run(move || partition.skip_missing(now_ms)).await;
            continue;
        }
        if leave_request(broker, &partition).is_some()
            && let Some(log_end_offset) = partition.begin_handover(impairment)
        {
            leaving.push(ImpairedReplica { partition, impairment, log_end_offset });
        }
    }

    if !leaving.is_empty() {
        hand_over(broker, directory, leaving).await;
    }
    is_impaired
}

/// Makes one attempt to give up the leadership of a log directory's `partitions` for a cause that
/// only the caller knows.
pub(super) async fn resign(
    broker: &Broker,
    directory: &LogDirectory,
    partitions: impl Iterator<Item = &Arc<Partition>>,
    impairment: Impairment,
) {
    let leaving = partitions.filter(|it| leave_request(broker, it).is_some()).filter_map(|it| {
        let log_end_offset = it.begin_handover(impairment)?;
        Some(ImpairedReplica { partition: Arc::clone(it), impairment, log_end_offset })
    });
    let leaving = Vec::from_iter(leaving);
    if !leaving.is_empty() {
        hand_over(broker, directory, leaving).await;
    }
}

async fn hand_over(broker: &Broker, directory: &LogDirectory, leaving: Vec<ImpairedReplica>) {
    let deadline = broker.runtime.now() + DRAIN_TIMEOUT;
    let is_drained = |it: &ImpairedReplica| it.partition.is_replicated_to(it.log_end_offset);
    while !leaving.iter().all(is_drained) && broker.runtime.now() < deadline {
        broker.runtime.sleep(DRAIN_POLL).await;
    }

    let outcomes = leave_isrs(broker, &leaving).await;
    let mut counts: BTreeMap<(Impairment, HandoverOutcome), usize> = BTreeMap::new();
    for ImpairedReplica { partition, impairment, .. } in leaving {
        let outcome = outcomes.get(&(partition.id.topic_id, partition.id.partition.0));
        let outcome = outcome.copied().unwrap_or(HandoverOutcome::Retry);
        partition.end_handover(impairment, outcome);
        *counts.entry((impairment, outcome)).or_default() += 1;
    }

    for ((cause, outcome), partitions) in counts {
        let dir = &directory.path;
        match outcome {
            HandoverOutcome::Accepted => {
                tracing::warn!(
                    %dir, ?cause, partitions, "replicas left their ISRs; other replicas lead"
                );
            }
            HandoverOutcome::Unsupported => {
                tracing::warn!(
                    %dir,
                    ?cause,
                    partitions,
                    "the controller does not let a replica leave its ISR; move leadership manually"
                );
            }
            HandoverOutcome::Retry => {}
        }
    }
}

/// Builds the AlterPartition entry that removes this broker from a partition's ISR. `None` unless
/// it is in the ISR together with another active broker.
fn leave_request(broker: &Broker, partition: &Partition) -> Option<request::PartitionData> {
    let image = broker.image();
    let known = image.topics.partition(partition.id.topic_id, partition.id.partition)?;
    let member = |node: &NodeId| {
        // No replica joins the ISR, so the other brokers' epochs need no check and are left unset.
        request::BrokerState {
            broker_id: node.0,
            broker_epoch: if *node == broker.node_id { LEAVING_EPOCH } else { -1 },
        }
    };
    let mut others = known.isr.iter().filter(|node| **node != broker.node_id);
    let may_leave =
        known.isr.contains(&broker.node_id) && others.any(|node| image.cluster.is_active(*node));
    may_leave.then(|| request::PartitionData {
        partition_index: partition.id.partition.0,
        leader_epoch: known.leader_epoch.0,
        partition_epoch: known.partition_epoch,
        new_isr_with_epochs: known.isr.iter().map(member).collect(),
        ..request::PartitionData::default()
    })
}

/// Sends one request to leave the ISR of all these partitions. The results are keyed by topic id
/// and partition index.
async fn leave_isrs(
    broker: &Broker,
    leaving: &[ImpairedReplica],
) -> BTreeMap<(Uuid, i32), HandoverOutcome> {
    let mut topics: BTreeMap<Uuid, Vec<request::PartitionData>> = BTreeMap::new();
    for ImpairedReplica { partition, .. } in leaving {
        topics.entry(partition.id.topic_id).or_default().extend(leave_request(broker, partition));
    }

    let topics = topics
        .into_iter()
        .map(|(topic_id, partitions)| request::TopicData { topic_id, partitions });
    let request = request::AlterPartitionRequest {
        broker_id: broker.node_id.0,
        broker_epoch: broker.broker_epoch(),
        topics: topics.collect(),
    };

    let mut outcomes = BTreeMap::new();
    for topic in
        broker.quorum.ask(request).await.map(|response| response.topics).unwrap_or_default()
    {
        for partition in topic.partitions {
            let outcome = match ErrorCode::from_code(partition.error_code) {
                ErrorCode::None | ErrorCode::NewLeaderElected => HandoverOutcome::Accepted,
                ErrorCode::InvalidRequest | ErrorCode::IneligibleReplica => {
                    HandoverOutcome::Unsupported
                }
                _ => HandoverOutcome::Retry,
            };
            outcomes.insert((topic.topic_id, partition.partition_index), outcome);
        }
    }

    outcomes
}
