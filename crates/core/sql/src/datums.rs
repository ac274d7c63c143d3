//! Converts between values and the columns of a batch. No conversion loses anything.
//!
//! An array, a map, a struct, a large decimal or a stream's time with microseconds is in a column
//! as its sort key and its internal format.

use std::sync::Arc;

use bigdecimal::num_bigint::Sign;
use headwater_columns::{
    Batch, BatchBuilder, Builder, Column, Datum, Kind, write_decimal_key, write_time_key,
};

use crate::format::internal::{Input, write_value};
use crate::scalar_datum;
use crate::sortable;
use crate::value::{Row, Value};

/// `buffer` must be empty.
#[inline]
fn datum<'a>(value: &'a Value, buffer: &'a mut Vec<u8>) -> Datum<'a> {
    match value {
        Value::Null => Datum::Null,
        Value::Boolean(value) => Datum::Number(Kind::Boolean, (*value).into()),
        Value::Integer(number) => Datum::Number(Kind::Integer, (*number).into()),
        Value::BigInt(number) => Datum::Number(Kind::BigInt, *number),
        Value::Double(number) => Datum::Number(Kind::Double, number.to_bits().cast_signed()),
        Value::Date(days) => Datum::Number(Kind::Date, (*days).into()),
        Value::Time(ms) => Datum::Number(Kind::Time, (*ms).into()),
        Value::Timestamp(time) => Datum::Number(Kind::Timestamp, *time),
        Value::String(text) => Datum::Bytes(Kind::Text, text.as_bytes()),
        Value::Bytes(bytes) => Datum::Bytes(Kind::Bytes, bytes),
        Value::Decimal(number) if let Some((digits, places, scale)) = number.to_slot() => {
            Datum::Number(Kind::Decimal { places, scale }, digits)
        }
        _ => other(value, buffer),
    }
}

fn other<'a>(value: &Value, buffer: &'a mut Vec<u8>) -> Datum<'a> {
    if let Some(number) = value.as_decimal() {
        let (unscaled, scale) = number.as_bigint_and_scale();
        let (sign, digits) = unscaled.to_radix_be(10);
        write_decimal_key(sign == Sign::Minus, &digits, scale, buffer);
    } else if let Some(ms) = value.as_i64() {
        write_time_key(ms, value.micros(), buffer);
    } else {
        sortable::write_with_nulls_first(value, buffer);
    }

    let key_length = buffer.len();
    write_value(value, buffer);
    Datum::other(buffer, key_length)
}

#[inline]
pub(crate) fn value(datum: Datum<'_>) -> Value {
    match datum {
        Datum::Bytes(Kind::Other, bytes) => {
            Input(Datum::parts_of_other(bytes).1).value(0).expect("this process has written it")
        }
        _ => scalar_datum::value(datum),
    }
}

#[inline]
pub(crate) fn push(column: &mut Builder, value: &Value) {
    column.push(datum(value, &mut Vec::new()));
}

/// As [`push`], after `previous`. Rows that have the same list or text share it in the column too.
#[inline]
pub(crate) fn push_after(column: &mut Builder, previous: &Value, value: &Value) {
    let is_shared = match (previous, value) {
        (Value::String(a), Value::String(b)) => Arc::ptr_eq(a, b),
        (Value::Array(a), Value::Array(b)) => Arc::ptr_eq(a, b),
        _ => false,
    };
    if is_shared { column.repeat_last() } else { push(column, value) }
}

/// Puts the values of a column into a row, and converts one that consecutive rows share only once.
/// Otherwise a subscript would cost as much as its whole array.
pub(crate) struct Reader<'a> {
    column: &'a Column,
    /// The value's place in the row.
    place: usize,
    last: Datum<'a>,
}

impl<'a> Reader<'a> {
    pub fn new(column: &'a Column, place: usize) -> Reader<'a> {
        Reader { column, place, last: Datum::Null }
    }

    /// `row` must be as the previous call has left it.
    #[inline]
    pub fn read(&mut self, index: usize, row: &mut [Value]) {
        let datum = self.column.get(index);
        match (std::mem::replace(&mut self.last, datum), datum) {
            (Datum::Bytes(_, last), Datum::Bytes(_, bytes)) if std::ptr::eq(last, bytes) => {}
            _ => row[self.place].set(value(datum)),
        }
    }
}

pub(crate) fn column<'a>(values: impl IntoIterator<Item = &'a Value>) -> Column {
    let mut column = Builder::default();
    values.into_iter().for_each(|value| push(&mut column, value));
    column.finish()
}

pub(crate) fn repeated(value: &Value, len: usize) -> Column {
    Column::repeated(datum(value, &mut Vec::new()), len)
}

#[inline]
pub(crate) fn push_row<'a>(
    batch: &mut BatchBuilder,
    row: impl ExactSizeIterator<Item = &'a Value>,
) {
    batch.next_row(row.len()).iter_mut().zip(row).for_each(|(column, value)| push(column, value));
}

pub(crate) fn row(batch: &Batch, index: usize) -> Row {
    batch.columns.iter().map(|column| value(column.get(index))).collect()
}
