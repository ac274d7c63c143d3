//! The regular expressions of `pattern` and `patternProperties`.
//!
//! JSON Schema patterns may use lookaround and backreferences, which the linear-time `regex` crate
//! lacks. Registration therefore checks only a pattern's structure, and [`compile`] fails for some
//! valid patterns.

use headwater_java::regex::{Ascii, translate};
use regex::{Regex, RegexBuilder};

/// The memory limit in bytes for a compiled regular expression, and for its cache.
const MAX_COMPILED_BYTES: usize = 128 << 10;

/// Checks a pattern for the syntax errors that every regex dialect rejects.
pub fn check(pattern: &str) -> Result<(), &'static str> {
    let mut open_groups = 0_usize;
    let mut in_class = false;
    let mut previous = None;
    let mut chars = pattern.chars();
    while let Some(c) = chars.next() {
        match (c, previous) {
            ('\\', _) => _ = chars.next().ok_or("it ends with a backslash")?,
            (']', _) => in_class = false,
            _ if in_class => {}
            ('[', _) => in_class = true,
            ('(', _) => open_groups += 1,
            (')', _) => open_groups = open_groups.checked_sub(1).ok_or("a ')' has no '('")?,
            ('*' | '+', None | Some('(' | '|'))
            | ('?', None | Some('|'))
            | ('*', Some('*' | '+')) => {
                return Err("a quantifier has nothing to repeat");
            }
            _ => {}
        }
        previous = Some(c);
    }
    match (in_class, open_groups) {
        (true, _) => Err("a '[' is not closed"),
        (false, 1..) => Err("a '(' is not closed"),
        (false, 0) => Ok(()),
    }
}

/// Compiles a pattern with ASCII meanings of `\d`, `\w`, `\s` and `\b`, as in Java and ECMAScript.
pub fn compile(pattern: &str) -> Option<Regex> {
    let mut builder = RegexBuilder::new(&translate(pattern, Ascii::ClassesAndBoundaries));
    builder
        .size_limit(MAX_COMPILED_BYTES)
        .dfa_size_limit(MAX_COMPILED_BYTES)
        .nest_limit(32)
        .build()
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_broken_structure_is_refused() {
        for valid in [r"^(?!a)\p{L}", r"[(*]+?\)*", r"(a)\1|b++", r"\(*", ""] {
            assert_eq!(check(valid), Ok(()), "{valid}");
        }
        for invalid in ["(", "a)", "[a", "a\\", "*a", "(+)", "a|?", "a**"] {
            assert!(check(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn classes_are_ascii() {
        let regex = compile(r"^x[\d-]\w\b").expect("it has no lookaround");
        assert!(regex.is_match("x1a") && !regex.is_match("x١a"));
        assert!(compile("(?!a)").is_none());
    }
}
