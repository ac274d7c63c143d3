//! The values of `--since` and `--until`.

use headwater_tools::java::parse_date_time;

use crate::failure::Failure;

pub const TIME_UNITS: [(&str, i64); 7] = [
    ("ms", 1),
    ("s", 1_000),
    ("m", 60_000),
    ("min", 60_000),
    ("h", 3_600_000),
    ("d", 86_400_000),
    ("w", 604_800_000),
];

/// Parses the value of a command-line option as a time, in milliseconds since 1970.
pub fn of_flag(flag: &str, text: Option<&str>, now_ms: i64) -> Result<Option<i64>, Failure> {
    let Some(text) = text else { return Ok(None) };
    let expected = || {
        Failure(format!(
            "{flag} {text}: expected an age such as 2h, a time such as 2030-01-31T08:00, or \
             milliseconds since 1970."
        ))
    };
    parse_time(text, now_ms).map(Some).ok_or_else(expected)
}

/// Parses an age such as `5m`, or an ISO 8601 date with an optional time and zone, into
/// milliseconds since 1970.
fn parse_time(text: &str, now_ms: i64) -> Option<i64> {
    // Other numbers are more likely offsets, dates, seconds or microseconds.
    if text.len() == 13 && text.bytes().all(|it| it.is_ascii_digit()) {
        return text.parse().ok();
    }

    for (unit, ms) in TIME_UNITS {
        if let Some(count) = text.strip_suffix(unit).and_then(|count| count.parse::<u32>().ok()) {
            return Some(now_ms - i64::from(count) * ms);
        }
    }
    let (date, rest) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let (time, zone) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(rest.len()));
    let (time, fraction) = time.split_once('.').unwrap_or((time, ""));
    let seconds = if time.matches(':').count() == 1 { ":00" } else { "" };
    parse_date_time(&format!("{date}T{time}{seconds}.{fraction:0<3.3}{zone}")).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_an_age_or_a_date() {
        const DAY_MS: i64 = 86_400_000;
        let cases = [
            ("90s", Some(5 * DAY_MS - 90_000)),
            ("2d", Some(3 * DAY_MS)),
            ("1970-01-02", Some(DAY_MS)),
            ("1970-01-02 00:01", Some(DAY_MS + 60_000)),
            ("1970-01-02T01:00:00.5+01:00", Some(DAY_MS + 500)),
            ("1970-01-02T00:00:01.002345Z", Some(DAY_MS + 1_002)),
            ("1700000000123", Some(1_700_000_000_123)),
            ("1700000000", None),
            ("-2h", None),
            ("yesterday", None),
            ("1970-02-30", None),
        ];
        for (text, expected) in cases {
            assert_eq!(parse_time(text, 5 * DAY_MS), expected, "{text}");
        }
    }
}
