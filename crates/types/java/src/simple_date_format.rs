//! `java.text.SimpleDateFormat`, in English.

use std::fmt::Write;

use crate::calendar::{DAY_MS, MONTHS, WEEKDAYS, week_since, weekday};
use crate::gregorian_calendar::{date_of, days_of, week_of_year};

const LETTERS: &str = "GyYMLwWDdFEuaHkKhmsSzZX";
/// The time zone names that can be parsed, with their UTC offsets in hours. A name must be listed
/// before any other name that is a prefix of it.
const ZONES: [(&str, i64); 16] = [
    ("Coordinated Universal Time", 0),
    ("UTC", 0),
    ("GMT", 0),
    ("CEST", 2),
    ("CET", 1),
    ("EEST", 3),
    ("EET", 2),
    ("JST", 9),
    ("EST", -5),
    ("EDT", -4),
    ("CST", -6),
    ("CDT", -5),
    ("MST", -7),
    ("MDT", -6),
    ("PST", -8),
    ("PDT", -7),
];
/// The earliest year that a two-digit year can mean. Java derives it from the current date; it is
/// fixed here so that reprocessing a record gives the same result.
const FIRST_TWO_DIGIT_YEAR: i64 = 1950;

/// The offset and the names that a time zone has at one instant.
#[derive(Debug, Clone, Copy)]
pub struct ZoneInfo<'a> {
    /// Seconds ahead of UTC.
    pub offset_s: i64,
    pub abbreviation: &'a str,
    pub full_name: &'a str,
}

const UTC: ZoneInfo<'_> = ZoneInfo { offset_s: 0, abbreviation: "UTC", full_name: ZONES[0].0 };

/// A compiled date pattern. Its default time zone is UTC.
#[derive(Debug, Clone)]
pub struct SimpleDateFormat {
    pattern: String,
    parts: Vec<Part>,
}

#[derive(Debug, Clone, Copy)]
enum Part {
    Literal(char),
    /// A date pattern field such as `yyyy`: its letter, and how many times the letter is repeated.
    Field(char, usize),
}

impl Part {
    fn is_number(&self) -> bool {
        !matches!(
            self,
            Self::Literal(_)
                | Self::Field('G' | 'E' | 'a' | 'z' | 'Z' | 'X', _)
                | Self::Field('M' | 'L', 3..)
        )
    }
}

/// An invalid `SimpleDateFormat` pattern. The messages are those of Java's
/// `IllegalArgumentException`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DateFormatError {
    #[error("Illegal pattern character '{0}'")]
    UnknownLetter(char),
    #[error("invalid ISO 8601 format: length={0}")]
    OffsetLength(usize),
    #[error("Unterminated quote")]
    UnclosedQuote,
}

impl SimpleDateFormat {
    pub fn new(pattern: &str) -> Result<Self, DateFormatError> {
        let mut parts = Vec::new();
        let mut quoted = false;
        let mut characters = pattern.chars().peekable();

        while let Some(character) = characters.next() {
            match character {
                '\'' if characters.next_if_eq(&'\'').is_some() => parts.push(Part::Literal('\'')),
                '\'' => quoted = !quoted,
                _ if quoted || !character.is_ascii_alphabetic() => {
                    parts.push(Part::Literal(character))
                }
                _ => {
                    let count =
                        1 + std::iter::from_fn(|| characters.next_if_eq(&character)).count();
                    if !LETTERS.contains(character) {
                        return Err(DateFormatError::UnknownLetter(character));
                    }
                    if character == 'X' && count > 3 {
                        return Err(DateFormatError::OffsetLength(count));
                    }
                    parts.push(Part::Field(character, count));
                }
            }
        }

        if quoted {
            Err(DateFormatError::UnclosedQuote)
        } else {
            Ok(Self { pattern: pattern.to_owned(), parts })
        }
    }

    /// Compiles a hard-coded pattern. Panics if it is invalid.
    pub fn constant(pattern: &'static str) -> Self {
        Self::new(pattern).expect("a valid pattern")
    }

    pub fn pattern(&self) -> &str {
        &self.pattern
    }

    pub fn format(&self, epoch_ms: i64) -> String {
        self.format_in(epoch_ms, &UTC)
    }

    pub fn format_in(&self, epoch_ms: i64, zone: &ZoneInfo<'_>) -> String {
        let local_ms = epoch_ms.saturating_add(zone.offset_s * 1000);
        let mut text = String::new();
        for part in &self.parts {
            match *part {
                Part::Literal(character) => text.push(character),
                Part::Field(letter, count) => {
                    format_field(&mut text, letter, count, local_ms, zone)
                }
            }
        }
        text
    }

    /// Parses `text` into milliseconds since the epoch. As in Java, an out-of-range field carries
    /// over into the next larger unit, and trailing text is ignored. Always returns `None` for
    /// patterns with week fields (`Y`, `w`, `W`, `F`).
    pub fn parse(&self, mut text: &str) -> Option<i64> {
        let mut parsed = Parsed { year: 1970, month: 1, day: 1, ..Parsed::default() };
        for (index, part) in self.parts.iter().enumerate() {
            match *part {
                Part::Literal(character) => text = text.strip_prefix(character)?,
                Part::Field(letter, count) => {
                    // If another numeric field follows without a separator, limit this field to its
                    // pattern width.
                    let abuts = self.parts.get(index + 1).is_some_and(Part::is_number);
                    text = text.trim_start_matches([' ', '\t']);
                    parsed.field(&mut text, letter, count, abuts)?;
                }
            }
        }
        parsed.epoch_ms()
    }
}

fn format_field(text: &mut String, letter: char, count: usize, local_ms: i64, zone: &ZoneInfo<'_>) {
    let days = local_ms.div_euclid(DAY_MS);
    let ms = local_ms.rem_euclid(DAY_MS);
    let (year, month, day) = date_of(days);
    let hour = ms / 3_600_000;

    let name = |full: &'static str| if count >= 4 { full } else { &full[..3] };
    let year_of_era = |year: i64| {
        (if year > 0 { year } else { 1 - year }) % if count == 2 { 100 } else { i64::MAX }
    };

    let number = match letter {
        'G' => return text.push_str(if year > 0 { "AD" } else { "BC" }),
        'M' | 'L' if count >= 3 => return text.push_str(name(MONTHS[month as usize - 1])),
        'E' => return text.push_str(name(WEEKDAYS[weekday(days) as usize])),
        'a' => return text.push_str(if hour < 12 { "AM" } else { "PM" }),
        'z' => return text.push_str(if count >= 4 { zone.full_name } else { zone.abbreviation }),
        'Z' => return format_offset(text, zone.offset_s / 60, 2),
        'X' if zone.offset_s / 60 == 0 => return text.push('Z'),
        'X' => return format_offset(text, zone.offset_s / 60, count),
        'y' => year_of_era(year),
        'Y' => year_of_era(week_of_year(days).0),
        'M' | 'L' => month,
        'w' => week_of_year(days).1,
        'W' => week_since(days - day + 1, days),
        'D' => days - days_of(year, 1, 1) + 1,
        'd' => day,
        'F' => (day - 1) / 7 + 1,
        'u' => (weekday(days) + 6) % 7 + 1,
        'H' => hour,
        'k' => (hour + 23) % 24 + 1,
        'K' => hour % 12,
        'h' => (hour + 11) % 12 + 1,
        'm' => ms / 60_000 % 60,
        's' => ms / 1000 % 60,
        _ => ms % 1000,
    };
    write!(text, "{number:0width$}", width = count.min(u16::MAX.into()))
        .expect("a string accepts all text");
}

/// Appends `+01`, `+0130` or `+01:30`, for a `count` of 1, 2 or 3.
fn format_offset(text: &mut String, minutes: i64, count: usize) {
    let _ = write!(text, "{}{:02}", if minutes < 0 { '-' } else { '+' }, minutes.abs() / 60);
    if count > 1 {
        let _ = write!(text, "{}{:02}", if count == 3 { ":" } else { "" }, minutes.abs() % 60);
    }
}

#[derive(Default)]
struct Parsed {
    is_bc: bool,
    year: i64,
    month: i64,
    day: i64,
    hour_of_day: Option<i64>,
    hour_of_half_day: i64,
    is_pm: bool,
    minute: i64,
    second: i64,
    ms: i64,
    offset_minutes: i64,
}

impl Parsed {
    fn field(&mut self, text: &mut &str, letter: char, count: usize, abuts: bool) -> Option<()> {
        match letter {
            'G' => self.is_bc = take_name(text, &["AD", "BC"])? == 1,
            'M' | 'L' if count >= 3 => self.month = take_name(text, &MONTHS)? as i64 + 1,
            'E' => drop(take_name(text, &WEEKDAYS)?),
            'a' => self.is_pm = take_name(text, &["AM", "PM"])? == 1,
            'z' | 'Z' => self.offset_minutes = take_zone(text)?,
            'X' if take_prefix(text, "Z") => self.offset_minutes = 0,
            'X' => self.offset_minutes = take_offset(text, count > 1, count == 3)?,
            _ => {
                let before = text.len();
                let number = take_number(text, if abuts { count } else { usize::MAX })?;
                match letter {
                    'y' if count <= 2 && before - text.len() == 2 && number >= 0 => {
                        self.year =
                            FIRST_TWO_DIGIT_YEAR + (number - FIRST_TWO_DIGIT_YEAR).rem_euclid(100);
                    }
                    'y' => self.year = number,
                    'M' | 'L' => self.month = number,
                    'd' => self.day = number,
                    'D' => (self.month, self.day) = (1, number),
                    'H' => self.hour_of_day = Some(number),
                    'k' => self.hour_of_day = Some(if number == 24 { 0 } else { number }),
                    'K' => self.hour_of_half_day = number,
                    'h' => self.hour_of_half_day = if number == 12 { 0 } else { number },
                    'm' => self.minute = number,
                    's' => self.second = number,
                    'S' => self.ms = number,
                    'u' => {}
                    _ => return None,
                }
            }
        }

        Some(())
    }

    fn epoch_ms(&self) -> Option<i64> {
        let days =
            days_of(if self.is_bc { 1 - self.year } else { self.year }, self.month, self.day);
        let hour = self.hour_of_day.unwrap_or(self.hour_of_half_day + 12 * i64::from(self.is_pm));
        let seconds = (hour * 60 + self.minute - self.offset_minutes) * 60 + self.second;
        days.checked_mul(DAY_MS)?.checked_add(seconds * 1000 + self.ms)
    }
}

fn take_prefix(text: &mut &str, prefix: &str) -> bool {
    let rest =
        text.split_at_checked(prefix.len()).filter(|(start, _)| start.eq_ignore_ascii_case(prefix));
    rest.inspect(|(_, rest)| *text = rest).is_some()
}

/// Consumes one of `names` or its three-letter abbreviation from `text`, and returns its index.
fn take_name(text: &mut &str, names: &[&str]) -> Option<usize> {
    names.iter().position(|name| {
        take_prefix(text, name) || take_prefix(text, name.get(..3).unwrap_or(name))
    })
}

fn take_number(text: &mut &str, max_length: usize) -> Option<i64> {
    let is_part =
        |(index, byte): &(usize, u8)| byte.is_ascii_digit() || (*index, *byte) == (0, b'-');
    let (number, rest) =
        text.split_at(text.bytes().enumerate().take(max_length).take_while(is_part).count());
    *text = rest;
    number.parse::<i32>().ok().map(i64::from)
}

/// Parses a zone offset (`+01`, `+0130` or `+01:30`) into minutes.
fn take_offset(text: &mut &str, has_minutes: bool, has_colon: bool) -> Option<i64> {
    let sign = [1, -1][take_name(text, &["+", "-"])?];
    let hours = take_number(text, 2).filter(|hours| (0..24).contains(hours))?;
    if has_colon && !take_prefix(text, ":") {
        return None;
    }
    let minutes = if has_minutes {
        take_number(text, 2).filter(|minutes| (0..60).contains(minutes))?
    } else {
        0
    };
    Some(sign * (hours * 60 + minutes))
}

fn take_zone(text: &mut &str) -> Option<i64> {
    if text.starts_with(['+', '-']) {
        return take_offset(text, true, false);
    }
    let (name, hours) = ZONES.iter().find(|(name, _)| take_prefix(text, name))?;
    if *name == "GMT" && text.starts_with(['+', '-']) {
        take_offset(text, true, true)
    } else {
        Some(hours * 60)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(pattern: &str, ms: i64, offset_s: i64) -> String {
        let zone = ZoneInfo { offset_s, abbreviation: "XYZ", full_name: "" };
        SimpleDateFormat::new(pattern).expect("a pattern").format_in(ms, &zone)
    }

    #[test]
    fn dates_are_formatted_as_in_java() {
        let ms = 1_709_210_096_789;
        let cases = [
            ("yyyy-MM-dd HH:mm:ss:SSS", "2024-02-29 12:34:56:789"),
            ("yy/M/d h 'o''clock' a", "24/2/29 12 o'clock PM"),
            ("EEE EEEE MMM MMMM D u F w W Y G", "Thu Thursday Feb February 60 4 5 9 5 2024 AD"),
            ("k K SSSS", "12 0 0789"),
            ("z Z X XX", "XYZ +0000 Z Z"),
        ];
        for (pattern, text) in cases {
            assert_eq!(shown(pattern, ms, 0), text, "{pattern}");
        }
        let longest = "X".repeat(3);
        assert_eq!(shown(&format!("HH:mm Z X {longest}"), ms, -12_600), "09:04 -0330 -03 -03:30");
        assert_eq!(shown("w YYYY", 1_735_560_000_000, 0), "1 2025");
        for (pattern, message) in [
            ("b", "Illegal pattern character 'b'"),
            ("'x", "Unterminated quote"),
            ("XXXXX", "invalid ISO 8601 format: length=5"),
        ] {
            assert_eq!(SimpleDateFormat::new(pattern).expect_err("refused").to_string(), message);
        }
    }
}
