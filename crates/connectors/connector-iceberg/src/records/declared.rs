//! Reads the records of a stream, a table or a view by the columns that CREATE SINK has declared.
//! As in SQL, a missing field is NULL, and other fields are ignored, unless a stream's schema has
//! gained them.

use headwater_connect_data::{ConnectError, Record, Result, SchemaType, Value};
use headwater_connector_api::provisioning::Column;
use headwater_iceberg::datum::Row;
use headwater_iceberg::schema::Schema;

use super::Mapper;
use super::events::is_json_envelope;
use super::json_row::JsonColumns;
use super::values::{Input, Member, member};

impl Mapper {
    /// Returns false for a tombstone, of which only the key is read.
    pub(super) fn fill_declared(
        &mut self,
        record: &Record,
        schema: &Schema,
        row: &mut Row,
    ) -> Result<bool> {
        let columns = self.catalog.settings.declared.as_deref().unwrap_or_default();
        if self.declared_positions.is_empty() {
            self.declared_positions =
                columns.iter().map(|it| self.position(schema, &it.name)).collect();
            let key = columns.iter().zip(&self.declared_positions).filter(|(it, _)| it.is_key);
            self.key = key.filter_map(|(_, position)| *position).collect();
            self.key.sort_unstable();
            self.json_columns = JsonColumns::new(columns, &self.declared_positions);
        }

        let key = key_members(record, columns, self.config().has_json_keys)?;
        let value = match &record.value.value {
            Value::Null => None,
            Value::String(text) if self.fill_from_json(text, schema, row) => Some(Vec::new()),
            Value::String(text) if text.trim() == "null" => None,
            Value::String(text) => {
                Some(Input::Json(text).members().ok_or_else(|| self.not_a_row())?)
            }
            other => Some(Input::Value(other, None).members().ok_or_else(|| self.not_a_row())?),
        };
        if value.as_ref().is_some_and(|members| is_wrapped(members, columns)) {
            return Err(ConnectError::data(
                "The record has Connect's JSON envelope. Create the sink from a query's result.",
            ));
        }

        for (column, position) in columns.iter().zip(&self.declared_positions) {
            let members = if column.is_key { Some(&key) } else { value.as_ref() };
            let members = members.filter(|it| !it.is_empty());
            let Some(input) = members.and_then(|it| member(it, &column.field)) else { continue };
            let dropped = || {
                ConnectError::fatal(format!(
                    "The column {} of {} was dropped.",
                    column.name, self.table
                ))
            };
            let at = position.ok_or_else(dropped)?;
            row[at] = self.convert(input, &schema.fields[at])?;
        }

        if let (Value::Struct(fields), Some(members)) = (&record.value.value, &value) {
            for (index, name) in self.added_fields.get(fields.schema()).into_iter().flatten() {
                let lacks =
                    || ConnectError::data(format!("{} lacks the column {name}.", self.table));
                let at = self.position(schema, name).ok_or_else(lacks)?;
                row[at] = self.convert(members[*index].1, &schema.fields[at])?;
            }
        }
        Ok(value.is_some())
    }

    fn fill_from_json(&self, text: &str, schema: &Schema, row: &mut Row) -> bool {
        self.json_columns
            .as_ref()
            .is_some_and(|columns| columns.fill(text, schema, &self.conversion, row))
    }
}

/// A key of one column need not be wrapped in a struct.
fn key_members<'a>(
    record: &'a Record,
    columns: &'a [Column],
    is_json: bool,
) -> Result<Vec<Member<'a>>> {
    let input = match &record.key.value {
        _ if !columns.iter().any(|column| column.is_key) => return Ok(Vec::new()),
        Value::Null => return Ok(Vec::new()),
        Value::String(text) if is_json => Input::Json(text.trim()),
        value => Input::Value(value, record.key.schema.as_ref()),
    };

    let mut key = columns.iter().filter(|column| column.is_key);
    let is_nested =
        |it: &Column| matches!(it.schema.schema_type(), SchemaType::Struct | SchemaType::Map);
    match (key.next(), key.next(), input.members()) {
        (None, ..) => Ok(Vec::new()),
        (Some(only), None, members) if members.is_none() || is_nested(only) => {
            Ok(vec![(only.field.as_str().into(), input)])
        }
        (.., members) => {
            members.ok_or_else(|| ConnectError::data("The record's key is not a struct."))
        }
    }
}

/// Every column would be NULL, because the fields are inside the payload.
fn is_wrapped(members: &[Member<'_>], columns: &[Column]) -> bool {
    is_json_envelope(members) && !columns.iter().any(|it| it.field.eq_ignore_ascii_case("schema"))
}
