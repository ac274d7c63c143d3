//! Group settings, parsed once per configuration change because every offset commit and heartbeat
//! reads them.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::node::{
    BoundedValue, ConsumerGroupValues, NodeConfig, ShareCoordinatorValues, ShareGroupValues,
};
use headwater_group::share::ShareConfig;
use headwater_group::streams::StreamsConfig;
use headwater_group::{Bounded, ConsumerConfig, GroupConfig, MigrationPolicy};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupSettings {
    /// The settings of the group state machine.
    pub machine: Arc<GroupConfig>,
    /// The settings of share partitions and sessions.
    pub share: ShareGroupValues,
    /// The settings of share coordinators.
    pub share_coordinator: ShareCoordinatorValues,
    /// How long an offset commit may wait to be committed to the log (`offsets.commit.timeout.ms`).
    pub commit_timeout: Duration,
    /// `offsets.topic.compression.codec`, as the codec's number in a batch.
    pub codec: u8,
    /// Whether `group.coordinator.rebalance.protocols` names `consumer`.
    pub serves_consumer_protocol: bool,
    /// Whether `group.coordinator.rebalance.protocols` names `streams`.
    pub serves_streams_protocol: bool,
}

impl GroupSettings {
    /// How long a write of share state may wait to be committed
    /// (`share.coordinator.write.timeout.ms`).
    #[must_use]
    pub fn share_write_timeout(&self) -> Duration {
        Duration::from_millis(self.share_coordinator.write_timeout_ms.unsigned_abs().into())
    }

    /// Extracts the group settings from a node configuration.
    #[must_use]
    pub fn of(config: &NodeConfig) -> Self {
        let groups = config.groups();
        Self {
            share: config.share_groups(),
            share_coordinator: config.share_coordinator(),
            machine: Arc::new(machine(config)),
            commit_timeout: Duration::from_millis(groups.offsets_commit_timeout_ms),
            codec: config.offsets_topic().codec,
            serves_consumer_protocol: config.serves_group_protocol("consumer"),
            serves_streams_protocol: config.serves_group_protocol("streams"),
        }
    }
}

fn machine(config: &NodeConfig) -> GroupConfig {
    let values = config.groups();
    GroupConfig {
        share: share_config(&config.share_groups()),
        min_session_timeout_ms: values.min_session_timeout_ms,
        max_session_timeout_ms: values.max_session_timeout_ms,
        initial_rebalance_delay_ms: values.initial_rebalance_delay_ms,
        max_size: values.max_size,
        offset_metadata_max: values.offset_metadata_max,
        offsets_retention_ms: values.offsets_retention_ms,
        max_idle_groups: values.max_idle_groups,
        offsets_retention_check_interval_ms: i64::try_from(
            values.offsets_retention_check_interval_ms,
        )
        .unwrap_or(i64::MAX),
        consumer: consumer_config(config.consumer_groups()),
        streams: streams_config(config),
    }
}

fn bounded(value: BoundedValue) -> Bounded {
    Bounded { default: value.default, min: value.min, max: value.max }
}

fn streams_config(config: &NodeConfig) -> StreamsConfig {
    let values = config.streams_groups();
    StreamsConfig {
        session_timeout_ms: bounded(values.session_timeout_ms),
        heartbeat_interval_ms: bounded(values.heartbeat_interval_ms),
        assignment_interval_ms: bounded(values.assignment_interval_ms),
        initial_rebalance_delay_ms: bounded(values.initial_rebalance_delay_ms),
        standby_replicas: bounded(values.standby_replicas),
        task_offset_interval_ms: bounded(config.streams_task_offset_interval_ms()),
        acceptable_recovery_lag: config.streams_acceptable_recovery_lag(),
        rack_aware_tags: config.streams_rack_aware_tags(),
        max_size: values.max_size,
    }
}

fn share_config(values: &ShareGroupValues) -> ShareConfig {
    ShareConfig {
        session_timeout_ms: bounded(values.session_timeout_ms),
        heartbeat_interval_ms: bounded(values.heartbeat_interval_ms),
        assignment_interval_ms: bounded(values.assignment_interval_ms),
        max_size: values.max_size,
        initialize_retry_interval_ms: values.initialize_retry_interval_ms,
    }
}

fn consumer_config(values: ConsumerGroupValues) -> ConsumerConfig {
    ConsumerConfig {
        session_timeout_ms: bounded(values.session_timeout_ms),
        heartbeat_interval_ms: bounded(values.heartbeat_interval_ms),
        assignment_interval_ms: bounded(values.assignment_interval_ms),
        max_size: values.max_size,
        assignors: values.assignors,
        migration: MigrationPolicy::parse(&values.migration_policy)
            .unwrap_or(MigrationPolicy::Bidirectional),
        regex_refresh_interval_ms: values.regex_refresh_interval_ms,
    }
}
