//! Lets a source of SQL skip a change that cannot become a record, so that only its table stops.

use headwater_connect_data::ConnectError;
use headwater_connector_api::gaps::GapSubject;

use super::Attempt;
use crate::capture::may_be_summed;
use crate::encoded::EncodedRecords;

/// Room for a record's headers and for the header of its batch.
const OVERHEAD_BYTES: usize = 4096;
const DEFAULT_REQUEST_BYTES: usize = 1 << 20;

impl Attempt<'_> {
    /// The largest size of a record's key and value; `None` unless the task's tables stop alone.
    pub(super) fn size_limit_of_isolated_tables(&self) -> Option<usize> {
        if !self.has_tables() || may_be_summed(self.connector) {
            return None;
        }

        let limit = self.connector.properties().get("producer.override.max.request.size");
        let limit = limit.and_then(|text| text.parse().ok()).unwrap_or(DEFAULT_REQUEST_BYTES);
        Some(limit.saturating_sub(OVERHEAD_BYTES))
    }

    pub(super) fn stop_table(&self, topic: &str, reason: &ConnectError) {
        let reason = ConnectError::data(format!("A row cannot be written: {reason}"));
        self.task.status.context.report_stopped_table(GapSubject::Topic(topic.to_owned()), &reason);
    }

    /// Takes back the record that was encoded last if the producer would refuse it, which would
    /// fail the task.
    pub(super) fn withdraw_oversized_change(
        &self,
        index: usize,
        limit: usize,
        encoded: &mut EncodedRecords,
    ) {
        let Some(record) = encoded.records.last().filter(|record| record.index == index) else {
            return;
        };

        let size: usize = record.key.iter().chain(&record.value).map(ExactSizeIterator::len).sum();
        if size > limit {
            let reason = format!("It has {size} bytes, and a record can have {limit}.");
            self.stop_table(&record.topic, &ConnectError::data(reason));
            encoded.records.pop();
        }
    }
}
