//! Errors of connections and requests.

use headwater_base::ErrorCode;

/// The category of a link error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkErrorKind {
    /// The peer rejected ApiVersions, or authentication failed.
    Refused(ErrorCode),
    /// The TLS handshake failed: a certificate is not trusted, or only one side uses TLS.
    Handshake,
    /// Connecting failed, or the connection closed before the response arrived.
    Disconnected,
    /// The response did not arrive in time.
    Timeout,
    /// The peer supports no version of the API that can express the request.
    UnsupportedVersion,
    /// The peer violated the Kafka protocol. The connection was closed.
    Protocol,
    /// The limit of in-flight requests is reached.
    TooManyInFlight,
    /// The runtime has shut down.
    Closed,
}

/// An error on a connection to another node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct LinkError {
    /// The category of the error.
    pub kind: LinkErrorKind,
    /// A one-sentence description.
    pub message: String,
    /// Whether bytes of the request may have reached the other end.
    pub may_have_left: bool,
}

/// The result of a link operation.
pub type Result<T> = std::result::Result<T, LinkError>;

impl LinkError {
    /// Creates an error for a request of which no bytes were sent.
    #[must_use]
    pub fn new(kind: LinkErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), may_have_left: false }
    }

    /// Whether a client connects again after this failure, instead of reporting it to its caller.
    pub(crate) fn is_retried(&self) -> bool {
        matches!(
            self.kind,
            LinkErrorKind::Disconnected | LinkErrorKind::Protocol | LinkErrorKind::Timeout
        )
    }

    /// The error for a connection whose task has ended.
    #[must_use]
    pub fn closed() -> Self {
        Self::new(LinkErrorKind::Closed, "the connection's task has ended")
    }
}
