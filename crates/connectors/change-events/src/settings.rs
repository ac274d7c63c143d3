//! The settings that Debezium's connectors share, checked and parsed.

use std::collections::BTreeMap;
use std::fmt::Display;

use headwater_connect_data::{Properties, SchemaBuilder};
use headwater_connector_api::Context;

use crate::captured_columns::CapturedColumns;
use crate::definitions::{
    EventsConfig, FailureMode, IncrementalConfig, KafkaSignalConfig, SkippedOperations,
};
use crate::mappers::Mappers;
use crate::patterns::{Filter, Patterns, topic_name};

/// The parsed settings that the Debezium-compatible connectors share. Settings that a connector
/// lacks stay empty or false.
#[derive(Default)]
pub struct CommonSettings {
    pub prefix: String,
    pub snapshot_tables: Patterns,
    pub snapshot_queries: BTreeMap<String, String>,
    pub tables: Filter,
    pub columns: Filter,
    pub mappers: Mappers,
    pub skipped_operations: SkippedOperations,
    pub skips_unchanged: bool,
    pub events: EventsConfig,
    pub incremental: IncrementalConfig,
    pub kafka_signals: KafkaSignalConfig,
    pub captured_columns: CapturedColumns,
    /// The [identities](crate::identities) of tables, by their qualified names.
    pub identities: Properties,
    /// Whether a table's problem becomes its gap, as in the task of a source of SQL. The scan of a
    /// verification must fail instead, or the table's rows would count as deleted.
    pub isolates_tables: bool,
    /// Whether the connector is a source of SQL, whose user cannot give settings.
    pub is_owned: bool,
    /// `None` if a value that cannot be converted stops its table.
    pub conversion_failures: Option<FailureMode>,
    /// Whether a row that its event would change may be skipped, because a repair can make up for
    /// it. That needs a stream and snapshots, and rows that are no events, as they are in an outbox.
    /// A verification's scan fails instead.
    pub skips_rows: bool,
}

impl CommonSettings {
    pub fn topic(&self, parts: &[&str]) -> String {
        topic_name(&parts.join(&self.events.topic_delimiter))
    }

    /// Starts building a Connect struct schema named `io.debezium.connector.NAME`, with version 1.
    pub fn connector_struct(&self, name: &str) -> SchemaBuilder {
        SchemaBuilder::structure()
            .name(self.events.schema_names.schema_name(&format!("io.debezium.connector.{name}")))
            .version(1)
    }

    /// Whether change events of an operation are configured to be skipped. `operation` is the code
    /// in an event's `op` field.
    pub fn skips(&self, operation: char) -> bool {
        self.skipped_operations.codes.contains(operation)
    }

    /// Whether the user accepts the changed values that have no setting of their own.
    pub fn accepts_failures(&self) -> bool {
        self.conversion_failures.is_some_and(|mode| mode != FailureMode::Fail)
    }

    /// Prepares the settings for the scan of a verification, which must not leave out a row.
    pub fn require_all_rows(&mut self) {
        (self.isolates_tables, self.skips_rows) = (false, false);
    }

    /// What the task does about a TRUNCATE.
    pub fn truncation(&self, context: &Context) -> Truncation {
        match (self.skips('t'), self.skipped_operations.is_set) {
            (false, _) => Truncation::Event,
            (true, true) => Truncation::Skipped,
            (true, false) if context.replaces_truncates() => Truncation::Deletes,
            (true, false) => Truncation::Gap,
        }
    }

    pub fn is_signal_table(&self, table: &impl Display) -> bool {
        let names = &self.incremental.signal_tables;
        names
            .iter()
            .any(|name| name.replace(['"', '`'], "").eq_ignore_ascii_case(&table.to_string()))
    }

    /// Whether the snapshot settings allow reading all rows of a table.
    pub fn may_read_whole(&self, table: &str) -> bool {
        (self.snapshot_tables.is_empty() || self.snapshot_tables.matches(table))
            && !self.snapshot_queries.contains_key(table)
    }

    /// Whether a repair can make up for a skipped change of any table that has a key.
    pub fn can_repair_every_table(&self) -> bool {
        self.skips_rows && self.snapshot_tables.is_empty() && self.snapshot_queries.is_empty()
    }

    /// Whether any setting leaves out, masks or truncates a column.
    pub fn restricts_columns(&self) -> bool {
        !self.columns.include.is_empty()
            || !self.columns.exclude.is_empty()
            || self.mappers.restricts_values()
    }

    /// Whether `column.exclude.list` or a mask names the column under this table's own name.
    pub fn hides(&self, table: &impl Display, column: &str) -> bool {
        let name = format!("{table}.{column}");
        self.columns.exclude.matches(&name) || self.mappers.masks(&name)
    }

    /// The columns that `message.key.columns` makes the key of a table, if any.
    pub fn custom_key(&self, table: &impl Display, columns: &[&str]) -> Option<Vec<String>> {
        let matching = self.events.key_columns.0.iter().flat_map(|pattern| {
            columns.iter().filter(|column| pattern.matches(&format!("{table}.{column}")))
        });
        Some(matching.map(ToString::to_string).collect::<Vec<_>>())
            .filter(|names| !names.is_empty())
    }
}

/// What a task does about the TRUNCATE of a captured table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Truncation {
    Event,
    /// The task returns an event, which the worker replaces with deletes. No consumer gets that
    /// event, so its transaction does not count it.
    Deletes,
    Gap,
    Skipped,
}
