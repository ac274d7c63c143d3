//! Dates as `java.text.SimpleDateFormat` writes them, in English.

use headwater_java::calendar::{civil, days_from_civil};

use super::zone::{LocalTime, Zone};
use crate::console::Thrown;

const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
/// Starts with Sunday; 1970-01-01 has index 4.
const DAYS: [&str; 7] = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

/// A parsed date pattern with a time zone.
#[derive(Debug)]
pub struct DateFormat {
    parts: Vec<Part>,
    zone: Zone,
}

#[derive(Debug)]
enum Part {
    Text(String),
    /// A pattern letter and its repeat count.
    Field(char, usize),
}

impl DateFormat {
    /// Parses a pattern. Dates are formatted in the system time zone.
    pub fn new(pattern: &str) -> Result<DateFormat, Thrown> {
        Ok(DateFormat { parts: parts(pattern)?, zone: Zone::local() })
    }

    /// Formats a timestamp in milliseconds since 1970.
    pub fn format(&self, ms: i64) -> String {
        let local = self.zone.at(ms.div_euclid(1000));
        let moment = DateFields::new(ms, local);
        self.parts
            .iter()
            .map(|part| match part {
                Part::Text(text) => text.clone(),
                Part::Field(letter, count) => moment.field(*letter, *count),
            })
            .collect()
    }
}

fn parts(pattern: &str) -> Result<Vec<Part>, Thrown> {
    let mut parts = Vec::new();
    let mut text = String::new();
    let mut letters = pattern.chars().peekable();
    let mut quoted = false;
    while let Some(letter) = letters.next() {
        if letter == '\'' {
            if letters.next_if_eq(&'\'').is_some() {
                text.push('\'');
            } else {
                quoted = !quoted;
            }
        } else if quoted || !letter.is_ascii_alphabetic() {
            text.push(letter);
        } else if !"GyMdkHmsSEDFwWahKzZYuXL".contains(letter) {
            return Err(Thrown::illegal_argument(format!("Illegal pattern character '{letter}'")));
        } else {
            let mut count = 1;
            while letters.next_if_eq(&letter).is_some() {
                count += 1;
            }
            if letter == 'X' && count > 3 {
                return Err(Thrown::illegal_argument(format!("invalid ISO 8601 format: length={count}")));
            }
            if !text.is_empty() {
                parts.push(Part::Text(std::mem::take(&mut text)));
            }
            parts.push(Part::Field(letter, count));
        }
    }
    if quoted {
        return Err(Thrown::illegal_argument("Unterminated quote"));
    }
    parts.push(Part::Text(text));
    Ok(parts)
}

struct DateFields {
    year: i64,
    month: i64,
    day: i64,
    /// Days since 1970, in local time.
    days: i64,
    second: i64,
    milli: i64,
    local: LocalTime,
}

impl DateFields {
    fn new(ms: i64, local: LocalTime) -> DateFields {
        let seconds = ms.div_euclid(1000) + local.offset_s;
        let days = seconds.div_euclid(86_400);
        let (year, month, day) = civil(days);
        DateFields {
            year,
            month,
            day,
            days,
            second: seconds.rem_euclid(86_400),
            milli: ms.rem_euclid(1000),
            local,
        }
    }

    /// The day of the week, where 0 is Sunday.
    fn weekday(&self) -> i64 {
        (self.days + 4).rem_euclid(7)
    }

    /// The year that the week belongs to, and its number. Weeks begin on Sunday, and the first one has 1 January in it.
    fn week(&self) -> (i64, i64) {
        let first = days_from_civil(self.year, 1, 1);
        let begin = first - (first + 4).rem_euclid(7);
        let next = days_from_civil(self.year + 1, 1, 1);
        if self.days >= next - (next + 4).rem_euclid(7) {
            return (self.year + 1, 1);
        }
        (self.year, (self.days - begin) / 7 + 1)
    }

    fn field(&self, letter: char, count: usize) -> String {
        let number = |value: i64| format!("{value:0count$}");
        let year = |value: i64| {
            if count == 2 { format!("{:02}", value.rem_euclid(100)) } else { number(value) }
        };
        let name = |name: &str| if count >= 4 { name.to_owned() } else { name[..3].to_owned() };
        let hour = self.second / 3600;
        let twelve = |hour: i64| if hour == 0 { 12 } else { hour };
        let index = |value: i64| usize::try_from(value).unwrap_or(0);
        match letter {
            'G' => if self.year > 0 { "AD" } else { "BC" }.to_owned(),
            'y' => year(self.year),
            'Y' => year(self.week().0),
            'M' | 'L' if count >= 3 => name(MONTHS[index(self.month - 1)]),
            'M' | 'L' => number(self.month),
            'w' => number(self.week().1),
            'W' => {
                number((self.day - 1 + (days_from_civil(self.year, self.month, 1) + 4).rem_euclid(7)) / 7 + 1)
            }
            'D' => number(self.days - days_from_civil(self.year, 1, 1) + 1),
            'd' => number(self.day),
            'F' => number((self.day - 1) / 7 + 1),
            'E' => name(DAYS[index(self.weekday())]),
            'u' => number(if self.weekday() == 0 { 7 } else { self.weekday() }),
            'a' => if hour < 12 { "AM" } else { "PM" }.to_owned(),
            'H' => number(hour),
            'k' => number(if hour == 0 { 24 } else { hour }),
            'K' => number(hour % 12),
            'h' => number(twelve(hour % 12)),
            'm' => number(self.second / 60 % 60),
            's' => number(self.second % 60),
            'S' => number(self.milli),
            'z' => self.local.name.clone(),
            _ => self.offset(letter, count),
        }
    }

    /// Formats the UTC offset for the pattern letters `Z` and `X`.
    fn offset(&self, letter: char, count: usize) -> String {
        let minutes = self.local.offset_s / 60;
        if letter == 'X' && minutes == 0 {
            return "Z".to_owned();
        }
        let sign = if minutes < 0 { '-' } else { '+' };
        let (hours, minutes) = (minutes.abs() / 60, minutes.abs() % 60);
        match (letter, count) {
            ('X', 1) => format!("{sign}{hours:02}"),
            ('X', 3) => format!("{sign}{hours:02}:{minutes:02}"),
            _ => format!("{sign}{hours:02}{minutes:02}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(pattern: &str, ms: i64, offset_s: i64) -> String {
        let local = LocalTime { offset_s, name: "XYZ".to_owned() };
        let moment = DateFields::new(ms, local);
        let part = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            Part::Field(letter, count) => moment.field(*letter, *count),
        };
        parts(pattern).expect("a pattern").iter().map(part).collect()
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
        for (pattern, message) in [("b", "Illegal pattern character 'b'"), ("'x", "Unterminated quote")] {
            assert_eq!(parts(pattern).expect_err("refused").text(), message);
        }
    }
}
