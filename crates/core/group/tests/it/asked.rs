//! Enums of all operations and responses, for scripts and randomized tests.

use headwater_base::error_code::ErrorCode;
use headwater_group::{
    Caller, CommitOffsets, ConsumerGroupHeartbeat, DeleteGroup, DescribeConsumerGroup,
    DescribeGroup, FetchOffsets, JoinGroup,
};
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
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;
use headwater_protocol::messages::txn_offset_commit_request::TxnOffsetCommitRequest;
use headwater_protocol::messages::txn_offset_commit_response::TxnOffsetCommitResponse;

use crate::world::{Outcome, World};

/// An operation triggered by a client, an administrator or a timer.
pub enum Input {
    Join(JoinGroupRequest, Caller, i16),
    Sync(SyncGroupRequest),
    Heartbeat(HeartbeatRequest),
    Leave(LeaveGroupRequest),
    CommitOffsets(OffsetCommitRequest, i16),
    TxnOffsetCommit(TxnOffsetCommitRequest),
    FetchOffsets(OffsetFetchRequestGroup, bool),
    DeleteOffsets(OffsetDeleteRequest),
    Describe(String, i16),
    List(ListGroupsRequest),
    Delete(String),
    ConsumerHeartbeat(ConsumerGroupHeartbeatRequest, Caller),
    ConsumerDescribe(String),
    ExpireOffsets,
}

/// A response to a client.
#[derive(Clone, Debug)]
pub enum Answer {
    Join(JoinGroupResponse),
    Sync(SyncGroupResponse),
    Heartbeat(ErrorCode),
    Leave(LeaveGroupResponse),
    CommitOffsets(OffsetCommitResponse),
    TxnOffsetCommit(TxnOffsetCommitResponse),
    FetchOffsets(OffsetFetchResponseGroup),
    DeleteOffsets(OffsetDeleteResponse),
    Describe(DescribedGroup),
    List(Vec<ListedGroup>),
    Delete(DeletableGroupResult),
    ConsumerHeartbeat(ConsumerGroupHeartbeatResponse),
    ConsumerDescribe(DescribedConsumerGroup),
}

impl World {
    /// Runs an operation for `client`, then appends and applies its records.
    pub fn ask(&mut self, client: &str, input: Input) -> Outcome {
        match input {
            Input::Join(request, caller, version) => {
                self.operate(client, JoinGroup { request, caller, version }, Answer::Join)
            }
            Input::Sync(request) => self.operate(client, request, Answer::Sync),
            Input::Heartbeat(request) => self.operate(client, request, Answer::Heartbeat),
            Input::Leave(request) => self.operate(client, request, Answer::Leave),
            Input::CommitOffsets(request, version) => {
                self.operate(client, CommitOffsets { request, version }, Answer::CommitOffsets)
            }
            Input::TxnOffsetCommit(request) => self.operate(
                client,
                headwater_group::CommitTransactionalOffsets { request, version: 5 },
                Answer::TxnOffsetCommit,
            ),
            Input::FetchOffsets(request, stable) => {
                self.operate(client, FetchOffsets { request, stable }, Answer::FetchOffsets)
            }
            Input::DeleteOffsets(request) => self.operate(client, request, Answer::DeleteOffsets),
            Input::Describe(group, version) => {
                self.operate(client, DescribeGroup { group, version }, Answer::Describe)
            }
            Input::List(request) => self.operate(client, request, Answer::List),
            Input::Delete(group) => self.operate(client, DeleteGroup { group }, Answer::Delete),
            Input::ConsumerHeartbeat(request, caller) => self.operate(
                client,
                ConsumerGroupHeartbeat { request, caller },
                Answer::ConsumerHeartbeat,
            ),
            Input::ConsumerDescribe(group) => {
                self.operate(client, DescribeConsumerGroup { group }, Answer::ConsumerDescribe)
            }
            Input::ExpireOffsets => self.decide(|shard, context| shard.expire_offsets(context)),
        }
    }
}
