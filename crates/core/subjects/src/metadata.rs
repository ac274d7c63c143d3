//! Metadata and rule sets of a schema. The registry stores and returns them; serializers run the
//! rules.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Deserializer, Serialize};

use crate::{Error, ErrorCode};

/// The schema metadata property that holds the version number, if the registration requested a
/// specific version.
const VERSION_PROPERTY: &str = "confluent:version";

/// Deserializes JSON `null` as the type's default value, as if the field were absent.
pub(crate) fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    input: D,
) -> Result<T, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or_default())
}

/// Merges up to three optional values with `merge`. Later values take precedence over earlier ones.
pub(crate) fn layered<T: Clone>(layers: [Option<&T>; 3], merge: fn(T, &T) -> T) -> Option<T> {
    let mut layers = layers.into_iter().flatten();
    let first = layers.next()?.clone();
    Some(layers.fold(first, merge))
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[cfg_attr(test, derive(ts_rs::TS), ts(type = "Record<string, unknown>"))]
pub struct Metadata {
    /// Tags by the path of a field.
    #[serde(deserialize_with = "or_default", skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, BTreeSet<String>>,
    #[serde(deserialize_with = "or_default", skip_serializing_if = "BTreeMap::is_empty")]
    pub properties: BTreeMap<String, String>,
    /// Names of properties that hold secrets.
    #[serde(deserialize_with = "or_default", skip_serializing_if = "BTreeSet::is_empty")]
    pub sensitive: BTreeSet<String>,
}

impl Metadata {
    pub(crate) fn merge(mut self, other: &Self) -> Self {
        self.tags.extend(other.tags.clone());
        self.properties.extend(other.properties.clone());
        self.sensitive.extend(other.sensitive.clone());
        self
    }

    pub(crate) fn version(&self) -> Option<&str> {
        self.properties.get(VERSION_PROPERTY).map(String::as_str)
    }

    pub(crate) fn with_version(mut self, version: Option<i32>) -> Self {
        match version {
            Some(version) => {
                self.properties.insert(VERSION_PROPERTY.to_owned(), version.to_string())
            }
            None => self.properties.remove(VERSION_PROPERTY),
        };
        self
    }

    /// Appends the metadata bytes that are hashed into the schema's GUID.
    pub(crate) fn hashed(&self, out: &mut Vec<u8>) {
        let tags = self.tags.iter().flat_map(|(path, tags)| [path].into_iter().chain(tags));
        let properties = self.properties.iter().flat_map(|(name, value)| [name, value]);
        out.extend(tags.chain(properties).chain(&self.sensitive).flat_map(|text| text.bytes()));
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct RuleSet {
    #[serde(deserialize_with = "or_default", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(optional, type = "unknown[]"))]
    pub migration_rules: Vec<Rule>,
    #[serde(deserialize_with = "or_default", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(optional, type = "unknown[]"))]
    pub domain_rules: Vec<Rule>,
    #[serde(deserialize_with = "or_default", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(optional, type = "unknown[]"))]
    pub encoding_rules: Vec<Rule>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enable_at: Option<String>,
}

impl RuleSet {
    /// Merges the rule set `other` into this one. If both have a rule of the same name, the one
    /// from `other` wins.
    pub(crate) fn merge(mut self, other: &Self) -> Self {
        for (rules, newer) in [
            (&mut self.migration_rules, &other.migration_rules),
            (&mut self.domain_rules, &other.domain_rules),
            (&mut self.encoding_rules, &other.encoding_rules),
        ] {
            let replaced: BTreeSet<&str> = newer.iter().map(|rule| rule.name.as_str()).collect();
            rules.retain(|rule| !replaced.contains(rule.name.as_str()));
            rules.extend_from_slice(newer);
        }
        self.enable_at = other.enable_at.clone().or(self.enable_at);
        self
    }

    fn rules(&self) -> impl Iterator<Item = &Rule> {
        self.migration_rules.iter().chain(&self.domain_rules).chain(&self.encoding_rules)
    }

    pub fn has_rule_of_type(&self, rule_type: &str) -> bool {
        self.rules().any(|rule| rule.rule_type == rule_type)
    }

    pub(crate) fn validate(&self) -> Result<(), Error> {
        let mut names = BTreeSet::new();
        for (index, rule) in self.rules().enumerate() {
            let is_migration = index < self.migration_rules.len();
            let problem = if names.insert(&rule.name) {
                rule.problem(is_migration)
            } else {
                Some("its name is used twice")
            };
            if let Some(problem) = problem {
                return Err(Error::new(
                    ErrorCode::InvalidRuleSet,
                    format!("The rule '{}' is invalid: {problem}.", rule.name),
                ));
            }
        }
        Ok(())
    }

    /// Appends the rule set bytes that are hashed into the schema's GUID.
    pub(crate) fn hashed(&self, out: &mut Vec<u8>) {
        for rule in self.rules() {
            let head = [&rule.name, &rule.doc, &rule.kind, &rule.mode, &rule.rule_type];
            let params = rule.params.iter().flat_map(|(name, value)| [name, value]);
            let tail = [&rule.expr, &rule.on_success, &rule.on_failure];
            out.extend(
                head.into_iter()
                    .chain(&rule.tags)
                    .chain(params)
                    .chain(tail)
                    .flat_map(|text| text.bytes()),
            );
            out.extend(rule.disabled.then_some(1));
        }
        out.extend(self.enable_at.iter().flat_map(|text| text.bytes()));
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Rule {
    #[serde(default, deserialize_with = "or_default")]
    pub name: String,
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "String::is_empty")]
    pub doc: String,
    #[serde(default = "default_kind", deserialize_with = "kind")]
    pub kind: String,
    #[serde(default = "default_mode", deserialize_with = "mode")]
    pub mode: String,
    #[serde(rename = "type", default, deserialize_with = "or_default")]
    pub rule_type: String,
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "BTreeSet::is_empty")]
    pub tags: BTreeSet<String>,
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "BTreeMap::is_empty")]
    pub params: BTreeMap<String, String>,
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "String::is_empty")]
    pub expr: String,
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "String::is_empty")]
    pub on_success: String,
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "String::is_empty")]
    pub on_failure: String,
    #[serde(default, deserialize_with = "or_default")]
    pub disabled: bool,
}

fn default_kind() -> String {
    "TRANSFORM".to_owned()
}

fn default_mode() -> String {
    "WRITEREAD".to_owned()
}

fn kind<'de, D: Deserializer<'de>>(input: D) -> Result<String, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or_else(default_kind))
}

fn mode<'de, D: Deserializer<'de>>(input: D) -> Result<String, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or_else(default_mode))
}

impl Rule {
    fn problem(&self, is_migration: bool) -> Option<&'static str> {
        let is_name = self.name.starts_with(|c: char| c.is_alphabetic() || c == '_')
            && self.name.chars().all(|c| c.is_alphanumeric() || c == '_' || c == '-')
            && self.name.chars().count() <= 64;
        let mode = self.mode.as_str();
        let has_two_actions = self.on_success.contains(',') || self.on_failure.contains(',');
        Some(if !is_name {
            "a name has at most 64 letters, digits, '_' and '-', and begins with a letter or '_'"
        } else if self.rule_type.is_empty() {
            "it has no type"
        } else if !matches!(self.kind.as_str(), "TRANSFORM" | "CONDITION") {
            "its kind must be TRANSFORM or CONDITION"
        } else if is_migration && !matches!(mode, "UPGRADE" | "DOWNGRADE" | "UPDOWN") {
            "the mode of a migration rule must be UPGRADE, DOWNGRADE or UPDOWN"
        } else if !is_migration && !matches!(mode, "WRITE" | "READ" | "WRITEREAD") {
            "the mode of a domain or encoding rule must be WRITE, READ or WRITEREAD"
        } else if has_two_actions && !matches!(mode, "WRITEREAD" | "UPDOWN") {
            "two actions need the mode WRITEREAD or UPDOWN"
        } else {
            return None;
        })
    }
}
