//! The requests to Connect for one source or sink. Each has the caller's credentials.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use axum::http::{Method, StatusCode};
use headwater_client::ErrorCode;
use headwater_host::platform::connect::{ConnectorStatus, RunState};
use headwater_host::platform::json::to_sorted;
use headwater_host::platform::provisioning::{
    ExclusionRequest, OWNER, Plan, Rows, SinkRequest, SourceRequest, TableColumns, TableName,
};
use headwater_host::platform::releases::Need;
use headwater_host::{AclOperation, HttpError};
use headwater_sql::ast::{DatabaseUrl, TableMapping};
use headwater_sql::{Command, SourceOrSink};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::{Instant, sleep, timeout};

use super::columns::table_name;
use super::put;
use crate::failure::{Failure, Result};
use crate::server::{Call, peers};
use crate::statements::connectors::{parse, path, request};
use crate::statements::owned_topics;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a statement waits for a task to start, or to get new settings.
const TASK_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a statement waits to learn the releases of workers whose group is rebalancing.
const REBALANCE_TIMEOUT: Duration = Duration::from_secs(5);

/// Without the parameter, Connect refuses to change what a source or sink reads or writes.
const OWN_CONFIG: &str = "/config?force=true";

pub(super) type Settings = BTreeMap<String, String>;

/// An item of `GET /connectors/NAME/tasks`.
#[derive(Deserialize)]
struct Task {
    config: Settings,
}

pub(super) fn missing_connector(managed: &SourceOrSink) -> String {
    crate::health::explain(managed, crate::health::Code::Missing)
}

/// Where the plan of a sink gets its URL and its password.
#[derive(Clone, Copy)]
pub(super) enum Address<'a> {
    Stored,
    Url(&'a DatabaseUrl),
    Like(&'a SourceOrSink),
}

pub(super) struct Connector<'a> {
    pub call: &'a Call,
    pub managed: &'a SourceOrSink,
}

impl Connector<'_> {
    pub(super) async fn send(
        &self,
        method: Method,
        resource: &str,
        body: Option<Value>,
    ) -> Result<Value> {
        request(self.call, method, &path(&self.managed.connector_name(), resource), body).await
    }

    /// Reads a resource of the connector; `None` if that does not exist.
    pub(super) async fn get<T: DeserializeOwned>(&self, resource: &str) -> Result<Option<T>> {
        match self.send(Method::GET, resource, None).await {
            Err(failure) if failure.status() == StatusCode::NOT_FOUND => Ok(None),
            body => parse(&body?),
        }
    }

    /// Checks the database. Without a URL, that of the stored connector is used.
    pub async fn plan_source(
        &self,
        url: Option<&DatabaseUrl>,
        tables: &[TableMapping],
        columns: Vec<TableColumns>,
    ) -> Result<Plan> {
        // An unsupported worker ignores a column list, and would write every column.
        let has_list = columns.iter().any(|table| !table.listed.is_empty());
        self.require_workers(if has_list { Need::Supported } else { Need::NoneTooOld }).await?;
        let tables = tables.iter().map(table_name).collect();
        self.plan("", to_sorted(&SourceRequest { tables, columns, ..self.source_request(url) }))
            .await
    }

    /// The tables of a source's database, each with whether it has a key.
    pub async fn list_tables(&self, url: Option<&DatabaseUrl>) -> Result<Vec<(TableName, bool)>> {
        self.require_workers(Need::Supported).await?;
        self.plan("/tables", to_sorted(&self.source_request(url))).await
    }

    fn source_request(&self, url: Option<&DatabaseUrl>) -> SourceRequest {
        SourceRequest {
            connector: self.managed.connector_name(),
            owner: self.managed.token.clone(),
            url: url.map(|url| url.expose().to_owned()),
            topic_prefix: self.managed.connector_name(),
            ..SourceRequest::default()
        }
    }

    pub async fn plan_sink(&self, address: Address<'_>, topic: &str, rows: Rows) -> Result<Plan> {
        let rows = match (rows, self.managed.keeps_history) {
            (Rows::Captured { connector, table }, true) => Rows::History { connector, table },
            (_, true) => return Err(Failure::statement("WITH HISTORY needs a table of a source.")),
            (rows, false) => rows,
        };
        let (url, model) = match address {
            Address::Stored => (None, None),
            Address::Url(url) => (Some(url.expose().to_owned()), None),
            Address::Like(sink) => (None, Some((sink.connector_name(), sink.token.clone()))),
        };

        // An earlier worker would cut Protobuf's timestamps to milliseconds, and ignore a layout.
        let is_new =
            matches!(&rows, Rows::Declared(it) | Rows::Events(it) if it.lake_feature().is_some());
        let level = self.call.server.context.release().format_level;
        let need = if is_new { Need::FormatLevel(level) } else { Need::NoneTooOld };
        self.require_workers(need).await?;
        let request = SinkRequest {
            connector: self.managed.connector_name(),
            owner: self.managed.token.clone(),
            url,
            model,
            topic: topic.to_owned(),
            table: table_name(&self.managed.tables[0]),
            rows,
        };
        let plan: Plan = self.plan("", to_sorted(&request)).await?;

        // The connector writes its dead letters as the services' principal.
        if let Some(topic) = plan.dead_letter_topic.as_ref().filter(|_| request.url.is_some()) {
            let server = &self.call.server;
            self.call.require(AclOperation::Write, topic).await?;
            let state = server.catalog().await?.current();
            owned_topics::check_dead_letters(server, &state.catalog, topic)?;
        }
        Ok(plan)
    }

    /// A plan precedes each change of the settings, so no worker gets settings that it would ignore.
    async fn require_workers(&self, need: Need) -> Result<()> {
        // Without a Connect, the remedy is a setting.
        let server = &self.call.server;
        server.connect_url()?;

        // The gate of commands asks no worker before the first source or sink, or at a level that the
        // catalog already has.
        let command = Command::from(put(self.managed, Vec::new()));
        let level = command.version.max(server.catalog().await?.current().format_level);
        let is_new = level > server.context.release().common_level;
        let need = if is_new { Need::FormatLevel(level) } else { need };

        let deadline = Instant::now() + REBALANCE_TIMEOUT;
        loop {
            let workers = peers::workers(server, self.call.authorization.as_ref()).await;
            match need.check(&workers) {
                Err(refusal) if refusal.is_temporary() && Instant::now() < deadline => {
                    sleep(POLL_INTERVAL).await;
                }
                outcome => return Ok(outcome.map_err(HttpError::from)?),
            }
        }
    }

    async fn plan<T: DeserializeOwned>(&self, resource: &str, body: Value) -> Result<T> {
        let kind = self.managed.kind;
        match request(
            self.call,
            Method::POST,
            &format!("/provisioning/{kind}{resource}"),
            Some(body),
        )
        .await
        {
            Ok(plan) => parse(&plan),
            Err(failure) => Err(match failure.status() {
                StatusCode::BAD_REQUEST | StatusCode::CONFLICT => {
                    Failure::statement(failure.message)
                }
                StatusCode::NOT_FOUND => Failure::statement(format!(
                    "{} A {kind} needs its connector, and Headwater's Connect.",
                    failure.message
                )),
                _ => failure,
            }),
        }
    }

    /// The settings without their passwords.
    pub async fn settings(&self) -> Result<Settings> {
        Ok(self.get("/config?redact=true").await?.unwrap_or_default())
    }

    /// Whether Connect has this connector, and not only another one with its name.
    pub async fn exists(&self) -> Result<bool> {
        Ok(self.settings().await?.get(OWNER) == Some(&self.managed.token))
    }

    pub async fn require_own(&self) -> Result<()> {
        if self.exists().await? {
            Ok(())
        } else {
            Err(Failure::statement(missing_connector(self.managed)))
        }
    }

    pub async fn put(&self, settings: &Settings) -> Result<()> {
        self.send(Method::PUT, OWN_CONFIG, Some(to_sorted(settings))).await.map(drop)
    }

    pub async fn patch(&self, settings: &Settings) -> Result<()> {
        self.send(Method::PATCH, OWN_CONFIG, Some(to_sorted(settings))).await.map(drop)
    }

    /// Changes a sink's settings, and returns only when no task consumes with the earlier ones.
    pub async fn patch_tasks(&self, settings: &Settings) -> Result<()> {
        self.patch(settings).await?;

        timeout(TASK_TIMEOUT, self.restart_with(settings)).await.map_err(|_| {
            Failure::unavailable(format!(
                "The connector {} has not applied its new settings. Try again when it runs.",
                self.managed.connector_name()
            ))
        })?
    }

    /// Whether each task is configured with a setting of each of these names.
    pub async fn have_tasks_all(&self, names: &[String]) -> Result<bool> {
        let tasks = self.get::<Vec<Task>>("/tasks").await?.unwrap_or_default();
        let has = |task: &Task, name| task.config.get(name).is_some_and(|it| !it.is_empty());
        Ok(!tasks.is_empty() && tasks.iter().all(|task| names.iter().all(|name| has(task, name))))
    }

    pub async fn unset(&self, names: &[String]) -> Result<()> {
        let nulls = names.iter().map(|name| (name.clone(), Value::Null)).collect();
        self.send(Method::PATCH, OWN_CONFIG, Some(Value::Object(nulls))).await.map(drop)
    }

    async fn restart_with(&self, settings: &Settings) -> Result<()> {
        let is_outdated =
            |task: &Task| settings.iter().any(|(name, value)| task.config.get(name) != Some(value));
        while self.get::<Vec<Task>>("/tasks").await?.iter().flatten().any(is_outdated) {
            sleep(POLL_INTERVAL).await;
        }

        // A task's status does not tell which settings it has, but a new task is a new member.
        let earlier = self.group_members().await?;
        self.send(Method::POST, "/restart?includeTasks=true", None).await?;
        while !self.group_members().await?.is_disjoint(&earlier) {
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    async fn group_members(&self) -> Result<BTreeSet<String>> {
        let group = format!("connect-{}", self.managed.connector_name());
        match self.call.server.context.clients().admin()?.describe_group(&group).await {
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => Ok(BTreeSet::new()),
            group => Ok(group?.members.into_iter().map(|member| member.id).collect()),
        }
    }

    /// Resuming also restarts a failed task.
    pub async fn set_paused(&self, paused: bool) -> Result<()> {
        self.send(Method::PUT, if paused { "/pause" } else { "/resume" }, None).await?;
        if !paused {
            self.send(Method::POST, "/restart?includeTasks=true&onlyFailed=true", None).await?;
        }
        Ok(())
    }

    /// Returns whether the task of a new connector has started in time.
    pub async fn await_start(&self, deadline: Instant) -> Result<bool> {
        let deadline = deadline.min(Instant::now() + TASK_TIMEOUT);
        loop {
            let status: ConnectorStatus = self.get("/status").await?.unwrap_or_default();
            if let Some(failed) = status.first_in(RunState::Failed) {
                let SourceOrSink { kind, name, .. } = self.managed;
                return Err(Failure::statement(format!(
                    "The {kind} was created, but has failed: {}\nRemove the cause, and run ALTER {} \
                     {name} RESUME.",
                    Vec::from_iter(failed.causes()).join(" "),
                    kind.keyword()
                )));
            }

            let is_running = status.tasks.iter().any(|task| task.state == RunState::Running);
            if is_running || Instant::now() >= deadline {
                return Ok(is_running);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    pub async fn exclude_tables(&self, body: &ExclusionRequest) -> Result<()> {
        let path = format!("/provisioning{}", path(&self.managed.connector_name(), "/exclusions"));
        request(self.call, Method::POST, &path, Some(to_sorted(body))).await.map(drop)
    }

    /// Deletes the connector with its offsets, its replication slot and its publication.
    pub async fn remove(&self, drops_table: bool, keeps_slot: bool) -> Result<()> {
        let path = format!(
            "/provisioning{}?owner={}&drop_table={drops_table}&keep_database={keeps_slot}",
            path(&self.managed.connector_name(), ""),
            self.managed.token
        );
        request(self.call, Method::DELETE, &path, None).await.map(drop)
    }
}
