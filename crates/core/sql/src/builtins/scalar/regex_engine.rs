//! Regular expressions in Java's syntax. A search takes linear time, unless the pattern has look-around or a backreference.

use std::ops::Range;

use headwater_java::regex::{Ascii, translate};
use regex_syntax::ast::ErrorKind::{UnsupportedBackreference, UnsupportedLookAround};
use regex_syntax::ast::parse::Parser;

use crate::error::ValueError;
use crate::limits::{MAX_BACKTRACKING_MATCHES, MAX_BACKTRACKING_STEPS, MAX_BACKTRACKING_TEXT_BYTES};

const MAX_PROGRAM_BYTES: usize = 1 << 20;
/// Each instruction of a backtracking program can hold an automaton of its own, so both are limited.
const MAX_INSTRUCTIONS: usize = 512;
const MAX_AUTOMATON_BYTES: usize = 128 << 10;

pub(super) enum Regex {
    Linear(regex::Regex),
    Backtracking(Box<fancy_regex::Regex>),
}

/// The groups of one match.
pub(super) enum Captures<'a> {
    Linear(regex::Captures<'a>),
    Backtracking(fancy_regex::Captures<'a, str>),
}

pub(super) fn compile(pattern: &str) -> Result<Regex, String> {
    let invalid = |error: String| {
        let reason =
            error.lines().last().unwrap_or_default().trim_start_matches("error: ").trim_end_matches('.');
        format!("The regular expression '{pattern}' is invalid: {reason}.")
    };
    let translated = translate(pattern, Ascii::Classes);
    match regex::RegexBuilder::new(&translated).size_limit(MAX_PROGRAM_BYTES).build() {
        Ok(regex) => Ok(Regex::Linear(regex)),
        Err(_) if needs_backtracking(&translated) => fancy_regex::RegexBuilder::new(&translated)
            .backtrack_limit(MAX_BACKTRACKING_STEPS)
            .max_prog_size(MAX_INSTRUCTIONS)
            .delegate_size_limit(MAX_AUTOMATON_BYTES)
            .build()
            .map(|regex| Regex::Backtracking(Box::new(regex)))
            .map_err(|error| invalid(error.to_string())),
        Err(error) => Err(invalid(error.to_string())),
    }
}

fn needs_backtracking(pattern: &str) -> bool {
    Parser::new()
        .parse(pattern)
        .is_err_and(|error| matches!(error.kind(), UnsupportedLookAround | UnsupportedBackreference))
}

fn too_many_steps(error: fancy_regex::Error) -> ValueError {
    let message =
        format!("The regular expression needs more than {MAX_BACKTRACKING_STEPS} backtracking steps.");
    ValueError::limit(message).with_source(error)
}

impl Regex {
    /// The number of groups, including the whole match.
    pub fn group_count(&self) -> usize {
        match self {
            Regex::Linear(regex) => regex.captures_len(),
            Regex::Backtracking(regex) => regex.captures_len(),
        }
    }

    /// The first match.
    pub fn captures<'a>(&self, text: &'a str) -> Result<Option<Captures<'a>>, ValueError> {
        match self {
            Regex::Linear(regex) => Ok(regex.captures(text).map(Captures::Linear)),
            Regex::Backtracking(_) => self.captures_iter(text)?.next().transpose(),
        }
    }

    pub fn captures_iter<'a>(
        &self,
        text: &'a str,
    ) -> Result<impl Iterator<Item = Result<Captures<'a>, ValueError>>, ValueError> {
        let (linear, backtracking) = match self {
            Regex::Linear(regex) => (Some(regex.captures_iter(text)), None),
            Regex::Backtracking(_) if text.len() > MAX_BACKTRACKING_TEXT_BYTES => {
                return Err(ValueError::limit(format!(
                    "Look-around and backreferences need a text of at most {MAX_BACKTRACKING_TEXT_BYTES} bytes."
                )));
            }
            Regex::Backtracking(regex) => (None, Some(regex.captures_iter(text))),
        };
        let backtracking = backtracking.into_iter().flatten().enumerate().map(|(index, found)| {
            if index >= MAX_BACKTRACKING_MATCHES {
                return Err(ValueError::limit(format!(
                    "Look-around and backreferences allow at most {MAX_BACKTRACKING_MATCHES} matches."
                )));
            }
            found.map(Captures::Backtracking).map_err(too_many_steps)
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
            Captures::Backtracking(captures) => captures.get(0).expect("group 0 is the match").range(),
        }
    }

    pub fn get(&self, group: usize) -> Option<&'a str> {
        match self {
            Captures::Linear(captures) => Some(captures.get(group)?.as_str()),
            Captures::Backtracking(captures) => Some(captures.get(group)?.as_str()),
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
    fn only_a_backtracking_pattern_has_a_limit_on_matches() {
        let text = "a".repeat(MAX_BACKTRACKING_MATCHES + 1);
        for (pattern, first_error) in [("a", None), ("a(?!b)", Some(MAX_BACKTRACKING_MATCHES))] {
            let regex = compile(pattern).expect("the pattern is valid");
            let mut matches = regex.captures_iter(&text).expect("the text is short");
            assert_eq!(matches.position(|found| found.is_err()), first_error);
        }
    }
}
