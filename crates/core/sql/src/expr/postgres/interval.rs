//! PostgreSQL's INTERVAL, which keeps months, days and microseconds apart.

use std::fmt;

use bigdecimal::{BigDecimal, ToPrimitive};

use super::cast::from_decimal;
use super::time::{self, DAY, HOUR, MILLISECOND, MINUTE, SECOND, instant};
use super::{INTERVAL, double, integer, out_of_range, string, unsupported};
use crate::error::ValueError;
use crate::temporal::{self, civil};
use crate::types::Type;
use crate::value::{Outcome, Value};

/// The property that is set in a session with `IntervalStyle = iso_8601`. No view stores it.
pub const ISO_INTERVALS: &str = "ksql.iso.intervals";

const MONTH_DAYS: i64 = 30;

/// The spellings of each unit in the singular, and its months, days and microseconds.
const UNITS: [(&str, [i64; 3]); 9] = [
    ("year yr y", [12, 0, 0]),
    ("month mon", [1, 0, 0]),
    ("week w", [0, 7, 0]),
    ("day d", [0, 1, 0]),
    ("hour hr h", [0, 0, HOUR]),
    ("minute min m", [0, 0, MINUTE]),
    ("second sec s", [0, 0, SECOND]),
    ("millisecond msec ms", [0, 0, MILLISECOND]),
    ("microsecond usec us", [0, 0, 1]),
];

#[derive(Clone, Copy, Default)]
pub(super) struct Interval {
    pub months: i64,
    pub days: i64,
    pub micros: i64,
}

impl Interval {
    pub fn of(value: &Value) -> Interval {
        let parts = value.as_slice().expect("the planner has checked the argument's type");
        let [months, days, micros] = [1, 2, 3].map(|index| integer(&parts[index]));
        Interval { months, days, micros }
    }

    /// The microseconds by which intervals compare.
    pub fn length(self) -> i128 {
        i128::from(self.months * MONTH_DAYS + self.days) * i128::from(DAY) + i128::from(self.micros)
    }

    /// A struct that begins with the length, so that it sorts as an interval does.
    pub fn to_value(self) -> Outcome {
        let Interval { months, days, micros } = self;
        if months.to_i32().and(days.to_i32()).is_none() {
            return Err(out_of_range(&INTERVAL));
        }

        let length = BigDecimal::from(self.length());
        Ok(Value::structure([length.into(), months.into(), days.into(), micros.into()]))
    }

    /// Adds `factor` times another interval.
    fn plus(self, other: Interval, factor: i64) -> Option<Interval> {
        let sum = |own: i64, other: i64| own.checked_add(other.checked_mul(factor)?);
        Some(Interval {
            months: sum(self.months, other.months)?,
            days: sum(self.days, other.days)?,
            micros: sum(self.micros, other.micros)?,
        })
    }

    /// Scales each part, and carries its fraction into the smaller units.
    fn scaled(self, scale: impl Fn(f64) -> f64) -> Option<Interval> {
        const DAY_SECONDS: f64 = (DAY / SECOND) as f64;
        let rounded = |number: f64| (number * 1e6).round_ties_even() / 1e6;

        let (months, days) = (scale(self.months as f64), scale(self.days as f64));
        let carried = rounded(months.fract() * MONTH_DAYS as f64);
        let seconds = rounded((days.fract() + carried - carried.trunc()) * DAY_SECONDS);
        let micros = scale(self.micros as f64) + seconds % DAY_SECONDS * 1e6;
        Some(Interval {
            months: months.to_i64()?,
            days: (days.trunc() + carried.trunc() + (seconds / DAY_SECONDS).trunc()).to_i64()?,
            micros: micros.round_ties_even().to_i64()?,
        })
    }

    /// Parses a text such as `1 year 2 mons`, `1.5h`, `-3 days +04:00:00` or `P1DT2.5S`.
    pub fn parse(text: &str) -> Option<Interval> {
        if let Some(designated) = text.strip_prefix('P').filter(|rest| !rest.is_empty()) {
            return Interval::of_iso_8601(designated);
        }

        let text = text.to_ascii_lowercase();
        let (text, sign) = text.strip_suffix(" ago").map_or((&*text, 1), |text| (text, -1));
        let mut words = text.split_ascii_whitespace().peekable();
        words.peek()?;

        let mut total = Interval::default();
        while let Some(word) = words.next() {
            let part = match word.find(char::is_alphabetic) {
                Some(unit) => Interval::of_unit(&word[..unit], &word[unit..])?,
                None if word.contains(':') => Interval::of_clock(word)?,
                None => Interval::of_unit(word, words.next().unwrap_or("second"))?,
            };
            total = total.plus(part, sign)?;
        }
        Some(total)
    }

    /// Parses what follows the `P`. Change capture writes intervals in this form.
    fn of_iso_8601(text: &str) -> Option<Interval> {
        const DATE: &[(char, &str)] = &[('Y', "year"), ('M', "month"), ('W', "week"), ('D', "day")];
        const TIME: &[(char, &str)] = &[('H', "hour"), ('M', "minute"), ('S', "second")];
        let (date, time) = text.split_once('T').unwrap_or((text, ""));

        let mut total = Interval::default();
        for (text, units) in [(date, DATE), (time, TIME)] {
            for part in text.split_inclusive(char::is_alphabetic) {
                let (count, unit) = units
                    .iter()
                    .find_map(|(letter, unit)| Some((part.strip_suffix(*letter)?, unit)))?;
                total = total.plus(Interval::of_unit(count, unit)?, 1)?;
            }
        }
        Some(total)
    }

    fn of_clock(text: &str) -> Option<Interval> {
        let micros = time::parse_clock(text.strip_prefix(['+', '-']).unwrap_or(text))?;
        let micros = if text.starts_with('-') { -micros } else { micros };
        Some(Interval { micros, ..Interval::default() })
    }

    fn of_unit(count: &str, unit: &str) -> Option<Interval> {
        let find = |name: &str| UNITS.iter().find(|it| it.0.split(' ').any(|known| known == name));
        let &(_, [months, days, micros]) = find(unit).or_else(|| find(unit.strip_suffix('s')?))?;
        let unit = Interval { months, days, micros };
        if let Ok(count) = count.parse() {
            return Interval::default().plus(unit, count);
        }

        // A fraction of a year is rounded to months.
        let count: f64 = count.parse().ok()?;
        unit.scaled(|part| if months > 1 { (part * count).round_ties_even() } else { part * count })
    }
}

/// PostgreSQL's default `IntervalStyle`.
impl fmt::Display for Interval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut previous = 0;
        let mut sign = |count: i64| match (std::mem::replace(&mut previous, count), count) {
            (_, ..0) => "-",
            (..0, _) => "+",
            _ => "",
        };

        let mut parts = Vec::new();
        let units = [(self.months / 12, "year"), (self.months % 12, "mon"), (self.days, "day")];
        for (count, unit) in units.into_iter().filter(|(count, _)| *count != 0) {
            let plural = if count == 1 { "" } else { "s" };
            parts.push(format!("{}{} {unit}{plural}", sign(count), count.abs()));
        }
        if self.micros != 0 || parts.is_empty() {
            parts.push(format!("{}{}", sign(self.micros), time::clock_text(self.micros)));
        }
        f.write_str(&parts.join(" "))
    }
}

/// The text of an interval with `IntervalStyle = iso_8601`, or an array of such texts.
pub fn iso_text(value: &Value) -> Value {
    let Interval { months, days, micros } = match value {
        Value::Null => return Value::Null,
        Value::Array(items) => return Value::array(items.iter().map(iso_text)),
        _ => Interval::of(value),
    };

    let joined = |parts: &[(i64, char)]| {
        String::from_iter(parts.iter().filter(|it| it.0 != 0).map(|(n, unit)| format!("{n}{unit}")))
    };
    let (minutes, micros) = (micros / MINUTE, micros % MINUTE);
    let date = joined(&[(months / 12, 'Y'), (months % 12, 'M'), (days, 'D')]);
    let mut time = joined(&[(minutes / 60, 'H'), (minutes % 60, 'M')]);
    if micros != 0 || date.is_empty() && time.is_empty() {
        time += &format!("{}S", micros as f64 / SECOND as f64);
    }
    format!("P{date}{}{time}", if time.is_empty() { "" } else { "T" }).into()
}

fn checked(interval: Option<Interval>) -> Outcome {
    interval.ok_or_else(|| out_of_range(&INTERVAL))?.to_value()
}

/// The length (0), the months (1), the days (2) or the microseconds (3).
pub(super) fn part(args: &[Value], _: &Type) -> Outcome {
    Ok(args[0].as_slice().map(|parts| parts[integer(&args[1]) as usize].clone()).into())
}

pub(super) fn from_parts(args: &[Value], _: &Type) -> Outcome {
    let [months, days, micros] = [0, 1, 2].map(|index| integer(&args[index]));
    Interval { months, days, micros }.to_value()
}

pub(super) fn make(args: &[Value], _: &Type) -> Outcome {
    let [years, months, weeks, days, hours, minutes] = std::array::from_fn(|it| integer(&args[it]));
    let micros = (double(&args[6]) * 1e6).round_ties_even().to_i64();
    let micros = micros.and_then(|it| it.checked_add(hours * HOUR + minutes * MINUTE));
    checked(micros.map(|micros| Interval {
        months: 12 * years + months,
        days: 7 * weeks + days,
        micros,
    }))
}

/// Turns each 24 hours into a day, and optionally each 30 days into a month.
pub(super) fn justify(args: &[Value], has_months: bool) -> Outcome {
    let interval = Interval::of(&args[0]);
    let length = if has_months { interval } else { Interval { months: 0, ..interval } }.length();
    let (days, micros) = ((length / i128::from(DAY)) as i64, (length % i128::from(DAY)) as i64);

    let (months, days) =
        if has_months { (days / MONTH_DAYS, days % MONTH_DAYS) } else { (interval.months, days) };
    Interval { months, days, micros }.to_value()
}

pub(super) fn add(args: &[Value], _: &Type) -> Outcome {
    checked(Interval::of(&args[0]).plus(Interval::of(&args[1]), 1))
}

pub(super) fn negate(args: &[Value], _: &Type) -> Outcome {
    checked(Interval::default().plus(Interval::of(&args[0]), -1))
}

pub(super) fn multiply(args: &[Value], _: &Type) -> Outcome {
    checked(Interval::of(&args[0]).scaled(|part| part * double(&args[1])))
}

pub(super) fn divide(args: &[Value], _: &Type) -> Outcome {
    match double(&args[1]) {
        0.0 => Err(ValueError::division_by_zero()),
        divisor => checked(Interval::of(&args[0]).scaled(|part| part / divisor)),
    }
}

pub(super) fn between(args: &[Value], _: &Type) -> Outcome {
    let micros = instant(&args[0])? - instant(&args[1])?;
    Interval { months: 0, days: micros / DAY, micros: micros % DAY }.to_value()
}

/// Subtracts field by field. A borrowed month has the length of the earlier timestamp's.
pub(super) fn age(args: &[Value], _: &Type) -> Outcome {
    let (first, second) = (instant(&args[0])?, instant(&args[1])?);
    let (earlier, later) = (first.min(second), first.max(second));
    let (year, month, day) = civil(earlier.div_euclid(DAY));
    let (later_year, later_month, later_day) = civil(later.div_euclid(DAY));

    let micros = later.rem_euclid(DAY) - earlier.rem_euclid(DAY);
    let mut days = later_day - day + micros.div_euclid(DAY);
    let mut months = 12 * (later_year - year) + later_month - month;
    if days < 0 {
        days += (29..=31).rfind(|last| temporal::days(year, month, *last).is_some()).unwrap_or(28);
        months -= 1;
    }

    let age = Interval { months, days, micros: micros.rem_euclid(DAY) };
    checked(Interval::default().plus(age, (first - second).signum()))
}

pub(super) fn extract(args: &[Value], ty: &Type) -> Outcome {
    // In an epoch, a year has 365.25 days instead of twelve months of 30.
    const YEAR_SURPLUS: i128 = (5 * DAY + 6 * HOUR) as i128;

    let interval @ Interval { months, days, micros } = Interval::of(&args[1]);
    let seconds = |micros: i128| BigDecimal::new(micros.into(), 6);
    let number = match string(&args[0]) {
        "epoch" => seconds(interval.length() + i128::from(months / 12) * YEAR_SURPLUS),
        "year" => (months / 12).into(),
        "month" => (months % 12).into(),
        "day" => days.into(),
        "hour" => (micros / HOUR).into(),
        "minute" => (micros % HOUR / MINUTE).into(),
        "second" => seconds((micros % MINUTE).into()),
        name => return Err(unsupported("field of an interval", name)),
    };
    from_decimal(number, ty)
}

/// DATE_TRUNC of an interval, which rounds each part towards zero.
pub(super) fn truncate(args: &[Value], _: &Type) -> Outcome {
    let (unit, interval) = (string(&args[0]), Interval::of(&args[1]));
    let Interval { months, micros, .. } = interval;

    match temporal::calendar_unit(unit) {
        Some((0, unit_ms)) if unit_ms * MILLISECOND == DAY => Interval { micros: 0, ..interval },
        Some((0, unit_ms)) if unit_ms * MILLISECOND < DAY => {
            Interval { micros: micros - micros % (unit_ms * MILLISECOND), ..interval }
        }
        Some((unit @ 1.., _)) => Interval { months: months - months % unit, ..Interval::default() },
        _ => return Err(unsupported("unit of an interval", unit)),
    }
    .to_value()
}
