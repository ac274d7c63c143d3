//! The errors returned when a record could be neither sent to Kafka nor saved in the local failure
//! store.

use headwater_client::Record;

/// A failure of the producer or its store.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The store has reached its size limit. There is room again when stored records have been
    /// sent.
    #[error("the failure store is full: its limit is {max_bytes} bytes")]
    Full {
        /// The store's size limit.
        max_bytes: u64,
    },
    /// A setting is invalid, or the cluster rejects this record, such as for its size.
    #[error("{0:#}")]
    Client(headwater_client::Error),
    /// The file cannot be opened, read or written.
    #[error("failure store: {0}")]
    Store(String),
    /// The producer is closed.
    #[error("the producer is closed")]
    Closed,
}

// Implement `From` manually: `#[from]` would make the client error a `source`, so its text would
// appear twice when the error chain is printed.
impl From<headwater_client::Error> for Error {
    fn from(error: headwater_client::Error) -> Self {
        Self::Client(error)
    }
}

impl From<rusqlite::Error> for Error {
    fn from(error: rusqlite::Error) -> Self {
        Self::Store(match error.sqlite_error_code() {
            Some(rusqlite::ErrorCode::DatabaseBusy) => {
                "the file is in use by another producer".to_owned()
            }
            _ => error.to_string(),
        })
    }
}

/// A record that the producer has not accepted. The caller is still responsible for it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a record for topic {} was neither sent nor stored: {error}", record.topic)]
#[non_exhaustive]
pub struct SendError {
    /// The record that was neither sent nor stored.
    pub record: Box<Record>,
    /// Why the record was neither sent nor stored.
    pub error: Error,
}
