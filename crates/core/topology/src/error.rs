//! Errors of building and of running a topology.

use crate::record::Header;

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// The errors found when building a topology.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", mistakes.join("\n"))]
#[non_exhaustive]
pub struct BuildError {
    /// One message for each error in the topology; never empty.
    pub mistakes: Vec<String>,
}

/// The error of a task or a store query. Except after `BadRecord` and `Unavailable`, the task must
/// be discarded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An input record cannot be deserialized or has no valid timestamp. It counts as consumed and
    /// has changed no state.
    #[error(
        "The record at offset {} of {}-{} cannot be read: {}",
        .0.offset,
        .0.topic,
        .0.partition,
        .0.reason
    )]
    BadRecord(Box<BadRecord>),
    /// A deserializer could not fetch something it needs for an input record, such as its schema.
    /// The record stays queued for a retry.
    #[error("{0}")]
    Unavailable(String),
    /// A key or value could not be serialized, or stored bytes could not be deserialized.
    #[error("{0}")]
    Format(String),
    /// A read or write of a state store's underlying storage failed.
    #[error("A state store failed: {0}")]
    Store(StoreError),
    /// A processor or an operator failed.
    #[error("{0}")]
    Processor(String),
    /// A call does not fit the topology, for example because it names an unknown store or a wrong
    /// type.
    #[error("{0}")]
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

/// An error from the storage backend of a state store.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct StoreError(pub String);

// Implement `From` manually: `#[from]` would also make the store error the `source`, so error
// chains would print its text twice.
impl From<StoreError> for Error {
    fn from(error: StoreError) -> Error {
        Error::Store(error)
    }
}
