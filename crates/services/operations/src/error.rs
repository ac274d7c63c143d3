//! Why an operation ends early.

use std::fmt;
use std::path::{Path, PathBuf};

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Debug)]
pub enum Error {
    /// A request failed.
    Client(headwater_client::Error),
    /// A file could not be read or written.
    File(PathBuf, std::io::Error),
    /// The operation would do harm or cannot succeed. The text says why, and what to do.
    Refused(String),
}

impl Error {
    /// Returns a function for `map_err` that adds the file's path to an I/O error.
    pub(crate) fn of_file(path: &Path) -> impl FnOnce(std::io::Error) -> Self {
        move |error| Self::File(path.to_owned(), error)
    }

    /// The failure of one part of a request.
    pub(crate) fn about(subject: impl fmt::Display, error: &headwater_client::Error) -> Self {
        Self::Refused(format!("{subject}: {}", Self::Client(error.clone())))
    }
}

impl From<headwater_client::Error> for Error {
    fn from(error: headwater_client::Error) -> Self {
        Self::Client(error)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            // FindCoordinator responses have an empty error message.
            Self::Client(error) => match error.code().filter(|_| error.message().is_empty()) {
                Some(code) => f.write_str(code.message()),
                None => error.fmt(f),
            },
            Self::File(path, error) => write!(f, "{}: {error}", path.display()),
            Self::Refused(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for Error {}

/// The results of a request about several subjects, or the first failure.
pub(crate) fn all<K: fmt::Display, T>(each: headwater_client::admin::Each<K, T>) -> Result<Vec<(K, T)>> {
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
        let error = headwater_client::Error::api(ErrorCode::GroupAuthorizationFailed, Some(String::new()));
        assert_eq!(Error::about("g", &error).to_string(), "g: Group authorization failed.");
    }
}
