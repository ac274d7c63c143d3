//! A fast JSON reader for the common case: the record is an object, and the query needs only its
//! scalar fields.
//!
//! It converts only the members that the query needs, and validates the others. It returns `None`
//! for an invalid or unusual record, which is then parsed with [`Fields`].

use super::dictionary::Dictionaries;
use super::find_field;
use super::json::{EXACT_DIGITS, FieldSet, Fields, Seed, scalar};
use super::json_scanner::{Name, Scanner, TokenKind};
use super::logical::is_unavailable;
use crate::types::Type;
use crate::value::{Row, Value};

/// The maximum number of digits for which every integer fits into a BIGINT.
const MAX_DIGITS: usize = 18;

pub(crate) struct ObjectReader {
    members: Vec<Member>,
    refuses_unknown: bool,
}

struct Member {
    name: Name,
    is_skipped: bool,
    /// Whether it is read only because its value could make the record invalid.
    is_unused: bool,
}

impl ObjectReader {
    /// Creates the fast JSON reader; `None` if a nested field is needed, a name needs escapes, or
    /// two names differ only in case.
    pub fn new(object: &Fields<'_>) -> Option<ObjectReader> {
        let mut names = std::collections::BTreeSet::new();
        let members = object.fields.iter().enumerate().map(|(index, field)| {
            let is_skipped = object.skips(index);
            let is_unique = names.insert(field.name.to_ascii_uppercase());
            let is_unused = object.wanted.get(index) == Some(&false);
            let member = Member { name: Name::new(&field.name)?, is_skipped, is_unused };
            (is_unique && (is_skipped || !field.ty.is_nested())).then_some(member)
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
        self.read_into(object, text.as_bytes(), &mut row, &mut Dictionaries::default())
            .map(|()| row)
    }

    /// Reads a JSON object into `row`, which must have a NULL for each field. If this returns
    /// `None`, the row may be partly filled.
    pub fn read_into(
        &self,
        object: &Fields<'_>,
        bytes: &[u8],
        row: &mut [Value],
        dictionaries: &mut Dictionaries,
    ) -> Option<()> {
        let mut scanner = Scanner::new(bytes);
        let mut expected = 0;
        let mut undeclared = 0;
        let mut seen = FieldSet::default();
        scanner.consume(b'{')?;

        loop {
            // The members usually have the order of the columns, and of the earlier records.
            scanner.peek()?;
            let is_read = match self.members.get(expected) {
                Some(member) if scanner.accept_name(&member.name) => {
                    expected += 1;
                    !member.is_skipped
                }
                _ if let Some(name) = dictionaries.undeclared(undeclared)
                    && scanner.accept_name(name) =>
                {
                    undeclared += 1;
                    false
                }
                _ => {
                    let name = scanner.name()?;
                    match find_field(object.fields, name, expected) {
                        Some(index) => {
                            expected = index + 1;
                            !self.members[index].is_skipped
                        }
                        None if self.refuses_unknown => return None,
                        None => {
                            dictionaries.note_undeclared(undeclared, name);
                            undeclared += 1;
                            false
                        }
                    }
                }
            };
            let (kind, raw) = scanner.value()?;

            if is_read {
                // A duplicate member name is left to the general JSON reader.
                let index = expected - 1;
                if seen.contains(index) {
                    return None;
                }
                seen.insert(index);

                let ty = &object.fields[index].ty;
                if !(self.members[index].is_unused && always_fits(kind, raw, ty)) {
                    row[index].set(match (kind, ty) {
                        (TokenKind::PlainString, Type::String) => {
                            Value::String(dictionaries.string(index, &raw[1..raw.len() - 1])?)
                        }
                        (TokenKind::Integer, Type::BigInt) if raw.len() <= MAX_DIGITS => {
                            Value::BigInt(integer(raw))
                        }
                        (TokenKind::Integer, Type::Integer) if raw.len() <= MAX_DIGITS => {
                            Value::Integer(integer(raw).try_into().ok()?)
                        }
                        _ => convert(kind, raw, object.seed(index))?,
                    });
                }
            }

            if scanner.consume(b',').is_none() {
                scanner.consume(b'}')?;
                return scanner.peek().is_none().then_some(());
            }
        }
    }
}

/// Whether a token's kind and length show that a column of the type `ty` can hold it.
#[inline(always)]
fn always_fits(kind: TokenKind, raw: &[u8], ty: &Type) -> bool {
    match (kind, ty) {
        (TokenKind::Integer, Type::BigInt) => raw.len() <= MAX_DIGITS,
        (TokenKind::Integer, Type::Integer) => raw.len() <= i32::MAX.ilog10() as usize,
        (TokenKind::Fraction, Type::Double) => raw.len() <= EXACT_DIGITS,
        _ => false,
    }
}

/// The value of a JSON integer with at most [`MAX_DIGITS`] digits.
#[inline(always)]
fn integer(raw: &[u8]) -> i64 {
    let (sign, digits) = if let [b'-', digits @ ..] = raw { (-1, digits) } else { (1, raw) };
    sign * digits.iter().fold(0, |value, digit| value * 10 + i64::from(digit - b'0'))
}

#[inline(never)]
fn convert(kind: TokenKind, raw: &[u8], seed: Seed<'_>) -> Option<Value> {
    let text = std::str::from_utf8(raw).ok()?;
    match (kind, seed.ty) {
        (TokenKind::Fraction, Type::Double) if raw.len() <= EXACT_DIGITS => {
            text.parse().ok().map(Value::Double)
        }
        _ => scalar(text, seed).ok().filter(|value| !is_unavailable(value)),
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;
    use crate::format::json::Fit;
    use crate::types::Field;

    const NAMES: [&str; 9] =
        ["a", "A", "b", "a_long_name_1", "A_LONG_NAME_2", "é", "d", "\\u0061", ""];
    #[rustfmt::skip]
    const VALUES: [&str; 26] = [
        "0", "-0", "17", "-2147483649", "999999999999999999", "9223372036854775808", "1.0", "-2.50", "1e2", "1.5E-1", "null", "true",
        "false", "-0.0", "12345678", "0.12345678901234567890", "-9223372036854775808", r#""日本語 and more""#, r#"["é"]"#,
        r#""""#, r#""12""#, r#""a text of more than eight bytes, é""#, r#""a quote \" and \u00e9""#, r#""\ud800""#, r#"[1, "]"]"#, r#"{"a": {}}"#,
    ];

    fn record(random: &mut Random) -> Vec<u8> {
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
        let mut bytes = format!("{{{}}}", members.join(",")).into_bytes();
        let at = random.below(bytes.len());
        let damage = *random.pick(b"\"\\{}[],:/09+-.eE \n\0\x02\x0c\x1f\x7f\x80\xb0\xc3\xff");
        match random.below(8) {
            0 => _ = bytes.remove(at),
            1 => bytes.insert(at + 1, damage),
            2 => bytes[at] = damage,
            3 => bytes.truncate(at),
            _ => {}
        }
        bytes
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
            let dictionaries = &mut Dictionaries::new(fields.len());
            for bytes in (0..1_000).map(|_| record(random)) {
                let mut row = vec![Value::Null; fields.len()];
                if reader.read_into(&object, &bytes, &mut row, dictionaries).is_some() {
                    let text = std::str::from_utf8(&bytes).ok();
                    let mut expected = text.and_then(|text| object.read(text).ok());
                    for row in expected.iter_mut().chain([&mut row]) {
                        let unused = row.iter_mut().zip(wanted).filter(|(_, is_used)| !is_used);
                        unused.for_each(|(value, _)| value.set(Value::Null));
                    }
                    // Unlike `==`, the text of a row tells 0.0 from -0.0.
                    assert_eq!(
                        format!("{:?}", Some(row)),
                        format!("{expected:?}"),
                        "seed {seed}: {}",
                        bytes.escape_ascii()
                    );
                    accepted += 1;
                }
            }
            assert!(accepted > 0, "seed {seed}");
        }
    }
}
