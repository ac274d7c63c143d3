//! Setting values, parsed and formatted exactly as `ConfigDef` does.

use std::collections::BTreeSet;
use std::fmt;

use super::check;
use super::definition::{Check, Definition, Fallback, Kind};

/// The parsed value of a setting.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// The setting has no value.
    Null,
    /// The value of a boolean setting.
    Boolean(bool),
    /// A short, int or long.
    Integer(i64),
    /// The value of a floating-point setting.
    Double(f64),
    /// A string, class name or password.
    Text(String),
    /// The entries of a list setting.
    List(Vec<String>),
}

/// Kafka's error message for an invalid configuration (`ConfigException.getMessage`).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ConfigError(pub String);

impl ConfigError {
    /// Kafka's standard "Invalid value … for configuration …" message.
    pub(super) fn invalid(name: &str, value: impl fmt::Display, what: impl fmt::Display) -> Self {
        Self(format!("Invalid value {value} for configuration {name}: {what}"))
    }
}

impl Definition {
    /// Parses and checks one value.
    ///
    /// # Errors
    /// Kafka's error message if the value has the wrong type or fails validation.
    pub fn parse(&self, text: &str) -> Result<Value, ConfigError> {
        self.parse_as(self.name, text)
    }

    /// Like [`Self::parse`], but an "Invalid value" message calls the setting `display_name`, such
    /// as its name with a prefix.
    ///
    /// # Errors
    /// Those of [`Self::parse`].
    pub fn parse_as(&self, display_name: &str, text: &str) -> Result<Value, ConfigError> {
        let mut value = parse_kind(display_name, text, self.kind)?;
        if let (Check::ListOf { .. }, Value::List(entries)) = (self.check, &mut value) {
            // Remove duplicate list entries before validation, as Kafka does (with a warning).
            let mut seen = BTreeSet::new();
            entries.retain(|entry| seen.insert(entry.clone()));
        }
        check::check(self, display_name, &value)?;
        Ok(value)
    }

    /// The setting's default; `Null` for a required setting.
    #[must_use]
    pub fn default_value(&self) -> Value {
        match self.default {
            Fallback::Required | Fallback::Null => Value::Null,
            // The fallback to `Null` is never used, because a test checks that every setting's
            // default can be parsed.
            Fallback::Text(text) => parse_kind(self.name, text, self.kind).unwrap_or(Value::Null),
        }
    }
}

fn parse_kind(name: &str, raw: &str, kind: Kind) -> Result<Value, ConfigError> {
    // Java's `trim` removes all characters up to U+0020, including control characters.
    let trimmed = raw.trim_matches(|c: char| c <= ' ');
    let not_a_number =
        || ConfigError::invalid(name, raw, format_args!("Not a number of type {}", kind.name()));
    Ok(match kind {
        Kind::Boolean if trimmed.eq_ignore_ascii_case("true") => Value::Boolean(true),
        Kind::Boolean if trimmed.eq_ignore_ascii_case("false") => Value::Boolean(false),
        Kind::Boolean => {
            return Err(ConfigError::invalid(
                name,
                raw,
                "Expected value to be either true or false",
            ));
        }
        Kind::Short => Value::Integer(trimmed.parse::<i16>().map_err(|_| not_a_number())?.into()),
        Kind::Int => Value::Integer(trimmed.parse::<i32>().map_err(|_| not_a_number())?.into()),
        Kind::Long => Value::Integer(trimmed.parse().map_err(|_| not_a_number())?),
        Kind::Double => Value::Double(parse_double(trimmed).ok_or_else(not_a_number)?),
        Kind::Text | Kind::Class | Kind::Password => Value::Text(trimmed.to_owned()),
        Kind::List => Value::List(split_list(trimmed)),
    })
}

/// Splits at commas and trims each entry. An empty string is an empty list.
fn split_list(trimmed: &str) -> Vec<String> {
    if trimmed.is_empty() {
        return Vec::new();
    }
    trimmed
        .split(',')
        .map(|part| part.trim_matches([' ', '\t', '\n', '\r', '\x0b', '\x0c']).to_owned())
        .collect()
}

/// Parses a decimal number like Java's `Double.parseDouble`: a `d` or `f` suffix is allowed, and
/// infinity must be spelled `Infinity`.
fn parse_double(text: &str) -> Option<f64> {
    let unsigned = text.trim_start_matches(['+', '-']);
    match unsigned {
        "NaN" => return Some(f64::NAN),
        "Infinity" => {
            return Some(if text.starts_with('-') { f64::NEG_INFINITY } else { f64::INFINITY });
        }
        _ if !unsigned.starts_with(|c: char| c.is_ascii_digit() || c == '.') => return None,
        _ => {}
    }
    text.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text).parse().ok()
}

/// Formats a double as Java's `Double.toString` does: in plain decimal notation between 10⁻³ and
/// 10⁷, and in scientific notation otherwise.
pub(super) fn double_text(value: f64) -> String {
    headwater_java::FloatText(value).to_string()
}

/// Formats the value as text that parses back to it (`ConfigDef.convertToString`). `Null` gives an
/// empty string.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Null => Ok(()),
            Value::Boolean(value) => value.fmt(f),
            Value::Integer(value) => value.fmt(f),
            Value::Double(value) => f.write_str(&double_text(*value)),
            Value::Text(value) => f.write_str(value),
            Value::List(values) => f.write_str(&values.join(",")),
        }
    }
}

impl Value {
    /// Formats the value like Java's `toString`, for error messages.
    pub(super) fn in_message(&self) -> String {
        match self {
            Value::Null => "null".to_owned(),
            Value::List(values) => format!("[{}]", values.join(", ")),
            other => other.to_string(),
        }
    }
}
