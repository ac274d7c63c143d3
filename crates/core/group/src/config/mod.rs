//! The settings of the group coordinator.

pub(crate) mod share;
pub(crate) mod streams;

use std::sync::Arc;

use headwater_metadata::{ConfigResource, Image, ResourceType};

use self::share::ShareConfig;
use self::streams::StreamsConfig;

/// The group coordinator's limits and timeouts. They are passed to each operation, so configuration
/// changes take effect immediately.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupConfig {
    /// `group.min.session.timeout.ms`.
    pub min_session_timeout_ms: i32,
    /// `group.max.session.timeout.ms`.
    pub max_session_timeout_ms: i32,
    /// `group.initial.rebalance.delay.ms`: how long an empty group waits for more members.
    pub initial_rebalance_delay_ms: i32,
    /// `group.max.size`.
    pub max_size: usize,
    /// `offset.metadata.max.bytes`, which Kafka counts in UTF-16 units.
    pub offset_metadata_max: usize,
    /// `offsets.retention.minutes` in milliseconds.
    pub offsets_retention_ms: i64,
    /// How many groups of the whole cluster keep their offsets beyond that time. `None` if offsets
    /// expire as in Kafka.
    pub max_idle_groups: Option<usize>,
    /// `offsets.retention.check.interval.ms`.
    pub offsets_retention_check_interval_ms: i64,
    /// The settings of share groups.
    pub share: ShareConfig,
    /// The settings of the consumer protocol.
    pub consumer: ConsumerConfig,
    /// The settings of streams groups.
    pub streams: StreamsConfig,
}

impl GroupConfig {
    /// The session timeout of a consumer group.
    pub(crate) fn session_timeout_ms(&self, image: &Image, group: &str) -> i32 {
        of_group(image, group, "consumer.session.timeout.ms", &self.consumer.session_timeout_ms)
    }

    /// The heartbeat interval of a consumer group.
    pub(crate) fn heartbeat_interval_ms(&self, image: &Image, group: &str) -> i32 {
        of_group(
            image,
            group,
            "consumer.heartbeat.interval.ms",
            &self.consumer.heartbeat_interval_ms,
        )
    }

    /// The minimum time between two target assignments of a consumer group.
    pub(crate) fn assignment_interval_ms(&self, image: &Image, group: &str) -> i32 {
        of_group(
            image,
            group,
            "consumer.assignment.interval.ms",
            &self.consumer.assignment_interval_ms,
        )
    }
}

/// The effective value of a group setting: the group's override clamped to the node's bounds, or
/// the default.
pub(crate) fn of_group(image: &Image, group: &str, key: &str, broker: &Bounded) -> i32 {
    let resource = ConfigResource { kind: ResourceType::GROUP, name: Arc::from(group) };
    let own = image.configs.value(&resource, key);
    broker.of_group(own.and_then(|own| own.trim().parse().ok()))
}

/// The `group.consumer.*` settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerConfig {
    /// `group.consumer.session.timeout.ms`, with the bounds for group overrides.
    pub session_timeout_ms: Bounded,
    /// `group.consumer.heartbeat.interval.ms`, with the bounds for group overrides.
    pub heartbeat_interval_ms: Bounded,
    /// `group.consumer.assignment.interval.ms`, with the bounds for group overrides.
    pub assignment_interval_ms: Bounded,
    /// `group.consumer.max.size`.
    pub max_size: usize,
    /// `group.consumer.assignors`: names; the first is the default.
    pub assignors: Vec<String>,
    /// `group.consumer.migration.policy`.
    pub migration: MigrationPolicy,
    /// `group.consumer.regex.refresh.interval.ms`.
    pub regex_refresh_interval_ms: i32,
}

/// The default of a group setting, and the bounds for overrides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounded {
    /// The value for groups without an override.
    pub default: i32,
    /// The minimum for a group's override of the setting. Lower values are raised to it.
    pub min: i32,
    /// Higher overrides are lowered to this value.
    pub max: i32,
}

impl Bounded {
    /// Returns the setting's effective value for a group: the group's override, clamped to the
    /// minimum and maximum, or else the default.
    #[must_use]
    pub fn of_group(&self, own: Option<i32>) -> i32 {
        own.map_or(self.default, |own| own.min(self.max).max(self.min))
    }
}

/// The directions in which a non-empty group may convert between the classic and consumer
/// protocols.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MigrationPolicy {
    Disabled,
    /// Only consumer groups may convert, to the classic protocol.
    Downgrade,
    /// Only classic groups may convert, to the consumer protocol.
    Upgrade,
    Bidirectional,
}

impl MigrationPolicy {
    /// Whether a classic group may become a consumer group.
    #[must_use]
    pub fn upgrades(self) -> bool {
        matches!(self, MigrationPolicy::Upgrade | MigrationPolicy::Bidirectional)
    }

    /// Whether a consumer group may become a classic group.
    #[must_use]
    pub fn downgrades(self) -> bool {
        matches!(self, MigrationPolicy::Downgrade | MigrationPolicy::Bidirectional)
    }

    /// Parses the setting's value, ignoring case.
    #[must_use]
    pub fn parse(word: &str) -> Option<Self> {
        match word.to_ascii_lowercase().as_str() {
            "disabled" => Some(MigrationPolicy::Disabled),
            "downgrade" => Some(MigrationPolicy::Downgrade),
            "upgrade" => Some(MigrationPolicy::Upgrade),
            "bidirectional" => Some(MigrationPolicy::Bidirectional),
            _ => None,
        }
    }
}

impl Default for ConsumerConfig {
    fn default() -> Self {
        Self {
            session_timeout_ms: Bounded { default: 45_000, min: 45_000, max: 60_000 },
            heartbeat_interval_ms: Bounded { default: 5_000, min: 5_000, max: 15_000 },
            assignment_interval_ms: Bounded { default: 1_000, min: 0, max: 15_000 },
            max_size: i32::MAX as usize,
            assignors: vec!["uniform".to_owned(), "range".to_owned()],
            migration: MigrationPolicy::Bidirectional,
            regex_refresh_interval_ms: 600_000,
        }
    }
}

impl Default for GroupConfig {
    fn default() -> Self {
        Self {
            min_session_timeout_ms: 6_000,
            max_session_timeout_ms: 1_800_000,
            initial_rebalance_delay_ms: 3_000,
            max_size: i32::MAX as usize,
            offset_metadata_max: 4_096,
            offsets_retention_ms: 7 * 24 * 60 * 60 * 1_000,
            max_idle_groups: None,
            offsets_retention_check_interval_ms: 600_000,
            share: ShareConfig::default(),
            consumer: ConsumerConfig::default(),
            streams: StreamsConfig::default(),
        }
    }
}
