//! Configuration of groups (`org.apache.kafka.coordinator.group.GroupConfig`).

use std::collections::{BTreeMap, BTreeSet};

use super::definition::Definition;
use super::node;
use super::rows;
use super::value::{ConfigError, Value};

const DEAD_LETTER_TOPIC: &str = "errors.deadletterqueue.topic.name";
const DEAD_LETTER_PREFIX: &str = "errors.deadletterqueue.topic.name.prefix";
const ASSIGNOR: &str = "streams.assignor.name";
const ASSIGNORS: &str = "group.streams.assignors";
const RACK_AWARE_TAGS: &str = "streams.rack.aware.assignment.tags";

/// All group settings.
pub fn definitions() -> impl Iterator<Item = &'static Definition> {
    rows::group()
}

/// Looks up a setting's definition.
#[must_use]
pub fn definition(name: &str) -> Option<&'static Definition> {
    rows::group().find(|row| row.name == name)
}

/// The node setting that provides a group setting's default, if any.
#[must_use]
pub fn synonym(name: &str) -> Option<&'static Definition> {
    if name == ASSIGNOR {
        return node::definition(ASSIGNORS);
    }
    node::definitions().find(|row| row.name.strip_prefix("group.") == Some(name))
}

/// The default of a group setting. `node` returns the effective value of a node setting.
#[must_use]
pub fn default(row: &Definition, node: &dyn Fn(&str) -> Value) -> Value {
    synonym(row.name).map_or_else(|| own_default(row, node), |synonym| node(synonym.name))
}

/// The default of a group setting that has no [`synonym`]. Where it differs from Kafka's, the node
/// setting `headwater.NAME` provides it.
fn own_default(row: &Definition, node: &dyn Fn(&str) -> Value) -> Value {
    node::definitions()
        .find(|it| it.name.strip_prefix("headwater.") == Some(row.name))
        .map_or_else(|| row.default_value(), |it| node(it.name))
}

/// The group-level settings whose minimum and maximum are broker settings, in Kafka's validation
/// order. Each entry has the group type, the setting, and the `NAME` in `group.TYPE.min.NAME` and
/// `group.TYPE.max.NAME`.
const BOUNDED: &[(&str, &str, &str)] = &[
    ("consumer", "heartbeat.interval.ms", "heartbeat.interval.ms"),
    ("consumer", "session.timeout.ms", "session.timeout.ms"),
    ("consumer", "assignment.interval.ms", "assignment.interval.ms"),
    ("share", "heartbeat.interval.ms", "heartbeat.interval.ms"),
    ("share", "session.timeout.ms", "session.timeout.ms"),
    ("share", "record.lock.duration.ms", "record.lock.duration.ms"),
    ("share", "delivery.count.limit", "delivery.count.limit"),
    ("share", "partition.max.record.locks", "partition.max.record.locks"),
    ("share", "assignment.interval.ms", "assignment.interval.ms"),
    ("streams", "heartbeat.interval.ms", "heartbeat.interval.ms"),
    ("streams", "session.timeout.ms", "session.timeout.ms"),
    ("streams", "num.standby.replicas", "standby.replicas"),
    ("streams", "assignment.interval.ms", "assignment.interval.ms"),
    ("streams", "task.offset.interval.ms", "task.offset.interval.ms"),
    ("streams", "num.warmup.replicas", "warmup.replicas"),
];

/// Why a group's configuration is invalid, with Kafka's message for `INVALID_CONFIG`.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum GroupConfigError {
    #[error("Unknown group config name: {name}")]
    Unknown { name: String },
    #[error(transparent)]
    Value(#[from] ConfigError),
    #[error("{RACK_AWARE_TAGS} must not contain duplicate tag keys.")]
    DuplicateTags,
    #[error("{name} must be in the range {min} to {max} inclusive.")]
    OutOfRange { name: String, min: i64, max: i64 },
    #[error("{name} must be greater than or equal to {min}")]
    BelowMinimum { name: String, min: i64 },
    #[error("{name} must be less than or equal to {max}")]
    AboveMaximum { name: String, max: i64 },
    #[error(
        "{ASSIGNOR} '{assignor}' is not a registered task assignor. Registered assignors are: \
         [{}].",
        .registered.join(", ")
    )]
    UnknownAssignor { assignor: String, registered: Vec<String> },
    #[error("{session} must be greater than {heartbeat}")]
    SessionTimeoutTooShort { session: String, heartbeat: String },
    #[error("{DEAD_LETTER_TOPIC}: DLQ topic name must not start with '__'")]
    InternalDeadLetterTopic,
    #[error("{DEAD_LETTER_TOPIC} must start with \"{prefix}\", the value of {DEAD_LETTER_PREFIX}")]
    DeadLetterTopicWithoutPrefix { prefix: String },
}

/// Validates a group's configuration. `node` returns the effective value of a node setting.
///
/// # Errors
/// The first rule that the configuration violates.
pub fn validate_all(
    configs: &BTreeMap<String, String>,
    node: &dyn Fn(&str) -> Value,
) -> Result<(), GroupConfigError> {
    if let Some(name) = configs.keys().find(|name| definition(name).is_none()) {
        return Err(GroupConfigError::Unknown { name: name.clone() });
    }
    let mut seen = BTreeSet::new();
    if configs
        .get(RACK_AWARE_TAGS)
        .is_some_and(|tags| !tags.split(',').all(|tag| seen.insert(tag.trim())))
    {
        return Err(GroupConfigError::DuplicateTags);
    }

    let mut values = BTreeMap::new();
    for row in definitions() {
        let value = match configs.get(row.name) {
            Some(text) => row.parse(text)?,
            None => default(row, node),
        };
        values.insert(row.name.to_owned(), value);
    }

    let number = |name: &str| match values.get(name) {
        Some(Value::Integer(number)) => *number,
        other => unreachable!("{name} is a number with a default, not {other:?}"),
    };
    for (kind, key, bound) in BOUNDED {
        let name = format!("{kind}.{key}");
        if configs.contains_key(&name) {
            let [min, max] = ["min", "max"].map(|end| node(&format!("group.{kind}.{end}.{bound}")));
            check_bounds(&name, number(&name), &min, &max)?;
        }
    }

    if let Some(assignor) = configs.get(ASSIGNOR).map(|name| name.trim())
        && let Value::List(registered) = node(ASSIGNORS)
        && !registered.iter().any(|name| name == assignor)
    {
        return Err(GroupConfigError::UnknownAssignor {
            assignor: assignor.to_owned(),
            registered,
        });
    }
    for kind in ["consumer", "share", "streams"] {
        let session = format!("{kind}.session.timeout.ms");
        let heartbeat = format!("{kind}.heartbeat.interval.ms");
        if number(&session) <= number(&heartbeat) {
            return Err(GroupConfigError::SessionTimeoutTooShort { session, heartbeat });
        }
    }

    check_dead_letter_topic(&values[DEAD_LETTER_TOPIC].to_string(), node)
}

/// Checks a group setting against the node's minimum and maximum. A bound is null if the node has
/// no such setting.
fn check_bounds(name: &str, value: i64, min: &Value, max: &Value) -> Result<(), GroupConfigError> {
    match (min, max) {
        (Value::Integer(min), Value::Integer(max)) if !(*min..=*max).contains(&value) => {
            Err(GroupConfigError::OutOfRange { name: name.to_owned(), min: *min, max: *max })
        }
        (Value::Integer(min), _) if value < *min => {
            Err(GroupConfigError::BelowMinimum { name: name.to_owned(), min: *min })
        }
        (_, Value::Integer(max)) if value > *max => {
            Err(GroupConfigError::AboveMaximum { name: name.to_owned(), max: *max })
        }
        _ => Ok(()),
    }
}

/// Rejects a dead-letter topic name that is internal or lacks the configured prefix. The broker
/// writes to it with its own permissions, so a group must not choose an arbitrary topic.
fn check_dead_letter_topic(
    topic: &str,
    node: &dyn Fn(&str) -> Value,
) -> Result<(), GroupConfigError> {
    let prefix = node(DEAD_LETTER_PREFIX).to_string();
    if topic.starts_with("__") {
        return Err(GroupConfigError::InternalDeadLetterTopic);
    }
    if !topic.is_empty() && !topic.starts_with(&prefix) {
        return Err(GroupConfigError::DeadLetterTopicWithoutPrefix { prefix });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(pairs: &[(&str, &str)]) -> Option<String> {
        let configs =
            pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let node =
            |name: &str| node::definition(name).map_or(Value::Null, Definition::default_value);
        validate_all(&configs, &node).err().map(|error| error.to_string())
    }

    #[test]
    fn a_dead_letter_topic_needs_the_prefix() {
        assert_eq!(refusal(&[(DEAD_LETTER_TOPIC, "dlq.orders")]), None);
        let message = refusal(&[(DEAD_LETTER_TOPIC, "orders")]).expect("no prefix");
        assert!(message.contains("must start with \"dlq.\""), "{message}");
        assert!(
            refusal(&[(DEAD_LETTER_TOPIC, "__consumer_offsets")])
                .is_some_and(|it| it.contains("must not start with '__'"))
        );
    }

    #[test]
    fn refusals_are_the_references() {
        assert_eq!(refusal(&[]), None, "the defaults hold together");
        assert_eq!(refusal(&[("consumer.session.timeout.ms", "50000")]), None);
        let said = |text: &str| Some(text.to_owned());
        assert_eq!(refusal(&[("nope", "1")]), said("Unknown group config name: nope"));

        for (name, value, message) in [
            ("consumer.session.timeout.ms", "5", "must be in the range 45000 to 60000 inclusive."),
            (
                "share.session.timeout.ms",
                "5000000",
                "must be in the range 45000 to 60000 inclusive.",
            ),
            (
                "consumer.heartbeat.interval.ms",
                "5",
                "must be in the range 5000 to 15000 inclusive.",
            ),
            ("streams.num.standby.replicas", "7", "must be less than or equal to 2"),
            (
                "consumer.assignment.interval.ms",
                "20000",
                "must be in the range 0 to 15000 inclusive.",
            ),
        ] {
            assert_eq!(refusal(&[(name, value)]), Some(format!("{name} {message}")));
        }

        let message = "Invalid value x for configuration share.isolation.level: String must be one \
                       of: read_committed, read_uncommitted";
        assert_eq!(refusal(&[("share.isolation.level", "x")]), said(message));
        assert_eq!(refusal(&[("share.auto.offset.reset", "by_duration:PT1H")]), None);
        assert!(refusal(&[("share.auto.offset.reset", "by_duration:-PT1H")]).is_some());
    }

    #[test]
    fn every_bound_is_a_node_setting() {
        for (kind, key, bound) in BOUNDED {
            assert!(definition(&format!("{kind}.{key}")).is_some(), "{kind}.{key}");
            let bounds = ["min", "max"].map(|end| format!("group.{kind}.{end}.{bound}"));
            assert!(bounds.iter().any(|name| node::definition(name).is_some()), "{bounds:?}");
        }
    }
}
