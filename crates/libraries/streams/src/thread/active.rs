//! Runs an active stream task: passes consumed records to the topology, and produces its output.

mod commit;

use std::any::Any;
use std::time::Duration;

use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::{
    Discontinuity, DiscontinuityKind, LogPosition, Origin, TombstoneWatch,
};
use headwater_client::{Consumer, TopicPartition, Uuid};
use headwater_runtime::exempt;
use headwater_runtime::sync::lock;
use headwater_topology::{
    BadRecord, Cause, Environment, Error as TaskError, InputLoss, InputRecord, OutputRecord, Store,
    Task, TaskConfig, TaskMetrics, UnusableRecord, Watermark, WatermarkKind,
};

use super::cuts::{Cuts, Turn};
use super::opening::TaskInput;
use super::output::{Deliveries, Output};
use super::schema_wait::SchemaWait;
use super::unusable;
use crate::config::BadRecords;
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::lookup::LogRanges;
use crate::machine::assignment::TaskId;
use crate::machine::commit::CommitInfo;
use crate::state::{BufferedStore, StoreStatus};

/// A stream task yields to the other tasks after this time, or after `TURN_OUTPUT_BYTES` of output.
pub(super) const TURN_TIME: Duration = Duration::from_millis(10);
const TURN_OUTPUT_BYTES: usize = 1 << 20;
/// The maximum number of records between two checks of a task's time and output limits.
const MAX_STEP_RECORDS: usize = 256;
/// The maximum bytes buffered for one input partition. At this size the partition is no longer
/// polled, even if it has buffered only a few records.
const BUFFERED_BYTES: usize = 1 << 20;

struct Input {
    partition: TopicPartition,
    /// Whether the input partition exists. It does not if the topic has fewer partitions than the
    /// subtopology has tasks.
    exists: bool,
    is_repartition: bool,
    is_paused: bool,
    /// The offset of the last commit, or before the first one the offset at which the task started
    /// to read.
    committed: Option<CommittedOffset>,
    /// The leader epoch of the consumer's position, which is not below that of any processed record;
    /// −1 if unknown. With it a later run detects a truncation, even if the log has grown again.
    leader_epoch: i32,
    /// The number of offsets in the input partition that the consumer has not yet passed to the
    /// task; `None` if unknown.
    lag: Option<i64>,
    info: CommitInfo,
    /// The input topic's partition count, set if the task verifies that each record's key hashes to
    /// its partition.
    hashed_partitions: Option<i32>,
    /// Set after the input log was truncated or recreated: the topic id to use once the already
    /// buffered records are processed. Reading may then resume at a lower offset.
    continues_in: Option<Uuid>,
    tombstones: Option<TombstoneWatch>,
}

pub(super) struct ActiveTask {
    pub(super) id: TaskId,
    pub(super) task: Task,
    inputs: Vec<Input>,
    /// Set if the task commits only at the cuts of a source.
    pub(super) cuts: Option<Cuts>,
    store_count: usize,
    deliveries: Deliveries,
    has_uncommitted_output: bool,
    /// Whether the offsets have to be committed even if they have not changed.
    pub(super) must_recommit: bool,
    /// Whether a stateful task still awaits its first offset commit. It processes nothing until
    /// then, so that it never has state without committed offsets.
    awaits_first_commit: bool,
    pub(super) has_run: bool,
    /// How long the processors' deferred work took before the last commit.
    drain_time: Duration,
    /// Input records that were rejected by checks outside the topology's operators, and that still
    /// await error handling.
    unusable: Vec<UnusableRecord>,
    schema_wait: SchemaWait,
    /// The bad input record that makes the application fail. Offsets are committed only up to this
    /// record, so it is read again after a restart.
    pub(super) failed_at: Option<Box<BadRecord>>,
    reported: TaskMetrics,
    reported_late_records: u64,
}

/// Runs code that calls the user's functions, and converts a panic into an error. After an error
/// the stream task must be discarded.
fn guarded<T>(id: TaskId, work: impl FnOnce() -> Result<T, TaskError>) -> Result<T> {
    match exempt(work) {
        Ok(outcome) => {
            outcome.map_err(|error| Error::from(error).context(format_args!("task {id}")))
        }
        Err(panic) => Err(Error::new(ErrorKind::Processing, format!("task {id} {panic}"))),
    }
}

fn resume(task: &mut Task, inputs: &[TaskInput]) {
    for (index, input) in inputs.iter().enumerate() {
        if let Some(CommittedOffset { offset, metadata, .. }) = &input.committed {
            task.resume(index, *offset, metadata);
        }
    }
}

impl ActiveTask {
    /// Creates an active task from its restored state stores, given in the subtopology's order.
    pub(super) fn new(
        instance: &Instance,
        id: TaskId,
        mut stores: Vec<BufferedStore>,
        inputs: Vec<TaskInput>,
    ) -> Result<Self> {
        let config = &instance.config;
        let store_count = stores.len();
        let task_config = TaskConfig {
            cache_bytes: config.cache_bytes,
            max_idle_ms: config.max_idle_ms,
            ..Default::default()
        };

        let subtopology = &instance.topology.subtopologies()[id.subtopology];
        for (store, index) in stores.iter_mut().zip(&subtopology.stores) {
            store.enable_filter(&instance.topology.stores()[*index])?;
            store.set_status(StoreStatus::Active);
        }

        let stores = stores.into_iter().map(|store| Box::new(store) as Box<dyn Store>).collect();
        let mut task = guarded(id, || {
            Task::new(&instance.topology, id.subtopology, id.partition, stores, task_config)
        })?;

        let repartition_topics = &subtopology.repartition_source_topics;
        let awaits_first_commit =
            store_count > 0 && inputs.iter().all(|input| input.committed.is_none());

        resume(&mut task, &inputs);
        let cut_topics = config.listeners.cuts.as_ref().filter(|_| id.partition == 0);
        let cuts = cut_topics.map(|topics| Cuts::new(topics, &task, &inputs));

        let input = |(index, input)| {
            let TaskInput { partition, exists, committed, leader_epoch, info, partition_count } =
                input;
            if !exists {
                task.set_position(index, 0, Some(0));
            }

            let is_repartition =
                repartition_topics.iter().any(|topic| topic.name == partition.topic);
            let hashed_partitions =
                config.hashed_topics.contains(&partition.topic).then_some(partition_count);
            let retention = config.listeners.tombstone_retention.as_ref();
            let tombstones = retention.and_then(|it| it(&partition.topic)).map(|retention_ms| {
                let offset = committed.as_ref().map(|it| it.offset);
                TombstoneWatch::new(retention_ms, offset, task.caught_up_ms(index))
            });

            Input {
                partition,
                exists,
                is_repartition,
                is_paused: false,
                committed,
                leader_epoch,
                lag: None,
                info,
                hashed_partitions,
                continues_in: None,
                tombstones,
            }
        };
        let inputs = inputs.into_iter().enumerate().map(input).collect();

        if let Some(max_ahead_ms) = config.max_ahead_ms {
            task.cap_time_at_clock(max_ahead_ms);
        }
        for spec in
            instance.topology.watermarks().iter().filter(|spec| spec.subtopology == id.subtopology)
        {
            task.expect_watermarks(spec.kind);
        }
        if config.listeners.unusable.is_some() {
            task.report_unusable(matches!(config.bad_records, BadRecords::DeadLetter(_)));
        }

        Ok(ActiveTask {
            id,
            must_recommit: true,
            has_run: false,
            drain_time: Duration::ZERO,
            awaits_first_commit,
            unusable: Vec::new(),
            reported: task.metrics(),
            reported_late_records: 0,
            task,
            inputs,
            cuts,
            store_count,
            deliveries: Deliveries::default(),
            has_uncommitted_output: false,
            schema_wait: SchemaWait::default(),
            failed_at: None,
        })
    }

    pub(super) fn partitions(&self) -> impl Iterator<Item = TopicPartition> {
        self.inputs.iter().filter(|input| input.exists).map(|input| input.partition.clone())
    }

    /// Seeks the consumer to the task's committed offsets; `auto.offset.reset` applies to
    /// partitions that have none. The consumer must already be assigned [`ActiveTask::partitions`].
    pub(super) fn seek(&self, consumer: &Consumer) -> Result<()> {
        for input in &self.inputs {
            if let Some(CommittedOffset { offset, .. }) = input.committed {
                let leader_epoch = input.leader_epoch;
                consumer.seek_to_position(
                    &input.partition,
                    LogPosition { topic_id: input.info.topic_id, offset, leader_epoch },
                )?;
            }
        }
        self.cuts.as_ref().map_or(Ok(()), |cuts| cuts.seek(consumer))
    }

    /// Repositions the consumer after a log discontinuity, such as a truncation or a recreated
    /// topic. Does nothing unless the partition is an input of this task.
    pub(super) fn resume_after(
        &mut self,
        consumer: &Consumer,
        discontinuity: &Discontinuity,
        now_ms: u64,
    ) {
        let Some(input) = self.inputs.iter_mut().find(|it| it.partition == discontinuity.partition)
        else {
            return;
        };
        tracing::warn!(task = %self.id, "{discontinuity}");
        self.cuts.iter_mut().for_each(|cuts| cuts.note_discontinuity(now_ms));
        input.continues_in = Some(discontinuity.resume_at.topic_id);
        match discontinuity.kind {
            DiscontinuityKind::TopicRecreated | DiscontinuityKind::Truncated => {
                consumer.resume_after(discontinuity)
            }
            _ => consumer.reset_position(&input.partition),
        }

        let loss = match discontinuity.kind {
            DiscontinuityKind::TopicRecreated => return,
            DiscontinuityKind::RecordsDeleted => {
                self.unusable.push(unusable::deleted(discontinuity));
                InputLoss::Deleted
            }
            _ => InputLoss::Truncated,
        };
        self.task.note_loss(&input.partition.topic, loss, discontinuity.position.offset);
    }

    pub(super) fn add_watermark(&mut self, kind: WatermarkKind, time: i64, ranges: &LogRanges) {
        let ends = self
            .inputs
            .iter()
            .enumerate()
            .filter_map(|(index, input)| Some((index, ranges.get(&input.partition)?.end)));
        self.task.add_watermark(Watermark { kind, time, end_offsets: ends.collect() });
    }

    pub(super) fn has_stores(&self) -> bool {
        self.store_count > 0
    }

    pub(super) fn set_cache_bytes(&mut self, bytes: usize) {
        self.task.set_cache_bytes(bytes);
    }

    /// Whether an input partition that did not exist when the task started has been created since.
    pub(super) fn has_new_input(&self, instance: &Instance) -> bool {
        self.inputs.iter().filter(|input| !input.exists).any(|input| {
            let count = lock(&instance.partition_counts).get(&input.partition.topic).copied();
            count.is_some_and(|count| count > self.id.partition)
        })
    }

    pub(super) fn has_buffered_records(&self) -> bool {
        (0..self.inputs.len()).any(|index| self.task.buffered_records(index) > 0)
    }

    /// Whether records are buffered, or wait for a cut.
    pub(super) fn has_fetched_records(&self) -> bool {
        (0..self.inputs.len()).any(|index| self.buffered(index).0 > 0)
    }

    pub(super) fn next_punctuation_ms(&self) -> Option<i64> {
        self.task.next_punctuation_ms()
    }

    pub(super) fn lag(&self) -> Option<i64> {
        let inputs = self.inputs.iter().enumerate().filter(|(_, input)| input.exists);
        inputs.map(|(index, input)| Some(input.lag? + self.buffered(index).0 as i64)).sum()
    }

    /// The number and the size of the fetched records of an input that are not processed yet.
    fn buffered(&self, input: usize) -> (usize, usize) {
        let (records, bytes) = self.cuts.as_ref().map_or((0, 0), |cuts| cuts.held(input));
        (records + self.task.buffered_records(input), bytes + self.task.buffered_bytes(input))
    }

    /// Moves fetched records into the task's buffers. Returns any discontinuity that the consumer
    /// reports, such as a truncated log or a recreated topic. It may concern another task's input.
    pub(super) fn fill(
        &mut self,
        consumer: &Consumer,
        instance: &Instance,
    ) -> Result<Option<Discontinuity>> {
        let config = &instance.config;
        for index in 0..self.inputs.len() {
            let (buffered, buffered_bytes) = self.buffered(index);
            let Some(input) = self.inputs.get_mut(index).filter(|input| input.exists) else {
                continue;
            };
            if let Some(topic_id) = input.continues_in.take_if(|_| buffered == 0) {
                self.task.reset_position(index);
                self.cuts.iter_mut().for_each(|cuts| cuts.reset_input(index, topic_id));
                input.info.topic_id = topic_id;
                input.committed = None;
                input.leader_epoch = -1;
                self.must_recommit = true;
            } else if input.continues_in.is_some() {
                continue;
            }

            if input.is_paused && buffered == 0 {
                consumer.resume(std::slice::from_ref(&input.partition))?;
                input.is_paused = false;
            }

            let room = if buffered_bytes < BUFFERED_BYTES {
                config.buffered_records.saturating_sub(buffered)
            } else {
                0
            };
            let batch = match consumer.poll_partition(&input.partition, room) {
                Err(error) if error.discontinuity().is_some() => {
                    return Ok(error.discontinuity().cloned());
                }
                batch => batch?,
            };
            let Some(position) = batch.position else { continue };

            let first_offset =
                || batch.records.records().next().map_or(position, |record| record.offset());
            input.committed.get_or_insert_with(|| first_offset().into());
            input.lag = batch.end_offset.map(|end| (end - position).max(0));
            if let Some(known) = consumer.log_position(&input.partition) {
                input.leader_epoch = known.leader_epoch;
            }

            if let Some(watch) = &mut input.tombstones {
                let records =
                    batch.records.records().map(|it| (it.offset(), Origin::of(it.batch_info())));
                let now_ms = instance.runtime.wall_clock_ms();
                if let Some(offset) = watch.observe(records, position, batch.end_offset, now_ms) {
                    self.task.note_loss(&input.partition.topic, InputLoss::Compacted, offset);
                }
            }

            guarded(self.id, || {
                for record in batch.records.records() {
                    if let Some(count) = input.hashed_partitions {
                        self.unusable.extend(unusable::check_partition(
                            config,
                            &record,
                            &input.partition,
                            count,
                        ));
                    }

                    if let Some(cuts) = &mut self.cuts {
                        cuts.hold(index, &record);
                        continue;
                    }

                    let key = record.key();
                    let value = record.value();
                    let headers = record.owned_headers();
                    let offset = record.offset();
                    let timestamp = record.timestamp();
                    self.task.add(index, InputRecord { offset, timestamp, key, value, headers });
                }

                match &mut self.cuts {
                    Some(cuts) => cuts.set_position(index, position, batch.end_offset),
                    None => self.task.set_position(index, position, batch.end_offset),
                }
                Ok(())
            })?;
        }

        Ok(None)
    }

    /// Pauses the inputs that have buffered records, until those are processed, while the task
    /// waits for another input. Otherwise one full partition buffer would stop all fetches from its
    /// broker.
    fn pause_buffered_inputs(&mut self, instance: &Instance, consumer: &Consumer) -> Result<()> {
        for index in 0..self.inputs.len() {
            // Held records usually wait only for a moment, and a pause would delay the next fetch.
            let (records, bytes) = self.buffered(index);
            let is_full = records >= instance.config.buffered_records || bytes >= BUFFERED_BYTES;
            let input = &mut self.inputs[index];
            if !input.is_paused && (is_full || self.task.buffered_records(index) > 0) {
                consumer.pause(std::slice::from_ref(&input.partition))?;
                input.is_paused = true;
            }
        }
        Ok(())
    }

    /// Processes the task's buffered records for one scheduling turn. Returns whether any were
    /// consumed. A draining task only runs its punctuations.
    pub(super) async fn run_turn(
        &mut self,
        instance: &Instance,
        consumer: &Consumer,
        environment: Environment<'_>,
        output: &mut Output<'_>,
        turn: Turn,
    ) -> Result<bool> {
        // Produce no output until the task has an input offset to commit, because only the offset
        // commit can fence a zombie member.
        if !self.has_offsets() || self.awaits_first_commit {
            return Ok(false);
        }

        if let Some(cuts) = &mut self.cuts {
            cuts.release(&mut self.task, turn, instance.runtime.now().as_millis(), self.drain_time);
            if !cuts.has_begun {
                return self.pause_buffered_inputs(instance, consumer).map(|()| false);
            }
        }
        let is_draining = turn.is_draining && !self.forbids_commit();

        self.handle_unusable(instance, output).await?;
        let is_first_turn = !std::mem::replace(&mut self.has_run, true);

        let mut has_consumed = false;
        let began = instance.runtime.now();
        // Check the clock after 1 record, then 2, 4 and so on, so that slow user code is noticed
        // early and fast code rarely reads the clock.
        let mut step = 1;
        while !is_draining
            && began >= self.schema_wait.retry_at
            && (self.has_buffered_records() || self.task.has_due_watermark())
            && self.failed_at.is_none()
        {
            match guarded(self.id, || Ok(self.task.process(environment, step)))? {
                Ok(0) => break,
                Ok(_) => self.schema_wait.note_progress(),
                Err(TaskError::BadRecord(record)) => {
                    self.schema_wait.note_progress();
                    instance.metrics().bad_records += 1;
                    self.unusable
                        .push(UnusableRecord { cause: Cause::Unreadable, record: *record });
                    self.handle_unusable(instance, output).await?;
                }
                Err(TaskError::Unavailable(reason)) => {
                    if self.schema_wait.note_failure(began, instance.runtime.now()) {
                        tracing::warn!(
                            task = %self.id, reason, "cannot deserialize a record yet; retrying"
                        );
                    }
                }
                Err(error) => {
                    return Err(Error::from(error).context(format_args!("task {}", self.id)));
                }
            }

            has_consumed = true;
            step = MAX_STEP_RECORDS.min(step * 2);
            if self.task.output_bytes() >= TURN_OUTPUT_BYTES
                || instance.runtime.now() >= began + TURN_TIME
            {
                break;
            }
        }

        if !has_consumed && !is_draining {
            self.pause_buffered_inputs(instance, consumer)?;
        }

        // Under load each turn can end at a cut, after which nothing may run before the commit.
        if has_consumed && self.cuts.is_some() {
            self.punctuate(instance, environment)?;
        }
        let has_approached_cut = self.approach_cut(instance, environment)?;

        if is_draining {
            self.task.hasten_deferred_work(environment.now_ms);
        }
        // Each punctuation needs a commit. If that took longer than the interval of a maintenance
        // punctuation, a drain would never end.
        if is_first_turn || !is_draining || self.task.has_deferred_work() {
            self.punctuate(instance, environment)?;
        }
        self.send_output(instance, output).await?;

        let has_repeated_stop =
            !self.has_buffered_records() && self.cuts.as_ref().is_some_and(Cuts::has_arrived);
        Ok(has_consumed || has_approached_cut || has_repeated_stop)
    }

    /// Runs the due punctuations, unless the task has finished the work for a cut.
    fn punctuate(&mut self, instance: &Instance, environment: Environment<'_>) -> Result<()> {
        if !self.cuts.as_ref().is_some_and(Cuts::requests_commit) {
            guarded(self.id, || self.task.punctuate(environment))?;
        }
        if let Some(cuts) = self.cuts.as_mut().filter(|_| self.task.commit_requested()) {
            cuts.repeat_stop(instance.runtime.now().as_millis());
        }
        Ok(())
    }

    /// Takes a step towards the commit at a cut whose records are all processed, because that commit
    /// must have all their results. Returns whether there was such a step.
    fn approach_cut(&mut self, instance: &Instance, environment: Environment<'_>) -> Result<bool> {
        let has_records = self.has_buffered_records();
        let Some(cuts) = &mut self.cuts else { return Ok(false) };
        if let Some(record) = self.failed_at.take_if(|_| cuts.forbids_commit()) {
            return Err(TaskError::BadRecord(record).into());
        }
        if has_records || self.failed_at.is_some() || !cuts.has_arrived() {
            return Ok(!has_records && cuts.has_choice());
        }

        let began = instance.runtime.now();
        guarded(self.id, || self.task.drain(environment))?;
        self.drain_time = instance.runtime.now() - began;

        match self.task.has_deferred_work() {
            true => self.task.hasten_deferred_work(environment.now_ms),
            false => cuts.finish(),
        }
        Ok(true)
    }

    /// Whether the task is between two cuts, and intends to reach the next one without a commit.
    pub(super) fn forbids_commit(&self) -> bool {
        self.cuts.as_ref().is_some_and(Cuts::forbids_commit)
    }

    pub(super) fn spill(&mut self) -> Result<()> {
        (0..self.store_count).try_for_each(|index| Ok(self.store_mut(index).spill()?))
    }

    fn has_offsets(&self) -> bool {
        self.inputs.iter().any(|input| input.committed.is_some())
    }

    async fn handle_unusable(
        &mut self,
        instance: &Instance,
        output: &mut Output<'_>,
    ) -> Result<()> {
        let (mut sources, own) =
            (unusable::SourceReader::default(), std::mem::take(&mut self.unusable));
        for mut found in self.task.take_unusable().into_iter().chain(own) {
            if unusable::decide(&instance.config, &found).is_break() {
                // Fail without committing earlier work, because the bad record may already have
                // changed a state store. The exception is a record that could not be deserialized,
                // which has changed nothing.
                if found.cause != Cause::Unreadable {
                    return Err(unusable::failure(&instance.config, &found));
                }
                self.failed_at = Some(Box::new(found.record));
                break;
            }

            if let Some(first) = self.inputs.iter_mut().find(|input| input.exists) {
                first.info.unusable_records += 1;
            }
            if let BadRecords::DeadLetter(topic) = &instance.config.bad_records
                && !matches!(found.cause, Cause::Misplaced | Cause::Deleted)
            {
                self.has_uncommitted_output = true;
                instance.metrics().produced_records += 1;
                sources.complete(instance, &mut found).await?;
                unusable::send_dead_letter(topic, found, output, &mut self.deliveries).await?;
            }
        }

        Ok(())
    }

    async fn send_output(&mut self, instance: &Instance, output: &mut Output<'_>) -> Result<()> {
        self.handle_unusable(instance, output).await?;
        let records: Vec<OutputRecord<'_>> = self.task.output().collect();
        let produced = records.len();
        let current = self.task.metrics();
        if produced > 0 {
            self.has_uncommitted_output = true;
            output.send(&records, &mut self.deliveries).await?;
            self.task.clear_output();
        }
        let reported = std::mem::replace(&mut self.reported, current);
        let mut metrics = instance.metrics();
        metrics.produced_records += produced as u64;
        metrics.processed_records += current.processed_records - reported.processed_records;
        metrics.dropped_records += current.dropped_records - reported.dropped_records;
        metrics.cache_hits += current.cache_hits - reported.cache_hits;
        metrics.cache_misses += current.cache_misses - reported.cache_misses;
        drop(metrics);
        self.report_late_records(instance);
        self.check_deliveries()
    }

    /// Counts the task's new late records. Unless the application has a handler for them, it also
    /// logs their total whenever that has doubled.
    fn report_late_records(&mut self, instance: &Instance) {
        let total = self.task.late_records();
        let new = total - std::mem::replace(&mut self.reported_late_records, total);
        if new == 0 {
            return;
        }

        let mut metrics = instance.metrics();
        let before = metrics.late_records;
        metrics.late_records += new;
        let count = metrics.late_records;
        drop(metrics);
        if instance.config.listeners.unusable.is_some()
            || before.checked_ilog2() == count.checked_ilog2()
        {
            return;
        }

        let has_watermarks =
            instance.topology.watermarks().iter().any(|it| it.subtopology == self.id.subtopology);
        let remedy = if !has_watermarks && self.inputs.iter().any(|input| input.is_repartition) {
            "after a repartition, a backlog is late in a topology that calls without_watermarks()"
        } else {
            "a longer grace period would admit them"
        };
        tracing::warn!(
            task = %self.id, count, "records have arrived after their windows closed; {remedy}"
        );
    }

    /// Fails if a write has failed, and advances the checkpoints past the changelog records that
    /// were acknowledged.
    pub(super) fn check_deliveries(&mut self) -> Result<()> {
        while let Some((outcome, store)) = self.deliveries.pop_completed() {
            let written = outcome.map_err(|error| {
                Error::from(error).context(format_args!("task {} cannot write", self.id))
            })?;
            if let Some(index) = store {
                // If the changelog write returned an unknown offset (-1), keep the store's
                // checkpoint instead of moving it back. The checkpoint then lags, so a restore
                // reapplies some changelog records.
                let next =
                    self.store_mut(index).checkpoint.offsets.entry(written.partition).or_default();
                *next = (written.offset + 1).max(*next);
            } else if let Some(cuts) = &mut self.cuts {
                cuts.note_written(&written);
            }
        }
        Ok(())
    }

    fn store_mut(&mut self, index: usize) -> &mut BufferedStore {
        (self.task.store_mut(index) as &mut dyn Any)
            .downcast_mut()
            .expect("the task was given buffered stores")
    }
}
