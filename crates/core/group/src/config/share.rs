//! The settings of share groups.

use super::Bounded;

/// The `group.share.*` settings that concern membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareConfig {
    /// `group.share.session.timeout.ms`, with the bounds for group overrides.
    pub session_timeout_ms: Bounded,
    /// `group.share.heartbeat.interval.ms`, with the bounds for group overrides.
    pub heartbeat_interval_ms: Bounded,
    /// `group.share.assignment.interval.ms`, with the bounds for group overrides.
    pub assignment_interval_ms: Bounded,
    /// `group.share.max.size`.
    pub max_size: usize,
    /// `group.share.initialize.retry.interval.ms`.
    pub initialize_retry_interval_ms: i32,
}

impl Default for ShareConfig {
    fn default() -> Self {
        Self {
            session_timeout_ms: Bounded { default: 45_000, min: 45_000, max: 60_000 },
            heartbeat_interval_ms: Bounded { default: 5_000, min: 5_000, max: 15_000 },
            assignment_interval_ms: Bounded { default: 1_000, min: 0, max: 15_000 },
            max_size: 200,
            initialize_retry_interval_ms: 30_000,
        }
    }
}
