//! The topic settings that a log uses.

use headwater_base::PlantedBug;
use headwater_base::config::remote::Limits;

/// Settings of one log; the defaults are Kafka's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogConfig {
    /// `segment.bytes`: a segment is rolled before it would exceed this size.
    pub segment_bytes: u32,
    /// `segment.ms`: a segment is rolled when its first batch is more than this many milliseconds
    /// older than the newest.
    pub segment_ms: i64,
    /// `segment.jitter.ms`: up to this much is taken off `segment_ms`, by a value that depends on
    /// the log and segment.
    pub segment_jitter_ms: i64,
    /// `segment.index.bytes`: a segment is rolled when an index has reached this.
    pub segment_index_bytes: u32,
    /// `index.interval.bytes`: approximate number of log bytes between index entries.
    pub index_interval_bytes: u32,
    /// `retention.ms`; −1 for no limit.
    pub retention_ms: i64,
    /// `retention.bytes`; −1 for no limit.
    pub retention_bytes: i64,
    /// How long segments stay on disk after they were copied to tiered storage; `None` if the log
    /// is not tiered.
    pub local_retention: Option<Limits>,
    /// `min.compaction.lag.ms`: a record younger than this is not compacted, in milliseconds.
    pub min_compaction_lag_ms: i64,
    /// `max.compaction.lag.ms`: a record older than this has to be compacted, in milliseconds.
    pub max_compaction_lag_ms: i64,
    /// `delete.retention.ms`: how long compaction keeps a tombstone after first seeing it, in
    /// milliseconds.
    pub delete_retention_ms: i64,
    /// `producer.id.expiration.ms`: how long the state of an idle producer is kept, in
    /// milliseconds.
    pub producer_id_expiration_ms: i64,
    /// The active segment is preallocated in steps of this many bytes, so that a sync need not
    /// record a new length; 0 disables it. Unused space is truncated when the segment is rolled or
    /// closed.
    pub preallocate_bytes: u32,
    /// The maximum number of bytes by which a segment file is zero-filled at a time ahead of its
    /// appends, when each sync covers little data; 0 disables this. Appends then overwrite existing
    /// blocks, so a sync need not commit the file system's journal, which costs more than writing
    /// the data and is shared by all files. Unused zeros are truncated as for `preallocate_bytes`.
    pub headroom_bytes: u32,
    /// The maximum number of bytes of disk space that are reserved at a time for future appends,
    /// without changing the file's length; 0 disables this. It applies only if the segment is not
    /// pre-filled with zeros. An idle log releases the space.
    pub reserve_bytes: u32,
    /// Whether the log keeps a manifest of its segments. If not, opening the log deletes an
    /// existing one.
    pub has_manifest: bool,
    /// A deliberate bug that the simulation must detect.
    pub planted: PlantedBug,
}

impl Default for LogConfig {
    fn default() -> Self {
        LogConfig {
            segment_bytes: 1 << 30,
            segment_ms: 7 * 24 * 3_600_000,
            segment_jitter_ms: 0,
            segment_index_bytes: 10 << 20,
            index_interval_bytes: 4096,
            retention_ms: 7 * 24 * 3_600_000,
            retention_bytes: -1,
            local_retention: None,
            min_compaction_lag_ms: 0,
            max_compaction_lag_ms: i64::MAX,
            delete_retention_ms: 24 * 3_600_000,
            producer_id_expiration_ms: 24 * 3_600_000,
            preallocate_bytes: 0,
            headroom_bytes: 0,
            reserve_bytes: 0,
            has_manifest: false,
            planted: PlantedBug::Nothing,
        }
    }
}

impl LogConfig {
    /// A segment's roll jitter in milliseconds, below `segment_jitter_ms`. It is a hash of the
    /// log's name and the base offset, so the same history rolls at the same offsets, and
    /// partitions do not roll together.
    pub(crate) fn jitter_ms(&self, dir_name: &str, base_offset: i64) -> i64 {
        let limit = self.segment_jitter_ms.min(self.segment_ms);
        if limit <= 0 {
            return 0;
        }
        let mut hash = 0xcbf2_9ce4_8422_2325_u64;
        for byte in dir_name.bytes().chain(base_offset.to_be_bytes()) {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
        (hash % limit as u64) as i64
    }
}
