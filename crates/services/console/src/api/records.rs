//! The console API's request and response types for browsing, tailing and downloading a topic's records.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /filter` | query [`FilterQuery`] | [`FilterInfo`], or 400 with a span |
//! | `GET /topics/{topic}/records` | query [`ScanQuery`] | stream of [`ScanEvent`] |
//! | `GET /topics/{topic}/tail` | query [`ScanQuery`]: `start` (default `newest`), partitions, filter, formats | stream of [`TailEvent`] |
//! | `GET /topics/{topic}/download` | query [`ScanQuery`] and [`DownloadQuery`] | an attachment |
//! | `GET /topics/{topic}/timeline` | query [`TimelineQuery`] | [`Timeline`] |
//! | `GET /topics/{topic}/records/{partition}/{offset}` | query [`FormatQuery`] | [`RecordDetail`] |
//! | `GET /topics/{topic}/records/{partition}/{offset}/history` | query [`FormatQuery`] | [`KeyHistory`] |
//!
//! A **cursor** is a pagination position with one offset per partition, such as `0:120,1:87`. A backward scan reads the offsets below it,
//! and a forward scan those from it on. A client that discards rows can build a cursor from the rows that it keeps. A partition that the
//! cursor omits starts at its end.

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64};

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FilterQuery {
    pub text: String,
}

/// How a filter is understood.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FilterInfo {
    pub kind: FilterKind,
    /// The texts to mark in the rows. Words match regardless of case.
    pub words: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum FilterKind {
    Empty,
    Words,
    Key,
    Expression,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Direction {
    /// Newest first.
    Backward,
    /// Oldest first.
    Forward,
}

#[derive(Debug, Default, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct ScanQuery {
    /// `newest` (default), `oldest`, `time:MS`, `offset:N` (in each selected partition), `group:ID` or `cursor:CURSOR`.
    pub start: Option<String>,
    /// By default backward from `newest`, else forward.
    pub direction: Option<Direction>,
    /// Such as `0,3`; all by default.
    pub partitions: Option<String>,
    pub filter: Option<String>,
    /// The most rows: 200 by default, at most 1,000. For a download 10,000 by default, at most 1,000,000.
    pub limit: Option<usize>,
    /// Only records from this time on.
    pub from: Option<i64>,
    /// Only records before this time.
    pub to: Option<i64>,
    /// Also aborted records and those of open transactions.
    pub uncommitted: Option<bool>,
    /// With `key:`, `false` reads only the partitions to which the text of the key hashes. That misses keys with a schema.
    pub all_partitions: Option<bool>,
    /// Only the latest record of each key, without deleted keys. Backward only.
    pub latest: Option<bool>,
    /// Fields that a shortened row keeps first: paths joined by `.`, separated by commas.
    pub columns: Option<String>,
    /// Detected for each record if absent.
    pub key_format: Option<Format>,
    pub value_format: Option<Format>,
}

#[derive(Debug, Default, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct FormatQuery {
    pub key_format: Option<Format>,
    pub value_format: Option<Format>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DownloadQuery {
    pub format: DownloadFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DownloadFormat {
    Jsonl,
    Csv,
}

/// To choose a format, `avro`, `protobuf` and `json_schema` all mean "through the registry".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Format {
    /// No bytes at all: a null key, or a tombstone.
    Null,
    Empty,
    Json,
    Avro,
    Protobuf,
    JsonSchema,
    Msgpack,
    Text,
    /// A big-endian integer of 4 or 8 bytes.
    Integer,
    Hex,
    /// A record of `__consumer_offsets`, as JSON.
    GroupRecord,
}

/// `start` comes first and `end` or `error` last.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum ScanEvent {
    Start {
        /// Where the scan begins. The scan in the other direction begins here too.
        cursor: String,
        direction: Direction,
        filter: FilterInfo,
        /// The offsets of the selected partitions and time range: about the number of records.
        total: i64,
        /// Set if `key:` narrowed the scan to these partitions. Offer `all_partitions`.
        key_partitions: Option<Vec<i32>>,
    },
    Row(Box<Row>),
    /// Offsets that compaction removed, at their place among the rows. Only without a filter.
    Gap {
        partition: i32,
        first_offset: Int64,
        count: i64,
    },
    /// About four times a second. After Stop, its cursor continues the scan.
    Progress(Progress),
    /// The scan continues without this partition.
    PartitionError {
        partition: i32,
        error: ApiError,
    },
    End {
        reason: EndReason,
        progress: Progress,
    },
    Error {
        error: ApiError,
    },
}

#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Progress {
    /// Continues the scan after all rows sent so far.
    pub cursor: String,
    pub scanned: u64,
    pub scanned_bytes: u64,
    pub matched: u64,
    /// Records that could not be decoded, or on which the expression exceeded its cost.
    pub undecodable: u64,
    /// The timestamp of the last record that was scanned.
    pub reached: Option<i64>,
    pub elapsed_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum EndReason {
    /// `limit` rows were sent.
    Limit,
    /// No record is left in this direction.
    Exhausted,
    /// The bytes or the time of one scan are used up. Offer "Search further".
    Budget,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum TailEvent {
    /// At most four times a second, and without rows at the start and every five seconds.
    Rows {
        /// Oldest first, at most 100.
        rows: Vec<Row>,
        /// The records that were passed over since the last event to keep up.
        skipped: i64,
        cursor: String,
    },
    PartitionError {
        partition: i32,
        error: ApiError,
    },
    Error {
        error: ApiError,
    },
}

/// A record, shortened to about 2 KB.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Row {
    pub partition: i32,
    pub offset: Int64,
    pub timestamp: i64,
    pub key: Preview,
    pub value: Preview,
    pub headers: Vec<HeaderPreview>,
    pub transaction: Option<TransactionOutcome>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum TransactionOutcome {
    Committed,
    Aborted,
    /// At or after the last stable offset, so the outcome is not known yet.
    Open,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Preview {
    pub format: Format,
    pub size: usize,
    /// Text, JSON or hex digits. Empty for a value that has `fields`.
    pub text: String,
    /// The leaves of a value that is an object, in its order. An array is one leaf.
    pub fields: Vec<Field>,
    pub truncated: bool,
    pub schema: Option<SchemaRef>,
    /// Why the chosen or announced format does not fit. The bytes are then shown as text or hex.
    pub error: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Field {
    pub path: Vec<String>,
    pub kind: FieldKind,
    /// A string without its quotes; anything else as JSON.
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum FieldKind {
    String,
    Number,
    Boolean,
    Null,
    /// An array or an empty object.
    Json,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct HeaderPreview {
    pub name: String,
    /// Text, or hex digits if it is not text.
    pub value: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SchemaRef {
    /// `null` if the record names its schema by GUID and the registry reports no id.
    pub id: Option<i32>,
    /// The record's or message's name.
    pub name: Option<String>,
    pub subject: Option<String>,
    pub version: Option<i32>,
}

/// A whole key, value or header value.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Content {
    pub format: Format,
    pub size: usize,
    /// JSON for `json`, `avro`, `protobuf`, `json_schema`, `msgpack` and `integer`: parse it without losing digits. Else text or hex.
    pub text: String,
    /// The exact bytes; `null` for the format `null`.
    pub base64: Option<String>,
    /// The length of the registry's prefix: a magic byte, four bytes of id, then Protobuf's message indexes.
    pub prefix_bytes: usize,
    pub schema: Option<SchemaRef>,
    pub error: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Header {
    pub name: String,
    pub value: Content,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RecordDetail {
    pub partition: i32,
    pub offset: Int64,
    pub timestamp: i64,
    /// Whether the broker set the timestamp.
    pub log_append_time: bool,
    pub key: Content,
    pub value: Content,
    pub headers: Vec<Header>,
    pub transaction: Option<TransactionOutcome>,
    pub batch: Batch,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Batch {
    pub base_offset: Int64,
    pub records: i32,
    pub size_bytes: usize,
    /// `none`, `gzip`, `snappy`, `lz4` or `zstd`.
    pub compression: String,
    pub leader_epoch: i32,
    pub producer_id: Option<Int64>,
    pub producer_epoch: Option<i16>,
}

/// The records of one partition with exactly this record's key.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KeyHistory {
    /// Newest first; at most 100, and about 4 MB.
    pub versions: Vec<KeyVersion>,
    /// Whether the whole partition was read.
    pub complete: bool,
    pub scanned: u64,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KeyVersion {
    pub offset: Int64,
    pub timestamp: i64,
    pub value: Content,
}

#[derive(Debug, Default, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct TimelineQuery {
    pub partitions: Option<String>,
    /// By default the time of the oldest record.
    pub from: Option<i64>,
    /// By default just after the newest record.
    pub to: Option<i64>,
    /// 100 by default, at most 200.
    pub buckets: Option<usize>,
}

/// Records over time, estimated from offsets. Bucket `i` begins at `from + i * bucket_ms`. An empty topic has no counts.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Timeline {
    pub from: i64,
    pub bucket_ms: i64,
    pub counts: Vec<i64>,
    /// True if older records are in remote storage, which the timeline does not cover.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub local_only: Option<bool>,
}
