//! Version 2 of Apache Iceberg's table format, and the rules by which a sink commits to a table.
//!
//! | File | Job |
//! | --- | --- |
//! | `schema.rs`, `evolution.rs` | column types, and their legal changes |
//! | `datum.rs`, `metrics.rs` | values, and the counts and bounds of a data file |
//! | `partition.rs` | partition specs and their transforms |
//! | `metadata.rs`, `request.rs` | a table's metadata file, and the commit request that changes it |
//! | `avro.rs`, `manifest/` | the records of manifests and manifest lists |
//! | `change.rs` | the files that one snapshot adds and removes, and its summary |
//! | `commit.rs` | the offsets that a table holds, and what a batch may do after each reload |
//! | `claim.rs` | which cluster writes a table, and which files are its own |
//! | `maintenance.rs` | which files to merge, and which snapshots to expire |
//!
//! Invariants:
//! - A snapshot and the offsets of its records are committed in one request, which asserts the
//!   table's UUID and the previous snapshot.
//! - A batch is committed only on top of the offsets at which it began.
//! - Position deletes are committed only on top of the snapshot in which they were found.
//! - A field id is never used again.
//!
//! This crate does not know storage, catalogs, Parquet or Connect's records.

mod avro;
pub mod change;
pub mod claim;
pub mod commit;
pub mod datum;
pub mod evolution;
pub mod maintenance;
pub mod manifest;
pub mod metadata;
pub mod metrics;
pub mod partition;
pub mod request;
pub mod schema;

/// Why a table cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("The table's metadata is not valid: {0}.")]
    Invalid(String),
    #[error("The sink does not support {0}.")]
    Unsupported(String),
    #[error("The partitioning is not valid: {0}.")]
    Partitioning(String),
    /// It has the name of the table property that is ahead.
    #[error("The table was rolled back, so it lacks records that the sink has written.")]
    RolledBack(String),
}

pub type Result<T, E = Error> = std::result::Result<T, E>;

fn invalid(reason: impl ToString) -> Error {
    Error::Invalid(reason.to_string())
}
