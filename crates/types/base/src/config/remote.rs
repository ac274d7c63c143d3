//! The effective settings of tiered storage (KIP-405).

use std::collections::BTreeMap;
use std::time::Duration;

use super::node::NodeConfig;
pub use super::remote_rules::{TieredConfigError, check_topic_change};
use super::value::Value;

/// The internal topic that lists the remote segments.
pub const METADATA_TOPIC: &str = "__remote_log_metadata";

/// The node setting that enables tiered storage.
pub const SYSTEM_ENABLE: &str = "remote.log.storage.system.enable";

/// Whether a topic with these overrides has `remote.storage.enable=true`.
#[must_use]
pub fn is_tiered(overrides: &BTreeMap<String, String>) -> bool {
    is_set_to_true(overrides, "remote.storage.enable")
}

pub(super) fn is_set_to_true(overrides: &BTreeMap<String, String>, name: &str) -> bool {
    overrides.get(name).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Whether brokers load their own state from this topic. Such a topic is never tiered.
#[must_use]
pub fn is_system_topic(name: &str) -> bool {
    matches!(
        name,
        METADATA_TOPIC | "__consumer_offsets" | "__transaction_state" | "__share_group_state"
    )
}

/// The settings that [`METADATA_TOPIC`] is created with
/// (`rlmm.config.remote.log.metadata.topic.*`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MetadataTopicValues {
    /// The partition count of the remote log metadata topic (`num.partitions`); 50 by default.
    pub partitions: i32,
    /// The replication factor of the remote log metadata topic. Defaults to that of
    /// `__consumer_offsets`.
    pub replication_factor: i16,
    /// The minimum ISR size of the remote log metadata topic (`min.isr`); 2 by default, or 1 with a
    /// single replica.
    pub min_isr: i32,
    /// The retention time of the remote log metadata topic (`retention.ms`); unlimited by default.
    pub retention_ms: i64,
}

/// A limit on the age and the size of log data. A negative value means no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The limit on the age of log data, in milliseconds; a negative value means no limit.
    pub ms: i64,
    /// The size limit in bytes; negative for no limit.
    pub bytes: i64,
}

/// A topic's tiered storage settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TopicTierValues {
    /// `remote.log.storage.system.enable` of the node.
    pub is_available: bool,
    /// `remote.storage.enable`.
    pub is_enabled: bool,
    /// `remote.log.copy.disable`.
    pub is_copy_disabled: bool,
    /// Whether the topic's remote segments are deleted when its tiered storage is disabled
    /// (`remote.log.delete.on.disable`).
    pub deletes_on_disable: bool,
    /// `local.retention.ms` and `local.retention.bytes`, with −2 replaced by the total retention.
    pub local_retention: Limits,
    /// `remote.copy.lag.ms` and `remote.copy.lag.bytes`, with −1 replaced by the local retention.
    pub copy_lag: Limits,
}

/// A node's tiered storage settings.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct RemoteLogValues {
    /// `remote.log.storage.system.enable`.
    pub is_enabled: bool,
    /// `remote.log.manager.task.interval.ms`.
    pub task_interval: Duration,
    /// `remote.log.manager.copier.thread.pool.size`: how many segments are uploaded at once.
    pub concurrent_copies: u64,
    /// `remote.log.manager.copy.max.bytes.per.second`, if it sets a limit.
    pub copy_rate: Option<f64>,
    /// `remote.log.manager.fetch.max.bytes.per.second`, if it sets a limit.
    pub fetch_rate: Option<f64>,
    /// `remote.fetch.max.wait.ms`.
    pub fetch_wait: Duration,
    /// `remote.list.offsets.request.timeout.ms`.
    pub list_offsets_timeout: Duration,
    /// `follower.fetch.last.tiered.offset.enable`.
    pub follows_from_last_tiered: bool,
    /// `headwater.remote.cache.bytes`.
    pub cache_bytes: u64,
    /// `headwater.remote.request.timeout.ms`.
    pub request_timeout: Duration,
}

impl NodeConfig {
    /// The node's tiered storage settings.
    #[must_use]
    pub fn remote_log(&self) -> RemoteLogValues {
        let is_true = |name| self.value(name) == Value::Boolean(true);
        let number = |name| match self.value(name) {
            Value::Integer(value) => value.unsigned_abs(),
            other => unreachable!("{name} is a number with a default, not {other:?}"),
        };
        let duration = |name| Duration::from_millis(number(name));
        let rate = |name| {
            Some(number(name)).filter(|rate| *rate < i64::MAX as u64).map(|rate| rate as f64)
        };
        RemoteLogValues {
            is_enabled: is_true(SYSTEM_ENABLE),
            task_interval: duration("remote.log.manager.task.interval.ms"),
            concurrent_copies: number("remote.log.manager.copier.thread.pool.size"),
            copy_rate: rate("remote.log.manager.copy.max.bytes.per.second"),
            fetch_rate: rate("remote.log.manager.fetch.max.bytes.per.second"),
            fetch_wait: duration("remote.fetch.max.wait.ms"),
            list_offsets_timeout: duration("remote.list.offsets.request.timeout.ms"),
            follows_from_last_tiered: is_true("follower.fetch.last.tiered.offset.enable"),
            cache_bytes: number("headwater.remote.cache.bytes"),
            request_timeout: duration("headwater.remote.request.timeout.ms"),
        }
    }
}
