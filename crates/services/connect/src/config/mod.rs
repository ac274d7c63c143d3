//! Resolves and validates a connector's configuration for use by its tasks.

mod captured_tables;
pub(crate) mod common;
pub(crate) mod secrets;
pub(crate) mod selection;
mod unknown;
pub(crate) mod validation;
pub(crate) mod variables;

use headwater_connect_data::{Config, ConfigDef, ConnectError, Properties, Result};
use headwater_connector_api::{Context, Plugin};

use crate::settings::WorkerConfig;
use common::{CommonConfig, SinkConfig, SourceConfig};
use secrets::Secrets;

/// The Kafka client types that prefix a connector's overrides, such as `producer` in
/// `producer.override.acks`.
pub(crate) const ROLES: [&str; 3] = ["producer", "consumer", "admin"];

/// A connector's plugin and resolved settings, after they have passed the validation steps that
/// need no I/O.
pub(crate) struct ConnectorConfig {
    pub plugin: Plugin,
    pub common: CommonConfig,
    /// The settings specific to source connectors; empty for a sink connector.
    pub source: SourceConfig,
    /// The sink-specific settings; empty for a source connector.
    pub sink: SinkConfig,
    all: Config,
    pub secrets: Secrets,
}

impl ConnectorConfig {
    /// Resolves config variables and validates the connector's settings. The error lists every
    /// problem, with secrets redacted.
    pub(crate) fn read(worker: &WorkerConfig, raw: &Properties) -> Result<Self> {
        validation::Validation::without_io(worker, raw)?.into_config()
    }

    /// Like [`Self::read`], but `None` for invalid settings and for a source. A source's settings
    /// are not validated, which keeps periodic searches for sinks cheap.
    pub(crate) fn read_sink(worker: &WorkerConfig, raw: &Properties) -> Option<Self> {
        let class = raw.get("connector.class")?;
        if matches!(worker.plugin(class), Ok(Plugin::Source(_))) {
            return None;
        }

        // The class can be a variable, which only the validation resolves.
        Self::read(worker, raw).ok().filter(|it| matches!(it.plugin, Plugin::Sink(_)))
    }

    pub(crate) fn name(&self) -> &str {
        &self.common.name
    }

    pub(crate) fn properties(&self) -> &Properties {
        self.all.originals()
    }

    /// The client settings that the connector overrides for one of the [`ROLES`].
    pub(crate) fn overrides(&self, role: &str) -> Properties {
        self.all.with_prefix(&format!("{role}.override."))
    }

    pub(crate) fn context(&self, worker: &WorkerConfig) -> Context {
        worker.context(self.name(), 0)
    }

    /// The connector's settings overlaid with a stored task configuration.
    pub(crate) fn task_properties(
        &self,
        worker: &WorkerConfig,
        task: &Properties,
    ) -> Result<Properties> {
        let (resolved, problems) = variables::resolve(worker, task);
        if let Some(problem) = problems.first() {
            return Err(ConnectError::config(problem.message.clone()));
        }
        let mut properties = self.properties().clone();
        properties.extend(resolved);
        Ok(properties)
    }
}

/// The common settings, the connector's own, and those of its transforms.
pub(crate) fn full_definition(plugin: Plugin, properties: &Properties) -> ConfigDef {
    let transforms = headwater_connect_data::transforms::TransformChain::config_def(properties);
    // Merge these setting definitions into an empty `ConfigDef`. If they were appended to the
    // common one, settings without a group would end up in its last group.
    let parts =
        [common::definition(plugin, properties), transforms, plugin.connector().config_def()];
    parts.into_iter().fold(ConfigDef::new(), |all, part| all.embed("", part))
}
