//! Java's `GregorianCalendar`: Julian before 1582-10-15, lenient, and without a limit on the year. Date libraries have none of the three.

/// The Julian day number of 1970-01-01.
const EPOCH_DAY: i64 = 2_440_588;
/// The Julian day number of 1582-10-15.
const FIRST_GREGORIAN_DAY: i64 = 2_299_161;

/// The year (0 is 1 BC), month and day of a number of days since 1970-01-01.
pub fn date_of(days: i64) -> (i64, i64, i64) {
    let day_number = days + EPOCH_DAY;
    // Years are counted from March of 4801 BC, so that the leap day is the last.
    let (centuries, day_of_century) = if day_number >= FIRST_GREGORIAN_DAY {
        let since_start = day_number + 32_044;
        let centuries = (4 * since_start + 3) / 146_097;
        (centuries, since_start - 146_097 * centuries / 4)
    } else {
        (0, day_number + 32_082)
    };
    let years = (4 * day_of_century + 3).div_euclid(1461);
    let day_of_year = day_of_century - (1461 * years).div_euclid(4);
    let months = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * months + 2) / 5 + 1;
    (100 * centuries + years - 4800 + months / 10, months + 3 - 12 * (months / 10), day)
}

/// Days since 1970-01-01. A month or day out of range carries over.
pub fn days_of(year: i64, month: i64, day: i64) -> i64 {
    let months = (year + 4800) * 12 + month - 3;
    let (years, months) = (months.div_euclid(12), months.rem_euclid(12));
    let common = day + (153 * months + 2) / 5 + 365 * years + years.div_euclid(4);
    let gregorian = common - years.div_euclid(100) + years.div_euclid(400) - 32_045;
    (if gregorian >= FIRST_GREGORIAN_DAY { gregorian } else { common - 32_083 }) - EPOCH_DAY
}

/// The day of the week; Sunday is 0.
pub(super) fn weekday(days: i64) -> i64 {
    (days + 4).rem_euclid(7)
}

/// The number of the week of `days` in a period that starts at `first`. As in the United States, weeks start on Sunday.
pub(super) fn week_since(first: i64, days: i64) -> i64 {
    (days - first + weekday(first)) / 7 + 1
}

/// The year and the number of a week. The first week of a year is the one with January 1.
pub(super) fn week_of_year(days: i64) -> (i64, i64) {
    let saturday = days + 6 - weekday(days);
    let (year, _, _) = date_of(saturday);
    (year, week_since(days_of(year, 1, 1), saturday))
}
