//! MySQL and MariaDB change data capture, as Debezium's `MySqlConnector` and `MariaDbConnector`: a
//! snapshot, then the binary log.
//!
//! The `binlog` module reads events and row images. The binlog has no column names, so `ddl` parses
//! its DDL statements and `history` keeps each table's definition as of the current binlog
//! position. `types` and `table` convert column data to Connect values, and `events` and
//! `schema_changes` build records. `startup` decides from the stored `offset` whether a `task`
//! begins with a `snapshot` or with the binlog `stream`.
//!
//! Invariants
//! - A row is decoded with the definition that its table had then. The catalog is used only if the
//!   log shows no later change of the table, and each definition is compared with the column types
//!   in the log.
//! - A position is stored only after the definitions that belong to it.
//! - A statement that changes captured rows without row events is reported as a gap.
//! - Snapshots and the stream convert a value with the same code.
//! - Memory does not grow with the size of a table or a transaction, unless the server compresses
//!   transactions.
//!
//! Out of scope for this crate: Kafka clients, converters and transforms. The connector does not
//! reconnect; the worker starts a new task.

mod address;
mod binlog;
mod cascades;
mod catalog;
mod chunks;
mod class;
mod connector;
mod contradictions;
mod ddl;
mod events;
mod gtid;
mod history;
mod identity;
mod inspection;
mod key_range;
mod listed_columns;
mod locks;
mod log_filter;
mod offset;
mod provisioning;
mod rds;
mod reader;
mod representation;
mod schema;
mod schema_changes;
mod selection;
mod server;
mod session;
mod settings;
mod shadow;
mod snapshot;
mod startup;
mod stream;
mod streamed_definitions;
mod table;
mod task;
#[cfg(test)]
mod tests;
mod types;
mod verification;

pub use class::BinlogConnector;
// The DDL parser is exported only for its fuzz target.
#[doc(hidden)]
pub use {
    ddl::{Migration, Session, SqlMode, Statement},
    schema::Definition,
};
