//! Sends the requests of the classic group protocol, without retries.

use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::JoinGroupRequest;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::LeaveGroupRequest;
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;
use headwater_protocol::{ApiKey, Request};
use headwater_runtime::Tick;

use super::cluster::Cluster;
use super::routing::Target;
use crate::error::{Error, Result, check};

/// The margin added to the rebalance timeout to get the request timeout, because the coordinator
/// may delay its response for the whole rebalance timeout.
const REBALANCE_SLACK_MS: u64 = 5_000;
/// The time that a heartbeat gets if the session timeout allows it, because a timeout closes the
/// connection to a coordinator that may only be busy.
const MIN_HEARTBEAT_MS: u64 = 3_000;
/// The first version of JoinGroup with static members.
const JOIN_WITH_INSTANCE: i16 = 5;

/// The time limits of a member's requests.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupTimeouts {
    pub(crate) session_ms: u64,
    pub(crate) rebalance_ms: u64,
}

impl Cluster {
    pub(crate) async fn join_group(
        &self,
        request: &JoinGroupRequest,
        timeouts: GroupTimeouts,
    ) -> Result<JoinGroupResponse> {
        let lowest = if request.group_instance_id.is_some() { JOIN_WITH_INSTANCE } else { 0 };
        self.rebalance_request(&request.group_id, request, lowest, timeouts).await
    }

    pub(crate) async fn sync_group(
        &self,
        request: &SyncGroupRequest,
        timeouts: GroupTimeouts,
    ) -> Result<SyncGroupResponse> {
        self.rebalance_request(&request.group_id, request, 0, timeouts).await
    }

    /// Sends a Heartbeat request and returns the response's error code. It times out after half the
    /// session timeout, so that a second attempt on a new connection can still save the session.
    pub(crate) async fn group_heartbeat(
        &self,
        request: &HeartbeatRequest,
        timeouts: GroupTimeouts,
    ) -> Result<i16> {
        let timeout_ms = (timeouts.session_ms / 2).max(MIN_HEARTBEAT_MS).min(timeouts.session_ms);
        let deadline = self.request_deadline(self.after_ms(timeout_ms));
        let link = self.route(&Target::Group(request.group_id.clone()), deadline).await?;
        Ok(self.ask(&link, request, deadline).await?.error_code)
    }

    pub(crate) async fn leave_group(
        &self,
        mut request: LeaveGroupRequest,
        deadline: Tick,
    ) -> Result<()> {
        let link = self.route(&Target::Group(request.group_id.clone()), deadline).await?;
        let version = link.ready().await?.pick(ApiKey::LeaveGroup, 0, i16::MAX)?;
        if version < 3 {
            request.member_id =
                request.members.pop().map(|member| member.member_id).unwrap_or_default();
        } else if version < 5 {
            request.members.iter_mut().for_each(|member| member.reason = None);
        }
        check(self.exchange(&link, version, &request, deadline).await?.error_code)
    }

    /// Sends a rebalance request to the group coordinator. The response waits for the other
    /// members, so it may take longer than `request.timeout.ms`.
    async fn rebalance_request<R: Request>(
        &self,
        group: &str,
        request: &R,
        lowest_version: i16,
        timeouts: GroupTimeouts,
    ) -> Result<R::Response> {
        let link = self
            .route(&Target::Group(group.to_owned()), self.after_ms(timeouts.session_ms))
            .await?;
        let version = link.ready().await?.pick(R::API, lowest_version, i16::MAX)?;
        let wait_ms = timeouts.rebalance_ms.saturating_add(REBALANCE_SLACK_MS);
        let deadline = self.after_ms(wait_ms.max(self.config().request_timeout_ms));
        let response = link.send(version, request, &[], deadline)?;
        Ok(response.await.map_err(|_| Error::closed())??.decode::<R>()?)
    }
}
