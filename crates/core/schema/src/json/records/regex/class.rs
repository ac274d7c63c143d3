//! Sets of characters. `regex-syntax` has the operations on them and the Unicode tables.

use regex_syntax::hir::{self, ClassUnicode, ClassUnicodeRange, HirKind};

#[derive(Clone, Debug)]
pub struct Class(ClassUnicode);

impl Class {
    pub fn of(ranges: impl IntoIterator<Item = (char, char)>) -> Self {
        Self(ClassUnicode::new(
            ranges.into_iter().map(|(first, last)| ClassUnicodeRange::new(first, last)),
        ))
    }

    /// The character class of `.`: everything but line terminators.
    pub fn dot() -> Self {
        Self::of([('\n', '\n'), ('\r', '\r'), ('\u{2028}', '\u{2029}')]).negated_if(true)
    }

    /// The character class of the escape `\d`, `\w` or `\s`, or of its negation.
    pub fn of_escape(letter: char) -> Option<Self> {
        let class = match letter.to_ascii_lowercase() {
            'd' => Self::of([('0', '9')]),
            'w' => Self::of([('0', '9'), ('A', 'Z'), ('_', '_'), ('a', 'z')]),
            's' => {
                let single = " \u{a0}\u{1680}\u{2028}\u{2029}\u{202f}\u{205f}\u{3000}\u{feff}"
                    .chars()
                    .map(|c| (c, c));
                Self::of(single.chain([('\t', '\r'), ('\u{2000}', '\u{200a}')]))
            }
            _ => return None,
        };
        Some(class.negated_if(letter.is_ascii_uppercase()))
    }

    /// The character class of a `\p{…}` name: a Unicode general category, a script, or one of
    /// Java's POSIX classes whose name ECMA-262 does not use.
    pub fn of_property(name: &str) -> Option<Self> {
        let pattern = match name {
            "Alnum" | "Blank" | "Graph" | "Print" | "Punct" | "XDigit" => {
                format!("[[:{}:]]", name.to_ascii_lowercase())
            }
            _ => format!(r"\p{{{name}}}"),
        };
        match regex_syntax::parse(&pattern).ok()?.into_kind() {
            HirKind::Class(hir::Class::Unicode(class)) => Some(Self(class)),
            HirKind::Literal(literal) => {
                Some(Self::of(str::from_utf8(&literal.0).ok()?.chars().map(|c| (c, c))))
            }
            _ => None,
        }
    }

    pub fn negated_if(mut self, is_negated: bool) -> Self {
        if is_negated {
            self.0.negate();
        }
        self
    }

    /// Adds the other case of each ASCII letter to the character class, as Java does for `(?i)`.
    pub fn with_both_cases(mut self) -> Self {
        let letters = ('a'..='z').flat_map(|c| [c, c.to_ascii_uppercase()]);
        let added = letters.filter(|c| {
            self.contains(c.to_ascii_lowercase()) || self.contains(c.to_ascii_uppercase())
        });
        let added = Self::of(added.map(|c| (c, c)));
        self.0.union(&added.0);
        self
    }

    pub fn ranges(&self) -> impl ExactSizeIterator<Item = (char, char)> {
        self.0.ranges().iter().map(|range| (range.start(), range.end()))
    }

    pub fn contains(&self, c: char) -> bool {
        let ranges = self.0.ranges();
        ranges
            .get(ranges.partition_point(|range| range.end() < c))
            .is_some_and(|range| range.start() <= c)
    }
}
