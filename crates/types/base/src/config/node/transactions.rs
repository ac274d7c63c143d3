//! The transaction settings.

use super::NodeConfig;

/// The transaction coordinator's current limits and timeouts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionValues {
    /// `transaction.max.timeout.ms`.
    pub max_timeout_ms: i32,
    /// `transactional.id.expiration.ms`.
    pub id_expiration_ms: i32,
    /// `transaction.remove.expired.transaction.cleanup.interval.ms`.
    pub id_expiration_interval_ms: i32,
    /// `transaction.state.log.load.buffer.size` in bytes.
    pub load_buffer: usize,
    /// `transaction.partition.verification.enable`.
    pub verifies: bool,
    /// `add.partitions.to.txn.retry.backoff.ms`.
    pub retry_backoff_ms: u64,
    /// `add.partitions.to.txn.retry.backoff.max.ms`.
    pub retry_max_ms: u64,
}

/// The settings with which `__transaction_state` is created on first use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionTopic {
    /// `transaction.state.log.num.partitions`.
    pub partitions: i32,
    /// `transaction.state.log.replication.factor`.
    pub replication_factor: i16,
    /// `transaction.state.log.min.isr`.
    pub min_insync_replicas: i32,
    /// `transaction.state.log.segment.bytes`.
    pub segment_bytes: i32,
}

impl NodeConfig {
    /// The transaction coordinator's settings.
    #[must_use]
    pub fn transactions(&self) -> TransactionValues {
        let values = &self.values;
        let positive = |name| u64::try_from(values.int(name)).unwrap_or(0);
        TransactionValues {
            max_timeout_ms: values.int("transaction.max.timeout.ms"),
            id_expiration_ms: values.int("transactional.id.expiration.ms"),
            id_expiration_interval_ms: values
                .int("transaction.remove.expired.transaction.cleanup.interval.ms"),
            load_buffer: values.size("transaction.state.log.load.buffer.size"),
            verifies: values.boolean("transaction.partition.verification.enable"),
            retry_backoff_ms: positive("add.partitions.to.txn.retry.backoff.ms"),
            retry_max_ms: positive("add.partitions.to.txn.retry.backoff.max.ms"),
        }
    }

    /// The settings for creating `__transaction_state`.
    #[must_use]
    pub fn transaction_topic(&self) -> TransactionTopic {
        let values = &self.values;
        TransactionTopic {
            partitions: values.int("transaction.state.log.num.partitions"),
            replication_factor: i16::try_from(
                values.int("transaction.state.log.replication.factor"),
            )
            .unwrap_or(i16::MAX),
            min_insync_replicas: values.int("transaction.state.log.min.isr"),
            segment_bytes: values.int("transaction.state.log.segment.bytes"),
        }
    }
}
