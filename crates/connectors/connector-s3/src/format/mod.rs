//! The file formats of the S3 connectors. Each file stores one part of the records (values, keys or
//! headers), all with the same schema.
//!
//! The sink never replaces nulls with schema defaults, so that the S3 source connector restores the
//! original values.

mod avro;
mod json;
mod parquet;

use bytes::Bytes;
use headwater_connect_data::{Result, Schema, SchemaAndValue, Value, choices};
pub(crate) use headwater_file_formats::Codec;
use headwater_file_formats::{MAX_DECOMPRESSED_BYTES, damaged, unreadable, unwritable};
use serde::{Deserialize, Serialize};

choices! {
    #[derive(Serialize, Deserialize)]
    #[serde(rename_all = "lowercase")]
    pub(crate) enum Format in "io.confluent.connect.s3.format." {
        Json = "json.JsonFormat",
        Avro = "avro.AvroFormat",
        Parquet = "parquet.ParquetFormat",
    }
}

/// The part of each record that a file stores: value, key or headers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Value,
    Key,
    Headers,
}

impl Part {
    pub const ALL: [Self; 3] = [Self::Value, Self::Key, Self::Headers];
}

/// A format with the settings for writing it.
#[derive(Clone, Copy)]
pub(crate) struct Encoding {
    pub format: Format,
    pub codec: Codec,
    pub has_numeric_decimals: bool,
    pub has_connect_metadata: bool,
}

impl Encoding {
    /// Returns the file name extension, the same one that Confluent's S3 connector uses.
    pub fn extension(&self, part: Part) -> String {
        let part = match part {
            Part::Value => "",
            Part::Key => ".keys",
            Part::Headers => ".headers",
        };
        let format = match (self.format, self.codec) {
            (Format::Json, Codec::None) => "json",
            (Format::Json, _) => "json.gz",
            (Format::Avro, _) => "avro",
            (Format::Parquet, Codec::None) => "parquet",
            (Format::Parquet, Codec::Deflate(_)) => "gz.parquet",
            (Format::Parquet, Codec::Snappy) => "snappy.parquet",
            (Format::Parquet, Codec::Zstd) => "zstd.parquet",
        };
        format!("{part}.{format}")
    }

    /// Creates an encoder for one output file in the configured format. Returns a data error if the
    /// format cannot represent the schema.
    pub fn encoder(&self, part: Part, schema: Option<&Schema>) -> Result<Box<dyn Encoder>> {
        Ok(match self.format {
            Format::Json => Box::new(json::Writer::new(self, schema)),
            Format::Avro => Box::new(avro::Writer::new(self, schema)?),
            Format::Parquet => Box::new(parquet::Writer::new(self.codec, part, schema)?),
        })
    }
}

/// Encodes values into a file that is buffered in memory and not yet compressed.
pub(crate) trait Encoder: Send + Sync {
    /// Appends a value to the file. After an error, call `undo`.
    fn append(&mut self, value: &Value) -> Result<()>;

    /// Removes what the last `append` has added.
    fn undo(&mut self);

    fn buffered_bytes(&self) -> usize;

    /// Finishes encoding and returns the file's bytes. Compression is slow, so call this on a
    /// blocking thread.
    fn finish(self: Box<Self>) -> Result<Vec<u8>>;
}

/// An iterator over the decoded values of one file. An error means that the file's data is invalid.
pub(crate) type Decoder = Box<dyn Iterator<Item = Result<SchemaAndValue>> + Send>;

/// Creates a decoder for a file. `schema` must be the one that the file was written with.
pub(crate) fn decoder(
    format: Format,
    part: Part,
    schema: Option<Schema>,
    file: Bytes,
) -> Result<Decoder> {
    match format {
        Format::Json => Ok(json::read(schema, file)),
        Format::Avro => avro::read(file),
        Format::Parquet => parquet::read(part, schema, file),
    }
}
