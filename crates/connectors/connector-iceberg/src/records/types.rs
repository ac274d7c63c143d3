//! Chooses the Iceberg type for a Connect schema.

use headwater_connect_data::{ConnectError, Logical, Result, Schema, SchemaType};
use headwater_connector_api::provisioning::Column;
use headwater_iceberg::schema::{Field, MAX_PRECISION, Type};

use super::history;
use crate::settings::Config;

/// The digits that a decimal keeps before the point if its type has more than 38 in all.
const MIN_WHOLE_DIGITS: u32 = 18;
const MAX_SCALE: u32 = MAX_PRECISION - MIN_WHOLE_DIGITS;
pub(super) const VARIABLE_DECIMAL: &str = "data.VariableScaleDecimal";
/// The comment of a column for decimals without a scale, since no type of Iceberg holds them all.
const NUMBERS_AS_TEXT: &str = "Exact numbers as text";

/// The columns that say which record a row is, in the order of their values.
pub(crate) const RECORD_COLUMNS: [(&str, Type); 4] = [
    ("_topic", Type::String),
    ("_partition", Type::Int),
    ("_offset", Type::Long),
    ("_timestamp", Type::TimestampTz),
];

/// The name of one of Debezium's logical types, without its package.
pub(super) fn debezium_name(schema: &Schema) -> &str {
    schema.name().and_then(|name| name.strip_prefix("io.debezium.")).unwrap_or_default()
}

/// The logical type of an Avro long that Connect has no type for, such as `timestamp-micros`.
pub(super) fn avro_type(schema: &Schema) -> &str {
    schema.parameter("headwater.logical.type").unwrap_or_default()
}

/// The digits of a decimal schema before and after the point. Those before are unknown if the
/// schema has no precision.
fn decimal_digits(schema: &Schema) -> Option<(Option<u32>, u32)> {
    let Some(Logical::Decimal { scale }) = schema.logical() else { return None };
    let precision =
        schema.parameter("connect.decimal.precision").and_then(|it| it.parse::<i32>().ok());
    let whole = precision.map(|precision| precision.saturating_sub(scale).max(0).unsigned_abs());
    Some((whole, scale.max(0).unsigned_abs()))
}

/// The decimal type that has all the digits; `None` if that would exceed 38.
fn exact_decimal((whole, scale): (Option<u32>, u32)) -> Option<Type> {
    let precision = whole?.checked_add(scale).filter(|it| *it <= MAX_PRECISION)?;
    Some(Type::Decimal { precision: precision.max(1), scale })
}

/// Whether the values of a schema, or the items of its lists and maps, are decimals without a scale.
pub(super) fn has_variable_decimals(schema: &Schema) -> bool {
    debezium_name(schema) == VARIABLE_DECIMAL
        || schema.value_schema().is_some_and(has_variable_decimals)
}

/// Whether a column was created for such decimals, so that its texts count as numbers.
pub(super) fn has_numbers_as_text(column: &Field) -> bool {
    column.doc.as_deref() == Some(NUMBERS_AS_TEXT)
}

pub(super) fn field(name: &str, schema: &Schema) -> Field {
    Field {
        is_required: !schema.is_optional(),
        doc: has_variable_decimals(schema).then(|| NUMBERS_AS_TEXT.to_owned()),
        ..Field::new(name, type_of(schema))
    }
}

pub(super) fn type_of(schema: &Schema) -> Type {
    if let Some(digits @ (_, scale)) = decimal_digits(schema) {
        let scale =
            if digits.0.is_none() && scale <= MAX_PRECISION { scale } else { scale.min(MAX_SCALE) };
        return exact_decimal(digits).unwrap_or(Type::Decimal { precision: MAX_PRECISION, scale });
    }

    let inner = |schema: Option<&Schema>| schema.map_or(Type::String, type_of);
    match (schema.logical(), debezium_name(schema), schema.schema_type()) {
        (Some(Logical::Date), ..) | (_, "time.Date" | "time.IsoDate", _) => Type::Date,
        (Some(Logical::Time), ..)
        | (_, "time.Time" | "time.MicroTime" | "time.NanoTime" | "time.IsoTime", _) => Type::Time,
        (Some(Logical::Timestamp), ..) | (_, "time.ZonedTimestamp", _) => Type::TimestampTz,
        (
            _,
            "time.Timestamp" | "time.MicroTimestamp" | "time.NanoTimestamp" | "time.IsoTimestamp",
            _,
        ) => Type::Timestamp,
        (_, "data.Uuid", _) => Type::Uuid,
        (_, VARIABLE_DECIMAL, _) => Type::String,
        (.., SchemaType::Boolean) => Type::Boolean,
        (.., SchemaType::Int8 | SchemaType::Int16 | SchemaType::Int32) => Type::Int,
        // Nanoseconds stay a long, which holds them all.
        (.., SchemaType::Int64) => match avro_type(schema) {
            "time-micros" => Type::Time,
            "timestamp-micros" => Type::TimestampTz,
            "local-timestamp-millis" | "local-timestamp-micros" => Type::Timestamp,
            _ => Type::Long,
        },
        (.., SchemaType::Float32) => Type::Float,
        (.., SchemaType::Float64) => Type::Double,
        (.., SchemaType::String) => Type::String,
        (.., SchemaType::Bytes) => Type::Binary,
        (.., SchemaType::Array) => Type::list(inner(schema.value_schema())),
        (.., SchemaType::Map) => {
            Type::map(inner(schema.key_schema()), inner(schema.value_schema()))
        }
        // Parquet has no struct without fields, so it is stored as JSON.
        (.., SchemaType::Struct) if schema.fields().is_empty() => Type::String,
        (.., SchemaType::Struct) => {
            Type::Struct(schema.fields().iter().map(|it| field(&it.name, &it.schema)).collect())
        }
    }
}

/// The columns that the sink adds to those of its records.
pub(crate) fn added_columns(config: &Config) -> Vec<Field> {
    let of_history = history::columns().into_iter().filter(|_| config.keeps_history());
    let of_record = RECORD_COLUMNS.into_iter().filter(|_| config.has_record_columns);
    of_history.chain(of_record.map(|(name, ty)| Field::new(name, ty))).collect()
}

/// Appends the `added` columns, and refuses names that a reader could not tell apart.
pub(super) fn complete(mut fields: Vec<Field>, added: Vec<Field>) -> Result<Vec<Field>> {
    fields.extend(added);

    let mut names = std::collections::HashSet::new();
    match fields.iter().find(|field| !names.insert(field.name.to_lowercase())) {
        Some(field) => Err(ConnectError::data(format!(
            "Two columns would have the name {}, apart from its case. Rename one of them.",
            field.name
        ))),
        None if fields.is_empty() => Err(ConnectError::data("The record has no fields.")),
        None => Ok(fields),
    }
}

/// SQL has unquoted names in upper case. Those of nested fields become lower case, as the columns'.
pub(super) fn declared_type(schema: &Schema) -> Type {
    fn rename(fields: &mut [Field]) {
        for at in 0..fields.len() {
            let lower = fields[at].name.to_ascii_lowercase();
            let is_quoted = fields[at].name.chars().any(char::is_lowercase);
            if !is_quoted && fields.iter().all(|other| other.name != lower) {
                fields[at].name = lower;
            }
            rename(fields[at].ty.children_mut());
        }
    }

    let mut ty = type_of(schema);
    rename(ty.children_mut());
    ty
}

/// The fields of the columns that CREATE SINK has declared.
pub(crate) fn declared_fields(columns: &[Column], added: Vec<Field>) -> Result<Vec<Field>> {
    let fields = columns.iter().map(|Column { name, schema, .. }| Field {
        is_required: false,
        ty: declared_type(schema),
        ..field(name, schema)
    });
    complete(fields.collect(), added)
}

/// Why CREATE SINK refuses a column, if it has a decimal that neither fits 38 digits nor leaves 18
/// of them before the point.
pub(crate) fn decimal_refusal(Column { name, schema, .. }: &Column) -> Option<String> {
    fn is_too_wide(schema: &Schema) -> bool {
        match decimal_digits(schema) {
            Some(digits) => exact_decimal(digits).is_none() && digits.1 > MAX_SCALE,
            None => {
                let inner = schema.fields().iter().map(|field| &field.schema);
                inner.chain(schema.value_schema()).any(is_too_wide)
            }
        }
    }

    let is_plain =
        name.bytes().all(|it| it.is_ascii_lowercase() || it.is_ascii_digit() || it == b'_');
    let quoted = if is_plain { name.clone() } else { format!("\"{}\"", name.replace('"', "\"\"")) };
    let suffix = if schema.schema_type() == SchemaType::Array { "[]" } else { "" };
    is_too_wide(schema).then(|| {
        format!(
            "The column {name} has decimals with more than {MAX_SCALE} digits after the point, and \
             Iceberg stores {MAX_PRECISION} in all. Create the sink from a view that rounds it: \
             CAST({quoted} AS NUMERIC({MAX_PRECISION}, {MAX_SCALE}){suffix}) AS {quoted}"
        )
    })
}
