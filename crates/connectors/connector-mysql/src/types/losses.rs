//! Finds the values that Debezium's representation of their column changes.

use headwater_connect_data::SchemaType;

use super::{Cell, Kind};

impl Kind {
    /// What events make of this cell, and how to avoid it; `None` if they keep its value.
    pub fn loss(&self, cell: &Cell<'_>) -> Option<&'static str> {
        match (self, cell) {
            (
                Self::Date { adjusts_year: true, .. } | Self::DateTime { adjusts_year: true, .. },
                Cell::DateTime(time),
            ) if time.year < 100 && !time.is_zero() => Some(
                "have a year below 100, which events move to 1970 through 2069. Set \
                 enable.time.adjuster=false",
            ),
            (Self::Boolean, Cell::Integer { bits: 2.., .. }) => Some(
                "are neither 0 nor 1, and events have true for them. Declare the column as TINYINT",
            ),
            (Self::Float32, Cell::Double(number)) if !fits_single(*number) => Some(
                "have more digits than the 32 bits that events give a REAL. Declare the column as \
                 DOUBLE",
            ),
            (
                Self::Integer { schema_type: SchemaType::Int64, is_unsigned: true },
                Cell::Integer { bits, .. },
            ) if bits.cast_signed() < 0 => Some(
                "are at least 2^63, and events have negative numbers for them. Set \
                 bigint.unsigned.handling.mode=precise",
            ),
            _ => None,
        }
    }
}

/// Whether a 32-bit number keeps the value, exactly or as its text.
fn fits_single(number: f64) -> bool {
    let single = number as f32;
    f64::from(single) == number || single.to_string().parse() == Ok(number)
}
