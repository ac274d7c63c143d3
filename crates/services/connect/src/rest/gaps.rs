//! Lists a connector's gaps, requests their repair, and acknowledges them. Any worker serves these
//! requests, also while the connector has no running task.

use std::sync::Arc;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use headwater_connect_data::{ConnectError, Properties};
use headwater_connector_api::gaps::{self, Repair, StoredGap};
use headwater_connector_api::provisioning::{APPENDS, OWNER, TABLE_COLUMNS};
use headwater_host::HttpError;
use headwater_host::platform::gaps::{ConnectorGap, EndedGap, GapList, GapState};
use headwater_host::platform::provisioning::CUT_TOPIC;

use super::{Parameters, Result, State, bad_request, connector_not_found, find, not_found};
use crate::capture::{Capture, expects_added_tables};
use crate::config::ConnectorConfig;
use crate::instance::Instance;
use crate::provisioning::remedies;
use crate::worker::Worker;

pub(super) async fn list(instance: State, Path(name): Path<String>) -> Result<Json<GapList>> {
    let (worker, _) = find(&instance, &name, connector_not_found).await?;
    let stored = current(&worker, &name).await?;
    let gaps = stored.into_iter().map(|gap| shown(&worker, &name, gap)).collect();
    Ok(Json(GapList { gaps }))
}

pub(super) async fn repair(
    instance: State,
    Path((name, id)): Path<(String, String)>,
    parameters: Parameters,
) -> Result<StatusCode> {
    let (worker, gap) = find_for_change(&instance, &name, &id, &parameters).await?;
    if !gap.state.is_open() {
        return Err(conflict(format!("Gap {id} has already ended.")));
    }
    if gap.gap.repair == Repair::Manual {
        return Err(bad_request(format!(
            "The connector cannot repair gap {id}. Follow its remedy, and then acknowledge it."
        )));
    }

    // A request is also stored for a connector whose settings cannot be resolved at present.
    let (_, stored) = find(&instance, &name, connector_not_found).await?;
    let connector = ConnectorConfig::read(&worker.config, &stored.config);
    let capture = connector.map(|it| Capture::of(&worker.config, &it)).unwrap_or_default();

    let is_forced = parameters.flag("force") == Some(true);
    worker.gaps.request_repair(&name, gap, capture, is_forced).await.map_err(unavailable)?;
    worker.load_local_gaps();
    Ok(StatusCode::ACCEPTED)
}

pub(super) async fn acknowledge(
    instance: State,
    Path((name, id)): Path<(String, String)>,
    parameters: Parameters,
) -> Result<StatusCode> {
    let (worker, gap) = find_for_change(&instance, &name, &id, &parameters).await?;
    if gap.state.is_open() {
        worker.gaps.acknowledge(&name, gap).await.map_err(unavailable)?;
        worker.load_local_gaps();
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Looks up a gap, and refuses it if the parameter `revision` is not that of its latest occurrence.
async fn find_for_change(
    instance: &Arc<Instance>,
    name: &str,
    id: &str,
    parameters: &Parameters,
) -> Result<(Arc<Worker>, StoredGap)> {
    find(instance, name, connector_not_found).await?;
    let worker = instance.for_writing().await?;
    let gap = current(&worker, name).await?.into_iter().find(|gap| gap.id == id);
    let gap = gap.ok_or_else(|| not_found(format!("Connector {name} has no gap {id}.")))?;

    let revision = parameters.all("revision").next().map(str::parse::<i64>).transpose();
    let revision = revision.map_err(|_| bad_request("The revision must be an integer."))?;
    if revision.is_some_and(|revision| revision != gap.revision) {
        return Err(conflict(format!("Gap {id} has occurred again. {}", gap.gap.cause)));
    }
    Ok((worker, gap))
}

async fn current(worker: &Worker, name: &str) -> Result<Vec<StoredGap>> {
    worker.gaps.refresh().await.map_err(unavailable)?;
    Ok(worker.gaps.of(name).unwrap_or_default())
}

/// The open gaps for a connector's status; `None` until the worker has read the offsets topic.
pub(super) fn open(worker: &Worker, name: &str, config: &Properties) -> Option<Vec<ConnectorGap>> {
    let is_expected = |gap: &StoredGap| gap.awaits_first_snapshot() && expects_added_tables(config);
    let gaps = worker.gaps.of(name)?.into_iter().filter(|gap| !is_expected(gap));
    Some(gaps.filter(|gap| gap.state.is_open()).map(|gap| shown(worker, name, gap)).collect())
}

/// The ended gaps for the status of a source whose views have whole transactions.
pub(super) fn ended(worker: &Worker, name: &str, config: &Properties) -> Vec<EndedGap> {
    let gaps = config.contains_key(CUT_TOPIC).then(|| worker.gaps.of(name)).flatten();
    let has_ended = |it: &StoredGap| !it.state.is_open() && !it.awaits_first_snapshot();

    let ended = |StoredGap { gap, revision, .. }| EndedGap {
        subject_type: gap.subject.type_name().to_owned(),
        subject: gap.subject.name().to_owned(),
        revision,
    };
    gaps.into_iter().flatten().filter(has_ended).map(ended).collect()
}

fn shown(worker: &Worker, connector: &str, stored: StoredGap) -> ConnectorGap {
    let stored = with_statements(worker, connector, stored);
    let gap = stored.gap;
    ConnectorGap {
        repair_summary: worker.gaps.details(connector, &stored.id).summary,
        id: stored.id,
        state: match stored.state {
            gaps::GapState::Repairing => GapState::Repairing,
            gaps::GapState::Acknowledged => GapState::Acknowledged,
            gaps::GapState::Repaired => GapState::Repaired,
            _ => GapState::Open,
        },
        subject_type: gap.subject.type_name().to_owned(),
        subject: gap.subject.name().to_owned(),
        kind: gap.kind,
        cause: gap.cause,
        remedy: gap.remedy,
        position: gap.position,
        first_position: stored.first_position,
        occurrences: stored.occurrences,
        opened_ms: stored.opened_ms,
        revision: stored.revision,
        is_repairable: gap.repair != Repair::Manual,
        repair_error: stored.repair_error,
    }
}

/// Gives the gap of a source or sink of SQL a remedy that needs only statements.
fn with_statements(worker: &Worker, name: &str, mut stored: StoredGap) -> StoredGap {
    let config = worker.configs.table.read(|it| Some(Arc::clone(&it.connectors.get(name)?.config)));
    let Some(config) = config.filter(|config| config.contains_key(OWNER)) else { return stored };

    stored.gap.remedy = match config.contains_key(TABLE_COLUMNS) {
        true => remedies::of_sink(name, config.contains_key(APPENDS), &stored),
        false => remedies::of_source(name, &stored),
    };
    stored.repair_error = stored.repair_error.map(|it| it.replace(remedies::FORCE_OPTION, "FORCE"));
    stored
}

fn conflict(message: String) -> HttpError {
    HttpError::new(StatusCode::CONFLICT, message)
}

fn unavailable(error: ConnectError) -> HttpError {
    let message = format!("The stored gaps are not available: {error}");
    HttpError::new(StatusCode::SERVICE_UNAVAILABLE, message)
}
