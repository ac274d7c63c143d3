//! Translates RE2 syntax to that of the `regex` crate. All groups become non-capturing, because
//! captures are not used.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::class::{class, escape, perl_class, unicode_class};
use super::{MAX_NESTING, SyntaxError};

/// The maximum count in a repetition such as `{n,m}`.
const MAX_REPEAT: u32 = 1_000;

/// The expression and the parser's position in it.
pub(super) struct Cursor {
    chars: Vec<char>,
    at: usize,
}

impl Cursor {
    pub(super) fn peek(&self) -> Option<char> {
        self.chars.get(self.at).copied()
    }

    pub(super) fn next(&mut self) -> Option<char> {
        let next = self.peek();
        self.at += usize::from(next.is_some());
        next
    }

    /// Consumes `text` if it comes next.
    pub(super) fn take(&mut self, text: &str) -> bool {
        let count = text.chars().count();
        let comes = self.chars[self.at..].iter().copied().take(count).eq(text.chars());
        if comes {
            self.at += count;
        }
        comes
    }

    /// Consumes input through `end` and returns the text before it. If `end` is absent, consumes
    /// nothing and returns `None`.
    pub(super) fn take_until(&mut self, end: &str) -> Option<String> {
        let start = self.at;
        while self.at < self.chars.len() {
            let stop = self.at;
            if self.take(end) {
                return Some(self.chars[start..stop].iter().collect());
            }
            self.at += 1;
        }
        self.at = start;
        None
    }
}

/// The kind of the previous token.
#[derive(Clone, Copy, PartialEq)]
enum PreviousToken {
    /// No token that a repetition operator could apply to.
    Nothing,
    /// A token that a repetition operator can apply to.
    Item,
    /// A repetition operator, such as `*`.
    Repeat,
}

pub(super) fn translate(text: &str) -> Result<String, SyntaxError> {
    let mut cursor = Cursor { chars: text.chars().collect(), at: 0 };
    let mut out = String::new();
    let mut open = 0_u32;
    let mut names = BTreeSet::new();
    let mut before = PreviousToken::Nothing;

    while let Some(char) = cursor.next() {
        before = match char {
            '(' => {
                if group(&mut cursor, &mut out, &mut names)? {
                    open += 1;
                    if open > MAX_NESTING {
                        return Err(SyntaxError::TooLarge);
                    }
                    PreviousToken::Nothing
                } else {
                    before
                }
            }
            ')' => {
                open = open.checked_sub(1).ok_or(SyntaxError::UnexpectedParen)?;
                out.push(')');
                PreviousToken::Item
            }
            '|' => {
                out.push('|');
                PreviousToken::Nothing
            }
            '[' => {
                class(&mut cursor, &mut out)?;
                PreviousToken::Item
            }
            '^' | '$' | '.' => {
                out.push(char);
                PreviousToken::Item
            }
            '*' | '+' | '?' => repeat(&mut cursor, &mut out, before, &char.to_string())?,
            '{' => match counts(&mut cursor)? {
                Some(counts) => repeat(&mut cursor, &mut out, before, &counts)?,
                None => {
                    literal(&mut out, '{');
                    // Record a literal `{` as a repetition operator, because RE2/J treats it as one
                    // when another repetition operator follows.
                    PreviousToken::Repeat
                }
            },
            '\\' => match backslash(&mut cursor, &mut out)? {
                true => PreviousToken::Item,
                false => before,
            },
            other => {
                literal(&mut out, other);
                PreviousToken::Item
            }
        };
    }

    if open > 0 { Err(SyntaxError::MissingParen) } else { Ok(out) }
}

/// Writes a literal character.
pub(super) fn literal(out: &mut String, char: char) {
    if char.is_ascii_alphanumeric() {
        out.push(char);
    } else {
        write!(out, r"\x{{{:X}}}", u32::from(char)).expect("a string takes all");
    }
}

/// Writes a repetition, including a non-greedy `?` after it.
fn repeat(
    cursor: &mut Cursor,
    out: &mut String,
    before: PreviousToken,
    text: &str,
) -> Result<PreviousToken, SyntaxError> {
    match before {
        PreviousToken::Nothing => return Err(SyntaxError::Repeat),
        PreviousToken::Repeat => return Err(SyntaxError::NestedRepeat),
        PreviousToken::Item => (),
    }
    out.push_str(text);
    if cursor.take("?") {
        out.push('?');
    }
    Ok(PreviousToken::Repeat)
}

/// Parses repetition counts after `{`: `2}`, `2,}` or `2,3}`. Otherwise returns `None`, and the
/// brace is a literal.
fn counts(cursor: &mut Cursor) -> Result<Option<String>, SyntaxError> {
    let start = cursor.at;
    let parsed = (|| {
        let least = number(cursor)?;
        let most = if !cursor.take(",") {
            Some(least)
        } else if cursor.peek() == Some('}') {
            None
        } else {
            Some(number(cursor)?)
        };
        cursor.take("}").then_some((least, most))
    })();
    let Some((least, most)) = parsed else {
        cursor.at = start;
        return Ok(None);
    };
    if least > MAX_REPEAT || most.is_some_and(|most| most > MAX_REPEAT || most < least) {
        return Err(SyntaxError::RepeatCount);
    }
    Ok(Some(match most {
        Some(most) => format!("{{{least},{most}}}"),
        None => format!("{{{least},}}"),
    }))
}

/// Reads a number without leading zeros.
fn number(cursor: &mut Cursor) -> Option<u32> {
    let start = cursor.at;
    let mut value = 0_u32;
    while let Some(digit) = cursor.peek().and_then(|char| char.to_digit(10)) {
        value = value.saturating_mul(10).saturating_add(digit);
        cursor.at += 1;
    }
    let digits = cursor.at - start;
    (digits == 1 || digits > 1 && cursor.chars[start] != '0').then_some(value)
}

/// Translates the start of a group after its opening parenthesis. Returns false for a flags-only
/// group such as `(?i)`.
fn group(
    cursor: &mut Cursor,
    out: &mut String,
    names: &mut BTreeSet<String>,
) -> Result<bool, SyntaxError> {
    if !cursor.take("?") {
        out.push_str("(?:");
        return Ok(true);
    }
    if cursor.take("P<") || cursor.take("<") {
        let name = cursor.take_until(">").ok_or(SyntaxError::NamedCapture)?;
        if name.is_empty() || !name.chars().all(|char| char.is_ascii_alphanumeric() || char == '_')
        {
            return Err(SyntaxError::NamedCapture);
        }
        if !names.insert(name) {
            return Err(SyntaxError::DuplicateName);
        }
        out.push_str("(?:");
        return Ok(true);
    }
    flags(cursor, out)
}

/// Translates inline regex flags up to `:` or `)`. If a flag is repeated, its last setting wins.
fn flags(cursor: &mut Cursor, out: &mut String) -> Result<bool, SyntaxError> {
    const FLAGS: [char; 4] = ['i', 'm', 's', 'U'];
    let mut set = [None; 4];
    let mut negative = false;
    let mut any = false;

    loop {
        match cursor.next() {
            Some('-') if !negative => {
                negative = true;
                any = false;
            }
            Some(end @ (':' | ')')) if any || !negative => {
                let on = |sign| {
                    FLAGS
                        .iter()
                        .zip(set)
                        .filter(move |(_, flag)| *flag == Some(sign))
                        .map(|(flag, _)| flag)
                };
                let mut text: String = on(true).collect();
                if on(false).next().is_some() {
                    text.push('-');
                    text.extend(on(false));
                }

                // Omit an empty flags group, which is a no-op in RE2/J but an error in the `regex`
                // crate.
                if end == ':' || !text.is_empty() {
                    write!(out, "(?{text}{end}").expect("a string takes all");
                }
                return Ok(end == ':');
            }
            Some(char) => {
                let flag = FLAGS.iter().position(|flag| *flag == char).ok_or(SyntaxError::Perl)?;
                set[flag] = Some(!negative);
                any = true;
            }
            None => return Err(SyntaxError::Perl),
        }
    }
}

/// Translates the escape after a backslash. Returns whether a repetition operator can apply to it.
fn backslash(cursor: &mut Cursor, out: &mut String) -> Result<bool, SyntaxError> {
    match cursor.peek() {
        Some('Q') => {
            cursor.next();
            let rest: String = cursor.chars[cursor.at..].iter().collect();
            let text = cursor.take_until(r"\E").unwrap_or_else(|| {
                cursor.at = cursor.chars.len();
                rest
            });
            text.chars().for_each(|char| literal(out, char));
            Ok(!text.is_empty())
        }
        Some(char @ ('A' | 'z')) => {
            cursor.next();
            out.push('\\');
            out.push(char);
            Ok(true)
        }
        Some(char @ ('b' | 'B')) => {
            cursor.next();
            // Disable Unicode mode for `\b` and `\B`, because word boundaries are ASCII-only in
            // RE2.
            write!(out, r"(?-u:\{char})").expect("a string takes all");
            Ok(true)
        }
        Some('p' | 'P') => {
            unicode_class(cursor, out)?;
            Ok(true)
        }
        Some(char) if perl_class(char).is_some() => {
            cursor.next();
            write!(out, "[{}]", perl_class(char).unwrap_or_default()).expect("a string takes all");
            Ok(true)
        }
        _ => {
            literal(out, escape(cursor)?);
            Ok(true)
        }
    }
}
