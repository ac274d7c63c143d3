//! Starts (POST), shows (GET) and cancels (DELETE) a connector's verification, on the worker that
//! has its first task.

use std::time::Duration;

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::Path;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use headwater_connector_api::Plugin;
use headwater_host::HttpError;

use super::{Parameters, Result, State, bad_request, connector_not_found, find, not_found, status};
use crate::config::ConnectorConfig;
use crate::gap_repair::same_prefix;
use crate::instance::Instance;
use crate::java::Call;
use crate::store::TaskId;
use crate::store::statuses::{RunState, Subject};
use crate::task::verification;
use crate::worker::Worker;

/// How often a forwarded request checks whether the task has moved to another worker.
const OWNER_CHECK_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn serve(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
    request: Parts,
) -> Result<Response> {
    let (worker, stored) = find(&instance, &name, connector_not_found).await?;
    let conflict = |message: String| HttpError::new(StatusCode::CONFLICT, message);
    let Some(task) = worker.local.get(&first_task(&name)) else {
        return forward(&instance, &worker, &name, request, Bytes::new()).await;
    };

    if request.method == Method::DELETE {
        task.verification.cancel();
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    if request.method != Method::POST {
        let missing = || {
            not_found(format!(
                "Connector {name} has no verification. A restart of its task cancels one."
            ))
        };
        return Ok(Json(task.verification.report().ok_or_else(missing)?).into_response());
    }

    if task.state() != RunState::Running || stored.config != stored.applied_config {
        return Err(not_running(&name));
    }

    let connector = ConnectorConfig::read(&worker.config, &stored.config).map_err(bad_request)?;
    let repair = parameters.flag("repair") == Some(true);
    if repair && matches!(connector.plugin, Plugin::Sink(_)) {
        return Err(bad_request(
            "Only a source can be repaired. To have a sink write its records again, stop it and \
             reset its offsets.",
        ));
    }
    if repair
        && let Some(other) =
            same_prefix(&worker, instance.java.as_ref(), &name, &stored.config).await?
    {
        return Err(bad_request(format!(
            "Connector {other} has the same topic.prefix, so a repair could delete or overwrite \
             its keys. Take an incremental snapshot instead."
        )));
    }

    match verification::start(
        worker,
        connector,
        &task,
        repair,
        parameters.flag("force") == Some(true),
    ) {
        report if report.repair == repair => {
            Ok((StatusCode::ACCEPTED, Json(report)).into_response())
        }
        report => Err(conflict(format!(
            "A verification of {name} with repair={} is running. Wait for it, or cancel it.",
            report.repair
        ))),
    }
}

pub(super) fn first_task(connector: &str) -> Subject {
    Subject::Task(TaskId::new(connector, 0))
}

/// Passes a request to the worker that has the connector's first task.
pub(super) async fn forward(
    instance: &Instance,
    worker: &Worker,
    connector: &str,
    request: Parts,
    body: Bytes,
) -> Result<Response> {
    status::refresh(worker).await;
    let owner = worker.status(&first_task(connector));
    let path = request.uri.path_and_query().map_or("/", |it| it.as_str());
    let call = Call { method: request.method, path, headers: &request.headers, body };
    if owner.state == RunState::Unassigned || owner.worker_id == worker.id || call.is_forwarded() {
        return Err(not_running(connector));
    }

    let url = worker.url.replacen(&worker.id, &owner.worker_id, 1);
    let replaced = async {
        while worker.status(&first_task(connector)).worker_id == owner.worker_id {
            tokio::time::sleep(OWNER_CHECK_INTERVAL).await;
        }
    };
    Ok(call.forward(instance.context.peers(), &url, replaced).await?.map(Body::from))
}

pub(super) fn not_running(name: &str) -> HttpError {
    let message = format!("A verification needs a running task, and connector {name} has none.");
    HttpError::new(StatusCode::CONFLICT, message)
}
