//! Group membership code shared by both protocols.
//!
//! Callbacks and assignment changes happen only inside polls, so the assignment is stable while the
//! application processes a batch. Heartbeats run in their own task. Dropping a poll does not stop
//! the background tasks.

mod classic;
mod membership;
mod modern;
mod task;

use std::collections::BTreeMap;

use headwater_base::TopicPartition;
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::leave_group_request::LeaveGroupRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;

use super::Core;
use super::config::GroupProtocol;
use super::subscribe::Subscription;
use crate::admin::CommittedOffset;
use crate::error::{Error, Result};
use crate::net::cluster::Topics;
use crate::net::routing::Target;
use headwater_base::ErrorCode;
use headwater_runtime::Tick;

pub(super) use membership::{Group, Member, Membership};

/// Offsets to be committed.
pub type Offsets = BTreeMap<TopicPartition, CommittedOffset>;

/// Callbacks for assignment changes. They run only inside a poll or close.
pub trait RebalanceListener {
    /// Called when these partitions have been assigned.
    fn assigned(&mut self, partitions: &[TopicPartition]) {
        let _ = partitions;
    }

    /// Called before these partitions are revoked. The returned offsets are committed before the
    /// partitions are reassigned.
    fn revoked(&mut self, partitions: &[TopicPartition]) -> Offsets {
        let _ = partitions;
        Offsets::new()
    }

    /// Called when these partitions were lost. They may have new owners already, so their offsets
    /// cannot be committed.
    fn lost(&mut self, partitions: &[TopicPartition]) {
        let _ = partitions;
    }
}

/// The request with which a member leaves its group.
pub(super) enum LeaveRequest {
    Classic(LeaveGroupRequest),
    Modern(ConsumerGroupHeartbeatRequest),
}

/// The timeout for leaving the consumer group.
const LEAVE_MS: u64 = 5_000;

impl Core {
    fn target(&self) -> Result<Target> {
        Ok(Target::Group(self.group()?.to_owned()))
    }

    /// Returns the generation or member epoch, member id and `group.instance.id` to send in
    /// requests; `None` if the consumer is not a group member.
    pub(super) fn identity(&self) -> Option<(i32, String, Option<String>)> {
        self.membership.borrow().subscription.as_ref()?;
        let member = self.member.as_ref()?.borrow();
        let (epoch, id) = member.identity()?;
        Some((epoch, id.to_owned(), self.config.instance_id.clone()))
    }

    /// Whether the consumer uses the consumer group protocol (KIP-848).
    pub(super) fn is_modern(&self) -> bool {
        self.member.is_some() && self.config.protocol == GroupProtocol::Consumer
    }

    /// Ends the membership and returns the leave request to send.
    pub(super) fn end_membership(&self) -> Option<LeaveRequest> {
        self.membership.borrow_mut().subscription.take()?;
        self.membership.borrow_mut().interrupted = None;
        let group = self.member.as_ref()?;
        let leave_request = group.borrow_mut().leave();
        group.wake();
        leave_request
    }

    /// Sends the leave request, without retries.
    pub(super) async fn leave(&self, leave_request: LeaveRequest, deadline: Tick) -> Result<()> {
        let soon = self.cluster.after_ms(self.config.client.request_timeout_ms.min(LEAVE_MS));
        let deadline = deadline.min(soon);
        match leave_request {
            LeaveRequest::Classic(request) => self.cluster.leave_group(request, deadline).await,
            LeaveRequest::Modern(request) => {
                let response = self.heartbeat(&request, deadline).await?;
                crate::error::check(response.error_code)
            }
        }
    }

    /// Resets the `max.poll.interval.ms` timer.
    pub(super) fn touch(&self) {
        if let Some(group) = &self.member {
            group.borrow_mut().touched(self.cluster.now().as_millis());
        }
    }

    fn assignment(&self) -> Vec<TopicPartition> {
        self.state.borrow().partitions.keys().cloned().collect()
    }

    /// Revokes all partitions on close or unsubscribe. Returns the offsets to commit.
    pub(super) fn revoke_all(&self) -> Offsets {
        let lost = self.member.as_ref().is_some_and(|group| group.borrow().is_losing());
        if lost {
            self.lose_all();
            return Offsets::new();
        }
        self.revoke(&self.assignment(), Vec::new())
    }

    fn automatic_offsets(&self, partitions: &[TopicPartition]) -> Offsets {
        if self.config.auto_commit_ms.is_none() {
            return Offsets::new();
        }
        let mut offsets = self.positions();
        offsets.retain(|key, _| partitions.contains(key));
        offsets
    }

    /// Revokes `partitions` and leaves `kept` assigned. Returns the offsets to commit.
    fn revoke(&self, partitions: &[TopicPartition], kept: Vec<TopicPartition>) -> Offsets {
        if partitions.is_empty() {
            return Offsets::new();
        }
        let mut offsets = self.automatic_offsets(partitions);
        offsets.extend(
            self.with_listener(|listener| listener.revoked(partitions)).unwrap_or_default(),
        );
        self.state.borrow_mut().partitions.replace(kept);
        // The full buffer of a revoked partition may have held back the fetches from its broker.
        self.wake.notify_one();
        offsets
    }

    /// Drops all partitions after the member was removed from the group. They may have new owners.
    fn lose_all(&self) {
        let partitions = self.assignment();
        if !partitions.is_empty() {
            self.with_listener(|listener| listener.lost(&partitions));
            self.state.borrow_mut().partitions.replace(Vec::new());
        }
    }

    /// Calls the rebalance listener, if there is one. The group state is not borrowed during the
    /// call, so the listener may call the consumer.
    fn with_listener<T>(&self, call: impl FnOnce(&mut dyn RebalanceListener) -> T) -> Option<T> {
        let mut listener = self.membership.borrow_mut().listener.take()?;
        let result = call(&mut *listener);
        let mut membership = self.membership.borrow_mut();
        if membership.listener.is_none() {
            membership.listener = Some(listener);
        }
        Some(result)
    }

    /// Resolves the subscription to topic names on the client side.
    async fn resolve_topics(
        &self,
        subscription: &Subscription,
        deadline: Tick,
    ) -> Result<Vec<String>> {
        let asked = match subscription {
            Subscription::Names(names) => Topics::Named(names.clone()),
            Subscription::Matching(_) => Topics::All,
            Subscription::Pattern(_) => return Ok(Vec::new()),
        };
        let create = self.config.create_topics && asked != Topics::All;
        let response = self.cluster.refresh(&asked, create, deadline).await?;
        self.report_topic_errors(&response);
        let mut names = match subscription {
            Subscription::Matching(matches) => response
                .topics
                .into_iter()
                .filter(|topic| !(self.config.exclude_internal && topic.is_internal))
                .filter_map(|topic| topic.name)
                .filter(|name| matches(name))
                .collect(),
            Subscription::Names(names) => names.clone(),
            Subscription::Pattern(_) => Vec::new(),
        };
        names.sort();
        names.dedup();
        Ok(names)
    }

    /// Queues non-retriable topic errors of a Metadata response for the next poll.
    pub(super) fn report_topic_errors(&self, response: &MetadataResponse) {
        let mut told = false;
        for topic in &response.topics {
            let name = topic.name.as_deref().unwrap_or_default();
            let code = ErrorCode::from_code(topic.error_code);
            let message = match code {
                ErrorCode::TopicAuthorizationFailed => {
                    format!("Not authorized to access topics: [{name}]")
                }
                ErrorCode::InvalidTopicException => format!("Invalid topics: [{name}]"),
                _ => continue,
            };
            self.state.borrow_mut().tell(Error::api(code, Some(message)));
            told = true;
        }
        if told {
            self.arrived.notify_waiters();
        }
    }
}
