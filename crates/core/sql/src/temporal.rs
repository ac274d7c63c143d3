//! Dates and times as ISO 8601 text, in the proleptic Gregorian calendar.

use std::fmt;

pub(crate) use headwater_java::calendar::civil;
use headwater_java::calendar::days_from_civil;

pub(crate) const DAY_MS: i64 = 86_400_000;

/// The timestamps that stand for PostgreSQL's `infinity` and `-infinity`, as in its JDBC driver.
pub(crate) const INFINITY_MS: i64 = 9_223_372_036_825_200_000;
pub(crate) const MINUS_INFINITY_MS: i64 = -9_223_372_036_832_400_000;

/// The milliseconds of a unit from `MILLISECOND` to `DAY`, in the singular or plural and in any
/// case.
pub(crate) fn unit_ms(word: &str) -> Option<i64> {
    let word = word.to_ascii_uppercase();
    Some(match word.strip_suffix('S').unwrap_or(&word) {
        "MILLISECOND" => 1,
        "SECOND" => 1_000,
        "MINUTE" => 60_000,
        "HOUR" => 3_600_000,
        "DAY" => DAY_MS,
        _ => return None,
    })
}

/// Parses a time unit into (months, milliseconds). `MONTH`, `QUARTER` and `YEAR` use only the
/// months, and shorter units only the milliseconds.
pub(crate) fn calendar_unit(word: &str) -> Option<(i64, i64)> {
    Some(match word.to_ascii_uppercase().trim_end_matches('S') {
        "WEEK" => (0, 7 * DAY_MS),
        "MONTH" => (1, 0),
        "QUARTER" => (3, 0),
        "YEAR" => (12, 0),
        _ => (0, unit_ms(word)?),
    })
}

/// The days since 1970, if the date exists.
pub(crate) fn days(year: i64, month: i64, day: i64) -> Option<i32> {
    if year.abs() > 1_000_000 || !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }
    let days = days_from_civil(year, month, day);
    (civil(days) == (year, month, day)).then_some(days as i32)
}

pub(crate) fn write_date(f: &mut fmt::Formatter<'_>, days: i64) -> fmt::Result {
    let (year, month, day) = civil(days);
    let sign = if year < 0 { "-" } else { "" };
    write!(f, "{sign}{:04}-{month:02}-{day:02}", year.abs())
}

/// Formats a time like Java's `LocalTime`: without the seconds and their fraction if they are zero.
pub(crate) fn write_time(f: &mut fmt::Formatter<'_>, ms: i32) -> fmt::Result {
    write!(f, "{:02}:{:02}", ms / 3_600_000, ms / 60_000 % 60)?;
    match (ms / 1_000 % 60, ms % 1_000) {
        (0, 0) => Ok(()),
        (second, 0) => write!(f, ":{second:02}"),
        (second, fraction) => write!(f, ":{second:02}.{fraction:03}"),
    }
}

/// Formats milliseconds since midnight with all fields and digits.
pub(crate) fn write_clock(f: &mut fmt::Formatter<'_>, ms: i64) -> fmt::Result {
    let (hour, minute, second) = (ms / 3_600_000, ms / 60_000 % 60, ms / 1_000 % 60);
    write!(f, "{hour:02}:{minute:02}:{second:02}.{:03}", ms % 1_000)
}

pub(crate) fn write_timestamp(f: &mut fmt::Formatter<'_>, ms: i64) -> fmt::Result {
    write_date(f, ms.div_euclid(DAY_MS))?;
    f.write_str("T")?;
    write_clock(f, ms.rem_euclid(DAY_MS))
}

/// The three digits of a fraction that follow its first `skipped` ones.
fn thousandths(fraction: &str, skipped: usize) -> u16 {
    let digits = fraction.bytes().take_while(u8::is_ascii_digit).chain(std::iter::repeat(b'0'));
    digits.skip(skipped).take(3).fold(0, |number, digit| 10 * number + u16::from(digit - b'0'))
}

/// The microseconds that follow the milliseconds in the text of a time or a timestamp.
pub(crate) fn micros_of_text(text: &str) -> u16 {
    text.rsplit_once('.').map_or(0, |(_, fraction)| thousandths(fraction, 3))
}

/// Milliseconds and the microseconds after them as one decimal number, such as `1500.025`.
pub(crate) fn fractional_ms(ms: i64, micros: u16) -> impl fmt::Display {
    let total = i128::from(ms) * 1_000 + i128::from(micros);
    let sign = if total < 0 { "-" } else { "" };
    fmt::from_fn(move |f| write!(f, "{sign}{}.{:03}", total.abs() / 1_000, total.abs() % 1_000))
}

/// Parses the form of [`fractional_ms`], with any number of places.
pub(crate) fn parse_fractional_ms(text: &str) -> Option<(i64, u16)> {
    let (whole, fraction) = text.split_once('.')?;
    let ms: i64 = whole.parse().ok().filter(|_| fraction.bytes().all(|it| it.is_ascii_digit()))?;
    match thousandths(fraction, 0) {
        micros @ 1.. if whole.starts_with('-') => Some((ms.checked_sub(1)?, 1_000 - micros)),
        micros => Some((ms, micros)),
    }
}

fn number(text: &str, digits: usize) -> Option<i64> {
    text.parse()
        .ok()
        .filter(|_| text.len() == digits && text.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Parses a date such as `2024-01-31`, `2024-01` or `2024`.
pub(crate) fn parse_date(text: &str) -> Option<i32> {
    let mut parts = text.splitn(3, '-');
    let year = number(parts.next()?, 4)?;
    let mut next = || parts.next().map_or(Some(1), |part| number(part, 2));
    days(year, next()?, next()?)
}

/// Parses a time such as `23:59:59.999`, whose trailing fields are optional. Digits after the
/// milliseconds are dropped.
pub(crate) fn parse_time(text: &str) -> Option<i32> {
    parse_time_of_day(text).map(|ms| (ms % DAY_MS) as i32)
}

/// Parses a time into milliseconds since midnight; `24:00` is the end of the day.
fn parse_time_of_day(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let mut parts = whole.splitn(3, ':');
    let mut next =
        |end: i64| parts.next().map_or(Some(0), |part| number(part, 2)).filter(|it| *it < end);
    let seconds = (next(25)? * 60 + next(60)?) * 60 + next(60)?;
    let nanos = number(fraction, fraction.len().min(9))? * 10_i64.pow(9 - fraction.len() as u32);
    Some(seconds * 1_000 + nanos / 1_000_000).filter(|ms| *ms <= DAY_MS)
}

/// Parses a timestamp: a date, then optionally `T` or a space, a time, and `Z` or a UTC offset. The
/// default zone is UTC.
pub(crate) fn parse_timestamp(text: &str) -> Option<i64> {
    let (date, rest) = text.split_once(['T', ' ']).unwrap_or((text, "00"));
    let (time, zone) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(rest.len()));
    let offset_ms = match zone {
        "" | "Z" => 0,
        _ => {
            let digits = zone[1..].replace(':', "");
            let (hours, minutes) = digits.split_at_checked(2)?;
            let minutes =
                number(hours, 2)? * 60 + if minutes.is_empty() { 0 } else { number(minutes, 2)? };
            minutes * if zone.starts_with('-') { -60_000 } else { 60_000 }
        }
    };
    Some(i64::from(parse_date(date)?) * DAY_MS + parse_time_of_day(time)? - offset_ms)
}

/// Parses a timestamp like [`parse_timestamp`], but requires a complete date and a time.
pub(crate) fn parse_date_with_time(text: &str) -> Option<i64> {
    matches!(text.as_bytes().get(10), Some(b'T' | b' ')).then(|| parse_timestamp(text))?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_day_of_four_centuries_round_trips() {
        for day in -73_000..73_100 {
            let (year, month, day_of_month) = civil(day);
            assert_eq!(days(year, month, day_of_month), Some(day as i32));
        }
        assert_eq!(
            (civil(0), civil(19_782), days(1900, 2, 29)),
            ((1970, 1, 1), (2024, 2, 29), None)
        );
    }

    #[test]
    fn fractional_milliseconds_round_trip() {
        assert_eq!(fractional_ms(-1, 975).to_string(), "-0.025");
        assert_eq!(["1.5", "1.5e3", "1"].map(parse_fractional_ms), [Some((1, 500)), None, None]);
        for seed in headwater_testkit::seeds(500) {
            let mut random = headwater_testkit::Random::new(seed);
            let size = 1_usize << random.below(62);
            let ms = random.below(2 * size) as i64 - size as i64;
            let micros = random.below(1_000) as u16;
            assert_eq!(
                parse_fractional_ms(&fractional_ms(ms, micros).to_string()),
                Some((ms, micros))
            );
        }
    }

    #[test]
    fn timestamps_may_be_partial_and_have_an_offset() {
        assert_eq!(parse_timestamp("1971"), Some(365 * DAY_MS));
        assert_eq!(parse_timestamp("1970-01-01 01:00:00.5+01:00"), Some(500));
        assert_eq!(parse_timestamp("1970-01-01T00:00-0030"), Some(1_800_000));
        assert_eq!(
            (parse_timestamp("1970-01-01T24:00"), parse_time("24:00:00")),
            (Some(DAY_MS), Some(0))
        );
        for invalid in
            ["", "70", "1970-13", "1970-01-01T24:01", "1970-01-01T00:00:00.", "1970-01-01T00+é"]
        {
            assert_eq!(parse_timestamp(invalid), None, "{invalid}");
        }
    }
}
