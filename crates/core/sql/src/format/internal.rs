//! The schemaless binary format of SQL rows in state stores, changelogs and repartition topics.
//! Each value is written as a type tag followed by its bytes.
//!
//! Numbers and lengths are zigzag varints. Tags are never reused, because stored rows outlive
//! upgrades.

use headwater_schema::binary::avro::{write_bytes, write_long};
use headwater_schema::binary::{Strictness, from_zigzag, read_varint};
use headwater_topology::{Field, Format, FormatError};

use crate::decimal::Decimal;
use crate::error::ValueError;
use crate::value::{Row, Value};

pub(crate) struct Internal;

impl Format<Row> for Internal {
    fn encode(&self, _: Field<'_>, row: &Row, out: &mut Vec<u8>) -> Result<(), FormatError> {
        write_list(row, out);
        Ok(())
    }

    fn decode(&self, _: Field<'_>, bytes: &[u8]) -> Result<Row, FormatError> {
        read_row(bytes).map_err(FormatError::from)
    }
}

pub(crate) fn read_row(bytes: &[u8]) -> Result<Row, ValueError> {
    Input(bytes).list(0)
}

/// An upper bound on the serialized size of the values.
pub(crate) fn max_size(values: &[Value]) -> usize {
    const TAG_AND_LENGTH: usize = 6;
    let size = |value: &Value| match value {
        Value::Null | Value::Boolean(_) => 1,
        Value::String(text) => TAG_AND_LENGTH + text.len(),
        Value::Bytes(bytes) => TAG_AND_LENGTH + bytes.len(),
        Value::Decimal(number) => TAG_AND_LENGTH + 1 + number.bits() as usize / 8,
        Value::Array(items) | Value::Struct(items) => TAG_AND_LENGTH + max_size(items),
        Value::Map(entries) => {
            TAG_AND_LENGTH
                + entries
                    .keys()
                    .chain(entries.values())
                    .map(std::slice::from_ref)
                    .map(max_size)
                    .sum::<usize>()
        }
        Value::FineTimestamp(..) => 13,
        _ => 11,
    };
    values.iter().map(size).sum()
}

pub(crate) fn write_list(values: &[Value], out: &mut Vec<u8>) {
    write_long(out, values.len() as i64);
    values.iter().for_each(|value| write_value(value, out));
}

pub(crate) fn write_value(value: &Value, out: &mut Vec<u8>) {
    out.push(match value {
        Value::Null => 0,
        Value::Boolean(value) => 1 + u8::from(*value),
        Value::Integer(_) => 3,
        Value::BigInt(_) => 4,
        Value::Double(_) => 5,
        Value::Decimal(_) => 6,
        Value::String(_) => 7,
        Value::Bytes(_) => 8,
        Value::Date(_) => 9,
        Value::Time(_) => 10,
        Value::Timestamp(_) => 11,
        Value::Array(_) => 12,
        Value::Map(_) => 13,
        Value::Struct(_) => 14,
        Value::FineTime(..) => 15,
        Value::FineTimestamp(..) => 16,
    });

    match value {
        Value::Double(number) => out.extend(number.to_be_bytes()),
        Value::Decimal(number) => {
            write_long(out, number.scale());
            number.with_bytes(|digits| write_bytes(out, digits));
        }
        Value::String(text) => write_bytes(out, text.as_bytes()),
        Value::Bytes(bytes) => write_bytes(out, bytes),
        Value::Array(values) | Value::Struct(values) => write_list(values, out),
        Value::Map(entries) => {
            write_long(out, 2 * entries.len() as i64);
            entries
                .iter()
                .flat_map(|(key, value)| [key, value])
                .for_each(|part| write_value(part, out));
        }
        _ => value.as_i64().into_iter().for_each(|number| write_long(out, number)),
    }
    if value.micros() > 0 {
        out.extend(value.micros().to_be_bytes());
    }
}

fn truncated() -> ValueError {
    ValueError::malformed("The record ends too early.")
}

/// A cursor over serialized bytes.
pub(crate) struct Input<'a>(pub &'a [u8]);

impl<'a> Input<'a> {
    /// The nesting limit for decoding: deeper than any SQL type, with room for a recursive schema.
    pub const MAX_DEPTH: usize = 100;

    pub fn take(&mut self, length: usize) -> Result<&'a [u8], ValueError> {
        self.0.split_off(..length).ok_or_else(truncated)
    }

    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], ValueError> {
        Ok(self.take(N)?.try_into().expect("N bytes"))
    }

    pub fn long(&mut self) -> Result<i64, ValueError> {
        // Most lengths and counts have one byte.
        if let [byte @ ..0x80, rest @ ..] = self.0 {
            self.0 = rest;
            return Ok(from_zigzag(u64::from(*byte)));
        }
        Ok(from_zigzag(read_varint(&mut self.0, Strictness::Lenient)?))
    }

    pub fn bytes(&mut self) -> Result<&'a [u8], ValueError> {
        let length = self.long()?;
        self.take(usize::try_from(length).unwrap_or(usize::MAX))
    }

    pub fn deeper(depth: usize) -> Result<usize, ValueError> {
        Some(depth + 1)
            .filter(|it| *it <= Input::MAX_DEPTH)
            .ok_or_else(|| ValueError::limit("The record is nested too deeply."))
    }

    pub fn list(&mut self, depth: usize) -> Result<Row, ValueError> {
        let count = self.long()?.unsigned_abs() as usize;
        let depth = Input::deeper(depth)?;
        let mut values = Vec::with_capacity(count.min(self.0.len()).min(1_024));
        for _ in 0..count {
            values.push(self.value(depth)?);
        }
        Ok(values)
    }

    pub fn value(&mut self, depth: usize) -> Result<Value, ValueError> {
        let [tag, rest @ ..] = self.0 else { return Err(truncated()) };
        self.0 = rest;

        Ok(match *tag {
            0 => Value::Null,
            tag @ (1 | 2) => Value::Boolean(tag == 2),
            3 => Value::Integer(self.long()? as i32),
            4 => Value::BigInt(self.long()?),
            5 => Value::Double(f64::from_be_bytes(self.array()?)),
            6 => {
                let scale = self.long()?;
                decimal(self.bytes()?, scale)?
            }
            7 => text(self.bytes()?),
            8 => self.bytes()?.into(),
            9 => Value::Date(self.long()? as i32),
            10 => Value::Time(self.long()? as i32),
            11 => Value::Timestamp(self.long()?),
            12 => self.list(depth)?.into(),
            13 => {
                let mut parts = self.list(depth)?.into_iter();
                Value::map(std::iter::from_fn(|| parts.next().zip(parts.next())))
            }
            14 => Value::Struct(self.list(depth)?.into()),
            15 => Value::FineTime(self.long()? as i32, u16::from_be_bytes(self.array()?)),
            16 => Value::FineTimestamp(self.long()?, u16::from_be_bytes(self.array()?)),
            tag => return Err(ValueError::malformed(format!("{tag} is not the tag of a value."))),
        })
    }
}

/// Decodes bytes as a STRING value. As in Java, invalid UTF-8 becomes U+FFFD.
pub(crate) fn text(bytes: &[u8]) -> Value {
    std::str::from_utf8(bytes)
        .map_or_else(|_| (*String::from_utf8_lossy(bytes)).into(), Value::from)
}

/// Decodes a decimal from its unscaled value in two's complement.
pub(crate) fn decimal(digits: &[u8], scale: i64) -> Result<Value, ValueError> {
    const MAX: usize = 4 * crate::limits::MAX_PRECISION as usize;
    if digits.len() > MAX || scale.unsigned_abs() > MAX as u64 {
        return Err(ValueError::limit("A decimal has too many digits."));
    }
    Ok(Value::Decimal(Decimal::from_bytes(digits, scale)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The row encoding must not change, because it is in the changelogs of running queries.
    #[test]
    fn the_bytes_of_every_type_are_fixed() {
        let price: bigdecimal::BigDecimal = "-1.50".parse().expect("a decimal");
        let scalars = [
            Value::Null,
            true.into(),
            (-1).into(),
            64_i64.into(),
            2.0.into(),
            price.into(),
            "é".into(),
        ];
        let times = Value::structure([Value::Date(1), Value::Time(2), Value::Timestamp(3)]);
        let row: Row = scalars
            .into_iter()
            .chain([Value::map([(vec![7_u8].into(), Value::array([times]))])])
            .collect();
        let bytes = [
            16, 0, 2, 3, 1, 4, 128, 1, 5, 64, 0, 0, 0, 0, 0, 0, 0, 6, 4, 4, 255, 106, 7, 4, 195,
            169, 13, 4, 8, 2, 7, 12, 2, 14, 6, 9, 2, 10, 4, 11, 6,
        ];
        let mut written = Vec::new();
        write_list(&row, &mut written);
        assert_eq!(
            (written, read_row(&bytes).map_err(|error| error.to_string())),
            (bytes.to_vec(), Ok(row))
        );

        let fine = vec![Value::FineTime(2, 1), Value::FineTimestamp(3, 999)];
        let (bytes, mut written) = ([4, 15, 4, 0, 1, 16, 6, 3, 231], Vec::new());
        write_list(&fine, &mut written);
        assert_eq!((written, read_row(&bytes).ok()), (bytes.to_vec(), Some(fine)));
    }
}
