//! The node's prefixed tiered storage settings (`rsm.config.*`, `rlmm.config.*`), and their
//! validation.

use std::collections::BTreeMap;

use super::{NodeConfig, Values, definition};
use crate::config::remote::{MetadataTopicValues, SYSTEM_ENABLE};
use crate::config::remote_rules::{self, TieredConfigError};
use crate::config::value::ConfigError;

const STORE_PREFIX: &str = "remote.log.storage.manager.impl.prefix";
const METADATA_PREFIX: &str = "remote.log.metadata.manager.impl.prefix";
const METADATA_CLASS: &str = "remote.log.metadata.manager.class.name";

/// Whether the setting `name` has the prefix of the remote storage manager's or the remote log
/// metadata manager's settings.
pub(super) fn is_prefixed(values: &Values, name: &str) -> bool {
    [STORE_PREFIX, METADATA_PREFIX].iter().any(|prefix| name.starts_with(&values.text(prefix)))
}

/// Validates the settings if tiered storage is enabled. The object store's settings are validated
/// when it is opened.
pub(super) fn check(values: &Values, texts: &BTreeMap<String, String>) -> Result<(), ConfigError> {
    if !values.boolean(SYSTEM_ENABLE) {
        return Ok(());
    }
    let class = values.value(METADATA_CLASS);
    if definition(METADATA_CLASS).is_some_and(|row| row.default_value() != class) {
        return Err(ConfigError(format!(
            "{METADATA_CLASS}: the Java class {class} cannot be loaded. Only the default, \
             TopicBasedRemoteLogMetadataManager, is built in"
        )));
    }
    check_local_retention(values).map_err(|error| ConfigError(error.to_string()))?;
    metadata_topic(values, texts).map(drop)
}

/// Checks that the default local retention does not exceed the default total retention.
pub(super) fn check_local_retention(values: &Values) -> Result<(), TieredConfigError> {
    for unit in ["ms", "bytes"] {
        let local = values.long(&format!("log.local.retention.{unit}"));
        remote_rules::check_local_retention(
            "log.",
            unit,
            local,
            values.topic_long(&format!("retention.{unit}")),
        )?;
    }
    Ok(())
}

fn metadata_topic(
    values: &Values,
    texts: &BTreeMap<String, String>,
) -> Result<MetadataTopicValues, ConfigError> {
    let number = |suffix: &str, default: i64, least: i64, most: i64| {
        let name = format!("{}remote.log.metadata.topic.{suffix}", values.text(METADATA_PREFIX));
        let Some(text) = texts.get(&name).filter(|_| values.boolean(SYSTEM_ENABLE)) else {
            return Ok(default);
        };
        text.trim().parse::<i64>().ok().filter(|value| (least..=most).contains(value)).ok_or_else(
            || {
                ConfigError(format!(
                    "Invalid value {text} for configuration {name}: Value must be a number from \
                     {least} to {most}"
                ))
            },
        )
    };

    let replicas = number(
        "replication.factor",
        values.long("offsets.topic.replication.factor"),
        1,
        i16::MAX.into(),
    )?;
    Ok(MetadataTopicValues {
        partitions: i32::try_from(number("num.partitions", 50, 1, i32::MAX.into())?)
            .unwrap_or(i32::MAX),
        replication_factor: i16::try_from(replicas).unwrap_or(i16::MAX),
        min_isr: i32::try_from(number("min.isr", replicas.min(2), 1, i16::MAX.into())?)
            .unwrap_or(i32::MAX),
        retention_ms: number("retention.ms", -1, -1, i64::MAX)?,
    })
}

impl NodeConfig {
    /// The settings that the remote log metadata topic is created with.
    #[must_use]
    pub fn remote_metadata_topic(&self) -> MetadataTopicValues {
        metadata_topic(&self.values, self.file_texts())
            .unwrap_or_else(|error| unreachable!("validated by parse: {error}"))
    }

    /// The `rsm.config.` settings without their prefix. The values can be secrets.
    #[must_use]
    pub fn remote_store_settings(&self) -> BTreeMap<String, String> {
        let prefix = self.values.text(STORE_PREFIX);
        let mut settings = BTreeMap::new();
        for (name, value) in self.file_texts() {
            if let Some(name) = name.strip_prefix(&prefix) {
                settings.insert(name.to_owned(), value.trim().to_owned());
            }
        }
        settings
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::node::start_properties;

    fn parse(pairs: &[(&str, &str)]) -> Result<(NodeConfig, Vec<String>), ConfigError> {
        let mut texts = start_properties("localhost:9092", "data");
        texts.insert(SYSTEM_ENABLE.to_owned(), "true".to_owned());
        texts.extend(pairs.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())));
        NodeConfig::parse(&texts)
    }

    #[test]
    fn the_metadata_topic_is_replicated_like_the_offsets_topic_by_default() {
        let topic = |pairs: &[(&str, &str)]| {
            let it = parse(pairs).expect("valid settings").0.remote_metadata_topic();
            (it.partitions, it.replication_factor, it.min_isr, it.retention_ms)
        };
        assert_eq!(topic(&[]), (50, 3, 2, -1));
        assert_eq!(topic(&[("offsets.topic.replication.factor", "1")]), (50, 1, 1, -1));
        assert_eq!(
            topic(&[("rlmm.config.remote.log.metadata.topic.replication.factor", "5")]),
            (50, 5, 2, -1)
        );
    }

    #[test]
    fn invalid_settings_are_refused_only_with_tiered_storage() {
        for setting in [
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "0"),
            ("rlmm.config.remote.log.metadata.topic.min.isr", "two"),
            ("log.local.retention.ms", "-1"),
            (METADATA_CLASS, "com.example.Manager"),
        ] {
            assert!(parse(&[setting]).expect_err("invalid settings").0.contains(setting.0));
            let (disabled, _) =
                parse(&[setting, (SYSTEM_ENABLE, "false")]).expect("valid settings");
            assert_eq!(disabled.remote_metadata_topic().partitions, 50);
        }
    }

    #[test]
    fn store_settings_cause_no_warning_and_are_not_printed() {
        let (config, warnings) = parse(&[(STORE_PREFIX, "store."), ("store.secret", "hunter2")])
            .expect("valid settings");
        assert!(warnings.is_empty(), "{warnings:?}");
        assert_eq!(
            config.remote_store_settings(),
            BTreeMap::from([("secret".to_owned(), "hunter2".to_owned())])
        );
        assert!(!format!("{config:?}").contains("hunter2"));
    }

    #[test]
    fn a_default_cleanup_policy_does_not_compact_a_tiered_topic() {
        let (config, _) = parse(&[("log.cleanup.policy", "compact")]).expect("valid settings");
        let tiered = BTreeMap::from([("remote.storage.enable".to_owned(), "true".to_owned())]);
        assert!(config.topic_values(&BTreeMap::new()).cleanup_compact);
        assert!(!config.topic_values(&tiered).cleanup_compact);
    }
}
