//! The settings of streams groups.

use std::sync::Arc;

use headwater_metadata::{ConfigResource, Image, ResourceType};

use super::{Bounded, of_group};

/// The `group.streams.*` settings: the node's defaults, and the bounds for a group's `streams.*`
/// overrides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsConfig {
    /// `group.streams.session.timeout.ms`.
    pub session_timeout_ms: Bounded,
    /// `group.streams.heartbeat.interval.ms`.
    pub heartbeat_interval_ms: Bounded,
    /// `group.streams.assignment.interval.ms`.
    pub assignment_interval_ms: Bounded,
    /// `group.streams.initial.rebalance.delay.ms`.
    pub initial_rebalance_delay_ms: Bounded,
    /// `group.streams.num.standby.replicas`.
    pub standby_replicas: Bounded,
    /// `group.streams.task.offset.interval.ms`.
    pub task_offset_interval_ms: Bounded,
    /// `acceptable.recovery.lag`.
    pub acceptable_recovery_lag: i64,
    /// `rack.aware.assignment.tags`.
    pub rack_aware_tags: Vec<String>,
    /// `group.streams.max.size`: the maximum number of members.
    pub max_size: usize,
}

/// The effective settings of one streams group.
#[derive(Clone, Debug)]
pub(crate) struct GroupSettings {
    pub(crate) session_timeout_ms: i32,
    pub(crate) heartbeat_interval_ms: i32,
    pub(crate) assignment_interval_ms: i32,
    pub(crate) initial_rebalance_delay_ms: i32,
    pub(crate) standby_replicas: i32,
    pub(crate) task_offset_interval_ms: i32,
    pub(crate) acceptable_recovery_lag: i64,
    pub(crate) rack_aware_tags: Vec<String>,
}

impl StreamsConfig {
    pub(crate) fn of_group(&self, image: &Image, group: &str) -> GroupSettings {
        let value = |name, node| of_group(image, group, name, node);
        let resource = ConfigResource { kind: ResourceType::GROUP, name: Arc::from(group) };
        let lag = image.configs.value(&resource, "streams.acceptable.recovery.lag");
        let tags = image.configs.value(&resource, "streams.rack.aware.assignment.tags");

        GroupSettings {
            session_timeout_ms: value("streams.session.timeout.ms", &self.session_timeout_ms),
            heartbeat_interval_ms: value(
                "streams.heartbeat.interval.ms",
                &self.heartbeat_interval_ms,
            ),
            assignment_interval_ms: value(
                "streams.assignment.interval.ms",
                &self.assignment_interval_ms,
            ),
            initial_rebalance_delay_ms: value(
                "streams.initial.rebalance.delay.ms",
                &self.initial_rebalance_delay_ms,
            ),
            standby_replicas: value("streams.num.standby.replicas", &self.standby_replicas),
            task_offset_interval_ms: value(
                "streams.task.offset.interval.ms",
                &self.task_offset_interval_ms,
            ),
            acceptable_recovery_lag: lag
                .and_then(|lag| lag.trim().parse().ok())
                .unwrap_or(self.acceptable_recovery_lag),
            rack_aware_tags: match tags {
                Some(tags) => tags
                    .split(',')
                    .map(str::trim)
                    .filter(|tag| !tag.is_empty())
                    .map(str::to_owned)
                    .collect(),
                None => self.rack_aware_tags.clone(),
            },
        }
    }
}

impl Default for StreamsConfig {
    fn default() -> Self {
        Self {
            session_timeout_ms: Bounded { default: 45_000, min: 45_000, max: 60_000 },
            heartbeat_interval_ms: Bounded { default: 5_000, min: 5_000, max: 15_000 },
            assignment_interval_ms: Bounded { default: 1_000, min: 0, max: 15_000 },
            initial_rebalance_delay_ms: Bounded { default: 3_000, min: 0, max: i32::MAX },
            standby_replicas: Bounded { default: 0, min: 0, max: 2 },
            task_offset_interval_ms: Bounded { default: 60_000, min: 15_000, max: i32::MAX },
            acceptable_recovery_lag: 10_000,
            rack_aware_tags: Vec::new(),
            max_size: i32::MAX as usize,
        }
    }
}
