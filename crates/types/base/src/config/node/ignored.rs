//! Dynamic settings that are stored in the metadata log but cannot be applied.
//!
//! The controller stores what a broker forwards, so a metadata log may hold changes that are
//! invalid. Such a setting falls back to the next level. For a retention setting that could delete
//! records which the operator meant to keep, so the deletion is suspended instead.

use std::collections::BTreeMap;

use super::dynamic::StoredSetting;
use super::{NodeConfig, Values, definition};
use crate::config::topic;
use crate::config::topic_values::TopicConfigValues;
use crate::config::value::ConfigError;

const CLEANUP_POLICY: &str = "cleanup.policy";

/// Changes a topic's configuration so that one kind of deletion does not happen.
type Suspend = fn(&mut TopicConfigValues);

/// The topic settings that decide when records are deleted. Local retention is not among them,
/// because it deletes only segments that are in remote storage.
const DELETIONS: &[(&str, Suspend)] = &[
    ("retention.ms", |topic| topic.retention_ms = -1),
    ("retention.bytes", |topic| topic.retention_bytes = -1),
    ("min.compaction.lag.ms", suspend_compaction),
    ("delete.retention.ms", |topic| topic.delete_retention_ms = i64::MAX),
    (CLEANUP_POLICY, |topic| {
        topic.cleanup_delete = false;
        suspend_compaction(topic);
    }),
];

fn suspend_compaction(topic: &mut TopicConfigValues) {
    topic.min_compaction_lag_ms = i64::MAX;
}

/// A stored dynamic setting that has no effect on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IgnoredSetting {
    /// The name under which the setting is stored.
    pub name: String,
    /// Whether the setting is stored for this broker, and not as a cluster-wide default.
    pub is_per_broker: bool,
    /// Why the setting is ignored.
    pub error: ConfigError,
    /// Whether this is a TLS or SASL setting, whose error may quote a secret.
    pub is_sensitive: bool,
    /// The topic setting whose default is unknown as a result. The deletion that it governs is
    /// suspended in the topics that do not override it.
    pub suspends: Option<&'static str>,
}

impl IgnoredSetting {
    /// `applied` are the dynamic settings in effect, and `values` is their result.
    pub(super) fn new(
        setting: StoredSetting<'_>,
        error: ConfigError,
        applied: &[StoredSetting<'_>],
        values: &Values,
    ) -> Self {
        let mut deletions = DELETIONS.iter().map(|(name, _)| *name);
        Self {
            name: setting.name.to_owned(),
            is_per_broker: setting.is_per_broker,
            error,
            is_sensitive: setting.security_prefix().is_some(),
            suspends: deletions.find(|name| may_keep_more(setting, name, applied, values)),
        }
    }
}

/// Whether `ignored` may have been meant to keep more records than the effective default of
/// `topic_setting` does.
fn may_keep_more(
    ignored: StoredSetting<'_>,
    topic_setting: &str,
    applied: &[StoredSetting<'_>],
    values: &Values,
) -> bool {
    let synonyms = topic::synonyms(topic_setting);
    let Some(synonym) = synonyms.iter().find(|it| it.name == ignored.name) else { return false };

    let is_overridden = applied
        .iter()
        .any(|it| it.name == synonyms[0].name && (it.is_per_broker || !ignored.is_per_broker));

    // `log.retention.hours` and `log.retention.minutes` are read-only, but their meaning is clear.
    let is_satisfied = topic_setting != CLEANUP_POLICY
        && intended_limit(ignored, topic_setting, synonym.factor)
            <= as_limit(values.topic_long(topic_setting));

    !is_overridden && !is_satisfied
}

/// Whether a valid setting would delete records that `values` keep.
pub(super) fn deletes_more(setting: StoredSetting<'_>, values: &Values) -> bool {
    let mut deletions = DELETIONS.iter().map(|(name, _)| *name);
    match deletions.find(|name| topic::synonyms(name)[0].name == setting.name) {
        None => false,
        Some(CLEANUP_POLICY) => {
            let policy = definition(setting.name).and_then(|row| row.parse(setting.text).ok());
            policy != Some(values.value(setting.name))
        }
        Some(name) => intended_limit(setting, name, 1) < as_limit(values.topic_long(name)),
    }
}

/// The largest limit that a stored default of `topic_setting` can have been meant to set.
fn intended_limit(setting: StoredSetting<'_>, topic_setting: &str, factor: i64) -> i64 {
    match setting.text.trim().parse::<i64>() {
        // This value is invalid, and other systems take it as unlimited.
        Ok(0) if topic_setting == "retention.ms" => i64::MAX,
        Ok(number) => as_limit(number.saturating_mul(factor)),
        Err(_) => i64::MAX,
    }
}

/// A negative limit is unlimited.
fn as_limit(number: i64) -> i64 {
    if number < 0 { i64::MAX } else { number }
}

impl NodeConfig {
    /// The stored dynamic settings that have no effect on this node.
    #[must_use]
    pub fn ignored_settings(&self) -> &[IgnoredSetting] {
        &self.ignored
    }

    /// Suspends each deletion for which a topic with `overrides` inherits an ignored setting.
    pub(super) fn suspend_deletions(
        &self,
        overrides: &BTreeMap<String, String>,
        topic: &mut TopicConfigValues,
    ) {
        for &(name, suspend) in DELETIONS {
            let is_unknown = self.ignored.iter().any(|it| it.suspends == Some(name));
            if is_unknown && !overrides.contains_key(name) {
                suspend(topic);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::node::{definitions, start_properties};

    const DAY_MS: i64 = 86_400_000;
    const WEEK_MS: i64 = 7 * DAY_MS;

    fn entries(words: &str) -> BTreeMap<String, String> {
        let pairs = words.split(' ').filter_map(|word| word.split_once('='));
        pairs.map(|(name, text)| (name.to_owned(), text.to_owned())).collect()
    }

    fn file() -> NodeConfig {
        let mut texts = start_properties("127.0.0.1:9092", "/data");
        texts.extend(entries("log.retention.bytes=1000"));
        NodeConfig::parse(&texts).expect("valid").0
    }

    #[test]
    fn retention_is_suspended_only_where_an_ignored_setting_would_decide() {
        for (all, own, topic, retention_ms) in [
            ("log.retention.ms=90d", "", "", -1),
            ("log.retention.ms=0", "", "", -1),
            ("log.retention.ms=5", "log.retention.ms=90d", "", -1),
            ("log.retention.ms=90d", "log.retention.ms=5", "", 5),
            ("log.retention.ms=90d", "", "retention.ms=5", 5),
            ("log.retention.hours=720", "", "", -1),
            ("log.retention.hours=-1", "", "", -1),
            ("log.retention.hours=168", "", "", WEEK_MS),
            ("log.retention.hours=720 log.retention.ms=5", "", "", 5),
            ("log.retention.bytes=1G", "", "", WEEK_MS),
            ("log.roll.ms=0 log.retention.ms=9999999999", "", "", 9_999_999_999),
        ] {
            let node = file().with_dynamic(&entries(all), &entries(own));

            assert_eq!(node.ignored_settings().len(), 1, "{all}; {own}");
            assert_eq!(
                node.topic_values(&entries(topic)).retention_ms,
                retention_ms,
                "{all}; {own}"
            );
        }
    }

    #[test]
    fn each_kind_of_deletion_is_suspended_by_its_own_setting() {
        for (all, expected) in [
            ("log.retention.ms=90d", (1000, true, 0, DAY_MS)),
            ("log.retention.bytes=1G", (-1, true, 0, DAY_MS)),
            ("log.cleanup.policy=compacted", (1000, false, i64::MAX, DAY_MS)),
            ("log.cleaner.delete.retention.ms=7d", (1000, true, 0, i64::MAX)),
            ("log.cleaner.min.compaction.lag.ms=7d", (1000, true, i64::MAX, DAY_MS)),
        ] {
            let it = file().with_dynamic(&entries(all), &entries("")).topic_values(&entries(""));
            let found = (
                it.retention_bytes,
                it.cleanup_delete,
                it.min_compaction_lag_ms,
                it.delete_retention_ms,
            );
            assert_eq!(found, expected, "{all}");
        }
    }

    #[test]
    fn an_unlimited_retention_is_not_reported_as_suspended() {
        for (all, own) in [
            ("log.retention.bytes=-1", "log.retention.bytes=1G"),
            ("log.retention.ms=-1", "log.retention.hours=720"),
        ] {
            let node = file().with_dynamic(&entries(all), &entries(own));
            let suspended = Vec::from_iter(node.ignored_settings().iter().map(|it| it.suspends));
            assert_eq!(suspended, [None], "{own}");
        }
    }

    #[test]
    fn a_setting_that_a_conflict_has_disabled_does_not_start_to_delete() {
        let (none, conflict) = (entries(""), entries("max.connections.per.ip=0"));
        let unchanged = file().topic_values(&none);

        for stored in [
            "log.retention.ms=3600000",
            "log.retention.bytes=0",
            "log.cleaner.delete.retention.ms=5",
        ] {
            let node = file().with_dynamic(&entries(stored), &conflict);
            assert_eq!(node.topic_values(&none), unchanged, "{stored}");
            assert!(node.ignored_settings()[0].error.0.contains("starts to delete"), "{stored}");

            let node = file().with_dynamic(&entries(stored), &entries("max.connections=x"));
            assert_ne!(node.topic_values(&none), unchanged, "{stored} applies");
        }

        let node = file().with_dynamic(&entries("log.cleanup.policy=compact"), &conflict);
        let topic = node.topic_values(&none);
        assert!(!topic.cleanup_compact && !topic.cleanup_delete);
    }

    #[test]
    fn a_setting_that_depends_on_a_later_one_survives_a_conflict() {
        let all =
            "log.roll.ms=0 max.connections.per.ip=0 max.connections.per.ip.overrides=127.0.0.1:5";
        let node = file().with_dynamic(&entries(all), &entries(""));

        let ignored = Vec::from_iter(node.ignored_settings().iter().map(|it| it.name.as_str()));
        assert_eq!(ignored, ["log.roll.ms"]);
        assert_eq!(node.network.max_connections_per_ip, 0);
    }

    #[test]
    fn no_stored_value_closes_the_listeners_or_affects_another_setting() {
        let file = file();
        let all = entries("log.retention.ms=9999999999");

        for row in definitions().filter(|row| !row.name.starts_with("log.retention.")) {
            for text in ["", "x", "0", "-1"] {
                let own = format!("{0}={text} listener.name.plaintext.{0}={text}", row.name);
                let node = file.with_dynamic(&all, &entries(&own));

                let listener = node.listener_limits("PLAINTEXT");
                let limits = [
                    node.network.max_connections,
                    node.network.max_connections_per_ip,
                    node.network.max_connection_creation_rate,
                    listener.max_connections,
                    listener.max_connection_creation_rate,
                ];
                assert!(!limits.contains(&0), "{own}");
                assert_eq!(node.topic_values(&entries("")).retention_ms, 9_999_999_999, "{own}");
            }
        }
    }
}
