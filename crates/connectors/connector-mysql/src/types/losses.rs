//! Finds the values that Debezium's representation of their column changes.

use headwater_connect_data::SchemaType;

use super::{Cell, Kind};

/// The setting with which a user accepts the losses that have no setting of their own.
pub const ACCEPT_FAILURES: &str = "event.converting.failure.handling.mode=warn";

/// How an event changes a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    EarlyYear,
    Boolean,
    Real,
    Unsigned,
}

impl Loss {
    /// What events make of such values, and how to avoid it.
    pub fn description(self) -> &'static str {
        match self {
            Self::EarlyYear => {
                "have a year below 100, which an event moves to 1970 through 2069. Set \
                 enable.time.adjuster=false"
            }
            Self::Boolean => {
                "are neither 0 nor 1, which an event turns into true. Declare the column as TINYINT"
            }
            Self::Real => {
                "have more digits than the 32 bits that an event gives a REAL. Declare the column \
                 as DOUBLE"
            }
            Self::Unsigned => {
                "are at least 2^63, which an event turns into negative numbers. Set \
                 bigint.unsigned.handling.mode=precise"
            }
        }
    }

    /// The setting with which a user accepts the loss.
    pub fn acceptance(self) -> &'static str {
        match self {
            Self::EarlyYear => "enable.time.adjuster=true",
            Self::Boolean => "headwater.boolean.as.tinyint=false",
            Self::Real => ACCEPT_FAILURES,
            Self::Unsigned => "bigint.unsigned.handling.mode=long",
        }
    }
}

impl Kind {
    /// The loss that some values of this kind have.
    pub fn possible_loss(&self) -> Option<Loss> {
        match self {
            Self::Date { adjusts_year: true, .. } | Self::DateTime { adjusts_year: true, .. } => {
                Some(Loss::EarlyYear)
            }
            Self::Boolean => Some(Loss::Boolean),
            Self::Float32 => Some(Loss::Real),
            Self::Integer { schema_type: SchemaType::Int64, is_unsigned: true } => {
                Some(Loss::Unsigned)
            }
            _ => None,
        }
    }

    /// `None` if events keep the cell's value.
    pub fn loss(&self, cell: &Cell<'_>) -> Option<Loss> {
        self.possible_loss().filter(|loss| match (loss, cell) {
            (Loss::EarlyYear, Cell::DateTime(time)) => time.year < 100 && !time.is_zero(),
            (Loss::Boolean, Cell::Integer { bits, .. }) => *bits > 1,
            (Loss::Real, Cell::Double(number)) => !fits_single(*number),
            (Loss::Unsigned, Cell::Integer { bits, .. }) => bits.cast_signed() < 0,
            _ => false,
        })
    }
}

/// Whether a 32-bit number keeps the value, exactly or as its text.
fn fits_single(number: f64) -> bool {
    let single = number as f32;
    f64::from(single) == number || single.to_string().parse() == Ok(number)
}
