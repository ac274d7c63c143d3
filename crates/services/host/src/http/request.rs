//! One request: guards, authentication, body, the service's router, and the format of errors.

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody as _, to_bytes};
use axum::extract::{OriginalUri, Request};
use axum::http::{HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Response};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};
use tokio_util::task::TaskTracker;
use tower::ServiceExt as _;

use super::body::{BodyReader, Reservation, check_nesting};
use super::guards;
use super::routes::{HEALTH, Mount, Routes};
use crate::authentication::Authenticator;
use crate::caller::Caller;
use crate::config::Config;
use crate::context::Common;
use crate::error::HttpError;

/// The longest plain-text error that is rewritten with its text.
const MAX_ERROR_BYTES: usize = 1 << 20;

/// What a request's connection contributes.
#[derive(Clone, Copy)]
pub(super) struct Connection {
    /// Its local address is a loopback address.
    pub(super) is_loopback: bool,
    /// It exceeds `max.connections`, and is open only to say so.
    pub(super) is_excess: bool,
}

/// Handles the requests of all listeners.
pub(crate) struct Handler {
    common: Arc<Common>,
    authenticator: Option<Authenticator>,
    allowed_hosts: Vec<String>,
    bodies: BodyReader,
    /// A handler outlives a client that disconnects, so the limit of connections alone does not bound them.
    handlers: Arc<Semaphore>,
    timeout: Duration,
    /// Connections and requests in progress.
    pub(super) tracker: TaskTracker,
}

impl Handler {
    pub(crate) fn new(config: &Config, common: Arc<Common>, authenticator: Option<Authenticator>) -> Self {
        let mut allowed_hosts = config.host.list("allowed.hosts").to_vec();
        // Other instances on this machine use it.
        allowed_hosts.push(common.advertised.host.clone());
        Self {
            common,
            authenticator,
            allowed_hosts,
            bodies: BodyReader::new(config.host.size("max.request.bytes")),
            handlers: Arc::new(Semaphore::new(config.host.size("max.connections"))),
            timeout: config.host.millis("request.timeout.ms"),
            tracker: TaskTracker::new(),
        }
    }

    pub(super) async fn handle(&self, routes: &Routes, connection: Connection, request: Request) -> Response {
        let start = Instant::now();
        let (method, uri) = (request.method().clone(), request.uri().clone());
        let (mount, prefix) = routes.find(uri.path());
        let deadline = start + self.timeout;
        let outcome = async {
            let is_open = Arc::ptr_eq(mount, &routes.host) && uri.path() == HEALTH;
            let (request, reservation) = self.admit(mount, connection, is_open, request, deadline).await?;
            self.call(mount, without_prefix(request, prefix)?, reservation, deadline).await
        };
        let response = outcome.await.unwrap_or_else(HttpError::into_response);
        let mut response = render_error(mount, response).await;
        let (service, status) = (mount.service.name, response.status());
        let headers = response.headers_mut();
        headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
        if status == StatusCode::UNAUTHORIZED {
            headers.insert(
                header::WWW_AUTHENTICATE,
                HeaderValue::from_static("Basic realm=\"Headwater\", charset=\"UTF-8\""),
            );
        }
        self.common.metrics.record(service, status, start.elapsed());
        tracing::debug!(service, %method, path = uri.path(), status = status.as_u16(), "request");
        response
    }

    /// The request with its caller and its whole body. The body of a request that is refused is not read.
    async fn admit(
        &self,
        mount: &Mount,
        connection: Connection,
        is_open: bool,
        request: Request,
        deadline: Instant,
    ) -> Result<(Request, Reservation), HttpError> {
        let (mut parts, body) = request.into_parts();
        if connection.is_excess {
            let message = "Too many connections are open (headwater.services.max.connections).";
            return Err(HttpError::new(StatusCode::SERVICE_UNAVAILABLE, message));
        }
        if connection.is_loopback {
            guards::check_host(&parts.headers, &self.allowed_hosts)?;
        }
        guards::check_origin(&parts.headers)?;
        let caller = match &self.authenticator {
            Some(_) if is_open => return Ok((Request::from_parts(parts, Body::empty()), None)),
            Some(authenticator) => {
                let caller = authenticator.authenticate(parts.headers.get(header::AUTHORIZATION));
                let late =
                    |_| self.timed_out(StatusCode::SERVICE_UNAVAILABLE, "No broker checked the credentials");
                timeout_at(deadline, caller).await.map_err(late)??
            }
            None => Caller::anonymous(mount.clients.clone()),
        };
        parts.extensions.insert(caller);
        let media_type = guards::media_type(&parts.headers);
        guards::check_media_type(
            &parts.method,
            &media_type,
            !body.is_end_stream(),
            mount.service.media_types,
        )?;
        let late = |_| self.timed_out(StatusCode::REQUEST_TIMEOUT, "The request body did not arrive");
        let (bytes, reservation) = timeout_at(deadline, self.bodies.read(body)).await.map_err(late)??;
        // Services also read JSON from bodies of type application/octet-stream, or without a type.
        if !media_type.starts_with("text/") {
            check_nesting(&bytes)?;
        }
        Ok((Request::from_parts(parts, bytes.into()), reservation))
    }

    /// Runs the router in a task of its own: a panic ends only that task, and a client that disconnects does not cancel it.
    async fn call(
        &self,
        mount: &Mount,
        request: Request,
        reservation: Reservation,
        deadline: Instant,
    ) -> Result<Response, HttpError> {
        let permit = Arc::clone(&self.handlers).try_acquire_owned().map_err(|_| {
            let message = "Too many requests are in progress (headwater.services.max.connections).";
            HttpError::new(StatusCode::SERVICE_UNAVAILABLE, message)
        })?;
        let response = mount.router.clone().oneshot(request);
        let task = self.tracker.spawn(async move {
            let _held = (permit, reservation);
            timeout_at(deadline, response).await
        });
        // The outer limit also holds for a handler that does not yield.
        match timeout_at(deadline, task).await {
            Ok(Ok(Ok(Ok(response)))) => Ok(response),
            Ok(Err(_)) => Err(HttpError::new(
                StatusCode::INTERNAL_SERVER_ERROR,
                "Internal error. The services' log has the cause.",
            )),
            Ok(Ok(Err(_))) | Err(_) => {
                Err(self.timed_out(StatusCode::SERVICE_UNAVAILABLE, "The request did not complete"))
            }
        }
    }

    fn timed_out(&self, status: StatusCode, what: &str) -> HttpError {
        let limit_ms = self.timeout.as_millis();
        HttpError::new(
            status,
            format!("{what} within {limit_ms} ms (headwater.services.request.timeout.ms)."),
        )
    }
}

/// The request as the service's router sees it. `OriginalUri` keeps the prefix.
fn without_prefix(mut request: Request, prefix: &str) -> Result<Request, HttpError> {
    let original = request.uri().clone();
    if !prefix.is_empty() {
        let rest = original
            .path_and_query()
            .and_then(|whole| whole.as_str().strip_prefix(prefix))
            .unwrap_or_default();
        let slash = if rest.starts_with('/') { "" } else { "/" };
        let uri = Uri::try_from(format!("{slash}{rest}"));
        *request.uri_mut() =
            uri.map_err(|error| HttpError::new(StatusCode::BAD_REQUEST, error.to_string()))?;
    }
    request.extensions_mut().insert(OriginalUri(original));
    Ok(request)
}

/// Rewrites an error in plain text or without a body into the service's format. Other headers, such as `Allow`, stay.
async fn render_error(mount: &Mount, response: Response) -> Response {
    let status = response.status();
    let is_error = status.is_client_error() || status.is_server_error();
    if !is_error || !matches!(guards::media_type(response.headers()).as_str(), "" | "text/plain") {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let text = to_bytes(body, MAX_ERROR_BYTES).await.unwrap_or_default();
    let message = match text.is_empty() {
        true => format!("HTTP {status}"),
        false => String::from_utf8_lossy(&text).into_owned(),
    };
    let (rendered, body) = (mount.service.error_response)(&HttpError::new(status, message)).into_parts();
    parts.status = rendered.status;
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.extend(rendered.headers);
    Response::from_parts(parts, body)
}
