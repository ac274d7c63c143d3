//! Transactions of a task on any thread and executor.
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
use super::producer::{ProducerBuilder, SharedDelivery, Waiting};
use crate::consumer::{GroupMetadata, Offsets};
use crate::error::{Error, Result};
use crate::producer::{Record, RecordMetadata, RecordRef, Transaction, TransactionalProducer};

/// Steps of a transaction on their way to the thread.
const STEPS: usize = 1_024;

type Done = oneshot::Sender<Result<()>>;

/// What happens in a transaction, in this order.
enum Step {
    Record(Box<Record>, Waiting),
    Packed(PackedRecord, Waiting),
    Offsets(GroupMetadata, Offsets, Done),
    Commit(Done),
    Abort(Done),
}

/// A transaction is to begin. Its steps come afterwards; one whose steps end without a commit is aborted.
struct Begin {
    steps: mpsc::Receiver<Step>,
    begun: Done,
}

/// A [`TransactionalProducer`] on a [`ClientThread`], for a task on any thread and executor. There is one at a time with its
/// `transactional.id`: the next one fences it.
pub struct SharedTransactionalProducer {
    begins: mpsc::Sender<Begin>,
    /// Its other end goes when the connections are closed.
    closed: oneshot::Receiver<()>,
    /// Keeps the thread.
    _thread: ClientThread,
}

impl fmt::Debug for SharedTransactionalProducer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedTransactionalProducer")
    }
}

impl ProducerBuilder {
    /// A producer that writes in transactions (`transactional.id`). Waits until the id is this producer's: what another one with this
    /// id has left open is aborted.
    ///
    /// # Errors
    /// As [`TransactionalProducer::from_properties`], and [`crate::ErrorKind::IllegalState`] when the system gives no thread.
    #[boxed(Send + Sync)]
    pub async fn build_transactional(self, id: &str) -> Result<SharedTransactionalProducer> {
        let builder = self.set("transactional.id", id);
        let thread = builder.options.thread_or_common()?;
        let (begins, waiting) = mpsc::channel(1);
        let (made, is_made) = oneshot::channel();
        let (open, closed) = oneshot::channel::<()>();
        thread.begin(move |runtime| async move {
            let _open = open;
            let producer = TransactionalProducer::from_settings(&runtime, builder.options.settings).await;
            match producer {
                Ok(producer) => {
                    // Whoever asked may have lost interest: nothing begins then.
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
    /// As [`TransactionalProducer::begin`].
    ///
    /// # Errors
    /// As there.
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
        // It is never sent: the task has ended.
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
    /// As [`Transaction::send`].
    ///
    /// # Errors
    /// As there. The transaction can then only be aborted.
    pub async fn send(&self, record: Record) -> Result<RecordMetadata> {
        self.enqueue(record).await?.await
    }

    /// Hands a record over; waits only while many others are on their way. Whether it found its place and was written comes with
    /// the delivery, which may be dropped: `commit` waits for all records.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`]: nothing was or will be sent of it.
    pub async fn enqueue(&self, record: Record) -> Result<SharedDelivery> {
        let (waiting, delivery) = Waiting::new();
        self.steps.send(Step::Record(Box::new(record), waiting)).await.map_err(|_| Error::closed())?;
        Ok(delivery)
    }

    /// As [`SharedTransaction::enqueue`], for a record that borrows its bytes.
    ///
    /// # Errors
    /// As there.
    pub async fn enqueue_ref(&self, record: RecordRef<'_>) -> Result<SharedDelivery> {
        let (waiting, delivery) = Waiting::new();
        self.steps
            .send(Step::Packed(PackedRecord::new(record), waiting))
            .await
            .map_err(|_| Error::closed())?;
        Ok(delivery)
    }

    /// As [`Transaction::send_offsets`], with [`super::SharedConsumer::group_metadata`] and [`super::SharedConsumer::positions`].
    ///
    /// # Errors
    /// As there. The transaction can then only be aborted.
    pub async fn send_offsets(&self, group: &GroupMetadata, offsets: Offsets) -> Result<()> {
        let group = group.clone();
        self.step(|done| Step::Offsets(group, offsets, done)).await
    }

    /// As [`Transaction::commit`]. Dropping the future may leave the commit going on.
    ///
    /// # Errors
    /// As there.
    pub async fn commit(self) -> Result<()> {
        self.step(Step::Commit).await
    }

    /// As [`Transaction::abort`].
    ///
    /// # Errors
    /// As there.
    pub async fn abort(self) -> Result<()> {
        self.step(Step::Abort).await
    }

    async fn step(&self, make: impl FnOnce(Done) -> Step) -> Result<()> {
        let (done, is_done) = oneshot::channel();
        self.steps.send(make(done)).await.map_err(|_| Error::closed())?;
        is_done.await.map_err(|_| Error::closed().with_written(true))?
    }
}

/// The task that has the producer.
async fn serve(mut producer: TransactionalProducer, mut begins: mpsc::Receiver<Begin>) {
    while let Some(Begin { steps, begun }) = begins.recv().await {
        match producer.begin().await {
            // Whoever asked may have lost interest: the steps have ended then.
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
