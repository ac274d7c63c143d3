//! The operations of the group coordinator, with their response types and handlers.

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::consumer_group_describe_response::DescribedGroup as DescribedConsumerGroup;
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use headwater_protocol::messages::delete_groups_response::DeletableGroupResult;
use headwater_protocol::messages::describe_groups_response::DescribedGroup;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::JoinGroupRequest;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::LeaveGroupRequest;
use headwater_protocol::messages::leave_group_response::LeaveGroupResponse;
use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::list_groups_response::ListedGroup;
use headwater_protocol::messages::offset_commit_request::OffsetCommitRequest;
use headwater_protocol::messages::offset_commit_response::OffsetCommitResponse;
use headwater_protocol::messages::offset_delete_request::OffsetDeleteRequest;
use headwater_protocol::messages::offset_delete_response::OffsetDeleteResponse;
use headwater_protocol::messages::offset_fetch_request::OffsetFetchRequestGroup;
use headwater_protocol::messages::offset_fetch_response::OffsetFetchResponseGroup;
use headwater_protocol::messages::streams_group_describe_response::DescribedGroup as DescribedStreamsGroup;
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;
use headwater_protocol::messages::txn_offset_commit_response::TxnOffsetCommitResponse;

use crate::caller::Caller;
use crate::consumer::RegexResult;
use crate::decision::Decision;
use crate::offsets::CommitTransactionalOffsets;
use crate::record::GroupRecord;
use crate::state::Shard;
use crate::streams::{self, DescribeStreamsGroup, StreamsGroupHeartbeat};

/// A JoinGroup request, with its sender and version.
#[derive(Clone, Debug)]
pub struct JoinGroup {
    pub request: JoinGroupRequest,
    pub caller: Caller,
    /// The request's version.
    pub version: i16,
}

/// A ConsumerGroupHeartbeat request that [`crate::consumer::check_heartbeat`] has validated.
#[derive(Clone, Debug)]
pub struct ConsumerGroupHeartbeat {
    pub request: ConsumerGroupHeartbeatRequest,
    pub caller: Caller,
}

/// An OffsetCommit request and its version.
#[derive(Clone, Debug)]
pub struct CommitOffsets {
    /// The request, with topic ids resolved to names.
    pub request: OffsetCommitRequest,
    /// The request's version.
    pub version: i16,
}

/// The part of an OffsetFetch request for one group.
#[derive(Clone, Debug)]
pub struct FetchOffsets {
    /// The request, with topic ids resolved to names.
    pub request: OffsetFetchRequestGroup,
    /// Whether the fetch requires stable offsets, which no open transaction can change.
    pub stable: bool,
}

/// The part of a DescribeGroups request for one group.
#[derive(Clone, Debug)]
pub struct DescribeGroup {
    /// `group.id`.
    pub group: String,
    /// The request's version.
    pub version: i16,
}

/// The part of a ConsumerGroupDescribe request for one group.
#[derive(Clone, Debug)]
pub struct DescribeConsumerGroup {
    /// The id of the consumer group to describe.
    pub group: String,
}

/// The part of a DeleteGroups request for one group.
#[derive(Clone, Debug)]
pub struct DeleteGroup {
    /// The id of the group to delete.
    pub group: String,
}

/// An operation that confirms that this coordinator is still the leader: it writes a no-op record,
/// and responds only after that record is committed.
#[derive(Clone, Debug)]
pub struct ConfirmLeadership {
    /// The group id, which selects the coordinator.
    pub group: String,
}

headwater_coordinator::operations! { Shard,
    ConfirmLeadership => (), |it| Some(&it.group),
        |_shard, _context, ticket, it| Decision {
            records: vec![GroupRecord::no_op(it.group)],
            ..Decision::answer(ticket, ())
        };
    JoinGroup => JoinGroupResponse, |it| Some(&it.request.group_id),
        |shard, context, ticket, it| shard.join(
            context, ticket, it.request, &it.caller, it.version
        );
    SyncGroupRequest => SyncGroupResponse, |it| Some(&it.group_id),
        |shard, context, ticket, it| shard.sync(context, ticket, it);
    HeartbeatRequest => ErrorCode, |it| Some(&it.group_id),
        |shard, context, ticket, it| shard.heartbeat(context, ticket, &it);
    LeaveGroupRequest => LeaveGroupResponse, |it| Some(&it.group_id),
        |shard, context, ticket, it| shard.leave(context, ticket, &it);
    ConsumerGroupHeartbeat => ConsumerGroupHeartbeatResponse, |it| Some(&it.request.group_id),
        |shard, context, ticket, it| shard.consumer_heartbeat(context, ticket, &it.request, &it.caller);
    StreamsGroupHeartbeat => streams::HeartbeatResult, |it| Some(&it.request.group_id),
        |shard, context, ticket, it| shard.streams_heartbeat(context, ticket, &it);
    DescribeStreamsGroup => DescribedStreamsGroup, |it| Some(&it.group),
        |shard, context, ticket, it| Decision::answer(
            ticket, shard.describe_streams_group(context, &it.group)
        );
    CommitOffsets => OffsetCommitResponse, |it| Some(&it.request.group_id),
        |shard, context, ticket, it| shard.commit_offsets(context, ticket, &it.request, it.version);
    CommitTransactionalOffsets => TxnOffsetCommitResponse, |it| Some(&it.request.group_id),
        |shard, context, ticket, it| shard.commit_transactional_offsets(context, ticket, &it);
    FetchOffsets => OffsetFetchResponseGroup, |it| Some(&it.request.group_id),
        |shard, _context, ticket, it| Decision::answer(
            ticket, shard.fetch_offsets(&it.request, it.stable)
        );
    OffsetDeleteRequest => OffsetDeleteResponse, |it| Some(&it.group_id),
        |shard, _context, ticket, it| shard.delete_offsets(ticket, &it);
    DescribeGroup => DescribedGroup, |it| Some(&it.group),
        |shard, _context, ticket, it| Decision::answer(
            ticket, shard.describe_group(&it.group, it.version)
        );
    DescribeConsumerGroup => DescribedConsumerGroup, |it| Some(&it.group),
        |shard, context, ticket, it| Decision::answer(
            ticket, shard.describe_consumer_group(context, &it.group)
        );
    DeleteGroup => DeletableGroupResult, |it| Some(&it.group),
        |shard, _context, ticket, it| shard.delete_group(ticket, it.group);
    ListGroupsRequest => Vec<ListedGroup>, |_it| None,
        |shard, _context, ticket, it| Decision::answer(ticket, shard.list_groups(&it));
    RegexResult => (), |it| Some(it.group()),
        |shard, context, _ticket, it| shard.regex_resolved(context, it);
}
