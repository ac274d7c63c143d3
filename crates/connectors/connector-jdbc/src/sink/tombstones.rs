//! Finds the table that a tombstone deletes from, when table names come from the `source` block of
//! change events, which a tombstone lacks.
//!
//! A tombstone normally follows its delete event and has nothing left to do. Compaction removes
//! that event, and the tombstone is then the only record of the delete.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use headwater_connect_data::{Record, Result, Value};
use headwater_connector_api::{Partition, SinkRecord};
use headwater_database::{Connection, TableName};

use super::event::{Event, format_table_name, table_name};
use super::settings::Settings;

/// The key field in which Debezium's `ByLogicalTableRouter` names a record's original topic.
const PHYSICAL_TABLE: &str = "__dbz__physicalTableIdentifier";

/// The largest distance between the offsets of a delete event and its tombstone. A transaction
/// marker can lie between them.
const MAX_DISTANCE: i64 = 2;

#[derive(Default)]
pub(super) struct Tombstones {
    /// The offset and key of the latest delete event of each partition.
    deletes: HashMap<Partition, (i64, Value)>,
    /// The target tables of each topic and [`origin`]. An empty set records a failed search.
    tables: HashMap<(Arc<str>, String), BTreeSet<TableName>>,
}

impl Tombstones {
    /// Whether this delete is a tombstone that only repeats the delete event before it.
    pub(super) fn is_repetition(&mut self, delete: &SinkRecord) -> bool {
        let SinkRecord { record, partition, offset } = delete;
        if !record.value.value.is_null() {
            self.deletes.insert(partition.clone(), (*offset, record.key.value.clone()));
            return false;
        }

        self.deletes.remove(partition).is_some_and(|(previous, key)| {
            (1..=MAX_DISTANCE).contains(&(offset - previous)) && key == record.key.value
        })
    }

    /// Remembers that change events like `record` are written to `table`.
    pub(super) fn learn(&mut self, record: &Record, table: &TableName) {
        let route = (Arc::clone(&record.topic), origin(record).to_owned());
        self.tables.entry(route).or_default().insert(table.clone());
    }

    /// The table of a tombstone in `batch`: that of the change events with the same origin, or else
    /// the existing table that the origin names. `None` if there is none, or more than one.
    pub(super) async fn table(
        &mut self,
        tombstone: &Record,
        batch: &[SinkRecord],
        connection: &mut Connection,
        settings: &Settings,
    ) -> Result<Option<TableName>> {
        let route = (Arc::clone(&tombstone.topic), origin(tombstone).to_owned());
        if !self.tables.contains_key(&route) {
            let mut tables: BTreeSet<TableName> = batch
                .iter()
                .map(|it| &it.record)
                .filter(|it| it.topic == route.0 && origin(it) == route.1)
                .filter(|it| matches!(Event::of(it), Ok(Some(_))))
                .filter_map(|it| table_name(it, settings).ok())
                .collect();

            if tables.is_empty()
                && let Some(table) = named_table(tombstone, settings)
                && connection.table(&table).await?.is_some()
            {
                tables.insert(table);
            }
            self.tables.insert(route.clone(), tables);
        }

        let tables = &self.tables[&route];
        Ok(tables.first().filter(|_| tables.len() == 1).cloned())
    }
}

/// The topic to which the source connector sent the record, before any transform:
/// `PREFIX.SCHEMA.TABLE` for PostgreSQL and `PREFIX.DATABASE.TABLE` for MySQL. The key's schema is
/// named after it.
fn origin(record: &Record) -> &str {
    let physical = record.key.value.get(PHYSICAL_TABLE).and_then(Value::as_str);
    let schema_name = record.key.schema.as_ref().and_then(|schema| schema.name());
    let named = schema_name.and_then(|name| name.strip_suffix(".Key"));

    // Prefer the topic's spelling, because a name that is adjusted for Avro has `_` for `-`.
    let letters = |name: &str| name.replace(['_', '-'], "");
    let named = named.filter(|name| letters(name) != letters(&record.topic));
    physical.or(named).unwrap_or(&record.topic)
}

/// The table name that the format gives for the parts of a tombstone's origin.
pub(super) fn named_table(tombstone: &Record, settings: &Settings) -> Option<TableName> {
    let (rest, table) = origin(tombstone).rsplit_once('.')?;
    let (prefix, container) = rest.rsplit_once('.')?;
    let source_field = |name: &str| match name {
        "table" => Some(table),
        "schema" | "db" => Some(container),
        "name" => Some(prefix),
        _ => None,
    };
    format_table_name(&tombstone.topic, source_field, settings).ok()
}
