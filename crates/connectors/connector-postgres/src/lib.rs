//! PostgreSQL change data capture, as `io.debezium.connector.postgresql.PostgresConnector`: a snapshot, then logical replication.
//!
//! `wire` speaks the protocol, `types` and `table` turn text into values, and `events` puts them into the envelope of `change-events`. `startup`
//! decides from the stored `offset` and the slot what a `task` does: a `snapshot`, a `stream`, or one after the other. `setup` creates or
//! repairs the `publication`, and `coverage` checks that it delivers each captured table.
//!
//! Invariants
//! - The slot is confirmed only up to an offset that is stored in Kafka. So a slot that is ahead of the offset means lost changes.
//! - Events and offsets are Debezium's. Either connector continues from the offsets of the other.
//! - A batch holds all records of a change, and memory does not grow with the size of a table or a transaction.
//! - Names are quoted. The only SQL that is not ours comes from settings and signals that exist to carry SQL.
//!
//! Out of scope for this crate: Kafka clients, converters and transforms. The connector does not reconnect; the worker starts a new task.

mod catalog;
mod connector;
mod coverage;
mod end_position;
mod events;
mod incremental;
mod inspection;
mod offset;
mod publication;
mod session;
mod settings;
mod setup;
mod snapshot;
mod source;
mod startup;
mod stream;
mod table;
mod task;
mod timeline;
mod types;
mod verification;
mod wire;

pub use connector::PostgresConnector;
