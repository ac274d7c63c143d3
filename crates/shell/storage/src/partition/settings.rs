//! A partition's settings, derived from its topic's configuration.

use headwater_base::config::{AcksAll, CompressionType, TimestampType, TopicConfigValues};
use headwater_base::{NodeId, PartitionIndex, PlantedBug, TopicPartition, planted};
use headwater_log::LogConfig;
use headwater_records::validate::{Rules, decompressed_limit};
use headwater_records::{Codec, Compression};

use super::CopiedOffsets;

/// The maximum number of bytes that are preallocated with zeros beyond the end of a log whose syncs
/// each write little data.
const HEADROOM_BYTES: u32 = 1 << 20;
/// The maximum disk space that is preallocated after the end of a log by reserving blocks. This
/// method is used for logs that write a lot of data per fsync.
const RESERVE_BYTES: u32 = 32 << 20;

#[derive(Clone, Debug, PartialEq)]
pub struct PartitionSettings {
    /// The topic's effective configuration.
    pub topic: TopicConfigValues,
    /// The topic's number of partitions when its settings last changed. Only key versions use it,
    /// and with them it cannot change.
    pub partition_count: i32,
    /// The offsets that a restore or an exact mirror has written.
    pub copied: CopiedOffsets,
    /// `producer.id.expiration.ms` of the node.
    pub producer_id_expiration_ms: i64,
    /// `headwater.confirm.sequence.gaps` of the node.
    pub confirms_sequence_gaps: bool,
    /// `replica.lag.time.max.ms` of the node.
    pub replica_lag_time_max_ms: i64,
    /// A deliberate bug that the simulation must detect.
    pub planted: PlantedBug,
}

/// The settings that must not change during a compaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompactionSettings {
    compacted: bool,
    min_lag_ms: i64,
    delete_retention_ms: i64,
    segment_bytes: i32,
    segment_index_bytes: i32,
    /// How often a rebuild has replaced the log.
    pub(super) rebuilds: u64,
}

impl PartitionSettings {
    /// The settings for a new compaction.
    #[must_use]
    pub fn compaction_settings(&self) -> CompactionSettings {
        let topic = &self.topic;
        CompactionSettings {
            compacted: topic.cleanup_compact,
            min_lag_ms: topic.min_compaction_lag_ms,
            delete_retention_ms: topic.delete_retention_ms,
            segment_bytes: topic.segment_bytes,
            segment_index_bytes: topic.segment_index_bytes,
            rebuilds: 0,
        }
    }

    /// Whether `leader.replication.throttled.replicas` includes this node's replica of the
    /// partition.
    #[must_use]
    pub fn is_throttled_leader(&self, partition: PartitionIndex, node: NodeId) -> bool {
        self.topic.leader_throttled_replicas.has(partition, node)
    }

    /// Whether this node's replica fetches at the throttled rate.
    #[must_use]
    pub fn is_throttled_follower(&self, partition: PartitionIndex, node: NodeId) -> bool {
        self.topic.follower_throttled_replicas.has(partition, node)
    }

    /// Whether acks=all requires records to be synced to disk. This is always true for a topic that
    /// is being copied from elsewhere (`headwater.copy`), because the source may be gone once the
    /// copy becomes a normal topic.
    #[must_use]
    pub fn acks_on_disk(&self) -> bool {
        self.topic.headwater_acks_all == AcksAll::Disk || self.topic.headwater_copy
    }

    /// The validation rules for a batch that is produced at `now_ms`.
    #[must_use]
    pub fn rules<'a>(
        &self,
        name: &'a TopicPartition,
        produce_version: i16,
        now_ms: i64,
    ) -> Rules<'a> {
        let topic = &self.topic;
        Rules {
            topic_partition: name,
            produce_version,
            max_message_bytes: topic.max_message_bytes,
            max_decompressed_bytes: decompressed_limit(topic.max_message_bytes),
            compacted: topic.cleanup_compact,
            timestamp_type: match topic.message_timestamp_type {
                TimestampType::CreateTime => headwater_records::TimestampType::CreateTime,
                TimestampType::LogAppendTime => headwater_records::TimestampType::LogAppendTime,
            },
            timestamp_before_max_ms: topic.message_timestamp_before_max_ms,
            timestamp_after_max_ms: topic.message_timestamp_after_max_ms,
            compression: compression(topic.compression_type),
            now_ms,
        }
    }

    /// The settings of the partition's log.
    #[must_use]
    pub fn log_config(&self) -> LogConfig {
        let topic = &self.topic;
        // Disable time- and size-based retention if `cleanup.policy` lacks `delete`, or for an
        // offset-preserving copy (`headwater.copy`), whose writer sets the log start offset. Only
        // segments below the log start offset are then removed.
        let unless_kept =
            |limit| if topic.cleanup_delete && !topic.headwater_copy { limit } else { -1 };
        let segment_bytes = u32::try_from(topic.segment_bytes).unwrap_or(u32::MAX);

        // The active segment is never compacted, so it must roll within `max.compaction.lag.ms`.
        let must_roll = topic.cleanup_compact && topic.max_compaction_lag_ms > 0;
        let most_ms = if must_roll { topic.max_compaction_lag_ms } else { i64::MAX };

        LogConfig {
            segment_bytes,
            segment_ms: topic.segment_ms.min(most_ms),
            segment_jitter_ms: topic.segment_jitter_ms,
            segment_index_bytes: u32::try_from(topic.segment_index_bytes).unwrap_or(u32::MAX),
            index_interval_bytes: u32::try_from(topic.index_interval_bytes).unwrap_or(u32::MAX),
            retention_ms: unless_kept(topic.retention_ms),
            retention_bytes: unless_kept(topic.retention_bytes),
            local_retention: self.topic.tier.is_enabled.then_some(self.topic.tier.local_retention),
            min_compaction_lag_ms: topic.min_compaction_lag_ms,
            max_compaction_lag_ms: topic.max_compaction_lag_ms,
            delete_retention_ms: topic.delete_retention_ms,
            producer_id_expiration_ms: self.producer_id_expiration_ms,
            preallocate_bytes: if topic.preallocate { segment_bytes } else { 0 },
            headroom_bytes: HEADROOM_BYTES,
            reserve_bytes: RESERVE_BYTES,
            has_manifest: self.has_manifest(),
            planted: self.planted,
        }
    }

    fn has_manifest(&self) -> bool {
        planted!(self.planted, NoManifest, return false);
        true
    }
}

fn compression(kind: CompressionType) -> Option<Compression> {
    let with = |codec, level| Some(Compression { codec, level });
    match kind {
        CompressionType::Producer => None,
        CompressionType::Uncompressed => with(Codec::None, None),
        CompressionType::Gzip(level) => with(Codec::Gzip, Some(level)),
        CompressionType::Snappy => with(Codec::Snappy, None),
        CompressionType::Lz4(level) => with(Codec::Lz4, Some(level)),
        CompressionType::Zstd(level) => with(Codec::Zstd, Some(level)),
    }
}
