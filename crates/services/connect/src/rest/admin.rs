//! The Connect REST handlers for `/`, `/health` and `/admin/loggers`.

use std::collections::BTreeMap;

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use headwater_host::HttpError;
use headwater_host::platform::connect::{LoggerLevel, SetLoggerLevel, WorkerHealth, WorkerInfo};
use headwater_host::platform::json::from_object;

use super::{Parameters, Result, State, bad_request, json_body, not_found};
use crate::loggers::{self, LEVELS};
use crate::settings::VERSION;
use crate::store::configs::logger_entry;

/// The Kafka version that the REST API reports. Clients choose features by it.
const KAFKA_VERSION: &str = "4.3.1";

pub(super) async fn root(instance: State) -> Result<Json<WorkerInfo>> {
    let cluster = instance.context.clients().admin()?.describe_cluster().await?;
    Ok(Json(WorkerInfo {
        commit: format!("headwater-{VERSION}"),
        kafka_cluster_id: cluster.id,
        version: KAFKA_VERSION,
    }))
}

pub(super) async fn health(instance: State) -> impl IntoResponse {
    let starting = |cause: &str| {
        (
            StatusCode::SERVICE_UNAVAILABLE,
            "starting",
            format!("Worker is still starting up. {cause}"),
        )
    };
    let (code, status, message) =
        match instance.current().map(|worker| worker.assignment.borrow().clone()) {
            Err(cause) if instance.is_started() => starting(&cause.to_string()),
            Ok(assignment) if !assignment.is_member => match assignment.refusal {
                Some(refusal) => (StatusCode::INTERNAL_SERVER_ERROR, "unhealthy", refusal),
                None => starting("It is joining its group."),
            },
            _ => (
                StatusCode::OK,
                "healthy",
                "Worker has completed startup and is ready to handle requests.".to_owned(),
            ),
        };
    (code, Json(WorkerHealth { message, status }))
}

pub(super) async fn loggers() -> Json<BTreeMap<String, LoggerLevel>> {
    Json(loggers::levels())
}

pub(super) async fn logger(Path(logger): Path<String>) -> Result<Json<LoggerLevel>> {
    let level = loggers::levels()
        .remove(&logger)
        .ok_or_else(|| not_found(format!("Logger {logger} not found.")))?;
    Ok(Json(level))
}

pub(super) async fn set_level(
    instance: State,
    Path(logger): Path<String>,
    parameters: Parameters,
    body: Bytes,
) -> Result<Response> {
    let request: SetLoggerLevel = from_object(&json_body(&body)?)
        .ok_or_else(|| bad_request("Desired 'level' parameter was not specified in request."))?;
    let level = request.level.as_str();
    if !LEVELS.contains(&level) {
        return Err(not_found(format!("invalid log level '{level}'.")));
    }
    let affected = loggers::set_level(&logger, level);
    if !parameters.all("scope").any(|scope| scope.eq_ignore_ascii_case("cluster")) {
        return Ok(Json(affected).into_response());
    }
    instance
        .for_writing()
        .await?
        .configs
        .update(|_| Ok::<_, HttpError>(vec![logger_entry(&logger, level)]))
        .await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
