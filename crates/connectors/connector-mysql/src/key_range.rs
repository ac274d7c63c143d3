//! Pure functions that build the SQL for keyset pagination: ordering a table by its key, and
//! selecting the rows after a given key.

use headwater_change_events::values::{decimal, from_hex};
use headwater_connect_data::{ConnectError, Result};

use crate::schema::{Definition, Family, quoted};

/// How a column's value is stored in the offset and compared.
#[derive(Clone, Copy)]
enum Form {
    /// A numeric key column, including ENUM, SET and BIT, which sort by their numeric value. It
    /// needs a numeric literal, because MySQL would compare a string literal as floating point.
    Number,
    /// A binary key value, written in hexadecimal.
    Bytes,
    /// A text key, written as the hexadecimal of its UTF-8 bytes.
    Text,
}

/// The quoted names of the key columns by which an incremental snapshot orders a table's rows, to
/// read them in ranges.
pub struct KeyRange(Vec<(String, Form)>);

impl KeyRange {
    /// Orders rows by the surrogate key, if any, and then by the table's key, because surrogate key
    /// values may repeat.
    pub fn new(table: &Definition, surrogate_key: Option<&str>) -> Result<Self> {
        let part = |name: &str| {
            let column = &table.columns[table.position(name)?];
            let form = match column.family() {
                Family::Boolean
                | Family::Integer { .. }
                | Family::Decimal
                | Family::Year
                | Family::Bits
                | Family::Enum
                | Family::Set => Form::Number,
                Family::Binary => Form::Bytes,
                Family::Text
                | Family::Date
                | Family::Time
                | Family::DateTime
                | Family::Timestamp
                | Family::Uuid
                | Family::Address { .. } => Form::Text,
                _ => return None,
            };

            // A primary key's column stays NOT NULL after a MODIFY that does not say so.
            let is_primary = table.unique_indexes.is_empty() && table.key.contains(&column.name);
            (column.is_required || is_primary).then(|| (quoted(&column.name), form))
        };

        let names = surrogate_key
            .filter(|name| !name.is_empty())
            .into_iter()
            .chain(table.key.iter().map(String::as_str));
        let parts: Option<Vec<_>> = names.map(part).collect();
        parts.filter(|_| !table.key.is_empty()).map(Self).ok_or_else(|| {
            ConnectError::data(
                "It needs a primary or unique key. That key and any surrogate-key must be NOT \
                 NULL, and not floating-point.",
            )
        })
    }

    pub fn order(&self) -> String {
        self.0.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ")
    }

    /// SQL expressions that select each key column as text, in the form that [`Self::after`]
    /// accepts.
    pub fn key_texts(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(name, form)| match form {
            Form::Number => format!("CAST({name} + 0 AS CHAR)"),
            Form::Bytes => format!("HEX({name})"),
            Form::Text => format!("HEX(CAST({name} AS CHAR))"),
        })
    }

    /// The SQL condition for rows after `key`; `None` if the values do not fit the key columns. It
    /// uses OR, because a row comparison would not use the index.
    pub fn after(&self, key: &[String]) -> Option<String> {
        let mut condition = None;
        for ((name, form), text) in self.0.iter().zip(key).rev() {
            let value = match form {
                Form::Number => decimal(text).map(|_| text.clone()),
                Form::Bytes => from_hex(text).map(|_| format!("x'{text}'")),
                Form::Text => from_hex(text).map(|_| format!("_utf8mb4 x'{text}'")),
            }?;
            let on_tie = condition
                .map(|rest| format!(" OR {name} = {value} AND ({rest})"))
                .unwrap_or_default();
            condition = Some(format!("{name} > {value}{on_tie}"));
        }
        condition.filter(|_| key.len() == self.0.len())
    }
}
