//! The replication settings.

use std::time::Duration;

use super::NodeConfig;

/// The replica fetchers' current settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaFetchValues {
    /// `num.replica.fetchers`: connections to each leader.
    pub fetchers: u32,
    /// `replica.fetch.min.bytes`.
    pub min_bytes: i32,
    /// `replica.fetch.wait.max.ms`.
    pub max_wait_ms: i32,
    /// `replica.fetch.max.bytes`, of one partition.
    pub partition_max_bytes: i32,
    /// `replica.fetch.response.max.bytes`.
    pub response_max_bytes: i32,
    /// `replica.fetch.backoff.ms`.
    pub backoff_ms: u64,
    /// `replica.socket.timeout.ms`.
    pub socket_timeout: Duration,
}

/// The current replication quotas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicationQuotaValues {
    /// `leader.replication.throttled.rate`: bytes a second to other brokers.
    pub leader_rate: i64,
    /// `follower.replication.throttled.rate`: bytes a second from other brokers.
    pub follower_rate: i64,
    /// `replication.quota.window.num`.
    pub windows: usize,
    /// `replication.quota.window.size.seconds`, in milliseconds.
    pub window_ms: i64,
}

/// The value of `replica.selector.class` that sends consumers to a replica in their rack.
pub(super) const RACK_AWARE: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

impl NodeConfig {
    /// Whether consumers are sent to a replica in their rack.
    #[must_use]
    pub fn selects_replicas_by_rack(&self) -> bool {
        self.values.text("replica.selector.class") == RACK_AWARE
    }

    /// The timeout of requests to other brokers.
    #[must_use]
    pub fn request_timeout(&self) -> Duration {
        Duration::from_millis(u64::try_from(self.values.int("request.timeout.ms")).unwrap_or(0))
    }

    /// The current replication quotas.
    #[must_use]
    pub fn replication_quota(&self) -> ReplicationQuotaValues {
        let values = &self.values;
        ReplicationQuotaValues {
            leader_rate: values.long("leader.replication.throttled.rate"),
            follower_rate: values.long("follower.replication.throttled.rate"),
            windows: values.size("replication.quota.window.num"),
            window_ms: values.long("replication.quota.window.size.seconds").saturating_mul(1_000),
        }
    }

    /// How long a replica may lag and stay in sync.
    #[must_use]
    pub fn replica_lag_time_max_ms(&self) -> i64 {
        self.values.long("replica.lag.time.max.ms")
    }

    /// The current settings of the replica fetchers.
    #[must_use]
    pub fn replica_fetch(&self) -> ReplicaFetchValues {
        let values = &self.values;
        let not_negative = |key| u64::try_from(values.int(key)).unwrap_or(0);
        ReplicaFetchValues {
            fetchers: u32::try_from(values.int("num.replica.fetchers")).unwrap_or(1).max(1),
            min_bytes: values.int("replica.fetch.min.bytes"),
            max_wait_ms: values.int("replica.fetch.wait.max.ms"),
            partition_max_bytes: values.int("replica.fetch.max.bytes"),
            response_max_bytes: values.int("replica.fetch.response.max.bytes"),
            backoff_ms: not_negative("replica.fetch.backoff.ms"),
            socket_timeout: Duration::from_millis(not_negative("replica.socket.timeout.ms")),
        }
    }
}
