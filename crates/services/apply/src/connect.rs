//! Validates, creates and updates the connectors of a Connect worker, for `apply` and for
//! `connectors apply`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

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

use crate::cluster::{call, found, require};
use crate::{Cluster, Conventions, Result};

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
    pub fn names(&self) -> Result<Vec<String>> {
        call(self.0, "GET", &["connectors"], "", None)
    }

    /// Validates a connector's settings, also against the external system.
    pub fn validate(&self, class: &str, config: &Value) -> Result<ValidationResult> {
        let path = ["connector-plugins", class.trim(), "config", "validate"];
        call(self.0, "PUT", &path, "", Some(config))
    }

    /// `request` has the name, the settings and the initial state.
    pub fn create(&self, request: &Value) -> Result<()> {
        call::<Value>(self.0, "POST", &["connectors"], "", Some(request)).map(drop)
    }

    pub fn update(&self, name: &str, config: &Value) -> Result<()> {
        call::<Value>(self.0, "PUT", &["connectors", name, "config"], "", Some(config)).map(drop)
    }

    fn status(&self, name: &str) -> Result<ConnectorStatus> {
        // A Java worker has no status for a connector that it has just created.
        let status = found(call(self.0, "GET", &["connectors", name, "status"], "", None))?;
        Ok(status.unwrap_or_default())
    }

    /// Waits until the tasks of these connectors run or have failed, or for 20 seconds.
    pub fn wait_until_settled(&self, names: &[&str]) {
        let deadline = Instant::now() + START_TIMEOUT;
        let mut waiting = BTreeMap::from_iter(names.iter().map(|name| (*name, Vec::new())));

        loop {
            waiting.retain(|name, previous| {
                let status = self.status(name).unwrap_or_default();
                let states = Vec::from_iter(status.runs().map(|run| run.state));
                let is_starting = states == [RunState::Running]
                    || states
                        .iter()
                        .any(|it| matches!(it, RunState::Unassigned | RunState::Restarting));
                std::mem::replace(previous, states.clone()) != states || is_starting
            });

            if waiting.is_empty() || Instant::now() >= deadline {
                return;
            }
            std::thread::sleep(STATUS_INTERVAL);
        }
    }

    /// Reads a connector. With the `query` that redacts, Headwater's worker hides its secrets.
    pub(crate) fn read(&self, name: &str, query: &str) -> Result<Option<LiveConnector>> {
        let info: Option<ConnectorInfo> =
            found(call(self.0, "GET", &["connectors", name], query, None))?;
        let Some(info) = info else { return Ok(None) };
        let status = self.status(name)?;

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
    pub(crate) fn passwords(&self, class: &str) -> Result<BTreeSet<String>> {
        let path = ["connector-plugins", class.trim(), "config"];
        let settings: Vec<SettingDefinition> = call(self.0, "GET", &path, "", None)?;
        Ok(settings.into_iter().filter(|it| it.kind == "PASSWORD").map(|it| it.name).collect())
    }

    pub(crate) fn plan(
        &self,
        definition: &Definition,
        options: &Options,
        plan: &mut Plan,
    ) -> Result<()> {
        for (name, connector) in &definition.connectors {
            match self.read(name, "") {
                Ok(Some(live)) if live.settings.contains_key(OWNER) => {
                    let message =
                        format!("The connector {name} belongs to a source or a sink of SQL.");
                    plan.block(&connector.place, message);
                }
                Ok(live) => plan.compare_connector(name, connector, live.as_ref(), options),
                Err(error) if error.status().is_some() => {
                    plan.block(
                        &connector.place,
                        format!("Cannot read the connector {name}: {error}"),
                    );
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Adds the worker's errors and warnings about new settings to a plan.
    pub(crate) fn check(
        &self,
        connector: &Connector,
        change: &ConnectorChange,
        conventions: &Conventions,
        plan: &mut Plan,
    ) -> Result<()> {
        let settings = &change.settings;
        let class = settings.get("connector.class").map_or("", String::as_str);
        let validation = match self.validate(class, &json!(settings)) {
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

    pub(crate) fn write(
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
                    self.create(&request)
                } else {
                    self.update(name, &request["config"])
                };
                outcome.map_err(|error| {
                    let passwords =
                        self.passwords(&settings["connector.class"]).unwrap_or_default();
                    crate::Error::Refused(scrub(
                        error.to_string(),
                        settings,
                        &passwords,
                        conventions,
                    ))
                })
            }
            Action::SetConnectorState(state) => {
                let verb = match state {
                    ConnectorState::Running => "resume",
                    ConnectorState::Paused => "pause",
                    ConnectorState::Stopped => "stop",
                };
                call::<Value>(self.0, "PUT", &["connectors", name, verb], "", None).map(drop)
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
