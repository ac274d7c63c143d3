//! Extracts the key and the table row from a source connector's change events, for verification.
//!
//! A scanned row passes through the connector's transforms and converters and is read back, so it
//! has the same form as a consumed record.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_client::ConsumedRecord;
use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{ConnectError, ErrorKind, Record, Result, SchemaAndValue, Value};
use headwater_connector_api::tables::{CapturedTable, Effect, TableRow};

use super::Job;
use crate::pipeline::Pipeline;

/// The field paths at which a change event has the table row: in a CloudEvent, in a Debezium
/// envelope, and after `ExtractNewRecordState`.
const ROW_PATHS: [&[&str]; 3] = [&["data", "after"], &["after"], &[]];
pub(super) const KEY_FORMAT: Options =
    Options { replace_null_with_default: false, numeric_decimals: true };

pub(super) struct Topic {
    pub tables: Vec<CapturedTable>,
    path: &'static [&'static str],
    /// The table's columns, each with its unavailable-value marker, if any. A change event contains
    /// that marker when the database's log omits an unchanged value.
    columns: BTreeMap<Arc<str>, Option<Value>>,
    /// The [`origin`] (topic prefix, database, schema and table name) of each table that is
    /// captured into this topic.
    origins: Vec<[String; 4]>,
    /// The offset and partition of the first consumed change event that is from an unexpected table
    /// or database.
    pub foreign_event: Option<String>,
}

pub(super) struct Events {
    pub pipeline: Pipeline,
    /// The topics that can be compared with their tables.
    pub topics: BTreeMap<Arc<str>, Topic>,
}

impl Events {
    pub(super) async fn new(job: &Job, tables: Vec<CapturedTable>) -> Result<Self> {
        let mut events = Self {
            pipeline: Pipeline::new(&job.worker.config, &job.connector)?,
            topics: BTreeMap::new(),
        };

        let mut incomplete = BTreeSet::new();
        for table in tables {
            let name = table.name.clone();
            let mut topic = Arc::clone(&table.blank.topic);
            let added = match events.pipeline.read_back(table.blank.clone()).await {
                Ok(Some(blank)) => {
                    topic = Arc::clone(&blank.topic);
                    events.add(table, &blank, job).await
                }
                Ok(None) => Err(ConnectError::data("a transform drops its events")),
                Err(error) => Err(error),
            };

            match added {
                Err(error) if error.kind() == ErrorKind::Data => {
                    job.note(&format!(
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
                job.note(&format!("{topic} was not compared, because one of its tables was not."));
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

        let fields = table
            .blank
            .value
            .value
            .get("after")
            .and_then(Value::as_struct)
            .map_or(&[][..], |row| row.schema().fields());
        let has_columns = |row: &&Value| fields.iter().any(|field| row.get(&field.name).is_some());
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
        let empty = Topic {
            tables: Vec::new(),
            path,
            columns: BTreeMap::new(),
            origins: Vec::new(),
            foreign_event: None,
        };
        let topic = self.topics.entry(Arc::clone(&blank.topic)).or_insert(empty);
        if topic.path != path {
            return Err(ConnectError::data(
                "another table has records of another form in its topic",
            ));
        }

        for field in fields {
            let Some(blank) = row.get(&field.name) else {
                job.note(&format!(
                    "{}.{} was not compared: a transform removes or renames it.",
                    table.name, field.name
                ));
                continue;
            };
            let marker =
                placeholders.as_ref().and_then(|record| row_at(record, path)?.get(&field.name));
            topic
                .columns
                .insert(Arc::clone(&field.name), marker.filter(|it| *it != blank).cloned());
        }

        topic.origins.extend(origin(blank, path).map(|names| names.map(str::to_owned)));
        topic.tables.push(table);
        Ok(())
    }

    pub(super) async fn of_consumed(&mut self, consumed: &ConsumedRecord<'_>) -> Result<Effect> {
        let Some(record) = unless_invalid(self.pipeline.read(consumed).await)? else {
            return Ok(Effect::Invalid);
        };
        if let Some(topic) = self.topics.get_mut(&record.topic)
            && topic.foreign_event.is_none()
            && origin(&record, topic.path)
                .is_some_and(|found| topic.origins.iter().all(|own| *own != found))
        {
            topic.foreign_event =
                Some(format!("offset {} of {}", consumed.offset(), consumed.place()));
        }
        Ok(unless_invalid(self.effect(&record))?.unwrap_or(Effect::Invalid))
    }

    /// Passes a connector's change event through the transforms and converters, and returns its
    /// effect on the database table's row.
    pub(super) async fn of_event(&mut self, event: Record) -> Result<Effect> {
        self.pipeline
            .read_back(event)
            .await?
            .map_or(Ok(Effect::None), |record| self.effect(&record))
    }

    /// Converts the change event of a scanned table row into a row for comparison. Fails if the
    /// transforms drop or reroute the event, because its key would then be wrongly reported as
    /// extra in the topic.
    pub(super) async fn of_scanned(&mut self, event: Record) -> Result<TableRow> {
        let context = format!("Cannot compare a row of {}", event.topic);
        match self.of_event(event).await.map_err(|error| error.context(&context))? {
            Effect::Write(row) => Ok(row),
            _ => Err(ConnectError::data("the transforms drop it or route it by its content.")
                .context(context)),
        }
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
        let key = key_text(&record.key)?;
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
        let columns = topic.columns.iter().filter_map(|(name, marker)| {
            let value = row.get(name).filter(|value| Some(*value) != marker.as_ref())?;
            Some((Arc::clone(name), value.clone()))
        });
        Ok(Effect::Write(TableRow { table, key, columns: columns.collect() }))
    }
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

fn key_text(key: &SchemaAndValue) -> Result<String> {
    let mut text = Vec::new();
    json::write(&mut text, key.schema.as_ref(), &key.value, KEY_FORMAT)?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}
