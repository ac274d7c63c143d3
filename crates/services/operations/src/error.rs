//! Why an operation ends early.

use std::fmt;
use std::path::{Path, PathBuf};

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A request failed.
    #[error("{}", client_message(.0))]
    Client(#[from] headwater_client::Error),
    /// A file could not be read or written.
    #[error("{path}: {1}", path = .0.display())]
    File(PathBuf, std::io::Error),
    /// The operation would do harm or cannot succeed. The text says why, and what to do.
    #[error("{0}")]
    Refused(String),
}

impl Error {
    /// Returns a function for `map_err` that adds the file's path to an I/O error.
    pub(crate) fn of_file(path: &Path) -> impl FnOnce(std::io::Error) -> Self {
        move |error| Self::File(path.to_owned(), error)
    }

    /// Wraps a client error that concerns one item of a request, prefixing its message with the
    /// item's name, `subject`.
    pub(crate) fn about(subject: impl fmt::Display, error: &headwater_client::Error) -> Self {
        Self::Refused(format!("{subject}: {}", Self::Client(error.clone())))
    }
}

fn client_message(error: &headwater_client::Error) -> String {
    // Fall back to the error code's description if the message is empty, as in FindCoordinator
    // responses.
    match error.code().filter(|_| error.message().is_empty()) {
        Some(code) => code.message().to_owned(),
        None => error.to_string(),
    }
}

/// Unwraps the per-resource results of an admin request, or returns the first error with its
/// resource's name.
pub(crate) fn all<K: fmt::Display, T>(
    each: headwater_client::admin::Each<K, T>,
) -> Result<Vec<(K, T)>> {
    let checked = each.into_iter().map(|(subject, result)| match result {
        Ok(value) => Ok((subject, value)),
        Err(error) => Err(Error::about(subject, &error)),
    });
    checked.collect()
}

#[cfg(test)]
mod tests {
    use headwater_client::ErrorCode;

    use super::Error;

    #[test]
    fn an_error_with_an_empty_message_shows_that_of_its_code() {
        let error =
            headwater_client::Error::api(ErrorCode::GroupAuthorizationFailed, Some(String::new()));
        assert_eq!(Error::about("g", &error).to_string(), "g: Group authorization failed.");
    }
}
