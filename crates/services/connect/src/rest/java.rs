//! Routes an authorized Connect REST request to the native worker or the Java worker. For listing
//! requests, merges the results of both.
//!
//! A request for an existing connector goes to the worker, native or Java, that has it. A new
//! connector goes to the Java worker if it needs a class or a feature that the native worker lacks.
//!
//! The Java worker's responses are edited as JSON values, so that they keep the fields that our
//! structs lack.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Json;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{MatchedPath, RawPathParams, Request};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use headwater_connect_data::{ConfigDef, Properties, Setting};
use headwater_host::HttpError;
use headwater_host::platform::connect::{
    BasicRunStatus, ConnectorInfo, ConnectorStatus, CreateConnector, ExpandedConnector, PluginInfo,
    RunDetails, RunState,
};
use headwater_host::platform::json::{error_message, from_object, to_sorted};
use serde::Deserialize;
use serde_json::Value;

use super::{Parameters, Result, State, bad_request, connectors};
use crate::config::{secrets, variables};
use crate::connector_file::texts;
use crate::instance::Instance;
use crate::java::{Call, JavaWorker, fallback, foreign_class, refused_path};
use crate::worker::Worker;

pub(super) async fn route(
    instance: State,
    path: MatchedPath,
    names: RawPathParams,
    parameters: Parameters,
    request: Request,
    next: Next,
) -> Result<Response> {
    let path = path.as_str().trim_end_matches('/');
    let is_internal =
        path.ends_with("/fence") || (path.ends_with("/tasks") && request.method() == Method::POST);
    let Some(java) =
        instance.java.as_ref().filter(|_| path.starts_with("/connector") && !is_internal)
    else {
        return Ok(next.run(request).await);
    };

    let (parts, body) = request.into_parts();
    // No size limit is needed here, because the service host has already read the body within its
    // own limit.
    let body = to_bytes(body, usize::MAX).await.map_err(bad_request)?;
    let routing = Routing {
        instance: &instance,
        java,
        worker: instance.opened().await?,
        parts,
        body,
        parameters,
    };

    let name = names.iter().next().map_or("", |(_, name)| name);
    match (routing.parts.method.as_str(), path) {
        ("GET", "/connectors") => routing.list_connectors(next).await,
        ("GET", "/connector-plugins") => routing.list_plugins(next).await,
        ("GET", "/connector-plugins/{plugin}/config") => match routing.native(next).await {
            response if response.status() == StatusCode::NOT_FOUND && is_class_name(name) => {
                routing.forward().await
            }
            response => Ok(response),
        },
        ("PUT", "/connector-plugins/{plugin}/config/validate") => match routing.config("") {
            Some(config)
                if is_class_name(name)
                    && (foreign_class(&instance.config, &config).is_some()
                        || routing.falls_back(&config).await?) =>
            {
                routing.check_restrictions(&config)?;
                routing.forward().await
            }
            _ => Ok(routing.native(next).await),
        },
        ("POST", "/connectors") => {
            let json: Value = serde_json::from_slice(&routing.body).unwrap_or_default();
            let request: CreateConnector = from_object(&json).unwrap_or_default();
            routing.write(request.name.unwrap_or_default().trim(), "/config", next).await
        }
        ("PUT" | "PATCH", "/connectors/{name}/config") => {
            routing.write(name.trim(), "", next).await
        }
        // Never forward a non-numeric task id: the Java worker could resolve it to another path
        // than the one that was authorized.
        _ if names.iter().skip(1).any(|(_, task)| task.parse::<u32>().is_err()) => {
            Ok(routing.native(next).await)
        }
        _ if path.starts_with("/connectors/")
            && !routing.is_native(name)
            && routing.is_java(name).await? =>
        {
            if path.ends_with("/verification") || path.ends_with("/prune") {
                return Err(bad_request(format!(
                    "Connector {name} runs on the Java worker, which cannot verify it."
                )));
            }
            if path.ends_with("/gaps") {
                return Err(bad_request(format!(
                    "Connector {name} runs on the Java worker, which does not record gaps."
                )));
            }
            routing.forward().await
        }
        _ => Ok(routing.native(next).await),
    }
}

/// Whether `name` has the form of a Java class name. The name becomes part of a URL on the Java
/// worker, so arbitrary text could address an endpoint that the caller is not authorized for.
fn is_class_name(name: &str) -> bool {
    name.starts_with(char::is_alphabetic)
        && name.chars().all(|it| it.is_alphanumeric() || "._$".contains(it))
}

/// The name and type of a setting's definition, as needed for redaction. Other fields are ignored,
/// so that a null in one cannot fail parsing and leave a password visible.
#[derive(Deserialize)]
struct TypedSetting {
    name: String,
    #[serde(rename = "type")]
    kind: String,
}

struct Routing<'a> {
    instance: &'a Instance,
    java: &'a JavaWorker,
    worker: Arc<Worker>,
    parts: Parts,
    body: Bytes,
    parameters: Parameters,
}

impl Routing<'_> {
    /// Reads the connector settings at a JSON pointer in the request body; `None` if the body is
    /// malformed. Such a request cannot be checked, so it is never forwarded to the Java worker.
    fn config(&self, pointer: &str) -> Option<Properties> {
        let json: Value = serde_json::from_slice(&self.body).ok()?;
        Some(texts(json.pointer(pointer)?).ok()?.0)
    }

    fn is_native(&self, name: &str) -> bool {
        self.worker.configs.table.read(|configs| configs.connectors.contains_key(name))
    }

    async fn is_java(&self, name: &str) -> Result<bool> {
        Ok(self.java.names(&self.worker).await?.contains(name))
    }

    /// Whether the connector falls back to the Java worker: its only errors are unsupported
    /// features, and the Java worker has its class.
    async fn falls_back(&self, config: &Properties) -> Result<bool> {
        let worker = &self.instance.config;
        let plugin = config.get("connector.class").and_then(|class| worker.plugin(class).ok());
        let Some(plugin) = plugin.filter(|_| fallback::lacks_only_features(worker, config)) else {
            return Ok(false);
        };
        let path = format!("/connector-plugins/{}/config", plugin.connector().class());
        Ok(self.get(&path).await?.status().is_success())
    }

    async fn get(&self, path: &str) -> Result<axum::http::Response<Bytes>> {
        let call =
            Call { method: Method::GET, path, headers: &self.parts.headers, body: Bytes::new() };
        self.java.send(&self.worker, call, true).await
    }

    /// The settings of the Java connector that this request changes. Empty for a new connector.
    async fn stored_config(&self) -> Result<Properties> {
        if self.parts.method == Method::POST {
            return Ok(Properties::new());
        }
        let response = self.get(self.parts.uri.path()).await?;
        let json: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        match response.status() {
            StatusCode::OK => Ok(texts(&json).map_err(bad_request)?.0),
            StatusCode::NOT_FOUND => Ok(Properties::new()),
            status => {
                let message = error_message(&json)
                    .unwrap_or_else(|| "The Java worker returned no configuration.".to_owned());
                Err(HttpError::new(status, message))
            }
        }
    }

    /// Adds `"worker":"java"` and the reason to a connector's status.
    fn mark_status(&self, status: &mut Value) {
        let parsed = from_object::<ConnectorStatus<BasicRunStatus>>(status);
        let details = RunDetails {
            worker: Some("java".to_owned()),
            worker_reason: parsed.and_then(|it| self.java.reason(&self.instance.config, &it.name)),
            ..RunDetails::default()
        };
        if let Some(Value::Object(connector)) = status.get_mut("connector")
            && let Value::Object(details) = to_sorted(&details)
        {
            connector.extend(details);
        }
    }

    async fn native(&self, next: Next) -> Response {
        next.run(Request::from_parts(self.parts.clone(), self.body.clone().into())).await
    }

    async fn write(&self, name: &str, pointer: &str, next: Next) -> Result<Response> {
        let Some(config) = &self.config(pointer) else { return Ok(self.native(next).await) };
        self.worker.configs.table.refresh().await?;
        let foreign = foreign_class(&self.instance.config, config)
            .filter(|_| self.parts.method != Method::PATCH);
        match (self.is_native(name), foreign) {
            (true, Some(class)) => Err(HttpError::new(
                StatusCode::CONFLICT,
                format!(
                    "Connector {name} already exists in the native worker, and {class} needs the \
                     Java worker. Delete the connector and create it again; its offsets are kept."
                ),
            )),
            (false, foreign)
                if foreign.is_some()
                    || self.is_java(name).await?
                    || self.falls_back(config).await? =>
            {
                self.forward_settings(config).await
            }
            _ => Ok(self.native(next).await),
        }
    }

    /// Forwards a request that creates or changes a connector to the Java worker, unless the native
    /// worker rejects the resulting configuration.
    async fn forward_settings(&self, given: &Properties) -> Result<Response> {
        let stored = self.stored_config().await?;
        let mut config = Properties::new();
        if self.parts.method == Method::PATCH {
            // Keep only the stored settings that the PATCH body does not mention, so that a null
            // value removes a setting.
            let patch: Value = serde_json::from_slice(&self.body).unwrap_or_default();
            config.extend(stored.clone().into_iter().filter(|(name, _)| patch.get(name).is_none()));
        }
        config.extend(given.clone());
        self.check_restrictions(&config)?;
        let mut refusals = fallback::refusals(&self.instance.config, &config).await;
        // Ignore validation errors that the stored configuration already has, so that a running
        // connector can still get a new password.
        if !refusals.is_empty() {
            let known = fallback::refusals(&self.instance.config, &stored).await;
            refusals.retain(|refusal| !known.contains(refusal));
        }
        if refusals.is_empty() {
            return self.forward().await;
        }
        Err(bad_request(format!(
            "{}\nThe native connector's checks also apply on the Java worker. To run it there \
             without them, set headwater.worker=java.",
            refusals.join("\n")
        )))
    }

    /// If this worker restricts file access, applies its checks of config variables and client
    /// settings to a connector that will run in the Java worker.
    fn check_restrictions(&self, config: &Properties) -> Result<()> {
        if self.instance.config.is_restricted() {
            let (resolved, problems) = variables::resolve(&self.instance.config, config);
            let problem = problems.into_iter().next().map(|it| it.message);
            if let Some(message) =
                problem.or_else(|| refused_path(&self.instance.config, &resolved))
            {
                return Err(bad_request(message));
            }
            // Reject overridden bootstrap servers, because the Java worker would send its
            // credentials to them.
            if let Some(name) = config.keys().find(|name| name.contains(".override.bootstrap.")) {
                return Err(bad_request(format!(
                    "A Java connector may have {name} only in a worker that runs from a worker \
                     file."
                )));
            }
        }
        Ok(())
    }

    async fn send(&self, waits: bool) -> Result<axum::http::Response<Bytes>> {
        let path = self.parts.uri.path_and_query().map_or("/", |it| it.as_str());
        let call = Call {
            method: self.parts.method.clone(),
            path,
            headers: &self.parts.headers,
            body: self.body.clone(),
        };
        let mut response = self.java.send(&self.worker, call, waits).await?;
        if self.parameters.flag("redact") == Some(true)
            && let Ok(mut json) = serde_json::from_slice::<Value>(response.body())
        {
            self.redact(&mut json).await;
            *response.body_mut() = json.to_string().into();
        }
        Ok(response)
    }

    async fn forward(&self) -> Result<Response> {
        let (mut parts, mut body) = self.send(true).await?.into_parts();
        if self.parts.uri.path().trim_end_matches('/').ends_with("/status")
            && let Ok(mut status) = serde_json::from_slice(&body)
        {
            self.mark_status(&mut status);
            body = status.to_string().into();
            parts.headers.remove(header::CONTENT_LENGTH);
        }
        parts.headers.remove(header::SERVER);
        if parts.headers.remove(header::LOCATION).is_some()
            && let Ok(json) = serde_json::from_slice::<Value>(&body)
        {
            let location = from_object(&json)
                .map(|it: ConnectorInfo| connectors::location(self.instance, &it.name));
            parts.headers.extend(
                location.and_then(|it| Some((header::LOCATION, HeaderValue::try_from(it).ok()?))),
            );
        }
        Ok(Response::from_parts(parts, Body::from(body)))
    }

    /// Redacts secrets in every connector configuration in a response: settings whose name suggests
    /// a secret, and settings of the type PASSWORD.
    async fn redact(&self, json: &mut Value) {
        let mut pending = vec![(false, json)];
        while let Some((is_config, value)) = pending.pop() {
            match value {
                Value::Object(config)
                    if is_config || config.get("connector.class").is_some_and(Value::is_string) =>
                {
                    let definition =
                        self.passwords(config.get("connector.class").and_then(Value::as_str)).await;
                    for (name, value) in config.iter_mut() {
                        *value = value.as_str().map_or(Value::Null, |text| {
                            secrets::redact(&definition, name, text).into()
                        });
                    }
                }
                Value::Object(fields) => {
                    // Treat `config` as a configuration only if it is a flat object, because in a
                    // connector listing it may be a connector's name.
                    let is_flat = |value: &Value| {
                        value.as_object().is_some_and(|it| !it.values().any(Value::is_object))
                    };
                    pending.extend(
                        fields
                            .iter_mut()
                            .map(|(name, value)| (name == "config" && is_flat(value), value)),
                    );
                }
                Value::Array(items) => pending.extend(items.iter_mut().map(|item| (false, item))),
                _ => {}
            }
        }
    }

    async fn passwords(&self, class: Option<&str>) -> ConfigDef {
        let Some(class) = class.map(str::trim).filter(|class| is_class_name(class)) else {
            return ConfigDef::new();
        };
        let path = format!("/connector-plugins/{class}/config");
        let call = Call {
            method: Method::GET,
            path: &path,
            headers: &self.parts.headers,
            body: Bytes::new(),
        };
        let response = self.java.send(&self.worker, call, false).await.ok();
        let settings: Vec<Value> =
            response.and_then(|it| serde_json::from_slice(it.body()).ok()).unwrap_or_default();
        let names = settings
            .iter()
            .filter_map(from_object::<TypedSetting>)
            .filter(|it| it.kind == "PASSWORD")
            .map(|it| it.name);
        names.fold(ConfigDef::new(), |definition, name| definition.define(Setting::password(name)))
    }

    /// Forwards this request to the Java worker and returns its JSON response; null if the worker
    /// is down or returns an error.
    async fn java_json(&self, waits: bool) -> Value {
        let response =
            self.send(waits).await.ok().filter(|response| response.status().is_success());
        response.and_then(|it| serde_json::from_slice(it.body()).ok()).unwrap_or_default()
    }

    async fn native_json(&self, next: Next) -> Result<Value, Response> {
        let response = self.native(next).await;
        if !response.status().is_success() {
            return Err(response);
        }
        let body = to_bytes(response.into_body(), usize::MAX).await.unwrap_or_default();
        Ok(serde_json::from_slice(&body).unwrap_or_default())
    }

    async fn list_connectors(&self, next: Next) -> Result<Response> {
        let mut names = self.java.names(&self.worker).await?;
        let merged = match self.native_json(next).await {
            Err(response) => return Ok(response),
            Ok(Value::Object(mut expanded)) if !names.is_empty() => {
                let mut of_java = self.java_json(false).await;
                for name in names {
                    let mut entry =
                        of_java.get_mut(&name).map_or_else(|| self.unassigned(&name), Value::take);
                    entry.get_mut("status").into_iter().for_each(|status| self.mark_status(status));
                    expanded.entry(name).or_insert(entry);
                }
                expanded.into()
            }
            Ok(Value::Array(native)) => {
                names.extend(native.iter().filter_map(Value::as_str).map(str::to_owned));
                names.into_iter().collect()
            }
            Ok(native) => native,
        };
        Ok(Json(merged).into_response())
    }

    /// An UNASSIGNED listing entry for a Java connector while the Java worker is down. Omitting it
    /// would imply that the connector does not exist.
    fn unassigned(&self, name: &str) -> Value {
        let expands = |part| self.parameters.all("expand").any(|it| it == part);
        let connector = BasicRunStatus {
            id: None,
            state: RunState::Unassigned.to_string(),
            trace: Some("The Java worker is not available.".to_owned()),
            worker_id: Some(self.worker.id.clone()),
        };
        let info = ConnectorInfo {
            name: name.to_owned(),
            kind: "unknown".to_owned(),
            ..ConnectorInfo::default()
        };
        let status = ConnectorStatus {
            connector,
            name: name.to_owned(),
            tasks: Vec::new(),
            kind: info.kind.clone(),
            gaps: Vec::new(),
            ended_gaps: Vec::new(),
        };
        to_sorted(&ExpandedConnector {
            info: expands("info").then_some(info),
            lag: None,
            status: expands("status").then_some(status),
        })
    }

    /// Merges the plugin lists of the native and the Java worker. A class that both have is listed
    /// once, as native, because its connectors run there.
    async fn list_plugins(&self, next: Next) -> Result<Response> {
        let mut plugins = match self.native_json(next).await {
            Ok(Value::Array(plugins)) => plugins,
            Ok(_) => Vec::new(),
            Err(response) => return Ok(response),
        };
        let identity =
            |plugin: &Value| from_object(plugin).map(|it: PluginInfo| (it.class, it.kind));
        let native = BTreeSet::from_iter(plugins.iter().map(identity));
        if let Value::Array(of_java) = self.java_json(true).await {
            plugins
                .extend(of_java.into_iter().filter(|plugin| !native.contains(&identity(plugin))));
        }
        Ok(Json(plugins).into_response())
    }
}
