//! Converts dates and times between SQL text notation and the time elapsed since 1970.

use headwater_connect_data::java::date_of;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

pub(crate) const MICROSECOND: i128 = 1_000;
pub(crate) const MILLISECOND: i128 = 1_000_000;
pub(crate) const SECOND: i128 = 1_000_000_000;
pub(crate) const DAY: i128 = 86_400 * SECOND;

const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);

/// Nanoseconds since 1970-01-01 00:00:00, in UTC or on a local clock.
pub(crate) type Nanos = i128;

fn civil(nanos: Nanos) -> Option<DateTime> {
    let seconds = i64::try_from(nanos.div_euclid(SECOND)).ok()?;
    EPOCH.checked_add(SignedDuration::new(seconds, nanos.rem_euclid(SECOND) as i32)).ok()
}

/// Formats a date as `2024-02-29`; `None` beyond the range of every database.
pub(crate) fn date_text(nanos: Nanos) -> Option<String> {
    with_era(nanos, "", 5_874_897)
}

/// Formats a timestamp as `2024-02-29 13:00:00.123456`, omitting a zero fraction; `None` beyond the
/// range of every database.
pub(crate) fn timestamp_text(nanos: Nanos) -> Option<String> {
    // Debezium's value for infinity is in the next year.
    with_era(nanos, &format!(" {}", time_text(nanos.rem_euclid(DAY))), 294_246)
}

fn with_era(nanos: Nanos, time: &str, last_year: i64) -> Option<String> {
    let (year, month, day) = match civil(nanos) {
        Some(it) => (it.year().into(), it.month().into(), it.day().into()),
        // PostgreSQL's years go beyond those of jiff. Java's calendar differs only before 1582.
        None => date_of(i32::try_from(nanos.div_euclid(DAY)).ok().filter(|it| *it > 0)?.into()),
    };
    let (shown, era) = if year > 0 { (year, "") } else { (1 - year, " BC") };
    (year <= last_year).then(|| format!("{shown:04}-{month:02}-{day:02}{time}{era}"))
}

/// Formats a time as `13:00:00.123456`. MySQL's times may be negative or exceed a day. Nanoseconds
/// are dropped, because no supported database stores them.
pub(crate) fn time_text(nanos: Nanos) -> String {
    let sign = if nanos < 0 { "-" } else { "" };
    let seconds = (nanos.abs() / SECOND) as u64;
    let micros = (nanos.abs() % SECOND / MICROSECOND) as u32;
    let hour = seconds / 3600;
    let minute = seconds / 60 % 60;
    let second = seconds % 60;
    match micros {
        0 => format!("{sign}{hour:02}:{minute:02}:{second:02}"),
        _ => format!("{sign}{hour:02}:{minute:02}:{second:02}.{micros:06}"),
    }
}

/// Parses a date, or a date and a time. An offset from UTC is applied if there is one.
pub(crate) fn parse_timestamp(text: &str) -> Option<Nanos> {
    // Convert a negative ISO 8601 year to BC notation. ISO 8601 has a year 0, so its year -43 is 44
    // BC.
    if let Some((year, rest)) = text.strip_prefix('-').and_then(|text| text.split_once('-')) {
        return parse_timestamp(&format!(
            "{:04}-{rest} BC",
            u32::from(year.parse::<u16>().ok()?) + 1
        ));
    }
    let (text, is_bc) = text.strip_suffix(" BC").map_or((text, false), |text| (text, true));
    let zone_start = text.get(10..)?.find(['Z', '+', '-']).map_or(text.len(), |at| at + 10);
    let (local, zone) = text.split_at(zone_start);
    let local: DateTime = match local.trim_end().split_once('-') {
        // Convert a BC year to its ISO 8601 number before parsing the date, because that number
        // determines whether February has 29 days.
        Some(("0001", rest)) if is_bc => format!("0000-{rest}").parse(),
        Some((year, rest)) if is_bc => {
            format!("-{:06}-{rest}", year.parse::<u16>().ok()?.checked_sub(1)?).parse()
        }
        _ => local.trim_end().parse(),
    }
    .ok()?;
    let offset = if matches!(zone, "" | "Z") { 0 } else { parse_time(zone)? };
    Some(local.duration_since(EPOCH).as_nanos() - offset)
}

/// Parses `[+-]HOURS[:MINUTES[:SECONDS[.FRACTION]]]`.
pub(crate) fn parse_time(text: &str) -> Option<Nanos> {
    let (sign, text) = text.strip_prefix('-').map_or((1, text), |text| (-1, text));
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let mut nanos = Nanos::from(format!("{fraction:0<9.9}").parse::<u32>().ok()?);
    for (index, part) in whole.split(':').enumerate() {
        nanos += Nanos::from(part.parse::<u16>().ok().filter(|part| *part < 1000)?)
            * [3600, 60, 1].get(index)?
            * SECOND;
    }
    Some(sign * nanos)
}

/// Converts a UTC instant to local time in `zone`.
pub(crate) fn to_local(instant: Nanos, zone: &TimeZone) -> Nanos {
    let second = (instant / SECOND)
        .clamp(Timestamp::MIN.as_second().into(), Timestamp::MAX.as_second().into());
    let timestamp = Timestamp::from_second(second as i64).expect("the second is within the range");
    instant + Nanos::from(zone.to_offset(timestamp).seconds()) * SECOND
}

/// Converts a local time in `zone` to an instant. If the local time occurs twice, as when daylight
/// saving time ends, returns the earlier instant.
pub(crate) fn to_instant(local: Nanos, zone: &TimeZone) -> Nanos {
    // Fall back to offset arithmetic for the common value 9999-12-31, which is a valid jiff date
    // but beyond jiff's timestamp range.
    let exact = civil(local).and_then(|time| zone.to_timestamp(time).ok());
    exact.map_or_else(|| 2 * local - to_local(local, zone), Timestamp::as_nanosecond)
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn dates_and_times_are_parsed_formatted_and_converted() {
        let noon = 1_709_208_000 * SECOND;
        for text in [
            "2024-02-29 12:00:00",
            "2024-02-29T12:00:00Z",
            "2024-02-29 12:00:00+00",
            "2024-02-29T06:30:00-05:30",
        ] {
            assert_eq!(parse_timestamp(text), Some(noon), "{text}");
        }

        assert_eq!(timestamp_text(-MICROSECOND).as_deref(), Some("1969-12-31 23:59:59.999999"));
        assert_eq!(
            parse_timestamp("0044-03-15 BC").and_then(date_text).as_deref(),
            Some("0044-03-15 BC")
        );
        assert_eq!(
            parse_timestamp("-0004-02-29T12:00:00Z").and_then(date_text).as_deref(),
            Some("0005-02-29 BC")
        );
        assert_eq!(parse_time("-838:59:59.5").map(time_text).as_deref(), Some("-838:59:59.500000"));

        for text in ["0000-00-00", "infinity", "2023-02-29", "2024-02-29 12:00:00+é", "123456789é"]
        {
            assert_eq!(parse_timestamp(text), None, "{text}");
        }

        let berlin = TimeZone::get("Europe/Berlin").expect("a zone");
        let last = parse_timestamp("9999-12-31 23:59:59").expect("a timestamp");
        assert_eq!(
            timestamp_text(last + SECOND + 59 * DAY).as_deref(),
            Some("10000-02-29 00:00:00")
        );
        assert_eq!(timestamp_text(9_223_372_036_825_200_000 * MICROSECOND), None);
        for local in [noon, last] {
            assert_eq!(to_instant(local, &berlin), local - 3600 * SECOND);
            assert_eq!(to_local(local - 3600 * SECOND, &berlin), local);
        }
    }

    #[test]
    fn written_timestamps_are_read_back() {
        for seed in seeds(2000) {
            let micros = Random::new(seed).next_u64() % 315_000_000_000_000_000;
            let nanos = (Nanos::from(micros) - 62_000_000_000_000_000) * MICROSECOND;
            assert_eq!(
                timestamp_text(nanos).as_deref().and_then(parse_timestamp),
                Some(nanos),
                "seed {seed}"
            );
        }
    }
}
