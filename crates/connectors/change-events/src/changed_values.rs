//! What happens to a value that a change event cannot hold.
//!
//! Unless a setting accepts the change, such a row has no event. If a repair can read the row
//! again, only its table stops, with a gap, and the database's log is not held back. Otherwise the
//! task fails before the row. No message contains a value, which may be confidential.

use std::fmt::Display;

use headwater_connect_data::{ConnectError, ErrorKind, Result, Value};
use headwater_connector_api::Context;
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::tables::UNREPRESENTABLE_VALUES;

use crate::definitions::FailureMode;
use crate::settings::CommonSettings;
use crate::unavailable::UnavailableValue;

/// The setting with which a user accepts the losses that have no setting of their own.
pub const ACCEPT_FAILURES: &str = "event.converting.failure.handling.mode=warn";

/// A way in which events change some values of a column.
#[derive(Clone, Copy, Debug)]
pub struct ValueLoss {
    /// Continues "Values of TABLE.COLUMN".
    pub effect: &'static str,
    /// A sentence that says how to keep the values.
    pub remedy: &'static str,
    /// The setting with which a user accepts the loss.
    pub acceptance: &'static str,
}

/// Without a primary key, a unique index is the key of a table's events, and NULL is not unique.
const NULL_IN_KEY: ValueLoss = ValueLoss {
    effect: "are NULL, so their rows can share a key and replace each other",
    remedy: "Give the table a primary key, or make the columns of its unique index NOT NULL.",
    acceptance: ACCEPT_FAILURES,
};

const EQUALS_MARKER: ValueLoss = ValueLoss {
    effect: "equal the marker for an unavailable value, which sinks do not write",
    remedy: "Change those values.",
    acceptance: ACCEPT_FAILURES,
};

/// The treatment of one table's values.
pub struct ChangedValues {
    table: String,
    failures: Option<FailureMode>,
    /// `None` for a table without a key, whose rows sinks append with all their values.
    marker: Option<UnavailableValue>,
    skips_rows: bool,
    is_owned: bool,
    context: Context,
}

impl ChangedValues {
    pub fn new(
        table: &dyn Display,
        has_key: bool,
        marker: &UnavailableValue,
        settings: &CommonSettings,
        context: &Context,
    ) -> Self {
        let table = table.to_string();
        Self {
            failures: settings.conversion_failures,
            marker: has_key.then(|| UnavailableValue::new(marker.bytes.clone())),
            skips_rows: has_key && settings.skips_rows && settings.may_read_whole(&table),
            is_owned: settings.is_owned,
            context: context.clone(),
            table,
        }
    }

    /// Turns the error of a row that stops only this table into its gap, and then returns `None`.
    pub fn or_skip<T>(&self, row: Result<T>) -> Result<Option<T>> {
        match row {
            Err(reason) if reason.kind() == ErrorKind::Data && self.skips_rows => {
                self.context.report_stopped_table(GapSubject::Table(self.table.clone()), &reason);
                Ok(None)
            }
            // `errors.tolerance` must not skip the row.
            row => row.map(Some).map_err(|error| ConnectError::fatal(error.message())),
        }
    }

    /// The error of a value with this loss.
    #[cold]
    pub fn refuse(&self, column: &str, loss: ValueLoss) -> ConnectError {
        self.refusal(self.describe(column, loss), loss.acceptance)
    }

    /// Counts a value with this loss, and reports its column's gap.
    #[cold]
    pub fn accept(&self, column: &str, loss: ValueLoss) {
        let cause = format!(
            "{} Then run headwater connectors verify with --repair. The gauge \
             {UNREPRESENTABLE_VALUES} counts them.",
            self.describe(column, loss)
        );
        self.report(column, cause);
    }

    /// Handles NULL in a column of the unique index that is the key of the table's events.
    #[cold]
    pub fn null_in_key(&self, column: &str) -> Result<()> {
        self.refuse_unless_accepted(column, NULL_IN_KEY)
    }

    /// Handles a value of the database that sinks would take for the marker of an unchanged one.
    pub fn check_marker(&self, column: &str, value: &Value) -> Result<()> {
        match &self.marker {
            Some(marker) if marker.matches(value) => {
                self.refuse_unless_accepted(column, EQUALS_MARKER)
            }
            _ => Ok(()),
        }
    }

    fn refuse_unless_accepted(&self, column: &str, loss: ValueLoss) -> Result<()> {
        if self.failures.is_none_or(|mode| mode == FailureMode::Fail) {
            return Err(self.refuse(column, loss));
        }
        self.accept(column, loss);
        Ok(())
    }

    /// The replacement of a value that has no Connect value, if a setting allows one.
    #[cold]
    pub fn unrepresentable(&self, column: &str, advice: &str) -> Result<Value> {
        let cause = format!(
            "A value of the column {}.{column} does not fit its Connect schema",
            self.table
        );
        match self.failures {
            None => return Err(self.refusal(format!("{cause}.{advice}"), ACCEPT_FAILURES)),
            Some(FailureMode::Fail) => {
                return Err(ConnectError::fatal(format!("{cause}.{advice}")));
            }
            Some(FailureMode::Warn) => {
                self.report(column, format!("{cause}, and was written as null.{advice}"));
            }
            Some(FailureMode::Skip) => {}
        }
        Ok(Value::Null)
    }

    fn describe(&self, column: &str, loss: ValueLoss) -> String {
        format!("Values of {}.{column} {}. {}", self.table, loss.effect, loss.remedy)
    }

    fn refusal(&self, problem: String, acceptance: &str) -> ConnectError {
        ConnectError::data(match self.is_owned {
            true => problem,
            false => format!("{problem} To accept the changed values, set {acceptance}."),
        })
    }

    /// The gap has no position, so an operator who accepts the difference acknowledges it once.
    fn report(&self, column: &str, cause: String) {
        // A verification reads this gauge, and then does not claim to have compared everything.
        self.context.add_to_gauge(UNREPRESENTABLE_VALUES, 1);

        let subject = GapSubject::Resource(format!("{}.{column}", self.table));
        self.context.report_gap(Gap::new(subject, kinds::UNREPRESENTABLE_VALUES, cause));
    }
}
