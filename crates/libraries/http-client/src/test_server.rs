//! An HTTP server on the loopback interface, for the tests of connectors.

use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use reqwest::Url;
use reqwest::header::HeaderMap;
use tokio::net::TcpListener;
use tokio::task::{JoinHandle, JoinSet};

/// A request that the server has received.
#[derive(Clone, Debug)]
pub struct Request {
    /// The HTTP method, such as `POST`.
    pub method: String,
    /// The path and query as they were sent.
    pub target: String,
    /// The request headers.
    pub headers: HeaderMap,
    /// The body as text.
    pub body: String,
}

impl Request {
    /// A header's first value; empty if there is none.
    #[must_use]
    pub fn header(&self, name: &str) -> &str {
        self.headers
            .get(name)
            .and_then(|value| std::str::from_utf8(value.as_bytes()).ok())
            .unwrap_or_default()
    }

    /// A decoded parameter of the query, or else of the form in the body.
    #[must_use]
    pub fn parameter(&self, name: &str) -> Option<String> {
        let query = self.target.split_once('?').map_or(self.body.as_str(), |(_, query)| query);
        let url = Url::parse(&format!("http://localhost/?{query}")).ok()?;
        url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
    }
}

/// The response that a handler returns.
#[derive(Clone, Debug)]
pub struct Reply(hyper::Response<String>);

impl Reply {
    /// A response with this status and body.
    pub fn new(status: u16, body: impl ToString) -> Self {
        Self(
            hyper::Response::builder()
                .status(status)
                .body(body.to_string())
                .expect("a valid status"),
        )
    }

    /// Adds a header to the response.
    #[must_use]
    pub fn header(mut self, name: &'static str, value: &str) -> Self {
        self.0.headers_mut().append(name, value.parse().expect("a valid header value"));
        self
    }
}

/// An HTTP server for tests, which runs until it is dropped. The handler and the test share a
/// state.
pub struct TestServer<S> {
    url: String,
    state: Arc<Mutex<S>>,
    acceptor: JoinHandle<()>,
}

impl<S: Send + 'static> TestServer<S> {
    /// Listens on a free port.
    pub async fn start(state: S, handler: fn(&mut S, Request) -> Reply) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url =
            format!("http://{}", listener.local_addr().expect("a bound socket has an address"));
        let state = Arc::new(Mutex::new(state));
        let shared = Arc::clone(&state);
        let acceptor = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((socket, _)) = listener.accept().await {
                let state = Arc::clone(&shared);
                let service =
                    service_fn(move |request| respond(Arc::clone(&state), handler, request));
                connections.spawn(
                    hyper::server::conn::http1::Builder::new()
                        .serve_connection(TokioIo::new(socket), service),
                );
            }
        });
        Self { url, state, acceptor }
    }

    /// The server's URL, such as `http://127.0.0.1:4711`.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Locks the mock server's state. Request handlers block until the guard is dropped.
    pub fn state(&self) -> MutexGuard<'_, S> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<S> Drop for TestServer<S> {
    fn drop(&mut self) {
        self.acceptor.abort();
    }
}

async fn respond<S>(
    state: Arc<Mutex<S>>,
    handler: fn(&mut S, Request) -> Reply,
    request: hyper::Request<Incoming>,
) -> Result<hyper::Response<String>, Infallible> {
    let (head, body) = request.into_parts();
    let body = body.collect().await.map(|body| body.to_bytes()).unwrap_or_default();
    let body = String::from_utf8_lossy(&body).into_owned();
    let request = Request {
        method: head.method.to_string(),
        target: head.uri.to_string(),
        headers: head.headers,
        body,
    };
    Ok(handler(&mut state.lock().unwrap_or_else(PoisonError::into_inner), request).0)
}
