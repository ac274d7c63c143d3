//! Finds the values that Debezium's representation of their column changes.

use headwater_change_events::changed_values::{ACCEPT_FAILURES, ValueLoss};
use headwater_connect_data::{SchemaType, Value};

use super::{Cell, Kind};

/// How an event changes a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    EarlyYear,
    ZeroDate,
    ImpossibleDate,
    Boolean,
    Real,
    Unsigned,
    InvalidText,
    /// Events have no field for the column.
    UnknownType,
}

impl Loss {
    pub fn description(self) -> ValueLoss {
        let (effect, remedy, acceptance) = match self {
            Self::EarlyYear => (
                "have a year below 100, which an event moves to 1970 through 2069",
                "Set enable.time.adjuster=false.",
                "enable.time.adjuster=true",
            ),
            Self::ZeroDate => (
                "have a zero month or day, which no event can hold",
                "Update those rows, and add NO_ZERO_DATE and NO_ZERO_IN_DATE to a strict sql_mode.",
                ACCEPT_FAILURES,
            ),
            Self::ImpossibleDate => (
                "have a day that their month lacks, which an event moves to the next month",
                "Update those rows, and remove ALLOW_INVALID_DATES from sql_mode.",
                ACCEPT_FAILURES,
            ),
            Self::Boolean => (
                "are neither 0 nor 1, which an event turns into true",
                "Declare the column as TINYINT.",
                "headwater.boolean.as.tinyint=false",
            ),
            Self::Real => (
                "have more digits than the 32 bits that an event gives a REAL",
                "Declare the column as DOUBLE.",
                ACCEPT_FAILURES,
            ),
            Self::Unsigned => (
                "are at least 2^63, which an event turns into negative numbers",
                "Set bigint.unsigned.handling.mode=precise.",
                "bigint.unsigned.handling.mode=long",
            ),
            Self::InvalidText => (
                "have bytes that are no characters of their character set, which an event replaces",
                "Update those rows, or declare the column as binary.",
                ACCEPT_FAILURES,
            ),
            Self::UnknownType => (
                "have a type for which events have no field",
                "Declare the column with another type, or leave it out.",
                ACCEPT_FAILURES,
            ),
        };
        ValueLoss { effect, remedy, acceptance }
    }
}

impl Kind {
    /// `None` if events keep the cell's value, or have none for it.
    pub fn loss(&self, cell: &Cell<'_>) -> Option<Loss> {
        match (self, cell) {
            _ if cell.is_zero_date() => Some(Loss::ZeroDate),
            (_, Cell::DateTime(time)) if time.is_impossible() => Some(Loss::ImpossibleDate),
            (
                Self::Date { adjusts_year: true, .. } | Self::DateTime { adjusts_year: true, .. },
                Cell::DateTime(time),
            ) if time.year < 100 => Some(Loss::EarlyYear),
            (Self::Boolean, Cell::Integer { bits: 2.., .. }) => Some(Loss::Boolean),
            (Self::Float32, Cell::Double(number)) if !fits_single(*number) => Some(Loss::Real),
            (
                Self::Integer { schema_type: SchemaType::Int64, is_unsigned: true },
                Cell::Integer { bits, .. },
            ) if bits.cast_signed() < 0 => Some(Loss::Unsigned),
            _ => None,
        }
    }

    /// The text of a cell with [`Loss::InvalidText`], with U+FFFD for the invalid bytes.
    pub fn replaced_text(&self, cell: &Cell<'_>) -> Option<Value> {
        let (Self::Text(charset) | Self::Enum { charset, .. }) = self else { return None };
        let (Cell::Bytes(bytes) | Cell::Unpadded(bytes)) = cell else { return None };
        charset.decode(bytes).map(|text| Value::from(&*text))
    }
}

/// Whether a 32-bit number keeps the value, exactly or as its text.
fn fits_single(number: f64) -> bool {
    let single = number as f32;
    f64::from(single) == number || single.to_string().parse() == Ok(number)
}
