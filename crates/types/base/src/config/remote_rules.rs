//! Validation of a topic's tiered storage settings, with the messages of Kafka's `LogConfig`.

use std::collections::BTreeMap;

use super::remote::{SYSTEM_ENABLE, is_set_to_true, is_system_topic, is_tiered};
use super::value::Value;

/// Why tiered storage settings are invalid. `prefix` and `unit` complete the names of the settings.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum TieredConfigError {
    #[error(
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with \
         remote log storage."
    )]
    DisabledOnBroker,
    #[error(
        "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy \
         being an empty list."
    )]
    Compacted,
    #[error(
        "Invalid value -1 for configuration {prefix}local.retention.{unit}: Value must not be -1 \
         as {prefix}retention.{unit} value is set as {total}."
    )]
    LocalRetentionUnlimited { prefix: &'static str, unit: &'static str, total: i64 },
    #[error(
        "Invalid value {local} for configuration {prefix}local.retention.{unit}: Value must not be \
         more than {prefix}retention.{unit} property value: {total}"
    )]
    LocalRetentionTooLarge { prefix: &'static str, unit: &'static str, local: i64, total: i64 },
    #[error(
        "Invalid value {lag} for configuration remote.copy.lag.{unit}: Value must not exceed \
         local.retention.{unit} (effective value: {local})"
    )]
    CopyLagTooLarge { unit: &'static str, lag: i64, local: i64 },
    #[error(
        "When `remote.log.copy.disable` is set to true, the `local.retention.{unit}` and \
         `retention.{unit}` must be set to the identical value because there will be no more logs \
         copied to the remote storage."
    )]
    RetentionsDifferWithoutCopy { unit: &'static str },
    #[error("The internal topic {topic} cannot use remote log storage.")]
    InternalTopic { topic: String },
    #[error(
        "It is invalid to disable remote storage without deleting remote data. If you want to keep \
         the remote data and turn to read only, please set \
         `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote \
         storage and delete all remote data, please set \
         `remote.storage.enable=false,remote.log.delete.on.disable=true`."
    )]
    DisabledWithoutDeletion,
}

/// Validates a topic with `remote.storage.enable=true`. `topic` and `node` return the effective
/// values of their settings.
pub(super) fn check_tiered_topic(
    topic: &dyn Fn(&str) -> Value,
    node: &dyn Fn(&str) -> Value,
) -> Result<(), TieredConfigError> {
    if node(SYSTEM_ENABLE) != Value::Boolean(true) {
        return Err(TieredConfigError::DisabledOnBroker);
    }
    if matches!(
        topic("cleanup.policy"), Value::List(policies) if policies.iter().any(|it| it != "delete")
    ) {
        return Err(TieredConfigError::Compacted);
    }

    let long = |name: &str, unit: &str| match topic(&format!("{name}.{unit}")) {
        Value::Integer(value) => value,
        other => unreachable!("{name}.{unit} is a number with a default, not {other:?}"),
    };
    let retentions = ["bytes", "ms"].map(|unit| {
        let (local, total) = (long("local.retention", unit), long("retention", unit));
        (unit, if local == -2 { total } else { local }, total)
    });

    // Check both local retention limits before the copy lags, so that the first error reported is
    // the same as Kafka's.
    for (unit, local, total) in retentions {
        check_local_retention("", unit, local, total)?;
    }
    for (unit, local, _) in retentions {
        let lag = long("remote.copy.lag", unit);
        if local >= 0 && lag > local {
            return Err(TieredConfigError::CopyLagTooLarge { unit, lag, local });
        }
    }

    for (unit, local, total) in retentions {
        if local != total && topic("remote.log.copy.disable") == Value::Boolean(true) {
            return Err(TieredConfigError::RetentionsDifferWithoutCopy { unit });
        }
    }
    Ok(())
}

/// Checks that the `local` retention does not exceed the `total` one. `prefix` and `unit` complete
/// the names of the settings.
pub(super) fn check_local_retention(
    prefix: &'static str,
    unit: &'static str,
    local: i64,
    total: i64,
) -> Result<(), TieredConfigError> {
    match local {
        _ if total < 0 => Ok(()),
        -1 => Err(TieredConfigError::LocalRetentionUnlimited { prefix, unit, total }),
        _ if local > total => {
            Err(TieredConfigError::LocalRetentionTooLarge { prefix, unit, local, total })
        }
        _ => Ok(()),
    }
}

/// Validates enabling or disabling tiered storage, given a topic's overrides before and after a
/// change.
///
/// # Errors
/// The topic is internal, or its remote data would not be deleted (`INVALID_CONFIG`).
pub fn check_topic_change(
    topic: &str,
    before: &BTreeMap<String, String>,
    after: &BTreeMap<String, String>,
) -> Result<(), TieredConfigError> {
    match (is_tiered(before), is_tiered(after)) {
        (false, true) if is_system_topic(topic) => {
            Err(TieredConfigError::InternalTopic { topic: topic.to_owned() })
        }
        (true, false) if !is_set_to_true(after, "remote.log.delete.on.disable") => {
            Err(TieredConfigError::DisabledWithoutDeletion)
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Definition, node, topic};

    fn overrides(text: &str) -> BTreeMap<String, String> {
        text.split(' ')
            .filter_map(|it| it.split_once('='))
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect()
    }

    fn validate(text: &str) -> Result<(), topic::TopicConfigError> {
        let all = overrides(&format!("remote.storage.enable=true {text}"));
        topic::validate_all(
            &all.into_iter().map(|(name, value)| (name, Some(value))).collect(),
            &|name| match name {
                SYSTEM_ENABLE => Value::Boolean(true),
                _ => node::definition(name).map_or(Value::Null, Definition::default_value),
            },
        )
    }

    #[test]
    fn tiered_topics_are_validated_as_in_kafka() {
        for valid in [
            "",
            "cleanup.policy=",
            "retention.ms=5 local.retention.ms=5 remote.copy.lag.ms=5",
            "remote.copy.lag.bytes=9",
            "remote.log.copy.disable=true",
        ] {
            assert_eq!(validate(valid), Ok(()), "{valid}");
        }

        for (invalid, message) in [
            ("cleanup.policy=delete,compact", "only supports topics with cleanup.policy=delete"),
            ("local.retention.ms=-1", "must not be -1 as retention.ms value is set as 604800000."),
            (
                "retention.bytes=5 local.retention.bytes=6",
                "more than retention.bytes property value: 5",
            ),
            (
                "retention.ms=5 remote.copy.lag.ms=6",
                "must not exceed local.retention.ms (effective value: 5)",
            ),
            (
                "remote.log.copy.disable=true local.retention.ms=5",
                "`retention.ms` must be set to the identical",
            ),
        ] {
            let error = validate(invalid).expect_err("invalid settings");
            assert!(error.to_string().contains(message), "{error}");
        }
    }

    #[test]
    fn disabling_requires_deletion_and_system_topics_are_not_tiered() {
        let is_valid = |topic, before, after| {
            check_topic_change(topic, &overrides(before), &overrides(after)).is_ok()
        };
        let enabled = "remote.storage.enable=TRUE";
        assert!(is_valid("t", "", enabled));
        assert!(!is_valid("t", enabled, ""));
        assert!(is_valid("t", enabled, "remote.log.delete.on.disable=true"));
        assert!(!is_valid("__remote_log_metadata", "", enabled));
    }
}
