//! The schema registry's REST handlers for `/`, `/contexts` and `/v1/metadata`.

use axum::http::StatusCode;
use axum::response::IntoResponse;
use serde::Serialize;

use super::Reply;
use super::call::Call;

/// The version of Confluent's REST API that is implemented.
const API_VERSION: &str = "8.3.1";

#[derive(Serialize)]
struct Index {}

#[derive(Serialize)]
struct ClusterId<'a> {
    scope: Scope<'a>,
}

#[derive(Serialize)]
struct Scope<'a> {
    clusters: Clusters<'a>,
    path: &'a [String],
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Clusters<'a> {
    kafka_cluster: String,
    schema_registry_cluster: Option<&'a str>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ServerVersion {
    commit_id: &'static str,
    version: &'static str,
}

pub(super) async fn index(call: Call) -> Reply {
    call.json(&Index {})
}

pub(super) async fn contexts(call: Call) -> Reply {
    let state = call.latest().await?;
    let prefix = call.query("contextPrefix").unwrap_or_default();
    call.json(&call.page(state.contexts().filter(|context| context.starts_with(prefix))))
}

pub(super) async fn delete_context(call: Call) -> Reply {
    call.require_cluster_alter().await?;
    let context = call.context.clone();
    call.write(
        call.latest().await?,
        move |state| state.delete_context(&context),
        async |()| Ok(StatusCode::NO_CONTENT.into_response()),
    )
    .await
}

pub(super) async fn cluster_id(call: Call) -> Reply {
    let cluster = call.caller.clients().admin()?.describe_cluster().await?;
    let group = call.instance.context.settings().text("schema.registry.group.id");
    let clusters = Clusters { kafka_cluster: cluster.id, schema_registry_cluster: group };
    call.json(&ClusterId { scope: Scope { clusters, path: &[] } })
}

pub(super) async fn version(call: Call) -> Reply {
    call.json(&ServerVersion {
        commit_id: concat!("headwater-", env!("CARGO_PKG_VERSION")),
        version: API_VERSION,
    })
}
