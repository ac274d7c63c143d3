//! The format DELIMITED: one line of CSV. An empty field is NULL, bytes are base64, and dates and times are numbers.
//!
//! Fields are quoted exactly as ksqlDB quotes them, because a key's serialized bytes determine its partition.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::{from_number, in_field};
use crate::cast;
use crate::error::ValueError;
use crate::types::{Field, Type};
use crate::value::{Outcome, Row, Value};

pub(crate) fn read(
    bytes: &[u8],
    columns: &[Field],
    delimiter: char,
    row: &mut Row,
) -> Result<(), ValueError> {
    let line = String::from_utf8_lossy(bytes);
    let mut rest = Some(line.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']));
    let mut count = 0;
    while let Some(text) = rest {
        let field;
        (field, rest) = split_field(text, delimiter)?;
        if let Some(column) = columns.get(count) {
            row.push(parse(&field, &column.ty).map_err(in_field(&column.name))?);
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

/// Splits off the first field of a delimited record. Returns it with the remaining text, which is `None` after the last field.
fn split_field(text: &str, delimiter: char) -> Result<(Cow<'_, str>, Option<&str>), ValueError> {
    let Some(quoted) = text.strip_prefix('"') else {
        return Ok(text
            .split_once(delimiter)
            .map_or((text.into(), None), |(field, rest)| (field.into(), Some(rest))));
    };
    let mut end = 0;
    loop {
        end += quoted[end..].find('"').ok_or_else(|| ValueError::malformed("A quote is not closed."))?;
        if !quoted[end + 1..].starts_with('"') {
            break;
        }
        end += 2;
    }
    let after = quoted[end + 1..].trim_start_matches(|it: char| it == ' ' && it != delimiter);
    let rest = (!after.is_empty()).then(|| {
        after
            .strip_prefix(delimiter)
            .ok_or_else(|| ValueError::malformed("A closing quote is followed by text."))
    });
    Ok((quoted[..end].replace("\"\"", "\"").into(), rest.transpose()?))
}

fn parse(text: &str, ty: &Type) -> Outcome {
    match (ty, ty.is_temporal().then(|| text.parse().ok()).flatten()) {
        _ if text.is_empty() => Ok(Value::Null),
        (Type::Bytes, _) => STANDARD.decode(text).map(Value::from).map_err(|_| cast::invalid(text, ty)),
        (_, Some(number)) => from_number(number, ty),
        _ => cast::parse(text, ty),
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
        let text = if needs_quotes { format!("\"{}\"", text.replace('"', "\"\"")).into() } else { text };
        out.extend_from_slice(text.as_bytes());
    }
}
