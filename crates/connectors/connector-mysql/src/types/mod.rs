//! Converts MySQL column types to Connect schemas and column values to Connect values, as Debezium
//! does. These pure functions are used for both snapshots and binlog streaming.

mod charset;
mod defaults;
pub mod json;
mod losses;
pub mod packed;

use std::borrow::Cow;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use headwater_change_events::time::{DAY_US, Instant, TimeMode, Unit, days_from_civil};
use headwater_change_events::values::{
    BinaryMode, DecimalMode, decimal, geometry_schema, hyphenated, named, point_schema,
    vector_schema, with_scale,
};
use headwater_connect_data::{BigDecimal, Schema, SchemaBuilder, SchemaType, Struct, Value};

pub use charset::Charset;
pub use losses::Loss;

use crate::schema::{Column, Family};

/// A column of one row, from a query or from the binary log.
#[derive(Clone, Debug, PartialEq)]
pub enum Cell<'a> {
    Null,
    /// An integer, whose signedness comes from the column definition. The binlog also stores ENUM
    /// and SET values as integers.
    Integer {
        bits: u64,
        bytes: u8,
    },
    Float(f32),
    Double(f64),
    Decimal(String),
    Bytes(&'a [u8]),
    /// A value of a fixed-length type, whose padding the binlog omits.
    Unpadded(&'a [u8]),
    /// A date and time, in UTC for a TIMESTAMP column.
    DateTime(DateTime),
    /// The value of a TIMESTAMP column, in microseconds since 1970.
    Timestamp(i64),
    /// A TIME value in microseconds.
    Time(i64),
    BinaryJson(&'a [u8]),
    JsonText(&'a [u8]),
}

impl Cell<'_> {
    pub fn is_zero_date(&self) -> bool {
        match self {
            Self::DateTime(time) => time.is_zero(),
            Self::Timestamp(us) => *us == 0,
            _ => false,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DateTime {
    pub year: u16,
    pub month: u8,
    pub day: u8,
    /// Microseconds since midnight.
    pub us: i64,
}

impl DateTime {
    pub fn is_zero(self) -> bool {
        self.month == 0 || self.day == 0
    }

    /// Whether the month lacks the day, as `ALLOW_INVALID_DATES` permits.
    fn is_impossible(self) -> bool {
        let (year, month) = (i64::from(self.year), i64::from(self.month));
        let next_month = || days_from_civil(year + month / 12, month % 12 + 1, 1);
        self.day > 28 && self.instant(false).days >= next_month()
    }

    /// Converts the date and time to an instant. With `adjusts_year` (`enable.time.adjuster`),
    /// two-digit years map to 1970 through 2069.
    fn instant(self, adjusts_year: bool) -> Instant {
        let year = match self.year {
            0..70 if adjusts_year => self.year + 2000,
            70..100 if adjusts_year => self.year + 1900,
            year => year,
        };
        Instant {
            days: days_from_civil(year.into(), self.month.into(), self.day.into()),
            us: self.us,
        }
    }
}

/// The connector settings that select how decimal, temporal, binary and unsigned MySQL values are
/// represented in change events.
#[derive(Clone, Copy, Debug)]
pub struct Modes {
    pub decimal: DecimalMode,
    pub time: TimeMode,
    pub binary: BinaryMode,
    pub has_precise_unsigned: bool,
    pub adjusts_years: bool,
    pub has_integer_booleans: bool,
}

/// The representation of a column's values in change events.
#[derive(Clone, Debug)]
pub enum Kind {
    Boolean,
    /// An integer column. A `schema_type` of `Bytes` means that BIGINT UNSIGNED is represented as a
    /// Connect decimal.
    Integer {
        schema_type: SchemaType,
        is_unsigned: bool,
    },
    Float32,
    Float64,
    Decimal {
        mode: DecimalMode,
        precision: i32,
        scale: i32,
    },
    Bits {
        length: i32,
    },
    Year,
    Date {
        unit: Unit,
        adjusts_year: bool,
    },
    Time(Unit),
    DateTime {
        unit: Unit,
        adjusts_year: bool,
    },
    Timestamp {
        digits: usize,
    },
    Text(Charset),
    Binary {
        mode: BinaryMode,
        length: usize,
    },
    Enum {
        labels: Vec<Arc<str>>,
        charset: Charset,
        is_set: bool,
    },
    Json,
    Point,
    Geometry,
    Vector,
    Uuid,
    Address {
        bytes: u8,
    },
}

impl Kind {
    /// Chooses a column's representation; `None` for an unknown type.
    pub fn of(column: &Column, modes: &Modes) -> Option<Self> {
        let length = column.length.unwrap_or_default();
        let adjusts_year = modes.adjusts_years;
        let digits = length.clamp(0, 6) as usize;
        let charset = Charset::named(column.charset.as_deref().unwrap_or("utf8"));

        Some(match column.family() {
            Family::Boolean if modes.has_integer_booleans => {
                Self::Integer { schema_type: SchemaType::Int8, is_unsigned: false }
            }
            Family::Boolean => Self::Boolean,
            Family::Integer { bytes } => {
                let schema_type = match bytes + u8::from(column.is_unsigned()) {
                    1 => SchemaType::Int8,
                    2 => SchemaType::Int16,
                    3 | 4 => SchemaType::Int32,
                    9 if modes.has_precise_unsigned => SchemaType::Bytes,
                    _ => SchemaType::Int64,
                };
                Self::Integer { schema_type, is_unsigned: column.is_unsigned() }
            }
            Family::Float if column.scale.is_none() && length <= 24 => Self::Float32,
            Family::Real => Self::Float32,
            Family::Float | Family::Double => Self::Float64,
            Family::Decimal => Self::Decimal {
                mode: modes.decimal,
                precision: length,
                scale: column.scale.unwrap_or_default(),
            },
            Family::Bits => Self::Bits { length },
            Family::Year => Self::Year,
            Family::Date => Self::Date { unit: modes.time.date_unit(), adjusts_year },
            Family::Time => Self::Time(modes.time.time_unit(digits)),
            Family::DateTime => {
                Self::DateTime { unit: modes.time.timestamp_unit(digits), adjusts_year }
            }
            Family::Timestamp => Self::Timestamp { digits },
            Family::Text => Self::Text(charset),
            Family::Binary => {
                Self::Binary { mode: modes.binary, length: length.clamp(1, 255) as usize }
            }
            family @ (Family::Enum | Family::Set) => {
                let labels = column.labels.iter().map(|label| label.as_str().into()).collect();
                Self::Enum { labels, charset, is_set: family == Family::Set }
            }
            Family::Json => Self::Json,
            Family::Point => Self::Point,
            Family::Geometry => Self::Geometry,
            Family::Vector => Self::Vector,
            Family::Uuid => Self::Uuid,
            Family::Address { bytes } => Self::Address { bytes },
            Family::Unknown => return None,
        })
    }

    pub fn schema(&self) -> SchemaBuilder {
        match self {
            Self::Boolean | Self::Bits { length: 1 } => SchemaBuilder::new(SchemaType::Boolean),
            Self::Integer { schema_type: SchemaType::Bytes, .. } => {
                DecimalMode::Precise.schema(20, 0)
            }
            Self::Integer { schema_type, .. } => SchemaBuilder::new(*schema_type),
            Self::Float32 => SchemaBuilder::new(SchemaType::Float32),
            Self::Float64 => SchemaBuilder::new(SchemaType::Float64),
            Self::Decimal { mode, precision, scale } => mode.schema(*precision, *scale),
            Self::Bits { length } => {
                named(SchemaType::Bytes, "data.Bits").parameter("length", length.to_string())
            }
            Self::Year => named(SchemaType::Int32, "time.Year"),
            Self::Date { unit, .. } => unit.date_schema(),
            Self::Time(unit) => unit.time_schema(),
            Self::DateTime { unit, .. } => unit.timestamp_schema(),
            Self::Timestamp { .. } => named(SchemaType::String, "time.ZonedTimestamp"),
            Self::Text(_) | Self::Address { .. } => SchemaBuilder::new(SchemaType::String),
            Self::Binary { mode, .. } => SchemaBuilder::new(mode.schema_type()),
            Self::Enum { labels, is_set, .. } => {
                let escaped: Vec<_> =
                    labels.iter().map(|it| it.replace('\\', "\\\\").replace(',', "\\,")).collect();
                named(SchemaType::String, if *is_set { "data.EnumSet" } else { "data.Enum" })
                    .parameter("allowed", escaped.join(","))
            }
            Self::Json => named(SchemaType::String, "data.Json"),
            Self::Point => point_schema(),
            Self::Geometry => geometry_schema(),
            Self::Vector => vector_schema(SchemaType::Float32, "FloatVector"),
            Self::Uuid => named(SchemaType::String, "data.Uuid"),
        }
    }

    /// Converts a cell to a Connect value; `None` if `schema`, built from [`Self::schema`], cannot
    /// represent it. A zero date becomes null.
    pub fn value(&self, cell: &Cell<'_>, schema: &Schema) -> Option<Value> {
        Some(match (self, cell) {
            (_, Cell::Null) => Value::Null,
            _ if cell.is_zero_date() => Value::Null,
            (_, &Cell::Integer { bits, bytes }) => self.integer(bits, bytes)?,
            (Self::Float32, Cell::Float(number)) => Value::Float32(*number),
            (Self::Float32, Cell::Double(number)) => Value::Float32(*number as f32),
            (Self::Float64, Cell::Float(number)) => Value::Float64((*number).into()),
            (Self::Float64, Cell::Double(number)) => Value::Float64(*number),
            (Self::Decimal { .. }, Cell::Decimal(text)) => self.bytes(text.as_bytes(), schema)?,
            (Self::Binary { mode, length }, Cell::Unpadded(bytes)) => {
                mode.value(padded(bytes, *length))
            }
            (Self::Uuid, Cell::Unpadded(bytes)) => {
                hyphenated(padded(bytes, 16).first_chunk()?).into()
            }
            (Self::Address { bytes: 4 }, Cell::Unpadded(bytes)) => {
                Ipv4Addr::from(*padded(bytes, 4).first_chunk::<4>()?).to_string().into()
            }
            (Self::Address { .. }, Cell::Unpadded(bytes)) => {
                Ipv6Addr::from(*padded(bytes, 16).first_chunk::<16>()?).to_string().into()
            }
            (_, Cell::Bytes(bytes) | Cell::Unpadded(bytes)) => self.bytes(bytes, schema)?,
            (Self::Date { unit, adjusts_year }, Cell::DateTime(time)) => {
                unit.date(time.instant(*adjusts_year).days)?
            }
            (Self::DateTime { unit, adjusts_year }, Cell::DateTime(time)) => {
                unit.timestamp(time.instant(*adjusts_year))?
            }
            (Self::Timestamp { digits }, Cell::DateTime(time)) => {
                time.instant(false).iso(*digits).into()
            }
            (Self::Timestamp { digits }, Cell::Timestamp(us)) => {
                Instant { days: us / DAY_US, us: us % DAY_US }.iso(*digits).into()
            }
            (Self::Time(Unit::Connect | Unit::IsoString), Cell::Time(us))
                if !(0..DAY_US).contains(us) =>
            {
                return None;
            }
            (Self::Time(unit), Cell::Time(us)) => unit.time(*us)?,
            (Self::Json, Cell::BinaryJson(document)) => json::from_binary(document)?.into(),
            (Self::Json, Cell::JsonText(text)) => {
                json::from_text(&String::from_utf8_lossy(text)).into()
            }
            _ => return None,
        })
    }

    fn integer(&self, bits: u64, bytes: u8) -> Option<Value> {
        Some(match self {
            Self::Boolean => Value::Boolean(bits != 0),
            Self::Year => Value::Int32(bits as i32),
            Self::Integer { schema_type, is_unsigned } => {
                let unused = if *is_unsigned { 0 } else { 64 - 8 * u32::from(bytes) };
                let number = (bits << unused).cast_signed() >> unused;
                match schema_type {
                    SchemaType::Int8 => Value::Int8(number.try_into().ok()?),
                    SchemaType::Int16 => Value::Int16(number.try_into().ok()?),
                    SchemaType::Int32 => Value::Int32(number.try_into().ok()?),
                    SchemaType::Int64 => Value::Int64(number),
                    _ => BigDecimal::from(bits).into(),
                }
            }
            // Emit an empty string for ENUM index 0, which MySQL stores for an invalid value.
            Self::Enum { .. } if bits == 0 => "".into(),
            Self::Enum { labels, is_set: false, .. } => {
                labels.get(bits as usize - 1)?.clone().into()
            }
            Self::Enum { labels, .. } => {
                let members = (0..64)
                    .filter(|index| bits >> index & 1 == 1)
                    .map(|index| labels.get(index).cloned());
                members.collect::<Option<Vec<_>>>()?.join(",").into()
            }
            _ => return None,
        })
    }

    fn bytes(&self, bytes: &[u8], schema: &Schema) -> Option<Value> {
        let text = |text: Cow<'_, str>| Value::from(&*text);

        Some(match self {
            Self::Text(charset) | Self::Enum { charset, .. } => {
                text(charset.decode_exactly(bytes)?)
            }
            Self::Json | Self::Uuid | Self::Address { .. } => text(String::from_utf8_lossy(bytes)),
            Self::Binary { mode, .. } => mode.value(bytes.to_vec()),
            Self::Bits { length: 1 } => Value::Boolean(bytes != [0]),
            Self::Bits { .. } => bytes.iter().rev().copied().collect::<Vec<u8>>().into(),
            Self::Decimal { mode, scale, .. } => {
                let text = str::from_utf8(bytes).ok()?;
                match mode {
                    DecimalMode::Precise => with_scale(decimal(text)?, *scale).into(),
                    DecimalMode::Double => Value::Float64(text.parse().ok()?),
                    DecimalMode::String => {
                        with_scale(decimal(text)?, *scale).to_plain_string().into()
                    }
                }
            }
            Self::Vector => Value::Array(
                bytes.as_chunks().0.iter().map(|it| f32::from_le_bytes(*it).into()).collect(),
            ),
            Self::Point | Self::Geometry => {
                // MySQL stores a geometry as a 4-byte spatial reference id followed by its
                // well-known binary (WKB) form, little-endian.
                let (srid, wkb) = bytes.split_first_chunk()?;
                let srid = Some(i32::from_le_bytes(*srid)).filter(|srid| *srid != 0).into();
                let coordinate =
                    |at: usize| Some(f64::from_le_bytes(*wkb.get(at..)?.first_chunk()?).into());
                let values = match self {
                    Self::Point => vec![coordinate(5)?, coordinate(13)?, wkb.into(), srid],
                    _ => vec![wkb.into(), srid, Value::Null],
                };
                Struct::from_values(schema.clone(), values).into()
            }
            _ => return None,
        })
    }
}

fn padded(bytes: &[u8], length: usize) -> Vec<u8> {
    let mut padded = bytes.to_vec();
    padded.resize(length.max(bytes.len()), 0);
    padded
}
