//! The error of a request that the broker sends to another node for local or tiered storage.

use std::io;

use headwater_base::ErrorCode;

/// Why a request to the controller or to a partition's leader failed.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// The response has this error code.
    #[error("{}", .0.name())]
    Rejected(ErrorCode),
    /// No valid response arrived. The inner error is the sender's, whose type this crate does not
    /// depend on.
    #[error(transparent)]
    Transport(io::Error),
}
