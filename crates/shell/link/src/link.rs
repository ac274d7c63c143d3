//! One connection: the task that drives its state machine, and the handle that sends requests.
//!
//! The task owns the socket. Callers encode requests into the outbox; the task writes them in order
//! and delivers the responses. If a caller stops waiting, its request stays in flight and the
//! response is dropped. A request timeout closes the connection, as in Kafka: a broker responds in
//! order, so all later requests would be blocked too.

mod observer;
mod task;

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_protocol::{Message, Reader, Request};
use headwater_runtime::metrics::Counter;
use headwater_runtime::sync::{Notify, oneshot, watch};
use headwater_runtime::{Runtime, Tick};

pub use self::observer::LinkWatch;
use self::task::Task;
use crate::backoff::Backoff;
use crate::error::{LinkError, LinkErrorKind, Result};
use crate::machine::{ConnectionMachine, DynRequest, Outgoing};
use crate::outbox::{Chunk, SharedBytes, put};
use crate::security::Security;
use crate::traffic::Traffic;
use crate::versions::Versions;

/// The name of the tracing event for a new connection.
pub const CONNECTED: &str = "connected";
/// The name of the tracing event for a failed connection attempt.
pub const NOT_CONNECTED: &str = "not connected";

/// Settings shared by all links of one kind.
#[derive(Clone, Debug)]
pub struct LinkConfig {
    /// `client.id`.
    pub client_id: String,
    /// Whether to send ApiVersions. Connections between replicas skip it and derive the API
    /// versions from `metadata.version`.
    pub asks_versions: bool,
    /// The limit of in-flight requests; 1 for quorum connections.
    pub max_in_flight: usize,
    /// The timeout of the ApiVersions request.
    pub request_timeout_ms: u64,
    /// The connection setup timeout, which grows after each failure.
    pub setup_timeout: Backoff,
    /// The idle timeout: the connection is closed after this many milliseconds without a request.
    pub max_idle_ms: Option<u64>,
    /// The maximum response size in bytes.
    pub max_response_bytes: usize,
    /// Encryption and authentication.
    pub security: Security,
}

/// An undecoded response.
pub struct Answer {
    /// The frame, with the four bytes of its length.
    pub frame: Vec<u8>,
    /// The position of the response body in the frame.
    pub body: usize,
    /// Version of request and response.
    pub version: i16,
}

impl Answer {
    /// Decodes the response.
    ///
    /// # Errors
    /// If the response is malformed.
    pub fn decode<R: Request>(&self) -> Result<R::Response> {
        let mut reader = Reader::new(&self.frame[self.body..]);
        R::Response::decode_message(&mut reader, self.version).map_err(|error| {
            LinkError::new(
                LinkErrorKind::Protocol,
                format!("{} response: {error}", R::API.row().name),
            )
        })
    }
}

#[derive(Clone, Debug)]
enum LinkState {
    Connecting,
    Ready,
    Closed(LinkError),
}

/// A request that awaits its response.
struct Waiting {
    response: oneshot::Sender<Result<Answer>>,
    /// How long the request asks the peer to delay the response.
    wait: Duration,
}

struct Inner {
    runtime: Runtime,
    machine: RefCell<ConnectionMachine>,
    outbox: RefCell<VecDeque<Chunk>>,
    /// Requests held back until authentication completes.
    held: RefCell<VecDeque<Chunk>>,
    waiting: RefCell<BTreeMap<u64, Waiting>>,
    next_token: Cell<u64>,
    wake: Notify,
    state: watch::Sender<LinkState>,
    versions: RefCell<Option<Rc<Versions>>>,
    traffic: OnceCell<Arc<Traffic>>,
    closing: Cell<bool>,
    /// Connection failures are not logged as warnings; the caller reports them.
    is_quiet: Cell<bool>,
    name: String,
    /// The address to which the name has led; `None` until the socket is connected.
    peer: Cell<Option<SocketAddr>>,
    /// Whether the link has a [`LinkWatch`].
    is_watched: Cell<bool>,
    /// When the peer last sent bytes, or when the link stopped being idle if that is later.
    silent_since: Cell<Tick>,
    /// When the response that the [`LinkWatch`] waits for is due.
    watched_due: Cell<Tick>,
    due_earlier: Notify,
    /// The reason for [`Link::abort`].
    aborted: RefCell<Option<LinkError>>,
}

/// A handle to a connection; clones share it. The connection closes once all handles are dropped
/// and no request is pending.
#[derive(Clone)]
pub struct Link {
    inner: Rc<Inner>,
    /// Notifies the connection's background task when the last clone of this `Link` is dropped.
    _guard: Rc<Guard>,
}

struct Guard(Rc<Inner>);

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.closing.set(true);
        self.0.wake.notify_one();
    }
}

impl Link {
    /// Starts connecting. `failures` is the number of consecutive failed attempts so far.
    pub fn open(
        runtime: &Runtime,
        config: &Rc<LinkConfig>,
        address: HostPort,
        failures: u32,
    ) -> Link {
        let machine =
            ConnectionMachine::new(&config.client_id).with_max_in_flight(config.max_in_flight);
        let inner = Rc::new(Inner {
            runtime: runtime.clone(),
            machine: RefCell::new(machine),
            outbox: RefCell::default(),
            held: RefCell::default(),
            waiting: RefCell::default(),
            next_token: Cell::new(0),
            wake: Notify::new(),
            state: watch::channel(LinkState::Connecting).0,
            versions: RefCell::default(),
            traffic: OnceCell::new(),
            closing: Cell::new(false),
            is_quiet: Cell::new(false),
            name: address.to_string(),
            peer: Cell::new(None),
            is_watched: Cell::new(false),
            silent_since: Cell::new(runtime.now()),
            watched_due: Cell::new(Tick::NEVER),
            due_earlier: Notify::new(),
            aborted: RefCell::default(),
        });
        let task = Task::new(inner.clone(), runtime, config);
        runtime.spawn_detached("link", task.run(address, failures));
        let guard = Rc::new(Guard(inner.clone()));
        Link { inner, _guard: guard }
    }

    /// Like [`Link::open`], but logs no warning if connecting fails. For callers that retry often.
    pub fn open_quietly(runtime: &Runtime, config: &Rc<LinkConfig>, address: HostPort) -> Link {
        let link = Link::open(runtime, config, address, 0);
        link.inner.is_quiet.set(true);
        link
    }

    /// Adds the connection and its traffic to `traffic`. Call it before the first `await` after
    /// opening the link. Later calls have no effect.
    pub fn count_in(&self, traffic: &Arc<Traffic>) {
        self.inner.traffic.get_or_init(|| Arc::clone(traffic));
    }

    /// The error that closed the connection, if it is closed.
    #[must_use]
    pub fn closed(&self) -> Option<LinkError> {
        match self.inner.state.get() {
            LinkState::Closed(error) => Some(error),
            _ => None,
        }
    }

    /// Whether connection setup is complete, so that requests can be sent.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        matches!(self.inner.state.get(), LinkState::Ready)
    }

    /// The peer's API versions, once known; empty if the link does not negotiate them.
    #[must_use]
    pub fn versions(&self) -> Option<Rc<Versions>> {
        self.inner.versions.borrow().clone()
    }

    /// The number of in-flight requests.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.inner.machine.borrow().in_flight()
    }

    /// Waits until requests can be sent, and returns the peer's API versions.
    ///
    /// # Errors
    /// The error that closed the connection.
    pub async fn ready(&self) -> Result<Rc<Versions>> {
        let mut state = self.inner.state.subscribe();
        loop {
            match state.get_and_update() {
                LinkState::Ready => {
                    let versions = self.inner.versions.borrow().clone();
                    return versions.ok_or_else(LinkError::closed);
                }
                LinkState::Closed(error) => return Err(error),
                LinkState::Connecting => state.changed().await.map_err(|_| LinkError::closed())?,
            }
        }
    }

    /// Sends a request and returns the receiver of its response. `shared` holds the bytes of the
    /// request's [`headwater_protocol::Records::External`] fields, indexed by token.
    ///
    /// # Errors
    /// If the connection is closed, the in-flight limit is reached, or the version cannot express
    /// the request.
    pub fn send<R: Request>(
        &self,
        version: i16,
        request: &R,
        shared: &[SharedBytes],
        deadline: Tick,
    ) -> Result<oneshot::Receiver<Result<Answer>>> {
        self.send_dyn(version, request, shared, Duration::ZERO, deadline)
    }

    /// Like [`Link::send`], for a request that asks the peer to delay its response for up to
    /// `wait`. The link is not [overdue](Link::is_overdue) during that time.
    ///
    /// # Errors
    /// As for [`Link::send`].
    pub fn send_long_poll<R: Request>(
        &self,
        version: i16,
        request: &R,
        wait: Duration,
        deadline: Tick,
    ) -> Result<oneshot::Receiver<Result<Answer>>> {
        self.send_dyn(version, request, &[], wait, deadline)
    }

    fn send_dyn(
        &self,
        version: i16,
        request: &dyn DynRequest,
        shared: &[SharedBytes],
        wait: Duration,
        deadline: Tick,
    ) -> Result<oneshot::Receiver<Result<Answer>>> {
        let token = self.inner.next_token.get();
        self.inner.next_token.set(token + 1);
        self.enqueue(token, version, request, shared, Some(deadline.as_millis()))?;
        let (response, receiver) = oneshot::channel();
        self.inner.waiting.borrow_mut().insert(token, Waiting { response, wait });
        self.inner.wake_watch();
        Ok(receiver)
    }

    /// Sends a request that has no response. The receiver completes once all bytes are written to
    /// the socket.
    ///
    /// # Errors
    /// As for [`Link::send`].
    pub fn send_unanswered<R: Request>(
        &self,
        version: i16,
        request: &R,
        shared: &[SharedBytes],
    ) -> Result<oneshot::Receiver<Result<()>>> {
        self.enqueue(0, version, request, shared, None)?;
        let (sender, receiver) = oneshot::channel();
        self.inner.queue().borrow_mut().push_back(Chunk::Mark(sender));
        self.inner.wake_watch();
        Ok(receiver)
    }

    fn enqueue(
        &self,
        token: u64,
        version: i16,
        request: &dyn DynRequest,
        shared: &[SharedBytes],
        deadline_ms: Option<u64>,
    ) -> Result<()> {
        if let Some(error) = self.closed() {
            return Err(LinkError { may_have_left: false, ..error });
        }
        if self.inner.is_idle() {
            self.inner.restart_silence();
        }

        let outgoing =
            self.inner.machine.borrow_mut().request_dyn(token, version, request, deadline_ms)?;
        put(&mut self.inner.queue().borrow_mut(), outgoing, shared);
        self.inner.count(|it| &it.requests, 1);
        self.inner.wake.notify_one();
        Ok(())
    }
}

impl Inner {
    fn count(&self, counter: impl Fn(&Traffic) -> &Counter, amount: usize) {
        if let Some(traffic) = self.traffic.get() {
            counter(traffic).add_shared(amount as u64);
        }
    }

    /// Whether no request is queued or in flight.
    fn is_idle(&self) -> bool {
        self.machine.borrow().in_flight() == 0 && self.outbox.borrow().is_empty()
    }

    /// The queue that new requests go to: a holding queue during authentication, otherwise the
    /// write queue.
    fn queue(&self) -> &RefCell<VecDeque<Chunk>> {
        if self.machine.borrow().is_logging_in() { &self.held } else { &self.outbox }
    }

    /// Queues an ApiVersions or SASL request.
    fn queue_setup_request(&self, outgoing: Outgoing) {
        put(&mut self.outbox.borrow_mut(), outgoing, &[]);
    }

    /// Marks the link as ready and releases the requests that were held back.
    fn opened(&self, versions: Versions) {
        self.outbox.borrow_mut().append(&mut self.held.borrow_mut());
        if matches!(self.state.get(), LinkState::Connecting) {
            *self.versions.borrow_mut() = Some(Rc::new(versions));
            self.state.send(LinkState::Ready);
        }
    }

    /// Fails all pending requests.
    fn close(&self, error: &LinkError) {
        self.state.send(LinkState::Closed(error.clone()));
        let mut unsent = std::mem::take(&mut *self.outbox.borrow_mut());
        unsent.append(&mut self.held.borrow_mut());
        // Report every pending request as possibly sent, because any of them may have reached the
        // peer.
        let error = &LinkError { may_have_left: true, ..error.clone() };
        unsent.into_iter().for_each(|chunk| chunk.end(Err(error.clone())));
        let waiting = std::mem::take(&mut *self.waiting.borrow_mut());
        for request in waiting.into_values() {
            let _ = request.response.send(Err(error.clone()));
        }
    }
}
