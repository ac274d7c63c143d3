//! Kafka's wire and record messages, at the versions of Apache Kafka 4.4.0: a generated codec.
//!
//! Each message is a plain Rust struct with Kafka's names and defaults, with `decode` from a
//! [`Reader`] and `encode` to a [`Writer`] in every valid version. The crate also has the table of
//! APIs ([`api`]) and the framing of records in the metadata log and the coordinators' topics. The
//! specification is in `spec/`, one line per field; `cargo xtask codegen` turns it into the files
//! below `messages`, `data`, `metadata`, `group`, `transaction`, `share`, `raft` and `storage`,
//! which are committed.
//!
//! Invariants:
//! - A decoder never panics, whatever the bytes. Every length is bounded by the bytes that remain,
//!   and what is allocated is charged to the reader's budget first.
//! - The first error wins. Reader and writer remember it, later reads give zeros, later writes
//!   nothing; `decode` and `encode` look once at the end. The generated code stays small that way,
//!   and its branches cheap.
//! - A value that a version cannot carry is an [`EncodeError`], unless Kafka calls the field
//!   ignorable.
//! - The encoding is byte for byte that of Apache Kafka's own classes.
//!
//! Out of scope for this crate: sockets, where frames come from, the contents of record batches,
//! and which APIs a node serves.
//!
//! Non-obvious:
//! - Unknown tagged fields are skipped, not kept. Trailing bytes are left to the caller, see
//!   [`Reader::remaining`].
//! - Invalid UTF-8 in strings is read as replacement characters, as in Kafka.
//! - Record bytes of a response need not be in memory: [`Records::External`].

// Require documentation on every public item, because this crate is a public library.
#![warn(missing_docs)]

pub mod api;
#[allow(missing_docs)]
pub mod data;
mod error;
mod framing;
#[allow(missing_docs)]
pub mod group;
pub mod header;
mod message;
#[allow(missing_docs)]
pub mod messages;
#[allow(missing_docs)]
pub mod metadata;
#[allow(missing_docs)]
pub mod raft;
mod reader;
mod records;
#[allow(missing_docs)]
pub mod share;
#[allow(missing_docs)]
pub mod storage;
#[allow(missing_docs)]
pub mod transaction;
pub mod view;
mod writer;

pub use api::{ApiKey, ApiRow};
pub use error::{DecodeError, EncodeError};
pub use framing::FrameError;
pub use message::{Message, Request};
pub use reader::Reader;
pub use records::Records;
pub use writer::{Gap, Writer};

pub(crate) use framing::{framed_records, record_keys, record_values};
pub(crate) use message::{message, request};
