//! Maps PostgreSQL column types to Connect schemas, and their text values to Connect values, as
//! Debezium does. This module does no I/O.

mod defaults;
mod geometry;
mod literals;
mod losses;
mod metadata;
mod numeric;
mod temporal;
#[cfg(test)]
mod tests;

use headwater_change_events::UnavailableValue;
use headwater_change_events::time::TimeMode;
use headwater_change_events::values::{BinaryMode, DecimalMode, from_hex, named};
use headwater_connect_data::{Schema, SchemaBuilder, SchemaType, Value};

pub use defaults::default_value;
use geometry::Shape;
pub use losses::Loss;
pub use metadata::length_and_scale;
use numeric::Numeric;
use temporal::Temporal;

/// A column's type, with domains resolved.
#[derive(Clone, Debug, Default)]
pub struct PgType {
    /// The type name in the column's definition, which may name a domain or an array type.
    pub declared_name: String,
    /// The name of the base type, or of an array's element type. Empty for a composite type.
    pub name: String,
    /// `atttypmod`: a length or precision, or -1.
    pub modifier: i32,
    pub enum_labels: Option<Vec<String>>,
    /// The OID of each enum label, which a rename of the label keeps.
    pub enum_oids: Vec<u32>,
    /// The element delimiter, if the type is an array.
    pub array_delimiter: Option<char>,
    /// For `money`, the decimal places of the session's `lc_monetary`.
    pub currency_digits: Option<usize>,
}

/// The settings that determine how PostgreSQL types, such as decimals, times and binary data, are
/// represented in change events.
#[derive(Clone, Copy, Debug)]
pub struct Modes {
    pub decimal: DecimalMode,
    pub time: TimeMode,
    pub binary: BinaryMode,
    pub interval_as_string: bool,
    pub hstore_as_map: bool,
    pub money_digits: i32,
    pub includes_unknown: bool,
    /// Whether an included unknown type is text, as for CREATE SOURCE. Debezium emits bytes.
    pub unknown_as_text: bool,
}

/// The representation of a column's values in change events.
#[derive(Clone, Debug)]
pub enum Kind {
    Boolean,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    Numeric(Numeric),
    Temporal(Temporal),
    /// A text type, with Debezium's logical type name if it has one.
    Text(Option<&'static str>),
    Enum {
        allowed: String,
    },
    Bits {
        length: i32,
    },
    Bytea(BinaryMode),
    /// A PostgreSQL type that Debezium does not support. Values are emitted as the bytes of their
    /// text representation.
    Unknown(BinaryMode),
    Hstore {
        as_map: bool,
    },
    Shape(Shape),
    Array {
        element: Box<Kind>,
        delimiter: char,
    },
}

const JSON: &str = "data.Json";
const UUID: &str = "data.Uuid";
/// Marks the text of an unknown type, which a view must not sort as text.
const UNKNOWN: &str = "data.Unknown";

impl Kind {
    /// Chooses a type's representation; `None` for a type whose columns Debezium leaves out.
    pub fn of(pg_type: &PgType, modes: &Modes) -> Option<Self> {
        let unknown = if modes.unknown_as_text {
            Self::Text(Some(UNKNOWN))
        } else {
            Self::Unknown(modes.binary)
        };
        let scalar =
            Self::of_scalar(pg_type, modes).or(modes.includes_unknown.then_some(unknown))?;
        let Some(delimiter) = pg_type.array_delimiter else { return Some(scalar) };
        let is_left_out = ["money", "name", "interval", "varbit", "xml", "point", "refcursor"]
            .contains(&&*pg_type.name);
        (!is_left_out).then(|| Self::Array { element: Box::new(scalar), delimiter })
    }

    fn of_scalar(pg_type: &PgType, modes: &Modes) -> Option<Self> {
        if let Some(labels) = &pg_type.enum_labels {
            return Some(Self::Enum { allowed: labels.join(",") });
        }

        let name = pg_type.name.as_str();
        let modifier = pg_type.modifier;
        Some(match name {
            "bool" => Self::Boolean,
            "bit" | "varbit" if modifier == 1 => Self::Boolean,
            "bit" | "varbit" => {
                Self::Bits { length: if modifier < 0 { i32::MAX } else { modifier } }
            }
            "int2" => Self::Int16,
            "int4" => Self::Int32,
            "int8" | "oid" => Self::Int64,
            "float4" => Self::Float32,
            "float8" => Self::Float64,
            "numeric" => Self::Numeric(Numeric::decimal(modifier, modes.decimal)),
            "money" => Self::Numeric(Numeric::money(pg_type, modes)),
            "text" | "varchar" | "bpchar" | "char" | "name" | "citext" | "isbn" | "inet"
            | "cidr" | "macaddr" | "macaddr8" | "int4range" | "int8range" | "numrange"
            | "tsrange" | "tstzrange" | "daterange" => Self::Text(None),
            "json" | "jsonb" => Self::Text(Some(JSON)),
            "uuid" => Self::Text(Some(UUID)),
            "xml" => Self::Text(Some("data.Xml")),
            "ltree" => Self::Text(Some("data.Ltree")),
            "tsvector" => Self::Text(Some("data.Tsvector")),
            "bytea" => Self::Bytea(modes.binary),
            "hstore" => Self::Hstore { as_map: modes.hstore_as_map },
            _ => {
                return Temporal::of(name, modifier, modes)
                    .map(Self::Temporal)
                    .or_else(|| Shape::of(name).map(Self::Shape));
            }
        })
    }

    /// The Connect schema of this type. It is required, except for the geometric types that
    /// Debezium always makes optional.
    pub fn schema(&self) -> SchemaBuilder {
        match self {
            Self::Boolean => SchemaBuilder::new(SchemaType::Boolean),
            Self::Int16 => SchemaBuilder::new(SchemaType::Int16),
            Self::Int32 => SchemaBuilder::new(SchemaType::Int32),
            Self::Int64 => SchemaBuilder::new(SchemaType::Int64),
            Self::Float32 => SchemaBuilder::new(SchemaType::Float32),
            Self::Float64 => SchemaBuilder::new(SchemaType::Float64),
            Self::Numeric(numeric) => numeric.schema(),
            Self::Temporal(temporal) => temporal.schema(),
            Self::Text(None) => SchemaBuilder::new(SchemaType::String),
            Self::Text(Some(name)) => named(SchemaType::String, name),
            Self::Enum { allowed } => {
                named(SchemaType::String, "data.Enum").parameter("allowed", allowed)
            }
            Self::Bits { length } => {
                named(SchemaType::Bytes, "data.Bits").parameter("length", length.to_string())
            }
            Self::Bytea(mode) | Self::Unknown(mode) => SchemaBuilder::new(mode.schema_type()),
            Self::Hstore { as_map: false } => named(SchemaType::String, JSON),
            Self::Hstore { as_map: true } => {
                SchemaBuilder::map(Schema::string(), Schema::optional(SchemaType::String))
            }
            Self::Shape(shape) => shape.schema(),
            Self::Array { element, .. } => SchemaBuilder::array(
                element.schema().optional_if(!matches!(**element, Self::Enum { .. })).build(),
            ),
        }
    }

    /// Parses a value from PostgreSQL's text output format. Returns `None` if `schema`, which was
    /// built from [`Self::schema`], cannot represent the value.
    pub fn parse(&self, text: &str, schema: &Schema) -> Option<Value> {
        Some(match self {
            Self::Boolean => Value::Boolean(matches!(text, "t" | "true" | "1")),
            Self::Int16 => Value::Int16(text.parse().ok()?),
            Self::Int32 => Value::Int32(text.parse().ok()?),
            Self::Int64 => Value::Int64(text.parse().ok()?),
            Self::Float32 => Value::Float32(text.parse().ok()?),
            Self::Float64 => Value::Float64(text.parse().ok()?),
            Self::Numeric(numeric) => numeric.parse(text, schema)?,
            Self::Temporal(temporal) => temporal.parse(text)?,
            Self::Text(_) | Self::Enum { .. } => text.into(),
            Self::Bits { .. } => literals::bits(text)?.into(),
            Self::Bytea(mode) => mode.value(from_hex(text.strip_prefix("\\x")?)?),
            Self::Unknown(mode) => mode.value(text.into()),
            Self::Hstore { as_map } => hstore_value(literals::hstore(text)?, *as_map),
            Self::Shape(shape) => shape.parse(text, schema)?,
            Self::Array { element, delimiter } => {
                let schema = schema.value_schema()?;
                let parse = |item: Option<String>| match item {
                    Some(text) => element.parse(&text, schema),
                    None => schema.is_optional().then_some(Value::Null),
                };
                Value::Array(
                    literals::array(text, *delimiter)?
                        .into_iter()
                        .map(parse)
                        .collect::<Option<_>>()?,
                )
            }
        })
    }

    /// Returns the type's zero value. It fills a required field whose value is not in the WAL, such
    /// as a non-key column of a deleted row.
    pub fn zero(&self, schema: &Schema) -> Value {
        let text = match self {
            Self::Temporal(temporal) => return temporal.zero(),
            Self::Text(_)
            | Self::Enum { .. }
            | Self::Bits { .. }
            | Self::Unknown(_)
            | Self::Hstore { .. } => "",
            Self::Bytea(_) => "\\x",
            Self::Array { .. } => "{}",
            Self::Shape(shape) => shape.zero_text(),
            _ => "0",
        };
        self.parse(text, schema).expect("each kind parses the text of its zero")
    }

    /// The marker value that a change event carries for an unchanged TOAST column; `None` if the
    /// type has no value that a consumer could recognize as the marker.
    pub fn placeholder(&self, placeholder: &UnavailableValue) -> Option<Value> {
        let text = Value::from(placeholder.text.clone());
        let signed = placeholder.numbers();
        Some(match self {
            Self::Bytea(BinaryMode::Bytes) | Self::Unknown(BinaryMode::Bytes) => {
                placeholder.bytes.clone().into()
            }
            Self::Text(_) | Self::Bytea(_) | Self::Unknown(_) => text,
            Self::Hstore { as_map: true } => Value::Map(vec![(text.clone(), text)]),
            Self::Hstore { as_map: false } => placeholder.json_object.clone().into(),
            Self::Array { element, .. } => Value::Array(match **element {
                Self::Text(Some(UUID)) => vec![placeholder.uuid.clone().into()],
                Self::Int32 | Self::Temporal(Temporal::EPOCH_DAYS) => {
                    signed.map(i32::from).map(Value::from).collect()
                }
                Self::Int64 => signed.map(i64::from).map(Value::from).collect(),
                _ => vec![element.placeholder(placeholder)?],
            }),
            _ => return None,
        })
    }
}

fn hstore_value(pairs: Vec<(String, Option<String>)>, as_map: bool) -> Value {
    if as_map {
        return Value::Map(
            pairs.into_iter().map(|(key, value)| (key.into(), value.into())).collect(),
        );
    }
    let member = |(key, value): (String, Option<String>)| {
        format!("{}:{}", serde_json::Value::from(key), serde_json::Value::from(value))
    };
    format!("{{{}}}", pairs.into_iter().map(member).collect::<Vec<_>>().join(",")).into()
}
