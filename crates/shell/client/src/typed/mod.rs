//! Topics whose keys and values have a type.
//!
//! A [`TypedTopic`] defines how keys and values are encoded: as [`Bytes`](format::Bytes),
//! [`Text`](format::Text), Java-compatible [`Number`](format::Number)s, [`Json`](format::Json)
//! through serde, or in a custom format ([`Serializer`], [`Deserializer`]). It encodes records for
//! a [`Producer`](crate::Producer) and decodes those of a [`Consumer`](crate::Consumer);
//! [`TypedProducer`] and [`TypedStream`] do so automatically. An [`AsyncTopic`] has asynchronous
//! formats with access to headers.
//!
//! A record that cannot be decoded becomes an [`Unreadable`] with its position and bytes. Reading
//! continues after it.
//!
//! ```
//! use headwater_client::typed::{TypedTopic, format::{Json, Text}};
//!
//! #[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize)]
//! struct Order { item: String, count: u32 }
//!
//! let orders = TypedTopic::<String, Order>::new("orders", Text, Json);
//! let order = Order { item: "tea".to_owned(), count: 2 };
//! let record = orders.record("customer-7".to_owned(), &order)?;
//! assert_eq!(record.value.as_deref(), Some(&br#"{"item":"tea","count":2}"#[..]));
//! # Ok::<(), headwater_client::Error>(())
//! ```

mod asynchronous;
pub mod format;
mod producer;
mod stream;

use std::borrow::Borrow;
use std::fmt;
use std::sync::Arc;

use headwater_base::{PartitionIndex, TopicPartition};

pub use asynchronous::{
    AsyncDeserializer, AsyncSerializer, AsyncTopic, Field, FormatError, Headers, Immediate,
};
pub use format::{Deserializer, Format, Serializer, Unfit};
pub use producer::TypedProducer;
pub use stream::{ReadError, TypedStream};

use crate::consumer::{Batch, ConsumedRecord, OwnedRecord};
use crate::error::{Error, ErrorKind, Result};
use crate::producer::Record;

/// A topic with keys of type `K` and values of type `V`. Cheap to clone, and may go to other
/// threads.
pub struct TypedTopic<K, V> {
    name: Arc<str>,
    key: Arc<dyn Format<K>>,
    value: Arc<dyn Format<V>>,
}

/// A record of a typed topic, as it was read.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TypedRecord<K, V> {
    /// The record's deserialized key, if it has one.
    pub key: Option<K>,
    /// The value; `None` is a tombstone in a compacted topic.
    pub value: Option<V>,
    /// The partition that the record was read from.
    pub partition: i32,
    /// The record's offset.
    pub offset: i64,
    /// The record's timestamp in milliseconds since 1970; −1 if it has none.
    pub timestamp: i64,
    /// The record's headers, in order.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

/// Selects a record's key or its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The record's key.
    Key,
    /// The record's value.
    Value,
}

/// A record that does not match its topic's formats (`RecordDeserializationException`). It counts
/// as consumed, so further reads skip it. To read it again, seek to [`Unreadable::place`] and its
/// offset.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub struct Unreadable {
    /// Whether it was the record's key or its value that could not be deserialized.
    pub part: Part,
    /// The deserializer's error message.
    pub why: String,
    /// The raw record, for example for a dead-letter topic.
    pub record: Box<OwnedRecord>,
}

impl Unreadable {
    /// The record's topic and partition.
    #[must_use]
    pub fn place(&self) -> TopicPartition {
        let partition = PartitionIndex(self.record.partition);
        TopicPartition { topic: self.record.topic.clone(), partition }
    }
}

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let OwnedRecord { topic, partition, offset, .. } = &*self.record;
        let part = if self.part == Part::Key { "KEY" } else { "VALUE" };
        write!(
            f,
            "Error deserializing {part} for partition {topic}-{partition} at offset {offset}: {}",
            self.why
        )
    }
}

impl From<Unreadable> for Error {
    fn from(unreadable: Unreadable) -> Error {
        Error::new(ErrorKind::Serialization, unreadable.to_string())
    }
}

impl<K, V> Clone for TypedTopic<K, V> {
    fn clone(&self) -> TypedTopic<K, V> {
        TypedTopic { name: self.name.clone(), key: self.key.clone(), value: self.value.clone() }
    }
}

impl<K, V> fmt::Debug for TypedTopic<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TypedTopic").field(&self.name).finish()
    }
}

impl<K, V> TypedTopic<K, V> {
    /// The topic of this name, with the formats of its keys and values.
    #[must_use]
    pub fn new(
        name: &str,
        key: impl Format<K> + 'static,
        value: impl Format<V> + 'static,
    ) -> TypedTopic<K, V> {
        TypedTopic { name: Arc::from(name), key: Arc::new(key), value: Arc::new(value) }
    }

    /// The topic name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Serializes a key and a value into a record for this topic. The caller can then set its
    /// partition, headers and timestamp.
    ///
    /// # Errors
    /// [`ErrorKind::Serialization`] if the key or the value cannot be serialized.
    pub fn record(&self, key: impl Borrow<K>, value: impl Borrow<V>) -> Result<Record> {
        self.record_of(Some(key.borrow()), Some(value.borrow()))
    }

    /// Serializes an optional key and an optional value into a record. A record without a value is
    /// a tombstone in a compacted topic.
    ///
    /// # Errors
    /// As [`TypedTopic::record`].
    pub fn record_of(&self, key: Option<&K>, value: Option<&V>) -> Result<Record> {
        let refuse = |part: &str, why: Unfit| {
            let message = format!("Can't convert {part} for topic {}: {why}", self.name);
            Error::new(ErrorKind::Serialization, message)
        };
        let key = key.map(|key| self.key.serialize(&self.name, key)).transpose();
        let value = value.map(|value| self.value.serialize(&self.name, value)).transpose();
        Ok(Record {
            topic: self.name.as_ref().to_owned(),
            key: key.map_err(|why| refuse("key", why))?,
            value: value.map_err(|why| refuse("value", why))?,
            ..Record::default()
        })
    }

    /// Deserializes a consumed record.
    ///
    /// # Errors
    /// [`Unreadable`] when its key or its value does not fit.
    pub fn read(
        &self,
        record: &ConsumedRecord<'_>,
    ) -> std::result::Result<TypedRecord<K, V>, Unreadable> {
        let unfit =
            |part, why: Unfit| Unreadable { part, why: why.0, record: Box::new(record.to_owned()) };
        let key = record.key().map(|bytes| self.key.deserialize(record.topic, bytes)).transpose();
        let key = key.map_err(|why| unfit(Part::Key, why))?;
        let value =
            record.value().map(|bytes| self.value.deserialize(record.topic, bytes)).transpose();
        let value = value.map_err(|why| unfit(Part::Value, why))?;
        Ok(TypedRecord {
            key,
            value,
            partition: record.partition,
            offset: record.offset(),
            timestamp: record.timestamp(),
            headers: record.owned_headers(),
        })
    }

    /// Reads this topic's records of a batch; those of other topics are left out.
    pub fn records(
        &self,
        batch: &Batch,
    ) -> impl Iterator<Item = std::result::Result<TypedRecord<K, V>, Unreadable>> {
        batch
            .records()
            .filter(|record| record.topic == &*self.name)
            .map(|record| self.read(&record))
    }
}

#[cfg(test)]
mod tests;
