//! The error of connectors, converters and transforms.

use std::error::Error;
use std::fmt;
use std::sync::Arc;

/// What the worker does about an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An outage. The operation is repeated, and the record never goes to the dead-letter queue.
    Retriable,
    /// One record is at fault. `errors.tolerance` decides whether it is skipped.
    Data,
    /// A setting is invalid.
    Config,
    /// The task cannot continue.
    Fatal,
}

/// An error with a message for the user. The message is complete without the source, and never
/// contains a password.
#[derive(Clone)]
pub struct ConnectError {
    kind: ErrorKind,
    message: Box<str>,
    source: Option<Arc<Source>>,
}

/// Wraps an error's source so that a pointer to it is one word. Errors must be small, because
/// converting each field of each record returns a `Result`.
struct Source(Box<dyn Error + Send + Sync>);

pub type Result<T, E = ConnectError> = std::result::Result<T, E>;

impl ConnectError {
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into().into(), source: None }
    }

    pub fn retriable(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Retriable, message)
    }

    pub fn data(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Data, message)
    }

    pub fn config(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Config, message)
    }

    pub fn fatal(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Fatal, message)
    }

    /// An error that has the message of `source`, and keeps it as its cause.
    pub fn from_source(kind: ErrorKind, source: impl Error + Send + Sync + 'static) -> Self {
        Self::new(kind, source.to_string()).with_source(source)
    }

    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    pub fn is_retriable(&self) -> bool {
        self.kind == ErrorKind::Retriable
    }

    pub fn message(&self) -> &str {
        &self.message
    }

    /// The same error, with `context: ` before its message.
    pub fn context(self, context: impl fmt::Display) -> Self {
        Self { message: format!("{context}: {}", self.message).into(), ..self }
    }

    /// Changes the error's kind, keeping its message and underlying cause.
    pub fn with_kind(self, kind: ErrorKind) -> Self {
        Self { kind, ..self }
    }

    /// Keeps the error that has caused this one.
    pub fn with_source(self, source: impl Error + Send + Sync + 'static) -> Self {
        Self { source: Some(Arc::new(Source(Box::new(source)))), ..self }
    }

    /// The first error of this type in the chain of sources.
    pub fn find_source<E: Error + 'static>(&self) -> Option<&E> {
        std::iter::successors(self.source(), |&error| error.source())
            .find_map(|error| error.downcast_ref())
    }

    /// The exception that a Java worker would name in a dead letter's headers.
    pub fn java_class(&self) -> &'static str {
        match self.kind {
            ErrorKind::Retriable => "org.apache.kafka.connect.errors.RetriableException",
            ErrorKind::Data => "org.apache.kafka.connect.errors.DataException",
            ErrorKind::Config => "org.apache.kafka.common.config.ConfigException",
            ErrorKind::Fatal => "org.apache.kafka.connect.errors.ConnectException",
        }
    }
}

impl fmt::Display for ConnectError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message)
    }
}

/// Prints only the error's kind and message. The underlying cause is omitted, because a database
/// driver's error can contain a password.
impl fmt::Debug for ConnectError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("ConnectError")
            .field("kind", &self.kind)
            .field("message", &self.message)
            .finish()
    }
}

impl From<headwater_java_regex::LimitError> for ConnectError {
    fn from(error: headwater_java_regex::LimitError) -> Self {
        Self::from_source(ErrorKind::Data, error)
    }
}

/// Compares the kind and message of errors, but not their sources.
impl PartialEq for ConnectError {
    fn eq(&self, other: &Self) -> bool {
        self.kind == other.kind && self.message == other.message
    }
}

impl Eq for ConnectError {}

impl Error for ConnectError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(&*self.source.as_ref()?.0)
    }
}
