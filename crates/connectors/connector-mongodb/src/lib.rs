//! Connectors for MongoDB: change capture with Debezium's events or those of MongoDB's own
//! connector, and MongoDB's sink.
//!
//! Both source connectors share one task implementation (`source/`), which reads a snapshot and
//! then a change stream. Each has a `Format` that converts raw BSON to records and positions to
//! source offsets. The sink (`sink/`) converts each record to a write, and batches consecutive
//! writes into ordered commands.
//!
//! Invariants
//! - The change stream's position is taken before the snapshot and is part of every offset, so no
//!   change is missed.
//! - A position that has left the oplog stops the task, unless `snapshot.mode=when_needed` asks for
//!   a new snapshot.
//! - Values from records are never read as query or update operators.
//! - A file that a connection string names is opened only if the worker allows it.
//!
//! Out of scope for this crate: Kafka clients, converters and retries.

mod connection;
mod extended_json;
mod probe;
#[cfg(test)]
mod server_tests;
mod sink;
mod source;
mod stores;

pub use sink::MongoSink;
pub use source::{DebeziumSource, MongoSource};
