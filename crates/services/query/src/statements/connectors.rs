//! Statements about connectors. Each is a request to Kafka Connect with the caller's credentials, so Connect authorizes it.

use axum::http::{Method, StatusCode};
use headwater_sql::ast::Listing;
use serde_json::{Map, Value, json};

use super::warning;
use crate::failure::{Failure, Result};
use crate::server::{Call, path_segment};

async fn request(call: &Call, method: Method, path: &str, body: Option<Value>) -> Result<Value> {
    let context = &call.server.context;
    let configured = context.settings().text("connect.url").filter(|url| !url.is_empty());
    let url =
        configured.map(|url| url.trim_end_matches('/').to_owned()).or_else(|| context.url_of("connect"));
    let url =
        url.ok_or_else(|| Failure::statement("There is no Kafka Connect. Set headwater.sql.connect.url."))?;
    match call.send(method, &format!("{url}{path}"), body).await? {
        (status, body) if status.is_success() => Ok(body),
        (status, body) => {
            // A 401 would make the caller's client doubt its credentials for this service.
            let status = if status == StatusCode::UNAUTHORIZED { StatusCode::FORBIDDEN } else { status };
            Err(Failure::http(
                status,
                format!("Kafka Connect: {}", body["message"].as_str().unwrap_or(status.as_str())),
            ))
        }
    }
}

/// A resource with connectors' settings, which need more rights than their statuses. It is null for a caller without them.
async fn settings(call: &Call, path: &str) -> Result<Value> {
    match request(call, Method::GET, path, None).await {
        Err(failure) if failure.status() == StatusCode::FORBIDDEN => Ok(Value::Null),
        outcome => outcome,
    }
}

fn path(name: &str, resource: &str) -> String {
    format!("/connectors/{}{resource}", path_segment(name))
}

pub(super) async fn create(
    call: &Call,
    name: &str,
    is_source: bool,
    if_not_exists: bool,
    config: &[(String, String)],
) -> Result<Value> {
    call.require_writable()?;
    let config: Map<String, Value> =
        config.iter().map(|(name, value)| (name.clone(), value.as_str().into())).collect();
    let mut entity =
        match request(call, Method::POST, "/connectors", Some(json!({"name": name, "config": config}))).await
        {
            Err(failure)
                if if_not_exists
                    && failure.status() == StatusCode::CONFLICT
                    && failure.message.contains("already exists") =>
            {
                warning(format!("The connector {name} already exists."))
            }
            outcome => json!({"@type": "connector_info", "info": outcome?}),
        };
    // The settings have passwords, and clients log this text.
    entity["statementText"] =
        format!("CREATE {} CONNECTOR `{name}` WITH (…);", if is_source { "SOURCE" } else { "SINK" }).into();
    Ok(entity)
}

pub(super) async fn delete(call: &Call, name: &str, if_exists: bool) -> Result<Value> {
    call.require_writable()?;
    match request(call, Method::DELETE, &path(name, ""), None).await {
        Err(failure) if if_exists && failure.status() == StatusCode::NOT_FOUND => {
            Ok(warning(format!("There is no connector {name}.")))
        }
        outcome => outcome.map(|_| json!({"@type": "drop_connector", "connectorName": name})),
    }
}

pub(super) async fn list(call: &Call, what: Listing) -> Result<Value> {
    let all = request(call, Method::GET, "/connectors?expand=status", None).await?;
    let settings = settings(call, "/connectors?expand=info").await?;
    let wanted = [(Listing::SourceConnectors, "source"), (Listing::SinkConnectors, "sink")]
        .into_iter()
        .find(|it| it.0 == what);
    let mut connectors = Vec::new();
    for (name, connector) in all.as_object().into_iter().flatten() {
        let status = &connector["status"];
        let tasks = status["tasks"].as_array().map_or(&[][..], Vec::as_slice);
        let running = tasks.iter().filter(|task| task["state"] == "RUNNING").count();
        let state = format!(
            "{} ({running}/{} tasks RUNNING)",
            status["connector"]["state"].as_str().unwrap_or("UNKNOWN"),
            tasks.len()
        );
        if wanted.is_none_or(|(_, kind)| status["type"] == kind) {
            let class = settings[name]["info"]["config"]["connector.class"].as_str().unwrap_or_default();
            connectors
                .push(json!({"name": name, "type": status["type"], "className": class, "state": state}));
        }
    }
    Ok(json!({"@type": "connector_list", "connectors": connectors}))
}

pub(super) async fn plugins(call: &Call) -> Result<Value> {
    let all = request(call, Method::GET, "/connector-plugins", None).await?;
    let plugin = |it: &Value| json!({"className": it["class"], "type": it["type"], "version": it["version"]});
    let plugins: Vec<_> = all.as_array().into_iter().flatten().map(plugin).collect();
    Ok(json!({"@type": "connector_plugins_list", "connectorsPlugins": plugins}))
}

pub(super) async fn describe(call: &Call, name: &str) -> Result<Value> {
    let status = request(call, Method::GET, &path(name, "/status"), None).await?;
    let info = settings(call, &path(name, "")).await?;
    // A worker can have topic tracking turned off.
    let topics = request(call, Method::GET, &path(name, "/topics"), None).await.unwrap_or_default();
    let topics = topics[name]["topics"].as_array().cloned().unwrap_or_default();
    let class = info["config"]["connector.class"].as_str().unwrap_or_default();
    Ok(
        json!({"@type": "connector_description", "connectorClass": class, "status": status, "sources": [], "topics": topics}),
    )
}
