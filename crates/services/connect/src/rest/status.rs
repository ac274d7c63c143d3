//! Connect's REST endpoints for connector and task status, for restarts, and for the topics that a
//! connector has used.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use headwater_connector_api::now_ms;
use headwater_host::HttpError;
use headwater_host::platform::connect::{ActiveTopics, ConnectorStatus, LAG_MS, RunStatus};
use tokio::time::timeout;

use super::{Parameters, Result, State, connectors, find, gaps, not_found};
use crate::instance::Instance;
use crate::store::TaskId;
use crate::store::configs::{Restart, StoredConnector, restart_entry};
use crate::store::statuses::{RunState, Subject};
use crate::worker::Worker;

const REFRESH_TIMEOUT: Duration = Duration::from_secs(1);
const GAPS_UNKNOWN: &str =
    "The worker has not read the offsets topic yet, so the connector's gaps are not shown.";

/// Reads the statuses and the gaps to the end of their topics. Keeps the cached ones if the brokers
/// do not respond in time.
pub(super) async fn refresh(worker: &Worker) {
    let both = async { tokio::join!(worker.statuses.refresh(), worker.gaps.refresh()) };
    let _ = timeout(REFRESH_TIMEOUT, both).await;
}

pub(super) async fn connector(
    instance: State,
    Path(name): Path<String>,
) -> Result<Json<ConnectorStatus>> {
    let (worker, stored) =
        find(&instance, &name, |name| not_found(format!("No status found for connector {name}")))
            .await?;
    refresh(&worker).await;
    Ok(Json(of_connector(&worker, &name, &stored, None)))
}

pub(super) async fn task(
    instance: State,
    Path((name, task)): Path<(String, String)>,
) -> Result<Json<RunStatus>> {
    let missing = |_: &str| not_found(format!("No status found for task {name}-{task}"));
    let (worker, stored) = find(&instance, &name, missing).await?;
    let number = task_number(&stored, &task).ok_or_else(|| missing(""))?;
    refresh(&worker).await;
    Ok(Json(of_subject(&worker, &name, Some(number), None)))
}

/// The status of a connector and its tasks. Those that `restart` applies to are shown as
/// RESTARTING.
pub(super) fn of_connector(
    worker: &Worker,
    name: &str,
    stored: &StoredConnector,
    restart: Option<Restart>,
) -> ConnectorStatus {
    let tasks: Vec<_> = (0..stored.tasks.len() as u32)
        .map(|task| of_subject(worker, name, Some(task), restart))
        .collect();
    let kind = connectors::kind(&worker.config, &stored.config);

    let mut connector = of_subject(worker, name, None, restart);
    let gaps = gaps::open(worker, name, &stored.config).unwrap_or_else(|| {
        connector.details.warnings.push(GAPS_UNKNOWN.to_owned());
        Vec::new()
    });
    let ended_gaps = gaps::ended(worker, name, &stored.config);

    let (name, kind) = (name.to_owned(), kind.to_owned());
    ConnectorStatus { name, connector, tasks, kind, gaps, ended_gaps }
}

fn of_subject(
    worker: &Worker,
    name: &str,
    task: Option<u32>,
    restart: Option<Restart>,
) -> RunStatus {
    let mut status = worker.status(&task.map_or_else(
        || Subject::Connector(name.to_owned()),
        |task| Subject::Task(TaskId::new(name, task)),
    ));
    // The delay is computed now, so that it also grows while the task's worker is frozen.
    if let Some(time_ms) = status.details.complete_at_ms {
        status.details.gauges.insert(LAG_MS.to_owned(), now_ms().saturating_sub(time_ms).max(0));
    }

    let is_restarting =
        restart.is_some_and(|restart| restart.applies(task, status.state == RunState::Failed));
    RunStatus {
        id: task,
        state: if is_restarting { RunState::Restarting } else { status.state },
        trace: status.trace,
        version: status.version,
        worker_id: Some(status.worker_id),
        details: status.details,
    }
}

pub(super) async fn restart(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
) -> Result<Response> {
    let flag = |name| parameters.flag(name).unwrap_or(false);
    let restart = Restart {
        include_tasks: flag("includeTasks"),
        only_failed: flag("onlyFailed"),
        task: None,
    };
    let (worker, stored) = find(&instance, &name, unknown_connector).await?;
    refresh(&worker).await;
    let plan = of_connector(&worker, &name, &stored, Some(restart));
    request(&instance, &name, restart).await?;
    Ok(if restart == Restart::default() {
        StatusCode::NO_CONTENT.into_response()
    } else {
        (StatusCode::ACCEPTED, Json(plan)).into_response()
    })
}

pub(super) async fn restart_task(
    instance: State,
    Path((name, task)): Path<(String, String)>,
) -> Result<StatusCode> {
    let (_, stored) = find(&instance, &name, unknown_connector).await?;
    let number = task_number(&stored, &task)
        .ok_or_else(|| not_found(format!("Unknown task: {name}-{task}")))?;
    request(
        &instance,
        &name,
        Restart { include_tasks: true, only_failed: false, task: Some(number) },
    )
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn request(instance: &Arc<Instance>, name: &str, restart: Restart) -> Result<()> {
    instance.for_writing().await?.configs.update(|_| Ok(vec![restart_entry(name, restart)])).await
}

fn task_number(stored: &StoredConnector, text: &str) -> Option<u32> {
    text.parse().ok().filter(|number| (*number as usize) < stored.tasks.len())
}

fn unknown_connector(name: &str) -> HttpError {
    not_found(format!("Unknown connector: {name}"))
}

pub(super) async fn topics(
    instance: State,
    Path(name): Path<String>,
) -> Result<Json<BTreeMap<String, ActiveTopics>>> {
    require(&instance, "topic.tracking.enable", "Topic tracking is disabled.")?;
    let mut topics = None;
    if let Some(worker) = instance.for_reading().await? {
        refresh(&worker).await;
        topics = worker.statuses.read(|statuses| statuses.topics.get(&name).cloned());
    }
    Ok(Json([(name, ActiveTopics { topics: topics.unwrap_or_default() })].into()))
}

pub(super) async fn reset_topics(instance: State, Path(name): Path<String>) -> Result<StatusCode> {
    require(&instance, "topic.tracking.enable", "Topic tracking is disabled.")?;
    require(&instance, "topic.tracking.allow.reset", "Topic tracking reset is disabled.")?;
    if let Some(worker) = instance.for_reading().await? {
        worker.statuses.refresh().await?;
        let deletions = worker.statuses.read(|statuses| statuses.topic_deletions(&name));
        worker.statuses.write(deletions).await?;
    }
    Ok(StatusCode::ACCEPTED)
}

fn require(instance: &Instance, setting: &str, message: &str) -> Result<()> {
    instance
        .config
        .settings
        .boolean(setting)
        .then_some(())
        .ok_or_else(|| HttpError::new(StatusCode::FORBIDDEN, message))
}
