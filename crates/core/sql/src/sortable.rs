//! Encodes values as bytes that sort as ORDER BY sorts the values, for the keys of state stores.
//!
//! No encoding is a prefix of another, so those of several columns can be concatenated. Stored keys
//! outlive upgrades, so the encoding must not change.

use bigdecimal::num_bigint::Sign;
use md5::{Digest as _, Md5};

use crate::ast::Direction;
use crate::value::Value;

const NULL_FIRST: u8 = 0;
pub(crate) const NOT_NULL: u8 = 1;
const NULL_LAST: u8 = 2;
const WITH_MICROSECONDS: u8 = 3;

pub(crate) const DIGEST_BYTES: usize = 16;

pub(crate) const ASCENDING: Direction = Direction { descending: false, nulls_first: false };

/// A copy of `prefix` with room for a few values, so that most keys take one allocation.
pub(crate) fn key_buffer(prefix: &[u8]) -> Vec<u8> {
    let mut key = Vec::with_capacity(prefix.len() + 48);
    key.extend_from_slice(prefix);
    key
}

/// The encoding of a key whose order does not matter.
pub(crate) fn prefix(values: &[Value]) -> Vec<u8> {
    let mut bytes = key_buffer(&[]);
    values.iter().for_each(|value| write(value, ASCENDING, &mut bytes));
    bytes
}

/// A digest that is the same for equal values, such as decimals with different scales.
pub(crate) fn digest(values: &[Value]) -> [u8; DIGEST_BYTES] {
    Md5::digest(prefix(values)).into()
}

/// The ROWID of the first row of a view whose identifying columns have this digest.
pub(crate) fn row_id(digest: [u8; DIGEST_BYTES]) -> String {
    format!("{:032x}", u128::from_be_bytes(digest))
}

/// A key that sorts after `prefix` followed by any value, and before every later prefix.
pub(crate) fn end_of(prefix: &[u8]) -> Vec<u8> {
    [prefix, &[u8::MAX]].concat()
}

/// Like [`write`], for a sort value that can be a time with microseconds.
pub(crate) fn write_exactly(value: &Value, direction: Direction, out: &mut Vec<u8>) {
    let micros = value.micros();
    if micros == 0 && !matches!(value, Value::Time(_) | Value::Timestamp(_)) {
        return write(value, direction, out);
    }
    write(&value.without_microseconds(), direction, out);
    out.extend(if direction.descending { !micros } else { micros }.to_be_bytes());
}

/// Appends a value. Values of different types have no meaningful order. Neither has a time with
/// microseconds, which is only different from all other values.
pub(crate) fn write(value: &Value, direction: Direction, out: &mut Vec<u8>) {
    if value.is_null() {
        return out.push(if direction.nulls_first { NULL_FIRST } else { NULL_LAST });
    }

    match value.micros() {
        0 => out.push(NOT_NULL),
        micros => out.extend([WITH_MICROSECONDS].into_iter().chain(micros.to_be_bytes())),
    }
    let start = out.len();
    match value {
        Value::Boolean(value) => out.push((*value).into()),
        Value::Double(number) => write_double(*number, out),
        Value::Decimal(number) => {
            number.with_digits(|sign, digits, scale| write_decimal(sign, digits, scale, out));
        }
        Value::String(text) => write_bytes(text.as_bytes(), out),
        Value::Bytes(bytes) => write_bytes(bytes, out),
        Value::Array(items) | Value::Struct(items) => write_list(items.iter(), out),
        Value::Map(entries) => write_list(entries.iter().flat_map(|(key, it)| [key, it]), out),
        _ => write_integer(value.as_i64().expect("the other types are integers"), out),
    }
    if direction.descending {
        invert(&mut out[start..]);
    }
}

/// Appends bytes that sort as [`Value`] does, which has NULL first, also inside a value. No state
/// store has them.
pub(crate) fn write_with_nulls_first(value: &Value, out: &mut Vec<u8>) {
    let items: &mut dyn Iterator<Item = &Value> = match value {
        Value::Null => return out.push(0),
        Value::Array(items) | Value::Struct(items) => &mut items.iter(),
        Value::Map(entries) => &mut entries.iter().flat_map(|(key, value)| [key, value]),
        _ => return write_exactly(value, ASCENDING, out),
    };

    for item in items {
        out.push(2);
        write_with_nulls_first(item, out);
    }
    out.push(1);
}

/// Appends an array or a struct as [`write`] does, but its times also sort by their microseconds.
pub(crate) fn write_nested(value: &Value, out: &mut Vec<u8>) {
    match (value, value.micros()) {
        (Value::Array(items) | Value::Struct(items), _) => {
            out.push(NOT_NULL);
            items.iter().for_each(|item| write_nested(item, out));
            out.push(0);
        }
        (_, 0) => write(value, ASCENDING, out),
        // The mark is above each byte that can follow a time without microseconds.
        (_, micros) => {
            write(&value.without_microseconds(), ASCENDING, out);
            out.extend([u8::MAX].into_iter().chain(micros.to_be_bytes()));
        }
    }
}

/// Appends a STRING in ascending order.
pub(crate) fn write_text(text: &str, out: &mut Vec<u8>) {
    out.push(NOT_NULL);
    write_bytes(text.as_bytes(), out);
}

fn invert(bytes: &mut [u8]) {
    bytes.iter_mut().for_each(|byte| *byte = !*byte);
}

fn write_integer(number: i64, out: &mut Vec<u8>) {
    out.extend((number ^ i64::MIN).to_be_bytes());
}

fn write_double(number: f64, out: &mut Vec<u8>) {
    // All NaNs are equal and last. Adding zero turns -0 into 0.
    let bits = if number.is_nan() { i64::MAX } else { (number + 0.0).to_bits().cast_signed() };
    write_integer(if bits < 0 { bits ^ i64::MAX } else { bits }, out);
}

/// Writes the sign, the position of the first digit, and the digits without trailing zeros.
fn write_decimal(sign: Sign, digits: &[u8], scale: i64, out: &mut Vec<u8>) {
    out.push(match sign {
        Sign::Minus => 0,
        Sign::NoSign => return out.push(1),
        Sign::Plus => 2,
    });

    let start = out.len();
    write_integer(digits.len() as i64 - scale, out);
    out.extend(digits.iter().map(|digit| digit + 1));
    out.push(0);
    if sign == Sign::Minus {
        invert(&mut out[start..]);
    }
}

/// Writes bytes that end with two zeros. A zero among them is followed by 1.
fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    if bytes.contains(&0) {
        for byte in bytes {
            out.push(*byte);
            out.extend((*byte == 0).then_some(1));
        }
    } else {
        out.extend_from_slice(bytes);
    }
    out.extend([0, 0]);
}

fn write_list<'a>(items: impl Iterator<Item = &'a Value>, out: &mut Vec<u8>) {
    // Each item starts with a byte above the zero that ends the list.
    items.for_each(|item| write(item, ASCENDING, out));
    out.push(0);
}

#[cfg(test)]
mod tests {
    use bigdecimal::BigDecimal;

    use super::*;

    fn encoded(value: &Value, descending: bool) -> Vec<u8> {
        let mut bytes = Vec::new();
        write(value, Direction { descending, nulls_first: !descending }, &mut bytes);
        bytes
    }

    #[test]
    fn bytes_sort_as_their_values_and_none_is_a_prefix_of_another() {
        let decimals =
            ["-100", "-10.5", "-10", "-0.09", "0", "0.00", "0.09", "0.1", "1.0", "1", "10"];
        let doubles = [f64::NEG_INFINITY, -2.5, -1e-300, -0.0, 0.0, 1.0, f64::INFINITY, -f64::NAN];
        let columns: [Vec<Value>; 6] = [
            [false, true].map(Value::from).into(),
            [i64::MIN, -1, 0, 255, 256, i64::MAX].map(Value::from).into(),
            doubles.map(Value::from).into(),
            decimals.map(|it| it.parse::<BigDecimal>().expect("a number").into()).into(),
            ["", "\0", "\0\0", "\0a", "\u{1}", "a", "a\0", "ab", "é"].map(Value::from).into(),
            [&[][..], &[1], &[1, 1], &[2]]
                .map(|it| Value::array(it.iter().map(|n| Value::Integer(*n))))
                .into(),
        ];

        for mut values in columns {
            values.push(Value::Null);
            for (a, b) in values.iter().flat_map(|a| values.iter().map(move |b| (a, b))) {
                assert_eq!(encoded(a, false).cmp(&encoded(b, false)), a.cmp(b), "{a:?}, {b:?}");
                assert_eq!(encoded(a, true).cmp(&encoded(b, true)), b.cmp(a), "{a:?}, {b:?}");
                assert_eq!(encoded(a, false).starts_with(&encoded(b, false)), a == b);
            }
        }
    }

    #[test]
    fn the_bytes_are_fixed() {
        let price: BigDecimal = "-1.50".parse().expect("a decimal");
        let row = [Value::Null, true.into(), (-1).into(), 2.0.into(), price.into(), "a\0".into()];
        let expected: [&[u8]; 6] = [
            &[2],
            &[1, 1],
            &[1, 127, 255, 255, 255, 255, 255, 255, 255],
            &[1, 192, 0, 0, 0, 0, 0, 0, 0],
            &[1, 0, 127, 255, 255, 255, 255, 255, 255, 254, 253, 249, 255],
            &[1, 97, 0, 1, 0, 0],
        ];
        assert_eq!(prefix(&row), expected.concat());
    }
}
