//! The `Connector` and `SourceConnector` implementations for PostgreSQL change data capture.

use headwater_change_events::partition;
use headwater_change_events::provisioning::replaced_by_url;
use headwater_connect_data::{ConfigDef, ConnectError, Properties, Result};
use headwater_connector_api::provisioning::Provisioner;
use headwater_connector_api::tables::SourceTables;
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};

use crate::catalog::Catalog;
use crate::offset::Offset;
use crate::settings::{Settings, config_def};
use crate::task::Task;
use crate::{inspection, migrations};

/// Captures the changes of one PostgreSQL database, with one task.
pub struct PostgresConnector;

#[async_trait]
impl Connector for PostgresConnector {
    fn class(&self) -> &'static str {
        "io.debezium.connector.postgresql.PostgresConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.debezium.connector.postgresql.PostgresConnectorTask"
    }

    fn config_def(&self) -> ConfigDef {
        config_def()
    }

    fn implied_settings(&self, properties: &Properties) -> Properties {
        replaced_by_url(properties, &["database.hostname", "database.user", "database.dbname"])
    }

    fn provisioner(&self) -> Option<&dyn Provisioner> {
        Some(self)
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        // Report nothing for settings that fail `ConfigDef` validation, because the worker reports
        // those.
        if !config_def().validate(properties).is_empty() {
            return Vec::new();
        }
        Vec::from_iter(Settings::parse(properties, context).err())
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let findings = async { inspection::validate(&Settings::parse(properties, context)?).await };
        findings
            .await
            .unwrap_or_else(|error| vec![Problem::error("database.hostname", error.message())])
    }
}

#[async_trait]
impl SourceConnector for PostgresConnector {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        Ok(Box::new(Task::start(Settings::parse(properties, &context)?, offsets, context).await?))
    }

    /// As in Debezium, exactly-once delivery covers only streaming. An interrupted snapshot can
    /// repeat rows.
    fn supports_exactly_once(&self, _properties: &Properties) -> bool {
        true
    }

    fn tables(&self) -> Option<&dyn SourceTables> {
        Some(self)
    }

    fn defines_transactions(&self, _properties: &Properties) -> bool {
        true
    }

    fn retains_log(&self, properties: &Properties) -> bool {
        let mode = properties.get("snapshot.mode");
        mode.is_none_or(|mode| !mode.trim().eq_ignore_ascii_case("initial_only"))
    }

    async fn retained_bytes(&self, properties: &Properties, context: &Context) -> Result<i64> {
        let settings = Settings::parse(properties, context)?;
        let mut catalog = Catalog::new(settings.connect(false).await?);
        let slot = catalog.slot(&settings.config.slot).await?;
        catalog.connection.close().await;
        Ok(slot.map_or(0, |slot| slot.retained_bytes))
    }

    fn hidden_offset_fields(&self) -> &'static [&'static str] {
        &[migrations::STATE]
    }

    async fn alter_offsets(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        _context: &Context,
    ) -> Result<bool> {
        let expected = partition(properties.get("topic.prefix").map_or("", |prefix| prefix.trim()));
        for (partition, offset) in
            offsets.iter().filter_map(|(partition, offset)| Some((partition, offset?)))
        {
            if *partition != expected {
                return Err(ConnectError::fatal(format!(
                    "The connector's only partition is {expected}."
                )));
            }
            Offset::parse(offset)?;
        }
        Ok(true)
    }
}
