//! A sink that writes topics to Apache Iceberg tables, exactly once. It has the class name and the
//! settings of Apache's sink, and is a destination of CREATE SINK.
//!
//! | File | Job |
//! | --- | --- |
//! | `settings.rs`, `url.rs`, `layout.rs` | the settings, the URL of CREATE SINK, and the places of its columns in a record |
//! | `task.rs` | routes records to tables, and decides when to commit |
//! | `records/` | a record's columns, values and key |
//! | `writer.rs` | one table's batch: its buffer, its schema and its commit |
//! | `append.rs`, `budget.rs` | buffers appended rows as columns; the memory that all tasks share |
//! | `receipt.rs`, `gaps.rs` | notices that a REST catalog has lost commits; the sink's gaps |
//! | `upsert.rs`, `key_index.rs` | finds the rows that a batch replaces, and deletes them |
//! | `table/` | a table's manifests, data files and snapshots |
//! | `catalog/` | the worker's own catalog, and the client of a REST catalog |
//! | `maintenance.rs` | compaction, expiry and the removal of orphans |
//! | `parquet/`, `storage/`, `location.rs` | Parquet files with field ids, in a directory or in a cloud's bucket |
//! | `provisioner.rs`, `input.rs`, `verification/` | CREATE SINK, its recorded input, and `connectors verify` |
//!
//! Invariants:
//! - The rules of `headwater-iceberg` decide each commit. Records below a table's offsets are skipped.
//! - No file is deleted after a failure, because the failed commit may still succeed.
//! - Only a file with one of the sink's marks is deleted, and only when no snapshot reaches it.
//! - A gap is stored before the commit that passes its records.
//! - A value is stored exactly, or its record is refused. Only a setting lets it be left out,
//!   and `records/rounding.rs` says when it is rounded.
//! - A value with a schema is never converted to another kind of type.

mod append;
mod budget;
mod catalog;
mod gaps;
mod input;
mod key_index;
mod layout;
mod location;
mod maintenance;
mod parquet;
mod provisioner;
mod receipt;
mod records;
mod settings;
mod storage;
mod table;
mod task;
mod upsert;
mod url;
mod verification;
mod writer;

use std::hash::{BuildHasher, RandomState};

use headwater_connect_data::{ConfigDef, ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::provisioning::Provisioner;
use headwater_connector_api::tables::SinkTables;
use headwater_connector_api::{Connector, Context, Problem, SinkConnector, SinkTask, async_trait};
use tokio::runtime::{Handle, RuntimeFlavor};

use catalog::Catalog;
use settings::{Config, Settings, TABLES};

pub struct IcebergSink;

#[async_trait]
impl Connector for IcebergSink {
    fn class(&self) -> &'static str {
        "org.apache.iceberg.connect.IcebergSinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "org.apache.iceberg.connect.IcebergSinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        Config::declaration().config_def()
    }

    fn implied_settings(&self, properties: &Properties) -> Properties {
        settings::implied(properties)
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Settings::parse(properties, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let check = async {
            let catalog = Catalog::connect(properties, context).await?;
            let Settings { tables, config, declared, .. } = &catalog.settings;
            for name in tables {
                if catalog.load(name).await?.is_none()
                    && !config.creates_tables
                    && declared.is_none()
                {
                    return Err(table::missing(name));
                }
            }
            Ok(())
        };

        // The REST API validates settings before the worker, which has the catalog, has started.
        match check.await {
            Err(error) if context.catalog().is_some() => {
                vec![Problem::error(TABLES, error.message())]
            }
            _ => Vec::new(),
        }
    }

    fn provisioner(&self) -> Option<&dyn Provisioner> {
        Some(&provisioner::TableProvisioner)
    }
}

#[async_trait]
impl SinkConnector for IcebergSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        Ok(Box::new(task::Task::start(Catalog::connect(properties, &context).await?).await?))
    }

    async fn tables(
        &self,
        properties: &Properties,
        context: &Context,
    ) -> Result<Option<Box<dyn SinkTables>>> {
        let catalog = Catalog::connect(properties, context).await?;
        Ok(Some(Box::new(verification::Tables::new(catalog)?)))
    }
}

/// Runs encoding or file IO, while the runtime's other tasks move to another thread.
fn blocking<T>(work: impl FnOnce() -> T) -> T {
    match Handle::current().runtime_flavor() {
        RuntimeFlavor::MultiThread => tokio::task::block_in_place(work),
        _ => work(),
    }
}

fn random() -> u64 {
    RandomState::new().hash_one(0)
}

fn fatal(error: headwater_iceberg::Error) -> ConnectError {
    ConnectError::from_source(ErrorKind::Fatal, error)
}
