//! Extracts the key and the table row from a source connector's change events, for verification.
//!
//! A scanned row passes through the connector's transforms and converters and is read back, so it
//! has the same form as a consumed record. Where they change a value, the database's value counts.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use headwater_client::ConsumedRecord;
use headwater_connect_data::{ConnectError, ErrorKind, Field, Record, Result, Schema, Value};
use headwater_connector_api::routing::makes_events_of_rows;
use headwater_connector_api::tables::{
    CapturedTable, Effect, TableRow, is_unavailable, unavailable_value,
};
use headwater_table_repair::{RowImages, Writer};

use super::Job;
use super::digest::{bytes_digest, is_preserved};
use super::keys::{has_other_columns, keeps_its_meaning, key_text, present_key};
use super::row_images::row_images;
use crate::capture::RUN_HEADER;
use crate::pipeline::{Pipeline, ReadBack};

/// The field paths at which a change event has the table row: in a CloudEvent, in a Debezium
/// envelope, and after `ExtractNewRecordState`.
const ROW_PATHS: [&[&str]; 3] = [&["data", "after"], &["after"], &[]];

const PREFIX_HEADER: &str = "__debezium.context.connectorLogicalName";

#[derive(Default)]
pub(super) struct Topic {
    pub tables: Vec<CapturedTable>,
    path: &'static [&'static str],
    /// The schema of the key, if it is a struct and all tables have the same columns in it.
    key_schema: Option<Schema>,
    /// The names of the tables' key schemas, which contain the prefix and the table's name.
    key_names: Vec<Option<String>>,
    /// The tables' columns, each with its unavailable-value markers. A change event contains one when
    /// the database's log omits an unchanged value. Tables that share the topic can have columns of
    /// one name and different types, and so different markers.
    columns: BTreeMap<Arc<str>, Vec<Value>>,
    /// The columns outside the key, each with its value in an event that has only the key.
    blanks: BTreeMap<Arc<str>, Value>,
    /// The columns that have had a default, which a consumer assumes for records without them.
    pub defaulted_columns: BTreeSet<Arc<str>>,
    /// The columns in which the converter or a transform has changed a value of the table.
    changed_columns: BTreeSet<Arc<str>>,
    /// The [`origin`] (topic prefix, database, schema and table name) of each table that is
    /// captured into this topic.
    origins: Vec<[String; 4]>,
    /// The offset and partition of the first consumed change event that is from an unexpected table
    /// or database.
    pub foreign_event: Option<String>,
}

impl Topic {
    pub(super) fn note_changed_columns(&self, name: &str, job: &Job) {
        if !self.changed_columns.is_empty() {
            job.note(&format!(
                "The converter or a transform changes values of {} in {name}, so a repair cannot \
                 write them. To keep NULL, remove replace.null.with.default=true and \
                 ignore.default.for.nullables=false, and set optional.for.nullables=true for Protobuf.",
                Vec::from_iter(self.changed_columns.iter().cloned()).join(", ")
            ));
        }
    }

    /// Whether this is the topic's only table, and the records of a former one would differ in
    /// their `source` block or in the name of their key's schema.
    fn names_only(&self, table: &CapturedTable) -> bool {
        let is_own_name =
            |name: &Option<String>| name.is_some() && name.as_deref() == key_name(&table.blank);
        matches!(&self.tables[..], [only] if only.name == table.name)
            && (!self.origins.is_empty() || self.key_names.iter().all(is_own_name))
    }

    fn note_defaults(&mut self, row: Option<&Value>) {
        for field in fields(row).iter().filter(|field| field.schema.default_value().is_some()) {
            self.defaulted_columns.insert(Arc::clone(&field.name));
        }
    }

    /// Identifies a record's writer by its `source` block, or without one by its headers and the
    /// name of its key's schema.
    fn writer(&mut self, record: &Record, consumed: &ConsumedRecord<'_>, prefix: &str) -> Writer {
        let header = |wanted: &str| {
            consumed.headers().find(|(name, _)| *name == wanted.as_bytes()).and_then(|it| it.1)
        };
        let is_named = match origin(record, self.path) {
            Some(found) if self.origins.iter().any(|own| *own == found) => true,
            Some(_) => {
                let place = || format!("offset {} of {}", consumed.offset(), consumed.place());
                self.foreign_event.get_or_insert_with(place);
                false
            }
            None => {
                header(PREFIX_HEADER) == Some(prefix.as_bytes())
                    && self.key_names.iter().any(|name| name.as_deref() == key_name(record))
            }
        };

        match header(RUN_HEADER) {
            _ if !is_named => Writer::Unknown,
            None => Writer::Named,
            run => Writer::Run(bytes_digest(run)),
        }
    }
}

/// What a consumed record does.
pub(super) struct Consumed {
    pub effect: Effect,
    pub writer: Writer,
    pub key_form: KeyForm,
    /// Whether a tombstone with the record's key [deletes the same row](keeps_its_meaning) everywhere.
    pub has_unambiguous_key: bool,
    /// Whether the key has a former schema, and is not that of one present row for every consumer.
    pub has_obsolete_key: bool,
    /// The row of a write, as the converter has read it; otherwise null.
    pub received: Value,
    /// Whether the record is a create or a read event.
    pub adds_row: bool,
    pub images: RowImages,
}

pub(super) enum KeyForm {
    Present,
    /// The key has other columns than the table's. `successor` is the key that the record's row has
    /// by the table's definition.
    Other {
        successor: Option<String>,
    },
}

/// A row of a table, with the database's values.
pub(super) struct Scanned {
    pub row: TableRow,
    /// Whether the row's event arrives with these values.
    pub is_writable: bool,
    /// The row of the event, as the converter reads it back.
    pub received: Value,
}

pub(super) type Topics = BTreeMap<Arc<str>, Topic>;

pub(super) struct Events {
    pub pipeline: Pipeline,
    /// The topics that can be compared with their tables.
    pub topics: Topics,
    prefix: String,
    /// Whether a transform sends each change on as an event, to a topic that can vary.
    makes_events: bool,
}

impl Events {
    pub(super) async fn new(job: &Job, tables: Vec<CapturedTable>) -> Result<Self> {
        let prefix = job.connector.properties().get("topic.prefix");
        let mut events = Self {
            pipeline: Pipeline::new(&job.worker.config, &job.connector)?,
            topics: BTreeMap::new(),
            prefix: prefix.map_or("", |prefix| prefix.trim()).to_owned(),
            makes_events: makes_events_of_rows(job.connector.properties()),
        };

        let mut incomplete = BTreeSet::new();
        for table in tables {
            let name = table.name.clone();
            let mut topic = Arc::clone(&table.blank.topic);
            let added = match events.pipeline.read_back(table.blank.clone()).await {
                Ok(Some(ReadBack { received: blank, .. })) => {
                    topic = Arc::clone(&blank.topic);
                    events.add(table, &blank, job).await
                }
                Ok(None) => Err(ConnectError::data("a transform drops its events")),
                Err(error) => Err(error),
            };

            match added {
                Err(error) if error.kind() == ErrorKind::Data => {
                    job.omit(&format!(
                        "{name} was not compared: {}.",
                        error.message().trim_end_matches('.')
                    ));
                    incomplete.insert(topic);
                }
                other => other?,
            }
        }

        for topic in incomplete {
            if events.topics.remove(&topic).is_some() {
                job.omit(&format!("{topic} was not compared, because one of its tables was not."));
            }
        }
        Ok(events)
    }

    async fn add(&mut self, table: CapturedTable, blank: &Record, job: &Job) -> Result<()> {
        if let Some(obstacle) =
            table.obstacle.or(blank.key.value.is_null().then_some("its records have no key"))
        {
            return Err(ConnectError::data(obstacle));
        }

        let columns = fields(table.blank.value.value.get("after"));
        let has_columns = |row: &&Value| columns.iter().any(|field| row.get(&field.name).is_some());
        let (path, row) = ROW_PATHS
            .into_iter()
            .find_map(|path| Some((path, row_at(blank, path).filter(has_columns)?)))
            .ok_or_else(|| {
                ConnectError::data(
                    "its records have none of its columns after the transforms and the converter",
                )
            })?;

        let placeholders = match table.placeholders.clone() {
            Some(record) => unless_invalid(self.pipeline.read_back(record).await)?.flatten(),
            None => None,
        };
        let key = blank.key.value.as_struct();
        let empty =
            Topic { path, key_schema: key.map(|it| it.schema().clone()), ..Topic::default() };
        let topic = self.topics.entry(Arc::clone(&blank.topic)).or_insert(empty);
        if topic.path != path {
            return Err(ConnectError::data(
                "another table has records of another form in its topic",
            ));
        }

        for field in columns {
            let is_in_key = blank.key.value.get(&field.name).is_some();
            let Some(blank) = row.get(&field.name) else {
                note_absent_column(&table, &field.name, row, job);
                continue;
            };
            topic.blanks.extend((!is_in_key).then(|| (Arc::clone(&field.name), blank.clone())));

            let marker =
                placeholders.as_ref().and_then(|it| row_at(&it.received, path)?.get(&field.name));
            let markers = topic.columns.entry(Arc::clone(&field.name)).or_default();
            let marker = marker.filter(|it| *it != blank && !markers.contains(it));
            markers.extend(marker.cloned());
        }

        topic
            .key_schema
            .take_if(|schema| key.is_none_or(|key| key.schema().fields() != schema.fields()));
        topic.key_names.push(key_name(blank).map(str::to_owned));
        topic.note_defaults(Some(row));
        topic.origins.extend(origin(blank, path).map(|names| names.map(str::to_owned)));
        topic.tables.push(table);
        Ok(())
    }

    pub(super) async fn of_consumed(&mut self, consumed: &ConsumedRecord<'_>) -> Result<Consumed> {
        let invalid = Consumed {
            effect: Effect::Invalid,
            writer: Writer::Unknown,
            key_form: KeyForm::Present,
            has_unambiguous_key: false,
            has_obsolete_key: false,
            received: Value::Null,
            adds_row: false,
            images: RowImages::default(),
        };
        let Some(record) = unless_invalid(self.pipeline.read(consumed).await)? else {
            return Ok(invalid);
        };
        let effect = unless_invalid(self.effect(&record))?.unwrap_or(Effect::Invalid);
        let Some(topic) = self.topics.get_mut(&record.topic) else { return Ok(invalid) };

        let row = row_at(&record, topic.path);
        topic.note_defaults(row);
        let keys = record.key.value.as_struct().zip(topic.key_schema.as_ref());
        let has_unambiguous_key =
            keys.is_some_and(|(key, present)| keeps_its_meaning(key, present));
        let has_obsolete_key = keys.is_some_and(|(key, present)| {
            has_other_columns(key, present) || (!has_unambiguous_key && key.schema() != present)
        });
        let key_form = match keys {
            Some((key, present)) if has_other_columns(key, present) => {
                KeyForm::Other { successor: row.and_then(|row| present_key(row, present)) }
            }
            _ => KeyForm::Present,
        };
        let writer = topic.writer(&record, consumed, &self.prefix);
        let adds_row =
            matches!(record.value.value.get("op").and_then(Value::as_str), Some("c" | "r"));
        let blanks = topic.blanks.iter().map(|(name, blank)| (&**name, blank));
        Ok(Consumed {
            effect,
            writer,
            key_form,
            has_unambiguous_key,
            has_obsolete_key,
            adds_row,
            images: row_images(&record.value.value, blanks),
            received: row.cloned().unwrap_or_default(),
        })
    }

    /// Passes a connector's change event through the transforms and converters, and returns its
    /// effect on the database table's row.
    pub(super) async fn of_event(&mut self, event: Record) -> Result<Effect> {
        let read = self.pipeline.read_back(event).await?;
        read.map_or(Ok(Effect::None), |it| self.effect(&it.received))
    }

    /// The table for whose extra keys each topic may get deletes. A topic to which a transform
    /// routes records has one only if it has no other table, and if its records name their table.
    pub(super) fn owners(
        &mut self,
        tables: Vec<CapturedTable>,
    ) -> HashMap<Arc<str>, CapturedTable> {
        let owned = |table: CapturedTable| {
            let topic = self.pipeline.topic_of(&table.blank);
            let is_owner = topic == table.blank.topic
                || (!self.makes_events && self.topics.get(&topic)?.names_only(&table));
            is_owner.then_some((topic, table))
        };
        tables.into_iter().filter_map(owned).collect()
    }

    /// Whether these change events, after the connector's transforms and converters, delete the row
    /// with `key` from `topic` and have no other effect.
    pub(super) async fn deletes(
        &mut self,
        events: &[Record],
        topic: &str,
        key: &str,
    ) -> Result<bool> {
        let mut is_deleted = false;
        for event in events {
            match unless_invalid(self.of_event(event.clone()).await)? {
                Some(Effect::Delete(row)) if row.key == key && *row.table == *topic => {
                    is_deleted = true
                }
                Some(Effect::None) => {}
                _ => return Ok(false),
            }
        }
        Ok(is_deleted)
    }

    /// Converts the change event of a scanned table row into a row for comparison. Fails if the
    /// transforms drop or reroute the event, because its key would then be wrongly reported as
    /// extra in the topic.
    pub(super) async fn of_scanned(&mut self, event: Record) -> Result<Scanned> {
        let topic = Arc::clone(&event.topic);
        let failure =
            |error: ConnectError| error.context(format_args!("Cannot compare a row of {topic}"));
        let rerouted =
            || failure(ConnectError::data("the transforms drop it or route it by its content."));

        let nulls = nulls_with_defaults(&event);
        let read = self.pipeline.read_back(event).await.map_err(failure)?;
        let ReadBack { sent, received } = read.ok_or_else(rerouted)?;
        let Effect::Write(mut row) = self.effect(&received).map_err(failure)? else {
            return Err(rerouted());
        };

        // Only the converter makes a CloudEvent, so the record is still an envelope before it.
        let topic = self.topics.get_mut(&row.table).expect("the effect is of a known topic");
        let sent = row_at(&sent, &topic.path[topic.path.len().saturating_sub(1)..]);

        let mut is_writable = true;
        for (name, value) in row.columns.iter_mut().filter(|(_, value)| !is_unavailable(value)) {
            let Some(sent) = sent.and_then(|row| row.get(name)) else { continue };
            let was_null = nulls.iter().any(|(column, default)| column == name && default == sent);
            let stored = if was_null { &Value::Null } else { sent };
            if !is_preserved(stored, value) {
                *value = stored.clone();
                is_writable = false;
                topic.changed_columns.insert(Arc::clone(name));
            }
        }

        let received = row_at(&received, topic.path).cloned().unwrap_or_default();
        Ok(Scanned { row, is_writable, received })
    }

    fn effect(&self, record: &Record) -> Result<Effect> {
        let Some(topic) = self.topics.get(&record.topic) else { return Ok(Effect::Invalid) };
        let table = Arc::clone(&record.topic);
        let text = |name| record.value.value.get(name).and_then(Value::as_str);
        if record.key.value.is_null() {
            return Ok(if text("op").or(text("iodebeziumop")) == Some("t") {
                Effect::Truncate(table)
            } else {
                Effect::Invalid
            });
        }

        let retyped =
            record.key.value.as_struct().zip(topic.key_schema.as_ref()).filter(|(key, present)| {
                key.schema() != *present && !has_other_columns(key, present)
            });
        let key = retyped.and_then(|(_, present)| present_key(&record.key.value, present));
        let key = key.map_or_else(|| key_text(&record.key), Ok)?;

        let row = row_at(record, topic.path);
        if record.is_tombstone()
            || row.is_some_and(Value::is_null)
            || text("__deleted") == Some("true")
        {
            return Ok(Effect::Delete(TableRow { table, key, columns: Vec::new() }));
        }
        let Some(row) = row.filter(|row| topic.columns.keys().any(|name| row.get(name).is_some()))
        else {
            return Ok(Effect::Invalid);
        };

        let columns = topic.columns.iter().filter_map(|(name, markers)| {
            let value = row.get(name)?;
            let is_marker = markers.contains(value);
            Some((Arc::clone(name), if is_marker { unavailable_value() } else { value.clone() }))
        });
        Ok(Effect::Write(TableRow { table, key, columns: columns.collect() }))
    }
}

/// Notes a column that the transformed `row` lacks. Removing it is a choice like a mask, but a field
/// that is not a column may be the same column under another name.
fn note_absent_column(table: &CapturedTable, column: &str, row: &Value, job: &Job) {
    let columns = table.blank.value.value.get("after");
    let is_new =
        |name: &str| !name.starts_with("__") && columns.and_then(|it| it.get(name)).is_none();
    let has_new_field = match row {
        Value::Map(entries) => entries.iter().filter_map(|(name, _)| name.as_str()).any(is_new),
        _ => fields(Some(row)).iter().any(|field| is_new(&field.name)),
    };

    let note = format!("{}.{column} was not compared: a transform", table.name);
    match has_new_field {
        true => job.omit(&format!("{note} removes or renames it.")),
        false => job.note(&format!("{note} removes it.")),
    }
}

/// The columns that are NULL in an event's row although they have a default, with that default.
fn nulls_with_defaults(event: &Record) -> Vec<(Arc<str>, Value)> {
    let row = event.value.value.get("after").and_then(Value::as_struct);
    let nulls = row.into_iter().flat_map(|row| row.iter()).filter(|(_, value)| value.is_null());
    nulls
        .filter_map(|(field, _)| {
            Some((Arc::clone(&field.name), field.schema.default_value()?.clone()))
        })
        .collect()
}

fn fields(row: Option<&Value>) -> &[Field] {
    row.and_then(Value::as_struct).map_or(&[], |row| row.schema().fields())
}

fn key_name(record: &Record) -> Option<&str> {
    record.key.schema.as_ref()?.name()
}

/// Converts an error caused by a record's data to `Ok(None)`, and passes other errors on.
pub(super) fn unless_invalid<T>(outcome: Result<T>) -> Result<Option<T>> {
    match outcome {
        Err(error) if error.kind() == ErrorKind::Data => Ok(None),
        other => other.map(Some),
    }
}

/// The topic prefix, database, schema and table in a Debezium envelope's `source`. `None` for other
/// record formats, in which `source` could be a column.
fn origin<'a>(record: &'a Record, row_path: &[&str]) -> Option<[&'a str; 4]> {
    let source = record.value.value.get("source").filter(|_| row_path == ["after"])?;
    Some(
        ["name", "db", "schema", "table"]
            .map(|name| source.get(name).and_then(Value::as_str).unwrap_or_default()),
    )
}

fn row_at<'a>(record: &'a Record, path: &[&str]) -> Option<&'a Value> {
    path.iter().try_fold(&record.value.value, |value, name| value.get(name))
}
