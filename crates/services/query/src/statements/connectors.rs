//! Statements about connectors. Each is a request to Kafka Connect with the caller's credentials,
//! so Connect authorizes it.

use axum::http::{Method, StatusCode};
use headwater_host::platform::connect::{
    self, ActiveTopics, BasicRunStatus, ConnectorInfo, CreateConnector, PluginInfo,
};
use headwater_host::platform::json::{from_object, to_sorted};
use headwater_sql::ast::Listing;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::warning;
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::ksql::entity::{ConnectorDescription, ConnectorSummary, Entity, PluginSummary};
use crate::server::{Call, path_segment};

type Connectors = connect::Listing<BasicRunStatus>;

pub(super) async fn request(
    call: &Call,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> Result<Value> {
    call.server.ask_connect(call.authorization.as_ref(), method, path, body).await
}

/// Gets a Connect REST resource that contains connector settings. Returns null on HTTP 403, because
/// settings need more permissions than statuses.
async fn settings(call: &Call, path: &str) -> Result<Value> {
    match request(call, Method::GET, path, None).await {
        Err(failure) if failure.status() == StatusCode::FORBIDDEN => Ok(Value::Null),
        outcome => outcome,
    }
}

pub(super) fn path(name: &str, resource: &str) -> String {
    format!("/connectors/{}{resource}", path_segment(name))
}

pub(super) fn parse<T: DeserializeOwned>(body: &Value) -> Result<T> {
    T::deserialize(body).map_err(Failure::of_connect_response)
}

/// The connector's class; empty for a caller who may not read its settings.
fn class(info: Option<ConnectorInfo>) -> String {
    info.and_then(|mut info| info.config.remove("connector.class")?).unwrap_or_default()
}

async fn exists(call: &Call, name: &str) -> bool {
    request(call, Method::GET, &path(name, ""), None).await.is_ok()
}

pub(super) async fn create(
    call: &Call,
    name: &str,
    if_not_exists: bool,
    config: &[(String, String)],
) -> Result<Entity> {
    call.require_writable()?;
    let connector = CreateConnector {
        name: Some(name.to_owned()),
        config: config.iter().cloned().collect(),
        initial_state: Value::Null,
    };
    // Trim the connector name for lookups, because Connect stores it trimmed.
    let stored_name = name.trim();
    match request(call, Method::POST, "/connectors", Some(to_sorted(&connector))).await {
        // For IF NOT EXISTS, confirm that the connector exists, because a worker also responds with
        // 409 during a rebalance.
        Err(failure)
            if if_not_exists
                && failure.status() == StatusCode::CONFLICT
                && exists(call, stored_name).await =>
        {
            Ok(warning(format!("The connector {name} already exists.")))
        }
        outcome => Ok(Entity::ConnectorInfo { info: outcome?, name: stored_name.to_owned() }),
    }
}

pub(super) async fn delete(
    call: &Call,
    state: &State,
    name: &str,
    if_exists: bool,
) -> Result<Entity> {
    call.require_writable()?;
    if let Some(owner) = state.catalog.connectors().find(|it| it.connector_name() == name) {
        return Err(Failure::statement(format!(
            "The connector belongs to a {}. Run DROP {} {name}.",
            owner.kind,
            owner.kind.keyword()
        )));
    }

    match request(call, Method::DELETE, &path(name, ""), None).await {
        Err(failure) if if_exists && failure.status() == StatusCode::NOT_FOUND => {
            Ok(warning(format!("There is no connector {name}.")))
        }
        outcome => outcome.map(|_| Entity::DropConnector { connector_name: name.to_owned() }),
    }
}

pub(super) async fn list(call: &Call, what: Listing) -> Result<Entity> {
    let all: Connectors =
        parse(&request(call, Method::GET, "/connectors?expand=status", None).await?)?;
    let mut settings: Connectors =
        from_object(&settings(call, "/connectors?expand=info").await?).unwrap_or_default();
    let wanted = [(Listing::SourceConnectors, "source"), (Listing::SinkConnectors, "sink")]
        .into_iter()
        .find(|it| it.0 == what);
    let mut connectors = Vec::new();
    for (name, connector) in all {
        let Some(status) = connector.status else { continue };
        let running = status.tasks.iter().filter(|task| task.state == "RUNNING").count();
        let state =
            format!("{} ({running}/{} tasks RUNNING)", status.connector.state, status.tasks.len());
        if wanted.is_none_or(|(_, kind)| status.kind == kind) {
            let class_name = class(settings.remove(&name).and_then(|it| it.info));
            connectors.push(ConnectorSummary { name, kind: status.kind, class_name, state });
        }
    }
    Ok(Entity::ConnectorList { connectors })
}

pub(super) async fn plugins(call: &Call) -> Result<Entity> {
    let all: Vec<PluginInfo> =
        parse(&request(call, Method::GET, "/connector-plugins", None).await?)?;
    let summary =
        |it: PluginInfo| PluginSummary { class_name: it.class, kind: it.kind, version: it.version };
    Ok(Entity::ConnectorPluginsList { connectors_plugins: all.into_iter().map(summary).collect() })
}

pub(super) async fn describe(call: &Call, name: &str) -> Result<Entity> {
    let status = request(call, Method::GET, &path(name, "/status"), None).await?;
    let info = settings(call, &path(name, "")).await?;
    // Treat an error as an empty topic list, because the Connect worker may have topic tracking
    // disabled.
    let topics = request(call, Method::GET, &path(name, "/topics"), None).await.unwrap_or_default();
    let active: ActiveTopics<Vec<String>> =
        topics.get(name).and_then(from_object).unwrap_or_default();
    Ok(Entity::ConnectorDescription(Box::new(ConnectorDescription {
        connector_class: class(from_object(&info)),
        parsed_status: parse(&status)?,
        status,
        sources: [],
        topics: active.topics,
    })))
}
