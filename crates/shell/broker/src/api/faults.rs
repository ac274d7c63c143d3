//! Fault injection (`headwater.faults`): error responses like those of Kafka's `getErrorResponse`,
//! delayed responses and dropped responses.

use std::rc::Rc;
use std::time::Duration;

use headwater_metadata::Image;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use headwater_protocol::messages::end_txn_response::EndTxnResponse;
use headwater_protocol::messages::fetch_request::FetchRequest;
use headwater_protocol::messages::fetch_response::{
    FetchResponse, FetchableTopicResponse, PartitionData,
};
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::find_coordinator_response::{
    Coordinator, FindCoordinatorResponse,
};
use headwater_protocol::messages::heartbeat_response::HeartbeatResponse;
use headwater_protocol::messages::init_producer_id_response::InitProducerIdResponse;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_response::LeaveGroupResponse;
use headwater_protocol::messages::offset_commit_request::OffsetCommitRequest;
use headwater_protocol::messages::offset_commit_response::{
    OffsetCommitResponse, OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use headwater_protocol::messages::produce_request::ProduceRequest;
use headwater_protocol::messages::produce_response::{
    PartitionProduceResponse, ProduceResponse, TopicProduceResponse,
};
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;
use headwater_protocol::view::ProduceRequestView;
use headwater_protocol::{DecodeError, Message, Reader};

use super::{Close, Reply, RequestHeader, ResponseEncoder, Scope, Server};
use crate::faults::FaultAction;
use crate::request::Peer;

/// The client id of Headwater's schema registry. A test's serializer registers its schema before
/// the first record, and that write would use up the faults that are meant for the record.
const REGISTRY_CLIENT_ID: &str = "headwater-registry";

/// Dispatches a request like [`super::dispatch`], unless a fault is injected. Controller listeners
/// and the schema registry are exempt.
///
/// # Errors
/// Why the connection must be closed.
pub fn dispatch(
    server: &Server,
    peer: &Rc<Peer>,
    header: RequestHeader,
    body: &mut [u8],
) -> Result<Reply, Close> {
    let shared = server.shared();
    let is_registry = || header.client_id.as_deref() == Some(REGISTRY_CLIENT_ID);
    if shared.limits.faults.is_empty() || peer.scope != Scope::Broker || is_registry() {
        return super::dispatch(server, peer, header, body);
    }
    let answerer = header.answerer;
    let has_topic = |topic: &str| writes_to(&answerer, body, topic, &shared.image());
    let what = shared.limits.faults.strike(answerer.key, has_topic, || shared.runtime.random_u64());
    if let Some(FaultAction::Refused(error)) = what
        && let Some(refuse) = refusal(answerer.key)
        && answerer.key.has_version(answerer.version)
    {
        let reply = note_refused_batches(peer, &answerer, body)
            .and_then(|()| refuse(&answerer, error.code(), body));
        return reply.map_err(|error| Close(error.to_string()));
    }
    let reply = super::dispatch(server, peer, header, body)?;
    match what {
        Some(FaultAction::Late(by)) => Ok(late(reply, by)),
        Some(FaultAction::Dropped) => {
            Err(Close("dropped, as headwater.faults asks for".to_owned()))
        }
        _ => Ok(reply),
    }
}

/// Notes the batches of a request with an injected error, so that no later batch overtakes them.
fn note_refused_batches(
    peer: &Peer,
    answerer: &ResponseEncoder,
    body: &[u8],
) -> Result<(), DecodeError> {
    if answerer.key == ApiKey::Produce {
        for topic in &ProduceRequestView::parse(body, answerer.version)?.topics {
            for partition in &topic.partitions {
                peer.pipelined_batches.receive(
                    &peer.library,
                    answerer.version,
                    body,
                    topic,
                    partition,
                );
            }
        }
    }
    Ok(())
}

/// Whether a Produce request has records for a topic, which it identifies by name or by id.
fn writes_to(answerer: &ResponseEncoder, body: &[u8], name: &str, image: &Image) -> bool {
    let id = image.topics.by_name(name).map(|topic| topic.id);
    read::<ProduceRequest>(answerer, body).is_ok_and(|request| {
        request.topic_data.iter().any(|topic| topic.name == name || Some(topic.topic_id) == id)
    })
}

fn late(reply: Reply, by: Duration) -> Reply {
    match reply {
        Reply::Now(mut response) => {
            response.delay += by;
            Reply::Now(response)
        }
        Reply::Later(answer) => Reply::Later(Box::pin(async move {
            let mut response = answer.await;
            response.delay += by;
            response
        })),
        Reply::Silent => Reply::Silent,
    }
}

/// Builds the error response to a request, decoding the body if necessary.
type ErrorResponder = fn(&ResponseEncoder, i16, &[u8]) -> Result<Reply, DecodeError>;

/// Makes the error response builder for an API whose response has a single error code.
macro_rules! plain {
    ($response:ident) => {
        |answerer, error_code, _| Ok(answerer.now(&$response { error_code, ..$response::default() }))
    };
}

/// The error response builder for an API, if it has one.
fn refusal(key: ApiKey) -> Option<ErrorResponder> {
    Some(match key {
        ApiKey::Produce => produce,
        ApiKey::Fetch => fetch,
        ApiKey::FindCoordinator => find_coordinator,
        ApiKey::OffsetCommit => offset_commit,
        ApiKey::InitProducerId => init_producer_id,
        ApiKey::JoinGroup => plain!(JoinGroupResponse),
        ApiKey::SyncGroup => plain!(SyncGroupResponse),
        ApiKey::Heartbeat => plain!(HeartbeatResponse),
        ApiKey::LeaveGroup => plain!(LeaveGroupResponse),
        ApiKey::ConsumerGroupHeartbeat => plain!(ConsumerGroupHeartbeatResponse),
        ApiKey::EndTxn => plain!(EndTxnResponse),
        _ => return None,
    })
}

fn read<M: Message>(answerer: &ResponseEncoder, body: &[u8]) -> Result<M, DecodeError> {
    M::decode_message(&mut Reader::new(body), answerer.version)
}

fn produce(answerer: &ResponseEncoder, error_code: i16, body: &[u8]) -> Result<Reply, DecodeError> {
    let request: ProduceRequest = read(answerer, body)?;
    if request.acks == 0 {
        return Ok(Reply::Silent);
    }
    let partition = |index| PartitionProduceResponse {
        index,
        error_code,
        base_offset: -1,
        ..PartitionProduceResponse::default()
    };
    let topics = request.topic_data.into_iter().map(|topic| TopicProduceResponse {
        name: topic.name,
        topic_id: topic.topic_id,
        partition_responses: topic.partition_data.iter().map(|it| partition(it.index)).collect(),
    });
    Ok(answerer.now(&ProduceResponse { responses: topics.collect(), ..ProduceResponse::default() }))
}

/// Builds a Fetch response with an injected error. From version 7 the error is top-level, and the
/// client starts a new fetch session.
fn fetch(answerer: &ResponseEncoder, error_code: i16, body: &[u8]) -> Result<Reply, DecodeError> {
    const FIRST_WITH_SESSIONS: i16 = 7;
    if answerer.version >= FIRST_WITH_SESSIONS {
        return Ok(answerer.now(&FetchResponse { error_code, ..FetchResponse::default() }));
    }
    let request: FetchRequest = read(answerer, body)?;
    let partition = |partition_index| PartitionData {
        partition_index,
        error_code,
        high_watermark: -1,
        ..PartitionData::default()
    };
    let topics = request.topics.into_iter().map(|topic| FetchableTopicResponse {
        topic: topic.topic,
        topic_id: topic.topic_id,
        partitions: topic.partitions.iter().map(|it| partition(it.partition)).collect(),
    });
    Ok(answerer.now(&FetchResponse { responses: topics.collect(), ..FetchResponse::default() }))
}

/// Builds a FindCoordinator response with an injected error, which from version 4 is set on each
/// requested key.
fn find_coordinator(
    answerer: &ResponseEncoder,
    error_code: i16,
    body: &[u8],
) -> Result<Reply, DecodeError> {
    const FIRST_WITH_KEYS: i16 = 4;
    let (node_id, port) = (-1, -1);
    if answerer.version < FIRST_WITH_KEYS {
        let response = FindCoordinatorResponse {
            error_code,
            node_id,
            port,
            ..FindCoordinatorResponse::default()
        };
        return Ok(answerer.now(&response));
    }
    let request: FindCoordinatorRequest = read(answerer, body)?;
    let coordinators = request.coordinator_keys.into_iter();
    let coordinators = coordinators.map(|key| Coordinator {
        key,
        node_id,
        port,
        error_code,
        ..Coordinator::default()
    });
    let coordinators = coordinators.collect();
    Ok(answerer
        .now(&FindCoordinatorResponse { coordinators, ..FindCoordinatorResponse::default() }))
}

fn offset_commit(
    answerer: &ResponseEncoder,
    error_code: i16,
    body: &[u8],
) -> Result<Reply, DecodeError> {
    let request: OffsetCommitRequest = read(answerer, body)?;
    let partition = |partition_index| OffsetCommitResponsePartition { partition_index, error_code };
    let topics = request.topics.into_iter().map(|topic| OffsetCommitResponseTopic {
        name: topic.name,
        topic_id: topic.topic_id,
        partitions: topic.partitions.iter().map(|it| partition(it.partition_index)).collect(),
    });
    Ok(answerer
        .now(&OffsetCommitResponse { topics: topics.collect(), ..OffsetCommitResponse::default() }))
}

fn init_producer_id(
    answerer: &ResponseEncoder,
    error_code: i16,
    _: &[u8],
) -> Result<Reply, DecodeError> {
    let (producer_id, producer_epoch) = (-1, -1);
    let response = InitProducerIdResponse {
        error_code,
        producer_id,
        producer_epoch,
        ..InitProducerIdResponse::default()
    };
    Ok(answerer.now(&response))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::faults::REFUSABLE;

    #[test]
    fn every_refusable_api_has_an_error_response() {
        let keys = ApiKey::rows().iter().map(|row| row.key).filter(|key| refusal(*key).is_some());
        assert_eq!(keys.collect::<Vec<_>>(), REFUSABLE);
    }
}
