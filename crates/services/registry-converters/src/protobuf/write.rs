//! Converts Connect schemas and values to Protobuf.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_connect_data::java::date_of;
use headwater_connect_data::{ConnectError, Field, Logical, Result, Schema, SchemaType, Value};
use headwater_schema::binary::protobuf::{WireType, write_bits, write_delimited, write_tag};

use super::{DATE, DECIMAL, Numbers, PRECISION, TIME, TIMESTAMP, UsedNumbers};
use crate::names::{self, last_part};
use crate::settings::Options;
use crate::wire::{checked, in_field, unscaled};

/// The names of the Protobuf scalar type and its `google.protobuf` wrapper for a Connect type;
/// `None` for arrays, maps and structs.
fn scalar_names(schema_type: SchemaType) -> Option<(&'static str, &'static str)> {
    Some(match schema_type {
        SchemaType::Int8 | SchemaType::Int16 | SchemaType::Int32 => ("int32", "Int32Value"),
        SchemaType::Int64 => ("int64", "Int64Value"),
        SchemaType::Float32 => ("float", "FloatValue"),
        SchemaType::Float64 => ("double", "DoubleValue"),
        SchemaType::Boolean => ("bool", "BoolValue"),
        SchemaType::String => ("string", "StringValue"),
        SchemaType::Bytes => ("bytes", "BytesValue"),
        SchemaType::Array | SchemaType::Map | SchemaType::Struct => return None,
    })
}

/// The text of a schema whose fields keep the numbers that are `used`, and the numbers in that text.
pub(crate) fn schema_text(
    schema: &Schema,
    options: &Options,
    used: &UsedNumbers,
) -> Result<(String, Numbers)> {
    match (schema.schema_type(), scalar_names(schema.schema_type())) {
        (_, Some((scalar, wrapper))) if schema.logical().is_none() => {
            let message = format!("message {wrapper} {{ {scalar} value = 1; }}\n");
            let text = format!("syntax = \"proto3\";\npackage google.protobuf;\n{message}");
            Ok((text, Numbers::default()))
        }
        (SchemaType::Struct, _) => {
            let mut file = File { options, used, imports: Vec::new(), unnamed: 0 };
            let full_name = file.name_of(schema)?;
            let (message, numbers) = file.message(&full_name, schema.fields())?;
            let package =
                full_name.rsplit_once('.').map(|(package, _)| format!("package {package};\n"));
            let imports: String =
                file.imports.iter().map(|path| format!("import \"{path}.proto\";\n")).collect();
            let package = package.unwrap_or_default();
            Ok((format!("syntax = \"proto3\";\n{package}{imports}{message}"), numbers))
        }
        _ => Err(ConnectError::data(format!(
            "A key or value of {schema} must be in a struct to be written as Protobuf; HoistField \
             does that"
        ))),
    }
}

struct File<'a> {
    options: &'a Options,
    used: &'a UsedNumbers,
    imports: Vec<&'static str>,
    unnamed: usize,
}

/// The types declared in a message, with the fields of each.
type Nested = Vec<(String, Vec<Field>)>;

impl File<'_> {
    fn name_of(&mut self, schema: &Schema) -> Result<String> {
        schema.name().map_or_else(
            || {
                self.unnamed += 1;
                Ok(format!("ConnectDefault{}", self.unnamed))
            },
            |name| names::full_name(name, self.options.scrubs_names),
        )
    }

    fn message(&mut self, full_name: &str, fields: &[Field]) -> Result<(String, Numbers)> {
        let mut text = format!("message {} {{\n", last_part(full_name));
        let mut nested = Nested::new();
        let mut seen = BTreeSet::new();
        let names = fields.iter().map(|it| names::identifier(&it.name, self.options.scrubs_names));
        let names = names.collect::<Result<Vec<_>>>()?;
        let mut types = Vec::new();

        for ((number, name), field) in
            self.used.assign(full_name, &names).into_iter().zip(names).zip(fields)
        {
            if !seen.insert(name.clone()) {
                return Err(ConnectError::data(format!("Two fields have the name {name}")));
            }

            let (label, item) = match field.schema.schema_type() {
                SchemaType::Array => {
                    ("repeated ", field.schema.value_schema().unwrap_or(&field.schema))
                }
                SchemaType::Map => ("repeated ", &field.schema),
                _ if self.options.labels_optional && field.schema.is_optional() => {
                    ("optional ", &field.schema)
                }
                _ => ("", &field.schema),
            };
            if field.schema.schema_type() == SchemaType::Array
                && matches!(item.schema_type(), SchemaType::Array | SchemaType::Map)
            {
                return Err(in_field(&name)(ConnectError::data(
                    "Protobuf has no arrays of arrays or maps",
                )));
            }
            let type_name = self.type_name(item, &name, &mut nested)?;
            let meta = field_meta(item, self.options);
            text += &format!("{label}{type_name} {name} = {number}{meta};\n");
            types.push((number, type_name));
        }

        let mut declared = BTreeMap::new();
        for (name, fields) in nested {
            let (message, numbers) = self.message(&format!("{full_name}.{name}"), &fields)?;
            text += &message;
            declared.insert(name, Arc::new(numbers));
        }

        let numbers = |(number, name)| (number, declared.get(&name).cloned().unwrap_or_default());
        Ok((text + "}\n", Numbers(types.into_iter().map(numbers).collect())))
    }

    fn import(&mut self, path: &'static str, type_name: &str) -> String {
        if !self.imports.contains(&path) {
            self.imports.push(path);
        }
        type_name.to_owned()
    }

    fn type_name(
        &mut self,
        schema: &Schema,
        field_name: &str,
        nested: &mut Nested,
    ) -> Result<String> {
        let (name, fields) = match (schema.logical(), scalar_names(schema.schema_type())) {
            (Some(Logical::Decimal { .. }), _) => {
                return Ok(self.import("confluent/type/decimal", DECIMAL));
            }
            (Some(Logical::Date), _) => return Ok(self.import("google/type/date", DATE)),
            (Some(Logical::Time), _) => return Ok(self.import("google/type/timeofday", TIME)),
            (Some(Logical::Timestamp), _) => {
                return Ok(self.import("google/protobuf/timestamp", TIMESTAMP));
            }
            (_, Some((_, wrapper))) if is_wrapped(schema, self.options) => {
                return Ok(
                    self.import("google/protobuf/wrappers", &format!("google.protobuf.{wrapper}"))
                );
            }
            (_, Some((scalar, _))) => return Ok(scalar.to_owned()),
            _ => (
                last_part(&self.name_of(schema)?).to_owned(),
                schema.key_schema().zip(schema.value_schema()),
            ),
        };

        let declared = match fields {
            Some((keys, values)) => {
                let field = |name: &str, schema: &Schema| Field {
                    name: name.into(),
                    schema: schema.clone(),
                };
                (format!("{name}Entry"), vec![field("key", keys), field("value", values)])
            }
            None if name == field_name => (format!("{name}Message"), schema.fields().to_vec()),
            None => (name, schema.fields().to_vec()),
        };

        match nested.iter().find(|(name, _)| *name == declared.0) {
            Some((name, fields)) if *fields != declared.1 => {
                return Err(ConnectError::data(format!(
                    "Two different structs have the name {name}"
                )));
            }
            Some(_) => {}
            None => nested.push(declared.clone()),
        }
        Ok(declared.0)
    }
}

/// Confluent's field option for the schema details that the Protobuf type cannot express.
fn field_meta(schema: &Schema, options: &Options) -> String {
    let parameter = |key: &str, value: &dyn std::fmt::Display| {
        format!("{{ key: \"{key}\", value: \"{value}\" }}")
    };
    let parameters = match (schema.logical(), schema.schema_type()) {
        (Some(Logical::Decimal { scale }), _) => {
            let precision =
                schema.parameter(PRECISION).and_then(|precision| precision.parse::<u32>().ok());
            precision.map(|precision| parameter("precision", &precision) + ", ").unwrap_or_default()
                + &parameter("scale", &scale)
        }
        (_, SchemaType::Int8) => parameter("connect.type", &"int8"),
        (_, SchemaType::Int16) => parameter("connect.type", &"int16"),
        (None, SchemaType::Int32 | SchemaType::Int64)
            if options.names_time_types
                && let Some(name) = schema.name().filter(|name| is_time_type(name)) =>
        {
            parameter("connect.name", &name)
        }
        _ => return String::new(),
    };
    format!(" [(confluent.field_meta) = {{ params: [{parameters}] }}]")
}

/// Whether a schema's name is that of a Debezium time type, which gives a number its unit.
fn is_time_type(name: &str) -> bool {
    let simple = name.strip_prefix("io.debezium.time.");
    simple.is_some_and(|it| it.bytes().all(|byte| byte.is_ascii_alphabetic()))
}

fn is_wrapped(schema: &Schema, options: &Options) -> bool {
    options.wraps_optional
        && schema.is_optional()
        && schema.logical().is_none()
        && schema.schema_type().is_primitive()
}

/// Serializes a Connect value to `out` as Protobuf, using the first message type of the schema that
/// [`schema_text`] generates.
pub(crate) fn write(
    out: &mut Vec<u8>,
    schema: &Schema,
    value: &Value,
    numbers: &Numbers,
    options: &Options,
) -> Result<()> {
    match checked(value, schema, options)? {
        Value::Struct(fields) => {
            fields.iter().enumerate().try_for_each(|(index, (field, value))| {
                write_field(out, numbers.of_field(index), &field.schema, value, options)
                    .map_err(in_field(&field.name))
            })
        }
        scalar => {
            write_scalar(out, 1, scalar, false);
            Ok(())
        }
    }
}

/// `place` has the field's number, and those of its message.
fn write_field(
    out: &mut Vec<u8>,
    place @ (number, numbers): (u64, &Numbers),
    schema: &Schema,
    value: &Value,
    options: &Options,
) -> Result<()> {
    let missing =
        || ConnectError::data("The schema of an array or map has no schema for its items");

    match checked(value, schema, options)? {
        Value::Null => Ok(()),
        Value::Array(values) => {
            write_repeated(out, place, schema.value_schema().ok_or_else(missing)?, values, options)
        }
        Value::Map(entries) => {
            let (keys, items) =
                schema.key_schema().zip(schema.value_schema()).ok_or_else(missing)?;
            entries.iter().try_for_each(|(key, value)| {
                write_delimited(out, number, |out| {
                    write_field(out, numbers.of_field(0), keys, key, options)
                        .and_then(|()| write_field(out, numbers.of_field(1), items, value, options))
                })
            })
        }
        single => write_single(
            out,
            place,
            schema,
            single,
            options.labels_optional && schema.is_optional(),
            options,
        ),
    }
}

fn write_repeated(
    out: &mut Vec<u8>,
    place @ (number, _): (u64, &Numbers),
    schema: &Schema,
    values: &[Value],
    options: &Options,
) -> Result<()> {
    let item = |value| match checked(value, schema, options)? {
        Value::Null => Err(ConnectError::data("Protobuf has no null in arrays")),
        value => Ok(value),
    };
    let is_packed = schema.schema_type() <= SchemaType::Boolean
        && schema.logical().is_none()
        && !is_wrapped(schema, options);
    if !is_packed || values.is_empty() {
        return values
            .iter()
            .try_for_each(|value| write_single(out, place, schema, item(value)?, true, options));
    }
    write_delimited(out, number, |out| {
        values.iter().try_for_each(|value| {
            item(value).map(bits).map(|(wire_type, bits)| write_bits(out, wire_type, bits))
        })
    })
}

/// Writes one value of a Protobuf field. If `has_presence` is set, a default value is written too.
fn write_single(
    out: &mut Vec<u8>,
    (number, numbers): (u64, &Numbers),
    schema: &Schema,
    value: &Value,
    has_presence: bool,
    options: &Options,
) -> Result<()> {
    let integers = |out: &mut Vec<u8>, first: u64, parts: &[i64]| {
        (first..)
            .zip(parts)
            .for_each(|(number, part)| write_scalar(out, number, &Value::Int64(*part), false));
        Ok(())
    };

    match value {
        Value::Decimal(decimal) => write_delimited(out, number, |out| {
            write_scalar(out, 1, &unscaled(decimal, schema)?.into(), false);
            integers(out, 2, &[decimal.digits() as i64, decimal.fractional_digit_count()])
        }),
        Value::Date(days) => write_delimited(out, number, |out| {
            integers(out, 1, &<[i64; 3]>::from(date_of((*days).into())))
        }),
        Value::Time(ms) => {
            let ms = i64::from(*ms);
            write_delimited(out, number, |out| {
                integers(
                    out,
                    1,
                    &[ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60, ms % 1000 * 1_000_000],
                )
            })
        }
        Value::Timestamp(ms) => write_delimited(out, number, |out| {
            integers(out, 1, &[ms.div_euclid(1000), ms.rem_euclid(1000) * 1_000_000])
        }),
        _ if matches!(value, Value::Struct(_)) || is_wrapped(schema, options) => {
            write_delimited(out, number, |out| write(out, schema, value, numbers, options))
        }
        scalar => {
            write_scalar(out, number, scalar, has_presence);
            Ok(())
        }
    }
}

/// Returns the Protobuf wire type of a number or boolean, and its value as the raw 64 bits to
/// encode.
fn bits(value: &Value) -> (WireType, u64) {
    match value {
        Value::Float32(number) => (WireType::Fixed32, number.to_bits().into()),
        Value::Float64(number) => (WireType::Fixed64, number.to_bits()),
        Value::Boolean(value) => (WireType::Varint, (*value).into()),
        other => (WireType::Varint, other.as_i64().unwrap_or_default() as u64),
    }
}

fn write_scalar(out: &mut Vec<u8>, number: u64, value: &Value, has_presence: bool) {
    let ((wire_type, bits), content): (_, &[u8]) = match value {
        Value::String(text) => ((WireType::Delimited, text.len() as u64), text.as_bytes()),
        Value::Bytes(bytes) => ((WireType::Delimited, bytes.len() as u64), bytes),
        other => (bits(other), &[]),
    };
    if has_presence || bits != 0 {
        write_tag(out, number, wire_type);
        write_bits(out, wire_type, bits);
        out.extend_from_slice(content);
    }
}
