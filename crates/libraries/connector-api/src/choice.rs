//! A setting that the user must give before a sink writes a certain record.

use headwater_connect_data::ConnectError;

use crate::sink_record::SinkRecord;

/// A setting that is not given, and whose default would lose a record's data or make the
/// destination differ from its topic. See
/// [`SinkTask::required_choice`](crate::SinkTask::required_choice).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Choice {
    /// What is said of the record, such as `is a delete`.
    pub cause: &'static str,
    /// The name of the setting.
    pub setting: &'static str,
    /// The setting's values, each with its effect, such as `("false", "keep deleted rows")`.
    pub values: &'static [(&'static str, &'static str)],
}

impl Choice {
    /// The error of a task that has stopped before `record`.
    #[must_use]
    pub fn error(&self, record: &SinkRecord) -> ConnectError {
        let Self { cause, setting, values } = self;
        let SinkRecord { partition, offset, .. } = record;
        let values = values.iter().map(|(value, effect)| format!("{setting}={value} to {effect}"));

        ConnectError::config(format!(
            "The record at offset {offset} of {}-{} {cause}, and {setting} is not set. Set {}. The \
             sink then continues with this record.",
            partition.topic,
            partition.index,
            Vec::from_iter(values).join(", or "),
        ))
    }
}
