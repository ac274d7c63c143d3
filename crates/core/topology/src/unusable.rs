//! Reports input records that a topology cannot use, such as unreadable or late ones, with their
//! source positions.

use std::fmt;

use crate::error::BadRecord;
use crate::record::Value;

/// Why a record cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Cause {
    /// The record cannot be deserialized, or has no valid timestamp.
    Unreadable,
    /// At least one of the record's windows has closed.
    Late,
    /// The record's result cannot be stored or produced, for example because it is too large.
    Unwritable,
    /// The record would make an aggregate or an expression overflow its type.
    Overflow,
    /// The record's key does not hash to its partition. The record is still processed.
    Misplaced,
    /// The record was deleted from its topic before it was read. Only its position is known.
    Deleted,
    /// The key by which the record would be grouped or stored is null.
    NullKey,
    /// An expression over the record fails, as with a division by zero.
    Uncomputable,
}

impl Cause {
    /// The name in lower case, for the label of a metric.
    pub fn name(self) -> &'static str {
        match self {
            Cause::Unreadable => "unreadable",
            Cause::Late => "late",
            Cause::Unwritable => "unwritable",
            Cause::Overflow => "overflow",
            Cause::Misplaced => "misplaced",
            Cause::Deleted => "deleted",
            Cause::NullKey => "null_key",
            Cause::Uncomputable => "uncomputable",
        }
    }
}

/// A record that cannot be used. `Display` gives a sentence with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnusableRecord {
    /// The reason why the record cannot be used.
    pub cause: Cause,
    /// The input record that could not be used. In a topology without watermarks, a repartitioned
    /// record is identified by its position in the repartition topic.
    pub record: BadRecord,
}

impl fmt::Display for UnusableRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let BadRecord { topic, partition, offset, reason, .. } = &self.record;
        let problem = if self.cause == Cause::Unreadable { "read" } else { "used" };
        match topic.as_str() {
            "" => write!(f, "The result of a closed window cannot be used: {reason}"),
            _ => write!(
                f,
                "The record at offset {offset} of {topic}-{partition} cannot be {problem}: {reason}"
            ),
        }
    }
}

/// The [`Value`] that an [`Accumulator`](crate::graph::Accumulator) returns to reject a record.
///
/// If a record is rejected while sessions are merged or a table is aggregated, the task fails
/// instead of skipping it, because later updates would depend on the skipped one.
#[derive(Clone)]
pub struct Refusal {
    /// The aggregate's current value, which the rejected record leaves unchanged.
    pub aggregate: Option<Value>,
    /// The reason why the aggregation rejected the record.
    pub cause: Cause,
    /// The error message for the rejected record.
    pub reason: String,
}

impl Refusal {
    pub(crate) fn of(value: &Option<Value>) -> Option<&Refusal> {
        value.as_ref()?.as_any().downcast_ref()
    }
}
