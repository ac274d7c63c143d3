//! Determines the database operation for a sink record: a plain record, a tombstone or a Debezium
//! change event.

pub(super) use headwater_connect_data::change_event::is_change_event;
use headwater_connect_data::change_event::is_envelope;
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
    /// The database operation that a record asks for; `None` for a schema change event.
    pub(super) fn of(record: &'a Record) -> Result<Option<Self>> {
        let value = match &record.value.value {
            Value::Null => return Ok(Some(Self::Delete)),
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

        let operation = if is_envelope(value.schema()) {
            value.get("op").and_then(Value::as_str)
        } else {
            None
        };
        match (operation, operation.and_then(|_| value.get("after"))) {
            (None, _) => Ok(Some(Self::Write(value))),
            (Some("d"), _) => Ok(Some(Self::Delete)),
            (Some("t"), _) => Ok(Some(Self::Truncate)),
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
    let source = record.value.value.get("source");
    format_table_name(&record.topic, |field| source?.get(field)?.as_str(), settings)
}

/// Replaces the variables in the table name format.
pub(super) fn format_table_name<'a>(
    topic: &str,
    source_field: impl Fn(&str) -> Option<&'a str>,
    settings: &Settings,
) -> Result<TableName> {
    let topic = match settings.flavor {
        Flavor::Confluent => topic.to_owned(),
        Flavor::Debezium => topic.replace('.', "_"),
    };
    let mut name = String::new();
    let mut rest = settings.table_format.as_str();
    while let Some((before, (field, after))) =
        rest.split_once(SOURCE_FIELD).and_then(|(before, it)| Some((before, it.split_once('}')?)))
    {
        let value = source_field(field).ok_or_else(|| {
            ConnectError::data(format!("The record has no source.{field} for the table's name."))
        })?;
        name.extend([&before.replace("${topic}", &topic), value]);
        rest = after;
    }
    name.push_str(&rest.replace("${topic}", &topic));
    TableName::parse(&settings.identifier(&name), settings.dialect())
        .map_err(|error| ConnectError::from_source(ErrorKind::Data, error))
}
