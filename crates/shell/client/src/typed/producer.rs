//! A producer for one typed topic.

use std::borrow::Borrow;

use super::TypedTopic;
use crate::error::Result;
use crate::producer::{Delivery, Producer, RecordMetadata};

/// Writes to a [`TypedTopic`]. Cheap to clone; several may share one [`Producer`].
///
/// ```no_run
/// use headwater_client::typed::{TypedProducer, TypedTopic, format::{Number, Text}};
/// # async fn f(producer: headwater_client::Producer) -> headwater_client::Result<()> {
/// let counts = TypedProducer::new(&producer, TypedTopic::<String, i64>::new("counts", Text, Number));
/// let place = counts.send("apples".to_owned(), 12).await?;
/// println!("{}-{} {}", place.topic, place.partition, place.offset);
/// # Ok(()) }
/// ```
pub struct TypedProducer<K, V> {
    producer: Producer,
    topic: TypedTopic<K, V>,
}

impl<K, V> Clone for TypedProducer<K, V> {
    fn clone(&self) -> TypedProducer<K, V> {
        TypedProducer { producer: self.producer.clone(), topic: self.topic.clone() }
    }
}

impl<K, V> TypedProducer<K, V> {
    /// Creates a typed producer that writes to the given topic through an existing producer.
    #[must_use]
    pub fn new(producer: &Producer, topic: TypedTopic<K, V>) -> TypedProducer<K, V> {
        TypedProducer { producer: producer.clone(), topic }
    }

    /// The typed topic, for building records that need more than a key and a value.
    #[must_use]
    pub fn topic(&self) -> &TypedTopic<K, V> {
        &self.topic
    }

    /// The underlying producer.
    #[must_use]
    pub fn producer(&self) -> &Producer {
        &self.producer
    }

    /// Sends a record and waits for its acknowledgement.
    ///
    /// # Errors
    /// As [`TypedTopic::record`] and [`Producer::send`].
    pub async fn send(&self, key: impl Borrow<K>, value: impl Borrow<V>) -> Result<RecordMetadata> {
        let record = self.topic.record(key, value)?;
        self.producer.send(record).await
    }

    /// Appends a record to a batch without waiting for its acknowledgement.
    ///
    /// # Errors
    /// As [`TypedTopic::record`] and [`Producer::enqueue`].
    pub async fn enqueue(&self, key: impl Borrow<K>, value: impl Borrow<V>) -> Result<Delivery> {
        let record = self.topic.record(key, value)?;
        self.producer.enqueue(record).await
    }

    /// Sends a record without value, which deletes the key from a compacted topic, and waits for
    /// its acknowledgement.
    ///
    /// # Errors
    /// As [`TypedProducer::send`].
    pub async fn send_tombstone(&self, key: impl Borrow<K>) -> Result<RecordMetadata> {
        let record = self.topic.record_of(Some(key.borrow()), None)?;
        self.producer.send(record).await
    }
}
