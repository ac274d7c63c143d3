//! The host's own routes: the index, `/health`, `/metrics` and `/platform`.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use axum::{Json, Router};
use headwater_base::AclOperation;
use headwater_runtime::metrics::text::{Format, Kind, Text};
use serde::Serialize;

use super::routes::{HEALTH, INDEX, METRICS, Mount, PLATFORM};
use crate::caller::{Caller, Resource};
use crate::config::Config;
use crate::context::{Common, Context};
use crate::reports;
use crate::service::Service;

/// How long a metrics scrape waits for a broker to authorize it. Metrics that need no authorization
/// are served even if no broker responds.
const AUTHORIZATION_TIMEOUT: Duration = Duration::from_secs(5);

/// The host's built-in HTTP routes, defined as a service so that they get the same request checks
/// and limits as all others.
pub(crate) static HOST: Service = Service::new("host", "", start);

#[derive(Clone, Serialize)]
struct Index {
    services: Vec<IndexEntry>,
    version: &'static str,
}

#[derive(Clone, Serialize)]
struct IndexEntry {
    name: &'static str,
    path: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Health {
    #[serde(skip_serializing_if = "Option::is_none")]
    failed_tasks: Option<usize>,
    status: &'static str,
}

fn start(context: Context) -> Router {
    let common = Arc::clone(&context.common);
    let platform = async move |caller: Caller| context.report_for(&caller).await.map(Json);
    Router::new()
        .route(HEALTH, get(health))
        .route(METRICS, get(metrics))
        .route(PLATFORM, get(platform))
        .with_state(common)
}

pub(crate) fn mount(config: &Config, context: Context) -> Arc<Mount> {
    let entry = |service: &Service| IndexEntry {
        name: service.name,
        path: config.prefix(service).to_owned(),
    };
    let services: Vec<_> = config.services.iter().map(|(service, _)| entry(service)).collect();
    let index = Json(Index { services, version: env!("CARGO_PKG_VERSION") });
    let clients = context.clients.clone();
    let index = get(async move || index);
    Mount::new(&HOST, (HOST.start)(context).route("/", index.clone()).route(INDEX, index), clients)
}

/// Handles the health check: responds with 200, or with 503 and the number of failed background
/// tasks. The endpoint needs no credentials, so only the log and the metrics name those tasks.
async fn health(State(common): State<Arc<Common>>) -> impl IntoResponse {
    match common.tasks.failed().len() {
        0 => (StatusCode::OK, Json(Health { failed_tasks: None, status: "healthy" })),
        failed => (
            StatusCode::SERVICE_UNAVAILABLE,
            Json(Health { failed_tasks: Some(failed), status: "unhealthy" }),
        ),
    }
}

async fn metrics(
    State(common): State<Arc<Common>>,
    caller: Caller,
    headers: HeaderMap,
) -> impl IntoResponse {
    const FAILED: &str = "headwater_services_task_failed";

    let authorization = caller.may(AclOperation::Describe, Resource::Cluster);
    let (authorized, report) =
        tokio::join!(tokio::time::timeout(AUTHORIZATION_TIMEOUT, authorization), common.report());
    let sees_all = matches!(authorized, Ok(Ok(true)));

    let accept = headers.get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    let format = Format::of_accept(accept.unwrap_or_default());
    let mut text = Text::new(format);

    text.single(
        "headwater_services_tasks",
        Kind::Gauge,
        "Named tasks that run.",
        common.tasks.running().len(),
    );
    text.family(
        FAILED,
        Kind::Gauge,
        "1 for each named task that failed and was not started again.",
    );
    for task in common.tasks.failed() {
        text.sample(FAILED, &[("task", &task)], true);
    }

    common.metrics.write(&mut text);
    reports::write_metrics(&report, sees_all, &mut text);
    if sees_all {
        common.metrics.write_restricted(&mut text);
    }
    text.single(
        "headwater_services_metrics_omitted",
        Kind::Gauge,
        "1 if this response omits the metrics that need DESCRIBE on the cluster.",
        !sees_all,
    );

    text.finish();
    ([(header::CONTENT_TYPE, format.content_type())], text.take())
}
