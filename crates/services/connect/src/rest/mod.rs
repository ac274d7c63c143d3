//! Kafka Connect's REST API. Any worker serves any request: all of them can write to the config
//! topic.

mod admin;
mod catch_up;
mod connectors;
mod disclosure;
mod gaps;
pub(crate) mod iceberg;
mod java;
mod offsets;
mod plugins;
mod provisioning;
mod prune;
mod report;
mod status;
mod verification;

use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::extract::{FromRequestParts, MatchedPath, Query, Request};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::{delete, get, post, put};
use headwater_host::platform::provisioning::WORKERS_PATH;
use headwater_host::platform::releases::Role;
use headwater_host::{AclOperation, Caller, HttpError, Resource};
use serde_json::Value;

use crate::instance::Instance;
use crate::peers;
use crate::store::configs::StoredConnector;
use crate::worker::Worker;

type State = axum::extract::State<Arc<Instance>>;
type Result<T, E = HttpError> = std::result::Result<T, E>;

pub(crate) fn router(instance: Arc<Instance>) -> Router {
    instance.context.add_report("connect", &instance, report::collect);
    instance.context.add_peer_list(Role::ConnectWorker, &instance, peers::list);
    let routes = [
        ("/health", get(admin::health)),
        ("/admin/loggers", get(admin::loggers)),
        ("/admin/loggers/{logger}", get(admin::logger).put(admin::set_level)),
        ("/connector-plugins", get(plugins::list)),
        ("/connector-plugins/{plugin}/config", get(plugins::definition)),
        ("/connector-plugins/{plugin}/config/validate", put(plugins::validate)),
        ("/connectors", get(connectors::list).post(connectors::create)),
        ("/connectors/{name}", get(connectors::get).delete(connectors::delete)),
        (
            "/connectors/{name}/config",
            get(connectors::config).put(connectors::put).patch(connectors::patch),
        ),
        ("/connectors/{name}/pause", put(connectors::pause)),
        ("/connectors/{name}/resume", put(connectors::resume)),
        ("/connectors/{name}/stop", put(connectors::stop)),
        ("/connectors/{name}/restart", post(status::restart)),
        ("/connectors/{name}/status", get(status::connector)),
        ("/connectors/{name}/topics", get(status::topics)),
        ("/connectors/{name}/topics/reset", put(status::reset_topics)),
        (
            "/connectors/{name}/offsets",
            get(offsets::get).patch(offsets::alter).delete(offsets::reset),
        ),
        ("/connectors/{name}/tasks", get(connectors::tasks).post(internal)),
        (
            "/connectors/{name}/verification",
            get(verification::serve).post(verification::serve).delete(verification::serve),
        ),
        ("/connectors/{name}/prune", post(prune::start)),
        ("/connectors/{name}/prunes/{id}", get(prune::follow).post(prune::follow)),
        ("/connectors/{name}/gaps", get(gaps::list)),
        ("/connectors/{name}/gaps/{gap}/repair", post(gaps::repair)),
        ("/connectors/{name}/gaps/{gap}/acknowledge", post(gaps::acknowledge)),
        ("/connectors/{name}/fence", put(internal)),
        ("/connectors/{name}/tasks/{task}/status", get(status::task)),
        ("/connectors/{name}/tasks/{task}/restart", post(status::restart_task)),
        ("/provisioning/workers", get(provisioning::workers)),
        ("/provisioning/source", post(provisioning::source)),
        ("/provisioning/source/tables", post(provisioning::source_tables)),
        ("/provisioning/sink", post(provisioning::sink)),
        ("/provisioning/connectors/{name}", delete(provisioning::remove)),
        ("/provisioning/connectors/{name}/catch-up", post(catch_up::serve)),
        ("/provisioning/connectors/{name}/exclusions", post(provisioning::exclude_tables)),
        ("/provisioning/connectors/{name}/rewrite", post(provisioning::rewrite)),
    ];

    let mut router = Router::new().route("/", get(admin::root));
    for (path, methods) in routes {
        // Also register each route with a trailing slash, which Kafka accepts and tutorials use.
        router = router.route(&format!("{path}/"), methods.clone()).route(path, methods);
    }

    // Authorize before routing to the Java worker: the layer that is added last runs first.
    router
        .route_layer(from_fn_with_state(Arc::clone(&instance), java::route))
        .route_layer(from_fn_with_state(Arc::clone(&instance), disclosure::control))
        .route_layer(from_fn(authorize))
        .with_state(instance)
}

/// Authorizes a REST request. Reading statuses requires DESCRIBE on the cluster. Making changes or
/// reading configurations requires ALTER, because connectors run with the service's own principal.
async fn authorize(
    caller: Caller,
    path: MatchedPath,
    parameters: Parameters,
    request: Request,
    next: Next,
) -> Result<Response> {
    let path = path.as_str().trim_end_matches('/');
    let is_read = [Method::GET, Method::HEAD].contains(request.method());
    let is_public =
        ["", "/health", WORKERS_PATH].contains(&path) || path.starts_with("/connector-plugins");
    let is_list = path == "/connectors" && !parameters.all("expand").any(|it| it == "info");
    let is_status =
        is_list || ["/status", "/topics", "/gaps"].iter().any(|end| path.ends_with(end));
    if !(is_read && is_public) {
        let changes_nothing = is_read && is_status || path.ends_with("/catch-up");
        let operation = if changes_nothing { AclOperation::Describe } else { AclOperation::Alter };
        caller.require(operation, Resource::Cluster).await?;
    }
    Ok(next.run(request).await)
}

/// Rejects the signed internal REST requests that Java Connect workers send to their leader. Native
/// workers never send these requests, so no signature can be valid.
async fn internal() -> HttpError {
    bad_request("Internal request missing required signature")
}

/// The parameters of a request's query, which may repeat.
struct Parameters(Vec<(String, String)>);

impl Parameters {
    fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    fn flag(&self, name: &str) -> Option<bool> {
        self.all(name).next().map(|value| value.eq_ignore_ascii_case("true"))
    }
}

impl<S: Sync> FromRequestParts<S> for Parameters {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self> {
        Query::try_from_uri(&parts.uri)
            .map(|Query(pairs)| Self(pairs))
            .map_err(|error| bad_request(error.body_text()))
    }
}

fn json_body(body: &Bytes) -> Result<Value> {
    serde_json::from_slice(body)
        .map_err(|error| bad_request(format!("The request body is not valid JSON: {error}.")))
}

/// Looks up a stored connector, and returns it with the worker. `missing` builds the 404 error,
/// whose message differs among Kafka's endpoints.
async fn find(
    instance: &Arc<Instance>,
    name: &str,
    missing: impl FnOnce(&str) -> HttpError,
) -> Result<(Arc<Worker>, StoredConnector)> {
    let found = instance.for_reading().await?.and_then(|worker| {
        let stored = worker.configs.table.read(|configs| configs.connectors.get(name).cloned())?;
        Some((worker, stored))
    });
    found.ok_or_else(|| missing(name))
}

fn connector_not_found(name: &str) -> HttpError {
    not_found(format!("Connector {name} not found"))
}

fn not_found(message: impl Into<String>) -> HttpError {
    HttpError::new(StatusCode::NOT_FOUND, message)
}

fn bad_request(reason: impl ToString) -> HttpError {
    HttpError::new(StatusCode::BAD_REQUEST, reason.to_string())
}
