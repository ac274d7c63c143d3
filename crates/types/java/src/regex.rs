//! Translates the syntax of `java.util.regex.Pattern` into that of the `regex` crate.
//!
//! Look-around and backreferences are left untranslated, so the `regex` crate rejects them. This
//! keeps matching linear in time.

use std::fmt::Write as _;
use std::iter::from_fn;

const POSIX_CLASSES: [&str; 13] = [
    "Alpha", "Digit", "Alnum", "Upper", "Lower", "Punct", "Space", "XDigit", "Blank", "Cntrl",
    "Graph", "Print", "ASCII",
];

/// Selects which regex escapes match only ASCII characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ascii {
    /// No escape is limited to ASCII, as with Java's flag `UNICODE_CHARACTER_CLASS`.
    Nothing,
    /// `\d`, `\s`, `\w` and the POSIX classes match only ASCII, as before Java 19.
    Classes,
    /// The character classes, `\b` and `\B` match only ASCII, as since Java 19.
    ClassesAndBoundaries,
}

/// Translates a Java pattern for the `regex` crate. Syntax errors are left for that crate to
/// report. The crate has no possessive quantifiers, so they become greedy ones.
#[must_use]
pub fn translate(pattern: &str, ascii: Ascii) -> String {
    bounded_quantifiers_as_greedy(&translate_for_backtracking(pattern, ascii))
}

/// Translates a Java pattern for `headwater_java_regex::compile`, which has possessive quantifiers.
#[must_use]
pub fn translate_for_backtracking(pattern: &str, ascii: Ascii) -> String {
    // Java's flag `U` selects Unicode classes, but in the `regex` crate it makes all quantifiers
    // lazy.
    let flags = pattern.strip_prefix("(?").and_then(|rest| rest.split_once(')'));
    match flags.filter(|(flags, _)| {
        flags.contains('U') && flags.bytes().all(|it| it.is_ascii_alphabetic())
    }) {
        Some((flags, rest)) => {
            format!(
                "(?u{}){}",
                flags.replace(['U', 'u'], ""),
                translate_escapes(rest, Ascii::Nothing)
            )
        }
        None => translate_escapes(pattern, ascii),
    }
}

/// Removes the `+` of the possessive quantifiers `?+` and `{n,m}+`. The `regex` crate reads it as a
/// second repetition, which has no upper bound. For `*+` and `++`, that reading equals the greedy
/// quantifier.
fn bounded_quantifiers_as_greedy(pattern: &str) -> String {
    let mut result = String::new();
    let mut class_depth = 0_usize;
    let mut characters = pattern.chars().peekable();

    while let Some(character) = characters.next() {
        result.push(character);
        match character {
            '\\' => {
                let escape = characters.next();
                result.extend(escape);
                // The braces of `\p{L}` and `\x{41}` are not a quantifier.
                if matches!(escape, Some('p' | 'P' | 'x' | 'u' | 'U'))
                    && characters.peek() == Some(&'{')
                {
                    result.extend(from_fn(|| characters.next_if(|next| *next != '}')));
                    result.extend(characters.next());
                }
            }
            '[' => {
                class_depth += 1;
                // A `]` at the start of a character class is a literal.
                result.extend(characters.next_if_eq(&'^'));
                result.extend(characters.next_if_eq(&']'));
            }
            ']' => class_depth = class_depth.saturating_sub(1),
            _ if class_depth > 0 => {}
            // The `?` of `(?:` and `(?i)` is not a quantifier.
            '(' => result.extend(characters.next_if_eq(&'?')),
            '?' | '{' => {
                if character == '{' {
                    result.extend(from_fn(|| {
                        characters.next_if(|next| matches!(next, '0'..='9' | ','))
                    }));
                    let Some(brace) = characters.next_if_eq(&'}') else { continue };
                    result.push(brace);
                }
                characters.next_if_eq(&'+');
            }
            _ => {}
        }
    }

    result
}

fn translate_escapes(pattern: &str, ascii: Ascii) -> String {
    let mut result = String::new();
    let mut rest = pattern;
    while let Some((before, after)) = rest.split_once('\\') {
        let mut characters = after.chars();
        let Some(escape) = characters.next() else { break };
        result += before;
        rest = characters.as_str();
        if escape == 'Q' {
            let (quoted, after) = rest.split_once("\\E").unwrap_or((rest, ""));
            quoted.chars().for_each(|character| push_literal(&mut result, character));
            rest = after;
        } else if !escape.is_ascii_alphanumeric() {
            push_literal(&mut result, escape);
        } else if let Some((class, after)) =
            class_name(escape, rest).filter(|_| ascii != Ascii::Nothing)
        {
            let negation = if escape.is_ascii_uppercase() { "^" } else { "" };
            let _ = write!(result, "[{negation}[:{}:]]", class.to_lowercase());
            rest = after;
        } else if matches!(escape, 'b' | 'B') && ascii == Ascii::ClassesAndBoundaries {
            let _ = write!(result, "(?-u:\\{escape})");
        } else {
            result.extend(['\\', escape]);
        }
    }
    result + rest
}

/// The POSIX name of the class that `escape` starts, and the text after the class.
fn class_name(escape: char, rest: &str) -> Option<(&str, &str)> {
    match escape.to_ascii_lowercase() {
        'd' => Some(("digit", rest)),
        's' => Some(("space", rest)),
        'w' => Some(("word", rest)),
        'p' => {
            rest.strip_prefix('{')?.split_once('}').filter(|(name, _)| POSIX_CLASSES.contains(name))
        }
        _ => None,
    }
}

fn push_literal(pattern: &mut String, character: char) {
    // Write `<` and `>` as hex escapes, because the `regex` crate treats `\<` and `\>` as word
    // boundaries.
    if character.is_ascii_punctuation() && !matches!(character, '<' | '>') {
        pattern.extend(['\\', character]);
    } else {
        let _ = write!(pattern, "\\x{{{:x}}}", u32::from(character));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_possessive_quantifier_keeps_its_upper_bound() {
        assert_eq!(
            translate(r"-?+\d{3}+[a[b]]{1,2}+\p{L}{2}+", Ascii::Nothing),
            r"-?\d{3}[a[b]]{1,2}\p{L}{2}"
        );
        for unchanged in
            [r"a++b*+", r"\?+\}+}+", r"\p{L}+\x{41}+", r"[?+][^]?+][[a]?+][\]?+]", r"(a?)+"]
        {
            assert_eq!(translate(unchanged, Ascii::Nothing), unchanged);
        }
    }

    #[test]
    fn a_plus_that_follows_no_quantifier_is_kept() {
        for invalid in ["(?+:1)", "a{+2}", "a{1+,2}"] {
            assert_eq!(translate(invalid, Ascii::Nothing), invalid);
        }
        assert_eq!(translate(r"\(?+[(]?+", Ascii::Nothing), r"\(?[(]?");
    }

    #[test]
    fn escapes_are_translated() {
        for (pattern, ascii, expected) in [
            (r"\w\Q.*\E\<\\d", Ascii::Nothing, r"\w\.\*\x{3c}\\d"),
            (r"\D\p{Alpha}\p{L}\b", Ascii::Classes, r"[^[:digit:]][[:alpha:]]\p{L}\b"),
            (r"\b\Q(", Ascii::ClassesAndBoundaries, r"(?-u:\b)\("),
            (r"(?iU)\w+", Ascii::Classes, r"(?ui)\w+"),
            (r"(?:US)\d", Ascii::Classes, "(?:US)[[:digit:]]"),
            ("a\\", Ascii::Classes, "a\\"),
        ] {
            assert_eq!(translate(pattern, ascii), expected);
        }
    }
}
