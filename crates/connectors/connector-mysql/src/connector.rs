//! The connector API that the Connect worker calls: validating the configuration, starting the
//! task, and altering source offsets.

use headwater_change_events::partition;
use headwater_change_events::provisioning::replaced_by_url;
use headwater_connect_data::{ConfigDef, ConnectError, Properties, Result};
use headwater_connector_api::provisioning::Provisioner;
use headwater_connector_api::tables::SourceTables;
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};

use crate::class::BinlogConnector;
use crate::inspection;
use crate::offset::Offset;
use crate::settings::{Settings, config_def};
use crate::task::Task;

#[async_trait]
impl Connector for BinlogConnector {
    fn class(&self) -> &'static str {
        match self {
            Self::MySql => "io.debezium.connector.mysql.MySqlConnector",
            Self::MariaDb => "io.debezium.connector.mariadb.MariaDbConnector",
        }
    }

    fn task_class(&self) -> &'static str {
        match self {
            Self::MySql => "io.debezium.connector.mysql.MySqlConnectorTask",
            Self::MariaDb => "io.debezium.connector.mariadb.MariaDbConnectorTask",
        }
    }

    fn config_def(&self) -> ConfigDef {
        config_def(*self)
    }

    fn implied_settings(&self, properties: &Properties) -> Properties {
        replaced_by_url(properties, &["database.hostname", "database.user"])
    }

    fn provisioner(&self) -> Option<&dyn Provisioner> {
        Some(self)
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        // Report nothing for settings that fail `ConfigDef` validation, because the worker reports
        // those.
        if !config_def(*self).validate(properties).is_empty() {
            return Vec::new();
        }
        Vec::from_iter(Settings::parse(*self, properties, context).err())
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let findings =
            async { inspection::validate(&Settings::parse(*self, properties, context)?).await };
        findings
            .await
            .unwrap_or_else(|error| vec![Problem::error("database.hostname", error.message())])
    }
}

#[async_trait]
impl SourceConnector for BinlogConnector {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        Ok(Box::new(
            Task::start(Settings::parse(*self, properties, &context)?, offsets, context).await?,
        ))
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
            if *partition == expected {
                Offset::parse(offset)?;
            } else if partition.text("server") != expected.text("server")
                || partition.text("database").is_none()
            {
                return Err(ConnectError::fatal(format!(
                    "The partition of the connector's position is {expected}."
                )));
            }
        }
        Ok(true)
    }
}
