//! The limits on schemas and on the work that one call may do.

use crate::SchemaError;

/// The longest schema, as sent and as stored.
pub const MAX_SCHEMA_BYTES: usize = 4 << 20;
/// The most text in a schema and all its transitive references together.
pub const MAX_TOTAL_BYTES: usize = 16 << 20;
/// The deepest nesting: of JSON arrays and objects, of Protobuf blocks and option values, or of the values in a record.
pub const MAX_DEPTH: usize = 256;
/// The most incompatibilities that one comparison reports.
pub const MAX_INCOMPATIBILITIES: usize = 100;
/// A record may have this many values for each of its bytes, plus [`RECORD_BASE_VALUES`]. A `null` or an empty record
/// takes no bytes, so a few bytes could otherwise describe billions of values.
pub const RECORD_VALUES_PER_BYTE: usize = 32;
/// The number of values allowed in any record, in addition to the allowance per byte.
pub const RECORD_BASE_VALUES: usize = 1024;
/// The longest JSON text of a record that is parsed, and the longest record that is encoded from JSON or printed from
/// Protobuf. Validating a binary record needs no memory, and has no such limit.
pub const MAX_RECORD_BYTES: usize = 16 << 20;
/// The most values in the JSON text of one record. Each takes about 100 bytes of memory while it is parsed.
pub const MAX_JSON_VALUES: usize = 1 << 20;
/// The deepest nesting of messages in a Protobuf record, as in Google's parsers.
pub const MAX_MESSAGE_DEPTH: usize = 100;
/// The highest Protobuf field number, which `max` means in a range.
pub(crate) const MAX_FIELD_NUMBER: i32 = (1 << 29) - 1;
/// The most steps for one record, where alternatives have to be tried: validation against a JSON Schema, and the
/// choice of the branches of Avro unions.
pub const MAX_RECORD_STEPS: usize = 32_000_000;
/// The work limit of one schema comparison or validation, in steps. A step is roughly one comparison of two types or one map lookup.
pub(crate) const MAX_STEPS: usize = 4_000_000;
/// The most bytes of fully qualified names that parsing builds. Every short name repeats its namespace, so this
/// is not bounded by the size of the text.
pub(crate) const MAX_NAME_BYTES: usize = 32 << 20;

/// The error when an operation exceeds the step or recursion limit of its [`Budget`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Exhausted;

impl From<Exhausted> for SchemaError {
    fn from(_: Exhausted) -> Self {
        Self::limit(
            "The schema is too complex: it is nested too deeply through its references, or expands too much",
        )
    }
}

/// The remaining steps and recursion depth for a traversal of a schema graph, whose cost is not bounded by the graph's size.
#[derive(Debug)]
pub(crate) struct Budget {
    remaining: usize,
    depth: usize,
}

impl Budget {
    pub fn new(amount: usize) -> Self {
        Self { remaining: amount, depth: 0 }
    }

    /// The work budget for trying schema alternatives on a record: proportional to the record's size, plus a few visits of each type.
    pub fn for_record(record_bytes: usize, schema_nodes: usize) -> Self {
        Self::new((4096 + 4 * schema_nodes + record_bytes.saturating_mul(128)).min(MAX_RECORD_STEPS))
    }

    pub fn remaining(&self) -> usize {
        self.remaining
    }

    pub fn spend(&mut self, amount: usize) -> Result<(), Exhausted> {
        self.remaining = self.remaining.checked_sub(amount).ok_or(Exhausted)?;
        Ok(())
    }

    /// Deducts the cost of comparing or copying `bytes` bytes of text from the work budget, and fails if the budget is exhausted.
    pub fn spend_on_text(&mut self, bytes: usize) -> Result<(), Exhausted> {
        self.spend(1 + bytes / 32)
    }

    /// Spends one step and enters one recursion level. An error aborts the traversal, so it needs no matching [`Self::ascend`].
    pub fn descend(&mut self) -> Result<(), Exhausted> {
        self.depth += 1;
        if self.depth > MAX_DEPTH + 1 { Err(Exhausted) } else { self.spend(1) }
    }

    pub fn ascend(&mut self) {
        self.depth -= 1;
    }
}

/// The error for text that is nested deeper than [`MAX_DEPTH`].
pub(crate) fn too_deep() -> SchemaError {
    SchemaError::limit(format!("The schema is nested more than {MAX_DEPTH} levels deep"))
}

pub(crate) fn check_size(what: &str, bytes: usize, limit: usize) -> Result<(), SchemaError> {
    if bytes > limit {
        return Err(SchemaError::limit(format!("{what} has {bytes} bytes; the limit is {limit}")));
    }
    Ok(())
}
