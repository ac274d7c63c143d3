//! The format DELIMITED: one line of CSV. An empty field is NULL, bytes are base64, and dates and
//! times are numbers.
//!
//! Fields are quoted exactly as ksqlDB quotes them, because a key's serialized bytes determine its
//! partition.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use headwater_csv::{CellParts, Dialect, split_row};

use super::narrowing::Loss;
use super::{from_fractional_ms, from_number, in_field};
use crate::cast;
use crate::error::ValueError;
use crate::temporal::fractional_ms;
use crate::types::{Field, Type};
use crate::value::{Outcome, Row, Value};

/// Reads a line into `row`. `on_loss` gets the position of each column that cannot hold its value.
pub(crate) fn read(
    bytes: &[u8],
    columns: &[Field],
    delimiter: char,
    row: &mut Row,
    on_loss: impl Fn(usize, Loss),
) -> Result<(), ValueError> {
    let line = String::from_utf8_lossy(bytes);
    let line = line.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']);
    let mut count = 0;
    for (_, cell) in split_row(line, Dialect::new(delimiter)) {
        let field = field_text(cell)?;
        if let Some(column) = columns.get(count) {
            row.push(parse(&field, &column.ty).map_err(in_field(&column.name))?);
            if let Some(loss) = Loss::of_text(&field, &column.ty) {
                on_loss(count, loss);
            }
        }
        count += 1;
    }
    if count != columns.len() {
        return Err(ValueError::mismatch(format!(
            "Expected {} fields separated by {delimiter:?}, found {count}.",
            columns.len()
        )));
    }
    Ok(())
}

fn field_text(cell: CellParts<'_>) -> Result<Cow<'_, str>, ValueError> {
    match cell.quoted {
        None => Ok(cell.unquoted.into()),
        Some(_) if cell.has_unclosed_quote => Err(ValueError::malformed("A quote is not closed.")),
        Some(text) if cell.unquoted.bytes().all(|byte| byte == b' ') => Ok(text),
        Some(_) => Err(ValueError::malformed("A closing quote is followed by text.")),
    }
}

fn parse(text: &str, ty: &Type) -> Outcome {
    match (ty, ty.is_temporal().then(|| text.parse().ok()).flatten()) {
        _ if text.is_empty() => Ok(Value::Null),
        (Type::Bytes, _) => {
            STANDARD.decode(text).map(Value::from).map_err(|_| cast::invalid(text, ty))
        }
        (_, Some(number)) => from_number(number, ty),
        _ => from_fractional_ms(text, ty).unwrap_or_else(|| cast::parse_exactly(text, ty)),
    }
}

pub(crate) fn write(row: &[Value], delimiter: char, out: &mut Vec<u8>) {
    for (index, value) in row.iter().enumerate() {
        if index > 0 {
            out.extend_from_slice(delimiter.encode_utf8(&mut [0; 4]).as_bytes());
        }
        let text: Cow<'_, str> = match (value, value.as_i64()) {
            (Value::Null, _) => continue,
            (Value::String(text), _) => (**text).into(),
            (_, Some(ms)) if value.micros() > 0 => {
                fractional_ms(ms, value.micros()).to_string().into()
            }
            (_, Some(number)) => number.to_string().into(),
            _ => value.display(&Type::Null).to_string().into(),
        };
        let needs_quotes = match text.chars().next() {
            None => index == 0,
            Some(first) => {
                first <= '#'
                    || index == 0 && !first.is_ascii_alphanumeric()
                    || text.contains(['\r', '\n', '"', delimiter])
                    || text.ends_with(|last| last <= ' ')
            }
        };
        let text =
            if needs_quotes { format!("\"{}\"", text.replace('"', "\"\"")).into() } else { text };
        out.extend_from_slice(text.as_bytes());
    }
}
