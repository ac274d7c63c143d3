//! The pool of connections over which this node sends Raft requests to the controllers.
//!
//! Each request has a connection to itself: responses come in order, so a fetch that waits would
//! hold a vote back. A connection that has served is kept for the next request.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_base::config::host_port::HostPort;
use headwater_link::{Backoff, Link, LinkConfig, LinkError, LinkErrorKind, Traffic};
use headwater_raft::messages::{Request, Response};
use headwater_raft::{Event, NoResponse, RequestId};
use headwater_runtime::sync::mpsc;
use headwater_runtime::{Runtime, Tick};

use super::config::QuorumConfig;

/// The maximum number of idle connections to keep, and also of unresponsive addresses to remember.
/// Beyond it, the oldest is evicted.
const MOST: usize = 32;
/// The response size limit. It must fit the largest metadata batch, because the first batch is
/// always sent whole.
const MAX_RESPONSE_BYTES: usize = 64 << 20;

pub(super) struct QuorumLinks {
    pool: Rc<Pool>,
    responses: mpsc::Receiver<Event>,
}

struct Pool {
    runtime: Runtime,
    config: Rc<LinkConfig>,
    traffic: Arc<Traffic>,
    idle: RefCell<VecDeque<(HostPort, Link)>>,
    /// The last error of each unresponsive address, so that each cause is logged once.
    silent: RefCell<VecDeque<(HostPort, LinkErrorKind)>>,
    responses: mpsc::Sender<Event>,
}

impl QuorumLinks {
    pub(super) fn new(runtime: &Runtime, config: &QuorumConfig, traffic: Arc<Traffic>) -> Self {
        let timeout_ms = config.raft.timeouts.request_ms.unsigned_abs();
        let config = Rc::new(LinkConfig {
            client_id: format!("raft-client-{}", config.controller.node_id),
            asks_versions: true,
            max_in_flight: 1,
            request_timeout_ms: timeout_ms,
            setup_timeout: Backoff::new(timeout_ms, timeout_ms),
            max_idle_ms: None,
            max_response_bytes: MAX_RESPONSE_BYTES,
            security: config.link.security(),
        });
        let (sender, responses) = mpsc::channel(MOST);
        let (idle, silent) = (RefCell::default(), RefCell::default());
        Self {
            pool: Rc::new(Pool {
                runtime: runtime.clone(),
                config,
                traffic,
                idle,
                silent,
                responses: sender,
            }),
            responses,
        }
    }

    /// Sends a request; [`QuorumLinks::response`] returns the outcome.
    pub(super) fn send(&self, id: RequestId, to: HostPort, request: Request) {
        let pool = Rc::clone(&self.pool);
        self.pool.runtime.spawn_detached("quorum request", async move {
            let timeout = Duration::from_millis(pool.config.request_timeout_ms);
            let asking = pool.ask(&to, &request, pool.runtime.now() + timeout);
            let response = pool.runtime.timeout(timeout, asking).await.unwrap_or_else(|_| {
                pool.failed(&to, &LinkError::new(LinkErrorKind::Timeout, "no response in time"));
                Err(NoResponse::Lost)
            });
            // Ignore a failure to deliver the response: the quorum task may have ended.
            let _ = pool.responses.send(Event::Response { id, response }).await;
        });
    }

    /// Waits for the next response to, or failure of, an outgoing Raft request. Cancel-safe.
    pub(super) async fn response(&mut self) -> Event {
        self.responses.recv().await.expect("the pool keeps a sender")
    }
}

impl Pool {
    async fn ask(
        &self,
        to: &HostPort,
        request: &Request,
        deadline: Tick,
    ) -> Result<Response, NoResponse> {
        // Try a pooled connection first. If it fails, retry on a new one, which shows whether the
        // peer is down; all quorum requests are safe to repeat.
        if let Some(link) = take(&self.idle, to)
            && let Ok(response) = exchange(&link, request, deadline).await
        {
            return Ok(self.served(to, link, response));
        }
        let link = Link::open_quietly(&self.runtime, &self.config, to.clone());
        link.count_in(&self.traffic);
        match exchange(&link, request, deadline).await {
            Ok(response) => Ok(self.served(to, link, response)),
            Err(error) => {
                self.failed(to, &error);
                Err(if error.kind == LinkErrorKind::Disconnected {
                    NoResponse::Refused
                } else {
                    NoResponse::Lost
                })
            }
        }
    }

    fn served(&self, to: &HostPort, link: Link, response: Response) -> Response {
        put(&self.idle, to, link);
        let before = take(&self.silent, to);
        if is_from_another_cluster(&response) {
            let kind = LinkErrorKind::Refused(ErrorCode::InconsistentClusterId);
            if before != Some(kind) {
                tracing::warn!(
                    address = %to,
                    "the node at a controller's address belongs to another cluster; if it lost its \
                     data, it must rejoin"
                );
            }
            put(&self.silent, to, kind);
        } else if before.is_some() {
            tracing::info!(address = %to, "a controller responds again");
        }
        response
    }

    fn failed(&self, to: &HostPort, error: &LinkError) {
        // After a connection to a controller fails, drop the other idle connections to its address
        // too, instead of waiting for each to fail.
        self.idle.borrow_mut().retain(|(address, _)| address != to);
        if take(&self.silent, to) != Some(error.kind) {
            tracing::warn!(address = %to, %error, "a controller does not respond");
        }
        put(&self.silent, to, error.kind);
    }
}

fn is_from_another_cluster(response: &Response) -> bool {
    let error_code = match response {
        Response::Vote(it) => it.error_code,
        Response::BeginQuorumEpoch(it) => it.error_code,
        Response::EndQuorumEpoch(it) => it.error_code,
        Response::Fetch(it) => it.error_code,
        _ => return false,
    };
    error_code == ErrorCode::InconsistentClusterId.code()
}

fn take<T>(list: &RefCell<VecDeque<(HostPort, T)>>, of: &HostPort) -> Option<T> {
    let mut list = list.borrow_mut();
    let at = list.iter().position(|(address, _)| address == of)?;
    list.remove(at).map(|(_, value)| value)
}

fn put<T>(list: &RefCell<VecDeque<(HostPort, T)>>, of: &HostPort, value: T) {
    let mut list = list.borrow_mut();
    list.push_front((of.clone(), value));
    list.truncate(MOST);
}

async fn exchange(link: &Link, request: &Request, deadline: Tick) -> Result<Response, LinkError> {
    Ok(match request {
        Request::Vote(request) => send(link, request, deadline).await?.into(),
        Request::BeginQuorumEpoch(request) => send(link, request, deadline).await?.into(),
        Request::EndQuorumEpoch(request) => send(link, request, deadline).await?.into(),
        Request::Fetch(request) => send(link, request, deadline).await?.into(),
        Request::FetchSnapshot(request) => send(link, request, deadline).await?.into(),
        Request::AddRaftVoter(request) => send(link, request, deadline).await?.into(),
        Request::RemoveRaftVoter(request) => send(link, request, deadline).await?.into(),
        Request::UpdateRaftVoter(request) => send(link, request, deadline).await?.into(),
        Request::ApiVersions(request) => send(link, request, deadline).await?.into(),
    })
}

/// Sends one request in the highest common version and returns the response.
pub(super) async fn send<R: headwater_protocol::Request>(
    link: &Link,
    request: &R,
    deadline: Tick,
) -> Result<R::Response, LinkError> {
    let version = link.ready().await?.pick(R::API, 0, i16::MAX)?;
    let answer = link.send(version, request, &[], deadline)?;
    answer.await.map_err(|_| LinkError::closed())??.decode::<R>()
}
