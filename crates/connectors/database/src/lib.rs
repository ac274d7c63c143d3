//! Connections to PostgreSQL, MySQL, MariaDB and SQLite for connectors.
//!
//! A [`Database`] is parsed from a JDBC URL or an ordinary one. A [`Connection`] runs statements on
//! any of the three drivers, a [`Dialect`] quotes what goes into them, and each [`Error`] says
//! whether to retry, to skip a row or to stop. The module [`postgres`] also gives the driver's own
//! client and a raw stream, for logical replication, and [`mysql`] the driver's connection.
//!
//! Invariants
//! - No error and no `Debug` output contains a password or a whole URL.
//! - Every file that a URL names passes the caller's [`ResolveFile`] first. SQLite cannot attach
//!   another file, and a MySQL server cannot request one (`LOCAL INFILE`).
//! - A session uses UTC and rejects values that do not fit. PostgreSQL and SQLite sync a commit
//!   before they report it.
//! - No call waits for ever on a silent connection, and none is ended while the server works on it.
//! - A task ends only the sessions of its own earlier runs ([`ServerSettings::take_over`]).
//!
//! Out of scope for this crate: Connect records, schemas and connector settings.

mod catalog;
mod cell;
mod connection;
mod dialect;
mod error;
mod fence;
pub mod mysql;
pub mod postgres;
mod probe;
mod settings;
mod sqlite;
pub mod testing;
mod url;

pub use catalog::{Column, ColumnType, Table, TableName};
pub use cell::{Cell, Row};
pub use connection::{Connection, Cursor};
pub use dialect::Dialect;
pub use error::{Error, ErrorKind, NameError, Result, is_conflict};
pub use settings::{Address, Database, Password, ServerSettings, TlsMode, TlsSettings};
pub use url::ResolveFile;
