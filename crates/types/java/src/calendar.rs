//! The proleptic Gregorian calendar of `java.time.LocalDate`, whose range exceeds that of the usual
//! date libraries.
//!
//! The calendar repeats in eras of 400 years. Years are counted from March, which puts the leap day
//! last.

pub(crate) const DAY_MS: i64 = 86_400_000;
pub(crate) const MONTHS: [&str; 12] = [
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

/// The English weekday names, indexed by [`weekday`].
pub(crate) const WEEKDAYS: [&str; 7] =
    ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

const DAYS_PER_ERA: i64 = 146_097;
/// The number of days from 0000-03-01 to 1970-01-01.
const DAYS_BEFORE_EPOCH: i64 = 719_468;

/// The days since 1970-01-01. It does not check that the date exists.
#[must_use]
pub fn days_from_civil(year: i64, month: i64, day: i64) -> i64 {
    let march_year = year - i64::from(month <= 2);
    let year_of_era = march_year.rem_euclid(400);
    let day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    let day_of_era = 365 * year_of_era + year_of_era / 4 - year_of_era / 100 + day_of_year;
    march_year.div_euclid(400) * DAYS_PER_ERA + day_of_era - DAYS_BEFORE_EPOCH
}

/// The year, month and day: the inverse of [`days_from_civil`].
#[must_use]
pub fn civil(days: i64) -> (i64, i64, i64) {
    let era = (days + DAYS_BEFORE_EPOCH).div_euclid(DAYS_PER_ERA);
    let day_of_era = (days + DAYS_BEFORE_EPOCH).rem_euclid(DAYS_PER_ERA);
    let year = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year + year / 4 - year / 100);
    let month = (5 * day_of_year + 2) / 153;
    (
        era * 400 + year + i64::from(month >= 10),
        (month + 2) % 12 + 1,
        day_of_year - (153 * month + 2) / 5 + 1,
    )
}

/// The number of days of a month from 1 to 12.
#[must_use]
pub fn days_in_month(year: i64, month: i64) -> i64 {
    days_from_civil(year + month / 12, month % 12 + 1, 1) - days_from_civil(year, month, 1)
}

pub(crate) fn days_in_year(year: i64) -> i64 {
    days_from_civil(year + 1, 1, 1) - days_from_civil(year, 1, 1)
}

/// The day of the week; Sunday is 0.
pub(crate) fn weekday(days: i64) -> i64 {
    (days + 4).rem_euclid(7)
}

/// Returns the 1-based week number of the day `days` within a period that starts on the day
/// `first`. As in the United States, weeks start on Sunday.
pub(crate) fn week_since(first: i64, days: i64) -> i64 {
    (days - first + weekday(first)) / 7 + 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_and_dates_round_trip() {
        for days in (-1_000_000..1_000_000).step_by(7) {
            let (year, month, day) = civil(days);
            assert_eq!(days_from_civil(year, month, day), days);
        }
        assert_eq!([0, 19_782, -719_469].map(civil), [(1970, 1, 1), (2024, 2, 29), (0, 2, 29)]);
    }
}
