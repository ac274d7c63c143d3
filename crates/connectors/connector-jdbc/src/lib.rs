//! Sink and polling source connectors for PostgreSQL, MySQL, MariaDB and SQLite.
//!
//! These connectors accept the class names and settings of Confluent's JDBC connectors and of
//! Debezium's JDBC sink.
//!
//! Invariants
//! - The sink commits before `put` returns, and leaves each table as if it had written the records
//!   one by one. Names from records are quoted, and values are parameters.
//! - The source's offset never passes a row that it has not returned, or one that an open
//!   transaction has already written.
//! - Decimals never pass through floating-point numbers unless a setting asks for it, and the
//!   machine's time zone is never used.
//!
//! Out of scope for this crate: database drivers, Kafka clients, retries and the dead-letter queue.

mod connection;
mod sink;
mod source;
mod time;

pub use sink::{DebeziumJdbcSink, JdbcSink};
pub use source::JdbcSource;
