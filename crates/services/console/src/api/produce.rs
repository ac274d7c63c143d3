//! The routes and types of the console's HTTP API for producing, validating, copying and importing records.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /topics/{topic}/records` | [`NewRecord`] | [`Produced`] |
//! | `POST /topics/{topic}/check` | [`NewRecord`]; writes nothing | [`RecordCheck`] |
//! | `POST /topics/{topic}/copy` | [`CopyRecords`]; `{topic}` is the destination | [`ProducedMany`] |
//! | `POST /topics/{topic}/import` | query [`ImportQuery`]; the file as `application/octet-stream`, at most 8 MiB | [`ProducedMany`] |

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64};

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct NewRecord {
    /// By default the key's partition (murmur2), or any for a null key.
    pub partition: Option<i32>,
    pub key: Input,
    pub value: Input,
    pub headers: Option<Vec<NewHeader>>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct NewHeader {
    pub name: String,
    pub value: Input,
}

/// The bytes of a key, value or header. Send what the user did not edit as `base64`.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Input {
    Null,
    Text {
        text: String,
    },
    /// Checked, and sent as typed.
    Json {
        text: String,
    },
    Base64 {
        text: String,
    },
    Hex {
        text: String,
    },
    Int32 {
        text: String,
    },
    Int64 {
        text: String,
    },
    /// JSON, converted.
    Msgpack {
        text: String,
        /// As for `schema`.
        #[cfg_attr(test, ts(optional))]
        original: Option<String>,
    },
    /// JSON, encoded with this schema of the registry.
    Schema {
        id: i32,
        text: String,
        /// Gives the context of the id. By default the topic's subject.
        #[cfg_attr(test, ts(optional))]
        subject: Option<String>,
        /// For an edit: the bytes before it, in Base64. What the JSON does not show is kept.
        #[cfg_attr(test, ts(optional))]
        original: Option<String>,
    },
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Produced {
    pub partition: i32,
    pub offset: Int64,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RecordCheck {
    /// Where the record would go; `null` for any partition.
    pub partition: Option<i32>,
    pub key_error: Option<String>,
    pub value_error: Option<String>,
    pub headers_error: Option<String>,
}

/// Produces records again, byte for byte, with a new timestamp.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct CopyRecords {
    pub source_topic: String,
    /// At most 1,000.
    pub records: Vec<RecordId>,
    /// Write each to the partition of its source, not to that of its key. This is the default within one topic.
    pub keep_partition: Option<bool>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RecordId {
    pub partition: i32,
    pub offset: Int64,
}

#[derive(Debug, Default, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct ImportQuery {
    /// Detected if absent.
    pub format: Option<ImportFormat>,
    /// The field or column that becomes the key.
    pub key_field: Option<String>,
    /// Encodes each value with this schema.
    pub schema_id: Option<i32>,
    /// Encodes each key with this schema.
    pub key_schema_id: Option<i32>,
    /// CSV columns to leave out, separated by commas.
    pub skip_columns: Option<String>,
    /// Of the numbers in CSV.
    pub decimal_separator: Option<DecimalSign>,
    /// For a download: the keys choose the partitions.
    pub repartition: Option<bool>,
    /// For a download: the records get the current time.
    pub new_timestamps: Option<bool>,
    /// Only reads the file, and reports the format and the count.
    pub validate_only: Option<bool>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DecimalSign {
    Point,
    Comma,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ImportFormat {
    /// A JSON Lines download, or the output of `consume --format json`. Bytes, order, partitions and timestamps are restored.
    Download,
    /// JSON Lines, or one JSON array: each element is a value.
    Json,
    /// With a header row. Without a schema, each row becomes a JSON object of strings.
    Csv,
    /// Each line is a value.
    Lines,
}

/// Nothing is written unless the whole input is valid.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ProducedMany {
    pub format: Option<ImportFormat>,
    pub records: usize,
    /// The records that the broker acknowledged.
    pub written: usize,
    pub last: Option<Produced>,
    /// The first failure, if `written` is less than `records`.
    pub error: Option<ApiError>,
    /// About parts of a file that may not mean what was intended.
    pub warnings: Vec<String>,
}
