//! A thread-safe Kafka producer that many threads can share, and its builder.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use headwater_records::Codec;
use headwater_runtime::sync::{mpsc, oneshot};

use super::ClientThread;
use super::packed::PackedRecord;
use super::settings::{Options, common_settings, warn};
use crate::config::Properties;
use crate::error::{Error, Result};
use crate::producer::{
    Producer, ProducerConfig, ProducerCounters, Record, RecordMetadata, RecordRef,
};

/// The replicas that must acknowledge a record (`acks`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Acks {
    /// All in-sync replicas. Headwater acknowledges once the record is on disk.
    All,
    /// Only the leader acknowledges. This disables idempotence.
    Leader,
    /// No acknowledgement: the producer receives neither errors nor offsets.
    None,
}

/// Settings of a [`SharedProducer`]. Unset ones have Kafka's defaults.
#[derive(Clone, Debug)]
#[must_use = "`build` makes the producer"]
pub struct ProducerBuilder {
    pub(super) options: Options,
}

common_settings!(ProducerBuilder);

impl ProducerBuilder {
    /// The replicas that must acknowledge a record (`acks`).
    pub fn acks(self, acks: Acks) -> ProducerBuilder {
        let name = match acks {
            Acks::All => "all",
            Acks::Leader => "1",
            Acks::None => "0",
        };
        self.set("acks", name)
    }

    /// How batches are compressed (`compression.type`).
    pub fn compression(self, codec: Codec) -> ProducerBuilder {
        self.set("compression.type", codec.name())
    }

    /// How long a batch waits for more records (`linger.ms`).
    pub fn linger(self, linger: Duration) -> ProducerBuilder {
        self.set("linger.ms", linger.as_millis())
    }

    /// The size at which a batch is sent without lingering (`batch.size`).
    pub fn batch_bytes(self, bytes: usize) -> ProducerBuilder {
        self.set("batch.size", bytes)
    }

    /// How long a record may take with all attempts, before it fails (`delivery.timeout.ms`).
    pub fn delivery_timeout(self, timeout: Duration) -> ProducerBuilder {
        self.set("delivery.timeout.ms", timeout.as_millis())
    }

    /// The configuration for a [`Producer`] on the caller's own runtime.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting.
    pub fn config(&self) -> Result<ProducerConfig> {
        let (config, warnings) = ProducerConfig::read(&self.options.settings, true)?;
        warn(warnings);
        Ok(config)
    }

    /// Builds the producer, which connects on first use.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] with Apache Kafka's message; [`crate::ErrorKind::IllegalState`]
    /// if no thread can be started.
    pub fn build(self) -> Result<SharedProducer> {
        let config = self.config()?;
        SharedProducer::new(&self.options.thread_or_common()?, config)
    }
}

/// The error of [`SharedProducer::try_enqueue`], with the rejected record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TryEnqueueError {
    /// The queue of the record's topic is full.
    #[error("many records for topic {} are waiting already", .0.topic)]
    Full(Record),
    /// The producer is closed.
    #[error("{}", Error::closed())]
    Closed(Record),
}

impl TryEnqueueError {
    /// Returns the record that could not be enqueued.
    #[must_use]
    pub fn into_record(self) -> Record {
        match self {
            TryEnqueueError::Full(record) | TryEnqueueError::Closed(record) => record,
        }
    }
}

/// The sender of a record's result. It is used once: when the send completes, or when the record
/// cannot be enqueued.
pub(super) struct DeliverySender(oneshot::Sender<Result<RecordMetadata>>);

impl DeliverySender {
    pub(super) fn new() -> (DeliverySender, SharedDelivery) {
        let (sender, receiver) = oneshot::channel();
        (DeliverySender(sender), SharedDelivery(receiver))
    }

    /// Creates two callbacks that report a record's result to its sender: one for when the send
    /// completes, and one for when the record cannot be enqueued. Only one of them is called.
    pub(super) fn told(
        self,
    ) -> (impl FnOnce(Result<RecordMetadata>) + 'static, impl FnOnce(Error)) {
        let settled = Rc::new(Cell::new(Some(self.0)));
        let refused = Rc::clone(&settled);
        let tell = |waiting: &Cell<Option<oneshot::Sender<_>>>, outcome| {
            if let Some(waiting) = waiting.take() {
                // Ignore a failure to send the record's result: the caller may have dropped its
                // delivery future.
                let _ = waiting.send(outcome);
            }
        };
        (move |outcome| tell(&settled, outcome), move |error| tell(&refused, Err(error)))
    }
}

/// An entry in a topic's queue to the client thread.
enum Item {
    Record(Box<Record>, DeliverySender),
    Packed(PackedRecord, DeliverySender),
    /// A flush marker, signalled once all earlier records are in batches.
    Mark(oneshot::Sender<()>),
}

/// A message to the task that owns the producer: add a topic's record queue, flush, close, or
/// report the counters.
enum Command {
    Lane(mpsc::Receiver<Item>),
    Flush(oneshot::Sender<()>),
    Close(oneshot::Sender<()>),
    Counters(oneshot::Sender<ProducerCounters>),
}

/// The capacity of each topic's queue, in records.
const LANE: usize = 1_024;
/// The capacity of the channel that carries control requests, such as flush and close, to the task
/// that owns the producer.
const COMMANDS: usize = 64;

struct Inner {
    commands: mpsc::Sender<Command>,
    /// One queue per topic, so that an unknown topic or a full queue does not block other topics.
    lanes: Mutex<BTreeMap<String, mpsc::Sender<Item>>>,
    /// Keeps the client thread alive.
    _thread: ClientThread,
}

/// A producer on a [`ClientThread`], for tasks on any thread and executor. Cheap to clone. Records
/// that one task sends to a topic are batched in that order. Pending records fail when the last
/// handle is dropped.
#[derive(Clone)]
pub struct SharedProducer {
    inner: Arc<Inner>,
}

impl fmt::Debug for SharedProducer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedProducer")
    }
}

/// A future for a record's acknowledgement. Dropping it does not cancel the send.
#[derive(Debug)]
#[must_use = "the record's fate is told here"]
pub struct SharedDelivery(oneshot::Receiver<Result<RecordMetadata>>);

impl Future for SharedDelivery {
    type Output = Result<RecordMetadata>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let lost = |_| Error::closed().with_written(true);
        Pin::new(&mut self.0)
            .poll(context)
            .map(|outcome| outcome.map_err(lost).and_then(|outcome| outcome))
    }
}

impl SharedProducer {
    /// A builder for a producer with these bootstrap servers (comma-separated `host:port`).
    pub fn builder(bootstrap_servers: &str) -> ProducerBuilder {
        ProducerBuilder { options: Options::new(bootstrap_servers) }
    }

    /// Creates a producer that runs on the given client thread.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the thread has ended.
    pub fn new(thread: &ClientThread, config: ProducerConfig) -> Result<SharedProducer> {
        let (commands, waiting) = mpsc::channel(COMMANDS);
        thread.begin(move |runtime| serve(Producer::new(&runtime, config), waiting, runtime))?;
        let inner = Inner { commands, lanes: Mutex::default(), _thread: thread.clone() };
        Ok(SharedProducer { inner: Arc::new(inner) })
    }

    /// Creates a shared producer like [`SharedProducer::new`], from Kafka properties. Configuration
    /// warnings are logged.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] with Apache Kafka's message; otherwise as
    /// [`SharedProducer::new`].
    pub fn from_properties(
        thread: &ClientThread,
        properties: &Properties,
    ) -> Result<SharedProducer> {
        let (config, warnings) = ProducerConfig::from_properties(properties)?;
        warn(warnings);
        SharedProducer::new(thread, config)
    }

    /// Sends a record and waits for its acknowledgement.
    ///
    /// # Errors
    /// As [`Producer::send`].
    pub async fn send(&self, record: Record) -> Result<RecordMetadata> {
        self.enqueue(record).await?.await
    }

    /// Enqueues a record, waiting only while its topic's queue is full. The delivery reports the
    /// result, including a `max.block.ms` timeout.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`]. The record is not sent.
    pub async fn enqueue(&self, record: Record) -> Result<SharedDelivery> {
        let lane = self.lane(&record.topic).await?;
        let (waiting, delivery) = DeliverySender::new();
        lane.send(Item::Record(Box::new(record), waiting)).await.map_err(|_| Error::closed())?;
        Ok(delivery)
    }

    /// Enqueues a record with borrowed bytes, like [`SharedProducer::enqueue`]. The bytes are
    /// copied into one buffer and passed to the client thread.
    ///
    /// # Errors
    /// As [`SharedProducer::enqueue`].
    pub async fn enqueue_ref(&self, record: RecordRef<'_>) -> Result<SharedDelivery> {
        let lane = self.lane(record.topic).await?;
        let (waiting, delivery) = DeliverySender::new();
        lane.send(Item::Packed(PackedRecord::new(record), waiting))
            .await
            .map_err(|_| Error::closed())?;
        Ok(delivery)
    }

    /// The producer's counters.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    pub async fn counters(&self) -> Result<ProducerCounters> {
        self.command(Command::Counters).await
    }

    /// Enqueues a record without waiting, if its topic's queue has room.
    ///
    /// # Errors
    /// [`TryEnqueueError`] with the record, which is not sent.
    pub fn try_enqueue(
        &self,
        record: Record,
    ) -> std::result::Result<SharedDelivery, TryEnqueueError> {
        let (lane, new) = self.lane_and_items(&record.topic);
        if let Some(items) = new
            && let Err(refused) = self.inner.commands.try_send(Command::Lane(items))
        {
            self.lanes(|lanes| drop(lanes.remove(&record.topic)));
            return Err(match refused {
                mpsc::TrySendError::Full(_) => TryEnqueueError::Full(record),
                mpsc::TrySendError::Closed(_) => TryEnqueueError::Closed(record),
            });
        }
        let (waiting, delivery) = DeliverySender::new();
        match lane.try_send(Item::Record(Box::new(record), waiting)) {
            Ok(()) => Ok(delivery),
            Err(mpsc::TrySendError::Full(Item::Record(record, _))) => {
                Err(TryEnqueueError::Full(*record))
            }
            Err(mpsc::TrySendError::Closed(Item::Record(record, _))) => {
                Err(TryEnqueueError::Closed(*record))
            }
            Err(_) => unreachable!("the item that was sent comes back"),
        }
    }

    /// Sends all enqueued records without lingering, and waits until each is acknowledged or has
    /// failed.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`].
    pub async fn flush(&self) -> Result<()> {
        let lanes: Vec<mpsc::Sender<Item>> = self.lanes(|lanes| lanes.values().cloned().collect());
        let mut marks = Vec::new();
        for lane in lanes {
            let (mark, reached) = oneshot::channel();
            lane.send(Item::Mark(mark)).await.map_err(|_| Error::closed())?;
            marks.push(reached);
        }
        for reached in marks {
            reached.await.map_err(|_| Error::closed())?;
        }
        self.command(Command::Flush).await
    }

    /// Flushes and closes. Later sends fail.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when it was closed before.
    pub async fn close(&self) -> Result<()> {
        self.flush().await?;
        self.command(Command::Close).await
    }

    async fn command<T>(&self, make: impl FnOnce(oneshot::Sender<T>) -> Command) -> Result<T> {
        let (reply, done) = oneshot::channel();
        self.inner.commands.send(make(reply)).await.map_err(|_| Error::closed())?;
        done.await.map_err(|_| Error::closed())
    }

    fn lanes<T>(&self, look: impl FnOnce(&mut BTreeMap<String, mpsc::Sender<Item>>) -> T) -> T {
        look(&mut self.inner.lanes.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns a topic's queue. For a new queue, also returns the receiver to pass to the client
    /// thread.
    fn lane_and_items(&self, topic: &str) -> (mpsc::Sender<Item>, Option<mpsc::Receiver<Item>>) {
        self.lanes(|lanes| match lanes.get(topic) {
            Some(lane) => (lane.clone(), None),
            None => {
                let (lane, items) = mpsc::channel(LANE);
                lanes.insert(topic.to_owned(), lane.clone());
                (lane, Some(items))
            }
        })
    }

    async fn lane(&self, topic: &str) -> Result<mpsc::Sender<Item>> {
        let (lane, new) = self.lane_and_items(topic);
        if let Some(items) = new {
            // Remove the new topic queue if this future is dropped before the client thread
            // receives it, because other tasks may already be adding records to it.
            let guard = QueueGuard { producer: self, topic, armed: Cell::new(true) };
            self.inner.commands.send(Command::Lane(items)).await.map_err(|_| Error::closed())?;
            guard.armed.set(false);
        }
        Ok(lane)
    }
}

/// A drop guard that removes a topic's new send queue if the queue's receiving end was never handed
/// to the client thread.
struct QueueGuard<'a> {
    producer: &'a SharedProducer,
    topic: &'a str,
    armed: Cell<bool>,
}

impl Drop for QueueGuard<'_> {
    fn drop(&mut self) {
        if self.armed.get() {
            self.producer.lanes(|lanes| drop(lanes.remove(self.topic)));
        }
    }
}

/// The task that owns the producer.
async fn serve(
    producer: Producer,
    mut commands: mpsc::Receiver<Command>,
    runtime: headwater_runtime::Runtime,
) {
    while let Some(command) = commands.recv().await {
        match command {
            Command::Lane(items) => {
                runtime.spawn_detached("shared-lane", lane(producer.clone(), items))
            }
            Command::Flush(done) => {
                let producer = producer.clone();
                runtime.spawn_detached("shared-flush", async move {
                    producer.flush().await;
                    let _ = done.send(());
                });
            }
            Command::Counters(reply) => {
                let _ = reply.send(producer.counters());
            }
            Command::Close(done) => {
                producer.close().await;
                let _ = done.send(());
            }
        }
    }
}

/// Drains one topic's send queue, passing its records to the producer in order.
async fn lane(producer: Producer, mut items: mpsc::Receiver<Item>) {
    while let Some(item) = items.recv().await {
        match item {
            Item::Mark(reached) => {
                let _ = reached.send(());
            }
            Item::Packed(record, waiting) => {
                let (settled, refused) = waiting.told();
                let headers = record.header_refs();
                producer
                    .send_ref_with(record.borrow_with(&headers), settled)
                    .await
                    .unwrap_or_else(refused);
            }
            Item::Record(record, waiting) => {
                let (settled, refused) = waiting.told();
                if let Err(error) = producer.send_with(*record, settled).await {
                    refused(error);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::properties;
    use crate::error::ErrorKind;
    use headwater_runtime::{RealConfig, RealGround};

    fn is_shared<T: Send + Sync>(_: &T) {}
    fn may_move<T: Send>(value: T) -> T {
        value
    }

    /// Creates a test producer that cannot connect, because nothing listens on its bootstrap
    /// address.
    fn alone(thread: &ClientThread) -> SharedProducer {
        let given = properties([("bootstrap.servers", "127.0.0.1:1"), ("max.block.ms", "80")]);
        SharedProducer::from_properties(thread, &given).unwrap()
    }

    #[test]
    fn handles_and_futures_may_go_to_other_threads() {
        let thread = ClientThread::start("test-client").unwrap();
        let producer = alone(&thread);
        is_shared(&thread);
        is_shared(&producer);
        drop(may_move(producer.send(Record::new("t", "v"))));
        drop(may_move(producer.flush()));
        drop(may_move(thread.run(|_| async { 1 })));
        let found =
            RealGround::start(&RealConfig { data_cores: 1 }).unwrap().block_on(|_| async move {
                thread.run(|runtime| async move { runtime.cores() }).await
            });
        assert_eq!(found, Ok(1));
    }

    #[test]
    fn a_record_that_cannot_be_enqueued_fails_without_blocking_other_topics() {
        let ground = RealGround::start(&RealConfig { data_cores: 1 }).unwrap();
        ground.block_on(|_| async move {
            let thread = ClientThread::start("test-client").unwrap();
            let producer = alone(&thread);
            let first = producer.enqueue(Record::new("a", "v")).await.unwrap();
            let other = producer.enqueue(Record::new("b", "v")).await.unwrap();
            for delivery in [first, other] {
                let error = delivery.await.unwrap_err();
                assert_eq!(
                    (error.kind(), error.may_have_been_written()),
                    (ErrorKind::Timeout, false)
                );
            }
            assert_eq!(producer.flush().await, Ok(()));
            assert_eq!(producer.close().await, Ok(()));
            let error = producer.send(Record::new("a", "v")).await.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Closed);
        });
    }
}
