//! The requests of a membership of the classic protocol.

use std::collections::BTreeMap;
use std::rc::Rc;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::JoinGroupRequest;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::LeaveGroupRequest;
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;
use headwater_runtime::Tick;

use super::super::Core;
use super::membership::Member;
use super::task;
use crate::error::{Error, Result, check};
use crate::machine::member::classic::{Ask, ClassicMember};
use crate::net::cluster::Topics;
use headwater_link::Link;
use headwater_protocol::Request;

/// More than the broker waits for the members of a rebalance.
const JOIN_SLACK_MS: u64 = 5_000;
/// From here on members can be static.
const JOIN_WITH_INSTANCE: i16 = 5;

/// Asks, and gives the answer to the machine.
pub(super) async fn ask(core: Rc<Core>, number: u64, ask: Ask) {
    let Some(group) = &core.member else { return };
    let now = || core.cluster.now().as_millis();
    let random = core.cluster.runtime().random_u64();
    let with = |take: &mut dyn FnMut(&mut ClassicMember) -> Option<crate::machine::member::Effect>| {
        let mut member = group.borrow_mut();
        let Member::Classic(it) = &mut *member else { return None };
        take(it)
    };
    let effect = match ask {
        Ask::Join(request) => {
            let mut answer = Some(core.join(&request).await);
            with(&mut |it| it.joined(number, now(), random, answer.take()?))
        }
        Ask::Count(names) => {
            let mut counts = Some(core.count(names).await);
            with(&mut |it| {
                it.counted(number, now(), random, counts.take()?);
                None
            })
        }
        Ask::Sync(request) => {
            let mut answer = Some(core.sync(&request).await);
            with(&mut |it| it.synced(number, now(), random, answer.take()?))
        }
        Ask::Heartbeat(request) => {
            let mut answer = Some(core.beat_classic(&request).await);
            with(&mut |it| it.beaten(number, now(), random, answer.take()?))
        }
    };
    task::after(&core, group, effect);
}

impl Core {
    /// As long as the coordinator waits for the others.
    fn long_deadline(&self) -> Tick {
        let ms = self.config.max_poll_interval_ms.saturating_add(JOIN_SLACK_MS);
        self.cluster.after_ms(ms.max(self.config.client.request_timeout_ms))
    }

    async fn join(&self, request: &JoinGroupRequest) -> Result<JoinGroupResponse> {
        let deadline = self.long_deadline();
        let link = self.cluster.route(&self.target()?, deadline).await?;
        let lowest = if request.group_instance_id.is_some() { JOIN_WITH_INSTANCE } else { 0 };
        let version = link.ready().await?.pick(ApiKey::JoinGroup, lowest, i16::MAX)?;
        self.ask_long(&link, version, request, deadline).await
    }

    async fn sync(&self, request: &SyncGroupRequest) -> Result<SyncGroupResponse> {
        let deadline = self.long_deadline();
        let link = self.cluster.route(&self.target()?, deadline).await?;
        let version = link.ready().await?.pick(ApiKey::SyncGroup, 0, i16::MAX)?;
        self.ask_long(&link, version, request, deadline).await
    }

    async fn beat_classic(&self, request: &HeartbeatRequest) -> Result<i16> {
        let patience = self.config.session_timeout_ms.min(self.config.client.request_timeout_ms);
        let deadline = self.cluster.after_ms(patience);
        let link = self.cluster.route(&self.target()?, deadline).await?;
        Ok(self.cluster.ask(&link, request, deadline).await?.error_code)
    }

    /// How many partitions topics have, of those that exist.
    async fn count(&self, names: Vec<String>) -> Option<BTreeMap<String, i32>> {
        if !names.is_empty() {
            let deadline = self.cluster.after_ms(self.config.client.request_timeout_ms);
            let asked = Topics::Named(names.clone());
            if let Err(error) = self.cluster.refresh(&asked, self.config.create_topics, deadline).await {
                tracing::debug!(%error, "cannot look up the topics of the group");
                return None;
            }
        }
        Some(self.partition_counts(&names))
    }

    pub(super) fn partition_counts(&self, names: &[String]) -> BTreeMap<String, i32> {
        let metadata = self.cluster.inner.metadata.borrow();
        let count = |name: &String| {
            let topic = metadata.topic(name)?;
            Some((name.clone(), i32::try_from(topic.partitions.len()).ok()?))
        };
        names.iter().filter_map(count).collect()
    }

    /// A request that may wait for other members, longer than others.
    async fn ask_long<R: Request>(
        &self,
        link: &Link,
        version: i16,
        request: &R,
        deadline: Tick,
    ) -> Result<R::Response> {
        let receiver = link.send(version, request, &[], deadline)?;
        Ok(receiver.await.map_err(|_| Error::closed())??.decode::<R>()?)
    }

    /// Tells the coordinator, in one attempt.
    pub(super) async fn leave_classic(&self, mut request: LeaveGroupRequest, deadline: Tick) -> Result<()> {
        let link = self.cluster.route(&self.target()?, deadline).await?;
        let version = link.ready().await?.pick(ApiKey::LeaveGroup, 0, i16::MAX)?;
        if version < 3 {
            request.member_id = request.members.pop().map(|member| member.member_id).unwrap_or_default();
        } else if version < 5 {
            request.members.iter_mut().for_each(|member| member.reason = None);
        }
        let response = self.cluster.exchange(&link, version, &request, deadline).await?;
        check(response.error_code)
    }
}
