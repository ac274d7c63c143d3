//! Regular expressions for topic subscriptions: RE2 syntax, matched in linear time.
//!
//! Kafka uses RE2/J. An expression is parsed with that library's rules and error messages, then
//! translated for the `regex` crate, which lacks `\Q…\E` and octal escapes and accepts some syntax
//! that RE2/J rejects.
//!
//! The nesting of an expression is limited by [`MAX_NESTING`], and its compiled size by
//! [`MAX_PROGRAM_BYTES`]. Kafka has no such limits.

mod class;
mod translate;

use regex::{Regex, RegexBuilder};

/// The maximum nesting depth of parentheses in a regular expression.
pub const MAX_NESTING: u32 = 200;
/// The maximum size of a compiled subscription regex. It is enough for several hundred thousand
/// literal characters, or for a long name repeated 1,000 times.
pub const MAX_PROGRAM_BYTES: usize = 2 << 20;
/// The maximum size of the DFA cache of one search.
const MAX_CACHE_BYTES: usize = 1 << 20;

/// An error in an expression, displayed with RE2/J's message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SyntaxError {
    #[error("missing closing ]")]
    MissingBracket,
    #[error("missing closing )")]
    MissingParen,
    #[error("regexp/syntax: internal error")]
    UnexpectedParen,
    #[error("invalid character class range")]
    Range,
    #[error("invalid escape sequence")]
    Escape,
    #[error("trailing backslash at end of expression")]
    TrailingBackslash,
    #[error("missing argument to repetition operator")]
    Repeat,
    #[error("invalid nested repetition operator")]
    NestedRepeat,
    #[error("invalid repeat count")]
    RepeatCount,
    #[error("invalid or unsupported Perl syntax")]
    Perl,
    #[error("invalid named capture")]
    NamedCapture,
    #[error("duplicate capture group name")]
    DuplicateName,
    #[error("expression too large")]
    TooLarge,
}

impl SyntaxError {
    /// The message that goes with INVALID_REGULAR_EXPRESSION
    /// (`Utils.throwIfRegularExpressionIsInvalid`).
    #[must_use]
    pub fn message(self, expression: &str) -> String {
        format!("SubscribedTopicRegex `{expression}` is not a valid regular expression: {self}.")
    }
}

/// A compiled regular expression for matching the topic names of a subscription.
#[derive(Clone, Debug)]
pub struct Pattern(Regex);

impl Pattern {
    /// Compiles an expression.
    ///
    /// # Errors
    /// The first syntax error, or an exceeded limit.
    pub fn new(text: &str) -> Result<Self, SyntaxError> {
        build(text).map(Self)
    }

    /// Whether the whole topic name matches.
    #[must_use]
    pub fn matches(&self, topic: &str) -> bool {
        self.0.is_match(topic)
    }
}

fn build(text: &str) -> Result<Regex, SyntaxError> {
    let translated = translate::translate(text)?;
    RegexBuilder::new(&format!(r"\A(?:{translated})\z"))
        .size_limit(MAX_PROGRAM_BYTES)
        .dfa_size_limit(MAX_CACHE_BYTES)
        .nest_limit(MAX_NESTING + 10)
        .build()
        .map_err(|error| match error {
            regex::Error::CompiledTooBig(_) => SyntaxError::TooLarge,
            // The earlier translation has caught all syntax errors but two: an unknown Unicode
            // script name, and a repetition after a group that only sets flags, such as `(?i)*`.
            _ if translated.contains(r"\p{") || translated.contains(r"\P{") => SyntaxError::Range,
            _ => SyntaxError::Repeat,
        })
}
