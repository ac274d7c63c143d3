//! Why a record was neither sent nor stored.

use std::fmt;

use headwater_client::Record;

/// A failure of the producer or its store.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// The store has reached its size limit. There is room again when stored records have been sent.
    Full {
        /// The store's size limit.
        max_bytes: u64,
    },
    /// A setting is invalid, or the cluster rejects this record, such as for its size.
    Client(headwater_client::Error),
    /// The file cannot be opened, read or written.
    Store(String),
    /// The producer is closed.
    Closed,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Full { max_bytes } => {
                write!(f, "the failure store is full: its limit is {max_bytes} bytes")
            }
            Self::Client(error) => write!(f, "{error:#}"),
            Self::Store(message) => write!(f, "failure store: {message}"),
            Self::Closed => f.write_str("the producer is closed"),
        }
    }
}

impl std::error::Error for Error {}

impl From<headwater_client::Error> for Error {
    fn from(error: headwater_client::Error) -> Self {
        Self::Client(error)
    }
}

impl From<rusqlite::Error> for Error {
    fn from(error: rusqlite::Error) -> Self {
        Self::Store(match error.sqlite_error_code() {
            Some(rusqlite::ErrorCode::DatabaseBusy) => "the file is in use by another producer".to_owned(),
            _ => error.to_string(),
        })
    }
}

/// A record that the producer has not accepted. The caller is still responsible for it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SendError {
    /// The record that was neither sent nor stored.
    pub record: Box<Record>,
    /// Why the record was neither sent nor stored.
    pub error: Error,
}

impl fmt::Display for SendError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a record for topic {} was neither sent nor stored: {}", self.record.topic, self.error)
    }
}

impl std::error::Error for SendError {}
