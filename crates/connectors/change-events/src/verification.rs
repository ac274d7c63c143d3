//! Code shared by the change data capture connectors for verifying their source tables against the
//! Kafka topics.

use std::fmt::Display;

use headwater_connect_data::{
    BigDecimal, ConnectError, Logical, Properties, Record, Result, Schema, SchemaType, Struct,
    Value,
};
use headwater_connector_api::Context;
use headwater_connector_api::tables::CapturedTable;

use crate::envelope::{Change, Envelopes, KeyedRow, Operation};
use crate::patterns::Patterns;
use crate::settings::CommonSettings;

pub fn require_stream(streams: bool) -> Result<()> {
    streams.then_some(()).ok_or_else(|| {
        ConnectError::config("With snapshot.mode=initial_only the topics do not follow the tables.")
    })
}

/// Fails unless the connection that compares tables with their topics reached the same database
/// server as the connector's task. A lagging database replica would show false differences, and
/// repairing them would write stale values.
pub fn require_same_server(of_task: Option<&str>, reached: &str) -> Result<()> {
    (of_task == Some(reached)).then_some(()).ok_or_else(|| {
        ConnectError::retriable(
            "A connection of the verification reached another database server than the task, or \
             the server has restarted. database.hostname must always lead to the same server.",
        )
    })
}

/// The error of a scan in chunks that has met DDL.
pub fn altered_during_scan(table: &impl Display) -> ConnectError {
    ConnectError::retriable(format!("{table} was altered while the repair read it."))
}

/// The error of a table that only one long transaction can read.
pub fn needs_long_lock(table: &impl Display, reason: &str, context: &Context) -> ConnectError {
    ConnectError::config(format!(
        "{table} cannot be read in chunks, because {reason}. When the captured tables may be locked \
         for a whole scan, run headwater connectors verify {} --repair, and then acknowledge this \
         gap.",
        context.connector_name()
    ))
}

/// Builds connector settings that snapshot only `tables`, without blocking writes to the database.
pub fn scan_properties(properties: &Properties, tables: &[String]) -> Properties {
    let patterns: Vec<_> = tables
        .iter()
        .map(|name| format!("({})", regex::escape(name).replace(',', "\\,")))
        .collect();
    let own = [
        ("snapshot.include.collection.list", &*patterns.join(",")),
        ("snapshot.mode", "initial"),
        ("snapshot.locking.mode", "none"),
    ]
    .map(|(name, value)| (name.to_owned(), value.to_owned()));
    let mut properties: Properties = properties.clone().into_iter().chain(own).collect();

    // Only this mode counts the values that are replaced with null.
    let failures = properties.get_mut("event.converting.failure.handling.mode");
    if let Some(mode) = failures.filter(|mode| mode.trim().eq_ignore_ascii_case("skip")) {
        "warn".clone_into(mode);
    }
    properties
}

/// A sentence for each entry of `table.include.list` that matches none of the existing `tables`.
pub fn absent_tables(properties: &Properties, tables: &[String]) -> Result<Vec<String>> {
    let list = properties.get("table.include.list").map_or("", String::as_str).replace("\\,", "\0");
    let mut omissions = Vec::new();
    for entry in list.split(',').map(|entry| entry.trim().replace('\0', ",")) {
        let pattern = Patterns::new([&entry])?;
        if !pattern.is_empty() && !tables.iter().any(|name| pattern.matches(name)) {
            omissions.push(format!(
                "{entry} was not compared: table.include.list has it, but there is no such table."
            ));
        }
    }
    Ok(omissions)
}

/// A sentence for each of a table's `columns` that the settings select but its events lack.
pub fn absent_columns<'a>(
    table: &CapturedTable,
    columns: impl Iterator<Item = &'a str>,
    settings: &CommonSettings,
) -> Vec<String> {
    let row = table.blank.value.value.get("after");
    let is_absent = |column: &&str| {
        let field = settings.field_name(&table.name, column);
        settings.columns.accepts(&format!("{}.{column}", table.name))
            && settings.captured_columns.includes(&table.name, column)
            && row.and_then(|row| row.get(&field)).is_none()
    };
    let sentence =
        |column| format!("{}.{column} was not compared: its events lack it.", table.name);
    columns.filter(is_absent).map(sentence).collect()
}

/// Describes a captured table for the comparison with its topic. `nulls` is a row of only NULL
/// values, and `event` builds the table's change event.
pub fn captured_table(
    name: String,
    nulls: KeyedRow,
    settings: &CommonSettings,
    envelopes: &Envelopes,
    mut event: impl FnMut(Change) -> Record,
) -> CapturedTable {
    let (mut key, mut row) = nulls;
    fill_required(&mut key.value);
    fill_required(&mut row);

    let obstacles = [
        (key.value.is_null(), "it has no key"),
        (
            settings.snapshot_queries.contains_key(&name),
            "snapshot.select.statement.overrides has a query for it",
        ),
        (
            !settings.snapshot_tables.is_empty() && !settings.snapshot_tables.matches(&name),
            "snapshot.include.collection.list excludes it",
        ),
    ];

    let mut deletion = Vec::new();
    if !settings.skips(Operation::Delete.code()) {
        let delete = event(Change::new(Operation::Delete, key.clone(), row.clone(), Value::Null));
        envelopes.push(delete, Operation::Delete, &mut deletion);
    }

    CapturedTable {
        name,
        obstacle: obstacles.into_iter().find_map(|(applies, reason)| applies.then_some(reason)),
        blank: event(Change::new(Operation::Read, key, Value::Null, row)),
        placeholders: None,
        deletion,
    }
}

/// Replaces null in each required field with the zero value of the field's type, so that converters
/// accept the struct.
pub fn fill_required(value: &mut Value) {
    let Value::Struct(row) = value else { return };
    let schema = row.schema().clone();
    for (field, value) in schema.fields().iter().zip(row.values_mut()) {
        if value.is_null() && !field.schema.is_optional() {
            *value = zero(&field.schema);
        }
        fill_required(value);
    }
}

fn zero(schema: &Schema) -> Value {
    match (schema.logical(), schema.schema_type()) {
        (Some(Logical::Decimal { scale }), _) => {
            BigDecimal::from(0).with_scale(scale.into()).into()
        }
        (Some(Logical::Date), _) => Value::Date(0),
        (Some(Logical::Time), _) => Value::Time(0),
        (Some(Logical::Timestamp), _) => Value::Timestamp(0),
        (_, SchemaType::Boolean) => Value::Boolean(false),
        (_, SchemaType::Int8) => Value::Int8(0),
        (_, SchemaType::Int16) => Value::Int16(0),
        (_, SchemaType::Int32) => Value::Int32(0),
        (_, SchemaType::Int64) => Value::Int64(0),
        (_, SchemaType::Float32) => Value::Float32(0.0),
        (_, SchemaType::Float64) => Value::Float64(0.0),
        (_, SchemaType::String) => "".into(),
        (_, SchemaType::Bytes) => Value::Bytes(Vec::new()),
        (_, SchemaType::Array) => Value::Array(Vec::new()),
        (_, SchemaType::Map) => Value::Map(Vec::new()),
        (_, SchemaType::Struct) => Struct::new(schema.clone()).into(),
    }
}
