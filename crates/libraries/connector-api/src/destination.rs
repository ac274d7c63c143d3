//! Traits that let the worker notice a failover of a sink's database, and remove the rows that the
//! source database no longer has.

use async_trait::async_trait;
use headwater_connect_data::{Properties, Record, Result};
use tokio::sync::mpsc::Sender;

use crate::context::Context;

/// A sink's database. Each call opens a connection of its own.
#[async_trait]
pub trait Destination: Sync {
    /// A text that changes with a failover, and not with a restart. `None` if the database has none.
    async fn identity(&self, properties: &Properties, context: &Context) -> Result<Option<String>>;

    /// Connects for `headwater connectors prune`.
    async fn pruner(&self, properties: &Properties, context: &Context) -> Result<Box<dyn Pruner>>;
}

/// Finds and removes the extra rows of one table at a time. Its records have passed the sink's
/// transforms.
#[async_trait]
pub trait Pruner: Send {
    /// The table to which the sink would write this record; `None` if it does not exist.
    async fn table_of(&mut self, record: &Record) -> Result<Option<DestinationTable>>;

    /// Begins with the table of this record. Fails if its rows must not be removed.
    async fn begin(&mut self, sample: &Record) -> Result<()>;

    /// Adds the keys of rows that the source has. Fails if a record belongs to another table.
    async fn keep(&mut self, records: Vec<Record>) -> Result<()>;

    /// Sends each row whose key was not kept, and returns the number of all rows.
    async fn find_extra_rows(&mut self, rows: Sender<ExtraRow>) -> Result<u64>;

    /// Deletes the rows with these [locators](ExtraRow::locator), either all or none.
    async fn delete(&mut self, locators: &[String]) -> Result<()>;
}

/// A table that a sink writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DestinationTable {
    /// The name that the sink's settings give it.
    pub name: String,
    /// A text that is equal for all connections and names that lead to this table.
    pub identity: String,
}

/// A row of a sink's table that the source lacks.
#[derive(Clone, Debug)]
pub struct ExtraRow {
    /// The columns of the key, as a JSON object.
    pub key: String,
    /// All columns, as a JSON object.
    pub values: String,
    /// What the connector needs to delete the row. It never leaves the worker.
    pub locator: String,
}
