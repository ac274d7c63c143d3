//! Converts Connect schemas and values to Avro.

use headwater_connect_data::{ConnectError, Encoding, Logical, Result, Schema, SchemaType, Value};
use headwater_schema::binary::avro::{write_block, write_bytes, write_long};

use super::{ANYTHING, ANYTHING_FIELDS, DEFAULT_NAME, DEFAULT_PRECISION, PRECISION};
use crate::document::{self, Object};
use crate::names;
use crate::settings::Options;
use crate::wire::{checked, in_field, unscaled};

pub(crate) fn schema_text(schema: Option<&Schema>, options: &Options) -> Result<String> {
    let mut types = Types { options, records: Vec::new() };
    document::print(&schema.map_or_else(|| Ok(anything_schema()), |schema| types.nullable(schema))?)
}

fn anything_schema() -> Value {
    let field = |name: &str, field_type: Value| {
        Object::default().with("name", name).with("type", field_type)
    };
    let record = |name: &str, fields: Vec<Value>| {
        Object::of_type("record").with("name", name).with("fields", fields)
    };
    let array = |items: Value| Value::from(Object::of_type("array").with("items", items));
    let entry =
        record("MapEntry", ["key", "value"].map(|name| field(name, ANYTHING.into()).into()).into());
    let primitives = ["boolean", "bytes", "double", "float", "int", "long", "string"]
        .map(|name| (name, Value::from(name)));
    let kinds = primitives
        .into_iter()
        .chain([("array", array(ANYTHING.into())), ("map", array(entry.into()))]);
    let fields = kinds.map(|(name, kind)| {
        field(name, vec!["null".into(), kind].into()).with_nullable("default", Value::Null).into()
    });
    record(ANYTHING, fields.collect()).into()
}

/// Whether `null` is the first branch of an optional schema's union. Avro requires a default value
/// to match the first branch.
fn is_null_first(schema: &Schema) -> bool {
    schema.default_value().is_none() || schema.schema_type() == SchemaType::Struct
}

struct Types<'a> {
    options: &'a Options,
    /// The Avro record types already defined in the generated schema. Later uses refer to them by
    /// name.
    records: Vec<(String, Schema)>,
}

impl Types<'_> {
    fn nullable(&mut self, schema: &Schema) -> Result<Value> {
        let required = self.required(schema)?;
        Ok(match (schema.is_optional(), is_null_first(schema)) {
            (false, _) => required,
            (true, true) => vec!["null".into(), required].into(),
            (true, false) => vec![required, "null".into()].into(),
        })
    }

    fn required(&mut self, schema: &Schema) -> Result<Value> {
        let nested = || {
            schema.value_schema().ok_or_else(|| {
                ConnectError::data("The schema of an array or map has no schema for its items")
            })
        };

        let object = match (schema.schema_type(), schema.logical()) {
            (_, Some(Logical::Decimal { scale })) => {
                let precision =
                    schema.parameter(PRECISION).and_then(|precision| precision.parse().ok());
                Object::of_type("bytes")
                    .with("scale", scale)
                    .with("precision", precision.unwrap_or(DEFAULT_PRECISION))
            }
            (SchemaType::Int8 | SchemaType::Int16 | SchemaType::Int32, _) => Object::of_type("int"),
            (SchemaType::Int64, _) => Object::of_type("long"),
            (SchemaType::Float32, _) => Object::of_type("float"),
            (SchemaType::Float64, _) => Object::of_type("double"),
            (SchemaType::Boolean, _) => Object::of_type("boolean"),
            (SchemaType::String, _) => Object::of_type("string"),
            (SchemaType::Bytes, _) => Object::of_type("bytes"),
            (SchemaType::Array, _) => {
                Object::of_type("array").with("items", self.nullable(nested()?)?)
            }
            (SchemaType::Map, _)
                if schema
                    .key_schema()
                    .is_some_and(|keys| keys.schema_type() == SchemaType::String) =>
            {
                Object::of_type("map").with("values", self.nullable(nested()?)?)
            }
            (SchemaType::Map, _) => {
                return Err(ConnectError::data(
                    "Only maps with string keys can be written as Avro",
                ));
            }
            (SchemaType::Struct, _) => match self.record_name(schema)? {
                (name, true) => self.record(name, schema)?,
                (name, false) => return Ok(name.into()),
            },
        };

        let logical_type = schema.logical().map(|logical| match logical {
            Logical::Decimal { .. } => "decimal",
            Logical::Date => "date",
            Logical::Time => "time-millis",
            Logical::Timestamp => "timestamp-millis",
        });
        let object = if self.options.has_connect_metadata {
            self.with_metadata(object, schema)?
        } else {
            object
        };
        Ok(object.with("logicalType", logical_type).into())
    }

    /// Adds the `connect.*` properties to an Avro schema, in Confluent's order, so that the same
    /// Connect schema gets the same schema id.
    fn with_metadata(&self, object: Object, schema: &Schema) -> Result<Object> {
        let narrow_type = matches!(schema.schema_type(), SchemaType::Int8 | SchemaType::Int16)
            .then(|| schema.schema_type().name().to_lowercase());
        Ok(object
            .with("connect.doc", schema.doc())
            .with_connect_metadata(schema)
            .with(
                "connect.default",
                schema.default_value().map(|default| self.default(default)).transpose()?,
            )
            .with("connect.name", schema.name())
            .with("connect.type", narrow_type))
    }

    /// The Avro record name for a Connect struct schema, and whether this is the record type's
    /// first occurrence in the generated schema.
    fn record_name(&mut self, schema: &Schema) -> Result<(String, bool)> {
        let same = self
            .records
            .iter()
            .find(|(_, known)| known.name() == schema.name() && known.fields() == schema.fields());
        if let Some((name, _)) = same {
            return Ok((name.clone(), false));
        }
        let name = match (
            schema.name(),
            self.records.iter().filter(|(_, known)| known.name().is_none()).count(),
        ) {
            (Some(name), _) => names::full_name(name, self.options.scrubs_names)?,
            (None, 0) => DEFAULT_NAME.to_owned(),
            (None, earlier) => format!("{DEFAULT_NAME}{}", earlier + 1),
        };
        if self.records.iter().any(|(known, _)| *known == name) {
            return Err(ConnectError::data(format!(
                "Two different structs have the name {name}, which Avro does not allow"
            )));
        }
        self.records.push((name.clone(), schema.clone()));
        Ok((name, true))
    }

    fn record(&mut self, name: String, schema: &Schema) -> Result<Object> {
        let is_marked = self.options.marks_rows && self.records.len() == 1;

        let mut fields = Vec::new();
        for field in schema.fields() {
            let object = Object::default()
                .with("name", names::identifier(&field.name, self.options.scrubs_names)?)
                .with("type", self.nullable(&field.schema).map_err(in_field(&field.name))?);
            fields.push(Value::from(match field.schema.default_value() {
                _ if field.schema.is_optional() && is_null_first(&field.schema) => {
                    object.with_nullable("default", Value::Null)
                }
                Some(default) => object.with("default", self.default(default)?),
                None => object,
            }));
        }
        let (namespace, name) = name.rsplit_once('.').unwrap_or(("", &name));
        Ok(Object::of_type("record")
            .with("name", name)
            .with("namespace", namespace)
            .with("fields", fields)
            .with("headwater.source.row", is_marked.then_some(true)))
    }

    /// Converts a Connect default value to Avro's JSON encoding, which represents bytes as a string
    /// with one character per byte.
    fn default(&self, value: &Value) -> Result<Value> {
        let latin1 =
            |bytes: &[u8]| bytes.iter().copied().map(char::from).collect::<String>().into();
        Ok(match value {
            Value::Bytes(bytes) => latin1(bytes),
            Value::Decimal(decimal) => latin1(&headwater_connect_data::decimal_to_bytes(decimal)),
            Value::Date(number) | Value::Time(number) => Value::Int32(*number),
            Value::Timestamp(number) => Value::Int64(*number),
            Value::Array(items) => {
                Value::Array(items.iter().map(|item| self.default(item)).collect::<Result<_>>()?)
            }
            Value::Map(entries) => Value::Map(
                entries
                    .iter()
                    .map(|(key, value)| Ok((key.clone(), self.default(value)?)))
                    .collect::<Result<_>>()?,
            ),
            Value::Struct(fields) => {
                let members = fields.iter().map(|(field, value)| {
                    Ok((
                        names::identifier(&field.name, self.options.scrubs_names)?.into(),
                        self.default(value.or_default(&field.schema))?,
                    ))
                });
                Value::Map(members.collect::<Result<_>>()?)
            }
            other => other.clone(),
        })
    }
}

/// Appends a Connect value to `out` in Avro's binary encoding, following the Avro schema that
/// [`schema_text`] generates.
pub(crate) fn write(
    out: &mut Vec<u8>,
    schema: Option<&Schema>,
    value: &Value,
    options: &Options,
) -> Result<()> {
    let Some(schema) = schema else { return write_anything(out, value) };
    // Write a top-level Avro `bytes` value without a length prefix, as Confluent's serializer does.
    match checked(value, schema, options)? {
        Value::Bytes(bytes) if !schema.is_optional() => out.extend_from_slice(bytes),
        Value::Decimal(decimal) if !schema.is_optional() => out.extend(unscaled(decimal, schema)?),
        _ => write_value(out, schema, value, options)?,
    }
    Ok(())
}

pub(super) fn write_value(
    out: &mut Vec<u8>,
    schema: &Schema,
    value: &Value,
    options: &Options,
) -> Result<()> {
    let value = checked(value, schema, options)?;
    if schema.is_optional() {
        write_long(out, (value.is_null() != is_null_first(schema)).into());
    }

    let nested = || schema.value_schema().expect("schema_text has checked it");
    match value {
        Value::Decimal(decimal) => write_bytes(out, &unscaled(decimal, schema)?),
        Value::Array(items) => {
            write_block(out, items, |out, item| write_value(out, nested(), item, options))?
        }
        Value::Map(entries) => write_block(out, entries, |out, (key, value)| {
            write_bytes(
                out,
                key.as_str()
                    .ok_or_else(|| ConnectError::data("The key of a map is not a string"))?
                    .as_bytes(),
            );
            write_value(out, nested(), value, options)
        })?,
        Value::Struct(fields) => {
            let encoding = Encoding::Avro { defaults: options.json.defaults };
            fields.write_fields(out, encoding, |out, _, field, value| {
                write_value(out, &field.schema, value, options).map_err(in_field(&field.name))
            })?;
        }
        scalar => write_scalar(out, scalar),
    }
    Ok(())
}

fn write_scalar(out: &mut Vec<u8>, value: &Value) {
    match value {
        Value::Boolean(value) => out.push((*value).into()),
        Value::Float32(number) => out.extend(number.to_le_bytes()),
        Value::Float64(number) => out.extend(number.to_le_bytes()),
        Value::String(text) => write_bytes(out, text.as_bytes()),
        Value::Bytes(bytes) => write_bytes(out, bytes),
        Value::Int32(number) | Value::Date(number) | Value::Time(number) => {
            write_long(out, (*number).into())
        }
        Value::Int64(number) | Value::Timestamp(number) => write_long(out, *number),
        Value::Int8(number) => write_long(out, (*number).into()),
        Value::Int16(number) => write_long(out, (*number).into()),
        // Null has no bytes, and the callers write the other kinds.
        Value::Null | Value::Decimal(_) | Value::Array(_) | Value::Map(_) | Value::Struct(_) => {}
    }
}

fn write_anything(out: &mut Vec<u8>, value: &Value) -> Result<()> {
    let field = match value {
        Value::Null => {
            out.extend([0; ANYTHING_FIELDS]);
            return Ok(());
        }
        Value::Boolean(_) => 0,
        Value::Bytes(_) => 1,
        Value::Float64(_) => 2,
        Value::Float32(_) => 3,
        Value::Int8(_) | Value::Int16(_) | Value::Int32(_) => 4,
        Value::Int64(_) => 5,
        Value::String(_) => 6,
        Value::Array(_) => 7,
        Value::Map(_) => 8,
        other => {
            return Err(ConnectError::data(format!(
                "A {} cannot be written as Avro without a schema",
                other.type_name()
            )));
        }
    };

    out.extend(std::iter::repeat_n(0, field));
    write_long(out, 1);
    match value {
        Value::Array(items) => write_block(out, items, write_anything)?,
        Value::Map(entries) => write_block(out, entries, |out, (key, value)| {
            write_anything(out, key).and_then(|()| write_anything(out, value))
        })?,
        scalar => write_scalar(out, scalar),
    }

    out.extend(std::iter::repeat_n(0, ANYTHING_FIELDS - 1 - field));
    Ok(())
}
