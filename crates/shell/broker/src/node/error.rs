//! Errors of a node's startup and shutdown.

use std::fmt;
use std::io;
use std::time::Duration;

use headwater_log::LogError;
use headwater_storage::data::DataError;

use crate::faults::BadRule;
use crate::quorum::QuorumError;

#[derive(Debug)]
pub enum NodeError {
    /// The directories cannot be used.
    Data(DataError),
    /// An address cannot be listened on.
    Listen(String, io::Error),
    /// A listener's certificate, its key or the keys of its tokens cannot be used.
    Certificate(String),
    /// The metadata cannot be loaded.
    Quorum(QuorumError),
    /// No controller was found within this time.
    NoController(Duration),
    /// The controller rejected the broker's registration.
    Registration(String),
    /// A log failed.
    Log(LogError),
    /// `headwater.faults` is invalid.
    Faults(BadRule),
    /// Another I/O operation failed.
    Io(String, io::Error),
}

impl fmt::Display for NodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NodeError::Data(error) => error.fmt(f),
            NodeError::Listen(listener, source) if source.kind() == io::ErrorKind::AddrInUse => write!(
                f,
                "{listener}: the port is taken by another process; stop it, or choose another port (port 0 lets the \
                 system choose)"
            ),
            NodeError::Listen(listener, source) => write!(f, "{listener}: cannot listen: {source}"),
            NodeError::Quorum(error) => error.fmt(f),
            NodeError::NoController(patience) => write!(
                f,
                "unable to register with the controller quorum: no active controller was found within {} ms \
                 (initial.broker.registration.timeout.ms)",
                patience.as_millis()
            ),
            NodeError::Certificate(why) => f.write_str(why),
            NodeError::Registration(why) => write!(f, "the controller refused this broker: {why}"),
            NodeError::Log(error) => error.fmt(f),
            NodeError::Faults(error) => error.fmt(f),
            NodeError::Io(what, source) => write!(f, "{what}: {source}"),
        }
    }
}

impl std::error::Error for NodeError {}

impl From<DataError> for NodeError {
    fn from(error: DataError) -> Self {
        NodeError::Data(error)
    }
}

impl From<QuorumError> for NodeError {
    fn from(error: QuorumError) -> Self {
        NodeError::Quorum(error)
    }
}
