//! One value of a column.

use std::cmp::Ordering;

/// What the values of a column are. It follows from those values, so two batches of one SQL column
/// can differ in it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Kind {
    /// The column has only NULLs.
    #[default]
    Null,
    Boolean,
    Integer,
    BigInt,
    Date,
    Time,
    Timestamp,
    /// The slots have the bits of doubles.
    Double,
    /// The slots have `places` digits after the point. Zeros follow them up to the `scale`, so a
    /// number with a large scale is small too.
    Decimal {
        places: u8,
        scale: u16,
    },
    /// UTF-8.
    Text,
    Bytes,
    /// A value that only the caller can read. See [`Datum::other`].
    Other,
    /// Each value has its own kind.
    Mixed,
}

const PLAIN_KINDS: [Kind; 12] = [
    Kind::Null,
    Kind::Boolean,
    Kind::Integer,
    Kind::BigInt,
    Kind::Date,
    Kind::Time,
    Kind::Timestamp,
    Kind::Double,
    Kind::Text,
    Kind::Bytes,
    Kind::Other,
    Kind::Mixed,
];

impl Kind {
    /// Whether two values are equal exactly if their slots are, in all batches.
    #[inline]
    pub fn is_whole(self) -> bool {
        use Kind::{BigInt, Boolean, Date, Integer, Time, Timestamp};
        matches!(self, Boolean | Integer | BigInt | Date | Time | Timestamp)
    }

    /// Whether the slots locate bytes.
    #[inline]
    pub(crate) fn has_bytes(self) -> bool {
        matches!(self, Kind::Text | Kind::Bytes | Kind::Other | Kind::Mixed)
    }

    /// The digits after the point in the slots of an integer or a decimal.
    #[inline]
    pub(crate) fn places(self) -> Option<u8> {
        match self {
            Kind::Integer | Kind::BigInt => Some(0),
            Kind::Decimal { places, .. } => Some(places),
            _ => None,
        }
    }

    pub(crate) fn code(self) -> [u8; 4] {
        if let Kind::Decimal { places, scale } = self {
            let [low, high] = scale.to_le_bytes();
            return [u8::MAX, places, low, high];
        }
        let index = PLAIN_KINDS.iter().position(|it| *it == self).expect("all are listed");
        [index as u8, 0, 0, 0]
    }

    pub(crate) fn of_code([index, places, low, high]: [u8; 4]) -> Kind {
        let decimal = Kind::Decimal { places, scale: u16::from_le_bytes([low, high]) };
        PLAIN_KINDS.get(usize::from(index)).copied().unwrap_or(decimal)
    }
}

/// A value. Its kind is never [`Kind::Null`] or [`Kind::Mixed`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Datum<'a> {
    Null,
    Number(Kind, i64),
    Bytes(Kind, &'a [u8]),
}

impl<'a> Datum<'a> {
    /// Makes a [`Kind::Other`] of a sort key, which `bytes` begin with, and the contents after it.
    /// No key may be the start of another one.
    pub fn other(bytes: &'a mut Vec<u8>, key_length: usize) -> Datum<'a> {
        bytes.extend((key_length as u32).to_le_bytes());
        Datum::Bytes(Kind::Other, bytes)
    }

    /// The sort key and the contents in the bytes of a [`Kind::Other`].
    pub fn parts_of_other(bytes: &[u8]) -> (&[u8], &[u8]) {
        let (parts, length) = bytes.split_last_chunk().expect("it ends with a length");
        parts.split_at(u32::from_le_bytes(*length) as usize)
    }

    pub(crate) fn double(number: f64) -> Datum<'a> {
        Datum::Number(Kind::Double, number.to_bits().cast_signed())
    }

    /// Appends the form in which a [`Kind::Mixed`] has the value.
    pub(crate) fn write_mixed(self, out: &mut Vec<u8>) {
        match self {
            Datum::Null => {}
            Datum::Number(kind, slot) => {
                out.extend(kind.code());
                out.extend(slot.to_le_bytes());
            }
            Datum::Bytes(kind, bytes) => {
                out.extend(kind.code());
                out.extend_from_slice(bytes);
            }
        }
    }

    pub(crate) fn of_mixed(bytes: &'a [u8]) -> Datum<'a> {
        let (code, rest) = bytes.split_first_chunk().expect("it begins with its kind");
        match Kind::of_code(*code) {
            kind if kind.has_bytes() => Datum::Bytes(kind, rest),
            kind => Datum::Number(kind, i64::from_le_bytes(rest.try_into().expect("a slot"))),
        }
    }

    /// Orders two values of one SQL type. NULL is first.
    #[inline]
    pub(crate) fn order(self, other: Datum<'_>) -> Ordering {
        match (self, other) {
            (Datum::Number(Kind::Double, a), Datum::Number(Kind::Double, b)) => {
                ordered_double(a).cmp(&ordered_double(b))
            }
            (Datum::Number(kind, a), Datum::Number(same, b)) if kind == same => a.cmp(&b),
            (Datum::Bytes(Kind::Text | Kind::Bytes, a), Datum::Bytes(_, b)) => a.cmp(b),
            _ => self.order_by_keys(other),
        }
    }

    fn order_by_keys(self, other: Datum<'_>) -> Ordering {
        let (mut own, mut others) = (Vec::new(), Vec::new());
        self.write_key(false, true, &mut own);
        other.write_key(false, true, &mut others);
        own.cmp(&others)
    }

    /// Appends bytes that sort as the value does. None are the start of those of another value.
    #[inline]
    pub(crate) fn write_key(self, descending: bool, nulls_first: bool, out: &mut Vec<u8>) {
        let start = out.len() + 1;
        out.push(if matches!(self, Datum::Null) { 2 * u8::from(!nulls_first) } else { 1 });
        match self {
            Datum::Null => {}
            Datum::Number(Kind::Double, bits) => write_whole(ordered_double(bits), out),
            Datum::Number(Kind::Decimal { places, .. }, slot) => write_small(slot, places, out),
            Datum::Number(Kind::Time | Kind::Timestamp, slot) => write_time_key(slot, 0, out),
            Datum::Number(_, slot) => write_whole(slot, out),
            Datum::Bytes(Kind::Other, bytes) => {
                out.extend_from_slice(Datum::parts_of_other(bytes).0);
            }
            Datum::Bytes(_, bytes) => write_bytes(bytes, out),
        }
        if descending {
            invert(&mut out[start..]);
        }
    }
}

#[inline]
pub(crate) fn to_double(slot: i64) -> f64 {
    f64::from_bits(slot.cast_unsigned())
}

/// A number that sorts as a double does in SQL, where all NaNs are last, and the zeros are equal.
#[inline]
pub(crate) fn ordered_double(slot: i64) -> i64 {
    let number = to_double(slot);
    let bits = if number.is_nan() { i64::MAX } else { (number + 0.0).to_bits().cast_signed() };
    if bits < 0 { bits ^ i64::MAX } else { bits }
}

fn invert(bytes: &mut [u8]) {
    bytes.iter_mut().for_each(|byte| *byte = !*byte);
}

#[inline]
fn write_whole(number: i64, out: &mut Vec<u8>) {
    out.extend_from_slice(&(number ^ i64::MIN).to_be_bytes());
}

/// Appends the sort key of a time that is `fraction` thousandths after the one in a slot.
#[inline]
pub fn write_time_key(slot: i64, fraction: u16, out: &mut Vec<u8>) {
    write_whole(slot, out);
    out.extend_from_slice(&fraction.to_be_bytes());
}

/// Two zeros end the bytes, and a zero among them is followed by 1.
#[inline]
fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    if bytes.contains(&0) {
        out.extend(
            bytes.iter().flat_map(|it| [*it, 1].into_iter().take(1 + usize::from(*it == 0))),
        );
    } else {
        out.extend_from_slice(bytes);
    }
    out.extend_from_slice(&[0, 0]);
}

fn write_small(slot: i64, places: u8, out: &mut Vec<u8>) {
    let mut digits = [0; 20];
    let (mut rest, mut start) = (slot.unsigned_abs(), digits.len());
    while rest > 0 {
        start -= 1;
        (digits[start], rest) = ((rest % 10) as u8, rest / 10);
    }
    write_decimal_key(slot < 0, &digits[start..], places.into(), out);
}

/// Appends the sort key of a decimal, of whose `digits` the last `scale` follow the point. They are
/// numbers from 0 to 9, without leading zeros.
pub fn write_decimal_key(is_negative: bool, digits: &[u8], scale: i64, out: &mut Vec<u8>) {
    let Some(last) = digits.iter().rposition(|digit| *digit != 0) else { return out.push(1) };
    out.push(if is_negative { 0 } else { 2 });

    let start = out.len();
    out.extend((((digits.len() as i64 - scale) as i32) ^ i32::MIN).to_be_bytes());
    out.extend(digits[..=last].iter().map(|digit| digit + 1));
    out.push(0);
    if is_negative {
        invert(&mut out[start..]);
    }
}
