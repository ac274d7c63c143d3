//! Sends the requests of the consumer group protocol (KIP-848).

use std::rc::Rc;
use std::time::Duration;

use headwater_base::Uuid;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use headwater_runtime::Tick;

use super::super::Core;
use super::membership::{Group, Member};
use super::task;
use crate::error::{Error, ErrorKind, ErrorReason, Result};
use crate::net::cluster::Topics;

/// The first ConsumerGroupHeartbeat version that supports regex subscriptions.
const WITH_PATTERN: i16 = 1;
const NO_PATTERNS: &str = "The cluster does not support regular expressions resolution on \
    ConsumerGroupHeartbeat API version 0. It must be upgraded to use ConsumerGroupHeartbeat API \
    version >= 1 to allow to subscribe to a SubscriptionPattern.";

impl Core {
    /// Sends one heartbeat and returns the response.
    pub(super) async fn heartbeat(
        &self,
        request: &ConsumerGroupHeartbeatRequest,
        deadline: Tick,
    ) -> Result<ConsumerGroupHeartbeatResponse> {
        let link = self.cluster.route(&self.target()?, deadline).await?;
        let version = link.ready().await?.pick(ApiKey::ConsumerGroupHeartbeat, 0, i16::MAX)?;
        if version < WITH_PATTERN && request.subscribed_topic_regex.is_some() {
            if request.subscribed_topic_regex.as_deref() != Some("") {
                return Err(Error::new(ErrorKind::UnsupportedVersion, NO_PATTERNS)
                    .with_reason(ErrorReason::PatternUnsupported));
            }
            let request =
                ConsumerGroupHeartbeatRequest { subscribed_topic_regex: None, ..request.clone() };
            return self.cluster.exchange(&link, version, &request, deadline).await;
        }
        self.cluster.exchange(&link, version, request, deadline).await
    }
}

/// Sends one heartbeat and passes the response to the member's state machine.
pub(super) async fn beat(core: Rc<Core>, number: u64, request: ConsumerGroupHeartbeatRequest) {
    let Some(group) = &core.member else { return };
    let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
    let outcome = core.heartbeat(&request, deadline).await;
    let now = core.cluster.now().as_millis();
    let random = core.cluster.runtime().random_u64();
    let effect = match (&mut *group.borrow_mut(), outcome) {
        (Member::Consumer(it), Ok(response)) => {
            if let Some(message) = &response.error_message {
                tracing::debug!(code = response.error_code, reason = %message, "heartbeat refused");
            }
            it.answered(number, now, random, &response)
        }
        (Member::Consumer(it), Err(error)) => {
            tracing::debug!(%error, "heartbeat failed");
            it.unanswered(number, now, random, error)
        }
        (Member::Classic(_), _) => None,
    };
    task::after(&core, group, effect);
    learn_names(&core, group).await;
}

/// Returns the ids of the assigned topics whose names the consumer does not know yet.
fn nameless(core: &Core, group: &Group) -> Vec<Uuid> {
    let names = core.topic_names();
    match &*group.borrow() {
        Member::Consumer(it) => it.nameless(|id| names.get(&id).cloned()),
        Member::Classic(_) => Vec::new(),
    }
}

/// Looks up the names of assigned topic ids until all are known.
async fn learn_names(core: &Rc<Core>, group: &Group) {
    if group.learning.replace(true) {
        return;
    }
    let mut failures = 0;
    while !core.closing.get() {
        let ids = nameless(core, group);
        if ids.is_empty() {
            break;
        }
        let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
        if let Err(error) = core.cluster.refresh(&Topics::Ids(ids), false, deadline).await {
            tracing::debug!(%error, "cannot look up the names of assigned topics");
        }
        core.arrived.notify_waiters();
        if nameless(core, group).is_empty() {
            break;
        }
        failures += 1;
        let wait =
            core.config.client.retry_backoff.after(failures, core.cluster.runtime().random_u64());
        core.cluster.runtime().sleep(Duration::from_millis(wait)).await;
    }
    group.learning.set(false);
}
