//! Errors of building and of running a topology.

use std::fmt;

use crate::record::Header;
use crate::store::StoreError;

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// The errors found when building a topology.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BuildError {
    /// One message for each error in the topology; never empty.
    pub mistakes: Vec<String>,
}

impl fmt::Display for BuildError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.mistakes.join("\n"))
    }
}

impl std::error::Error for BuildError {}

/// The error of a task or a store query. Except after `BadRecord` and `Unavailable`, the task must be discarded.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// An input record cannot be deserialized or has no valid timestamp. It counts as consumed and has changed no state.
    BadRecord(Box<BadRecord>),
    /// A format could not fetch what it needs for an input record. The record stays queued for another attempt.
    Unavailable(String),
    /// A key or value could not be serialized, or stored bytes could not be deserialized.
    Format(String),
    /// A byte store failed.
    Store(StoreError),
    /// A processor or an operator failed.
    Processor(String),
    /// A call does not fit the topology, for example because it names an unknown store or a wrong type.
    Usage(String),
}

/// An input record that was rejected, with its bytes for a dead-letter topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadRecord {
    /// The rejected record's topic.
    pub topic: String,
    /// The rejected record's partition.
    pub partition: i32,
    /// The rejected record's offset.
    pub offset: i64,
    /// The rejected record's timestamp in the topic.
    pub timestamp: i64,
    /// The rejected record's serialized key.
    pub key: Option<Vec<u8>>,
    /// The rejected record's serialized value.
    pub value: Option<Vec<u8>>,
    /// The rejected record's headers.
    pub headers: Vec<Header>,
    /// The reason why the record was rejected.
    pub reason: String,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::BadRecord(record) => {
                let BadRecord { topic, partition, offset, reason, .. } = &**record;
                write!(f, "The record at offset {offset} of {topic}-{partition} cannot be read: {reason}")
            }
            Error::Store(error) => write!(f, "A state store failed: {error}"),
            Error::Unavailable(text) | Error::Format(text) | Error::Processor(text) | Error::Usage(text) => {
                f.write_str(text)
            }
        }
    }
}

impl std::error::Error for Error {}

impl From<StoreError> for Error {
    fn from(error: StoreError) -> Error {
        Error::Store(error)
    }
}
