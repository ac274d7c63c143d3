//! Asynchronous formats with access to headers, such as those of a schema registry.

use std::future::Future;
use std::sync::Arc;

use super::{Deserializer, Part, ReadError, Serializer, TypedRecord, Unfit, Unreadable};
use crate::consumer::ConsumedRecord;
use crate::error::{Error, ErrorKind, Result};
use crate::producer::Record;

/// The headers of a record, in their order.
pub type Headers = Vec<(String, Option<Vec<u8>>)>;

/// Identifies the key or value that is being serialized or deserialized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Field<'a> {
    /// The record's topic.
    pub topic: &'a str,
    /// Whether the field is the key or the value.
    pub part: Part,
}

impl<'a> Field<'a> {
    /// Identifies the record part (key or value) and the topic for a serializer or deserializer
    /// call.
    #[must_use]
    pub fn new(topic: &'a str, part: Part) -> Field<'a> {
        Field { topic, part }
    }
}

/// An error from an asynchronous serializer or deserializer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FormatError {
    /// The data does not fit the format. Another attempt would fail too.
    Unfit(Unfit),
    /// Something that the format needs has failed, such as a request for a schema. The record
    /// itself may be fine, so a reader should try again and not skip it.
    Failed(Error),
}

impl From<Unfit> for FormatError {
    fn from(unfit: Unfit) -> FormatError {
        FormatError::Unfit(unfit)
    }
}

impl From<Error> for FormatError {
    fn from(error: Error) -> FormatError {
        FormatError::Failed(error)
    }
}

/// A [`Serializer`] that can wait, and can read and add headers. Implement it with `async fn`.
pub trait AsyncSerializer<T: ?Sized> {
    /// Serializes `value` as a record's key or value.
    fn encode(
        &self,
        field: Field<'_>,
        value: &T,
        headers: &mut Headers,
    ) -> impl Future<Output = std::result::Result<Vec<u8>, FormatError>> + Send;
}

/// A [`Deserializer`] that can wait, and can read headers. Implement it with `async fn`. It is not
/// called for null.
pub trait AsyncDeserializer<T> {
    /// Deserializes a record's key or value from `bytes`.
    fn decode(
        &self,
        field: Field<'_>,
        bytes: &[u8],
        headers: &Headers,
    ) -> impl Future<Output = std::result::Result<T, FormatError>> + Send;
}

/// Adapts a [`Serializer`] or a [`Deserializer`] to an [`AsyncTopic`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Immediate<F>(pub F);

impl<T: ?Sized + Sync, F: Serializer<T> + Sync> AsyncSerializer<T> for Immediate<F> {
    async fn encode(
        &self,
        field: Field<'_>,
        value: &T,
        _: &mut Headers,
    ) -> std::result::Result<Vec<u8>, FormatError> {
        Ok(self.0.serialize(field.topic, value)?)
    }
}

impl<T, F: Deserializer<T> + Sync> AsyncDeserializer<T> for Immediate<F> {
    async fn decode(
        &self,
        field: Field<'_>,
        bytes: &[u8],
        _: &Headers,
    ) -> std::result::Result<T, FormatError> {
        Ok(self.0.deserialize(field.topic, bytes)?)
    }
}

/// A [`TypedTopic`](super::TypedTopic) with asynchronous serializers and deserializers. It builds
/// records for any producer and decodes the records of any [`Batch`](crate::Batch), on any thread.
#[derive(Clone, Debug)]
pub struct AsyncTopic<KeyFormat, ValueFormat> {
    name: Arc<str>,
    key: KeyFormat,
    value: ValueFormat,
}

impl<KeyFormat, ValueFormat> AsyncTopic<KeyFormat, ValueFormat> {
    /// The topic of this name, with the formats of its keys and values.
    #[must_use]
    pub fn new(name: &str, key: KeyFormat, value: ValueFormat) -> Self {
        AsyncTopic { name: Arc::from(name), key, value }
    }

    /// The topic name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Serializes `key` and `value` into a producer record for this topic.
    ///
    /// # Errors
    /// As [`AsyncTopic::record_of`].
    pub async fn record<K: ?Sized, V: ?Sized>(&self, key: &K, value: &V) -> Result<Record>
    where
        KeyFormat: AsyncSerializer<K>,
        ValueFormat: AsyncSerializer<V>,
    {
        self.record_of(Some(key), Some(value), Headers::new()).await
    }

    /// Serializes a key and a value into a record, with `headers` and any headers that the
    /// serializers add. A `None` value makes a tombstone.
    ///
    /// # Errors
    /// [`ErrorKind::Serialization`] if the key or the value does not fit, or the error of
    /// [`FormatError::Failed`].
    pub async fn record_of<K: ?Sized, V: ?Sized>(
        &self,
        key: Option<&K>,
        value: Option<&V>,
        headers: Headers,
    ) -> Result<Record>
    where
        KeyFormat: AsyncSerializer<K>,
        ValueFormat: AsyncSerializer<V>,
    {
        let failed = |part: &str, error| match error {
            FormatError::Unfit(why) => Error::new(
                ErrorKind::Serialization,
                format!("Can't convert {part} for topic {}: {why}", self.name),
            ),
            FormatError::Failed(error) => error,
        };

        let mut record = Record { topic: self.name.to_string(), headers, ..Record::default() };
        if let Some(key) = key {
            let bytes =
                self.key.encode(Field::new(&self.name, Part::Key), key, &mut record.headers).await;
            record.key = Some(bytes.map_err(|error| failed("key", error))?);
        }
        if let Some(value) = value {
            let bytes = self
                .value
                .encode(Field::new(&self.name, Part::Value), value, &mut record.headers)
                .await;
            record.value = Some(bytes.map_err(|error| failed("value", error))?);
        }

        Ok(record)
    }

    /// Deserializes a consumed record.
    ///
    /// # Errors
    /// [`ReadError::Unreadable`] if its key or its value does not fit. [`ReadError::Client`] for
    /// [`FormatError::Failed`]; the same record can be read again then.
    pub async fn read<K, V>(
        &self,
        record: &ConsumedRecord<'_>,
    ) -> std::result::Result<TypedRecord<K, V>, ReadError>
    where
        KeyFormat: AsyncDeserializer<K>,
        ValueFormat: AsyncDeserializer<V>,
    {
        let failed = |part, error| match error {
            FormatError::Unfit(Unfit(why)) => {
                ReadError::Unreadable(Unreadable { part, why, record: Box::new(record.to_owned()) })
            }
            FormatError::Failed(error) => ReadError::Client(error),
        };

        let headers = record.owned_headers();
        let (mut key, mut value) = (None, None);
        if let Some(bytes) = record.key() {
            let decoded =
                self.key.decode(Field::new(record.topic, Part::Key), bytes, &headers).await;
            key = Some(decoded.map_err(|error| failed(Part::Key, error))?);
        }
        if let Some(bytes) = record.value() {
            let decoded =
                self.value.decode(Field::new(record.topic, Part::Value), bytes, &headers).await;
            value = Some(decoded.map_err(|error| failed(Part::Value, error))?);
        }

        let partition = record.partition;
        let offset = record.offset();
        let timestamp = record.timestamp();
        Ok(TypedRecord { key, value, partition, offset, timestamp, headers })
    }
}
