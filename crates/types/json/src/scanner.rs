//! Finds and validates the tokens of a JSON text, eight bytes at a time.
//!
//! The scanner handles numbers without an exponent, strings without escapes and the three literals,
//! and lets `serde_json` skip other values. Every token that it returns is valid UTF-8, so a record
//! needs no separate pass for that check.

use serde::de::IgnoredAny;

const ONES: u64 = u64::MAX / 0xff;
const HIGH_BITS: u64 = ONES << 7;
/// The bit in which the two cases of an ASCII letter differ.
const CASE_BIT: u8 = 0x20;

/// Sets the high bit of the first byte of `word` that is less than `limit`. Later bytes may be false
/// positives.
#[inline]
fn below(word: u64, limit: u8) -> u64 {
    word.wrapping_sub(ONES * u64::from(limit)) & !word & HIGH_BITS
}

/// Like [`below`], for the first byte that equals `byte`.
#[inline]
fn equal(word: u64, byte: u8) -> u64 {
    below(word ^ (ONES * u64::from(byte)), 1)
}

/// Like [`below`], for the first byte that a string cannot contain without an escape.
#[inline]
fn special(word: u64) -> u64 {
    equal(word, b'"') | equal(word, b'\\') | below(word, 0x20)
}

/// Like [`below`], for the first byte that is not a digit.
#[inline]
fn non_digit(word: u64) -> u64 {
    let values = word ^ (ONES * u64::from(b'0'));
    (values.wrapping_add(ONES * (0x80 - 10)) | values) & HIGH_BITS
}

/// A quoted member name and its colon, prepared for a comparison that ignores ASCII case.
pub struct Name {
    /// Little-endian words, each with the mask of the bits that must match.
    words: Vec<(u64, u64)>,
    length: usize,
}

impl Name {
    /// Returns `None` for a name that needs escapes.
    pub fn new(name: &str) -> Option<Name> {
        if name.bytes().any(|byte| matches!(byte, b'"' | b'\\' | ..0x20)) {
            return None;
        }

        let text = format!("\"{name}\":");
        let word = |bytes: &[u8]| {
            bytes.iter().rfold((0, 0), |(word, mask), byte| {
                let bits = if byte.is_ascii_alphabetic() { !CASE_BIT } else { u8::MAX };
                (word << 8 | u64::from(byte & bits), mask << 8 | u64::from(bits))
            })
        };
        Some(Name { words: text.as_bytes().chunks(8).map(word).collect(), length: text.len() })
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum TokenKind {
    /// A string without escapes.
    PlainString,
    /// A number without a fraction or an exponent.
    Integer,
    /// A number with a fraction and without an exponent.
    Fraction,
    Other,
}

pub struct Scanner<'a> {
    bytes: &'a [u8],
    position: usize,
}

impl<'a> Scanner<'a> {
    #[inline]
    pub fn new(bytes: &'a [u8]) -> Scanner<'a> {
        Scanner { bytes, position: 0 }
    }

    /// The eight bytes at `position`. Those after the end are zero, which is part of no token.
    #[inline]
    fn word_at(&self, position: usize) -> u64 {
        if let Some(word) = self.bytes.get(position..).and_then(<[u8]>::first_chunk) {
            return u64::from_le_bytes(*word);
        }
        last_word(self.bytes, position)
    }

    #[inline]
    fn byte(&self) -> Option<u8> {
        self.bytes.get(self.position).copied()
    }

    /// Consumes `byte` if it is the very next one.
    #[inline]
    fn accept(&mut self, byte: u8) -> bool {
        if self.byte() != Some(byte) {
            return false;
        }
        self.position += 1;
        true
    }

    /// Skips white space, and returns the next byte.
    #[inline]
    pub fn peek(&mut self) -> Option<u8> {
        loop {
            let byte = self.byte()?;
            if byte > b' ' || !matches!(byte, b' ' | b'\n' | b'\r' | b'\t') {
                return Some(byte);
            }
            self.position += 1;
        }
    }

    /// Skips white space, and consumes `byte` if it follows.
    #[inline]
    pub fn consume(&mut self, byte: u8) -> Option<()> {
        (self.accept(byte) || self.peek().is_some() && self.accept(byte)).then_some(())
    }

    /// Consumes `name` if it begins at the very next byte.
    #[inline]
    pub fn accept_name(&mut self, name: &Name) -> bool {
        let mut position = self.position;
        for (word, mask) in &name.words {
            if self.word_at(position) & mask != *word {
                return false;
            }
            position += 8;
        }
        self.position += name.length;
        true
    }

    /// Consumes any member name without escapes, and its colon.
    #[inline]
    pub fn name(&mut self) -> Option<&'a str> {
        self.consume(b'"')?;
        let start = self.position;
        self.skip_until(special);
        let name = std::str::from_utf8(&self.bytes[start..self.position]).ok()?;
        self.accept(b'"').then_some(())?;
        self.consume(b':').map(|()| name)
    }

    /// Advances to the first byte whose high bit `stops` sets. It must stop at a zero.
    #[inline]
    fn skip_until(&mut self, stops: impl Fn(u64) -> u64) {
        loop {
            let found = stops(self.word_at(self.position));
            if found != 0 {
                self.position += found.trailing_zeros() as usize / 8;
                return;
            }
            self.position += 8;
        }
    }

    /// Consumes the string whose opening quote is next, unless it has an escape or is malformed.
    #[inline]
    fn plain_string(&mut self) -> Option<TokenKind> {
        self.position += 1;
        self.skip_until(|word| special(word) | word & HIGH_BITS);
        if !self.byte()?.is_ascii() {
            let start = self.position;
            self.skip_until(special);
            std::str::from_utf8(&self.bytes[start..self.position]).ok()?;
        }
        self.accept(b'"').then_some(TokenKind::PlainString)
    }

    /// Consumes one or more digits.
    #[inline]
    fn digits(&mut self) -> Option<()> {
        let start = self.position;
        self.skip_until(non_digit);
        (self.position > start).then_some(())
    }

    /// Consumes a number, unless it has an exponent or is malformed. A leading zero is a whole
    /// integer part, so a digit after it is left for the caller to refuse.
    #[inline]
    fn plain_number(&mut self, first: u8) -> Option<TokenKind> {
        if let b'1'..=b'9' = first {
            self.skip_until(non_digit);
        } else {
            self.accept(b'-');
            if !self.accept(b'0') {
                self.digits()?;
            }
        }

        let mut kind = TokenKind::Integer;
        if self.accept(b'.') {
            self.digits()?;
            kind = TokenKind::Fraction;
        }
        (self.byte()? | CASE_BIT != b'e').then_some(kind)
    }

    /// Consumes a value, and returns its text. The caller must check that a delimiter follows.
    #[inline]
    pub fn value(&mut self) -> Option<(TokenKind, &'a [u8])> {
        let first = self.peek()?;
        let start = self.position;
        let plain = if first == b'"' { self.plain_string() } else { self.plain_number(first) };
        if plain.is_none() {
            self.position = start + value_length(&self.bytes[start..])?;
        }
        Some((plain.unwrap_or(TokenKind::Other), self.bytes.get(start..self.position)?))
    }
}

/// The bytes from `position` on, which are fewer than eight, followed by zeros.
#[cold]
fn last_word(bytes: &[u8], position: usize) -> u64 {
    let rest = bytes.get(position..).unwrap_or_default();
    match bytes.last_chunk() {
        Some(last) => u64::from_le_bytes(*last).unbounded_shr(64 - 8 * rest.len() as u32),
        None => rest.iter().rfold(0, |word, byte| word << 8 | u64::from(*byte)),
    }
}

/// The length of the JSON value with which `bytes` begins.
#[inline(never)]
fn value_length(bytes: &[u8]) -> Option<usize> {
    match bytes {
        [b'n', b'u', b'l', b'l', ..] | [b't', b'r', b'u', b'e', ..] => Some(4),
        [b'f', b'a', b'l', b's', b'e', ..] => Some(5),
        _ => {
            let mut values = serde_json::Deserializer::from_slice(bytes).into_iter::<IgnoredAny>();
            values.next()?.ok()?;
            // `serde_json` does not check the encoding of the strings that it skips.
            std::str::from_utf8(&bytes[..values.byte_offset()]).ok().map(str::len)
        }
    }
}
