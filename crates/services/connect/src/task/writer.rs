//! The Kafka producer of a source task. It runs on a client thread and receives whole batches,
//! which avoids a thread handoff per record.
//!
//! Batches are grouped into *commits*. With exactly-once support a commit is a transaction that
//! also has the offsets. Without, it is a flush, after which the task stores the offsets. Requests
//! are pipelined within a commit.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::pin::Pin;
use std::slice;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use headwater_client::producer::{Header, RecordRef, Transaction, TransactionalProducer};
use headwater_client::{
    Delivery, Error, ErrorCode, ErrorKind, Producer, RecordMetadata, Result, Runtime,
};
use headwater_connect_data::ConnectError;
use headwater_connector_api::gaps::FinishedRepair;
use headwater_connector_api::{RecordFailure, SourceOffsets, WriteObserver, WrittenRun, now_ms};
use headwater_streams_formats::CutGap;
use tokio::sync::{mpsc, oneshot};

use super::cuts::NextCut;
use super::foreign_records::{OwnOffsets, Unaccounted, Written};
use super::slow_writes::showing_wait;
use super::topic_ends::TopicEnds;
use super::{Attempt, bulk, deleted_rows};
use crate::clients::{ClientSettings, connect_error, is_fault_of_record};
use crate::config::common::TransactionBoundary;
use crate::encoded::{Contents, EncodedRecord, EncodedRecords};
use crate::settings::sets_partitioner;
use crate::status::LiveStatus;
use crate::store::offsets::ConnectorOffsets;

/// The maximum number of record batches queued for the producer. The source task is not polled
/// while the queue is full.
const MAX_QUEUED_BATCHES: usize = 2;
/// If a source batch has at least this many records, another batch is likely to follow. The commit
/// then waits briefly for that batch, because each commit costs several fsyncs.
const BUSY_BATCH_RECORDS: usize = 256;
const BUSY_LINGER: Duration = Duration::from_millis(50);
/// How long a source task's Kafka transaction may stay open while records keep arriving.
const BUSY_INTERVAL: Duration = Duration::from_millis(250);
/// The number of buffered ranges of written offsets at which they are reported to the source's
/// write observer without waiting for the commit.
const MAX_UNREPORTED_RUNS: usize = 16_384;
const MIN_TRANSACTION_TIMEOUT: Duration = Duration::from_secs(60);
/// The brokers' default of `transaction.max.timeout.ms`.
const MAX_TRANSACTION_TIMEOUT: Duration = Duration::from_secs(900);

#[derive(Default)]
pub(super) struct Batch {
    pub encoded: EncodedRecords,
    pub offsets: SourceOffsets,
    /// The repairs of gaps that end with this batch.
    pub repairs: Vec<FinishedRepair>,
    /// Whether this batch ends a transaction of the source system. `None` for an empty poll, whose
    /// batch serves only to trigger time-based commits.
    pub is_boundary: Option<bool>,
    /// Whether the batch is committed alone and its outcome is reported to the task.
    pub confirm: bool,
    /// Whether to commit right after this batch instead of at the commit interval, because no
    /// further batch is expected soon.
    pub is_flush: bool,
    /// Whether the topics hold only whole transactions after this batch, so that a cut can follow.
    pub is_whole: bool,
    /// The gaps that are open after this batch, if it is that of a poll and the source writes cuts.
    pub open_gaps: Option<BTreeSet<CutGap>>,
    /// The end offsets of the topics, if they were listed just before this batch.
    pub listed_ends: Option<TopicEnds>,
    /// With this batch, the topics have all that the source had committed at this time.
    pub complete_at_ms: Option<i64>,
}

pub(super) enum Event {
    /// Kafka has acknowledged all records up to these source offsets.
    Committed { offsets: SourceOffsets, repairs: Vec<FinishedRepair>, is_confirmation: bool },
    /// The records that Kafka rejected from a source batch. Reported only if the source task asked
    /// for confirmation of that batch.
    Rejected(Vec<RecordFailure>),
    /// Kafka rejected a source record with this error message, and the record was skipped because
    /// the connector tolerates errors.
    Skipped(String),
    /// The topic of a source's table has offsets that this producer has not written.
    Unaccounted(Unaccounted),
    /// The producer has failed. No event follows.
    Failed(Error),
}

/// The task's handle to its producer. Dropping it drops the producer, which aborts an open
/// transaction.
pub(super) struct Writer {
    batches: Option<mpsc::Sender<Batch>>,
    /// A channel that passes the connector task's `WriteObserver` callback to the producer. It is
    /// needed because the producer starts before that task.
    observer: Option<oneshot::Sender<Box<dyn WriteObserver>>>,
    /// Commit results and failures reported by the producer. The channel needs no bound, because
    /// the task drains it before each poll.
    pub events: mpsc::UnboundedReceiver<Event>,
}

/// When a source task's writer commits, and whether it skips records that Kafka rejects.
#[derive(Clone, Copy)]
struct Policy {
    interval: Duration,
    /// Whether the writer also commits whenever the source has no more records to return.
    is_eager: bool,
    /// Whether to commit only at the ends of the source's transactions.
    follows_source: bool,
    /// Whether records that Kafka rejects are skipped. This is not possible in a transaction.
    skips_records: bool,
    /// Whether the producer is known to choose the partition of a record with a key by its hash.
    hashes_keys: bool,
}

impl Writer {
    /// Starts the producer. With exactly-once support, waits until earlier producers of this task
    /// are fenced.
    pub(super) async fn start(
        attempt: &Attempt<'_>,
        offsets: Arc<ConnectorOffsets>,
    ) -> std::result::Result<Self, ConnectError> {
        let (worker, id) = (&attempt.task.worker, &attempt.task.id);
        let mut settings =
            ClientSettings::new(&worker.base, &worker.config, attempt.connector, "producer")?;
        settings.set_default("client.id", format!("connector-producer-{id}"));

        let policy = policy(attempt, &settings);
        let is_transactional = worker.config.is_exactly_once();
        if is_transactional {
            let timeout = if policy.follows_source {
                MAX_TRANSACTION_TIMEOUT
            } else {
                policy.interval.saturating_mul(2)
            };
            settings.set_default(
                "transaction.timeout.ms",
                timeout.clamp(MIN_TRANSACTION_TIMEOUT, MAX_TRANSACTION_TIMEOUT).as_millis(),
            );
            settings.set_default(
                "transactional.id",
                worker.config.task_transactional_id(&id.connector, id.task),
            );
        }

        let (batch_sender, batches) = mpsc::channel(MAX_QUEUED_BATCHES);
        let (events, event_receiver) = mpsc::unbounded_channel();
        let (ready, is_ready) = oneshot::channel();
        let (observer_sender, observer) = oneshot::channel();
        let cut = attempt.connector.source.cut_topic.clone().map(NextCut::new);
        let actor = ProducerLoop {
            batches,
            events: events.clone(),
            policy,
            offsets,
            observer: None,
            cut,
            status: Arc::clone(&attempt.task.status),
            complete_at_ms: None,
            own_offsets: OwnOffsets::of(deleted_rows::table_topics(attempt.connector.properties())),
        };

        let spawn = move |runtime: Runtime| async move {
            runtime.clone().spawn_detached("connect-writer", async move {
                tokio::select! {
                    biased;
                    () = events.closed() => {}
                    outcome = actor.run(&runtime, settings, is_transactional, ready, observer) => {
                        let _ = outcome.map_err(|error| events.send(Event::Failed(error)));
                    }
                }
            });
        };
        let mut writer = Self {
            batches: Some(batch_sender),
            observer: Some(observer_sender),
            events: event_receiver,
        };

        worker.task_thread.run(spawn).await.map_err(connect_error)?;
        if is_ready.await.is_err()
            && let Some(Event::Failed(error)) = writer.events.recv().await
        {
            return Err(connect_error(error).context("Cannot start the task's producer"));
        }
        Ok(writer)
    }

    /// Passes the source's write observer, if any, to the producer, which processes no batch before
    /// this call.
    pub(super) fn set_observer(&mut self, observer: Option<Box<dyn WriteObserver>>) {
        if let Some((sender, observer)) = self.observer.take().zip(observer) {
            let _ = sender.send(observer);
        }
    }

    /// Queues a batch for the producer. Returns false if the producer has failed; its last event
    /// has the error.
    pub(super) async fn send(&self, batch: Batch) -> bool {
        match &self.batches {
            Some(batches) => batches.send(batch).await.is_ok(),
            None => false,
        }
    }

    /// Closes the batch queue. The producer then commits the complete transactions and stops.
    pub(super) fn close(&mut self) {
        self.batches = None;
    }
}

fn policy(attempt: &Attempt<'_>, settings: &ClientSettings) -> Policy {
    let worker = &attempt.task.worker.config;
    let config = &attempt.connector.source;
    let plain = Policy {
        interval: worker.commit_interval(),
        is_eager: config.cut_topic.is_some(),
        follows_source: false,
        skips_records: false,
        hashes_keys: !worker.has_client_partitioner && !sets_partitioner(&settings.overrides),
    };
    match config.transaction_boundary {
        _ if !worker.is_exactly_once() => Policy { skips_records: attempt.is_tolerant(), ..plain },
        TransactionBoundary::Interval => {
            let own = config.transaction_interval;
            Policy {
                interval: own.unwrap_or(worker.settings.millis("offset.flush.interval.ms")),
                ..plain
            }
        }
        boundary => Policy {
            interval: plain.interval.min(BUSY_INTERVAL),
            is_eager: true,
            follows_source: boundary == TransactionBoundary::Connector,
            ..plain
        },
    }
}

enum AnyProducer {
    Plain(Producer),
    Transactional(TransactionalProducer),
}

impl AnyProducer {
    async fn begin(&mut self) -> Result<Session<'_>> {
        let channel = match self {
            Self::Plain(producer) => Channel::Plain(producer),
            Self::Transactional(producer) => Channel::Transaction(producer.begin().await?),
        };
        Ok(Session {
            channel,
            deliveries: VecDeque::new(),
            written: Vec::new(),
            ends: BTreeMap::new(),
        })
    }
}

enum Channel<'a> {
    Plain(&'a Producer),
    Transaction(Transaction<'a>),
}

/// The pending and acknowledged sends of a source task that belong to one offset commit.
struct Session<'a> {
    channel: Channel<'a>,
    /// Pending sends, each with the first record's index in its batch, its source offset, and the
    /// number of records.
    deliveries: VecDeque<(usize, Option<i64>, usize, Delivery)>,
    /// The acknowledged records that have source offsets.
    written: Vec<WrittenRun>,
    /// The acknowledged records in the first partition of each topic.
    ends: BTreeMap<String, Written>,
}

/// A record that was not written.
struct RejectedRecord {
    index: usize,
    error: Error,
    /// Whether the producer itself rejected the record. A broker's error also affects other records
    /// of the request and transaction.
    is_local: bool,
}

/// Adds the topic to the producer's refusal of an oversized record, which has Kafka's text.
fn naming_topic(error: Error, topic: &str) -> Error {
    match error.kind() {
        ErrorKind::RecordTooLarge => {
            Error::new(error.kind(), format!("{error} Its topic is {topic}."))
        }
        _ => error,
    }
}

impl Session<'_> {
    /// Passes records to the producer in order, and stops at the first one that it rejects.
    async fn enqueue(
        &mut self,
        contents: &Contents<'_>,
        records: &mut slice::Iter<'_, EncodedRecord>,
    ) -> Option<RejectedRecord> {
        for record in records {
            match self.enqueue_one(contents.of(record)).await {
                Ok(delivery) => {
                    self.deliveries.push_back((record.index, record.source_offset, 1, delivery))
                }
                Err(error) => {
                    return Some(RejectedRecord {
                        index: record.index,
                        is_local: error.code().is_none(),
                        error: naming_topic(error, &record.topic),
                    });
                }
            }
        }
        None
    }

    /// Passes records of one topic to the producer in [groups](bulk). A failure does not tell which
    /// record has caused it.
    async fn enqueue_grouped(
        &mut self,
        contents: &Contents<'_>,
        records: &[EncodedRecord],
    ) -> Result<()> {
        let first = &records[0];
        let topic = match &self.channel {
            Channel::Plain(producer) => producer.partitions_for(&first.topic).await?,
            Channel::Transaction(transaction) => transaction.partitions_for(&first.topic).await?,
        };

        for group in bulk::by_partition(contents, records, topic.partitions.len()) {
            let delivery = match &self.channel {
                Channel::Plain(producer) => producer.enqueue_all(&group).await?,
                Channel::Transaction(transaction) => transaction.enqueue_all(&group).await?,
            };
            self.deliveries.push_back((first.index, None, group.len(), delivery));
        }
        Ok(())
    }

    /// Collects send results up to the first rejected record. With `waits` it waits for all pending
    /// sends; otherwise it takes only the completed ones.
    async fn settle(&mut self, waits: bool) -> Option<RejectedRecord> {
        if let (true, Channel::Plain(producer)) = (waits, &self.channel) {
            producer.flush().await;
        }
        while let Some((index, source_offset, count, delivery)) = self.deliveries.front_mut() {
            let outcome =
                match Pin::new(&mut *delivery).poll(&mut Context::from_waker(Waker::noop())) {
                    Poll::Ready(outcome) => outcome,
                    Poll::Pending if waits => delivery.await,
                    Poll::Pending => break,
                };
            let (index, source_offset, count) = (*index, *source_offset, *count as i64);
            self.deliveries.pop_front();
            if let Ok(place @ RecordMetadata { partition: 0, .. }) = &outcome {
                let end = place.offset + 1;
                match self.ends.get_mut(&place.topic) {
                    Some(known) => *known = Written { end, count: known.count + count },
                    None => _ = self.ends.insert(place.topic.clone(), Written { end, count }),
                }
            }
            match (outcome, source_offset) {
                (Err(error), _) => return Some(RejectedRecord { index, error, is_local: false }),
                (Ok(place), Some(source_offset)) if place.offset >= 0 => {
                    self.note_written(&place, source_offset)
                }
                _ => {}
            }
        }
        None
    }

    fn note_written(&mut self, place: &RecordMetadata, source_offset: i64) {
        let (partition, offset) = (place.partition, place.offset);
        let same_partition = self
            .written
            .last_mut()
            .filter(|run| run.partition == partition && *run.topic == place.topic);
        let topic = match same_partition {
            Some(run)
                if (run.source_offset + run.count, run.offset + run.count)
                    == (source_offset, offset) =>
            {
                run.count += 1;
                return;
            }
            Some(run) => Arc::clone(&run.topic),
            None => place.topic.as_str().into(),
        };
        self.written.push(WrittenRun { topic, partition, source_offset, offset, count: 1 });
    }

    /// Sends records, waits for their acknowledgements, and returns the first rejection. `Err` is
    /// for failures that no record has caused.
    async fn try_records(
        &mut self,
        contents: &Contents<'_>,
        records: &[EncodedRecord],
    ) -> Result<Option<RejectedRecord>> {
        let refusal = match self.enqueue(contents, &mut records.iter()).await {
            None => self.settle(true).await,
            refusal => refusal,
        };
        match refusal {
            Some(RejectedRecord { error, .. })
                if !is_fault_of_record(&error)
                    && !error.is(ErrorCode::TopicAuthorizationFailed) =>
            {
                Err(error)
            }
            refusal => Ok(refusal),
        }
    }

    async fn enqueue_one(&self, record: RecordRef<'_>) -> Result<Delivery> {
        match &self.channel {
            Channel::Plain(producer) => producer.enqueue_ref(record).await,
            Channel::Transaction(transaction) => transaction.enqueue_ref(record).await,
        }
    }

    /// Notes the acknowledged records, and writes a cut if they end with a transaction.
    async fn write_cut(&mut self, cut: &mut NextCut) -> Result<()> {
        for (topic, Written { end, .. }) in &self.ends {
            if *end <= 0 {
                let message = format!("The offset of a record of {topic} is unknown.");
                return Err(Error::new(ErrorKind::Disconnected, message));
            }
            cut.note_written(topic, *end);
        }
        if !cut.is_due() {
            return Ok(());
        }

        assert!(self.deliveries.is_empty(), "a cut includes all records of its commit");
        let (value, gaps, key) = (cut.take(), cut.gaps(), CutGap::HEADER.as_bytes());
        let headers = &Vec::from_iter(gaps.iter().map(|it| Header { key, value: Some(it) }));
        let (topic, partition, value) = (&*cut.topic, Some(0), Some(&value[..]));
        let record = RecordRef { topic, partition, value, headers, ..RecordRef::default() };
        let delivery = self.enqueue_one(record).await?;
        if let Channel::Plain(producer) = &self.channel {
            producer.flush().await;
            delivery.await?;
        }
        Ok(())
    }

    async fn abort(self) -> Result<()> {
        match self.channel {
            Channel::Plain(_) => Ok(()),
            Channel::Transaction(transaction) => transaction.abort().await,
        }
    }
}

struct ProducerLoop {
    batches: mpsc::Receiver<Batch>,
    events: mpsc::UnboundedSender<Event>,
    policy: Policy,
    offsets: Arc<ConnectorOffsets>,
    observer: Option<Box<dyn WriteObserver>>,
    cut: Option<NextCut>,
    own_offsets: Option<OwnOffsets>,
    status: Arc<LiveStatus>,
    /// The latest of the batches, unless the clock was set back since. The status gets it once all
    /// records before it are committed.
    complete_at_ms: Option<i64>,
}

impl ProducerLoop {
    async fn run(
        mut self,
        runtime: &Runtime,
        settings: ClientSettings,
        is_transactional: bool,
        ready: oneshot::Sender<()>,
        observer: oneshot::Receiver<Box<dyn WriteObserver>>,
    ) -> Result<()> {
        let ClientSettings { base, overrides } = settings;
        let mut producer = match is_transactional {
            true => AnyProducer::Transactional(
                base.local_transactional_producer(runtime, &overrides).await?,
            ),
            false => AnyProducer::Plain(base.local_producer(runtime, &overrides)?),
        };

        let _ = ready.send(());
        self.observer = observer.await.ok();

        let mut carried = None;
        loop {
            if carried.is_none() {
                carried = self.batches.recv().await;
            }
            let Some(mut batch) = carried.take() else { return Ok(()) };
            self.note_batch(&mut batch);
            self.account(&BTreeMap::new(), 0);

            let is_cut_due = self.cut.as_ref().is_some_and(NextCut::is_due);
            if batch.confirm {
                let status = Arc::clone(&self.status);
                showing_wait(runtime, &status, self.write_confirmed(&mut producer, batch)).await?;
            } else if batch.is_boundary.is_some() || !batch.repairs.is_empty() || is_cut_due {
                carried = self.write_batches(runtime, producer.begin().await?, batch).await?;
            } else {
                self.status.note_complete_at(self.complete_at_ms);
            }
        }
    }

    /// Compares the listed end offsets, and those of a commit, with the task's own records.
    fn account(&mut self, written: &BTreeMap<String, Written>, markers: i64) {
        for found in self.own_offsets.iter_mut().flat_map(|it| it.note_commit(written, markers)) {
            let _ = self.events.send(Event::Unaccounted(found));
        }
    }

    fn note_batch(&mut self, batch: &mut Batch) {
        self.complete_at_ms =
            self.complete_at_ms.filter(|it| *it <= now_ms()).max(batch.complete_at_ms);
        let listed = batch.listed_ends.take().unwrap_or_default();
        if let Some(own_offsets) = &mut self.own_offsets {
            own_offsets.note_listed(&listed);
        }
        if let Some(cut) = &mut self.cut {
            cut.note_listed(listed);
            batch.open_gaps.take().into_iter().for_each(|open| cut.note_gaps(open));
            cut.note_batch(!batch.encoded.records.is_empty(), batch.is_whole);
        }
    }

    /// Produces batches of source records until a commit is due, then commits. If it has already
    /// received a batch that belongs to the next commit, it returns that batch.
    async fn write_batches(
        &mut self,
        runtime: &Runtime,
        mut session: Session<'_>,
        mut batch: Batch,
    ) -> Result<Option<Batch>> {
        let (started, status) = (Instant::now(), Arc::clone(&self.status));
        let mut may_end = true;
        let mut offsets = SourceOffsets::new();
        let mut repairs = Vec::new();

        let carried = loop {
            showing_wait(runtime, &status, self.enqueue(&mut session, &batch.encoded)).await?;

            // Collect the producer's acknowledgements after each batch, so that memory does not
            // grow with the number of records in a commit.
            while let Some(refusal) = session.settle(false).await {
                self.skip(refusal)?;
            }
            if session.written.len() >= MAX_UNREPORTED_RUNS {
                self.report_written(&mut session).await?;
            }

            offsets.merge(batch.offsets);
            repairs.extend(batch.repairs);
            may_end = !self.policy.follows_source || batch.is_boundary.unwrap_or(may_end);
            let is_drained = self.policy.is_eager && self.batches.is_empty();

            // A commit within a transaction of the database gets no cut, so it is put off.
            let is_whole = self.cut.as_ref().is_none_or(NextCut::is_whole);
            let interval = self.policy.interval * if is_whole { 1 } else { 2 };
            let is_due = batch.is_flush || started.elapsed() >= interval;
            let linger = match is_whole && batch.encoded.records.len() < BUSY_BATCH_RECORDS {
                true => self.cut.as_ref().map_or(Duration::ZERO, NextCut::delay),
                false => BUSY_LINGER,
            };
            if may_end && (is_due || (is_drained && linger.is_zero())) {
                break None;
            }

            let next = tokio::select! {
                biased;
                next = self.batches.recv() => next,
                () = runtime.sleep(linger), if may_end && is_drained => break None,
            };
            match next {
                Some(next) if !next.confirm => batch = next,
                None if !may_end => return session.abort().await.map(|()| None),
                next => break next,
            }
            self.note_batch(&mut batch);
        };

        showing_wait(runtime, &status, self.commit(session, offsets, repairs, false)).await?;
        Ok(carried)
    }

    async fn enqueue(&self, session: &mut Session<'_>, encoded: &EncodedRecords) -> Result<()> {
        // Each skipped record is counted, so it needs a result of its own.
        let may_group = self.policy.hashes_keys && !self.policy.skips_records;
        let contents = encoded.contents();

        for run in encoded.records.chunk_by(EncodedRecord::has_topic_of) {
            if may_group && bulk::can_group(run) {
                let enqueued = session.enqueue_grouped(&contents, run).await;
                enqueued.map_err(|error| naming_topic(error, &run[0].topic))?;
                continue;
            }

            let mut records = run.iter();
            while let Some(refusal) = session.enqueue(&contents, &mut records).await {
                self.skip(refusal)?;
            }
        }
        Ok(())
    }

    /// Writes a source batch and commits it separately from other batches. If Kafka rejects any of
    /// its records, reports the first such record instead.
    async fn write_confirmed(&mut self, producer: &mut AnyProducer, batch: Batch) -> Result<()> {
        let (contents, records) = (&batch.encoded.contents(), &batch.encoded.records);
        let mut session = producer.begin().await?;
        let Some(mut refusal) = session.try_records(contents, records).await? else {
            return self.commit(session, batch.offsets, batch.repairs, true).await;
        };
        session.abort().await?;
        self.own_offsets.iter_mut().for_each(OwnOffsets::forget);
        if !refusal.is_local && matches!(producer, AnyProducer::Transactional(_)) {
            // Find the rejected record by binary search over prefixes of the batch, each sent in a
            // transaction that is then aborted.
            let mut accepted = 0;
            let mut refused = records.len();
            while refused - accepted > 1 {
                let middle = accepted.midpoint(refused);
                let mut session = producer.begin().await?;
                match session.try_records(contents, &records[..middle]).await? {
                    Some(found) => (refused, refusal) = (middle, found),
                    None => accepted = middle,
                }
                session.abort().await?;
            }
            refusal.index = records[accepted].index;
        }
        let _ = self.events.send(Event::Rejected(vec![RecordFailure {
            index: refusal.index,
            message: refusal.error.to_string(),
        }]));
        Ok(())
    }

    async fn commit(
        &mut self,
        mut session: Session<'_>,
        offsets: SourceOffsets,
        repairs: Vec<FinishedRepair>,
        is_confirmation: bool,
    ) -> Result<()> {
        let needs_ends = self.cut.is_some() || self.own_offsets.is_some();
        if needs_ends && let Channel::Transaction(transaction) = &session.channel {
            transaction.flush().await;
        }
        if self.observer.is_some() || needs_ends || matches!(session.channel, Channel::Plain(_)) {
            while let Some(refusal) = session.settle(true).await {
                self.skip(refusal)?;
            }
            self.report_written(&mut session).await?;
        }
        if let Some(cut) = &mut self.cut {
            session.write_cut(cut).await?;
        }
        let markers = i64::from(matches!(session.channel, Channel::Transaction(_)));
        self.account(&session.ends, markers);

        match session.channel {
            Channel::Plain(_) => {}
            Channel::Transaction(transaction) => {
                let store = self.offsets.primary();
                for entry in store.entries(&self.offsets.connector, &offsets) {
                    let key = Some(&entry.key[..]);
                    let value = entry.value.as_deref();
                    drop(
                        transaction
                            .enqueue_ref(RecordRef {
                                topic: store.topic(),
                                key,
                                value,
                                ..RecordRef::default()
                            })
                            .await?,
                    );
                }
                transaction.commit().await?;
            }
        }

        self.status.note_complete_at(self.complete_at_ms);
        let _ = self.events.send(Event::Committed { offsets, repairs, is_confirmation });
        Ok(())
    }

    async fn report_written(&mut self, session: &mut Session<'_>) -> Result<()> {
        let runs = std::mem::take(&mut session.written);
        let Some(observer) = self.observer.as_mut().filter(|_| !runs.is_empty()) else {
            return Ok(());
        };
        observer.written(&runs).await.map_err(|error| {
            let kind = if error.is_retriable() {
                ErrorKind::Disconnected
            } else {
                ErrorKind::IllegalState
            };
            Error::new(kind, error.message())
        })
    }

    /// Skips a rejected record if the record itself caused the error and the error policy allows
    /// skipping. Otherwise returns the error.
    fn skip(&self, RejectedRecord { error, .. }: RejectedRecord) -> Result<()> {
        if !self.policy.skips_records || !is_fault_of_record(&error) {
            return Err(error);
        }
        let _ = self.events.send(Event::Skipped(error.to_string()));
        Ok(())
    }
}
