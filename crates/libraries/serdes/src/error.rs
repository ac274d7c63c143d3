//! The crate's errors, classified by how the caller should handle them.

use headwater_client::ErrorKind;
use headwater_client::typed::{FormatError, Unfit};
use headwater_schema::{RecordError, SchemaError};

/// The result of this crate's functions.
pub type Result<T> = std::result::Result<T, Error>;

/// Why a call failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A setting is invalid or not supported.
    #[error("{0}")]
    Config(String),
    /// No URL led to a registry that could serve the request. A later attempt may succeed.
    #[error("{0}")]
    Unavailable(String),
    /// The registry refused the request.
    #[error("{message} (error code {code})")]
    Refused {
        /// The HTTP status.
        status: u16,
        /// The registry's `error_code`, such as 40401 for an unknown subject.
        code: i32,
        /// The registry's message.
        message: String,
    },
    /// A schema is invalid, above a limit, or of the wrong format.
    #[error("{0}")]
    Schema(String),
    /// A record or a value does not fit its schema.
    #[error("{0}")]
    Record(String),
}

impl Error {
    /// True if the registry does not have the subject, the version or the schema.
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::Refused { code: 40401..=40403, .. })
    }

    /// True if a registration was refused because the schema is incompatible with earlier versions.
    pub fn is_incompatible(&self) -> bool {
        matches!(self, Self::Refused { status: 409, .. })
    }

    /// True if the record or its schema is at fault, so that a consumer may skip the record.
    /// Otherwise the registry, the network or the credentials are, and the same record can be read
    /// later.
    pub fn is_bad_data(&self) -> bool {
        matches!(self, Self::Schema(_) | Self::Record(_) | Self::Refused { status: 409 | 422, .. })
            || self.is_not_found()
    }
}

impl From<SchemaError> for Error {
    fn from(error: SchemaError) -> Self {
        Self::Schema(error.to_string())
    }
}

impl From<RecordError> for Error {
    fn from(error: RecordError) -> Self {
        Self::Record(error.to_string())
    }
}

impl From<Error> for headwater_client::Error {
    fn from(error: Error) -> Self {
        let kind = match error {
            Error::Unavailable(_) => ErrorKind::Disconnected,
            _ if error.is_bad_data() => ErrorKind::Serialization,
            _ => ErrorKind::Config,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<Error> for FormatError {
    fn from(error: Error) -> Self {
        if error.is_bad_data() {
            Self::Unfit(Unfit(error.to_string()))
        } else {
            Self::Failed(error.into())
        }
    }
}
