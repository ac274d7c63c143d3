//! The share consumer's background work: heartbeats, metadata, and closing.

use std::rc::Rc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::messages::metadata_response::MetadataResponseTopic;
use headwater_protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use headwater_runtime::sync::select2;

use super::Core;
use crate::error::{Error, ErrorKind, Result, check_with};
use crate::net::cluster::Topics;
use crate::net::routing::Target;

const DISABLED: &str = "The cluster does not support the share group protocol. To use share \
                        groups, the cluster must have the share group protocol enabled: \
                        kafka-features --bootstrap-server HOST:PORT upgrade --feature \
                        share.version=1";

/// The retry delay after an error that is reported to the application.
const FATAL_RETRY_MS: u64 = 1_000;
/// How long closing waits for the coordinator. After that the member's session times out there.
const LEAVE_TIMEOUT_MS: u64 = 5_000;

/// Sends heartbeats until the consumer closes.
pub(super) async fn run(core: Rc<Core>) {
    let mut failures = 0;
    while core.check_open().is_ok() {
        let woken = core.wake_membership.notified();

        let now_ms = core.cluster.now().as_millis();
        let stall_ms =
            core.last_poll.get().as_millis().saturating_add(core.config.max_poll_interval_ms);
        if now_ms >= stall_ms && core.member.borrow_mut().set_stalled(true) {
            tracing::warn!(
                group = core.config.group,
                "no poll within max.poll.interval.ms: leaving the share group"
            );
        }

        let deadline_ms = core.member.borrow().deadline_ms();
        match deadline_ms {
            Some(at_ms) if at_ms <= now_ms => {
                drop(woken);
                // Cancel the heartbeat when the consumer closes, so that an unreachable coordinator
                // does not delay the close.
                select2(heartbeat(&core, &mut failures), closing(&core)).await;
            }
            Some(at_ms) => {
                let wait = Duration::from_millis(at_ms.min(stall_ms.max(now_ms + 1)) - now_ms);
                select2(woken, core.cluster.runtime().sleep(wait)).await;
            }
            None => woken.await,
        }
    }

    close(&core).await;
}

async fn closing(core: &Core) {
    while core.check_open().is_ok() {
        core.wake_membership.notified().await;
    }
}

async fn heartbeat(core: &Core, failures: &mut u32) {
    let outcome = send_heartbeat(core, core.config.client.request_timeout_ms).await;
    let now_ms = core.cluster.now().as_millis();
    let error = match outcome {
        Ok(response) => {
            *failures = 0;
            core.member.borrow_mut().succeeded(now_ms, &response);
            return core.changed.notify_waiters();
        }
        Err(error) => error,
    };
    tracing::debug!(%error, "share group heartbeat failed");
    *failures = failures.saturating_add(1);
    let retry_ms =
        core.config.client.retry_backoff.after(*failures, core.cluster.runtime().random_u64());
    let is_removed = core.member.borrow_mut().failed(now_ms + retry_ms, error.code());
    if error.retriable() {
        core.cluster.lost(&Target::Group(core.config.group.clone()));
    } else if !is_removed {
        core.member.borrow_mut().failed(now_ms + FATAL_RETRY_MS, None);
        let is_disabled = error.kind() == ErrorKind::UnsupportedVersion
            || error.is(ErrorCode::UnsupportedVersion);
        core.report(if is_disabled {
            Error::new(ErrorKind::UnsupportedVersion, DISABLED)
        } else {
            error
        });
    }
}

async fn send_heartbeat(core: &Core, timeout_ms: u64) -> Result<ShareGroupHeartbeatResponse> {
    let request = core.member.borrow_mut().heartbeat();
    let deadline = core.cluster.after_ms(timeout_ms);
    let link = core.cluster.route(&Target::Group(core.config.group.clone()), deadline).await?;
    let response = core.cluster.ask(&link, &request, deadline).await?;
    check_with(response.error_code, response.error_message.as_deref()).map(|()| response)
}

async fn close(core: &Rc<Core>) {
    core.send_requests(false);
    core.wait_until(|state| state.nodes.values().all(|node| node.session.is_closed())).await;
    core.member.borrow_mut().subscribe(Default::default());
    let is_member = core.member.borrow().deadline_ms().is_some();
    if is_member && let Err(error) = send_heartbeat(core, LEAVE_TIMEOUT_MS).await {
        tracing::debug!(%error, "cannot leave the share group");
    }
    core.cluster.close();
    core.state.borrow_mut().is_closed = true;
    core.changed.notify_waiters();
}

impl Core {
    /// Refreshes the subscribed topics in the background, one request at a time.
    pub(super) fn refresh_metadata(self: &Rc<Self>) {
        let topics = self.member.borrow().topics().to_vec();
        if topics.is_empty() || std::mem::replace(&mut self.state.borrow_mut().is_refreshing, true)
        {
            return;
        }
        let core = Rc::clone(self);
        self.cluster.runtime().spawn_detached("share-metadata", async move {
            let cluster = &core.cluster;
            let client = &core.config.client;
            let deadline = cluster.after_ms(client.request_timeout_ms);
            match cluster.refresh(&Topics::Named(topics), core.config.create_topics, deadline).await
            {
                Ok(response) => response
                    .topics
                    .iter()
                    .filter_map(topic_error)
                    .for_each(|error| core.report(error)),
                Err(error) => tracing::debug!(%error, "cannot refresh the metadata"),
            }
            core.changed.notify_waiters();
            let pause_ms = client.retry_backoff.after(1, cluster.runtime().random_u64());
            cluster.runtime().sleep(Duration::from_millis(pause_ms)).await;
            core.state.borrow_mut().is_refreshing = false;
        });
    }
}

fn topic_error(topic: &MetadataResponseTopic) -> Option<Error> {
    let code = ErrorCode::from_code(topic.error_code);
    let name = topic.name.as_deref().unwrap_or_default();
    let message = match code {
        ErrorCode::TopicAuthorizationFailed => format!("Not authorized to access topics: [{name}]"),
        ErrorCode::InvalidTopicException => format!("Invalid topics: [{name}]"),
        _ => return None,
    };
    Some(Error::api(code, Some(message)))
}
