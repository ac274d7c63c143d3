//! Topic settings: definitions, validation and defaults
//! (`org.apache.kafka.storage.internals.log.LogConfig`).

use std::collections::BTreeMap;

use super::definition::Definition;
use super::value::{ConfigError, Value};
use super::{remote_rules, rows};

/// All topic settings.
pub fn definitions() -> impl Iterator<Item = &'static Definition> {
    rows::topic()
}

/// Looks up a topic setting's definition.
#[must_use]
pub fn definition(name: &str) -> Option<&'static Definition> {
    rows::topic().find(|row| row.name == name)
}

/// A node setting that provides a topic setting's default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Synonym {
    /// The node setting's name.
    pub name: &'static str,
    /// The factor that converts the node setting to the topic setting's unit, such as hours to
    /// milliseconds.
    pub factor: i64,
}

const fn same(name: &'static str) -> Synonym {
    Synonym { name, factor: 1 }
}

const HOUR_MS: i64 = 3_600_000;
const MINUTE_MS: i64 = 60_000;

/// The node settings that provide each topic setting's default; the first that has a value wins
/// (`ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS`). Unlisted settings use the default of
/// their definition.
const SYNONYMS: &[(&str, &[Synonym])] = &[
    ("cleanup.policy", &[same("log.cleanup.policy")]),
    ("compression.gzip.level", &[same("compression.gzip.level")]),
    ("compression.lz4.level", &[same("compression.lz4.level")]),
    ("compression.type", &[same("compression.type")]),
    ("compression.zstd.level", &[same("compression.zstd.level")]),
    ("delete.retention.ms", &[same("log.cleaner.delete.retention.ms")]),
    ("file.delete.delay.ms", &[same("log.segment.delete.delay.ms")]),
    ("flush.messages", &[same("log.flush.interval.messages")]),
    ("flush.ms", &[same("log.flush.interval.ms"), same("log.flush.scheduler.interval.ms")]),
    ("headwater.acks.all", &[same("headwater.acks.all")]),
    ("index.interval.bytes", &[same("log.index.interval.bytes")]),
    ("local.retention.bytes", &[same("log.local.retention.bytes")]),
    ("local.retention.ms", &[same("log.local.retention.ms")]),
    ("max.compaction.lag.ms", &[same("log.cleaner.max.compaction.lag.ms")]),
    ("max.decompressed.message.bytes", &[same("max.decompressed.message.bytes")]),
    ("max.message.bytes", &[same("message.max.bytes")]),
    ("message.timestamp.after.max.ms", &[same("log.message.timestamp.after.max.ms")]),
    ("message.timestamp.before.max.ms", &[same("log.message.timestamp.before.max.ms")]),
    ("message.timestamp.type", &[same("log.message.timestamp.type")]),
    ("min.cleanable.dirty.ratio", &[same("log.cleaner.min.cleanable.ratio")]),
    ("min.compaction.lag.ms", &[same("log.cleaner.min.compaction.lag.ms")]),
    ("min.insync.replicas", &[same("min.insync.replicas")]),
    ("preallocate", &[same("log.preallocate")]),
    ("remote.copy.lag.bytes", &[same("log.remote.copy.lag.bytes")]),
    ("remote.copy.lag.ms", &[same("log.remote.copy.lag.ms")]),
    ("retention.bytes", &[same("log.retention.bytes")]),
    (
        "retention.ms",
        &[
            same("log.retention.ms"),
            Synonym { name: "log.retention.minutes", factor: MINUTE_MS },
            Synonym { name: "log.retention.hours", factor: HOUR_MS },
        ],
    ),
    ("segment.bytes", &[same("log.segment.bytes")]),
    ("segment.index.bytes", &[same("log.index.size.max.bytes")]),
    (
        "segment.jitter.ms",
        &[same("log.roll.jitter.ms"), Synonym { name: "log.roll.jitter.hours", factor: HOUR_MS }],
    ),
    ("segment.ms", &[same("log.roll.ms"), Synonym { name: "log.roll.hours", factor: HOUR_MS }]),
    ("unclean.leader.election.enable", &[same("unclean.leader.election.enable")]),
];

/// The node-level synonyms of a topic setting, in order of precedence.
#[must_use]
pub fn synonyms(name: &str) -> &'static [Synonym] {
    SYNONYMS.iter().find(|(key, _)| *key == name).map_or(&[], |(_, synonyms)| synonyms)
}

/// Why a topic's configuration is invalid, with Kafka's message for `INVALID_CONFIG`.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum TopicConfigError {
    #[error("Unknown topic config name: {name}")]
    Unknown { name: String },
    #[error("Null value not supported for topic configs: {}", .names.join(","))]
    NullValues { names: Vec<String> },
    #[error(transparent)]
    Value(#[from] ConfigError),
    #[error(
        "conflict topic config setting min.compaction.lag.ms ({min}) > max.compaction.lag.ms \
         ({max})"
    )]
    CompactionLags { min: i64, max: i64 },
    #[error(transparent)]
    Tiered(#[from] remote_rules::TieredConfigError),
}

/// Validates one topic setting.
///
/// # Errors
/// The setting is unknown or the value invalid.
pub fn validate(name: &str, value: &str) -> Result<(), TopicConfigError> {
    parse(name, value).map(|_| ())
}

fn parse(name: &str, value: &str) -> Result<Value, TopicConfigError> {
    let row =
        definition(name).ok_or_else(|| TopicConfigError::Unknown { name: name.to_owned() })?;
    Ok(row.parse(value)?)
}

/// Validates a topic's whole configuration, for `CreateTopics` and configuration changes. A `None`
/// in `overrides` is a null value in the request. `defaults` supplies the node's values
/// (`NodeConfig`) for settings that are not set.
///
/// # Errors
/// The first rule that the configuration violates.
pub fn validate_all(
    overrides: &BTreeMap<String, Option<String>>,
    defaults: &dyn Fn(&str) -> Value,
) -> Result<(), TopicConfigError> {
    let nulls: Vec<String> = overrides
        .iter()
        .filter(|(_, value)| value.is_none())
        .map(|(name, _)| name.clone())
        .collect();
    if !nulls.is_empty() {
        return Err(TopicConfigError::NullValues { names: nulls });
    }
    if let Some(name) = overrides.keys().find(|name| definition(name).is_none()) {
        return Err(TopicConfigError::Unknown { name: name.clone() });
    }

    let mut values = BTreeMap::new();
    for (name, value) in overrides {
        let value = parse(name, value.as_deref().unwrap_or_default())?;
        values.insert(name.as_str(), value);
    }

    let effective =
        |name: &str| values.get(name).cloned().unwrap_or_else(|| default(name, defaults));
    if let (Value::Integer(least), Value::Integer(most)) =
        (effective("min.compaction.lag.ms"), effective("max.compaction.lag.ms"))
        && least > most
    {
        return Err(TopicConfigError::CompactionLags { min: least, max: most });
    }
    if effective("remote.storage.enable") == Value::Boolean(true) {
        remote_rules::check_tiered_topic(&effective, defaults)?;
    }
    Ok(())
}

/// A topic setting's default: the first synonym that has a value, or else the definition's default.
/// `node` returns the effective value of a node setting.
#[must_use]
pub fn default(name: &str, node: &dyn Fn(&str) -> Value) -> Value {
    for synonym in synonyms(name) {
        match node(synonym.name) {
            Value::Null => {}
            Value::Integer(value) => {
                let scaled = value.saturating_mul(synonym.factor);
                // Normalize any negative retention time to −1 (unlimited), whichever unit it was
                // given in.
                return Value::Integer(if name == "retention.ms" {
                    scaled.max(-1)
                } else {
                    scaled
                });
            }
            value => return value,
        }
    }
    definition(name).map_or(Value::Null, Definition::default_value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::node;

    fn node_default(name: &str) -> Value {
        node::definition(name).map_or(Value::Null, Definition::default_value)
    }

    fn all(pairs: &[(&str, Option<&str>)]) -> Result<(), String> {
        let overrides = pairs
            .iter()
            .map(|(name, value)| ((*name).to_owned(), value.map(str::to_owned)))
            .collect();
        validate_all(&overrides, &node_default).map_err(|error| error.to_string())
    }

    #[test]
    fn messages_are_kafkas() {
        assert!(matches!(validate("retention.ms", "abc"), Err(TopicConfigError::Value(_))));
        let validate = |name, value| validate(name, value).map_err(|error| error.to_string());
        assert_eq!(validate("retention.ms", "1000"), Ok(()));
        assert_eq!(
            validate("nonsense", "1"),
            Err("Unknown topic config name: nonsense".to_owned())
        );
        let message = "Invalid value abc for configuration retention.ms: Not a number of type LONG";
        assert_eq!(validate("retention.ms", "abc"), Err(message.to_owned()));
        let message =
            "Invalid value 0 for configuration min.insync.replicas: Value must be at least 1";
        assert_eq!(validate("min.insync.replicas", "0"), Err(message.to_owned()));
    }

    #[test]
    fn sets_are_checked_together() {
        assert_eq!(
            all(&[("cleanup.policy", Some("compact")), ("segment.bytes", Some("1048576"))]),
            Ok(())
        );
        let message = "Null value not supported for topic configs: retention.ms,segment.ms";
        assert_eq!(
            all(&[("retention.ms", None), ("segment.ms", None), ("x", Some(""))]),
            Err(message.to_owned())
        );
        let message =
            "conflict topic config setting min.compaction.lag.ms (10) > max.compaction.lag.ms (5)";
        let lags = [("min.compaction.lag.ms", Some("10")), ("max.compaction.lag.ms", Some("5"))];
        assert_eq!(all(&lags), Err(message.to_owned()));
        assert!(all(&[("remote.storage.enable", Some("true"))]).is_err());
    }

    #[test]
    fn defaults_come_from_the_first_synonym_with_a_value() {
        assert_eq!(default("retention.ms", &node_default), Value::Integer(604_800_000));
        let minutes = |name: &str| match name {
            "log.retention.minutes" => Value::Integer(2),
            other => node_default(other),
        };
        assert_eq!(default("retention.ms", &minutes), Value::Integer(120_000));
        let for_ever = |name: &str| match name {
            "log.retention.hours" => Value::Integer(-1),
            other => node_default(other),
        };
        assert_eq!(default("retention.ms", &for_ever), Value::Integer(-1));
        assert_eq!(default("remote.storage.enable", &node_default), Value::Boolean(false));
    }

    #[test]
    fn every_default_agrees_with_its_synonyms_default() {
        for row in definitions() {
            let default = default(row.name, &node_default);
            assert_eq!(default, row.default_value(), "{}", row.name);
            for synonym in synonyms(row.name) {
                assert!(node::definition(synonym.name).is_some(), "{}", synonym.name);
            }
        }
    }
}
