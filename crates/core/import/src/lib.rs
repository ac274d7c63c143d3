//! Reads CSV, JSON, lines of text and exported records as Kafka records, for the console's import
//! and for `headwater produce`.
//!
//! The caller pushes bytes into an [`Importer`] and takes records from it, so the input can be an
//! endless pipe.
//!
//! **Invariants.** The records do not depend on how the input is split into chunks. Ambiguous input
//! is rejected or reported in a warning. Memory holds the pushed bytes and one row or JSON value,
//! except that a console export is buffered until it can be sorted. The schemas of an export are
//! kept too.
//!
//! **Out of scope:** topics, producers and the schema registry. The caller passes the schemas.

mod checksum;
mod csv;
mod error;
mod escaped;
mod export;
mod flat_avro;
mod importer;
mod inference;
mod json;
mod kcat;
mod options;
mod partitions;
mod retention;
mod schemas;
mod table;
#[cfg(test)]
mod tests;

pub use checksum::{checksum, decoded_members};
pub use error::{Error, ErrorKind, Warning};
pub use export::{is_export, may_be_long};
pub use headwater_schema::DecimalSeparator;
pub use importer::Importer;
pub use inference::{CellTypes, ColumnTypes};
pub use json::{compact, members};
pub use options::{Format, HexCells, KeySource, Options, RegisteredSchema};
pub use partitions::{ExportedPartitions, PartitionFit};
pub use retention::{ExportedSizes, retention_refusal, size_refusal};
pub use schemas::{SchemaDefinition, SchemaReference, Schemas};

/// The longest line, CSV row or JSON value. An array counts as one value.
const MAX_ITEM_BYTES: usize = 64 << 20;
/// The size limit of a download, which is sorted in memory.
const MAX_DOWNLOAD_BYTES: usize = 1 << 30;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    /// The input line on which the record starts.
    pub line: u64,
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
    /// The record's headers. Like the partition and timestamp, they are set only when the input is
    /// an export.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
    pub partition: Option<i32>,
    pub timestamp: Option<i64>,
    /// The partition count of the exported topic, if the export has it.
    pub partition_count: Option<i32>,
    pub key_decoding: Option<Decoding>,
    pub value_decoding: Option<Decoding>,
}

/// How the exporting cluster read a key or value that has one of its schema ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decoding {
    /// The label of the schema in [`Importer::schemas`]. An export may have none.
    pub label: Option<String>,
    pub json: String,
}
