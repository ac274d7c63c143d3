//! Where clients of a cluster send their requests.
//!
//! All clients share one metadata cache. The newer leader epoch wins (KIP-320), so clients may use
//! a stale leader but never return to one. The coordinator of a key is the leader of its partition
//! of an internal topic.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;

use headwater_base::Uuid;
use headwater_protocol::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use headwater_protocol::messages::add_partitions_to_txn_request::AddPartitionsToTxnRequest;
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::delete_records_request::DeleteRecordsRequest;
use headwater_protocol::messages::end_txn_request::EndTxnRequest;
use headwater_protocol::messages::fetch_request::FetchRequest;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::join_group_request::JoinGroupRequest;
use headwater_protocol::messages::leave_group_request::LeaveGroupRequest;
use headwater_protocol::messages::list_offsets_request::ListOffsetsRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_protocol::messages::offset_commit_request::OffsetCommitRequest;
use headwater_protocol::messages::offset_fetch_request::OffsetFetchRequest;
use headwater_protocol::messages::produce_request::ProduceRequest;
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_protocol::messages::txn_offset_commit_request::TxnOffsetCommitRequest;

use crate::history::PartitionId;

/// The broker that a request must be sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination<'a> {
    /// The request needs no particular leader or coordinator, so any broker can handle it.
    Any,
    /// Send to a partition's leader. The fields are the topic name, the topic id (zero if the
    /// request has none) and the partition index.
    Partition(&'a str, Uuid, i32),
    /// The coordinator of a group.
    Group(&'a str),
    /// The coordinator of a transactional id.
    Transaction(&'a str),
}

impl<'a> Destination<'a> {
    /// A request's destination. If it names several partitions or groups, the first one decides.
    #[must_use]
    pub fn of(request: &'a dyn Any) -> Self {
        let group = || group(request).map(|id| Self::Group(id));
        let transaction = || transactional_id(request).map(|id| Self::Transaction(id));
        Self::partition(request).or_else(group).or_else(transaction).unwrap_or(Self::Any)
    }

    fn partition(request: &'a dyn Any) -> Option<Self> {
        if let Some(ProduceRequest { topic_data, .. }) = request.downcast_ref() {
            let topic = topic_data.first()?;
            Some(Self::Partition(&topic.name, topic.topic_id, topic.partition_data.first()?.index))
        } else if let Some(FetchRequest { topics, .. }) = request.downcast_ref() {
            let topic = topics.first()?;
            Some(Self::Partition(&topic.topic, topic.topic_id, topic.partitions.first()?.partition))
        } else if let Some(ListOffsetsRequest { topics, .. }) = request.downcast_ref() {
            let topic = topics.first()?;
            Some(Self::Partition(
                &topic.name,
                Uuid::ZERO,
                topic.partitions.first()?.partition_index,
            ))
        } else {
            let topic = request.downcast_ref::<DeleteRecordsRequest>()?.topics.first()?;
            Some(Self::Partition(
                &topic.name,
                Uuid::ZERO,
                topic.partitions.first()?.partition_index,
            ))
        }
    }
}

fn group(request: &dyn Any) -> Option<&String> {
    request
        .downcast_ref()
        .and_then(|it: &OffsetFetchRequest| Some(&it.groups.first()?.group_id))
        .or_else(|| request.downcast_ref().map(|it: &OffsetCommitRequest| &it.group_id))
        .or_else(|| request.downcast_ref().map(|it: &TxnOffsetCommitRequest| &it.group_id))
        .or_else(|| request.downcast_ref().map(|it: &JoinGroupRequest| &it.group_id))
        .or_else(|| request.downcast_ref().map(|it: &SyncGroupRequest| &it.group_id))
        .or_else(|| request.downcast_ref().map(|it: &HeartbeatRequest| &it.group_id))
        .or_else(|| request.downcast_ref().map(|it: &LeaveGroupRequest| &it.group_id))
        .or_else(|| request.downcast_ref().map(|it: &ConsumerGroupHeartbeatRequest| &it.group_id))
}

fn transactional_id(request: &dyn Any) -> Option<&String> {
    request
        .downcast_ref()
        .and_then(|it: &InitProducerIdRequest| it.transactional_id.as_ref())
        .or_else(|| {
            request
                .downcast_ref()
                .map(|it: &AddPartitionsToTxnRequest| &it.v3_and_below_transactional_id)
        })
        .or_else(|| request.downcast_ref().map(|it: &AddOffsetsToTxnRequest| &it.transactional_id))
        .or_else(|| request.downcast_ref().map(|it: &EndTxnRequest| &it.transactional_id))
}

/// A partition's leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leader {
    /// The leader's address.
    pub address: SocketAddr,
    /// The leader epoch.
    pub epoch: i32,
}

pub struct Routes {
    brokers: BTreeMap<i32, SocketAddr>,
    told: RefCell<MetadataCache>,
}

#[derive(Default)]
struct MetadataCache {
    /// Brokers that are not fenced.
    at_work: Vec<SocketAddr>,
    /// Id and number of partitions, by name.
    topics: BTreeMap<String, (Uuid, u32)>,
    leaders: BTreeMap<PartitionId, Leader>,
}

impl Routes {
    /// Creates a routing table that has only the brokers' addresses.
    #[must_use]
    pub fn new(brokers: BTreeMap<i32, SocketAddr>) -> Self {
        let told = MetadataCache {
            at_work: brokers.values().copied().collect(),
            ..MetadataCache::default()
        };
        Self { brokers, told: RefCell::new(told) }
    }

    /// Updates the routes from a Metadata response.
    pub fn learn(&self, answer: &MetadataResponse) {
        let mut told = self.told.borrow_mut();
        if !answer.brokers.is_empty() {
            told.at_work =
                answer.brokers.iter().map(|broker| self.brokers[&broker.node_id]).collect();
        }
        for topic in &answer.topics {
            told.topics.insert(
                topic.name.clone().unwrap_or_default(),
                (topic.topic_id, topic.partitions.len() as u32),
            );
            for partition in &topic.partitions {
                let Some(address) = self.brokers.get(&partition.leader_id) else { continue };
                let leader = Leader { address: *address, epoch: partition.leader_epoch };
                let known = told
                    .leaders
                    .entry(PartitionId {
                        topic: topic.topic_id,
                        partition: partition.partition_index,
                    })
                    .or_insert(leader);
                if known.epoch < leader.epoch {
                    *known = leader;
                }
            }
        }
    }

    /// Returns the address of one of the available brokers, selected by the random `number`.
    pub(crate) fn any(&self, number: u64) -> SocketAddr {
        let at_work = &self.told.borrow().at_work;
        at_work[number as usize % at_work.len()]
    }

    pub(crate) fn leader(&self, place: PartitionId) -> Option<Leader> {
        self.told.borrow().leaders.get(&place).copied()
    }

    /// The partition whose leader must receive a request for `destination`, and that leader.
    pub(crate) fn find(&self, destination: Destination<'_>) -> Option<(PartitionId, Leader)> {
        let topics = &self.told.borrow().topics;
        let of_key = |topic: &str, key: &str| {
            let (topic, partitions) = *topics.get(topic)?;
            let hash = headwater_java::string_hash(key);
            Some(PartitionId {
                topic,
                partition: hash.unsigned_abs().checked_rem(partitions)? as i32,
            })
        };
        let place = match destination {
            Destination::Any => return None,
            Destination::Partition(name, Uuid::ZERO, partition) => {
                PartitionId { topic: topics.get(name)?.0, partition }
            }
            Destination::Partition(_, topic, partition) => PartitionId { topic, partition },
            Destination::Group(id) => of_key("__consumer_offsets", id)?,
            Destination::Transaction(id) => of_key("__transaction_state", id)?,
        };
        Some((place, self.leader(place)?))
    }
}
