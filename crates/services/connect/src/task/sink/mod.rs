//! A sink task: consumes, converts, puts, and commits only offsets whose records are durable or in the dead-letter queue.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::consumer::{ConsumerEvent, Offsets};
use headwater_client::shared::SharedConsumer;
use headwater_client::{Batch, ConsumedRecord, PartitionIndex, TopicPartition};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{
    BadRecords, Durable, Flush, Partition, SinkConnector, SinkRecord, SinkTask, TopicInfo,
};
use tokio::time::Instant;

use super::dead_letters::DeadLetters;
use super::pipeline::{Pipeline, StageError};
use super::{Attempt, Command, stop_in_time};
use crate::clients::{ClientSettings, connect_error};

/// How long a poll waits for records before commands and commits get their turn.
const POLL_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) async fn run(attempt: &mut Attempt<'_>, connector: &dyn SinkConnector) -> Result<()> {
    let task = attempt.task;
    let pipeline = Pipeline::new(&task.worker.config, attempt.connector)?;
    let start = async {
        // The connector first: during its outage the task stays out of the group.
        let sink = connector.start(&attempt.properties, task.status.context.clone()).await?;
        Ok::<_, ConnectError>((sink, DeadLetters::open(attempt).await?, subscribe(attempt).await?))
    };
    let Some(started) = task.unless_stopped(start).await else { return Ok(()) };
    let (sink, dead_letters, consumer) = started?;
    attempt.note_start();
    let mut running = Running {
        attempt,
        sink,
        pipeline,
        dead_letters,
        consumer,
        progress: Progress::default(),
        last_offsets: HashMap::new(),
    };
    let outcome = running.consume_until_stopped().await;
    running.commit().await;
    stop_in_time(running.sink.stop()).await;
    // If it cannot leave the group, its session expires.
    let _ = running.consumer.close().await;
    outcome
}

async fn subscribe(attempt: &Attempt<'_>) -> Result<SharedConsumer> {
    let (worker, common) = (&attempt.task.worker, &attempt.connector.common);
    let mut settings = ClientSettings::new(&worker.base, &worker.config, attempt.connector, "consumer")?;
    settings.set_default("client.id", format!("connector-consumer-{}", attempt.task.id));
    if !settings
        .overrides
        .get("group.protocol")
        .is_some_and(|protocol| protocol.eq_ignore_ascii_case("consumer"))
    {
        // The partitions of a killed worker's task are free when its session ends, as its other work is.
        for name in ["session.timeout.ms", "heartbeat.interval.ms"] {
            settings.set_default(name, worker.config.settings.integer(name));
        }
    }
    let builder =
        settings.base.consumer().thread(&worker.task_thread).set_all(&settings.overrides).commit_by_hand();
    let mut consumer = builder.build().map_err(connect_error)?;
    let subscribed = match common.optional_string("topics.regex") {
        Some(pattern) => consumer.subscribe_pattern(pattern).await,
        None => {
            consumer
                .subscribe(Vec::from_iter(common.list("topics").into_iter().filter(|it| !it.is_empty())))
                .await
        }
    };
    subscribed.map(|()| consumer).map_err(connect_error)
}

/// The next offsets of the assigned partitions that have had records.
#[derive(Default)]
struct Progress {
    /// After what was put, dropped by a transform, or skipped.
    processed: Offsets,
    durable: Offsets,
    committed: Offsets,
}

impl Progress {
    fn is_all_durable(&self) -> bool {
        self.processed == self.durable
    }

    fn apply(&mut self, durable: Durable) {
        match durable {
            Durable::All => self.durable.clone_from(&self.processed),
            Durable::Unchanged => {}
            Durable::Before(offsets) => {
                for (partition, offset) in offsets {
                    let key = TopicPartition {
                        topic: partition.topic.to_string(),
                        partition: PartitionIndex(partition.index),
                    };
                    if let Some((durable, processed)) =
                        self.durable.get_mut(&key).zip(self.processed.get(&key))
                    {
                        *durable = offset.max(durable.offset).min(processed.offset).into();
                    }
                }
            }
        }
    }

    fn forget(&mut self, partitions: &[TopicPartition]) {
        for offsets in [&mut self.processed, &mut self.durable, &mut self.committed] {
            offsets.retain(|partition, _| !partitions.contains(partition));
        }
    }
}

struct Running<'a, 'b> {
    attempt: &'a mut Attempt<'b>,
    sink: Box<dyn SinkTask>,
    pipeline: Pipeline,
    dead_letters: Option<DeadLetters>,
    consumer: SharedConsumer,
    progress: Progress,
    /// Since the last rebalance; only for a sink that needs topics.
    last_offsets: HashMap<Partition, i64>,
}

impl Running<'_, '_> {
    async fn consume_until_stopped(&mut self) -> Result<()> {
        let (task, mut is_paused) = (self.attempt.task, false);
        let interval = task.worker.config.commit_interval();
        let mut next_commit = Instant::now() + interval;
        loop {
            let command = self.attempt.obey();
            match (command, is_paused) {
                (Command::Stop, _) => return self.flush(Flush::Final).await,
                // An empty list means all assigned partitions.
                (Command::Pause, false) => self.consumer.pause(&[]).await.map_err(connect_error)?,
                (Command::Run, true) => self.consumer.resume(&[]).await.map_err(connect_error)?,
                _ => {}
            }
            is_paused = command == Command::Pause;
            if Instant::now() >= next_commit {
                self.flush(Flush::Periodic).await?;
                self.commit().await;
                next_commit = Instant::now() + interval;
            }
            match self.consumer.poll_event(POLL_TIMEOUT).await.map_err(connect_error)? {
                ConsumerEvent::Records(batch) if batch.is_empty() => {}
                ConsumerEvent::Records(batch) => self.put(&batch).await?,
                ConsumerEvent::Assigned(_) => {
                    self.last_offsets.clear();
                    if is_paused {
                        self.consumer.pause(&[]).await.map_err(connect_error)?;
                    }
                }
                ConsumerEvent::Revoking(partitions) => self.revoke(&partitions).await?,
                ConsumerEvent::Lost(_) => {
                    // The task's buffers belong to partitions that may have other owners now, so a new task starts.
                    self.progress = Progress::default();
                    return Ok(());
                }
            }
        }
    }

    async fn put(&mut self, batch: &Batch) -> Result<()> {
        let consumed: Vec<ConsumedRecord<'_>> = batch.records().collect();
        let (mut records, mut origins) =
            (Vec::with_capacity(consumed.len()), Vec::with_capacity(consumed.len()));
        let runs = || {
            consumed.chunk_by(|left, right| left.partition == right.partition && left.topic == right.topic)
        };
        for run in runs() {
            let partition = Partition { topic: Arc::from(run[0].topic), index: run[0].partition };
            self.attempt.task.status.note_topic(&partition.topic);
            if self.sink.needs_topics() {
                self.describe_topic(&partition, run).await?;
            }
            for original in run {
                match self.pipeline.decode(&partition.topic, original).await {
                    Ok(Some(record)) => {
                        records.push(SinkRecord {
                            record,
                            partition: partition.clone(),
                            offset: original.offset(),
                        });
                        origins.push(original);
                    }
                    Ok(None) => {}
                    Err(failure) if failure.error.is_retriable() => return Err(failure.error),
                    Err(failure) => self.reject(original, &failure).await?,
                }
            }
        }
        let mut bad = BadRecords::new(self.attempt.is_tolerant());
        let outcome = match records.is_empty() {
            true => Ok(if self.progress.is_all_durable() { Durable::All } else { Durable::Unchanged }),
            false => self.sink.put(&records, &mut bad).await,
        };
        // After an outage the whole batch is put again, and its bad records are reported then.
        let durable = match outcome {
            Err(error) if error.is_retriable() => return Err(error),
            outcome => outcome,
        };
        for (index, message) in Vec::from_iter(bad.iter()) {
            let class = self.attempt.connector.plugin.connector().task_class();
            self.reject(
                origins[index],
                &StageError { stage: "TASK_PUT", class, error: ConnectError::data(message) },
            )
            .await?;
        }
        let durable = durable?;
        if let Some(dead_letters) = &mut self.dead_letters {
            dead_letters.flush().await?;
        }
        for run in runs() {
            self.progress.durable.entry(run[0].place()).or_insert(run[0].offset().into());
            self.progress.processed.insert(run[0].place(), (run[run.len() - 1].offset() + 1).into());
        }
        self.progress.apply(durable);
        self.attempt.note_progress();
        Ok(())
    }

    /// More partitions cause a rebalance, and the offsets of a recreated topic go back.
    async fn describe_topic(&mut self, partition: &Partition, run: &[ConsumedRecord<'_>]) -> Result<()> {
        let last = self.last_offsets.insert(partition.clone(), run[run.len() - 1].offset());
        if last.is_none_or(|last| run[0].offset() <= last) {
            let topic = self.consumer.partitions_for(&partition.topic).await.map_err(connect_error)?;
            let partitions = topic.partitions.len() as i32;
            self.sink.set_topic(TopicInfo { name: topic.name, id: topic.id.to_string(), partitions });
        }
        Ok(())
    }

    /// As in Kafka, a bad record goes to the dead-letter queue even if it then fails the task.
    async fn reject(&mut self, original: &ConsumedRecord<'_>, failure: &StageError) -> Result<()> {
        let record = format!("the record at offset {} of {}", original.offset(), original.place());
        let verdict = self.attempt.tolerate(failure, &record);
        if let Some(dead_letters) = &mut self.dead_letters {
            dead_letters.send(self.attempt, original, failure).await?;
            if verdict.is_err() {
                dead_letters.flush().await?;
            }
        }
        verdict
    }

    async fn flush(&mut self, flush: Flush) -> Result<()> {
        if !self.progress.is_all_durable() {
            let durable = self.sink.flush(flush).await?;
            self.progress.apply(durable);
        }
        if self.progress.is_all_durable() {
            // Positions are also past transaction markers, which would otherwise count as lag forever.
            self.progress.processed = self.consumer.positions().await.map_err(connect_error)?;
            self.progress.apply(Durable::All);
        }
        Ok(())
    }

    async fn revoke(&mut self, partitions: &[TopicPartition]) -> Result<()> {
        self.flush(Flush::Final).await?;
        self.commit().await;
        self.progress.forget(partitions);
        // The task has forgotten what is not durable, also of the partitions that stay.
        for (partition, durable) in &self.progress.durable {
            if self.progress.processed.get(partition) != Some(durable) {
                self.consumer.seek(partition, durable.offset).await.map_err(connect_error)?;
            }
        }
        self.progress.processed.clone_from(&self.progress.durable);
        Ok(())
    }

    /// A commit that fails is repeated by the next one, or the records are put again.
    async fn commit(&mut self) {
        let Progress { durable, committed, .. } = &mut self.progress;
        if durable == committed || durable.is_empty() {
            return;
        }
        match self.consumer.commit_offsets(durable.clone()).await {
            Ok(()) => committed.clone_from(durable),
            Err(error) => {
                tracing::warn!(task = %self.attempt.task.id, error = format!("{error:#}"), "cannot commit offsets")
            }
        }
    }
}
