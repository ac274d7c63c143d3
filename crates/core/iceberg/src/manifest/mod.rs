//! The records of manifests and of manifest lists. The Avro container around them is the caller's.

mod entries;
mod list;

use std::sync::Arc;

pub use entries::{decode_entries, encode_entries};
pub use list::{FieldSummary, ManifestFile, decode_list, encode_list};
use serde_json::{Value, json};

use crate::datum::Datum;
use crate::metrics::Metrics;
use crate::schema::{Field, Type};

/// The content of an Avro container file with one block.
pub struct Encoded {
    pub metadata: Vec<(&'static str, String)>,
    pub count: usize,
    pub block: Vec<u8>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Content {
    #[default]
    Data = 0,
    PositionDeletes = 1,
    EqualityDeletes = 2,
}

/// A data file or a delete file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DataFile {
    pub content: Content,
    pub path: String,
    pub format: String,
    pub spec_id: i32,
    pub partition: Vec<Datum>,
    pub record_count: i64,
    pub size: i64,
    pub metrics: Metrics,
    pub key_metadata: Option<Vec<u8>>,
    pub split_offsets: Vec<i64>,
    pub equality_ids: Vec<i64>,
    pub sort_order_id: Option<i64>,
    pub referenced_data_file: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Existing = 0,
    Added = 1,
    Deleted = 2,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub status: Status,
    /// The snapshot that has added the file, or deleted it.
    pub snapshot_id: i64,
    pub sequence_number: i64,
    pub file_sequence_number: Option<i64>,
    pub file: Arc<DataFile>,
}

const DELETE_PATH_ID: i32 = 2_147_483_546;
const DELETE_POSITION_ID: i32 = 2_147_483_545;

/// The columns of a position delete file.
pub fn position_delete_fields() -> Vec<Field> {
    vec![
        Field::required(DELETE_PATH_ID, "file_path", Type::String),
        Field::required(DELETE_POSITION_ID, "pos", Type::Long),
    ]
}

impl DataFile {
    /// The only data file from which this file deletes positions, if it names one.
    pub fn target(&self) -> Option<&str> {
        let Metrics { lower_bounds, upper_bounds, .. } = &self.metrics;
        self.referenced_data_file.as_deref().or_else(|| {
            let lower = lower_bounds.get(&DELETE_PATH_ID)?;
            str::from_utf8(lower).ok().filter(|_| upper_bounds.get(&DELETE_PATH_ID) == Some(lower))
        })
    }
}

fn required(id: i32, name: &str, ty: impl Into<Value>) -> Value {
    json!({"name": name, "type": ty.into(), "field-id": id})
}

fn optional(id: i32, name: &str, ty: impl Into<Value>) -> Value {
    json!({"name": name, "type": ["null", ty.into()], "default": null, "field-id": id})
}

fn record(name: &str, fields: Vec<Value>) -> Value {
    json!({"type": "record", "name": name, "fields": fields})
}

fn array(element_id: i32, items: impl Into<Value>) -> Value {
    json!({"type": "array", "items": items.into(), "element-id": element_id})
}
