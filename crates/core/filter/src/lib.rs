//! Record filters: words, keys and CEL expressions, within limits on length and cost.
//!
//! | Text | Matches a record |
//! | --- | --- |
//! | `late "New York"` | whose key, value and headers together contain every word or quoted phrase, in any case |
//! | `key:N635DL` | with exactly this key |
//! | `value.delay > 30` | for which this CEL expression over `key value headers partition offset timestamp size` is true |
//!
//! ```
//! use headwater_filter::{Data, Filter, Record};
//!
//! let filter = Filter::parse("value.delay > 30")?;
//! let record = Record { value: Data::Raw(br#"{"delay": 132}"#), ..Record::default() };
//! assert_eq!(filter.matches(&record), Ok(true));
//! # Ok::<(), headwater_filter::FilterError>(())
//! ```
//!
//! **Invariants.** An expression that fails on a record, as on a missing field, does not match it.
//! An expression is evaluated only if an upper bound of its cost on that record is within the limit
//! (`cost.rs`).
//!
//! **Out of scope:** record formats. The caller converts Avro and other formats to JSON.

mod cost;
mod expression;
#[cfg(test)]
mod tests;
mod words;

use std::ops::Range;

use expression::Expression;
use words::Words;

/// The longest filter, in bytes.
pub const MAX_LENGTH: usize = 2_000;

/// A record's key or value, as input to a filter.
#[derive(Clone, Copy, Debug, Default)]
pub enum Data<'a> {
    #[default]
    Null,
    /// The undecoded bytes of a key or value. Filter expressions see a JSON object or array as
    /// structured data, other UTF-8 as a string, and anything else as bytes.
    Raw(&'a [u8]),
    /// The key or value, decoded to JSON by the caller.
    Json(&'a str),
}

impl<'a> Data<'a> {
    fn bytes(self) -> &'a [u8] {
        match self {
            Self::Null => &[],
            Self::Raw(bytes) => bytes,
            Self::Json(text) => text.as_bytes(),
        }
    }
}

/// The parts of a record that a filter can read.
#[derive(Clone, Copy, Debug, Default)]
pub struct Record<'a> {
    pub key: Data<'a>,
    pub value: Data<'a>,
    /// The header names and values. An expression sees the last header of each name.
    pub headers: &'a [(&'a [u8], Option<&'a [u8]>)],
    pub partition: i32,
    pub offset: i64,
    pub timestamp: i64,
    /// The bytes of key and value as stored.
    pub size: usize,
}

/// An error in the text of a filter.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct FilterError {
    pub message: String,
    /// The character range of the error in the filter's text.
    pub span: Range<usize>,
}

/// The expression could exceed the cost limit on this record, and was not evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooCostly;

/// A parsed filter.
pub enum Filter {
    /// The empty filter, which matches every record.
    All,
    Words(Words),
    Key(String),
    Expression(Box<Expression>),
}

impl Filter {
    /// Parses a filter. The text is a CEL expression if it has a record variable next to an
    /// operator, or a comparison operator between spaces. Quotes around the whole text make it a
    /// phrase search.
    pub fn parse(text: &str) -> Result<Self, FilterError> {
        if text.len() > MAX_LENGTH {
            let message = format!("The filter is longer than {MAX_LENGTH} bytes.");
            let start = text[..text.floor_char_boundary(MAX_LENGTH)].chars().count();
            return Err(FilterError { message, span: start..text.chars().count() });
        }
        let trimmed = text.trim();
        if trimmed.is_empty() {
            Ok(Self::All)
        } else if let Some(key) = trimmed.strip_prefix("key:").map(str::trim_start) {
            Ok(Self::Key(serde_json::from_str(key).unwrap_or_else(|_| key.to_owned())))
        } else if expression::is_expression(text) {
            Ok(Self::Expression(Box::new(Expression::compile(text)?)))
        } else {
            Words::new(text).map(Self::Words)
        }
    }

    /// The search terms to highlight in a matching record.
    pub fn words(&self) -> Vec<String> {
        match self {
            Self::Words(words) => words.texts(),
            Self::Key(key) => vec![key.clone()],
            Self::All | Self::Expression(_) => Vec::new(),
        }
    }

    /// Whether the result depends on the key. If not, the caller need not decode it.
    pub fn reads_key(&self) -> bool {
        match self {
            Self::All => false,
            Self::Words(_) | Self::Key(_) => true,
            Self::Expression(expression) => expression.reads("key"),
        }
    }

    /// Whether the filter reads the record's value.
    pub fn reads_value(&self) -> bool {
        match self {
            Self::All | Self::Key(_) => false,
            Self::Words(_) => true,
            Self::Expression(expression) => expression.reads("value"),
        }
    }

    /// Whether the filter is an expression such as `key > 1000`.
    pub fn compares_key_with_number(&self) -> bool {
        matches!(self, Self::Expression(it) if it.compares_with_number("key"))
    }

    /// A warning if the filter compares a number with digits that are a string in this record. In
    /// CEL these are never equal, and have no order.
    pub fn type_warning(&self, record: &Record<'_>) -> Option<String> {
        let Self::Expression(expression) = self else { return None };
        let path = expression.text_compared_with_number(record)?;
        Some(format!("{path} is text, but is compared with a number. Write double({path})."))
    }

    pub fn matches(&self, record: &Record<'_>) -> Result<bool, TooCostly> {
        match self {
            Self::All => Ok(true),
            Self::Words(words) => Ok(words.matches(record)),
            Self::Key(key) => Ok(match record.key {
                Data::Null => false,
                Data::Raw(bytes) => bytes == key.as_bytes(),
                Data::Json(json) => {
                    json == key || serde_json::from_str::<String>(json).is_ok_and(|it| it == *key)
                }
            }),
            Self::Expression(expression) => expression.matches(record),
        }
    }
}
