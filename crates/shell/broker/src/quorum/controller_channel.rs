//! Sends requests to the active controller on another node (`NodeToControllerChannelManager`).
//!
//! A request is retried until it gets a response or times out. It goes to the quorum leader, and to
//! the next leader if that one changes, is unreachable or returns NOT_CONTROLLER. There are two
//! queues with separate connections, so that a heartbeat never waits for a client's request. Each
//! has one request in flight.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, LeaderEpoch, NodeId};
use headwater_link::{Backoff, Destination, Link, LinkConfig, LinkErrorKind};
use headwater_protocol::{ApiKey, Message, Request};
use headwater_runtime::sync::{Either, lock, mpsc, oneshot, select2, watch};
use headwater_runtime::{LineLimit, LocalBoxFuture, Runtime, Tick};

use super::error::{InternalError, SubmitError};
use super::quorum_links::send;
use crate::tls::links::LinkSecurity;

/// The capacity of each queue; senders wait when it is full.
const QUEUE: usize = 1024;
/// How long a request is retried (`NodeToControllerChannelManager`, `retryTimeoutMs`).
const PATIENCE: Duration = Duration::from_secs(60);
/// How long a heartbeat is retried. It is short, because the next heartbeat supersedes it.
const HEARTBEAT_PATIENCE: Duration = Duration::from_millis(4_500);
/// The back-off before a request to the controller is retried.
const AGAIN: Duration = Duration::from_millis(50);
/// The timeout of one request attempt to the controller. It equals the default of
/// `controller.socket.timeout.ms`.
const ANSWER_MOST: Duration = Duration::from_secs(30);
/// The response size limit, well above any real response.
const MAX_RESPONSE_BYTES: usize = 64 << 20;

/// The location of the active controller: unknown, this node, or another node's address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Location {
    Unknown,
    /// The active controller is on this node, so no connection is needed.
    Local,
    Remote {
        id: NodeId,
        address: HostPort,
        /// The quorum leader's epoch. A change resends the pending request, because a re-elected
        /// leader may have lost it in a power failure.
        epoch: LeaderEpoch,
    },
}

/// A channel for requests to the active controller. Cheap to clone, and usable from any core.
#[derive(Clone)]
pub struct ControllerChannel {
    heartbeats: mpsc::Sender<Box<dyn Call>>,
    requests: mpsc::Sender<Box<dyn Call>>,
    offered: Arc<AdvertisedVersions>,
    controller: watch::Receiver<Location>,
    runtime: Runtime,
}

/// The version ranges that the controller last advertised, by API key.
#[derive(Default)]
struct AdvertisedVersions(Mutex<BTreeMap<i16, (i16, i16)>>);

/// A type-erased request and its reply channel.
trait Call: Send {
    /// Sends the request to the controller once. Returns true if no retry is needed, because the
    /// caller got a result or has stopped waiting.
    fn ask<'a>(&'a mut self, link: &'a Link, now: Tick) -> LocalBoxFuture<'a, bool>;

    fn deadline(&self) -> Tick;

    /// Completes the pending controller request with a timeout error.
    fn give_up(self: Box<Self>);
}

type Reply<R> = oneshot::Sender<Result<<R as Request>::Response, SubmitError>>;

struct PendingRequest<R: Request> {
    request: R,
    deadline: Tick,
    reply: Option<Reply<R>>,
}

impl ControllerChannel {
    /// Starts the two tasks that send requests to the active controller, on this core: one for
    /// heartbeats and one for other requests.
    pub(super) fn start(
        runtime: &Runtime,
        node_id: NodeId,
        security: &LinkSecurity,
        controller: &watch::Receiver<Location>,
    ) -> Self {
        let offered = Arc::new(AdvertisedVersions::default());
        let open = |name: &str| {
            let (sender, queue) = mpsc::channel(QUEUE);
            let link = LinkConfig {
                client_id: format!("{node_id}-{name}"),
                asks_versions: true,
                max_in_flight: 1,
                request_timeout_ms: ANSWER_MOST.as_millis() as u64,
                setup_timeout: Backoff::new(2_000, 10_000),
                max_idle_ms: None,
                max_response_bytes: MAX_RESPONSE_BYTES,
                security: security.security(),
            };

            let answering =
                run(runtime.clone(), link, queue, controller.clone(), Arc::clone(&offered));
            runtime.spawn_detached("controller channel", answering);
            sender
        };

        let (heartbeats, requests) = (open("heartbeat"), open("forwarding"));
        Self {
            heartbeats,
            requests,
            offered,
            controller: controller.clone(),
            runtime: runtime.clone(),
        }
    }

    /// The controller's version range for an API; `None` until a controller has advertised it.
    #[must_use]
    pub fn offered(&self, key: ApiKey) -> Option<(i16, i16)> {
        lock(&self.offered.0).get(&key.code()).copied()
    }

    /// Waits until an active controller is known, or until the quorum's task has ended.
    pub async fn found(&self) {
        // Ignore an error: it means that the quorum task has ended, and that task reports the
        // cause.
        let _ = self.controller.clone().wait_for(|location| *location != Location::Unknown).await;
    }

    /// Sends a request to the active controller, following leader changes.
    ///
    /// # Errors
    /// [`SubmitError::TimedOut`] if no controller responds in time; [`SubmitError::NotController`]
    /// if this node has become the active controller meanwhile.
    pub async fn ask<R>(&self, request: R) -> Result<R::Response, SubmitError>
    where
        R: Request + Send + 'static,
        R::Response: Send,
    {
        let is_heartbeat = matches!(R::API, ApiKey::BrokerHeartbeat | ApiKey::BrokerRegistration);
        let (queue, patience) = if is_heartbeat {
            (&self.heartbeats, HEARTBEAT_PATIENCE)
        } else {
            (&self.requests, PATIENCE)
        };
        let (reply, answer) = oneshot::channel();
        let deadline = self.runtime.now() + patience;
        let call = Box::new(PendingRequest { request, deadline, reply: Some(reply) });
        queue.send(call).await.map_err(|_| SubmitError::NotController)?;
        answer.await.unwrap_or(Err(SubmitError::NotController))
    }
}

impl<R> Call for PendingRequest<R>
where
    R: Request + Send + 'static,
    R::Response: Send,
{
    fn ask<'a>(&'a mut self, link: &'a Link, now: Tick) -> LocalBoxFuture<'a, bool> {
        Box::pin(async move {
            if self.reply.as_ref().is_none_or(oneshot::Sender::is_closed) {
                return true;
            }
            let deadline = self.deadline.min(now + ANSWER_MOST);
            let outcome = match send(link, &self.request, deadline).await {
                Ok(answer) if is_from_controller(&answer) => Ok(answer),
                Err(error) if error.kind == LinkErrorKind::UnsupportedVersion => {
                    Err(SubmitError::Unexpected(InternalError::UnsupportedVersion(error)))
                }
                Ok(_) | Err(_) => return false,
            };
            if let Some(reply) = self.reply.take() {
                // Ignore a failure to send the result: the caller may have stopped waiting.
                let _ = reply.send(outcome);
            }
            true
        })
    }

    fn deadline(&self) -> Tick {
        self.deadline
    }

    fn give_up(self: Box<Self>) {
        if let Some(reply) = self.reply {
            // Ignore a failure to send the timeout error: the caller may have stopped waiting.
            let _ = reply.send(Err(SubmitError::TimedOut));
        }
    }
}

fn is_from_controller(answer: &impl Message) -> bool {
    let mut is_controller = true;
    answer.visit_error_codes(&mut |code| is_controller &= code != ErrorCode::NotController.code());
    is_controller
}

/// Sends the requests of one queue sequentially.
async fn run(
    runtime: Runtime,
    config: LinkConfig,
    mut queue: mpsc::Receiver<Box<dyn Call>>,
    mut controller: watch::Receiver<Location>,
    offered: Arc<AdvertisedVersions>,
) {
    static LINES: LineLimit = LineLimit::new();

    let config = Rc::new(config);
    let mut destination: Option<Destination> = None;
    while let Some(mut call) = queue.recv().await {
        loop {
            if runtime.now() >= call.deadline() {
                if let Some(unlogged) = LINES.admit(runtime.now()) {
                    tracing::warn!(unlogged, "no controller responds");
                }
                call.give_up();
                break;
            }

            let (id, address) = match controller.get_and_update() {
                Location::Remote { id, address, .. } => (id, address),
                // The active controller is now on this node. Drop the request, which gives its
                // caller `NotController`.
                Location::Local => break,
                // No active controller is known, so wait for an election or the request's deadline.
                Location::Unknown => {
                    match select2(controller.changed(), runtime.sleep_until(call.deadline())).await
                    {
                        Either::First(Err(_)) => return,
                        _ => continue,
                    }
                }
            };

            if destination.as_ref().is_none_or(|known| *known.address() != address) {
                tracing::debug!(controller = %id, %address, "asking another controller");
                destination = Some(Destination::new(address));
            }
            let link =
                destination.as_mut().map(|it| it.link(&runtime, &config, Backoff::new(50, 1_000)));
            if let Some(Ok(link)) = link {
                // Also watch for a leader change: a hung controller never responds and is soon
                // replaced.
                match select2(call.ask(&link, runtime.now()), controller.changed()).await {
                    Either::First(true) => {
                        if let Some(versions) = link.versions() {
                            *lock(&offered.0) = versions.ranges().collect();
                        }
                        break;
                    }
                    Either::First(false) => {}
                    // Stop sending requests, because the metadata quorum task has ended.
                    Either::Second(Err(_)) => return,
                    Either::Second(Ok(())) => {
                        destination = None;
                        continue;
                    }
                }
            }

            runtime.sleep(AGAIN).await;
        }
    }
}
