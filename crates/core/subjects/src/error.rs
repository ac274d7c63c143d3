//! Schema Registry errors, with Confluent's error codes.

use std::fmt;

use headwater_schema::SchemaError;

use crate::{Subject, VersionSelector};

/// The `error_code` of a response. Its first three digits are the HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorCode {
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    ConfigNotSet = 40408,
    ModeNotSet = 40409,
    IncompatibleSchema = 40901,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidCompatibility = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    ReferenceExists = 42206,
    InvalidSubject = 42208,
    SchemaTooLarge = 42209,
    InvalidRuleSet = 42210,
    ContextNotEmpty = 42211,
}

/// A refused request. The message is meant for the user who sent it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub code: ErrorCode,
    pub message: String,
}

impl Error {
    pub(crate) fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }

    // Keep the wording of the next three error messages, because clients match on it.

    pub(crate) fn subject_not_found(subject: &Subject) -> Self {
        Self::new(ErrorCode::SubjectNotFound, format!("Subject '{subject}' not found."))
    }

    pub(crate) fn version_not_found(version: VersionSelector) -> Self {
        Self::new(ErrorCode::VersionNotFound, format!("Version {version} not found."))
    }

    /// Creates the error for an unknown schema id or GUID.
    pub fn schema_not_found(id: impl fmt::Display) -> Self {
        Self::new(ErrorCode::SchemaNotFound, format!("Schema {id} not found"))
    }
}

impl From<SchemaError> for Error {
    fn from(error: SchemaError) -> Self {
        Self::new(ErrorCode::InvalidSchema, format!("Invalid schema. {error}"))
    }
}
