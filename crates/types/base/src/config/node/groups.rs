//! The settings of groups and committed offsets.

use super::NodeConfig;

/// The group coordinator's current limits and timeouts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupValues {
    /// `group.min.session.timeout.ms`.
    pub min_session_timeout_ms: i32,
    /// `group.max.session.timeout.ms`.
    pub max_session_timeout_ms: i32,
    /// `group.initial.rebalance.delay.ms`.
    pub initial_rebalance_delay_ms: i32,
    /// `group.max.size`: members of a classic group.
    pub max_size: usize,
    /// `offset.metadata.max.bytes`.
    pub offset_metadata_max: usize,
    /// `offsets.retention.minutes`, in milliseconds.
    pub offsets_retention_ms: i64,
    /// `headwater.offsets.idle.groups.max`; `None` if `offsets.retention.minutes` is set.
    pub max_idle_groups: Option<usize>,
    /// `offsets.retention.check.interval.ms`.
    pub offsets_retention_check_interval_ms: u64,
    /// `offsets.commit.timeout.ms`.
    pub offsets_commit_timeout_ms: u64,
    /// `offsets.load.buffer.size` in bytes.
    pub offsets_load_buffer: usize,
}

/// A default for all groups, and the bounds of a per-group override.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BoundedValue {
    /// The value for groups without an override.
    pub default: i32,
    /// The lowest value that a per-group override of this setting may have.
    pub min: i32,
    /// The maximum that a group may set.
    pub max: i32,
}

/// The settings of groups that use the consumer protocol: `group.consumer.*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerGroupValues {
    /// `group.consumer.session.timeout.ms`.
    pub session_timeout_ms: BoundedValue,
    /// `group.consumer.heartbeat.interval.ms`.
    pub heartbeat_interval_ms: BoundedValue,
    /// `group.consumer.assignment.interval.ms`.
    pub assignment_interval_ms: BoundedValue,
    /// `group.consumer.max.size`.
    pub max_size: usize,
    /// `group.consumer.assignors`.
    pub assignors: Vec<String>,
    /// `group.consumer.migration.policy`.
    pub migration_policy: String,
    /// `group.consumer.regex.refresh.interval.ms`.
    pub regex_refresh_interval_ms: i32,
}

/// The settings of streams groups: `group.streams.*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StreamsGroupValues {
    /// `group.streams.session.timeout.ms`.
    pub session_timeout_ms: BoundedValue,
    /// `group.streams.heartbeat.interval.ms`.
    pub heartbeat_interval_ms: BoundedValue,
    /// `group.streams.assignment.interval.ms`.
    pub assignment_interval_ms: BoundedValue,
    /// `group.streams.initial.rebalance.delay.ms`.
    pub initial_rebalance_delay_ms: BoundedValue,
    /// `group.streams.num.standby.replicas`.
    pub standby_replicas: BoundedValue,
    /// `group.streams.max.size`.
    pub max_size: usize,
}

/// The settings with which `__consumer_offsets` is created on first use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetsTopic {
    /// `offsets.topic.num.partitions`.
    pub partitions: i32,
    /// `offsets.topic.replication.factor`.
    pub replication_factor: i16,
    /// `offsets.topic.segment.bytes`.
    pub segment_bytes: i32,
    /// `offsets.topic.compression.codec`, as the codec's number in a batch.
    pub codec: u8,
}

impl NodeConfig {
    /// The group coordinator's settings.
    #[must_use]
    pub fn groups(&self) -> GroupValues {
        let values = &self.values;
        let positive = |name| u64::try_from(values.int(name)).unwrap_or(0);
        GroupValues {
            min_session_timeout_ms: values.int("group.min.session.timeout.ms"),
            max_session_timeout_ms: values.int("group.max.session.timeout.ms"),
            initial_rebalance_delay_ms: values.int("group.initial.rebalance.delay.ms"),
            max_size: values.size("group.max.size"),
            offset_metadata_max: usize::try_from(values.int("offset.metadata.max.bytes"))
                .unwrap_or(0),
            offsets_retention_ms: i64::from(values.int("offsets.retention.minutes")) * 60_000,
            max_idle_groups: (!values.is_set("offsets.retention.minutes"))
                .then(|| values.size("headwater.offsets.idle.groups.max")),
            offsets_retention_check_interval_ms: u64::try_from(
                values.long("offsets.retention.check.interval.ms"),
            )
            .unwrap_or(0),
            offsets_commit_timeout_ms: positive("offsets.commit.timeout.ms"),
            offsets_load_buffer: values.size("offsets.load.buffer.size"),
        }
    }

    /// The settings of groups that use the consumer protocol.
    #[must_use]
    pub fn consumer_groups(&self) -> ConsumerGroupValues {
        let values = &self.values;
        let bounded = |name: &str| BoundedValue {
            default: values.int(&format!("group.consumer.{name}")),
            min: values.int(&format!("group.consumer.min.{name}")),
            max: values.int(&format!("group.consumer.max.{name}")),
        };
        ConsumerGroupValues {
            session_timeout_ms: bounded("session.timeout.ms"),
            heartbeat_interval_ms: bounded("heartbeat.interval.ms"),
            assignment_interval_ms: bounded("assignment.interval.ms"),
            max_size: values.size("group.consumer.max.size"),
            assignors: values.list("group.consumer.assignors"),
            migration_policy: values.text("group.consumer.migration.policy"),
            regex_refresh_interval_ms: values.int("group.consumer.regex.refresh.interval.ms"),
        }
    }

    /// Whether `group.coordinator.rebalance.protocols` names a protocol.
    #[must_use]
    pub fn serves_group_protocol(&self, name: &str) -> bool {
        self.values
            .list("group.coordinator.rebalance.protocols")
            .iter()
            .any(|protocol| protocol == name)
    }

    /// The settings of streams groups.
    #[must_use]
    pub fn streams_groups(&self) -> StreamsGroupValues {
        let int = |name: &str| self.values.int(&format!("group.streams.{name}"));
        let bounded = |name: &str| BoundedValue {
            default: int(name),
            min: int(&format!("min.{name}")),
            max: int(&format!("max.{name}")),
        };
        let up_to = |name: &str, max| BoundedValue { default: int(name), min: 0, max };
        StreamsGroupValues {
            session_timeout_ms: bounded("session.timeout.ms"),
            heartbeat_interval_ms: bounded("heartbeat.interval.ms"),
            assignment_interval_ms: bounded("assignment.interval.ms"),
            initial_rebalance_delay_ms: up_to("initial.rebalance.delay.ms", i32::MAX),
            standby_replicas: up_to("num.standby.replicas", int("max.standby.replicas")),
            max_size: self.values.size("group.streams.max.size"),
        }
    }

    /// `group.streams.task.offset.interval.ms`, with its minimum.
    #[must_use]
    pub fn streams_task_offset_interval_ms(&self) -> BoundedValue {
        BoundedValue {
            default: self.values.int("group.streams.task.offset.interval.ms"),
            min: self.values.int("group.streams.min.task.offset.interval.ms"),
            max: i32::MAX,
        }
    }

    /// `group.streams.acceptable.recovery.lag`.
    #[must_use]
    pub fn streams_acceptable_recovery_lag(&self) -> i64 {
        self.values.long("group.streams.acceptable.recovery.lag")
    }

    /// `group.streams.rack.aware.assignment.tags`.
    #[must_use]
    pub fn streams_rack_aware_tags(&self) -> Vec<String> {
        self.values.list("group.streams.rack.aware.assignment.tags")
    }

    /// The settings for creating `__consumer_offsets`.
    #[must_use]
    pub fn offsets_topic(&self) -> OffsetsTopic {
        let values = &self.values;
        OffsetsTopic {
            partitions: values.int("offsets.topic.num.partitions"),
            replication_factor: i16::try_from(values.int("offsets.topic.replication.factor"))
                .unwrap_or(i16::MAX),
            segment_bytes: values.int("offsets.topic.segment.bytes"),
            codec: u8::try_from(values.int("offsets.topic.compression.codec")).unwrap_or(0),
        }
    }
}
