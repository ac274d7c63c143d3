//! Errors with PostgreSQL's SQLSTATE.

use headwater_sql::postgres::Condition;
use headwater_sql::{ErrorKind, ValueError, ValueErrorKind};

pub type Result<T> = std::result::Result<T, Error>;

/// The SQLSTATE codes, with PostgreSQL's names.
pub mod state {
    pub const SUCCESSFUL_COMPLETION: &str = "00000";
    pub const WARNING: &str = "01000";
    pub const PROTOCOL_VIOLATION: &str = "08P01";
    pub const FEATURE_NOT_SUPPORTED: &str = "0A000";
    pub const CARDINALITY_VIOLATION: &str = "21000";
    pub const DATA_EXCEPTION: &str = "22000";
    pub const NUMERIC_VALUE_OUT_OF_RANGE: &str = "22003";
    pub const DATETIME_FIELD_OVERFLOW: &str = "22008";
    pub const DIVISION_BY_ZERO: &str = "22012";
    pub const INVALID_REGULAR_EXPRESSION: &str = "2201B";
    pub const CHARACTER_NOT_IN_REPERTOIRE: &str = "22021";
    pub const INVALID_PARAMETER_VALUE: &str = "22023";
    pub const INVALID_TEXT_REPRESENTATION: &str = "22P02";
    pub const INVALID_BINARY_REPRESENTATION: &str = "22P03";
    pub const ACTIVE_SQL_TRANSACTION: &str = "25001";
    pub const READ_ONLY_SQL_TRANSACTION: &str = "25006";
    pub const NO_ACTIVE_SQL_TRANSACTION: &str = "25P01";
    pub const IN_FAILED_SQL_TRANSACTION: &str = "25P02";
    pub const IDLE_IN_TRANSACTION_SESSION_TIMEOUT: &str = "25P03";
    pub const INVALID_SQL_STATEMENT_NAME: &str = "26000";
    pub const INVALID_AUTHORIZATION_SPECIFICATION: &str = "28000";
    pub const INVALID_PASSWORD: &str = "28P01";
    pub const DEPENDENT_OBJECTS_STILL_EXIST: &str = "2BP01";
    pub const INVALID_CURSOR_NAME: &str = "34000";
    pub const INVALID_SAVEPOINT_SPECIFICATION: &str = "3B001";
    pub const INVALID_SCHEMA_NAME: &str = "3F000";
    pub const SERIALIZATION_FAILURE: &str = "40001";
    pub const SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION: &str = "42000";
    pub const INSUFFICIENT_PRIVILEGE: &str = "42501";
    pub const SYNTAX_ERROR: &str = "42601";
    pub const AMBIGUOUS_COLUMN: &str = "42702";
    pub const UNDEFINED_COLUMN: &str = "42703";
    pub const UNDEFINED_OBJECT: &str = "42704";
    pub const AMBIGUOUS_ALIAS: &str = "42P09";
    pub const DUPLICATE_ALIAS: &str = "42712";
    pub const GROUPING_ERROR: &str = "42803";
    pub const DATATYPE_MISMATCH: &str = "42804";
    pub const WRONG_OBJECT_TYPE: &str = "42809";
    pub const UNDEFINED_FUNCTION: &str = "42883";
    pub const UNDEFINED_TABLE: &str = "42P01";
    pub const UNDEFINED_PARAMETER: &str = "42P02";
    pub const DUPLICATE_CURSOR: &str = "42P03";
    pub const DUPLICATE_PREPARED_STATEMENT: &str = "42P05";
    pub const DUPLICATE_SCHEMA: &str = "42P06";
    pub const DUPLICATE_TABLE: &str = "42P07";
    pub const INVALID_COLUMN_REFERENCE: &str = "42P10";
    pub const OUT_OF_MEMORY: &str = "53200";
    pub const TOO_MANY_CONNECTIONS: &str = "53300";
    pub const CONFIGURATION_LIMIT_EXCEEDED: &str = "53400";
    pub const PROGRAM_LIMIT_EXCEEDED: &str = "54000";
    pub const STATEMENT_TOO_COMPLEX: &str = "54001";
    pub const OBJECT_NOT_IN_PREREQUISITE_STATE: &str = "55000";
    pub const CANT_CHANGE_RUNTIME_PARAM: &str = "55P02";
    pub const QUERY_CANCELED: &str = "57014";
    pub const ADMIN_SHUTDOWN: &str = "57P01";
    pub const CANNOT_CONNECT_NOW: &str = "57P03";
    pub const SYSTEM_ERROR: &str = "58000";
    pub const SNAPSHOT_TOO_OLD: &str = "72000";
    pub const INTERNAL_ERROR: &str = "XX000";
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub state: &'static str,
    pub message: String,
}

impl Error {
    pub fn new(state: &'static str, message: impl Into<String>) -> Error {
        Error { state, message: message.into() }
    }

    pub fn unsupported(what: impl std::fmt::Display) -> Error {
        let message = format!("Headwater's PostgreSQL port does not support {what}.");
        Error::new(state::FEATURE_NOT_SUPPORTED, message)
    }

    /// Converts an error of the SQL engine. `default` is the state of one with no specific cause.
    pub fn of_sql(error: &headwater_sql::Error, default: &'static str) -> Error {
        let cause = error.cause.as_deref();
        let of_value = cause.and_then(|it| it.downcast_ref()).map(value_state);
        let of_condition =
            cause.and_then(|it| it.downcast_ref()).map(|condition| match condition {
                Condition::UndefinedRelation => state::UNDEFINED_TABLE,
                Condition::DuplicateRelation => state::DUPLICATE_TABLE,
                Condition::UndefinedSchema => state::INVALID_SCHEMA_NAME,
                Condition::DuplicateSchema => state::DUPLICATE_SCHEMA,
                Condition::WrongObjectType => state::WRONG_OBJECT_TYPE,
                Condition::DependentObjects => state::DEPENDENT_OBJECTS_STILL_EXIST,
                Condition::UndefinedColumn => state::UNDEFINED_COLUMN,
                Condition::UndefinedFunction => state::UNDEFINED_FUNCTION,
                Condition::AmbiguousColumn => state::AMBIGUOUS_COLUMN,
                Condition::UngroupedColumn => state::GROUPING_ERROR,
                Condition::InvalidColumnReference => state::INVALID_COLUMN_REFERENCE,
                Condition::ColumnCount => state::SYNTAX_ERROR,
                Condition::DuplicateAlias => state::DUPLICATE_ALIAS,
                Condition::AmbiguousAlias => state::AMBIGUOUS_ALIAS,
                Condition::TypeMismatch => state::DATATYPE_MISMATCH,
                Condition::LimitExceeded => state::PROGRAM_LIMIT_EXCEEDED,
                Condition::TooComplex => state::STATEMENT_TOO_COMPLEX,
                Condition::Unsupported => state::FEATURE_NOT_SUPPORTED,
                Condition::OutOfMemory => state::OUT_OF_MEMORY,
                Condition::UnusableRecord => state::DATA_EXCEPTION,
            });

        let state = match error.kind {
            ErrorKind::Forbidden => state::INSUFFICIENT_PRIVILEGE,
            ErrorKind::Unavailable => state::SYSTEM_ERROR,
            _ => of_value.or(of_condition).unwrap_or(default),
        };
        Error::new(state, error.to_string())
    }
}

fn value_state(error: &ValueError) -> &'static str {
    match error.kind() {
        ValueErrorKind::Malformed | ValueErrorKind::Mismatch => state::INVALID_TEXT_REPRESENTATION,
        ValueErrorKind::Argument => state::INVALID_PARAMETER_VALUE,
        ValueErrorKind::OutOfRange => state::NUMERIC_VALUE_OUT_OF_RANGE,
        ValueErrorKind::NoSuchDay => state::DATETIME_FIELD_OVERFLOW,
        ValueErrorKind::Limit => state::PROGRAM_LIMIT_EXCEEDED,
        ValueErrorKind::DivisionByZero => state::DIVISION_BY_ZERO,
        ValueErrorKind::Cardinality => state::CARDINALITY_VIOLATION,
        _ => state::DATA_EXCEPTION,
    }
}

impl From<ValueError> for Error {
    fn from(error: ValueError) -> Error {
        Error::new(value_state(&error), error.to_string())
    }
}
