//! Why a record is refused, and where.

use std::fmt;

use crate::error::Quoted;
use crate::limits::{Exhausted, MAX_DEPTH};
use crate::parameters::SchemaType;
use crate::value::Value;

/// The error for a record that does not match its schema or exceeds a limit.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct RecordError {
    /// The path of the invalid value, such as `lines[2].count`. Empty for the record as a whole.
    pub field: String,
    /// The offset in a binary record at which reading stopped.
    pub offset: Option<usize>,
    /// The schema type; `None` if the schema is not known yet.
    kind: Option<SchemaType>,
    problem: String,
    is_limit: bool,
}

impl RecordError {
    /// True if the record was refused for its size, depth or complexity.
    pub fn is_limit(&self) -> bool {
        self.is_limit
    }
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.kind {
            Some(SchemaType::Avro) => "Invalid Avro record",
            Some(SchemaType::Json) => "Invalid JSON record",
            Some(SchemaType::Protobuf) => "Invalid Protobuf record",
            None => "Invalid record",
        })?;
        if let Some(offset) = self.offset {
            write!(f, " at byte {offset}")?;
        }
        if !self.field.is_empty() {
            write!(f, " in the field {}", Quoted(&self.field))?;
        }
        write!(f, ": {}", self.problem)
    }
}

/// An error in decoding or encoding a record. It collects the path of the invalid value as it
/// propagates.
#[derive(Debug, thiserror::Error)]
#[error("The record is invalid: {}.", .0.problem)]
pub struct Stop(Box<Details>);

impl From<Stop> for String {
    fn from(error: Stop) -> String {
        error.to_string()
    }
}

#[derive(Debug)]
struct Details {
    problem: String,
    /// The path segments of the invalid value, innermost first.
    path: Vec<String>,
    offset: Option<usize>,
    cause: Cause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Mismatch,
    Ambiguity,
    Limit,
}

pub(crate) type Walked<T = ()> = Result<T, Stop>;

impl Stop {
    #[cold]
    pub(crate) fn in_field(mut self, name: &str) -> Self {
        self.0.path.push(format!(".{name:.200}"));
        self
    }

    /// Adds an array index or a map key to the error's path.
    #[cold]
    pub(crate) fn in_item(mut self, index: impl fmt::Display) -> Self {
        self.0.path.push(format!("[{index:.200}]"));
        self
    }

    pub(crate) fn at(mut self, offset: usize) -> Self {
        self.0.offset = Some(offset);
        self
    }

    /// True if the record was refused for its size, depth or complexity.
    pub fn is_limit(&self) -> bool {
        self.0.cause == Cause::Limit
    }

    /// Whether the error is only a mismatch between value and type, so that another alternative,
    /// such as a union branch, may be tried.
    pub(crate) fn is_mismatch(&self) -> bool {
        self.0.cause == Cause::Mismatch
    }

    /// The number of path segments that the error has collected so far.
    pub(crate) fn depth(&self) -> usize {
        self.0.path.len()
    }

    pub(crate) fn finish(self, kind: impl Into<Option<SchemaType>>) -> RecordError {
        let Details { problem, path, offset, cause } = *self.0;
        let field: String = path.into_iter().rev().collect();
        let field = field.strip_prefix('.').unwrap_or(&field).to_owned();
        RecordError { field, offset, kind: kind.into(), problem, is_limit: cause == Cause::Limit }
    }
}

#[cold]
pub(crate) fn stop(problem: impl fmt::Display) -> Stop {
    Stop(Box::new(Details {
        problem: problem.to_string(),
        path: Vec::new(),
        offset: None,
        cause: Cause::Mismatch,
    }))
}

#[cold]
pub(crate) fn above_limit(problem: impl fmt::Display) -> Stop {
    let mut stop = stop(problem);
    stop.0.cause = Cause::Limit;
    stop
}

/// The error for input that can be interpreted in two ways.
#[cold]
pub(crate) fn ambiguous(problem: impl fmt::Display) -> Stop {
    let mut stop = stop(problem);
    stop.0.cause = Cause::Ambiguity;
    stop
}

#[cold]
pub(crate) fn too_complex(_: Exhausted) -> Stop {
    above_limit(format_args!(
        "checking it takes too many steps for its size, or leads more than {MAX_DEPTH} levels deep \
         into the schema"
    ))
}

#[cold]
pub(crate) fn mismatch(expected: impl fmt::Display, found: &Value) -> Stop {
    stop(format_args!("expected {expected}, found {}", Found(found)))
}

#[cold]
pub(crate) fn missing_field(name: &str) -> Stop {
    stop("the field is required but missing").in_field(name)
}

#[cold]
pub(crate) fn unknown_field(name: &str, owner: &str) -> Stop {
    stop(format_args!("{} has no such field", Quoted(owner))).in_field(name)
}

/// Formats a value for an error message, in bounded length and time.
pub(crate) struct Found<'a>(pub &'a Value);

impl fmt::Display for Found<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Value::Null | Value::Bool(_) => self.0.fmt(f),
            Value::Number(digits) if digits.len() > 60 => write!(f, "the number {digits:.60}..."),
            Value::Number(digits) => write!(f, "the number {digits}"),
            Value::String(text) => write!(f, "the string {}", Quoted(text)),
            Value::Array(_) => f.write_str("an array"),
            Value::Object(_) => f.write_str("an object"),
        }
    }
}
