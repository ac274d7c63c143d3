//! The fuzz targets. A new one needs a row here, and a part of the area `fuzz` in
//! `xtask/src/test/suites/table/rust.rs`.

mod backup_manifest;
mod batches;
mod csv;
mod definitions;
mod iceberg;
mod journal;
mod mysql_ddl;
mod requests;
mod schemas;
mod segment_manifest;
mod sql;
mod tiered_manifest;

pub struct Target {
    pub name: &'static str,
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// Panics if the input violates a property of the parser.
    pub check: fn(&[u8]),
    /// The most memory that `check` may use for an input of 8 KiB.
    pub max_heap_bytes: usize,
    pub is_text: bool,
}

pub const TARGETS: &[Target] = &[
    batches::TARGET,
    requests::TARGET,
    sql::TARGET,
    schemas::AVRO,
    schemas::JSON_SCHEMA,
    schemas::PROTOBUF,
    csv::TARGET,
    mysql_ddl::TARGET,
    backup_manifest::TARGET,
    segment_manifest::TARGET,
    tiered_manifest::TARGET,
    journal::TARGET,
    definitions::TARGET,
    iceberg::TARGET,
];

/// Joins a text and binary data into one input, with a NUL byte between them.
fn join_input(text: &str, data: &[u8]) -> Vec<u8> {
    [text.as_bytes(), data].join(&0)
}

/// The inverse of [`join_input`]; `None` if the text is not UTF-8.
fn split_input(input: &[u8]) -> Option<(&str, &[u8])> {
    let mut parts = input.splitn(2, |byte| *byte == 0);
    Some((str::from_utf8(parts.next()?).ok()?, parts.next().unwrap_or_default()))
}
