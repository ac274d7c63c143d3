//! Parses PostgreSQL dates and times in the ISO date style, and intervals in the `postgres`
//! interval style. The results do not depend on the host's time zone.

use headwater_change_events::time::{DAY_US, Instant, SECOND_US, Unit, days_from_civil};
use headwater_change_events::values::{leading_number, named};
use headwater_connect_data::{SchemaBuilder, SchemaType, Value};

use super::Modes;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Temporal {
    Date(Unit),
    Time(Unit),
    Timestamp(Unit),
    ZonedTime,
    ZonedTimestamp { digits: usize },
    Interval { as_string: bool },
}

impl Temporal {
    pub const EPOCH_DAYS: Self = Self::Date(Unit::Milliseconds);

    pub fn of(name: &str, modifier: i32, modes: &Modes) -> Option<Self> {
        let digits = usize::try_from(modifier).map_or(6, |digits| digits.min(6));
        Some(match name {
            "date" => Self::Date(modes.time.date_unit()),
            "time" => Self::Time(modes.time.time_unit(digits)),
            "timestamp" => Self::Timestamp(modes.time.timestamp_unit(digits)),
            "timetz" => Self::ZonedTime,
            "timestamptz" => Self::ZonedTimestamp { digits },
            "interval" => Self::Interval { as_string: modes.interval_as_string },
            _ => return None,
        })
    }

    pub fn schema(self) -> SchemaBuilder {
        let (schema_type, name) = match self {
            Self::Date(unit) => return unit.date_schema(),
            Self::Time(unit) => return unit.time_schema(),
            Self::Timestamp(unit) => return unit.timestamp_schema(),
            Self::ZonedTime => (SchemaType::String, "ZonedTime"),
            Self::ZonedTimestamp { .. } => (SchemaType::String, "ZonedTimestamp"),
            Self::Interval { as_string: true } => (SchemaType::String, "Interval"),
            Self::Interval { as_string: false } => (SchemaType::Int64, "MicroDuration"),
        };
        named(schema_type, &format!("time.{name}"))
    }

    pub fn parse(self, text: &str) -> Option<Value> {
        match self {
            Self::Date(unit) => date_value(text, unit),
            Self::Time(unit) => unit.time(time_of_day_us(text)?),
            Self::Timestamp(unit) => timestamp_value(text, unit),
            Self::ZonedTime if text == "24:00:00+00" => Some("24:00:00Z".into()),
            Self::ZonedTime => Unit::IsoString.time(utc_time_us(text)?),
            Self::ZonedTimestamp { .. } if text.ends_with("infinity") => Some(text.into()),
            Self::ZonedTimestamp { digits } => Some(parse_instant(text)?.iso(digits).into()),
            Self::Interval { as_string } => interval_value(text, as_string),
        }
    }

    /// PostgreSQL's text for the epoch, midnight or a zero interval.
    pub fn zero_text(self) -> &'static str {
        match self {
            Self::Time(_) | Self::ZonedTime | Self::Interval { .. } => "00:00:00",
            Self::Date(_) | Self::Timestamp(_) | Self::ZonedTimestamp { .. } => "1970-01-01",
        }
    }

    pub fn zero(self) -> Value {
        let without_fraction = if let Self::ZonedTimestamp { .. } = self {
            Self::ZonedTimestamp { digits: 0 }
        } else {
            self
        };
        without_fraction.parse(self.zero_text()).expect("each kind parses the text of its zero")
    }
}

fn date_value(text: &str, unit: Unit) -> Option<Value> {
    // Map `infinity` and `-infinity` to the same dates as Debezium.
    let days = match text {
        "infinity" => days_from_civil(5_877_611, 6, 21),
        "-infinity" => days_from_civil(-5_877_611, 6, 22),
        _ => parse_instant(text)?.days,
    };
    unit.date(days)
}

fn timestamp_value(text: &str, unit: Unit) -> Option<Value> {
    // Map `infinity` and `-infinity` to the JDBC driver's millisecond values, or to the `i64`
    // limits for finer units.
    let (instant, limit) = match text {
        "infinity" => (Instant::from_ms(9_223_372_036_825_200_000), Some(i64::MAX)),
        "-infinity" => (Instant::from_ms(-9_223_372_036_832_400_000), Some(i64::MIN)),
        _ => (parse_instant(text)?, None),
    };
    match (unit, limit) {
        (Unit::Microseconds | Unit::Nanoseconds, Some(limit)) => Some(Value::Int64(limit)),
        _ => unit.timestamp(instant),
    }
}

/// Parses a date or timestamp such as `2024-02-29[ 13:14:15[.123][+05:30]][ BC]`.
fn parse_instant(text: &str) -> Option<Instant> {
    usual_timestamp(text.as_bytes()).or_else(|| any_instant(text))
}

/// Parses the form that nearly all timestamps have, `2024-02-29 13:14:15[.123][+00]`, in one pass.
fn usual_timestamp(text: &[u8]) -> Option<Instant> {
    let (year @ ..10_000, [b'-', rest @ ..]) = leading_number(text)? else { return None };
    let (month @ ..=12, [b'-', rest @ ..]) = leading_number(rest)? else { return None };
    let (day @ ..=31, [b' ', rest @ ..]) = leading_number(rest)? else { return None };
    let (hours @ ..24, [b':', rest @ ..]) = leading_number(rest)? else { return None };
    let (minutes @ ..60, [b':', rest @ ..]) = leading_number(rest)? else { return None };
    let (seconds @ ..60, mut rest) = leading_number(rest)? else { return None };

    let mut us = ((hours * 60 + minutes) * 60 + seconds) * 1_000_000;
    if let [b'.', digits @ ..] = rest {
        let (fraction, zone) = leading_number(digits)?;
        let missing_digits = 6_usize.checked_sub(digits.len() - zone.len())?;
        us += fraction * 10_u64.pow(missing_digits as u32);
        rest = zone;
    }

    let days = days_from_civil(year as i64, month as i64, day as i64);
    matches!(rest, b"" | b"+00").then_some(Instant { days, us: us as i64 })
}

fn any_instant(text: &str) -> Option<Instant> {
    let (text, is_bc) = text.strip_suffix(" BC").map_or((text, false), |text| (text, true));
    let (date, time) = text.split_once(' ').unwrap_or((text, "00:00:00"));
    let [year, month, day] = three_numbers(date, b'-')?;
    let days = days_from_civil(if is_bc { 1 - year } else { year }, month, day);
    let us = utc_time_us(time)?;
    Some(Instant { days: days + us.div_euclid(DAY_US), us: us.rem_euclid(DAY_US) })
}

/// Parses three unsigned integers separated by `separator`. Each must fit 32 bits, so that date and
/// time arithmetic on them cannot overflow.
fn three_numbers(text: &str, separator: u8) -> Option<[i64; 3]> {
    let mut numbers = [0u32; 3];
    let mut index = 0;
    for byte in text.bytes() {
        if byte == separator {
            index += 1;
        } else {
            let number = numbers.get_mut(index)?;
            *number = number.checked_mul(10)?.checked_add(char::from(byte).to_digit(10)?)?;
        }
    }
    (index == 2).then(|| numbers.map(i64::from))
}

/// Parses a time such as `13:14:15[.123]` into microseconds. The hours of an interval can
/// exceed 24.
fn time_of_day_us(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let [hours, minutes, seconds] = three_numbers(whole, b':')?;
    let us = i64::from(fraction.parse::<u32>().ok()?)
        * 10i64.pow(6usize.checked_sub(fraction.len())? as u32);
    ((hours * 60 + minutes) * 60 + seconds).checked_mul(SECOND_US)?.checked_add(us)
}

/// Parses a time of day into microseconds since midnight, converted to UTC if it has a time zone
/// offset. The result can be in the previous or next day.
fn utc_time_us(text: &str) -> Option<i64> {
    let Some((time, offset)) = text.split_once(['+', '-']) else { return time_of_day_us(text) };
    let part_s = |(part, unit): (&str, i64)| Some(i64::from(part.parse::<u8>().ok()?) * unit);
    let offset_s: i64 = offset.split(':').zip([3600, 60, 1]).map(part_s).sum::<Option<_>>()?;
    time_of_day_us(time)?
        .checked_add(if text.contains('-') { offset_s } else { -offset_s } * SECOND_US)
}

/// Parses an interval such as `1 year 2 mons -3 days +04:05:06.78`, in which every part is
/// optional, into its years, months and days, and its microseconds.
fn parse_interval(text: &str) -> Option<([i32; 3], i64)> {
    let ([mut years, mut months, mut days], mut us) = ([0i32; 3], 0);
    let mut words = text.split(' ');
    while let Some(word) = words.next() {
        if word.contains(':') {
            us = time_of_day_us(word.trim_start_matches(['+', '-']))?
                * if word.starts_with('-') { -1 } else { 1 };
            continue;
        }
        *match words.next()?.trim_end_matches('s') {
            "year" => &mut years,
            "mon" => &mut months,
            "day" => &mut days,
            _ => return None,
        } = word.parse().ok()?;
    }
    Some(([years, months, days], us))
}

/// A month has Debezium's length of 365.25 / 12 days. Its floating-point formula is not used,
/// because that loses a microsecond of values such as 1.000001 seconds.
fn duration_us([years, months, days]: [i32; 3], us: i64) -> i128 {
    const MONTH_SECONDS: i128 = 2_629_800;
    let months = i128::from(years) * 12 + i128::from(months);
    let seconds = months * MONTH_SECONDS + i128::from(days) * 86_400;
    seconds * i128::from(SECOND_US) + i128::from(us)
}

/// Whether an interval has no months, and 64 bits hold its microseconds.
pub fn has_exact_duration(text: &str) -> bool {
    parse_interval(text).is_none_or(|(parts, us)| {
        parts[..2] == [0, 0] && i64::try_from(duration_us(parts, us)).is_ok()
    })
}

fn interval_value(text: &str, as_string: bool) -> Option<Value> {
    let (parts @ [years, months, days], us) = parse_interval(text)?;
    if !as_string {
        let us = duration_us(parts, us);
        return Some(Value::Int64(us.clamp(i64::MIN.into(), i64::MAX.into()) as i64));
    }

    let hours = us / (3600 * SECOND_US);
    let minutes = us / (60 * SECOND_US) % 60;
    let us = us % (60 * SECOND_US);

    let seconds = format!(
        "{}{}.{:06}",
        if us < 0 { "-" } else { "" },
        us.abs() / SECOND_US,
        us.abs() % SECOND_US
    );
    let seconds = seconds.trim_end_matches('0').trim_end_matches('.');
    Some(format!("P{years}Y{months}M{days}DT{hours}H{minutes}M{seconds}S").into())
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn a_usual_timestamp_is_the_instant_of_the_general_parser() {
        let pieces: [&[&str]; 6] = [
            &["0001", "1969", "2024", "9999", "294276"],
            &["-01-01", "-02-29", "-12-31"],
            &[" 00:00:00", " 13:04:15", " 23:59:59", " 24:00:00", ""],
            &["", ".5", ".012", ".999999", ".1234567", "."],
            &["", "", "+00", "+00:19:32", "-05"],
            &["", "", " BC"],
        ];
        let parts = |instant: Option<Instant>| instant.map(|it| (it.days, it.us));
        assert_eq!(parts(usual_timestamp(b"1970-01-02 00:00:01.5+00")), Some((1, 1_500_000)));

        for seed in seeds(2000) {
            let random = &mut Random::new(seed);
            let text = pieces.map(|choices| *random.pick(choices)).concat();
            assert_eq!(parts(parse_instant(&text)), parts(any_instant(&text)), "{text}");
        }
    }

    #[test]
    fn an_interval_keeps_each_microsecond() {
        for (text, us) in [
            ("00:00:01.000001", 1_000_001),
            ("-1 days +00:00:00.000249", -86_399_999_751),
            ("1 mon", 2_629_800_000_000),
        ] {
            assert_eq!(interval_value(text, false), Some(Value::Int64(us)), "{text}");
        }
    }
}
