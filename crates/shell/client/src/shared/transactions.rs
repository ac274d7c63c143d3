//! A transactional producer handle that can be used from any thread and any async executor.
//!
//! ```no_run
//! # use headwater_client::{Record, Result, shared::{SharedConsumer, SharedProducer}};
//! # async fn f(consumer: SharedConsumer) -> Result<()> {
//! let mut producer = SharedProducer::builder("localhost:9092").build_transactional("accounting").await?;
//! let accounting = tokio::spawn(async move {
//!     let transaction = producer.begin().await?;
//!     transaction.enqueue(Record::new("accounts", "ann -5")).await?;
//!     transaction.enqueue(Record::new("accounts", "bob +5")).await?;
//!     transaction.send_offsets(&consumer.group_metadata().await?, consumer.positions().await?).await?;
//!     transaction.commit().await
//! });
//! # accounting.await.unwrap()
//! # }
//! ```

use std::fmt;
use std::marker::PhantomData;

use headwater_macros::boxed;
use headwater_runtime::sync::{mpsc, oneshot};

use super::ClientThread;
use super::packed::PackedRecord;
use super::producer::{DeliverySender, ProducerBuilder, SharedDelivery};
use crate::consumer::{GroupMetadata, Offsets};
use crate::error::{Error, Result};
use crate::producer::{Record, RecordMetadata, RecordRef, Transaction, TransactionalProducer};

/// The capacity of a transaction's queue to the client thread.
const STEPS: usize = 1_024;

type Done = oneshot::Sender<Result<()>>;

/// An operation in a transaction. Operations run in queue order.
enum Step {
    Record(Box<Record>, DeliverySender),
    Packed(PackedRecord, DeliverySender),
    Offsets(GroupMetadata, Offsets, Done),
    Commit(Done),
    Abort(Done),
}

/// A request to the client thread to begin a transaction. The transaction's operations arrive on
/// the channel `steps`, and it is aborted if that channel closes without a commit.
struct Begin {
    steps: mpsc::Receiver<Step>,
    begun: Done,
}

/// A [`TransactionalProducer`] on a [`ClientThread`], for a task on any thread and executor. A
/// newer producer with the same `transactional.id` fences it.
pub struct SharedTransactionalProducer {
    begins: mpsc::Sender<Begin>,
    /// Completes when the producer has closed, which drops the sending end of this channel.
    closed: oneshot::Receiver<()>,
    /// Keeps the client thread alive.
    _thread: ClientThread,
}

impl fmt::Debug for SharedTransactionalProducer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedTransactionalProducer")
    }
}

impl ProducerBuilder {
    /// Builds a producer with this `transactional.id`. Waits until it is initialized, which aborts
    /// any open transaction of a previous producer with this id.
    ///
    /// # Errors
    /// As [`TransactionalProducer::from_properties`], and [`crate::ErrorKind::IllegalState`] if no
    /// thread can be started.
    #[boxed(Send + Sync)]
    pub async fn build_transactional(self, id: &str) -> Result<SharedTransactionalProducer> {
        let builder = self.set("transactional.id", id);
        let thread = builder.options.thread_or_common()?;
        let (begins, waiting) = mpsc::channel(1);
        let (made, is_made) = oneshot::channel();
        let (open, closed) = oneshot::channel::<()>();
        thread.begin(move |runtime| async move {
            let _open = open;
            let producer =
                TransactionalProducer::from_settings(&runtime, builder.options.settings).await;
            match producer {
                Ok(producer) => {
                    // Ignore a failed send: if the caller has dropped its future, no transaction
                    // begins and the producer closes.
                    let _ = made.send(Ok(()));
                    serve(producer, waiting).await;
                }
                Err(error) => drop(made.send(Err(error))),
            }
        })?;
        is_made.await.map_err(|_| Error::closed())??;
        Ok(SharedTransactionalProducer { begins, closed, _thread: thread })
    }
}

impl SharedTransactionalProducer {
    /// Begins a transaction, as [`TransactionalProducer::begin`] does.
    ///
    /// # Errors
    /// As [`TransactionalProducer::begin`].
    pub async fn begin(&mut self) -> Result<SharedTransaction<'_>> {
        let (sender, steps) = mpsc::channel(STEPS);
        let (begun, has_begun) = oneshot::channel();
        self.begins.send(Begin { steps, begun }).await.map_err(|_| Error::closed())?;
        has_begun.await.map_err(|_| Error::closed())??;
        Ok(SharedTransaction { steps: sender, _producer: PhantomData })
    }

    /// Closes the connections.
    pub async fn close(self) {
        drop(self.begins);
        // Wait for the producer task to end, which closes this channel without sending a value.
        let _ = self.closed.await;
    }
}

/// A transaction that is open: a [`Transaction`] for a task on any thread and executor.
#[must_use = "a transaction that is dropped is aborted"]
pub struct SharedTransaction<'p> {
    steps: mpsc::Sender<Step>,
    _producer: PhantomData<&'p mut SharedTransactionalProducer>,
}

impl fmt::Debug for SharedTransaction<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedTransaction")
    }
}

impl SharedTransaction<'_> {
    /// Sends a record in the transaction, as [`Transaction::send`] does.
    ///
    /// # Errors
    /// As [`Transaction::send`]. The transaction can then only be aborted.
    pub async fn send(&self, record: Record) -> Result<RecordMetadata> {
        self.enqueue(record).await?.await
    }

    /// Enqueues a record in the transaction, waiting only if the queue is full. The returned handle
    /// reports the delivery result. It need not be awaited, because `commit` waits for all records.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`]. The record is not sent.
    pub async fn enqueue(&self, record: Record) -> Result<SharedDelivery> {
        let (waiting, delivery) = DeliverySender::new();
        self.steps
            .send(Step::Record(Box::new(record), waiting))
            .await
            .map_err(|_| Error::closed())?;
        Ok(delivery)
    }

    /// Enqueues a record with borrowed bytes in the transaction; see
    /// [`SharedTransaction::enqueue`].
    ///
    /// # Errors
    /// As [`SharedTransaction::enqueue`].
    pub async fn enqueue_ref(&self, record: RecordRef<'_>) -> Result<SharedDelivery> {
        let (waiting, delivery) = DeliverySender::new();
        self.steps
            .send(Step::Packed(PackedRecord::new(record), waiting))
            .await
            .map_err(|_| Error::closed())?;
        Ok(delivery)
    }

    /// Commits a consumer's offsets with the transaction, like [`Transaction::send_offsets`]. The
    /// arguments come from [`super::SharedConsumer::group_metadata`] and
    /// [`super::SharedConsumer::positions`].
    ///
    /// # Errors
    /// As [`Transaction::send_offsets`]. The transaction can then only be aborted.
    pub async fn send_offsets(&self, group: &GroupMetadata, offsets: Offsets) -> Result<()> {
        let group = group.clone();
        self.step(|done| Step::Offsets(group, offsets, done)).await
    }

    /// Waits until all records are written and commits the transaction, like
    /// [`Transaction::commit`]. The commit may continue after the future is dropped.
    ///
    /// # Errors
    /// As [`Transaction::commit`].
    pub async fn commit(self) -> Result<()> {
        self.step(Step::Commit).await
    }

    /// Aborts the transaction, as [`Transaction::abort`] does.
    ///
    /// # Errors
    /// As [`Transaction::abort`].
    pub async fn abort(self) -> Result<()> {
        self.step(Step::Abort).await
    }

    async fn step(&self, make: impl FnOnce(Done) -> Step) -> Result<()> {
        let (done, is_done) = oneshot::channel();
        self.steps.send(make(done)).await.map_err(|_| Error::closed())?;
        is_done.await.map_err(|_| Error::closed().with_written(true))?
    }
}

/// The background task that owns the transactional producer and runs the callers' transactions one
/// at a time.
async fn serve(mut producer: TransactionalProducer, mut begins: mpsc::Receiver<Begin>) {
    while let Some(Begin { steps, begun }) = begins.recv().await {
        match producer.begin().await {
            // Run the transaction's operations. If the caller has dropped its future, their channel
            // is closed and the transaction is aborted.
            Ok(transaction) => {
                let _ = begun.send(Ok(()));
                take_steps(transaction, steps).await;
            }
            Err(error) => drop(begun.send(Err(error))),
        }
    }
    producer.close().await;
}

async fn take_steps(transaction: Transaction<'_>, mut steps: mpsc::Receiver<Step>) {
    while let Some(step) = steps.recv().await {
        match step {
            Step::Record(record, waiting) => {
                let (settled, refused) = waiting.told();
                if let Err(error) = transaction.send_with(*record, settled).await {
                    refused(error);
                }
            }
            Step::Packed(record, waiting) => {
                let (settled, refused) = waiting.told();
                let headers = record.header_refs();
                transaction
                    .send_ref_with(record.borrow_with(&headers), settled)
                    .await
                    .unwrap_or_else(refused);
            }
            Step::Offsets(group, offsets, done) => {
                let _ = done.send(transaction.send_offsets(&group, offsets).await);
            }
            Step::Commit(done) => return drop(done.send(transaction.commit().await)),
            Step::Abort(done) => return drop(done.send(transaction.abort().await)),
        }
    }
}
