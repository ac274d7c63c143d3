//! The requests with which SQL plans its sources and sinks, and removes them.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::Path;
use axum::http::{HeaderMap, StatusCode, header};
use axum::{Extension, Json};
use headwater_client::shared::LogEntry;
use headwater_connect_data::{ConnectError, Properties};
use headwater_connector_api::Plugin;
use headwater_connector_api::gaps::GapSubject;
use headwater_connector_api::gaps::kinds::{COERCED_VALUES, ROUNDED_VALUES};
use headwater_connector_api::provisioning::{APPENDS, TABLE_COLUMNS};
use headwater_host::HttpError;
use headwater_host::audit::Effect;
use headwater_host::platform::connect::OUTPUT_TOPICS;
use headwater_host::platform::json::{from_object, to_sorted};
use headwater_host::platform::provisioning::{
    ExclusionRequest, OWNER, Plan, SinkRequest, SourceRequest, TableName,
};
use headwater_host::platform::releases::Peer;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::{
    Parameters, Result, State, bad_request, connector_not_found, connectors, find, json_body,
    offsets,
};
use crate::config::ConnectorConfig;
use crate::provisioning::{Direction, Draft, provisioner, scrubbed};
use crate::store::checks::CheckKind;
use crate::store::configs::TargetState;
use crate::store::statuses::topic_key;
use crate::task::verification::count_lost_writes;
use crate::worker::Worker;

/// How long the database work of one request may take.
const DATABASE_TIMEOUT: Duration = Duration::from_secs(25);
/// How long the request for a sink's new address may take with the comparison of its table.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a removal is repeated, because a slot stays in use for a moment after its task.
const REMOVAL_RETRY_TIME: Duration = Duration::from_secs(5);
const REMOVAL_PAUSE: Duration = Duration::from_millis(200);

type PlanResponse = (Option<Extension<Effect>>, Json<Plan>);

/// Any user may read it, because SQL asks before a statement of any user writes a new format.
pub(super) async fn workers(instance: State, headers: HeaderMap) -> Json<Vec<Peer>> {
    let caller = headers.get(header::AUTHORIZATION).cloned();
    Json(crate::peers::list(instance.0, caller).await)
}

pub(super) async fn source(instance: State, body: Bytes) -> Result<PlanResponse> {
    let request: SourceRequest = parse(&body)?;
    let SourceRequest { connector, owner, url, .. } = &request;

    instance.prepare_files_directory();
    let worker = instance.for_writing().await?;
    let draft = draft(&worker, Direction::Source, connector, owner, url.as_deref()).await?;
    Ok((disclosure(&draft), Json(in_time(draft.into_source(&request)).await?)))
}

/// Lists the tables of a source's database, each with whether it has a key.
pub(super) async fn source_tables(
    instance: State,
    body: Bytes,
) -> Result<Json<Vec<(TableName, bool)>>> {
    let request: SourceRequest = parse(&body)?;
    let SourceRequest { connector, owner, url, .. } = &request;

    instance.prepare_files_directory();
    let worker = instance.for_writing().await?;
    let draft = draft(&worker, Direction::Source, connector, owner, url.as_deref()).await?;
    in_time(draft.into_tables(&request)).await.map(Json)
}

pub(super) async fn sink(instance: State, body: Bytes) -> Result<PlanResponse> {
    let request: SinkRequest = parse(&body)?;
    let SinkRequest { connector, owner, url, model, .. } = &request;

    instance.prepare_files_directory();
    let worker = instance.for_writing().await?;
    let draft = match model {
        Some((name, token)) => {
            let model =
                owned(&worker, name, token).await?.ok_or_else(|| connector_not_found(name))?;
            let stored = owned(&worker, connector, owner).await?;
            in_time(Draft::of_model(&worker, (connector, owner), &model, stored)).await?
        }
        None => draft(&worker, Direction::Sink, connector, owner, url.as_deref()).await?,
    };
    let disclosure = disclosure(&draft).or(model.as_ref().map(|_| Extension(Effect::Disclosure)));
    let is_moved = draft.is_moved();

    let deadline = Instant::now() + COMPARISON_TIMEOUT;
    let mut plan = in_time(draft.into_sink(&request)).await?;
    if is_moved && plan.can_continue {
        refuse_stale_copy(&worker, &mut plan, deadline).await?;
    }
    Ok((disclosure, Json(plan)))
}

/// Compares the table at a sink's new address with the records that the sink has written. If that
/// takes too long, the comparison that follows each move reports a stale copy as a gap.
async fn refuse_stale_copy(worker: &Arc<Worker>, plan: &mut Plan, deadline: Instant) -> Result<()> {
    let connector = ConnectorConfig::read(&worker.config, &plan.config).map_err(bad_request)?;

    // With these gaps, rows differ at the present address too.
    let gaps = worker.gaps.of(connector.name()).unwrap_or_default();
    let has_inexact_rows =
        gaps.iter().any(|it| [COERCED_VALUES, ROUNDED_VALUES].contains(&&*it.gap.kind));

    let comparison = Box::pin(count_lost_writes(Arc::clone(worker), connector, None));
    match timeout_at(deadline, comparison).await {
        Ok(Ok((0, _))) => {}
        Ok(Ok((rows, _))) if !has_inexact_rows => {
            plan.can_continue = false;
            plan.address_problem = Some(format!(
                "Its table is a stale copy: {rows} rows differ from those that the sink has written."
            ));
        }
        _ => plan.notes.push(
            "The table at the new address has not been compared yet. If it is a stale copy, the \
             sink reports a gap."
                .to_owned(),
        ),
    }
    Ok(())
}

/// Has a sink write its table from the start of its topic, and remove the stale rows. Its gaps are
/// forgotten and not acknowledged, so that it reports a cause that lasts again.
pub(super) async fn rewrite(instance: State, Path(name): Path<String>) -> Result<StatusCode> {
    let (_, stored) = find(&instance, &name, connector_not_found).await?;
    if !stored.config.contains_key(TABLE_COLUMNS) {
        return Err(bad_request(format!("Connector {name} owns no table.")));
    }
    if stored.config.contains_key(APPENDS) {
        return Err(bad_request(format!(
            "The table of a stream or a history is not written again, because it can have rows that \
             the topic no longer has. To accept a gap, run ALTER SINK {name} ACKNOWLEDGE GAP. A sink into a new \
             table gets every record that the topic still has."
        )));
    }

    let worker = instance.for_writing().await?;
    let path = || Path(name.clone());
    connectors::stop(instance.clone(), path()).await?;
    drop(offsets::reset(instance.clone(), path()).await?);

    worker.gaps.refresh().await.map_err(bad_request)?;
    let mut gaps = worker.gaps.of(&name).unwrap_or_default();
    gaps.retain(|gap| gap.state.is_open());
    worker.gaps.forget(&name, &gaps).await.map_err(bad_request)?;

    match stored.target {
        TargetState::Paused => connectors::pause(instance, path()).await,
        _ => connectors::resume(instance, path()).await,
    }
}

fn disclosure(draft: &Draft<'_>) -> Option<Extension<Effect>> {
    draft.repeats_stored_settings().then_some(Extension(Effect::Disclosure))
}

/// Responds when no task writes the tables' topics any more, so that those can be deleted.
pub(super) async fn exclude_tables(
    instance: State,
    Path(name): Path<String>,
    body: Bytes,
) -> Result<StatusCode> {
    let request: ExclusionRequest = parse(&body)?;
    let worker = instance.for_writing().await?;
    worker.configs.table.refresh().await?;
    let (_, stored) = find(&instance, &name, connector_not_found).await?;
    if !has_owner(&stored.config, &request.owner) {
        return Err(connector_not_found(&name));
    }

    let connector = ConnectorConfig::read(&worker.config, &stored.config).map_err(bad_request)?;
    let changes =
        provisioner(&connector).and_then(|it| it.without_tables(&stored.config, &request.tables));
    let mut changes = changes.map_err(bad_request)?;
    let outputs = stored.config.get(OUTPUT_TOPICS).into_iter().flat_map(|it| it.split(','));
    let outputs = outputs.filter(|topic| request.topics.iter().all(|it| it != topic));
    changes.insert(OUTPUT_TOPICS.to_owned(), Vec::from_iter(outputs).join(","));

    let path = || Path(name.clone());
    let changes = Bytes::from(to_sorted(&changes).to_string());
    // The request comes from the connector's owner, which alone may change its tables.
    let as_owner = Parameters(vec![("force".to_owned(), "true".to_owned())]);
    connectors::patch(instance.clone(), path(), as_owner, changes).await?;

    // A task's status does not tell which settings it has. A paused task ends too, because it would
    // continue without a snapshot if the table were added again before it resumes.
    connectors::stop(instance.clone(), path()).await?;

    forget_gaps(&worker, &name, &request).await.map_err(bad_request)?;
    for (table, topic) in request.tables.iter().zip(&request.topics) {
        worker.offsets.note_exclusion(&name, table, topic).await.map_err(bad_request)?;
    }

    let active_topics = request.topics.iter().map(|it| LogEntry::delete(topic_key(&name, it)));
    worker.statuses.write(active_topics.collect()).await?;

    if stored.target == TargetState::Paused {
        connectors::pause(instance, path()).await?;
    } else if stored.target == TargetState::Started || request.is_repeated {
        connectors::resume(instance, path()).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Nothing could repair the gaps of excluded tables, and an acknowledgement would limit the repairs
/// of a table that is added again.
async fn forget_gaps(
    worker: &Worker,
    name: &str,
    ExclusionRequest { tables, topics, .. }: &ExclusionRequest,
) -> Result<(), ConnectError> {
    worker.gaps.refresh().await?;
    let mut gaps = worker.gaps.of(name).unwrap_or_default();
    gaps.retain(|it| match &it.gap.subject {
        GapSubject::Table(table) => tables.contains(table),
        GapSubject::Topic(topic) => topics.contains(topic),
        GapSubject::Resource(column) => {
            column.rsplit_once('.').is_some_and(|(table, _)| tables.iter().any(|it| it == table))
        }
        _ => false,
    });
    worker.gaps.forget(name, &gaps).await?;

    for check in worker.offsets.checks(name) {
        if matches!(&check.kind, CheckKind::FormerKeys(topic) if topics.contains(topic)) {
            worker.offsets.finish_check(name, &check, None).await?;
        }
    }
    Ok(())
}

/// The connector is deleted last, so that a repeated request still has its URL and password.
pub(super) async fn remove(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
) -> Result<StatusCode> {
    let owner = parameters
        .all("owner")
        .next()
        .ok_or_else(|| bad_request("The parameter owner is missing."))?;
    let worker = instance.for_writing().await?;
    let Some(stored) = stored(&worker, &name).await?.filter(|it| has_owner(it, owner)) else {
        return Ok(StatusCode::NO_CONTENT);
    };

    let is_source = matches!(connectors::plugin(&worker.config, &stored), Some(Plugin::Source(_)));
    let changes_database = (is_source || parameters.flag("drop_table") == Some(true))
        && parameters.flag("keep_database") != Some(true)
        && !in_time(worker.is_of_other_cluster(&stored)).await?;

    connectors::stop(instance.clone(), Path(name.clone())).await?;
    if changes_database {
        let connector = ConnectorConfig::read(&worker.config, &stored).map_err(bad_request)?;
        worker.await_stopped_tasks(&name).await;
        in_time(remove_from_database(&worker, &connector)).await?;
    }

    // A provider may no longer have the password, and then the offsets cannot be found either.
    if ConnectorConfig::read(&worker.config, &stored).is_ok() {
        drop(offsets::reset(instance.clone(), Path(name.clone())).await?);
    }
    connectors::delete(instance, Path(name)).await
}

async fn remove_from_database(
    worker: &Worker,
    connector: &ConnectorConfig,
) -> Result<(), ConnectError> {
    let context = connector.context(&worker.config);
    let deadline = Instant::now() + REMOVAL_RETRY_TIME;
    loop {
        match provisioner(connector)?.remove(connector.properties(), &context).await {
            Err(error) if error.is_retriable() && Instant::now() < deadline => {
                sleep(REMOVAL_PAUSE).await
            }
            outcome => return outcome.map_err(|error| scrubbed(connector, &error)),
        }
    }
}

/// The parser's own message is not used, because it could quote the URL.
fn parse<T: DeserializeOwned>(body: &Bytes) -> Result<T> {
    from_object(&json_body(body)?)
        .ok_or_else(|| bad_request("A field of the request is missing or not valid."))
}

async fn stored(worker: &Worker, name: &str) -> Result<Option<Properties>> {
    worker.configs.table.refresh().await?;
    Ok(worker.configs.table.read(|it| Some(Properties::clone(&it.connectors.get(name)?.config))))
}

fn has_owner(config: &Properties, owner: &str) -> bool {
    config.get(OWNER).is_some_and(|stored| stored == owner)
}

/// The settings of the connector with this name, which must have the token `owner` if it exists.
async fn owned(worker: &Worker, name: &str, owner: &str) -> Result<Option<Properties>> {
    match stored(worker, name).await? {
        Some(stored) if !has_owner(&stored, owner) => {
            Err(HttpError::new(StatusCode::CONFLICT, format!("Connector {name} already exists")))
        }
        stored => Ok(stored),
    }
}

async fn draft<'a>(
    worker: &'a Worker,
    direction: Direction,
    name: &str,
    owner: &str,
    url: Option<&str>,
) -> Result<Draft<'a>> {
    match (owned(worker, name, owner).await?, url) {
        (stored, Some(url)) => {
            in_time(Draft::of_url(worker, direction, (name, owner), url, stored)).await
        }
        (Some(stored), None) => Ok(Draft::of_stored(worker, stored)),
        (None, None) => Err(connector_not_found(name)),
    }
}

async fn in_time<T>(work: impl Future<Output = Result<T, ConnectError>>) -> Result<T> {
    let seconds = DATABASE_TIMEOUT.as_secs();
    let outcome = timeout(DATABASE_TIMEOUT, work).await;
    let message = format!(
        "The database did not respond within {seconds} s. If it is reachable, another transaction \
         may hold a lock on one of the tables."
    );
    outcome.map_err(|_| bad_request(message))?.map_err(bad_request)
}
