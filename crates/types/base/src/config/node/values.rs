//! Parsed node settings, with fallback to their defaults.

use std::collections::BTreeMap;
use std::fmt;

use super::definition;
use crate::config::definition::{Definition, Fallback, Kind};
use crate::config::topic;
use crate::config::value::{ConfigError, Value};

/// The configured values. Other settings have their defaults.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Values {
    set: BTreeMap<&'static str, Value>,
}

impl fmt::Debug for Values {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_secret = |name| definition(name).is_none_or(Definition::is_sensitive);
        let shown = |(name, value): (&&'static str, &Value)| {
            (*name, if is_secret(name) { "[hidden]".to_owned() } else { value.to_string() })
        };
        f.debug_map().entries(self.set.iter().map(shown)).finish()
    }
}

impl Values {
    /// Parses every known setting, and fails at the first invalid value.
    pub(super) fn parse(texts: &BTreeMap<String, String>) -> Result<Self, ConfigError> {
        let mut set = BTreeMap::new();
        for row in super::definitions().filter(|row| !row.dynamic_only) {
            match texts.get(text_of(row.name, texts)) {
                Some(text) => {
                    set.insert(row.name, row.parse(text)?);
                }
                None if row.default == Fallback::Required => {
                    let name = row.name;
                    return Err(ConfigError(format!(
                        "Missing required configuration \"{name}\" which has no default value."
                    )));
                }
                None => {}
            }
        }
        Ok(Self { set })
    }

    /// Every value that was set, as text.
    pub(super) fn texts(&self) -> BTreeMap<String, String> {
        self.set.iter().map(|(name, value)| ((*name).to_owned(), value.to_string())).collect()
    }

    /// Stores a setting's already parsed value.
    pub(super) fn insert(&mut self, row: &'static Definition, value: Value) {
        self.set.insert(row.name, value);
    }

    /// Removes a value, so that the default applies.
    pub(super) fn forget(&mut self, name: &str) {
        self.set.remove(name);
    }

    /// Whether a setting is explicitly configured.
    pub(super) fn is_set(&self, name: &str) -> bool {
        self.set.contains_key(name)
    }

    /// A setting's effective value; `Null` for an unknown name.
    pub(super) fn value(&self, name: &str) -> Value {
        match self.set.get(name) {
            Some(value) => value.clone(),
            None => definition(name).map_or(Value::Null, Definition::default_value),
        }
    }

    pub(super) fn is_null(&self, name: &str) -> bool {
        self.value(name) == Value::Null
    }

    pub(super) fn boolean(&self, name: &str) -> bool {
        debug_assert!(definition(name).is_some_and(|row| row.kind == Kind::Boolean), "{name}");
        self.value(name) == Value::Boolean(true)
    }

    pub(super) fn long(&self, name: &str) -> i64 {
        match self.value(name) {
            Value::Integer(value) => value,
            other => unreachable!("{name} is a number with a default, not {other:?}"),
        }
    }

    pub(super) fn int(&self, name: &str) -> i32 {
        i32::try_from(self.long(name)).expect("the value of an int key was parsed as 32 bits")
    }

    /// Returns the value of a count or size setting as `usize`. The setting's validator must reject
    /// negative values.
    pub(super) fn size(&self, name: &str) -> usize {
        usize::try_from(self.long(name)).expect("the key's rule allows no negative value")
    }

    /// A string setting; empty if it is null.
    pub(super) fn text(&self, name: &str) -> String {
        self.value(name).to_string()
    }

    /// A string setting, unless it is null or empty.
    pub(super) fn maybe_text(&self, name: &str) -> Option<String> {
        Some(self.text(name)).filter(|text| !text.is_empty())
    }

    pub(super) fn list(&self, name: &str) -> Vec<String> {
        match self.value(name) {
            Value::List(values) => values,
            _ => Vec::new(),
        }
    }

    /// The node's default for a numeric topic setting.
    pub(super) fn topic_long(&self, name: &str) -> i64 {
        match topic::default(name, &|name| self.value(name)) {
            Value::Integer(value) => value,
            other => unreachable!("{name} is a number with a default, not {other:?}"),
        }
    }
}

/// The name of the property that supplies setting `name`. It differs only for `node.id` and
/// `broker.id`, which default to each other.
fn text_of<'a>(name: &'a str, texts: &BTreeMap<String, String>) -> &'a str {
    match name {
        "node.id" if !texts.contains_key(name) => "broker.id",
        "broker.id" if !texts.contains_key(name) => "node.id",
        name => name,
    }
}
