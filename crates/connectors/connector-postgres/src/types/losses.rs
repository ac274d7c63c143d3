//! Finds the values that Debezium's representation of their column changes.

use headwater_change_events::changed_values::{ACCEPT_FAILURES, ValueLoss};

use super::temporal::{Temporal, has_exact_duration};
use super::{Kind, PgType};

/// How an event changes a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    Months,
    LeadingZeros,
    LowerBound,
    /// Events lack this many decimal places of a `money` value.
    Money(usize),
    /// The column is generated, and the stream lacks it.
    Unstreamed,
    /// Events have no field for the column.
    UnknownType,
    /// The same, even with `include.unknown.datatypes=true`.
    UnsupportedArray,
}

impl Loss {
    /// The loss that some values of a column have.
    pub fn possible(kind: &Kind, pg_type: &PgType) -> Option<Self> {
        match kind {
            Kind::Temporal(Temporal::Interval { as_string: false }) => Some(Self::Months),
            Kind::Bits { .. } if pg_type.name == "varbit" => Some(Self::LeadingZeros),
            Kind::Array { .. } => Some(Self::LowerBound),
            Kind::Numeric(it) if it.lost_digits() > 0 => Some(Self::Money(it.lost_digits())),
            _ => None,
        }
    }

    /// Whether the value with this text has the loss.
    pub fn affects(self, text: &str) -> bool {
        match self {
            Self::Months => !has_exact_duration(text),
            Self::LeadingZeros => text.starts_with('0'),
            Self::LowerBound => text.starts_with('['),
            Self::Money(places) => {
                text.bytes().rev().filter(u8::is_ascii_digit).take(places).any(|it| it != b'0')
            }
            Self::Unstreamed | Self::UnknownType | Self::UnsupportedArray => true,
        }
    }

    pub fn description(self) -> ValueLoss {
        let (effect, remedy, acceptance) = match self {
            Self::Months => (
                "are no exact number of microseconds, and an event counts a month as 30.4375 days",
                "Set interval.handling.mode=string.",
                "interval.handling.mode=numeric",
            ),
            Self::LeadingZeros => (
                "begin with a zero bit, which is lost because an event lacks the value's length",
                "Declare the column as bit(n) or text, or leave it out.",
                ACCEPT_FAILURES,
            ),
            Self::LowerBound => (
                "do not begin at the index 1, as every array in an event does",
                "Assign the slice [:] of the column to it, or leave it out.",
                ACCEPT_FAILURES,
            ),
            Self::Money(_) => (
                "have more decimal places than money.fraction.digits, so an event rounds them",
                "Set money.fraction.digits to the decimal places of the currency.",
                "money.fraction.digits=2",
            ),
            Self::Unstreamed => (
                "are generated, and PostgreSQL does not stream them",
                "Add the column to column.exclude.list, and let the destination generate it.",
                ACCEPT_FAILURES,
            ),
            Self::UnknownType => (
                "have a type for which events have no field",
                "Set include.unknown.datatypes=true, or add the column to column.exclude.list.",
                "include.unknown.datatypes=false",
            ),
            Self::UnsupportedArray => (
                "are arrays of a type for which events have no field",
                "Declare the column as text[], or add it to column.exclude.list.",
                ACCEPT_FAILURES,
            ),
        };
        ValueLoss { effect, remedy, acceptance }
    }
}
