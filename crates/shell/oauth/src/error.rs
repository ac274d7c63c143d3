//! The errors of reading tokens and key sets.

use std::sync::Arc;
use std::{fmt, io};

/// A failure to obtain a token or a key set.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{location}: {kind}")]
pub struct Failure {
    /// The path or URL.
    location: String,
    kind: Arc<FailureKind>,
}

impl Failure {
    pub(crate) fn new(location: &dyn fmt::Display, kind: FailureKind) -> Self {
        Self { location: location.to_string(), kind: Arc::new(kind) }
    }

    /// Whether a retry would fail in the same way, unlike during an outage of the provider.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        self.kind.is_permanent()
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum FailureKind {
    #[error("{0}")]
    File(io::Error),
    #[error("{0}")]
    Request(io::Error),
    #[error("HTTP status {0}; redirections are not followed")]
    Redirect(u16),
    #[error("HTTP status {0}")]
    Status(u16),
    /// An error response with an RFC 6749 error code.
    #[error("HTTP status {status}, {code}")]
    Rejected { status: u16, code: String },
    #[error("no JSON: {0}")]
    Json(serde_json::Error),
    #[error("no JWKS: it has no list \"keys\"")]
    NoKeys,
    #[error("the file must have a token and nothing else")]
    InvalidTokenFile,
    #[error("the response has no access_token")]
    NoAccessToken,
}

impl FailureKind {
    /// Whether a retry would fail in the same way.
    pub(crate) fn is_permanent(&self) -> bool {
        match self {
            Self::Request(cause) => cause.kind() == io::ErrorKind::InvalidData,
            Self::Status(status) | Self::Rejected { status, .. } => {
                !matches!(status, 408 | 429 | 500..)
            }
            Self::File(_)
            | Self::Redirect(_)
            | Self::Json(_)
            | Self::NoKeys
            | Self::InvalidTokenFile
            | Self::NoAccessToken => true,
        }
    }
}
