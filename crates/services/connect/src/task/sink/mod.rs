//! Runs a sink task: consumes records, converts them and passes them to the connector's `put`.
//! Offsets are committed only for records that are durably written or in the dead-letter queue.
//!
//! | File | Job |
//! | --- | --- |
//! | `backlog.rs` | the converted records of a poll that the sink has not accepted yet |
//! | `put.rs` | one `put` within a time budget, its partial results, and the offer of raw records |
//! | `lease.rs` | confirms that the task still has its partitions |
//! | `progress.rs` | the positions of each partition |
//! | `tombstones.rs`, `failover.rs` | notice expired tombstones, and a failover of the destination |
//! | `replay.rs` | notices that the sink reads moved keys from their beginning |
//! | `transactions.rs` | where a sink may commit without splitting a transaction of its topic |
//! | `outputs.rs` | the dead-letter queue and the reporter topics |
//!
//! While there is a backlog the consumer is paused and still polled, so a slow destination does not
//! cost the group membership.

mod backlog;
mod decoder;
mod failover;
mod lease;
mod outputs;
mod progress;
mod put;
mod replay;
mod tombstones;
mod transactions;

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::consumer::{ConsumerEvent, Discontinuity, DiscontinuityKind};
use headwater_client::shared::SharedConsumer;
use headwater_client::{Batch, TopicPartition};
use headwater_connect_data::{ConnectError, Result, java};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{Durable, Flush, SinkConnector, SinkTask, TopicInfo};
use tokio::time::{Instant, sleep_until, timeout};

use super::recreated_topics::{self, COMPARE_DESTINATION, TopicWatch};
use super::{Attempt, Command, stop_in_time};
use crate::changed_input::InputChecks;
use crate::clients::{ClientSettings, connect_error};
use crate::consumers::reads_captured_table;
use crate::pipeline::Pipeline;
use backlog::Backlog;
pub(super) use decoder::Decoder;
use failover::FailoverWatch;
use lease::Lease;
use outputs::Outputs;
use progress::Progress;
pub(super) use put::PutThrottle;
use tombstones::Tombstones;
use transactions::{OPEN_POLL_TIMEOUT, OpenTransaction};

/// The maximum time that a poll waits for records, after which the task handles commands such as
/// pause, and offset commits.
const POLL_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a starting sink waits for the stored gaps. A source's open transaction can block the
/// offsets topic, and the worker passes the gaps on when it has read them.
const GAPS_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) async fn run(
    attempt: &mut Attempt<'_>,
    connector: &dyn SinkConnector,
    throttle: &mut PutThrottle,
) -> Result<()> {
    let task = attempt.task;
    let pipeline = Pipeline::of_task(&task.worker.config, attempt.connector, &task.status.context)?;
    let mut decoder = Decoder::new(pipeline, &task.worker.config, attempt.connector)?
        .reporting_to(&task.status.context);

    let start = async {
        sleep_until(throttle.next_put).await;
        timeout(GAPS_TIMEOUT, attempt.load_gaps()).await.unwrap_or(Ok(()))?;

        // The sink starts before the consumer, so the task stays out of the group while the
        // destination is down.
        let sink = connector.start(&attempt.properties, task.next_context().await?).await?;
        Ok::<_, ConnectError>((sink, Outputs::open(attempt).await?, subscribe(attempt).await?))
    };

    let Some(started) = task.unless_stopped(start).await else { return Ok(()) };
    let (sink, outputs, consumer) = started?;
    decoder.pipeline.check_input(InputChecks::new(attempt.connector, &*sink));
    attempt.note_start();

    let mut running = Running {
        topic_watch: TopicWatch::start(attempt)?,
        tombstones: Tombstones::new(attempt, connector.destination().is_some())?,
        failover_watch: FailoverWatch::start(attempt),
        transaction: OpenTransaction::new(&*sink, &attempt.task.status.context),
        attempt,
        throttle,
        sink,
        decoder,
        outputs,
        consumer,
        is_consumer_paused: false,
        is_member: false,
        is_revoking: false,
        has_written: false,
        has_sink_failed: false,
        backlogs: VecDeque::new(),
        progress: Progress::default(),
        lease: Lease::default(),
        described: HashSet::new(),
        discontinued: Vec::new(),
    };
    let mut outcome = running.consume_until_stopped().await;
    if outcome.is_err() {
        running.flush_after_failure().await;
    }
    running.throttle.buffered_at_failure =
        running.throttle.buffered_at_failure.max(running.progress.buffered());

    // Commit unless the task failed permanently before writing anything: as in Kafka, a task that
    // fails on its first record commits no offsets.
    if running.has_written || outcome.as_ref().err().is_none_or(ConnectError::is_retriable) {
        outcome = outcome.and(running.commit().await);
    }

    stop_in_time(running.sink.stop()).await;
    // Ignore an error while closing: if the consumer cannot leave the group, its session expires
    // instead.
    let _ = running.consumer.close().await;
    outcome
}

async fn subscribe(attempt: &Attempt<'_>) -> Result<SharedConsumer> {
    let worker = &attempt.task.worker;
    let config = &attempt.connector.sink;

    let mut settings =
        ClientSettings::new(&worker.base, &worker.config, attempt.connector, "consumer")?;
    settings.set_default("client.id", format!("connector-consumer-{}", attempt.task.id));
    if reads_captured_table(worker, attempt.connector) {
        // The brokers would create the topic with their retention, before its source compacts it.
        settings.set_default("allow.auto.create.topics", false);
    }
    if !settings
        .overrides
        .get("group.protocol")
        .is_some_and(|protocol| protocol.eq_ignore_ascii_case("consumer"))
    {
        // Use the worker's session timeout, so that a killed worker's partitions are reassigned as
        // soon as its tasks are.
        const INTERVAL: &str = "heartbeat.interval.ms";
        settings.set_default(INTERVAL, worker.config.settings.integer(INTERVAL));

        // The consumer refuses an interval that is not a number.
        let interval_ms =
            settings.overrides.get(INTERVAL).and_then(|text| text.trim().parse().ok());
        let timeout = worker.session_timeout(Duration::from_millis(interval_ms.unwrap_or(0)));
        settings.set_default("session.timeout.ms", timeout.as_millis());
    }

    let builder = settings
        .base
        .consumer()
        .thread(&worker.task_thread)
        .set_all(&settings.overrides)
        .commit_by_hand();
    let mut consumer = builder.build().map_err(connect_error)?;
    consumer.report_discontinuities().await.map_err(connect_error)?;

    let subscribed = match &config.topics_regex {
        Some(pattern) => {
            let translated = java::full_match_regex(pattern)?;
            consumer.subscribe_pattern(translated.as_str()).await
        }
        None => {
            consumer
                .subscribe(Vec::from_iter(
                    config.topics.iter().map(String::as_str).filter(|it| !it.is_empty()),
                ))
                .await
        }
    };
    subscribed.map(|()| consumer).map_err(connect_error)
}

const REWRITE_RECORDS: &str = "Have the topic's producer write the missed data again. For a captured \
                               table, run headwater connectors verify --repair for its source. The \
                               destination can also keep deleted rows, which headwater connectors \
                               prune removes for a JDBC sink.";

/// The gap of a sink that passes a discontinuity within one topic id.
fn gap_at(discontinuity: &Discontinuity, continuation: &str) -> Gap {
    let Discontinuity { partition, kind, position, .. } = discontinuity;
    let (kind, remedy) = match kind {
        DiscontinuityKind::RecordsDeleted => (kinds::RECORDS_DELETED, REWRITE_RECORDS),
        DiscontinuityKind::BeyondEnd => (kinds::OFFSET_BEYOND_END, COMPARE_DESTINATION),
        _ => (kinds::LOG_TRUNCATED, COMPARE_DESTINATION),
    };

    let subject = GapSubject::Topic(partition.topic.clone());
    let place =
        format!("offset {} of {partition}, topic id {}", position.offset, position.topic_id);
    Gap::new(subject, kind, format!("{discontinuity}. {continuation}"))
        .at(place)
        .with_remedy(remedy)
}

struct Running<'a, 'b> {
    attempt: &'a mut Attempt<'b>,
    throttle: &'a mut PutThrottle,
    sink: Box<dyn SinkTask>,
    decoder: Decoder,
    outputs: Outputs,
    topic_watch: TopicWatch,
    tombstones: Tombstones,
    failover_watch: Option<FailoverWatch>,
    consumer: SharedConsumer,
    is_consumer_paused: bool,
    /// Whether the consumer has had an assignment.
    is_member: bool,
    /// Set from a partition revocation until the next poll. The consumer's positions must not be
    /// committed then, because they may be past records that were never written.
    is_revoking: bool,
    /// Whether any record has become durable.
    has_written: bool,
    /// Whether a call of the sink has failed, after which it may only be stopped.
    has_sink_failed: bool,
    backlogs: VecDeque<Backlog>,
    progress: Progress,
    lease: Lease,
    transaction: OpenTransaction,
    /// The topics passed to the sink's `set_topic` since the last rebalance or log discontinuity.
    described: HashSet<String>,
    /// Partitions whose consumer position has moved after a log discontinuity. Their records from
    /// before the discontinuity are written first.
    discontinued: Vec<TopicPartition>,
}

impl Running<'_, '_> {
    async fn consume_until_stopped(&mut self) -> Result<()> {
        let interval = self.attempt.task.worker.config.commit_interval();
        let mut next_commit = Instant::now() + interval;
        let mut last_command = Command::Run;

        loop {
            let command = self.attempt.apply_command();
            // The topics' settings can have changed during a pause.
            if std::mem::replace(&mut last_command, command) == Command::Pause
                && command == Command::Run
            {
                self.tombstones.refresh(&self.consumer).await?;
            }

            match command {
                Command::Stop => return self.flush(Flush::Final).await,
                // A paused sink must not keep its locks.
                Command::Pause if self.is_holding_transaction() => self.release(&[]).await?,
                Command::Run if Instant::now() >= self.throttle.next_put => self.put().await?,
                _ => {}
            }

            if self.backlogs.is_empty() && !self.discontinued.is_empty() {
                let partitions = std::mem::take(&mut self.discontinued);
                self.release(&partitions).await?;
            }
            if Instant::now() >= next_commit {
                self.flush(Flush::Periodic).await?;
                self.commit().await?;
                self.tombstones.store_times(&self.progress);
                next_commit = Instant::now() + interval;
            }

            self.attempt.observe_connector()?;
            let event = self.poll(command).await?;
            if matches!(&event, ConsumerEvent::Records(batch) if batch.is_empty()) {
                self.transaction.end_if_caught_up(&self.consumer).await?;
            }
            match event {
                ConsumerEvent::Records(batch) if !batch.is_empty() => self.receive(batch).await?,
                ConsumerEvent::Records(_) if self.is_member && self.is_settled() => {
                    self.transaction.note_settled(&self.consumer).await?;
                    self.attempt.note_idle();
                }
                ConsumerEvent::Records(_) => {}
                ConsumerEvent::Assigned(partitions) => {
                    tracing::info!(count = partitions.len(), "partitions were assigned");
                    self.is_member = true;
                    self.transaction.note_assignment();
                    self.tombstones.refresh(&self.consumer).await?;
                    replay::check_assignment(self.attempt, &self.consumer, partitions).await?;
                    self.described.clear();
                    if self.is_consumer_paused {
                        self.consumer.pause(&[]).await.map_err(connect_error)?;
                    }
                }
                ConsumerEvent::Revoking(partitions) => {
                    tracing::info!(count = partitions.len(), "partitions are being revoked");
                    self.release(&partitions).await?;
                    self.tombstones.forget(&partitions);
                }
                ConsumerEvent::Lost(_) => {
                    self.lose_partitions();
                    return Ok(());
                }
            }
        }
    }

    /// Whether the sink task has durably written all records polled from Kafka.
    fn is_settled(&self) -> bool {
        self.backlogs.is_empty() && self.progress.is_all_durable()
    }

    fn is_holding_transaction(&self) -> bool {
        self.sink.keeps_transactions() && !self.progress.is_all_durable()
    }

    async fn poll(&mut self, command: Command) -> Result<ConsumerEvent> {
        let pauses = command == Command::Pause || !self.backlogs.is_empty();
        // Pause or resume the consumer. An empty partition list means all assigned partitions.
        match (std::mem::replace(&mut self.is_consumer_paused, pauses), pauses) {
            (false, true) => self.consumer.pause(&[]).await.map_err(connect_error)?,
            (true, false) => self.consumer.resume(&[]).await.map_err(connect_error)?,
            _ => {}
        }
        let wait = match command == Command::Run && !self.backlogs.is_empty() {
            true => {
                self.throttle.next_put.saturating_duration_since(Instant::now()).min(POLL_TIMEOUT)
            }
            false if command == Command::Run && self.transaction.is_being_read() => {
                OPEN_POLL_TIMEOUT
            }
            false => POLL_TIMEOUT,
        };
        let polled = self.consumer.poll_event(wait).await;
        self.is_revoking = matches!(polled, Ok(ConsumerEvent::Revoking(_)));
        if let Some(discontinuity) = polled.as_ref().err().and_then(|error| error.discontinuity()) {
            self.resume_after(discontinuity).await?;
            return Ok(ConsumerEvent::Records(Batch::default()));
        }
        polled.map_err(connect_error)
    }

    async fn resume_after(&mut self, discontinuity: &Discontinuity) -> Result<()> {
        let task = self.attempt.task;
        let settings = ClientSettings::new(
            &task.worker.base,
            &task.worker.config,
            self.attempt.connector,
            "consumer",
        )?;
        if settings
            .overrides
            .get("auto.offset.reset")
            .is_some_and(|it| it.trim().eq_ignore_ascii_case("none"))
        {
            return Err(ConnectError::fatal(format!(
                "{discontinuity}, and auto.offset.reset is none. Set the connector's offsets to \
                 continue."
            )));
        }

        let Discontinuity { partition, kind, position, resume_at, .. } = discontinuity.clone();
        let context = &task.status.context;
        if kind == DiscontinuityKind::RecordsDeleted {
            context.add_to_gauge("missed_offsets", resume_at.offset - position.offset);
        }
        self.discontinued.push(partition.clone());

        // Apply `auto.offset.reset` to a position beyond the log end, which usually comes from an
        // offset that a user has set.
        if kind == DiscontinuityKind::BeyondEnd {
            context.report_gap(gap_at(discontinuity, "The task applies auto.offset.reset."));
            return self
                .consumer
                .run(async move |consumer| consumer.reset_position(&partition))
                .await
                .map_err(connect_error);
        }

        if kind == DiscontinuityKind::TopicRecreated {
            let plugin = self.attempt.connector.plugin;
            recreated_topics::report(context, plugin, &partition.topic, resume_at.topic_id);
        } else {
            let continuation = format!("The task continues at offset {}.", resume_at.offset);
            context.report_gap(gap_at(discontinuity, &continuation));
        }
        self.consumer.resume_after(discontinuity).await.map_err(connect_error)
    }

    async fn receive(&mut self, batch: Batch) -> Result<()> {
        self.tombstones.observe_records(&batch);
        self.failover_watch.iter().for_each(FailoverWatch::note_write);

        let firsts = Vec::from_iter(backlog::first_records(&batch));
        if firsts.iter().any(|first| self.progress.topic_id(&first.place()).is_none()) {
            self.progress
                .identify(&batch, &self.consumer.positions().await.map_err(connect_error)?);
        }
        for first in firsts {
            let name = Arc::from(first.topic);
            self.attempt.task.status.note_topic(&name);
            self.topic_watch.note(&name);

            // Look up each topic's id and partition count only once. `described` is cleared, which
            // repeats the lookup, after a rebalance (which added partitions cause) and after a
            // topic is recreated.
            if self.sink.needs_topics() && self.described.insert(first.topic.to_owned()) {
                let topic =
                    self.consumer.partitions_for(first.topic).await.map_err(connect_error)?;
                let id = self.progress.topic_id(&first.place()).unwrap_or(topic.id).to_string();
                self.sink.set_topic(TopicInfo {
                    name: topic.name,
                    id,
                    partitions: topic.partitions.len() as i32,
                });
                if self.sink.needs_topic_origins() {
                    let admin = self.attempt.topic_admin()?;
                    let origins = recreated_topics::origins_of(&admin, first.topic).await;
                    let origins = origins.map_err(connect_error)?.to_string();
                    self.sink.set_topic_origins(first.topic, origins);
                }
            }
            if self.sink.keeps_transactions() {
                self.transaction.note_records(first.place());
            }
        }

        self.transaction.end_if_caught_up(&self.consumer).await?;
        let start = self.put_raw(&batch);
        if start < batch.len() {
            let is_tolerant = self.attempt.is_tolerant();
            let backlog = Backlog::convert(batch, start, &mut self.decoder, is_tolerant).await?;
            self.backlogs.push_back(backlog);
        }
        Ok(())
    }

    async fn flush(&mut self, flush: Flush) -> Result<()> {
        if !self.progress.is_all_durable() {
            // After a failed flush, stop counting newly buffered records as progress, so that
            // buffering alone does not make the sink appear to have recovered.
            let durable = self.sink.flush(flush).await.inspect_err(|_| {
                (self.has_sink_failed, self.throttle.buffered_at_failure) = (true, i64::MAX);
            })?;
            self.note_durable(durable);
        }
        if self.is_settled() && !self.is_revoking {
            // Advance to the consumer's positions, which are past transaction markers. Those would
            // otherwise count as lag forever.
            self.progress.skip_to(&self.consumer.positions().await.map_err(connect_error)?);
        }
        if !self.is_revoking {
            self.tombstones.observe_positions(&self.consumer).await?;
        }
        Ok(())
    }

    /// Makes the records durable that the sink got before a failure outside it, such as a record
    /// that cannot be converted. Otherwise each restart would write them again.
    async fn flush_after_failure(&mut self) {
        if self.has_sink_failed || self.progress.is_all_durable() {
            return;
        }
        match self.sink.flush(Flush::Final).await {
            Ok(durable) => self.has_written |= self.progress.apply(durable),
            // The first failure is the one to report.
            Err(error) => tracing::info!(kind = ?error.kind(), "cannot flush the failed task"),
        }
    }

    fn note_durable(&mut self, durable: Durable) {
        let has_moved = self.progress.apply(durable);
        self.has_written |= has_moved;
        let is_retrying = self.attempt.task.status.context.retrying().is_some();
        if has_moved || !is_retrying && self.progress.buffered() > self.throttle.buffered_at_failure
        {
            self.throttle.buffered_at_failure = 0;
            self.attempt.note_progress();
        }
    }

    /// Flushes the sink, commits offsets, and stops tracking partitions that were revoked or have a
    /// log discontinuity, such as a truncation.
    async fn release(&mut self, partitions: &[TopicPartition]) -> Result<()> {
        self.flush(Flush::Final).await?;
        self.commit().await?;
        self.progress.forget(partitions);
        self.transaction = OpenTransaction::new(&*self.sink, &self.attempt.task.status.context);
        self.described.clear();
        // The sink has discarded its non-durable records, including those of partitions that stay
        // assigned, so seek back to read them again.
        let backlogs = std::mem::take(&mut self.backlogs);
        let unfinished = backlogs
            .iter()
            .flat_map(|it| backlog::first_records(it.batch()))
            .map(|it| it.place())
            .collect();
        for (partition, position) in self.progress.rewind(&unfinished) {
            self.consumer.seek_to_position(&partition, position).await.map_err(connect_error)?;
        }
        Ok(())
    }

    /// Discards all progress after the consumer has lost its partitions. The task then restarts,
    /// because the sink's buffered records may belong to other tasks now.
    fn lose_partitions(&mut self) {
        if !std::mem::take(&mut self.progress).uncommitted().is_empty() {
            self.attempt.task.status.context.warn(
                "The task lost its partitions before a commit, so records are written again. Either \
                 its heartbeats did not reach the brokers for session.timeout.ms, or one write to \
                 the destination took longer than consumer.override.max.poll.interval.ms.",
            );
        }
    }

    /// Stores the task's gaps, and then commits the offsets of durable records. A failed commit is
    /// only logged: the next commit retries, or the records are delivered again.
    async fn commit(&mut self) -> Result<()> {
        let is_durable = self.progress.is_all_durable();
        let repairs = if is_durable { self.attempt.take_finished_repairs() } else { Vec::new() };
        self.attempt.store_gaps().await?;
        self.attempt.store_repairs(&repairs, None).await?;

        let offsets = self.progress.uncommitted();
        if offsets.is_empty() {
            return Ok(());
        }

        match self.consumer.commit_offsets(offsets).await {
            Ok(()) => self.progress.note_commit(),
            Err(error) => {
                tracing::warn!(
                    task = %self.attempt.task.id,
                    error = format!("{error:#}"),
                    "cannot commit offsets"
                )
            }
        }
        Ok(())
    }
}
