//! Turns a record into an operation on a table's rows.
//!
//! | File | Job |
//! | --- | --- |
//! | `routing.rs` | a record's tables |
//! | `events.rs`, `keys.rs` | whether it writes or deletes a row, and which one |
//! | `names.rs` | the column of each field |
//! | `values.rs`, `kinds.rs`, `rounding.rs`, `misfit.rs` | the conversion of each value, and its refusal |
//! | `shapes.rs`, `types.rs`, `inference.rs` | new columns, with and without a schema |
//! | `declared.rs`, `json_row.rs`, `delimited.rs`, `growth.rs` | the columns that CREATE SINK has declared |
//! | `raw.rs` | the fast path from the bytes of a JSON stream |
//! | `history.rs` | the columns of a captured table's history |

mod declared;
mod delimited;
mod events;
mod growth;
mod history;
mod inference;
mod json_row;
mod keys;
mod kinds;
mod misfit;
mod names;
mod raw;
mod rounding;
mod routing;
mod shapes;
mod types;
mod values;

use std::collections::HashMap;
use std::sync::Arc;

use headwater_change_events::UnavailableValue;
use headwater_connect_data::{
    self as connect, ConnectError, Record, Result, SchemaCache, SchemaType, Struct, Value,
};
use headwater_connector_api::SinkRecord;
use headwater_iceberg::datum::{Datum, Row};
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::schema::{Field, Schema, Type};

use crate::catalog::Catalog;
use crate::settings::{Config, ID_COLUMNS};
use events::Event;
use growth::AddedFields;
use inference::{has_data, has_unknown_member};
use json_row::JsonColumns;
use kinds::{Origin, accepts};
use names::{Names, Sources, two_fields};
pub(crate) use routing::{Route, route};
pub(crate) use shapes::Shape;
pub(crate) use types::{RECORD_COLUMNS, added_columns, decimal_refusal, declared_fields};
use values::{Conversion, Input};

pub(crate) const UNAVAILABLE: &str = "__debezium_unavailable_value";
const UNAVAILABLE_IN_BASE64: &str = "X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==";

pub(crate) enum Operation {
    None,
    /// A row, and those of its columns for which the record has only a marker.
    Write(Row, Vec<usize>),
    /// A row that has at least the key's columns.
    Delete(Row),
    Truncate,
}

pub(crate) struct Mapper {
    catalog: Arc<Catalog>,
    table: String,
    id_columns: Vec<String>,
    /// The sorted indexes of the key's columns in the last record.
    pub key: Vec<usize>,
    /// The fields of the last record that have values without a column.
    pub omitted: Vec<String>,
    /// Whether a field of the last record has a column.
    has_stored_field: bool,
    /// The column of each field that a source has renamed for Avro.
    source_names: HashMap<String, String>,
    conversion: Conversion,
    /// For a record's schema, the index of each field's column.
    positions: SchemaCache<Arc<[Option<usize>]>>,
    /// The same for the declared columns, for those of a JSON value, and for the record columns.
    declared_positions: Vec<Option<usize>>,
    json_columns: Option<JsonColumns>,
    record_positions: Option<[Option<usize>; 4]>,
    added_fields: SchemaCache<AddedFields>,
    /// The schemas whose shape the table has followed.
    written_schemas: SchemaCache<()>,
    unavailable: UnavailableValue,
}

impl Mapper {
    /// For a table that does not exist yet.
    pub(crate) fn new(catalog: &Arc<Catalog>, table: &str) -> Self {
        let config = &catalog.settings.config;
        let origin = match (config.follows_migrations, &catalog.settings.declared) {
            (true, _) => Origin::CapturedTable,
            (false, Some(_)) => Origin::Declaration,
            (false, None) => Origin::Topic,
        };
        let ignores_case = origin == Origin::Topic || config.keeps_history();
        let names = Names::new(config.ignores_case.unwrap_or(ignores_case));

        let declared = catalog.settings.declared.iter().flatten();
        Self {
            catalog: Arc::clone(catalog),
            table: table.to_owned(),
            id_columns: catalog.settings.id_columns(table),
            key: Vec::new(),
            omitted: Vec::new(),
            has_stored_field: false,
            conversion: Conversion {
                origin,
                defaults: config.defaults,
                names,
                rounds_decimals: config.rounds_decimals,
                rounds_numbers: config.rounds_numbers,
            },
            written_schemas: SchemaCache::default(),
            source_names: declared
                .map(|column| (column.field.clone(), column.name.clone()))
                .collect(),
            positions: SchemaCache::default(),
            declared_positions: Vec::new(),
            json_columns: None,
            record_positions: None,
            added_fields: SchemaCache::default(),
            unavailable: UnavailableValue::new(UNAVAILABLE.into()),
        }
    }

    pub(crate) fn of_table(catalog: &Arc<Catalog>, name: &str, table: &Metadata) -> Result<Self> {
        let mut mapper = Self::new(catalog, name);
        if mapper.is_plain() {
            mapper.conversion.names.read_mapping(table)?;
        }
        Ok(mapper)
    }

    fn config(&self) -> &Config {
        &self.catalog.settings.config
    }

    /// Whether CREATE SINK has fixed the columns, so that the records' schemas do not matter.
    fn is_declared(&self) -> bool {
        self.conversion.origin == Origin::Declaration
    }

    /// Whether the connector is not a sink of SQL.
    fn is_plain(&self) -> bool {
        self.conversion.origin == Origin::Topic
    }

    /// Call it when the table's columns have changed.
    pub(crate) fn forget_columns(&mut self) {
        self.positions = SchemaCache::default();
        self.written_schemas = SchemaCache::default();
        self.declared_positions.clear();
        self.record_positions = None;
    }

    /// Call it when a batch is discarded, with the columns that it has added.
    pub(crate) fn forget_shapes(&mut self) {
        self.forget_columns();
        self.added_fields = SchemaCache::default();
    }

    /// Whether a migration lies between a field of a captured table and its column.
    fn is_retyped(&self, field: &connect::Field, column: &Field) -> bool {
        // Any text column accepts a `numeric`, because a user may have edited its comment.
        let was_text = || {
            let mut declared = self.catalog.settings.declared.iter().flatten();
            !types::has_numbers_as_text(column)
                && declared.any(|it| {
                    it.name == column.name && it.schema.schema_type() == SchemaType::String
                })
        };
        let is_text_now_numeric = || {
            column.ty == Type::String && types::has_variable_decimals(&field.schema) && was_text()
        };
        self.config().replaces_columns()
            && (!accepts(column, &field.schema, &self.conversion) || is_text_now_numeric())
    }

    /// The columns of a captured table to whose fields the record gives another kind of type, each
    /// with the record's value.
    pub(crate) fn retyped_columns<'a>(
        &self,
        record: &'a Record,
        schema: &Schema,
    ) -> Vec<(usize, &'a Value)> {
        let row = match self.event(record, schema) {
            Ok(Event::Write(Input::Value(Value::Struct(row), _)))
                if self.config().replaces_columns() =>
            {
                row
            }
            _ => return Vec::new(),
        };
        let retyped = row.iter().filter_map(|(field, value)| {
            let at = self.position(schema, self.column_name(&field.name))?;
            self.is_retyped(field, &schema.fields[at]).then_some((at, value))
        });
        retyped.collect()
    }

    /// Whether a migration has replaced a column of the key since this record of a captured table.
    pub(crate) fn has_former_key(&mut self, record: &Record, schema: &Schema) -> bool {
        let key = record.key.value.as_struct().filter(|_| self.config().replaces_columns());
        key.is_some_and(|key| self.positions_of(key, schema).contains(&None))
    }

    fn column_name<'a>(&'a self, field: &'a str) -> &'a str {
        self.source_names.get(field).map_or(field, String::as_str)
    }

    fn position(&self, schema: &Schema, name: &str) -> Option<usize> {
        self.conversion.names.column(&schema.fields, name)
    }

    /// Reads a record, and sets [`Self::key`] and [`Self::omitted`].
    pub(crate) fn read(&mut self, record: &SinkRecord, schema: &Schema) -> Result<Operation> {
        let mut row = vec![Datum::Null; schema.fields.len()];
        let mut unchanged = Vec::new();
        self.omitted.clear();
        let upserts = self.config().upserts;
        let is_delete = match self.event(&record.record, schema)? {
            Event::None => return Ok(Operation::None),
            Event::Truncate => return Ok(Operation::Truncate),
            _ if self.is_declared() => !self.fill_declared(&record.record, schema, &mut row)?,
            Event::Write(value) if upserts => {
                self.choose_key(&record.record, schema);
                self.fill_keyed(record, value, schema, (&mut row, &mut unchanged))?;
                false
            }
            Event::Write(value) if self.config().keeps_history() => {
                self.fill(value, schema, &mut row, Some(&mut unchanged))?;
                let unchanged = std::mem::take(&mut unchanged);
                self.fill_history_columns(&record.record, &unchanged, schema, &mut row);
                false
            }
            Event::Write(value) => self.fill(value, schema, &mut row, None).map(|()| false)?,
            Event::Delete(before) => {
                self.choose_key(&record.record, schema);
                self.fill_deleted_key(&record.record, before, schema, &mut row)?;
                true
            }
        };

        if upserts && self.key.iter().all(|index| row[*index].is_null()) {
            // No row has a value for a key whose columns a migration has dropped, has just added,
            // or has given another kind of type.
            if is_delete && self.config().follows_migrations && self.key.is_empty() {
                return Ok(Operation::None);
            }
            return Err(ConnectError::data(format!(
                "The record has no key that the columns of {} can hold. Upsert mode needs a struct \
                 as the key, or {ID_COLUMNS}.",
                self.table
            )));
        }
        if is_delete {
            return Ok(if upserts { Operation::Delete(row) } else { Operation::None });
        }

        self.fill_record_columns(record, schema, &mut row)?;
        let mut columns = schema.fields.iter().zip(&row).enumerate();
        match columns
            .find(|(at, (it, value))| it.is_required && value.is_null() && !unchanged.contains(at))
        {
            Some((_, (field, _))) => Err(self.misfit(field)),
            None => Ok(Operation::Write(row, unchanged)),
        }
    }

    fn positions_of(&mut self, fields: &Struct, schema: &Schema) -> Arc<[Option<usize>]> {
        if let Some(positions) = self.positions.get(fields.schema()) {
            return Arc::clone(positions);
        }

        let position = |it: &connect::Field| {
            let position = self.position(schema, &self.column_of(it, schema));
            position.filter(|at| !self.is_retyped(it, &schema.fields[*at]))
        };
        let positions: Arc<[_]> = fields.schema().fields().iter().map(position).collect();
        self.positions.insert(fields.schema(), Arc::clone(&positions));
        positions
    }

    /// Sets the columns of a struct, a map or a JSON text. `markers` collects unavailable values.
    fn fill(
        &mut self,
        value: Input<'_>,
        schema: &Schema,
        row: &mut [Datum],
        mut markers: Option<&mut Vec<usize>>,
    ) -> Result<()> {
        self.has_stored_field = false;
        if let Input::Value(Value::Struct(fields), _) = value {
            let positions = self.positions_of(fields, schema);
            if self.written_schemas.get(fields.schema()).is_none() {
                let is_repeated = |(index, at): (usize, &Option<usize>)| {
                    at.filter(|_| positions[..index].contains(at))
                };
                if let Some(at) = positions.iter().enumerate().find_map(is_repeated) {
                    return Err(two_fields(&schema.fields[at].name));
                }
                self.written_schemas.insert(fields.schema(), ());
            }

            for ((field, value), position) in fields.iter().zip(&*positions) {
                let input = Input::Value(value, Some(&field.schema));
                self.store((&field.name, input), *position, schema, (row, &mut markers))?;
            }
            return Ok(());
        }

        let members = value.members().ok_or_else(|| self.not_a_row())?;
        let mut sources = Sources::new(&schema.fields);
        for (name, input) in &members {
            let position = self.position(schema, name);
            position.map_or(Ok(()), |at| sources.note(at, name))?;
            self.store((name, *input), position, schema, (row, &mut markers))?;
        }
        Ok(())
    }

    /// Sets the column of one field, or notes that it has none.
    fn store(
        &mut self,
        (name, input): (&str, Input<'_>),
        position: Option<usize>,
        schema: &Schema,
        (row, markers): (&mut [Datum], &mut Option<&mut Vec<usize>>),
    ) -> Result<()> {
        self.has_stored_field |= position.is_some();
        let is_omitted = match (position, markers) {
            (None, _) => has_data(input, 0),
            (Some(at), Some(markers)) if self.is_marker(input) => {
                markers.push(at);
                false
            }
            (Some(at), _) => {
                let column = &schema.fields[at];
                let is_partial = self.is_plain()
                    && has_unknown_member(input, &column.ty, &self.conversion.names)?;
                row[at] = self.convert(input, column)?;
                is_partial
            }
        };

        // The field with the record's operation has had its effect without a column.
        let is_operation = |path: &String| path.split('.').next() == Some(name);
        if is_omitted
            && self.is_plain()
            && !self.config().cdc_field.as_ref().is_some_and(is_operation)
        {
            self.omitted.push(name.to_owned());
        }
        Ok(())
    }

    /// Without a schema, the marker of a binary column is in Base64.
    fn is_marker(&self, input: Input<'_>) -> bool {
        let text = match input {
            Input::Value(value, _) if self.unavailable.matches(value) => return true,
            Input::Value(_, Some(_)) => None,
            Input::Value(value, None) => value.as_str(),
            Input::Json(json, _) => Some(json.trim_matches(['[', '"', ']'])),
        };
        matches!(text, Some(UNAVAILABLE | UNAVAILABLE_IN_BASE64))
    }

    fn convert(&self, input: Input<'_>, column: &Field) -> Result<Datum> {
        if let Input::Value(value, Some(of_value)) = input
            && !value.is_null()
            && !accepts(column, of_value, &self.conversion)
        {
            return Err(self.other_kind(column, &types::type_of(of_value)));
        }
        input.convert(column, &self.conversion).ok_or_else(|| self.misfit(column))
    }

    fn fill_record_columns(
        &mut self,
        record: &SinkRecord,
        schema: &Schema,
        row: &mut Row,
    ) -> Result<()> {
        static COLUMNS: [(&str, Type); 4] = RECORD_COLUMNS;
        if !self.config().has_record_columns {
            return Ok(());
        }

        let positions = self
            .record_positions
            .unwrap_or_else(|| RECORD_COLUMNS.map(|(name, _)| self.position(schema, name)));
        self.record_positions = Some(positions);
        let time_us = record.record.timestamp_ms.map(|ms| ms.checked_mul(1000).map(Datum::Integer));
        let values = [
            Some(Datum::Text(Arc::clone(&record.partition.topic))),
            Some(Datum::Integer(record.partition.index.into())),
            Some(Datum::Integer(record.offset)),
            time_us.unwrap_or(Some(Datum::Null)),
        ];

        for (index, (datum, position)) in values.into_iter().zip(positions).enumerate() {
            let Some(at) = position else { continue };
            let column = &schema.fields[at];
            if !row[at].is_null() {
                return Err(ConnectError::data(format!(
                    "The record has a field for the column {}, which {} fills. Rename that field \
                     with the transform ReplaceField.",
                    column.name,
                    crate::settings::RECORD_COLUMNS
                )));
            }
            row[at] = match datum {
                Some(datum) if column.ty == COLUMNS[index].1 => datum,
                _ => self.convert(Input::Value(&record_value(record, index), None), column)?,
            };
        }
        Ok(())
    }
}

/// The value of one of the record columns, for a table in which that has another type.
fn record_value(record: &SinkRecord, index: usize) -> Value {
    match index {
        0 => Value::String(Arc::clone(&record.partition.topic)),
        1 => Value::Int32(record.partition.index),
        2 => Value::Int64(record.offset),
        _ => record.record.timestamp_ms.map_or(Value::Null, Value::Timestamp),
    }
}
