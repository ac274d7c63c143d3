//! The read routes of Iceberg's REST catalog, for the tables that the worker's sinks write.
//!
//! A caller sees a table only with READ on each topic that it was written from. The responses have
//! no storage credentials, and every request that would change a table is refused.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::Path;
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, any, get};
use axum::{Json, Router};
use headwater_connect_data::ConnectError;
use headwater_connector_api::catalog::Catalog as _;
use headwater_host::{AclOperation, Caller, HttpError};
use serde_json::{Value, json};

use super::{Parameters, State};
use crate::iceberg::{CatalogStore, StoredTable};
use crate::instance::Instance;

const ENDPOINTS: [&str; 6] = [
    "GET /v1/{prefix}/namespaces",
    "GET /v1/{prefix}/namespaces/{namespace}",
    "HEAD /v1/{prefix}/namespaces/{namespace}",
    "GET /v1/{prefix}/namespaces/{namespace}/tables",
    "GET /v1/{prefix}/namespaces/{namespace}/tables/{table}",
    "HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}",
];

type Result<T> = std::result::Result<T, Refusal>;

/// An error with the name of the exception that Iceberg's clients raise for it.
struct Refusal(StatusCode, &'static str, String);

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let Self(status, kind, message) = self;
        let error = json!({"message": message, "type": kind, "code": status.as_u16()});
        (status, Json(json!({"error": error}))).into_response()
    }
}

impl From<HttpError> for Refusal {
    fn from(error: HttpError) -> Self {
        Self(error.status, "RESTException", error.message)
    }
}

impl From<ConnectError> for Refusal {
    fn from(error: ConnectError) -> Self {
        Self(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailableException", error.to_string())
    }
}

pub(crate) fn router(instance: Arc<Instance>) -> Router {
    let routes: [(_, MethodRouter<_>); 5] = [
        ("config", get(config)),
        ("namespaces", get(list_namespaces)),
        ("namespaces/{namespace}", get(load_namespace)),
        ("namespaces/{namespace}/tables", get(list_tables)),
        ("namespaces/{namespace}/tables/{table}", get(load_table)),
    ];

    let mut router = Router::new().route("/iceberg/{*rest}", any(refuse));
    for (path, methods) in routes {
        router = router.route(&format!("/iceberg/v1/{path}"), methods.fallback(refuse));
    }
    router.with_state(instance)
}

async fn config() -> Json<Value> {
    Json(json!({"defaults": {}, "overrides": {}, "endpoints": ENDPOINTS}))
}

async fn refuse(method: Method) -> Refusal {
    if [Method::GET, Method::HEAD].contains(&method) {
        let message = "This catalog has only namespaces and tables.";
        return Refusal(StatusCode::NOT_FOUND, "NotFoundException", message.to_owned());
    }
    let message = "This catalog is read-only. Only Headwater's sinks change its tables.";
    Refusal(StatusCode::FORBIDDEN, "ForbiddenException", message.to_owned())
}

/// `None` if Connect was never used in this cluster.
async fn store(instance: &Arc<Instance>) -> Result<Option<Arc<CatalogStore>>> {
    Ok(instance.for_reading().await?.map(|worker| Arc::clone(&worker.catalog)))
}

/// The namespace, name and record of each table that `is_wanted` and the caller may read.
async fn visible_tables(
    instance: &Arc<Instance>,
    caller: &Caller,
    is_wanted: impl Fn(&str, &str) -> bool,
) -> Result<Vec<(String, String, Arc<StoredTable>)>> {
    let Some(store) = store(instance).await? else { return Ok(Vec::new()) };

    let mut tables = Vec::new();
    for (qualified, table) in store.tables().await? {
        let (namespace, name) = qualified.split_once('.').unwrap_or_default();
        if is_wanted(namespace, name) && !table.topics.is_empty() {
            tables.push((namespace.to_owned(), name.to_owned(), table));
        }
    }

    let topics = BTreeSet::from_iter(tables.iter().flat_map(|(.., it)| it.topics.clone()));
    let topics = Vec::from_iter(topics.iter().map(String::as_str));
    let allowed = caller.may_on_topics(AclOperation::Read, &topics).await?;
    let may_read = |topic: &String| topics.binary_search(&&**topic).is_ok_and(|at| allowed[at]);
    tables.retain(|(.., table)| table.topics.iter().all(may_read));
    Ok(tables)
}

async fn tables_in(instance: &Arc<Instance>, caller: &Caller, wanted: &str) -> Result<Vec<String>> {
    let tables = visible_tables(instance, caller, |namespace, _| namespace == wanted).await?;
    if tables.is_empty() {
        let message = format!("Namespace does not exist: {wanted}");
        return Err(Refusal(StatusCode::NOT_FOUND, "NoSuchNamespaceException", message));
    }
    Ok(tables.into_iter().map(|(_, name, _)| name).collect())
}

async fn list_namespaces(
    instance: State,
    caller: Caller,
    parameters: Parameters,
) -> Result<Json<Value>> {
    // Namespaces have one level.
    if let Some(parent) = parameters.all("parent").find(|parent| !parent.is_empty()) {
        tables_in(&instance, &caller, parent).await?;
        return Ok(Json(json!({"namespaces": []})));
    }

    let tables = visible_tables(&instance, &caller, |_, _| true).await?;
    let namespaces = BTreeSet::from_iter(tables.into_iter().map(|(namespace, ..)| [namespace]));
    Ok(Json(json!({"namespaces": namespaces})))
}

async fn load_namespace(
    instance: State,
    caller: Caller,
    method: Method,
    Path(namespace): Path<String>,
) -> Result<Response> {
    tables_in(&instance, &caller, &namespace).await?;
    Ok(found(&method, json!({"namespace": [namespace], "properties": {}}).to_string()))
}

async fn list_tables(
    instance: State,
    caller: Caller,
    Path(namespace): Path<String>,
) -> Result<Json<Value>> {
    let names = tables_in(&instance, &caller, &namespace).await?;
    let identifier = |name| json!({"namespace": [&namespace], "name": name});
    Ok(Json(json!({"identifiers": Vec::from_iter(names.into_iter().map(identifier))})))
}

async fn load_table(
    instance: State,
    caller: Caller,
    method: Method,
    Path((namespace, name)): Path<(String, String)>,
) -> Result<Response> {
    let is_wanted = |parent: &str, own: &str| parent == namespace && own == name;
    let table = visible_tables(&instance, &caller, is_wanted).await?.pop();
    let Some(((.., table), store)) = table.zip(store(&instance).await?) else {
        let message = format!("Table does not exist: {namespace}.{name}");
        return Err(Refusal(StatusCode::NOT_FOUND, "NoSuchTableException", message));
    };

    if table.cluster_id != store.cluster_id().await? {
        let message = format!(
            "The catalog's record of {namespace}.{name} was copied from another cluster, so it may \
             be outdated. Adopt the table's sink."
        );
        return Err(Refusal(StatusCode::BAD_REQUEST, "BadRequestException", message));
    }

    let location = Value::from(table.metadata_location.as_str());
    let metadata = &table.metadata;
    Ok(found(
        &method,
        format!(r#"{{"metadata-location":{location},"metadata":{metadata},"config":{{}}}}"#),
    ))
}

fn found(method: &Method, json: String) -> Response {
    match *method {
        Method::HEAD => StatusCode::NO_CONTENT.into_response(),
        _ => ([(header::CONTENT_TYPE, "application/json")], json).into_response(),
    }
}
