//! The rules of the SQL service's PostgreSQL port, without its sockets and its queries.
//!
//! | Path | Job |
//! | --- | --- |
//! | `command.rs` | splits a query string, and tells session statements from queries and definitions |
//! | `prepare.rs` | parses PREPARE, EXECUTE and the options of EXPLAIN |
//! | `subscribe.rs` | parses SUBSCRIBE, and the timeout of FETCH |
//! | `system/` | `pg_catalog` and `information_schema`, and the queries that read them |
//! | `settings.rs` | the parameters of SET and SHOW |
//! | `copy.rs`, `encode.rs`, `decode.rs` | rows, values and parameters in text and binary |
//! | `types.rs` | PostgreSQL's types, and those of Headwater's columns |
//! | `tokens.rs` | the tokens by which statements are split and classified |
//!
//! **Invariants.** What is not supported is an [`Error`] with an SQLSTATE. Every input is handled
//! within [`limits`] on a stack of 2 MiB. A query of users' relations is left to `headwater-sql`.

mod command;
mod copy;
mod decode;
mod encode;
mod error;
pub mod limits;
mod prepare;
mod settings;
mod subscribe;
pub mod system;
mod tokens;
mod types;

pub use command::{Command, Isolation, Query, split};
pub use copy::CopyFormat;
pub use decode::parameter;
pub use encode::{Format, write_row};
pub use error::{Error, Result, state};
pub use settings::{SERVER_VERSION, Settings};
pub use subscribe::Subscribe;
pub use types::{Column, Type};
