//! Why a schema is refused.

use std::fmt::{self, Write};

/// A schema is invalid or above a limit. The message is meant for the user who sent it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct SchemaError {
    message: String,
    is_limit: bool,
}

impl SchemaError {
    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self { message: message.into(), is_limit: false }
    }

    pub(crate) fn limit(message: impl Into<String>) -> Self {
        Self { message: message.into(), is_limit: true }
    }

    /// A syntax error at a byte position of `text`.
    pub(crate) fn syntax(text: &str, position: usize, problem: impl fmt::Display) -> Self {
        let before = &text[..text.floor_char_boundary(position)];
        let line = before.matches('\n').count() + 1;
        let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
        Self::invalid(format!("Syntax error at line {line}, column {column}: {problem}"))
    }

    pub(crate) fn in_reference(self, name: &str) -> Self {
        Self { message: format!("In the reference {}: {}", Quoted(name), self.message), ..self }
    }

    /// True if the schema was refused for its size, depth or complexity.
    pub fn is_limit(&self) -> bool {
        self.is_limit
    }
}

/// A user's text in a message: in quotes, with control characters escaped, and cut off if it is
/// long.
pub(crate) struct Quoted<'a>(pub &'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MAX_CHARS: usize = 200;
        f.write_char('\'')?;
        let mut chars = self.0.chars();
        for c in chars.by_ref().take(MAX_CHARS) {
            if c.is_control() { write!(f, "{}", c.escape_default())? } else { f.write_char(c)? }
        }
        f.write_str(if chars.next().is_some() { "...'" } else { "'" })
    }
}
