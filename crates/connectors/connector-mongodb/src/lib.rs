//! Connectors for MongoDB: change capture with Debezium's events or those of MongoDB's own connector, and MongoDB's sink.
//!
//! Both sources are one task (`source/`), which reads a snapshot and then a change stream, and a `Format` that turns raw BSON into
//! records and positions into offsets. The sink (`sink/`) turns each record into a write, and sends runs of writes as ordered commands.
//!
//! Invariants
//! - The change stream's position is taken before the snapshot and is part of every offset, so no change is missed.
//! - A position that has left the oplog stops the task, unless `snapshot.mode=when_needed` asks for a new snapshot.
//! - Values from records are never read as query or update operators.
//! - A file that a connection string names is opened only if the worker allows it.
//!
//! What it does not know: Kafka, converters and retries.

mod connection;
mod extended_json;
#[cfg(test)]
mod server_tests;
mod sink;
mod source;
mod stores;

pub use sink::MongoSink;
pub use source::{DebeziumSource, MongoSource};
