//! The console API's request and response types for browsing, tailing and downloading a topic's
//! records.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /filter` | query [`FilterQuery`] | [`FilterInfo`], or 400 with a span |
//! | `GET /topics/{topic}/records` | query [`ScanQuery`] | stream of [`ScanEvent`] |
//! | `GET /topics/{topic}/tail` | query [`ScanQuery`]: `start` (default `newest`), partitions, filter, formats | stream of [`TailEvent`] |
//! | `GET /topics/{topic}/download` | query [`ScanQuery`] and [`DownloadQuery`] | an attachment |
//! | `GET /topics/{topic}/download-preview` | query [`ScanQuery`] | [`DownloadPreview`] |
//! | `GET /topics/{topic}/timeline` | query [`TimelineQuery`] | [`Timeline`] |
//! | `GET /topics/{topic}/records/{partition}/{offset}` | query [`FormatQuery`] | [`RecordDetail`] |
//! | `GET /topics/{topic}/records/{partition}/{offset}/history` | query [`FormatQuery`] | [`KeyHistory`] |
//!
//! A **cursor** is a pagination position with one offset per partition, such as `0:120,1:87`. A
//! backward scan reads the offsets below it, and a forward scan those from it on. A client that
//! discards rows can build a cursor from the rows that it keeps. A partition that the cursor omits
//! starts at its end.

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64};

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FilterQuery {
    pub text: String,
}

/// How the console parsed a record filter: its kind, and the words to highlight.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FilterInfo {
    pub kind: FilterKind,
    /// The search terms to highlight in the result rows. Words match regardless of case.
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
    /// Where the scan starts: `newest` (default), `oldest`, `time:MS`, `offset:N` (in each selected
    /// partition), `group:ID` or `cursor:CURSOR`.
    pub start: Option<String>,
    /// The direction in which the topic is scanned. The default is backward if the scan starts at
    /// `newest`, and forward otherwise.
    pub direction: Option<Direction>,
    /// The partitions to scan, as a comma-separated list such as `0,3`. By default, all partitions.
    pub partitions: Option<String>,
    pub filter: Option<String>,
    /// The maximum number of records to return: 200 by default, at most 1,000. For a download, it
    /// is 10,000 by default and at most 1,000,000.
    pub limit: Option<usize>,
    /// Limits the scan to records with a timestamp at or after this time.
    pub from: Option<i64>,
    /// Only records before this time.
    pub to: Option<i64>,
    /// Whether the scan also returns the records of aborted and open transactions.
    pub uncommitted: Option<bool>,
    /// Whether a search by `key:` reads all partitions. With `false`, it reads only those to which
    /// the key's text hashes, and so can miss keys that were serialized with a schema.
    pub all_partitions: Option<bool>,
    /// Whether to return only the latest record of each key, omitting deleted keys. Requires a
    /// backward scan.
    pub latest: Option<bool>,
    /// The fields to keep in preference to others when a record is shortened for display, as a
    /// comma-separated list of dotted paths.
    pub columns: Option<String>,
    /// The format in which to decode record keys. If absent, it is detected for each record.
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

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DownloadPreview {
    /// Whether the download would stop at its limit while records remain.
    pub truncated: bool,
}

/// The format of a record's key or value. In a request, `avro`, `protobuf` and `json_schema` are
/// equivalent: each means that the Schema Registry is used.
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

/// An event in the streamed response of a topic scan. The first event is `start`, and the last is
/// `end` or `error`.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum ScanEvent {
    Start {
        /// The cursor for the position at which this scan starts. It can also be used to scan from
        /// there in the opposite direction.
        cursor: String,
        direction: Direction,
        filter: FilterInfo,
        /// The number of offsets in the selected partitions and time range, which approximates the
        /// number of records to scan.
        total: i64,
        /// The partitions to which a `key:` filter narrowed the scan, if it did. The UI should then
        /// offer to repeat the scan with `all_partitions`.
        key_partitions: Option<Vec<i32>>,
    },
    Row(Box<Row>),
    /// A range of offsets that compaction removed, reported in order between the scanned records.
    /// It is sent only for scans without a filter.
    Gap {
        partition: i32,
        first_offset: Int64,
        count: i64,
    },
    /// The scan's progress, sent about four times a second. It contains a cursor from which the
    /// scan can resume if the user stops it.
    Progress(Progress),
    /// Reading a partition failed. The scan continues with the other partitions.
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
    /// The cursor with which a new request can resume the scan after the rows sent so far.
    pub cursor: String,
    pub scanned: u64,
    pub scanned_bytes: u64,
    pub matched: u64,
    /// The number of records that could not be decoded, or for which the filter expression exceeded
    /// its evaluation cost limit.
    pub undecodable: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub filter_warning: Option<String>,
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
    /// There are no more records in the direction in which the topic is being read.
    Exhausted,
    /// The scan reached its byte or time limit. The UI should offer "Search further".
    Budget,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum TailEvent {
    /// New records of the topic being tailed, sent at most four times a second. An event without
    /// records is sent at the start and every five seconds.
    Rows {
        /// The new records, oldest first; at most 100.
        rows: Vec<Row>,
        /// The number of records that the live tail has skipped since its previous event in order
        /// to keep up with the topic.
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

/// One row of the console's record list: a preview of a record, truncated to about 2 KB.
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
    /// The previewed content as text, JSON or hex digits. Empty if the content is listed field by
    /// field in `fields`.
    pub text: String,
    /// If the value is an object, its fields with nested objects flattened, in their original
    /// order. An array counts as a single field.
    pub fields: Vec<Field>,
    pub truncated: bool,
    pub schema: Option<SchemaRef>,
    /// Why the data cannot be decoded in the format that the user selected or the record indicates.
    /// The bytes are then shown as text or hex.
    pub error: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Field {
    pub path: Vec<String>,
    pub kind: FieldKind,
    /// The field's value as text: a string is unquoted, and any other value is JSON.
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
    /// The name of the schema's Avro record or Protobuf message.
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
    /// The decoded content. For the formats `json`, `avro`, `protobuf`, `json_schema`, `msgpack`
    /// and `integer` it is JSON, whose numbers the client must parse without losing precision. For
    /// other formats it is plain text or hex.
    pub text: String,
    /// The exact bytes of the key, value or header value, in Base64; `null` if it is null.
    pub base64: Option<String>,
    /// The length of the registry's prefix: a magic byte, four bytes of id, then Protobuf's message
    /// indexes.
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

/// The history of one key: the records in a partition that have the same key as the record that the
/// user selected.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KeyHistory {
    /// The records with this key, newest first. The list is limited to 100 records and about 4 MB.
    pub versions: Vec<KeyVersion>,
    /// Whether the list has all of the key's records.
    pub complete: bool,
    /// The number of records that were searched; `null` if the broker's index has found the key's.
    pub scanned: Option<u64>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KeyVersion {
    /// The record's version, in a topic with key versions.
    pub version: Option<Int64>,
    /// Whether this is the mark of the key's erasure, which has no value.
    pub is_erasure: bool,
    pub offset: Int64,
    pub timestamp: i64,
    pub value: Content,
}

#[derive(Debug, Default, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct TimelineQuery {
    pub partitions: Option<String>,
    /// The start of the timeline's time range. The default is the timestamp of the oldest record.
    pub from: Option<i64>,
    /// The end of the timeline's time range. The default is just after the newest record.
    pub to: Option<i64>,
    /// The number of time buckets in the timeline: 100 by default, at most 200.
    pub buckets: Option<usize>,
}

/// A histogram of a topic's record counts over time, estimated from offsets. Bucket `i` begins at
/// `from + i * bucket_ms`. For an empty topic, the list of counts is empty.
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
