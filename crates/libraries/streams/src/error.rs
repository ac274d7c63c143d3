//! The library's error type.

use std::fmt;

use headwater_client::{ErrorCode, ErrorKind as ClientErrorKind};
use headwater_topology::{BuildError, StoreError};

/// The cause of an [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An invalid setting or argument.
    Config,
    /// The topology is invalid, or does not fit the cluster's topics or the group.
    Topology,
    /// An input record cannot be deserialized.
    BadRecord,
    /// User code returned an error or panicked, or a value cannot be serialized.
    Processing,
    /// A state store or the state directory failed.
    State,
    /// The cluster refused a request, or could not be reached at the start.
    Broker,
    /// A temporary condition: a store is being restored or moved, or a broker is down. The call may
    /// be repeated.
    Unavailable,
    /// The application has stopped.
    Stopped,
    /// The state stores do not match the committed offsets, because the offsets or a changelog
    /// topic were deleted.
    Inconsistent,
}

/// An error of the library. `Debug` prints the same sentence as `Display`, so that `main` can
/// return it.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    kind: ErrorKind,
    message: String,
    code: Option<ErrorCode>,
}

/// A `Result` whose error type defaults to the streams library's error.
pub type Result<T, E = Error> = std::result::Result<T, E>;

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Error {
        Error { kind, message: message.into(), code: None }
    }

    pub(crate) fn stopped() -> Error {
        Error::new(ErrorKind::Stopped, "the application has stopped")
    }

    /// Prefixes the error's message with `context`, which describes the operation that failed.
    pub(crate) fn context(self, context: impl fmt::Display) -> Error {
        Error { message: format!("{context}: {}", self.message), ..self }
    }

    /// The category of the error.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// The error code, if a broker refused a request.
    #[must_use]
    pub fn code(&self) -> Option<ErrorCode> {
        self.code
    }

    pub(crate) fn is_temporary(&self) -> bool {
        self.kind == ErrorKind::Unavailable
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// Error codes that the Kafka client does not retry, but from which the application recovers by
/// creating a new producer or rejoining the group.
const RECOVERABLE: &[ErrorCode] = &[
    ErrorCode::FencedMemberEpoch,
    ErrorCode::GroupIdNotFound,
    ErrorCode::IllegalGeneration,
    ErrorCode::InvalidProducerEpoch,
    ErrorCode::InvalidProducerIdMapping,
    ErrorCode::InvalidTxnState,
    ErrorCode::OutOfOrderSequenceNumber,
    ErrorCode::ProducerFenced,
    ErrorCode::RebalanceInProgress,
    ErrorCode::StaleMemberEpoch,
    ErrorCode::TransactionAbortable,
    ErrorCode::UnknownMemberId,
    ErrorCode::UnknownProducerId,
    ErrorCode::UnknownServerError,
];

impl From<headwater_client::Error> for Error {
    fn from(error: headwater_client::Error) -> Error {
        let kind = match error.kind() {
            _ if error.retriable() => ErrorKind::Unavailable,
            ClientErrorKind::Api(code) if RECOVERABLE.contains(&code) => ErrorKind::Unavailable,
            ClientErrorKind::Closed => ErrorKind::Unavailable,
            ClientErrorKind::Config => ErrorKind::Config,
            _ => ErrorKind::Broker,
        };
        let code = if let ClientErrorKind::Api(code) = error.kind() { Some(code) } else { None };
        Error { code, ..Error::new(kind, format!("{error:#}")) }
    }
}

impl From<headwater_topology::Error> for Error {
    fn from(error: headwater_topology::Error) -> Error {
        use headwater_topology::Error as Cause;
        let kind = match &error {
            Cause::BadRecord(_) => ErrorKind::BadRecord,
            Cause::Unavailable(_) => ErrorKind::Unavailable,
            Cause::Store(_) => ErrorKind::State,
            Cause::Usage(_) => ErrorKind::Config,
            _ => ErrorKind::Processing,
        };
        Error::new(kind, error.to_string())
    }
}

impl From<BuildError> for Error {
    fn from(error: BuildError) -> Error {
        Error::new(ErrorKind::Topology, error.to_string())
    }
}

impl From<StoreError> for Error {
    fn from(error: StoreError) -> Error {
        Error::new(ErrorKind::State, error.0)
    }
}
