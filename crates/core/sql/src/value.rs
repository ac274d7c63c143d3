//! SQL values, with their ordering and text representation.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bigdecimal::{BigDecimal, ToPrimitive};

use crate::decimal::{Decimal, Exact};
use crate::error::ValueError;
use crate::temporal;
use crate::types::Type;

/// The values of the columns of a key, a record or a result.
pub type Row = Vec<Value>;

/// A value of a [`Type`]. Cloning never copies more than 24 bytes.
///
/// SQL values have a total sort order: NULL is first, NaN is last among doubles, and decimals
/// compare without regard to their scale.
#[derive(Clone, Debug, Default)]
pub enum Value {
    #[default]
    Null,
    Boolean(bool),
    Integer(i32),
    BigInt(i64),
    Double(f64),
    Decimal(Decimal),
    String(Arc<str>),
    Bytes(Arc<[u8]>),
    /// Days since 1970.
    Date(i32),
    /// Milliseconds since midnight.
    Time(i32),
    /// Milliseconds since 1970, or microseconds inside a materialized view.
    Timestamp(i64),
    /// A TIME outside a view, and the 1 to 999 microseconds that follow it. ksqlDB's dialect has none.
    FineTime(i32, u16),
    /// The same for a TIMESTAMP.
    FineTimestamp(i64, u16),
    Array(Arc<Vec<Value>>),
    Map(Arc<BTreeMap<Value, Value>>),
    /// A struct's values, in the order of its type's fields.
    Struct(Arc<Vec<Value>>),
}

impl Value {
    pub fn array(items: impl IntoIterator<Item = Value>) -> Value {
        Value::Array(Arc::new(items.into_iter().collect()))
    }

    /// Creates a map value. For duplicate keys the last entry wins.
    pub fn map(entries: impl IntoIterator<Item = (Value, Value)>) -> Value {
        Value::Map(Arc::new(entries.into_iter().collect()))
    }

    pub fn structure(fields: impl IntoIterator<Item = Value>) -> Value {
        Value::Struct(Arc::new(fields.into_iter().collect()))
    }

    /// Assigns a value, without calling the destructor of a NULL or a number.
    #[inline(always)]
    pub(crate) fn set(&mut self, value: Value) {
        if let Value::Null | Value::Integer(_) | Value::BigInt(_) | Value::Double(_) = self {
            std::mem::forget(std::mem::replace(self, value));
        } else {
            *self = value;
        }
    }

    #[inline]
    pub fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }

    pub fn as_bool(&self) -> Option<bool> {
        if let Value::Boolean(value) = self { Some(*value) } else { None }
    }

    /// Returns an INTEGER or BIGINT value as an `i64`. For a DATE, TIME or TIMESTAMP, returns its
    /// underlying number, without its [`micros`](Self::micros).
    pub fn as_i64(&self) -> Option<i64> {
        match *self {
            Value::Integer(number) | Value::Date(number) => Some(number.into()),
            Value::Time(ms) | Value::FineTime(ms, _) => Some(ms.into()),
            Value::BigInt(number) | Value::Timestamp(number) => Some(number),
            Value::FineTimestamp(ms, _) => Some(ms),
            _ => None,
        }
    }

    /// The microseconds that follow the milliseconds of a TIME or a TIMESTAMP; otherwise 0.
    #[inline]
    pub fn micros(&self) -> u16 {
        match *self {
            Value::FineTime(_, micros) | Value::FineTimestamp(_, micros) => micros,
            _ => 0,
        }
    }

    /// A TIME or a TIMESTAMP in a unit of at most a microsecond, if it fits. The infinities are the
    /// extreme numbers.
    pub fn in_units(&self, units_per_ms: i64) -> Option<i64> {
        match self {
            Value::Timestamp(temporal::INFINITY_MS) => Some(i64::MAX),
            Value::Timestamp(temporal::MINUS_INFINITY_MS) => Some(i64::MIN),
            _ => {
                let rest = i64::from(self.micros()) * units_per_ms / 1_000;
                self.as_i64()?.checked_mul(units_per_ms)?.checked_add(rest)
            }
        }
    }

    /// Replaces the [`micros`](Self::micros) of a TIME or a TIMESTAMP. Other values stay as they are.
    pub(crate) fn with_micros(self, micros: u16) -> Value {
        match (self, micros) {
            (Value::FineTime(ms, _), 0) => Value::Time(ms),
            (Value::FineTimestamp(ms, _), 0) => Value::Timestamp(ms),
            (Value::Time(ms) | Value::FineTime(ms, _), 1..) => Value::FineTime(ms, micros),
            (Value::Timestamp(ms) | Value::FineTimestamp(ms, _), 1..) => {
                Value::FineTimestamp(ms, micros)
            }
            (other, _) => other,
        }
    }

    /// The value as ksqlDB's dialect has it, in which times at any depth have only milliseconds.
    #[must_use]
    pub fn without_microseconds(&self) -> Value {
        match self {
            Value::Array(items) => Value::array(items.iter().map(Value::without_microseconds)),
            Value::Struct(items) => Value::structure(items.iter().map(Value::without_microseconds)),
            Value::Map(entries) => {
                Value::map(entries.iter().map(|(key, it)| (key.clone(), it.without_microseconds())))
            }
            _ => self.clone().with_micros(0),
        }
    }

    /// The value as a double, if it has a numeric type.
    pub fn as_f64(&self) -> Option<f64> {
        match self {
            Value::Integer(number) => Some(f64::from(*number)),
            Value::BigInt(number) => Some(*number as f64),
            Value::Double(number) => Some(*number),
            // Convert a decimal to a double through its text, which rounds correctly.
            Value::Decimal(number) => {
                let number = number.big();
                number.to_scientific_notation().parse().ok().or_else(|| number.to_f64())
            }
            _ => None,
        }
    }

    pub fn as_decimal(&self) -> Option<Cow<'_, BigDecimal>> {
        if let Value::Decimal(number) = self { Some(number.big()) } else { None }
    }

    /// An integer or a small decimal, for the operations on machine integers.
    #[inline]
    pub(crate) fn as_exact(&self) -> Option<Exact> {
        match self {
            Value::Integer(number) => Some(Exact::integer((*number).into())),
            Value::BigInt(number) => Some(Exact::integer(*number)),
            Value::Decimal(number) => number.small(),
            _ => None,
        }
    }

    pub fn as_str(&self) -> Option<&str> {
        if let Value::String(text) = self { Some(text) } else { None }
    }

    pub fn as_bytes(&self) -> Option<&[u8]> {
        if let Value::Bytes(bytes) = self { Some(bytes) } else { None }
    }

    /// The elements of an array, or the fields of a struct.
    pub fn as_slice(&self) -> Option<&[Value]> {
        if let Value::Array(items) | Value::Struct(items) = self { Some(items) } else { None }
    }

    pub fn as_map(&self) -> Option<&BTreeMap<Value, Value>> {
        if let Value::Map(entries) = self { Some(entries) } else { None }
    }

    /// The text that `CAST(value AS STRING)` gives; `null` for NULL.
    pub fn display<'a>(&'a self, ty: &'a Type) -> impl fmt::Display + 'a {
        fmt::from_fn(move |f| self.write(ty, f))
    }

    fn write(&self, ty: &Type, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = |index: usize, text: &'static str| if index == 0 { "" } else { text };

        match (self, ty) {
            (Value::Boolean(value), _) => write!(f, "{value}"),
            (Value::Integer(number), _) => write!(f, "{number}"),
            (Value::BigInt(number), _) => write!(f, "{number}"),
            (Value::Double(number), _) => write!(f, "{}", JavaDouble(*number)),
            (Value::Decimal(number), _) => f.write_str(&number.to_plain_string()),
            (Value::String(text), _) => f.write_str(text),
            (Value::Bytes(bytes), _) => f.write_str(&STANDARD.encode(bytes)),
            (Value::Date(i32::MAX) | Value::Timestamp(temporal::INFINITY_MS), _) => {
                f.write_str("infinity")
            }
            (Value::Date(i32::MIN) | Value::Timestamp(temporal::MINUS_INFINITY_MS), _) => {
                f.write_str("-infinity")
            }
            (Value::Date(days), _) => temporal::write_date(f, i64::from(*days)),
            (Value::Time(ms), _) => temporal::write_time(f, *ms),
            (Value::Timestamp(ms), _) => temporal::write_timestamp(f, *ms),
            (Value::FineTime(ms, micros), _) => {
                temporal::write_clock(f, (*ms).into()).and_then(|()| write!(f, "{micros:03}"))
            }
            (Value::FineTimestamp(ms, micros), _) => {
                temporal::write_timestamp(f, *ms).and_then(|()| write!(f, "{micros:03}"))
            }
            (Value::Array(items), Type::Array(item)) => {
                f.write_char('[')?;
                for (index, value) in items.iter().enumerate() {
                    write!(f, "{}{}", separator(index, ", "), value.display(item))?;
                }
                f.write_char(']')
            }
            (Value::Map(entries), Type::Map(key_type, value_type)) => {
                f.write_char('{')?;
                for (index, (key, value)) in entries.iter().enumerate() {
                    let key = key.display(key_type);
                    let value = value.display(value_type);
                    write!(f, "{}{key}={value}", separator(index, ", "))?;
                }
                f.write_char('}')
            }
            (Value::Struct(values), Type::Struct(fields)) => {
                f.write_str("Struct{")?;
                let present =
                    fields.iter().zip(values.iter()).filter(|(_, value)| !value.is_null());
                for (index, (field, value)) in present.enumerate() {
                    write!(
                        f,
                        "{}{}={}",
                        separator(index, ","),
                        field.name,
                        value.display(&field.ty)
                    )?;
                }
                f.write_char('}')
            }
            _ => f.write_str("null"),
        }
    }

    /// An estimate of the memory that the value occupies.
    #[inline]
    pub fn byte_size(&self) -> usize {
        let heap_size = match self {
            Value::Null | Value::Integer(_) | Value::BigInt(_) | Value::Double(_) => 0,
            _ => self.heap_size(),
        };
        size_of::<Value>() + heap_size
    }

    fn heap_size(&self) -> usize {
        const ALLOCATION: usize = 32;
        match self {
            Value::Decimal(number) if number.small().is_none() => 3 * ALLOCATION,
            Value::String(text) => ALLOCATION + text.len(),
            Value::Bytes(bytes) => ALLOCATION + bytes.len(),
            Value::Array(items) | Value::Struct(items) => {
                2 * ALLOCATION + items.iter().map(Value::byte_size).sum::<usize>()
            }
            Value::Map(entries) => {
                let sizes = entries.iter().map(|(key, value)| key.byte_size() + value.byte_size());
                16 * ALLOCATION + sizes.sum::<usize>()
            }
            _ => 0,
        }
    }

    /// The sort rank for comparing values of different types: NULL sorts before any other value.
    fn rank(&self) -> u8 {
        u8::from(!self.is_null())
    }
}

impl Ord for Value {
    fn cmp(&self, other: &Value) -> Ordering {
        match (self, other) {
            (Value::Boolean(a), Value::Boolean(b)) => a.cmp(b),
            (Value::Integer(a), Value::Integer(b))
            | (Value::Date(a), Value::Date(b))
            | (Value::Time(a), Value::Time(b)) => a.cmp(b),
            (Value::BigInt(a), Value::BigInt(b)) | (Value::Timestamp(a), Value::Timestamp(b)) => {
                a.cmp(b)
            }
            (Value::Double(a), Value::Double(b)) => {
                a.partial_cmp(b).unwrap_or_else(|| a.is_nan().cmp(&b.is_nan()))
            }
            (Value::Decimal(a), Value::Decimal(b)) => a.cmp(b),
            (Value::String(a), Value::String(b)) => a.cmp(b),
            (Value::Bytes(a), Value::Bytes(b)) => a.cmp(b),
            (Value::Array(a), Value::Array(b)) | (Value::Struct(a), Value::Struct(b)) => a.cmp(b),
            (Value::Map(a), Value::Map(b)) => a.cmp(b),
            (Value::Time(_) | Value::FineTime(..), Value::Time(_) | Value::FineTime(..))
            | (
                Value::Timestamp(_) | Value::FineTimestamp(..),
                Value::Timestamp(_) | Value::FineTimestamp(..),
            ) => (self.as_i64(), self.micros()).cmp(&(other.as_i64(), other.micros())),
            // Order BIGINT after other types, because the set of COUNT_DISTINCT mixes BIGINT hashes
            // with values of another type.
            (Value::BigInt(_), _) => Ordering::Greater,
            (_, Value::BigInt(_)) => Ordering::Less,
            _ => self.rank().cmp(&other.rank()),
        }
    }
}

impl PartialOrd for Value {
    fn partial_cmp(&self, other: &Value) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Value {
    fn eq(&self, other: &Value) -> bool {
        match (self, other) {
            (Value::String(a), Value::String(b)) => a == b,
            _ => {
                std::mem::discriminant(self) == std::mem::discriminant(other)
                    && self.cmp(other).is_eq()
            }
        }
    }
}

impl Eq for Value {}

impl Hash for Value {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Value::Null => {}
            Value::Boolean(value) => value.hash(state),
            Value::Integer(number) | Value::Date(number) | Value::Time(number) => {
                number.hash(state)
            }
            Value::BigInt(number) | Value::Timestamp(number) => number.hash(state),
            Value::FineTime(ms, micros) => (ms, micros).hash(state),
            Value::FineTimestamp(ms, micros) => (ms, micros).hash(state),
            // Do not hash the bits of NaN or zero: all NaNs compare equal, as do 0.0 and -0.0, so
            // their hashes must match.
            Value::Double(number) if number.is_nan() || *number == 0.0 => {}
            // Reverse the byte order for a better hash distribution: doubles such as 1.0 and 2.0
            // differ only in their high bits.
            Value::Double(number) => number.to_bits().swap_bytes().hash(state),
            Value::Decimal(number) => number.hash(state),
            Value::String(text) => text.hash(state),
            Value::Bytes(bytes) => bytes.hash(state),
            Value::Array(items) | Value::Struct(items) => items.hash(state),
            Value::Map(entries) => entries.hash(state),
        }
    }
}

macro_rules! conversions {
    ($($from:ty => $variant:ident),*) => {$(
        impl From<$from> for Value {
            fn from(value: $from) -> Value {
                Value::$variant(value.into())
            }
        }
    )*};
}

conversions!(bool => Boolean, i32 => Integer, i64 => BigInt, f64 => Double, BigDecimal => Decimal);
conversions!(
    &str => String, String => String, &[u8] => Bytes, Vec<u8> => Bytes, Vec<Value> => Array
);

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Value {
        value.map_or(Value::Null, Into::into)
    }
}

/// A double as Java prints it: `1.0`, `1.0E10`, `NaN`, `Infinity`.
#[derive(Clone, Copy, Debug)]
pub struct JavaDouble(pub f64);

impl fmt::Display for JavaDouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        headwater_java::FloatText(self.0).fmt(f)
    }
}

/// The approximate memory of a row.
pub(crate) fn row_bytes(row: &[Value]) -> usize {
    const OVERHEAD: usize = 64;
    OVERHEAD + row.iter().map(Value::byte_size).sum::<usize>()
}

/// The value of an expression, or an error. The error goes to the processing log, and the column
/// becomes NULL.
pub type Outcome = Result<Value, ValueError>;
