//! Turns a record into an operation on a table's rows. Fields match columns by name.

mod declared;
mod growth;
mod json_row;
mod kinds;
mod misfit;
mod routing;
mod types;
mod values;

use std::collections::HashMap;
use std::sync::Arc;

use headwater_change_events::{UnavailableValue, column_names};
use headwater_connect_data::{
    self as connect, ConnectError, Record, Result, SchemaCache, Struct, Value, change_event,
};
use headwater_connector_api::SinkRecord;
use headwater_iceberg::datum::{Datum, Row};
use headwater_iceberg::evolution::{Rules, holds};
use headwater_iceberg::schema::{Field, Schema, Type};

use crate::catalog::Catalog;
use crate::settings::Config;
use growth::AddedFields;
use json_row::JsonColumns;
use kinds::{Origin, accepts};
pub(crate) use routing::{Route, route};
pub(crate) use types::{RECORD_COLUMNS, decimal_refusal, declared_fields};
use values::{Input, member};

const UNAVAILABLE: &str = "__debezium_unavailable_value";
const UNAVAILABLE_IN_BASE64: &str = "X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==";

pub(crate) enum Operation {
    None,
    /// A row, and those of its columns for which the record has only a marker.
    Write(Row, Vec<usize>),
    /// A row that has at least the key's columns.
    Delete(Row),
    Truncate,
}

/// The columns that the records of one schema need.
pub(crate) struct Shape {
    fields: Vec<Field>,
    /// The names of the key's columns.
    pub key: Vec<String>,
}

enum Event<'a> {
    None,
    Write(&'a Value),
    /// It has the row before the change, if the record is a change event.
    Delete(Option<&'a Value>),
    Truncate,
}

pub(crate) struct Mapper {
    catalog: Arc<Catalog>,
    table: String,
    id_columns: Vec<String>,
    /// The sorted indexes of the key's columns in the last record.
    pub key: Vec<usize>,
    /// The column of each field that a source has renamed for Avro.
    names: HashMap<String, String>,
    /// For a record's schema, the index of each field's column.
    positions: SchemaCache<Arc<[Option<usize>]>>,
    /// The same for the declared columns, for those of a JSON value, and for the record columns.
    declared_positions: Vec<Option<usize>>,
    json_columns: Option<JsonColumns>,
    record_positions: Option<[Option<usize>; 4]>,
    added_fields: SchemaCache<AddedFields>,
    unavailable: UnavailableValue,
}

impl Mapper {
    pub(crate) fn new(catalog: &Arc<Catalog>, table: &str) -> Self {
        let declared = catalog.settings.declared.iter().flatten();
        Self {
            catalog: Arc::clone(catalog),
            table: table.to_owned(),
            id_columns: catalog.settings.id_columns(table),
            key: Vec::new(),
            names: declared.map(|column| (column.field.clone(), column.name.clone())).collect(),
            positions: SchemaCache::default(),
            declared_positions: Vec::new(),
            json_columns: None,
            record_positions: None,
            added_fields: SchemaCache::default(),
            unavailable: UnavailableValue::new(UNAVAILABLE.into()),
        }
    }

    fn config(&self) -> &Config {
        &self.catalog.settings.config
    }

    /// Whether CREATE SINK has fixed the columns, so that the records' schemas do not matter.
    fn is_declared(&self) -> bool {
        self.catalog.settings.declared.is_some() && !self.config().follows_migrations
    }

    /// Call it when the table's columns have changed.
    pub(crate) fn forget_columns(&mut self) {
        self.positions = SchemaCache::default();
        self.declared_positions.clear();
        self.record_positions = None;
    }

    /// Call it when a batch is discarded, with the columns that it has added.
    pub(crate) fn forget_shapes(&mut self) {
        self.forget_columns();
        self.added_fields = SchemaCache::default();
    }

    fn origin(&self) -> Origin {
        match (self.config().follows_migrations, &self.catalog.settings.declared) {
            (true, _) => Origin::CapturedTable,
            (false, Some(_)) => Origin::Declaration,
            (false, None) => Origin::Topic,
        }
    }

    /// Whether a migration lies between a field of a captured table and its column.
    fn is_retyped(&self, field: &connect::Field, column: &Field) -> bool {
        self.config().follows_migrations
            && !accepts(&column.ty, &field.schema, Origin::CapturedTable)
    }

    /// The columns of a captured table to whose fields the record gives another kind of type, each
    /// with the record's value.
    pub(crate) fn retyped_columns<'a>(
        &self,
        record: &'a Record,
        schema: &Schema,
    ) -> Vec<(usize, &'a Value)> {
        let row = match self.event(record) {
            Ok(Event::Write(Value::Struct(row))) if self.config().follows_migrations => row,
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
        let key = record.key.value.as_struct().filter(|_| self.config().follows_migrations);
        key.is_some_and(|key| self.positions_of(key, schema).contains(&None))
    }

    fn event<'a>(&self, record: &'a Record) -> Result<Event<'a>> {
        let upserts = self.config().upserts;
        let Some(envelope) = upserts.then(|| change_event::envelope(record)).flatten() else {
            return Ok(match &record.value.value {
                Value::Null if upserts => Event::Delete(None),
                Value::Null => Event::None,
                value => Event::Write(value),
            });
        };

        let image = |name| envelope.get(name).filter(|row| !row.is_null());
        match (envelope.get("op").and_then(Value::as_str), image("after")) {
            (Some("d"), _) => Ok(Event::Delete(image("before"))),
            (Some("t"), _) => Ok(Event::Truncate),
            (_, Some(row)) => Ok(Event::Write(row)),
            _ => Err(ConnectError::data("The change event has no row in its field after.")),
        }
    }

    fn column_name<'a>(&'a self, field: &'a str) -> &'a str {
        self.names.get(field).map_or(field, String::as_str)
    }

    fn position(&self, schema: &Schema, name: &str) -> Option<usize> {
        Rules { ignores_case: self.config().ignores_case, ..Rules::default() }
            .position(&schema.fields, name)
    }

    /// The columns that a record needs, unless an earlier record had the same schema.
    pub(crate) fn new_shape(&mut self, record: &Record) -> Result<Option<Shape>> {
        let Event::Write(Value::Struct(row)) = self.event(record)? else { return Ok(None) };
        let schema = row.schema();
        if self.is_declared() {
            return Ok(if self.config().appends { self.grown_shape(schema) } else { None });
        }
        if self.positions.get(schema).is_some() {
            return Ok(None);
        }

        if self.config().follows_migrations {
            let names = schema.fields().iter().filter_map(|field| {
                Some((field.name.to_string(), column_names::of_field(schema, field)?.to_owned()))
            });
            self.names.extend(names);
        }

        let field = |it: &connect::Field| types::field(self.column_name(&it.name), &it.schema);
        let mut fields = Vec::from_iter(schema.fields().iter().map(field));
        let uses_record_key = self.config().upserts && self.id_columns.is_empty();
        let key = record.key.value.as_struct().filter(|_| uses_record_key);
        let key = Vec::from_iter(key.into_iter().flat_map(|it| it.schema().fields()).map(field));

        let names = key.iter().map(|field| field.name.clone()).collect();
        for field in key {
            if !fields.iter().any(|known| known.name.eq_ignore_ascii_case(&field.name)) {
                fields.push(field);
            }
        }
        Ok(Some(Shape {
            fields: types::complete(fields, self.config().has_record_columns)?,
            key: names,
        }))
    }

    /// A topic's first records can have earlier types than the table had at CREATE SINK. So a
    /// column that they have dropped returns with its declared type, if that holds their values.
    pub(crate) fn with_declared_types(&self, shape: &Shape, schema: &Schema) -> Result<Vec<Field>> {
        let Some(columns) = &self.catalog.settings.declared else {
            return Ok(shape.fields.clone());
        };
        let declared = declared_fields(columns, false)?;

        let fields = shape.fields.iter().map(|field| {
            let is_wider = |it: &&Field| holds(&it.ty, &field.ty);
            let found = declared.iter().find(|it| it.name == field.name).filter(is_wider);
            found.filter(|_| self.position(schema, &field.name).is_none()).unwrap_or(field)
        });
        Ok(fields.cloned().collect())
    }

    /// `None` if the record has no row.
    pub(crate) fn columns_of_new_table(&mut self, record: &Record) -> Result<Option<Vec<Field>>> {
        match (self.new_shape(record)?, self.event(record)?) {
            (Some(shape), _) => Ok(Some(shape.fields)),
            (None, Event::Write(_)) => Err(ConnectError::data(format!(
                "The table {} cannot be created from a record without a schema. Create it first, \
                 use a converter with schemas, or declare a stream and use CREATE SINK.",
                self.table
            ))),
            (None, _) => Ok(None),
        }
    }

    pub(crate) fn warn_of_missing_column(&self, name: &str) {
        self.catalog.context.warn(format!(
            "The table {} lacks the field {name:.100}, or a part of it, so those values are not \
             stored. Add the column, or set iceberg.tables.evolve-schema-enabled for records with \
             schemas.",
            self.table
        ));
    }

    /// Reads a record, and sets [`Self::key`].
    pub(crate) fn read(&mut self, record: &SinkRecord, schema: &Schema) -> Result<Operation> {
        let mut row = vec![Datum::Null; schema.fields.len()];
        let mut unchanged = Vec::new();
        let is_delete = match self.event(&record.record)? {
            Event::None => return Ok(Operation::None),
            Event::Truncate => return Ok(Operation::Truncate),
            _ if self.is_declared() => !self.fill_declared(&record.record, schema, &mut row)?,
            Event::Write(value) => {
                self.fill_key(&record.record, None, schema, &mut row)?;
                let is_change = self.config().follows_migrations
                    || change_event::is_change_event(&record.record);
                let markers = (is_change && self.config().upserts).then_some(&mut unchanged);
                self.fill(value, schema, &mut row, markers)?;
                false
            }
            Event::Delete(before) => {
                self.fill_key(&record.record, Some(before), schema, &mut row)?;
                true
            }
        };

        if self.config().upserts && self.key.iter().all(|index| row[*index].is_null()) {
            // No row has a value for a key whose columns a migration has dropped, has just added,
            // or has given another kind of type.
            if is_delete && self.config().follows_migrations && self.key.is_empty() {
                return Ok(Operation::None);
            }
            return Err(ConnectError::data(format!(
                "The record has no key that the columns of {} can hold. Upsert mode needs a struct \
                 as the key, or iceberg.tables.default-id-columns.",
                self.table
            )));
        }
        if is_delete {
            return Ok(if self.config().upserts {
                Operation::Delete(row)
            } else {
                Operation::None
            });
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

    /// `deleted` is `Some` for a delete, with the earlier row if the record has it.
    fn fill_key(
        &mut self,
        record: &Record,
        deleted: Option<Option<&Value>>,
        schema: &Schema,
        row: &mut Row,
    ) -> Result<()> {
        if !self.config().upserts {
            return Ok(());
        }

        let key = &record.key.value;
        let positions: Option<Vec<usize>> = match (&self.id_columns[..], key) {
            ([], Value::Struct(key)) => self.positions_of(key, schema).iter().copied().collect(),
            ([], Value::Map(entries)) => {
                entries.iter().map(|(name, _)| self.position(schema, name.as_str()?)).collect()
            }
            (names, _) => names.iter().map(|name| self.position(schema, name)).collect(),
        };
        self.key = positions.unwrap_or_default();
        self.key.sort_unstable();

        match (deleted, key, &self.key[..]) {
            (_, _, []) => Ok(()),
            (None, ..) if !self.id_columns.is_empty() => Ok(()),
            (Some(Some(before)), ..) if !self.id_columns.is_empty() => {
                self.fill(before, schema, row, None)
            }
            (_, Value::Struct(_) | Value::Map(_), _) => self.fill(key, schema, row, None),
            (_, _, &[only]) => {
                // StringConverter gives this schema to every key, so it says nothing of the type.
                let key_schema = record.key.schema.as_ref().filter(|_| key.as_str().is_none());
                self.set(Input::Value(key, key_schema), schema, row, only)
            }
            _ => Ok(()),
        }
    }

    fn positions_of(&mut self, fields: &Struct, schema: &Schema) -> Arc<[Option<usize>]> {
        if let Some(positions) = self.positions.get(fields.schema()) {
            return Arc::clone(positions);
        }

        let position = |it: &connect::Field| {
            let position = self.position(schema, self.column_name(&it.name));
            position.filter(|at| !self.is_retyped(it, &schema.fields[*at]))
        };
        let positions: Arc<[_]> = fields.schema().fields().iter().map(position).collect();
        self.positions.insert(fields.schema(), Arc::clone(&positions));
        positions
    }

    /// Sets the columns of a struct, a map or a JSON text. `markers` collects unavailable values.
    fn fill(
        &mut self,
        value: &Value,
        schema: &Schema,
        row: &mut Row,
        mut markers: Option<&mut Vec<usize>>,
    ) -> Result<()> {
        if let Value::Struct(fields) = value {
            let positions = self.positions_of(fields, schema);
            for ((field, value), position) in fields.iter().zip(&*positions) {
                match (*position, &mut markers) {
                    (None, _) => {}
                    (Some(at), Some(markers)) if self.unavailable.matches(value) => {
                        markers.push(at)
                    }
                    (Some(at), _) => {
                        self.set(Input::Value(value, Some(&field.schema)), schema, row, at)?
                    }
                }
            }
            return Ok(());
        }

        let input = value.as_str().map_or(Input::Value(value, None), Input::Json);
        for (name, input) in input.members().ok_or_else(not_a_row)? {
            match (self.position(schema, &name), &mut markers) {
                (Some(at), Some(markers)) if self.is_marker(input) => markers.push(at),
                (Some(at), _) => {
                    self.set(input, schema, row, at)?;
                    if has_unknown_member(input, &schema.fields[at].ty) {
                        self.warn_of_missing_column(&name);
                    }
                }
                (None, _) if input.is_null() => {}
                (None, _) => self.warn_of_missing_column(&name),
            }
        }
        Ok(())
    }

    /// Without a schema, the marker of a binary column is in Base64.
    fn is_marker(&self, input: Input<'_>) -> bool {
        let text = match input {
            Input::Value(value, _) if self.unavailable.matches(value) => return true,
            Input::Value(value, _) => value.as_str(),
            Input::Json(json) => Some(json.trim_matches(['[', '"', ']'])),
        };
        matches!(text, Some(UNAVAILABLE | UNAVAILABLE_IN_BASE64))
    }

    fn set(&self, input: Input<'_>, schema: &Schema, row: &mut Row, index: usize) -> Result<()> {
        let field = &schema.fields[index];
        if let Input::Value(value, Some(of_value)) = input
            && !value.is_null()
            && !accepts(&field.ty, of_value, self.origin())
        {
            return Err(self.other_kind(field, &types::type_of(of_value)));
        }

        row[index] =
            input.convert(field, self.config().defaults).ok_or_else(|| self.misfit(field))?;
        Ok(())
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
            match datum {
                Some(datum) if schema.fields[at].ty == COLUMNS[index].1 => row[at] = datum,
                _ => self.set(Input::Value(&record_value(record, index), None), schema, row, at)?,
            }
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

/// Whether a value without a schema has a nested field that its column lacks.
fn has_unknown_member(input: Input<'_>, ty: &Type) -> bool {
    let members = || input.members().unwrap_or_default();
    match ty {
        Type::List(item) => {
            input.items().into_iter().flatten().any(|it| has_unknown_member(it, &item.ty))
        }
        Type::Map(entry) => members().iter().any(|(_, it)| has_unknown_member(*it, &entry[1].ty)),
        Type::Struct(fields) => members().chunks(1).any(|one| {
            match fields.iter().find(|field| member(one, &field.name).is_some()) {
                Some(field) => has_unknown_member(one[0].1, &field.ty),
                None => !one[0].1.is_null(),
            }
        }),
        _ => false,
    }
}

fn not_a_row() -> ConnectError {
    ConnectError::data("The record's value must be a struct, a map or a JSON object.")
}
