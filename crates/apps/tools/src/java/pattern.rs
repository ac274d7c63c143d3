//! The subset of Java's regular expressions that RE2 supports.

use headwater_group::regex::{Pattern, SyntaxError};

use crate::console::Thrown;

/// Compiles a regular expression like Java's `Pattern.compile`. Syntax errors have Java's messages
/// where those are easy to derive.
pub fn compile_pattern(text: &str) -> Result<Pattern, Thrown> {
    Pattern::new(text).map_err(|error| {
        let length = text.chars().count();
        let message = if error == SyntaxError::MissingParen {
            format!("Unclosed group near index {length}\n{text}")
        } else if error == SyntaxError::MissingBracket {
            format!("Unclosed character class near index {}\n{text}", length.saturating_sub(1))
        } else if let Some(letter @ ('*' | '+' | '?')) = text.chars().next() {
            format!("Dangling meta character '{letter}' near index 0\n{text}\n^")
        } else {
            error.message(text)
        };
        Thrown::new("java.util.regex.PatternSyntaxException", message)
    })
}
