//! Inter-broker requests for transactions and share groups.
//!
//! ```text
//! markers.rs      WriteTxnMarkers: the coordinator is here, a partition is led by another broker
//! partitions.rs   AddPartitionsToTxn: the partition is led here, the coordinator is on another broker
//! batching.rs     sends per-partition operations to each broker, batching them while a request is in flight
//! consume.rs      reads schemas and remote log metadata from the leader of their partition
//! list_offsets.rs asks a leader for the start or end offsets of its partitions
//! produce.rs      appends dead letters, audit events and remote log metadata at the leader of their partition
//! sender.rs       sends single requests, pipelined: share state, dead letters, end offsets
//! ```

mod batching;
mod consume;
mod list_offsets;
mod markers;
mod partitions;
mod produce;
mod sender;

use std::collections::BTreeSet;

use headwater_base::config::host_port::HostPort;
use headwater_base::{NodeId, TopicPartition};
use headwater_metadata::Image;

pub(crate) use batching::{BatchSenders, PartitionOperation};
pub(crate) use consume::{InternalConsumer, read_replica};
pub(crate) use list_offsets::SpecialOffset;
pub(crate) use markers::Markers;
pub(crate) use partitions::{AddedPartitions, AddingProducer};
pub(crate) use produce::{InternalProducer, Leader, PRODUCE_TIMEOUT};
pub(crate) use sender::InterBrokerSender;

/// Another broker and its inter-broker address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RemoteBroker {
    pub(crate) id: NodeId,
    pub(crate) address: HostPort,
}

impl RemoteBroker {
    /// Looks up a registered broker's address on the inter-broker listener.
    pub(crate) fn find(image: &Image, id: NodeId, listener: &str) -> Option<Self> {
        let endpoint = image.cluster.broker(id)?.listeners.get(listener)?;
        Some(Self { id, address: HostPort { host: endpoint.host.clone(), port: endpoint.port } })
    }
}

/// A partition's leader or [`NodeId::NONE`]; `None` if the partition is not in the metadata.
pub(crate) fn leader_of(image: &Image, partition: &TopicPartition) -> Option<NodeId> {
    let topic = image.topics.by_name(&partition.topic)?;
    image.topics.partition(topic.id, partition.partition).map(|registration| registration.leader)
}

/// Groups partition indexes by topic, as requests do.
fn by_topic(partitions: &BTreeSet<TopicPartition>) -> Vec<(String, Vec<i32>)> {
    let mut topics: Vec<(String, Vec<i32>)> = Vec::new();
    for partition in partitions {
        match topics.last_mut() {
            Some((topic, indexes)) if *topic == partition.topic => {
                indexes.push(partition.partition.0)
            }
            _ => topics.push((partition.topic.clone(), vec![partition.partition.0])),
        }
    }
    topics
}
