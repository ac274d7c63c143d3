//! Why a request was not answered.

use std::fmt;

use headwater_base::ErrorCode;

/// What kind of failure it was.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkErrorKind {
    /// The other end refused to tell its versions, or the login.
    Refused(ErrorCode),
    /// Both ends could not agree on encryption: who the other one is cannot be trusted, or only one of them speaks TLS.
    Handshake,
    /// No connection could be made, or it ended before the answer came.
    Disconnected,
    /// The answer did not come in time.
    Timeout,
    /// The other end does not offer the API, or no version of it that can carry what was asked.
    UnsupportedVersion,
    /// What came is not what Kafka's protocol says. The connection was closed.
    Protocol,
    /// As many requests as are allowed wait for their answers.
    TooManyInFlight,
    /// The runtime has ended.
    Closed,
}

/// A failure of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkError {
    /// What kind it was.
    pub kind: LinkErrorKind,
    /// One sentence.
    pub message: String,
    /// Whether bytes of the request may have reached the other end.
    pub may_have_left: bool,
}

/// What links give.
pub type Result<T> = std::result::Result<T, LinkError>;

impl LinkError {
    /// A failure before anything was sent.
    #[must_use]
    pub fn new(kind: LinkErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), may_have_left: false }
    }

    /// Whether a client connects again after this failure, instead of reporting it to its caller.
    pub(crate) fn is_retried(&self) -> bool {
        matches!(self.kind, LinkErrorKind::Disconnected | LinkErrorKind::Protocol | LinkErrorKind::Timeout)
    }

    /// The other side of a channel has ended.
    #[must_use]
    pub fn closed() -> Self {
        Self::new(LinkErrorKind::Closed, "the connection's task has ended")
    }
}

impl fmt::Display for LinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for LinkError {}
