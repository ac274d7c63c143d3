//! Sends HTTP requests with failover and retries. Requests are rare, so each uses its own thread
//! and connection; this works with any async executor and avoids stale connections.

use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_service_client::{Connection, read_body};
use hyper::body::Bytes;
use hyper::{Method, Request, Response, header};
use serde::Deserialize;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::{Error, Result};

const MAX_RETRY_WAIT: Duration = Duration::from_secs(20);

/// Identifies the HTTP service being called: its name for error messages, and its media type for
/// request headers.
#[derive(Clone, Copy)]
pub(super) struct Api {
    pub name: &'static str,
    pub media_type: &'static str,
}

pub(super) const REGISTRY: Api =
    Api { name: "schema registry", media_type: "application/vnd.schemaregistry.v1+json" };

/// Gives the value of the `Authorization` header.
pub(super) type Authorization = Arc<dyn Fn() -> String + Send + Sync>;

type Exchange = std::result::Result<Response<Bytes>, Box<dyn std::error::Error + Send + Sync>>;

pub(super) struct Endpoint {
    /// The registry's URL without credentials, for error messages.
    pub url: String,
    pub is_encrypted: bool,
    pub host: String,
    pub port: u16,
    pub authority: String,
    pub path: String,
    pub authorization: Option<String>,
}

pub(super) struct Http {
    pub api: Api,
    pub endpoints: Vec<Endpoint>,
    pub tls: Option<TlsConnector>,
    pub authorization: Option<Authorization>,
    pub headers: Vec<(&'static str, String)>,
    pub connect_timeout: Duration,
    pub read_timeout: Duration,
    pub max_retries: u32,
    pub retry_wait: Duration,
    /// The index of the registry URL to try first: the one that responded most recently.
    pub preferred: AtomicUsize,
}

#[derive(Deserialize)]
struct ErrorBody {
    error_code: i32,
    #[serde(default)]
    message: String,
}

impl Http {
    /// Sends a request to the schema registry, with retries, and returns the body of a successful
    /// response. Dropping the future cancels the request.
    pub async fn send(
        self: &Arc<Self>,
        threads: &Arc<Semaphore>,
        method: Method,
        path: String,
        body: String,
    ) -> Result<Bytes> {
        let permit =
            Arc::clone(threads).acquire_owned().await.expect("the semaphore is never closed");

        let (mut sender, receiver) = oneshot::channel();
        let http = Arc::clone(self);
        let work = move || {
            let _permit = permit;
            let runtime =
                tokio::runtime::Builder::new_current_thread().enable_io().enable_time().build();
            let Ok(runtime) = runtime else { return };
            runtime.block_on(async {
                tokio::select! {
                    outcome = http.send_with_retries(&method, &path, body.into()) => {
                        drop(sender.send(outcome));
                    }
                    () = sender.closed() => {}
                }
            });
            // Shut the runtime down without waiting, because a pending DNS lookup cannot be
            // cancelled.
            runtime.shutdown_background();
        };

        let _detached = std::thread::Builder::new().name("registry-client".to_owned()).spawn(work);
        let no_thread =
            |_| Error::Unavailable("The thread for a schema registry request failed.".to_owned());
        receiver.await.map_err(no_thread)?
    }

    async fn send_with_retries(&self, method: &Method, path: &str, body: Bytes) -> Result<Bytes> {
        let mut delays = Delays::new(self.retry_wait, MAX_RETRY_WAIT.max(self.retry_wait))
            .with_jitter(RandomState::new().hash_one(()));
        let mut problems = Vec::new();

        for round in 0..=self.max_retries {
            if round > 0 {
                tokio::time::sleep(delays.next_delay()).await;
                problems.clear();
            }

            let first = self.preferred.load(Ordering::Relaxed);
            for index in (first..self.endpoints.len()).chain(0..first) {
                let endpoint = &self.endpoints[index];
                let response = self.send_once(endpoint, method, path, body.clone()).await;
                match response
                    .map_err(|error| Error::Unavailable(error.to_string()))
                    .and_then(|it| outcome(endpoint, it))
                {
                    Err(Error::Unavailable(problem)) => {
                        problems.push(format!("{}: {problem}", endpoint.url))
                    }
                    outcome => {
                        self.preferred.store(index, Ordering::Relaxed);
                        return outcome;
                    }
                }
            }
        }

        Err(Error::Unavailable(format!(
            "The {} is not available at {}",
            self.api.name,
            problems.join("; ")
        )))
    }

    async fn send_once(
        &self,
        endpoint: &Endpoint,
        method: &Method,
        path: &str,
        body: Bytes,
    ) -> Exchange {
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", endpoint.path))
            .header(header::HOST, &endpoint.authority)
            .header(header::ACCEPT, self.api.media_type)
            .header(header::CONTENT_TYPE, self.api.media_type)
            .header(header::USER_AGENT, concat!("headwater/", env!("CARGO_PKG_VERSION")));
        if let Some(value) =
            self.authorization.as_ref().map(|it| it()).or(endpoint.authorization.clone())
        {
            request = request.header(header::AUTHORIZATION, value);
        }
        for (name, value) in &self.headers {
            request = request.header(*name, value);
        }
        let request = request.body(body)?;
        let connection =
            Connection::open(&endpoint.host, endpoint.port, self.connect_timeout).await?;
        let tls = self.tls.as_ref().filter(|_| endpoint.is_encrypted);
        let exchange = async { read_body(connection.send(tls, request).await?).await };
        Ok(timeout(self.read_timeout, exchange).await.map_err(|_| "the request timed out")??)
    }
}

fn outcome(endpoint: &Endpoint, response: Response<Bytes>) -> Result<Bytes> {
    let status = response.status();
    if status.is_success() {
        return Ok(response.into_body());
    }
    let body = serde_json::from_slice::<ErrorBody>(response.body());
    if status.is_server_error() || matches!(status.as_u16(), 408 | 429) {
        return Err(Error::Unavailable(
            body.map_or_else(|_| status.to_string(), |body| body.message),
        ));
    }
    let ErrorBody { error_code: code, message } = body.unwrap_or_else(|_| ErrorBody {
        error_code: status.as_u16().into(),
        message: format!("{} responded with {status}", endpoint.url),
    });
    Err(Error::Refused { status: status.as_u16(), code, message })
}
