//! The routes and types of the console's HTTP API for producing, validating, copying and importing
//! records.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /topics/{topic}/records` | [`NewRecord`] | [`Produced`] |
//! | `POST /topics/{topic}/check` | [`NewRecord`]; writes nothing | [`RecordPreview`] |
//! | `POST /topics/{topic}/copy` | [`CopyRecords`]; `{topic}` is the destination | [`ProducedMany`] |
//! | `POST /topics/{topic}/import` | query [`ImportQuery`]; the file as `application/octet-stream`, at most 8 MiB | [`ProducedMany`] |

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64};

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct NewRecord {
    /// The partition to produce to. If absent, the key chooses it as for the topic's producers, and
    /// a tombstone goes to every partition that has its key.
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

/// The content of a key, value or header to produce. The UI should send content that the user did
/// not edit as `base64`, which preserves its bytes.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Input {
    Null,
    Text {
        text: String,
    },
    /// JSON text. It is checked for valid syntax, and then produced exactly as the user entered it.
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
    /// JSON text, which is converted to MessagePack before it is produced.
    Msgpack {
        text: String,
        /// When an existing record is edited: its original bytes, in Base64. They are used to
        /// preserve data that the JSON does not show.
        #[cfg_attr(test, ts(optional))]
        original: Option<String>,
    },
    /// JSON, encoded with this schema of the registry.
    Schema {
        id: i32,
        text: String,
        /// The subject in whose schema registry context the schema id is looked up. Defaults to the
        /// topic's subject.
        #[cfg_attr(test, ts(optional))]
        subject: Option<String>,
        /// When editing a record: its original bytes, in Base64. Any content that the JSON does not
        /// show is preserved from them.
        #[cfg_attr(test, ts(optional))]
        original: Option<String>,
    },
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Produced {
    pub partition: i32,
    pub offset: Int64,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub warning: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RecordCheck {
    /// The partition to which the record would be produced; `null` if it could be any partition.
    pub partition: Option<i32>,
    pub key_error: Option<String>,
    pub value_error: Option<String>,
    pub headers_error: Option<String>,
}

/// The check of a record, and the doubt about its partition.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RecordPreview {
    #[serde(flatten)]
    pub check: RecordCheck,
    /// Why the key's other records may be in another partition.
    pub warning: Option<String>,
}

/// A request to produce byte-for-byte copies of existing records, with a new timestamp.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct CopyRecords {
    pub source_topic: String,
    /// The records to copy; at most 1,000.
    pub records: Vec<RecordId>,
    /// Whether each copied record keeps its original partition number instead of being partitioned
    /// by key. True by default when copying within one topic.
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
    /// The format of the data to import. It is detected automatically if absent.
    pub format: Option<ImportFormat>,
    /// The name of the file, whose extension helps to detect the format.
    pub file_name: Option<String>,
    /// The text of an unquoted cell that means null.
    pub null_text: Option<String>,
    /// For a table without a schema: whether numbers and booleans are written as such.
    pub infer_types: Option<bool>,
    /// When importing exported records: whether they keep their schema ids, whatever those mean in
    /// this cluster's registry.
    pub keep_schema_ids: Option<bool>,
    /// The field or column that becomes the key.
    pub key_field: Option<String>,
    /// The id of the registered schema with which each imported value is encoded.
    pub schema_id: Option<i32>,
    /// Encodes each key with this schema.
    pub key_schema_id: Option<i32>,
    /// CSV columns to leave out, separated by commas.
    pub skip_columns: Option<String>,
    /// The decimal separator used by numbers in the imported CSV file.
    pub decimal_separator: Option<DecimalSign>,
    /// When importing records that were downloaded from the console: whether they are partitioned
    /// by key instead of keeping their original partitions.
    pub repartition: Option<bool>,
    /// When importing records that were downloaded from the console: whether they get the current
    /// time instead of their original timestamps.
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
    /// A JSON Lines file downloaded from the console, or the output of `consume --format json`.
    /// Importing it preserves the records' bytes, order, partitions and timestamps.
    Download,
    /// JSON Lines, or one JSON array: each element is a value.
    Json,
    /// The same in Avro's JSON encoding.
    AvroJson,
    /// Tab-separated text with backslash escapes and a header row, from PostgreSQL or MySQL.
    DatabaseText,
    /// CSV with a header row. Without a schema, each row becomes a JSON object whose values are
    /// strings.
    Csv,
    /// Each line is a value.
    Lines,
}

/// The result of producing several records in one console request. No record is written unless the
/// whole input is valid.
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
    /// Warnings about parts of the imported file that may be interpreted differently than the user
    /// intended.
    pub warnings: Vec<String>,
    /// The beginnings of the first values of an imported file, as they were read.
    pub preview: Vec<String>,
}
