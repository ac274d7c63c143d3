//! The time zone of a session or a view, in the spellings of PostgreSQL's `SET TIME ZONE`.

use jiff::tz::{Offset, TimeZone};

use super::interval::Interval;
use super::time::{SECOND, parse_clock};
use super::{Function, constant_text};
use crate::expr::{Expr, Op};

/// The property that has the time zone of a session's statements.
pub const TIME_ZONE: &str = "ksql.time.zone";

/// What precedes a session's zone in a plan, unless it is a name with a slash. AT TIME ZONE gives
/// other names another meaning: `CET` is then an abbreviation, without daylight saving time.
pub(super) const PREFIX: char = ':';

/// The name that PostgreSQL shows for a spelling; `None` if that is no time zone.
///
/// A number of hours and an INTERVAL count east of Greenwich. Any other offset is POSIX's, and
/// counts west: `'+09:00'` and `'UTC+9'` are nine hours behind UTC.
pub fn name_of(spelling: &str) -> Option<String> {
    let upper = spelling.to_ascii_uppercase();
    let seconds_east = match upper.strip_prefix("INTERVAL") {
        Some(quoted) => {
            let text = quoted.trim().strip_prefix('\'')?.strip_suffix('\'')?.to_lowercase();
            let interval = Interval::parse(&text).filter(|it| it.months == 0 && it.days == 0)?;
            Some(interval.micros / SECOND)
        }
        None => {
            spelling.parse().ok().filter(|it: &f64| it.is_finite()).map(|it| (it * 3600.0) as i64)
        }
    };

    let name = match (seconds_east, TimeZone::get(spelling)) {
        (Some(seconds), _) => {
            let (east, west) = if seconds < 0 { ('-', '+') } else { ('+', '-') };
            let size = offset_text(seconds.checked_abs()?);
            format!("<{east}{size}>{west}{size}")
        }
        (None, Ok(zone)) => zone.iana_name()?.to_owned(),
        (None, Err(_)) => upper,
    };
    rules(&name).map(|_| name)
}

/// The hours of an offset, with its minutes and seconds if it has such.
pub(super) fn offset_text(seconds: i64) -> String {
    match [seconds / 3600, seconds % 3600 / 60, seconds % 60] {
        [hours, 0, 0] => format!("{hours:02}"),
        [hours, minutes, 0] => format!("{hours:02}:{minutes:02}"),
        [hours, minutes, seconds] => format!("{hours:02}:{minutes:02}:{seconds:02}"),
    }
}

/// The rules for a result of [`name_of`].
pub(super) fn rules(name: &str) -> Option<TimeZone> {
    let fixed = || Offset::from_seconds(fixed_offset(name)?).ok().map(TimeZone::fixed);
    TimeZone::get(name).ok().or_else(fixed).or_else(|| TimeZone::posix(name).ok())
}

/// The seconds east of Greenwich of a POSIX zone without daylight saving time.
fn fixed_offset(name: &str) -> Option<i32> {
    let offset = match name.strip_prefix('<') {
        Some(quoted) => quoted.split_once('>')?.1,
        None => name.trim_start_matches(|it: char| it.is_ascii_alphabetic()),
    };
    let size = offset.strip_prefix(['+', '-']).unwrap_or(offset);
    let clock = if size.contains(':') { size.to_owned() } else { format!("{size}:00") };
    let seconds = i32::try_from(parse_clock(&clock)? / SECOND).ok()?;
    Some(if offset.starts_with('-') { seconds } else { -seconds })
}

/// Whether a result of [`name_of`] always has the time of UTC.
pub fn is_utc(name: &str) -> bool {
    let upper = name.to_ascii_uppercase();
    let bare = upper.trim_start_matches("ETC/");
    ["UTC", "GMT", "UCT", "UNIVERSAL", "ZULU", "GREENWICH"].contains(&bare)
        || fixed_offset(bare) == Some(0)
}

/// The argument with which the functions of a plan get a zone.
pub(crate) fn argument(name: &str) -> String {
    if is_region(name) { name.to_owned() } else { format!("{PREFIX}{name}") }
}

/// The zone that an expression passes to its functions, if any.
pub(crate) fn used_by(expr: &Expr) -> Option<&str> {
    use Function::{AddIntervalInZone, DateTruncInZone, InZone, ParseInZone, TextInZone};

    match expr.op {
        Op::Postgres(AddIntervalInZone | DateTruncInZone | InZone | ParseInZone | TextInZone) => {
            constant_text(&expr.args[0]).map(|zone| zone.trim_start_matches(PREFIX))
        }
        _ => expr.args.iter().find_map(used_by),
    }
}

/// Whether a zone has a name such as `Europe/Berlin`. Format 4 had no others.
fn is_region(name: &str) -> bool {
    name.contains('/') && !name.contains(',')
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The names are those of `SHOW TimeZone` in PostgreSQL 15, and the offsets those of July.
    #[test]
    fn each_spelling_has_the_name_and_the_offset_that_postgresql_gives_it() {
        let july = jiff::Timestamp::from_second(1_720_000_000).unwrap();
        for (spelling, name, minutes) in [
            ("utc", "UTC", 0),
            ("europe/berlin", "Europe/Berlin", 120),
            ("Japan", "Japan", 540),
            ("cet", "CET", 120),
            ("PST8PDT", "PST8PDT", -420),
            ("-7", "<-07>+07", -420),
            ("+5.5", "<+05:30>-05:30", 330),
            ("INTERVAL '+00:00'", "<+00>-00", 0),
            ("interval '-03:30'", "<-03:30>+03:30", -210),
            ("+09:00", "+09:00", -540),
            ("gmt-02:00", "GMT-02:00", 120),
            ("<+02>-02", "<+02>-02", 120),
            ("AAA5BBB,M3.2.0/2,M11.1.0", "AAA5BBB,M3.2.0/2,M11.1.0", -240),
        ] {
            assert_eq!(name_of(spelling).as_deref(), Some(name));
            assert_eq!(rules(name).unwrap().to_offset(july).seconds(), 60 * minutes, "{name}");
            assert_eq!(is_utc(name), minutes == 0, "{name}");
        }
        for spelling in ["", "Mars/Olympus", "PST", "1e9", "NaN", "INTERVAL '1 day'", "UTC+", "<a"]
        {
            assert_eq!(name_of(spelling), None, "{spelling}");
        }
    }
}
