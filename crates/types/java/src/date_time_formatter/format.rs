//! Formats dates and times with a `DateTimeFormatter` pattern.

use super::zone::ABBREVIATIONS;
use super::{DateTimeFormatter, Error, ExactTime, Item, Result, Zone, ZoneRules, in_range, styled};
use crate::calendar::{
    DAY_MS, MONTHS, WEEKDAYS, civil, days_from_civil, days_in_year, week_since, weekday,
};

/// The date, time and zone of a value to format. A pattern field that needs a missing part is an
/// error.
#[derive(Clone, Copy, Default)]
struct Parts<'a> {
    date: Option<Date>,
    ms_of_day: Option<i64>,
    /// The microseconds that follow the milliseconds.
    micros: u16,
    /// Formats a zone field, given its pattern letter and count.
    zone: Option<&'a dyn Fn(char, usize) -> Option<String>>,
}

#[derive(Clone, Copy)]
struct Date {
    /// Days since 1970.
    days: i64,
    year: i64,
    month: i64,
    day: i64,
}

impl Date {
    fn of(local_ms: i64) -> Date {
        let days = local_ms.div_euclid(DAY_MS);
        let (year, month, day) = civil(days);
        Date { days, year, month, day }
    }
}

impl DateTimeFormatter {
    pub fn format_date(&self, days: i32) -> Result<String> {
        self.format(Parts {
            date: Some(Date::of(in_range(i64::from(days) * DAY_MS)?)),
            ..Parts::default()
        })
    }

    pub fn format_time(&self, (ms, micros): ExactTime) -> Result<String> {
        let ms_of_day = Some(in_range(ms)?.rem_euclid(DAY_MS));
        self.format(Parts { ms_of_day, micros, ..Parts::default() })
    }

    pub fn format_timestamp(
        &self,
        (ms, micros): ExactTime,
        zone: &Zone<impl ZoneRules>,
    ) -> Result<String> {
        let local_ms = ms + zone.offset_ms(ms)?;
        self.format(Parts {
            date: Some(Date::of(local_ms)),
            ms_of_day: Some(local_ms.rem_euclid(DAY_MS)),
            micros,
            zone: Some(&|letter, count| zone_field(zone, ms, letter, count)),
        })
    }

    fn format(&self, parts: Parts<'_>) -> Result<String> {
        write(&self.items, parts)
            .map_err(|letter| Error::UnsupportedField { letter, pattern: self.text.clone() })
    }
}

/// Formats a date or time by a pattern. If the pattern needs a component that the value lacks, such
/// as the hour of a date, the error is that pattern letter.
fn write(items: &[Item], parts: Parts<'_>) -> Result<String, char> {
    let mut text = String::new();
    for item in items {
        match *item {
            Item::Literal(literal) => text.push(literal),
            Item::Optional(ref items) => text += &write(items, parts).unwrap_or_default(),
            Item::Field(letter, count) => {
                let of_time = || time_field((parts.ms_of_day?, parts.micros), letter, count);
                let of_zone = || parts.zone?(letter, count);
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
    let year = |year: i64| if count == 2 { year.abs() % 100 } else { year };

    // Weeks are those of the United States: they start on Sunday, and the first one contains
    // January 1.
    let weekday = weekday(date.days);
    let week = |day: i64| week_since(date.days - day + 1, date.days);
    let day_of_year = || date.days - days_from_civil(date.year, 1, 1) + 1;
    let is_in_next_year = || day_of_year() + 6 - weekday > days_in_year(date.year);
    let quarter = (date.month as usize).div_ceil(3);

    let number = match (letter, count) {
        ('G', _) => {
            let names = if date.year > 0 {
                ["AD", "Anno Domini", "A"]
            } else {
                ["BC", "Before Christ", "B"]
            };
            return Some(names[count.saturating_sub(3)].to_owned());
        }
        ('M' | 'L', 3..) => return Some(styled(MONTHS[date.month as usize - 1], count).to_owned()),
        ('E', _) | ('e' | 'c', 3..) => {
            return Some(styled(WEEKDAYS[weekday as usize], count).to_owned());
        }
        ('Q' | 'q', 3) => return Some(format!("Q{quarter}")),
        ('Q' | 'q', 4) => {
            return Some(format!("{} quarter", ["1st", "2nd", "3rd", "4th"][quarter - 1]));
        }
        ('Q' | 'q', 5) => return Some(quarter.to_string()),
        ('Q' | 'q', _) => quarter as i64,
        ('y', _) => year(if date.year > 0 { date.year } else { 1 - date.year }),
        ('u', _) => year(date.year),
        ('Y', _) => year(date.year + i64::from(is_in_next_year())),
        ('M' | 'L', _) => date.month,
        ('d', _) => date.day,
        ('D', _) => day_of_year(),
        ('e' | 'c', _) => weekday + 1,
        ('w', _) if is_in_next_year() => 1,
        ('w', _) => week(day_of_year()),
        ('W', _) => week(date.day),
        ('F', _) => (date.day + 6) / 7,
        _ => return None,
    };
    Some(padded(number, count))
}

fn time_field((ms_of_day, micros): ExactTime, letter: char, count: usize) -> Option<String> {
    let hour = ms_of_day / 3_600_000;
    let nanos = ms_of_day % 1000 * 1_000_000 + i64::from(micros) * 1000;
    let number = match letter {
        'a' => return Some(if hour < 12 { "AM" } else { "PM" }.to_owned()),
        'H' => hour,
        'k' => (hour + 23) % 24 + 1,
        'K' => hour % 12,
        'h' => (hour + 11) % 12 + 1,
        'm' => ms_of_day / 60_000 % 60,
        's' => ms_of_day / 1000 % 60,
        'S' => nanos / 10_i64.pow(9 - count as u32),
        'n' => nanos,
        'A' => ms_of_day,
        'N' => ms_of_day / 1000 * 1_000_000_000 + nanos,
        _ => return None,
    };
    Some(padded(number, count))
}

fn zone_field(
    zone: &Zone<impl ZoneRules>,
    epoch_ms: i64,
    letter: char,
    count: usize,
) -> Option<String> {
    let offset = zone.rules.offset_s(epoch_ms);
    let sign = if offset < 0 { '-' } else { '+' };
    let hours = offset.abs() / 3600;
    let minutes = offset.abs() / 60 % 60;
    let seconds = offset.abs() % 60;

    let numeric = |style: usize| {
        let colon = if style == 3 || style == 5 { ":" } else { "" };
        let minutes =
            if style > 1 || minutes > 0 { format!("{colon}{minutes:02}") } else { String::new() };
        let seconds =
            if style > 3 && seconds > 0 { format!("{colon}{seconds:02}") } else { String::new() };
        format!("{sign}{hours:02}{minutes}{seconds}")
    };
    let abbreviation = || zone.rules.abbreviation(epoch_ms).unwrap_or_else(|| zone.id.clone());

    Some(match (letter, count) {
        ('V', _) => zone.id.clone(),
        ('z', 4) => {
            let short = abbreviation();
            ABBREVIATIONS.iter().find(|row| row.0 == short).map_or(short, |row| row.1.to_owned())
        }
        ('z', _) => abbreviation(),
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
