//! A member of a classic group.

use std::sync::Arc;

use headwater_coordinator::Ticket;
use headwater_protocol::group::group_metadata_value::MemberMetadata;
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;

use crate::caller::Caller;
use crate::state::consumer::member::ConsumerMember;

/// A member's state. Shared, and copied on write.
#[derive(Clone, Debug, PartialEq)]
pub struct Member {
    /// `member.id`.
    pub id: Arc<str>,
    /// `group.instance.id` of a static member.
    pub instance_id: Option<Arc<str>>,
    /// `client.id`.
    pub client_id: String,
    /// The client's address.
    pub client_host: String,
    /// The time that the member has to rejoin in a rebalance.
    pub rebalance_timeout_ms: i32,
    /// `session.timeout.ms`.
    pub session_timeout_ms: i32,
    /// The supported protocols in order of preference, each with its metadata.
    pub protocols: Vec<JoinGroupRequestProtocol>,
    /// The member's assignment in this generation.
    pub assignment: Vec<u8>,
    /// The pending JoinGroup request, which waits for the other members.
    pub joining: Option<Ticket<JoinGroupResponse>>,
    /// The pending SyncGroup request, which waits for the leader.
    pub syncing: Option<Ticket<SyncGroupResponse>>,
    /// The member has not been part of a generation yet.
    pub is_new: bool,
}

impl Member {
    pub(crate) fn joined(
        id: Arc<str>,
        request: &JoinGroupRequest,
        caller: &Caller,
        ticket: Ticket<JoinGroupResponse>,
    ) -> Self {
        Self {
            id,
            instance_id: request.group_instance_id.as_deref().map(Arc::from),
            client_id: caller.client_id.clone(),
            client_host: caller.client_host.clone(),
            rebalance_timeout_ms: request.rebalance_timeout_ms,
            session_timeout_ms: request.session_timeout_ms,
            protocols: request.protocols.clone(),
            assignment: Vec::new(),
            joining: Some(ticket),
            syncing: None,
            is_new: true,
        }
    }

    pub(crate) fn loaded(stored: &MemberMetadata, protocol: Option<&str>) -> Self {
        Self {
            id: Arc::from(stored.member_id.as_str()),
            instance_id: stored.group_instance_id.as_deref().map(Arc::from),
            client_id: stored.client_id.clone(),
            client_host: stored.client_host.clone(),
            // Fall back to the session timeout, because version 0 group metadata records have no
            // rebalance timeout.
            rebalance_timeout_ms: if stored.rebalance_timeout == -1 {
                stored.session_timeout
            } else {
                stored.rebalance_timeout
            },
            session_timeout_ms: stored.session_timeout,
            protocols: vec![JoinGroupRequestProtocol {
                name: protocol.unwrap_or_default().to_owned(),
                metadata: stored.subscription.clone(),
            }],
            assignment: stored.assignment.clone(),
            joining: None,
            syncing: None,
            is_new: false,
        }
    }

    /// Converts a classic-protocol member of a consumer group that is being downgraded.
    pub(crate) fn from_consumer(member: &ConsumerMember) -> Self {
        let classic = member.classic.as_deref().cloned().unwrap_or_default();
        let protocols = classic.supported_protocols.into_iter();
        Self {
            id: Arc::clone(&member.id),
            instance_id: member.instance_id.clone(),
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            rebalance_timeout_ms: member.rebalance_timeout_ms,
            session_timeout_ms: classic.session_timeout_ms,
            protocols: protocols
                .map(|known| JoinGroupRequestProtocol {
                    name: known.name,
                    metadata: known.metadata,
                })
                .collect(),
            assignment: Vec::new(),
            joining: None,
            syncing: None,
            is_new: false,
        }
    }

    /// The member's metadata for a protocol.
    #[must_use]
    pub fn metadata(&self, protocol: &str) -> &[u8] {
        self.protocols
            .iter()
            .find(|known| known.name == protocol)
            .map_or(&[], |known| &known.metadata)
    }

    /// The member's preferred protocol among the candidates.
    pub(crate) fn vote(&self, is_candidate: impl Fn(&str) -> bool) -> Option<&str> {
        self.protocols.iter().map(|protocol| protocol.name.as_str()).find(|name| is_candidate(name))
    }

    /// Whether the member must currently send heartbeats: it has received its first JoinGroup
    /// response, and has no pending JoinGroup or SyncGroup request (`hasSatisfiedHeartbeat`).
    pub(crate) fn requires_heartbeats(&self) -> bool {
        if self.is_new {
            // A new member cannot send heartbeats until it receives its first JoinGroup response.
            return false;
        }
        self.joining.is_none() && self.syncing.is_none()
    }
}
