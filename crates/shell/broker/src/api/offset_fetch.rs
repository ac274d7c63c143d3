//! OffsetFetch (key 9), versions 1–10: the committed offsets of groups.
//!
//! Version 2 can fetch all topics and has a group-level error. Later versions add leader epochs
//! (v5), `require_stable` (v7), several groups per request (v8), member epochs (v9, KIP-848) and
//! topic ids (v10).

use std::rc::Rc;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource, Uuid};
use headwater_group::FetchOffsets;
use headwater_metadata::Image;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use headwater_protocol::messages::offset_fetch_response::{
    OffsetFetchResponse, OffsetFetchResponseGroup, OffsetFetchResponsePartition,
    OffsetFetchResponsePartitions, OffsetFetchResponseTopic, OffsetFetchResponseTopics,
};

use super::stable_offsets::fetch_offsets;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::request::Response;

pub const ROW: Row = Row { key: ApiKey::OffsetFetch, decides: ApiHandler::Broker(handle) };

/// The first version with an error for the group as a whole.
const GROUP_ERROR_FROM: i16 = 2;
/// The first OffsetFetch version that can query several groups in one request.
const GROUPS_FROM: i16 = 8;
/// The first OffsetFetch version that identifies topics by id instead of by name.
const TOPIC_IDS_FROM: i16 = 10;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: OffsetFetchRequest = request.decode(body)?;
    let version = request.version;
    let stable = message.require_stable;
    let groups = if version >= GROUPS_FROM { message.groups } else { vec![only_group(message)] };
    let asked: Vec<_> =
        groups.into_iter().map(|group| fetch_group_offsets(request, group, stable)).collect();
    let answerer = request.answerer;

    Ok(Reply::Later(Box::pin(async move {
        let mut answers = Vec::new();
        for one in asked {
            let Some(answer) = one.await else { return Response::disconnect() };
            answers.push(answer);
        }

        answerer.answer(&if version >= GROUPS_FROM {
            OffsetFetchResponse { groups: answers, ..OffsetFetchResponse::default() }
        } else {
            answers.pop().map(|answer| flat(version, answer)).unwrap_or_default()
        })
    })))
}

/// Converts an OffsetFetch request before version 8, which names a single group, to the per-group
/// entry of later versions.
fn only_group(message: OffsetFetchRequest) -> OffsetFetchRequestGroup {
    let topics = message.topics.map(|topics| {
        let topic =
            |topic: headwater_protocol::messages::offset_fetch_request::OffsetFetchRequestTopic| {
                OffsetFetchRequestTopics {
                    name: topic.name,
                    partition_indexes: topic.partition_indexes,
                    ..OffsetFetchRequestTopics::default()
                }
            };
        topics.into_iter().map(topic).collect()
    });
    OffsetFetchRequestGroup {
        group_id: message.group_id,
        topics,
        ..OffsetFetchRequestGroup::default()
    }
}

/// Fetches one group's committed offsets from its coordinator, for the topics that the client may
/// describe. Returns `None` if the coordinator cannot confirm its leadership.
fn fetch_group_offsets(
    request: &Request<'_>,
    mut group: OffsetFetchRequestGroup,
    stable: bool,
) -> impl Future<Output = Option<OffsetFetchResponseGroup>> + 'static + use<> {
    let broker = Arc::clone(request.broker);
    let peer = Rc::clone(request.peer);
    let version = request.version;
    let by_id = version >= TOPIC_IDS_FROM;

    let allows_group = request.allows(AclOperation::Describe, Resource::Group(&group.group_id));
    let mut refused_topics = if by_id { resolve(&broker.image(), &mut group) } else { Vec::new() };
    if allows_group && let Some(topics) = &mut group.topics {
        let denied = |topic: &mut OffsetFetchRequestTopics| {
            !peer.allows(AclOperation::Describe, Resource::Topic(&topic.name))
        };
        let denied = topics.extract_if(.., denied);
        let refuse = |topic| without_offsets(&topic, ErrorCode::TopicAuthorizationFailed);
        refused_topics.extend(denied.map(refuse));
    }

    let group_id = group.group_id.clone();
    let wanted = group.topics.clone();
    let asked =
        allows_group.then(|| fetch_offsets(&broker, FetchOffsets { request: group, stable }));

    async move {
        let Some(asked) = asked else {
            let error = ErrorCode::GroupAuthorizationFailed;
            return Some(refused(version, group_id, wanted.as_deref(), error));
        };
        let mut answer = match asked.await? {
            Ok(answer) => answer,
            Err(error) => refused(version, group_id, wanted.as_deref(), error),
        };

        if wanted.is_none() {
            // A request for all topics omits those that the client may not describe.
            answer.topics.retain(|topic| {
                peer.allows_silently(AclOperation::Describe, Resource::Topic(&topic.name))
            });
        }
        if by_id && answer.error_code == 0 {
            name_by_id(&broker.image(), &mut answer);
        }

        answer.topics.extend(refused_topics);
        Some(answer)
    }
}

/// Resolves topic ids to names. Removes unknown ids and returns their errors.
fn resolve(image: &Image, group: &mut OffsetFetchRequestGroup) -> Vec<OffsetFetchResponseTopics> {
    let mut unknown = Vec::new();
    if let Some(topics) = &mut group.topics {
        topics.retain_mut(|topic| match image.topics.by_id(topic.topic_id) {
            Some(known) => {
                topic.name = known.name.to_string();
                true
            }
            None => {
                unknown.push(without_offsets(topic, ErrorCode::UnknownTopicId));
                false
            }
        });
    }
    unknown
}

/// Fills in missing topic ids, and omits topics that have been deleted.
fn name_by_id(image: &Image, answer: &mut OffsetFetchResponseGroup) {
    answer.topics.retain_mut(|topic| {
        if topic.topic_id == Uuid::ZERO {
            let Some(known) = image.topics.by_name(&topic.name) else { return false };
            topic.topic_id = known.id;
        }
        true
    });
}

/// Builds a group's error response. Before OffsetFetch v2 only partitions can carry an error.
fn refused(
    version: i16,
    group_id: String,
    wanted: Option<&[OffsetFetchRequestTopics]>,
    error: ErrorCode,
) -> OffsetFetchResponseGroup {
    let topics = if version < GROUP_ERROR_FROM {
        wanted.unwrap_or_default().iter().map(|topic| without_offsets(topic, error)).collect()
    } else {
        Vec::new()
    };
    OffsetFetchResponseGroup { group_id, topics, error_code: error.code() }
}

fn without_offsets(
    topic: &OffsetFetchRequestTopics,
    error: ErrorCode,
) -> OffsetFetchResponseTopics {
    let partitions = topic.partition_indexes.iter().map(|index| OffsetFetchResponsePartitions {
        partition_index: *index,
        committed_offset: -1,
        committed_leader_epoch: -1,
        metadata: Some(String::new()),
        error_code: error.code(),
    });
    OffsetFetchResponseTopics {
        name: topic.name.clone(),
        topic_id: topic.topic_id,
        partitions: partitions.collect(),
    }
}

/// Converts a group's result to the response format before version 8.
fn flat(version: i16, answer: OffsetFetchResponseGroup) -> OffsetFetchResponse {
    let topics = answer.topics.into_iter().map(|topic| OffsetFetchResponseTopic {
        name: topic.name,
        partitions: topic
            .partitions
            .into_iter()
            .map(|partition| OffsetFetchResponsePartition {
                partition_index: partition.partition_index,
                committed_offset: partition.committed_offset,
                committed_leader_epoch: partition.committed_leader_epoch,
                metadata: partition.metadata,
                error_code: partition.error_code,
            })
            .collect(),
    });
    let error_code = if version >= GROUP_ERROR_FROM { answer.error_code } else { 0 };
    OffsetFetchResponse { topics: topics.collect(), error_code, ..OffsetFetchResponse::default() }
}
