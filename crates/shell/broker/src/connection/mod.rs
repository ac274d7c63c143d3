//! One client connection: reads requests and writes the responses in request order.
//!
//! A connection is one task on one core. It reads while within its limits, *starts* each request as
//! soon as its frame is complete, and writes the responses in request order. A request that must
//! wait (for a sync, for data, for the controller) does not keep the next one from starting,
//! except that a read waits for the Produce requests before it.
//!
//! ```text
//! Transport ─RequestReader→ frame ─api::dispatch→ Reply ─ResponseQueue, in order→ Output ─writer→ Transport
//! ```
//!
//! Limits: [`MAX_IN_FLIGHT`] requests in flight, [`MAX_OUTPUT_BYTES`] unwritten, and the request
//! memory pool. Reading pauses while a limit is exceeded, so a peer that never reads its responses
//! blocks itself.

mod audit;
mod authentication;
pub mod core_balancer;
mod handoff;
pub mod input;
pub mod listener;
mod meter;
mod output;
pub mod quotas;
mod reader;
mod responses;
#[cfg(test)]
mod tests;
mod throttle;
mod writer;

use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use headwater_base::Principal;
use headwater_link::Transport;
use headwater_protocol::ApiKey;
use headwater_protocol::header::peek_api_key;
use headwater_runtime::sync::Reservation;
use headwater_runtime::{Sleep, Tick};

use crate::api::{Close, RequestHeader, ResponseEncoder, Server, faults};
use crate::client_quotas::ClientLimits;
use crate::logins::kerberos::PendingVerification;
use crate::logins::revocation::CredentialWatch;
use crate::metrics::requests::RequestTimings;
use crate::request::{Peer, Response};
use crate::shared_server::SharedServer;
use crate::tls::Tls;
use authentication::{LOGIN_TIME, Login, LoginRequest, Progress};
use core_balancer::CoreSlot;
pub use handoff::ConnectionHandoff;
use meter::Meter;
use output::Output;
use reader::{LargeFrame, NextFrame, Read, RequestReader};
use responses::{Pending, ResponseQueue, Slot};
use throttle::Metered;

/// The most in-flight requests per connection.
pub const MAX_IN_FLIGHT: usize = 128;
/// The unwritten response bytes at which reading pauses.
pub const MAX_OUTPUT_BYTES: u64 = 4 * 1024 * 1024;
/// The loop iterations after which a connection yields to the other tasks of its core.
const MAX_ROUNDS: usize = 32;

/// Why a connection ended.
#[derive(Debug)]
pub enum Ended {
    /// The peer closed the connection.
    ByPeer,
    /// The socket failed.
    Socket(io::Error),
    /// The peer sent something that cannot be served, as described by the text.
    Refused(String),
    /// A handler had no response to give: see [`Response::disconnect`].
    Unanswered,
    /// The connection was idle for `connections.max.idle.ms`.
    Idle,
    /// The connection was closed to make room for an inter-broker connection.
    Displaced,
    /// The connection migrates to another core: see [`Connection::hand_off`].
    Moving,
}

impl Ended {
    /// Classifies a read error. TLS errors, such as plaintext input or a client that trusts another
    /// CA, are worth logging.
    fn reading(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::InvalidData {
            return Self::Refused(format!("TLS: {error}"));
        }
        Self::Socket(error)
    }
}

/// A SASL request whose Kerberos ticket is being verified.
struct TicketRequest {
    answerer: ResponseEncoder,
    bytes: usize,
    verification: PendingVerification,
}

/// An accepted connection: its transport, TLS and SASL progress, request reader and response queue.
pub struct Connection {
    transport: Transport,
    /// The server, broker or controller, that handles this connection's requests.
    server: Server,
    shared: Arc<SharedServer>,
    peer: Rc<Peer>,
    /// During the TLS handshake: its deadline and the TLS configuration.
    handshake: Option<(Pin<Box<Sleep>>, Arc<Tls>)>,
    /// During SASL authentication: its state and deadline.
    login: Option<(Login, Pin<Box<Sleep>>)>,
    credential_watch: Option<CredentialWatch>,
    /// While this is set, no further request is read.
    ticket_request: Option<TicketRequest>,
    /// If set, the connection closes for this reason once all pending responses are written.
    ending: Option<String>,
    reader: RequestReader,
    responses: ResponseQueue,
    output: Output,
    /// The time of the last read or write. Updated only after the first complete request.
    active: Arc<AtomicU64>,
    /// Whether the connection has received a complete request. Until it has, incoming bytes do not
    /// reset the idle timer, so the idle timeout is a deadline for the first request.
    has_request: bool,
    /// The core that runs the connection. While `next_slot` names a core to migrate to, no new
    /// requests start.
    slot: CoreSlot,
    next_slot: Option<CoreSlot>,
    meter: Meter,
    /// When bytes were last read.
    read_at: Tick,
    /// The last clock reading, reused as both the end of one request and the start of the next.
    clock: Tick,
}

impl Connection {
    /// A connection on the core of the calling task.
    ///
    /// # Errors
    /// Socket errors.
    pub fn new(
        server: Server,
        active: Arc<AtomicU64>,
        handoff: ConnectionHandoff,
    ) -> io::Result<Self> {
        let ConnectionHandoff { incoming, peer, slot, unread, has_request, tls } = handoff;
        let shared = Arc::clone(server.shared());
        let meter = Meter::new(&shared, &peer);
        let now = shared.runtime.now();

        let logins = shared.config.current().logins(&peer.listener).cloned();
        let login = logins
            .filter(|_| peer.session.is_none())
            .map(|logins| begin(&shared, Login::new(logins)));

        let stream = incoming.open(&shared.runtime)?;
        let transport = match &tls {
            None => Transport::Plain(stream),
            Some(tls) => Transport::Encrypted(RefCell::new(tls.acceptor.accept(stream)?)),
        };
        let handshake = tls.map(|tls| (Box::pin(shared.runtime.sleep(LOGIN_TIME)), tls));

        Ok(Self {
            transport,
            handshake,
            meter,
            credential_watch: watch_credential(&shared, &peer),
            read_at: now,
            clock: now,
            server,
            shared,
            peer: Rc::new(peer),
            login,
            ticket_request: None,
            ending: None,
            reader: RequestReader::new(unread),
            responses: ResponseQueue::default(),
            output: Output::default(),
            active,
            has_request,
            slot,
            next_slot: None,
        })
    }

    /// Serves the peer until the connection closes or migrates to another core.
    pub async fn run(&mut self) -> Ended {
        let ended = std::future::poll_fn(|cx| self.poll(cx)).await;
        // If the client's token was rejected, report that as the cause, however the connection
        // ended.
        let refusal = self.login.as_ref().and_then(|(login, _)| login.refusal());
        let Some(reason) = refusal.map(ToString::to_string) else { return ended };
        audit::record_failure(&self.shared, &self.peer, &reason);
        Ended::Refused(reason)
    }

    /// Records the pending requests of a closed connection as abandoned.
    pub fn end(self) {
        self.responses.keys().for_each(|key| self.meter.abandoned(key));
    }

    /// Detaches the connection from its current CPU core so that another core can serve it. Called
    /// after [`Ended::Moving`].
    ///
    /// # Errors
    /// Socket errors.
    pub fn hand_off(self) -> io::Result<ConnectionHandoff> {
        let Self { transport, peer, slot, next_slot, reader, has_request, .. } = self;
        Ok(ConnectionHandoff {
            incoming: transport.release()?,
            peer: Peer::clone(&peer),
            slot: next_slot.unwrap_or(slot),
            unread: reader.into_unread(),
            has_request,
            tls: None,
        })
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Ended> {
        for round in 0..MAX_ROUNDS {
            if self.credential_watch.as_mut().is_some_and(|it| it.is_revoked(cx)) {
                if !self.awaits_only_credential_changes() {
                    return Poll::Ready(Ended::Refused(revoked(&self.peer)));
                }
                self.credential_watch = None;
                self.ending = Some(revoked(&self.peer));
            }
            self.responses.unmute(cx);
            if let Err(ended) = self.poll_ticket(cx) {
                return Poll::Ready(ended);
            }
            let answered = match self.take_answers(cx) {
                Ok(answered) => answered,
                Err(ended) => return Poll::Ready(ended),
            };
            let wrote = match self.write(cx) {
                Ok(wrote) => wrote,
                Err(error) => return Poll::Ready(Ended::Socket(error)),
            };

            if let Some(why) = self.over(cx) {
                return Poll::Ready(Ended::Refused(why));
            }
            let read = match self.read(cx) {
                Ok(read) => read,
                Err(ended) => return Poll::Ready(ended),
            };

            if !(answered || wrote || read) {
                // Check for a migration to another core only if this poll did some work; otherwise
                // the cached `clock` is stale.
                let moves = round > 0 && self.is_to_move();
                return if moves { Poll::Ready(Ended::Moving) } else { Poll::Pending };
            }
            if self.has_request {
                self.active.store(self.clock.as_millis(), Ordering::Relaxed);
            }
        }

        if self.is_to_move() {
            return Poll::Ready(Ended::Moving);
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    }

    /// Whether the client may have revoked its own credential, and waits for nothing else. It then
    /// still gets the response, so that it does not report a change that was made as failed.
    fn awaits_only_credential_changes(&self) -> bool {
        const CHANGES: [ApiKey; 4] = [
            ApiKey::AlterConfigs,
            ApiKey::IncrementalAlterConfigs,
            ApiKey::AlterUserScramCredentials,
            ApiKey::ExpireDelegationToken,
        ];
        !self.responses.is_empty() && self.responses.keys().all(|key| CHANGES.contains(&key))
    }

    /// Whether the connection should move to another core now, which requires it to be idle. No
    /// move is planned while a pending response may take minutes, because until the move no further
    /// request would be read and a disconnect would go unnoticed.
    fn is_to_move(&mut self) -> bool {
        if !self.transport.can_move() {
            return false;
        }
        if self.next_slot.is_none() {
            let next = self.slot.next(&self.shared.runtime, self.clock);
            self.next_slot = next.filter(|_| self.responses.is_soon_done());
        }
        let is_busy = !self.responses.is_empty()
            || !self.output.is_empty()
            || self.reader.is_in_large_frame();
        let is_busy = is_busy || self.login.is_some() || self.responses.is_muted();
        self.next_slot.is_some() && !is_busy
    }

    /// Moves the ready responses at the head of the queue to the output.
    fn take_answers(&mut self, cx: &mut Context<'_>) -> Result<bool, Ended> {
        let mut now = None;
        while let Some((request, timings, metered, response)) =
            self.responses.next(&self.shared.runtime, &mut now, cx)
        {
            if response.is_disconnect() {
                self.meter.abandoned(request.key);
                return Err(Ended::Unanswered);
            }
            self.send(request, response, timings, metered);
        }
        Ok(now.is_some())
    }

    /// Appends a response to the output.
    fn send(
        &mut self,
        request: ResponseEncoder,
        mut response: Response,
        timings: RequestTimings,
        metered: Option<Metered>,
    ) {
        if let Some(metered) = metered {
            let until = metered.answered(request.key, &mut response, timings.queued);
            self.mute(until, timings.queued);
        }
        self.meter.answered(request, &response, self.output.queued(), timings);
        self.output.push(response);
    }

    /// Stops reading from a throttled client until `until`.
    fn mute(&mut self, until: Tick, now: Tick) {
        if until > now {
            self.responses.mute(&self.shared.runtime, until);
        }
    }

    fn write(&mut self, cx: &mut Context<'_>) -> io::Result<bool> {
        let wrote = writer::write(&mut self.output, &self.transport, &self.meter, cx)?;
        if wrote {
            self.clock = self.shared.runtime.now();
            self.meter.sent(self.output.queued() - self.output.pending(), self.clock);
        }
        Ok(wrote)
    }

    fn may_read(&self) -> bool {
        // Pause reading during a core migration or throttling, except to finish a large frame: it
        // holds reserved memory that other connections may be waiting for.
        let is_paused = self.next_slot.is_some() || self.responses.is_muted();
        let is_stranger = self.login.is_some() && self.peer.session.is_none();
        if is_stranger && !(self.responses.is_empty() && self.output.is_empty()) {
            // Allow an unauthenticated client one request at a time, because unread responses use
            // memory.
            return false;
        }
        self.responses.len() < MAX_IN_FLIGHT
            && !self.responses.is_delayed()
            && self.ticket_request.is_none()
            && self.ending.is_none()
            && self.output.pending() < MAX_OUTPUT_BYTES
            && (!is_paused || self.reader.is_in_large_frame())
    }

    fn read(&mut self, cx: &mut Context<'_>) -> Result<bool, Ended> {
        if !self.may_read() {
            return Ok(false);
        }
        if self.reader.is_in_large_frame() {
            return self.read_large(cx);
        }

        let has_frame = self.reader.has_frame(self.max_bytes());
        input::with_scratch(|scratch| {
            let (start, room) = self.reader.restore(scratch);
            let mut end = start;

            if has_frame {
                self.clock = self.shared.runtime.now();
            } else {
                let unread = &mut scratch[start..room];
                match reader::receive(&self.transport, cx, |it| it.try_read(unread))
                    .map_err(Ended::reading)?
                {
                    Read::Throughput(n) => end += n,
                    Read::Again => return Ok(true),
                    Read::Blocked => return Ok(false),
                    Read::Closed => return Err(Ended::ByPeer),
                }

                self.received(end - start);
                self.opened()?;
            }

            self.serve(&mut scratch[..end])?;
            Ok(true)
        })
    }

    fn read_large(&mut self, cx: &mut Context<'_>) -> Result<bool, Ended> {
        match self.reader.read_large(&self.transport, cx).map_err(Ended::reading)? {
            Read::Throughput(LargeFrame::Part(bytes)) => {
                self.meter.received(bytes);
                self.clock = self.shared.runtime.now();
            }
            Read::Throughput(LargeFrame::Whole(mut frame, reservation, bytes)) => {
                self.received(bytes);
                let started = self.start(&mut frame, Some(reservation));
                input::recycle(frame);
                started?;
            }
            Read::Again => {}
            Read::Blocked => return Ok(false),
            Read::Closed => return Err(Ended::ByPeer),
        }
        Ok(true)
    }

    /// Completes the TLS handshake and derives the principal from the client certificate.
    fn opened(&mut self) -> Result<(), Ended> {
        let Some((_, tls)) = self.handshake.take() else { return Ok(()) };
        let name = self.transport.peer_name().map_err(Ended::reading)?;
        // Derive the principal from the client certificate only without SASL; on a SASL listener,
        // SASL determines it.
        if let Some(name) = name.filter(|_| self.login.is_none()) {
            let peer = Peer::clone(&self.peer);
            let principal =
                tls.principal(&name).map_err(|error| Ended::Refused(error.to_string()))?;
            self.peer = Rc::new(Peer { principal, ..peer });
            audit::record_success(&self.shared, &self.peer);
        }
        Ok(())
    }

    /// Records received bytes and their arrival time.
    fn received(&mut self, bytes: usize) {
        self.meter.received(bytes);
        self.read_at = self.shared.runtime.now();
        self.clock = self.read_at;
    }

    /// Starts handling each complete request frame in `bytes`, unless reading is paused, and
    /// buffers the remaining bytes for later.
    fn serve(&mut self, bytes: &mut [u8]) -> Result<(), Ended> {
        let mut at = 0;
        while self.may_read() {
            let may_be_empty = self.login.as_ref().is_some_and(|(it, _)| it.expects_empty_frame());
            if may_be_empty && bytes[at..].starts_with(&[0; 4]) {
                self.start(&mut [], None)?;
                at += 4;
                continue;
            }

            let next = self.reader.next_frame(&bytes[at..], self.max_bytes()).map_err(|bad| {
                let (announced, allowed) = (bad.announced, bad.allowed);
                let why = format!(
                    "a frame of {announced} bytes is announced; from 1 to {allowed} are served here"
                );
                Ended::Refused(why)
            })?;
            match next {
                NextFrame::Whole(len) => {
                    self.start(&mut bytes[at + 4..at + 4 + len], None)?;
                    at += 4 + len;
                }
                NextFrame::LargeFrameState(len) => {
                    let beginning = &bytes[at + 4..];
                    let pool = self.shared.memory_for(peek_api_key(beginning)).clone();
                    self.reader.begin_large(len, beginning, pool);
                    return Ok(());
                }
                NextFrame::Incomplete => break,
            }
        }
        self.reader.keep(&bytes[at..]);
        Ok(())
    }

    /// Returns the maximum request size that this connection accepts, which can be lower during
    /// SASL authentication.
    fn max_bytes(&self) -> i32 {
        let most = self.shared.limits.request_max_bytes;
        self.login.as_ref().map_or(most, |(login, _)| login.max_bytes().min(most))
    }

    /// The reason to close the connection, if authentication has failed or timed out.
    fn over(&mut self, cx: &mut Context<'_>) -> Option<String> {
        if self.ending.is_some() && self.responses.is_empty() && self.output.is_empty() {
            return self.ending.take();
        }
        if let Some((deadline, _)) = self.handshake.as_mut().filter(|_| !self.transport.is_open()) {
            let is_over = deadline.as_mut().poll(cx).is_ready();
            return is_over.then(|| format!("no TLS handshake within {} s", LOGIN_TIME.as_secs()));
        }
        let (_, deadline) = self.login.as_mut()?;
        deadline
            .as_mut()
            .poll(cx)
            .is_ready()
            .then(|| format!("no authentication within {} s", LOGIN_TIME.as_secs()))
    }

    /// Decodes one received request frame and starts handling it, as a SASL step if the connection
    /// is still authenticating.
    fn start(&mut self, frame: &mut [u8], reservation: Option<Reservation>) -> Result<(), Ended> {
        let refused = |Close(why)| Ended::Refused(why);
        if let Some((login, _)) = self.login.as_mut().filter(|(login, _)| login.is_bare()) {
            // Count a raw SASL message as SaslAuthenticate: it has no request header, but the
            // metrics need an API key.
            let answerer =
                ResponseEncoder { key: ApiKey::SaslAuthenticate, version: 0, correlation_id: 0 };
            let request = LoginRequest {
                server: &self.shared,
                listener: &self.peer.listener,
                now: self.clock,
                answerer,
            };
            let progress = login.message(&request, frame);
            return self.log_in(answerer, frame.len(), progress);
        }

        let started = self.clock;
        let bytes = frame.len();
        let (mut header, body) = RequestHeader::read(frame).map_err(refused)?;
        header.reservation = reservation.map(Arc::new);
        let request = header.answerer;

        self.renew_login(request.key)?;
        if let Some((login, _)) = &mut self.login {
            let asked = LoginRequest {
                server: &self.shared,
                listener: &self.peer.listener,
                now: self.clock,
                answerer: request,
            };
            match login.request(&asked, body).map_err(refused)? {
                Progress::ApiVersions => {}
                progress => return self.log_in(request, bytes, progress),
            }
        }

        self.has_request = self.login.is_none();
        let limits = self.limits(&header);
        let answer = if self.responses.must_defer(request.key, &self.peer) {
            Some(Pending::deferred(&self.shared.runtime, &self.server, &self.peer, header, body))
        } else {
            Pending::of(faults::dispatch(&self.server, &self.peer, header, body).map_err(refused)?)
        };

        let handled = self.shared.runtime.now();
        self.clock = handled;
        self.meter.started(request, bytes);
        let timings = RequestTimings {
            read: self.read_at,
            started,
            handled,
            ready: handled,
            queued: handled,
        };

        let busy = handled.since(started);
        let metered = limits.map(|limits| Metered::new(limits, request.key, bytes, busy, handled));
        if let Some(metered) = &metered {
            self.mute(metered.wait_until(), handled);
        }

        self.reply(request, timings, metered, answer);
        Ok(())
    }

    /// The client quotas that apply to a request; `None` if no quotas are configured or the request
    /// is inter-node traffic.
    fn limits(&self, header: &RequestHeader) -> Option<Arc<ClientLimits>> {
        let peer = &self.peer;
        let client_id = header.client_id.as_deref();
        let limits = self.shared.client_quotas.of(&peer.limits, &peer.principal.name, client_id)?;
        (!throttle::is_of_nodes(header.answerer.key, peer.scope)).then_some(limits)
    }

    /// Sends a response, or queues it after the pending ones.
    fn reply(
        &mut self,
        request: ResponseEncoder,
        timings: RequestTimings,
        metered: Option<Metered>,
        answer: Option<Pending>,
    ) {
        match answer {
            Some(Pending::Ready(it)) if self.responses.is_empty() && it.delay.is_zero() => {
                self.send(request, it, timings, metered);
            }
            Some(answer) => self.responses.push(Slot { request, timings, metered, answer }),
            None => self.meter.finished(request.key, &timings, timings.handled),
        }
    }

    /// Starts re-authentication if the client requests it, and closes the connection if the session
    /// has expired.
    fn renew_login(&mut self, key: ApiKey) -> Result<(), Ended> {
        let Some(session) = self.peer.session.as_ref().filter(|_| self.login.is_none()) else {
            return Ok(());
        };
        if key == ApiKey::SaslHandshake && session.is_renewable(self.clock) {
            if let Some(logins) = self.shared.config.current().logins(&self.peer.listener) {
                let principal = self.peer.principal.clone();
                let login = Login::renewing(Arc::clone(logins), session.clone(), principal);
                self.login = Some(begin(&self.shared, login));
            }
            return Ok(());
        }
        if session.has_expired(self.clock) {
            return Err(Ended::Refused(
                "the SASL session expired without re-authentication".to_owned(),
            ));
        }
        Ok(())
    }

    /// Continues the authentication if a Kerberos ticket has been verified.
    fn poll_ticket(&mut self, cx: &mut Context<'_>) -> Result<(), Ended> {
        let (Some(pending), Some((login, _))) = (&mut self.ticket_request, &mut self.login) else {
            return Ok(());
        };
        let Poll::Ready(verification) = pending.verification.as_mut().poll(cx) else {
            return Ok(());
        };
        let TicketRequest { answerer, bytes, .. } = *pending;
        self.ticket_request = None;

        let request = LoginRequest {
            server: &self.shared,
            listener: &self.peer.listener,
            now: self.clock,
            answerer,
        };
        let progress = login.verified(&request, verification);
        self.log_in(answerer, bytes, progress)
    }

    /// Applies one authentication step and sends its response.
    fn log_in(
        &mut self,
        request: ResponseEncoder,
        bytes: usize,
        progress: Progress,
    ) -> Result<(), Ended> {
        let response = match progress {
            Progress::ApiVersions => return Ok(()),
            Progress::Verifying(verification) => {
                self.ticket_request =
                    Some(TicketRequest { answerer: request, bytes, verification });
                return Ok(());
            }
            Progress::Answer(response) => response,
            Progress::Complete(response, session, client) => {
                let by_delegation_token = client.is_by_delegation_token();
                let principal = Principal::user(client.user);
                let peer = Peer::clone(&self.peer);
                let groups =
                    self.login.take().map(|(login, _)| login.into_groups()).unwrap_or_default();
                let authorizer = peer.authorizer.with_groups(groups);
                self.peer = Rc::new(Peer {
                    session: Some(session),
                    principal,
                    by_delegation_token,
                    credential: client.credential,
                    authorizer,
                    ..peer
                });

                // The credential was read one message ago, and requests may follow this one.
                self.credential_watch = watch_credential(&self.shared, &self.peer);
                if self.credential_watch.as_mut().is_some_and(CredentialWatch::is_revoked_now) {
                    return Err(Ended::Refused(revoked(&self.peer)));
                }

                audit::record_success(&self.shared, &self.peer);
                self.has_request = true;
                response
            }
            Progress::Failed(response, why) => {
                let now_ms = self.shared.runtime.wall_clock_ms();
                self.shared.logins.failures.note(
                    now_ms,
                    &self.peer.host,
                    &self.peer.listener,
                    &why,
                );
                audit::record_failure(&self.shared, &self.peer, &why);
                self.ending = Some(why);
                response
            }
        };

        self.meter.started(request, bytes);
        let started = self.clock;
        let handled = self.shared.runtime.now();
        self.clock = handled;

        let timings = RequestTimings {
            read: self.read_at,
            started,
            handled,
            ready: handled,
            queued: handled,
        };
        self.reply(request, timings, None, Some(Pending::Ready(response)));
        Ok(())
    }
}

/// Starts the timeout for a SASL authentication, and returns the authentication state with its
/// timer.
fn begin(shared: &SharedServer, login: Login) -> (Login, Pin<Box<Sleep>>) {
    (login, Box::pin(shared.runtime.sleep(LOGIN_TIME)))
}

fn watch_credential(shared: &SharedServer, peer: &Peer) -> Option<CredentialWatch> {
    let (credential, listener) = (peer.credential.clone()?, Arc::clone(&peer.listener));
    Some(shared.logins.revocations.watch(credential, listener, (&shared.quorum, &shared.config)))
}

fn revoked(peer: &Peer) -> String {
    format!("the credential of {:?} has been revoked", peer.principal.name)
}
