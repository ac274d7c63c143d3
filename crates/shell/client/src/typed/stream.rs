//! A stream of a typed topic's records.

use std::borrow::Borrow;
use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_core::Stream;

use super::{TypedRecord, TypedTopic, Unreadable};
use crate::consumer::{Consumer, RecordStream};
use crate::error::Error;

/// An error while reading a typed record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// The consumer's error.
    Client(Error),
    /// A record does not match its topic's formats. The next read continues after it.
    Unreadable(Unreadable),
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ReadError::Client(error) => error.fmt(f),
            ReadError::Unreadable(unreadable) => unreadable.fmt(f),
        }
    }
}

impl From<ReadError> for Error {
    fn from(error: ReadError) -> Error {
        match error {
            ReadError::Client(error) => error,
            ReadError::Unreadable(unreadable) => unreadable.into(),
        }
    }
}

/// A stream of a [`TypedTopic`]'s records, with the guarantees of [`RecordStream`]. Records of the
/// consumer's other topics are skipped.
pub struct TypedStream<C, K, V> {
    records: RecordStream<C>,
    topic: TypedTopic<K, V>,
}

impl<K, V> TypedTopic<K, V> {
    /// Returns a stream of this topic's deserialized records, read by the given consumer.
    ///
    /// ```no_run
    /// use headwater_client::typed::{ReadError, TypedTopic, format::{Number, Text}};
    /// # async fn f(consumer: headwater_client::Consumer) -> headwater_client::Result<()> {
    /// let counts = TypedTopic::<String, i64>::new("counts", Text, Number);
    /// consumer.subscribe(&[counts.name()])?;
    /// let mut records = counts.stream(&consumer);
    /// while let Some(record) = records.next().await {
    ///     match record {
    ///         Ok(record) => println!("{:?} {:?}", record.key, record.value),
    ///         Err(ReadError::Unreadable(it)) => println!("left out: {it}"),
    ///         Err(ReadError::Client(error)) => return Err(error),
    ///     }
    /// }
    /// # Ok(()) }
    /// ```
    pub fn stream<'a>(&self, consumer: &'a Consumer) -> TypedStream<&'a Consumer, K, V> {
        TypedStream { records: consumer.stream(), topic: self.clone() }
    }

    /// As [`TypedTopic::stream`], but the stream owns the consumer.
    pub fn into_stream(&self, consumer: Consumer) -> TypedStream<Consumer, K, V> {
        TypedStream { records: consumer.into_stream(), topic: self.clone() }
    }
}

impl<C: Borrow<Consumer> + Unpin, K, V> TypedStream<C, K, V> {
    /// Waits for the next record. Cancel-safe.
    pub async fn next(&mut self) -> Option<Result<TypedRecord<K, V>, ReadError>> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }

    /// The consumer that this stream reads from.
    pub fn consumer(&self) -> &Consumer {
        self.records.consumer()
    }

    /// Returns the consumer, for example to close it.
    pub fn into_consumer(self) -> C {
        self.records.into_consumer()
    }
}

impl<C: Borrow<Consumer> + Unpin, K, V> Stream for TypedStream<C, K, V> {
    type Item = Result<TypedRecord<K, V>, ReadError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = &mut *self;
        loop {
            match ready!(Pin::new(&mut this.records).poll_next(context)) {
                None => return Poll::Ready(None),
                Some(Err(error)) => return Poll::Ready(Some(Err(ReadError::Client(error)))),
                Some(Ok(record)) if record.topic() != this.topic.name() => {}
                Some(Ok(record)) => {
                    let read = this.topic.read(&record.record());
                    let read = read.map_err(ReadError::Unreadable);
                    return Poll::Ready(Some(read));
                }
            }
        }
    }
}
