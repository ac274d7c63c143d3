//! TO_CHAR, TO_DATE and TO_TIMESTAMP, for the common patterns of their formats.

use bigdecimal::RoundingMode;

use super::time::{DAY, HOUR, MILLISECOND, MINUTE, SECOND, convert, field, instant};
use super::{double, string, unsupported};
use crate::cast::invalid;
use crate::error::ValueError;
use crate::limits::MAX_PRECISION;
use crate::temporal;
use crate::types::Type;
use crate::value::{Outcome, Value};

const MONTHS: &str =
    "January February March April May June July August September October November December";
const WEEKDAYS: &str = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday";

/// The patterns of TO_CHAR, each before those with which it begins.
const PATTERNS: &str = "YYYY IYYY YY MONTH Month MON Mon MM DAY Day DY Dy DDD DD D ID IW WW Q \
    HH24 HH12 HH MI SS MS US AM PM";

/// Formats a timestamp. Outside quotes it refuses every other letter, which may be a pattern in
/// PostgreSQL.
pub(super) fn to_char(args: &[Value], _: &Type) -> Outcome {
    let (micros, format) = (instant(&args[0])?, string(&args[1]));
    let refusal = || unsupported("format", format);
    // SSSS would be read as SS twice.
    if format.is_empty() || format.contains('\\') || format.to_uppercase().contains("SSSS") {
        return Err(refusal());
    }

    let mut result = String::new();
    let mut rest = format;
    while let Some(first) = rest.chars().next() {
        if first == '"' {
            let (quoted, after) = rest[1..].split_once('"').ok_or_else(refusal)?;
            result.push_str(quoted);
            rest = after;
        } else if first.is_ascii_alphabetic() {
            let unpadded = rest.strip_prefix("FM");
            rest = unpadded.unwrap_or(rest);
            let is_next = |it: &&str| rest.starts_with(it) || rest.starts_with(&it.to_lowercase());
            let length = PATTERNS.split(' ').find(is_next).ok_or_else(refusal)?.len();
            result.push_str(&formatted(&rest[..length], unpadded.is_none(), micros)?);
            rest = &rest[length..];
        } else {
            result.push(first);
            rest = &rest[first.len_utf8()..];
        }
    }
    Ok(result.into())
}

fn formatted(pattern: &str, is_padded: bool, micros: i64) -> Result<String, ValueError> {
    let width = |width: usize| if is_padded { width } else { 0 };
    let number = |number: i64, digits: usize| format!("{number:0digits$}", digits = width(digits));
    let name = |names: &'static str, number: i64| {
        names.split(' ').nth(number as usize - 1).expect("each month and weekday has a name")
    };

    let text = match pattern.to_uppercase().as_str() {
        "YYYY" => number(field("year", micros)?, 4),
        "IYYY" => number(field("isoyear", micros)?, 4),
        "YY" => number(field("year", micros)? % 100, 2),
        "Q" => number(field("quarter", micros)?, 1),
        "MONTH" => format!("{:1$}", name(MONTHS, field("month", micros)?), width(9)),
        "MON" => name(MONTHS, field("month", micros)?)[..3].to_owned(),
        "MM" => number(field("month", micros)?, 2),
        "IW" => number(field("week", micros)?, 2),
        "DAY" => format!("{:1$}", name(WEEKDAYS, field("isodow", micros)?), width(9)),
        "DY" => name(WEEKDAYS, field("isodow", micros)?)[..3].to_owned(),
        "DDD" => number(field("doy", micros)?, 3),
        "DD" => number(field("day", micros)?, 2),
        "D" => number(field("dow", micros)? + 1, 1),
        "ID" => number(field("isodow", micros)?, 1),
        "WW" => number((field("doy", micros)? + 6) / 7, 2),
        "HH24" => number(field("hour", micros)?, 2),
        "HH12" | "HH" => number((field("hour", micros)? + 11) % 12 + 1, 2),
        "MI" => number(field("minute", micros)?, 2),
        "SS" => number(micros.rem_euclid(MINUTE) / SECOND, 2),
        "MS" => format!("{:03}", micros.rem_euclid(SECOND) / MILLISECOND),
        "US" => format!("{:06}", micros.rem_euclid(SECOND)),
        _ => if field("hour", micros)? < 12 { "AM" } else { "PM" }.to_owned(),
    };

    Ok(match (pattern.starts_with(char::is_lowercase), pattern.ends_with(char::is_lowercase)) {
        (true, _) => text.to_lowercase(),
        (false, true) => text,
        (false, false) => text.to_uppercase(),
    })
}

/// The patterns that TO_DATE and TO_TIMESTAMP read, with the digits and the highest value of each.
const PARSED_PATTERNS: [(&str, usize, i64); 6] = [
    ("YYYY", 4, 9_999),
    ("MM", 2, 12),
    ("DD", 2, 31),
    ("HH24", 2, 23),
    ("MI", 2, 59),
    ("SS", 2, 59),
];

/// Reads a date or timestamp. The text may end before its format.
pub(super) fn parse_time(args: &[Value], ty: &Type) -> Outcome {
    let format = string(&args[1]).to_ascii_uppercase();
    let refusal = || unsupported("format", string(&args[1]));
    let mismatch = || invalid(string(&args[0]), ty);
    let is_separator = |it: char| " -/.,:_".contains(it);

    let mut fields = [None; PARSED_PATTERNS.len()];
    let (mut rest, mut text) = (format.as_str(), string(&args[0]).trim_ascii());
    while !rest.is_empty() {
        if let Some(after) = rest.strip_prefix(is_separator) {
            (rest, text) = (after, text.strip_prefix(is_separator).unwrap_or(text));
            continue;
        } else if let Some(after) = rest.strip_prefix("\"T\"") {
            (rest, text) = (after, text.strip_prefix('T').unwrap_or(text));
            continue;
        }

        let index = PARSED_PATTERNS.iter().position(|it| rest.starts_with(it.0));
        let index = index.filter(|index| fields[*index].is_none()).ok_or_else(refusal)?;
        let (pattern, width, highest) = PARSED_PATTERNS[index];
        rest = &rest[pattern.len()..];

        let width = if rest.starts_with(char::is_alphabetic) { width } else { usize::MAX };
        let digits = text.bytes().take(width).take_while(u8::is_ascii_digit).count();
        let number = text[..digits].parse().ok().filter(|number| *number <= highest);
        fields[index] = if text.is_empty() { None } else { Some(number.ok_or_else(mismatch)?) };
        text = &text[digits..];
    }

    let [year, month, day, hour, minute, second] = fields;
    let days = year.and_then(|year| temporal::days(year, month.unwrap_or(1), day.unwrap_or(1)));
    let time =
        hour.unwrap_or(0) * HOUR + minute.unwrap_or(0) * MINUTE + second.unwrap_or(0) * SECOND;
    convert(&Value::Timestamp(i64::from(days.ok_or_else(mismatch)?) * DAY + time), ty)
}

/// Formats a number by a format such as `FM$999,990.00`.
pub(super) fn number_to_char(args: &[Value], _: &Type) -> Outcome {
    let format = string(&args[1]).to_ascii_uppercase().replace('G', ",").replace('D', ".");
    let (is_padded, format) = (!format.contains("FM"), format.replacen("FM", "", 1));
    let pattern = format.trim_matches(['$', '€', '£', '%', ' ']);
    let (whole, fraction) = pattern.split_once('.').unwrap_or((pattern, ""));
    let is_digit = |it: char| it == '0' || it == '9';
    let is_valid = pattern.len() <= MAX_PRECISION as usize
        && whole.starts_with(is_digit)
        && pattern.ends_with(is_digit)
        && whole.replace(',', "").chars().chain(fraction.chars()).all(is_digit);
    let (prefix, suffix) = (format.split_once(pattern).filter(|_| is_valid))
        .ok_or_else(|| unsupported("format", string(&args[1])))?;

    let too_long = || ValueError::out_of_range("The number does not fit its format.");
    let text = rounded_text(&args[0], fraction.len()).ok_or_else(too_long)?;
    let (digits, mut places) = text.split_once('.').unwrap_or((&text, ""));
    if !is_padded {
        let forced = fraction.trim_end_matches('9').len();
        places = &places[..places.trim_end_matches('0').len().max(forced)];
    }

    let forced = whole.trim_start_matches(['9', ',']).matches(is_digit).count();
    let forced = forced.max(usize::from(places.is_empty()));
    let mut digits = format!("{:0>forced$}", digits.trim_start_matches(['-', '0']));
    let mut reversed = Vec::new();
    for symbol in whole.chars().rev() {
        reversed.extend(if symbol == ',' && !digits.is_empty() { Some(',') } else { digits.pop() });
    }
    if !digits.is_empty() {
        return Err(too_long());
    }

    reversed.extend(text.starts_with('-').then_some('-'));
    let width = if is_padded { whole.len() + 1 } else { 0 };
    let whole = String::from_iter(reversed.iter().rev());
    let point = if fraction.is_empty() { "" } else { "." };
    Ok(format!("{prefix}{whole:>width$}{point}{places}{suffix}").into())
}

/// TO_CHAR of a REAL. PostgreSQL leaves out the places beyond six digits, so such a number fails.
pub(super) fn real_to_char(args: &[Value], ty: &Type) -> Outcome {
    let format = string(&args[1]).to_ascii_uppercase().replace('D', ".");
    let places = format.split_once('.').map_or(0, |(_, rest)| rest.matches(['0', '9']).count());
    let whole_digits = format!("{:.0}", double(&args[0]).abs()).len();

    if places > 0 && whole_digits + places > f32::DIGITS as usize {
        return Err(ValueError::out_of_range("A REAL has fewer digits than this format shows."));
    }
    number_to_char(args, ty)
}

/// A number with a fixed count of places; `None` if it is a double that lacks so many digits.
fn rounded_text(number: &Value, places: usize) -> Option<String> {
    if let Value::Decimal(number) = number {
        return Some(
            number.big().with_scale_round(places as i64, RoundingMode::HalfUp).to_plain_string(),
        );
    }

    let text = format!("{:.places$}", double(number) + 0.0);
    (1..=f64::DIGITS as usize).contains(&text.matches(char::is_numeric).count()).then_some(text)
}
