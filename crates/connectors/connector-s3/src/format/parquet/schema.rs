//! From a Connect schema to a Parquet schema, with the standard three-level lists and maps.

use std::sync::Arc;

use headwater_connect_data::{ConnectError, ErrorKind, Logical, Result, Schema, SchemaType};
use parquet::basic::{LogicalType, Repetition, TimeUnit, Type as Physical};
use parquet::errors::ParquetError;
use parquet::schema::types::{Type, TypePtr};

use super::require;

/// The largest decimal precision that Spark, Trino and Athena read.
const DEFAULT_PRECISION: i32 = 38;

/// The number of digits of a decimal column.
pub(super) fn precision(schema: &Schema, scale: i32) -> i32 {
    let declared = schema.parameter("connect.decimal.precision").and_then(|text| text.parse().ok());
    declared.unwrap_or(DEFAULT_PRECISION).max(scale)
}

pub(super) fn message(schema: &Schema, single_column: Option<&str>) -> Result<TypePtr> {
    let columns = match single_column {
        Some(name) => vec![node(name, schema, schema.is_optional())?],
        None => fields(schema)?,
    };
    built(Type::group_type_builder("schema").with_fields(columns).build())
}

fn fields(schema: &Schema) -> Result<Vec<TypePtr>> {
    if schema.fields().is_empty() {
        return Err(ConnectError::data("Parquet cannot store a struct without fields"));
    }
    schema
        .fields()
        .iter()
        .map(|field| node(&field.name, &field.schema, field.schema.is_optional()))
        .collect()
}

fn node(name: &str, schema: &Schema, is_optional: bool) -> Result<TypePtr> {
    let repetition = if is_optional { Repetition::OPTIONAL } else { Repetition::REQUIRED };
    let group = |logical, fields| {
        let builder = Type::group_type_builder(name).with_repetition(repetition);
        built(builder.with_logical_type(logical).with_fields(fields).build())
    };
    let repeated = |name, fields| {
        built(
            Type::group_type_builder(name)
                .with_repetition(Repetition::REPEATED)
                .with_fields(fields)
                .build(),
        )
    };
    let item =
        |name| require(schema.value_schema()).and_then(|item| node(name, item, item.is_optional()));

    let (physical, logical) = match (schema.schema_type(), schema.logical()) {
        (_, Some(Logical::Decimal { scale })) => {
            let precision = precision(schema, scale);
            let builder = Type::primitive_type_builder(name, Physical::BYTE_ARRAY)
                .with_repetition(repetition)
                .with_logical_type(Some(LogicalType::decimal(scale, precision)));
            return built(builder.with_precision(precision).with_scale(scale).build());
        }
        (_, Some(Logical::Date)) => (Physical::INT32, Some(LogicalType::Date)),
        (_, Some(Logical::Time)) => {
            (Physical::INT32, Some(LogicalType::time(true, TimeUnit::MILLIS)))
        }
        (_, Some(Logical::Timestamp)) => {
            (Physical::INT64, Some(LogicalType::timestamp(true, TimeUnit::MILLIS)))
        }
        (SchemaType::Int8, _) => (Physical::INT32, Some(LogicalType::integer(8, true))),
        (SchemaType::Int16, _) => (Physical::INT32, Some(LogicalType::integer(16, true))),
        (SchemaType::Int32, _) => (Physical::INT32, None),
        (SchemaType::Int64, _) => (Physical::INT64, None),
        (SchemaType::Float32, _) => (Physical::FLOAT, None),
        (SchemaType::Float64, _) => (Physical::DOUBLE, None),
        (SchemaType::Boolean, _) => (Physical::BOOLEAN, None),
        (SchemaType::String, _) => (Physical::BYTE_ARRAY, Some(LogicalType::String)),
        (SchemaType::Bytes, _) => (Physical::BYTE_ARRAY, None),
        (SchemaType::Array, _) => {
            return group(Some(LogicalType::List), vec![repeated("list", vec![item("element")?])?]);
        }
        (SchemaType::Map, _) => {
            let entry = vec![node("key", require(schema.key_schema())?, false)?, item("value")?];
            return group(Some(LogicalType::Map), vec![repeated("key_value", entry)?]);
        }
        (SchemaType::Struct, _) => return group(None, fields(schema)?),
    };

    let builder = Type::primitive_type_builder(name, physical).with_repetition(repetition);
    built(builder.with_logical_type(logical).build())
}

fn built(node: Result<Type, ParquetError>) -> Result<TypePtr> {
    node.map(Arc::new).map_err(|error| ConnectError::from_source(ErrorKind::Data, error))
}
