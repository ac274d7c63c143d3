//! The parsed settings of the host or of one service.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::config::{ConfigError, Definition, Fallback, Value};

/// Values by the names of their rows, defaults included. Every getter panics for a name that has no row of its type.
#[derive(Clone)]
pub struct Settings(BTreeMap<&'static str, Value>);

impl Settings {
    /// Parses what `given` has for each row; `prefix` is for messages.
    pub(crate) fn parse<'a>(
        rows: &[Definition],
        prefix: &str,
        given: impl Fn(&str) -> Option<&'a String>,
    ) -> Result<Self, ConfigError> {
        let parse = |row: &Definition| {
            let full_name = format!("configuration {prefix}{}", row.name);
            let value = match given(row.name) {
                Some(text) => row.parse(text).map_err(|ConfigError(message)| {
                    ConfigError(message.replacen(&format!("configuration {}", row.name), &full_name, 1))
                })?,
                None if row.default == Fallback::Required => {
                    return Err(ConfigError(format!("Missing required {full_name}")));
                }
                None => row.default_value(),
            };
            Ok((row.name, value))
        };
        rows.iter().map(parse).collect::<Result<_, _>>().map(Self)
    }

    /// The value of a setting of any type.
    #[must_use]
    pub fn value(&self, name: &str) -> &Value {
        self.0.get(name).unwrap_or_else(|| panic!("the setting {name} has no row"))
    }

    /// A text or password; `None` if it is neither set nor has a default.
    #[must_use]
    pub fn text(&self, name: &str) -> Option<&str> {
        match self.value(name) {
            Value::Text(text) => Some(text),
            Value::Null => None,
            _ => panic!("the setting {name} is not a text"),
        }
    }

    /// A list; empty if it is neither set nor has a default.
    #[must_use]
    pub fn list(&self, name: &str) -> &[String] {
        match self.value(name) {
            Value::List(entries) => entries,
            Value::Null => &[],
            _ => panic!("the setting {name} is not a list"),
        }
    }

    /// A boolean that has a default.
    #[must_use]
    pub fn boolean(&self, name: &str) -> bool {
        let Value::Boolean(value) = self.value(name) else { panic!("the setting {name} is not a boolean") };
        *value
    }

    /// A short, int or long that has a default.
    #[must_use]
    pub fn integer(&self, name: &str) -> i64 {
        let Value::Integer(value) = self.value(name) else { panic!("the setting {name} is not an integer") };
        *value
    }

    /// An integer as a count or a size; a negative one is 0.
    #[must_use]
    pub fn size(&self, name: &str) -> usize {
        usize::try_from(self.integer(name)).unwrap_or(0)
    }

    /// An integer as milliseconds; a negative one is 0.
    #[must_use]
    pub fn millis(&self, name: &str) -> Duration {
        Duration::from_millis(u64::try_from(self.integer(name)).unwrap_or(0))
    }
}
