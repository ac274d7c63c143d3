//! A connector's settings, from what a user wrote to what a task runs with.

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

/// The kinds of clients, as in `producer.override.acks`.
pub(crate) const ROLES: [&str; 3] = ["producer", "consumer", "admin"];

/// The resolved settings of a connector that has passed the validation without IO.
pub(crate) struct ConnectorConfig {
    pub plugin: Plugin,
    pub common: CommonConfig,
    /// Empty for a sink.
    pub source: SourceConfig,
    /// Empty for a source.
    pub sink: SinkConfig,
    all: Config,
    pub secrets: Secrets,
}

impl ConnectorConfig {
    /// Reads variables and validates. The error has every problem and no secret.
    pub(crate) fn read(worker: &WorkerConfig, raw: &Properties) -> Result<Self> {
        validation::Validation::without_io(worker, raw).map_err(ConnectError::config)?.into_config()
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
        Context::new(self.name(), 0, worker.files.clone())
    }

    /// The connector's settings overlaid with a stored task configuration.
    pub(crate) fn task_properties(&self, worker: &WorkerConfig, task: &Properties) -> Result<Properties> {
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
    // `embed` would put settings without a group into the last group.
    let parts = [common::definition(plugin, properties), transforms, plugin.connector().config_def()];
    parts.into_iter().fold(ConfigDef::new(), |all, part| all.embed("", part))
}
