//! The errors of statements and of single values.

use std::fmt;
use std::sync::Arc;

use headwater_java::date_time_formatter;
use headwater_schema::binary::DecodeError;
use headwater_topology::{BuildError, FormatError};
use strsim::osa_distance;

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// A place in a statement. Lines and columns count from 1, columns in characters.
///
/// All positions compare equal, so that comparing two expressions ignores their location in the
/// statement.
#[derive(Clone, Copy, Debug, Default, Eq)]
pub struct Position {
    pub line: u32,
    pub column: u32,
    /// The length of the token, in characters.
    pub length: u32,
}

impl PartialEq for Position {
    fn eq(&self, _: &Position) -> bool {
        true
    }
}

/// A statement error with a message for the user. `Display` puts the line and column first.
#[derive(Clone, Debug, thiserror::Error)]
pub struct Error {
    pub kind: ErrorKind,
    pub message: String,
    pub position: Option<Position>,
    /// The underlying error. The message already includes its text.
    pub cause: Option<Arc<dyn std::error::Error + Send + Sync>>,
}

/// The category of an [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The statement is wrong, or above a limit.
    Statement,
    /// A call to [`Topics`](crate::Topics) or [`Host`](crate::Host) failed.
    Unavailable,
    /// The user is not authorized for a call to [`Topics`](crate::Topics) or [`Host`](crate::Host).
    Forbidden,
    /// A record does not match the column types that were inferred for a
    /// [provisional](crate::Select::provisional) query.
    Misfit,
}

/// The [`Error::cause`] of errors that clients tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Condition {
    #[error("undefined relation")]
    UndefinedRelation,
    #[error("duplicate relation")]
    DuplicateRelation,
    #[error("undefined schema")]
    UndefinedSchema,
    #[error("duplicate schema")]
    DuplicateSchema,
    #[error("wrong object type")]
    WrongObjectType,
    #[error("dependent objects")]
    DependentObjects,
    #[error("undefined column")]
    UndefinedColumn,
    #[error("undefined function")]
    UndefinedFunction,
    #[error("ambiguous column")]
    AmbiguousColumn,
    #[error("ungrouped column")]
    UngroupedColumn,
    #[error("invalid column reference")]
    InvalidColumnReference,
    #[error("wrong number of columns")]
    ColumnCount,
    #[error("duplicate alias")]
    DuplicateAlias,
    #[error("ambiguous alias")]
    AmbiguousAlias,
    #[error("type mismatch")]
    TypeMismatch,
    #[error("limit exceeded")]
    LimitExceeded,
    #[error("statement too complex")]
    TooComplex,
    #[error("unsupported SQL")]
    Unsupported,
    #[error("out of memory")]
    OutOfMemory,
    #[error("unusable record")]
    UnusableRecord,
}

impl Error {
    pub fn new(message: impl Into<String>) -> Error {
        Error { kind: ErrorKind::Statement, message: message.into(), position: None, cause: None }
    }

    pub(crate) fn at(position: Position, message: impl Into<String>) -> Error {
        Error::new(message).or_at(position)
    }

    pub fn unavailable(message: impl Into<String>) -> Error {
        Error { kind: ErrorKind::Unavailable, ..Error::new(message) }
    }

    pub fn forbidden(message: impl Into<String>) -> Error {
        Error { kind: ErrorKind::Forbidden, ..Error::new(message) }
    }

    /// Creates an error that has the message of its cause.
    pub fn from_cause(
        kind: ErrorKind,
        cause: impl std::error::Error + Send + Sync + 'static,
    ) -> Error {
        Error { kind, ..Error::new(cause.to_string()) }.with_cause(cause)
    }

    #[must_use]
    pub fn with_cause(self, cause: impl std::error::Error + Send + Sync + 'static) -> Error {
        Error { cause: Some(Arc::new(cause)), ..self }
    }

    pub(crate) fn is_undefined_function(&self) -> bool {
        self.cause.as_ref().and_then(|it| it.downcast_ref()) == Some(&Condition::UndefinedFunction)
    }

    /// Whether the statement may be right in PostgreSQL.
    pub(crate) fn is_unsupported(&self) -> bool {
        self.is_undefined_function()
            || self.cause.as_ref().and_then(|it| it.downcast_ref()) == Some(&Condition::Unsupported)
    }

    /// Sets the error's position in the statement, unless it has one.
    pub(crate) fn or_at(self, position: Position) -> Error {
        Error { position: self.position.or(Some(position).filter(|it| it.line > 0)), ..self }
    }

    /// The line of the statement that has the error, and below it a line that marks the word. A
    /// long line is cut around the word.
    pub fn excerpt(&self, statement: &str) -> Option<String> {
        const CONTEXT: usize = 60;
        let position = self.position?;
        let line = statement.lines().nth(position.line as usize - 1)?;
        let column = (position.column as usize).saturating_sub(1);
        let skipped = column.saturating_sub(CONTEXT);
        let length = (position.length as usize).clamp(1, CONTEXT);
        let shown: String =
            line.chars().skip(skipped).take(column - skipped + length + CONTEXT).collect();
        Some(format!(
            "{}\n{}{}",
            shown.replace('\t', " "),
            " ".repeat(column - skipped),
            "^".repeat(length)
        ))
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(Position { line, column, .. }) = self.position {
            write!(f, "line {line}:{column}: ")?;
        }
        f.write_str(&self.message)
    }
}

impl From<BuildError> for Error {
    fn from(error: BuildError) -> Error {
        Error::from_cause(ErrorKind::Statement, error)
    }
}

/// Why a value cannot be computed, deserialized or serialized. It is boxed, so that results stay
/// small on per-record paths.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct ValueError(Box<Details>);

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct Details {
    kind: ValueErrorKind,
    /// The complete error message for the user. The underlying error need not be printed as well.
    message: String,
    source: Option<Box<dyn std::error::Error + Send + Sync>>,
}

/// The category of a [`ValueError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ValueErrorKind {
    /// Bytes or text are not valid in their encoding.
    Malformed,
    /// A value does not convert to a type, or a schema does not allow it.
    Mismatch,
    /// A function does not accept an argument, such as a pattern or a unit.
    Argument,
    /// A number, date or time is outside the range of its type.
    OutOfRange,
    /// A result, or the work for it, exceeds a limit.
    Limit,
    DivisionByZero,
    /// A scalar subquery has several rows.
    Cardinality,
    /// A text has the form of a date, but the calendar has no such day.
    NoSuchDay,
}

impl ValueError {
    #[cold]
    fn new(kind: ValueErrorKind, message: String) -> ValueError {
        ValueError(Box::new(Details { kind, message, source: None }))
    }

    pub(crate) fn malformed(message: impl Into<String>) -> ValueError {
        ValueError::new(ValueErrorKind::Malformed, message.into())
    }

    pub(crate) fn mismatch(message: impl Into<String>) -> ValueError {
        ValueError::new(ValueErrorKind::Mismatch, message.into())
    }

    pub(crate) fn argument(message: impl Into<String>) -> ValueError {
        ValueError::new(ValueErrorKind::Argument, message.into())
    }

    pub(crate) fn out_of_range(message: impl Into<String>) -> ValueError {
        ValueError::new(ValueErrorKind::OutOfRange, message.into())
    }

    pub(crate) fn limit(message: impl Into<String>) -> ValueError {
        ValueError::new(ValueErrorKind::Limit, message.into())
    }

    pub(crate) fn cardinality(message: impl Into<String>) -> ValueError {
        ValueError::new(ValueErrorKind::Cardinality, message.into())
    }

    pub(crate) fn division_by_zero() -> ValueError {
        ValueError::new(ValueErrorKind::DivisionByZero, "Division by zero.".to_owned())
    }

    /// The kind and the message, as a value that a column can have.
    pub(crate) fn to_text(&self) -> String {
        format!("{:?} {}", self.0.kind, self.0.message)
    }

    pub(crate) fn of_text(text: &str) -> ValueError {
        use ValueErrorKind::*;
        let (name, message) = text.split_once(' ').expect("it begins with its kind");
        let kinds =
            [Malformed, Mismatch, OutOfRange, Limit, DivisionByZero, Cardinality, NoSuchDay];
        let kind = kinds.into_iter().find(|kind| format!("{kind:?}") == name);
        ValueError::new(kind.unwrap_or(Argument), message.to_owned())
    }

    pub(crate) fn with_kind(mut self, kind: ValueErrorKind) -> ValueError {
        self.0.kind = kind;
        self
    }

    pub(crate) fn with_source(
        mut self,
        source: impl std::error::Error + Send + Sync + 'static,
    ) -> ValueError {
        self.0.source = Some(Box::new(source));
        self
    }

    /// Prefixes the error message with a field name.
    pub(crate) fn in_field(self, name: &str) -> ValueError {
        self.with_prefix(format_args!("{name}:"))
    }

    pub(crate) fn with_prefix(mut self, prefix: fmt::Arguments<'_>) -> ValueError {
        self.0.message = format!("{prefix} {}", self.0.message);
        self
    }

    pub fn kind(&self) -> ValueErrorKind {
        self.0.kind
    }
}

impl From<DecodeError> for ValueError {
    fn from(error: DecodeError) -> ValueError {
        let kind = if error.is_limit() { ValueErrorKind::Limit } else { ValueErrorKind::Malformed };
        ValueError::new(kind, error.to_string()).with_source(error)
    }
}

impl From<date_time_formatter::Error> for ValueError {
    fn from(error: date_time_formatter::Error) -> ValueError {
        let kind = match error {
            date_time_formatter::Error::Parse { .. } => ValueErrorKind::Mismatch,
            date_time_formatter::Error::OutOfRange(_) => ValueErrorKind::OutOfRange,
            _ => ValueErrorKind::Argument,
        };
        ValueError::new(kind, error.to_string()).with_source(error)
    }
}

impl From<ValueError> for FormatError {
    fn from(error: ValueError) -> FormatError {
        FormatError::Invalid(error.0.message)
    }
}

impl From<ValueError> for Error {
    fn from(error: ValueError) -> Error {
        Error::from_cause(ErrorKind::Statement, error)
    }
}

/// Returns the hint ` Did you mean X?`, where X is the candidate most similar to a misspelled word.
/// Returns an empty string if none is similar enough.
pub fn suggestion<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> String {
    suggestion_with(word, candidates, ", in backquotes")
}

/// Like [`suggestion`], with `quoting_advice` after a candidate that is not in upper case.
pub(crate) fn suggestion_with<'a>(
    word: &str,
    candidates: impl IntoIterator<Item = &'a str>,
    quoting_advice: &str,
) -> String {
    const MAX_WORD_BYTES: usize = 100;
    if word.len() > MAX_WORD_BYTES {
        return String::new();
    }
    let upper = word.to_uppercase();
    let similar =
        candidates.into_iter().filter(|candidate| candidate.len().abs_diff(word.len()) <= 3);
    let nearest =
        similar.map(|candidate| (osa_distance(&upper, &candidate.to_uppercase()), candidate)).min();
    match nearest
        .filter(|(distance, _)| *distance <= (word.len() / 3).clamp(1, 3) && *distance < word.len())
    {
        Some((_, name)) if name != name.to_uppercase() => {
            format!(" Did you mean `{name}`{quoting_advice}?")
        }
        Some((_, name)) => format!(" Did you mean {name}?"),
        None => String::new(),
    }
}
