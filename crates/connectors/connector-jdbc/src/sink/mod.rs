//! The JDBC sink connector. `event` and `mapping` convert records to row changes, `plan` orders and
//! groups the changes according to the table metadata from `catalog`, and `writer` executes them.

mod alteration;
mod catalog;
mod choices;
mod coercion;
mod column_marks;
mod deferral;
mod event;
mod gaps;
mod geometry;
mod identity;
mod joined;
mod losses;
mod mapping;
mod owned;
mod owned_table;
mod plan;
mod restructuring;
mod settings;
mod statement;
mod tables;
mod target;
mod task;
mod tombstones;
mod transaction;
mod types;
mod values;
mod verification;
mod widening;
mod writer;

use std::time::{Duration, Instant};

use headwater_connect_data::{ConfigDef, ConnectError, Properties, Record, Result, SchemaAndValue};
use headwater_connector_api::destination::{Destination, Pruner};
use headwater_connector_api::provisioning::Provisioner;
use headwater_connector_api::tables::SinkTables;
use headwater_connector_api::{Connector, Context, Problem, SinkConnector, SinkTask, async_trait};
use headwater_database::{Connection, Database};

use crate::connection::URL;
use settings::{Flavor, Settings};
use task::Task;

/// The time limit for checking tables for cascading foreign keys during validation, so that a
/// connector with many topics does not time out.
const CASCADE_CHECK_TIME: Duration = Duration::from_secs(3);

/// A sink connector that writes records to database tables, compatible with Confluent's
/// `JdbcSinkConnector`.
pub struct JdbcSink;

/// Debezium's `JdbcSinkConnector`: the same sink with other names for its settings.
pub struct DebeziumJdbcSink;

macro_rules! sink_connector {
    ($connector:ty, $flavor:expr, $class:literal, $task_class:literal) => {
        #[async_trait]
        impl Connector for $connector {
            fn class(&self) -> &'static str {
                $class
            }

            fn task_class(&self) -> &'static str {
                $task_class
            }

            fn passes_on(&self, setting: &str) -> bool {
                setting.starts_with("connection.")
            }

            fn provisioner(&self) -> Option<&dyn Provisioner> {
                ($flavor == Flavor::Confluent).then_some(&owned::TableProvisioner)
            }

            fn config_def(&self) -> ConfigDef {
                $flavor.config_def()
            }

            fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
                Settings::parse($flavor, properties, context).err().into_iter().collect()
            }

            async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
                check($flavor, properties, context).await.err().into_iter().collect()
            }

            async fn task_configs(
                &self,
                _: &Properties,
                max_tasks: usize,
                _: &Context,
            ) -> Result<Vec<Properties>> {
                Ok(vec![Properties::new(); max_tasks])
            }
        }

        #[async_trait]
        impl SinkConnector for $connector {
            fn destination(&self) -> Option<&dyn Destination> {
                Some(&$flavor)
            }

            async fn tables(
                &self,
                properties: &Properties,
                context: &Context,
            ) -> Result<Option<Box<dyn SinkTables>>> {
                Ok(Some(Box::new(verification::Targets::open($flavor, properties, context).await?)))
            }

            async fn start(
                &self,
                properties: &Properties,
                context: Context,
            ) -> Result<Box<dyn SinkTask>> {
                let settings = Settings::parse($flavor, properties, &context);
                let settings = settings.map_err(|problem| ConnectError::config(problem.message))?;
                Ok(Box::new(Task::start(settings, context).await?))
            }
        }
    };
}

sink_connector!(
    JdbcSink,
    Flavor::Confluent,
    "io.confluent.connect.jdbc.JdbcSinkConnector",
    "io.confluent.connect.jdbc.sink.JdbcSinkTask"
);
sink_connector!(
    DebeziumJdbcSink,
    Flavor::Debezium,
    "io.debezium.connector.jdbc.JdbcSinkConnector",
    "io.debezium.connector.jdbc.JdbcSinkConnectorTask"
);

#[async_trait]
impl Destination for Flavor {
    async fn identity(&self, properties: &Properties, context: &Context) -> Result<Option<String>> {
        let settings = Settings::parse(*self, properties, context)
            .map_err(|problem| ConnectError::config(problem.message))?;
        Ok(identity::of_server(&settings.database).await?)
    }

    async fn pruner(&self, properties: &Properties, context: &Context) -> Result<Box<dyn Pruner>> {
        let settings = Settings::parse(*self, properties, context)
            .map_err(|problem| ConnectError::config(problem.message))?;
        Ok(Box::new(verification::TablePruner::open(settings).await?))
    }
}

/// Validates the settings and the database connection, and checks for cascading deletes. Returns
/// the first error or warning.
async fn check(flavor: Flavor, properties: &Properties, context: &Context) -> Result<(), Problem> {
    let settings = Settings::parse(flavor, properties, context)?;
    // A missing SQLite file is not an error, because the task will create it.
    if settings.creates_tables
        && matches!(&settings.database, Database::Sqlite(path) if !path.exists())
    {
        return Ok(());
    }
    let problem =
        |error: headwater_database::Error| Problem::error(URL, format!("Check {URL}: {error}"));
    let mut connection = Connection::open(&settings.database).await.map_err(problem)?;
    let Some(topics) = properties.get("topics").filter(|_| settings.deletes) else { return Ok(()) };
    let started = Instant::now();
    for topic in topics.split(',') {
        // Ignore table lookup errors during validation, because a transform may route the records
        // to another table.
        let record = Record::new(topic.trim(), SchemaAndValue::NULL, SchemaAndValue::NULL);
        if started.elapsed() < CASCADE_CHECK_TIME
            && let Ok(table) = event::table_name(&record, &settings)
            && let Ok(Some(warning)) = catalog::cascade_warning(&mut connection, &table).await
        {
            return Err(Problem::warning("delete.enabled", warning));
        }
    }
    Ok(())
}
