//! The settings of share groups and of the share coordinator.

use super::{BoundedValue, NodeConfig};

const CREATE_TOPICS: &str = "errors.deadletterqueue.auto.create.topics.enable";

/// The `group.share.*` and `errors.deadletterqueue.*` settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareGroupValues {
    /// `group.share.session.timeout.ms`.
    pub session_timeout_ms: BoundedValue,
    /// `group.share.heartbeat.interval.ms`.
    pub heartbeat_interval_ms: BoundedValue,
    /// `group.share.assignment.interval.ms`.
    pub assignment_interval_ms: BoundedValue,
    /// `group.share.record.lock.duration.ms`.
    pub record_lock_duration_ms: BoundedValue,
    /// `group.share.delivery.count.limit`.
    pub delivery_count_limit: BoundedValue,
    /// `group.share.partition.max.record.locks`.
    pub partition_max_record_locks: BoundedValue,
    /// `group.share.max.size`.
    pub max_size: usize,
    /// `group.share.max.share.sessions`.
    pub max_sessions: usize,
    /// `group.share.initialize.retry.interval.ms`.
    pub initialize_retry_interval_ms: i32,
    /// Whether share group state is persisted. False if `persister.class.name` disables the share
    /// coordinator, as in Kafka's own tests.
    pub stores_state: bool,
    /// `errors.deadletterqueue.auto.create.topics.enable`.
    pub create_dead_letter_topics: bool,
    /// Whether a group that names no dead-letter topic has one. Only a written
    /// `errors.deadletterqueue.auto.create.topics.enable=false` prevents that.
    pub has_default_dead_letters: bool,
    /// `headwater.share.auto.offset.reset`.
    pub auto_offset_reset: String,
    /// `headwater.share.isolation.level`.
    pub isolation_level: String,
    /// `errors.deadletterqueue.topic.name.prefix`.
    pub dead_letter_topic_prefix: String,
}

/// The `share.coordinator.*` settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareCoordinatorValues {
    /// `share.coordinator.state.topic.num.partitions`.
    pub partitions: i32,
    /// `share.coordinator.state.topic.replication.factor`.
    pub replication_factor: i16,
    /// `share.coordinator.state.topic.min.isr`.
    pub min_insync_replicas: i32,
    /// `share.coordinator.state.topic.segment.bytes`.
    pub segment_bytes: i32,
    /// `state.topic.compression.codec`, as the codec's number in a batch.
    pub codec: u8,
    /// `share.coordinator.state.topic.prune.interval.ms`.
    pub prune_interval_ms: i32,
    /// `share.coordinator.cold.partition.snapshot.interval.ms`.
    pub cold_snapshot_interval_ms: i32,
    /// `share.coordinator.snapshot.update.records.per.snapshot`.
    pub updates_per_snapshot: i32,
    /// `share.coordinator.load.buffer.size` in bytes.
    pub load_buffer: usize,
    /// `share.coordinator.write.timeout.ms`.
    pub write_timeout_ms: i32,
}

impl NodeConfig {
    /// The settings of share groups.
    #[must_use]
    pub fn share_groups(&self) -> ShareGroupValues {
        let values = &self.values;
        let bounded = |name: &str| BoundedValue {
            default: values.int(&format!("group.share.{name}")),
            min: values.int(&format!("group.share.min.{name}")),
            max: values.int(&format!("group.share.max.{name}")),
        };
        let persister = values.text("group.share.persister.class.name");
        ShareGroupValues {
            session_timeout_ms: bounded("session.timeout.ms"),
            heartbeat_interval_ms: bounded("heartbeat.interval.ms"),
            assignment_interval_ms: bounded("assignment.interval.ms"),
            record_lock_duration_ms: bounded("record.lock.duration.ms"),
            delivery_count_limit: bounded("delivery.count.limit"),
            partition_max_record_locks: bounded("partition.max.record.locks"),
            max_size: values.size("group.share.max.size"),
            max_sessions: values.size("group.share.max.share.sessions"),
            initialize_retry_interval_ms: values.int("group.share.initialize.retry.interval.ms"),
            stores_state: !persister.is_empty() && !persister.ends_with(".NoOpStatePersister"),
            create_dead_letter_topics: values.boolean(CREATE_TOPICS),
            has_default_dead_letters: values.boolean(CREATE_TOPICS)
                || !values.is_set(CREATE_TOPICS),
            auto_offset_reset: values.text("headwater.share.auto.offset.reset"),
            isolation_level: values.text("headwater.share.isolation.level"),
            dead_letter_topic_prefix: values.text("errors.deadletterqueue.topic.name.prefix"),
        }
    }

    /// The settings of the share coordinator and of its topic, `__share_group_state`.
    #[must_use]
    pub fn share_coordinator(&self) -> ShareCoordinatorValues {
        let int = |name: &str| self.values.int(&format!("share.coordinator.{name}"));
        ShareCoordinatorValues {
            partitions: int("state.topic.num.partitions"),
            replication_factor: i16::try_from(int("state.topic.replication.factor"))
                .unwrap_or(i16::MAX),
            min_insync_replicas: int("state.topic.min.isr"),
            segment_bytes: int("state.topic.segment.bytes"),
            codec: u8::try_from(int("state.topic.compression.codec")).unwrap_or(0),
            prune_interval_ms: int("state.topic.prune.interval.ms"),
            cold_snapshot_interval_ms: int("cold.partition.snapshot.interval.ms"),
            updates_per_snapshot: int("snapshot.update.records.per.snapshot"),
            load_buffer: self.values.size("share.coordinator.load.buffer.size"),
            write_timeout_ms: int("write.timeout.ms"),
        }
    }
}
