//! The batch and record metadata that a share partition needs from the log of its topic partition.

use headwater_base::Offset;

/// The record header with the earliest delivery time: milliseconds since 1970, as decimal text.
pub const DELIVER_AT_HEADER: &str = "headwater.deliver-at";

/// Where the next fetch reads the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FetchPosition {
    pub offset: Offset,
    /// The offset from which the share partition needs record keys and delivery times. The caller
    /// must fill [`LogBatch::records`] for batches that contain this offset or a later one.
    pub inspect_from: Option<Offset>,
}

/// What a share partition needs to know about a batch read from the log: its offset range, whether
/// it was aborted, and optionally its records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogBatch {
    pub base_offset: Offset,
    pub last_offset: Offset,
    /// Whether the batch belongs to an aborted transaction and the group reads with
    /// `read_committed`.
    pub aborted: bool,
    /// The batch's data records in ascending order, if [`FetchPosition::inspect_from`] requires
    /// them. Offsets that are not listed, such as that of a transaction marker, are archived
    /// without a delivery.
    pub records: Option<Vec<RecordInfo>>,
}

/// The key hash and delivery time of a record, which determine when it may be delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordInfo {
    pub offset: Offset,
    /// The record's [`key_hash`]; `None` for a null key.
    pub key_hash: Option<u64>,
    /// The record's earliest delivery time, from [`parse_deliver_at`].
    pub deliver_at_ms: Option<i64>,
}

/// Hashes a record key with FNV-1a, for delivering each key's records in order. The hash is never
/// persisted, and a collision only makes one key's records wait for those of another key.
#[must_use]
pub fn key_hash(key: &[u8]) -> u64 {
    key.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

/// Parses a record's scheduled delivery time from the value of its [`DELIVER_AT_HEADER`] header. If
/// the value is not an integer, returns `None`, and the record is delivered without delay.
#[must_use]
pub fn parse_deliver_at(value: &[u8]) -> Option<i64> {
    str::from_utf8(value).ok()?.trim().parse().ok()
}
