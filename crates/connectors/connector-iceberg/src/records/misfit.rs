//! The errors for a value that its column cannot hold. They do not have the value, which can be
//! personal data.

use headwater_connect_data::ConnectError;
use headwater_iceberg::schema::{Field, Type};

use super::Mapper;
use crate::settings::{ROUNDS_DECIMALS, ROUNDS_NUMBERS};

const OF_CONNECTOR: &str =
    "Change the column or the value's type, or set errors.tolerance to skip the record.";
const OF_TABLE: &str = "Drop the sink with DELETE TABLE, and create it again from a view that casts \
                        the column to a type that holds the value, such as TEXT.";
const DEAD_LETTERS: &str =
    "To set such records aside, add dead-letter-topic=NAME to the sink's URL.";

impl Mapper {
    pub(super) fn not_a_row(&self) -> ConnectError {
        self.unreadable("The record's value must be a struct, a map or a JSON object.")
    }

    pub(super) fn unreadable(&self, cause: impl std::fmt::Display) -> ConnectError {
        match self.config().reads_stream() {
            true => ConnectError::data(format!("{cause} {DEAD_LETTERS}")),
            false => ConnectError::data(cause.to_string()),
        }
    }

    pub(super) fn misfit(&self, Field { name, ty, is_required, .. }: &Field) -> ConnectError {
        let required = if *is_required { "required " } else { "" };
        let remedy = self.remedy("a type that holds the value, and create a sink from it");
        let hint = match (ty, self.config().rounds_decimals, self.is_plain()) {
            (Type::Decimal { .. }, false, true) => format!(" Or set {ROUNDS_DECIMALS}=true."),
            (Type::Decimal { .. }, false, false) => {
                " Or add round-decimals=true to the URL.".into()
            }
            (Type::Float | Type::Double, _, true) if !self.config().rounds_numbers => {
                format!(" Or set {ROUNDS_NUMBERS}=true.")
            }
            (Type::Timestamp | Type::TimestampTz, ..) => {
                " A number without a unit counts milliseconds, in the years 0 to 9999.".into()
            }
            _ => String::new(),
        };
        ConnectError::data(format!(
            "A value does not fit the column {name} of {}, which has the {required}type {ty}, and the \
             sink does not round it. {remedy}{hint}",
            self.table
        ))
    }

    pub(super) fn other_kind(&self, Field { name, ty, .. }: &Field, found: &Type) -> ConnectError {
        let remedy = self.remedy(
            "the type STRING, copy it with CREATE STREAM AS SELECT and auto.offset.reset=earliest, \
             and create a sink from the copy",
        );
        ConnectError::data(format!(
            "A record has the type {found} for the column {name} of {}, which has the type {ty}, and \
             the sink does not convert it. {remedy}",
            self.table
        ))
    }

    /// The table of a stream can have rows that its topic no longer has, so it must be kept.
    fn remedy(&self, steps_for_stream: &str) -> String {
        match (&self.catalog.settings.declared, self.config().appends) {
            (None, _) => OF_CONNECTOR.to_owned(),
            (Some(_), false) => OF_TABLE.to_owned(),
            (Some(_), true) if self.config().keeps_history() => format!(
                "A history skips no change. DROP SINK {} keeps its table. The current rows can be \
                 written from a view that casts the column to a type that holds the value, such as \
                 TEXT.",
                self.catalog.context.connector_name()
            ),
            (Some(_), true) => format!(
                "Declare another stream on the topic {} in which the column has {steps_for_stream} \
                 into a new table. That gets every record that the topic still has. Then run DROP \
                 SINK {}, which keeps this table with the earlier rows. {DEAD_LETTERS}",
                self.config().topics.join(","),
                self.catalog.context.connector_name()
            ),
        }
    }
}
