//! Validates a connector's configuration.

use std::time::Duration;

use headwater_client::config::{Loaded, Role};
use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{ConfigDef, ConnectError, Properties, java};
use headwater_connector_api::{Context, Plugin, Problem, SourceConnector};
use tokio::time::timeout;

use super::common::{self, CommonConfig, DEAD_LETTER_TOPIC, SinkConfig, SourceConfig};
use super::secrets::Secrets;
use super::{ConnectorConfig, ROLES, selection, unknown, variables};
use crate::converters::{self, Part};
use crate::settings::WorkerConfig;

/// How long the check against the external system may take.
const CHECK_TIMEOUT: Duration = Duration::from_secs(15);

pub(crate) struct Validation {
    pub plugin: Plugin,
    pub definition: ConfigDef,
    /// The errors and warnings, with secrets removed from their messages.
    pub problems: Vec<Problem>,
    resolved: Properties,
    secrets: Secrets,
}

impl Validation {
    /// Validates without network access; it reads only config provider files and key stores. Fails
    /// if `connector.class` is missing or unknown.
    pub(crate) fn without_io(
        worker: &WorkerConfig,
        raw: &Properties,
    ) -> Result<Self, ConnectError> {
        let (mut resolved, problems) = variables::resolve(worker, raw);
        let class = resolved.get("connector.class").ok_or_else(|| {
            // List only the setting names in this error. Kafka's message includes the values, which
            // can expose passwords.
            ConnectError::config(format!(
                "Connector config {{{}}} contains no connector type",
                Vec::from_iter(raw.keys().cloned()).join(", ")
            ))
        })?;

        let hide = |error: ConnectError| {
            ConnectError::config(
                Secrets::of(&ConfigDef::new(), raw, &resolved).scrub(error.message()),
            )
        };
        let plugin = worker.plugin(class).map_err(hide)?;

        if let Some(converter) = plugin.connector().default_converter() {
            for part in Part::ALL {
                resolved.entry(part.setting().to_owned()).or_insert_with(|| converter.to_owned());
            }
        }
        for (name, value) in plugin.connector().implied_settings(&resolved) {
            resolved.entry(name).or_insert(value);
        }

        let mut definition = super::full_definition(plugin, &resolved);
        let mut found = Vec::new();
        for part in Part::ALL {
            match converters::definition(worker, &resolved, part) {
                Ok(settings) => {
                    definition = definition.embed(&format!("{}.", part.setting()), settings)
                }
                Err(problem) => found.push(problem),
            }
        }

        found.extend(
            definition
                .validate(&resolved)
                .into_iter()
                .map(|it| Problem::error(it.name, it.message)),
        );
        match plugin {
            Plugin::Source(source) => check_exactly_once(worker, source, &resolved, &mut found),
            Plugin::Sink(_) => check_topics(&resolved, &mut found),
        }
        check_overrides(worker, &resolved, &mut found);
        found.extend(super::captured_tables::problems(plugin, &resolved));
        found.extend(selection::check(&resolved));
        found.extend(signal_cluster_warning(&resolved));
        found.extend(unknown::problems(plugin, &definition, &resolved));

        // For a setting with an unresolved variable, report only that error.
        found.retain(|it| problems.iter().all(|known| known.setting != it.setting));

        let secrets = Secrets::of(&definition, raw, &resolved);
        let mut validation = Self { plugin, definition, problems, resolved, secrets };
        validation.add(found);
        if validation.errors().is_empty() {
            validation.instantiate(worker);
        }

        Ok(validation)
    }

    /// Checks the settings against the external system, unless they already have errors.
    pub(crate) async fn check_system(&mut self, worker: &WorkerConfig) {
        if !self.errors().is_empty() {
            return;
        }
        let context = self.context(worker);
        let checked =
            timeout(CHECK_TIMEOUT, self.plugin.connector().check(&self.resolved, &context)).await;
        self.add(checked.unwrap_or_else(|_| {
            let message = format!(
                "The external system did not respond within {} s.",
                CHECK_TIMEOUT.as_secs()
            );
            vec![Problem::error("connector.class", message)]
        }));
    }

    pub(crate) fn errors(&self) -> Vec<&str> {
        self.problems.iter().filter(|it| !it.is_warning).map(|it| it.message.as_str()).collect()
    }

    pub(super) fn into_config(self) -> Result<ConnectorConfig, ConnectError> {
        if !self.errors().is_empty() {
            return Err(ConnectError::config(self.errors().join("\n")));
        }
        let all = common::definition(self.plugin, &self.resolved).parse(&self.resolved)?;
        let common = CommonConfig::declaration().read(&all)?;
        let (source, sink) = match self.plugin {
            Plugin::Source(_) => {
                (SourceConfig::declaration(&self.resolved).read(&all)?, SinkConfig::default())
            }
            Plugin::Sink(_) => (SourceConfig::default(), SinkConfig::declaration().read(&all)?),
        };
        Ok(ConnectorConfig {
            plugin: self.plugin,
            common,
            source,
            sink,
            all,
            secrets: self.secrets,
        })
    }

    /// Validates the connector, its transforms and its converters. The settings must already have
    /// passed the type checks.
    fn instantiate(&mut self, worker: &WorkerConfig) {
        let mut found = self.plugin.connector().validate(&self.resolved, &self.context(worker));
        found.extend(
            TransformChain::validate(&self.resolved)
                .into_iter()
                .map(|it| Problem::error(it.name, it.message)),
        );
        found.extend(
            TransformChain::warnings(&self.resolved)
                .into_iter()
                .map(|it| Problem::warning(it.name, it.message)),
        );

        for part in Part::ALL {
            let name = part.setting();
            found.extend(
                converters::create(worker, &self.resolved, part)
                    .err()
                    .map(|it| Problem::error(name, it.message())),
            );
            let is_orphan = |key: &&String| {
                key.starts_with(&format!("{name}.")) && !self.resolved.contains_key(name)
            };
            let ignored = |key: &String| {
                Problem::warning(key, format!("{key} has no effect unless {name} is set too."))
            };
            found.extend(self.resolved.keys().filter(is_orphan).map(ignored));
        }
        self.add(found);
    }

    fn context(&self, worker: &WorkerConfig) -> Context {
        worker.context(self.resolved.get("name").map_or("", String::as_str), 0)
    }

    fn add(&mut self, problems: Vec<Problem>) {
        for problem in problems {
            let problem = Problem { message: self.secrets.scrub(&problem.message), ..problem };
            if !self.problems.contains(&problem) {
                self.problems.push(problem);
            }
        }
    }
}

fn check_exactly_once(
    worker: &WorkerConfig,
    source: &dyn SourceConnector,
    properties: &Properties,
    found: &mut Vec<Problem>,
) {
    let is = |name: &str, value: &str| {
        properties.get(name).is_some_and(|it| it.trim().eq_ignore_ascii_case(value))
    };
    if is("exactly.once.support", "required") {
        let lacks = [
            (
                !worker.is_exactly_once(),
                "This worker does not have exactly-once source support enabled.",
            ),
            (
                !source.supports_exactly_once(properties),
                "The connector does not support exactly-once semantics with the provided \
                 configuration.",
            ),
        ];
        found.extend(
            lacks.iter().filter(|it| it.0).map(|it| Problem::error("exactly.once.support", it.1)),
        );
    }

    if is("transaction.boundary", "connector") && !source.defines_transactions(properties) {
        let message = "The connector does not support connector-defined transaction boundaries \
                       with the given configuration. Please reconfigure it to use a different \
                       transaction boundary definition.";
        found.push(Problem::error("transaction.boundary", message));
    }
}

/// The warning that `signal.kafka.bootstrap.servers` is ignored, if the connector sets it.
fn signal_cluster_warning(properties: &Properties) -> Option<Problem> {
    const SERVERS: &str = "signal.kafka.bootstrap.servers";
    let message = format!(
        "{SERVERS} and signal.consumer.* are ignored: signals are read from the worker's cluster, \
         with consumer.override.*."
    );
    properties.contains_key(SERVERS).then(|| Problem::warning(SERVERS, message))
}

fn check_topics(properties: &Properties, found: &mut Vec<Problem>) {
    let value = |name: &str| properties.get(name).map_or("", |it| it.trim());
    let topics = value("topics");
    let pattern = value("topics.regex");

    if topics.is_empty() == pattern.is_empty() {
        let message = match topics.is_empty() {
            true => "Must configure one of topics or topics.regex",
            false => "topics and topics.regex are mutually exclusive options, but both are set.",
        };
        found.extend(["topics", "topics.regex"].map(|name| Problem::error(name, message)));
    }

    let list: Vec<_> = topics.split(',').map(str::trim).collect();
    let outputs = [
        ("DLQ", DEAD_LETTER_TOPIC),
        ("result", "reporter.result.topic.name"),
        ("error", "reporter.error.topic.name"),
    ];
    for (kind, setting) in outputs.into_iter().filter(|(_, setting)| !value(setting).is_empty()) {
        let output = value(setting).replace("${connector}", value("name"));
        if list.contains(&output.as_str()) {
            let list = list.join(", ");
            let message = format!(
                "The {kind} topic '{output}' may not be included in the list of topics \
                 ('topics=[{list}]') consumed by the connector"
            );
            found.push(Problem::error("topics", message));
        }
        if java::full_match_regex(pattern).is_ok_and(|regex| regex.is_match(&output)) {
            let message = format!(
                "The {kind} topic '{output}' may not be matched by the regex for the topics \
                 ('topics.regex={pattern}') consumed by the connector"
            );
            found.push(Problem::error("topics.regex", message));
        }
    }
}

fn check_overrides(worker: &WorkerConfig, properties: &Properties, found: &mut Vec<Problem>) {
    let policy = worker
        .text("connector.client.config.override.policy")
        .rsplit('.')
        .next()
        .unwrap_or_default();
    let policy = policy.trim_end_matches("ConnectorClientConfigOverridePolicy");
    let allows = |key: &str| match policy {
        "All" => true,
        "Principal" => ["security.protocol", "sasl.mechanism", "sasl.jaas.config"].contains(&key),
        "Allowlist" => worker
            .settings
            .list("connector.client.config.override.allowlist")
            .iter()
            .any(|it| it == key),
        _ => false,
    };

    for (prefix, role) in ROLES.iter().zip([Role::Producer, Role::Consumer, Role::Admin]) {
        let prefix = format!("{prefix}.override.");
        for (name, key, value) in properties
            .iter()
            .filter_map(|(name, value)| Some((name, name.strip_prefix(&prefix)?, value)))
        {
            let given = headwater_client::config::properties([
                ("bootstrap.servers", "localhost:9092"),
                (key, value),
            ]);
            if !allows(key) {
                let message = format!(
                    "The '{policy}' policy does not allow '{key}' to be overridden in the \
                     connector configuration."
                );
                found.push(Problem::error(name, message));
            } else if let Some(error) =
                (key != "transactional.id").then(|| Loaded::parse(role, &given).err()).flatten()
            {
                found.push(Problem::error(name, error.message()));
            }
        }
    }
}
