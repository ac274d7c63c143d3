//! The time zone rules for date patterns. They are compiled in, so that a result does not depend on
//! the server.

use headwater_java::date_time_formatter::{self, ZoneRules};
use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};

pub(crate) type Zone = date_time_formatter::Zone<BundledRules>;

#[derive(Clone, Debug)]
pub(crate) struct BundledRules(TimeZone);

fn nearest_timestamp(ms: i64) -> Timestamp {
    Timestamp::from_millisecond(ms).unwrap_or(if ms < 0 { Timestamp::MIN } else { Timestamp::MAX })
}

impl ZoneRules for BundledRules {
    fn fixed(offset_s: i32) -> Self {
        Self(TimeZone::fixed(
            Offset::from_seconds(offset_s).expect("the offset is at most 18 hours"),
        ))
    }

    fn region(name: &str) -> Option<Self> {
        TimeZone::get(name).ok().map(Self)
    }

    fn offset_s(&self, epoch_ms: i64) -> i32 {
        self.0.to_offset(nearest_timestamp(epoch_ms)).seconds()
    }

    fn abbreviation(&self, epoch_ms: i64) -> Option<String> {
        let is_region = self.0.iana_name().is_some() && self.0 != TimeZone::UTC;
        is_region
            .then(|| self.0.to_offset_info(nearest_timestamp(epoch_ms)).abbreviation().to_owned())
    }

    fn to_epoch_ms(&self, local_ms: i64) -> Option<i64> {
        let local = TimeZone::UTC.to_datetime(Timestamp::from_millisecond(local_ms).ok()?);
        Some(self.0.to_timestamp(local).ok()?.as_millisecond())
    }
}

#[cfg(test)]
mod tests {
    use headwater_java::date_time_formatter::DateTimeFormatter;

    use super::*;
    use crate::temporal::DAY_MS;

    /// The timestamp that these tests use: 2021-07-04 15:06:07.089 UTC, a Sunday.
    const MOMENT: i64 = 1_625_411_167_089;

    fn pattern(text: &str) -> DateTimeFormatter {
        DateTimeFormatter::compile(text).expect("a valid pattern")
    }

    #[test]
    fn each_letter_is_formatted() {
        let zone = Zone::find("America/New_York").expect("a zone");
        for (text, expected) in [
            ("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", "2021-07-04T11:06:07.089-04:00"),
            ("EEE, d MMM yy h:mm a z", "Sun, 4 Jul 21 11:06 AM EDT"),
            ("EEEE MMMM D Q QQQ G", "Sunday July 185 3 Q3 AD"),
            ("VV Z X O OOOO", "America/New_York -0400 -04 GMT-4 GMT-04:00"),
            ("k K S SSSSSS A 'o''clock' ''", "11 11 0 089000 39967089 o'clock '"),
            ("YYYY-ww W e F", "2021-28 2 1 1"),
        ] {
            assert_eq!(pattern(text).format_timestamp((MOMENT, 0), &zone).as_deref(), Ok(expected));
        }
        assert_eq!(pattern("yyyy[ HH]").format_date(0).as_deref(), Ok("1970"));
        assert!(pattern("yyyy HH").format_date(0).is_err());
    }

    #[test]
    fn parsing_is_strict_about_widths_and_ranges() {
        let parse =
            |text, input| pattern(text).parse_timestamp(input, &Zone::utc()).map(|(ms, _)| ms);
        assert_eq!(parse("yyyyMMddHHmmssSSS", "20210704150607089"), Ok(MOMENT));
        assert_eq!(parse("d MMM yy h:mm:ss.SSS a z", "4 JUL 21 11:06:07.089 am EDT"), Ok(MOMENT));
        assert_eq!(parse("yyyy-DDD HH:mm:ss.SSSX", "2021-185 17:36:07.089+0230"), Ok(MOMENT));
        assert_eq!(parse("HH[:mm]", "01"), Ok(3_600_000));
        assert_eq!(
            parse("yyyy-MM-dd", "1970-02-31"),
            Ok(58 * DAY_MS),
            "the day is clamped, as in Java"
        );
        for input in ["1970-1-01", "1970-13-01", "1970-01-32", "1970-01-01 ", "70-01-01", ""] {
            assert!(parse("yyyy-MM-dd", input).is_err(), "{input}");
        }
        assert_eq!(
            pattern("yyyy-MM-dd").parse_date_leniently::<BundledRules>("1970-13-1 and more"),
            Ok(365)
        );
        assert!(
            pattern("hh:mm").parse_time::<BundledRules>("01:00").is_err(),
            "AM or PM is missing"
        );
    }

    #[test]
    fn random_patterns_and_texts_never_panic_and_complete_patterns_round_trip() {
        let alphabet: Vec<char> = "yMdHhmsSaEzXxZVOQwWYDAn'[] -+:019é".chars().collect();
        let whole = pattern("uuuu MMMM d, EEE hh:mm:ss.SSSSSS a XXXXX");
        let zone = Zone::find("Europe/Berlin").expect("a zone");
        let mut state = 1_u64;
        let mut next = move |bound: usize| {
            state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            (state >> 16) as usize % bound
        };
        for _ in 0..5_000 {
            let time = (next(1 << 46) as i64 - (1 << 45), next(1000) as u16);
            let text = whole.format_timestamp(time, &zone).expect("in range");
            assert_eq!(whole.parse_timestamp(&text, &Zone::utc()), Ok(time), "{text}");
            let [source, input]: [String; 2] = std::array::from_fn(|_| {
                (0..next(8)).map(|_| alphabet[next(alphabet.len())]).collect()
            });
            if let Ok(pattern) = DateTimeFormatter::compile(&source) {
                for input in [input, pattern.format_timestamp(time, &zone).unwrap_or_default()] {
                    let _ = (
                        pattern.parse_timestamp(&input, &zone),
                        pattern.parse_date_leniently::<BundledRules>(&input),
                    );
                }
            }
        }
    }
}
