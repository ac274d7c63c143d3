//! The handling of one HTTP request: preliminary checks, authentication, reading the body, routing
//! to the service, and formatting errors.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody as _, to_bytes};
use axum::extract::{OriginalUri, Request};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Response};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tower::ServiceExt as _;

use super::body::{BodyReader, Reservation, check_nesting};
use super::cors::{self, Cors};
use super::delivery::Abandoned;
use super::guards;
use super::revocation::Credentials;
use super::routes::{HEALTH, Mount, Routes};
use crate::audit::{AuditedRequest, Auditor, Category, Event, Outcome, without_key};
use crate::authentication::claimed_user;
use crate::caller::Caller;
use crate::config::Config;
use crate::context::Common;
use crate::error::HttpError;

/// The size limit of a plain-text error body whose message is kept when it is converted to the
/// service's error format.
const MAX_ERROR_BYTES: usize = 1 << 20;
/// If authentication is enabled, the maximum request body size that is accepted without valid
/// credentials on a public path, such as the sign-in route.
const MAX_OPEN_BODY_BYTES: u64 = 32 << 10;

/// The properties of the connection on which a request arrived.
#[derive(Clone, Copy)]
pub(super) struct Connection {
    pub(super) client: IpAddr,
    /// Whether the connection's local address is a loopback address.
    pub(super) is_loopback: bool,
    /// Whether the connection exceeds `max.connections`. Such a connection is kept open only to
    /// send an error response.
    pub(super) is_excess: bool,
}

/// Handles the requests of all listeners.
pub(crate) struct Handler {
    common: Arc<Common>,
    allowed_hosts: Vec<String>,
    cors: Cors,
    bodies: BodyReader,
    /// Limits concurrent request handlers. The connection limit does not, because a handler keeps
    /// running after its client disconnects.
    handlers: Arc<Semaphore>,
    timeout: Duration,
    /// Tracks the tasks of open connections and running requests, so that shutdown can wait for
    /// them.
    pub(super) tracker: TaskTracker,
}

impl Handler {
    pub(crate) fn new(config: &Config, common: Arc<Common>) -> Self {
        let mut allowed_hosts = config.host.list("allowed.hosts").to_vec();
        // Allow the advertised host name in the `Host` header, because other instances on this
        // machine connect through it.
        allowed_hosts.push(common.advertised.host.clone());
        allowed_hosts.extend(common.relying_party.as_ref().map(|party| party.console_host()));
        Self {
            common,
            allowed_hosts,
            cors: Cors::new(&config.host),
            bodies: BodyReader::new(config.host.size("max.request.bytes")),
            handlers: Arc::new(Semaphore::new(config.host.size("max.connections"))),
            timeout: config.host.millis("request.timeout.ms"),
            tracker: TaskTracker::new(),
        }
    }

    pub(super) fn stopping(&self) -> CancellationToken {
        self.common.stopping.clone()
    }

    pub(super) async fn handle(
        &self,
        routes: &Routes,
        connection: Connection,
        request: Request,
    ) -> Response {
        let start = Instant::now();
        let request = crate::base_path::strip(&self.common.base_path, request);
        let method = request.method().clone();
        let uri = request.uri().clone();
        let accept = request.headers().get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
        let (mount, prefix) = routes.find(uri.path(), accept.unwrap_or_default());

        let deadline = start + self.timeout;
        let origin = self.cors.allowed_origin(&mount.service, &request);
        let outcome = async {
            // A browser sends no credentials with a preflight request.
            if let Some(response) = origin.as_ref().and_then(|_| cors::preflight_response(&request))
            {
                return Ok(response);
            }

            let is_health = Arc::ptr_eq(mount, &routes.host) && uri.path() == HEALTH;
            let (mut request, reservation) =
                self.admit(mount, connection, is_health, request, deadline).await?;
            let credentials = request.extensions_mut().remove::<Credentials>();
            let response =
                self.call(mount, without_prefix(request, prefix)?, reservation, deadline).await?;
            Ok(match credentials {
                Some(credentials) => response.map(|body| credentials.guard(&self.common, body)),
                None => response,
            })
        };

        let response = outcome.await.unwrap_or_else(HttpError::into_response);
        let mut response = render_error(mount, response).await;
        let service = mount.service.name;
        let status = response.status();

        let headers = response.headers_mut();
        headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
        if let Some(origin) = origin {
            cors::share(origin, headers);
        }
        if status == StatusCode::UNAUTHORIZED {
            let challenge = match mount.service.open_paths {
                Some(_) => "Bearer realm=\"Headwater\"",
                None => "Basic realm=\"Headwater\", charset=\"UTF-8\"",
            };
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static(challenge));
        }

        self.common.metrics.record(service, status, start.elapsed());
        tracing::debug!(
            service, %method, path = &*without_key(uri.path()), status = status.as_u16(), "request"
        );
        response
    }

    /// Checks an HTTP request's limits, headers and credentials, and returns it with its
    /// authenticated caller and buffered body. The body of a rejected request is not read.
    async fn admit(
        &self,
        mount: &Mount,
        connection: Connection,
        is_health: bool,
        request: Request,
        deadline: Instant,
    ) -> Result<(Request, Reservation), HttpError> {
        let has_allowed_origin = self.cors.allowed_origin(&mount.service, &request).is_some();
        let (mut parts, body) = request.into_parts();

        if connection.is_excess {
            let message = "Too many connections are open (headwater.services.max.connections).";
            return Err(HttpError::new(StatusCode::SERVICE_UNAVAILABLE, message));
        }
        if connection.is_loopback {
            guards::check_host(&parts.headers, &self.allowed_hosts)?;
        }
        if has_allowed_origin {
            // Another instance would refuse the request if it were forwarded with its origin.
            parts.headers.remove(header::ORIGIN);
        }
        guards::check_origin(&parts.headers)?;
        let has_token =
            parts.method == Method::GET && mount.service.is_token_path(parts.uri.path());
        if has_token || is_health && self.common.authenticator.is_some() {
            return Ok((Request::from_parts(parts, Body::empty()), None));
        }

        let is_open = mount.service.open_paths.is_some_and(|is_open| is_open(parts.uri.path()));
        let is_small = body.size_hint().upper().is_some_and(|bytes| bytes <= MAX_OPEN_BODY_BYTES);
        let auditor =
            Auditor::new(self.common.audit.as_ref(), mount.service.name, connection.client);
        parts.extensions.insert(auditor.clone());
        match self.caller(mount, &mut parts, &auditor, deadline).await {
            Ok(caller) => drop(parts.extensions.insert(caller.with_auditor(auditor))),
            Err(_) if is_open && is_small => {}
            Err(error) => return Err(error),
        }

        let media_type = guards::media_type(&parts.headers);
        guards::check_media_type(
            &parts.method,
            &media_type,
            !body.is_end_stream(),
            mount.service.media_types,
        )?;

        let late =
            |_| self.timed_out(StatusCode::REQUEST_TIMEOUT, "The request body did not arrive");
        let (bytes, reservation) =
            timeout_at(deadline, self.bodies.read(body)).await.map_err(late)??;

        // Check JSON nesting for all bodies except text and uploads, because services also parse
        // JSON sent as `application/octet-stream` or without a type.
        if !media_type.starts_with("text/") && !(mount.service.is_upload)(parts.uri.path()) {
            check_nesting(&bytes)?;
        }
        Ok((Request::from_parts(parts, bytes.into()), reservation))
    }

    /// Authenticates a request. A session's credentials are copied into the headers, so that a
    /// service can call another on the caller's behalf.
    async fn caller(
        &self,
        mount: &Mount,
        parts: &mut Parts,
        auditor: &Auditor,
        deadline: Instant,
    ) -> Result<Caller, HttpError> {
        let Some(authenticator) = &self.common.authenticator else {
            return Ok(Caller::anonymous(mount.clients.clone()));
        };

        let Parts { headers, extensions, .. } = parts;
        let sessions = &self.common.sessions;
        let header = headers.get(header::AUTHORIZATION);
        let session = mount
            .service
            .open_paths
            .and_then(|_| sessions.find(headers))
            .or_else(|| sessions.find_by_token(header?));
        let Some(credentials) =
            session.map(Credentials::Session).or_else(|| header.cloned().map(Credentials::Header))
        else {
            return authenticator.authenticate(None).await;
        };

        let late = |_| {
            self.timed_out(StatusCode::SERVICE_UNAVAILABLE, "No broker checked the credentials")
        };
        let outcome =
            timeout_at(deadline, credentials.authenticate(&self.common)).await.map_err(late)?;

        let event = |outcome| Event::new(Category::Authentication, outcome, "Authenticate");
        match &outcome {
            // Audit a successful authentication only without a session, because a session was
            // already audited at sign-in.
            Ok((caller, _)) if session.is_none() => {
                auditor.record(Some(caller.name()), event(Outcome::Success))
            }
            Err(error) if error.status == StatusCode::UNAUTHORIZED => {
                auditor.record(
                    header.and_then(claimed_user).as_deref(),
                    event(Outcome::Failure).detail(&error.message),
                );
            }
            _ => {}
        }

        let (caller, authorization) = outcome?;
        headers.insert(header::AUTHORIZATION, authorization);
        extensions.insert(credentials);
        Ok(caller)
    }

    /// Runs the router in a task of its own: a panic ends only that task, and a client that
    /// disconnects does not cancel it.
    async fn call(
        &self,
        mount: &Mount,
        mut request: Request,
        reservation: Reservation,
        deadline: Instant,
    ) -> Result<Response, HttpError> {
        let permit = Arc::clone(&self.handlers).try_acquire_owned().map_err(|_| {
            let message = "Too many requests are in progress (headwater.services.max.connections).";
            HttpError::new(StatusCode::SERVICE_UNAVAILABLE, message)
        })?;

        // The connection drops this future when its client disconnects.
        let abandoned = Abandoned::default();
        let _waiting = abandoned.0.clone().drop_guard();
        request.extensions_mut().insert(abandoned);

        let caller = request.extensions().get::<Caller>();
        let audited = caller.and_then(|caller| AuditedRequest::begin(&request, caller.name()));
        let response = mount.router.clone().oneshot(request);
        let task = self.tracker.spawn(async move {
            let _held = (permit, reservation);
            let outcome = timeout_at(deadline, response).await;
            if let (Some(audited), Ok(Ok(response))) = (audited, &outcome) {
                audited.complete(response);
            }
            outcome
        });

        // Apply the deadline outside the handler's task too, so that it holds even if the handler
        // never yields.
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

/// Strips the service's path prefix from a request before it goes to the service's router. The
/// `OriginalUri` extension keeps the full URI.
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

/// Rewrites an error in plain text or without a body into the service's format. Other headers, such
/// as `Allow`, stay.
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
    let (rendered, body) =
        (mount.service.error_response)(&HttpError::new(status, message)).into_parts();
    parts.status = rendered.status;
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.extend(rendered.headers);
    Response::from_parts(parts, body)
}
