//! Metadata (key 3), versions 0–13: brokers, topics and partition leaders.
//!
//! In version 0 an empty topic list means all topics (later, null does), and unreachable replicas
//! are omitted with REPLICA_NOT_AVAILABLE. Later versions add: opting out of auto-creation (v4),
//! offline replicas (v5), LISTENER_NOT_FOUND instead of LEADER_NOT_AVAILABLE (v6), leader epochs
//! (v7), authorized operations (v8), topic ids (v10), lookup by topic id (v12) and a top-level
//! error code (v13).
//!
//! Difference from Kafka: the response waits until an auto-created topic exists. Kafka returns
//! UNKNOWN_TOPIC_OR_PARTITION immediately and lets the client retry.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, NodeId, Resource, Uuid};
use headwater_controller::topic_name;
use headwater_metadata::{Image, Partition, TopicImage};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use headwater_runtime::sync::yield_now;

use super::answer::collect_in_steps;
use super::authorization::UNASKED;
use super::topic_names::is_listed_as_internal;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::request::Peer;

pub const ROW: Row = Row { key: ApiKey::Metadata, decides: ApiHandler::Broker(handle) };

/// The most topics that one request may auto-create.
const MAX_AUTO_CREATED: usize = 1_000;
/// The number of topics that are described before other connections get a turn.
const TOPICS_PER_STEP: usize = 500;
/// The first version in which topics can be asked for by id.
const TOPIC_IDS_FROM: i16 = 12;
/// The first version that supports LISTENER_NOT_FOUND.
const LISTENER_NOT_FOUND_FROM: i16 = 6;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: MetadataRequest = request.decode(body)?;
    let image = request.broker.image();
    let missing = missing_topics(request, &message, &image);
    let peer = Rc::clone(request.peer);
    let version = request.version;
    let broker = Arc::clone(request.broker);
    if missing.is_empty() {
        let response = async move { answer(&broker, &image, &peer, version, &message).await };
        return Ok(request.answerer.when_ready(response));
    }

    Ok(request.answerer.later(async move {
        broker.auto_create(missing.clone()).await;
        let image = broker.image();
        super::audit::record_auto_creation(&broker, &peer, &missing);
        answer(&broker, &image, &peer, version, &message).await
    }))
}

/// Whether this request auto-creates missing topics.
fn creates_topics(broker: &Broker, version: i16, message: &MetadataRequest) -> bool {
    broker.limits.auto_create_topics && (version < 4 || message.allow_auto_topic_creation)
}

/// Whether the client is authorized to auto-create a topic.
fn may_create(peer: &Peer, name: &str) -> bool {
    peer.uncreatable_topics([name]).is_empty()
}

fn may_describe(peer: &Peer, name: &str) -> bool {
    peer.allows(AclOperation::Describe, Resource::Topic(name))
}

/// The requested topics to auto-create: missing, validly named, not internal, and authorized for
/// the client.
fn missing_topics(request: &Request<'_>, message: &MetadataRequest, image: &Image) -> Vec<String> {
    if !creates_topics(request.broker, request.version, message) {
        return Vec::new();
    }
    let RequestedTopics::Names(names) = RequestedTopics::of(message, request.version) else {
        return Vec::new();
    };
    let missing: BTreeSet<&str> = names
        .into_iter()
        .filter(|name| image.topics.by_name(name).is_none() && topic_name::validate(name).is_ok())
        .filter(|name| may_describe(request.peer, name) && may_create(request.peer, name))
        .take(MAX_AUTO_CREATED)
        .collect();
    missing.into_iter().filter(|name| !is_listed_as_internal(name)).map(str::to_owned).collect()
}

async fn answer(
    broker: &Broker,
    image: &Image,
    peer: &Peer,
    version: i16,
    message: &MetadataRequest,
) -> MetadataResponse {
    let listener = &*peer.listener;
    let topic_operations = |name: &str| match message.include_topic_authorized_operations {
        true => peer.authorized_operations(Resource::Topic(name)),
        false => UNASKED,
    };
    let found = |topic: &Arc<TopicImage>| {
        topic_answer(topic, image, listener, version, topic_operations(&topic.name))
    };
    let creates = creates_topics(broker, version, message);
    // The services ask for a user's rights on names that are no topics, such as subjects. Nothing
    // is withheld then, so that is not recorded as a denial.
    let may_know = |name: &str, exists: bool| {
        if message.include_topic_authorized_operations && !creates && !exists {
            peer.allows_silently(AclOperation::Describe, Resource::Topic(name))
        } else {
            may_describe(peer, name)
        }
    };

    // Decoding and sorting the names of a large request each take a long step.
    if message.topics.as_ref().is_some_and(|topics| topics.len() > TOPICS_PER_STEP) {
        yield_now().await;
    }

    let topics: Box<dyn Iterator<Item = _>> = match RequestedTopics::of(message, version) {
        RequestedTopics::All => {
            let may_see = |topic: &&Arc<TopicImage>| {
                peer.allows_silently(AclOperation::Describe, Resource::Topic(&topic.name))
            };
            Box::new(image.topics.iter().filter(may_see).map(found))
        }
        RequestedTopics::Names(names) => {
            Box::new(names.into_iter().map(|name| match image.topics.by_name(name) {
                // Check authorization first, so that the response does not reveal whether an
                // unauthorized topic exists.
                topic if !may_know(name, topic.is_some()) => unauthorized(Some(name), Uuid::ZERO),
                Some(topic) => found(topic),
                None if creates && !may_create(peer, name) => MetadataResponseTopic {
                    is_internal: is_listed_as_internal(name),
                    ..unauthorized(Some(name), Uuid::ZERO)
                },
                // Kafka returns the authorized operations even for a missing topic.
                None => MetadataResponseTopic {
                    topic_authorized_operations: topic_operations(name),
                    ..missing_name(name)
                },
            }))
        }
        RequestedTopics::Ids(ids) => {
            Box::new(ids.into_iter().map(|id| match image.topics.by_id(id) {
                Some(topic) if !may_describe(peer, &topic.name) => unauthorized(None, id),
                Some(topic) => found(topic),
                None => missing_id(id),
            }))
        }
        RequestedTopics::Invalid => return invalid(message),
    };
    let topics = collect_in_steps(topics, TOPICS_PER_STEP).await;

    MetadataResponse {
        brokers: brokers(image, listener),
        cluster_id: Some(broker.cluster_id.clone()),
        controller_id: broker.node_id.0,
        topics,
        cluster_authorized_operations: match message.include_cluster_authorized_operations {
            true => peer.cluster_operations(),
            false => UNASKED,
        },
        ..MetadataResponse::default()
    }
}

/// Which topics a request is about.
enum RequestedTopics<'a> {
    All,
    Names(BTreeSet<&'a str>),
    Ids(BTreeSet<Uuid>),
    /// The Metadata request has topic ids or a null topic name, but the response of its version
    /// cannot encode them.
    Invalid,
}

impl<'a> RequestedTopics<'a> {
    /// Determines the requested topics. If any topic has an id, all are looked up by id and names
    /// are ignored: the Java client sends an empty name with each id.
    fn of(message: &'a MetadataRequest, version: i16) -> Self {
        let Some(topics) = &message.topics else { return RequestedTopics::All };
        if version == 0 && topics.is_empty() {
            return RequestedTopics::All;
        }
        let ids: BTreeSet<Uuid> =
            topics.iter().map(|topic| topic.topic_id).filter(|id| *id != Uuid::ZERO).collect();
        if version < TOPIC_IDS_FROM
            && (!ids.is_empty() || topics.iter().any(|topic| topic.name.is_none()))
        {
            return RequestedTopics::Invalid;
        }
        if ids.is_empty() {
            RequestedTopics::Names(
                topics.iter().filter_map(|topic| topic.name.as_deref()).collect(),
            )
        } else {
            RequestedTopics::Ids(ids)
        }
    }
}

/// Builds a response with INVALID_REQUEST for every requested topic.
fn invalid(message: &MetadataRequest) -> MetadataResponse {
    let named = message.topics.iter().flatten();
    let refused = named.map(|topic| MetadataResponseTopic {
        error_code: ErrorCode::InvalidRequest.code(),
        name: Some(topic.name.clone().unwrap_or_default()),
        topic_id: topic.topic_id,
        ..MetadataResponseTopic::default()
    });
    MetadataResponse {
        topics: refused.collect(),
        error_code: ErrorCode::InvalidRequest.code(),
        ..MetadataResponse::default()
    }
}

/// The entry for an unauthorized topic, with only the name or id that the client sent.
fn unauthorized(name: Option<&str>, topic_id: Uuid) -> MetadataResponseTopic {
    MetadataResponseTopic {
        error_code: ErrorCode::TopicAuthorizationFailed.code(),
        name: name.map(str::to_owned),
        topic_id,
        ..MetadataResponseTopic::default()
    }
}

fn missing_name(name: &str) -> MetadataResponseTopic {
    let error = match topic_name::validate(name) {
        Ok(()) => ErrorCode::UnknownTopicOrPartition,
        Err(_) => ErrorCode::InvalidTopicException,
    };
    MetadataResponseTopic {
        error_code: error.code(),
        name: Some(name.to_owned()),
        is_internal: is_listed_as_internal(name),
        ..MetadataResponseTopic::default()
    }
}

fn missing_id(topic_id: Uuid) -> MetadataResponseTopic {
    MetadataResponseTopic {
        error_code: ErrorCode::UnknownTopicId.code(),
        name: None,
        topic_id,
        ..MetadataResponseTopic::default()
    }
}

/// The unfenced brokers. While a whole cluster stops, all are fenced and all are listed: librdkafka
/// forgets every address after an empty list, and may not reconnect.
fn brokers(image: &Image, listener: &str) -> Vec<MetadataResponseBroker> {
    let are_all_fenced = image.cluster.brokers().all(|broker| broker.fenced);
    let active = image.cluster.brokers().filter(|broker| are_all_fenced || !broker.fenced);
    let endpoints = active.filter_map(|broker| Some((broker, broker.listeners.get(listener)?)));
    endpoints
        .map(|(broker, endpoint)| MetadataResponseBroker {
            node_id: broker.id.0,
            host: endpoint.host.clone(),
            port: i32::from(endpoint.port),
            rack: broker.rack.clone(),
        })
        .collect()
}

fn topic_answer(
    topic: &Arc<TopicImage>,
    image: &Image,
    listener: &str,
    version: i16,
    topic_authorized_operations: i32,
) -> MetadataResponseTopic {
    MetadataResponseTopic {
        error_code: 0,
        name: Some(topic.name.to_string()),
        topic_id: topic.id,
        is_internal: is_listed_as_internal(&topic.name),
        partitions: topic
            .partitions()
            .map(|(index, partition)| {
                partition_answer(index.0, partition, image, listener, version)
            })
            .collect(),
        topic_authorized_operations,
    }
}

fn partition_answer(
    partition_index: i32,
    partition: &Partition,
    image: &Image,
    listener: &str,
    version: i16,
) -> MetadataResponsePartition {
    let listed = |nodes: &[NodeId]| {
        let listed = nodes.iter().filter(|id| version > 0 || is_reachable(**id, image, listener));
        listed.map(|id| id.0).collect::<Vec<_>>()
    };
    let (replica_nodes, isr_nodes) = (listed(&partition.replicas), listed(&partition.isr));
    let all_listed =
        replica_nodes.len() == partition.replicas.len() && isr_nodes.len() == partition.isr.len();

    let (error, leader) = match leader_error(partition, image, listener) {
        ErrorCode::None if all_listed => (ErrorCode::None, partition.leader),
        ErrorCode::None => (ErrorCode::ReplicaNotAvailable, partition.leader),
        ErrorCode::ListenerNotFound if version < LISTENER_NOT_FOUND_FROM => {
            (ErrorCode::LeaderNotAvailable, NodeId::NONE)
        }
        error => (error, NodeId::NONE),
    };

    MetadataResponsePartition {
        error_code: error.code(),
        partition_index,
        leader_id: leader.0,
        leader_epoch: partition.leader_epoch.0,
        replica_nodes,
        isr_nodes,
        offline_replicas: offline(partition, image, listener),
    }
}

fn is_reachable(id: NodeId, image: &Image, listener: &str) -> bool {
    image
        .cluster
        .broker(id)
        .is_some_and(|broker| !broker.fenced && broker.listeners.contains_key(listener))
}

/// Returns the partition's error code for a Metadata response: LEADER_NOT_AVAILABLE if it has no
/// unfenced leader, LISTENER_NOT_FOUND if the leader lacks the client's listener, and otherwise
/// NONE.
pub(super) fn leader_error(partition: &Partition, image: &Image, listener: &str) -> ErrorCode {
    let leader = image.cluster.broker(partition.leader).filter(|broker| !broker.fenced);
    match leader {
        None => ErrorCode::LeaderNotAvailable,
        Some(broker) if !broker.listeners.contains_key(listener) => ErrorCode::ListenerNotFound,
        Some(_) => ErrorCode::None,
    }
}

/// Replicas that a client of this listener cannot reach.
pub(super) fn offline(partition: &Partition, image: &Image, listener: &str) -> Vec<i32> {
    let online = |id: &NodeId| {
        image.cluster.broker(*id).is_some_and(|broker| {
            let in_online_directory = partition
                .directory(*id)
                .is_none_or(|directory| broker.has_online_directory(directory));
            !broker.fenced && broker.listeners.contains_key(listener) && in_online_directory
        })
    };
    partition.replicas.iter().filter(|id| !online(id)).map(|id| id.0).collect()
}

/// Converts node ids to the plain integers used in responses.
pub(super) fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|id| id.0).collect()
}

#[cfg(test)]
mod tests {
    use headwater_metadata::{Delta, Provenance};
    use headwater_protocol::metadata::MetadataRecord;
    use headwater_protocol::metadata::partition_record::PartitionRecord;
    use headwater_protocol::metadata::register_broker_record::{
        BrokerEndpoint, RegisterBrokerRecord,
    };
    use headwater_protocol::metadata::topic_record::TopicRecord;

    use super::*;

    /// Builds a metadata image with a topic whose partition 0 is only on broker 1, and whose
    /// partition 1 is also on the unregistered broker 2.
    fn image() -> Image {
        let end_point = BrokerEndpoint { name: "OPEN".to_owned(), ..BrokerEndpoint::default() };
        let partition = |partition_id, replicas: &[i32]| PartitionRecord {
            partition_id,
            topic_id: Uuid(7),
            replicas: replicas.to_vec(),
            isr: replicas.to_vec(),
            directories: vec![Uuid(9); replicas.len()],
            leader: 1,
            ..PartitionRecord::default()
        };
        let records: [MetadataRecord; 4] = [
            RegisterBrokerRecord {
                broker_id: 1,
                end_points: vec![end_point],
                fenced: false,
                ..RegisterBrokerRecord::default()
            }
            .into(),
            TopicRecord { name: "t".to_owned(), topic_id: Uuid(7) }.into(),
            partition(0, &[1]).into(),
            partition(1, &[1, 2]).into(),
        ];
        let mut delta = Delta::new(&Image::default());
        records.iter().for_each(|record| delta.replay(record).expect("a record that fits"));
        delta.apply(Provenance::default()).0
    }

    #[test]
    fn a_fenced_broker_is_listed_only_if_all_are_fenced() {
        for (before, expected) in [(image(), 1), (Image::default(), 2)] {
            let end_points =
                vec![BrokerEndpoint { name: "OPEN".to_owned(), ..BrokerEndpoint::default() }];
            let fenced = RegisterBrokerRecord {
                broker_id: 2,
                end_points,
                fenced: true,
                ..RegisterBrokerRecord::default()
            };
            let mut delta = Delta::new(&before);
            delta.replay(&fenced.into()).expect("a record that fits");
            let listed = brokers(&delta.apply(Provenance::default()).0, "OPEN");
            assert_eq!(listed.iter().map(|it| it.node_id).collect::<Vec<_>>(), [expected]);
        }
    }

    /// Returns each partition's error code, leader and replicas from the test topic's Metadata
    /// response for this listener and version.
    fn seen(listener: &str, version: i16) -> Vec<(ErrorCode, i32, Vec<i32>)> {
        let image = image();
        let topic = image.topics.by_name("t").expect("the topic");
        let partitions = topic_answer(topic, &image, listener, version, UNASKED).partitions;
        let seen = |it: MetadataResponsePartition| {
            (ErrorCode::from_code(it.error_code), it.leader_id, it.replica_nodes)
        };
        partitions.into_iter().map(seen).collect()
    }

    #[test]
    fn errors_for_unreachable_replicas_depend_on_the_version() {
        use ErrorCode::{LeaderNotAvailable, ListenerNotFound, None, ReplicaNotAvailable};
        assert_eq!(seen("OPEN", 0), [(None, 1, vec![1]), (ReplicaNotAvailable, 1, vec![1])]);
        assert_eq!(seen("OPEN", 1), [(None, 1, vec![1]), (None, 1, vec![1, 2])]);
        assert_eq!(
            seen("OTHER", 0),
            [(LeaderNotAvailable, -1, vec![]), (LeaderNotAvailable, -1, vec![])]
        );
        for version in 1..=13 {
            let error = if version < 6 { LeaderNotAvailable } else { ListenerNotFound };
            assert_eq!(
                seen("OTHER", version),
                [(error, -1, vec![1]), (error, -1, vec![1, 2])],
                "v{version}"
            );
        }
    }
}
