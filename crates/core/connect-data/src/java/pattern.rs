//! Regular expressions and their replacement strings.

use headwater_java::regex::{Ascii, translate, translate_for_backtracking};
use headwater_java_regex::{LimitError, Regex, SyntaxError};

use crate::{ConnectError, ErrorKind, Result};

/// The size limit of a compiled regular expression, equal to the `regex` crate's default.
const MAX_PROGRAM_BYTES: usize = 10 << 20;

/// Translates a Java regular expression for the `regex` crate. Unlike in Java, `\w` matches all
/// Unicode letters; existing table and column lists rely on that. A pattern that does not compile
/// that way, such as `[\w-.]` or one with look-around, has Java's ASCII classes.
fn translated(pattern: &str, translate: fn(&str, Ascii) -> String) -> String {
    let unicode = translate(pattern, Ascii::Nothing);
    let ascii = translate(pattern, Ascii::Classes);
    if unicode == ascii || regex::Regex::new(&unicode).is_ok() { unicode } else { ascii }
}

fn compile(pattern: &str) -> Result<Regex> {
    headwater_java_regex::compile(pattern, MAX_PROGRAM_BYTES).map_err(invalid_regex)
}

fn invalid_regex(error: SyntaxError) -> ConnectError {
    ConnectError::from_source(ErrorKind::Config, error).context("Invalid regex")
}

/// Compiles a Java regular expression so that it must match the whole input, as with
/// `Matcher.matches`. An invalid pattern gives a configuration error with a one-line message.
///
/// Patterns with look-around or backreferences are rejected at compile time, so that matching never
/// returns an error.
pub fn full_match_regex(pattern: &str) -> Result<regex::Regex> {
    anchored(&translated(pattern, translate), compile_linear)
}

/// Compiles a pattern that may match anywhere in a text, as with Java's `Matcher.find`. It has the
/// limits of [`full_match_regex`].
pub fn search_regex(pattern: &str) -> Result<regex::Regex> {
    compile_linear(&translated(pattern, translate))
}

fn compile_linear(pattern: &str) -> Result<regex::Regex> {
    headwater_java_regex::compile_linear(pattern, MAX_PROGRAM_BYTES).map_err(invalid_regex)
}

/// Writes each `$1` of a replacement string as `${1}`. Java reads `$1_x` as group 1 and text, the
/// `regex` crate as a group named `1_x`.
pub fn brace_group_numbers(replacement: &str) -> String {
    let numbers = regex::Regex::new(r"\$([0-9])").expect("the pattern is valid");
    numbers.replace_all(replacement, "$${$1}").into_owned()
}

/// Compiles a Java pattern that must match the whole input. Unlike [`full_match_regex`], it
/// supports lookaround, backreferences and possessive quantifiers.
pub(crate) fn backtracking_full_match_regex(pattern: &str) -> Result<Regex> {
    anchored(&translated(pattern, translate_for_backtracking), compile)
}

fn anchored<T>(pattern: &str, compile: fn(&str) -> Result<T>) -> Result<T> {
    // Compile the pattern alone first, because the added group would balance a pattern such as
    // `a)(b`.
    compile(pattern)?;
    compile(&format!("^(?:{pattern})$"))
}

/// A regex and a replacement string that work like Java's `Matcher.replaceFirst`, but only on
/// strings that the regex matches in full.
pub(crate) struct Replacement {
    whole: Regex,
    first: Regex,
    /// The replacement string, in the syntax of the `regex` crate.
    template: String,
}

impl Replacement {
    pub fn new(pattern: &str, replacement: &str) -> Result<Self> {
        let first = compile(&translated(pattern, translate_for_backtracking))?;
        Ok(Self {
            whole: backtracking_full_match_regex(pattern)?,
            template: template(&first, replacement)?,
            first,
        })
    }

    pub fn apply(&self, text: &str) -> Result<Option<String>, LimitError> {
        if !self.whole.is_match(text)? {
            return Ok(None);
        }
        Ok(self.first.captures(text)?.map(|captures| {
            let found = captures.range();
            let mut result = text[..found.start].to_owned();
            captures.expand(&self.template, &mut result);
            result + &text[found.end..]
        }))
    }
}

/// Translates Java's `$1`, `${name}` and backslash escapes, and checks that the groups exist.
fn template(regex: &Regex, replacement: &str) -> Result<String> {
    let mut template = String::new();
    let mut characters = replacement.chars().peekable();

    while let Some(character) = characters.next() {
        match character {
            '\\' => match characters
                .next()
                .ok_or_else(|| ConnectError::config("The replacement ends with a backslash"))?
            {
                '$' => template.push_str("$$"),
                escaped => template.push(escaped),
            },
            '$' if characters.next_if_eq(&'{').is_some() => {
                let name: String =
                    characters.by_ref().take_while(|character| *character != '}').collect();
                if !regex.has_group(&name) {
                    return Err(ConnectError::config(format!(
                        "The replacement uses the group {name}, which the regex does not have"
                    )));
                }

                template.push_str(&format!("${{{name}}}"));
            }
            '$' => {
                // Extend the group number after `$` by further digits only while a capture group
                // with that number exists.
                let mut group = None;
                while let Some(longer) = (characters.peek().and_then(|digit| digit.to_digit(10)))
                    .map(|digit| group.unwrap_or(0) * 10 + digit as usize)
                    .filter(|longer| *longer < regex.group_count())
                {
                    group = Some(longer);
                    characters.next();
                }

                let group = group.ok_or_else(|| {
                    ConnectError::config(
                        "A $ in the replacement is not followed by a group of the regex",
                    )
                })?;
                template.push_str(&format!("${{{group}}}"));
            }
            other => template.push(other),
        }
    }

    Ok(template)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_that_exist_only_in_ascii_are_accepted() {
        for pattern in [r"[\w-.]+", r"\p{Alnum}+", r"\p{XDigit}+", r"\w{1,249}"] {
            let regex = full_match_regex(pattern).expect(pattern);
            assert!(regex.is_match("a1") && !regex.is_match("a 1"), "{pattern}");
        }
        assert!(full_match_regex(r"\w+").is_ok_and(|regex| regex.is_match("Köln")));
    }

    #[test]
    fn a_search_pattern_and_its_replacement_have_the_syntax_of_java() {
        let regex = search_regex(r"\Q.\E\<(\d)").expect("the pattern is valid");
        assert_eq!(regex.replace_all("a.<1 ab<2", brace_group_numbers("$1_x")), "a1_x ab<2");
    }

    #[test]
    fn invalid_patterns_and_replacements_are_configuration_errors() {
        for error in [
            full_match_regex("a)(b").err(),
            search_regex("(").err(),
            Replacement::new("(", "").err(),
        ] {
            let error = error.expect("the pattern is invalid");
            let cause = error.find_source::<SyntaxError>().expect("the cause is kept");
            assert_eq!(error, ConnectError::config(format!("Invalid regex: {cause}")));
        }
        for replacement in ["$1", "${name}", r"\"] {
            let kind = Replacement::new("a", replacement).err().map(|error| error.kind());
            assert_eq!(kind, Some(ErrorKind::Config), "{replacement}");
        }
    }

    #[test]
    fn a_look_around_pattern_can_repeat_a_class() {
        let replacement =
            Replacement::new(r"(?!tmp)(\w{3})_(.*)", "$2").expect("the pattern is valid");
        assert_eq!(
            replacement.apply("abc_orders").expect("the text is short").as_deref(),
            Some("orders")
        );
    }
}
