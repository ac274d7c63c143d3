//! `java.text.SimpleDateFormat` in the system time zone.

use headwater_java::{SimpleDateFormat, ZoneInfo};

use super::zone::{LocalTime, Zone};
use crate::console::Thrown;

/// A parsed date pattern with a time zone.
#[derive(Debug)]
pub struct DateFormat {
    format: SimpleDateFormat,
    zone: Zone,
}

impl DateFormat {
    /// Parses a pattern. Dates are formatted in the system time zone.
    pub fn new(pattern: &str) -> Result<DateFormat, Thrown> {
        let format = SimpleDateFormat::new(pattern)
            .map_err(|error| Thrown::illegal_argument(error.to_string()))?;
        Ok(DateFormat { format, zone: Zone::local() })
    }

    /// Formats a timestamp in milliseconds since 1970.
    pub fn format(&self, ms: i64) -> String {
        let LocalTime { offset_s, name } = self.zone.at(ms.div_euclid(1000));
        // Use the time zone's abbreviation as its full name too, because TZif files have no full
        // names.
        self.format.format_in(ms, &ZoneInfo { offset_s, abbreviation: &name, full_name: &name })
    }
}
