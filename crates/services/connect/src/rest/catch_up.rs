//! Waits until a source's topics have everything that its database has committed. SQL uses that to
//! find the end of a snapshot, and for REFRESH MATERIALIZED VIEW.

use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use headwater_connector_api::gaps::{GapState, GapSubject, StoredGap};
use headwater_host::HttpError;
use headwater_host::platform::provisioning::{CatchUp, CatchUpRequest};
use tokio::time::{Instant, sleep, timeout};

use super::verification::{first_task, forward};
use super::{Parameters, Result, State, connector_not_found, find};
use crate::status::barrier::{Barrier, BarrierKind};
use crate::worker::Worker;

/// It is shorter than the host's default request timeout.
const MAX_WAIT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

pub(super) async fn serve(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
    request: Parts,
    body: Bytes,
) -> Result<Response> {
    // SQL repeats the request after 409, as it must while a connector is being created.
    let missing =
        |name: &str| HttpError::new(StatusCode::CONFLICT, connector_not_found(name).message);
    let (worker, _) = find(&instance, &name, missing).await?;
    if worker.local.get(&first_task(&name)).is_none() {
        return forward(&instance, &worker, &name, request, body).await;
    }

    let request = match &body[..] {
        [] => CatchUpRequest::default(),
        body => serde_json::from_slice(body)
            .map_err(|error| HttpError::new(StatusCode::BAD_REQUEST, error.to_string()))?,
    };
    let awaits_repairs = parameters.flag("repairs") != Some(false);
    let outcome = timeout(MAX_WAIT, catch_up(&worker, &name, &request, awaits_repairs)).await;
    let has_caught_up = matches!(outcome, Ok(Some(())));
    Ok(Json(CatchUp { has_caught_up }).into_response())
}

/// Returns `None` if the task is interrupted, or does not have the connector's latest settings. An
/// earlier task would not know a table that has been added.
async fn catch_up(
    worker: &Worker,
    name: &str,
    request: &CatchUpRequest,
    awaits_repairs: bool,
) -> Option<()> {
    let now = Instant::now();
    let asked_at = now.checked_sub(Duration::from_millis(request.waited_ms)).unwrap_or(now);
    worker.configs.table.refresh().await.ok()?;
    let stored = worker.configs.table.read(|configs| configs.connectors.get(name).cloned())?;
    let task = worker.local.get(&first_task(name)).filter(|task| {
        stored.config == stored.applied_config
            && task.tasks_version.get() == Some(&stored.tasks_version)
    })?;
    let turn = Arc::clone(&task.verification.caught_up_from);
    let weak_task = Arc::downgrade(&task);
    drop(task);

    // Each SQL server asks for each table, and one barrier answers all who asked before it.
    let mut caught_up_from = turn.lock_owned().await;
    if caught_up_from.is_none_or(|from| from <= asked_at) {
        // The barrier outlasts this request. A source that lags by more than `MAX_WAIT` would never
        // reach one that each repetition of the request sets anew.
        let barrier = tokio::spawn(async move {
            let requested_at = Instant::now();
            drop(Barrier::reach_as(&weak_task, BarrierKind::Streamed).await.ok()?);
            *caught_up_from = Some(requested_at);
            Some(())
        });
        barrier.await.ok()??;
    } else {
        drop(caught_up_from);
    }

    while awaits_repairs && is_reading_tables(worker, name, request).await? {
        sleep(POLL_INTERVAL).await;
    }
    Some(())
}

/// Whether a requested table's rows are still to be written by its first snapshot or by a repair. A gap ends
/// only after those records are committed.
async fn is_reading_tables(worker: &Worker, name: &str, request: &CatchUpRequest) -> Option<bool> {
    let is_awaited = |gap: &&StoredGap| match &gap.gap.subject {
        _ if request.tables.is_empty() => true,
        GapSubject::Table(table) => request.tables.contains_key(table),
        GapSubject::Topic(topic) => request.tables.values().any(|it| it == topic),
        _ => true,
    };
    let is_pending = |gap: &StoredGap| {
        gap.state == GapState::Repairing || gap.state.is_open() && gap.awaits_first_snapshot()
    };
    worker.gaps.refresh().await.ok()?;
    Some(worker.gaps.of(name)?.iter().filter(is_awaited).any(is_pending))
}
