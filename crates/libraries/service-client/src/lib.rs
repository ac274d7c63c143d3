//! The HTTP client with which services and commands call each other, and percent-encoding.
//!
//! Invariants
//! - Each request has its own connection, so none fails on a connection that went stale.
//! - The path is sent unchanged. reqwest, which the connectors use for proxies and pooling, would
//!   resolve a subject named `..`.
//! - Redirects are not followed, and no proxy is used.
//!
//! Credentials, retries and request timeouts are the caller's responsibility.

#![warn(missing_docs)]

use std::io;
use std::time::Duration;

use headwater_macros::boxed;
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Bytes;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::{InvalidDnsNameError, ServerName};
use tokio_util::task::AbortOnDropHandle;

const MAX_RESPONSE_BYTES: usize = 64 << 20;

/// Encodes everything but RFC 3986's unreserved characters, for a path segment or a query value.
pub fn percent_encode(text: &str) -> PercentEncode<'_> {
    const RESERVED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED)
}

/// Percent-encodes a name, including dots and tildes, so that the result is never `..`. The set of
/// encoded characters must not change, because directory names on disk depend on it.
pub fn percent_encode_name(text: &str) -> PercentEncode<'_> {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
    utf8_percent_encode(text, RESERVED)
}

/// Why a request has no complete response.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The connection was not established in time.
    #[error("connecting timed out")]
    ConnectTimeout,
    /// Connecting or the TLS handshake has failed.
    #[error(transparent)]
    Connect(#[from] io::Error),
    /// The host name is not a valid TLS server name.
    #[error(transparent)]
    HostName(#[from] InvalidDnsNameError),
    /// The connection was lost, or the server does not speak HTTP.
    #[error(transparent)]
    Protocol(#[from] hyper::Error),
    /// The body is incomplete or too large.
    #[error(transparent)]
    Body(Box<dyn std::error::Error + Send + Sync>),
}

/// A response body that is read as it arrives. Dropping it closes the connection.
pub type Body = BoxBody<Bytes, hyper::Error>;

trait Transport: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Transport for T {}

/// A TCP connection that carries a single HTTP request.
pub struct Connection {
    socket: TcpStream,
    host: String,
}

impl Connection {
    /// Connects to a host name, or to an IP address without brackets.
    ///
    /// # Errors
    /// The server cannot be reached within `timeout`.
    pub async fn open(host: &str, port: u16, timeout: Duration) -> Result<Self, Error> {
        let connected = tokio::time::timeout(timeout, TcpStream::connect((host, port))).await;
        let socket = connected.map_err(|_| Error::ConnectTimeout)??;
        socket.set_nodelay(true)?;
        Ok(Self { socket, host: host.to_owned() })
    }

    /// Sends a request that has a path and a `Host` header, and waits for the headers of the
    /// response.
    ///
    /// # Errors
    /// The TLS handshake or the exchange has failed.
    #[boxed(Send)]
    pub async fn send(
        self,
        tls: Option<&TlsConnector>,
        request: Request<Bytes>,
    ) -> Result<Response<Body>, Error> {
        let transport: Box<dyn Transport> = match tls {
            Some(tls) => {
                Box::new(tls.connect(ServerName::try_from(self.host)?, self.socket).await?)
            }
            None => Box::new(self.socket),
        };
        let (mut sender, connection) =
            hyper::client::conn::http1::handshake(TokioIo::new(transport)).await?;
        let connection = AbortOnDropHandle::new(tokio::spawn(connection));
        let response = sender.send_request(request.map(Full::new)).await?;
        let hold_connection = move |frame| {
            let _connection = &connection;
            frame
        };
        Ok(response.map(|body| body.map_frame(hold_connection).boxed()))
    }
}

/// Reads the whole body.
///
/// # Errors
/// The body is incomplete, or larger than 64 MiB.
pub async fn read_body(response: Response<Body>) -> Result<Response<Bytes>, Error> {
    let (parts, body) = response.into_parts();
    let body = Limited::new(body, MAX_RESPONSE_BYTES).collect().await.map_err(Error::Body)?;
    Ok(Response::from_parts(parts, body.to_bytes()))
}
