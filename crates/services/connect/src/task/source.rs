//! A source task: polls, converts, hands batches to the writer, and stores the offsets of what
//! Kafka has acknowledged.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::change_event::truncated_table;
use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::{
    Boundary, Fields, RecordFailure, SourceBatch, SourceConnector, SourceOffsets, SourceTask,
    now_ms,
};
use tokio::time::{Instant, sleep, timeout};

use super::cuts::{self, CutWatch};
use super::expiry::Expiry;
use super::foreign_records::ForeignRecords;
use super::ownership::request_snapshots_of_returned_tables;
use super::recreated_topics::TopicWatch;
use super::row_topics::RowTopics;
use super::signals::Signals;
use super::stopped_tables::StoppedTables;
use super::topic_creation::TopicCreation;
use super::topic_ends::EndListing;
use super::truncation::LiveKeys;
use super::verification::{Offsets, TruncateDeletes, Truncation};
use super::writer::{Batch, Event, Writer};
use super::{Attempt, Command, foreign_records, stop_in_time, stop_requested, table_topics};
use crate::capture::run_id;
use crate::clients::connect_error;
use crate::config::common::TransactionBoundary;
use crate::encoded::{EncodedRecord, EncodedRecords};
use crate::pipeline::{Pipeline, StageError};
use crate::status::barrier::{BarrierKind, BarrierRequest};
use crate::store::notes::NoteType;
use crate::store::offsets::ConnectorOffsets;

const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a poll may go on after the task was told to stop.
const LAST_POLL: Duration = Duration::from_secs(1);
/// The least time between two polls that return nothing.
const MIN_IDLE: Duration = Duration::from_millis(5);
/// The most memory that is reserved for a batch before its records are encoded.
const MAX_RESERVED_BYTES: usize = 4 << 20;

pub(super) async fn run(attempt: &mut Attempt<'_>, connector: &dyn SourceConnector) -> Result<()> {
    let task = attempt.task;
    let worker = &attempt.task.worker;
    let pipeline = Pipeline::of_task(&worker.config, attempt.connector, &task.status.context)?;
    let topics = TopicCreation::new(worker, attempt.connector)?;
    let row_topics = RowTopics::new(attempt, connector)?;
    let stopped_tables = StoppedTables::new(attempt)?;
    let expiry = Expiry::new(attempt, connector)?;
    let mut end_listing = EndListing::new(attempt)?;

    let start = async {
        let offsets = Arc::new(worker.connector_offsets(attempt.connector)?);
        let writer = Writer::start(attempt, Arc::clone(&offsets)).await?;
        if worker.config.is_exactly_once() {
            // Check that this task configuration is still current, because the leader may have
            // fenced its generation before this producer got its epoch.
            worker.configs.table.refresh().await.map_err(connect_error)?;
            if task.is_replaced() {
                std::future::pending::<()>().await;
            }
        }

        // Offsets are read after fencing, so that no earlier task can still commit any.
        let stored = offsets.read().await?;
        attempt.load_gaps().await?;

        // The tail check covers the offsets before this listing, and the writer all later ones.
        let mut tail_check = None;
        if let Some(listing) = &mut end_listing
            && let Some(ends) = listing.list_now().await
        {
            tail_check = Some(foreign_records::check_tails(attempt, &ends)?);
            writer.send(Batch { listed_ends: Some(ends), ..Batch::default() }).await;
        }

        request_snapshots_of_returned_tables(attempt).await?;
        let is_first_start = stored.iter().all(|(_, offset)| offset.is_none());
        let check = match connector.tables().filter(|_| is_first_start) {
            Some(tables) => {
                // The earlier runs may have read another database.
                worker.offsets.forget_notes(&task.id.connector, NoteType::Run).await?;
                table_topics::request_start_check(attempt, tables).await?
            }
            None => None,
        };

        let source =
            connector.start(&attempt.properties, &stored, task.next_context().await?).await?;
        if let Some(check) = check.filter(|_| !source.has_started_at_end_of_log()) {
            worker.offsets.finish_check(&task.id.connector, &check, None).await?;
        }
        if let Some(identity) = source.database_identity() {
            attempt.note_source_database(&identity).await?;
        }
        Ok::<_, ConnectError>((offsets, writer, source, tail_check))
    };

    let Some(started) = task.unless_stopped(start).await else { return Ok(()) };
    let (offsets, mut writer, mut source, _tail_check) = started?;
    writer.set_observer(source.write_observer());
    task.status.verification.note_start();
    attempt.note_start();

    let topic_watch = TopicWatch::start(attempt)?;
    let cut_watch = CutWatch::new(attempt);
    let source = GuardedTask { task: source, has_failed: false };
    let mut running = Running {
        attempt,
        source,
        pipeline,
        topics,
        row_topics,
        stopped_tables,
        expiry,
        topic_watch,
        writer,
        offsets,
        has_records: false,
        has_stored_run_id: false,
        record_bytes: 0,
        signals: None,
        barriers: Default::default(),
        cut_watch,
        end_listing,
        foreign_records: ForeignRecords::default(),
        truncated_offsets: Offsets::new(),
    };

    let outcome = running.poll_until_stopped().await;
    let drained = running.drain().await;
    stop_in_time(running.source.task.stop()).await;
    outcome.and(drained)
}

/// Wraps a source task so that, after an error or a dropped poll, only its `stop` method is called.
struct GuardedTask {
    task: Box<dyn SourceTask>,
    has_failed: bool,
}

impl GuardedTask {
    fn note<T>(&mut self, outcome: Result<T>) -> Result<T> {
        self.has_failed |= outcome.is_err();
        outcome
    }

    /// Polls the task, or returns `None` if `overdue` completes first or the task must be restarted.
    async fn poll_until(
        &mut self,
        overdue: impl Future<Output = ()>,
    ) -> Result<Option<SourceBatch>> {
        tokio::select! {
            polled = self.task.poll() => match self.note(polled) {
                Err(_) if self.task.is_interrupted() => Ok(None),
                polled => polled.map(Some),
            },
            () = overdue => {
                // The dropped poll may have left a request unanswered on the task's connection,
                // and the next call would read its response.
                self.has_failed = true;
                Ok(None)
            }
        }
    }

    /// Awaits the Kafka operation `work`, periodically sending keep-alives on the source's
    /// connection to its external system.
    async fn wait<T>(&mut self, work: impl Future<Output = T>) -> Result<T> {
        let mut work = pin!(work);
        loop {
            match timeout(KEEP_ALIVE_INTERVAL, &mut work).await {
                Ok(output) => return Ok(output),
                Err(_) => self.keep_alive().await?,
            }
        }
    }

    async fn keep_alive(&mut self) -> Result<()> {
        let outcome = if self.has_failed { Ok(()) } else { self.task.keep_alive().await };
        self.note(outcome)
    }

    async fn pause(&mut self) -> Result<()> {
        let outcome = self.task.pause().await;
        self.note(outcome)
    }

    async fn committed(&mut self, offsets: &SourceOffsets) -> Result<()> {
        let outcome = if self.has_failed { Ok(()) } else { self.task.committed(offsets).await };
        self.note(outcome)
    }

    async fn rejected(&mut self, failures: &[RecordFailure]) -> Result<()> {
        let outcome = if self.has_failed { Ok(()) } else { self.task.rejected(failures).await };
        self.note(outcome)
    }
}

struct Running<'a, 'b> {
    attempt: &'a mut Attempt<'b>,
    source: GuardedTask,
    pipeline: Pipeline,
    topics: TopicCreation,
    row_topics: Option<RowTopics>,
    stopped_tables: Option<StoppedTables>,
    expiry: Option<Expiry>,
    topic_watch: TopicWatch,
    writer: Writer,
    offsets: Arc<ConnectorOffsets>,
    /// Whether the source task has polled any record since it was last started or retried.
    has_records: bool,
    has_stored_run_id: bool,
    /// The average encoded size of the last batch's records.
    record_bytes: usize,
    signals: Option<Signals>,
    /// For each [`BarrierKind`], a pending request to pause the task, with the source position that
    /// the task must reach first, and the time in milliseconds at which that was asked for.
    barriers: [Option<(BarrierRequest, Fields, i64)>; 2],
    cut_watch: Option<CutWatch>,
    end_listing: Option<EndListing>,
    foreign_records: ForeignRecords,
    /// See [`Truncation::read_offsets`].
    truncated_offsets: Offsets,
}

impl Running<'_, '_> {
    async fn poll_until_stopped(&mut self) -> Result<()> {
        let mut command = self.attempt.task.command.clone();
        loop {
            while let Ok(event) = self.writer.events.try_recv() {
                self.handle(event).await?;
            }

            match self.attempt.apply_command() {
                Command::Stop => return Ok(()),
                Command::Pause => {
                    self.source.pause().await?;
                    self.source.wait(self.attempt.store_gaps()).await??;
                    self.send(Batch { is_flush: true, ..Batch::default() }).await?;
                    let _ = timeout(KEEP_ALIVE_INTERVAL, command.changed()).await;
                    self.source.keep_alive().await?;
                    continue;
                }
                Command::Run => {}
            }

            self.topic_watch.require_known_partitions()?;
            self.apply_signal().await?;
            if let Some(watch) = &mut self.cut_watch {
                let outcome = watch.observe(&mut *self.source.task).await;
                self.source.note(outcome)?;
            }
            self.serve_barrier(BarrierKind::Streamed).await?;
            self.serve_barrier(BarrierKind::Complete).await?;

            let started = Instant::now();
            let overdue = async {
                stop_requested(&mut command).await;
                sleep(LAST_POLL).await;
            };
            let Some(batch) = self.source.poll_until(overdue).await? else { return Ok(()) };

            let is_idle = batch.records.is_empty() && batch.offsets.is_empty();
            self.has_records |= !batch.records.is_empty();
            self.attempt.observe_connector()?;
            if !self.has_records {
                self.attempt.note_idle();
            }

            self.store_run_id(&batch).await?;
            self.process(batch).await?;
            match is_idle && started.elapsed() < MIN_IDLE {
                true => sleep(MIN_IDLE).await,
                false => tokio::task::yield_now().await,
            }
        }
    }

    async fn apply_signal(&mut self) -> Result<()> {
        if self.signals.is_none()
            && let Some(topic) = self.source.task.signal_topic()
        {
            self.signals = Some(Signals::start(self.attempt, topic)?);
        }
        let Some(signal) = self.signals.as_mut().and_then(Signals::try_next) else { return Ok(()) };
        let outcome = self.source.task.signal(signal).await;
        self.source.note(outcome)
    }

    /// Pauses the task for a verification, which compares the source with its topics. Once the task
    /// has caught up with its source, this commits its records, waits for the verification, and
    /// writes any records that the verification supplies to repair differences.
    async fn serve_barrier(&mut self, kind: BarrierKind) -> Result<()> {
        let task = self.attempt.task;
        let pending = &mut self.barriers[kind as usize];
        if pending.is_none()
            && let Some(request) = task.status.verification.take_barrier_request(kind)
        {
            let (asked_at_ms, position) = (now_ms(), self.source.task.end_position().await);
            *pending = self.source.note(position)?.map(|position| (request, position, asked_at_ms));
        }

        let Some((request, position, asked_at_ms)) =
            pending.take().filter(|(request, ..)| !request.is_cancelled())
        else {
            return Ok(());
        };
        let is_reached = match kind {
            BarrierKind::Complete => self.source.task.has_reached(&position).await,
            BarrierKind::Streamed => self.source.task.has_streamed(&position).await,
        };
        if !self.source.note(is_reached)? {
            *pending = Some((request, position, asked_at_ms));
            return Ok(());
        }

        // A task that has not polled yet has not stored the gaps that it found at its start.
        self.source.wait(self.attempt.store_gaps()).await??;
        let complete_at_ms = self.source.task.is_streaming().then_some(asked_at_ms);
        self.write(Batch { complete_at_ms, ..confirmed(EncodedRecords::default()) }).await?;
        if let Some((repairs, outcome)) =
            self.source.wait(task.unless_stopped(request.grant(position))).await?.flatten()
        {
            let failure = self.write(confirmed(repairs)).await?.pop();
            // Ignore a send error, which means that the verification was cancelled.
            let _ = outcome.send(failure.map_or(Ok(()), |it| {
                Err(ConnectError::data(it.message).context("Cannot write a repair"))
            }));
        }
        Ok(())
    }

    /// Stores the run id of the task's change events before the first of them is written.
    async fn store_run_id(&mut self, batch: &SourceBatch) -> Result<()> {
        if !self.has_stored_run_id
            && self.attempt.has_tables()
            && let Some(id) = batch.records.iter().find_map(run_id)
        {
            let task = self.attempt.task;
            self.source.wait(task.worker.offsets.add_run_id(&task.id.connector, id)).await??;
            self.has_stored_run_id = true;
            self.attempt.warn_of_new_snapshot(&batch.records);
        }
        Ok(())
    }

    async fn process(&mut self, batch: SourceBatch) -> Result<()> {
        let SourceBatch { mut records, offsets, boundary, confirm } = batch;
        // Take the repairs first, so that the gaps of all of them are stored.
        let repairs = self.attempt.take_finished_repairs();

        let mut encoded = EncodedRecords::default();
        let mut failures = Vec::new();
        encoded.records.reserve(records.len());
        // Reserve a little more than expected, because a buffer that grows is copied.
        let expected_bytes =
            records.len().saturating_mul(self.record_bytes + self.record_bytes / 8);
        encoded.bytes.reserve(expected_bytes.min(MAX_RESERVED_BYTES));

        let is_idle = records.is_empty() && offsets.is_empty() && !confirm;
        let has_tables = self.attempt.has_tables();
        self.create_row_topics(&records).await?;
        if has_tables && !confirm && records.iter().any(|it| it.key.value.is_null()) {
            records = self.replace_truncates(records).await?;
        }

        if has_tables {
            self.attempt.mark_repeated_rows(&mut records, &repairs);
        }

        for (index, record) in records.into_iter().enumerate() {
            let topic = Arc::clone(&record.topic);
            let may_truncate = has_tables && record.key.value.is_null();
            let truncated = may_truncate.then(|| truncated_table(&record)).flatten();
            if truncated.is_some() && self.attempt.connector.source.expands_truncates {
                self.write_tombstones(std::mem::take(&mut encoded), record).await?;
                continue;
            }
            if let Some(table) = &truncated
                && self.attempt.task.status.context.replaces_truncates()
            {
                table_topics::report_truncate(self.attempt, table.clone(), &topic, 0);
                continue;
            }

            let stops_table = self.stopped_tables.as_ref().filter(|it| it.may_skip(&record));
            if let Err(failure) = self.pipeline.encode(index, record, &mut encoded).await {
                let routed = self.pipeline.take_refused_topic();
                if stops_table.is_some_and(|it| it.skip_failed_change(&failure, &topic, routed)) {
                    continue;
                } else if !failure.is_fault_of_record() {
                    return Err(failure.error);
                } else if confirm {
                    failures.push(RecordFailure { index, message: failure.error.to_string() });
                } else {
                    self.attempt.tolerate(&failure, &format!("a record for topic {topic}"))?;
                }
                continue;
            }

            if let Some(tables) = stops_table {
                tables.withdraw_oversized_change(index, &mut encoded);
            }
            if let Some(table) = truncated {
                self.withdraw_refused_truncate(table, index, &mut encoded).await?;
            } else if may_truncate {
                self.withdraw_keyless_change(index, &mut encoded).await?;
            }
        }

        if let Some(average) = encoded.bytes.len().checked_div(encoded.records.len()) {
            self.record_bytes = average;
        }

        // Transforms and converters report gaps too.
        self.source.wait(self.attempt.store_gaps()).await??;
        if failures.is_empty() {
            let is_boundary = (!is_idle).then_some(boundary == Boundary::Commit);
            let repairs = repairs.clone();
            let mut batch =
                Batch { encoded, offsets, repairs, is_boundary, confirm, ..Batch::default() };
            batch.complete_at_ms = self.source.task.complete_at_ms();
            batch.listed_ends = match (&mut self.end_listing, &mut self.cut_watch) {
                (Some(listing), Some(watch)) => {
                    self.source.wait(watch.list(listing, is_idle)).await?
                }
                (Some(listing), None) => self.source.wait(listing.list_if_due(is_idle)).await?,
                (None, _) => None,
            };
            if let Some(watch) = &self.cut_watch {
                // A connector has offsets confirmed also within a transaction.
                batch.is_whole = watch.allows_cuts() && boundary == Boundary::Commit && !confirm;
                batch.open_gaps = Some(cuts::open_gaps(&self.attempt.task.status.context));
            }
            failures = self.write(batch).await?;
        }

        let Some(failure) = failures.first() else { return Ok(()) };
        self.source.wait(self.attempt.store_repairs(&repairs, Some(&failure.message))).await??;
        self.source.rejected(&failures).await
    }

    /// Creates the topics of captured tables that have a key, before their first records.
    async fn create_row_topics(&mut self, records: &[Record]) -> Result<()> {
        let Some(row_topics) = &mut self.row_topics else { return Ok(()) };
        for run in records.chunk_by(|left, right| left.topic == right.topic) {
            let topic = &run[0].topic;
            if !row_topics.is_undecided(topic) {
                continue;
            }

            match run.iter().find_map(|record| self.pipeline.is_keyed_row(record)) {
                Some(true) => {
                    let creation = Box::pin(row_topics.create(self.topics.describe(topic)));
                    self.source.wait(creation).await??
                }
                Some(false) => row_topics.skip(topic),
                None => {}
            }
        }
        Ok(())
    }

    /// Replaces the change that was encoded last with a gap if its table has lost its key since its
    /// topic was created. The brokers would refuse it, which would stop all tables.
    async fn withdraw_keyless_change(
        &mut self,
        index: usize,
        encoded: &mut EncodedRecords,
    ) -> Result<()> {
        let change = encoded.records.last().filter(|it| it.index == index && it.key.is_none());
        let Some((change, row_topics)) = change.zip(self.row_topics.as_mut()) else {
            return Ok(());
        };

        let is_compacted = match row_topics.known_policy(&change.topic) {
            Some(is_compacted) => is_compacted,
            None => {
                let topic = self.topics.describe(&change.topic);
                self.source.wait(Box::pin(row_topics.read_policy(topic))).await??
            }
        };
        if is_compacted && !row_topics.can_repair {
            return Err(ConnectError::fatal(format!(
                "A change has no key, so the compacted topic {} cannot hold it, and no repair could \
                 write it later. Set that topic's cleanup.policy to delete, and restart the task.",
                change.topic
            )));
        }
        if is_compacted {
            table_topics::report_keyless_change(&self.attempt.task.status.context, &change.topic);
            encoded.records.pop();
        }
        Ok(())
    }

    /// Commits the `earlier` records of a batch, and then writes a tombstone for each key that the
    /// topic of a truncate event has. The batch's offsets follow, so a restarted task repeats this.
    async fn write_tombstones(&mut self, earlier: EncodedRecords, event: Record) -> Result<()> {
        let batch = |encoded, confirm| Batch {
            encoded,
            confirm,
            is_boundary: Some(true),
            ..Batch::default()
        };
        self.write(batch(earlier, false)).await?;
        self.write(batch(EncodedRecords::default(), true)).await?;

        tracing::info!(topic = %event.topic, "deleting the keys of a truncated table");
        let mut keys = self.source.wait(LiveKeys::read(self.attempt, event.topic)).await??;
        while let Some(tombstones) = keys.next_tombstones(&event.headers).await? {
            self.write(batch(tombstones, false)).await?;
            self.source.keep_alive().await?;
        }
        Ok(())
    }

    /// Replaces the truncate event that was encoded last with a gap if its topic is compacted,
    /// because the brokers would refuse a record without a key.
    async fn withdraw_refused_truncate(
        &mut self,
        table: String,
        index: usize,
        encoded: &mut EncodedRecords,
    ) -> Result<()> {
        let event = encoded.records.last().filter(|it| it.index == index && it.key.is_none());
        let Some(EncodedRecord { topic, .. }) = event else { return Ok(()) };

        if self.is_compacted(topic).await? {
            table_topics::report_truncate(self.attempt, table, topic, 0);
            encoded.records.pop();
        }
        Ok(())
    }

    async fn is_compacted(&mut self, topic: &str) -> Result<bool> {
        let stored = self.source.wait(table_topics::cleanup_policy(self.attempt, topic)).await??;
        let policy = stored.or_else(|| self.topics.setting(topic, table_topics::CLEANUP_POLICY));
        Ok(policy.is_some_and(|policy| policy.contains("compact")))
    }

    /// Replaces truncate events with deletes, if repairs are automatic: by default those of all
    /// tables but archives, and with `skipped.operations` those of compacted topics.
    async fn replace_truncates(&mut self, records: Vec<Record>) -> Result<Vec<Record>> {
        let (task, config) = (self.attempt.task, &self.attempt.connector.source);
        // The deletes need commits of their own, which would split the source's transaction.
        let keeps_transactions = task.worker.config.is_exactly_once()
            && config.transaction_boundary == TransactionBoundary::Connector;
        let is_default = task.status.context.replaces_truncates();
        if keeps_transactions
            || config.expands_truncates
            || !(is_default || task.status.context.repairs_with_updates())
        {
            return Ok(records);
        }

        let mut replaced = Vec::with_capacity(records.len());
        for record in records {
            if let Some(table) = truncated_table(&record)
                && match is_default {
                    true => !table_topics::is_archive(self.attempt, &table, &record.topic),
                    false => self.is_compacted(&record.topic).await?,
                }
            {
                let deletes = self.delete_rows(&table, &record, &mut replaced).await?;
                table_topics::report_truncate(self.attempt, table, &record.topic, deletes);
            } else {
                replaced.push(record);
            }
        }
        Ok(replaced)
    }

    /// Deletes a truncated table's rows in its topic and in the `unwritten` records of its batch,
    /// and returns their number. The gap's repair deletes those that remain.
    async fn delete_rows(
        &mut self,
        table: &str,
        event: &Record,
        unwritten: &mut Vec<Record>,
    ) -> Result<u64> {
        let task = self.attempt.task;
        self.write(confirmed(EncodedRecords::default())).await?;
        let position = self.source.task.end_position().await;
        let position = self.source.note(position)?.unwrap_or_default();

        let read_offsets = &mut self.truncated_offsets;
        let truncation = Truncation { table, event, unwritten, position, read_offsets };
        let outcome = self.source.wait(Box::pin(TruncateDeletes::plan(task, truncation))).await?;
        let mut deletes = match outcome {
            Ok(deletes) => deletes,
            Err(error) => {
                let reason = self.attempt.connector.secrets.scrub(error.message());
                tracing::info!(table, reason, "leaving the deletes of a TRUNCATE to its repair");
                return Ok(0);
            }
        };

        let mut written = 0;
        while let Some(batch) = self.source.wait(deletes.next_batch()).await?? {
            if !self.write(confirmed(batch)).await?.is_empty() {
                self.truncated_offsets.clear();
                return Ok(written);
            }
            written = deletes.count;
            self.source.keep_alive().await?;
        }
        unwritten.extend(deletes.of_unwritten_rows().await?);

        // No consumer adds and subtracts the records of a source with transforms.
        if let Some(warning) = deletes.warning()
            && task.status.context.repairs_with_updates()
        {
            task.status.context.warn(warning);
        }
        Ok(deletes.count)
    }

    /// Passes a batch to the producer. If `confirm` is set, waits for the outcome and returns the
    /// records that Kafka rejected.
    async fn write(&mut self, batch: Batch) -> Result<Vec<RecordFailure>> {
        if let Some(expiry) = &mut self.expiry {
            let check = Box::pin(expiry.require_retained(&batch.encoded, &self.topics));
            self.source.wait(check).await??;
        }
        for run in batch.encoded.records.chunk_by(EncodedRecord::has_topic_of) {
            self.attempt.task.status.note_topic(&run[0].topic);
            match run.iter().any(|record| record.key.is_some() && record.partition.is_none()) {
                true => self.topic_watch.note_keyed(&run[0].topic),
                false => self.topic_watch.note(&run[0].topic),
            }
            if self.topics.is_due(&run[0].topic) {
                self.source.wait(self.topics.create(&run[0].topic)).await??;
            }
        }
        let mut is_settled = !batch.confirm;
        self.send(batch).await?;
        while !is_settled {
            let event =
                self.source.wait(self.writer.events.recv()).await?.ok_or_else(writer_ended)?;
            if let Event::Rejected(failures) = event {
                return Ok(failures);
            }
            is_settled = matches!(event, Event::Committed { is_confirmation: true, .. });
            self.handle(event).await?;
        }
        Ok(Vec::new())
    }

    async fn send(&mut self, batch: Batch) -> Result<()> {
        if self.source.wait(self.writer.send(batch)).await? {
            return Ok(());
        }
        self.drain().await.and(Err(writer_ended()))
    }

    /// Closes the task's Kafka writer, lets it commit the completed batches, and handles its
    /// remaining events.
    async fn drain(&mut self) -> Result<()> {
        self.writer.close();
        while let Some(event) = self.source.wait(self.writer.events.recv()).await? {
            self.handle(event).await?;
        }
        Ok(())
    }

    async fn handle(&mut self, event: Event) -> Result<()> {
        match event {
            Event::Committed { offsets, repairs, is_confirmation } => {
                match self.attempt.task.worker.config.is_exactly_once() {
                    true => self.source.wait(self.offsets.mirror(&offsets)).await??,
                    false => self.source.wait(self.offsets.write(&offsets)).await??,
                }
                self.source.wait(self.attempt.store_repairs(&repairs, None)).await??;
                if self.has_records {
                    self.attempt.note_progress();
                }
                if is_confirmation || !offsets.is_empty() {
                    self.source.committed(&offsets).await?;
                }
                Ok(())
            }
            Event::Rejected(failures) => self.source.rejected(&failures).await,
            Event::Skipped(message) => {
                let stage = "KAFKA_PRODUCE";
                let class = "org.apache.kafka.clients.producer.KafkaProducer";
                self.attempt.tolerate(
                    &StageError { stage, class, error: ConnectError::data(message) },
                    "a record",
                )
            }
            Event::Unaccounted(offsets) => {
                let search = self.foreign_records.gap_of(self.attempt, offsets);
                if let Some(gap) = self.source.wait(search).await? {
                    self.attempt.task.status.context.report_gap(gap);
                }
                Ok(())
            }
            Event::Failed(error) => Err(connect_error(error).context("Cannot write to Kafka")),
        }
    }
}

/// A batch that is committed alone, after all earlier ones.
fn confirmed(encoded: EncodedRecords) -> Batch {
    Batch { encoded, is_boundary: Some(true), confirm: true, ..Batch::default() }
}

fn writer_ended() -> ConnectError {
    ConnectError::retriable("The task's producer has ended.")
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use headwater_connector_api::async_trait;

    use super::*;

    struct SlowQuery;

    #[async_trait]
    impl SourceTask for SlowQuery {
        async fn poll(&mut self) -> Result<SourceBatch> {
            pending().await
        }

        async fn keep_alive(&mut self) -> Result<()> {
            Err(ConnectError::fatal("the response belongs to another query"))
        }
    }

    #[tokio::test]
    async fn a_task_is_not_called_after_its_poll_was_dropped() {
        let mut source = GuardedTask { task: Box::new(SlowQuery), has_failed: false };

        assert!(matches!(source.poll_until(async {}).await, Ok(None)));
        assert!(source.keep_alive().await.is_ok());
    }
}
