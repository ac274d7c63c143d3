//! Maps the console's HTTP routes to their handlers. The module comments in `api/` document each
//! route.

mod abort;
mod access;
mod access_check;
mod brokers;
mod clients;
mod connectors;
mod dead_letters;
mod erasure;
mod findings;
mod groups;
mod key_history;
mod keys;
mod overview;
mod produce;
mod reassignment;
mod records;
mod saved;
mod schemas;
mod session;
mod settings;
mod sql;
mod tail;
mod topic_stats;
mod topics;
mod transactions;

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{map_request_with_state, map_response};
use axum::response::Response;
use axum::routing::{any, delete, get, patch, post, put};

use crate::assets;
use crate::console::Console;
use crate::error::Result;

/// The HTTP status for a successful change that has no response body.
const DONE: StatusCode = StatusCode::NO_CONTENT;

pub(crate) fn is_import(path: &str) -> bool {
    matches!(
        path.strip_prefix("/api/topics/").and_then(|rest| rest.split_once('/')),
        Some((_, "import"))
    )
}

pub(crate) fn router(console: Arc<Console>) -> Router {
    let guard = async |State(console): State<Arc<Console>>, request: Request| -> Result<Request> {
        console.require_writable().map(|()| request)
    };
    let changes = changes().route_layer(map_request_with_state(Arc::clone(&console), guard));
    let api = reads().merge(changes).layer(map_response(async |mut response: Response| {
        let headers = response.headers_mut();
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        headers
            .insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(assets::DATA_POLICY));
        response
    }));
    Router::new().nest("/api", api).fallback(assets::serve).with_state(console)
}

/// Whether `path` is one of the session and sign-in routes, which need no credentials.
pub(crate) fn is_session(path: &str) -> bool {
    matches!(path, "/api/session" | "/api/session/oidc" | "/api/session/oidc/callback")
}

/// Whether a console request skips the generic audit event: true for reads, produce requests, and
/// requests that their handler or the SQL service audits. Registry and Connect changes are not
/// exempt, because those may be external servers.
pub(crate) fn is_exempt_from_audit(_: &axum::http::Method, path: &str) -> bool {
    matches!(
        Vec::from_iter(path.split('/').skip(2)).as_slice(),
        ["session" | "topic-stats" | "saved"]
            | ["group", "reset-preview" | "offsets"]
            | ["topics", _, "check" | "dead-letters" | "records" | "reassignment-preview"]
            | ["topics", _, "erasure-preview"]
            | ["sql", ..]
            | ["registry", "compatibility", ..]
            | ["connect", "connector-plugins", ..]
    )
}

/// Rejects dot segments in a forwarded path. The other server could resolve them to a path that was
/// not checked here.
fn refuse_dot_segments(path: &str, service: &str) -> crate::error::Result<()> {
    let is_dots = |segment: &str| {
        matches!(
            segment.to_ascii_lowercase().replace("%2e", ".").split(';').next(),
            Some("." | "..")
        )
    };
    if path.split('/').any(is_dots) {
        return Err(crate::api::ApiError::invalid(format!(
            "A path of {service} has no segment . or .."
        )));
    }
    Ok(())
}

/// The routes that read-only mode allows. Handlers that proxy to other services enforce it
/// themselves, by method and path.
fn reads() -> Router<Arc<Console>> {
    Router::new()
        .route("/session", get(session::current).post(session::sign_in).delete(session::sign_out))
        .route("/session/oidc", get(session::begin_sign_on))
        .route("/session/oidc/callback", get(session::complete_sign_on))
        .route("/names", get(session::names))
        .route("/saved", get(saved::list))
        .route("/cluster", get(overview::cluster))
        .route("/overview", get(overview::overview))
        .route("/platform", get(overview::platform))
        .route("/rates", get(overview::rates))
        .route("/findings", get(findings::list))
        .route("/history", get(overview::history))
        .route("/filter", get(records::check_filter))
        .route("/topics", get(topics::list))
        .route("/topic-stats", post(topic_stats::many))
        .route("/topics/{topic}", get(topic_stats::one))
        .route("/topics/{topic}/settings", get(settings::of_topic))
        .route("/topics/{topic}/groups", get(groups::of_topic))
        .route("/topics/{topic}/producers", get(transactions::producers))
        .route("/topics/{topic}/history", get(topics::history))
        .route("/topics/{topic}/schemas", get(schemas::of_topic))
        .route("/topics/{topic}/records", get(records::scan))
        .route("/topics/{topic}/records/{partition}/{offset}", get(records::detail))
        .route(
            "/topics/{topic}/records/{partition}/{offset}/history",
            get(key_history::key_history),
        )
        .route("/topics/{topic}/tail", get(tail::tail))
        .route("/topics/{topic}/download", get(records::download))
        .route("/topics/{topic}/download-preview", get(records::download_preview))
        .route("/topics/{topic}/timeline", get(records::timeline))
        .route("/topics/{topic}/check", post(produce::check))
        .route("/topics/{topic}/dead-letters", post(dead_letters::preview))
        .route("/topics/{topic}/erasure-preview", post(erasure::preview))
        .route("/topics/{topic}/reassignment", get(reassignment::ongoing))
        .route("/topics/{topic}/reassignment-preview", post(reassignment::preview))
        .route("/groups", get(groups::list))
        .route("/group", get(groups::one))
        .route("/sql/{resource}", any(sql::forward))
        .route("/group/history", get(groups::history))
        .route("/group/reset-preview", post(groups::preview_reset))
        .route("/brokers", get(brokers::list))
        .route("/brokers/{id}/settings", get(settings::of_broker))
        .route("/clients", get(clients::list))
        .route("/transactions", get(transactions::list))
        .route("/access", get(access::list))
        .route("/access/check", get(access_check::check))
        .route("/schemas/{id}", get(schemas::outline))
        .route("/registry/{*path}", any(schemas::forward))
        .route("/connect/{*path}", any(connectors::forward))
}

fn changes() -> Router<Arc<Console>> {
    Router::new()
        .route("/saved", put(saved::put).delete(saved::delete))
        .route("/topics", post(topics::create))
        .route("/topics/{topic}", delete(topics::delete))
        .route("/topics/{topic}/partitions", post(topics::add_partitions))
        .route(
            "/topics/{topic}/reassignment",
            put(reassignment::start).delete(reassignment::cancel),
        )
        .route("/topics/{topic}/empty", post(topics::empty))
        .route("/topics/{topic}/erasure", post(erasure::erase))
        .route("/topics/{topic}/settings", patch(settings::change_topic))
        .route("/topics/{topic}/records", post(produce::produce))
        .route("/topics/{topic}/copy", post(produce::copy))
        .route("/topics/{topic}/import", post(produce::import))
        .route("/topics/{topic}/redrive", post(dead_letters::redrive))
        .route("/group", delete(groups::delete))
        .route("/group/offsets", put(groups::set_offsets))
        .route("/brokers/{id}/settings", patch(settings::change_broker))
        .route("/transactions/abort", post(abort::abort))
        .route("/access/users", put(access::set_password).delete(access::delete_user))
        .route("/access/acls", post(access::create_acls).delete(access::delete_acl))
        .route("/access/quotas", put(access::set_quota))
}
