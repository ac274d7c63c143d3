//! A sink that writes topics to S3 as JSON Lines, Avro or Parquet, and a source that restores them.
//! Both have Confluent's class names and settings.
//!
//! The sink buffers each Kafka partition (`sink/batch`), and commits a buffer in three steps
//! (`sink/writer`): it uploads the files as incomplete multipart uploads, creates a commit object
//! that names them (`commit`), and completes the uploads. The source follows the commit objects,
//! which also hold the order and the timestamps of the records.
//!
//! Invariants:
//! - The commits of a partition cover adjacent offset ranges. Each is created conditionally, so
//!   only one task can write it.
//! - A file is visible only after its commit exists, and a commit is written only after all earlier
//!   files are visible.
//! - Records before the end of the last commit are skipped, so exactly once does not depend on
//!   cutting files reproducibly.
//! - Text from a record is escaped before it becomes part of an object key.
//!
//! This crate does not know credentials or TLS: `headwater-aws` does.

mod bucket;
mod commit;
mod format;
mod headers;
mod key;
mod sink;
mod source;

pub use sink::S3Sink;
pub use source::S3Source;
