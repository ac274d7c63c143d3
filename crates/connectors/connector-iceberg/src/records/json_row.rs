//! Reads the declared columns from a JSON object in one pass, without collecting its members.
//!
//! It accepts only plain records. `declared.rs` reads the others, and explains what is wrong.

use headwater_connector_api::provisioning::Column;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::{Schema, Type};
use headwater_json::scanner::{Name, Scanner, TokenKind};

use super::values::{Conversion, Input};

/// The members that were read are noted in the bits of one number.
const MAX_COLUMNS: usize = u128::BITS as usize;
/// A number with at most this many characters fits a long without its point.
const MAX_DIGITS: usize = 18;

/// The columns of a record's value.
pub(super) struct JsonColumns(Vec<JsonColumn>);

struct JsonColumn {
    field: String,
    name: Name,
    /// The column's index in the table.
    at: usize,
}

impl JsonColumns {
    /// `None` if the table lacks a column or has too many, if a field's name needs escapes, or if
    /// two differ only in their case.
    pub(super) fn new<'a>(
        columns: impl Iterator<Item = (&'a Column, Option<usize>)>,
    ) -> Option<Self> {
        let mut known = Vec::<JsonColumn>::new();
        for (Column { field, .. }, position) in columns {
            if known.iter().any(|it| it.field.eq_ignore_ascii_case(field)) {
                return None;
            }
            known.push(JsonColumn { field: field.clone(), name: Name::new(field)?, at: position? });
        }
        (known.len() <= MAX_COLUMNS).then_some(Self(known))
    }

    /// Sets these columns of a row. A text without escapes is not copied if `texts` has a place for
    /// its column. Returns false, and leaves the columns NULL, for a record that is not plain.
    pub(super) fn fill<'a>(
        &self,
        json: &'a str,
        (schema, conversion): (&Schema, &Conversion),
        row: &mut [Datum],
        texts: &mut [Option<&'a str>],
    ) -> bool {
        let read = self.scan(json, |at, kind, token| {
            let column = &schema.fields[at];
            let (datum, text) = match (kind, &column.ty) {
                (TokenKind::PlainString, Type::String) if at < texts.len() => {
                    (Datum::Null, Some(&token[1..token.len() - 1]))
                }
                (TokenKind::Integer | TokenKind::Fraction, ty)
                    if let Some(number) = short_number(token, kind, ty) =>
                {
                    (number, None)
                }
                _ => (Input::Json(token, None).convert(column, conversion)?, None),
            };

            row[at] = datum;
            texts.get_mut(at).into_iter().for_each(|place| *place = text);
            Some(())
        });

        let seen = read.unwrap_or(0);
        if seen.count_ones() as usize != self.0.len() {
            for (_, column) in self.0.iter().enumerate().filter(|(it, _)| seen & 1 << it == 0) {
                row[column.at] = Datum::Null;
                texts.get_mut(column.at).into_iter().for_each(|place| *place = None);
            }
        }
        read.is_some()
    }

    /// Passes the value of each column to `set`, and returns the bits of those columns.
    fn scan<'a>(
        &self,
        json: &'a str,
        mut set: impl FnMut(usize, TokenKind, &'a str) -> Option<()>,
    ) -> Option<u128> {
        let mut scanner = Scanner::new(json.as_bytes());
        let (mut next, mut seen) = (0, 0_u128);
        scanner.consume(b'{')?;

        loop {
            // Members usually have the order of the columns.
            scanner.peek()?;
            let found = match self.0.get(next) {
                Some(column) if scanner.accept_name(&column.name) => Some(next),
                _ => {
                    let name = scanner.name()?;
                    let found = self.0.iter().position(|it| it.field.eq_ignore_ascii_case(name));
                    // The record may be Connect's envelope.
                    if found.is_none() && name == "schema" {
                        return None;
                    }
                    found
                }
            };

            let (kind, token) = scanner.value()?;
            if let Some(index) = found {
                // Of two members for one column, the case of their names decides which one counts.
                if seen & 1 << index != 0 {
                    return None;
                }
                (next, seen) = (index + 1, seen | 1 << index);

                let start = token.as_ptr().addr() - json.as_ptr().addr();
                set(self.0[index].at, kind, json.get(start..start + token.len())?)?;
            }

            if scanner.consume(b',').is_none() {
                scanner.consume(b'}')?;
                return scanner.peek().is_none().then_some(seen);
            }
        }
    }
}

/// A number without an exponent, if it fits its column without any further check.
#[inline]
fn short_number(token: &str, kind: TokenKind, ty: &Type) -> Option<Datum> {
    let digits = || {
        let digits = token.bytes().filter(u8::is_ascii_digit);
        let size = digits.fold(0, |number, digit| number * 10 + i64::from(digit - b'0'));
        if token.starts_with('-') { -size } else { size }
    };

    match (ty, kind) {
        _ if token.len() > MAX_DIGITS => None,
        (Type::Long, TokenKind::Integer) => Some(Datum::Integer(digits())),
        (Type::Int, TokenKind::Integer) => {
            i32::try_from(digits()).ok().map(|number| Datum::Integer(number.into()))
        }
        (Type::Double, _) => token.parse().ok().map(Datum::Real),
        (&Type::Decimal { precision, scale }, _) => {
            let own_scale = token.bytes().rev().position(|byte| byte == b'.').unwrap_or(0);
            let factor = 10_i128.checked_pow(scale.checked_sub(own_scale as u32)?)?;
            let unscaled = i128::from(digits()).checked_mul(factor)?;
            (unscaled.unsigned_abs() < 10_u128.pow(precision)).then(|| Datum::decimal(unscaled))
        }
        _ => None,
    }
}
