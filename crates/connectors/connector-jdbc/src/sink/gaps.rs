//! The gaps that the sink reports.

use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};
use headwater_connector_api::{Context, Partition, SinkRecord};
use headwater_database::TableName;

use super::mapping::Change;

const SOURCE_REPAIR: &str = "To write the source's values, run headwater connectors verify with \
                             --repair for the source connector.";

pub(super) fn unordered_truncate(source: &SinkRecord, table: &TableName, context: &Context) -> Gap {
    let cause = format!(
        "A truncate event of {} is not ordered with the records of the topic's other partitions, \
         so {table} can lack newer rows or keep older ones.",
        source.partition.topic
    );
    gap(
        GapSubject::Table(table.to_string()),
        kinds::UNORDERED_TRUNCATE,
        cause,
        &source.partition,
        source.offset,
    )
    .with_remedy(verification(context))
}

pub(super) fn unresolved_tombstone(source: &SinkRecord, context: &Context) -> Gap {
    let topic = &source.partition.topic;
    let cause = format!(
        "A tombstone of {topic} has no delete event before it, and its table cannot be derived \
         from its key or topic, so its row was not deleted."
    );
    let remedy = format!("Name the tables after their topics. {}", verification(context));
    gap(
        GapSubject::Topic(topic.to_string()),
        kinds::UNRESOLVED_TOMBSTONE,
        cause,
        &source.partition,
        source.offset,
    )
    .with_remedy(remedy)
}

pub(super) fn partial_row(change: &Change) -> Gap {
    let table = &change.layout.table;
    let cause = format!(
        "A row was inserted into {table} from a record that has only a marker for an unavailable \
         value, so the row lacks that value."
    );
    gap(
        GapSubject::Table(table.to_string()),
        kinds::UNAVAILABLE_VALUE,
        cause,
        &change.partition,
        change.offset,
    )
    .with_remedy(SOURCE_REPAIR)
}

pub(super) fn outdated_default(source: &SinkRecord, table: &TableName, column: &str) -> Gap {
    let cause = format!(
        "The column {column:?} was added to {table} with the default of a later record, and an \
         earlier record has another default, so older rows have the wrong value."
    );
    gap(
        GapSubject::Table(table.to_string()),
        kinds::CHANGED_DEFAULT,
        cause,
        &source.partition,
        source.offset,
    )
    .with_remedy(SOURCE_REPAIR)
}

pub(super) fn dropped_table(source: &SinkRecord, table: &TableName) -> Gap {
    let cause = format!("The table {table} was dropped or renamed, so it lacks the earlier rows.");
    gap(
        GapSubject::Table(table.to_string()),
        kinds::TABLE_DROPPED,
        cause,
        &source.partition,
        source.offset,
    )
    .with_remedy("To write the rows again, stop the connector and reset its offsets.")
}

/// This gap has no position, so an operator whose shorter key is unique acknowledges it once.
pub(super) fn partial_key(table: &TableName, setting: &str) -> Gap {
    let cause = format!(
        "{setting} omits a field of the records' key, so different keys can replace each other's \
         rows in {table}."
    );
    Gap::new(GapSubject::Table(table.to_string()), kinds::PARTIAL_KEY, cause).with_remedy(
        "If the shorter key is unique, acknowledge this gap. Otherwise write a new table with the \
         whole key.",
    )
}

/// This gap has no position, so an operator who accepts the rounding acknowledges it once.
pub(super) fn rounded_values(table: &TableName, column: &str) -> Gap {
    let cause = format!(
        "The column {column:?} of {table} is less precise than its values, so the database rounds \
         them. The gauge rounded_values counts them."
    );
    Gap::new(GapSubject::Resource(format!("{table}.{column}")), kinds::ROUNDED_VALUES, cause)
        .with_remedy(
            "Widen the column. To write the rows again, stop the connector and reset its offsets.",
        )
}

/// This gap has no position either. A reset of the offsets is no remedy for it, because the new
/// type may reject the records from before the source's change.
pub(super) fn coerced_values(table: &TableName, column: &str, sql_type: &str) -> Gap {
    let cause = format!(
        "The column {column:?} of {table} has another type than its source, so the database stores \
         other values. The gauge coerced_values counts them."
    );
    Gap::new(GapSubject::Resource(format!("{table}.{column}")), kinds::COERCED_VALUES, cause)
        .with_remedy(format!(
            "Change the column's type to {sql_type}, and take an incremental snapshot of the source \
             table."
        ))
}

/// This gap has no position, so an operator who accepts the NULLs acknowledges it once.
pub(super) fn nulled_values(table: &TableName, column: &str, reason: &str) -> Gap {
    let cause = format!(
        "The column {column:?} of {table} gets NULL for values that it cannot store: {reason}. The \
         gauge coerced_values counts them."
    );
    Gap::new(GapSubject::Resource(format!("{table}.{column}")), kinds::COERCED_VALUES, cause)
        .with_remedy("Correct the values at the source or in a view, and acknowledge this gap.")
}

/// A gap at the position of a record. It ends when a verification of the sink finds no difference.
fn gap(subject: GapSubject, kind: &str, cause: String, partition: &Partition, offset: i64) -> Gap {
    Gap::new(subject, kind, cause)
        .at(format_args!("offset {offset} of {}-{}", partition.topic, partition.index))
        .repaired_by(Repair::Verification)
}

fn verification(context: &Context) -> String {
    format!("To find the rows, run: headwater connectors verify {}", context.connector_name())
}

/// What to do if records cannot be written because they have another key than their table.
pub(super) const CHANGED_KEY_REMEDY: &str = "If the source's primary key has changed, give this table the \
    same key by the same migration, and restart the task. If the new key's values exist only in the \
    source, drop this table instead, restart the task, and repair the source's gaps.";
