//! The database-independent representation of SQL statement parameters and query result values.

use std::borrow::Cow;

/// The cells of one row.
pub type Row = Vec<Cell>;

/// One SQL value, used as a statement parameter or as a column value in a query result.
///
/// Cells hold decimals, dates and times as text in SQL notation, which the database parses
/// according to the column type. In query results, PostgreSQL and MySQL also return numbers as
/// text.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Cell {
    /// SQL's NULL.
    #[default]
    Null,
    /// An integer, or a boolean as 0 or 1.
    Integer(i64),
    /// A floating-point number.
    Float(f64),
    /// Text.
    Text(String),
    /// Binary data.
    Bytes(Vec<u8>),
}

impl Cell {
    /// About how many bytes the value takes in a request.
    pub(crate) fn request_bytes(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Bytes(bytes) => 2 * bytes.len(),
            _ => size_of::<i64>(),
        }
    }

    /// The value as an integer, if it is one.
    #[must_use]
    pub fn to_integer(&self) -> Option<i64> {
        match self {
            Self::Integer(number) => Some(*number),
            Self::Text(text) => text.parse().ok(),
            _ => None,
        }
    }

    /// The value as text, unless it is NULL or binary data that is not UTF-8.
    #[must_use]
    pub fn to_text(&self) -> Option<Cow<'_, str>> {
        match self {
            Self::Null => None,
            Self::Integer(number) => Some(number.to_string().into()),
            Self::Float(number) => Some(number.to_string().into()),
            Self::Text(text) => Some(text.into()),
            Self::Bytes(bytes) => std::str::from_utf8(bytes).ok().map(Cow::from),
        }
    }

    /// Like [`Self::to_text`], without a copy.
    #[must_use]
    pub fn into_text(self) -> Option<String> {
        match self {
            Self::Text(text) => Some(text),
            other => other.to_text().map(Cow::into_owned),
        }
    }

    /// Whether the value is a true boolean, in any database's notation.
    #[must_use]
    pub fn is_true(&self) -> bool {
        match self {
            Self::Null => false,
            Self::Integer(number) => *number != 0,
            Self::Float(number) => *number != 0.0,
            Self::Text(text) => !["f", "0", "false"].iter().any(|it| it.eq_ignore_ascii_case(text)),
            Self::Bytes(bits) => bits.iter().any(|byte| *byte != 0),
        }
    }

    /// The approximate size of the value in a database request, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        match self {
            Self::Text(text) => 8 + text.len(),
            Self::Bytes(bytes) => 8 + bytes.len(),
            _ => 8,
        }
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}
