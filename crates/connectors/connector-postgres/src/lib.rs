//! PostgreSQL change data capture, as `io.debezium.connector.postgresql.PostgresConnector`: a
//! snapshot, then logical replication.
//!
//! Modules: `wire` implements PostgreSQL's protocol, `types` and `table` convert column text to
//! values, and `events` builds Debezium change events with the `change-events` crate. `startup`
//! decides from the stored `offset` and the replication slot whether the `task` runs a `snapshot`,
//! a `stream`, or both in turn. `setup` creates or repairs the `publication`, and `coverage` checks
//! that it publishes each captured table. `migrations` finds DDL that changes rows without events.
//!
//! Invariants
//! - The slot is confirmed only up to an offset that is stored in Kafka. So a slot that is ahead of
//!   the offset means lost changes.
//! - Events and offsets are Debezium's. Either connector continues from the offsets of the other.
//! - A batch holds all records of a change, and memory does not grow with the size of a table or a
//!   transaction.
//! - Names are quoted. The only SQL that is not ours comes from settings and signals that exist to
//!   carry SQL.
//!
//! Out of scope for this crate: Kafka clients, converters and transforms. The connector does not
//! reconnect; the worker starts a new task.

mod address;
mod catalog;
mod chunks;
mod collations;
mod connector;
mod coverage;
mod end_position;
mod events;
mod first_rows;
mod hosting;
mod incremental;
mod inspection;
mod listed_columns;
mod migrations;
mod offset;
mod origins;
mod provisioning;
mod publication;
mod session;
mod settings;
mod setup;
mod snapshot;
mod snapshot_session;
mod source;
mod startup;
mod stream;
mod table;
mod table_scan;
mod task;
mod timeline;
mod types;
mod verification;
mod wire;

pub use connector::PostgresConnector;
