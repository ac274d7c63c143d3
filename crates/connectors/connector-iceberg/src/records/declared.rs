//! Reads the records of a stream, a table or a view by the columns that CREATE SINK has declared.
//! As in SQL, a missing field is NULL, and other fields are ignored, unless a stream's schema has
//! gained them.

use headwater_connect_data::{
    ConnectError, Header, Record, Result, SchemaAndValue, SchemaType, Value,
};
use headwater_connector_api::provisioning::Column;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::Schema;

use super::Mapper;
use super::events::is_json_envelope;
use super::json_row::JsonColumns;
use super::values::{Input, Member, member};
use crate::layout::{Encoding, Part};

/// A declared column, with its index in the table unless that has lost it.
pub(super) type Placed<'a> = (&'a Column, Option<usize>);

impl Mapper {
    /// Finds the declared columns in the table, unless that has not changed since the last call.
    pub(super) fn place_declared(&mut self, schema: &Schema) {
        if !self.declared_positions.is_empty() {
            return;
        }

        let columns = self.catalog.settings.declared.iter().flatten();
        self.declared_positions = columns.map(|it| self.position(schema, &it.name)).collect();
        let columns = self.catalog.settings.declared.iter().flatten();
        for (column, position) in columns.zip(&self.declared_positions) {
            let Some(at) = position else { continue };
            self.conversion.names.declare(&schema.fields[*at], &column.schema);
        }

        self.key = self.declared(Part::Key).filter_map(|(_, position)| position).collect();
        self.key.sort_unstable();
        self.json_columns = JsonColumns::new(self.declared(Part::Value));
    }

    pub(super) fn declared(&self, part: Part) -> impl Iterator<Item = Placed<'_>> {
        let settings = &self.catalog.settings;
        let columns =
            settings.declared.iter().flatten().zip(self.declared_positions.iter().copied());
        columns.filter(move |(column, _)| settings.layout.part_of(column) == part)
    }

    /// Returns false for a tombstone, of which only the key is read.
    pub(super) fn fill_declared(
        &mut self,
        record: &Record,
        schema: &Schema,
        row: &mut [Datum],
    ) -> Result<bool> {
        self.place_declared(schema);
        self.fill_declared_key(&record.key, schema, row)?;
        let has_value = self.fill_declared_value(&record.value, schema, row)?;
        if has_value && !self.catalog.settings.layout.headers.is_empty() {
            self.fill_headers(&record.headers, schema, row)?;
        }
        Ok(has_value)
    }

    pub(super) fn set(
        &self,
        (column, position): Placed<'_>,
        input: Input<'_>,
        schema: &Schema,
        row: &mut [Datum],
    ) -> Result<()> {
        let (name, table) = (&column.name, &self.table);
        let dropped = || ConnectError::fatal(format!("The column {name} of {table} was dropped."));
        let at = position.ok_or_else(dropped)?;
        row[at] = self.convert(input, &schema.fields[at])?;
        Ok(())
    }

    fn set_members(
        &self,
        (part, members): (Part, &[Member<'_>]),
        schema: &Schema,
        row: &mut [Datum],
    ) -> Result<()> {
        self.declared(part).try_for_each(|placed| {
            member(members, &placed.0.field).map_or(Ok(()), |it| self.set(placed, it, schema, row))
        })
    }

    /// A key of one column need not be wrapped in a struct.
    pub(super) fn fill_declared_key(
        &self,
        key: &SchemaAndValue,
        schema: &Schema,
        row: &mut [Datum],
    ) -> Result<()> {
        let mut columns = self.declared(Part::Key);
        let Some(first) = columns.next() else { return Ok(()) };
        let input = match (&key.value, self.catalog.settings.layout.key) {
            (Value::Null, _) => return Ok(()),
            (Value::String(line), Encoding::Delimited(delimiter)) => {
                return self.fill_delimited((Part::Key, line, delimiter), schema, row);
            }
            (Value::String(text), _) if self.config().has_json_keys => {
                Input::Json(text.trim(), key.schema.as_ref())
            }
            (value, _) if self.config().has_binary_keys() => Input::Value(value, None),
            (value, _) => Input::Value(value, key.schema.as_ref()),
        };

        let is_only = columns.next().is_none();
        let is_nested =
            matches!(first.0.schema.schema_type(), SchemaType::Struct | SchemaType::Map);
        match input.members().filter(|_| !(is_only && is_nested)) {
            Some(members) => self.set_members((Part::Key, &members), schema, row),
            None if is_only => self.set(first, input, schema, row),
            None => Err(ConnectError::data("The record's key is not a struct.")),
        }
    }

    fn fill_declared_value(
        &self,
        SchemaAndValue { schema: of_value, value }: &SchemaAndValue,
        schema: &Schema,
        row: &mut [Datum],
    ) -> Result<bool> {
        let encoding = self.catalog.settings.layout.value;
        let input = match (value, encoding) {
            (Value::String(line), Encoding::Delimited(delimiter)) => {
                self.fill_delimited((Part::Value, line, delimiter), schema, row)?;
                return Ok(true);
            }
            // The format KAFKA stores a date or a time as a plain number.
            (_, Encoding::Kafka) => Input::Value(value, None),
            (Value::String(text), _) if !self.config().has_avro_values() => {
                Input::Json(text.trim_start_matches('\u{feff}').trim(), of_value.as_ref())
            }
            _ => Input::Value(value, of_value.as_ref()),
        };

        if input.is_null() {
            return Ok(false);
        } else if encoding == Encoding::Fields {
            self.fill_fields(input, schema, row)?;
        } else if !input.is_valid() {
            return Err(self.unreadable("The record's value is not JSON."));
        } else if let Some(only) = self.declared(Part::Value).next() {
            self.set(only, input, schema, row)?;
        }
        Ok(true)
    }

    fn fill_fields(&self, input: Input<'_>, schema: &Schema, row: &mut [Datum]) -> Result<()> {
        if let (Input::Json(text, of_json), Some(columns)) = (input, &self.json_columns)
            && of_json.is_none_or(|it| it.schema_type().is_primitive())
            && columns.fill(text, (schema, &self.conversion), row, &mut [])
        {
            return Ok(());
        }

        // Every column would be NULL, because the fields are inside the payload.
        let members = input.members().ok_or_else(|| self.not_a_row())?;
        let is_schema = |(column, _): Placed<'_>| column.field.eq_ignore_ascii_case("schema");
        if is_json_envelope(&members) && !self.declared(Part::Value).any(is_schema) {
            return Err(ConnectError::data(
                "The record has Connect's JSON envelope. Create the sink from a query's result.",
            ));
        }
        self.set_members((Part::Value, &members), schema, row)?;

        let Input::Value(Value::Struct(fields), _) = input else { return Ok(()) };
        for (index, name) in self.added_fields.get(fields.schema()).into_iter().flatten() {
            let lacks = || ConnectError::data(format!("{} lacks the column {name}.", self.table));
            let at = self.position(schema, name).ok_or_else(lacks)?;
            row[at] = self.convert(members[*index].1, &schema.fields[at])?;
        }
        Ok(())
    }

    /// A column has the last header with its name, or the list of all headers.
    fn fill_headers(&self, headers: &[Header], schema: &Schema, row: &mut [Datum]) -> Result<()> {
        let entry = |Header { key, value }: &Header| {
            Value::Map(vec![
                ("key".into(), Value::String(key.clone())),
                ("value".into(), value.value.clone()),
            ])
        };

        self.declared(Part::Headers).try_for_each(|placed| {
            let value = match &self.catalog.settings.layout.headers[&placed.0.field] {
                Some(name) => {
                    let last = headers.iter().rfind(|header| *header.key == **name);
                    last.map_or(Value::Null, |header| header.value.value.clone())
                }
                None => Value::Array(headers.iter().map(entry).collect()),
            };
            self.set(placed, Input::Value(&value, None), schema, row)
        })
    }
}
