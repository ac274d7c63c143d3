//! One reason why a schema cannot read data that was written with another.

use crate::limits::{Budget, Exhausted, MAX_INCOMPATIBILITIES};

/// A control character in an incompatibility message that is later replaced with "new" or "old",
/// depending on which schema is the reader. User text cannot contain it, because `Quoted` escapes
/// control characters.
pub(crate) const READER: &str = "\u{1}";
/// A marker in incompatibility messages that is replaced with "new" or "old", depending on which
/// schema is the writer schema.
pub(crate) const WRITER: &str = "\u{2}";

/// One reason why a reader schema cannot read data of a writer schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incompatibility {
    /// Confluent's `errorType`, such as `TYPE_MISMATCH`. Where Confluent has none, it is
    /// `SCHEMA_TYPE_CHANGED`, `SCHEMA_TOO_COMPLEX` or `AMBIGUOUS_FIELD_ALIAS`.
    pub kind: &'static str,
    /// Where the schemas differ, in Confluent's notation for the schema type. Empty for the kinds
    /// that Confluent reports without a path.
    pub path: String,
    /// The difference between the schemas and its effect, without a full stop.
    pub(crate) problem: String,
    /// How to make the schemas compatible, without a full stop.
    pub(crate) remedy: String,
}

impl Incompatibility {
    pub(crate) fn new(
        kind: &'static str,
        path: impl Into<String>,
        problem: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Self {
        Self { kind, path: path.into(), problem: problem.into(), remedy: remedy.into() }
    }

    /// The cost, in work budget steps, of building and keeping this incompatibility.
    pub(crate) fn cost(&self) -> usize {
        (self.path.len() + self.problem.len() + self.remedy.len()) / 8
    }

    /// Describes the difference between the schemas and its effect. `reader` and `writer` are the
    /// words, "new" or "old", by which the message refers to each schema.
    pub fn description(&self, reader: &str, writer: &str) -> String {
        with_roles(&self.problem, reader, writer)
    }

    /// How to make the schemas compatible.
    pub fn remedy(&self, reader: &str, writer: &str) -> String {
        with_roles(&self.remedy, reader, writer)
    }

    /// Formats this incompatibility for the `messages` array of a registry response. Like
    /// Confluent's, the text resembles JSON but is not valid JSON.
    pub fn message(&self, reader: &str, writer: &str) -> String {
        let place = if self.path.is_empty() {
            String::new()
        } else {
            format!(" (at path '{}')", self.path)
        };
        format!(
            "{{errorType:'{}', description:'{}{place}', additionalInfo:'{}'}}",
            self.kind,
            self.description(reader, writer),
            self.remedy(reader, writer),
        )
    }
}

fn with_roles(sentence: &str, reader: &str, writer: &str) -> String {
    sentence.replace(READER, reader).replace(WRITER, writer)
}

/// Reports a comparison that exceeded its work limit as an incompatibility, so that it cannot pass
/// as compatible.
impl From<Exhausted> for Incompatibility {
    fn from(_: Exhausted) -> Self {
        Self::new(
            "SCHEMA_TOO_COMPLEX",
            "/",
            "The schemas are too complex to compare within the limits on steps and depth",
            "Simplify the schema, or set the compatibility level of the subject to NONE",
        )
    }
}

/// Keeps the first [`MAX_INCOMPATIBILITIES`] findings of a comparison and counts all of them.
#[derive(Default)]
pub(crate) struct Findings {
    kept: Vec<Incompatibility>,
    count: usize,
}

impl Findings {
    pub fn push(&mut self, finding: Incompatibility, budget: &mut Budget) -> Result<(), Exhausted> {
        budget.spend(finding.cost())?;
        self.count += 1;
        if self.kept.len() < MAX_INCOMPATIBILITIES {
            self.kept.push(finding);
        }
        Ok(())
    }

    pub fn count(&self) -> usize {
        self.count
    }

    pub fn into_vec(self) -> Vec<Incompatibility> {
        self.kept
    }
}

/// Two corresponding items in a compatibility check: one from the reader's schema and one from the
/// writer's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Pair<T> {
    pub reader: T,
    pub writer: T,
}

impl<T> Pair<T> {
    pub fn as_ref(&self) -> Pair<&T> {
        Pair { reader: &self.reader, writer: &self.writer }
    }

    pub fn map<U>(self, mut convert: impl FnMut(T) -> U) -> Pair<U> {
        Pair { reader: convert(self.reader), writer: convert(self.writer) }
    }

    pub fn try_map<U, E>(self, mut convert: impl FnMut(T) -> Result<U, E>) -> Result<Pair<U>, E> {
        Ok(Pair { reader: convert(self.reader)?, writer: convert(self.writer)? })
    }

    pub fn swapped(self) -> Self {
        Self { reader: self.writer, writer: self.reader }
    }

    pub fn zip<U>(self, other: Pair<U>) -> Pair<(T, U)> {
        Pair { reader: (self.reader, other.reader), writer: (self.writer, other.writer) }
    }
}
