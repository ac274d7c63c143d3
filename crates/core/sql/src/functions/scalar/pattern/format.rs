//! From dates and times to text.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;

use super::zone::ABBREVIATIONS;
use super::{DAY_MS, Item, MONTHS, Pattern, Result, WEEKDAYS, Zone, out_of_range, styled};

/// The date, time and zone of a value to format. A pattern field that needs a missing part is an error.
#[derive(Clone, Copy, Default)]
struct Parts<'a> {
    date: Option<Date>,
    time: Option<Time>,
    zone: Option<(&'a Zone, Timestamp)>,
}

fn in_utc(ms: i64) -> Result<DateTime> {
    Ok(TimeZone::UTC.to_datetime(Timestamp::from_millisecond(ms).map_err(out_of_range)?))
}

impl Pattern {
    pub(crate) fn format_date(&self, days: i32) -> Result<String> {
        self.format(Parts { date: Some(in_utc(i64::from(days) * DAY_MS)?.date()), ..Parts::default() })
    }

    pub(crate) fn format_time(&self, ms: i64) -> Result<String> {
        self.format(Parts { time: Some(in_utc(ms)?.time()), ..Parts::default() })
    }

    pub(crate) fn format_timestamp(&self, ms: i64, zone: &Zone) -> Result<String> {
        let at = Timestamp::from_millisecond(ms).map_err(out_of_range)?;
        let local = zone.rules.to_datetime(at);
        self.format(Parts { date: Some(local.date()), time: Some(local.time()), zone: Some((zone, at)) })
    }

    fn format(&self, parts: Parts<'_>) -> Result<String> {
        write(&self.items, parts).map_err(|letter| {
            format!("The value has nothing for the letter {letter} of the pattern '{}'.", self.text)
        })
    }
}

/// Formats a date or time by a pattern. The error is the pattern letter for which the value has no part.
fn write(items: &[Item], parts: Parts<'_>) -> std::result::Result<String, char> {
    let mut text = String::new();
    for item in items {
        match *item {
            Item::Literal(literal) => text.push(literal),
            Item::Optional(ref items) => text += &write(items, parts).unwrap_or_default(),
            Item::Field(letter, count) => {
                let of_time = || time_field(parts.time?, letter, count);
                let of_zone = || parts.zone.and_then(|(zone, at)| zone_field(zone, at, letter, count));
                let of_date = parts.date.and_then(|date| date_field(date, letter, count));
                text += &of_date.or_else(of_time).or_else(of_zone).ok_or(letter)?;
            }
        }
    }
    Ok(text)
}

fn padded(number: i64, width: usize) -> String {
    format!("{}{:0width$}", if number < 0 { "-" } else { "" }, number.unsigned_abs())
}

fn date_field(date: Date, letter: char, count: usize) -> Option<String> {
    let year = |year: i16| if count == 2 { i64::from(year).abs() % 100 } else { year.into() };
    // Weeks are those of the United States: they start on Sunday, and the first one contains January 1.
    let weekday = i64::from(date.weekday().to_sunday_zero_offset());
    let week = |day: i64| (day + 12 - weekday) / 7;
    let is_in_next_year = i64::from(date.day_of_year()) + 6 - weekday > date.days_in_year().into();
    let quarter = (date.month() as usize).div_ceil(3);
    let number = match (letter, count) {
        ('G', _) => {
            let names =
                if date.year() > 0 { ["AD", "Anno Domini", "A"] } else { ["BC", "Before Christ", "B"] };
            return Some(names[count.saturating_sub(3)].to_owned());
        }
        ('M' | 'L', 3..) => return Some(styled(MONTHS[date.month() as usize - 1], count).to_owned()),
        ('E', _) | ('e' | 'c', 3..) => {
            return Some(styled(WEEKDAYS[(weekday as usize + 6) % 7], count).to_owned());
        }
        ('Q' | 'q', 3) => return Some(format!("Q{quarter}")),
        ('Q' | 'q', 4) => return Some(format!("{} quarter", ["1st", "2nd", "3rd", "4th"][quarter - 1])),
        ('Q' | 'q', 5) => return Some(quarter.to_string()),
        ('Q' | 'q', _) => quarter as i64,
        ('y', _) => year(date.era_year().0),
        ('u', _) => year(date.year()),
        ('Y', _) => year(date.year() + i16::from(is_in_next_year)),
        ('M' | 'L', _) => date.month().into(),
        ('d', _) => date.day().into(),
        ('D', _) => date.day_of_year().into(),
        ('e' | 'c', _) => weekday + 1,
        ('w', _) if is_in_next_year => 1,
        ('w', _) => week(date.day_of_year().into()),
        ('W', _) => week(date.day().into()),
        ('F', _) => (i64::from(date.day()) + 6) / 7,
        _ => return None,
    };
    Some(padded(number, count))
}

fn time_field(time: Time, letter: char, count: usize) -> Option<String> {
    let (hour, nanos) = (i64::from(time.hour()), i64::from(time.subsec_nanosecond()));
    let nano_of_day =
        ((hour * 60 + i64::from(time.minute())) * 60 + i64::from(time.second())) * 1_000_000_000 + nanos;
    let number = match letter {
        'a' => return Some(if hour < 12 { "AM" } else { "PM" }.to_owned()),
        'H' => hour,
        'k' => (hour + 23) % 24 + 1,
        'K' => hour % 12,
        'h' => (hour + 11) % 12 + 1,
        'm' => time.minute().into(),
        's' => time.second().into(),
        'S' => nanos / 10_i64.pow(9 - count as u32),
        'n' => nanos,
        'A' => nano_of_day / 1_000_000,
        'N' => nano_of_day,
        _ => return None,
    };
    Some(padded(number, count))
}

fn zone_field(zone: &Zone, at: Timestamp, letter: char, count: usize) -> Option<String> {
    let info = zone.rules.to_offset_info(at);
    let offset = info.offset().seconds();
    let (sign, hours, minutes, seconds) =
        (if offset < 0 { '-' } else { '+' }, offset.abs() / 3600, offset.abs() / 60 % 60, offset.abs() % 60);
    let numeric = |style: usize| {
        let colon = if style == 3 || style == 5 { ":" } else { "" };
        let minutes = if style > 1 || minutes > 0 { format!("{colon}{minutes:02}") } else { String::new() };
        let seconds = if style > 3 && seconds > 0 { format!("{colon}{seconds:02}") } else { String::new() };
        format!("{sign}{hours:02}{minutes}{seconds}")
    };
    let has_name = zone.rules.iana_name().is_some() && zone.rules != TimeZone::UTC;
    let abbreviation = if has_name { info.abbreviation() } else { &zone.id };
    Some(match (letter, count) {
        ('V', _) => zone.id.clone(),
        ('z', 4) => ABBREVIATIONS
            .iter()
            .find(|row| row.0 == abbreviation)
            .map_or(abbreviation, |row| row.1)
            .to_owned(),
        ('z', _) => abbreviation.to_owned(),
        ('X', _) | ('Z', 5) if offset == 0 => "Z".to_owned(),
        ('X' | 'x', _) | ('Z', 5) => numeric(count),
        ('O', _) | ('Z', 4) if offset == 0 => "GMT".to_owned(),
        ('O' | 'Z', 4) => format!("GMT{}", numeric(5)),
        ('O', _) if minutes == 0 => format!("GMT{sign}{hours}"),
        ('O', _) => format!("GMT{sign}{hours}:{minutes:02}"),
        ('Z', _) => numeric(2),
        _ => return None,
    })
}
