//! An active task that processes records: it feeds the topology's task from the consumer and sends its output.

use std::any::Any;
use std::time::Duration;

use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::Offsets;
use headwater_client::{Consumer, TopicPartition};
use headwater_runtime::sync::lock;
use headwater_runtime::{Tick, exempt};
use headwater_topology::{
    BadRecord, Environment, Error as TaskError, InputRecord, OutputRecord, Partitioning, Store, Task,
    TaskConfig, TaskMetrics,
};

use super::opening::TaskInput;
use super::output::{Deliveries, Output};
use crate::config::BadRecords;
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::machine::assignment::TaskId;
use crate::restore::owned_headers;
use crate::state::{BufferedStore, StoreStatus};

/// A task's turn ends after this time, or with this much output.
const TURN_TIME: Duration = Duration::from_millis(10);
const TURN_OUTPUT_BYTES: usize = 1 << 20;
/// The most records between two checks of these limits.
const MAX_STEP_RECORDS: usize = 256;
/// An input that has buffered this much is not polled, however few records it holds.
const BUFFERED_BYTES: usize = 1 << 20;
const UNAVAILABLE_BACKOFF: Duration = Duration::from_secs(1);
const BAD_RECORD_EXCEPTION: &str = "org.apache.kafka.common.errors.SerializationException";

struct Input {
    partition: TopicPartition,
    /// False if the topic has fewer partitions than the subtopology has tasks.
    exists: bool,
    is_repartition: bool,
    is_paused: bool,
    /// The offset of the last commit, or before the first one the offset at which the task started to read.
    committed: Option<CommittedOffset>,
    /// Offsets that the consumer has not handed over yet.
    lag: Option<i64>,
}

pub(super) struct ActiveTask {
    pub(super) id: TaskId,
    task: Task,
    inputs: Vec<Input>,
    store_count: usize,
    deliveries: Deliveries,
    has_uncommitted_output: bool,
    /// Processing is suspended until then, because a format could not get its schema.
    retry_at: Tick,
    /// The record that fails the application. The commit stops before it.
    pub(super) failed_at: Option<Box<BadRecord>>,
    reported: TaskMetrics,
}

/// Runs code that calls the user's functions. After an error the task must be discarded.
fn guarded<T>(id: TaskId, work: impl FnOnce() -> Result<T, TaskError>) -> Result<T> {
    match exempt(work) {
        Ok(outcome) => outcome.map_err(|error| Error::from(error).context(format_args!("task {id}"))),
        Err(panic) => Err(Error::new(ErrorKind::Processing, format!("task {id} {panic}"))),
    }
}

impl ActiveTask {
    /// `stores` are restored, and in the order of the subtopology.
    pub(super) fn new(
        instance: &Instance,
        id: TaskId,
        mut stores: Vec<BufferedStore>,
        inputs: Vec<TaskInput>,
    ) -> Result<Self> {
        let (config, store_count) = (&instance.config, stores.len());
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
        let mut task =
            guarded(id, || Task::new(&instance.topology, id.subtopology, id.partition, stores, task_config))?;
        let repartition_topics = &subtopology.repartition_source_topics;
        let input = |(index, TaskInput { partition, exists, committed })| {
            if let Some(CommittedOffset { offset, metadata, .. }) = &committed {
                task.resume(index, *offset, metadata);
            }
            if !exists {
                task.set_position(index, 0, Some(0));
            }
            let is_repartition = repartition_topics.iter().any(|topic| topic.name == partition.topic);
            Input { partition, exists, is_repartition, is_paused: false, committed, lag: None }
        };
        let inputs = inputs.into_iter().enumerate().map(input).collect();
        Ok(ActiveTask {
            id,
            reported: task.metrics(),
            task,
            inputs,
            store_count,
            deliveries: Deliveries::default(),
            has_uncommitted_output: false,
            retry_at: Tick::default(),
            failed_at: None,
        })
    }

    pub(super) fn partitions(&self) -> impl Iterator<Item = TopicPartition> {
        self.inputs.iter().filter(|input| input.exists).map(|input| input.partition.clone())
    }

    /// The consumer must have been assigned [`ActiveTask::partitions`]. Without a committed offset, `auto.offset.reset` applies.
    pub(super) fn seek(&self, consumer: &Consumer) -> Result<()> {
        let mut committed =
            self.inputs.iter().filter_map(|it| Some((&it.partition, it.committed.as_ref()?.offset)));
        committed.try_for_each(|(partition, offset)| Ok(consumer.seek(partition, offset)?))
    }

    pub(super) fn has_stores(&self) -> bool {
        self.store_count > 0
    }

    pub(super) fn set_cache_bytes(&mut self, bytes: usize) {
        self.task.set_cache_bytes(bytes);
    }

    /// Whether an input topic has been given the task's partition since the task started.
    pub(super) fn has_new_input(&self, instance: &Instance) -> bool {
        self.inputs.iter().filter(|input| !input.exists).any(|input| {
            let count = lock(&instance.partition_counts).get(&input.partition.topic).copied();
            count.is_some_and(|count| count > self.id.partition)
        })
    }

    pub(super) fn has_buffered_records(&self) -> bool {
        (0..self.inputs.len()).any(|index| self.task.buffered_records(index) > 0)
    }

    pub(super) fn next_punctuation_ms(&self) -> Option<i64> {
        self.task.next_punctuation_ms()
    }

    pub(super) fn lag(&self) -> Option<i64> {
        let inputs = self.inputs.iter().enumerate().filter(|(_, input)| input.exists);
        inputs.map(|(index, input)| Some(input.lag? + self.task.buffered_records(index) as i64)).sum()
    }

    /// Moves fetched records into the task's buffers.
    fn fill(&mut self, consumer: &Consumer, limit: usize) -> Result<()> {
        for (index, input) in self.inputs.iter_mut().enumerate().filter(|(_, input)| input.exists) {
            let buffered = self.task.buffered_records(index);
            if input.is_paused && buffered == 0 {
                consumer.resume(std::slice::from_ref(&input.partition))?;
                input.is_paused = false;
            }
            let room = if self.task.buffered_bytes(index) < BUFFERED_BYTES {
                limit.saturating_sub(buffered)
            } else {
                0
            };
            let batch = consumer.poll_partition(&input.partition, room)?;
            let Some(position) = batch.position else { continue };
            let first_offset = || batch.records.records().next().map_or(position, |record| record.offset());
            input.committed.get_or_insert_with(|| first_offset().into());
            input.lag = batch.end_offset.map(|end| (end - position).max(0));
            guarded(self.id, || {
                for record in batch.records.records() {
                    let (key, value, headers) = (record.key(), record.value(), owned_headers(&record));
                    let (offset, timestamp) = (record.offset(), record.timestamp());
                    self.task.add(index, InputRecord { offset, timestamp, key, value, headers });
                }
                self.task.set_position(index, position, batch.end_offset);
                Ok(())
            })?;
        }
        Ok(())
    }

    /// The consumer does not fetch from a broker while one of its partitions has a full buffer. A task that waits for one input
    /// therefore pauses its others, until it has processed what it has of them.
    fn pause_buffered_inputs(&mut self, consumer: &Consumer) -> Result<()> {
        for (index, input) in self.inputs.iter_mut().enumerate() {
            if !input.is_paused && self.task.buffered_records(index) > 0 {
                consumer.pause(std::slice::from_ref(&input.partition))?;
                input.is_paused = true;
            }
        }
        Ok(())
    }

    /// One turn of the task. Returns whether it has consumed any records.
    pub(super) async fn run_turn(
        &mut self,
        instance: &Instance,
        consumer: &Consumer,
        environment: Environment<'_>,
        output: &mut Output<'_>,
    ) -> Result<bool> {
        self.fill(consumer, instance.config.buffered_records)?;
        // A commit is fenced by the offsets that it includes, so there is no output before one is known.
        if self.inputs.iter().all(|input| input.committed.is_none()) {
            return Ok(false);
        }
        let (mut has_consumed, began) = (false, instance.runtime.now());
        // The steps double, so that slow user code is noticed early and fast code rarely reads the clock.
        let mut step = 1;
        while began >= self.retry_at && self.has_buffered_records() && self.failed_at.is_none() {
            match guarded(self.id, || Ok(self.task.process(environment, step)))? {
                Ok(0) => break,
                Ok(_) => {}
                Err(TaskError::BadRecord(record)) => self.on_bad_record(instance, record, output).await?,
                Err(TaskError::Unavailable(reason)) => {
                    tracing::warn!(task = %self.id, reason, "cannot deserialize a record yet; retrying");
                    self.retry_at = began + UNAVAILABLE_BACKOFF;
                }
                Err(error) => return Err(Error::from(error).context(format_args!("task {}", self.id))),
            }
            has_consumed = true;
            step = MAX_STEP_RECORDS.min(step * 2);
            if self.task.output_bytes() >= TURN_OUTPUT_BYTES || instance.runtime.now() >= began + TURN_TIME {
                break;
            }
        }
        if !has_consumed {
            self.pause_buffered_inputs(consumer)?;
        }
        guarded(self.id, || self.task.punctuate(environment))?;
        self.send_output(instance, output).await?;
        Ok(has_consumed)
    }

    async fn on_bad_record(
        &mut self,
        instance: &Instance,
        record: Box<BadRecord>,
        output: &mut Output<'_>,
    ) -> Result<()> {
        instance.metrics().bad_records += 1;
        let BadRecord { topic, partition, offset, reason, .. } = &*record;
        match &instance.config.bad_records {
            BadRecords::Fail => self.failed_at = Some(record),
            BadRecords::Skip => match &instance.config.skip_listener {
                Some(listener) => listener(&record),
                None => tracing::warn!(topic, partition, offset, reason, "skipping a bad record"),
            },
            BadRecords::DeadLetter(dead_letter_topic) => {
                tracing::debug!(
                    topic,
                    partition,
                    offset,
                    reason,
                    "sending a bad record to the dead-letter topic"
                );
                let details = [
                    ("exception", BAD_RECORD_EXCEPTION.to_owned()),
                    ("message", reason.clone()),
                    ("stacktrace", format!("{BAD_RECORD_EXCEPTION}: {reason}\n")),
                    ("topic", topic.clone()),
                    ("partition", partition.to_string()),
                    ("offset", offset.to_string()),
                ];
                let mut headers = record.headers.clone();
                headers.extend(
                    details.map(|(name, text)| (format!("__streams.errors.{name}"), Some(text.into_bytes()))),
                );
                let dead_letter = OutputRecord {
                    topic: dead_letter_topic,
                    topic_id: None,
                    changelog_of: None,
                    partitioning: record.key.as_deref().map_or(Partitioning::Any, Partitioning::Hash),
                    key: record.key.as_deref(),
                    value: record.value.as_deref(),
                    timestamp: record.timestamp,
                    headers: &headers,
                };
                self.has_uncommitted_output = true;
                instance.metrics().produced_records += 1;
                output.send(&[dead_letter], &mut self.deliveries).await?;
            }
        }
        Ok(())
    }

    async fn send_output(&mut self, instance: &Instance, output: &mut Output<'_>) -> Result<()> {
        let records: Vec<OutputRecord<'_>> = self.task.output().collect();
        let (produced, current) = (records.len(), self.task.metrics());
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
        self.check_deliveries()
    }

    /// Fails if a write has failed, and advances the checkpoints past the changelog records that were acknowledged.
    pub(super) fn check_deliveries(&mut self) -> Result<()> {
        while let Some((outcome, store)) = self.deliveries.pop_completed() {
            let written = outcome
                .map_err(|error| Error::from(error).context(format_args!("task {} cannot write", self.id)))?;
            if let Some(index) = store {
                // An unknown offset (-1) leaves the checkpoint behind, and a restore then applies some records again.
                let next = self.store_mut(index).checkpoint.offsets.entry(written.partition).or_default();
                *next = (written.offset + 1).max(*next);
            }
        }
        Ok(())
    }

    fn store_mut(&mut self, index: usize) -> &mut BufferedStore {
        (self.task.store_mut(index) as &mut dyn Any)
            .downcast_mut()
            .expect("the task was given buffered stores")
    }

    pub(super) fn uncommitted_bytes(&mut self) -> usize {
        (0..self.store_count).map(|index| self.store_mut(index).uncommitted_bytes()).sum()
    }

    pub(super) fn needs_commit(&self) -> bool {
        self.has_uncommitted_output || self.task.commit_needed()
    }

    pub(super) fn requests_commit(&self) -> bool {
        self.task.commit_requested() || self.failed_at.is_some()
    }

    /// Flushes the caches and sends their output. Returns the offsets to commit, of which there is at least one.
    pub(super) async fn prepare_commit(
        &mut self,
        instance: &Instance,
        environment: Environment<'_>,
        output: &mut Output<'_>,
    ) -> Result<Offsets> {
        guarded(self.id, || self.task.flush(environment))?;
        self.send_output(instance, output).await?;
        for it in self.task.offsets() {
            let input = &mut self.inputs[it.input];
            let bad = self.failed_at.as_ref().filter(|record| record.topic == input.partition.topic);
            let offset = bad.map_or(it.offset, |record| record.offset);
            input.committed = Some(CommittedOffset { offset, leader_epoch: -1, metadata: it.metadata });
        }
        let existing = self.inputs.iter().filter(|input| input.exists);
        Ok(existing.filter_map(|input| Some((input.partition.clone(), input.committed.clone()?))).collect())
    }

    /// Makes the stores' changes durable, after the commit in Kafka.
    pub(super) fn complete_commit(&mut self, instance: &Instance) -> Result<()> {
        self.check_deliveries()?;
        assert!(self.deliveries.is_empty(), "a commit waits for all writes");
        (0..self.store_count).try_for_each(|index| self.store_mut(index).commit())?;
        self.task.mark_committed();
        self.has_uncommitted_output = false;
        let repartitions = self.inputs.iter().filter(|input| input.is_repartition && input.exists);
        let committed = repartitions
            .filter_map(|input| Some((input.partition.clone(), input.committed.as_ref()?.offset)));
        lock(&instance.purgeable).extend(committed);
        Ok(())
    }
}
