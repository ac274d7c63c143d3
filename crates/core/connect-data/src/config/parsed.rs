//! Validated settings with their defaults.

use std::fmt;

use super::setting::split_list;
use super::{ConfigDef, Properties, Setting, SettingType, Support};

/// The settings parsed by [`ConfigDef::parse`], with values trimmed as in Kafka. Getters without
/// `optional` in their name are meant for settings that are required or have a default; for an
/// unset setting they return an empty value, zero or false.
///
/// A getter panics if the name is neither defined nor set, so a mistyped name never reads as false.
/// [`crate::settings!`] finds that mistake at compile time.
#[derive(Clone)]
pub struct Config {
    originals: Properties,
    /// The effective values, with an entry for every defined setting.
    values: Properties,
    /// The supported settings whose names have a `*` wildcard.
    patterns: Vec<Setting>,
}

impl Config {
    pub(super) fn new(def: &ConfigDef, originals: &Properties) -> Self {
        let mut values: Properties =
            originals.iter().map(|(name, value)| (name.clone(), value.trim().to_owned())).collect();
        for setting in def.settings().iter().filter(|setting| !setting.is_pattern()) {
            let Some(value) = values.get_mut(&setting.name) else {
                values.insert(setting.name.clone(), setting.default.clone().unwrap_or_default());
                continue;
            };
            let spelling =
                setting.recommended_values().iter().find(|valid| valid.eq_ignore_ascii_case(value));
            if let Some(spelling) = spelling.filter(|_| setting.setting_type != SettingType::List) {
                (*spelling).clone_into(value);
            }
        }
        let patterns =
            def.settings().iter().filter(|it| it.is_pattern() && it.support == Support::Obeyed);
        Self { originals: originals.clone(), values, patterns: patterns.cloned().collect() }
    }

    /// The trimmed value of a setting that is defined elsewhere, such as a converter's.
    pub fn external(&self, name: &str) -> Option<&str> {
        self.originals.get(name).map(|value| value.trim())
    }

    fn assert_defined(&self, name: &str) {
        let is_defined =
            self.values.contains_key(name) || self.patterns.iter().any(|it| it.matches(name));
        assert!(is_defined, "the setting {name} is read but not defined");
    }

    /// The settings as the user wrote them.
    pub fn originals(&self) -> &Properties {
        &self.originals
    }

    /// Returns the user's settings whose names start with `prefix`, with that prefix removed.
    pub fn with_prefix(&self, prefix: &str) -> Properties {
        let stripped = |(name, value): (&String, &String)| {
            Some((name.strip_prefix(prefix)?.to_owned(), value.clone()))
        };
        self.originals.iter().filter_map(stripped).collect()
    }

    /// Whether the user gave a value, even an empty one.
    pub fn is_set(&self, name: &str) -> bool {
        self.assert_defined(name);
        self.originals.contains_key(name)
    }

    pub fn string(&self, name: &str) -> &str {
        self.assert_defined(name);
        self.values.get(name).map_or("", String::as_str)
    }

    /// The setting's value; `None` if it is missing or empty.
    pub fn optional_string(&self, name: &str) -> Option<&str> {
        Some(self.string(name)).filter(|value| !value.is_empty())
    }

    pub fn boolean(&self, name: &str) -> bool {
        self.string(name).eq_ignore_ascii_case("true")
    }

    pub fn int(&self, name: &str) -> i32 {
        self.string(name).parse().unwrap_or_default()
    }

    pub fn long(&self, name: &str) -> i64 {
        self.optional_long(name).unwrap_or_default()
    }

    pub fn optional_long(&self, name: &str) -> Option<i64> {
        self.string(name).parse().ok()
    }

    pub fn double(&self, name: &str) -> f64 {
        self.string(name).parse().unwrap_or_default()
    }

    pub fn list(&self, name: &str) -> Vec<&str> {
        split_list(self.string(name))
    }
}

/// Shows only the names, because values may be passwords.
impl fmt::Debug for Config {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_set().entries(self.originals.keys()).finish()
    }
}
