//! The group's settings that a share partition obeys.

/// The upper limit of [`PartitionConfig::max_unfinished_records`]. An unfinished record costs up to
/// two stored ranges of 20 bytes, and a snapshot of all ranges must fit one record batch of 1 MiB.
pub const MAX_UNFINISHED_RECORDS: u32 = 10_000;

/// The delay before a released record is delivered again. It doubles with each delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    pub initial_ms: i64,
    pub max_ms: i64,
}

impl Backoff {
    pub(super) fn delay_ms(self, delivery_count: i16) -> i64 {
        let doublings = (delivery_count.max(1) - 1).min(62);
        self.initial_ms.saturating_mul(1 << doublings).min(self.max_ms.max(self.initial_ms))
    }
}

/// The settings of a share partition. The defaults are Apache Kafka's, without extensions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionConfig {
    /// `share.record.lock.duration.ms`.
    pub lock_duration_ms: i64,
    /// `share.delivery.count.limit`.
    pub delivery_count_limit: i16,
    /// `share.partition.max.record.locks`. As in Kafka, it limits the distance from the share
    /// partition's start offset to its end offset. If redelivery back-off, key ordering or
    /// scheduled delivery can hold records back, it limits the number of acquired records instead.
    pub max_record_locks: u32,
    /// `share.renew.acknowledge.enable`.
    pub renew_enabled: bool,
    pub backoff: Option<Backoff>,
    /// At most one record of each key is in flight, in the order of offsets.
    pub order_by_key: bool,
    /// A record is not delivered before the time in its
    /// [`DELIVER_AT_HEADER`](super::DELIVER_AT_HEADER).
    pub deliver_at: bool,
    /// Whether records that were rejected or reached the delivery count limit are written to a
    /// dead-letter topic before they are archived.
    pub dead_letters: bool,
    /// The maximum number of waiting and in-flight records in a share partition that uses
    /// redelivery back-off, key ordering or scheduled delivery. At this limit no further record is
    /// read from the log.
    pub max_unfinished_records: u32,
}

impl Default for PartitionConfig {
    fn default() -> Self {
        Self {
            lock_duration_ms: 30_000,
            delivery_count_limit: 5,
            max_record_locks: 2_000,
            renew_enabled: true,
            backoff: None,
            order_by_key: false,
            deliver_at: false,
            dead_letters: false,
            max_unfinished_records: MAX_UNFINISHED_RECORDS,
        }
    }
}

impl PartitionConfig {
    /// Whether the broker must read record keys or headers, for per-key ordering or scheduled
    /// delivery.
    pub(super) fn inspects_records(&self) -> bool {
        self.order_by_key || self.deliver_at
    }

    /// Whether back-off, key ordering or delivery times are enabled. A record can then wait for a
    /// long time, and must not block later records.
    #[must_use]
    pub fn records_can_wait(&self) -> bool {
        self.inspects_records() || self.backoff.is_some()
    }

    /// The delivery count from which a record is redelivered in progressively smaller batches, to
    /// isolate a record that crashes its consumers.
    pub(super) fn throttled_delivery_count(&self) -> i16 {
        (self.delivery_count_limit - self.delivery_count_limit / 2).max(2)
    }
}
