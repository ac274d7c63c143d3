//! Sends single requests to other brokers, pipelined over one connection to each.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Mutex;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::NodeConfig;
use headwater_base::{ErrorCode, NodeId};
use headwater_link::{Backoff, Destination, Link, LinkConfig, LinkError};
use headwater_protocol::Request;
use headwater_runtime::sync::{Permits, lock, mpsc, oneshot};
use headwater_runtime::{LocalBoxFuture, Runtime, Tick};

use super::RemoteBroker;
use super::batching::{MAX_RESPONSE_BYTES, QUEUE, RECONNECT_MS, SETUP_MS};
use crate::tls::links::LinkSecurity;

/// The maximum number of in-flight requests on one connection.
const MAX_IN_FLIGHT: usize = 64;

struct Call {
    address: HostPort,
    run: Box<dyn FnOnce(Link) -> LocalBoxFuture<'static, ()> + Send>,
}

pub(crate) struct InterBrokerSender {
    runtime: Runtime,
    client_id: String,
    timeout: Duration,
    security: LinkSecurity,
    queues: Mutex<BTreeMap<NodeId, mpsc::Sender<Call>>>,
}

impl InterBrokerSender {
    /// Creates a sender of inter-broker requests. `name` becomes part of the client id.
    pub(crate) fn new(
        runtime: Runtime,
        config: &NodeConfig,
        security: LinkSecurity,
        name: &str,
    ) -> Self {
        let client_id = format!("broker-{}-{name}", config.node_id);
        Self {
            runtime,
            client_id,
            timeout: config.request_timeout(),
            security,
            queues: Mutex::default(),
        }
    }

    /// Sends a request in the highest version that both brokers have.
    ///
    /// # Errors
    /// NETWORK_EXCEPTION if there is no response in time. The broker may still have carried the
    /// request out.
    pub(crate) async fn send<R>(
        &self,
        to: RemoteBroker,
        request: R,
        timeout: Duration,
    ) -> Result<R::Response, ErrorCode>
    where
        R: Request<Response: Send> + Send + 'static,
    {
        let (reply, response) = oneshot::channel();
        let deadline = self.runtime.now() + timeout;
        let broker = to.id;
        let run = move |link: Link| -> LocalBoxFuture<'static, ()> {
            Box::pin(async move {
                match exchange(&link, &request, deadline, || reply.is_closed()).await {
                    Ok(response) => drop(reply.send(response)),
                    Err(error) => {
                        tracing::debug!(%broker, %error, api = R::API.row().name, "request failed")
                    }
                }
            })
        };
        let call = Call { address: to.address, run: Box::new(run) };
        // If the queue is full, the request is dropped and its closed reply channel yields
        // NETWORK_EXCEPTION.
        drop(lock(&self.queues).entry(broker).or_insert_with(|| self.connect()).try_send(call));
        let response = self.runtime.timeout_at(deadline, response).await;
        response.ok().and_then(Result::ok).ok_or(ErrorCode::NetworkException)
    }

    /// Spawns the task that sends requests to one other broker, and returns its queue. The task
    /// ends when the queue is dropped.
    fn connect(&self) -> mpsc::Sender<Call> {
        let (sender, calls) = mpsc::channel(QUEUE);
        let config = LinkConfig {
            client_id: self.client_id.clone(),
            asks_versions: true,
            max_in_flight: MAX_IN_FLIGHT,
            request_timeout_ms: self.timeout.as_millis() as u64,
            setup_timeout: Backoff::new(SETUP_MS.0, SETUP_MS.1),
            max_idle_ms: None,
            max_response_bytes: MAX_RESPONSE_BYTES,
            security: self.security.security(),
        };
        self.runtime.spawn_detached(
            "inter-broker sender",
            serve(self.runtime.clone(), Rc::new(config), calls),
        );
        sender
    }
}

async fn serve(runtime: Runtime, config: Rc<LinkConfig>, mut calls: mpsc::Receiver<Call>) {
    let in_flight = Permits::new(MAX_IN_FLIGHT as u64);
    let backoff = Backoff::new(RECONNECT_MS.0, RECONNECT_MS.1);
    let mut current: Option<Destination> = None;
    while let Some(Call { address, run }) = calls.recv().await {
        let permit = in_flight.acquire(1).await;
        current.take_if(|known| *known.address() != address);
        let destination = current.get_or_insert_with(|| Destination::new(address));
        // During the reconnect back-off, fail a request immediately instead of queueing it, because
        // its partition may have a different leader by the next attempt.
        if let Ok(link) = destination.link(&runtime, &config, backoff) {
            runtime.spawn_detached("inter-broker request", async move {
                run(link).await;
                drop(permit);
            });
        }
    }
}

async fn exchange<R: Request>(
    link: &Link,
    request: &R,
    deadline: Tick,
    is_abandoned: impl Fn() -> bool,
) -> Result<R::Response, LinkError> {
    let version = link.ready().await?.pick(R::API, 0, i16::MAX)?;
    if is_abandoned() {
        return Err(LinkError::closed());
    }
    link.send(version, request, &[], deadline)?
        .await
        .map_err(|_| LinkError::closed())??
        .decode::<R>()
}
