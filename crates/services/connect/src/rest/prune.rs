//! Starts the prune of a sink and follows it, on the worker that has its source's first task.

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use headwater_connector_api::Plugin;
use headwater_host::platform::prune::PruneRequest;

use super::verification::{first_task, forward, not_running};
use super::{
    Parameters, Result, State, bad_request, connector_not_found, find, json_body, not_found,
};
use crate::config::ConnectorConfig;
use crate::gap_repair::same_prefix;
use crate::store::statuses::RunState;
use crate::task::verification::prune;

pub(super) async fn start(
    instance: State,
    Path(name): Path<String>,
    parts: Parts,
    body: Bytes,
) -> Result<Response> {
    let (worker, stored_sink) = find(&instance, &name, connector_not_found).await?;
    let request: PruneRequest = serde_json::from_value(json_body(&body)?).map_err(bad_request)?;
    let sink = ConnectorConfig::read(&worker.config, &stored_sink.config).map_err(bad_request)?;
    if !matches!(sink.plugin, Plugin::Sink(it) if it.destination().is_some()) {
        return Err(bad_request(format!("Only a JDBC sink can be pruned, and {name} is none.")));
    }

    let source_name = match &request.source {
        Some(name) => name.clone(),
        None => prune::find_source(&worker, &sink).await.map_err(bad_request)?,
    };
    let (_, stored) = find(&instance, &source_name, connector_not_found).await?;
    let Some(task) = worker.local.get(&first_task(&source_name)) else {
        return forward(&instance, &worker, &source_name, parts, body).await;
    };

    if task.state() != RunState::Running || stored.config != stored.applied_config {
        return Err(not_running(&source_name));
    }
    if let Some(other) =
        same_prefix(&worker, instance.java.as_ref(), &source_name, &stored.config).await?
    {
        return Err(bad_request(format!(
            "Connector {other} has the topic.prefix of {source_name}, so a prune could remove its rows."
        )));
    }

    let source = ConnectorConfig::read(&worker.config, &stored.config).map_err(bad_request)?;
    let report = prune::start(worker, source, (sink, stored_sink.version), &task, request);
    Ok((StatusCode::ACCEPTED, Json(report)).into_response())
}

/// Responds with the report. A POST also confirms that the page with the number `saved` is saved.
pub(super) async fn follow(
    instance: State,
    Path((source, id)): Path<(String, String)>,
    parameters: Parameters,
    parts: Parts,
) -> Result<Response> {
    let (worker, _) = find(&instance, &source, connector_not_found).await?;
    let Some(task) = worker.local.get(&first_task(&source)) else {
        return forward(&instance, &worker, &source, parts, Bytes::new()).await;
    };

    let saved = parameters.all("saved").next().filter(|_| parts.method == Method::POST);
    let saved = saved.map_or(Ok(0), str::parse).map_err(bad_request)?;
    let report = task.verification.prune.poll(&id, saved).ok_or_else(|| {
        not_found(format!("The prune has ended, as by a newer one or a restart of {source}."))
    })?;
    Ok(Json(report).into_response())
}
