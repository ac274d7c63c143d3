//! A regex engine with Java's look-around, backreferences and possessive quantifiers, for patterns
//! from `headwater_java::regex`.
//!
//! A search takes linear time, unless the pattern has look-around, a backreference, or a possessive
//! quantifier that can change its matches. Such a search fails at a limit, so it suits only callers
//! that can report an error. The engine is not in `headwater-java`, because nearly all crates would
//! wait for its dependencies.

mod possessive;

use std::ops::Range;

use regex_syntax::ast::ErrorKind::{UnsupportedBackreference, UnsupportedLookAround};
use regex_syntax::ast::parse::Parser;

/// The maximum number of backtracking steps for one match.
const MAX_BACKTRACKING_STEPS: usize = 100_000;
/// The maximum input size for a regex that needs backtracking. A step limit alone is not enough,
/// because one look-around step can scan the whole text.
const MAX_BACKTRACKING_TEXT_BYTES: usize = 16 << 10;
/// The maximum number of matches in one text for a regex that needs backtracking. Each match has
/// its own step budget, so this limit bounds the total work.
const MAX_BACKTRACKING_MATCHES: usize = 1_000;
/// The maximum number of instructions in a compiled backtracking regex. Each instruction can hold
/// its own automaton, so limiting the automaton size alone is not enough.
const MAX_INSTRUCTIONS: usize = 512;
const MAX_AUTOMATON_BYTES: usize = 128 << 10;

/// A pattern that cannot be compiled. The message is one line, without the pattern.
#[derive(Debug, thiserror::Error)]
pub enum SyntaxError {
    #[error("{}", reason(.0))]
    Linear(regex::Error),
    #[error("{}", reason(.0))]
    Backtracking(Box<fancy_regex::Error>),
    #[error("unrecognized escape sequence")]
    UnsupportedEscape,
}

/// The limit that stopped a backtracking search.
#[derive(Debug, thiserror::Error)]
pub enum LimitError {
    #[error("The regular expression needs more than {MAX_BACKTRACKING_STEPS} backtracking steps.")]
    Steps(#[source] Box<fancy_regex::Error>),
    #[error(
        "Look-around, backreferences and possessive quantifiers need a text of at most \
         {MAX_BACKTRACKING_TEXT_BYTES} bytes."
    )]
    TextLength,
    #[error(
        "Look-around, backreferences and possessive quantifiers allow at most \
         {MAX_BACKTRACKING_MATCHES} matches."
    )]
    Matches,
}

#[derive(Clone, Debug)]
pub enum Regex {
    Linear(regex::Regex),
    Backtracking(Box<fancy_regex::Regex>),
}

/// The groups of one match.
pub enum Captures<'a> {
    Linear(regex::Captures<'a>),
    Backtracking(fancy_regex::Captures<'a, str>),
}

/// Compiles a translated pattern. `max_program_bytes` limits a pattern that needs no backtracking.
pub fn compile(translated: &str, max_program_bytes: usize) -> Result<Regex, SyntaxError> {
    let Some(greedy) = possessive::as_greedy(translated) else {
        return compile_backtracking(translated);
    };
    match compile_linear(&greedy, max_program_bytes) {
        Ok(regex) => Ok(Regex::Linear(regex)),
        Err(_) if has_differing_escape(translated) => Err(SyntaxError::UnsupportedEscape),
        Err(_) if needs_backtracking(translated) => compile_backtracking(translated),
        Err(error) => Err(error),
    }
}

fn compile_backtracking(translated: &str) -> Result<Regex, SyntaxError> {
    fancy_regex::RegexBuilder::new(translated)
        .backtrack_limit(MAX_BACKTRACKING_STEPS)
        .max_prog_size(MAX_INSTRUCTIONS)
        .delegate_size_limit(MAX_AUTOMATON_BYTES)
        .build()
        .map(|regex| Regex::Backtracking(Box::new(regex)))
        .map_err(|error| SyntaxError::Backtracking(Box::new(error)))
}

/// Compiles a translated pattern whose searches cannot fail. Look-around and backreferences are
/// refused.
pub fn compile_linear(
    translated: &str,
    max_program_bytes: usize,
) -> Result<regex::Regex, SyntaxError> {
    regex::RegexBuilder::new(translated)
        .size_limit(max_program_bytes)
        .build()
        .map_err(SyntaxError::Linear)
}

/// Extracts the reason from a regex syntax error: the last line of its message, without the earlier
/// lines that repeat the pattern.
fn reason(error: &dyn std::error::Error) -> String {
    error.to_string().lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
}

/// Whether a pattern has `\h`, `\H` or `\G`, which `fancy-regex` accepts with another meaning than
/// Java.
fn has_differing_escape(pattern: &str) -> bool {
    pattern
        .split(r"\\")
        .any(|part| [r"\h", r"\H", r"\G"].iter().any(|escape| part.contains(escape)))
}

/// Whether a translated pattern has look-around or a numbered backreference.
fn needs_backtracking(pattern: &str) -> bool {
    Parser::new().parse(pattern).is_err_and(|error| {
        matches!(error.kind(), UnsupportedLookAround | UnsupportedBackreference)
    })
}

impl Regex {
    /// The number of groups, including the whole match.
    pub fn group_count(&self) -> usize {
        match self {
            Regex::Linear(regex) => regex.captures_len(),
            Regex::Backtracking(regex) => regex.captures_len(),
        }
    }

    pub fn has_group(&self, name: &str) -> bool {
        match self {
            Regex::Linear(regex) => regex.capture_names().any(|known| known == Some(name)),
            Regex::Backtracking(regex) => regex.capture_names().any(|known| known == Some(name)),
        }
    }

    pub fn is_match(&self, text: &str) -> Result<bool, LimitError> {
        match self {
            Regex::Linear(regex) => Ok(regex.is_match(text)),
            Regex::Backtracking(_) => Ok(self.captures(text)?.is_some()),
        }
    }

    /// Returns the capture groups of the regex's first match in `text`, if there is a match.
    pub fn captures<'a>(&self, text: &'a str) -> Result<Option<Captures<'a>>, LimitError> {
        match self {
            Regex::Linear(regex) => Ok(regex.captures(text).map(Captures::Linear)),
            Regex::Backtracking(_) => self.captures_iter(text)?.next().transpose(),
        }
    }

    pub fn captures_iter<'a>(
        &self,
        text: &'a str,
    ) -> Result<impl Iterator<Item = Result<Captures<'a>, LimitError>>, LimitError> {
        let (linear, backtracking) = match self {
            Regex::Linear(regex) => (Some(regex.captures_iter(text)), None),
            Regex::Backtracking(_) if text.len() > MAX_BACKTRACKING_TEXT_BYTES => {
                return Err(LimitError::TextLength);
            }
            Regex::Backtracking(regex) => (None, Some(regex.captures_iter(text))),
        };
        let backtracking = backtracking.into_iter().flatten().enumerate().map(|(index, found)| {
            if index >= MAX_BACKTRACKING_MATCHES {
                return Err(LimitError::Matches);
            }
            found.map(Captures::Backtracking).map_err(|error| LimitError::Steps(Box::new(error)))
        });
        Ok(linear.into_iter().flatten().map(|it| Ok(Captures::Linear(it))).chain(backtracking))
    }
}

impl<'a> Captures<'a> {
    pub fn group_count(&self) -> usize {
        match self {
            Captures::Linear(captures) => captures.len(),
            Captures::Backtracking(captures) => captures.len(),
        }
    }

    /// The position of the whole match.
    pub fn range(&self) -> Range<usize> {
        match self {
            Captures::Linear(captures) => captures.get_match().range(),
            Captures::Backtracking(captures) => {
                captures.get(0).expect("group 0 is the match").range()
            }
        }
    }

    pub fn get(&self, group: usize) -> Option<&'a str> {
        match self {
            Captures::Linear(captures) => Some(captures.get(group)?.as_str()),
            Captures::Backtracking(captures) => Some(captures.get(group)?.as_str()),
        }
    }

    /// Appends `template` to `result`, replacing group references with the captured text. The
    /// template uses the syntax of the `regex` crate.
    pub fn expand(&self, template: &str, result: &mut String) {
        match self {
            Captures::Linear(captures) => captures.expand(template, result),
            Captures::Backtracking(captures) => captures.expand(template, result),
        }
    }

    pub fn name(&self, group: &str) -> Option<&'a str> {
        match self {
            Captures::Linear(captures) => Some(captures.name(group)?.as_str()),
            Captures::Backtracking(captures) => Some(captures.name(group)?.as_str()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_with_another_meaning_than_in_java_are_refused() {
        for (pattern, is_valid) in [
            (r"(?<=a)\h", false),
            (r"(?<=\G.)", false),
            (r"(?<=a)\\h", true),
            (r"(?<=a)\\\H", false),
        ] {
            assert_eq!(compile(pattern, 1 << 20).is_ok(), is_valid, "{pattern}");
        }
    }

    #[test]
    fn only_a_backtracking_pattern_has_a_limit_on_matches() {
        let text = "a".repeat(MAX_BACKTRACKING_MATCHES + 1);
        for (pattern, first_error) in [("a", None), ("a(?!b)", Some(MAX_BACKTRACKING_MATCHES))] {
            let regex = compile(pattern, 1 << 20).expect("the pattern is valid");
            let mut matches = regex.captures_iter(&text).expect("the text is short");
            assert_eq!(matches.position(|found| found.is_err()), first_error);
        }
    }
}
