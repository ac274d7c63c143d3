//! TxnOffsetCommit (key 28): offsets that take effect when the producer's transaction commits
//! (`commitTransactionalOffset`).
//!
//! The broker verifies the producer's transaction before this operation runs. Until the transaction
//! ends, OffsetFetch requests that require stable offsets must retry.

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId, Uuid};
use headwater_coordinator::TransactionalWrite;
use headwater_protocol::group::offset_commit_key::OffsetCommitKey;
use headwater_protocol::group::offset_commit_value::OffsetCommitValue;
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition,
};
use headwater_protocol::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponse, TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};

use super::commit::check_length;
use crate::classic::{ClassicGroup, ClassicState};
use crate::consumer::ConsumerGroup;
use crate::decision::{Context, Decision, Ticket};
use crate::event::Event;
use crate::record::GroupRecord;
use crate::state::{Group, Shard};

/// The first version whose clients know GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319).
const PRECISE_ERRORS_FROM: i16 = 6;

/// A TxnOffsetCommit request and its version.
#[derive(Clone, Debug)]
pub struct CommitTransactionalOffsets {
    /// The request, with topic ids resolved to names.
    pub request: TxnOffsetCommitRequest,
    /// The request's version.
    pub version: i16,
}

impl Shard {
    pub(crate) fn commit_transactional_offsets(
        &self,
        context: &Context<'_>,
        ticket: Ticket<TxnOffsetCommitResponse>,
        CommitTransactionalOffsets { request, version }: &CommitTransactionalOffsets,
    ) -> Decision {
        if let Err(mut error) = self.check_transactional(context, request) {
            let has_no_group = !self.groups.contains_key(request.group_id.as_str());
            if *version < PRECISE_ERRORS_FROM
                && (has_no_group || error == ErrorCode::StaleMemberEpoch)
            {
                error = ErrorCode::IllegalGeneration;
            }
            return Decision::answer(ticket, refused(request, error));
        }

        let mut records = Vec::new();
        let mut topics = Vec::new();
        for topic in &request.topics {
            let topic_id = match context.image.topics.by_name(&topic.name) {
                Some(known) if topic.topic_id == Uuid::ZERO => known.id,
                _ => topic.topic_id,
            };

            let mut partitions = Vec::new();
            for partition in &topic.partitions {
                let error = check_length(context, partition.committed_metadata.as_deref());
                if error == ErrorCode::None {
                    let key = OffsetCommitKey {
                        group: request.group_id.clone(),
                        topic: topic.name.clone(),
                        partition: partition.partition_index,
                    };
                    records
                        .push(GroupRecord::Offset(key, Some(value(context, partition, topic_id))));
                }
                partitions.push(answer_for(partition, error));
            }

            topics.push(TxnOffsetCommitResponseTopic {
                name: topic.name.clone(),
                topic_id: topic.topic_id,
                partitions,
            });
        }

        let events = vec![Event::OffsetsCommitted(records.len())];
        let transaction = Some(TransactionalWrite {
            producer_id: ProducerId(request.producer_id),
            producer_epoch: ProducerEpoch(request.producer_epoch),
        });
        let answer = TxnOffsetCommitResponse { topics, ..TxnOffsetCommitResponse::default() };
        Decision { records, transaction, events, ..Decision::answer(ticket, answer) }
    }

    /// Validates the member. Older clients send no member id, and are fenced only by their
    /// transactional id.
    fn check_transactional(
        &self,
        context: &Context<'_>,
        request: &TxnOffsetCommitRequest,
    ) -> Result<(), ErrorCode> {
        let has_no_member = request.generation_id_or_member_epoch < 0
            && request.member_id.is_empty()
            && request.group_instance_id.is_none();
        match self.groups.get(request.group_id.as_str()) {
            None if request.generation_id_or_member_epoch < 0 => Ok(()),
            None | Some(Group::Share(_)) => Err(ErrorCode::GroupIdNotFound),
            Some(_) if has_no_member => Ok(()),
            Some(Group::Streams(group)) => group.check_transactional_commit(request),
            Some(Group::Classic(group)) => check_member(group, request),
            Some(Group::Consumer(group)) => check_consumer(context, group, request),
        }
    }
}

fn check_member(group: &ClassicGroup, request: &TxnOffsetCommitRequest) -> Result<(), ErrorCode> {
    if request.generation_id_or_member_epoch < 0 && group.state == ClassicState::Empty {
        return Ok(());
    }
    group.known(&request.member_id, request.group_instance_id.as_deref())?;
    if request.generation_id_or_member_epoch == group.generation {
        Ok(())
    } else {
        Err(ErrorCode::IllegalGeneration)
    }
}

fn check_consumer(
    context: &Context<'_>,
    group: &ConsumerGroup,
    request: &TxnOffsetCommitRequest,
) -> Result<(), ErrorCode> {
    let epoch = request.generation_id_or_member_epoch;
    if epoch < 0 && group.members.is_empty() {
        return Ok(());
    }
    let member = group.members.get(request.member_id.as_str()).ok_or(ErrorCode::UnknownMemberId)?;
    let had_since = |topic: &str, partition: i32| {
        let id = context.image.topics.by_name(topic).map(|known| known.id);
        id.and_then(|id| member.has_since(id, partition)).is_some_and(|since| epoch >= since)
    };
    let mut partitions =
        request.topics.iter().flat_map(|topic| topic.partitions.iter().map(|it| (&topic.name, it)));
    let may_commit = epoch == member.epoch
        || (epoch < member.epoch
            && partitions.all(|(topic, it)| had_since(topic, it.partition_index)));
    let stale = if member.classic.is_some() {
        ErrorCode::IllegalGeneration
    } else {
        ErrorCode::StaleMemberEpoch
    };
    if may_commit { Ok(()) } else { Err(stale) }
}

fn value(
    context: &Context<'_>,
    partition: &TxnOffsetCommitRequestPartition,
    topic_id: Uuid,
) -> OffsetCommitValue {
    OffsetCommitValue {
        offset: partition.committed_offset,
        leader_epoch: partition.committed_leader_epoch,
        metadata: partition.committed_metadata.clone().unwrap_or_default(),
        commit_timestamp: context.wall_ms,
        expire_timestamp: -1,
        topic_id,
    }
}

fn answer_for(
    partition: &TxnOffsetCommitRequestPartition,
    error: ErrorCode,
) -> TxnOffsetCommitResponsePartition {
    TxnOffsetCommitResponsePartition {
        partition_index: partition.partition_index,
        error_code: error.code(),
    }
}

/// A TxnOffsetCommit response with the same error for each partition, because it has no top-level
/// error.
fn refused(request: &TxnOffsetCommitRequest, error: ErrorCode) -> TxnOffsetCommitResponse {
    let topics = request.topics.iter().map(|topic| TxnOffsetCommitResponseTopic {
        name: topic.name.clone(),
        topic_id: topic.topic_id,
        partitions: topic.partitions.iter().map(|partition| answer_for(partition, error)).collect(),
    });
    TxnOffsetCommitResponse { topics: topics.collect(), ..TxnOffsetCommitResponse::default() }
}
