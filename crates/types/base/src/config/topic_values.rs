//! A topic's effective configuration (`LogConfig`): its overrides, then the node's defaults.

use std::collections::BTreeMap;

use super::remote::{Limits, SYSTEM_ENABLE, TopicTierValues};
use super::topic;
use super::value::Value;
use crate::{NodeId, PartitionIndex};

/// Codec in which a topic's batches are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompressionType {
    /// Batches keep the producer's compression.
    Producer,
    /// Batches are stored uncompressed.
    Uncompressed,
    /// gzip, with its level; −1 is the codec's default.
    Gzip(i32),
    /// Snappy compression.
    Snappy,
    /// lz4, with its level.
    Lz4(i32),
    /// zstd, with its level.
    Zstd(i32),
}

/// The source of a record's timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimestampType {
    /// Records keep the producer's timestamp.
    CreateTime,
    /// Records get the time at which the broker appends them.
    LogAppendTime,
}

/// How the subject of a record's schema is named.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SubjectNameStrategy {
    /// The subjects are `TOPIC-key` and `TOPIC-value`.
    #[default]
    Topic,
    /// The subject is named after the fully qualified name of the record's type.
    Record,
    /// The subject is `<topic>-<full record type name>` (`TopicRecordNameStrategy`).
    TopicRecord,
}

impl SubjectNameStrategy {
    /// Returns the Schema Registry subject for a record's key or value; `None` if this naming
    /// strategy needs `record_name` and there is none.
    #[must_use]
    pub fn subject(self, topic: &str, is_key: bool, record_name: Option<&str>) -> Option<String> {
        match self {
            Self::Topic => Some(format!("{topic}-{}", if is_key { "key" } else { "value" })),
            Self::Record => record_name.map(str::to_owned),
            Self::TopicRecord => record_name.map(|name| format!("{topic}-{name}")),
        }
    }
}

/// The durability guarantee of `acks=all`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcksAll {
    /// Acknowledged records are on disk on every in-sync replica.
    Disk,
    /// Acknowledged records are in the page cache of every in-sync replica, as in Kafka.
    Memory,
}

/// Replicas that copy at the throttled rate: pairs of partition and broker, or all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ThrottledReplicas {
    all: bool,
    pairs: Vec<(i32, i32)>,
}

impl ThrottledReplicas {
    fn of(entries: &[String]) -> Self {
        let pair = |entry: &String| {
            let (partition, broker) = entry.split_once(':')?;
            Some((partition.parse().ok()?, broker.parse().ok()?))
        };
        Self { all: entries == ["*"], pairs: entries.iter().filter_map(pair).collect() }
    }

    /// Whether a partition's replica on `broker` is throttled.
    #[must_use]
    pub fn has(&self, partition: PartitionIndex, broker: NodeId) -> bool {
        self.all || self.pairs.contains(&(partition.0, broker.0))
    }
}

/// The effective configuration of a topic. Times are in milliseconds and sizes in bytes; fields are
/// named after the settings.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)] // Each field is explained by its row.
#[non_exhaustive]
pub struct TopicConfigValues {
    pub cleanup_compact: bool,
    pub cleanup_delete: bool,
    pub compression_type: CompressionType,
    pub delete_retention_ms: i64,
    pub file_delete_delay_ms: i64,
    pub flush_messages: i64,
    pub flush_ms: i64,
    pub follower_throttled_replicas: ThrottledReplicas,
    pub headwater_acks_all: AcksAll,
    pub headwater_copy: bool,
    pub headwater_key_versions: bool,
    /// The subject name strategy for schema validation; `None` if records are not validated.
    pub headwater_schema_validation: Option<SubjectNameStrategy>,
    pub index_interval_bytes: i32,
    pub leader_throttled_replicas: ThrottledReplicas,
    pub max_compaction_lag_ms: i64,
    pub max_decompressed_message_bytes: usize,
    pub max_message_bytes: i32,
    pub message_timestamp_after_max_ms: i64,
    pub message_timestamp_before_max_ms: i64,
    pub message_timestamp_type: TimestampType,
    pub min_cleanable_dirty_ratio: f64,
    pub min_compaction_lag_ms: i64,
    pub min_insync_replicas: i32,
    pub preallocate: bool,
    pub retention_bytes: i64,
    pub retention_ms: i64,
    pub segment_bytes: i32,
    pub segment_index_bytes: i32,
    pub segment_jitter_ms: i64,
    pub segment_ms: i64,
    /// The settings of tiered storage.
    pub tier: TopicTierValues,
    pub unclean_leader_election_enable: bool,
}

impl TopicConfigValues {
    /// The configuration of a topic with `overrides`. `node` returns the effective value of a node
    /// setting. An unknown or invalid override is ignored instead of rejected, because it was valid
    /// when it was written.
    #[must_use]
    pub fn of(overrides: &BTreeMap<String, String>, node: &dyn Fn(&str) -> Value) -> Self {
        let it = Effective { overrides, node };
        let policies = it.list("cleanup.policy");
        let has = |policy: &str| policies.iter().any(|it| it == policy);
        // A key's version is in its last record, so a tombstone must not expire. The node's retention
        // does not apply either; storage restores the topic's own.
        let has_versions = it.boolean(crate::key_versions::SETTING);
        let unless_versioned =
            |name, unlimited| if has_versions { unlimited } else { it.long(name) };

        Self {
            // Never compact a tiered topic: despite validation, it can inherit `compact` from a
            // later `log.cleanup.policy` change.
            cleanup_compact: has("compact") && !it.boolean("remote.storage.enable"),
            cleanup_delete: has("delete"),
            compression_type: it.compression(),
            delete_retention_ms: unless_versioned("delete.retention.ms", i64::MAX),
            file_delete_delay_ms: it.long("file.delete.delay.ms"),
            flush_messages: it.long("flush.messages"),
            flush_ms: it.long("flush.ms"),
            follower_throttled_replicas: it.throttled("follower.replication.throttled.replicas"),
            headwater_acks_all: match it.text("headwater.acks.all").as_str() {
                "memory" => AcksAll::Memory,
                _ => AcksAll::Disk,
            },
            headwater_copy: it.boolean("headwater.copy"),
            headwater_key_versions: has_versions,
            headwater_schema_validation: (it.text("headwater.schema.validation") == "reject").then(
                || match it.text("headwater.schema.subject.name.strategy").as_str() {
                    "record" => SubjectNameStrategy::Record,
                    "topic_record" => SubjectNameStrategy::TopicRecord,
                    _ => SubjectNameStrategy::Topic,
                },
            ),
            index_interval_bytes: it.int("index.interval.bytes"),
            leader_throttled_replicas: it.throttled("leader.replication.throttled.replicas"),
            max_compaction_lag_ms: it.long("max.compaction.lag.ms"),
            max_decompressed_message_bytes: usize::try_from(
                it.int("max.decompressed.message.bytes"),
            )
            .unwrap_or(usize::MAX),
            max_message_bytes: it.int("max.message.bytes"),
            message_timestamp_after_max_ms: it.long("message.timestamp.after.max.ms"),
            message_timestamp_before_max_ms: it.long("message.timestamp.before.max.ms"),
            message_timestamp_type: match it.text("message.timestamp.type").as_str() {
                "LogAppendTime" => TimestampType::LogAppendTime,
                _ => TimestampType::CreateTime,
            },
            min_cleanable_dirty_ratio: match it.value("min.cleanable.dirty.ratio") {
                Value::Double(ratio) => ratio,
                other => unreachable!("a ratio is a double, not {other:?}"),
            },
            min_compaction_lag_ms: it.long("min.compaction.lag.ms"),
            min_insync_replicas: it.int("min.insync.replicas"),
            preallocate: it.boolean("preallocate"),
            retention_bytes: unless_versioned("retention.bytes", -1),
            retention_ms: unless_versioned("retention.ms", -1),
            segment_bytes: it.segment_bytes(),
            segment_index_bytes: it.int("segment.index.bytes"),
            segment_jitter_ms: it.long("segment.jitter.ms"),
            segment_ms: it.long("segment.ms"),
            tier: it.tier(),
            unclean_leader_election_enable: it.boolean("unclean.leader.election.enable"),
        }
    }
}

struct Effective<'a> {
    overrides: &'a BTreeMap<String, String>,
    node: &'a dyn Fn(&str) -> Value,
}

impl Effective<'_> {
    fn value(&self, name: &str) -> Value {
        let set = self.overrides.get(name).zip(topic::definition(name));
        match set.and_then(|(text, row)| row.parse(text).ok()) {
            Some(value) => value,
            None => topic::default(name, self.node),
        }
    }

    fn long(&self, name: &str) -> i64 {
        match self.value(name) {
            Value::Integer(value) => value,
            other => unreachable!("{name} is a number with a default, not {other:?}"),
        }
    }

    fn int(&self, name: &str) -> i32 {
        i32::try_from(self.long(name)).expect("the value of an int key was parsed as 32 bits")
    }

    fn boolean(&self, name: &str) -> bool {
        self.value(name) == Value::Boolean(true)
    }

    fn tier(&self) -> TopicTierValues {
        let long_or = |name, unset, fallback| {
            Some(self.long(name)).filter(|it| *it != unset).unwrap_or(fallback)
        };
        let local_retention = Limits {
            ms: long_or("local.retention.ms", -2, self.long("retention.ms")),
            bytes: long_or("local.retention.bytes", -2, self.long("retention.bytes")),
        };
        TopicTierValues {
            is_available: (self.node)(SYSTEM_ENABLE) == Value::Boolean(true),
            is_enabled: self.boolean("remote.storage.enable"),
            is_copy_disabled: self.boolean("remote.log.copy.disable"),
            deletes_on_disable: self.boolean("remote.log.delete.on.disable"),
            local_retention,
            copy_lag: Limits {
                ms: long_or("remote.copy.lag.ms", -1, local_retention.ms),
                bytes: long_or("remote.copy.lag.bytes", -1, local_retention.bytes),
            },
        }
    }

    fn text(&self, name: &str) -> String {
        self.value(name).to_string()
    }

    fn list(&self, name: &str) -> Vec<String> {
        match self.value(name) {
            Value::List(values) => values,
            _ => Vec::new(),
        }
    }

    fn throttled(&self, name: &str) -> ThrottledReplicas {
        ThrottledReplicas::of(&self.list(name))
    }

    /// The segment size: `internal.segment.bytes` if it is set, which lets tests go below the usual
    /// minimum, otherwise `segment.bytes`.
    fn segment_bytes(&self) -> i32 {
        match self.value("internal.segment.bytes") {
            Value::Integer(_) => self.int("internal.segment.bytes"),
            _ => self.int("segment.bytes"),
        }
    }

    fn compression(&self) -> CompressionType {
        match self.text("compression.type").as_str() {
            "uncompressed" => CompressionType::Uncompressed,
            "gzip" => CompressionType::Gzip(self.int("compression.gzip.level")),
            "snappy" => CompressionType::Snappy,
            "lz4" => CompressionType::Lz4(self.int("compression.lz4.level")),
            "zstd" => CompressionType::Zstd(self.int("compression.zstd.level")),
            _ => CompressionType::Producer,
        }
    }
}
