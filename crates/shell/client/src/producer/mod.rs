//! The Kafka producer client, which batches records and sends them from a background task.
//!
//! [`Producer::send`] waits for the acknowledgement. [`Producer::enqueue`] waits only until the
//! record is in a batch, and returns a [`Delivery`] to await or drop. [`Producer::send_with`] takes
//! a callback. All wait up to `max.block.ms` while `buffer.memory` is exhausted. Dropping a future
//! cancels the send only if the record is not in a batch yet. A single sender task runs until the
//! last handle is dropped; records that are still pending then fail.

mod append;
mod borrowed;
mod bulk;
mod choice;
mod config;
mod counters;
mod sender;
mod transaction_protocol;
mod transaction_state;
mod transactions;
mod troubles;

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use headwater_base::ErrorCode;
use headwater_macros::boxed;
use headwater_runtime::sync::{Notify, Permit, Permits, oneshot};
use headwater_runtime::{Runtime, Tick};

pub use borrowed::RecordRef;
pub use config::{Partitioner, ProducerConfig};
pub use counters::ProducerCounters;
pub use headwater_records::Header;
pub use transactions::{Transaction, TransactionalProducer};

use crate::config::Properties;
use crate::error::{Error, ErrorKind, Result, check};
use crate::machine::metadata::Topic;
use crate::machine::producer::{ProducerMachine, Settled, Verdict};
use crate::net::cluster::{Cluster, Topics};
use bulk::BulkCompletion;
use choice::PartitionChooser;
use transaction_state::TransactionState;
use troubles::LastErrors;

/// A record to be sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    /// The topic to send the record to.
    pub topic: String,
    /// The partition; `None` lets the producer choose.
    pub partition: Option<i32>,
    /// The record's key.
    pub key: Option<Vec<u8>>,
    /// The value; `None` is a tombstone in a compacted topic.
    pub value: Option<Vec<u8>>,
    /// The record's headers, in order.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
    /// The record's timestamp in milliseconds since 1970; `None` uses the current time.
    pub timestamp: Option<i64>,
}

impl Record {
    /// Creates a record without a key.
    #[must_use]
    pub fn new(topic: &str, value: impl Into<Vec<u8>>) -> Record {
        Record { topic: topic.to_owned(), value: Some(value.into()), ..Record::default() }
    }

    /// The same record with a key.
    #[must_use]
    pub fn with_key(mut self, key: impl Into<Vec<u8>>) -> Record {
        self.key = Some(key.into());
        self
    }

    /// The same record with one more header.
    #[must_use]
    pub fn with_header(mut self, name: &str, value: impl Into<Vec<u8>>) -> Record {
        self.headers.push((name.to_owned(), Some(value.into())));
        self
    }

    /// Sets the partition to which the record is sent.
    #[must_use]
    pub fn with_partition(mut self, partition: i32) -> Record {
        self.partition = Some(partition);
        self
    }

    /// The same record with a timestamp, in milliseconds since 1970.
    #[must_use]
    pub fn with_timestamp(mut self, timestamp_ms: i64) -> Record {
        self.timestamp = Some(timestamp_ms);
        self
    }
}

/// The partition, offset and timestamp of a written record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordMetadata {
    /// The topic that the record was written to.
    pub topic: String,
    /// The partition that the record was written to.
    pub partition: i32,
    /// The offset; −1 if unknown (`acks=0`, or an earlier attempt had written the record).
    pub offset: i64,
    /// The timestamp in milliseconds; the broker's if the topic uses `LogAppendTime`.
    pub timestamp: i64,
}

type Callback = Box<dyn FnOnce(Result<RecordMetadata>)>;

enum Completion {
    Future(oneshot::Sender<Result<RecordMetadata>>),
    Callback(Callback),
    Bulk(Rc<BulkCompletion>),
}

/// The state kept for a record until it is acknowledged or fails.
struct PendingRecord {
    completion: Completion,
    timestamp: i64,
    /// The record's share of `buffer.memory`; `None` if `completion` holds the memory for several
    /// records together.
    _memory: Option<Permit>,
}

/// A future for a record's acknowledgement. Dropping it does not cancel the send.
#[derive(Debug)]
#[must_use = "the record's fate is told here"]
pub struct Delivery(oneshot::Receiver<Result<RecordMetadata>>);

impl Future for Delivery {
    type Output = Result<RecordMetadata>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let lost = |_| Error::closed().with_written(true);
        Pin::new(&mut self.0)
            .poll(context)
            .map(|outcome| outcome.map_err(lost).and_then(|outcome| outcome))
    }
}

/// The state shared by the handles and the sender task.
struct Core {
    cluster: Cluster,
    config: ProducerConfig,
    machine: RefCell<ProducerMachine<PendingRecord>>,
    choice: RefCell<PartitionChooser>,
    memory: Permits,
    /// Wakes the sender task.
    wake: Notify,
    /// Notified when a batch completes.
    settled: Notify,
    closing: Cell<bool>,
    /// Whether new records are rejected. Accepted records are still sent.
    refusing: Cell<bool>,
    /// The condition that must hold for batches to be sent; see [`Producer::send_only_while`].
    may_send: RefCell<Option<Box<dyn Fn() -> bool>>>,
    /// Set when a batch becomes full. The next send then yields to the sender task, so that a loop
    /// that never waits does not fill `buffer.memory` before the first batch is sent.
    full: Cell<bool>,
    /// The fatal error that prevents all further sends.
    fatal: RefCell<Option<Error>>,
    /// The transient errors that currently delay sends.
    troubles: RefCell<LastErrors>,
    /// The transaction state, if the producer has a `transactional.id`.
    transaction: Option<TransactionState>,
    counters: RefCell<ProducerCounters>,
}

/// A producer. Cheap to clone; bound to the core on which it was created.
#[derive(Clone)]
pub struct Producer {
    core: Rc<Core>,
    _guard: Rc<Guard>,
}

struct Guard(Rc<Core>);

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.closing.set(true);
        self.0.wake.notify_one();
    }
}

impl Producer {
    /// A producer with this configuration; connections are made when they are needed.
    #[must_use]
    pub fn new(runtime: &Runtime, config: ProducerConfig) -> Producer {
        Producer::build(runtime, config, None)
    }

    fn build(
        runtime: &Runtime,
        config: ProducerConfig,
        transaction: Option<TransactionState>,
    ) -> Producer {
        let core = Rc::new(Core {
            cluster: Cluster::new(runtime, config.client.clone())
                .counted_in(&crate::traffic::PRODUCERS),
            machine: RefCell::new(match transaction {
                Some(_) => ProducerMachine::transactional(config.limits),
                None => ProducerMachine::new(config.limits),
            }),
            choice: RefCell::new(PartitionChooser::new(
                config.partitioner,
                config.ignore_keys,
                config.limits.batch_size,
            )),
            memory: Permits::new(config.buffer_memory),
            wake: Notify::new(),
            settled: Notify::new(),
            closing: Cell::new(false),
            refusing: Cell::new(false),
            may_send: RefCell::default(),
            full: Cell::new(false),
            fatal: RefCell::default(),
            troubles: RefCell::default(),
            transaction,
            counters: RefCell::default(),
            config,
        });

        runtime.spawn_detached("producer-sender", sender::run(core.clone()));
        Producer { _guard: Rc::new(Guard(core.clone())), core }
    }

    /// Creates a producer like [`Producer::new`], from Kafka properties. Configuration warnings are
    /// logged.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] with Apache Kafka's message.
    pub fn from_properties(runtime: &Runtime, properties: &Properties) -> Result<Producer> {
        let (config, warnings) = ProducerConfig::from_properties(properties)?;
        for warning in warnings {
            tracing::warn!("{warning}");
        }
        Ok(Producer::new(runtime, config))
    }

    /// Sends a record and waits for its acknowledgement.
    ///
    /// # Errors
    /// The send fails. [`Error::may_have_been_written`] reports whether the record may be in the
    /// log regardless.
    pub async fn send(&self, record: Record) -> Result<RecordMetadata> {
        self.enqueue(record).await?.await
    }

    /// Appends a record to a batch. The [`Delivery`] completes with the acknowledgement.
    ///
    /// # Errors
    /// The record could not be appended to a batch, and will not be sent.
    pub async fn enqueue(&self, record: Record) -> Result<Delivery> {
        self.enqueue_ref(record.borrow_with(&record.header_refs())).await
    }

    /// Appends a record with borrowed bytes to a batch; see [`Producer::enqueue`].
    ///
    /// # Errors
    /// As [`Producer::enqueue`].
    pub async fn enqueue_ref(&self, record: RecordRef<'_>) -> Result<Delivery> {
        let (sender, receiver) = oneshot::channel();
        self.core.place(&record, Completion::Future(sender)).await?;
        Ok(Delivery(receiver))
    }

    /// Appends a record to a batch and calls `callback` with the result. A partition's callbacks
    /// run in record order.
    ///
    /// # Errors
    /// As [`Producer::enqueue`]; the callback is then not called.
    pub async fn send_with(
        &self,
        record: Record,
        callback: impl FnOnce(Result<RecordMetadata>) + 'static,
    ) -> Result<()> {
        self.send_ref_with(record.borrow_with(&record.header_refs()), callback).await
    }

    /// Appends a record with borrowed bytes to a batch; see [`Producer::send_with`].
    ///
    /// # Errors
    /// As [`Producer::enqueue`]; the callback is then not called.
    pub async fn send_ref_with(
        &self,
        record: RecordRef<'_>,
        callback: impl FnOnce(Result<RecordMetadata>) + 'static,
    ) -> Result<()> {
        self.core.place(&record, Completion::Callback(Box::new(callback))).await
    }

    /// The partitions of a topic. The topic is created if the broker auto-creates topics.
    ///
    /// # Errors
    /// The topic's metadata is not available within `max.block.ms`.
    #[boxed]
    pub async fn partitions_for(&self, topic: &str) -> Result<Topic> {
        let deadline = self.core.cluster.after_ms(self.core.config.max_block_ms);
        self.core.learn(topic, None, deadline).await?;
        let metadata = self.core.cluster.inner.metadata.borrow();
        metadata
            .topic(topic)
            .cloned()
            .ok_or_else(|| Error::api(ErrorCode::UnknownTopicOrPartition, None))
    }

    /// The last retriable error with which a leader rejected a batch, until that partition accepts
    /// one again. It explains why a send or a flush is waiting.
    #[must_use]
    pub fn last_refusal(&self) -> Option<(headwater_base::TopicPartition, Error)> {
        self.core.troubles.borrow().refusal.clone()
    }

    /// Sends all enqueued records without lingering, and waits until each is acknowledged or has
    /// failed.
    pub async fn flush(&self) {
        let before = self.core.machine.borrow_mut().flush();
        self.core.wake.notify_one();
        loop {
            let settled = self.core.settled.notified();
            if self.core.machine.borrow().is_flushed(before) {
                return;
            }
            settled.await;
        }
    }

    /// Rejects new records, waits for the pending ones to complete, and closes the connections.
    /// With an unresponsive broker this takes `delivery.timeout.ms`. To stop sooner, wrap the call
    /// in a timeout and drop the producer, which fails the pending records.
    #[boxed]
    pub async fn close(&self) {
        self.core.refusing.set(true);
        self.flush().await;
        self.core.closing.set(true);
        self.core.wake.notify_one();
    }

    /// Checks `condition` before each attempt to send records. Once it is false the producer
    /// closes, and all records that are not acknowledged fail. A writer that holds a lease uses
    /// this so that it sends nothing after a pause that has outlasted the lease.
    pub fn send_only_while(&self, condition: impl Fn() -> bool + 'static) {
        self.core.may_send.replace(Some(Box::new(condition)));
    }
}

impl Core {
    fn check_open(&self) -> Result<()> {
        if let Some(error) = &*self.fatal.borrow() {
            return Err(error.clone());
        }
        if self.closing.get() || self.refusing.get() { Err(Error::closed()) } else { Ok(()) }
    }

    fn check_size(&self, size: usize) -> Result<()> {
        let max_request_size = self.config.limits.max_request_size;
        let limit = if size > max_request_size {
            format!("{max_request_size}, which is the value of the max.request.size")
        } else if size as u64 > self.config.buffer_memory {
            "the total memory buffer you have configured with the buffer.memory".to_owned()
        } else {
            return Ok(());
        };

        let message = format!(
            "The message is {size} bytes when serialized which is larger than {limit} \
             configuration."
        );
        Err(Error::new(ErrorKind::RecordTooLarge, message))
    }

    fn knows(&self, topic: &str, partition: i32) -> bool {
        let metadata = self.cluster.inner.metadata.borrow();
        metadata.topic(topic).is_some_and(|topic| topic.partition(partition).is_some())
    }

    /// Requests metadata until it contains the topic and the given partition.
    #[boxed]
    async fn learn(&self, topic: &str, partition: Option<i32>, deadline: Tick) -> Result<()> {
        let name = topic.to_owned();
        let known = || match partition {
            Some(partition) => self.knows(topic, partition),
            None => self
                .cluster
                .inner
                .metadata
                .borrow()
                .topic(topic)
                .is_some_and(|it| !it.partitions.is_empty()),
        };

        let attempt = async || {
            let topics = Topics::Named(vec![name.clone()]);
            let response = self.cluster.refresh(&topics, true, deadline).await?;
            for it in &response.topics {
                check(it.error_code).map_err(|error| match error.code() {
                    Some(code @ ErrorCode::InvalidTopicException) => {
                        Error::api(code, Some(format!("Invalid topics: [{name}]")))
                    }
                    _ => error,
                })?;
            }
            if known() { Ok(()) } else { Err(Error::api(ErrorCode::UnknownTopicOrPartition, None)) }
        };

        if known() {
            return Ok(());
        }
        let outcome = self.cluster.attempts("metadata", deadline, attempt).await;
        outcome.map_err(|error| match (error.kind(), partition) {
            (ErrorKind::Timeout, Some(partition)) if partition != 0 && self.knows(topic, 0) => {
                let metadata = self.cluster.inner.metadata.borrow();
                let count = metadata.topic(topic).map_or(0, |topic| topic.partitions.len());
                Error::timeout(format!(
                    "Partition {partition} of topic {topic} with partition count {count} is not \
                     present in metadata after {} ms.",
                    self.config.max_block_ms
                ))
                .waiting_for_partition(&error)
            }
            (ErrorKind::Timeout, _) => Error::timeout(format!(
                "Topic {topic} not present in metadata after {} ms.",
                self.config.max_block_ms
            ))
            .caused_by(&error),
            _ => error,
        })
    }

    async fn reserve(&self, size: u64, deadline: Option<Tick>) -> Result<Permit> {
        if let Some(permit) = self.memory.try_acquire(size) {
            return Ok(permit);
        }
        let deadline = deadline.unwrap_or_else(|| self.cluster.after_ms(self.config.max_block_ms));
        // Wake the sender: batches do not linger while a send waits for memory.
        let acquire = self.memory.acquire(size);
        self.wake.notify_one();
        self.cluster.runtime().timeout_at(deadline, acquire).await.map_err(|_| {
            let error = Error::timeout(format!(
                "Failed to allocate {size} bytes within the configured max blocking time {} ms.",
                self.config.max_block_ms
            ));
            match self.troubles.borrow().of(None) {
                Some(cause) => error.caused_by(cause),
                None => error,
            }
        })
    }

    /// Adds the reason why an expired batch could not be sent to its error.
    fn explain(&self, settled: &mut Settled<PendingRecord>) {
        let leader = self.cluster.known_leader(&settled.topic, settled.partition);
        if let (Verdict::Failed { error, .. }, Some(cause)) =
            (&mut settled.verdict, self.troubles.borrow().of(leader))
        {
            *error = error.clone().caused_by(cause);
        }
    }

    /// Completes the futures and callbacks of a batch's records.
    fn tell(&self, settled: Settled<PendingRecord>) {
        let Settled { topic, partition, tickets, verdict } = settled;
        if let (Verdict::Failed { error, .. }, Some(transaction)) = (&verdict, &self.transaction) {
            transaction.fail(error);
        }

        match verdict {
            Verdict::Written { .. } => self.counters.borrow_mut().records += tickets.len() as u64,
            Verdict::Failed { .. } => {
                self.counters.borrow_mut().failed_records += tickets.len() as u64
            }
        }

        for (index, ticket) in tickets.into_iter().enumerate() {
            let PendingRecord { completion, timestamp, _memory } = ticket;
            drop(_memory);
            let written = match &verdict {
                Verdict::Written { base_offset, log_append_time } => Ok((
                    if *base_offset < 0 { -1 } else { base_offset + index as i64 },
                    if *log_append_time < 0 { timestamp } else { *log_append_time },
                )),
                Verdict::Failed { error, records } => Err(of_record(error, records, index)),
            };
            let metadata = |(offset, timestamp)| RecordMetadata {
                topic: topic.clone(),
                partition,
                offset,
                timestamp,
            };
            match completion {
                Completion::Future(sender) => {
                    let _ = sender.send(written.map(metadata));
                }
                Completion::Callback(callback) => callback(written.map(metadata)),
                Completion::Bulk(bulk) => bulk.settle(written),
            }
        }

        self.settled.notify_waiters();
    }
}

/// The error for one record of a rejected batch. Invalid records get their own message, and the
/// others a generic one.
fn of_record(error: &Error, records: &[(i32, Option<String>)], index: usize) -> Error {
    let Some(code) = error.code().filter(|_| !records.is_empty()) else { return error.clone() };
    let own = records.iter().find(|(bad, _)| usize::try_from(*bad) == Ok(index));
    let message = match own {
        Some((_, message)) => message.clone().unwrap_or_else(|| error.message().to_owned()),
        None => "Failed to append record because it was part of a batch which had one more more \
                 invalid records"
            .to_owned(),
    };
    let code = if own.is_some() { code } else { ErrorCode::InvalidRecord };
    Error::api(code, Some(message)).with_written(error.may_have_been_written())
}
