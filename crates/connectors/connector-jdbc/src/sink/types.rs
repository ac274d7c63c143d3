//! Determines a field's logical type, such as decimal or date, from its Connect schema, and the SQL
//! column type to create for it.

use headwater_connect_data::{Logical, Schema, SchemaType};
use headwater_database::Dialect;

use crate::time::{MICROSECOND, MILLISECOND, Nanos};

/// The type of a text key on MySQL, which cannot index unbounded text.
pub(super) const MYSQL_TEXT_KEY: &str = "VARCHAR(255)";

/// A field's logical type, such as decimal or date, which the underlying Connect value type alone
/// does not show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LogicalType {
    Plain,
    Decimal {
        scale: i32,
    },
    /// A decimal with a variable scale, represented as a struct of its scale and its unscaled
    /// value.
    VariableDecimal,
    /// Days since 1970.
    Date,
    /// A time of day, counted in the given unit since midnight.
    Time(Nanos),
    /// A timestamp without a time zone, as the number of the given time units since 1970.
    LocalTimestamp(Nanos),
    /// Kafka's Timestamp: milliseconds since 1970 in UTC.
    Instant,
    /// ISO 8601 text with an offset.
    ZonedTimestamp,
    ZonedTime,
    /// A duration in microseconds.
    Duration,
    /// An interval as ISO 8601 text.
    Interval,
    /// A bit string of the given length, with the lowest byte first.
    Bits(usize),
    Json,
    Uuid,
}

impl LogicalType {
    pub(super) fn of(schema: &Schema) -> Self {
        match schema.logical() {
            Some(Logical::Decimal { scale }) => return Self::Decimal { scale },
            Some(Logical::Date) => return Self::Date,
            Some(Logical::Time) => return Self::Time(MILLISECOND),
            Some(Logical::Timestamp) => return Self::Instant,
            None => {}
        }
        match schema.name().and_then(|name| name.strip_prefix("io.debezium.")).unwrap_or_default() {
            "data.VariableScaleDecimal" => Self::VariableDecimal,
            "data.Bits" => {
                Self::Bits(schema.parameter("length").and_then(|it| it.parse().ok()).unwrap_or(0))
            }
            "data.Json" => Self::Json,
            "data.Uuid" => Self::Uuid,
            "time.Date" => Self::Date,
            "time.Time" => Self::Time(MILLISECOND),
            "time.MicroTime" => Self::Time(MICROSECOND),
            "time.NanoTime" => Self::Time(1),
            "time.Timestamp" => Self::LocalTimestamp(MILLISECOND),
            "time.MicroTimestamp" => Self::LocalTimestamp(MICROSECOND),
            "time.NanoTimestamp" => Self::LocalTimestamp(1),
            "time.ZonedTimestamp" | "time.IsoTimestamp" => Self::ZonedTimestamp,
            "time.ZonedTime" => Self::ZonedTime,
            "time.MicroDuration" => Self::Duration,
            "time.Interval" => Self::Interval,
            _ => Self::Plain,
        }
    }
}

/// Chooses the SQL type with which to create a column for a Connect schema.
pub(super) fn sql_type(schema: &Schema, is_key: bool, dialect: Dialect) -> String {
    let text = ["TEXT", if is_key { MYSQL_TEXT_KEY } else { "LONGTEXT" }, "TEXT"];
    let binary = if is_key { "VARBINARY(255)" } else { "LONGBLOB" };

    let types = match (LogicalType::of(schema), schema.schema_type()) {
        (LogicalType::Json, _) if is_textual_json(schema) => ["JSON", text[1], "TEXT"],
        (_, SchemaType::Array) if is_textual_json(schema) => ["JSON[]", "JSON", "TEXT"],
        (LogicalType::Decimal { scale }, _) if dialect == Dialect::MySql => {
            return format!("DECIMAL(65,{})", scale.clamp(0, 30));
        }
        // Use TEXT for decimals on SQLite, which would store a DECIMAL as a floating-point number.
        (LogicalType::Decimal { .. } | LogicalType::VariableDecimal, _) => {
            ["DECIMAL", "DECIMAL(65,30)", "TEXT"]
        }
        (LogicalType::Date, _) => ["DATE"; 3],
        (LogicalType::Time(_), _) => ["TIME", "TIME(6)", "TIME"],
        (LogicalType::LocalTimestamp(_) | LogicalType::Instant, _) => {
            ["TIMESTAMP", "DATETIME(6)", "TIMESTAMP"]
        }
        (LogicalType::ZonedTimestamp, _) => ["TIMESTAMPTZ", "DATETIME(6)", "TIMESTAMP"],
        (LogicalType::ZonedTime, _) => ["TIMETZ", "TIME(6)", "TIME"],
        (LogicalType::Duration, _) => ["INTERVAL", "BIGINT", "INTEGER"],
        (LogicalType::Interval, _) => ["INTERVAL", text[1], "TEXT"],
        (LogicalType::Bits(_), _) => ["VARBIT", binary, "BLOB"],
        (LogicalType::Uuid, _) => ["UUID", "CHAR(36)", "TEXT"],
        (LogicalType::Plain, SchemaType::Array) if dialect == Dialect::Postgres => {
            return schema
                .value_schema()
                .map_or("JSONB".to_owned(), |items| sql_type(items, false, dialect) + "[]");
        }
        (_, SchemaType::Struct) if is_geometry(schema) => ["JSONB", "GEOMETRY", "TEXT"],
        (LogicalType::Json, _) | (_, SchemaType::Array | SchemaType::Map | SchemaType::Struct) => {
            ["JSONB", "JSON", "TEXT"]
        }
        (_, SchemaType::Boolean) => ["BOOLEAN"; 3],
        (_, SchemaType::Int8) => ["SMALLINT", "TINYINT", "INTEGER"],
        (_, SchemaType::Int16) => ["SMALLINT", "SMALLINT", "INTEGER"],
        (_, SchemaType::Int32) => ["INTEGER"; 3],
        (_, SchemaType::Int64) => ["BIGINT", "BIGINT", "INTEGER"],
        (_, SchemaType::Float32) => ["REAL", "FLOAT", "REAL"],
        (_, SchemaType::Float64) => ["DOUBLE PRECISION", "DOUBLE", "REAL"],
        (_, SchemaType::String) => text,
        (_, SchemaType::Bytes) => ["BYTEA", binary, "BLOB"],
    };

    dialect.choose(types).to_owned()
}

/// Whether the source's column has PostgreSQL's `json`, which keeps its text, or an array of that.
/// MySQL's JSON has the same name, but no length.
fn is_textual_json(schema: &Schema) -> bool {
    matches!(schema.parameter("__debezium.source.column.type"), Some("JSON" | "_JSON"))
        && schema.parameter("__debezium.source.column.length").is_some()
}

fn is_geometry(schema: &Schema) -> bool {
    schema.name().is_some_and(|name| name.starts_with("io.debezium.data.geometry."))
        && schema.field("wkb").is_some()
}
