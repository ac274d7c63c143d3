//! Produce (key 0), versions 3–13; advertised from 0, or librdkafka would not compress
//! (KAFKA-18659).
//!
//! Produce version 5 adds the log start offset, 8 per-record errors, 9 flexible encoding and 10 the
//! current leader; 13 replaces topic names with ids.
//!
//! With acks=1 the response is sent once the leader's log has the batch; with acks=all once it is
//! durable (or, in memory mode, as in Kafka). With acks=0 there is no response, and a failure
//! closes the connection.
//!
//! The first batch of a transaction waits until the transaction's coordinator has said that the
//! partition belongs to it (`transactional_appends.rs`). From v12 on that adds the partition
//! (KIP-890). In a topic with `headwater.schema.validation` every batch waits for its validation
//! (`ordered_appends.rs`).
//!
//! Unlike in Kafka, a batch that may be ahead of an earlier one first gets NOT_ENOUGH_REPLICAS
//! ([`headwater_log::producer::gaps`]).
//!
//! Unlike in Kafka, [`COPY_ACKS`] appends batches with their own offsets to a topic with
//! `headwater.copy`. It also needs ALTER on the topic. Without records it returns INVALID_RECORD
//! for any topic, which tells a client that the broker supports it.
//!
//! Unlike in Kafka, a topic with `headwater.key.versions` checks the header `headwater-version`, and
//! only such a topic accepts [`CONDITIONAL_ACKS`].

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::key_versions::CONDITIONAL_ACKS;
use headwater_base::{AclOperation, PartitionIndex, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::produce_response::{
    BatchIndexAndErrorMessage, LeaderIdAndEpoch, NodeEndpoint, PartitionProduceResponse,
    ProduceResponse, TopicProduceResponse,
};
use headwater_protocol::view::{PartitionProduceView, ProduceRequestView, TopicProduceView};
use headwater_records::BatchHeader;
use headwater_records::copy::COPY_ACKS;
use headwater_runtime::Tick;
use headwater_storage::partition::{
    Acks, AppendResult, Arrival, DeferredAppends, Partition, PendingAppend, Refused, Role,
};

use super::ordered_appends::Append;
use super::topic_names::is_internal;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::request::{Peer, SoleBatch};

pub const ROW: Row = Row { key: ApiKey::Produce, decides: ApiHandler::Broker(handle) };

/// A Produce request with more partitions than this is a bulk request. So that it does not delay
/// smaller requests, its appends are queued if they must open files first, and its queued appends
/// share one I/O thread.
const MANY: usize = 16;

/// The client id whose requests may write to internal topics.
const ADMIN_CLIENT: &str = "__admin_client";

/// The first version whose response includes the current leader.
const LEADERS_FROM: i16 = 10;

/// The first version with topic ids.
const TOPIC_IDS_FROM: i16 = 13;

/// The request fields that apply to all partitions.
#[derive(Clone, Copy)]
struct ProduceParameters<'a> {
    /// `None` if the `acks` value is invalid.
    acks: Option<Acks>,
    /// Whether the request's batches are for topics that are exact copies of other topics.
    is_copied: bool,
    /// Whether the producer relies on the check of key versions.
    is_conditional: bool,
    transactional_id: Option<&'a str>,
    /// The request has transactional batches but no transactional id that the client is authorized
    /// to use.
    has_foreign_records: bool,
}

struct Topic {
    answer: TopicProduceResponse,
    appends: Vec<PartitionAppend>,
}

struct PartitionAppend {
    index: i32,
    append: PendingAppend,
    sole: Option<SoleBatch>,
}

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let view = ProduceRequestView::parse(body, request.version)
        .map_err(|error| request.malformed(error))?;
    let acks = match view.acks {
        0 => Some(Acks::None),
        1 => Some(Acks::Leader),
        -1 | COPY_ACKS | CONDITIONAL_ACKS => Some(Acks::All),
        _ => None,
    };

    let may_write = |id: &str| request.allows(AclOperation::Write, Resource::TransactionalId(id));
    let has_transactional_id = view.transactional_id.as_deref().is_some_and(may_write);
    let terms = ProduceParameters {
        acks,
        is_copied: view.acks == COPY_ACKS,
        is_conditional: view.acks == CONDITIONAL_ACKS,
        transactional_id: view.transactional_id.as_deref(),
        has_foreign_records: !has_transactional_id && has_transactional_records(&view, body),
    };

    let partitions: usize = view.topics.iter().map(|topic| topic.partitions.len()).sum();
    let mut deferred = (partitions > MANY).then(DeferredAppends::default);
    let mut topics = Vec::with_capacity(view.topics.len());
    for topic in view.topics.iter().filter(|topic| !topic.partitions.is_empty()) {
        topics.push(start_topic(request, body, topic, terms, &mut deferred));
    }
    if let Some(deferred) = deferred {
        deferred.run(&request.broker.runtime);
    }

    if acks == Some(Acks::None) {
        return finish_without_acks(topics, request.peer);
    }

    if topics.iter().flat_map(|topic| &topic.appends).all(|it| it.append.is_over()) {
        let responses = topics.into_iter().map(|topic| topic.into_answer(request.peer)).collect();
        return Ok(request.answerer.now(&response(
            request.broker,
            request.peer,
            request.version,
            responses,
        )));
    }

    let timeout = Duration::from_millis(u64::try_from(view.timeout_ms).unwrap_or(0));
    let broker = Arc::clone(request.broker);
    let peer = Rc::clone(request.peer);
    let version = request.version;
    let deadline = broker.runtime.now() + timeout;
    Ok(request.answerer.later(async move {
        let mut responses = Vec::with_capacity(topics.len());
        for topic in topics {
            responses.push(topic.committed(&broker, &peer, deadline).await);
        }
        response(&broker, &peer, version, responses)
    }))
}

/// Builds the response. NOT_LEADER_OR_FOLLOWER includes the current leader, so clients retry
/// without back-off (KIP-951).
fn response(
    broker: &Broker,
    peer: &Peer,
    version: i16,
    mut responses: Vec<TopicProduceResponse>,
) -> ProduceResponse {
    let mut node_endpoints: Vec<NodeEndpoint> = Vec::new();
    for topic in responses.iter_mut().filter(|_| version >= LEADERS_FROM) {
        let answers = topic.partition_responses.iter_mut();
        for answer in
            answers.filter(|answer| answer.error_code == ErrorCode::NotLeaderOrFollower.code())
        {
            let image = broker.image();
            let topic_id = image.topics.id_of(&topic.name).unwrap_or(topic.topic_id);
            let Some(partition) = image.topics.partition(topic_id, PartitionIndex(answer.index))
            else {
                continue;
            };

            // Prefer the leader that the local replica follows, because the replica is updated
            // before the metadata image is published.
            let (leader, epoch) =
                match broker.replica_by_id(topic_id, answer.index).map(|it| it.role()) {
                    Ok(Role::Follower { epoch, leader }) => (leader, epoch),
                    _ => (partition.leader, partition.leader_epoch),
                };
            let node_id = leader.0;
            answer.current_leader = LeaderIdAndEpoch { leader_id: node_id, leader_epoch: epoch.0 };

            if let Some(leader) = image.cluster.broker(leader)
                && let Some(endpoint) = leader.listeners.get(&*peer.listener)
                && node_endpoints.iter().all(|named| named.node_id != node_id)
            {
                let host = endpoint.host.clone();
                let port = endpoint.port.into();
                node_endpoints.push(NodeEndpoint {
                    node_id,
                    host,
                    port,
                    rack: leader.rack.clone(),
                });
            }
        }
    }

    ProduceResponse { responses, node_endpoints, ..ProduceResponse::default() }
}

/// Whether a batch says that it belongs to a transaction.
fn has_transactional_records(view: &ProduceRequestView, body: &[u8]) -> bool {
    let partitions = view.topics.iter().flat_map(|topic| &topic.partitions);
    let batches = partitions.filter_map(|partition| body.get(partition.records.clone()?));
    batches
        .filter_map(|bytes| BatchHeader::parse(bytes).ok())
        .any(|header| header.is_transactional())
}

fn start_topic(
    request: &Request<'_>,
    body: &mut [u8],
    topic: &TopicProduceView,
    terms: ProduceParameters<'_>,
    deferred: &mut Option<DeferredAppends>,
) -> Topic {
    let answer = TopicProduceResponse {
        name: topic.name.clone(),
        topic_id: topic.topic_id,
        ..TopicProduceResponse::default()
    };

    let Peer { pipelined_batches, library, .. } = &**request.peer;
    let appends = topic
        .partitions
        .iter()
        .map(|wanted| {
            let (arrival, sole) =
                pipelined_batches.receive(library, request.version, body, topic, wanted);
            let append = start_partition(request, body, topic, wanted, arrival, terms, deferred);
            PartitionAppend { index: wanted.index, append, sole }
        })
        .collect();
    Topic { answer, appends }
}

fn start_partition(
    request: &Request<'_>,
    body: &mut [u8],
    topic: &TopicProduceView,
    wanted: &PartitionProduceView,
    arrival: Arrival,
    terms: ProduceParameters<'_>,
    deferred: &mut Option<DeferredAppends>,
) -> PendingAppend {
    let (partition, batch, acks) = match admit(request, body, topic, wanted, terms) {
        Ok(admitted) => admitted,
        Err(refused) => return PendingAppend::Made(Err(refused)),
    };

    let (version, reservation) = (request.version, request.reservation.as_ref());
    if terms.is_copied {
        return partition.append_copied(&request.broker.runtime, batch, version, reservation);
    }

    if acks != Acks::All {
        request.peer.unsynced_appends.note(&partition);
    }
    let append = Append { partition, acks, version, reservation, arrival };
    request.peer.ordered_appends.append(
        request.broker,
        append,
        terms.transactional_id,
        batch,
        deferred.as_mut(),
    )
}

/// Authorizes a batch and finds its partition, with the checks in Kafka's order.
fn admit<'b>(
    request: &Request<'_>,
    body: &'b mut [u8],
    topic: &TopicProduceView,
    wanted: &PartitionProduceView,
    terms: ProduceParameters<'_>,
) -> Result<(Arc<Partition>, &'b mut [u8], Acks), Refused> {
    if terms.has_foreign_records {
        return Err(Refused::code(ErrorCode::TransactionalIdAuthorizationFailed));
    }

    if terms.is_copied {
        if wanted.records.as_ref().is_none_or(|range| range.is_empty()) {
            return Err(Refused::code(ErrorCode::InvalidRecord));
        }
        for operation in [AclOperation::Write, AclOperation::Alter] {
            request.check_topic(operation, &topic.name, topic.topic_id).map_err(Refused::code)?;
        }
    } else if !request.is_dead_letter_write(&topic.name, topic.topic_id) {
        request
            .check_topic(AclOperation::Write, &topic.name, topic.topic_id)
            .map_err(Refused::code)?;
    }

    let found = if request.version >= TOPIC_IDS_FROM {
        request.broker.partition_by_id(topic.topic_id, wanted.index)
    } else {
        request.broker.partition(&topic.name, wanted.index)
    };
    let partition = found.map_err(Refused::code)?;
    let range = wanted.records.clone().ok_or_else(|| Refused::code(ErrorCode::InvalidRecord))?;
    let batch = &mut body[range];

    let acks = terms.acks.filter(|_| !terms.is_conditional || partition.has_key_versions());
    let acks = acks.ok_or_else(|| Refused::code(ErrorCode::InvalidRequiredAcks))?;
    if is_internal(&partition.name.topic) && request.client_id.as_deref() != Some(ADMIN_CLIENT) {
        return Err(Refused::code(ErrorCode::InvalidTopicException));
    }

    Ok((partition, batch, acks))
}

/// Completes an acks=0 Produce request without a response. If an append failed, closes the
/// connection: that is the only way to report the error, and makes the client refresh its metadata.
fn finish_without_acks(topics: Vec<Topic>, peer: &Peer) -> Result<Reply, Close> {
    for Topic { answer, appends } in topics {
        for PartitionAppend { index, append, .. } in appends {
            match append {
                PendingAppend::Made(Ok(_)) => {}
                PendingAppend::Queued(result) => peer.unsynced_appends.note_queued(result),
                PendingAppend::Made(Err(refused)) => {
                    let (name, id, code) = (answer.name, answer.topic_id, refused.code.name());
                    return Err(Close(format!(
                        "Produce with acks=0 failed: {name}({id})-{index}: {code}"
                    )));
                }
            }
        }
    }
    Ok(Reply::Silent)
}

impl Topic {
    /// The response for a topic whose appends have all completed.
    fn into_answer(mut self, peer: &Peer) -> TopicProduceResponse {
        for PartitionAppend { index, append, sole } in self.appends {
            if let PendingAppend::Made(result) = append {
                note_result(peer, sole, &result);
                self.answer.partition_responses.push(partition_answer(index, result));
            }
        }
        self.answer
    }

    async fn committed(
        mut self,
        broker: &Broker,
        peer: &Peer,
        deadline: Tick,
    ) -> TopicProduceResponse {
        for PartitionAppend { index, append, sole } in self.appends {
            let result = append.committed(&broker.runtime, deadline).await;
            note_result(peer, sole, &result);
            self.answer.partition_responses.push(partition_answer(index, result));
        }
        self.answer
    }
}

fn note_result(peer: &Peer, sole: Option<SoleBatch>, result: &AppendResult) {
    if let (Some(batch), Ok(_)) = (sole, result) {
        peer.pipelined_batches.acknowledge(&batch);
    }
}

fn partition_answer(index: i32, result: AppendResult) -> PartitionProduceResponse {
    match result {
        Ok(appended) => PartitionProduceResponse {
            index,
            base_offset: appended.base_offset.0,
            log_append_time_ms: appended.log_append_time_ms,
            log_start_offset: appended.log_start_offset.0,
            ..PartitionProduceResponse::default()
        },
        Err(refused) => PartitionProduceResponse {
            index,
            error_code: refused.code.code(),
            base_offset: -1,
            log_start_offset: refused.log_start_offset.0,
            record_errors: refused
                .records
                .into_iter()
                .map(|error| BatchIndexAndErrorMessage {
                    batch_index: error.batch_index,
                    batch_index_error_message: Some(error.message),
                })
                .collect(),
            error_message: refused.message,
            ..PartitionProduceResponse::default()
        },
    }
}
