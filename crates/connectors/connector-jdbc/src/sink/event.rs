//! Determines the database operation for a sink record: a plain record, a tombstone or a Debezium
//! change event.

use headwater_connect_data::{ConnectError, ErrorKind, Record, Result, Struct, Value};
use headwater_database::TableName;

use super::settings::{Flavor, Settings};

#[derive(Clone, Copy)]
pub(super) enum Event<'a> {
    Write(&'a Struct),
    Delete,
    Truncate,
}

impl<'a> Event<'a> {
    /// The database operation for a record; `None` if the record is skipped.
    pub(super) fn of(record: &'a Record, settings: &Settings) -> Result<Option<Self>> {
        let delete = settings.deletes.then_some(Self::Delete);
        let value = match &record.value.value {
            // Skip a tombstone if the table name comes from the envelope, which a tombstone lacks.
            // The preceding delete event has removed the row.
            Value::Null => {
                return Ok(delete.filter(|_| !settings.table_format.contains(SOURCE_FIELD)));
            }
            Value::Struct(value) => value,
            other => {
                return Err(ConnectError::data(format!(
                    "The value must be a struct with a schema, but is {}. Use Avro, Protobuf, JSON \
                     Schema, or JSON with schemas.enable=true.",
                    if record.value.schema.is_none() {
                        "without a schema"
                    } else {
                        other.type_name()
                    }
                )));
            }
        };

        let name = value.schema().name().unwrap_or_default();
        if name.ends_with(".SchemaChangeValue") {
            return Ok(None);
        }
        if name.ends_with("CloudEvents.Envelope") {
            return Err(ConnectError::data("CloudEvents are not supported."));
        }

        let operation =
            if name.ends_with("Envelope") { value.get("op").and_then(Value::as_str) } else { None };
        match (operation, operation.and_then(|_| value.get("after"))) {
            (None, _) => Ok(Some(Self::Write(value))),
            (Some("d"), _) => Ok(delete),
            (Some("t"), _) => Ok(settings.truncates.then_some(Self::Truncate)),
            (Some("c" | "r" | "u"), Some(Value::Struct(row))) => Ok(Some(Self::Write(row))),
            (Some(other), _) => Err(ConnectError::data(format!(
                "The change event with op={other:?} has no row in its field after."
            ))),
        }
    }

    pub(super) fn row(self) -> Option<&'a Struct> {
        if let Self::Write(row) = self { Some(row) } else { None }
    }
}

/// The prefix of a variable in the table name format that refers to a field of the Debezium event's
/// `source` block.
pub(super) const SOURCE_FIELD: &str = "${source.";

pub(super) fn table_name(record: &Record, settings: &Settings) -> Result<TableName> {
    let topic = match settings.flavor {
        Flavor::Confluent => record.topic.to_string(),
        Flavor::Debezium => record.topic.replace('.', "_"),
    };
    let mut name = String::new();
    let mut rest = settings.table_format.as_str();
    while let Some((before, (field, after))) =
        rest.split_once(SOURCE_FIELD).and_then(|(before, it)| Some((before, it.split_once('}')?)))
    {
        let value = record.value.value.get("source").and_then(|source| source.get(field)?.as_str());
        let value = value.ok_or_else(|| {
            ConnectError::data(format!("The record has no source.{field} for the table's name."))
        })?;
        name.extend([&before.replace("${topic}", &topic), value]);
        rest = after;
    }
    name.push_str(&rest.replace("${topic}", &topic));
    TableName::parse(&settings.identifier(&name), settings.dialect())
        .map_err(|error| ConnectError::from_source(ErrorKind::Data, error))
}
