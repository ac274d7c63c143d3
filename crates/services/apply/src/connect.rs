//! Validates, creates and updates the connectors of a Connect worker, for `apply` and for
//! `connectors apply`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::Runtime;
use headwater_definition::plan::{
    Action, Change, ConnectorChange, HIDDEN, LiveConnector, Options, Plan,
};
use headwater_definition::{Connector, ConnectorState, Definition};
use headwater_platform::connect::{
    ConnectorInfo, ConnectorStatus, RunState, SettingDefinition, ValidationResult,
};
use headwater_platform::provisioning::OWNER;
use headwater_serdes::JsonClient;
use serde_json::{Value, json};

use crate::cluster::{call, found, or_refusal, read_each, require};
use crate::{Cluster, Conventions, Error, Result};

/// How long the tasks of a new or changed connector may take to run or fail.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// A connector's status is considered stable when it has not changed for this long.
const STATUS_INTERVAL: Duration = Duration::from_millis(500);
/// A shorter secret is not removed from messages, because it would match parts of words.
const MIN_SCRUBBED_BYTES: usize = 3;

pub struct Worker<'a>(pub &'a JsonClient);

impl Cluster {
    pub(crate) fn worker(&self) -> Result<Worker<'_>> {
        require(self.services.connect.as_ref(), "a Connect worker", "--connect-url").map(Worker)
    }
}

impl Worker<'_> {
    pub async fn names(&self) -> Result<Vec<String>> {
        call(self.0, "GET", &["connectors"], "", None).await
    }

    /// Validates a connector's settings, also against the external system.
    pub async fn validate(&self, class: &str, config: &Value) -> Result<ValidationResult> {
        let path = ["connector-plugins", class.trim(), "config", "validate"];
        call(self.0, "PUT", &path, "", Some(config)).await
    }

    /// `request` has the name, the settings and the initial state.
    pub async fn create(&self, request: &Value) -> Result<()> {
        call::<Value>(self.0, "POST", &["connectors"], "", Some(request)).await.map(drop)
    }

    async fn update(&self, name: &str, config: &Value) -> Result<()> {
        call::<Value>(self.0, "PUT", &["connectors", name, "config"], "", Some(config))
            .await
            .map(drop)
    }

    async fn status(&self, name: &str) -> Result<ConnectorStatus> {
        // A Java worker has no status for a connector that it has just created.
        let status = found(call(self.0, "GET", &["connectors", name, "status"], "", None).await)?;
        Ok(status.unwrap_or_default())
    }

    /// Waits until the tasks of these connectors run or have failed, or for 20 seconds.
    pub async fn wait_until_settled(&self, runtime: &Runtime, names: &[&str]) {
        let mut waiting = Vec::from_iter(names.iter().map(|name| (*name, Vec::new())));
        let states = async |name| {
            let status = self.status(name).await.unwrap_or_default();
            Ok(Vec::from_iter(status.runs().map(|run| run.state)))
        };

        let settle = async {
            while let Ok(current) = read_each(waiting.iter().map(|it| it.0), &states).await {
                let unsettled = |((name, previous), states): ((_, Vec<_>), Vec<_>)| {
                    let is_starting = states == [RunState::Running]
                        || states
                            .iter()
                            .any(|it| matches!(it, RunState::Unassigned | RunState::Restarting));
                    (previous != states || is_starting).then_some((name, states))
                };
                waiting = waiting.drain(..).zip(current).filter_map(unsettled).collect();

                if waiting.is_empty() {
                    return;
                }
                runtime.sleep(STATUS_INTERVAL).await;
            }
        };
        _ = runtime.timeout(START_TIMEOUT, settle).await;
    }

    /// Reads a connector. With the `query` that redacts, Headwater's worker hides its secrets.
    pub(crate) async fn read(&self, name: &str, query: &str) -> Result<Option<LiveConnector>> {
        let info: Option<ConnectorInfo> =
            found(call(self.0, "GET", &["connectors", name], query, None).await)?;
        let Some(info) = info else { return Ok(None) };
        let status = self.status(name).await?;

        Ok(Some(LiveConnector {
            settings: info.config.into_iter().filter_map(|(name, it)| Some((name, it?))).collect(),
            state: match status.connector.state {
                RunState::Running => Some(ConnectorState::Running),
                RunState::Paused => Some(ConnectorState::Paused),
                RunState::Stopped => Some(ConnectorState::Stopped),
                _ => None,
            },
            has_failed: status.first_in(RunState::Failed).is_some(),
        }))
    }

    /// The names of the settings that a connector class defines as passwords.
    pub(crate) async fn passwords(&self, class: &str) -> Result<BTreeSet<String>> {
        let path = ["connector-plugins", class.trim(), "config"];
        let settings: Vec<SettingDefinition> = call(self.0, "GET", &path, "", None).await?;
        Ok(settings.into_iter().filter(|it| it.kind == "PASSWORD").map(|it| it.name).collect())
    }

    pub(crate) async fn plan(
        &self,
        definition: &Definition,
        options: &Options,
        plan: &mut Plan,
    ) -> Result<()> {
        let read = async |name: &String| or_refusal(self.read(name, "").await);
        let all = read_each(definition.connectors.keys(), &read).await?;

        for ((name, connector), live) in definition.connectors.iter().zip(all) {
            match live {
                Ok(Some(live)) if live.settings.contains_key(OWNER) => {
                    let message =
                        format!("The connector {name} belongs to a source or a sink of SQL.");
                    plan.block(&connector.place, message);
                }
                Ok(live) => plan.compare_connector(name, connector, live.as_ref(), options),
                Err(error) => {
                    plan.block(
                        &connector.place,
                        format!("Cannot read the connector {name}: {error}"),
                    );
                }
            }
        }
        Ok(())
    }

    /// Adds the worker's errors and warnings about new settings to a plan.
    pub(crate) async fn check(
        &self,
        connector: &Connector,
        change: &ConnectorChange,
        conventions: &Conventions,
        plan: &mut Plan,
    ) -> Result<()> {
        let settings = &change.settings;
        let class = settings.get("connector.class").map_or("", String::as_str);
        let validation = match self.validate(class, &json!(settings)).await {
            Err(error) if error.status().is_some_and(|status| status != 403) => {
                let message = scrub(error.to_string(), settings, &BTreeSet::new(), conventions);
                plan.block(&connector.place, message);
                return Ok(());
            }
            outcome => outcome?,
        };

        let definitions = validation.configs.iter().filter_map(|it| it.definition.as_ref());
        let passwords = definitions.filter(|it| it.kind == "PASSWORD").map(|it| it.name.clone());
        let passwords = passwords.collect();

        for value in validation.configs.iter().filter_map(|it| it.value.as_ref()) {
            let line =
                connector.settings.get(&value.name).map_or(connector.place.line, |it| it.line);
            let problem = |message: &String| {
                connector.place.at(line).problem(scrub(
                    message.clone(),
                    settings,
                    &passwords,
                    conventions,
                ))
            };
            plan.blockers.extend(value.errors.iter().map(problem));
            plan.notes.extend(value.warnings.iter().map(problem));
        }
        Ok(())
    }

    pub(crate) async fn write(
        &self,
        definition: &Definition,
        change: &Change,
        conventions: &Conventions,
    ) -> Result<()> {
        let name = &*change.name;

        match &change.action {
            Action::PutConnector(ConnectorChange { is_new, settings }) => {
                let mut request = json!({ "name": name, "config": settings });
                // Workers before Kafka 3.7 do not know the field.
                let state = definition.connectors[name].state;
                if state != ConnectorState::Running {
                    request["initial_state"] = state.name().to_uppercase().into();
                }

                let outcome = if *is_new {
                    self.create(&request).await
                } else {
                    self.update(name, &request["config"]).await
                };
                let Err(error) = outcome else { return Ok(()) };
                let passwords = self.passwords(&settings["connector.class"]).await;
                let passwords = passwords.unwrap_or_default();
                Err(Error::Refused(scrub(error.to_string(), settings, &passwords, conventions)))
            }
            Action::SetConnectorState(state) => {
                let verb = match state {
                    ConnectorState::Running => "resume",
                    ConnectorState::Paused => "pause",
                    ConnectorState::Stopped => "stop",
                };
                call::<Value>(self.0, "PUT", &["connectors", name, verb], "", None).await.map(drop)
            }
            _ => Ok(()),
        }
    }
}

/// Removes a connector's secrets from a message, because a Java worker quotes an invalid value.
fn scrub(
    mut message: String,
    settings: &BTreeMap<String, String>,
    passwords: &BTreeSet<String>,
    conventions: &Conventions,
) -> String {
    for (name, value) in settings.iter().filter(|(_, value)| value.len() >= MIN_SCRUBBED_BYTES) {
        let shown = (conventions.redact)(name, value, passwords.contains(name));
        if shown.contains(HIDDEN) {
            message = message.replace(value, &shown);
        }
    }
    message
}
