//! Accepts connections within their limits, and serves HTTP/1.1 on them, or HTTP/2 for a client
//! that speaks nothing else.

use std::convert::Infallible;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, Request, Uri, header};
use headwater_runtime::metrics::text::{Kind, Text};
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::request::{Connection, Handler};
use super::routes::Routes;
use super::write_timeout::WriteTimeout;
use crate::settings::Settings;
use crate::tls::ServerTls;

/// The most bytes of a request line and its headers; more get 431.
const MAX_HEAD_BYTES: usize = 64 << 10;
/// The most connections above the limit that get a 503. Further ones are closed at once.
const MAX_EXCESS: usize = 64;
/// The timeout for a TLS handshake. It also limits how long a connection that exceeds the
/// connection limit may take to send its request.
const SETUP_TIMEOUT: Duration = Duration::from_secs(10);
/// How long unread input is discarded before a close. Closing earlier resets the connection, and
/// the client loses the response.
const LINGER: Duration = Duration::from_secs(2);
/// The pause after a failed accept, such as for lack of file descriptors.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(500);
/// The first byte of a TLS handshake.
const TLS_HANDSHAKE: u8 = 22;
/// The first bytes of a client that starts with HTTP/2.
const HTTP2_PREFACE: [u8; 3] = *b"PRI";
/// The most requests in progress on one HTTP/2 connection.
const MAX_STREAMS: u32 = 100;
const USE_HTTPS: &[u8] = b"HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\nconnection: close\r\n\r\nThis port uses HTTPS.\n";

/// The HTTP server of all listeners.
pub(crate) struct Server {
    handler: Handler,
    tls: Option<Arc<ServerTls>>,
    idle_timeout: Duration,
    slots: Arc<Semaphore>,
    excess_slots: Arc<Semaphore>,
    stopping: CancellationToken,
}

impl Server {
    pub(crate) fn new(
        settings: &Settings,
        handler: Handler,
        tls: Option<Arc<ServerTls>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            stopping: handler.stopping(),
            handler,
            tls,
            idle_timeout: settings.millis("connections.max.idle.ms"),
            slots: Arc::new(Semaphore::new(settings.size("max.connections"))),
            excess_slots: Arc::new(Semaphore::new(MAX_EXCESS)),
        })
    }

    /// Returns a metrics collector that reports the number of open HTTP connections. Call it before
    /// the first connection is accepted.
    pub(crate) fn collector(&self) -> impl Fn(&mut Text) + Send + Sync + use<> {
        let slots = Arc::clone(&self.slots);
        let all = self.slots.available_permits();
        move |text| {
            let open = all - slots.available_permits();
            text.single(
                "headwater_services_connections",
                Kind::Gauge,
                "Open HTTP connections.",
                open,
            );
        }
    }

    /// Serves a listener until [`Server::stop`].
    pub(crate) fn listen(
        self: &Arc<Self>,
        listener: std::net::TcpListener,
        routes: Routes,
    ) -> io::Result<()> {
        listener.set_nonblocking(true)?;
        let server = Arc::clone(self);
        let listener = TcpListener::from_std(listener)?;
        let routes = Arc::new(routes);
        self.handler.tracker.spawn(async move {
            while let Some(accepted) = server.stopping.run_until_cancelled(listener.accept()).await
            {
                match accepted {
                    Ok((stream, _)) => server.admit(stream, &routes),
                    Err(error) => {
                        tracing::warn!(%error, "cannot accept an HTTP connection");
                        tokio::time::sleep(ACCEPT_BACKOFF).await;
                    }
                }
            }
        });
        Ok(())
    }

    /// Stops accepting, closes idle connections and waits for the requests in progress.
    pub(crate) async fn stop(&self) {
        self.stopping.cancel();
        self.handler.tracker.close();
        self.handler.tracker.wait().await;
    }

    fn admit(self: &Arc<Self>, mut stream: TcpStream, routes: &Arc<Routes>) {
        let slot = Arc::clone(&self.slots).try_acquire_owned();
        let is_excess = slot.is_err();
        let Ok(slot) = slot.or_else(|_| Arc::clone(&self.excess_slots).try_acquire_owned()) else {
            return;
        };
        let server = Arc::clone(self);
        let routes = Arc::clone(routes);
        self.handler.tracker.spawn(async move {
            let _slot = slot;
            if let Err(error) = server.serve(&mut stream, &routes, is_excess).await {
                tracing::debug!(%error, "an HTTP connection failed");
            }
            let _ = stream.shutdown().await;
            let mut sink = tokio::io::sink();
            server
                .stopping
                .run_until_cancelled(timeout(LINGER, tokio::io::copy(&mut stream, &mut sink)))
                .await;
        });
    }

    async fn serve(
        self: &Arc<Self>,
        stream: &mut TcpStream,
        routes: &Arc<Routes>,
        is_excess: bool,
    ) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let is_loopback = stream.local_addr()?.ip().to_canonical().is_loopback();
        let connection =
            Connection { client: stream.peer_addr()?.ip().to_canonical(), is_loopback, is_excess };
        let stream = &mut WriteTimeout::new(stream, self.idle_timeout)?;

        let Some(tls) = &self.tls else {
            let mut first = [0; HTTP2_PREFACE.len()];
            let peek = timeout(self.head_timeout(connection), stream.peek(&mut first));
            let Some(peeked) = self.stopping.run_until_cancelled(peek).await else { return Ok(()) };
            peeked??;
            return match first {
                HTTP2_PREFACE => self.serve_http2(stream, routes, connection).await,
                _ => self.serve_http(stream, routes, connection).await,
            };
        };

        let handshake = async {
            let mut first = [0];
            if stream.peek(&mut first).await? == 1 && first != [TLS_HANDSHAKE] {
                stream.write_all(USE_HTTPS).await?;
                return Err(io::Error::other("plain HTTP on an HTTPS port"));
            }
            tls.acceptor().accept(stream).await
        };
        match self.stopping.run_until_cancelled(timeout(SETUP_TIMEOUT, handshake)).await {
            Some(encrypted) => match encrypted?? {
                stream if stream.get_ref().1.alpn_protocol() == Some(b"h2") => {
                    self.serve_http2(stream, routes, connection).await
                }
                stream => self.serve_http(stream, routes, connection).await,
            },
            None => Ok(()),
        }
    }

    fn head_timeout(&self, connection: Connection) -> Duration {
        if connection.is_excess { SETUP_TIMEOUT } else { self.idle_timeout }
    }

    /// Serves an HTTP/2 connection, and closes it after a full idle timeout without an open
    /// response.
    async fn serve_http2(
        self: &Arc<Self>,
        stream: impl AsyncRead + AsyncWrite + Unpin,
        routes: &Arc<Routes>,
        connection: Connection,
    ) -> io::Result<()> {
        // Each open response holds a clone of this flag, so its reference count shows whether the
        // connection is idle.
        let was_used = Arc::new(AtomicBool::new(false));

        let service = service_fn(|request: Request<Incoming>| {
            let server = Arc::clone(self);
            let routes = Arc::clone(routes);
            let open = Arc::clone(&was_used);
            open.store(true, Ordering::Relaxed);
            async move {
                let response =
                    server.handler.handle(&routes, connection, with_host_header(request)).await;
                let note_use = move |frame| {
                    open.store(true, Ordering::Relaxed);
                    frame
                };
                Ok::<_, Infallible>(response.map(|body| Body::new(body.map_frame(note_use))))
            }
        });

        let mut served = pin!(
            http2::Builder::new(TokioExecutor::new())
                .timer(TokioTimer::new())
                .keep_alive_interval(self.idle_timeout)
                .max_concurrent_streams(MAX_STREAMS)
                .max_header_list_size(MAX_HEAD_BYTES as u32)
                .serve_connection(TokioIo::new(stream), service)
        );

        let period = self.head_timeout(connection);
        while let Some(outcome) =
            self.stopping.run_until_cancelled(timeout(period, served.as_mut())).await
        {
            if let Ok(outcome) = outcome {
                return outcome.map_err(io::Error::other);
            }
            let is_busy =
                was_used.swap(false, Ordering::Relaxed) || Arc::strong_count(&was_used) > 1;
            if !is_busy || connection.is_excess {
                break;
            }
        }

        served.as_mut().graceful_shutdown();
        timeout(SETUP_TIMEOUT, served).await?.map_err(io::Error::other)
    }

    async fn serve_http(
        &self,
        stream: impl AsyncRead + AsyncWrite + Unpin,
        routes: &Routes,
        connection: Connection,
    ) -> io::Result<()> {
        let service = service_fn(|request: Request<Incoming>| async move {
            Ok::<_, Infallible>(
                self.handler.handle(routes, connection, request.map(Body::new)).await,
            )
        });
        let mut served = pin!(
            http1::Builder::new()
                .timer(TokioTimer::new())
                .header_read_timeout(self.head_timeout(connection))
                .keep_alive(!connection.is_excess)
                .max_buf_size(MAX_HEAD_BYTES)
                .max_header_size(MAX_HEAD_BYTES)
                .serve_connection(TokioIo::new(stream), service)
        );
        if let Some(outcome) = self.stopping.run_until_cancelled(served.as_mut()).await {
            return outcome.map_err(io::Error::other);
        }
        served.as_mut().graceful_shutdown();
        served.await.map_err(io::Error::other)
    }
}

/// Moves an HTTP/2 request's host and port from its URI to the `Host` header, so that the same
/// security checks apply as for HTTP/1.1.
fn with_host_header(request: Request<Incoming>) -> Request<Body> {
    let (mut parts, body) = request.into_parts();
    if let Some(host) = parts.uri.authority().and_then(|it| HeaderValue::from_str(it.as_str()).ok())
    {
        parts.headers.append(header::HOST, host);
    }
    parts.uri = parts.uri.path_and_query().cloned().map(Uri::from).unwrap_or_default();
    Request::from_parts(parts, Body::new(body))
}
