//! Why a record was not handled.

use std::any::{Any, type_name};
use std::error::Error;
use std::fmt;

use headwater_client::typed::Unfit;

/// The error of a handler. `?` converts any [`Error`] into one that is retried.
pub struct Failure {
    /// The type of the error, for the `exception-fqcn` headers.
    pub(crate) kind: &'static str,
    pub(crate) error: Box<dyn Error + Send + Sync>,
    pub(crate) is_permanent: bool,
}

impl Failure {
    /// A failure with this message.
    pub fn new(message: impl Into<String>) -> Failure {
        Failure { kind: type_name::<Failure>(), error: message.into().into(), is_permanent: false }
    }

    /// Skips all retries: the record goes straight to the dead-letter topic.
    #[must_use]
    pub fn permanent(self) -> Failure {
        Failure { is_permanent: true, ..self }
    }

    pub(crate) fn unreadable(error: Unfit) -> Failure {
        Failure::from(error).permanent()
    }

    pub(crate) fn panicked(payload: &(dyn Any + Send)) -> Failure {
        let text = payload
            .downcast_ref::<&str>()
            .copied()
            .or(payload.downcast_ref::<String>().map(String::as_str));
        Failure { kind: "panic", ..Failure::new(text.unwrap_or("the handler panicked")) }
    }

    /// The error and its sources, outermost first.
    pub(crate) fn chain(&self) -> impl Iterator<Item = &(dyn Error + 'static)> {
        let outermost: &(dyn Error + 'static) = &*self.error;
        std::iter::successors(Some(outermost), |error| (*error).source())
    }
}

impl<E: Error + Send + Sync + 'static> From<E> for Failure {
    fn from(error: E) -> Failure {
        Failure { kind: type_name::<E>(), error: Box::new(error), is_permanent: false }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error.fmt(f)
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.kind, self.error)?;
        self.chain().skip(1).try_for_each(|cause| write!(f, "\nCaused by: {cause}"))
    }
}
