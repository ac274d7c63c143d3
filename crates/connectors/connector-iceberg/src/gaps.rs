//! The gaps that the sink reports.

use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{SinkRecord, now_us};

fn gap(table: &str, kind: &str, cause: String) -> Gap {
    Gap::new(GapSubject::Table(table.to_owned()), kind, cause)
}

pub(crate) fn partial_row(table: &str) -> Gap {
    let cause = format!(
        "A row was inserted into {table} from a record that has only a marker for an unavailable \
         value, so the row lacks that value."
    );
    gap(table, kinds::UNAVAILABLE_VALUE, cause)
        .at(format_args!("time {} µs", now_us()))
        .with_remedy("Run headwater connectors verify --repair for the source.")
}

pub(crate) fn lost_rows(table: &str) -> Gap {
    let cause = format!(
        "The table {table} was dropped, replaced or restored, so it lacks records that the sink has \
         written before."
    );
    gap(table, kinds::TABLE_DROPPED, cause).at(format_args!("time {} µs", now_us())).with_remedy(
        "To write them again, stop the connector, drop the table, reset the connector's offsets, and \
         resume it.",
    )
}

pub(crate) fn unordered_truncate(table: &str, record: &SinkRecord) -> Gap {
    let cause = format!(
        "A truncate event has emptied {table}, whose records come from several partitions. Later \
         rows of the other partitions may be lost, and earlier ones may return."
    );
    let partition = &record.partition;
    gap(table, kinds::UNORDERED_TRUNCATE, cause)
        .at(format_args!("offset {} of {}-{}", record.offset, partition.topic, partition.index))
        .with_remedy("Compare the table with its source. To avoid this, use one partition.")
}

pub(crate) fn compacted_changes(table: &str, record: &SinkRecord) -> Gap {
    let topic = &record.partition.topic;
    let cause = format!(
        "The sink has been behind {topic} for longer than its min.compaction.lag.ms, so the history \
         {table} may lack changes that later ones have replaced."
    );
    gap(table, kinds::RECORDS_DELETED, cause)
        .at(format_args!("offset {} of {topic}-{}", record.offset, record.partition.index))
        .with_remedy("The last change of each row is stored. Acknowledge this gap.")
}
