//! Converts between Connect's schemas and the column types of the provisioning requests.

use std::collections::BTreeMap;

use headwater_connect_data::{Field, Logical, Schema, SchemaBuilder, SchemaType, Value};
use headwater_connector_api::provisioning::{self as api, COLUMN_NAME};
use headwater_connector_api::tables::CapturedTable;
use headwater_host::platform::provisioning::{
    Column, ColumnOrder, ColumnType, Declaration, SourceTable,
};

/// The scale that a sink declares for decimals without one. Only MySQL needs it, and has no larger.
const OPEN_SCALE: i32 = 30;
const PRECISION: &str = "connect.decimal.precision";
const DECLARED_TYPE: &str = "__debezium.source.column.type";
const DECLARED_LENGTH: &str = "__debezium.source.column.length";
const COLLATION: &str = "headwater.column.collation";
const OPAQUE_TYPES: [&str; 5] = ["CIDR", "HSTORE", "INET", "LTREE", "TSVECTOR"];

fn is_opaque(type_name: &str) -> bool {
    type_name.ends_with("RANGE") || OPAQUE_TYPES.contains(&type_name)
}

fn fields(value: Option<&Value>) -> &[Field] {
    value.and_then(Value::as_struct).map_or(&[], |it| it.schema().fields())
}

pub(super) fn captured(CapturedTable { blank, .. }: &CapturedTable) -> Vec<api::Column> {
    let column = |Field { name, schema }: &Field| api::Column {
        name: schema.parameter(COLUMN_NAME).unwrap_or(name).to_owned(),
        field: name.to_string(),
        schema: schema.clone(),
        is_key: blank.key.value.get(name).is_some(),
    };
    fields(blank.value.value.get("after")).iter().map(column).collect()
}

pub(super) fn describe(
    (schema, name): (String, String),
    table: &CapturedTable,
    orders: BTreeMap<String, api::ColumnOrder>,
    mut enum_types: BTreeMap<String, (String, String)>,
    not_null: &[String],
) -> SourceTable {
    let order = |order| match order {
        api::ColumnOrder::Collation { locale, is_deterministic } => {
            ColumnOrder::Collation { locale, is_deterministic }
        }
        api::ColumnOrder::Labels(labels) => ColumnOrder::Labels(labels),
    };
    let column = |api::Column { name, field, schema, is_key }| Column {
        name,
        field,
        column_type: column_type(&schema),
        is_key,
    };

    let mut column_orders = BTreeMap::new();
    let mut collation_names = BTreeMap::new();
    for api::Column { name, schema, .. } in captured(table) {
        // The name of an array's type is that of its elements after an underscore.
        let type_name = schema.parameter(DECLARED_TYPE).unwrap_or_default().trim_start_matches('_');
        if is_opaque(type_name) {
            column_orders.insert(name.clone(), ColumnOrder::Opaque(type_name.to_owned()));
        }
        collation_names.extend(schema.parameter(COLLATION).map(|it| (name, it.to_owned())));
    }
    column_orders.extend(orders.into_iter().map(|(name, it)| (name, order(it))));

    // The elements of these arrays are declared as plain texts.
    for api::Column { name, schema, .. } in captured(table) {
        if let Some(declared @ ("_BPCHAR" | "_CITEXT")) = schema.parameter(DECLARED_TYPE) {
            column_orders.insert(name, ColumnOrder::Opaque(declared[1..].to_owned()));
        }
    }

    let declaration = |api::Column { name, schema, .. }| {
        let declared = schema.parameter(DECLARED_TYPE).unwrap_or_default();
        // A text without a limit has the greatest length.
        let length = schema.parameter(DECLARED_LENGTH).and_then(|it| it.parse().ok());
        let has_length = |length: &i32| *length < i32::MAX && declared.ends_with("CHAR");
        let declaration = Declaration {
            is_not_null: not_null.contains(&name),
            is_varchar: declared == "VARCHAR",
            length: length.filter(has_length),
            enum_type: enum_types.remove(&name),
        };
        (declaration != Declaration::default()).then_some((name, declaration))
    };

    SourceTable {
        declarations: captured(table).into_iter().filter_map(declaration).collect(),
        schema,
        name,
        topic: table.blank.topic.to_string(),
        columns: captured(table).into_iter().map(column).collect(),
        key_fields: fields(Some(&table.blank.key.value))
            .iter()
            .map(|it| it.name.to_string())
            .collect(),
        column_orders,
        collation_names,
    }
}

/// `has_precision` says whether the schemas of decimals get their precision.
pub(super) fn declared(column: &Column, has_precision: bool) -> api::Column {
    let Column { name, field, column_type, is_key } = column.clone();
    api::Column { name, field, schema: schema(&column_type, has_precision), is_key }
}

fn column_type(schema: &Schema) -> ColumnType {
    if let Some(Logical::Decimal { scale }) = schema.logical() {
        let precision = schema.parameter(PRECISION).and_then(|it| it.parse().ok());
        return ColumnType::Decimal { precision, scale: Some(scale) };
    }

    let items = || Box::new(schema.value_schema().map_or(ColumnType::String, column_type));
    let name = schema.name().and_then(|name| name.rsplit('.').next()).unwrap_or_default();
    let declared = schema.parameter(DECLARED_TYPE).unwrap_or_default();
    match (name, schema.schema_type()) {
        ("VariableScaleDecimal", _) => ColumnType::Decimal { precision: None, scale: None },
        ("Date", _) => ColumnType::Date,
        ("Time" | "MicroTime" | "ZonedTime", _) => ColumnType::Time,
        ("Timestamp" | "MicroTimestamp", _) => ColumnType::Timestamp,
        ("ZonedTimestamp", _) => ColumnType::ZonedTimestamp,
        ("Interval", _) => ColumnType::Interval,
        // Only MySQL calls a type ENUM.
        ("Enum", _) if declared != "ENUM" => ColumnType::Enum,
        ("Enum" | "EnumSet", _) => ColumnType::MysqlEnum,
        ("Json", _) if declared != "HSTORE" => ColumnType::Json,
        (_, SchemaType::String) if declared == "BPCHAR" => ColumnType::Char,
        (_, SchemaType::String) if declared == "CITEXT" => ColumnType::Citext,
        ("Uuid", _) => ColumnType::Uuid,
        ("Unknown", _) => ColumnType::Opaque,
        (_, SchemaType::String) if is_opaque(declared) => ColumnType::Opaque,
        (_, SchemaType::Boolean) => ColumnType::Boolean,
        (_, SchemaType::Int8 | SchemaType::Int16 | SchemaType::Int32) => ColumnType::Integer,
        (_, SchemaType::Int64) => ColumnType::Bigint,
        (_, SchemaType::Float32) => ColumnType::Real,
        (_, SchemaType::Float64) => ColumnType::Double,
        (_, SchemaType::String) => ColumnType::String,
        (_, SchemaType::Bytes) => ColumnType::Bytes,
        (_, SchemaType::Array) => ColumnType::Array(items()),
        (_, SchemaType::Map) => ColumnType::Map(items()),
        (_, SchemaType::Struct) => ColumnType::Struct(
            schema
                .fields()
                .iter()
                .map(|it| (it.name.to_string(), column_type(&it.schema)))
                .collect(),
        ),
    }
}

fn schema(column_type: &ColumnType, has_precision: bool) -> Schema {
    let schema = |it| schema(it, has_precision);
    let builder = match column_type {
        ColumnType::Boolean => SchemaBuilder::new(SchemaType::Boolean),
        ColumnType::Integer => SchemaBuilder::new(SchemaType::Int32),
        ColumnType::Bigint => SchemaBuilder::new(SchemaType::Int64),
        ColumnType::Real | ColumnType::Double => SchemaBuilder::new(SchemaType::Float64),
        ColumnType::Decimal { precision: Some(precision), scale: Some(scale) } if has_precision => {
            SchemaBuilder::decimal(*scale).parameter(PRECISION, precision.to_string())
        }
        ColumnType::Decimal { scale, .. } => SchemaBuilder::decimal(scale.unwrap_or(OPEN_SCALE)),
        ColumnType::String
        | ColumnType::Char
        | ColumnType::Citext
        | ColumnType::Uuid
        | ColumnType::Opaque
        | ColumnType::Enum
        | ColumnType::MysqlEnum => SchemaBuilder::new(SchemaType::String),
        ColumnType::Json => SchemaBuilder::new(SchemaType::String).name("io.debezium.data.Json"),
        ColumnType::Bytes => SchemaBuilder::new(SchemaType::Bytes),
        ColumnType::Date => SchemaBuilder::date(),
        ColumnType::Time => {
            SchemaBuilder::new(SchemaType::Int64).name("io.debezium.time.MicroTime")
        }
        ColumnType::Timestamp => {
            SchemaBuilder::new(SchemaType::Int64).name("io.debezium.time.MicroTimestamp")
        }
        ColumnType::ZonedTimestamp => {
            SchemaBuilder::new(SchemaType::String).name("io.debezium.time.ZonedTimestamp")
        }
        ColumnType::Interval => {
            SchemaBuilder::new(SchemaType::String).name("io.debezium.time.Interval")
        }
        ColumnType::Array(items) => SchemaBuilder::array(schema(items)),
        ColumnType::Map(values) => SchemaBuilder::map(Schema::string(), schema(values)),
        ColumnType::Struct(fields) => SchemaBuilder::structure().fields(
            fields
                .iter()
                .map(|(name, it)| Field { name: name.as_str().into(), schema: schema(it) }),
        ),
    };
    builder.optional().build()
}
