//! The REST API. Every route is also served below `/contexts/{context}` and with a trailing slash.

mod access;
mod associations;
mod call;
mod compatibility;
mod config;
mod format;
mod permissions;
mod root;
mod schemas;
mod subjects;

use std::sync::Arc;

use axum::Router;
use axum::response::Response;
use axum::routing::{MethodRouter, delete, get, post};

use crate::failure::Failure;
use crate::instance::Instance;

pub(crate) const V1_JSON: &str = "application/vnd.schemaregistry.v1+json";
/// The media types of responses, the preferred one first.
const RESPONSE_TYPES: [&str; 3] =
    [V1_JSON, "application/vnd.schemaregistry+json", "application/json"];
pub(crate) const REQUEST_TYPES: &[&str] =
    &[RESPONSE_TYPES[0], RESPONSE_TYPES[1], RESPONSE_TYPES[2], "application/octet-stream"];

type Reply = Result<Response, Failure>;

pub(crate) fn router(instance: Arc<Instance>) -> Router {
    let config = || get(config::get_config).put(config::put_config).delete(config::delete_config);
    let mode = || get(config::get_mode).put(config::put_mode).delete(config::delete_mode);

    let routes: [(&str, MethodRouter<Arc<Instance>>); _] = [
        ("/subjects", get(subjects::list)),
        ("/subjects/{subject}", post(subjects::lookup).delete(subjects::delete)),
        ("/subjects/{subject}/metadata", get(subjects::latest_with_metadata)),
        ("/subjects/{subject}/versions", get(subjects::versions).post(subjects::register)),
        (
            "/subjects/{subject}/versions/{version}",
            get(subjects::version).delete(subjects::delete_version),
        ),
        ("/subjects/{subject}/versions/{version}/schema", get(subjects::text)),
        ("/subjects/{subject}/versions/{version}/referencedby", get(subjects::referenced_by)),
        ("/subjects/{subject}/versions/{version}/tags", post(subjects::edit_tags)),
        ("/schemas", get(schemas::list)),
        ("/schemas/types", get(schemas::types)),
        ("/schemas/ids/{id}", get(schemas::by_id)),
        ("/schemas/ids/{id}/schema", get(schemas::text)),
        ("/schemas/ids/{id}/subjects", get(schemas::subjects)),
        ("/schemas/ids/{id}/versions", get(schemas::versions)),
        ("/schemas/guids/{guid}", get(schemas::by_guid)),
        ("/schemas/guids/{guid}/ids", get(schemas::ids)),
        ("/compatibility/subjects/{subject}/versions", post(compatibility::check)),
        ("/compatibility/subjects/{subject}/versions/{version}", post(compatibility::check)),
        ("/config", config()),
        ("/config/{subject}", config()),
        ("/mode", mode()),
        ("/mode/{subject}", mode()),
        ("/associations/resources/{id}", get(associations::list)),
        ("/associations/resources/{namespace}/{name}", get(associations::list)),
        ("/associations/subjects/{subject}", get(associations::list)),
        ("/v1/subjects", get(subjects::summaries)),
        ("/v1/metadata/id", get(root::cluster_id)),
        ("/v1/metadata/version", get(root::version)),
    ];

    let mut router = Router::new()
        .route("/", get(root::index).post(root::index))
        .route("/contexts", get(root::contexts))
        .route("/contexts/{context}", delete(root::delete_context));
    for (path, methods) in routes {
        for (prefix, suffix) in
            [("", ""), ("", "/"), ("/contexts/{context}", ""), ("/contexts/{context}", "/")]
        {
            router = router.route(&format!("{prefix}{path}{suffix}"), methods.clone());
        }
    }
    router.with_state(instance)
}

/// Whether this is a POST request that changes nothing, such as a schema lookup or a compatibility
/// check.
pub(crate) fn is_lookup(method: &axum::http::Method, path: &str) -> bool {
    let segments: Vec<_> = path.split_terminator('/').skip(1).collect();
    let (["contexts", _, route @ ..] | route) = segments.as_slice();
    method == "POST" && matches!(route, [] | ["subjects", _] | ["compatibility", ..])
}
