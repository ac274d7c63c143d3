//! Kafka's file source and sink, and a directory source for JSON Lines and CSV.
//!
//! Invariants:
//! - Every path, also one found in a directory, passes `Context::allowed_path` each time it is
//!   opened.
//! - A position is a number of bytes and always follows a complete line or row, so both sources
//!   support exactly once.
//! - Sources never move, change or delete a file. File IO runs on blocking threads.
//!
//! The file connectors neither serialize records with converters nor connect to brokers; the
//! Connect worker does both.

mod checksum;
mod directory;
mod files;
mod lines;
mod rotation;
mod sink;
mod source;
mod tail;

pub use directory::DirectorySource;
pub use sink::FileStreamSink;
pub use source::FileStreamSource;
