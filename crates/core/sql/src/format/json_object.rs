//! A fast JSON reader for the common case: the record is an object, and the query needs only its
//! scalar fields.
//!
//! The fast reader scans plain strings and numbers itself, and lets `serde_json` skip other values.
//! It returns `None` for an invalid or unusual record, which is then parsed with [`Fields`].

use serde::de::IgnoredAny;

use super::find_field;
use super::json::{FieldSet, Fields, Fit, Seed, scalar};
use crate::types::Type;
use crate::value::{Row, Value};

/// The maximum number of digits for which every integer fits into a BIGINT.
const MAX_DIGITS: usize = 18;
/// The bit in which the two cases of an ASCII letter differ.
const CASE_BIT: u8 = 0x20;

pub(crate) struct ObjectReader {
    members: Vec<Member>,
    refuses_unknown: bool,
}

struct Member {
    /// The quoted member name as little-endian 64-bit words, each with the mask of the bits that
    /// must match.
    pattern: Vec<(u64, u64)>,
    length: usize,
    is_skipped: bool,
}

impl Member {
    fn new(name: &str, is_skipped: bool) -> Member {
        let quoted = format!("\"{name}\"");
        let word = |bytes: &[u8]| {
            bytes.iter().rfold((0, 0), |(word, mask), byte| {
                let bits = if byte.is_ascii_alphabetic() { !CASE_BIT } else { u8::MAX };
                (word << 8 | u64::from(byte & bits), mask << 8 | u64::from(bits))
            })
        };
        Member {
            pattern: quoted.as_bytes().chunks(8).map(word).collect(),
            length: quoted.len(),
            is_skipped,
        }
    }

    /// Whether `bytes` begins with the name of this JSON object member, ignoring case. The
    /// comparison reads 8 bytes at a time, so it can miss a match in the record's last 8 bytes.
    fn is_at(&self, bytes: &[u8]) -> bool {
        let (words, _) = bytes.as_chunks();
        words.len() >= self.pattern.len()
            && self
                .pattern
                .iter()
                .zip(words)
                .all(|((word, mask), found)| u64::from_le_bytes(*found) & mask == *word)
    }
}

/// Whether a byte cannot be inside a string without an escape.
fn is_special(byte: u8) -> bool {
    matches!(byte, b'"' | b'\\' | ..0x20)
}

impl ObjectReader {
    /// Creates the fast JSON reader; `None` if a nested field is needed, a name needs escapes, or
    /// two names differ only in case.
    pub fn new(object: &Fields<'_>) -> Option<ObjectReader> {
        let mut names = std::collections::BTreeSet::new();
        let members = object.fields.iter().enumerate().map(|(index, field)| {
            let is_skipped = object.skips(index);
            let is_plain = !field.name.bytes().any(is_special)
                && names.insert(field.name.to_ascii_uppercase());
            (is_plain && (is_skipped || !field.ty.is_nested()))
                .then(|| Member::new(&field.name, is_skipped))
        });
        Some(ObjectReader {
            members: members.collect::<Option<_>>()?,
            refuses_unknown: object.refuses_unknown(),
        })
    }

    /// Reads a JSON object into a row. `object` must be the one passed to [`ObjectReader::new`].
    pub fn read(&self, object: &Fields<'_>, text: &str) -> Option<Row> {
        let mut row = Row::with_capacity(object.capacity);
        row.resize_with(self.members.len(), Value::default);
        self.read_into(object, text, &mut row).map(|()| row)
    }

    /// Reads a JSON object into `row`, which must have a NULL for each field. If this returns
    /// `None`, the row may be partly filled.
    pub fn read_into(&self, object: &Fields<'_>, text: &str, row: &mut [Value]) -> Option<()> {
        let mut scanner = Scanner { text, position: 0 };
        let mut expected = 0;
        let mut nulls = FieldSet::default();
        scanner.consume(b'{')?;

        loop {
            scanner.peek()?;
            let found = match self.members.get(expected) {
                Some(member) if member.is_at(scanner.rest()) => {
                    scanner.position += member.length;
                    Some(expected)
                }
                _ => find_field(object.fields, scanner.plain_string()?, expected),
            };
            scanner.consume(b':')?;
            let token = scanner.value()?;

            match found {
                None if self.refuses_unknown => return None,
                None => {}
                Some(index) if self.members[index].is_skipped => expected = index + 1,
                // A duplicate member name is left to the general JSON reader.
                Some(index) if !row[index].is_null() || nulls.contains(index) => return None,
                Some(index) => {
                    row[index] = token.convert(&object.fields[index].ty, object.fit)?;
                    if row[index].is_null() {
                        nulls.insert(index);
                    }
                    expected = index + 1;
                }
            }

            if scanner.consume(b',').is_none() {
                scanner.consume(b'}')?;
                return scanner.peek().is_none().then_some(());
            }
        }
    }
}

/// One valid JSON value.
struct Token<'a> {
    raw: &'a str,
    kind: Kind,
}

#[derive(Clone, Copy)]
enum Kind {
    /// A string without escapes.
    PlainString,
    Integer(i64),
    Other,
}

impl Token<'_> {
    fn convert(&self, ty: &Type, fit: Fit) -> Option<Value> {
        match (self.kind, ty) {
            (Kind::PlainString, Type::String) => Some(self.raw[1..self.raw.len() - 1].into()),
            (Kind::Integer(number), Type::BigInt) => Some(Value::BigInt(number)),
            (Kind::Integer(number), Type::Integer) => number.try_into().ok().map(Value::Integer),
            _ => scalar(self.raw, Seed { ty, fit }).ok(),
        }
    }
}

struct Scanner<'a> {
    text: &'a str,
    position: usize,
}

// Force inlining of the scanner's methods: release builds optimize this crate for size, and would
// otherwise call them several times for each JSON member.
impl<'a> Scanner<'a> {
    #[inline(always)]
    fn rest(&self) -> &'a [u8] {
        &self.text.as_bytes()[self.position..]
    }

    #[inline(always)]
    fn byte(&self) -> Option<u8> {
        self.text.as_bytes().get(self.position).copied()
    }

    /// Skips white space, and returns the next byte.
    #[inline(always)]
    fn peek(&mut self) -> Option<u8> {
        while let Some(b' ' | b'\n' | b'\r' | b'\t') = self.byte() {
            self.position += 1;
        }
        self.byte()
    }

    #[inline(always)]
    fn consume(&mut self, byte: u8) -> Option<()> {
        (self.peek()? == byte).then(|| self.position += 1)
    }

    #[inline(always)]
    fn plain_string(&mut self) -> Option<&'a str> {
        const ONES: u64 = u64::MAX / 0xff;
        // Returns a mask with the high bit set in the first byte of `word` that is less than
        // `limit`. Later bytes may be false positives.
        let below = |word: u64, limit: u64| word.wrapping_sub(ONES * limit) & !word & ONES << 7;
        let equal = |word: u64, byte: u8| below(word ^ (ONES * u64::from(byte)), 1);
        self.consume(b'"')?;
        let start = self.position;
        while let Some(word) = self.rest().first_chunk().copied().map(u64::from_le_bytes) {
            let special = equal(word, b'"') | equal(word, b'\\') | below(word, 0x20);
            self.position += special.trailing_zeros() as usize / 8;
            if special != 0 {
                break;
            }
        }
        while !is_special(self.byte()?) {
            self.position += 1;
        }
        let content = self.text.get(start..self.position).filter(|_| self.byte() == Some(b'"'));
        self.position += 1;
        content
    }

    /// Consumes a sequence of digits, and returns their count and numeric value. The value is valid
    /// only for up to [`MAX_DIGITS`] digits.
    #[inline(always)]
    fn digits(&mut self) -> Option<(usize, i64)> {
        let start = self.position;
        let mut value = 0_i64;
        while let Some(digit @ b'0'..=b'9') = self.byte() {
            value = value.wrapping_mul(10).wrapping_add((digit - b'0').into());
            self.position += 1;
        }
        (self.position > start).then_some((self.position - start, value))
    }

    /// Parses a JSON number. Returns `None` if it is malformed or has an exponent.
    #[inline(always)]
    fn plain_number(&mut self) -> Option<Kind> {
        let sign = if self.consume(b'-').is_some() { -1 } else { 1 };
        let first = self.byte()?;
        let (count, value) = self.digits().filter(|(count, _)| first != b'0' || *count == 1)?;
        let mut kind = if count <= MAX_DIGITS { Kind::Integer(sign * value) } else { Kind::Other };
        if self.byte()? == b'.' {
            self.position += 1;
            self.digits()?;
            kind = Kind::Other;
        }
        (!matches!(self.byte()?, b'e' | b'E')).then_some(kind)
    }

    #[inline(always)]
    fn value(&mut self) -> Option<Token<'a>> {
        let first = self.peek()?;
        let start = self.position;
        let plain = if first == b'"' {
            self.plain_string().map(|_| Kind::PlainString)
        } else {
            self.plain_number()
        };
        if plain.is_none() {
            self.position = start + value_length(self.text.get(start..)?)?;
        }
        Some(Token {
            raw: self.text.get(start..self.position)?,
            kind: plain.unwrap_or(Kind::Other),
        })
    }
}

/// The length of the JSON value with which a text begins.
fn value_length(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok().map(|_| values.byte_offset())
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;
    use crate::types::Field;

    const NAMES: [&str; 9] =
        ["a", "A", "b", "a_long_name_1", "A_LONG_NAME_2", "é", "d", "\\u0061", ""];
    #[rustfmt::skip]
    const VALUES: [&str; 19] = [
        "0", "-0", "17", "-2147483649", "999999999999999999", "9223372036854775808", "1.0", "-2.50", "1e2", "1.5E-1", "null", "true",
        r#""""#, r#""12""#, r#""a text of more than eight bytes, é""#, r#""a quote \" and \u00e9""#, r#""\ud800""#, r#"[1, "]"]"#, r#"{"a": {}}"#,
    ];

    fn record(random: &mut Random) -> String {
        let members: Vec<String> = (0..=random.below(4))
            .map(|_| {
                let space = ["", " ", "\r\n\t"][random.below(3)];
                format!(
                    "{space}\"{}\"{space}:{space}{}{space}",
                    NAMES[random.below(NAMES.len())],
                    VALUES[random.below(VALUES.len())]
                )
            })
            .collect();
        let mut characters: Vec<char> = format!("{{{}}}", members.join(",")).chars().collect();
        let at = random.below(characters.len());
        let damage = b"\"\\{}[],:0-.e \n\x02\x7f";
        let damage = char::from(damage[random.below(damage.len())]);
        match random.below(6) {
            0 => _ = characters.remove(at),
            1 => characters.insert(at + 1, damage),
            2 => characters[at] = damage,
            _ => {}
        }
        characters.into_iter().collect()
    }

    #[test]
    fn every_row_is_that_of_the_general_reader() {
        let types = [Type::BigInt, Type::Integer, Type::String, Type::Double, Type::Boolean];
        for seed in seeds(50) {
            let random = &mut Random::new(seed);
            let fields = ["A", "A_LONG_NAME_1", "b", "É"]
                .map(|name| Field::new(name, types[random.below(types.len())].clone()));
            let wanted = [(); 4].map(|()| random.below(4) > 0);
            let fit = [Fit::Declared, Fit::Sampled, Fit::Strict][random.below(3)];
            let object = Fields { fields: &fields, wanted: &wanted, capacity: 0, fit };
            let reader = ObjectReader::new(&object).expect("the fields are scalars");
            let mut accepted = 0;
            for text in (0..1_000).map(|_| record(random)) {
                if let Some(row) = reader.read(&object, &text) {
                    assert_eq!(
                        Ok(row),
                        object.read(&text).map_err(|error| error.to_string()),
                        "seed {seed}: {text}"
                    );
                    accepted += 1;
                }
            }
            assert!(accepted > 0, "seed {seed}");
        }
    }
}
