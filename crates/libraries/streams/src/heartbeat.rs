//! Sends the group heartbeats of one stream thread. This runs on the control thread, so heartbeats
//! continue while the stream thread is busy in user code.

use std::time::Duration;

use headwater_client::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use headwater_client::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;
use headwater_client::{Admin, Target};
use headwater_runtime::Tick;
use headwater_runtime::sync::lock;

use crate::error::Result;
use crate::instance::{Instance, ThreadLink};
use crate::machine::assignment::host_map;
use crate::machine::member::Step;

/// The bounds of a request's timeout. Between them it is half the session timeout, so that a second
/// attempt can still save the session.
const MIN_REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
const MAX_REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const LEAVE_TIMEOUT: Duration = Duration::from_secs(3);
/// With version 0, a new coordinator asks for the task offsets at once. With version 1 it would
/// assign tasks without them for up to a minute.
const HEARTBEAT_VERSION: i16 = 0;

/// Runs until the member has left the group, or could not join it.
pub(crate) async fn run(instance: &Instance, index: usize) -> Result<()> {
    let admin = instance.admin(&format!("StreamThread-{}-member", index + 1))?;
    let runtime = &instance.runtime;
    let link = &instance.threads[index];
    let group = instance.topology.application_id();
    let coordinator = Target::Group(group.to_owned());

    loop {
        let step = link.member().next(runtime.now().as_millis(), || instance.task_offsets());
        match step {
            Step::WaitUntil(due_ms) => {
                let due = Tick(due_ms.saturating_mul(1_000_000));
                let _ = runtime.timeout_at(due, link.wake_member.notified()).await;
                continue;
            }
            Step::Heartbeat(request) => {
                let is_unchanged = heartbeat(instance, link, &admin, &request).await;
                let failure = link.member().failure().cloned();
                if let Some(error) = failure {
                    instance.fail(error);
                }
                // Do not wake a pooled stream thread for a heartbeat response that changes nothing.
                if is_unchanged && instance.config.placement.is_some() {
                    continue;
                }
            }
            Step::Describe => {
                let request = StreamsGroupDescribeRequest {
                    group_ids: vec![group.to_owned()],
                    ..Default::default()
                };
                let response = admin.call_once(&coordinator, &request, request_timeout(link)).await;
                link.member()
                    .on_description(response.as_ref().ok().and_then(|it| it.groups.first()));
            }
            Step::Leave(request) => {
                if link.member().is_lost() {
                    tracing::warn!(
                        group,
                        "leaving the group: a stream thread was busy for max.poll.interval.ms"
                    );
                }
                if let Err(error) = admin.call_once(&coordinator, &*request, LEAVE_TIMEOUT).await {
                    tracing::warn!(
                        group, %error, "cannot leave the group; the session will time out"
                    );
                }
            }
            Step::End => break,
        }

        link.wake_thread.notify_one();
    }

    admin.close();
    Ok(())
}

fn request_timeout(link: &ThreadLink) -> Duration {
    let half = Duration::from_millis(link.member().session_timeout_ms() / 2);
    half.clamp(MIN_REQUEST_TIMEOUT, MAX_REQUEST_TIMEOUT)
}

/// Sends a StreamsGroupHeartbeat and applies the response. Returns whether the member's assignment
/// was stable both before and after it.
async fn heartbeat(
    instance: &Instance,
    link: &ThreadLink,
    admin: &Admin,
    request: &StreamsGroupHeartbeatRequest,
) -> bool {
    let group = &request.group_id;
    let coordinator = Target::Group(group.clone());
    let outcome = admin
        .call_once_up_to(HEARTBEAT_VERSION, &coordinator, request, request_timeout(link))
        .await;
    let mut member = link.member();
    let now_ms = instance.runtime.now().as_millis();
    let response = match outcome {
        Ok(response) => response,
        Err(error) => {
            tracing::debug!(group, %error, "heartbeat failed");
            member.on_error(now_ms, &error);
            return false;
        }
    };

    let old_status = member.status().map(str::to_owned);
    let was_settled = member.is_settled();
    member.on_response(now_ms, &response);
    if instance.config.placement.is_some() {
        member.align_heartbeat(now_ms);
    }

    if let Some(status) = member.status().filter(|status| Some(*status) != old_status.as_deref()) {
        tracing::info!(group, status, "waiting for an assignment");
    }
    if let Some(members) = &response.partitions_by_user_endpoint {
        *lock(&instance.hosts) = host_map(members);
    }
    was_settled && member.is_settled()
}
