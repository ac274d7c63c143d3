//! Skips the change of a captured table that cannot become a record, so that only its table stops
//! and the database can discard its log. The repair of the table's gap makes up for it.

use std::sync::Arc;

use headwater_connect_data::change_event::primary_key;
use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::gaps::GapSubject;
use headwater_connector_api::{Context, Plugin};

use super::Attempt;
use crate::capture::may_be_summed;
use crate::clients::ClientSettings;
use crate::encoded::EncodedRecords;
use crate::pipeline::StageError;

/// Room for a record's headers and for the header of its batch.
const OVERHEAD_BYTES: usize = 4096;
const DEFAULT_REQUEST_BYTES: usize = 1 << 20;

pub(super) struct StoppedTables {
    context: Context,
    /// Whether the connector is a source of SQL, whose user cannot choose what an error does.
    is_owned: bool,
    /// Whether `errors.tolerance` says what happens to a record that is not accepted.
    has_tolerance: bool,
    /// The largest size of a record's key and value.
    size_limit: usize,
}

impl StoppedTables {
    /// `None` unless the task captures tables, and a repair can read their rows again.
    pub(super) fn new(attempt: &Attempt<'_>) -> Result<Option<Self>> {
        let (worker, connector) = (&attempt.task.worker, attempt.connector);
        let Plugin::Source(source) = connector.plugin else { return Ok(None) };
        let Some(tables) = source.tables() else { return Ok(None) };

        let (properties, context) = (connector.properties(), attempt.task.status.context.clone());
        let is_owned = !may_be_summed(connector);
        if !is_owned && !tables.can_repair_skipped_changes(properties, &context) {
            return Ok(None);
        }

        let producer = ClientSettings::new(&worker.base, &worker.config, connector, "producer")?;
        let limit = producer.overrides.get("max.request.size").and_then(|it| it.parse().ok());
        // Another connector skips no record that the producer may still accept.
        let overhead = if is_owned { OVERHEAD_BYTES } else { 0 };
        Ok(Some(Self {
            context,
            is_owned,
            has_tolerance: !is_owned && properties.contains_key("errors.tolerance"),
            size_limit: limit.unwrap_or(DEFAULT_REQUEST_BYTES).saturating_sub(overhead),
        }))
    }

    /// Whether a repair can make up for this record, which needs the key of a table.
    pub(super) fn may_skip(&self, record: &Record) -> bool {
        self.is_owned || primary_key(record).is_some()
    }

    /// Returns whether the failure of a record for `topic` has stopped only its table.
    /// `refused_topic` is its topic after the transforms, if a converter cannot represent it.
    pub(super) fn skip_failed_change(
        &self,
        failure: &StageError,
        topic: &str,
        refused_topic: Option<Arc<str>>,
    ) -> bool {
        let is_left_to_tolerance = self.has_tolerance && failure.is_fault_of_record();
        match refused_topic {
            Some(routed) if !is_left_to_tolerance => self.stop(&routed, &failure.error),
            None if self.is_owned && failure.is_fault_of_record() => {
                self.stop(topic, &failure.error);
            }
            _ => return false,
        }
        true
    }

    /// Takes back the record that was encoded last if the producer would refuse it, which would
    /// fail the task.
    pub(super) fn withdraw_oversized_change(&self, index: usize, encoded: &mut EncodedRecords) {
        let Some(record) = encoded.records.last().filter(|record| record.index == index) else {
            return;
        };

        let size: usize = record.key.iter().chain(&record.value).map(ExactSizeIterator::len).sum();
        if size > self.size_limit && !self.has_tolerance {
            let mut reason =
                format!("It has {size} bytes, and a record can have {}.", self.size_limit);
            if !self.is_owned {
                reason += " Raise producer.override.max.request.size, and the topic's \
                           max.message.bytes.";
            }
            self.stop(&record.topic, &ConnectError::data(reason));
            encoded.records.pop();
        }
    }

    fn stop(&self, topic: &str, reason: &ConnectError) {
        let reason = ConnectError::data(format!("A row cannot be written: {reason}"));
        self.context.report_stopped_table(GapSubject::Topic(topic.to_owned()), &reason);
    }
}
