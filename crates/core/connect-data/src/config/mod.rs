//! Setting definitions, as Kafka's `ConfigDef`. Validation, the REST API and the console's forms
//! are made from them.

mod declaration;
mod parsed;
mod setting;
mod values;

use std::collections::BTreeMap;

pub use declaration::{Declaration, declare};
pub use parsed::Config;
pub use setting::{Importance, Setting, SettingType, Support, Validator};
pub use values::{ErrorTolerance, FromSetting, Named, RawValue, Secret, Verbatim};

use crate::{ConnectError, Result};

/// Settings as the user wrote them.
pub type Properties = BTreeMap<String, String>;

/// Why one setting is not accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigProblem {
    pub name: String,
    pub message: String,
}

impl ConfigProblem {
    pub fn new(name: impl Into<String>, message: impl Into<String>) -> Self {
        Self { name: name.into(), message: message.into() }
    }

    /// Creates an "Invalid value" error for the setting `name`. The message omits the value.
    pub fn invalid(name: &str, reason: impl std::fmt::Display) -> Self {
        Self::new(name, format!("Invalid value for configuration {name}: {reason}"))
    }
}

impl From<ConfigProblem> for ConnectError {
    fn from(problem: ConfigProblem) -> Self {
        Self::config(problem.message)
    }
}

/// The settings of a plugin, in the order in which a form shows them. As in Kafka, a name that is
/// not defined is not an error.
#[derive(Debug, Clone, Default)]
#[must_use]
pub struct ConfigDef {
    settings: Vec<Setting>,
    /// The group of the settings that are defined next.
    group: Option<String>,
}

impl ConfigDef {
    pub fn new() -> Self {
        Self::default()
    }

    /// Puts the settings that are defined next into this group.
    pub fn group(mut self, group: impl Into<String>) -> Self {
        self.group = Some(group.into());
        self
    }

    /// Adds a setting, or replaces the one with the same name.
    pub fn define(mut self, mut setting: Setting) -> Self {
        setting.group = setting.group.or_else(|| self.group.clone());
        match self.settings.iter_mut().find(|known| known.name == setting.name) {
            Some(known) => *known = setting,
            None => self.settings.push(setting),
        }
        self
    }

    /// Accepts settings that only tune the Java implementation. A `*` in a name matches any text.
    pub fn ignore(self, names: &[&str]) -> Self {
        names.iter().fold(self, |def, name| def.define(Setting::string(*name).ignored()))
    }

    /// Declares settings that are rejected unless empty, because they are not implemented and
    /// ignoring them would change the data. A `*` in a name matches any text.
    pub fn refuse(self, names: &[&str], reason: &str) -> Self {
        names.iter().fold(self, |def, name| def.define(Setting::string(*name).refused(reason)))
    }

    /// Defines a setting that accepts only its default. Any other value is rejected with `reason`.
    pub fn only(self, name: &str, default: &str, reason: &str) -> Self {
        self.define(Setting::string(name).default(default).refused(reason))
    }

    /// Adds all settings of `other`, with `prefix` before their names.
    pub fn embed(self, prefix: &str, other: ConfigDef) -> Self {
        other.settings.into_iter().fold(self, |def, mut setting| {
            setting.name.insert_str(0, prefix);
            def.define(setting)
        })
    }

    pub fn settings(&self) -> &[Setting] {
        &self.settings
    }

    /// The definition with this name, or else the first whose pattern matches it.
    pub fn setting(&self, name: &str) -> Option<&Setting> {
        let exact = self.settings.iter().find(|setting| setting.name == name);
        exact.or_else(|| self.settings.iter().find(|setting| setting.matches(name)))
    }

    /// Returns all validation errors, in the order of the setting definitions.
    pub fn validate(&self, properties: &Properties) -> Vec<ConfigProblem> {
        let mut problems = Vec::new();
        for setting in &self.settings {
            let mut check = |name: &str, value: Option<&str>| {
                if let Err(error) = setting.check(name, value) {
                    problems.push(ConfigProblem::new(name, error.message()));
                }
            };
            if !setting.is_pattern() {
                check(&setting.name, properties.get(&setting.name).map(String::as_str));
                continue;
            }
            for (name, value) in properties.iter().filter(|(name, _)| setting.matches(name)) {
                if self.setting(name).is_some_and(|found| found.name == setting.name) {
                    check(name, Some(value));
                }
            }
        }
        problems
    }

    /// Validates the settings and adds the defaults. The error names every problem.
    pub fn parse(&self, properties: &Properties) -> Result<Config> {
        Ok(self.check(properties)?)
    }

    fn check(&self, properties: &Properties) -> Result<Config, ConfigProblem> {
        let problems = self.validate(properties);
        let Some(first) = problems.first() else { return Ok(Config::new(self, properties)) };
        let messages = Vec::from_iter(problems.iter().map(|problem| problem.message.as_str()));
        Err(ConfigProblem::new(&first.name, messages.join("\n")))
    }
}
