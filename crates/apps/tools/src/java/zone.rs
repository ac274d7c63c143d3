//! The system time zone, found like Java's default: from `TZ` or `/etc/localtime` (TZif files, RFC
//! 9636).

use std::path::PathBuf;

use jiff::Timestamp;
use jiff::tz::TimeZone;

/// A local time type: a UTC offset and its abbreviation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalTime {
    /// Seconds ahead of UTC.
    pub offset_s: i64,
    /// The abbreviation, such as `CET`.
    pub name: String,
}

#[derive(Clone, Debug)]
pub struct Zone(TimeZone);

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
        let zone = std::fs::read(path).ok().and_then(|bytes| TimeZone::tzif("local", &bytes).ok());
        Zone(zone.unwrap_or(TimeZone::UTC))
    }

    /// Returns the time zone's UTC offset and abbreviation at a time given in seconds since 1970.
    pub fn at(&self, seconds: i64) -> LocalTime {
        let nearest = if seconds < 0 { Timestamp::MIN } else { Timestamp::MAX };
        let info = self.0.to_offset_info(Timestamp::from_second(seconds).unwrap_or(nearest));
        LocalTime { offset_s: info.offset().seconds().into(), name: info.abbreviation().to_owned() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_of_summer_time() {
        let berlin = Zone(TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").expect("a rule"));
        // In 2026, Berlin's daylight saving time lasts from 29 March 01:00 UTC to 25 October 01:00
        // UTC.
        let (begin, end) = (1_774_746_000, 1_792_890_000);
        let at = |seconds: i64| berlin.at(seconds).name;
        assert_eq!(
            [at(begin - 1), at(begin), at(end - 1), at(end)],
            ["CET", "CEST", "CEST", "CET"]
        );
        assert_eq!(berlin.at(begin).offset_s, 7200);
        let sydney = Zone(TimeZone::posix("AEST-10AEDT,M10.1.0,M4.1.0/3").expect("a rule"));
        assert_eq!(
            (sydney.at(1_767_225_600).offset_s, sydney.at(begin + 90 * 86_400).offset_s),
            (39_600, 36_000)
        );
        let india = Zone(TimeZone::posix("<+0530>-5:30").expect("a rule"));
        assert_eq!(india.at(0), LocalTime { offset_s: 19_800, name: "+0530".to_owned() });
        assert_eq!(Zone(TimeZone::UTC).at(i64::MAX).name, "UTC");
    }
}
