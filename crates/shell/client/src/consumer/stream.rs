//! Adapts a consumer to an asynchronous [`Stream`] that yields one record at a time.

use std::borrow::Borrow;
use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_core::Stream;

use super::records::{ConsumedRecord, OwnedRecord};
use super::{Consumer, Core};
use crate::error::Result;
use crate::machine::decode::StoredRecord;

/// The maximum time that the record stream waits for records before it checks again for rebalance
/// work.
const LOOK: Duration = Duration::from_secs(1);

/// A record without a lifetime, like [`OwnedRecord`], that shares the response buffer with the
/// other records of its fetch. Nothing is copied, and the whole buffer stays in memory while one
/// record is kept.
#[derive(Clone, Debug)]
pub struct SharedRecord {
    pub(super) topic: Arc<str>,
    pub(super) partition: i32,
    pub(super) located: StoredRecord,
}

impl SharedRecord {
    pub(crate) fn new(topic: Arc<str>, partition: i32, located: StoredRecord) -> SharedRecord {
        SharedRecord { topic, partition, located }
    }

    /// Builds a record for tests, as if it had been fetched from this partition and offset.
    #[cfg(test)]
    pub(crate) fn sample(
        (topic, partition): (&str, i32),
        offset: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
    ) -> SharedRecord {
        use headwater_base::Offset;
        use headwater_records::{BatchBuilder, BatchOptions, Scratch};
        let options = BatchOptions { base_offset: Offset(offset), ..BatchOptions::default() };
        let mut builder = BatchBuilder::new(options);
        builder.append(7, key, value, &[]);
        let bytes = builder.build();
        let range = 0..bytes.len();
        let mut fetched =
            crate::machine::decode::BatchReader::new(Arc::new(bytes), range, offset, None, true);
        let located = fetched.take_one(&mut Scratch::new()).unwrap().unwrap();
        SharedRecord { topic: Arc::from(topic), partition, located }
    }

    /// A borrowed view of the record.
    #[must_use]
    pub fn record(&self) -> ConsumedRecord<'_> {
        ConsumedRecord { topic: &self.topic, partition: self.partition, located: &self.located }
    }

    /// Returns a shared reference to the record's topic name, which avoids copying the string.
    pub(crate) fn shared_topic(&self) -> Arc<str> {
        Arc::clone(&self.topic)
    }

    /// The topic.
    #[must_use]
    pub fn topic(&self) -> &str {
        &self.topic
    }

    /// The partition that the record was read from.
    #[must_use]
    pub fn partition(&self) -> i32 {
        self.partition
    }

    /// The record's offset.
    #[must_use]
    pub fn offset(&self) -> i64 {
        self.located.offset
    }

    /// The record's key.
    #[must_use]
    pub fn key(&self) -> Option<&[u8]> {
        self.record().key()
    }

    /// The value; `None` is a tombstone in a compacted topic.
    #[must_use]
    pub fn value(&self) -> Option<&[u8]> {
        self.record().value()
    }

    /// An owned copy of the record, which does not keep its fetch buffer in memory.
    #[must_use]
    pub fn to_owned(&self) -> OwnedRecord {
        self.record().to_owned()
    }
}

/// The stream of records returned by [`Consumer::stream`] and [`Consumer::into_stream`]. It ends
/// only when the consumer is closed.
///
/// The position advances with each returned record and never beyond it, so a pending read or the
/// stream itself may be dropped at any time. [`Consumer::commit`] covers the returned records;
/// auto-commit does once the next record is requested. An error does not end the stream: a
/// partition's error is returned once, and the other partitions continue.
pub struct RecordStream<C> {
    consumer: C,
    /// The future that wakes the stream when records may have arrived; set only while no record is
    /// available.
    waiting: Option<Pin<Box<dyn Future<Output = ()>>>>,
}

impl<C> fmt::Debug for RecordStream<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecordStream")
    }
}

impl Consumer {
    /// The records as a [`Stream`]. The consumer remains usable, for example to pause, read
    /// positions or commit. Polls and streams may be mixed; each record is returned once.
    ///
    /// ```no_run
    /// # async fn f(consumer: headwater_client::Consumer) -> headwater_client::Result<()> {
    /// let mut records = consumer.stream();
    /// while let Some(record) = records.next().await {
    ///     let record = record?;
    ///     println!("{}-{} {}", record.topic(), record.partition(), record.offset());
    ///     consumer.commit().await?; // this record, and all before it in its partition
    /// }
    /// # Ok(()) }
    /// ```
    pub fn stream(&self) -> RecordStream<&Consumer> {
        RecordStream { consumer: self, waiting: None }
    }

    /// As [`Consumer::stream`], but the stream owns the consumer, and dropping it leaves the group.
    #[must_use]
    pub fn into_stream(self) -> RecordStream<Consumer> {
        RecordStream { consumer: self, waiting: None }
    }
}

impl<C: Borrow<Consumer>> RecordStream<C> {
    /// The next record, without the need for a `StreamExt` trait. Cancel-safe.
    pub async fn next(&mut self) -> Option<Result<SharedRecord>>
    where
        C: Unpin,
    {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }

    /// The consumer that this stream reads from.
    pub fn consumer(&self) -> &Consumer {
        self.consumer.borrow()
    }

    /// Returns the consumer, for example to close it.
    pub fn into_consumer(self) -> C {
        self.consumer
    }
}

impl<C: Borrow<Consumer> + Unpin> Stream for RecordStream<C> {
    type Item = Result<SharedRecord>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = &mut *self;
        let core = &this.consumer.borrow().core;
        loop {
            if let Some(waiting) = &mut this.waiting {
                if waiting.as_mut().poll(context).is_pending() {
                    return Poll::Pending;
                }
                this.waiting = None;
            }
            if core.closing.get() {
                return Poll::Ready(None);
            }
            if core.gave.take() {
                // All records of a fetch have been returned. Yield to the executor, so that the
                // next fetch can start even if the consuming task never waits.
                context.waker().wake_by_ref();
                return Poll::Pending;
            }
            core.commit_when_due();
            core.run_rebalance_steps(false);
            match core.next_record() {
                Ok(Some(record)) => return Poll::Ready(Some(Ok(record))),
                Err(error) => return Poll::Ready(Some(Err(error))),
                Ok(None) => this.waiting = Some(Box::pin(core.clone().wait())),
            }
        }
    }
}

impl Core {
    /// Waits until a record may be available or the rebalance steps are due.
    async fn wait(self: Rc<Self>) {
        let until = self.cluster.now() + LOOK;
        let arrived = self.arrived.notified();
        if self.has_news() {
            return;
        }
        // Ignore whether the wait timed out; the caller checks for records again in either case.
        let _ = self.cluster.runtime().timeout_at(until, arrived).await;
    }
}
