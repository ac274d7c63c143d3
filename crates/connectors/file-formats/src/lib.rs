//! The parts of Avro and Parquet files that the S3 and Iceberg connectors share.
//!
//! This crate does not know what the records mean, or where the files are stored.

pub mod columns;
pub mod container;

use headwater_connect_data::ConnectError;

/// The maximum decompressed size of a file or of one of its blocks. It is larger than the S3 sink's
/// largest buffer.
pub const MAX_DECOMPRESSED_BYTES: u64 = 2 << 30;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Codec {
    None,
    /// Deflate compression. JSON Lines and Parquet files use it in the gzip format.
    Deflate(flate2::Compression),
    Snappy,
    Zstd,
}

pub fn damaged(error: impl std::fmt::Display) -> ConnectError {
    ConnectError::data(format!("The file is damaged: {error}"))
}

pub fn unreadable(error: impl std::error::Error + Send + Sync + 'static) -> ConnectError {
    damaged(&error).with_source(error)
}

pub fn unwritable(error: impl std::error::Error + Send + Sync + 'static) -> ConnectError {
    ConnectError::fatal(format!("Cannot encode a file: {error}")).with_source(error)
}
