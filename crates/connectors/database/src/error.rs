//! Errors of the PostgreSQL, MySQL and SQLite drivers, classified by whether the caller should
//! retry, skip the row or stop.

use std::{fmt, io};

use headwater_connect_data::{ConnectError, ErrorKind as ConnectErrorKind};

/// The result of a database operation.
pub type Result<T> = std::result::Result<T, Error>;

/// The class of a database error, which determines how the caller handles it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The same operation may succeed later on a new connection: a restart, a failover, a deadlock,
    /// a full disk.
    Outage,
    /// The database rejects a value or a row. Other rows can still be written.
    BadRow,
    /// A non-retriable error: the user must fix the configuration, the permissions or the table.
    Fatal,
}

/// An invalid name of a table or a column. The caller knows whether a setting or a record is at
/// fault.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// The name has more parts than `DATABASE.SCHEMA.TABLE`.
    #[error("the table name {0:?} has more than three parts")]
    TooManyParts(String),
    /// The database would reject or truncate a name of this length.
    #[error("the name {0:?} is too long for a table or a column")]
    TooLong(String),
    /// The name is empty, or has a character that the database rejects.
    #[error("{0:?} is not a valid name for a table or a column")]
    Invalid(String),
}

/// A failed database operation. Its source is the driver's error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(transparent)]
pub struct Error(ConnectError);

impl Error {
    /// Creates a database error. `kind` determines whether Connect treats it as retriable, as a bad
    /// record, or as fatal.
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self(match kind {
            ErrorKind::Outage => ConnectError::retriable(message),
            ErrorKind::BadRow => ConnectError::data(message),
            ErrorKind::Fatal => ConnectError::fatal(message),
        })
    }

    /// An error that needs a change of the configuration or of the database.
    pub fn fatal(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Fatal, message)
    }

    /// A fatal error that has the message of `source`, and keeps it as its cause.
    pub fn fatal_from(source: impl std::error::Error + Send + Sync + 'static) -> Self {
        Self(ConnectError::from_source(ConnectErrorKind::Fatal, source))
    }

    /// Creates an error for a failure that may be temporary.
    pub fn outage(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Outage, message)
    }

    /// Creates the error for a row that cannot be written to the database.
    pub fn bad_row(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::BadRow, message)
    }

    /// Creates an error from a PostgreSQL ErrorResponse, classified by its SQLSTATE.
    #[must_use]
    pub fn from_sqlstate(code: &str, message: &str) -> Self {
        let kind = match (code.get(..2).unwrap_or_default(), code) {
            // SQLSTATE 57P04 is fatal: the database was dropped.
            (_, "57P04") => ErrorKind::Fatal,
            // Retriable SQLSTATEs: connection failure, transaction rollback, insufficient
            // resources, operator intervention, I/O error, a read-only standby, a timeout, and an
            // object or lock in use.
            ("08" | "40" | "53" | "57", _)
            | (_, "58030" | "25006" | "25P03" | "55006" | "55P03") => ErrorKind::Outage,
            // SQLSTATEs caused by one row: cardinality, data, constraint and view check violations,
            // a trigger's exception, and a row too large for an index.
            ("21" | "22" | "23" | "44", _) | (_, "P0001" | "54000") => ErrorKind::BadRow,
            _ => ErrorKind::Fatal,
        };
        Self::new(kind, format!("{message} (SQLSTATE {code})"))
    }

    /// The error's class, which determines how the caller handles it.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self.0.kind() {
            ConnectErrorKind::Retriable => ErrorKind::Outage,
            ConnectErrorKind::Data => ErrorKind::BadRow,
            _ => ErrorKind::Fatal,
        }
    }

    /// Prefixes the error message with the operation that failed.
    #[must_use]
    pub fn context(self, operation: impl fmt::Display) -> Self {
        Self(self.0.context(operation))
    }

    /// Whether the error is a response of the server, which is then reachable.
    pub(crate) fn is_response(&self) -> bool {
        self.0.find_source().and_then(tokio_postgres::Error::as_db_error).is_some()
            || matches!(self.0.find_source(), Some(mysql_async::Error::Server(_)))
    }

    pub(crate) fn with_source(
        self,
        source: impl std::error::Error + Send + Sync + 'static,
    ) -> Self {
        Self(self.0.with_source(source))
    }
}

impl From<ConnectError> for Error {
    fn from(error: ConnectError) -> Self {
        Self(error)
    }
}

impl From<Error> for ConnectError {
    fn from(error: Error) -> Self {
        error.0
    }
}

/// Whether the database has rejected a row because of other rows: it violates a foreign key, a
/// unique index or an exclusion constraint.
#[must_use]
pub fn is_conflict(error: &ConnectError) -> bool {
    use rusqlite::ffi::{SQLITE_CONSTRAINT_FOREIGNKEY, SQLITE_CONSTRAINT_UNIQUE};

    if let Some(state) = error.find_source().and_then(tokio_postgres::Error::code) {
        return matches!(state.code(), "23001" | "23503" | "23505" | "23P01");
    }
    if let Some(mysql_async::Error::Server(response)) = error.find_source() {
        // The older codes 1216 and 1217 are sent if the user has no privilege on the other table.
        return matches!(response.code, 1062 | 1216 | 1217 | 1451 | 1452);
    }
    let code = error
        .find_source()
        .and_then(rusqlite::Error::sqlite_error)
        .map(|it| it.extended_code.get());
    matches!(code, Some(SQLITE_CONSTRAINT_FOREIGNKEY | SQLITE_CONSTRAINT_UNIQUE))
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        classify_io(&error).with_source(error)
    }
}

fn classify_io(error: &io::Error) -> Error {
    // Treat a TLS error, which rustls wraps in an I/O error, as fatal: a retry would not fix a
    // rejected certificate.
    match error.get_ref().and_then(|cause| cause.downcast_ref::<tokio_rustls::rustls::Error>()) {
        Some(cause) => Error::fatal(format!("TLS failed: {cause}")),
        None => Error::outage(error.to_string()),
    }
}

impl From<tokio_postgres::Error> for Error {
    fn from(error: tokio_postgres::Error) -> Self {
        if let Some(response) = error.as_db_error() {
            return Self::from_sqlstate(response.code().code(), response.message())
                .with_source(error);
        }
        let cause = std::error::Error::source(&error);
        let is_outage = error.is_closed() || cause.is_some_and(is_network_error);
        let message = cause.map_or_else(|| error.to_string(), |cause| format!("{error}: {cause}"));
        Self::new(if is_outage { ErrorKind::Outage } else { ErrorKind::Fatal }, message)
            .with_source(error)
    }
}

/// Whether an error is a network failure. The PostgreSQL driver also uses `io::Error` for messages
/// that it cannot encode or parse, which do not count.
fn is_network_error(cause: &(dyn std::error::Error + 'static)) -> bool {
    let kind = cause.downcast_ref::<io::Error>().map(io::Error::kind);
    kind.is_some_and(|kind| {
        !matches!(kind, io::ErrorKind::InvalidInput | io::ErrorKind::InvalidData)
    })
}

impl From<mysql_async::Error> for Error {
    fn from(error: mysql_async::Error) -> Self {
        use mysql_async::{DriverError, Error as MySql, IoError};
        match &error {
            MySql::Server(response) => {
                let message = format!("{} (error {})", response.message, response.code);
                Self::new(mysql_kind(response.code, &response.state), message)
            }
            MySql::Io(IoError::Io(cause)) if is_packet_too_large(cause) => {
                Self::bad_row("the statement is larger than the server's max_allowed_packet")
            }
            MySql::Io(IoError::Io(cause)) => classify_io(cause),
            MySql::Io(IoError::Tls(cause)) => Self::fatal(format!("TLS failed: {cause}")),
            MySql::Driver(DriverError::LocalInfile(_)) => {
                Self::fatal("LOAD DATA LOCAL INFILE is disabled")
            }
            MySql::Driver(
                cause @ (DriverError::ConnectionClosed | DriverError::PacketOutOfOrder),
            ) => Self::outage(cause.to_string()),
            MySql::Driver(cause) => Self::fatal(cause.to_string()),
            other => Self::fatal(other.to_string()),
        }
        .with_source(error)
    }
}

/// Detects an exceeded `max_allowed_packet` by the error message, because the MySQL driver does not
/// export the error's type.
fn is_packet_too_large(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::Other && error.to_string().contains("max_allowed_packet")
}

fn mysql_kind(code: u16, state: &str) -> ErrorKind {
    match (code, state.get(..2).unwrap_or_default()) {
        // MySQL errors caused by one row: an oversized packet, truncated data, a missing default,
        // an invalid value, a failed CHECK, or a trigger's SIGNAL.
        (1153 | 1265 | 1300 | 1364 | 1366 | 1411 | 1644 | 3819 | 3988, _) | (_, "22" | "23") => {
            ErrorKind::BadRow
        }
        // Retriable MySQL errors: a full disk or table, no memory, too many connections, a lock
        // timeout, a read-only server, or a killed connection.
        (
            1021 | 1037 | 1041 | 1114 | 1203 | 1205 | 1226 | 1290 | 1412 | 1615 | 1836 | 1927
            | 4031,
            _,
        )
        | (_, "08" | "40" | "70") => ErrorKind::Outage,
        _ => ErrorKind::Fatal,
    }
}

impl From<rusqlite::Error> for Error {
    fn from(error: rusqlite::Error) -> Self {
        use rusqlite::ErrorCode as Code;
        let kind = match error.sqlite_error_code() {
            Some(
                Code::DatabaseBusy | Code::DatabaseLocked | Code::DiskFull | Code::SystemIoFailure,
            ) => ErrorKind::Outage,
            Some(Code::ConstraintViolation | Code::TypeMismatch | Code::TooBig) => {
                ErrorKind::BadRow
            }
            _ => ErrorKind::Fatal,
        };
        Self::new(kind, error.to_string()).with_source(error)
    }
}

#[cfg(test)]
mod tests {
    use super::ErrorKind::{BadRow, Fatal, Outage};
    use super::*;

    #[test]
    fn the_drivers_error_is_the_source_of_the_connectors_error() {
        let error = ConnectError::from(
            Error::from(rusqlite::Error::QueryReturnedNoRows).context("Cannot read"),
        );
        assert_eq!(error.to_string(), "Cannot read: Query returned no rows");
        assert_eq!(error.find_source(), Some(&rusqlite::Error::QueryReturnedNoRows));

        let reset = mysql_async::Error::from(io::Error::from(io::ErrorKind::ConnectionReset));
        let error = ConnectError::from(Error::from(reset));
        assert!(error.is_retriable());
        assert_eq!(error.find_source().map(io::Error::kind), Some(io::ErrorKind::ConnectionReset));
    }

    #[test]
    fn error_codes_are_classified_as_outage_bad_row_or_fatal() {
        for (code, kind) in [
            ("57P01", Outage),
            ("40P01", Outage),
            ("53100", Outage),
            ("23505", BadRow),
            ("22021", BadRow),
            ("28P01", Fatal),
            ("42P01", Fatal),
            ("", Fatal),
        ] {
            assert_eq!(Error::from_sqlstate(code, "").kind(), kind, "{code}");
        }
        for (code, state, kind) in [
            (1213, "40001", Outage),
            (1205, "HY000", Outage),
            (1053, "08S01", Outage),
            (1153, "08S01", BadRow),
            (1062, "23000", BadRow),
            (1045, "28000", Fatal),
        ] {
            assert_eq!(mysql_kind(code, state), kind, "{code}");
        }
    }
}
