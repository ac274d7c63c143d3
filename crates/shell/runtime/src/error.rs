//! I/O errors that name the operation and its path or address.

use std::fmt::{Debug, Display};
use std::io;

/// Adds the failed operation and its target to an I/O error. It is wrapped in an [`io::Error`] of
/// the same kind as the original.
#[derive(Debug, thiserror::Error)]
#[error("{operation} {object}: {source}")]
struct Context {
    operation: &'static str,
    object: String,
    source: io::Error,
}

/// Wraps an I/O error with the name of the failed operation and its target, keeping the error's
/// `ErrorKind`.
pub(crate) fn context(
    operation: &'static str,
    object: impl Display,
    source: impl Into<io::Error>,
) -> io::Error {
    let source = source.into();
    io::Error::new(source.kind(), Context { operation, object: object.to_string(), source })
}
