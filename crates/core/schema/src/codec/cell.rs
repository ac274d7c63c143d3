//! Converts the text of a CSV cell to a JSON value. Spreadsheets format numbers and dates by
//! locale, so an ambiguous cell is rejected.

use base64::prelude::{BASE64_STANDARD, Engine as _};

use super::parse;
use crate::error::Quoted;
use crate::record::fields::{FieldInfo, TimeField, Types};
use crate::record::time::{self, SECOND};
use crate::record::{Walked, ambiguous, mismatch};
use crate::value::Value;
use crate::value::decimal::Decimal;

/// The range of seconds from 1970 in which a number is accepted as a timestamp: about 3 to 300
/// years. A timestamp in the wrong unit is off by a factor of at least 1,000.
const PLAUSIBLE_SECONDS: std::ops::Range<u128> = 100_000_000..10_000_000_000;
/// The serial day number that spreadsheets use for 1970-01-01.
const SPREADSHEET_EPOCH_DAYS: i128 = 25_569;

/// How points and commas in the numbers of a row are read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum DecimalSeparator {
    /// The separator is unknown, so a decimal point is assumed, as in `1234.5`. `15.000` is
    /// rejected for an integer field, because it could mean 15000.
    #[default]
    AssumedPoint,
    /// Either decimal separator is accepted: `1234.5` or `1234,5`. `2.500` and `2,500` are rejected
    /// as ambiguous.
    Unknown,
    /// The decimal separator is a point: `1234.5` or `1,234.5`.
    Point,
    /// The decimal separator is a comma: `1234,5` or `1.234,5`.
    Comma,
}

/// Converts a CSV cell to a JSON value of the field's type. A cell that matches no allowed type
/// stays a string, which the encoder parses as a date or rejects.
pub(super) fn convert(cell: &str, field: FieldInfo, separator: DecimalSeparator) -> Walked<Value> {
    let text = cell.trim();
    let types = field.types;
    if types.intersects(Types::BYTES | Types::BASE64)
        && let Some(bytes) = read_hex(cell)
    {
        return Ok(Value::String(match types.intersects(Types::BASE64) {
            true => BASE64_STANDARD.encode(bytes),
            false => bytes.into_iter().map(char::from).collect(),
        }));
    }

    if types.intersects(Types::STRING) {
        // If the field accepts strings, keep the cell as a string unless it is valid JSON of
        // another type that the field accepts. For example, `007` is not a JSON number, and so
        // keeps its leading zeros.
        let is_other = |value: &Value| {
            value.as_str().is_none() && *value != Value::Null && types.intersects(Types::of(value))
        };
        let other = Some(cell)
            .filter(|_| types != Types::STRING && cell == text)
            .and_then(|cell| parse(cell).ok());
        match other.filter(is_other) {
            Some(Value::Number(_)) => {}
            other => return Ok(other.unwrap_or_else(|| cell.into())),
        }
    }

    // Parse a JSON object even for a scalar field, because it may be a union value wrapped in its
    // branch name.
    if types.intersects(Types::ARRAY | Types::OBJECT) && text.starts_with(['[', '{'])
        || text.starts_with("{\"")
    {
        return parse(text);
    }

    if types.intersects(Types::NUMBER)
        && let Some(number) = read_number(text, types, separator)?
    {
        field.time.map_or(Ok(()), |time| time.check_number(&number))?;
        return Ok(json_number(&number));
    }

    // The encoder would take any other text for the bytes of the decimal.
    if types.intersects(Types::BYTES) && !types.intersects(Types::STRING) {
        return Err(mismatch("a decimal", &text.into()));
    }

    Ok(match text.to_ascii_lowercase().as_str() {
        "true" | "t" | "1" if types.intersects(Types::BOOLEAN) => Value::Bool(true),
        "false" | "f" | "0" if types.intersects(Types::BOOLEAN) => Value::Bool(false),
        _ => text.into(),
    })
}

/// Reads binary data in hexadecimal digits. PostgreSQL writes `\x00ff`, and the clients of MySQL
/// and MariaDB write `0x00FF` with `--binary-as-hex`.
fn read_hex(cell: &str) -> Option<Vec<u8>> {
    let digits = cell.strip_prefix("\\x").or_else(|| cell.strip_prefix("0x"))?;
    data_encoding::HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok()
}

/// The number with a decimal point and without thousands separators; `None` if the text is no
/// number.
fn read_number(text: &str, types: Types, separator: DecimalSeparator) -> Walked<Option<String>> {
    let is_integer = !types.intersects(Types::FRACTION);
    let with_point = || normalize(text, '.', ',');
    let with_comma = || normalize(text, ',', '.');

    let readings = match separator {
        _ if !text.contains(['.', ',']) => (with_point(), None),
        DecimalSeparator::AssumedPoint if text.contains(',') => match with_point() {
            Some(_) => {
                return Err(ambiguous(format_args!(
                    "{} has a comma; set the decimal separator",
                    Quoted(text)
                )));
            }
            None => (None, None),
        },
        DecimalSeparator::AssumedPoint => (with_point(), with_comma().filter(|_| is_integer)),
        DecimalSeparator::Unknown => (with_point(), with_comma()),
        DecimalSeparator::Point => (with_point(), None),
        DecimalSeparator::Comma if with_comma().is_none() && with_point().is_some() => {
            return Err(ambiguous(format_args!(
                "{} has a decimal point, but the decimal separator is the comma",
                Quoted(text)
            )));
        }
        DecimalSeparator::Comma => (None, with_comma()),
    };

    let number = match readings {
        (Some(point), Some(comma)) => {
            let [point, comma] = [&point, &comma].map(|it| {
                if it.contains('.') { it.trim_end_matches('0').trim_end_matches('.') } else { it }
            });
            return Err(ambiguous(format_args!(
                "{} is {point} with a decimal point and {comma} with a decimal comma; set the \
                 decimal separator",
                Quoted(text)
            )));
        }
        (point, comma) => point.or(comma),
    };

    if is_integer
        && number.as_ref().is_some_and(|it| {
            it.contains("E+") && Decimal::parse(it).is_some_and(|it| it.exponent > 0)
        })
    {
        return Err(ambiguous(format_args!(
            "{} may be an integer that a spreadsheet has rounded; write all its digits",
            Quoted(text)
        )));
    }
    Ok(number)
}

/// Normalizes a number written with these separators; `None` for other text. Thousands separators
/// must precede groups of three digits.
fn normalize(text: &str, decimal: char, thousands: char) -> Option<String> {
    let (whole, fraction) = text.split_once(decimal).unwrap_or((text, ""));
    let is_digits = |group: &str| group.bytes().all(|byte| byte.is_ascii_digit());
    let is_well_grouped =
        whole.trim_start_matches(['+', '-']).split_once(thousands).is_none_or(|(first, rest)| {
            (1..=3).contains(&first.len())
                && is_digits(first)
                && !first.starts_with('0')
                && rest.split(thousands).all(|group| group.len() == 3 && is_digits(group))
        });
    let number = text.replace(thousands, "").replace(decimal, ".");
    (is_well_grouped && !fraction.contains(thousands) && Decimal::parse(&number).is_some())
        .then_some(number)
}

impl TimeField {
    /// Rejects an integer given for a date or time field if its unit or epoch is ambiguous, such as
    /// a day count that could come from a spreadsheet.
    fn check_number(self, text: &str) -> Walked {
        // Skip the unit ambiguity check unless the cell is an integer; the encoder rejects
        // fractional dates and times anyway.
        let Some(number) = Decimal::parse_integer::<i64>(text).map(i128::from) else {
            return Ok(());
        };

        let problem = match self {
            Self::Date => {
                match time::print_date(number)
                    .zip(time::print_date(number - SPREADSHEET_EPOCH_DAYS))
                {
                    Some((avro, spreadsheet)) => format!(
                        "is {avro} in Avro and {spreadsheet} in a spreadsheet; write the date in \
                         that form"
                    ),
                    None => "can be a count of days or the digits of a date; write a date such as \
                             2024-01-31"
                        .to_owned(),
                }
            }
            _ if number == 0 => return Ok(()),
            Self::Time => {
                "can be the time since midnight or the digits of a time; write a time such as \
                 23:59:59"
                    .to_owned()
            }
            Self::Timestamp { unit }
                if PLAUSIBLE_SECONDS.contains(&(number * unit / SECOND).unsigned_abs()) =>
            {
                return Ok(());
            }
            Self::Timestamp { unit } => {
                let own = time::print_date_time(number * unit)
                    .unwrap_or_else(|| "outside the years 1 to 9999".to_owned());
                format!(
                    "is {own} in the unit of the field, so it may be in another unit; write a \
                     timestamp such as 2024-01-31T23:59:59"
                )
            }
        };

        Err(ambiguous(format_args!("the number {number} {problem}")))
    }
}

/// Converts a number in a form that JSON does not allow, such as `+007.` or `.5`, to a valid JSON
/// number.
fn json_number(text: &str) -> Value {
    let sign = if text.starts_with('-') { "-" } else { "" };
    let digits = text.trim_start_matches(['+', '-', '0']);
    let zero = if digits.starts_with(|c: char| c.is_ascii_digit()) { "" } else { "0" };
    let digits = digits.trim_end_matches('.').replace(".e", "e").replace(".E", "E");
    Value::Number(format!("{sign}{zero}{digits}"))
}
