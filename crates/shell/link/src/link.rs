//! One connection: the task that drives its machine, and the handle by which requests are made.
//!
//! The task owns the socket. Requests are encoded where they are made, put into the outbox and written in that order;
//! answers are handed to whoever waits. Who stops waiting leaves his request in flight; its answer is dropped. When a
//! request waits too long the connection is closed, as in the reference: a broker answers in order, so all behind it
//! would wait too.

mod task;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use headwater_base::config::host_port::HostPort;
use headwater_protocol::{Message, Reader, Request};
use headwater_runtime::sync::{Notify, oneshot, watch};
use headwater_runtime::{Runtime, Tick};

use self::task::Task;
use crate::backoff::Backoff;
use crate::error::{LinkError, LinkErrorKind, Result};
use crate::machine::{ConnectionMachine, DynRequest, Outgoing};
use crate::outbox::{Chunk, SharedBytes, put};
use crate::security::Security;
use crate::versions::Versions;

/// The name of the event that tells of a new connection.
pub const CONNECTED: &str = "connected";
/// The name of the event that tells why there is none.
pub const NOT_CONNECTED: &str = "not connected";

/// What holds for all links of one kind.
#[derive(Clone, Debug)]
pub struct LinkConfig {
    /// `client.id`.
    pub client_id: String,
    /// Whether the other end is asked which versions it offers. Replicas are not: they follow `metadata.version`.
    pub asks_versions: bool,
    /// How many requests may wait for their answer; one for a quorum.
    pub max_in_flight: usize,
    /// How long the answer to ApiVersions may take.
    pub request_timeout_ms: u64,
    /// How long a connection may take until it is open, longer after each failure.
    pub setup_timeout: Backoff,
    /// After so many milliseconds without a request the connection is closed.
    pub max_idle_ms: Option<u64>,
    /// The largest answer that is taken, in bytes.
    pub max_response_bytes: usize,
    /// How connections are encrypted, and who logs in.
    pub security: Security,
}

/// An answer as it came.
pub struct Answer {
    /// The frame, with the four bytes of its length.
    pub frame: Vec<u8>,
    /// Where the body begins.
    pub body: usize,
    /// Version of request and response.
    pub version: i16,
}

impl Answer {
    /// The message.
    ///
    /// # Errors
    /// Bytes that are no such message.
    pub fn decode<R: Request>(&self) -> Result<R::Response> {
        let mut reader = Reader::new(&self.frame[self.body..]);
        R::Response::decode_message(&mut reader, self.version).map_err(|error| {
            LinkError::new(LinkErrorKind::Protocol, format!("{} response: {error}", R::API.row().name))
        })
    }
}

#[derive(Clone, Debug)]
enum LinkState {
    Connecting,
    Ready,
    Closed(LinkError),
}

struct Inner {
    machine: RefCell<ConnectionMachine>,
    outbox: RefCell<VecDeque<Chunk>>,
    /// What leaves behind a login that is under way.
    held: RefCell<VecDeque<Chunk>>,
    waiting: RefCell<BTreeMap<u64, oneshot::Sender<Result<Answer>>>>,
    next_token: Cell<u64>,
    wake: Notify,
    state: watch::Sender<LinkState>,
    versions: RefCell<Option<Rc<Versions>>>,
    closing: Cell<bool>,
    /// Whoever has opened it tells of a failure.
    is_quiet: Cell<bool>,
    name: String,
}

/// A handle to a connection; clones share it. The connection is closed when all are gone and nothing waits.
#[derive(Clone)]
pub struct Link {
    inner: Rc<Inner>,
    /// Tells the task that the last handle is gone.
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
    /// Begins to connect, after so many `failures` in a row.
    pub fn open(runtime: &Runtime, config: &Rc<LinkConfig>, address: HostPort, failures: u32) -> Link {
        let machine = ConnectionMachine::new(&config.client_id).with_max_in_flight(config.max_in_flight);
        let inner = Rc::new(Inner {
            machine: RefCell::new(machine),
            outbox: RefCell::default(),
            held: RefCell::default(),
            waiting: RefCell::default(),
            next_token: Cell::new(0),
            wake: Notify::new(),
            state: watch::channel(LinkState::Connecting).0,
            versions: RefCell::default(),
            closing: Cell::new(false),
            is_quiet: Cell::new(false),
            name: address.to_string(),
        });
        let task = Task::new(inner.clone(), runtime, config);
        runtime.spawn_detached("link", task.run(address, failures));
        let guard = Rc::new(Guard(inner.clone()));
        Link { inner, _guard: guard }
    }

    /// The same for somebody who tries often: a connection that cannot be made leaves no warning in the log.
    pub fn open_quietly(runtime: &Runtime, config: &Rc<LinkConfig>, address: HostPort) -> Link {
        let link = Link::open(runtime, config, address, 0);
        link.inner.is_quiet.set(true);
        link
    }

    /// Why it is closed, if it is.
    #[must_use]
    pub fn closed(&self) -> Option<LinkError> {
        match self.inner.state.get() {
            LinkState::Closed(error) => Some(error),
            _ => None,
        }
    }

    /// Whether requests can be sent in versions that are known.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        matches!(self.inner.state.get(), LinkState::Ready)
    }

    /// What the other end offers, once it is known; nothing where it is not asked.
    #[must_use]
    pub fn versions(&self) -> Option<Rc<Versions>> {
        self.inner.versions.borrow().clone()
    }

    /// Requests that wait for their answer.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.inner.machine.borrow().in_flight()
    }

    /// Waits until requests can be sent, and gives what the other end offers.
    ///
    /// # Errors
    /// Why there is no connection.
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

    /// Sends a request and gives what waits for its answer. `shared` are the bytes that the request's
    /// [`headwater_protocol::Records::External`] left out, by token.
    ///
    /// # Errors
    /// When the connection is closed, as many requests as are allowed are in flight, or the version cannot carry what the
    /// request says.
    pub fn send<R: Request>(
        &self,
        version: i16,
        request: &R,
        shared: &[SharedBytes],
        deadline: Tick,
    ) -> Result<oneshot::Receiver<Result<Answer>>> {
        self.send_dyn(version, request, shared, deadline)
    }

    fn send_dyn(
        &self,
        version: i16,
        request: &dyn DynRequest,
        shared: &[SharedBytes],
        deadline: Tick,
    ) -> Result<oneshot::Receiver<Result<Answer>>> {
        let token = self.inner.next_token.get();
        self.inner.next_token.set(token + 1);
        self.enqueue(token, version, request, shared, Some(deadline.as_millis()))?;
        let (sender, receiver) = oneshot::channel();
        self.inner.waiting.borrow_mut().insert(token, sender);
        Ok(receiver)
    }

    /// Sends a request that has no answer; what it gives waits until the system has taken all of its bytes.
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
        let outgoing = self.inner.machine.borrow_mut().request_dyn(token, version, request, deadline_ms)?;
        put(&mut self.inner.queue().borrow_mut(), outgoing, shared);
        self.inner.wake.notify_one();
        Ok(())
    }
}

impl Inner {
    /// Where requests go.
    fn queue(&self) -> &RefCell<VecDeque<Chunk>> {
        if self.machine.borrow().is_logging_in() { &self.held } else { &self.outbox }
    }

    /// Sends a request of the connection itself.
    fn put_own(&self, outgoing: Outgoing) {
        put(&mut self.outbox.borrow_mut(), outgoing, &[]);
    }

    /// Requests may be made, and those that were held back leave.
    fn opened(&self, versions: Versions) {
        self.outbox.borrow_mut().append(&mut self.held.borrow_mut());
        if matches!(self.state.get(), LinkState::Connecting) {
            *self.versions.borrow_mut() = Some(Rc::new(versions));
            self.state.send(LinkState::Ready);
        }
    }

    /// Ends everything that waits.
    fn close(&self, error: &LinkError) {
        self.state.send(LinkState::Closed(error.clone()));
        let mut unsent = std::mem::take(&mut *self.outbox.borrow_mut());
        unsent.append(&mut self.held.borrow_mut());
        // Whatever was handed to this connection may have left.
        let error = &LinkError { may_have_left: true, ..error.clone() };
        unsent.into_iter().for_each(|chunk| chunk.end(Err(error.clone())));
        let waiting = std::mem::take(&mut *self.waiting.borrow_mut());
        for sender in waiting.into_values() {
            let _ = sender.send(Err(error.clone()));
        }
    }
}
