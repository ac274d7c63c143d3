//! Gives records the column names of an owned table, and also its types if those are declared.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use headwater_change_events::{Adjustment, column_names};
use headwater_connect_data::json::{self, Members, Options};
use headwater_connect_data::{
    BigDecimal, ConnectError, Field, Record, Result, Schema, SchemaAndValue, SchemaBuilder,
    SchemaCache, SchemaType, Struct, Value, decimal_from_bytes,
};
use headwater_connector_api::SinkRecord;
use headwater_connector_api::provisioning::Column;
use headwater_database::Connection;

use crate::sink::owned_table::OwnedTable;
use crate::sink::settings::Settings;
use crate::sink::types::LogicalType;
use crate::time::{self, DAY, MILLISECOND, Nanos};

pub(in crate::sink) enum Conformer {
    Captured(ColumnNames),
    Declared { key: Projection, value: Projection, has_json_keys: bool },
}

impl Conformer {
    /// `None` if the sink owns no table.
    pub(in crate::sink) async fn open(
        settings: &Settings,
        connection: &mut Connection,
    ) -> Result<Option<Self>> {
        let Some(owned) = &settings.owned else { return Ok(None) };
        if !owned.follows_migrations {
            return Ok(Some(Self::declared(owned)));
        }

        // A stored record may lack the names of some columns.
        let mut names = ColumnNames::default();
        let declared = owned.columns.iter();
        names.by_field.extend(declared.map(|column| (column.field.clone(), column.name.clone())));

        // Keys do not name their columns, and a delete can be a task's first record.
        for column in connection.table(&owned.name).await?.into_iter().flat_map(|it| it.primary_key)
        {
            for adjustment in [Adjustment::Avro, Adjustment::AvroUnicode] {
                names.by_field.insert(adjustment.field_name(&column), column.clone());
            }
        }
        Ok(Some(Self::Captured(names)))
    }

    fn declared(OwnedTable { columns, has_json_keys, .. }: &OwnedTable) -> Self {
        let [key, value] = [true, false].map(|is_key| Projection::new(columns, is_key));
        Self::Declared { key, value, has_json_keys: *has_json_keys }
    }

    /// Returns a record for each record, and by index the errors of those that do not fit the table.
    pub(in crate::sink) fn conform_all(
        &mut self,
        records: &[SinkRecord],
    ) -> (Vec<SinkRecord>, BTreeMap<usize, ConnectError>) {
        let mut records = records.to_vec();
        let outcomes = records.iter_mut().map(|it| self.conform(&mut it.record)).enumerate();
        let errors =
            outcomes.filter_map(|(index, outcome)| Some((index, outcome.err()?))).collect();
        (records, errors)
    }

    pub(in crate::sink) fn conform(&mut self, record: &mut Record) -> Result<()> {
        let (key, value, has_json_keys) = match self {
            Self::Declared { key, value, has_json_keys } => (key, value, *has_json_keys),
            Self::Captured(names) => {
                names.rename(&mut record.value)?;
                return names.rename(&mut record.key);
            }
        };

        // The record is no longer a change event whose schema the table should follow.
        record.headers.clear();
        record.key = match record.key.value.as_str() {
            Some(text) if has_json_keys => key.read_key(Input::Json(text))?,
            _ => key.read_key(Input::Value(&record.key.value, record.key.schema.as_ref()))?,
        };
        record.value = match &record.value.value {
            Value::Null => SchemaAndValue::NULL,
            Value::String(text) if text.trim() == "null" => SchemaAndValue::NULL,
            Value::String(text) => value.read(Input::Json(text))?,
            other => value.read(Input::Value(other, None))?,
        };
        Ok(())
    }
}

/// Restores the column names that a source has adjusted for Avro.
#[derive(Default)]
pub(in crate::sink) struct ColumnNames {
    by_field: HashMap<String, String>,
    schemas: SchemaCache<Schema>,
}

impl ColumnNames {
    fn rename(&mut self, data: &mut SchemaAndValue) -> Result<()> {
        let Some(original) = data.value.as_struct().map(|it| it.schema().clone()) else {
            return Ok(());
        };
        if self.schemas.get(&original).is_none() {
            self.learn(&original);
        }

        let schema = self.schemas.get_or_try_insert(&original, || {
            let renamed = original.fields().iter().map(|Field { name, schema }| Field {
                name: self
                    .by_field
                    .get(&**name)
                    .map_or_else(|| name.clone(), |it| it.as_str().into()),
                schema: schema.clone(),
            });
            SchemaBuilder::structure().fields(renamed).try_build()
        })?;
        if let Value::Struct(fields) = std::mem::take(&mut data.value) {
            *data = Struct::from_values(schema.clone(), fields.into_values()).into();
        }
        Ok(())
    }

    fn learn(&mut self, row: &Schema) {
        for field in row.fields() {
            let Some(column) = column_names::of_field(row, field) else { continue };
            let former = self.by_field.insert(field.name.to_string(), column.to_owned());
            if former.as_deref() != Some(column) {
                self.schemas = SchemaCache::default();
            }
        }
    }
}

/// The declared columns of a key or of a value.
pub(in crate::sink) struct Projection {
    schema: Schema,
    /// The field from which each column is read.
    fields: Vec<String>,
}

impl Projection {
    fn new(columns: &[Column], is_key: bool) -> Self {
        let columns = columns.iter().filter(|column| column.is_key == is_key);
        let field =
            |it: &Column| Field { name: it.name.as_str().into(), schema: it.schema.clone() };
        Self {
            schema: SchemaBuilder::structure().fields(columns.clone().map(field)).build(),
            fields: columns.map(|column| column.field.clone()).collect(),
        }
    }

    /// A key of one column need not be wrapped in a struct.
    fn read_key(&self, input: Input<'_>) -> Result<SchemaAndValue> {
        match self.schema.fields() {
            [only]
                if only.schema.schema_type() == SchemaType::Struct || input.members().is_none() =>
            {
                self.build([Some(input)])
            }
            _ => self.read(input),
        }
    }

    fn read(&self, input: Input<'_>) -> Result<SchemaAndValue> {
        let members = input
            .members()
            .ok_or_else(|| ConnectError::data("Expected a struct or a JSON object."))?;

        // Every column would be NULL, because the fields are inside the payload.
        let is_declared = |name: &str| self.fields.iter().any(|it| it.eq_ignore_ascii_case(name));
        let has_undeclared = |name: &str| members.get(name).is_some() && !is_declared(name);
        if members.iter().count() == 2
            && has_undeclared("schema")
            && members.get("payload").is_some()
        {
            return Err(ConnectError::data(
                "The record has Connect's JSON envelope. Create the sink from a materialized view.",
            ));
        }

        self.build(self.fields.iter().map(|field| members.get(field)))
    }

    fn build<'a>(
        &self,
        inputs: impl IntoIterator<Item = Option<Input<'a>>>,
    ) -> Result<SchemaAndValue> {
        let values =
            self.schema.fields().iter().zip(inputs).map(|(Field { name, schema }, input)| {
                input.map_or(Some(Value::Null), |input| input.convert(schema)).ok_or_else(|| {
                    ConnectError::data(format!(
                        "The value does not have the type of the column {name:?}."
                    ))
                })
            });
        Ok(Struct::from_values(self.schema.clone(), values.collect::<Result<_>>()?).into())
    }
}

/// A part of a record. JSON stays text until its type is known, so that no number is rounded.
#[derive(Clone, Copy)]
enum Input<'a> {
    Value(&'a Value, Option<&'a Schema>),
    Json(&'a str),
}

/// The members of a JSON object, a struct or a map.
enum Object<'a> {
    Json(Members<'a>),
    Values(Vec<(&'a str, Input<'a>)>),
}

impl<'a> Object<'a> {
    fn iter(&self) -> impl Iterator<Item = (&str, Input<'a>)> {
        let (json, values) = match self {
            Self::Json(members) => (Some(members.iter()), &[][..]),
            Self::Values(values) => (None, &values[..]),
        };
        let json = json.into_iter().flatten().map(|(name, text)| (name, Input::Json(text)));
        json.chain(values.iter().map(|(name, input)| (&**name, *input)))
    }

    /// Finds a member as SQL does: by its exact name, or else ignoring case.
    fn get(&self, wanted: &str) -> Option<Input<'a>> {
        let exact = self.iter().find(|(name, _)| *name == wanted);
        let similar = || self.iter().find(|(name, _)| name.eq_ignore_ascii_case(wanted));
        exact.or_else(similar).map(|(_, input)| input)
    }
}

impl<'a> Input<'a> {
    fn members(self) -> Option<Object<'a>> {
        match self {
            Self::Json(text) => Members::parse(text).ok()?.map(Object::Json),
            Self::Value(Value::Struct(fields), _) => {
                let members = fields
                    .iter()
                    .map(|(it, value)| (&*it.name, Self::Value(value, Some(&it.schema))));
                Some(Object::Values(members.collect()))
            }
            Self::Value(Value::Map(entries), schema) => {
                let schema = schema.and_then(Schema::value_schema);
                let members = entries
                    .iter()
                    .map(|(key, value)| Some((key.as_str()?, Self::Value(value, schema))));
                members.collect::<Option<_>>().map(Object::Values)
            }
            Self::Value(..) => None,
        }
    }

    fn items(self) -> Option<Vec<Self>> {
        match self {
            Self::Json(text) => {
                let items: Vec<&serde_json::value::RawValue> = serde_json::from_str(text).ok()?;
                Some(items.into_iter().map(|item| Self::Json(item.get())).collect())
            }
            Self::Value(Value::Array(items), schema) => {
                let schema = schema.and_then(Schema::value_schema);
                Some(items.iter().map(|item| Self::Value(item, schema)).collect())
            }
            Self::Value(..) => None,
        }
    }

    /// The same value in the type `target`; `None` if it has no such form.
    fn convert(self, target: &Schema) -> Option<Value> {
        match (self, target.schema_type()) {
            (Self::Json("null") | Self::Value(Value::Null, _), _) => Some(Value::Null),
            (_, SchemaType::Array) => {
                let items = self.items()?.into_iter().map(|it| it.convert(target.value_schema()?));
                items.collect::<Option<_>>().map(Value::Array)
            }
            (_, SchemaType::Map) => {
                let entry = |(key, it): (&str, Self)| {
                    Some((key.into(), it.convert(target.value_schema()?)?))
                };
                self.members()?.iter().map(entry).collect::<Option<_>>().map(Value::map)
            }
            (_, SchemaType::Struct) => {
                let members = self.members()?;
                let values = target.fields().iter().map(|Field { name, schema }| {
                    members.get(name).map_or(Some(Value::Null), |it| it.convert(schema))
                });
                Some(Struct::from_values(target.clone(), values.collect::<Option<_>>()?).into())
            }
            (Self::Json(text), SchemaType::Bytes) if target.logical().is_none() => {
                json::read(text, Some(target), Options::default()).ok()
            }
            (Self::Json(text), _) => scalar(&unquoted(text), LogicalType::Plain, target),
            (Self::Value(value, schema), _) => {
                scalar(value, schema.map_or(LogicalType::Plain, LogicalType::of), target)
            }
        }
    }
}

/// The content of a JSON string, and any other text as it is.
fn unquoted(json: &str) -> Value {
    // A parser's error would cost more than the conversion of a number.
    if !json.trim_start().starts_with('"') {
        return json.into();
    }
    let parsed = match json.contains('\\') {
        true => serde_json::from_str::<String>(json).map(Value::from),
        false => serde_json::from_str::<&str>(json).map(Value::from),
    };
    parsed.unwrap_or_else(|_| json.into())
}

fn scalar(value: &Value, meaning: LogicalType, target: &Schema) -> Option<Value> {
    let in_units = |unit: Nanos, default_unit: Nanos| {
        i64::try_from(nanos(value, meaning, default_unit)?.div_euclid(unit)).ok()
    };

    Some(match (LogicalType::of(target), target.schema_type()) {
        (LogicalType::Date, _) => Value::Date(in_units(DAY, DAY)?.try_into().ok()?),
        (LogicalType::LocalTimestamp(_), _) if value.as_str() == Some("infinity") => {
            i64::MAX.into()
        }
        (LogicalType::LocalTimestamp(_), _) if value.as_str() == Some("-infinity") => {
            i64::MIN.into()
        }
        (LogicalType::Time(unit) | LogicalType::LocalTimestamp(unit), _) => {
            in_units(unit, MILLISECOND)?.into()
        }
        _ if value.has_type_of(target) => value.clone(),
        (LogicalType::Decimal { .. }, _) => text(value)?.parse::<BigDecimal>().ok()?.into(),
        (_, SchemaType::Boolean) => Value::Boolean(text(value)?.parse().ok()?),
        (_, SchemaType::Int32) => Value::Int32(text(value)?.parse().ok()?),
        (_, SchemaType::Int64) => Value::Int64(text(value)?.parse().ok()?),
        (_, SchemaType::Float64) => Value::Float64(text(value)?.parse().ok()?),
        (_, SchemaType::String) => Value::from(&*text(value)?),
        _ => return None,
    })
}

/// A date or a time in nanoseconds. A number without a logical type counts `default_unit`s.
fn nanos(value: &Value, meaning: LogicalType, default_unit: Nanos) -> Option<Nanos> {
    let unit = match meaning {
        LogicalType::Date => DAY,
        LogicalType::Time(unit) | LogicalType::LocalTimestamp(unit) => unit,
        _ => default_unit,
    };

    match (value.epoch_ms(), value.as_i64().or_else(|| value.as_str()?.parse().ok())) {
        (Some(ms), _) => Some(Nanos::from(ms) * MILLISECOND),
        (_, Some(count)) => Some(Nanos::from(count) * unit),
        _ => {
            let text = value.as_str()?;
            let time_of_day =
                || time::parse_time(text.trim_end_matches('Z')).filter(|_| text.contains(':'));
            time::parse_timestamp(text).or_else(time_of_day)
        }
    }
}

fn text(value: &Value) -> Option<Cow<'_, str>> {
    Some(Cow::Owned(match (value, value.get("value"), value.get("scale")) {
        (Value::String(text), ..) => return Some(Cow::Borrowed(text)),
        (Value::Boolean(flag), ..) => flag.to_string(),
        (Value::Float32(number), ..) => number.to_string(),
        (Value::Float64(number), ..) => number.to_string(),
        (Value::Decimal(number), ..) => number.to_plain_string(),
        // This is Debezium's decimal with a variable scale.
        (_, Some(Value::Bytes(bytes)), Some(Value::Int32(scale))) => {
            decimal_from_bytes(bytes, *scale).to_string()
        }
        _ => value.as_i64()?.to_string(),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_members_get_the_types_of_their_columns() {
        let columns = [
            ("ID", SchemaType::Int64, Value::Int64(9_007_199_254_740_993)),
            ("quoted", SchemaType::Int32, Value::Int32(7)),
            ("plain", SchemaType::String, "é".into()),
            ("escaped", SchemaType::String, "a\"\n".into()),
            ("number", SchemaType::String, "1.50".into()),
            ("absent", SchemaType::Boolean, Value::Null),
        ];
        let fields = columns
            .iter()
            .map(|(name, kind, _)| Field { name: (*name).into(), schema: Schema::optional(*kind) });
        let projection = Projection {
            schema: SchemaBuilder::structure().fields(fields).build(),
            fields: columns.iter().map(|it| it.0.to_owned()).collect(),
        };

        let json = r#"{"id": 9007199254740993, "quoted": "7", "PLAIN": "x", "plain": "é",
                       "escaped": "a\"\n", "number": 1.50}"#;
        let row = projection.read(Input::Json(json)).expect("the members fit");
        assert_eq!(row.value.as_struct().expect("a row").values(), columns.map(|it| it.2));
        assert!(projection.read(Input::Json(r#"{"id": "x"}"#)).is_err());
    }
}
