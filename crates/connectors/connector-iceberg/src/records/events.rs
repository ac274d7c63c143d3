//! Decides what a record does to its table: it is a row, a change event or a tombstone.
//!
//! A change event without the name of Debezium's schema is recognized by its fields. The table's
//! columns settle the doubt that remains, so that every task and every restart decides alike.

use headwater_connect_data::{ConnectError, Record, Result, Value, change_event};
use headwater_iceberg::schema::Schema;

use super::Mapper;
use super::values::{Input, Member, exact_member};
use crate::settings::{CDC_FIELD, ON_NULL, OnNull, UPSERTS};

const ENVELOPE_FIELDS: [&str; 8] =
    ["before", "after", "source", "op", "ts_ms", "ts_us", "ts_ns", "transaction"];

#[derive(Clone, Copy)]
pub(super) enum Event<'a> {
    None,
    Write(Input<'a>),
    /// It has the row before the change, unless the record is a tombstone or lacks that.
    Delete(Option<Input<'a>>),
    Truncate,
}

pub(super) fn refused_tombstone() -> ConnectError {
    ConnectError::data(format!("The record is a tombstone, and {ON_NULL} is fail."))
}

/// The value at a path of field names with dots between them.
pub(super) fn at_path<'a>(row: Input<'a>, path: &str) -> Option<Input<'a>> {
    path.split('.').try_fold(row, Input::get)
}

/// Whether these are the members of JSON that `JsonConverter` has written with its schema.
pub(super) fn is_json_envelope(members: &[Member<'_>]) -> bool {
    members.len() == 2 && ["schema", "payload"].iter().all(|it| exact_member(members, it).is_some())
}

/// Whether a value has the fields of Debezium's envelope. If it has others too, as after a
/// transform, its `source` must name a connector.
fn has_envelope_fields(value: Input<'_>) -> bool {
    let operation = value.get("op").and_then(Input::text);
    if !matches!(operation.as_deref(), Some("c" | "r" | "u" | "d" | "t")) {
        return false;
    }

    let members = value.members().unwrap_or_default();
    let has = |name| exact_member(&members, name).is_some();
    (has("after") || has("before") || operation.as_deref() == Some("t") && has("source"))
        && (members.iter().all(|(name, _)| ENVELOPE_FIELDS.contains(&&**name))
            || at_path(value, "source.connector").is_some())
}

fn unwrap(envelope: Input<'_>) -> Result<Event<'_>> {
    let image = |name| envelope.get(name).filter(|row| !row.is_null()).map(Input::into_row);
    match (envelope.get("op").and_then(Input::text).as_deref(), image("after")) {
        (Some("d"), _) => Ok(Event::Delete(image("before"))),
        (Some("t"), _) => Ok(Event::Truncate),
        (_, Some(row)) => Ok(Event::Write(row)),
        _ => Err(ConnectError::data("The change event has no row in its field after.")),
    }
}

/// Reads a row whose `field` has its operation. Apache's sink took any unknown one for an insert.
fn marked_row<'a>(row: Input<'a>, field: &str) -> Result<Event<'a>> {
    let operation = at_path(row, field).and_then(Input::text).unwrap_or_default();
    match &*operation.trim().to_ascii_lowercase() {
        "d" | "delete" => Ok(Event::Delete(Some(row))),
        "i" | "insert" | "c" | "create" | "r" | "read" | "u" | "update" => Ok(Event::Write(row)),
        _ => Err(ConnectError::data(format!(
            "The record has none of the operations I, C, R, U and D in {field}, which {CDC_FIELD} \
             names."
        ))),
    }
}

impl Mapper {
    /// `schema` has no columns if the table does not exist yet.
    pub(super) fn event<'a>(&self, record: &'a Record, schema: &Schema) -> Result<Event<'a>> {
        let config = self.config();
        if record.is_tombstone() {
            return match config.on_null {
                Some(OnNull::Fail) => Err(refused_tombstone()),
                _ if config.keeps_history() => Ok(Event::Write(Input::row(&record.key.value))),
                None if config.upserts => Ok(Event::Delete(None)),
                _ => Ok(Event::None),
            };
        }

        let value = Input::row(&record.value.value);
        let is_named = change_event::envelope(record).is_some();
        if is_named && config.upserts {
            return unwrap(value);
        } else if !self.is_plain() {
            return Ok(Event::Write(value));
        }

        let has_column = |name| self.position(schema, name).is_some();
        let stores_events = || {
            (has_column("after") || has_column("before")) && (has_column("op") || !config.upserts)
        };
        if has_envelope_fields(value) && !stores_events() {
            if config.upserts {
                return unwrap(value);
            } else if !schema.fields.is_empty() {
                return Err(ConnectError::config(format!(
                    "The records are change events, and {} has no column for their field after. Set \
                     {UPSERTS}=true to keep the current rows, or use the transform \
                     DebeziumTransform to append each change as a row.",
                    self.table
                )));
            }
        }

        if !matches!(record.value.value, Value::Struct(_)) && self.is_wrapped(value, schema) {
            return Err(ConnectError::config(
                "The records have JsonConverter's fields schema and payload. Read them with that \
                 converter and value.converter.schemas.enable=true.",
            ));
        }
        config.cdc_field.as_ref().map_or(Ok(Event::Write(value)), |it| marked_row(value, it))
    }

    fn is_wrapped(&self, value: Input<'_>, schema: &Schema) -> bool {
        let is_schema = |it: Input<'_>| it.is_null() || it.get("type").is_some();
        value.get("schema").is_some_and(is_schema)
            && value.members().is_some_and(|members| is_json_envelope(&members))
            && self.position(schema, "payload").is_none()
    }
}
