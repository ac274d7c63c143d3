//! What transforms and converters report about the data that they change or drop.

use std::sync::Arc;

use crate::change_event::{is_data, truncated_table};
use crate::{Field, Record, Value};

/// Data of one record that a transform or a converter does not pass on, although no setting asks
/// for that. A setting that is given is the user's choice, and its effect is no loss.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Loss {
    /// A null is read as zero or as the empty string. `setting` is the `NAME=VALUE` that keeps it.
    NullAsZero { field: Arc<str>, setting: Arc<str> },
    /// A null is read as an empty array or map.
    NullAsEmpty { field: Arc<str> },
    /// A date or time is read as a number or as text.
    TimeType { field: Arc<str> },
    /// The record's key loses a column of its table's primary key.
    KeyColumn,
    /// A truncate event is dropped.
    Truncate { table: String, source_time: String },
}

impl Loss {
    /// The loss of dropping `record`, if that is a truncate event.
    pub(crate) fn of_truncate(record: &Record) -> Option<Self> {
        let table = truncated_table(record)?;
        let source = record.value.value.get("source")?;
        let time = source.get("ts_us").or(source.get("ts_ms"));
        Some(Self::Truncate { table, source_time: time.unwrap_or(&Value::Null).to_string() })
    }
}

/// What a transform that reduces change events to their rows makes of a delete event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnwrappedDelete {
    Dropped,
    NullValue,
    /// The event becomes its row, with a field that marks it as deleted.
    MarkedRow,
}

/// The name of the first field, at any depth, that has a user's data and passes `test`.
pub fn find_field(value: &Value, test: &dyn Fn(&Field, &Value) -> bool) -> Option<Arc<str>> {
    match value {
        Value::Struct(fields) => fields.iter().find_map(|(field, value)| {
            let is_data = || is_data(fields.schema(), &field.name);
            match value {
                _ if test(field, value) => is_data().then(|| Arc::clone(&field.name)),
                Value::Struct(_) | Value::Array(_) | Value::Map(_) if is_data() => {
                    find_field(value, test)
                }
                _ => None,
            }
        }),
        Value::Array(items) => items.iter().find_map(|item| find_field(item, test)),
        Value::Map(entries) => entries.iter().find_map(|(_, value)| find_field(value, test)),
        _ => None,
    }
}
