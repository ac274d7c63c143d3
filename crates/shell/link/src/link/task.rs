//! The task that owns a connection's socket: it connects, authenticates, writes requests and reads
//! responses.

use std::cell::RefCell;
use std::future::{Future, poll_fn};
use std::io::{self, IoSlice};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Sleep, Tick};

use super::{Answer, CONNECTED, Inner, LinkConfig, LinkState, NOT_CONNECTED};
use crate::error::{LinkError, LinkErrorKind, Result};
use crate::frames::Frames;
use crate::machine::Incoming;
use crate::security::{ConnectionCredentials, PendingCredentials};
use crate::traffic::OpenConnection;
use crate::transport::Transport;
use crate::versions::Versions;

pub(super) struct Task {
    inner: Rc<Inner>,
    runtime: Runtime,
    config: Rc<LinkConfig>,
    frames: Frames,
    last_used: Tick,
    /// The time of the next re-authentication.
    log_in_at: Tick,
    /// Whether a response has arrived after connection setup.
    was_served: bool,
}

/// Re-authentication starts at this percentage of the session lifetime, plus up to ten points of
/// jitter.
const SESSION_PERCENT: u64 = 85;

/// The maximum number of buffers in one vectored write.
const MAX_PARTS: usize = 64;

impl Task {
    pub(super) fn new(inner: Rc<Inner>, runtime: &Runtime, config: &Rc<LinkConfig>) -> Task {
        Task {
            inner,
            runtime: runtime.clone(),
            config: config.clone(),
            frames: Frames::new(config.max_response_bytes),
            last_used: runtime.now(),
            log_in_at: Tick::NEVER,
            was_served: false,
        }
    }

    pub(super) async fn run(mut self, address: HostPort, failures: u32) {
        let error = match self.prepare_unless_aborted(address.clone(), failures).await {
            Ok((transport, credentials)) => {
                tracing::debug!(name: CONNECTED, "connected to {}", self.inner.name);
                let _open = self.inner.traffic.get().map(OpenConnection::new);
                match self.drive(&transport, &address.host, credentials).await {
                    Ok(()) => LinkError::new(
                        LinkErrorKind::Disconnected,
                        format!("connection to {} closed", self.inner.name),
                    ),
                    // Log a failed connection attempt: the peer accepted the TCP connection, but
                    // closed it during setup or uses another protocol.
                    Err(error) if error.is_retried() && self.inner.versions.borrow().is_none() => {
                        tracing::debug!(
                            name: NOT_CONNECTED, "no connection to {}: {error}", self.inner.name
                        );
                        error
                    }
                    Err(error) => error,
                }
            }
            Err(error) if self.inner.is_quiet.get() => error,
            Err(error) => {
                // Warn about the failed connection attempt; otherwise nothing explains why a
                // consumer receives no records. `reconnect.backoff.max.ms` limits the rate of the
                // warnings.
                tracing::warn!(
                    name: NOT_CONNECTED, "no connection to {}: {error}", self.inner.name
                );
                error
            }
        };

        tracing::debug!("{}: {error}", self.inner.name);
        self.inner.close(&error);
    }

    async fn prepare_unless_aborted(
        &mut self,
        address: HostPort,
        failures: u32,
    ) -> Result<(Transport, Option<ConnectionCredentials>)> {
        let inner = Rc::clone(&self.inner);
        let aborted = async {
            loop {
                if let Some(error) = inner.aborted.take() {
                    return error;
                }
                inner.wake.notified().await;
            }
        };

        match select2(self.prepare(address, failures), aborted).await {
            Either::First(outcome) => outcome,
            Either::Second(error) => Err(error),
        }
    }

    /// Obtains the credentials before connecting, because the peer does not wait long for
    /// authentication.
    async fn prepare(
        &mut self,
        address: HostPort,
        failures: u32,
    ) -> Result<(Transport, Option<ConnectionCredentials>)> {
        let credentials = match self.credentials(&address.host) {
            Some(pending) => Some(pending.await?),
            None => None,
        };
        Ok((self.connect(address, failures).await?, credentials))
    }

    fn credentials(&self, host: &str) -> Option<PendingCredentials> {
        Some(self.config.security.login.clone()?.credentials(&self.runtime, host))
    }

    async fn connect(&mut self, address: HostPort, failures: u32) -> Result<Transport> {
        let refused =
            |error: io::Error| LinkError::new(LinkErrorKind::Disconnected, error.to_string());

        let host = address.host.clone();
        let addresses = self.runtime.resolve(&address.host, address.port).await.map_err(refused)?;
        let allowed = self.config.setup_timeout.after(failures.max(1), self.runtime.random_u64());

        let mut last =
            LinkError::new(LinkErrorKind::Disconnected, format!("{address}: no address"));
        for address in addresses {
            let connect = self.runtime.connect(address);
            match self.runtime.timeout(Duration::from_millis(allowed), connect).await {
                Ok(Ok(stream)) => {
                    self.inner.peer.set(Some(address));
                    let Some(encryption) = &self.config.security.encryption else {
                        return Ok(Transport::Plain(stream));
                    };
                    let encrypted = encryption.connect(&host, stream).map_err(|error| {
                        LinkError::new(
                            LinkErrorKind::Handshake,
                            format!("{}: {error}", self.inner.name),
                        )
                    })?;
                    return Ok(Transport::Encrypted(RefCell::new(encrypted)));
                }
                Ok(Err(error)) => last = refused(error),
                Err(_) => {
                    let message = format!("connect to {address}: not done within {allowed} ms");
                    last = LinkError::new(LinkErrorKind::Disconnected, message);
                }
            }
            if self.inner.closing.get() {
                break;
            }
        }

        Err(last)
    }

    /// Reads and writes until the connection closes; `Ok` if this side closes it.
    async fn drive(
        &mut self,
        transport: &Transport,
        host: &str,
        credentials: Option<ConnectionCredentials>,
    ) -> Result<()> {
        if self.config.asks_versions {
            if let Some(credentials) = credentials {
                self.inner.machine.borrow_mut().log_in_first(credentials, random(&self.runtime));
            }
            let outgoing = self.inner.machine.borrow_mut().start(self.setup_deadline_ms())?;
            self.inner.queue_setup_request(outgoing);
        } else if let Some(credentials) = credentials {
            self.log_in(credentials)?;
        } else {
            self.inner.opened(Versions::default());
        }

        let mut timer: Option<(Tick, Pin<Box<Sleep>>)> = None;
        // Requests continue while the credentials for re-authentication are fetched.
        let mut renewal: Option<PendingCredentials> = None;
        loop {
            if self.log_in_at <= self.runtime.now() {
                self.log_in_at = Tick::NEVER;
                renewal = self.credentials(host);
            }

            // After a failed write, read once more: the peer may have sent the reason.
            let blocked =
                self.flush(transport).or_else(|error| self.fill(transport).and(Err(error)))?;
            self.fill(transport)?;
            if !blocked && !self.inner.outbox.borrow().is_empty() {
                continue;
            }

            if let Some(error) = self.inner.aborted.take() {
                // Ignore a failure, which means that the socket is already closed.
                let _ = transport.discard_unsent();
                return Err(error);
            }

            let now = self.runtime.now();
            if self.is_over(now)? {
                return Ok(());
            }

            let due = self.next_due(now);
            if timer.as_ref().is_none_or(|(armed, _)| *armed <= now || due < *armed) {
                timer = Some((due, Box::pin(self.runtime.sleep_until(due))));
            }

            let mut notified = pin!(self.inner.wake.notified());
            let renewed = poll_fn(|context| {
                if let Some(Poll::Ready(credentials)) =
                    renewal.as_mut().map(|it| it.as_mut().poll(context))
                {
                    return Poll::Ready(Some(credentials));
                }
                let readable = transport.poll_readable(context).is_ready();
                let writable = blocked && transport.poll_writable(context).is_ready();
                let woken = notified.as_mut().poll(context).is_ready();
                let timeout = timer
                    .as_mut()
                    .is_some_and(|(_, sleep)| sleep.as_mut().poll(context).is_ready());
                if readable || writable || woken || timeout {
                    Poll::Ready(None)
                } else {
                    Poll::Pending
                }
            });

            if let Some(credentials) = renewed.await {
                renewal = None;
                if self.inner.is_idle() {
                    self.inner.restart_silence();
                }
                self.log_in(credentials?)?;
            }
        }
    }

    /// The deadline of an ApiVersions or SASL request. As in Kafka, TLS and authentication count as
    /// connection setup time, because they can take longer than the request timeout of some tools.
    fn setup_deadline_ms(&self) -> u64 {
        let LinkConfig { security, request_timeout_ms, setup_timeout, .. } = &*self.config;
        let is_secured = security.encryption.is_some() || security.login.is_some();
        let setup_ms =
            if is_secured { setup_timeout.after(1, self.runtime.random_u64()) } else { 0 };
        (self.runtime.now() + Duration::from_millis(setup_ms.max(*request_timeout_ms))).as_millis()
    }

    fn log_in(&self, credentials: ConnectionCredentials) -> Result<()> {
        let random = random(&self.runtime);
        let deadline_ms = self.setup_deadline_ms();
        let outgoing = self.inner.machine.borrow_mut().log_in(credentials, random, deadline_ms)?;
        self.inner.queue_setup_request(outgoing);
        Ok(())
    }

    fn is_over(&self, now: Tick) -> Result<bool> {
        let machine = self.inner.machine.borrow();
        if let Some(name) = machine.expired(now.as_millis()) {
            let message = format!("{}: {name} timed out", self.inner.name);
            return Err(LinkError::new(LinkErrorKind::Timeout, message));
        }
        let idle_ms = now.since(self.last_used).as_millis() as u64;
        Ok(self.inner.is_idle()
            && (self.inner.closing.get()
                || self.config.max_idle_ms.is_some_and(|most| idle_ms >= most)))
    }

    fn next_due(&self, now: Tick) -> Tick {
        let at = |ms: u64| Tick(ms.saturating_mul(1_000_000)).max(now + Duration::from_millis(1));
        let answer = self.inner.machine.borrow().next_deadline_ms().map(at);
        // The idle timeout does not apply while a response is pending.
        let idle = self.config.max_idle_ms.filter(|_| self.inner.is_idle());
        let idle = idle.map(|most| at(self.last_used.as_millis().saturating_add(most)));
        answer.into_iter().chain(idle).fold(self.log_in_at, Tick::min)
    }

    /// Writes the queued bytes; returns true if the socket would block.
    fn flush(&mut self, transport: &Transport) -> Result<bool> {
        let inner = Rc::clone(&self.inner);
        let mut outbox = inner.outbox.borrow_mut();
        while !outbox.is_empty() {
            let parts: Vec<IoSlice<'_>> =
                outbox.iter().take(MAX_PARTS).map(|chunk| IoSlice::new(chunk.rest())).collect();
            let mut written = match transport.try_write_vectored(&parts, false) {
                Ok(written) => written,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(true),
                Err(error) => return Err(self.broken(&error)),
            };
            inner.count(|it| &it.bytes_out, written);
            self.used();
            while let Some(first) = outbox.front_mut() {
                let left = first.rest().len();
                if written < left {
                    first.advance(written);
                    break;
                }
                written -= left;
                if let Some(chunk) = outbox.pop_front() {
                    chunk.end(Ok(()));
                }
            }
        }
        Ok(false)
    }

    /// Resets the idle timer. Re-authentication does not count as activity.
    fn used(&mut self) {
        if !self.inner.machine.borrow().is_logging_in() {
            self.last_used = self.runtime.now();
        }
    }

    fn broken(&self, error: &io::Error) -> LinkError {
        let is_connecting = matches!(self.inner.state.get(), LinkState::Connecting);
        let kind = match error.kind() {
            io::ErrorKind::InvalidData if is_connecting => LinkErrorKind::Handshake,
            _ => LinkErrorKind::Disconnected,
        };
        LinkError::new(kind, format!("{}: {error}", self.inner.name))
    }

    /// The error for a connection closed by the peer, with the likely cause.
    fn ended(&self, transport: &Transport) -> LinkError {
        let name = &self.inner.name;
        let has_login = self.config.security.login.is_some();
        let message = if !transport.is_open() {
            format!(
                "{name} closed the connection while TLS was agreed on: does this listener speak \
                 TLS?"
            )
        } else if !has_login && !self.was_served && self.inner.machine.borrow().in_flight() > 0 {
            format!(
                "{name} closed the connection at the first request: does this listener require \
                 authentication?"
            )
        } else {
            format!("{name} closed the connection")
        };
        LinkError::new(LinkErrorKind::Disconnected, message)
    }

    /// Reads the available bytes and delivers the responses.
    fn fill(&mut self, transport: &Transport) -> Result<()> {
        loop {
            let (buffer, limit) = self.frames.buffer();
            match transport.try_read_vec(buffer, limit) {
                Ok(0) => return Err(self.ended(transport)),
                Ok(read) => self.inner.count(|it| &it.bytes_in, read),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(()),
                Err(error) => return Err(self.broken(&error)),
            }
            self.used();
            self.inner.restart_silence();
            if transport.can_move() && self.frames.is_alert() {
                let message = format!(
                    "{} speaks TLS: security.protocol has to be SSL or SASL_SSL",
                    self.inner.name
                );
                return Err(LinkError::new(LinkErrorKind::Handshake, message));
            }
            while let Some(frame) = self.frames.next_frame()? {
                self.take(frame)?;
            }
        }
    }

    fn take(&mut self, frame: Vec<u8>) -> Result<()> {
        let incoming = self.inner.machine.borrow_mut().received(&frame)?;
        match incoming {
            Incoming::Ready => {
                let (versions, lifetime_ms) = {
                    let machine = self.inner.machine.borrow();
                    (machine.versions().cloned(), machine.session_lifetime_ms())
                };
                self.log_in_at = lifetime_ms.map_or(Tick::NEVER, |ms| {
                    let percent = SESSION_PERCENT + self.runtime.random_u64() % 11;
                    self.runtime.now() + Duration::from_millis(ms.saturating_mul(percent) / 100)
                });
                self.inner.opened(versions.unwrap_or_default());
            }
            Incoming::Ask(outgoing) => self.inner.queue_setup_request(outgoing),
            Incoming::Answer { token, version, body } => {
                self.was_served = true;
                self.inner.count(|it| &it.responses, 1);
                let waiting = self.inner.waiting.borrow_mut().remove(&token);
                if let Some(request) = waiting {
                    let _ = request.response.send(Ok(Answer { frame, body, version }));
                }
                self.inner.wake_watch();
            }
        }
        Ok(())
    }
}

/// Random bytes for a SASL exchange.
fn random(runtime: &Runtime) -> [u8; 16] {
    let mut bytes = [0; 16];
    runtime.random_bytes(&mut bytes);
    bytes
}
