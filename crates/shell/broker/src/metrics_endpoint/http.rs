//! A minimal HTTP/1.1 server for metrics and health checks.
//!
//! | `GET`, `HEAD`   |                                                                      |
//! |-----------------|----------------------------------------------------------------------|
//! | `/metrics`      | the metrics, in the format that `Accept` asks for                    |
//! | `/denied`       | recent authorization denials, and how to grant the access            |
//! | `/rebalances`   | why the groups of this node's coordinators rebalanced lately         |
//! | `/health/live`  | 200 as long as the process runs                                      |
//! | `/health/ready` | 200 while the node serves, 503 before and after                      |
//! | `/health/in-sync` | 200 while it also is in every ISR and, if it should be, a voter    |
//! | `/health`       | as `/health/ready`                                                   |
//!
//! If `headwater.metrics.token` is set, `/metrics`, `/denied` and `/rebalances` return 401 without
//! that token. Unknown paths return 404, and methods other than GET and HEAD 405. Each connection
//! serves one request. Limits: [`MAX_CLIENTS`] connections, a request head of [`MAX_HEAD`] bytes,
//! [`HEAD_TIME`] to send it (including the TLS handshake), and [`ANSWER_TIME`] to receive the
//! response.

mod request;

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use arc_swap::ArcSwap;
use headwater_link::Transport;
use headwater_runtime::metrics::text::Format;
use headwater_runtime::{Listener, Runtime, Stream};
use headwater_security::is_same_secret;

use super::in_sync;
use super::report::{self, Observed, Sink};
use crate::tls::Tls;
use request::{Head, Refusal};

/// The maximum number of concurrent HTTP connections; further ones are closed immediately.
pub const MAX_CLIENTS: usize = 16;
/// The size limit for the request line and headers.
pub const MAX_HEAD: usize = 8 * 1024;
/// The timeout for receiving the request line and headers.
pub const HEAD_TIME: Duration = Duration::from_secs(5);
/// The timeout for sending the response.
pub const ANSWER_TIME: Duration = Duration::from_secs(30);
/// Time for the peer to close its side.
const CLOSE_TIME: Duration = Duration::from_secs(1);
/// The back-off after a failed accept.
const ACCEPT_REST: Duration = Duration::from_millis(100);
/// The paths that are unavailable while the node starts or stops.
const SERVING_PATHS: [&str; 6] =
    ["/metrics", "/denied", "/rebalances", "/health", "/health/ready", "/health/in-sync"];
const UNAVAILABLE: &str = "503 Service Unavailable";

/// The node's lifecycle phase.
#[derive(Clone)]
pub enum Phase {
    /// The node is loading its metadata and logs.
    Starting,
    /// The node is serving requests.
    Serving(Observed),
    /// The node is shutting down.
    Stopping,
}

pub struct Endpoint {
    phase: Mutex<Phase>,
    token: Option<String>,
    /// The TLS configuration, if any; replaced when certificates are renewed.
    pub(crate) tls: Option<Arc<ArcSwap<Tls>>>,
}

impl Endpoint {
    /// Creates the metrics endpoint's state for a node that is starting.
    #[must_use]
    pub(crate) fn new(token: Option<String>, tls: Option<Tls>) -> Arc<Self> {
        let tls = tls.map(|tls| Arc::new(ArcSwap::from_pointee(tls)));
        Arc::new(Self { phase: Mutex::new(Phase::Starting), token, tls })
    }

    /// Tells the metrics endpoint that the node has entered a new lifecycle phase.
    pub fn enter(&self, phase: Phase) {
        *self.phase.lock().unwrap_or_else(PoisonError::into_inner) = phase;
    }

    fn phase(&self) -> Phase {
        self.phase.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Serves HTTP requests until the task is dropped.
    pub async fn serve(self: Arc<Self>, runtime: Runtime, listener: Listener) {
        let clients = Rc::new(Cell::new(0));
        loop {
            let incoming = match listener.accept().await {
                Ok(incoming) => incoming,
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection for metrics");
                    runtime.sleep(ACCEPT_REST).await;
                    continue;
                }
            };
            if clients.get() >= MAX_CLIENTS {
                continue;
            }
            let Ok(stream) = incoming.open(&runtime) else { continue };
            let place = ConnectionPermit::take(&clients);
            let endpoint = Arc::clone(&self);
            let of_task = runtime.clone();
            runtime.spawn_detached("metrics", async move {
                let _place = place;
                let peer = stream.peer_addr();
                if let Err(error) = endpoint.answer(&of_task, stream).await {
                    tracing::debug!(%peer, %error, "metrics were not delivered");
                }
            });
        }
    }

    async fn answer(&self, runtime: &Runtime, stream: Stream) -> io::Result<()> {
        let stream = &match &self.tls {
            None => Transport::Plain(stream),
            Some(tls) => Transport::Encrypted(RefCell::new(tls.load().acceptor.accept(stream)?)),
        };
        let late = |_| io::Error::from(io::ErrorKind::TimedOut);
        let head = runtime.timeout(HEAD_TIME, request::read(stream)).await;
        let head = head.unwrap_or(Ok(Err(Refusal::TIMEOUT)))?;
        runtime.timeout(ANSWER_TIME, self.respond(stream, head)).await.map_err(late)??;
        // Half-close only a plaintext socket; TLS signals the end of the response itself.
        if let Transport::Plain(stream) = stream {
            stream.shutdown()?;
            // Drain the input before closing: unread input causes a TCP reset, and the peer could
            // lose the response.
            let _ = runtime.timeout(CLOSE_TIME, request::drain(stream)).await;
        }
        Ok(())
    }

    async fn respond(&self, stream: &Transport, head: Result<Head, Refusal>) -> io::Result<()> {
        let head = match head {
            Ok(head) => head,
            Err(refusal) => return plain(stream, refusal.0, refusal.1, true).await,
        };

        let phase = self.phase();
        let is_stranger =
            self.token.as_ref().is_some_and(|token| !is_same_secret(&head.token, token));
        let (status, body) = match (head.path.as_str(), &phase) {
            ("/metrics" | "/denied" | "/rebalances", _) if is_stranger => {
                ("401 Unauthorized", "a bearer token is needed\n")
            }
            ("/metrics", Phase::Serving(observed)) => {
                return metrics(stream, &head, observed).await;
            }
            ("/denied", Phase::Serving(observed)) => {
                let broker = &observed.broker;
                let report = broker.logins.failures.report(broker.runtime.wall_clock_ms())
                    + &broker.authorizer.report();
                return plain(stream, "200 OK", &report, head.wants_body).await;
            }
            ("/rebalances", Phase::Serving(Observed { broker, .. })) => {
                let log = &broker.groups.service.metrics.rebalance_log;
                let report = log.report(broker.runtime.now(), broker.runtime.wall_clock_ms());
                return plain(stream, "200 OK", &report, head.wants_body).await;
            }
            ("/health/live", _) => ("200 OK", "live\n"),
            ("/health" | "/health/ready", Phase::Serving(_)) => ("200 OK", "ready\n"),
            ("/health/in-sync", Phase::Serving(observed)) => {
                match in_sync::missing(&observed.broker) {
                    None => ("200 OK", "in sync\n"),
                    Some(reason) => {
                        return plain(stream, UNAVAILABLE, &format!("{reason}\n"), head.wants_body)
                            .await;
                    }
                }
            }
            (path, Phase::Starting) if SERVING_PATHS.contains(&path) => (UNAVAILABLE, "starting\n"),
            (path, Phase::Stopping) if SERVING_PATHS.contains(&path) => (UNAVAILABLE, "stopping\n"),
            _ => ("404 Not Found", "try /metrics or /health\n"),
        };

        plain(stream, status, body, head.wants_body).await
    }
}

/// Counts a connection toward [`MAX_CLIENTS`] until dropped.
struct ConnectionPermit(Rc<Cell<usize>>);

impl ConnectionPermit {
    fn take(clients: &Rc<Cell<usize>>) -> Self {
        clients.set(clients.get() + 1);
        Self(Rc::clone(clients))
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
    }
}

async fn plain(stream: &Transport, status: &str, body: &str, wants_body: bool) -> io::Result<()> {
    let hint = match &status[..3] {
        "401" => "WWW-Authenticate: Bearer\r\n",
        "405" => "Allow: GET, HEAD\r\n",
        _ => "",
    };
    let mut text = format!(
        "HTTP/1.1 {status}\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: {}\r\n\
         {hint}Cache-Control: no-store\r\nConnection: close\r\n\r\n",
        body.len()
    );
    if wants_body {
        text.push_str(body);
    }
    stream.write_all(text.as_bytes()).await
}

async fn metrics(stream: &Transport, head: &Head, observed: &Observed) -> io::Result<()> {
    let format = Format::of_accept(&head.accept);
    // Use chunked encoding, because the length is not known in advance. An HTTP/1.0 client instead
    // reads until the connection closes.
    let coding = if head.chunks { "Transfer-Encoding: chunked\r\n" } else { "" };
    let start = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: {}\r\n{coding}Cache-Control: no-store\r\nConnection: \
         close\r\n\r\n",
        format.content_type()
    );
    stream.write_all(start.as_bytes()).await?;
    if !head.wants_body {
        return Ok(());
    }
    let mut body = Body { stream, chunks: head.chunks };
    report::write(observed, format, &mut body).await?;
    if head.chunks { stream.write_all(b"0\r\n\r\n").await } else { Ok(()) }
}

struct Body<'a> {
    stream: &'a Transport,
    chunks: bool,
}

impl Sink for Body<'_> {
    async fn send(&mut self, mut piece: String) -> io::Result<()> {
        if piece.is_empty() {
            return Ok(());
        }
        if self.chunks {
            self.stream.write_all(format!("{:x}\r\n", piece.len()).as_bytes()).await?;
            piece.push_str("\r\n");
        }
        self.stream.write_all(piece.as_bytes()).await
    }
}
