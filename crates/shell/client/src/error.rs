//! Why something failed, and what a caller may do about it.

use std::fmt;
use std::sync::Arc;

use headwater_base::ErrorCode;
use headwater_link::{LinkError, LinkErrorKind};

use crate::position::Discontinuity;

/// What kind of failure it was.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// A broker's answer carries this code.
    Api(ErrorCode),
    /// No connection could be made, or it ended before the answer came.
    Disconnected,
    /// The time allowed was over.
    Timeout,
    /// The broker does not offer the API, or no version of it that can carry what was asked.
    UnsupportedVersion,
    /// What came is not what Kafka's protocol says. The connection was closed.
    Protocol,
    /// A configuration or an argument that cannot be, or one with which no connection can be encrypted.
    Config,
    /// A record that is larger than the producer's limits.
    RecordTooLarge,
    /// The bytes of a record do not fit what the topic's type says.
    Serialization,
    /// The client, or this part of it, was closed.
    Closed,
    /// The call does not fit the state: no group, a partition that is not assigned, another call under way.
    IllegalState,
    /// There is no committed offset and the reset policy is `none`, or a position is invalid ([`Error::discontinuity`]).
    NoOffset,
    /// A batch whose checksum or content is damaged.
    CorruptRecord,
}

/// A failure of the client. Its text is Kafka's sentence; `{error:#}` goes on with what led to it, such as the connection that
/// was refused for as long as the call waited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    kind: ErrorKind,
    message: String,
    written: bool,
    is_missing_partition: bool,
    cause: Option<Arc<Error>>,
    discontinuity: Option<Arc<Discontinuity>>,
}

/// Kafka's words for all of it.
const HANDSHAKE_FAILED: &str = "SSL handshake failed";

/// What the client's functions give.
pub type Result<T> = std::result::Result<T, Error>;

impl Error {
    /// A failure with words of its own.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Error {
        Error {
            kind,
            message: message.into(),
            written: false,
            cause: None,
            discontinuity: None,
            is_missing_partition: false,
        }
    }

    /// A broker's error code, with the broker's message where it sent one and Kafka's default message otherwise.
    #[must_use]
    pub fn api(code: ErrorCode, message: Option<String>) -> Error {
        let message = message.unwrap_or_else(|| code.message().to_owned());
        Error {
            kind: ErrorKind::Api(code),
            message,
            written: false,
            cause: None,
            discontinuity: None,
            is_missing_partition: false,
        }
    }

    /// The same failure, of a request whose bytes may have reached the broker.
    #[must_use]
    pub(crate) fn with_written(mut self, written: bool) -> Error {
        self.written = written;
        self
    }

    /// The same failure, with what led to it.
    #[must_use]
    pub(crate) fn caused_by(mut self, cause: &Error) -> Error {
        self.cause = Some(Arc::new(cause.clone()));
        self
    }

    /// The same failure, with what led to the other one.
    #[must_use]
    pub(crate) fn caused_as(mut self, other: &Error) -> Error {
        self.cause.clone_from(&other.cause);
        self
    }

    /// Marks the timeout of a wait for a partition. `last` is the wait's own error, whose cause is the last attempt's.
    pub(crate) fn waiting_for_partition(mut self, last: &Error) -> Error {
        self.is_missing_partition =
            last.cause.as_ref().is_some_and(|cause| cause.is(ErrorCode::UnknownTopicOrPartition));
        self.caused_by(last)
    }

    /// Whether a send timed out because the brokers reported the record's topic without its partition. It is false in an outage.
    #[must_use]
    pub fn is_missing_partition(&self) -> bool {
        self.is_missing_partition
    }

    pub(crate) fn timeout(message: impl Into<String>) -> Error {
        Error::new(ErrorKind::Timeout, message)
    }

    pub(crate) fn closed() -> Error {
        Error::new(ErrorKind::Closed, "the client is closed")
    }

    /// What kind of failure it was.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// The broker's error code, where a broker gave one.
    #[must_use]
    pub fn code(&self) -> Option<ErrorCode> {
        match self.kind {
            ErrorKind::Api(code) => Some(code),
            _ => None,
        }
    }

    /// Whether this is that error code of a broker.
    #[must_use]
    pub fn is(&self, code: ErrorCode) -> bool {
        self.kind == ErrorKind::Api(code)
    }

    /// The invalid position that failed a poll, after [`crate::Consumer::report_discontinuities`].
    #[must_use]
    pub fn discontinuity(&self) -> Option<&Discontinuity> {
        self.discontinuity.as_deref()
    }

    /// The sentence without the kind.
    #[must_use]
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Whether a connection could not be encrypted, because one side does not trust the other or does not speak TLS
    /// (`SslAuthenticationException`). What led to it says which.
    #[must_use]
    pub fn is_handshake_failure(&self) -> bool {
        self.kind == ErrorKind::Config && self.message == HANDSHAKE_FAILED
    }

    /// Whether the same call may succeed later (`RetriableException`). The client has then already tried for as long as
    /// it was allowed to.
    #[must_use]
    pub fn retriable(&self) -> bool {
        match self.kind {
            ErrorKind::Api(code) => code.is_retriable(),
            ErrorKind::Disconnected | ErrorKind::Timeout | ErrorKind::CorruptRecord => true,
            _ => false,
        }
    }

    /// Whether a newer producer has the same `transactional.id`: this producer can do nothing more. So it is, where
    /// `transaction.version` is below 2, after a transaction that its coordinator has ended for its age.
    #[must_use]
    pub fn is_fenced(&self) -> bool {
        matches!(self.code(), Some(ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch))
    }

    /// Whether what was to be written may have been written although this error says that it failed: the request left,
    /// and no answer says that it was refused. False means that it was certainly not written.
    #[must_use]
    pub fn may_have_been_written(&self) -> bool {
        self.written
            || matches!(
                self.kind,
                ErrorKind::Api(
                    ErrorCode::NotEnoughReplicasAfterAppend
                        | ErrorCode::RequestTimedOut
                        // What a broker says that stops leading, or loses the disk, while an append waits for its commit
                        // (`DelayedProduce.tryComplete`); the same code may mean that it was refused at the door.
                        | ErrorCode::NotLeaderOrFollower
                        | ErrorCode::KafkaStorageError
                        | ErrorCode::UnknownServerError
                )
            )
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !f.alternate() {
            return f.write_str(&self.message);
        }
        let (mut said, mut cause) = (&self.message, &self.cause);
        f.write_str(said.trim_end_matches('.'))?;
        while let Some(next) = cause {
            // Some sentences name their cause already.
            if !said.ends_with(&next.message) {
                write!(f, ": {}", next.message.trim_end_matches('.'))?;
            }
            (said, cause) = (&next.message, &next.cause);
        }
        Ok(())
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.cause.as_deref().map(|cause| cause as _)
    }
}

impl From<headwater_base::config::ConfigError> for Error {
    fn from(error: headwater_base::config::ConfigError) -> Error {
        Error::new(ErrorKind::Config, error.0)
    }
}

impl From<Discontinuity> for Error {
    fn from(discontinuity: Discontinuity) -> Error {
        let error = Error::new(ErrorKind::NoOffset, discontinuity.to_string());
        Error { discontinuity: Some(Arc::new(discontinuity)), ..error }
    }
}

impl From<LinkError> for Error {
    fn from(error: LinkError) -> Error {
        let kind = match error.kind {
            LinkErrorKind::Refused(code) => ErrorKind::Api(code),
            LinkErrorKind::Disconnected => ErrorKind::Disconnected,
            LinkErrorKind::Timeout => ErrorKind::Timeout,
            LinkErrorKind::UnsupportedVersion => ErrorKind::UnsupportedVersion,
            LinkErrorKind::Protocol => ErrorKind::Protocol,
            LinkErrorKind::TooManyInFlight => ErrorKind::IllegalState,
            LinkErrorKind::Closed => return Error::closed(),
            LinkErrorKind::Handshake => {
                let cause = Error::new(ErrorKind::Config, error.message);
                return Error::new(ErrorKind::Config, HANDSHAKE_FAILED).caused_by(&cause);
            }
        };
        Error::new(kind, error.message).with_written(error.may_have_left)
    }
}

/// Nothing, or the error that a code stands for.
pub(crate) fn check(code: i16) -> Result<()> {
    check_with(code, None)
}

/// As [`check`], with the broker's message.
pub(crate) fn check_with(code: i16, message: Option<&str>) -> Result<()> {
    match ErrorCode::from_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(Error::api(code, message.map(str::to_owned))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_say_what_may_be_done() {
        let refused = Error::api(ErrorCode::InvalidTopicException, None);
        assert!(!refused.retriable() && !refused.may_have_been_written());
        assert!(!refused.is_fenced() && Error::api(ErrorCode::ProducerFenced, None).is_fenced());
        let after = Error::api(ErrorCode::NotEnoughReplicasAfterAppend, None);
        assert!(after.retriable() && after.may_have_been_written());
        let stopped = Error::api(ErrorCode::NotLeaderOrFollower, None);
        assert!(stopped.retriable() && stopped.may_have_been_written());
        let lost = Error::new(ErrorKind::Disconnected, "gone").with_written(true);
        assert!(lost.retriable() && lost.may_have_been_written());
        assert!(!Error::new(ErrorKind::Disconnected, "gone").may_have_been_written());
        let refused = Error::new(ErrorKind::Disconnected, "refused");
        let called = Error::timeout("late: refused").caused_by(&refused);
        let waited = Error::timeout("Too late.").caused_by(&called);
        assert_eq!(format!("{waited} {waited:#}"), "Too late. Too late: late: refused");
        assert_eq!(std::error::Error::source(&waited).unwrap().to_string(), "late: refused");
        assert_eq!(check(0), Ok(()));
        assert_eq!(check_with(36, Some("there")).unwrap_err().to_string(), "there");
    }
}
