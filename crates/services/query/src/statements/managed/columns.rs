//! Converts between the columns of SQL and those of Connect's provisioning requests.

use headwater_host::platform::provisioning::{
    self, ColumnType, DeclaredRows, Encoding, Layout, Rows, SourceTable, TableName,
};
use headwater_sql::ast::{TableMapping, database_name};
use headwater_sql::limits::MAX_PRECISION;
use headwater_sql::{
    CapturedColumn, Catalog, Collation, Collection, Column, ColumnDeclaration, ColumnOrder,
    ColumnRole, DatabaseRules, DeclaredType, Field, Format, FormatSpec, PersistentQuery,
    PostgresType, Type,
};

use crate::failure::{Failure, Result};

/// The scale of a NUMERIC column that has none in its database. It is the most that MySQL stores.
const DEFAULT_SCALE: u32 = 30;
/// The key column of a view's destination. SQLite has its own `rowid`.
const ROW_ID_COLUMN: &str = "_row_id";

pub(super) fn table_name(mapping: &TableMapping) -> TableName {
    TableName { schema: mapping.schema.clone(), name: mapping.table.clone() }
}

pub(super) fn captured(table: &SourceTable) -> Vec<CapturedColumn> {
    let column = |column: &provisioning::Column| CapturedColumn {
        name: column.name.clone(),
        field: column.field.clone(),
        ty: sql_type(&column.column_type),
        postgres_type: postgres_type(&column.column_type),
        order: table.column_orders.get(&column.name).cloned().map(column_order),
        collation_name: table.collation_names.get(&column.name).cloned(),
        declaration: declaration(table, column),
        is_key: table.key_fields.contains(&column.field),
    };
    table.columns.iter().map(column).collect()
}

fn declaration(table: &SourceTable, column: &provisioning::Column) -> ColumnDeclaration {
    let found = table.declarations.get(&column.name).cloned().unwrap_or_default();
    let ty = match found.enum_type {
        Some((schema, name)) => Some(DeclaredType::Enum { schema, name }),
        None if found.is_varchar => Some(DeclaredType::Varchar(found.length)),
        None => {
            found.length.filter(|_| column.column_type == ColumnType::Char).map(DeclaredType::Char)
        }
    };
    let is_not_null = found.is_not_null || table.key_fields.contains(&column.field);
    ColumnDeclaration { is_not_null, ty }
}

pub(super) fn rules(plan: &provisioning::Plan) -> DatabaseRules {
    let collation = |locale| Collation { locale, is_deterministic: true, is_default: true };
    DatabaseRules::new(plan.time_zone.clone(), plan.locale.clone().map(collation))
}

fn column_order(order: provisioning::ColumnOrder) -> ColumnOrder {
    match order {
        provisioning::ColumnOrder::Collation { locale, is_deterministic } => {
            ColumnOrder::Collation(Collation { locale, is_deterministic, is_default: false })
        }
        provisioning::ColumnOrder::Labels(labels) => ColumnOrder::Labels(labels),
        provisioning::ColumnOrder::Opaque(name) => ColumnOrder::Opaque(name),
    }
}

fn postgres_type(ty: &ColumnType) -> Option<PostgresType> {
    match ty {
        ColumnType::Real => Some(PostgresType::Real),
        ColumnType::Timestamp => Some(PostgresType::LocalTimestamp),
        ColumnType::ZonedTimestamp => Some(PostgresType::TimestampTz),
        ColumnType::Interval => Some(PostgresType::Interval),
        ColumnType::Char => Some(PostgresType::Char),
        ColumnType::Citext => Some(PostgresType::Citext),
        ColumnType::Uuid => Some(PostgresType::Uuid),
        ColumnType::Opaque => Some(PostgresType::Opaque),
        ColumnType::Enum => Some(PostgresType::Enum),
        ColumnType::MysqlEnum => Some(PostgresType::MysqlEnum),
        ColumnType::Json => Some(PostgresType::Jsonb),
        ColumnType::Array(item)
            if matches!(**item, ColumnType::Timestamp | ColumnType::ZonedTimestamp) =>
        {
            postgres_type(item)
        }
        _ => None,
    }
}

fn sql_type(ty: &ColumnType) -> Type {
    match ty {
        ColumnType::Boolean => Type::Boolean,
        ColumnType::Integer => Type::Integer,
        ColumnType::Bigint => Type::BigInt,
        ColumnType::Real | ColumnType::Double => Type::Double,
        ColumnType::Decimal { precision: Some(precision), scale: Some(scale @ 0..) } => {
            let scale = scale.unsigned_abs();
            Type::Decimal { precision: scale.max(*precision), scale }
        }
        ColumnType::Decimal { scale, .. } => Type::Decimal {
            precision: MAX_PRECISION,
            scale: scale.map_or(DEFAULT_SCALE, |scale| scale.max(0).unsigned_abs()),
        },
        ColumnType::String
        | ColumnType::Char
        | ColumnType::Citext
        | ColumnType::Uuid
        | ColumnType::Opaque
        | ColumnType::Enum
        | ColumnType::MysqlEnum
        | ColumnType::Json
        | ColumnType::Interval => Type::String,
        ColumnType::Bytes => Type::Bytes,
        ColumnType::Date => Type::Date,
        ColumnType::Time => Type::Time,
        ColumnType::Timestamp | ColumnType::ZonedTimestamp => Type::Timestamp,
        ColumnType::Array(item) => Type::array(sql_type(item)),
        ColumnType::Map(value) => Type::map(Type::String, sql_type(value)),
        ColumnType::Struct(fields) => Type::Struct(
            fields.iter().map(|(name, ty)| Field::new(name.to_uppercase(), sql_type(ty))).collect(),
        ),
    }
}

fn column_type(ty: &Type) -> ColumnType {
    match ty {
        Type::Boolean => ColumnType::Boolean,
        Type::Integer => ColumnType::Integer,
        Type::BigInt => ColumnType::Bigint,
        Type::Double => ColumnType::Double,
        Type::Decimal { precision, scale } => {
            ColumnType::Decimal { precision: Some(*precision), scale: Some(*scale as i32) }
        }
        Type::Bytes => ColumnType::Bytes,
        Type::Date => ColumnType::Date,
        Type::Time => ColumnType::Time,
        Type::Timestamp => ColumnType::Timestamp,
        Type::Array(item) => ColumnType::Array(column_type(item).into()),
        Type::Map(_, value) => ColumnType::Map(column_type(value).into()),
        Type::Struct(fields) => ColumnType::Struct(
            fields.iter().map(|it| (it.name.clone(), column_type(&it.ty))).collect(),
        ),
        _ => ColumnType::String,
    }
}

/// The type that holds a column's values from before and after the replacement of its view.
fn wider(old: &Type, new: &Type) -> Type {
    match (old, new) {
        (
            &Type::Decimal { precision: old_precision, scale: old_scale },
            &Type::Decimal { precision, scale },
        ) => {
            let whole_digits = (precision - scale).max(old_precision - old_scale);
            let scale = scale.max(old_scale);
            Type::Decimal { precision: MAX_PRECISION.min(whole_digits + scale), scale }
        }
        _ => new.clone(),
    }
}

/// Describes the rows of a sink's input. They include those of a view's `next` query.
pub(super) fn rows(
    catalog: &Catalog,
    input: &Collection,
    next: Option<&PersistentQuery>,
) -> Result<Rows> {
    let name = &input.name;
    if let Some(source) = catalog.capturer(name)
        && let Some(table) = source.table(name)
    {
        return Ok(Rows::Captured { connector: source.connector_name(), table: table_name(table) });
    }

    let refusal = |what: &str| {
        Failure::statement(format!(
            "A sink cannot read {name}, because {what}. Create the sink from a materialized view."
        ))
    };
    if input.window.is_some() {
        return Err(refusal("it has windows"));
    }

    let format = |format| match format {
        Format::Avro => Ok(provisioning::Format::Avro),
        Format::Json => Ok(provisioning::Format::Json),
        Format::JsonSr => Ok(provisioning::Format::JsonSr),
        Format::Delimited => Ok(provisioning::Format::Delimited),
        Format::Protobuf => Ok(provisioning::Format::Protobuf),
        Format::Kafka if input.is_view => Ok(provisioning::Format::RowId),
        Format::Kafka => Ok(provisioning::Format::Kafka),
        other => Err(refusal(&format!("it has the format {}", other.name()))),
    };
    let query = next.or(catalog.materializer(name));
    let column = |Column { name, ty, role }: &Column| {
        let is_key = *role == ColumnRole::Key;
        provisioning::Column {
            name: if is_key && input.is_view {
                ROW_ID_COLUMN.to_owned()
            } else {
                database_name(name)
            },
            field: name.clone(),
            column_type: match query.and_then(|it| it.plan.view_column_type(name)) {
                Some(Type::Postgres(PostgresType::TimestampTz)) => ColumnType::ZonedTimestamp,
                Some(Type::Array(item)) if **item == Type::Postgres(PostgresType::TimestampTz) => {
                    ColumnType::Array(ColumnType::ZonedTimestamp.into())
                }
                Some(Type::Postgres(PostgresType::Jsonb)) => ColumnType::Json,
                Some(Type::Postgres(PostgresType::Interval)) => ColumnType::Interval,
                _ => column_type(&wider(input.column(name).map_or(ty, |old| &old.ty), ty)),
            },
            is_key,
        }
    };

    let latest = next.and_then(|query| query.plan.sink.as_ref()).unwrap_or(input);
    let mut columns = Vec::from_iter(latest.columns.iter().map(column));
    columns.sort_by_key(|column| column.is_key && input.is_view);
    let has_key = columns.iter().any(|column| column.is_key);
    let key_format = format(if has_key { input.key_format.format } else { Format::Kafka })?;
    let value_format = format(input.value_format.format)?;
    let rows = DeclaredRows { columns, key_format, value_format, layout: layout(input, has_key) };
    Ok(if input.keeps_rows() { Rows::Declared(rows) } else { Rows::Events(rows) })
}

fn layout(input: &Collection, has_key: bool) -> Layout {
    let header = |column: &Column| match &column.role {
        ColumnRole::Headers => Some((column.name.clone(), None)),
        ColumnRole::Header(header) => Some((column.name.clone(), Some(header.clone()))),
        ColumnRole::Key | ColumnRole::Value => None,
    };
    let encoding = |spec: &FormatSpec| match spec.format {
        Format::Delimited => Encoding::Delimited(spec.delimiter),
        Format::Kafka => Encoding::Kafka,
        _ if spec.unwrapped => Encoding::Unwrapped,
        _ => Encoding::Fields,
    };

    let is_key_delimited = has_key && input.key_format.format == Format::Delimited;
    Layout {
        key: if is_key_delimited { encoding(&input.key_format) } else { Encoding::Fields },
        value: encoding(&input.value_format),
        headers: input.columns.iter().filter_map(header).collect(),
    }
}

pub(super) fn is_iceberg(url: &str) -> bool {
    url.trim_start().get(.."iceberg".len()).is_some_and(|it| it.eq_ignore_ascii_case("iceberg"))
}

/// A database's table needs a key for each row.
pub(super) fn require_rows(input: &Collection, url: &str) -> Result<()> {
    if input.keeps_rows() || is_iceberg(url) {
        return Ok(());
    }
    Err(Failure::statement(format!(
        "A sink cannot read {}, because it is a stream or has windows. Create the sink from a \
         materialized view.",
        input.name
    )))
}
