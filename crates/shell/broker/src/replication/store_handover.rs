//! Gives up the leadership of tiered partitions whose remote records this broker cannot read, if an
//! in-sync follower can.
//!
//! The followers are asked for their tier reports first, so that an outage of the whole store moves
//! no leader. The controller elects the in-sync replicas in turn, which reaches the one that can.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_base::extensions::tier_report::{PROBLEM, REMOTE, TOPIC};
use headwater_base::{NodeId, PartitionIndex, TopicPartition};
use headwater_protocol::messages::describe_log_dirs_request::{
    DescribableLogDirTopic, DescribeLogDirsRequest,
};
use headwater_storage::partition::{Impairment, Partition};

use super::handover::resign;
use crate::broker::Broker;
use crate::inter_broker::{InterBrokerSender, RemoteBroker};
use crate::tier_state::{STORE_PROBLEM, TierState};

/// For how many task intervals in a row the store must have been unusable. By then the followers
/// have checked it too.
const FAILED_INTERVALS: u32 = 3;
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs for as long as the node does.
pub(crate) async fn run(broker: Arc<Broker>) {
    let (runtime, links) = (broker.runtime.clone(), broker.links.brokers.clone());
    let sender = InterBrokerSender::new(runtime, broker.config.file(), links, "tier-report");
    let mut failed_intervals = 0;
    loop {
        broker.runtime.sleep(broker.storage.config().remote_log().task_interval).await;
        let mut unreadable = broker.partitions.all();
        unreadable.retain(|partition| is_unreadable(&broker, partition));
        failed_intervals = if unreadable.is_empty() { 0 } else { failed_intervals + 1 };
        if failed_intervals < FAILED_INTERVALS {
            continue;
        }

        let mut readable = BTreeMap::new();
        let peers: BTreeSet<NodeId> = unreadable.iter().flat_map(|it| it.isr()).collect();
        for peer in peers.into_iter().filter(|peer| *peer != broker.node_id) {
            readable.insert(peer, readable_on(&broker, &sender, peer).await.unwrap_or_default());
        }
        unreadable.retain(|partition| {
            let mut reports = partition.isr().into_iter().filter_map(|peer| readable.get(&peer));
            is_unreadable(&broker, partition) && reports.any(|it| it.contains(&partition.name))
        });

        for directory in broker.storage.data.all() {
            let here = unreadable.iter().filter(|it| Arc::ptr_eq(&it.directory(), directory));
            resign(&broker, directory, here, Impairment::StoreUnreadable).await;
        }
    }
}

/// Whether this broker leads a partition that has records only in a store that it cannot use.
fn is_unreadable(broker: &Broker, partition: &Partition) -> bool {
    let state = partition.leads().then(|| TierState::of(broker, partition)).flatten();
    state.is_some_and(|state| state.problems.iter().any(|(kind, _)| *kind == STORE_PROBLEM))
        && partition.view().is_some_and(|view| view.offsets.start < view.local_start)
}

/// The tiered partitions for which `peer` has read the metadata and reports no failure of the
/// store; `None` if it does not respond.
async fn readable_on(
    broker: &Broker,
    sender: &InterBrokerSender,
    peer: NodeId,
) -> Option<BTreeSet<TopicPartition>> {
    let listener = &broker.config.file().listeners.inter_broker;
    let peer = RemoteBroker::find(&broker.image(), peer, listener)?;
    let topics = vec![DescribableLogDirTopic { topic: TOPIC.to_owned(), partitions: vec![0] }];
    let request = DescribeLogDirsRequest { topics: Some(topics) };
    let sections = sender.send(peer, request, REPORT_TIMEOUT).await.ok()?.results;

    let listed_under = |title: &str| -> BTreeSet<TopicPartition> {
        let sections = sections.iter().filter(|section| section.log_dir.starts_with(title));
        let topics = sections.flat_map(|section| &section.topics);
        let names = topics.flat_map(|topic| {
            topic.partitions.iter().map(|it| TopicPartition {
                topic: topic.name.clone(),
                partition: PartitionIndex(it.partition_index),
            })
        });
        names.collect()
    };
    Some(&listed_under(REMOTE) - &listed_under(&format!("{PROBLEM}{STORE_PROBLEM}:")))
}
