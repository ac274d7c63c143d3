//! Access to a connector's tables, with which the worker compares them with their topics.

use std::sync::Arc;

use async_trait::async_trait;
use headwater_connect_data::{Properties, Record, Result, Value};
use tokio::sync::mpsc::Sender;

use crate::Fields;
use crate::context::Context;
use crate::sink::SinkRecord;

/// The tables of a source that writes Debezium's change events. Its task implements [`SourceTask::has_reached`](crate::SourceTask::has_reached).
#[async_trait]
pub trait SourceTables: Sync {
    /// The captured tables.
    async fn list(&self, properties: &Properties, context: &Context) -> Result<Vec<CapturedTable>>;

    /// Fails if a scan could miss a change that the task has already written, so that a repair would undo it.
    async fn check_repair(
        &self,
        _properties: &Properties,
        _context: &Context,
        _task_position: &Fields,
    ) -> Result<()> {
        Ok(())
    }

    /// Sends a read event for each row of these tables, as of one moment. It changes nothing in the database, and fails unless it
    /// reaches the server of the task's [`end_position`](crate::SourceTask::end_position).
    async fn scan(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        events: Sender<Vec<Record>>,
    ) -> Result<()>;
}

/// A table, with examples of its events. They show what the transforms and converters make of it, even if it has no rows.
#[derive(Clone, Debug)]
pub struct CapturedTable {
    /// Its qualified name.
    pub name: String,
    /// Why the table cannot be compared with its topic.
    pub obstacle: Option<&'static str>,
    /// A read event whose columns are null or zero.
    pub blank: Record,
    /// The same event with the unavailable-value marker in each column that the log can omit.
    pub placeholders: Option<Record>,
    /// The records for a delete of the blank row.
    pub deletion: Vec<Record>,
}

/// The tables of a sink.
#[async_trait]
pub trait SinkTables: Send {
    /// The effect that each record should have. It changes no table of the user.
    async fn effects(&mut self, records: &[SinkRecord]) -> Result<Vec<Effect>>;

    /// Sends each row of the tables that the effects so far have named.
    async fn scan(&mut self, rows: Sender<Vec<TableRow>>) -> Result<()>;
}

/// What a record means for a table.
#[derive(Clone, Debug)]
pub enum Effect {
    /// The record changes no row, as with a heartbeat.
    None,
    /// The record sets these columns, and leaves the others unchanged.
    Write(TableRow),
    /// It removes the row with this key.
    Delete(TableRow),
    /// It removes all rows of this table.
    Truncate(Arc<str>),
    /// It cannot be converted or written.
    Invalid,
}

/// A row in a form that is the same for a record and for the table.
#[derive(Clone, Debug)]
pub struct TableRow {
    /// The name of the table.
    pub table: Arc<str>,
    /// The key as JSON.
    pub key: String,
    /// The values, by column name.
    pub columns: Vec<(Arc<str>, Value)>,
}
