//! An existing Kafka Connect cluster, named by `connect.url`.
//!
//! A Java worker checks no ACLs and returns passwords. So the console forwards only the requests
//! that its pages send, authorizes them as our own worker does, and hides secrets itself. The
//! caller's credentials are never sent there.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Json;
use axum::body::Bytes;
use axum::http::{HeaderValue, Method, Request, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_host::platform::connect::{ActiveTopics, Listing, SettingDefinition};
use headwater_host::platform::{Problem, ServiceReport};
use headwater_host::{AclOperation, Caller, Context, Resource};
use headwater_service_client::percent_encode;
use serde::de::DeserializeOwned;

use crate::api::{ApiError, ErrorKind};
use crate::error::Result;
use crate::kafka::concurrently;
use crate::remote_reports::{self, RemoteReport};

/// The service name under which an external Kafka Connect cluster appears in the status report.
pub(crate) const SERVICE: &str = remote_reports::EXTERNAL_CONNECT;
const HIDDEN: &str = "[hidden]";
/// Parts of the names of secret settings. Plugins do not always give them the type PASSWORD.
const SECRET_NAMES: [&str; 11] = [
    "pass",
    "secret",
    "token",
    "credential",
    "jaas",
    "user.info",
    "headers",
    "keyfile",
    "api.key",
    "private.key",
    "keystore.key",
];

type Config = BTreeMap<String, Option<String>>;

pub(crate) struct ExternalConnect {
    context: Context,
    url: String,
    authorization: Option<HeaderValue>,
}

impl ExternalConnect {
    pub(crate) fn new(context: &Context) -> Option<Self> {
        let setting = |name| context.settings().text(name).filter(|text| !text.is_empty());
        let basic = |user_info| {
            HeaderValue::try_from(format!("Basic {}", BASE64_STANDARD.encode(user_info))).ok()
        };
        Some(Self {
            context: context.clone(),
            url: setting("connect.url")?.trim_end_matches('/').to_owned(),
            authorization: setting("connect.basic.auth.user.info").and_then(basic),
        })
    }

    pub(crate) async fn forward(
        &self,
        caller: &Caller,
        method: Method,
        path: &str,
        query: &str,
        body: Bytes,
    ) -> Result<Response> {
        let segments: Vec<_> = path.split('/').skip(1).collect();
        let (operation, query) = match (method.as_str(), &segments[..]) {
            ("GET", ["connectors"]) if !query.is_empty() => {
                (AclOperation::Describe, "expand=status&expand=lag")
            }
            (
                "GET",
                ["connectors" | "connector-plugins"] | ["connectors", _, "status" | "topics"],
            ) => (AclOperation::Describe, ""),
            ("POST", ["connectors", _, "restart"])
            | ("POST", ["connectors", _, "gaps", _, "repair" | "acknowledge"]) => {
                (AclOperation::Alter, query)
            }
            ("GET" | "PATCH", ["connectors", _, "config"])
            | ("POST", ["connectors"])
            | ("DELETE", ["connectors", _])
            | (
                "PUT",
                ["connectors", _, "pause" | "resume" | "stop"]
                | ["connector-plugins", _, "config", "validate"],
            ) => (AclOperation::Alter, ""),
            _ => {
                return Err(ApiError::not_found(format!(
                    "The console does not forward {method} {path}."
                )));
            }
        };

        caller.require(operation, Resource::Cluster).await?;
        let target = if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") };
        let (status, body) = self.send(method.clone(), &target, body).await?;

        Ok(match (method.as_str(), &segments[..]) {
            ("GET", [_, _, "config"]) if status.is_success() => {
                Json(self.redact(parse(status, &body)?).await).into_response()
            }
            ("GET", ["connectors"] | ["connectors", _, "status"]) if status.is_success() => {
                let json: serde_json::Value = parse(status, &body)?;
                let name = json["name"].as_str().filter(|_| segments.len() > 1);
                let body = self.context.restrict_connector_statuses(caller, name, body).await?;
                ([(header::CONTENT_TYPE, "application/json")], body).into_response()
            }
            // Drop the body of a successful POST or PATCH response: it echoes the connector
            // configuration with its passwords.
            ("POST" | "PATCH", _) if status.is_success() => StatusCode::NO_CONTENT.into_response(),
            _ => (status, [(header::CONTENT_TYPE, "application/json")], body).into_response(),
        })
    }

    async fn send(&self, method: Method, path: &str, body: Bytes) -> Result<(StatusCode, Bytes)> {
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.url))
            .header(header::CONTENT_TYPE, "application/json");
        if let Some(authorization) = &self.authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        let invalid =
            |error| ApiError::invalid(format!("headwater.console.connect.url is invalid: {error}"));
        let response = self.context.peers().send(request.body(body).map_err(invalid)?).await?;
        if response.status() == StatusCode::UNAUTHORIZED {
            let message = "The Connect cluster refused the console's credentials \
                           (headwater.console.connect.basic.auth.user.info).";
            return Err(ApiError::new(ErrorKind::Forbidden, message));
        }
        Ok((response.status(), response.into_body()))
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        let (status, body) = self.send(Method::GET, path, Bytes::new()).await?;
        parse(status, &body)
    }

    /// Hides the secrets in a connector's configuration. If the plugin's setting definitions are
    /// unavailable, hides every value except the name and the class.
    async fn redact(&self, mut config: Config) -> Config {
        let class = config.get("connector.class").cloned().flatten().unwrap_or_default();
        let path = format!("/connector-plugins/{}/config", percent_encode(class.trim()));
        let definitions: Option<Vec<SettingDefinition>> = self.get(&path).await.ok();
        for (name, value) in config
            .iter_mut()
            .filter(|(name, _)| !["name", "connector.class"].contains(&name.as_str()))
        {
            let is_password = definitions
                .as_ref()
                .is_none_or(|all| all.iter().any(|it| it.name == *name && it.kind == "PASSWORD"));
            let has_secret_name =
                SECRET_NAMES.iter().any(|part| name.to_ascii_lowercase().contains(part));
            let may_have_credentials = |url: &str| {
                (url.contains("://") || url.contains("jdbc:")) && url.contains(['@', '='])
            };
            if is_password || has_secret_name || value.as_deref().is_some_and(may_have_credentials)
            {
                *value = Some(HIDDEN.to_owned());
            }
        }
        config.retain(|_, value| value.is_some());
        config
    }

    pub(crate) async fn report(self: Arc<Self>) -> ServiceReport {
        // Headwater's worker also reports its internal topics and the problems of running tasks.
        let authorization = self.authorization.as_ref();
        let own = remote_reports::fetch(&self.context, "connect", &self.url, authorization).await;
        let mut report = ServiceReport::default();
        match own {
            RemoteReport::Found(report) => return *report,
            // A second request would wait too, and meanwhile the last healthy report is shown.
            RemoteReport::TimedOut => {
                let reason = remote_reports::TIMEOUT_REASON;
                report.problems.push(Problem::of_service(SERVICE, "is not available", reason));
                return report;
            }
            _ => {}
        }

        let listing: Listing =
            self.get("/connectors?expand=status&expand=info").await.unwrap_or_else(|error| {
                report.problems.push(Problem::of_service(
                    SERVICE,
                    "is not available",
                    &error.message,
                ));
                Listing::new()
            });
        let used = concurrently(Vec::from_iter(listing.keys().cloned()), |name| {
            Arc::clone(&self).active_topics(name)
        })
        .await;
        for (connector, used) in listing.values().zip(used) {
            report.add_connector(connector, used.topics);
            report.instances.extend(
                connector
                    .status
                    .iter()
                    .flat_map(|it| it.runs())
                    .filter_map(|run| run.worker_id.clone()),
            );
        }
        report
    }

    /// The topics that a connector has used; empty if topic tracking is disabled.
    async fn active_topics(self: Arc<Self>, name: String) -> ActiveTopics {
        let path = format!("/connectors/{}/topics", percent_encode(&name));
        let mut by_name: BTreeMap<String, ActiveTopics> = self.get(&path).await.unwrap_or_default();
        by_name.remove(&name).unwrap_or_default()
    }
}

/// Parses a JSON response from Connect. The parser's error message is discarded, because it can
/// quote a password.
fn parse<T: DeserializeOwned>(status: StatusCode, body: &[u8]) -> Result<T> {
    serde_json::from_slice(body).ok().filter(|_| status.is_success()).ok_or_else(|| {
        ApiError::new(
            ErrorKind::Unavailable,
            format!(
                "Unexpected response from headwater.console.connect.url, with the status {status}."
            ),
        )
    })
}
