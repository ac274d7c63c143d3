//! The client's error type.

use std::fmt;
use std::sync::Arc;

use headwater_base::ErrorCode;
use headwater_base::key_versions::version_in_conflict;
use headwater_link::{LinkError, LinkErrorKind};

use crate::position::Discontinuity;

/// The kind of an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// A broker's response has this error code.
    Api(ErrorCode),
    /// The connection could not be established, or closed before the response arrived.
    Disconnected,
    /// The operation timed out.
    Timeout,
    /// The broker does not support the API, or no version of it that can express the request.
    UnsupportedVersion,
    /// A response violates the Kafka protocol. The connection was closed.
    Protocol,
    /// An invalid configuration or argument, including one that makes the TLS handshake fail.
    Config,
    /// A record that is larger than the producer's limits.
    RecordTooLarge,
    /// A record does not match the format of its typed topic.
    Serialization,
    /// The client, or this part of it, was closed.
    Closed,
    /// The call is invalid in the current state: no group, an unassigned partition, or another call
    /// in progress.
    IllegalState,
    /// There is no committed offset and the reset policy is `none`, or a position is invalid
    /// ([`Error::discontinuity`]).
    NoOffset,
    /// A batch whose checksum or content is damaged.
    CorruptRecord,
}

/// Distinguishes errors of one [`ErrorKind`], for the client itself and the command-line tools. It
/// is not part of the stable API.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorReason {
    /// A setting has a valid type and range, but fails a further check that Kafka's Java client
    /// makes before it is constructed.
    InvalidSetting,
    /// A bootstrap address is not `host:port`.
    InvalidBootstrapAddress,
    /// No node was available before the deadline.
    NoNode,
    /// No node was available before the deadline of the call with this name.
    NoNodeForCall(String),
    /// A client operation failed on every attempt until its timeout. Holds the operation's name.
    CallTimedOut(String),
    /// The coordinator does not support subscriptions by regular expression.
    PatternUnsupported,
    /// The consumer did not send a commit, because it is not a member of its group.
    NotAMember,
}

/// A client error. It displays Kafka's message; `{error:#}` appends the causes, such as the refused
/// connection that led to a timeout.
#[derive(Clone, Debug, Eq)]
pub struct Error {
    kind: ErrorKind,
    message: String,
    written: bool,
    is_missing_partition: bool,
    cause: Option<Arc<Error>>,
    discontinuity: Option<Arc<Discontinuity>>,
    reason: Option<Arc<ErrorReason>>,
}

/// Equality ignores the internal `reason`, so that an error equals one that an application builds
/// from the same kind and message.
impl PartialEq for Error {
    fn eq(&self, other: &Error) -> bool {
        let Error { kind, message, written, is_missing_partition, cause, discontinuity, reason: _ } =
            self;
        *kind == other.kind
            && *message == other.message
            && *written == other.written
            && *is_missing_partition == other.is_missing_partition
            && *cause == other.cause
            && *discontinuity == other.discontinuity
    }
}

/// Kafka's message for every TLS handshake failure.
const HANDSHAKE_FAILED: &str = "SSL handshake failed";

/// The result type of client operations.
pub type Result<T> = std::result::Result<T, Error>;

impl Error {
    /// An error with a custom message.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Error {
        Error {
            kind,
            message: message.into(),
            written: false,
            cause: None,
            discontinuity: None,
            reason: None,
            is_missing_partition: false,
        }
    }

    /// A broker's error code, with the broker's message where it sent one and Kafka's default
    /// message otherwise.
    #[must_use]
    pub fn api(code: ErrorCode, message: Option<String>) -> Error {
        let message = message.unwrap_or_else(|| code.message().to_owned());
        Error::new(ErrorKind::Api(code), message)
    }

    /// Sets whether the failed request may have reached the broker.
    #[must_use]
    pub(crate) fn with_written(mut self, written: bool) -> Error {
        self.written = written;
        self
    }

    #[doc(hidden)]
    #[must_use]
    pub fn with_reason(mut self, reason: ErrorReason) -> Error {
        self.reason = Some(Arc::new(reason));
        self
    }

    #[doc(hidden)]
    #[must_use]
    pub fn reason(&self) -> Option<&ErrorReason> {
        self.reason.as_deref()
    }

    pub(crate) fn invalid_setting(message: impl Into<String>) -> Error {
        Error::new(ErrorKind::Config, message).with_reason(ErrorReason::InvalidSetting)
    }

    /// Sets the error's cause.
    #[must_use]
    pub(crate) fn caused_by(mut self, cause: &Error) -> Error {
        self.cause = Some(Arc::new(cause.clone()));
        self
    }

    /// Returns this error with its underlying cause replaced by that of the error `other`.
    #[must_use]
    pub(crate) fn caused_as(mut self, other: &Error) -> Error {
        self.cause.clone_from(&other.cause);
        self
    }

    /// Attaches `last`, the error from waiting for topic metadata, as the cause of this send
    /// timeout. Marks the partition as missing if the final metadata attempt returned
    /// UNKNOWN_TOPIC_OR_PARTITION.
    pub(crate) fn waiting_for_partition(mut self, last: &Error) -> Error {
        self.is_missing_partition =
            last.cause.as_ref().is_some_and(|cause| cause.is(ErrorCode::UnknownTopicOrPartition));
        self.caused_by(last)
    }

    /// Whether a send timed out because the metadata shows that the topic exists but the record's
    /// partition does not. False for a timeout caused by an outage.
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

    /// The kind of the error.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// The broker's error code, if there is one.
    #[must_use]
    pub fn code(&self) -> Option<ErrorCode> {
        match self.kind {
            ErrorKind::Api(code) => Some(code),
            _ => None,
        }
    }

    /// Whether the error has this broker error code.
    #[must_use]
    pub fn is(&self, code: ErrorCode) -> bool {
        self.kind == ErrorKind::Api(code)
    }

    /// Details of the invalid consumer position that caused this poll error. Set only if
    /// [`crate::Consumer::report_discontinuities`] was called or `auto.offset.reset` is not given.
    #[must_use]
    pub fn discontinuity(&self) -> Option<&Discontinuity> {
        self.discontinuity.as_deref()
    }

    /// The key's version, if a topic with `headwater.key.versions` has refused a record because
    /// another writer has changed the key, or is changing it in a transaction.
    #[must_use]
    pub fn current_version(&self) -> Option<u64> {
        version_in_conflict(&self.message).filter(|_| self.is(ErrorCode::InvalidRecord))
    }

    /// The error message, without the kind.
    #[must_use]
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Whether the TLS handshake failed, because one side does not trust the other or does not use
    /// TLS (`SslAuthenticationException`). The error's cause has the details.
    #[must_use]
    pub fn is_handshake_failure(&self) -> bool {
        // Identify the error by its message, because an application can also build it with
        // `Error::new` and Kafka's message.
        self.kind == ErrorKind::Config && self.message == HANDSHAKE_FAILED
    }

    /// Whether the same call may succeed later (`RetriableException`). The client has already
    /// exhausted its own retries.
    #[must_use]
    pub fn retriable(&self) -> bool {
        match self.kind {
            ErrorKind::Api(code) => code.is_retriable(),
            ErrorKind::Disconnected | ErrorKind::Timeout | ErrorKind::CorruptRecord => true,
            _ => false,
        }
    }

    /// Whether the producer was fenced by a newer one with the same `transactional.id`, and is no
    /// longer usable. With `transaction.version` below 2, a transaction timeout also fences the
    /// producer.
    #[must_use]
    pub fn is_fenced(&self) -> bool {
        matches!(self.code(), Some(ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch))
    }

    /// Whether the write may have succeeded despite this error: the request was sent, and no
    /// response proves that it was rejected. False means that nothing was written.
    #[must_use]
    pub fn may_have_been_written(&self) -> bool {
        self.written
            || matches!(
                self.kind,
                ErrorKind::Api(
                    ErrorCode::NotEnoughReplicasAfterAppend
                        | ErrorCode::RequestTimedOut
                        // NOT_LEADER_OR_FOLLOWER and KAFKA_STORAGE_ERROR do not prove a rejection:
                        // a broker also returns them if it loses leadership or its disk while an
                        // append awaits replication (`DelayedProduce.tryComplete`).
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
        let mut said = &self.message;
        let mut cause = &self.cause;
        f.write_str(said.trim_end_matches('.'))?;
        while let Some(next) = cause {
            // Skip a cause whose text the previous error message already ends with.
            if !said.ends_with(&next.message) {
                write!(f, ": {}", next.message.trim_end_matches('.'))?;
            }
            (said, cause) = (&next.message, &next.cause);
        }
        Ok(())
    }
}

// Implemented by hand, because a derived `source` would return the `Arc`, which callers cannot
// downcast to `Error`.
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

/// Converts an error code to a result.
pub(crate) fn check(code: i16) -> Result<()> {
    check_with(code, None)
}

/// Converts an error code to a result like [`check`], keeping the broker's error message.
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
    fn errors_are_classified_as_retriable_fenced_or_possibly_written() {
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
