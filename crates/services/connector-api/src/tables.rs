//! Traits that let the worker read a connector's database tables, to verify them against the
//! corresponding Kafka topics.

use std::sync::Arc;

use async_trait::async_trait;
use headwater_connect_data::{Properties, Record, Result, Value};
use tokio::sync::mpsc::Sender;

use crate::Fields;
use crate::context::Context;
use crate::sink::SinkRecord;

/// Lists and scans the database tables of a source connector that writes Debezium change events,
/// for verification. The connector's task must implement
/// [`SourceTask::has_reached`](crate::SourceTask::has_reached).
#[async_trait]
pub trait SourceTables: Sync {
    /// The captured tables.
    async fn list(&self, properties: &Properties, context: &Context) -> Result<Vec<CapturedTable>>;

    /// Fails if a table scan could miss a change that the task has already written to Kafka,
    /// because repairing the topic from that scan would undo the change.
    async fn check_repair(
        &self,
        _properties: &Properties,
        _context: &Context,
        _task_position: &Fields,
    ) -> Result<()> {
        Ok(())
    }

    /// Sends a read event for each row in a consistent snapshot of these tables, without modifying
    /// the database. Fails if it connects to a different server than the one that the task's
    /// [`end_position`](crate::SourceTask::end_position) came from.
    async fn scan(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        events: Sender<Vec<Record>>,
    ) -> Result<()>;
}

/// A table that a connector captures, with sample change events. The samples show the output of the
/// transforms and converters even if the table is empty.
#[derive(Clone, Debug)]
pub struct CapturedTable {
    /// The table's qualified name.
    pub name: String,
    /// Why the table cannot be compared with its topic.
    pub obstacle: Option<&'static str>,
    /// A sample snapshot (read) event for the table, in which every column is null or zero.
    pub blank: Record,
    /// A sample change event for this table, in which each column that the database's log can omit
    /// holds the marker for an unavailable value. It is otherwise the same as `blank`.
    pub placeholders: Option<Record>,
    /// The records that the connector would emit if the sample row in the `blank` field were
    /// deleted.
    pub deletion: Vec<Record>,
}

/// Access to a sink's destination tables, for verifying their rows against the topics.
#[async_trait]
pub trait SinkTables: Send {
    /// Computes the effect that each record should have on the sink's tables, without modifying the
    /// user's tables.
    async fn effects(&mut self, records: &[SinkRecord]) -> Result<Vec<Effect>>;

    /// Reads every row of the sink's destination tables and sends it to `rows`. Only the tables to
    /// which earlier `effects` calls mapped records are read.
    async fn scan(&mut self, rows: Sender<Vec<TableRow>>) -> Result<()>;
}

/// The change that a Kafka record makes to a table: a write, a delete, a truncation or none.
#[derive(Clone, Debug)]
pub enum Effect {
    /// The Kafka record does not change the database table, for example because it is a heartbeat.
    None,
    /// The record sets these columns, and leaves the others unchanged.
    Write(TableRow),
    /// The record deletes the row with this key.
    Delete(TableRow),
    /// The record deletes all rows of this table.
    Truncate(Arc<str>),
    /// The record cannot be converted or written.
    Invalid,
}

/// A table row in a normalized form, so that a row derived from a Kafka record can be compared with
/// one read from the database.
#[derive(Clone, Debug)]
pub struct TableRow {
    /// The name of the table.
    pub table: Arc<str>,
    /// The table row's key, as normalized JSON text.
    pub key: String,
    /// The values, by column name.
    pub columns: Vec<(Arc<str>, Value)>,
}
