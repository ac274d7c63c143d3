//! The errors that can occur when storage directories are formatted.

use headwater_tools::releases::FeatureError;

use crate::failure::Failure;

/// Why formatting failed. Kafka's tool prints a different exception for each kind.
#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    /// A `--feature` argument is not `name=level`.
    #[error(transparent)]
    MalformedFeature(FeatureError),
    /// `--release-version` is not a supported release.
    #[error("{0}")]
    UnknownRelease(String),
    /// A directory is formatted with another cluster id or node id.
    #[error("{0}")]
    IdMismatch(String),
    #[error(transparent)]
    Other(#[from] Failure),
}

impl From<FormatError> for Failure {
    fn from(error: FormatError) -> Self {
        Self(error.to_string())
    }
}
