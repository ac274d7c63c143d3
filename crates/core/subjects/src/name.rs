//! Names of subjects, contexts and versions.
//!
//! A subject `s` in the context `.c` is written `:.c:s`; in the default context `.` it is written
//! `s`. A name without its last part (`:.c:`, or the empty string) is the context itself, which can
//! have a configuration and a mode.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Error, ErrorCode};

/// The longest subject name that a write accepts, in bytes.
const MAX_SUBJECT_BYTES: usize = 4096;

/// A namespace of subjects and ids. Its name begins with a dot.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Context(Arc<str>);

impl Context {
    /// The name of the default context.
    pub const DEFAULT: &str = ".";
    /// The name of the global schema context. All other contexts fall back to its configuration and
    /// mode.
    pub(crate) const GLOBAL: &str = ".__GLOBAL";

    /// Parses a context name, written as `c`, `.c` or `:.c:`.
    pub fn new(name: &str) -> Self {
        let name = name.trim_matches(':');
        Self(format!(".{}", name.strip_prefix('.').unwrap_or(name)).into())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the subject `name` qualified with this schema context. If `name` already specifies a
    /// context, that one is kept.
    pub fn subject(&self, name: &str) -> Subject {
        qualify(&self.0, name)
    }
}

impl Default for Context {
    fn default() -> Self {
        Self::new(Self::DEFAULT)
    }
}

impl std::borrow::Borrow<str> for Context {
    fn borrow(&self) -> &str {
        &self.0
    }
}

/// A qualified subject name in normal form. The default value is the default context itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject(Arc<str>);

fn split(name: &str) -> (&str, &str) {
    match name.strip_prefix(':').filter(|rest| rest.starts_with('.')) {
        Some(rest) => rest.split_once(':').unwrap_or((rest, "")),
        None => (Context::DEFAULT, name),
    }
}

fn qualify(context: &str, name: &str) -> Subject {
    let (context, name) = if name.starts_with(":.") { split(name) } else { (context, name) };
    // Omit the default context's prefix, unless the name itself starts with `:.`: without the
    // prefix, `:.::.c:s` would be parsed as a subject in context `.c`.
    if context == Context::DEFAULT && !name.starts_with(":.") {
        return Subject(name.into());
    }
    Subject(format!(":{context}:{name}").into())
}

impl Subject {
    pub fn new(name: &str) -> Self {
        qualify(Context::DEFAULT, name)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn context(&self) -> &str {
        split(&self.0).0
    }

    /// The name without its context.
    pub fn unqualified(&self) -> &str {
        split(&self.0).1
    }

    /// True if this names a whole context.
    pub fn is_context(&self) -> bool {
        self.unqualified().is_empty()
    }

    /// The topic of a subject that follows the topic name strategy: `orders` for `orders-key` and
    /// `orders-value`.
    pub fn topic(&self) -> Option<&str> {
        let name = self.unqualified();
        name.strip_suffix("-value")
            .or_else(|| name.strip_suffix("-key"))
            .filter(|topic| !topic.is_empty())
    }

    /// Resolves a subject name from a reference or an alias, relative to this subject's context.
    pub fn sibling(&self, name: &str) -> Self {
        qualify(self.context(), name)
    }

    /// Whether `subject` equals this subject or, if this is a schema context, belongs to that
    /// context.
    pub(crate) fn contains(&self, subject: &Self) -> bool {
        let is_its_context =
            self.context() == subject.context() || self.context() == Context::GLOBAL;
        self == subject || self.is_context() && is_its_context
    }

    /// Rejects subject names that are invalid in a write request.
    pub(crate) fn validate(&self) -> Result<(), Error> {
        let problem = if self.0.len() > MAX_SUBJECT_BYTES {
            format!("it is longer than {MAX_SUBJECT_BYTES} bytes")
        } else if self.0.contains(char::is_control) {
            "it contains a control character".to_owned()
        } else if matches!(
            self.unqualified(),
            "__GLOBAL" | "__EMPTY" | crate::record::MAX_ID_SUBJECT
        ) {
            format!("the name '{}' is reserved", self.unqualified())
        } else {
            return Ok(());
        };
        Err(Error::new(ErrorCode::InvalidSubject, format!("The subject is invalid: {problem}.")))
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Serialize for Subject {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Subject {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::new(&Option::<String>::deserialize(deserializer)?.unwrap_or_default()))
    }
}

/// The `subjectPrefix` parameter of a list request. It matches subject names by prefix within one
/// context, or in all contexts if it begins with `:*:`.
#[derive(Clone, Debug)]
pub struct SubjectPrefix {
    /// The context to list; `None` matches every context.
    context: Option<String>,
    beginning: String,
}

impl SubjectPrefix {
    /// Parses the `subjectPrefix` of a request to `context`. Without a prefix, a request to the
    /// default context lists all contexts.
    pub fn new(context: &Context, prefix: Option<&str>) -> Self {
        let is_default = context.as_str() == Context::DEFAULT;
        let prefix = prefix.unwrap_or(":*:");
        match prefix.strip_prefix(":*:") {
            Some(beginning) if is_default => {
                Self { context: None, beginning: beginning.to_owned() }
            }
            wildcard => {
                let subject = context.subject(wildcard.unwrap_or(prefix));
                Self {
                    context: Some(subject.context().to_owned()),
                    beginning: subject.unqualified().to_owned(),
                }
            }
        }
    }

    pub(crate) fn matches(&self, subject: &Subject) -> bool {
        self.context.as_ref().is_none_or(|context| context == subject.context())
            && subject.unqualified().starts_with(&self.beginning)
    }
}

/// A version in a path: a positive number, or `latest` or `-1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VersionSelector {
    /// The highest version that is not deleted.
    Latest,
    Number(i32),
}

impl FromStr for VersionSelector {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text.trim().parse() {
            Ok(-1) => Ok(Self::Latest),
            Ok(number @ 1..) => Ok(Self::Number(number)),
            _ if text.trim().eq_ignore_ascii_case("latest") => Ok(Self::Latest),
            _ => Err(Error::new(
                ErrorCode::InvalidVersion,
                format!(
                    "The version '{text}' is invalid: use a number from 1 to {}, or 'latest'.",
                    i32::MAX
                ),
            )),
        }
    }
}

impl fmt::Display for VersionSelector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => f.write_str("-1"),
            Self::Number(number) => number.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_one_normal_form() {
        let cases = [
            ("s", "s", ".", "s"),
            (":.:s", "s", ".", "s"),
            (":.c:s", ":.c:s", ".c", "s"),
            (":.c", ":.c:", ".c", ""),
            (":x", ":x", ".", ":x"),
            (":.c:a:b", ":.c:a:b", ".c", "a:b"),
            (":.::.c:s", ":.::.c:s", ".", ":.c:s"),
        ];
        for (name, normal, context, unqualified) in cases {
            let subject = Subject::new(name);
            assert_eq!(
                (subject.as_str(), subject.context(), subject.unqualified()),
                (normal, context, unqualified)
            );
            assert_eq!(Subject::new(normal), subject);
        }
    }

    #[test]
    fn prefixes_stay_in_their_context() {
        let matches = |context, prefix, name| {
            SubjectPrefix::new(&Context::new(context), prefix).matches(&Subject::new(name))
        };
        assert!(
            matches(".", None, ":.c:s")
                && matches(".", Some(":*:s"), ":.c:st")
                && matches("c", None, ":.c:s")
        );
        assert!(
            !matches(".", Some(""), ":.c:s")
                && !matches("c", None, "s")
                && !matches(".", Some(":.c:t"), ":.c:s")
        );
    }
}
