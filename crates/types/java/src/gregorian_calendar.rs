//! An equivalent of Java's `GregorianCalendar`. Unlike date libraries, it uses the Julian calendar
//! before 1582-10-15, normalizes out-of-range fields, and has no limit on the year.

use crate::calendar::{civil, days_from_civil, week_since, weekday};

/// 1582-10-15, in days since 1970-01-01.
const FIRST_GREGORIAN_DAY: i64 = -141_427;
/// March 1 of 1 BC in the Julian calendar. Years are counted from March, which puts the leap day
/// last.
const JULIAN_ORIGIN_DAY: i64 = -719_470;

/// The year (0 is 1 BC), month and day of a number of days since 1970-01-01.
#[must_use]
pub fn date_of(days: i64) -> (i64, i64, i64) {
    if days >= FIRST_GREGORIAN_DAY {
        return civil(days);
    }
    let years = (4 * (days - JULIAN_ORIGIN_DAY) + 3).div_euclid(1461);
    let day_of_year = days - JULIAN_ORIGIN_DAY - (1461 * years).div_euclid(4);
    let months = (5 * day_of_year + 2) / 153;
    (years + months / 10, (months + 2) % 12 + 1, day_of_year - (153 * months + 2) / 5 + 1)
}

/// Days since 1970-01-01. A month or day out of range carries over.
#[must_use]
pub fn days_of(year: i64, month: i64, day: i64) -> i64 {
    let gregorian =
        days_from_civil(year + (month - 1).div_euclid(12), (month - 1).rem_euclid(12) + 1, day);
    if gregorian >= FIRST_GREGORIAN_DAY {
        return gregorian;
    }
    let years = year + (month - 3).div_euclid(12);
    let months = (month - 3).rem_euclid(12);
    JULIAN_ORIGIN_DAY + (1461 * years).div_euclid(4) + (153 * months + 2) / 5 + day - 1
}

/// The year and the number of a week. The first week of a year is the one with January 1.
pub(crate) fn week_of_year(days: i64) -> (i64, i64) {
    let saturday = days + 6 - weekday(days);
    let (year, _, _) = date_of(saturday);
    (year, week_since(days_of(year, 1, 1), saturday))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn october_1582_lacks_ten_days() {
        assert_eq!(date_of(days_of(1582, 10, 15) - 1), (1582, 10, 4));
        assert_eq!(date_of(days_of(1500, 2, 29)), (1500, 2, 29));
        assert_eq!(date_of(days_of(1899, 14, 29)), (1900, 3, 1));
    }
}
