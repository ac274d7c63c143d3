//! The system time zone, found like Java's default: from `TZ` or `/etc/localtime` (TZif files, RFC 9636).

use std::path::PathBuf;

/// A local time type: a UTC offset and its abbreviation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalTime {
    /// Seconds ahead of UTC.
    pub offset_s: i64,
    /// The abbreviation, such as `CET`.
    pub name: String,
}

#[derive(Clone, Debug, Default)]
pub struct Zone {
    /// The transitions: a time in seconds since 1970, and an index into `kinds`.
    changes: Vec<(i64, usize)>,
    kinds: Vec<LocalTime>,
    /// The rule that applies after the last transition.
    rule: Option<Rule>,
}

/// A rule such as `CET-1CEST,M3.5.0,M10.5.0/3`.
#[derive(Clone, Debug)]
struct Rule {
    standard: LocalTime,
    summer: Option<(LocalTime, Day, Day)>,
}

/// The day and time of a yearly transition.
#[derive(Clone, Copy, Debug)]
struct Day {
    kind: DayKind,
    time_s: i64,
}

#[derive(Clone, Copy, Debug)]
enum DayKind {
    /// The n-th weekday (0: Sunday) of a month, the last for 5.
    Weekday { month: i64, week: i64, weekday: i64 },
    /// The day of the year from 1, not counting 29 February.
    Julian(i64),
    /// The day of the year from 0.
    Number(i64),
}

impl Zone {
    /// The machine's zone; UTC where it cannot be known.
    pub fn local() -> Zone {
        let path = match std::env::var("TZ") {
            Ok(name) if name.trim_start_matches(':').starts_with('/') => {
                PathBuf::from(name.trim_start_matches(':'))
            }
            Ok(name) if !name.is_empty() && !name.contains("..") => {
                PathBuf::from("/usr/share/zoneinfo").join(name.trim_start_matches(':'))
            }
            _ => PathBuf::from("/etc/localtime"),
        };
        std::fs::read(path).ok().and_then(|bytes| Zone::parse(&bytes)).unwrap_or_default()
    }

    /// Reads a file of the zone database, of version 2 or later.
    fn parse(bytes: &[u8]) -> Option<Zone> {
        let first = Header::parse(bytes)?;
        // Skip the version 1 block, which has 32-bit times.
        let bytes = bytes.get(HEADER + first.size(4)..)?;
        let header = Header::parse(bytes)?;
        let (data, footer) = bytes.get(HEADER..)?.split_at_checked(header.size(8))?;
        let (times, rest) = data.split_at_checked(header.changes * 8)?;
        let (indexes, rest) = rest.split_at_checked(header.changes)?;
        let (kinds, rest) = rest.split_at_checked(header.kinds * 6)?;
        let names = rest.get(..header.letters)?;
        let name = |at: u8| {
            let name = names.get(usize::from(at)..).unwrap_or_default();
            String::from_utf8_lossy(name.split(|byte| *byte == 0).next().unwrap_or_default()).into_owned()
        };
        let kinds: Vec<LocalTime> = kinds
            .as_chunks::<6>()
            .0
            .iter()
            .map(|[a, b, c, d, _, at]| LocalTime {
                offset_s: i64::from(i32::from_be_bytes([*a, *b, *c, *d])),
                name: name(*at),
            })
            .collect();
        let times = times.as_chunks::<8>().0.iter().map(|time| i64::from_be_bytes(*time));
        let changes: Vec<(i64, usize)> = times.zip(indexes.iter().map(|it| usize::from(*it))).collect();
        if kinds.is_empty() || changes.iter().any(|(_, kind)| *kind >= kinds.len()) {
            return None;
        }
        let footer = std::str::from_utf8(footer).unwrap_or_default().trim_matches('\n');
        Some(Zone { changes, kinds, rule: Rule::parse(footer) })
    }

    /// The local time type at a time in seconds since 1970.
    pub fn at(&self, seconds: i64) -> LocalTime {
        let utc = || LocalTime { offset_s: 0, name: "UTC".to_owned() };
        let behind = self.changes.partition_point(|(from, _)| *from <= seconds);
        match (&self.rule, behind) {
            (Some(rule), behind) if behind == self.changes.len() => rule.at(seconds),
            (_, 0) => self.kinds.first().cloned().unwrap_or_else(utc),
            (_, behind) => self.kinds[self.changes[behind - 1].1].clone(),
        }
    }
}

const HEADER: usize = 44;

struct Header {
    flags: [usize; 3],
    changes: usize,
    kinds: usize,
    letters: usize,
}

impl Header {
    fn parse(bytes: &[u8]) -> Option<Header> {
        let header = bytes.get(..HEADER)?;
        if !header.starts_with(b"TZif") || header[4] < b'2' {
            return None;
        }
        let number = |at: usize| {
            let at = 20 + 4 * at;
            usize::try_from(u32::from_be_bytes(header[at..at + 4].try_into().ok()?)).ok()
        };
        let flags = [number(0)?, number(1)?, number(2)?];
        Some(Header { flags, changes: number(3)?, kinds: number(4)?, letters: number(5)? })
    }

    /// The size of the data block after the header, with times of `width` bytes.
    fn size(&self, width: usize) -> usize {
        let [universal, standard, leaps] = self.flags;
        self.changes * (width + 1)
            + self.kinds * 6
            + self.letters
            + leaps * (width + 4)
            + standard
            + universal
    }
}

impl Rule {
    fn parse(text: &str) -> Option<Rule> {
        let mut rest = text;
        let name = name(&mut rest)?;
        let standard = LocalTime { offset_s: -time(&mut rest)?, name };
        if rest.is_empty() {
            return Some(Rule { standard, summer: None });
        }
        let name = self::name(&mut rest)?;
        let offset_s = if rest.starts_with(',') { standard.offset_s + 3600 } else { -time(&mut rest)? };
        let mut days = rest.strip_prefix(',')?.split(',').map(Day::parse);
        let (begin, end) = (days.next()??, days.next()??);
        Some(Rule { standard, summer: Some((LocalTime { offset_s, name }, begin, end)) })
    }

    fn at(&self, seconds: i64) -> LocalTime {
        let Some((summer, begin, end)) = &self.summer else { return self.standard.clone() };
        let year = civil((seconds + self.standard.offset_s).div_euclid(86_400)).0;
        let begin = begin.seconds(year) - self.standard.offset_s;
        let end = end.seconds(year) - summer.offset_s;
        let is_summer = if begin < end {
            (begin..end).contains(&seconds)
        } else {
            // South of the equator the year begins in summer.
            !(end..begin).contains(&seconds)
        };
        if is_summer { summer.clone() } else { self.standard.clone() }
    }
}

impl Day {
    fn parse(text: &str) -> Option<Day> {
        let (day, mut at) = text.split_once('/').unwrap_or((text, "2"));
        let time_s = time(&mut at)?;
        let kind = if let Some(parts) = day.strip_prefix('M') {
            let mut parts = parts.split('.').map(|part| part.parse::<i64>().ok());
            let (month, week, weekday) = (parts.next()??, parts.next()??, parts.next()??);
            let fits = (1..=12).contains(&month) && (1..=5).contains(&week) && (0..=6).contains(&weekday);
            fits.then_some(DayKind::Weekday { month, week, weekday })?
        } else if let Some(number) = day.strip_prefix('J') {
            DayKind::Julian(number.parse().ok()?)
        } else {
            DayKind::Number(day.parse().ok()?)
        };
        Some(Day { kind, time_s })
    }

    /// The transition in `year`, in seconds since 1970 in local time.
    fn seconds(self, year: i64) -> i64 {
        let first = days_before(year, 1);
        let day = match self.kind {
            DayKind::Number(number) => first + number,
            DayKind::Julian(number) => first + number - 1 + i64::from(number > 59 && is_leap(year)),
            DayKind::Weekday { month, week, weekday } => {
                let begin = days_before(year, month);
                let end = if month == 12 { days_before(year + 1, 1) } else { days_before(year, month + 1) };
                let day = begin + (weekday - (begin + 4)).rem_euclid(7) + 7 * (week - 1);
                if day >= end { day - 7 } else { day }
            }
        };
        day * 86_400 + self.time_s
    }
}

/// Consumes a zone abbreviation: letters, or anything in `<…>`.
fn name(rest: &mut &str) -> Option<String> {
    let (name, behind) = match rest.strip_prefix('<') {
        Some(quoted) => quoted.split_once('>')?,
        None => rest.split_at(rest.find(|it: char| !it.is_ascii_alphabetic()).unwrap_or(rest.len())),
    };
    *rest = behind;
    (!name.is_empty()).then(|| name.to_owned())
}

/// `[+-]h[:mm[:ss]]` in seconds.
fn time(rest: &mut &str) -> Option<i64> {
    let end =
        rest.find(|it: char| !(it.is_ascii_digit() || matches!(it, '+' | '-' | ':'))).unwrap_or(rest.len());
    let (text, behind) = rest.split_at(end);
    *rest = behind;
    let (sign, digits) = match text.strip_prefix('-') {
        Some(digits) => (-1, digits),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    };
    let mut seconds = 0;
    for (part, factor) in digits.split(':').zip([3600, 60, 1]) {
        let part: i64 = part.parse().ok().filter(|part| (0..1000).contains(part))?;
        seconds += part * factor;
    }
    Some(sign * seconds)
}

fn is_leap(year: i64) -> bool {
    year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
}

/// Days from 1970 to the first of a month.
pub(super) fn days_before(year: i64, month: i64) -> i64 {
    let shifted = if month <= 2 { year - 1 } else { year };
    let (era, year_of_era) = (shifted.div_euclid(400), shifted.rem_euclid(400));
    let day_of_year = (153 * ((month + 9) % 12) + 2) / 5;
    era * 146_097 + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year - 719_468
}

/// Year, month and day of a day since 1970.
pub(super) fn civil(days: i64) -> (i64, i64, i64) {
    let shifted = days + 719_468;
    let (era, day_of_era) = (shifted.div_euclid(146_097), shifted.rem_euclid(146_097));
    let year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month + 2) / 5 + 1;
    let month = if month < 10 { month + 3 } else { month - 9 };
    (era * 400 + year_of_era + i64::from(month <= 2), month, day)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_and_civil_dates_round_trip() {
        for days in [-719_468, -1, 0, 59, 60, 11_016, 20_000, 30_000] {
            let (year, month, day) = civil(days);
            assert_eq!(days_before(year, month) + day - 1, days);
        }
        assert_eq!(civil(0), (1970, 1, 1));
        assert_eq!(civil(19_782), (2024, 2, 29));
    }

    #[test]
    fn rules_of_summer_time() {
        let berlin = Rule::parse("CET-1CEST,M3.5.0,M10.5.0/3").expect("a rule");
        // 2026: from 29 March 01:00 UTC to 25 October 01:00 UTC.
        let (begin, end) = (1_774_746_000, 1_792_890_000);
        let at = |seconds: i64| berlin.at(seconds).name;
        assert_eq!([at(begin - 1), at(begin), at(end - 1), at(end)], ["CET", "CEST", "CEST", "CET"]);
        assert_eq!(berlin.at(begin).offset_s, 7200);
        let sydney = Rule::parse("AEST-10AEDT,M10.1.0,M4.1.0/3").expect("a rule");
        assert_eq!(
            (sydney.at(1_767_225_600).offset_s, sydney.at(begin + 90 * 86_400).offset_s),
            (39_600, 36_000)
        );
        let india = Rule::parse("<+0530>-5:30").expect("a rule");
        assert_eq!(india.at(0), LocalTime { offset_s: 19_800, name: "+0530".to_owned() });
        assert!(Rule::parse("").is_none());
    }
}
