//! Converts MySQL JSON values to compact text, from either the binlog's binary format or a query
//! result's text.

use std::fmt::Write as _;

use headwater_change_events::values::BinaryMode;

use super::{DateTime, packed};
use crate::reader::Reader;

/// The maximum nesting depth of a JSON value. MySQL's own limit is 100.
const MAX_DEPTH: usize = 150;
/// Limits the text size relative to the binary size. In a corrupt document, overlapping values
/// could otherwise expand without bound.
const MAX_EXPANSION: usize = 16;
const LITERAL: u8 = 4;
const INT16: u8 = 5;
const UINT16: u8 = 6;
const INT32: u8 = 7;
const UINT32: u8 = 8;

pub fn from_text(text: &str) -> String {
    let (mut is_in_string, mut is_escaped) = (false, false);
    let is_kept = |c: &char| {
        is_in_string ^= *c == '"' && !is_escaped;
        is_escaped = *c == '\\' && !is_escaped;
        is_in_string || *c != ' '
    };
    text.chars().filter(is_kept).collect()
}

pub fn from_binary(document: &[u8]) -> Option<String> {
    // Treat an empty value as JSON `null`, as a query does. A NOT NULL JSON column that was given
    // no value is empty.
    let Some((value_type, data)) = document.split_first() else { return Some("null".to_owned()) };
    let mut writer =
        Writer { text: String::new(), max_length: (document.len() + 8) * MAX_EXPANSION };
    writer.value(*value_type, data, 0)?;
    Some(writer.text)
}

struct Writer {
    text: String,
    max_length: usize,
}

impl Writer {
    fn value(&mut self, value_type: u8, data: &[u8], depth: usize) -> Option<()> {
        (depth < MAX_DEPTH && self.text.len() < self.max_length).then_some(())?;
        let mut reader = Reader::new(data);
        let text = &mut self.text;
        match value_type {
            0..=3 => {
                return self.container(
                    value_type < 2,
                    if value_type & 1 == 0 { 2 } else { 4 },
                    data,
                    depth,
                );
            }
            LITERAL => text.write_str(["null", "true", "false"].get(usize::from(reader.byte()?))?),
            INT16 => write!(text, "{}", reader.little_endian(2)? as i16),
            UINT16 => write!(text, "{}", reader.little_endian(2)?),
            INT32 => write!(text, "{}", reader.little_endian(4)? as i32),
            UINT32 => write!(text, "{}", reader.little_endian(4)?),
            9 => write!(text, "{}", reader.little_endian(8)?.cast_signed()),
            10 => write!(text, "{}", reader.little_endian(8)?),
            11 => text.write_str(&double(f64::from_bits(reader.little_endian(8)?))),
            12 => return self.string(with_length(&mut reader)?),
            15 => text.write_str(&opaque(reader.byte()?, with_length(&mut reader)?)?),
            _ => return None,
        }
        .ok()
    }

    fn string(&mut self, bytes: &[u8]) -> Option<()> {
        self.text.push_str(&serde_json::to_string(&String::from_utf8_lossy(bytes)).ok()?);
        Some(())
    }

    /// Writes a binary JSON object or array as text. Its header has the count, the size, the key
    /// entries and the value entries; counts and offsets take `width` bytes.
    fn container(
        &mut self,
        is_object: bool,
        width: usize,
        data: &[u8],
        depth: usize,
    ) -> Option<()> {
        let mut keys = Reader::new(data);
        let count = keys.little_endian(width)? as usize;
        keys.take(width)?;
        let mut values = keys;
        values.take(if is_object { count.checked_mul(width + 2)? } else { 0 })?;

        self.text.push(if is_object { '{' } else { '[' });
        for index in 0..count {
            self.text.extend((index > 0).then_some(','));
            if is_object {
                let offset = keys.little_endian(width)? as usize;
                let length = keys.little_endian(2)? as usize;
                self.string(data.get(offset..)?.get(..length)?)?;
                self.text.push(':');
            }

            let value_type = values.byte()?;
            let entry = values.take(width)?;
            let is_inline =
                matches!((value_type, width), (LITERAL | INT16 | UINT16, _) | (INT32 | UINT32, 4));
            let value = if is_inline {
                entry
            } else {
                data.get(Reader::new(entry).little_endian(width)? as usize..)?
            };
            self.value(value_type, value, depth + 1)?;
        }

        self.text.push(if is_object { '}' } else { ']' });
        Some(())
    }
}

/// Reads a byte string with a varint length prefix.
fn with_length<'a>(reader: &mut Reader<'a>) -> Option<&'a [u8]> {
    let mut length = 0;
    for shift in (0..35).step_by(7) {
        let byte = reader.byte()?;
        length |= usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return reader.take(length);
        }
    }
    None
}

/// Formats a double as MySQL prints it in JSON.
fn double(number: f64) -> String {
    let plain = format!("{number}");
    match number.abs() {
        0.0 | 1e-15..1e15 if !plain.contains('.') => plain + ".0",
        0.0 | 1e-15.. if plain.contains('.') => plain,
        _ => format!("{number:e}"),
    }
}

/// Formats an opaque value of MySQL's binary JSON, which holds a value of a SQL type.
fn opaque(column_type: u8, data: &[u8]) -> Option<String> {
    let mut reader = Reader::new(data);
    let time = |us: i64| {
        let sign = if us < 0 { "-" } else { "" };
        let s = us.abs() / 1_000_000;
        format!(
            "{sign}{:02}:{:02}:{:02}.{:06}",
            s / 3600,
            s / 60 % 60,
            s % 60,
            us.abs() % 1_000_000
        )
    };

    Some(match column_type {
        packed::DECIMAL => packed::decimal(reader.byte()?, reader.byte()?, &mut reader)?,
        packed::TIME => {
            format!("\"{}\"", time(packed::time_us(reader.little_endian(8)?.cast_signed())))
        }
        packed::DATE | packed::DATETIME | packed::TIMESTAMP => {
            let DateTime { year, month, day, us } = packed::date_time(reader.little_endian(8)?);
            let time =
                if column_type == packed::DATE { String::new() } else { format!(" {}", time(us)) };
            format!("\"{year:04}-{month:02}-{day:02}{time}\"")
        }
        _ => {
            // Wrap the Base64 text at 76 characters, as MySQL does.
            let lines =
                data.chunks(57).map(|line| BinaryMode::Base64.value(line.to_vec()).to_string());
            format!("\"base64:type{column_type}:{}\"", lines.collect::<Vec<_>>().join("\\n"))
        }
    })
}
