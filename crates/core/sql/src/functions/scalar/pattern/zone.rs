//! Time zones by the names that Java's `ZoneId` takes. The rules are compiled in.

use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};

use super::{Result, out_of_range};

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

#[derive(Clone, Debug)]
pub(crate) struct Zone {
    pub(super) id: String,
    pub(super) rules: TimeZone,
}

impl Zone {
    pub(crate) fn utc() -> Zone {
        Zone { id: "UTC".to_owned(), rules: TimeZone::UTC }
    }

    /// A region such as `Europe/Berlin`, or an offset such as `Z`, `+02:00` or `GMT+2`.
    pub(crate) fn find(id: &str) -> Result<Zone> {
        let offset = ["UTC", "GMT", "UT"].iter().find_map(|prefix| id.strip_prefix(prefix)).unwrap_or(id);
        let rules = match read_offset(offset) {
            _ if id == "Z" || offset.is_empty() && !id.is_empty() => Some(TimeZone::UTC),
            Some((offset, "")) => Some(TimeZone::fixed(offset)),
            _ => TimeZone::get(id).ok(),
        };
        let unknown = || format!("'{id}' is not a time zone, such as 'Europe/Berlin' or '+02:00'.");
        Ok(Zone { id: id.to_owned(), rules: rules.ok_or_else(unknown)? })
    }

    pub(crate) fn offset_ms(&self, at_ms: i64) -> Result<i64> {
        let at = Timestamp::from_millisecond(at_ms).map_err(out_of_range)?;
        Ok(i64::from(self.rules.to_offset(at).seconds()) * 1000)
    }
}

/// Reads `+H`, `+HH`, `+HHMM`, `+HH:MM` or those with seconds from the start of a text, and returns the rest too.
pub(super) fn read_offset(text: &str) -> Option<(Offset, &str)> {
    let (sign, mut rest) =
        text.strip_prefix('+').map(|rest| (1, rest)).or(text.strip_prefix('-').map(|rest| (-1, rest)))?;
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
    Some((Offset::from_seconds(sign * seconds).ok().filter(|_| seconds <= 18 * 3600)?, rest))
}
