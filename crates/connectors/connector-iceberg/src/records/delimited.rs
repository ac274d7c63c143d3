//! Reads a key or a value in SQL's format DELIMITED: a line of CSV with a cell for each column. An
//! empty cell is NULL, bytes are Base64, and a date or a time is a number or ISO 8601.

use headwater_connect_data::{Result, Value};
use headwater_csv::{CellParts, Dialect, split_row};
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::{Schema, Type};

use super::Mapper;
use super::kinds::{is_number, is_temporal};
use super::values::Input;
use crate::layout::Part;

impl Mapper {
    pub(super) fn fill_delimited(
        &self,
        (part, line, delimiter): (Part, &str, char),
        schema: &Schema,
        row: &mut [Datum],
    ) -> Result<()> {
        let line = line.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']);
        let cells = Vec::from_iter(split_row(line, Dialect::new(delimiter)));
        let count = self.declared(part).count();
        if cells.len() != count {
            return Err(self.unreadable(format_args!(
                "The record has {} fields separated by {delimiter:?}, instead of {count}.",
                cells.len()
            )));
        }

        for ((_, cell), placed) in cells.iter().zip(self.declared(part)) {
            let text = self.text_of(cell)?;
            let ty = placed.1.map_or(&Type::String, |at| &schema.fields[at].ty);
            let (trimmed, value) = (text.trim(), stored_value(text, ty));

            // A cell has no type of its own, so any spelling of a number is that number.
            let is_literal = match ty {
                _ if is_number(ty) => trimmed.parse::<f64>().is_ok(),
                _ => is_temporal(ty) && text.parse().is_ok_and(f64::is_finite),
            };
            let input =
                if is_literal { Input::Json(trimmed, None) } else { Input::Value(&value, None) };
            self.set(placed, input, schema, row)?;
        }
        Ok(())
    }

    fn text_of<'a>(&self, cell: &'a CellParts<'_>) -> Result<&'a str> {
        let is_closed = !cell.has_unclosed_quote && cell.unquoted.bytes().all(|it| it == b' ');
        match &cell.quoted {
            None => Ok(cell.unquoted),
            Some(text) if is_closed => Ok(text),
            Some(_) => Err(self.unreadable("A quoted field does not end with its quote.")),
        }
    }
}

/// As in SQL, a boolean is the beginning of `true`, `yes`, `false` or `no` in any case.
fn stored_value(text: &str, ty: &Type) -> Value {
    let trimmed = text.trim();
    let begins = |words: [&str; 2]| {
        let is_start = |start: &str| !start.is_empty() && start.eq_ignore_ascii_case(trimmed);
        words.iter().filter_map(|word| word.get(..trimmed.len())).any(is_start)
    };

    match ty {
        _ if text.is_empty() => Value::Null,
        Type::String | Type::Binary => text.into(),
        Type::Boolean if begins(["true", "yes"]) => Value::Boolean(true),
        Type::Boolean if begins(["false", "no"]) => Value::Boolean(false),
        _ => trimmed.into(),
    }
}
