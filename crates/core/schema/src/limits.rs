//! The limits on schemas and on the work that one call may do.

use crate::SchemaError;

/// The maximum size of a schema's text in bytes, both as submitted and as stored.
pub const MAX_SCHEMA_BYTES: usize = 4 << 20;
/// The most text in a schema and all its transitive references together.
pub const MAX_TOTAL_BYTES: usize = 16 << 20;
/// The deepest nesting: of JSON arrays and objects, of Protobuf blocks and option values, or of the
/// values in a record.
pub const MAX_DEPTH: usize = headwater_json::MAX_DEPTH;
/// The most incompatibilities that one comparison reports.
pub const MAX_INCOMPATIBILITIES: usize = 100;
/// The maximum number of decoded values per byte of an encoded record, in addition to
/// [`RECORD_BASE_VALUES`]. A `null` or an empty nested record takes no bytes, so without this limit
/// a few bytes could decode to billions of values.
pub const RECORD_VALUES_PER_BYTE: usize = 32;
/// The fixed part of the limit on the number of values in one record. The rest of the limit grows
/// with the record's size in bytes.
pub const RECORD_BASE_VALUES: usize = 1024;
/// The maximum size in bytes of a record that is parsed from JSON text, encoded from JSON, or
/// printed from Protobuf. It does not apply to validating a binary record, which allocates no
/// memory.
pub const MAX_RECORD_BYTES: usize = 16 << 20;
/// The most values in the JSON text of one record. Each takes about 100 bytes of memory while it is
/// parsed.
pub const MAX_JSON_VALUES: usize = 1 << 20;
/// The deepest nesting of messages in a Protobuf record, as in Google's parsers.
pub const MAX_MESSAGE_DEPTH: usize = 100;
/// The highest Protobuf field number, which `max` means in a range.
pub(crate) const MAX_FIELD_NUMBER: i32 = (1 << 29) - 1;
/// The maximum number of steps spent on one record in operations that try alternatives: validating
/// against a JSON Schema, and choosing the branches of Avro unions.
pub const MAX_RECORD_STEPS: usize = 32_000_000;
/// The work limit of one schema comparison or validation, in steps. A step is roughly one
/// comparison of two types or one map lookup.
pub(crate) const MAX_STEPS: usize = 4_000_000;
/// The maximum total size in bytes of the fully qualified names built while parsing a schema. Each
/// name repeats its namespace, so the total can be much larger than the schema text.
pub(crate) const MAX_NAME_BYTES: usize = 32 << 20;

/// The error when an operation exceeds the step or recursion limit of its [`Budget`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Exhausted;

impl From<Exhausted> for SchemaError {
    fn from(_: Exhausted) -> Self {
        Self::limit(
            "The schema is too complex: it is nested too deeply through its references, or expands \
             too much",
        )
    }
}

/// The remaining steps and recursion depth for a traversal of a schema graph, whose cost is not
/// bounded by the graph's size.
#[derive(Debug)]
pub(crate) struct Budget {
    remaining: usize,
    depth: usize,
}

impl Budget {
    pub fn new(amount: usize) -> Self {
        Self { remaining: amount, depth: 0 }
    }

    /// Creates the work limit for matching one record against alternatives in its schema. The limit
    /// is proportional to the record's size, plus a few steps for each type in the schema.
    pub fn for_record(record_bytes: usize, schema_nodes: usize) -> Self {
        Self::new(
            (4096 + 4 * schema_nodes + record_bytes.saturating_mul(128)).min(MAX_RECORD_STEPS),
        )
    }

    pub fn remaining(&self) -> usize {
        self.remaining
    }

    pub fn spend(&mut self, amount: usize) -> Result<(), Exhausted> {
        self.remaining = self.remaining.checked_sub(amount).ok_or(Exhausted)?;
        Ok(())
    }

    /// Deducts the cost of comparing or copying `bytes` bytes of text from the work budget, and
    /// fails if the budget is exhausted.
    pub fn spend_on_text(&mut self, bytes: usize) -> Result<(), Exhausted> {
        self.spend(1 + bytes / 32)
    }

    /// Spends one step and enters one recursion level. An error aborts the traversal, so it needs
    /// no matching [`Self::ascend`].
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
