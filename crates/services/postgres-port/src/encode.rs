//! Writes values in PostgreSQL's text and binary formats.

use std::borrow::Cow;
use std::io::Write as _;

use headwater_sql::postgres::{from_text, instant_to_text, iso_interval_text, to_text};
use headwater_sql::{JsonStyle, Type as SqlType, Value, write_json};

use crate::error::{Error, Result, state};
use crate::types::{Column, Type};

/// Binary dates and times count from 2000.
pub(crate) const EPOCH_DAYS: i32 = 10_957;
pub(crate) const EPOCH_MICROS: i64 = EPOCH_DAYS as i64 * 86_400_000_000;
/// The decimal digits in one digit of a binary NUMERIC.
pub(crate) const GROUP_DIGITS: usize = 4;
pub(crate) const NUMERIC_NEGATIVE: u16 = 0x4000;
pub(crate) const JSONB_VERSION: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Text = 0,
    Binary = 1,
}

impl Format {
    /// Whether a parameter cannot be read without its type: a binary value, or a date with a zone.
    pub fn depends_on_type(self, bytes: &[u8]) -> bool {
        let has_zone = matches!(bytes, [_, _, _, _, b'-', _, _, b'-', _, _, b' ', b'+' | b'-', ..]);
        self == Format::Binary || has_zone
    }

    /// The format of each of `count` values, from the codes of a Bind message.
    pub fn expand(codes: &[i16], count: usize) -> Result<Vec<Format>> {
        let format = |code: &i16| match code {
            0 => Ok(Format::Text),
            1 => Ok(Format::Binary),
            _ => Err(Error::new(state::PROTOCOL_VIOLATION, format!("{code} is no format code."))),
        };
        match codes {
            [] => Ok(vec![Format::Text; count]),
            [code] => Ok(vec![format(code)?; count]),
            _ if codes.len() == count => codes.iter().map(format).collect(),
            _ => Err(Error::new(
                state::PROTOCOL_VIOLATION,
                format!("The Bind message has {} formats for {count} values.", codes.len()),
            )),
        }
    }
}

/// Writes the fields of a DataRow, or of a row of a binary COPY. `zone` is the session's.
pub fn write_row(
    row: &[Value],
    columns: &[Column],
    formats: &[Format],
    zone: &str,
    out: &mut Vec<u8>,
) -> Result<()> {
    for ((value, column), format) in row.iter().zip(columns).zip(formats) {
        let (value, ty) = match format {
            Format::Text => styled(value, column)?,
            Format::Binary => (presented(value, column)?, column.ty),
        };
        write_field(&value, ty, *format, zone, out)?;
    }
    Ok(())
}

/// A column's value for the text format, and the type as which it is written.
pub(crate) fn styled<'a>(value: &'a Value, column: &Column) -> Result<(Cow<'a, Value>, Type)> {
    if !column.has_iso_intervals {
        return Ok((presented(value, column)?, column.ty));
    }
    Ok(match (value.as_slice(), column.ty.element().and(Type::TEXT.array())) {
        (Some(items), Some(texts)) => {
            (Cow::Owned(items.iter().map(iso_interval).collect::<Result<Vec<_>>>()?.into()), texts)
        }
        _ => (Cow::Owned(iso_interval(value)?), Type::TEXT),
    })
}

/// The text of an interval with `IntervalStyle = iso_8601`.
fn iso_interval(value: &Value) -> Result<Value> {
    Ok(iso_interval_text(&temporal(value, Type::INTERVAL)?))
}

/// A column's value, or its JSON if it is nested.
fn presented<'a>(value: &'a Value, column: &Column) -> Result<Cow<'a, Value>> {
    let Some(ty) = column.nested.as_ref().filter(|_| !value.is_null()) else {
        return Ok(Cow::Borrowed(value));
    };
    let mut json = Vec::new();
    write_json(value, ty, JsonStyle::Result, &mut json);
    Ok(Cow::Owned(from_text(&String::from_utf8_lossy(&json), &sql_type(Type::JSONB)?)?))
}

fn write_field(
    value: &Value,
    ty: Type,
    format: Format,
    zone: &str,
    out: &mut Vec<u8>,
) -> Result<()> {
    let start = out.len();
    out.extend((-1_i32).to_be_bytes());
    match format {
        _ if value.is_null() => return Ok(()),
        Format::Text => write_text(value, ty, zone, out)?,
        Format::Binary => write_binary(value, ty, out)?,
    }

    let length = (out.len() - start - size_of::<i32>()) as i32;
    out[start..start + size_of::<i32>()].copy_from_slice(&length.to_be_bytes());
    Ok(())
}

fn mismatch(ty: Type) -> Error {
    Error::new(state::INTERNAL_ERROR, format!("A value is no {}.", ty.format(None)))
}

fn sql_type(ty: Type) -> Result<SqlType> {
    ty.to_sql().ok_or_else(|| mismatch(ty))
}

/// A date, time or interval as the engine computes with it. A result has timestamps in
/// milliseconds, or as text.
fn temporal(value: &Value, ty: Type) -> Result<Value> {
    let overflow = || Error::new(state::DATETIME_FIELD_OVERFLOW, "A timestamp is out of range.");
    let micros = || value.in_units(1_000).ok_or_else(overflow);
    Ok(match value {
        Value::String(text) => from_text(text, &sql_type(ty)?)?,
        Value::Timestamp(_) | Value::FineTimestamp(..) => Value::Timestamp(micros()?),
        Value::Time(_) | Value::FineTime(..) => Value::BigInt(micros()?),
        other => other.clone(),
    })
}

pub(crate) fn write_text(value: &Value, ty: Type, zone: &str, out: &mut Vec<u8>) -> Result<()> {
    let text: Cow<'_, str> = match (value, ty) {
        (_, Type::DATE | Type::TIME | Type::TIMESTAMP | Type::TIMESTAMPTZ | Type::INTERVAL) => {
            match temporal(value, ty)? {
                Value::Date(i32::MAX) | Value::Timestamp(i64::MAX) => "infinity".into(),
                Value::Date(i32::MIN) | Value::Timestamp(i64::MIN) => "-infinity".into(),
                finite if ty == Type::TIMESTAMPTZ => instant_to_text(&finite, zone)?.into(),
                finite => to_text(&finite, &sql_type(ty)?)?.into(),
            }
        }
        (Value::String(text), _) if text.contains('\0') => {
            let message = "A text has the character NUL, which PostgreSQL's clients cannot read.";
            return Err(Error::new(state::CHARACTER_NOT_IN_REPERTOIRE, message));
        }
        (Value::String(text), _) => (&**text).into(),
        (Value::Boolean(value), _) => if *value { "t" } else { "f" }.into(),
        (Value::Integer(_) | Value::BigInt(_), _) => {
            write!(out, "{}", value.as_i64().unwrap_or(0)).expect("a vector takes all bytes");
            return Ok(());
        }
        (Value::Double(_), _) => to_text(value, &sql_type(ty)?)?.into(),
        (Value::Decimal(number), _) => number.to_plain_string().into(),
        (Value::Bytes(bytes), _) => {
            out.extend(b"\\x");
            out.extend(data_encoding::HEXLOWER.encode(bytes).as_bytes());
            return Ok(());
        }
        (Value::Array(items), Type::INT2VECTOR) => {
            let numbers = items.iter().filter_map(Value::as_i64).map(|it| it.to_string());
            Vec::from_iter(numbers).join(" ").into()
        }
        (Value::Array(items), _) if let Some(element) = ty.element() => {
            return write_array_text(items, element, zone, out);
        }
        _ => return Err(mismatch(ty)),
    };
    out.extend(text.as_bytes());
    Ok(())
}

fn write_array_text(items: &[Value], element: Type, zone: &str, out: &mut Vec<u8>) -> Result<()> {
    let mut text = Vec::new();
    out.push(b'{');
    for (index, item) in items.iter().enumerate() {
        out.extend((index > 0).then_some(b','));
        if item.is_null() {
            out.extend(b"NULL");
            continue;
        }

        text.clear();
        write_text(item, element, zone, &mut text)?;
        let needs_quotes = text.is_empty()
            || text.eq_ignore_ascii_case(b"NULL")
            || text.iter().any(|byte| b"{},\"\\ \t\n\r\x0b\x0c".contains(byte));
        out.extend(needs_quotes.then_some(b'"'));
        for &byte in &text {
            out.extend(matches!(byte, b'"' | b'\\').then_some(b'\\'));
            out.push(byte);
        }
        out.extend(needs_quotes.then_some(b'"'));
    }
    out.push(b'}');
    Ok(())
}

fn write_binary(value: &Value, ty: Type, out: &mut Vec<u8>) -> Result<()> {
    let integer = |value: &Value| value.as_i64().ok_or_else(|| mismatch(ty));
    match (value, ty) {
        (Value::Boolean(value), _) => out.push(u8::from(*value)),
        (_, Type::INT2) => out.extend((integer(value)? as i16).to_be_bytes()),
        (_, Type::INT4 | Type::OID) => out.extend((integer(value)? as i32).to_be_bytes()),
        (_, Type::INT8) => out.extend(integer(value)?.to_be_bytes()),
        (Value::Double(number), Type::FLOAT4) => out.extend((*number as f32).to_be_bytes()),
        (Value::Double(number), _) => out.extend(number.to_be_bytes()),
        (Value::Decimal(number), _) => write_numeric(&number.to_plain_string(), out),
        (Value::Bytes(bytes), _) => out.extend_from_slice(bytes),
        (_, Type::DATE) => out.extend(match integer(&temporal(value, ty)?)? as i32 {
            infinite @ (i32::MIN | i32::MAX) => infinite.to_be_bytes(),
            days => days.saturating_sub(EPOCH_DAYS).to_be_bytes(),
        }),
        (_, Type::TIME) => out.extend(integer(&temporal(value, ty)?)?.to_be_bytes()),
        (_, Type::TIMESTAMP | Type::TIMESTAMPTZ) => {
            out.extend(match integer(&temporal(value, ty)?)? {
                infinite @ (i64::MIN | i64::MAX) => infinite.to_be_bytes(),
                micros => micros.saturating_sub(EPOCH_MICROS).to_be_bytes(),
            });
        }
        (_, Type::INTERVAL) => {
            let interval = temporal(value, ty)?;
            let Some([_, months, days, micros]) = interval.as_slice() else {
                return Err(mismatch(ty));
            };
            out.extend(integer(micros)?.to_be_bytes());
            out.extend((integer(days)? as i32).to_be_bytes());
            out.extend((integer(months)? as i32).to_be_bytes());
        }
        (Value::String(text), Type::UUID) => {
            let number = u128::from_str_radix(&text.replace('-', ""), 16);
            out.extend(number.map_err(|_| mismatch(ty))?.to_be_bytes());
        }
        (Value::String(text), Type::CHAR) => out.push(text.bytes().next().unwrap_or(0)),
        (Value::String(_), _) => {
            out.extend((ty == Type::JSONB).then_some(JSONB_VERSION));
            write_text(value, ty, "UTC", out)?;
        }
        (Value::Array(items), _) if let Some(element) = ty.element() => {
            let has_null = items.iter().any(Value::is_null);
            let header = [u32::from(!items.is_empty()), u32::from(has_null), element.0];
            let bounds =
                (!items.is_empty()).then_some([items.len() as u32, ty.first_subscript() as u32]);
            let words = header.into_iter().chain(bounds.into_iter().flatten());
            out.extend(words.flat_map(u32::to_be_bytes));
            items
                .iter()
                .try_for_each(|item| write_field(item, element, Format::Binary, "UTC", out))?;
        }
        _ => return Err(mismatch(ty)),
    }
    Ok(())
}

/// Writes a number such as `-12.50` in digits of base 10,000, with its display scale.
fn write_numeric(text: &str, out: &mut Vec<u8>) {
    let magnitude = text.trim_start_matches('-');
    let (whole, fraction) = magnitude.split_once('.').unwrap_or((magnitude, ""));
    let [left, right] = [whole, fraction].map(|it| it.len().next_multiple_of(GROUP_DIGITS));
    let padded = format!("{whole:0>left$}{fraction:0<right$}");

    let group = |digits: &[u8]| digits.iter().fold(0, |sum, it| sum * 10 + u16::from(it - b'0'));
    let groups = Vec::from_iter(padded.as_bytes().chunks(GROUP_DIGITS).map(group));
    let first = groups.iter().position(|it| *it != 0);
    let end = groups.iter().rposition(|it| *it != 0).map_or(0, |last| last + 1);
    let digits = &groups[first.unwrap_or(0)..end];

    let weight = first.map_or(0, |first| (left / GROUP_DIGITS) as i16 - 1 - first as i16);
    let sign = if text.starts_with('-') && first.is_some() { NUMERIC_NEGATIVE } else { 0 };
    let header = [digits.len() as u16, weight as u16, sign, fraction.len() as u16];
    out.extend(header.iter().chain(digits).flat_map(|word| word.to_be_bytes()));
}
