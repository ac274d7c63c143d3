//! Traits that let the worker read a connector's database tables, to verify them against the
//! corresponding Kafka topics.

use std::sync::{Arc, LazyLock};

use async_trait::async_trait;
use headwater_connect_data::{Properties, Record, Result, SchemaBuilder, Struct, Value};
pub use headwater_table_repair::Absence;
use tokio::sync::mpsc::Sender;

use crate::Fields;
use crate::context::Context;
pub use crate::gaps::kinds::{ALTERED, KEYS_MOVED, LOST_LOG, RENAMED, UNREAD_ROWS};
use crate::sink_record::SinkRecord;

/// The gauge in which a source counts the values that it has changed or replaced with null,
/// because no event holds them. A verification whose scan has met one is incomplete.
pub const UNREPRESENTABLE_VALUES: &str = "unrepresentable_values";

const UNAVAILABLE: &str = "headwater.UnavailableValue";

/// The field of a [`RENAMED`] gap's [details](crate::gaps::Gap::details) that names the new topic.
pub const NEW_TOPIC: &str = "new_topic";

/// The field of a gap's details which says that the task has left out a snapshot of the table,
/// because the worker [repairs with updates](crate::Context::repairs_with_updates). The worker
/// requests that snapshot if it cannot write the rows.
pub const DEFERRED_SNAPSHOT: &str = "deferred_snapshot";

/// The [source](headwater_connect_data::ConnectError::with_source) of the error of a
/// [scan](SourceTables::scan) that has given way to another session. The verification begins again.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("the scan was interrupted")]
pub struct ScanInterrupted;

/// Lists and scans the database tables of a source connector that writes Debezium change events,
/// for verification. The connector's task must implement
/// [`SourceTask::has_reached`](crate::SourceTask::has_reached).
#[async_trait]
pub trait SourceTables: Sync {
    /// The captured tables.
    async fn list(&self, properties: &Properties, context: &Context) -> Result<Vec<CapturedTable>>;

    /// The captured tables with the definitions that the task had at `task_position`, and what the
    /// settings ask for but no table provides.
    async fn list_at(
        &self,
        properties: &Properties,
        context: &Context,
        _task_position: &Fields,
    ) -> Result<Listing> {
        Ok(Listing { tables: self.list(properties, context).await?, omissions: Vec::new() })
    }

    /// The tables of [`Self::list_at`] that have one of these names.
    async fn list_named(
        &self,
        properties: &Properties,
        context: &Context,
        names: &[String],
        task_position: &Fields,
    ) -> Result<Vec<CapturedTable>> {
        let mut tables = self.list_at(properties, context, task_position).await?.tables;
        tables.retain(|table| names.contains(&table.name));
        Ok(tables)
    }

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

    /// Like [`Self::scan`], for the repair of a gap, which may run unattended. It should lock one
    /// table for one chunk of rows at a time, and give way to other sessions. The chunks need no
    /// common snapshot, but must have each row that does not change meanwhile. After DDL it fails
    /// with a retriable error.
    async fn scan_in_chunks(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        events: Sender<Vec<Record>>,
    ) -> Result<()> {
        self.check_repair(properties, context, task_position).await?;
        self.scan(properties, context, tables, task_position, events).await
    }

    /// Whether the topics should have the rows that existed before their tables were captured. If
    /// not, only a forced repair writes a row that has no record.
    fn captures_existing_rows(&self, _properties: &Properties, _context: &Context) -> bool {
        true
    }

    /// Whether a repair can make up for a skipped change of any table with a key. If so, a record
    /// that a converter cannot represent stops only its table, and otherwise it fails the task.
    fn can_repair_skipped_changes(&self, _properties: &Properties, _context: &Context) -> bool {
        false
    }
}

/// The result of [`SourceTables::list_at`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Listing {
    /// The captured tables.
    pub tables: Vec<CapturedTable>,
    /// A sentence for each selected table or column that cannot be compared.
    pub omissions: Vec<String>,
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

    /// Chooses each table's key columns from the newest record so far. Returns whether that changes
    /// the keys of earlier effects, in which case all records are passed to `effects` again.
    fn adopt_newest_keys(&mut self) -> bool {
        false
    }

    /// What the records so far say about the columns of their tables.
    fn coverage(&self) -> Coverage {
        Coverage::default()
    }
}

/// The result of [`SinkTables::coverage`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Coverage {
    /// A table, a column and the meaning of its absence. Other columns have [`Absence::Null`].
    pub absences: Vec<(Arc<str>, Arc<str>, Absence)>,
    /// A sentence for each field that cannot be compared.
    pub omissions: Vec<String>,
}

/// The value of a [`TableRow`]'s column for which the record has only a marker, such as that of an
/// unchanged TOAST value. It leaves an earlier value in place.
#[must_use]
pub fn unavailable_value() -> Value {
    static VALUE: LazyLock<Value> =
        LazyLock::new(|| Struct::new(SchemaBuilder::structure().name(UNAVAILABLE).build()).into());
    VALUE.clone()
}

/// Whether `value` is [`unavailable_value`].
#[must_use]
pub fn is_unavailable(value: &Value) -> bool {
    value.as_struct().is_some_and(|it| it.schema().name() == Some(UNAVAILABLE))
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
