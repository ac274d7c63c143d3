//! Stores what a task reports about gaps: an occurrence before the offsets that pass it, and the
//! outcome of a repair after the repair's records.

use std::sync::atomic::Ordering;

use headwater_client::ConsumedRecord;
use headwater_connect_data::{Header, Record, Result, SchemaAndValue, Value};
use headwater_connector_api::gaps::{
    FinishedRepair, Gap, GapLedger, GapState, GapSubject, Repair, RepairOutcome, kinds,
};
use headwater_connector_api::{Fields, Plugin, now_us};

use super::Attempt;
use crate::capture::{
    AutomaticRepairs, Capture, REPEATED_HEADER, SKIPPED_OPERATIONS, may_be_summed,
};
use crate::store::notes::NoteType;

/// The kinds of gaps whose snapshot reads rows that the topic already has.
const REPEATING_KINDS: [&str; 2] = [kinds::ALTERED, kinds::MISSED_CHANGES];

impl Attempt<'_> {
    fn ledger(&self) -> &GapLedger {
        self.task.status.context.gap_ledger()
    }

    /// Whether the connector is a source that captures tables.
    pub(super) fn has_tables(&self) -> bool {
        matches!(self.connector.plugin, Plugin::Source(source) if source.tables().is_some())
    }

    pub(super) fn has_lost_log(&self) -> bool {
        self.task.status.context.open_gaps().iter().any(|it| it.gap.kind == kinds::LOST_LOG)
    }

    /// Forgets the run ids if they belong to another database, whose log this one does not continue.
    pub(super) async fn note_source_database(&self, identity: &str) -> Result<()> {
        let (store, name) = (&self.task.worker.offsets, self.connector.name());
        let forget_runs = async {
            if self.has_lost_log() { store.forget_notes(name, NoteType::Run).await } else { Ok(()) }
        };
        store.set_database(name, identity, forget_runs).await
    }

    /// Warns if the first events of a run are a snapshot that follows a lost log.
    pub(super) fn warn_of_new_snapshot(&self, events: &[Record]) {
        let is_read = |it: &Record| it.value.value.get("op").and_then(Value::as_str) == Some("r");
        if self.has_lost_log() && events.iter().any(is_read) && may_be_summed(self.connector) {
            self.task.status.context.warn(
                "A new snapshot has repeated rows as read events, which a consumer that adds and \
                 subtracts counts twice.",
            );
        }
    }

    fn topic_prefix(&self) -> &str {
        self.connector.properties().get("topic.prefix").map_or("", |prefix| prefix.trim())
    }

    fn is_copy(&self) -> bool {
        let notes = self.task.worker.offsets.notes_if_open(self.connector.name(), NoteType::Copy);
        notes.contains_key(self.topic_prefix())
    }

    /// Notes that a source begins with empty topics, so that its repairs may delete rows by default.
    pub(super) async fn note_copy(&self) -> Result<()> {
        let (store, name) = (&self.task.worker.offsets, self.connector.name());
        if !self.is_copy() {
            let note = (self.topic_prefix().to_owned(), Some(Fields::new()));
            store.write_notes(name, NoteType::Copy, vec![note]).await?;
        }
        self.announce_repairs();
        Ok(())
    }

    fn automatic_repairs(&self) -> AutomaticRepairs {
        match self.connector.common.repairs_gaps {
            Some(true) => AutomaticRepairs::All,
            None if self.has_tables() => {
                AutomaticRepairs::by_default(self.connector.properties(), self.is_copy())
            }
            _ => AutomaticRepairs::None,
        }
    }

    /// Tells the task what it can leave to the worker.
    fn announce_repairs(&self) {
        let repairs_all = self.automatic_repairs() == AutomaticRepairs::All;
        self.ledger().set_repairs_with_updates(
            repairs_all && Capture::of(&self.task.worker.config, self.connector).has_update_events,
        );

        let retries = repairs_all || !may_be_summed(self.connector);
        self.task.status.retries_stopped_tables.store(retries, Ordering::Relaxed);

        let has_chosen = self.connector.properties().contains_key(SKIPPED_OPERATIONS);
        self.ledger().set_replaces_truncates(repairs_all && self.is_copy() && !has_chosen);
    }

    /// Gives the task the stored gaps and repair requests, before its connector starts.
    pub(super) async fn load_gaps(&self) -> Result<()> {
        self.task.worker.gaps.refresh().await?;
        self.announce_repairs();
        self.request_automatic_repairs().await?;
        self.task.worker.load_gaps(&self.task.id, self.ledger());
        Ok(())
    }

    /// Stores the gaps that the task has reported. No offset may be committed if this fails.
    pub(super) async fn store_gaps(&self) -> Result<()> {
        let gaps = self.ledger().unstored();
        if gaps.is_empty() {
            return Ok(());
        }

        let stored = self.task.worker.gaps.add_occurrences(self.connector.name(), &gaps).await;
        stored.map_err(|error| error.context("Cannot store a gap"))?;
        self.request_automatic_repairs().await?;

        self.ledger().mark_stored(&gaps);
        self.task.worker.load_gaps(&self.task.id, self.ledger());
        Ok(())
    }

    /// Reports a record that `errors.tolerance` has skipped, if the connector captures tables. No
    /// topic has that record, and its count ends with the task. The repair is not automatic, because
    /// it would fail for the same cause as the record.
    pub(super) fn report_skipped_change(&self) {
        if !self.has_tables() {
            return;
        }

        let cause = "Change events that were not accepted have been skipped, because of \
                     errors.tolerance=all, so the topics differ from their tables.";
        let gap = Gap::new(GapSubject::Connector, kinds::SKIPPED_EVENTS, cause).with_remedy(format!(
            "Remove the cause, which errors.log.enable=true logs, and run: headwater connectors \
             verify {} --repair",
            self.connector.name()
        ));

        // Only the time distinguishes this loss from an acknowledged one.
        let context = &self.task.status.context;
        let id = gap.id();
        if context.open_gaps().iter().all(|it| it.id != id) {
            context.report_gap(gap.at(format_args!("time {} µs", now_us())));
        }
    }

    /// Reports a change event that a sink has skipped. A dead letter does not end
    /// that gap, because a redrive would apply it after the row's later changes.
    pub(super) fn report_undelivered_change(&self, record: &ConsumedRecord<'_>) {
        let cause = format!(
            "Change events of {} that were not accepted have been skipped, because of \
             errors.tolerance=all, so the destination differs from the topic.",
            record.topic
        );
        let gap = Gap::new(
            GapSubject::Topic(record.topic.to_owned()),
            kinds::SKIPPED_EVENTS,
            cause,
        )
        .at(format_args!("offset {} of {}", record.offset(), record.place()))
        .with_remedy(
            "Remove the cause, which errors.log.enable=true logs. To write the rows again, stop \
                 the connector and reset its offsets.",
        );
        self.task.status.context.report_gap(gap);
    }

    /// The repairs that the task has finished since the last call.
    pub(super) fn take_finished_repairs(&self) -> Vec<FinishedRepair> {
        self.ledger().take_finished()
    }

    /// Adds [`REPEATED_HEADER`] to the rows that a repair's snapshot repeats. `finished` has the
    /// repairs that end with these records.
    pub(super) fn mark_repeated_rows(&self, records: &mut [Record], finished: &[FinishedRepair]) {
        let context = &self.task.status.context;
        let gaps = if finished.is_empty() { context.open_gaps() } else { context.gaps() };
        let is_repeating = gaps.iter().any(|it| {
            let is_running = it.state == GapState::Repairing && it.gap.repair == Repair::Task;
            REPEATING_KINDS.contains(&&*it.gap.kind)
                && (is_running || finished.iter().any(|repair| repair.id == it.id))
        });
        if !is_repeating || !may_be_summed(self.connector) {
            return;
        }

        for record in records {
            let marker = record.value.value.get("source").and_then(|it| it.get("snapshot"));
            if marker.and_then(Value::as_str) == Some("incremental") {
                record.headers.push(Header::new(REPEATED_HEADER, SchemaAndValue::NULL));
            }
        }
    }

    /// Stores the outcomes of repairs whose records are committed, or were rejected for the reason
    /// `rejection`.
    pub(super) async fn store_repairs(
        &self,
        repairs: &[FinishedRepair],
        rejection: Option<&str>,
    ) -> Result<()> {
        if repairs.is_empty() {
            return Ok(());
        }

        let failed = |reason: &str| RepairOutcome::Failed(self.connector.secrets.scrub(reason));
        for FinishedRepair { id, revision, outcome, .. } in repairs {
            let outcome = match (outcome, rejection) {
                (RepairOutcome::Failed(reason), _) => failed(reason),
                (_, Some(reason)) => failed(reason),
                (outcome, None) => outcome.clone(),
            };
            let gaps = &self.task.worker.gaps;
            let stored = gaps.update(self.connector.name(), (id, *revision), |gap, details| {
                gap.finish_repair(&outcome);
                if !matches!(outcome, RepairOutcome::Failed(_))
                    && REPEATING_KINDS.contains(&&*gap.gap.kind)
                    && self.has_tables()
                    && may_be_summed(self.connector)
                {
                    let summary = format!(
                        "A repair has repeated the rows of {} as read events, which a consumer \
                         that adds and subtracts counts twice.",
                        gap.gap.subject.name()
                    );
                    self.task.status.context.warn(summary.as_str());
                    details.summary = Some(summary);
                }
            });
            stored.await?;
        }

        self.ledger().forget_finished(repairs);
        self.task.worker.load_gaps(&self.task.id, self.ledger());
        Ok(())
    }

    async fn request_automatic_repairs(&self) -> Result<()> {
        let (worker, name) = (&self.task.worker, self.connector.name());
        let repairs = self.automatic_repairs();
        let mut gaps = worker.gaps.untried(name);
        gaps.retain(|it| repairs.includes(&it.gap));

        // A repair can read a whole table, and so would publish the rows that were left unread.
        if self.connector.common.repairs_gaps.is_none() && !gaps.is_empty() {
            for other in worker.gaps.of(name).unwrap_or_default() {
                let stays = other.state == GapState::Acknowledged
                    || (other.state == GapState::Open && !repairs.includes(&other.gap));
                if stays && other.gap.kind == kinds::UNREAD_ROWS {
                    gaps.retain(|it| it.gap.subject != other.gap.subject);
                }
            }
        }
        if gaps.is_empty() {
            return Ok(());
        }
        let capture = Capture::of(&worker.config, self.connector);
        worker.gaps.request_automatic_repairs(name, gaps, capture).await
    }
}
