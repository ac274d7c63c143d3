//! Time zones by the names that Java's `ZoneId` takes.

use super::{Error, Result, in_range};

/// The supported time zone abbreviations, with their full names and regions.
#[rustfmt::skip]
pub(super) const ABBREVIATIONS: &[(&str, &str, &str)] = &[
    ("UTC", "Coordinated Universal Time", "UTC"), ("GMT", "Greenwich Mean Time", "GMT"),
    ("EST", "Eastern Standard Time", "America/New_York"), ("EDT", "Eastern Daylight Time", "America/New_York"),
    ("CST", "Central Standard Time", "America/Chicago"), ("CDT", "Central Daylight Time", "America/Chicago"),
    ("MST", "Mountain Standard Time", "America/Denver"), ("MDT", "Mountain Daylight Time", "America/Denver"),
    ("PST", "Pacific Standard Time", "America/Los_Angeles"), ("PDT", "Pacific Daylight Time", "America/Los_Angeles"),
    ("CET", "Central European Standard Time", "Europe/Paris"), ("CEST", "Central European Summer Time", "Europe/Paris"),
    ("EET", "Eastern European Standard Time", "Europe/Athens"), ("EEST", "Eastern European Summer Time", "Europe/Athens"),
    ("BST", "British Summer Time", "Europe/London"), ("JST", "Japan Standard Time", "Asia/Tokyo"),
    ("AEST", "Australian Eastern Standard Time", "Australia/Sydney"), ("AEDT", "Australian Eastern Daylight Time", "Australia/Sydney"),
];

/// The rules of one time zone, from the caller's time zone database. Timestamps are within the
/// years -9999 to 9999.
pub trait ZoneRules: Clone {
    /// Creates a time zone with a constant UTC offset, which is at most 18 hours.
    fn fixed(offset_s: i32) -> Self;

    /// Looks up a region such as `Europe/Berlin`.
    fn region(name: &str) -> Option<Self>;

    /// The seconds ahead of UTC at a timestamp.
    fn offset_s(&self, epoch_ms: i64) -> i32;

    /// The abbreviation at a timestamp, such as `CEST`; `None` for UTC and other constant offsets.
    fn abbreviation(&self, epoch_ms: i64) -> Option<String>;

    /// The timestamp of a local time; `None` if it is out of range. In a gap or an overlap, the
    /// offset before the transition applies.
    fn to_epoch_ms(&self, local_ms: i64) -> Option<i64>;
}

/// A time zone with the id by which it was found.
#[derive(Clone, Debug)]
pub struct Zone<R> {
    pub(super) id: String,
    pub(super) rules: R,
}

impl<R: ZoneRules> Zone<R> {
    pub fn utc() -> Self {
        Zone { id: "UTC".to_owned(), rules: R::fixed(0) }
    }

    /// Looks up a time zone by id: a region such as `Europe/Berlin`, or an offset such as `Z`,
    /// `+02:00` or `GMT+2`.
    pub fn find(id: &str) -> Result<Self> {
        let offset =
            ["UTC", "GMT", "UT"].iter().find_map(|prefix| id.strip_prefix(prefix)).unwrap_or(id);
        let rules = match read_offset(offset) {
            _ if id == "Z" || offset.is_empty() && !id.is_empty() => Some(R::fixed(0)),
            Some((offset, "")) => Some(R::fixed(offset)),
            _ => R::region(id),
        };
        let unknown = || Error::UnknownZone(id.to_owned());
        Ok(Zone { id: id.to_owned(), rules: rules.ok_or_else(unknown)? })
    }

    pub fn offset_ms(&self, at_ms: i64) -> Result<i64> {
        Ok(i64::from(self.rules.offset_s(in_range(at_ms)?)) * 1000)
    }
}

/// Reads `+H`, `+HH`, `+HHMM`, `+HH:MM` or those with seconds from the start of a text. Returns the
/// offset in seconds, and the rest.
pub(super) fn read_offset(text: &str) -> Option<(i32, &str)> {
    let (sign, mut rest) = text
        .strip_prefix('+')
        .map(|rest| (1, rest))
        .or(text.strip_prefix('-').map(|rest| (-1, rest)))?;
    let mut seconds = 0;
    for unit in [3600, 60, 1] {
        let digits = if unit == 3600 { rest } else { rest.strip_prefix(':').unwrap_or(rest) };
        let length = digits.bytes().take(2).take_while(u8::is_ascii_digit).count();
        if length < 2 && unit != 3600 {
            break;
        }
        seconds += unit * digits[..length].parse::<i32>().ok().filter(|number| *number < 60)?;
        rest = &digits[length..];
    }
    (seconds <= 18 * 3600).then_some((sign * seconds, rest))
}
