//! OffsetCommit (key 8), versions 2–10.
//!
//! Versions 2–4 carry a retention time. Later versions add leader epochs (v6), static members (v7),
//! member epochs (v9, KIP-848) and topic ids (v10).
//!
//! Unknown topics and partitions are rejected here individually. The rest goes to the group
//! coordinator, which responds after the commit.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_group::CommitOffsets;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::offset_commit_response::{
    OffsetCommitResponse, OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};

use super::audit::PossibleReset;
use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::OffsetCommit, decides: ApiHandler::Broker(handle) };

/// The first OffsetCommit version that identifies topics by id instead of by name.
const TOPIC_IDS_FROM: i16 = 10;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: OffsetCommitRequest = request.decode(body)?;
    let version = request.version;
    if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        let refuse = |topic| refuse(topic, ErrorCode::GroupAuthorizationFailed);
        let topics = message.topics.iter().map(refuse).collect();
        return Ok(request
            .answerer
            .now(&OffsetCommitResponse { topics, ..OffsetCommitResponse::default() }));
    }
    let refused = take_refused(request, &mut message);
    if message.topics.is_empty() {
        let answer = OffsetCommitResponse { topics: refused, ..OffsetCommitResponse::default() };
        return Ok(request.answerer.now(&answer));
    }

    let possible_reset = PossibleReset::of(request, &message, body);
    let broker = Arc::clone(request.broker);
    let asked_for = message.topics.clone();
    let asked = broker.groups.ask_confirmed(CommitOffsets { request: message, version }, None);
    let reply = request.answerer.later(async move {
        let patience = broker.config.groups().commit_timeout;
        let outcome = broker.runtime.timeout(patience, asked).await;
        let answer = match outcome.unwrap_or(Err(ErrorCode::CoordinatorNotAvailable)) {
            Ok(answer) => answer.topics,
            Err(error) => asked_for.iter().map(|topic| refuse(topic, error)).collect(),
        };
        OffsetCommitResponse { topics: merged(refused, answer), ..OffsetCommitResponse::default() }
    });

    Ok(match possible_reset {
        Some(reset) => reset.observe(request, reply),
        None => reply,
    })
}

/// Removes unauthorized topics and unknown topics and partitions, and returns their errors. The
/// remaining topics have both a name and an id.
fn take_refused(
    request: &Request<'_>,
    message: &mut OffsetCommitRequest,
) -> Vec<OffsetCommitResponseTopic> {
    let image = request.broker.image();
    let mut refused = Vec::new();
    message.topics.retain_mut(|topic| {
        let by_id = request.version >= TOPIC_IDS_FROM;
        if let Err(error) = request.check_topic(AclOperation::Read, &topic.name, topic.topic_id) {
            refused.push(refuse(topic, error));
            return false;
        }

        let known = if by_id {
            image.topics.by_id(topic.topic_id)
        } else {
            image.topics.by_name(&topic.name)
        };
        let Some(known) = known else {
            let error =
                if by_id { ErrorCode::UnknownTopicId } else { ErrorCode::UnknownTopicOrPartition };
            refused.push(refuse(topic, error));
            return false;
        };

        topic.name = known.name.to_string();
        // Store the current topic id in the offset record, even if the client sent only the name.
        topic.topic_id = known.id;

        let exists =
            |index: i32| usize::try_from(index).is_ok_and(|index| index < known.partition_count());
        let mut strange = topic.clone();
        strange.partitions.retain(|partition| !exists(partition.partition_index));
        topic.partitions.retain(|partition| exists(partition.partition_index));
        if !strange.partitions.is_empty() {
            refused.push(refuse(&strange, ErrorCode::UnknownTopicOrPartition));
        }
        !topic.partitions.is_empty()
    });

    refused
}

/// Merges the coordinator's results with the earlier rejections, into one entry per topic.
fn merged(
    mut topics: Vec<OffsetCommitResponseTopic>,
    answered: Vec<OffsetCommitResponseTopic>,
) -> Vec<OffsetCommitResponseTopic> {
    for answer in answered {
        let same = |topic: &&mut OffsetCommitResponseTopic| {
            topic.name == answer.name && topic.topic_id == answer.topic_id
        };
        match topics.iter_mut().find(same) {
            Some(topic) => topic.partitions.extend(answer.partitions),
            None => topics.push(answer),
        }
    }
    topics
}

fn refuse(topic: &OffsetCommitRequestTopic, error: ErrorCode) -> OffsetCommitResponseTopic {
    let partitions = topic.partitions.iter().map(|partition| OffsetCommitResponsePartition {
        partition_index: partition.partition_index,
        error_code: error.code(),
    });
    OffsetCommitResponseTopic {
        name: topic.name.clone(),
        topic_id: topic.topic_id,
        partitions: partitions.collect(),
    }
}
