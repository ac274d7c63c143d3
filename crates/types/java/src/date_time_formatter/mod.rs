//! Date and time patterns in the syntax of Java's `DateTimeFormatter`, with English names.

mod error;
mod format;
mod parse;
mod zone;

use std::ops::RangeInclusive;

pub use error::{Error, OutOfRange, ParseError, PatternError};
pub use zone::{Zone, ZoneRules};

/// The nesting limit for a pattern's optional sections, which are formatted and parsed recursively.
const MAX_DEPTH: usize = 16;

/// The supported timestamps: those whose local time is within the years -9999 to 9999 at every UTC
/// offset.
const RANGE_MS: RangeInclusive<i64> = -377_705_023_201_000..=253_402_207_200_999;

/// A time or a timestamp in milliseconds, and the microseconds that follow them.
pub type ExactTime = (i64, u16);

type Result<T, E = Error> = std::result::Result<T, E>;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Item {
    Literal(char),
    /// A pattern letter, and how often it is repeated.
    Field(char, usize),
    Optional(Vec<Item>),
}

/// A compiled date and time pattern.
#[derive(Clone, Debug)]
pub struct DateTimeFormatter {
    text: String,
    items: Vec<Item>,
}

impl DateTimeFormatter {
    pub fn compile(text: &str) -> Result<DateTimeFormatter> {
        let items = section(&mut text.chars().peekable(), 0)
            .map_err(|cause| Error::Pattern { pattern: text.to_owned(), cause })?;
        Ok(DateTimeFormatter { text: text.to_owned(), items })
    }
}

fn section(
    chars: &mut std::iter::Peekable<std::str::Chars<'_>>,
    depth: usize,
) -> Result<Vec<Item>, PatternError> {
    let mut items = Vec::new();
    while let Some(next) = chars.next() {
        match next {
            '[' if depth == MAX_DEPTH => return Err(PatternError::TooDeep),
            '[' => items.push(Item::Optional(section(chars, depth + 1)?)),
            ']' if depth > 0 => break,
            ']' | '{' | '}' | '#' => return Err(PatternError::ReservedCharacter(next)),
            '\'' if chars.next_if_eq(&'\'').is_some() => items.push(Item::Literal('\'')),
            '\'' => loop {
                match chars.next().ok_or(PatternError::UnclosedQuote)? {
                    '\'' if chars.next_if_eq(&'\'').is_none() => break,
                    quoted => items.push(Item::Literal(quoted)),
                }
            },
            letter if letter.is_ascii_alphabetic() => {
                let count = 1 + std::iter::from_fn(|| chars.next_if_eq(&letter)).count();
                items.push(field(letter, count)?);
            }
            other => items.push(Item::Literal(other)),
        }
    }
    Ok(items)
}

fn field(letter: char, count: usize) -> Result<Item, PatternError> {
    let is_valid = match letter {
        'a' | 'F' | 'W' => count == 1,
        'd' | 'h' | 'H' | 'k' | 'K' | 'm' | 's' | 'w' => count <= 2,
        'D' => count <= 3,
        'z' => count <= 4,
        'G' | 'M' | 'L' | 'Q' | 'q' | 'E' | 'e' | 'c' | 'X' | 'x' | 'Z' => count <= 5,
        'S' => count <= 9,
        'y' | 'u' | 'Y' | 'A' | 'n' | 'N' => count <= 19,
        'V' => count == 2,
        'O' => count == 1 || count == 4,
        _ => return Err(PatternError::UnknownLetter(letter)),
    };
    is_valid
        .then_some(Item::Field(letter, count))
        .ok_or(PatternError::LetterCount { letter, count })
}

/// A month or weekday name in the style that the number of pattern letters selects: short, full (4)
/// or narrow (5).
fn styled(name: &str, count: usize) -> &str {
    match count {
        4 => name,
        5 => &name[..1],
        _ => &name[..3],
    }
}

fn in_range(ms: i64) -> Result<i64, OutOfRange> {
    if RANGE_MS.contains(&ms) { Ok(ms) } else { Err(OutOfRange) }
}
