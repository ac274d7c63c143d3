//! Parses dates and times with Java `DateTimeFormatter` patterns, ignoring letter case.

use super::zone::{ABBREVIATIONS, read_offset};
use super::{
    DateTimeFormatter, Error, ExactTime, Item, OutOfRange, ParseError, Result, Zone, ZoneRules,
    in_range, styled,
};
use crate::calendar::{
    self, DAY_MS, MONTHS, WEEKDAYS, days_from_civil, days_in_month, days_in_year,
};

/// The date and time fields parsed from a string.
#[derive(Clone, Default)]
struct Fields {
    year: Option<i64>,
    is_before_christ: bool,
    month: Option<i64>,
    day: Option<i64>,
    day_of_year: Option<i64>,
    /// The day of the week; 0 is Sunday.
    weekday: Option<i64>,
    hour: Option<i64>,
    hour_of_half_day: Option<i64>,
    half_day: Option<i64>,
    /// The parsed minutes, seconds and fraction of a second, or a complete time of day, summed in
    /// milliseconds.
    ms: i64,
    /// The microseconds that follow them.
    micros: u16,
}

#[derive(Clone)]
struct Reader<'a, R> {
    rest: &'a str,
    fields: Fields,
    zone: Option<R>,
    /// Whether to parse leniently, like Java's `SimpleDateFormat`: numbers may have any width, and
    /// overflow into the next larger field.
    is_lenient: bool,
}

/// The minimum and maximum number of digits of a numeric pattern field.
fn widths(item: &Item) -> Option<(usize, usize)> {
    let Item::Field(letter, count) = *item else { return None };
    match (letter, count) {
        ('M' | 'L' | 'Q' | 'q' | 'e' | 'c', 3..)
        | ('G' | 'E' | 'a' | 'V' | 'z' | 'O' | 'X' | 'x' | 'Z', _) => None,
        ('y' | 'u' | 'Y', 2) | ('S', _) => Some((count, count)),
        ('y' | 'u' | 'Y' | 'A' | 'n' | 'N', _) | (_, 1) => Some((count, 18)),
        ('D', _) => Some((count, 3)),
        _ => Some((count, count)),
    }
}

impl<R: ZoneRules> Reader<'_, R> {
    fn take(&mut self, word: &str) -> bool {
        let is_next =
            self.rest.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
        self.rest = if is_next { &self.rest[word.len()..] } else { self.rest };
        is_next
    }

    fn one_of(&mut self, words: &[&str]) -> Option<i64> {
        words.iter().position(|word| self.take(word)).map(|index| index as i64)
    }

    /// Parses a full or abbreviated name, such as a month's.
    fn name(&mut self, names: &[&str]) -> Option<i64> {
        self.one_of(names).or_else(|| {
            names.iter().position(|name| self.take(styled(name, 3))).map(|it| it as i64)
        })
    }

    fn items(&mut self, items: &[Item]) -> Option<()> {
        for (index, item) in items.iter().enumerate() {
            match (item, widths(item)) {
                (Item::Literal(literal), _) => {
                    self.take(literal.encode_utf8(&mut [0; 4])).then_some(())?
                }
                (Item::Optional(items), _) => {
                    let mut attempt = self.clone();
                    if attempt.items(items).is_some() {
                        *self = attempt;
                    }
                }
                (&Item::Field(letter, count), Some((least, most))) => {
                    // Reserve the minimum digits of directly following numeric fields, so that a
                    // variable-width field does not consume them.
                    let reserved: usize =
                        items[index + 1..].iter().map_while(widths).map(|(least, _)| least).sum();
                    let available = self.rest.bytes().take_while(u8::is_ascii_digit).count();
                    let length = match (self.is_lenient, reserved) {
                        (true, 0) => available.clamp(1, 9),
                        (true, _) => count.min(9),
                        (false, _) => {
                            available.saturating_sub(reserved).clamp(least.min(most), most)
                        }
                    };

                    let number =
                        self.rest.get(..length).filter(|_| length <= available)?.parse().ok()?;
                    self.rest = &self.rest[length..];
                    self.number(letter, count, number)?;
                }
                (&Item::Field(letter, _), None) => self.text(letter)?,
            }
        }

        Some(())
    }

    fn number(&mut self, letter: char, count: usize, number: i64) -> Option<()> {
        let fields = &mut self.fields;
        let is_lenient = self.is_lenient;
        let within =
            |least, most| Some(number).filter(|it| is_lenient || (least..=most).contains(it));

        match letter {
            'y' | 'u' | 'Y' if count == 2 && number < 100 => {
                fields.year = Some(number + if is_lenient && number >= 50 { 1900 } else { 2000 });
            }
            'y' | 'u' | 'Y' => fields.year = Some(within(0, 9999)?),
            'M' | 'L' => fields.month = Some(within(1, 12)?),
            'd' => fields.day = Some(within(1, 31)?),
            'D' => fields.day_of_year = Some(within(1, 366)?),
            'H' => fields.hour = Some(within(0, 24)?),
            'k' => fields.hour = Some(within(0, 24)? % 24),
            'K' => fields.hour_of_half_day = Some(within(0, 11)?),
            'h' => fields.hour_of_half_day = Some(within(0, 12)? % 12),
            'm' => fields.ms += within(0, 59)? * 60_000,
            's' => fields.ms += within(0, 59)? * 1000,
            'S' => fields.add_nanos(number * 10_i64.pow(9 - count as u32)),
            'n' => fields.add_nanos(within(0, 999_999_999)?),
            'A' => (fields.hour, fields.ms) = (Some(0), within(0, DAY_MS - 1)?),
            'N' => {
                (fields.hour, fields.ms) = (Some(0), 0);
                fields.add_nanos(within(0, DAY_MS * 1_000_000 - 1)?);
            }
            // Fail on quarter and week fields, which do not determine a date.
            _ => return None,
        }
        Some(())
    }

    fn text(&mut self, letter: char) -> Option<()> {
        match letter {
            'G' => {
                self.fields.is_before_christ =
                    self.one_of(&["BC", "Before Christ", "AD", "Anno Domini"])? < 2
            }
            'M' | 'L' => self.fields.month = Some(self.name(&MONTHS)? + 1),
            'E' | 'e' | 'c' => self.fields.weekday = Some(self.name(&WEEKDAYS)?),
            'a' => self.fields.half_day = Some(self.one_of(&["AM", "PM"])?),
            'V' | 'z' => {
                self.zone = Some(self.offset().or_else(|| self.region()).or_else(|| self.utc())?)
            }
            'O' | 'X' | 'x' | 'Z' => self.zone = Some(self.offset().or_else(|| self.utc())?),
            _ => return None,
        }
        Some(())
    }

    fn utc(&mut self) -> Option<R> {
        self.one_of(&["Z", "GMT"]).map(|_| R::fixed(0))
    }

    fn offset(&mut self) -> Option<R> {
        let prefixed = ["GMT", "UTC"].iter().find_map(|prefix| self.rest.strip_prefix(prefix));
        let (offset, rest) = read_offset(prefixed.unwrap_or(self.rest))?;
        self.rest = rest;
        Some(R::fixed(offset))
    }

    fn region(&mut self) -> Option<R> {
        let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || b"/_-+".contains(byte);
        let word = &self.rest[..self.rest.bytes().take_while(is_part).count()];
        let known = ABBREVIATIONS.iter().find(|(short, full, _)| {
            self.take(full) || word.eq_ignore_ascii_case(short) && self.take(short)
        });
        match known {
            Some((.., region)) => R::region(region),
            None => R::region(word).filter(|_| self.take(word)),
        }
    }
}

impl Fields {
    fn add_nanos(&mut self, nanos: i64) {
        self.ms += nanos / 1_000_000;
        self.micros = (nanos / 1000 % 1000) as u16;
    }

    fn year_and_month(&self) -> Result<(i64, i64), OutOfRange> {
        let year =
            self.year.map_or(1970, |year| if self.is_before_christ { 1 - year } else { year });
        let months = year * 12 + self.month.unwrap_or(1) - 1;
        let year = months.div_euclid(12);
        if year.abs() > 9999 { Err(OutOfRange) } else { Ok((year, months.rem_euclid(12) + 1)) }
    }

    /// Returns the parsed date as days since 1970. Missing fields default to those of 1970-01-01.
    /// As in Java, a day past the end of its month is clamped to the month's last day.
    fn days(&self) -> Result<i64, ParseError> {
        let (year, month) = self.year_and_month()?;
        let days = match self.day_of_year {
            Some(day) if day > days_in_year(year) => {
                return Err(ParseError::NoLeapYear);
            }
            Some(day) => days_from_civil(year, 1, day),
            None => {
                days_from_civil(year, month, self.day.unwrap_or(1).min(days_in_month(year, month)))
            }
        };
        if self.has_date() && self.weekday.is_some_and(|weekday| weekday != calendar::weekday(days))
        {
            return Err(ParseError::WrongWeekday);
        }
        Ok(days)
    }

    fn has_date(&self) -> bool {
        self.year.is_some()
            && (self.day_of_year.is_some() || self.month.is_some() && self.day.is_some())
    }

    /// The parsed time as milliseconds since midnight; 24:00 is the end of the day.
    fn ms_of_day(&self) -> Result<i64, ParseError> {
        let hour = self
            .hour
            .unwrap_or(self.hour_of_half_day.unwrap_or(0) + 12 * self.half_day.unwrap_or(0));
        Some(hour * 3_600_000 + self.ms).filter(|ms| *ms <= DAY_MS).ok_or(ParseError::AfterMidnight)
    }
}

impl DateTimeFormatter {
    fn read<T, R: ZoneRules>(
        &self,
        text: &str,
        is_lenient: bool,
        resolve: impl FnOnce(Fields, Option<R>) -> Result<T, ParseError>,
    ) -> Result<T> {
        let mut reader = Reader { rest: text, fields: Fields::default(), zone: None, is_lenient };
        let outcome = match reader.items(&self.items) {
            Some(()) if is_lenient || reader.rest.is_empty() => resolve(reader.fields, reader.zone),
            _ => Err(ParseError::Mismatch {
                position: text[..text.len() - reader.rest.len()].chars().count() + 1,
            }),
        };
        outcome.map_err(|cause| Error::Parse {
            text: text.to_owned(),
            pattern: self.text.clone(),
            cause,
        })
    }

    /// Parses a timestamp into milliseconds since 1970. A zone or an offset in the text overrides
    /// `zone`.
    pub fn parse_timestamp<R: ZoneRules>(&self, text: &str, zone: &Zone<R>) -> Result<ExactTime> {
        self.read(text, false, |fields, parsed_zone: Option<R>| {
            let local_ms = in_range(fields.days()? * DAY_MS + fields.ms_of_day()?)?;
            let rules = parsed_zone.as_ref().unwrap_or(&zone.rules);
            Ok((rules.to_epoch_ms(local_ms).ok_or(OutOfRange)?, fields.micros))
        })
    }

    /// Parses a time into milliseconds since midnight.
    pub fn parse_time<R: ZoneRules>(&self, text: &str) -> Result<ExactTime> {
        self.read(text, false, |fields, _: Option<R>| {
            if [fields.year, fields.month, fields.day, fields.day_of_year, fields.weekday]
                .iter()
                .any(Option::is_some)
            {
                return Err(ParseError::UnexpectedDate);
            }
            if fields.hour.is_none()
                && (fields.hour_of_half_day.is_none() || fields.half_day.is_none())
            {
                return Err(ParseError::IncompleteTime);
            }
            Ok((fields.ms_of_day()? % DAY_MS, fields.micros))
        })
    }

    /// Parses a complete date into days since 1970.
    pub fn parse_date<R: ZoneRules>(&self, text: &str) -> Result<i32> {
        self.read(text, false, |fields, _: Option<R>| match fields.has_date() {
            true => Ok(fields.days()? as i32),
            false => Err(ParseError::IncompleteDate),
        })
    }

    /// Parses a date into days since 1970. Fields may be missing or too large, and text after the
    /// date is ignored.
    pub fn parse_date_leniently<R: ZoneRules>(&self, text: &str) -> Result<i32> {
        self.read(text, true, |fields, _: Option<R>| match fields.ms_of_day()? {
            0 => {
                let (year, month) = fields.year_and_month()?;
                Ok(days_from_civil(year, month, fields.day_of_year.or(fields.day).unwrap_or(1))
                    as i32)
            }
            _ => Err(ParseError::UnexpectedTime),
        })
    }
}
