//! Generates strings that match a regular expression.

use std::ops::Range;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use regex_syntax::hir::{Class, ClassUnicode, ClassUnicodeRange, Hir, HirKind};

use crate::random::Random;

/// The most repetitions that `*`, `+` and `{n,}` add to their minimum.
const MAX_EXTRA_REPETITIONS: u32 = 8;
/// The size limit of a regex character class. A larger class, such as `.` or `\d`, is reduced to
/// its printable ASCII characters, or else to its first characters.
const MAX_CLASS_CHARS: usize = 256;

pub(crate) enum Pattern {
    Literal(String),
    Class(Vec<char>),
    Repetition(Box<Pattern>, Range<i64>),
    Sequence(Vec<Pattern>),
    Alternatives(Vec<Pattern>),
}

impl Pattern {
    pub fn parse(regex: &str) -> Result<Self> {
        Self::from_hir(
            &regex_syntax::parse(regex)
                .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?,
        )
    }

    pub fn letters(length: Range<i64>) -> Self {
        Self::Repetition(Box::new(Self::Class(('a'..='z').collect())), length)
    }

    fn from_hir(hir: &Hir) -> Result<Self> {
        let all = |parts: &[Hir]| parts.iter().map(Self::from_hir).collect::<Result<_>>();
        Ok(match hir.kind() {
            HirKind::Empty | HirKind::Look(_) => Self::Literal(String::new()),
            HirKind::Literal(literal) => {
                Self::Literal(String::from_utf8_lossy(&literal.0).into_owned())
            }
            HirKind::Class(Class::Unicode(class)) => Self::class(class)?,
            HirKind::Class(Class::Bytes(class)) => {
                Self::class(&class.to_unicode_class().unwrap_or_else(ClassUnicode::empty))?
            }
            HirKind::Repetition(it) => {
                let max = it.max.unwrap_or(it.min.saturating_add(MAX_EXTRA_REPETITIONS));
                Self::Repetition(
                    Box::new(Self::from_hir(&it.sub)?),
                    it.min.into()..i64::from(max) + 1,
                )
            }
            HirKind::Capture(group) => Self::from_hir(&group.sub)?,
            HirKind::Concat(parts) => Self::Sequence(all(parts)?),
            HirKind::Alternation(parts) => Self::Alternatives(all(parts)?),
        })
    }

    fn class(class: &ClassUnicode) -> Result<Self> {
        let list = |class: &ClassUnicode| {
            Vec::from_iter(
                class
                    .iter()
                    .flat_map(|range| range.start()..=range.end())
                    .take(MAX_CLASS_CHARS + 1),
            )
        };
        let mut printable = ClassUnicode::new([ClassUnicodeRange::new(' ', '~')]);
        printable.intersect(class);
        match list(class) {
            all if all.is_empty() => Err(ConnectError::config("the regex has an empty class")),
            all if all.len() <= MAX_CLASS_CHARS || printable.ranges().is_empty() => {
                Ok(Self::Class(all))
            }
            _ => Ok(Self::Class(list(&printable))),
        }
    }

    /// The maximum size of a generated string. It is never zero, so a size limit also bounds the
    /// generation work.
    pub fn max_bytes(&self) -> i64 {
        let bytes = match self {
            Self::Literal(text) => text.len() as i64,
            Self::Class(characters) => characters.last().map_or(0, |last| last.len_utf8() as i64),
            Self::Repetition(part, count) => part.max_bytes().saturating_mul(count.end - 1),
            Self::Sequence(parts) => parts.iter().map(Self::max_bytes).fold(0, i64::saturating_add),
            Self::Alternatives(parts) => parts.iter().map(Self::max_bytes).fold(0, i64::max),
        };
        bytes.max(1)
    }

    pub fn write(&self, out: &mut String, random: &mut Random) {
        match self {
            Self::Literal(text) => out.push_str(text),
            Self::Class(characters) => out.push(characters[random.index(characters.len())]),
            Self::Repetition(part, count) => {
                (0..random.integer(count)).for_each(|_| part.write(out, random))
            }
            Self::Sequence(parts) => parts.iter().for_each(|part| part.write(out, random)),
            Self::Alternatives(parts) => parts[random.index(parts.len())].write(out, random),
        }
    }
}
