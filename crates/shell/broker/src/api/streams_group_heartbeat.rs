//! StreamsGroupHeartbeat (key 88), versions 0–1: a member of a streams group joins, reconciles its
//! tasks or leaves (KIP-1071).
//!
//! Version 1 adds the acceptable recovery lag and the status MISSING_CLIENT_TAGS.
//!
//! UNSUPPORTED_VERSION while `streams.version` is 0 or `group.coordinator.rebalance.protocols`
//! omits `streams`.
//!
//! Missing internal topics are created by a CreateTopics request in the client's name, so its ACLs
//! and its mutation quota apply. Unlike Kafka, the response waits for that request, and its status
//! has the reason of a failure at once.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_controller::topic_name;
use headwater_group::Caller;
use headwater_group::streams::{
    HeartbeatResult, StatusCode, StreamsGroupHeartbeat, check_heartbeat,
};
use headwater_protocol::api::ApiKey;
use headwater_protocol::header::read_response_header;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::create_topics_response::{
    CreatableTopicResult, CreateTopicsResponse,
};
use headwater_protocol::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, Topology,
};
use headwater_protocol::{Message, Reader, Writer};
use headwater_runtime::LineLimit;

use super::{
    ApiHandler, Close, Reply, Request, RequestHeader, ResponseEncoder, Row, Server, dispatch,
};
use crate::broker::Broker;
use crate::request::{Peer, Piece};

pub const ROW: Row =
    Row { key: ApiKey::StreamsGroupHeartbeat, decides: ApiHandler::Broker(handle) };

const STREAMS_VERSION: &str = "streams.version";
const CREATE_TOPICS_VERSION: i16 = 7;
/// How long a heartbeat waits for internal topics. The next heartbeat tries again.
const CREATE_TIMEOUT_MS: u16 = 5_000;
/// The maximum number of failed internal topic creations that a heartbeat's status message lists.
const FAILURES_IN_STATUS: usize = 3;

/// Whether streams groups are enabled (`KafkaApis.isStreamsGroupProtocolEnabled`). If not, logs how
/// to enable them, because Kafka's error response has no message and clients show their own text.
pub(super) fn is_enabled(broker: &Broker) -> bool {
    static LINES: LineLimit = LineLimit::new();
    let remedy = if !broker.config.groups().serves_streams_protocol {
        "add streams to group.coordinator.rebalance.protocols"
    } else if broker.image().features.level(STREAMS_VERSION) < 1 {
        "run kafka-features --bootstrap-server HOST:PORT upgrade --feature streams.version=1"
    } else {
        return true;
    };
    if let Some(unlogged) = LINES.admit(broker.runtime.now()) {
        tracing::info!(remedy, unlogged, "a client needs streams groups, which are disabled");
    }
    false
}

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: StreamsGroupHeartbeatRequest = request.decode(body)?;
    if let Err((error, why)) = check(request, &message) {
        return Ok(request.answerer.now(&HeartbeatResult::error(error, why).response));
    }

    let caller = Caller {
        client_id: request.client_id.clone().unwrap_or_default(),
        client_host: format!("/{}", request.peer.host),
        principal: request.peer.principal.clone(),
    };
    let decided = request.broker.groups.ask(StreamsGroupHeartbeat {
        request: message,
        caller,
        version: request.version,
    });

    let broker = Arc::clone(request.broker);
    let peer = Rc::clone(request.peer);
    let client_id = request.client_id.clone();
    Ok(request.answerer.later(async move {
        let HeartbeatResult { mut response, missing_topics } =
            decided.await.unwrap_or_else(|error| HeartbeatResult::error(error, None));

        let mut statuses = response.status.iter_mut().flatten();
        if let Some(status) =
            statuses.find(|it| it.status_code == StatusCode::MissingInternalTopics as i8)
            && let Err(why) =
                create_internal_topics(&broker, &peer, client_id, missing_topics).await
        {
            status.status_detail = format!("{}; {why}.", status.status_detail);
        }
        response
    }))
}

fn check(
    request: &Request<'_>,
    message: &StreamsGroupHeartbeatRequest,
) -> Result<(), (ErrorCode, Option<String>)> {
    if !is_enabled(request.broker) {
        return Err((ErrorCode::UnsupportedVersion, None));
    }
    if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        return Err((ErrorCode::GroupAuthorizationFailed, None));
    }
    let topics = message.topology.as_ref().map(topics_of).unwrap_or_default();
    let named = |select: fn(&str) -> bool| {
        let names: Vec<&str> = topics.iter().copied().filter(|topic| select(topic)).collect();
        (!names.is_empty()).then(|| names.join(","))
    };
    let internal = named(topic_name::is_internal).map(|names| {
        format!("Use of Kafka internal topics {names} in a Kafka Streams topology is prohibited.")
    });
    let invalid = named(|topic| topic_name::validate(topic).is_err())
        .map(|names| format!("Topic names {names} are not valid topic names."));
    if let Some(why) = internal.or(invalid) {
        return Err((ErrorCode::StreamsInvalidTopology, Some(why)));
    }
    if !request.peer.denied_topics(AclOperation::Describe, topics).is_empty() {
        return Err((ErrorCode::TopicAuthorizationFailed, None));
    }
    check_heartbeat(message).map_err(|(error, why)| (error, Some(why)))
}

/// All topics of a topology, each once, in the order of the request.
fn topics_of(topology: &Topology) -> Vec<&str> {
    let all = topology.subtopologies.iter().flat_map(|it| {
        let internal = it.repartition_source_topics.iter().chain(&it.state_changelog_topics);
        it.source_topics
            .iter()
            .chain(&it.repartition_sink_topics)
            .chain(internal.map(|topic| &topic.name))
    });
    let mut seen = BTreeSet::new();
    all.map(String::as_str).filter(|topic| seen.insert(*topic)).collect()
}

/// Why a streams group's internal topics were not created.
#[derive(Debug, thiserror::Error)]
enum CreationError {
    #[error("Unauthorized to CREATE on topics {}", .0.join(", "))]
    Unauthorized(Vec<String>),
    #[error("Creation failed: the controller did not respond")]
    NoResponse,
    #[error("Creation failed: {}", list_failures(.0))]
    Rejected(Vec<CreatableTopicResult>),
}

fn list_failures(failed: &[CreatableTopicResult]) -> String {
    let describe = |topic: &CreatableTopicResult| {
        let code = ErrorCode::from_code(topic.error_code);
        format!("{} ({})", topic.name, topic.error_message.as_deref().unwrap_or(code.name()))
    };
    let named = Vec::from_iter(failed.iter().take(FAILURES_IN_STATUS).map(describe)).join(", ");
    match failed.len().saturating_sub(FAILURES_IN_STATUS) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

/// Creates a streams group's internal topics, or none unless the client may create all. An error is
/// reported in the heartbeat's status.
async fn create_internal_topics(
    broker: &Arc<Broker>,
    peer: &Rc<Peer>,
    client_id: Option<String>,
    topics: Vec<CreatableTopic>,
) -> Result<(), CreationError> {
    let denied = peer.uncreatable_topics(topics.iter().map(|topic| topic.name.as_str()));
    if !denied.is_empty() {
        return Err(CreationError::Unauthorized(Vec::from_iter(denied)));
    }
    let request =
        CreateTopicsRequest { topics, timeout_ms: CREATE_TIMEOUT_MS.into(), validate_only: false };
    let sent = send_as_client(broker, peer, client_id, &request);
    let Ok(Some(response)) =
        broker.runtime.timeout(Duration::from_millis(CREATE_TIMEOUT_MS.into()), sent).await
    else {
        return Err(CreationError::NoResponse);
    };
    let mut failed = response.topics;
    // TOPIC_ALREADY_EXISTS means that another member created the topic first.
    failed.retain(|topic| {
        !matches!(
            ErrorCode::from_code(topic.error_code),
            ErrorCode::None | ErrorCode::TopicAlreadyExists
        )
    });
    if failed.is_empty() { Ok(()) } else { Err(CreationError::Rejected(failed)) }
}

/// Handles `request` as if the client had sent it, which forwards it to the controller with the
/// client's principal.
async fn send_as_client(
    broker: &Arc<Broker>,
    peer: &Rc<Peer>,
    client_id: Option<String>,
    request: &CreateTopicsRequest,
) -> Option<CreateTopicsResponse> {
    let key = ApiKey::CreateTopics;
    let version = CREATE_TOPICS_VERSION;
    let mut body = Writer::new();
    request.encode_message(&mut body, version).ok()?;
    let header = RequestHeader {
        answerer: ResponseEncoder { key, version, correlation_id: 0 },
        client_id,
        reservation: None,
    };
    let response =
        match dispatch(&Server::Broker(Arc::clone(broker)), peer, header, &mut body.into_bytes())
            .ok()?
        {
            Reply::Now(response) => response,
            Reply::Later(response) => response.await,
            Reply::Silent => return None,
        };
    let [Piece::Bytes(frame)] = response.pieces.as_slice() else { return None };
    let mut reader = Reader::new(frame.get(size_of::<i32>()..)?);
    read_response_header(&mut reader, key, version).ok()?;
    CreateTopicsResponse::decode_message(&mut reader, version).ok()
}
