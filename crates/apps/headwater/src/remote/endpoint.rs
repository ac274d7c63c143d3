//! Sends one HTTP or HTTPS request to a node's metrics endpoint. `ureq-proto` parses the response.
//!
//! `headwater-service-client` is not used, because it neither explains a failed TLS handshake nor detects a
//! server that requires TLS, and it limits a response to 64 MiB.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use headwater_base::config::stores::Store;
use headwater_tls::{Authorities, ClientTerms, Connector, Protocols};
use ureq_proto::http::StatusCode;
use ureq_proto::parser::try_parse_response;

use crate::data_directory::{AUTHORITY_FILE, METRICS_TOKEN_FILE};
use crate::failure::Failure;
use crate::{address, nodes};

/// The maximum response size. It is enough for a node with a million partitions.
const MAX_BYTES: u64 = 1 << 30;
/// The maximum number of response headers.
const MAX_HEADERS: usize = 128;
/// The first byte of a TLS alert.
const TLS_ALERT: u8 = 21;
const TOKEN_VARIABLE: &str = "HEADWATER_METRICS_TOKEN";
const AUTHORITY_VARIABLE: &str = "HEADWATER_METRICS_AUTHORITY";

/// The address of a node's metrics endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Endpoint<'a> {
    /// `HOST:PORT`.
    address: &'a str,
    is_encrypted: bool,
}

impl<'a> Endpoint<'a> {
    /// Parses `HOST:PORT` or the full metrics URL.
    pub fn parse(text: &'a str) -> Self {
        let text = text.trim_end_matches('/').trim_end_matches("/metrics");
        match text.strip_prefix("https://") {
            Some(address) => Self { address, is_encrypted: true },
            None => Self { address: text.trim_start_matches("http://"), is_encrypted: false },
        }
    }

    /// The full metrics URL.
    pub fn url(self) -> String {
        format!("http{}://{}/metrics", if self.is_encrypted { "s" } else { "" }, self.address)
    }

    /// Finds the data directory of the local node that serves this metrics endpoint; `None` if
    /// there is no such node or it does not require authentication.
    fn secured_folder(self) -> Option<PathBuf> {
        let is_here = |node: &nodes::Running| {
            node.metrics.as_deref().is_some_and(|it| Endpoint::parse(it) == self)
        };
        let node = nodes::all_running().ok()?.into_iter().find(is_here)?;
        Path::new(&node.client_config?).parent().map(Path::to_owned)
    }
}

/// Opens a connection to `HOST:PORT`.
pub fn connect(address: &str, timeout: Duration) -> Result<TcpStream, Failure> {
    let failed =
        |error: &dyn std::fmt::Display| Failure(format!("{address} does not respond: {error}"));
    let addresses: Vec<SocketAddr> =
        address.to_socket_addrs().map_err(|error| failed(&error))?.collect();
    let mut outcome = Err(failed(&"the name has no address"));
    for address in addresses {
        match TcpStream::connect_timeout(&address, timeout) {
            Ok(stream) => {
                let limits = stream.set_read_timeout(Some(timeout));
                limits
                    .and(stream.set_write_timeout(Some(timeout)))
                    .map_err(|error| failed(&error))?;
                return Ok(stream);
            }
            Err(error) => outcome = Err(failed(&error)),
        }
    }
    outcome
}

/// Requests `path` from a node's metrics endpoint. If the current user runs a secured node at that
/// address, its access token and CA certificate are used; otherwise they come from environment
/// variables.
pub fn read(metrics: &str, path: &str, timeout: Duration) -> Result<String, Failure> {
    let endpoint = Endpoint::parse(metrics);
    let address = endpoint.address;
    let folder = endpoint.secured_folder();
    let socket = connect(address, timeout).map_err(|failure| {
        Failure(format!(
            "{failure}\nIs a node running, with its metrics there? Say where with --metrics \
             HOST:PORT (its log line `Kafka Server started` tells), or ask in Kafka's protocol \
             with --bootstrap-server HOST:PORT."
        ))
    })?;

    let token =
        folder.as_ref().and_then(|it| std::fs::read_to_string(it.join(METRICS_TOKEN_FILE)).ok());
    let token = token.or_else(|| std::env::var(TOKEN_VARIABLE).ok());
    let authorization =
        token.map(|it| format!("Authorization: Bearer {}\r\n", it.trim())).unwrap_or_default();
    // With HTTP/1.0 the body is not chunked, and ends when the connection closes.
    let request = format!(
        "GET {path} HTTP/1.0\r\nHost: {address}\r\nAccept: text/plain\r\n{authorization}\r\n"
    );

    let response = if endpoint.is_encrypted {
        exchange(encrypt(socket, address, folder)?, &request)
    } else {
        exchange(socket, &request)
    };
    response
        .map_err(ResponseError::Io)
        .and_then(|bytes| body(address, &bytes))
        .map_err(|error| Failure(format!("{address} {error}")))
}

fn encrypt(
    socket: TcpStream,
    address: &str,
    folder: Option<PathBuf>,
) -> Result<impl Read + Write, Failure> {
    let of_node = folder.map(|it| it.join(AUTHORITY_FILE).display().to_string());
    let path = of_node.or_else(|| std::env::var(AUTHORITY_VARIABLE).ok());
    let store = path.map(|path| Store::PemFile { path, key_password: None });
    let terms = ClientTerms {
        authorities: Authorities::load(store.as_ref(), &|path| std::fs::read(path))
            .map_err(Failure::of)?,
        identity: None,
        protocols: Protocols::new(&["TLSv1.2", "TLSv1.3"].map(str::to_owned), &[])
            .map_err(Failure::of)?,
        checks_names: true,
    };
    let (host, _) = address::split(address)?;
    let host = if address::is_any(&host) { "localhost" } else { &host };
    Connector::connect_blocking(&terms, host, socket).map_err(|error| {
        Failure(format!(
            "{address}: {error}\nFor metrics, {AUTHORITY_VARIABLE} names the CA certificate."
        ))
    })
}

fn exchange(mut stream: impl Read + Write, request: &str) -> io::Result<Vec<u8>> {
    stream.write_all(request.as_bytes())?;
    let mut response = Vec::new();
    match stream.take(MAX_BYTES).read_to_end(&mut response) {
        // A server that expects TLS sends an alert and closes the connection. Keep the alert, so
        // that it can be reported.
        Err(error) if response.first() != Some(&TLS_ALERT) => Err(error),
        _ => Ok(response),
    }
}

/// Why a request has no successful response. The message follows the endpoint's address.
#[derive(Debug, thiserror::Error)]
enum ResponseError {
    #[error("does not respond: {0}")]
    Io(io::Error),
    #[error("requires TLS: use --metrics https://{address}")]
    TlsRequired { address: String },
    #[error("serves no metrics: it does not speak HTTP")]
    NotHttp,
    #[error("serves no metrics: it responds with a web page")]
    WebPage,
    #[error("requires its headwater.metrics.token: set {TOKEN_VARIABLE} to it")]
    Unauthorized,
    #[error("serves no metrics: {body}")]
    Unavailable { body: String },
    #[error("serves no metrics: {line}")]
    Status { line: String },
}

fn body(address: &str, response: &[u8]) -> Result<String, ResponseError> {
    if response.first() == Some(&TLS_ALERT) {
        return Err(ResponseError::TlsRequired { address: address.to_owned() });
    }
    let Ok(Some((head_bytes, parsed))) = try_parse_response::<MAX_HEADERS>(response) else {
        return Err(ResponseError::NotHttp);
    };
    let [head, body] =
        [&response[..head_bytes], &response[head_bytes..]].map(String::from_utf8_lossy);
    let is_html = parsed
        .headers()
        .get("content-type")
        .is_some_and(|it| it.as_bytes().starts_with(b"text/html"));
    match parsed.status() {
        StatusCode::OK if is_html => Err(ResponseError::WebPage),
        StatusCode::OK => Ok(body.into_owned()),
        StatusCode::UNAUTHORIZED => Err(ResponseError::Unauthorized),
        StatusCode::SERVICE_UNAVAILABLE => {
            Err(ResponseError::Unavailable { body: body.trim().to_owned() })
        }
        _ => {
            Err(ResponseError::Status { line: head.lines().next().unwrap_or_default().to_owned() })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::body;

    #[test]
    fn a_response_yields_its_body_or_the_reason_for_its_failure() {
        assert_eq!(
            body("a:1", b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nup 1\n").expect("a body"),
            "up 1\n"
        );
        for (response, message) in [
            ("\x15\x03\x03", "requires TLS: use --metrics https://a:1"),
            ("", "serves no metrics: it does not speak HTTP"),
            ("SSH-2.0\r\n", "serves no metrics: it does not speak HTTP"),
            (
                "HTTP/1.1 401 Unauthorized\r\n\r\n",
                "requires its headwater.metrics.token: set HEADWATER_METRICS_TOKEN to it",
            ),
            ("HTTP/1.1 503 Service Unavailable\r\n\r\nstarting\n", "serves no metrics: starting"),
            (
                "HTTP/1.1 200 OK\r\nContent-Type: text/html; charset=utf-8\r\n\r\n<html>",
                "serves no metrics: it responds with a web page",
            ),
            (
                "HTTP/1.0 404 File not found\r\n\r\nx",
                "serves no metrics: HTTP/1.0 404 File not found",
            ),
        ] {
            assert_eq!(body("a:1", response.as_bytes()).expect_err(message).to_string(), message);
        }
    }
}
