//! FindCoordinator (key 10), versions 0–6.
//!
//! Version 1 adds the key type. Version 4 looks up several keys in one request.
//!
//! A group's coordinator is the leader of its `__consumer_offsets` partition; transactional ids use
//! `__transaction_state`. Each topic is created on the first lookup. As in Kafka, the client gets
//! an error until the topic exists. With `group.initial.rebalance.delay.ms=0` (`headwater start`)
//! the request waits for the topic instead, which is faster than a retry. Share partitions use
//! `__share_group_state`; only brokers look up their coordinators.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, PartitionIndex, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::find_coordinator_response::{
    Coordinator, FindCoordinatorResponse,
};
use headwater_share::SharePartitionKey;

use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::concurrent::join_all;
use crate::coordinator::{InternalTopic, OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC};
use crate::request::Peer;

pub const ROW: Row = Row { key: ApiKey::FindCoordinator, decides: ApiHandler::Broker(handle) };

/// How long a request waits for a coordinator whose topic is being created.
const PATIENCE: Duration = Duration::from_secs(2);

const GROUP: i8 = 0;
const TRANSACTION: i8 = 1;
const SHARE: i8 = 2;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: FindCoordinatorRequest = request.decode(body)?;
    let version = request.version;
    let broker = Arc::clone(request.broker);
    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        let key_type = message.key_type;
        let keys = if version < 4 { vec![message.key] } else { message.coordinator_keys };
        let mut coordinators = find_all(&broker, &peer, version, key_type, &keys).await;
        if version < 4 {
            let found = coordinators.remove(0);
            return FindCoordinatorResponse {
                error_code: found.error_code,
                error_message: found.error_message.or(Some(ErrorCode::None.name().to_owned())),
                node_id: found.node_id,
                host: found.host,
                port: found.port,
                ..FindCoordinatorResponse::default()
            };
        }
        for found in &mut coordinators {
            found.error_message.get_or_insert_default();
        }
        FindCoordinatorResponse { coordinators, ..FindCoordinatorResponse::default() }
    }))
}

/// Looks up the coordinator of each key. A successful result has no error message.
async fn find_all(
    broker: &Arc<Broker>,
    peer: &Peer,
    version: i16,
    key_type: i8,
    keys: &[String],
) -> Vec<Coordinator> {
    let denials: Vec<_> =
        keys.iter().map(|key| unauthorized(peer, version, key_type, key)).collect();
    let shares = &broker.shares.context.coordinators;
    let exists = match key_type {
        _ if denials.iter().all(Option::is_some) => false,
        GROUP => has_topic(broker, broker.groups.service.topic()).await,
        TRANSACTION => has_topic(broker, broker.transactions.service.topic()).await,
        SHARE if version >= 6 && keys.iter().any(|key| is_share_key(key)) => {
            has_topic(broker, shares.service.topic()).await
        }
        _ => false,
    };

    let found = keys.iter().zip(denials).map(|(key, denial)| async move {
        let unavailable =
            (ErrorCode::CoordinatorNotAvailable, ErrorCode::CoordinatorNotAvailable.message());
        let found = match (denial, key_type) {
            (Some(denial), _) => Err(denial),
            (None, GROUP) if exists => {
                broker.groups.settled(key, PATIENCE).await;
                leader(broker, &peer.listener, OFFSETS_TOPIC, broker.groups.partition_for(key))
                    .ok_or(unavailable)
            }
            (None, TRANSACTION) if exists => {
                broker.transactions.settled(key, PATIENCE).await;
                let index = broker.transactions.partition_for(key);
                leader(broker, &peer.listener, TRANSACTIONS_TOPIC, index).ok_or(unavailable)
            }
            (None, SHARE) if version >= 6 && is_share_key(key) => {
                leader(broker, &peer.listener, SHARE_STATE_TOPIC, shares.partition_for(key))
                    .ok_or(unavailable)
            }
            (None, GROUP | TRANSACTION) => Err(unavailable),
            (None, _) => Err(refusal(version, key_type)),
        };

        let ((node_id, host, port), error, error_message) = match found {
            Ok(found) => (found, ErrorCode::None, None),
            Err((error, why)) => ((-1, String::new(), -1), error, Some(why.to_owned())),
        };
        Coordinator {
            key: key.clone(),
            node_id,
            host,
            port,
            error_code: error.code(),
            error_message,
        }
    });

    join_all(found).await
}

/// The error code and message if the client is not authorized to look up a key's coordinator.
fn unauthorized(
    peer: &Peer,
    version: i16,
    key_type: i8,
    key: &str,
) -> Option<(ErrorCode, &'static str)> {
    let (operation, resource) = match key_type {
        GROUP => (AclOperation::Describe, Resource::Group(key)),
        TRANSACTION => (AclOperation::Describe, Resource::TransactionalId(key)),
        SHARE if version >= 6 => (AclOperation::ClusterAction, Resource::Cluster),
        _ => return None,
    };
    let error = resource.authorization_error();
    // From version 4 on, Kafka sets a message only for errors that fail the whole request.
    let has_words = version < 4 || key_type == SHARE;
    (!peer.allows(operation, resource))
        .then_some((error, if has_words { error.message() } else { "" }))
}

/// Whether a coordinator's internal topic exists. If not, starts to create it.
async fn has_topic(broker: &Arc<Broker>, topic: InternalTopic) -> bool {
    if broker.partitions.topic(topic.name).is_some()
        || broker.image().topics.by_name(topic.name).is_some()
    {
        return true;
    }
    if broker.config.groups().machine.initial_rebalance_delay_ms == 0 {
        return topic.ensure(&broker.partitions, &broker.quorum, &broker.runtime).await.is_ok();
    }
    let creator = Arc::clone(broker);
    broker.runtime.spawn_detached("internal topic", async move {
        // Ignore a failure to create the internal topic: `ensure` logs it, and the next
        // FindCoordinator request retries.
        let _ = topic.ensure(&creator.partitions, &creator.quorum, &creator.runtime).await;
    });
    false
}

/// The node id of a partition's leader, and its host and port on the given listener.
fn leader(
    broker: &Broker,
    listener: &str,
    topic: &str,
    index: Option<i32>,
) -> Option<(i32, String, i32)> {
    let image = broker.image();
    let topic = image.topics.by_name(topic)?;
    let partition = image.topics.partition(topic.id, PartitionIndex(index?))?;
    let leader =
        image.cluster.brokers().find(|known| known.id == partition.leader && !known.fenced)?;
    let endpoint = leader.listeners.get(listener)?;
    Some((leader.id.0, endpoint.host.clone(), i32::from(endpoint.port)))
}

/// The error code and message for an invalid key. Kafka has three key types: group, transaction
/// and, from version 6, share partition.
fn refusal(version: i16, key_type: i8) -> (ErrorCode, &'static str) {
    match key_type {
        // From FindCoordinator version 4 on, return no error message for an invalid share partition
        // key, as Kafka does.
        SHARE if version >= 4 => (ErrorCode::InvalidRequest, ""),
        _ => (ErrorCode::InvalidRequest, ErrorCode::InvalidRequest.message()),
    }
}

fn is_share_key(key: &str) -> bool {
    key.parse::<SharePartitionKey>().is_ok()
}
