//! The parsed settings of the host or of one service.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::config::{ConfigError, Definition, Fallback, Value};
use headwater_client::config::Properties;

/// Parsed values by setting name, including defaults. A getter panics if no setting of that name
/// and type is defined.
#[derive(Clone)]
pub struct Settings {
    values: BTreeMap<&'static str, Value>,
    /// The values of settings that match a definition whose name ends with `*`.
    families: Properties,
}

impl Settings {
    /// Parses each setting defined in `rows` from `given`, where its name starts with `prefix`. A
    /// definition that ends with `*`, such as `producer.*`, matches all settings with that prefix;
    /// see [`Settings::with_prefix`].
    ///
    /// # Errors
    /// A value is invalid or missing.
    pub fn parse(
        rows: &[Definition],
        prefix: &str,
        given: &Properties,
    ) -> Result<Self, ConfigError> {
        let parse = |row: &Definition| {
            let full_name = format!("{prefix}{}", row.name);
            let value = match given.get(&full_name) {
                Some(text) => row.parse_as(&full_name, text)?,
                None if row.default == Fallback::Required => {
                    return Err(ConfigError(format!("Missing required configuration {full_name}")));
                }
                None => row.default_value(),
            };
            Ok((row.name, value))
        };
        let families = given
            .iter()
            .filter_map(|(key, text)| Some((key.strip_prefix(prefix)?.to_owned(), text.clone())))
            .filter(|(name, _)| rows.iter().any(|row| is_in_family(row, name)))
            .collect();
        Ok(Self { values: rows.iter().map(parse).collect::<Result<_, _>>()?, families })
    }

    /// The settings that match a wildcard definition such as `producer.*`, as strings and with
    /// `prefix` removed.
    #[must_use]
    pub fn with_prefix(&self, prefix: &str) -> Properties {
        let strip = |(name, text): (&String, &String)| {
            Some((name.strip_prefix(prefix)?.to_owned(), text.clone()))
        };
        self.families.iter().filter_map(strip).collect()
    }

    /// The value of a setting of any type.
    #[must_use]
    pub fn value(&self, name: &str) -> &Value {
        self.values.get(name).unwrap_or_else(|| panic!("the setting {name} has no row"))
    }

    /// Whether a setting is neither set nor has a default.
    #[must_use]
    pub fn is_null(&self, name: &str) -> bool {
        *self.value(name) == Value::Null
    }

    /// The value of a string or password setting; `None` if the setting is unset and has no
    /// default.
    #[must_use]
    pub fn text(&self, name: &str) -> Option<&str> {
        match self.value(name) {
            Value::Text(text) => Some(text),
            Value::Null => None,
            _ => panic!("the setting {name} is not a text"),
        }
    }

    /// Returns the value of a list setting; empty if the setting is not set and has no default.
    #[must_use]
    pub fn list(&self, name: &str) -> &[String] {
        match self.value(name) {
            Value::List(entries) => entries,
            Value::Null => &[],
            _ => panic!("the setting {name} is not a list"),
        }
    }

    /// The value of a boolean setting that has a default.
    #[must_use]
    pub fn boolean(&self, name: &str) -> bool {
        let Value::Boolean(value) = self.value(name) else {
            panic!("the setting {name} is not a boolean")
        };
        *value
    }

    /// The value of a short, int or long setting that has a default.
    #[must_use]
    pub fn integer(&self, name: &str) -> i64 {
        let Value::Integer(value) = self.value(name) else {
            panic!("the setting {name} is not an integer")
        };
        *value
    }

    /// Reads an integer setting as a count or size; a negative value gives 0.
    #[must_use]
    pub fn size(&self, name: &str) -> usize {
        usize::try_from(self.integer(name)).unwrap_or(0)
    }

    /// Reads an integer setting as a duration in milliseconds; a negative value gives zero.
    #[must_use]
    pub fn millis(&self, name: &str) -> Duration {
        Duration::from_millis(u64::try_from(self.integer(name)).unwrap_or(0))
    }
}

pub(crate) fn is_in_family(row: &Definition, name: &str) -> bool {
    row.name.strip_suffix('*').is_some_and(|prefix| name.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use headwater_base::config::definition::{NULL, int, list};
    use headwater_client::config::properties;

    use super::Settings;

    #[test]
    fn an_invalid_value_is_reported_with_the_prefixed_name() {
        let rows = [int("n", NULL).at_least(1.0), list("l", NULL).list_of(&["a"])];
        for (name, value, reason) in [
            ("p.n", "configuration n", "Not a number of type INT"),
            ("p.n", "0", "Value must be at least 1"),
            ("p.l", "b", "String must be one of: a"),
        ] {
            let error =
                Settings::parse(&rows, "p.", &properties([(name, value)])).err().expect(value);
            assert_eq!(
                error.0,
                format!("Invalid value {value} for configuration {name}: {reason}")
            );
        }
    }
}
