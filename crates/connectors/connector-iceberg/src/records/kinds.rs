//! Decides whether a record's schema and a column have the same kind of type.
//!
//! A conversion between kinds changes what a value means: the texts `7` and `007` would be one key,
//! and a number would become a point in time.

use headwater_connect_data::{Logical, Schema, SchemaType};
use headwater_iceberg::schema::{Field, Type};

use super::types::{VARIABLE_DECIMAL, avro_type, debezium_name, has_numbers_as_text, type_of};
use super::values::Conversion;

/// Where the records come from, which decides how they can spell a column's type.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// The schemas have the types of the database, so each difference is a migration.
    CapturedTable,
    /// Connect has no type for a UUID, and only one for timestamps.
    Topic,
    /// SQL also writes dates and times as ISO 8601 text.
    Declaration,
}

/// Whether the values of `schema` may be stored in a column, as far as they fit.
pub(super) fn accepts(column: &Field, schema: &Schema, conversion: &Conversion) -> bool {
    accepts_type((&column.ty, has_numbers_as_text(column)), schema, conversion)
}

fn accepts_type(
    (column, has_numbers): (&Type, bool),
    schema: &Schema,
    conversion: &Conversion,
) -> bool {
    let inner = |column: &Type, has_numbers, schema: Option<&Schema>| {
        schema.is_none_or(|schema| accepts_type((column, has_numbers), schema, conversion))
    };

    match (column, schema.schema_type()) {
        _ if debezium_name(schema) == VARIABLE_DECIMAL => {
            is_number(column) || *column == Type::String
        }
        (Type::String, _) if has_numbers => is_number(&type_of(schema)),
        _ if matches!(schema.logical(), Some(Logical::Decimal { .. })) => is_number(column),
        // Avro's logical types are also read as the numbers that they annotate.
        (_, SchemaType::Int64) if is_number(column) && !avro_type(schema).is_empty() => true,
        (Type::Timestamp | Type::TimestampTz, _) if avro_type(schema).contains("timestamp-") => {
            true
        }
        (Type::List(item), SchemaType::Array) => {
            inner(&item.ty, has_numbers, schema.value_schema())
        }
        (Type::Map(entry), SchemaType::Map) => {
            // SQL reads every key of a map as a text, also Protobuf's integers.
            let is_spelled =
                conversion.origin == Origin::Declaration && entry[0].ty == Type::String;
            (is_spelled || inner(&entry[0].ty, false, schema.key_schema()))
                && inner(&entry[1].ty, has_numbers, schema.value_schema())
        }
        (Type::Struct(columns), SchemaType::Struct) => columns.iter().all(|column| {
            let field = conversion.names.field((column, columns), schema.fields(), |it| &it.name);
            field.is_none_or(|it| accepts(column, &it.schema, conversion))
        }),
        _ => accepts_primitive(column, &type_of(schema), conversion.origin),
    }
}

fn accepts_primitive(column: &Type, value: &Type, origin: Origin) -> bool {
    use Type::{Binary, Date, Fixed, String, Time, Timestamp, TimestampTz, Uuid};

    match (column, value) {
        (Fixed(_), Binary) => true,
        (Timestamp, TimestampTz) | (TimestampTz, Timestamp) | (String, Uuid) => {
            origin != Origin::CapturedTable
        }
        (Date | Time | Timestamp | TimestampTz, String) => origin == Origin::Declaration,
        _ => column == value || is_number(column) && is_number(value),
    }
}

pub(super) fn is_temporal(ty: &Type) -> bool {
    matches!(ty, Type::Date | Type::Time | Type::Timestamp | Type::TimestampTz)
}

pub(super) fn is_number(ty: &Type) -> bool {
    matches!(ty, Type::Int | Type::Long | Type::Float | Type::Double | Type::Decimal { .. })
}
