//! Converts a column's number, text or bytes to a value. The formats need that, and the other
//! conversions need the formats.

use headwater_columns::{Datum, Kind};

use crate::decimal::Decimal;
use crate::value::Value;

/// `datum` must not be of [`Kind::Other`].
#[inline]
pub(crate) fn value(datum: Datum<'_>) -> Value {
    match datum {
        Datum::Null => Value::Null,
        Datum::Number(Kind::Boolean, slot) => Value::Boolean(slot != 0),
        Datum::Number(Kind::Integer, slot) => Value::Integer(slot as i32),
        Datum::Number(Kind::Double, slot) => Value::Double(f64::from_bits(slot.cast_unsigned())),
        Datum::Number(Kind::Date, slot) => Value::Date(slot as i32),
        Datum::Number(Kind::Time, slot) => Value::Time(slot as i32),
        Datum::Number(Kind::Timestamp, slot) => Value::Timestamp(slot),
        Datum::Number(Kind::Decimal { places, scale }, slot) => {
            Value::Decimal(Decimal::from_digits(slot.into(), places, scale))
        }
        Datum::Number(_, slot) => Value::BigInt(slot),
        Datum::Bytes(Kind::Text, text) => str::from_utf8(text).expect("a text is UTF-8").into(),
        Datum::Bytes(_, bytes) => bytes.into(),
    }
}
