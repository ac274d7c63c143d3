//! Creating, reading, changing and deleting connectors.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use headwater_connect_data::{ConfigDef, Properties};
use headwater_connector_api::Plugin;
use headwater_host::HttpError;
use headwater_host::audit::ChangedSettings;
use headwater_host::platform::connect::{
    ConnectorInfo, CreateConnector, ExpandedConnector, Listing, TaskInfo, TaskName,
};
use headwater_host::platform::json::from_object;
use headwater_host::platform::provisioning::explain_owner;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::{
    Parameters, Result, State, bad_request, connector_not_found, find, json_body, not_found,
    offsets, plugins, status,
};
use crate::config::secrets;
use crate::connector_file::{NewConnector, texts};
use crate::instance::Instance;
use crate::provisioning::fixed_settings;
use crate::settings::{Mode, WorkerConfig};
use crate::store::configs::{
    Configs, StoredConnector, TargetState, deletion_entries, target_entry, task_entries,
};
use crate::worker::Worker;

/// How long a standalone worker's response waits for a new connector's task configurations.
const TASKS_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) async fn list(instance: State, parameters: Parameters) -> Result<Response> {
    let worker = instance.for_reading().await?;
    let connectors = worker
        .as_ref()
        .map(|it| it.configs.table.read(|configs| configs.connectors.clone()))
        .unwrap_or_default();
    if parameters.all("expand").next().is_none() {
        return Ok(Json(Vec::from_iter(connectors.keys())).into_response());
    }
    let expands = |what| parameters.all("expand").any(|it| it == what);
    let mut expanded = Listing::new();
    let Some(worker) = worker else { return Ok(Json(expanded).into_response()) };
    if expands("status") {
        status::refresh(&worker).await;
    }
    let mut lags = offsets::lags(&worker, connectors.iter().filter(|_| expands("lag"))).await;
    for (name, stored) in &connectors {
        let entry = ExpandedConnector {
            status: expands("status").then(|| status::of_connector(&worker, name, stored, None)),
            info: expands("info").then(|| info(&worker.config, name, stored, &parameters)),
            lag: lags.remove(name),
        };
        expanded.insert(name.clone(), entry);
    }
    Ok(Json(expanded).into_response())
}

pub(super) async fn get(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
) -> Result<Json<ConnectorInfo>> {
    let (_, stored) = find(&instance, &name, connector_not_found).await?;
    Ok(Json(info(&instance.config, &name, &stored, &parameters)))
}

pub(super) async fn config(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
) -> Result<Json<Properties>> {
    let (_, stored) = find(&instance, &name, connector_not_found).await?;
    Ok(Json(shown(&instance.config, &stored.config, &parameters)))
}

pub(super) async fn tasks(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
) -> Result<Json<Vec<TaskInfo>>> {
    let (_, stored) = find(&instance, &name, connector_not_found).await?;
    let info = |(task, config)| TaskInfo {
        config: shown(&instance.config, config, &parameters),
        id: TaskName { connector: name.clone(), task },
    };
    Ok(Json((0..).zip(stored.tasks.iter()).map(info).collect()))
}

pub(super) async fn create(
    instance: State,
    parameters: Parameters,
    body: Bytes,
) -> Result<Response> {
    let request: CreateConnector = from_object(&json_body(&body)?).unwrap_or_default();
    let (config, nulls) = texts(&request.config).map_err(bad_request)?;
    let connector =
        NewConnector::new(&request.name.unwrap_or_default(), config, &request.initial_state);
    let connector = connector.map_err(bad_request)?;
    let exists = || {
        HttpError::new(StatusCode::CONFLICT, format!("Connector {} already exists", connector.name))
    };
    store(&instance, &connector, &nulls, &parameters, |existing| {
        existing.map_or(Ok(()), |_| Err(exists()))
    })
    .await
}

pub(super) async fn put(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
    body: Bytes,
) -> Result<Response> {
    let (config, nulls) = texts(&json_body(&body)?).map_err(bad_request)?;
    let connector = NewConnector::new(&name, config, &Value::Null).map_err(bad_request)?;
    store(&instance, &connector, &nulls, &parameters, |_| Ok(())).await
}

/// Handles a PATCH of a connector's configuration. A null value removes the setting.
pub(super) async fn patch(
    instance: State,
    Path(name): Path<String>,
    parameters: Parameters,
    body: Bytes,
) -> Result<Response> {
    let (changes, nulls) = texts(&json_body(&body)?).map_err(bad_request)?;
    let (_, stored) = find(&instance, &name, connector_not_found).await?;
    let mut config = Properties::clone(&stored.config);
    config.retain(|key, _| !nulls.contains(key));
    config.extend(changes);
    let connector = NewConnector::new(&name, config, &Value::Null).map_err(bad_request)?;
    let stale = "Cannot complete request momentarily due to stale configuration (typically caused \
                 by a concurrent config change)";
    let is_unchanged = |existing: Option<&StoredConnector>| match existing
        .ok_or_else(|| connector_not_found(&name))?
    {
        existing if existing.config == stored.config => Ok(()),
        _ => Err(HttpError::new(StatusCode::CONFLICT, stale)),
    };
    store(&instance, &connector, &[], &parameters, is_unchanged).await
}

/// Validates a connector and writes it, if `precondition` accepts what is stored under its name.
async fn store(
    instance: &Arc<Instance>,
    connector: &NewConnector,
    nulls: &[String],
    parameters: &Parameters,
    precondition: impl Fn(Option<&StoredConnector>) -> Result<()>,
) -> Result<Response> {
    let name = &connector.name;

    let validation = plugins::validation(instance, &connector.config, nulls).await?;
    if let errors @ [_, ..] = &validation.errors()[..] {
        return Err(bad_request(format!(
            "Connector configuration is invalid and contains the following {} error(s):\n{}\n\
             You can also find the above list of errors at the endpoint \
             `/connector-plugins/{{connectorType}}/config/validate`",
            errors.len(),
            errors.join("\n")
        )));
    }
    for problem in &validation.problems {
        tracing::warn!(connector = name, "{}", problem.message);
    }

    let worker = instance.for_writing().await?;
    worker.configs.table.refresh().await?;
    let previous = worker.configs.table.read(|configs| configs.connectors.get(name).cloned());
    let decide = |configs: &Configs| {
        let existing = configs.connectors.get(name);
        precondition(existing)?;
        if let Some(existing) = existing.filter(|_| parameters.flag("force") != Some(true)) {
            require_tuning(&instance.config, &existing.config, connector)?;
        }
        Ok::<_, HttpError>(connector.entries())
    };
    worker.configs.update(decide).await?;

    // As in Kafka, respond with the new configuration's tasks only in standalone mode, and
    // otherwise with the previous tasks.
    let with_tasks = match instance.config.mode {
        Mode::Standalone => wait_for_task_configs(&worker, name).await,
        _ => previous.clone(),
    };
    let stored = StoredConnector {
        config: Arc::new(connector.config.clone()),
        ..with_tasks.unwrap_or_default()
    };
    let body = Json(info(&instance.config, name, &stored, parameters));

    Ok(match previous {
        None => (StatusCode::CREATED, [(header::LOCATION, location(instance, name))], body)
            .into_response(),
        Some(previous) => {
            (Extension(changed_names(&previous.config, &connector.config)), body).into_response()
        }
    })
}

/// Refuses to change what a connector of a source or sink of SQL reads or writes.
fn require_tuning(worker: &WorkerConfig, stored: &Properties, new: &NewConnector) -> Result<()> {
    let changed = fixed_settings::changed(plugin(worker, stored), stored, &new.config);
    if changed.is_empty() {
        return Ok(());
    }

    let info = json!({"name": new.name, "type": kind(worker, stored), "config": stored});
    let owner = explain_owner(&info).unwrap_or_default();
    Err(bad_request(format!("{owner} Only its statements may change {}.", changed.join(", "))))
}

fn changed_names(old: &Properties, new: &Properties) -> ChangedSettings {
    let names = BTreeSet::from_iter(old.keys().chain(new.keys())).into_iter();
    ChangedSettings(names.filter(|name| old.get(*name) != new.get(*name)).cloned().collect())
}

/// Waits briefly for the connector's task configurations, then returns the stored connector with or
/// without them.
async fn wait_for_task_configs(worker: &Worker, name: &str) -> Option<StoredConnector> {
    let mut configs = worker.configs.table.state.subscribe();
    let is_pending = |it: &StoredConnector| {
        it.target == TargetState::Started && (it.applied_config != it.config || it.tasks.is_empty())
    };
    let has_tasks = async {
        configs.wait_for(|it| !it.connectors.get(name).is_some_and(is_pending)).await.is_ok()
    };
    let _ = timeout(TASKS_TIMEOUT, has_tasks).await;
    configs.borrow().connectors.get(name).cloned()
}

pub(super) fn location(instance: &Instance, name: &str) -> String {
    format!(
        "{}/connectors/{}",
        instance.context.advertised_url(),
        headwater_service_client::percent_encode(name)
    )
}

pub(super) async fn delete(instance: State, Path(name): Path<String>) -> Result<StatusCode> {
    find(&instance, &name, connector_not_found).await?;
    let decide = |configs: &Configs| {
        configs
            .connectors
            .get(&name)
            .map(|_| deletion_entries(&name))
            .ok_or_else(|| connector_not_found(&name))
    };
    instance.for_writing().await?.configs.update(decide).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn pause(instance: State, Path(name): Path<String>) -> Result<StatusCode> {
    set_target(&instance, &name, TargetState::Paused).await.map(|()| StatusCode::ACCEPTED)
}

pub(super) async fn resume(instance: State, Path(name): Path<String>) -> Result<StatusCode> {
    set_target(&instance, &name, TargetState::Started).await.map(|()| StatusCode::ACCEPTED)
}

pub(super) async fn stop(instance: State, Path(name): Path<String>) -> Result<StatusCode> {
    set_target(&instance, &name, TargetState::Stopped).await?;

    // The status lists no task from now on, so the caller could not wait for their end itself.
    instance.for_writing().await?.await_stopped_tasks(&name).await;
    Ok(StatusCode::NO_CONTENT)
}

async fn set_target(instance: &Arc<Instance>, name: &str, target: TargetState) -> Result<()> {
    let unknown = |name: &str| not_found(format!("Unknown connector {name}"));
    find(instance, name, unknown).await?;
    let decide = |configs: &Configs| {
        let stored = configs.connectors.get(name).ok_or_else(|| unknown(name))?;
        let mut entries = if target == TargetState::Stopped && !stored.tasks.is_empty() {
            task_entries(name, &[])
        } else {
            Vec::new()
        };
        entries.extend((stored.target != target).then(|| target_entry(name, target)));
        Ok(entries)
    };
    instance.for_writing().await?.configs.update(decide).await
}

pub(super) fn info(
    worker: &WorkerConfig,
    name: &str,
    stored: &StoredConnector,
    parameters: &Parameters,
) -> ConnectorInfo {
    let config = shown(worker, &stored.config, parameters);
    let tasks = stored.task_ids(name).into_iter();
    ConnectorInfo {
        name: name.to_owned(),
        config: config.into_iter().map(|(name, value)| (name, Some(value))).collect(),
        tasks: tasks.map(|id| TaskName { connector: id.connector, task: id.task }).collect(),
        kind: kind(worker, &stored.config).to_owned(),
    }
}

pub(super) fn kind(worker: &WorkerConfig, config: &Properties) -> &'static str {
    plugin(worker, config).map_or("unknown", plugins::kind)
}

pub(super) fn plugin(worker: &WorkerConfig, config: &Properties) -> Option<Plugin> {
    worker.plugin(config.get("connector.class")?).ok()
}

/// A connector's configuration for a REST response. As in Kafka, passwords are in clear text, so
/// that a client can write the configuration back. `?redact=true` hides them.
fn shown(worker: &WorkerConfig, config: &Properties, parameters: &Parameters) -> Properties {
    if parameters.flag("redact") != Some(true) {
        return config.clone();
    }
    let definition = plugin(worker, config)
        .map_or_else(ConfigDef::new, |plugin| plugin.connector().config_def());
    config
        .iter()
        .map(|(name, value)| (name.clone(), secrets::redact(&definition, name, value)))
        .collect()
}
