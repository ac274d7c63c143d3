//! `/config`: the compatibility level and other settings of a subject, a context or the whole
//! registry.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::record::Key;
use crate::{Context, Decision, Error, ErrorCode, Metadata, Record, Registry, RuleSet, Subject};

/// Which earlier versions a new schema must be compatible with, and in which direction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[cfg_attr(test, derive(ts_rs::TS))]
pub enum CompatibilityLevel {
    None,
    /// The new schema reads data written with the latest version.
    #[default]
    Backward,
    BackwardTransitive,
    /// The latest version reads data written with the new schema.
    Forward,
    ForwardTransitive,
    Full,
    FullTransitive,
}

const LEVELS: [(&str, CompatibilityLevel); 7] = [
    ("NONE", CompatibilityLevel::None),
    ("BACKWARD", CompatibilityLevel::Backward),
    ("BACKWARD_TRANSITIVE", CompatibilityLevel::BackwardTransitive),
    ("FORWARD", CompatibilityLevel::Forward),
    ("FORWARD_TRANSITIVE", CompatibilityLevel::ForwardTransitive),
    ("FULL", CompatibilityLevel::Full),
    ("FULL_TRANSITIVE", CompatibilityLevel::FullTransitive),
];

impl FromStr for CompatibilityLevel {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        LEVELS
            .iter()
            .find(|(name, _)| name.eq_ignore_ascii_case(text))
            .map(|(_, level)| *level)
            .ok_or_else(|| {
                let names = LEVELS.map(|(name, _)| name).join(", ");
                Error::new(
                    ErrorCode::InvalidCompatibility,
                    format!("The compatibility level '{text}' is invalid: use one of {names}."),
                )
            })
    }
}

impl fmt::Display for CompatibilityLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(LEVELS[*self as usize].0)
    }
}

/// Generates the [`Config`] struct, and the code that inherits unset fields from a wider scope,
/// from one field list. The fields are in the same order as in the stored config record.
macro_rules! config {
    ($($(#[$doc:meta])* $name:ident: $type:ty,)*) => {
        /// The settings of a subject, a context or the whole registry. A member that is `None` is
        /// not set at that scope.
        #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(default, rename_all = "camelCase")]
        #[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
        pub struct Config {
            $($(#[$doc])* #[serde(skip_serializing_if = "Option::is_none")] pub $name: Option<$type>,)*
        }

        impl Config {
            fn or(self, fallback: &Self) -> Self {
                Self { $($name: self.$name.or_else(|| fallback.$name.clone()),)* }
            }
        }
    };
}

config! {
    /// The name of another subject, to which requests for this subject are redirected.
    alias: String,
    alias_for_deks: String,
    normalize: bool,
    /// If true, the metadata property `confluent:reserved` lists field names that a schema must not
    /// use.
    validate_fields: bool,
    /// If false, a registration accepts every schema that parses.
    validate_new_schemas: bool,
    validate_rules: bool,
    compatibility_level: CompatibilityLevel,
    compatibility_policy: String,
    /// The name of a schema metadata property. Compatibility is checked only between versions that
    /// have the same value for that property.
    compatibility_group: String,
    default_metadata: Metadata,
    override_metadata: Metadata,
    default_rule_set: RuleSet,
    override_rule_set: RuleSet,
}

impl Config {
    /// The settings in the JSON form of a `/config` update and its response, where the level is
    /// named `compatibility`.
    pub fn to_update(&self) -> Map<String, Value> {
        let Ok(Value::Object(mut members)) = serde_json::to_value(self) else {
            unreachable!("a struct with string keys")
        };
        if let Some(level) = members.remove("compatibilityLevel") {
            members.insert("compatibility".to_owned(), level);
        }
        members
    }

    /// Returns a copy of this configuration with the fields in the JSON object `update` applied. A
    /// `null` value unsets its field.
    fn updated(&self, update: &Map<String, Value>) -> Result<Self, Error> {
        let invalid = |message: String| Error::new(ErrorCode::InvalidCompatibility, message);
        let mut members = self.to_update();
        members.extend(update.clone());
        members.remove("compatibilityLevel");
        let level = match members.remove("compatibility") {
            None | Some(Value::Null) => None,
            Some(Value::String(name)) => Some(name.parse()?),
            Some(other) => Some(other.to_string().parse()?),
        };
        let config = Self::deserialize(members)
            .map_err(|error| invalid(format!("The configuration is invalid: {error}.")))?;
        // Reject an unknown `compatibilityPolicy`, because its checks would not be made.
        if update
            .get("compatibilityPolicy")
            .and_then(Value::as_str)
            .is_some_and(|policy| !["STRICT", "LENIENT"].contains(&policy.to_uppercase().as_str()))
        {
            return Err(invalid("The compatibilityPolicy must be STRICT or LENIENT.".to_owned()));
        }
        [&config.default_rule_set, &config.override_rule_set]
            .into_iter()
            .flatten()
            .try_for_each(RuleSet::validate)?;
        let compatibility_policy =
            config.compatibility_policy.as_ref().map(|policy| policy.to_uppercase());
        Ok(Self { compatibility_level: level, compatibility_policy, ..config })
    }

    pub(crate) fn changes_metadata_or_rules(&self) -> bool {
        self.default_metadata.is_some()
            || self.override_metadata.is_some()
            || self.default_rule_set.is_some()
            || self.override_rule_set.is_some()
    }
}

/// The scopes whose setting applies to a subject without one of its own, nearest first.
pub(crate) fn enclosing(subject: &Subject) -> [Subject; 2] {
    [subject.sibling(""), Context::new(Context::GLOBAL).subject("")]
}

/// Whether a scope is the default or the global context, which always have a configuration and a
/// mode.
pub(crate) fn is_top_level(scope: &Subject) -> bool {
    scope.as_str().is_empty() || scope.context() == Context::GLOBAL
}

impl Registry {
    /// Returns `config` with a missing compatibility level set to the registry's default. As in
    /// Confluent's registry, a subject or context that has other settings does not inherit the
    /// global level.
    fn with_level(&self, config: Option<&Config>) -> Config {
        let config = config.cloned().unwrap_or_default();
        Config {
            compatibility_level: config.compatibility_level.or(Some(self.default_level)),
            ..config
        }
    }

    fn stored_config(&self, scope: &Subject) -> Option<&Config> {
        self.configs.get(scope).map(|config| &**config)
    }

    /// The settings of a subject or context, without inherited ones.
    pub fn config(&self, scope: &Subject) -> Result<Config, Error> {
        match self.stored_config(scope) {
            None if !is_top_level(scope) => Err(Error::new(
                ErrorCode::ConfigNotSet,
                format!("Subject '{scope}' does not have subject-level compatibility configured"),
            )),
            stored => Ok(self.with_level(stored)),
        }
    }

    /// The settings that apply to a subject or context, including inherited ones.
    pub fn effective_config(&self, scope: &Subject) -> Config {
        match self.stored_config(scope) {
            Some(own) => self
                .with_level(Some(own))
                .or(&self.with_level(self.stored_config(&Subject::default()))),
            None => {
                self.with_level(enclosing(scope).iter().find_map(|scope| self.stored_config(scope)))
            }
        }
    }

    /// The subject that requests for `subject` go to. An alias of an alias is not followed.
    pub fn resolve_alias(&self, subject: Subject) -> Subject {
        let alias = self.stored_config(&subject).and_then(|config| config.alias.as_deref());
        alias
            .filter(|alias| !alias.is_empty() && !subject.is_context())
            .map_or(subject.clone(), |alias| subject.sibling(alias))
    }

    /// Updates the settings of a subject or context, and responds with the new settings.
    pub fn update_config(
        &self,
        scope: &Subject,
        update: &Map<String, Value>,
    ) -> Result<Decision<Config>, Error> {
        let config = self.stored_config(scope).unwrap_or(&Config::default()).updated(update)?;
        scope.validate()?;
        self.require_writable(scope)?;
        Ok(Decision { records: vec![Record::config(scope, &config)], response: config })
    }

    /// Deletes the settings of a subject or context, and responds with the previous settings.
    pub fn delete_config(&self, scope: &Subject) -> Result<Decision<Config>, Error> {
        let config = self.config(scope).map_err(|_| Error::subject_not_found(scope))?;
        self.require_writable(scope)?;
        Ok(Decision {
            records: self.tombstones(&Key::Config { subject: scope.clone() }).collect(),
            response: config,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_have_one_name_in_messages_and_in_json() {
        for (name, level) in LEVELS {
            assert_eq!((level.to_string().as_str(), serde_json::json!(level)), (name, name.into()));
        }
    }
}
