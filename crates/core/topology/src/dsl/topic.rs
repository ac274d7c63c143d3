//! Topics with typed keys and values.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use crate::format::Format;
use crate::graph::AnyTopic;
use crate::record::Data;

/// A topic with keys `K` and values `V`: its name, its formats, and how it is read and written.
pub struct Topic<K, V>(AnyTopic, PhantomData<(K, V)>);

impl<K: Data, V: Data> Topic<K, V> {
    /// Describes a topic that uses the records' own timestamps and is partitioned by key.
    pub fn new(name: &str, key: impl Format<K>, value: impl Format<V>) -> Self {
        Topic(AnyTopic::new(name, super::formats(key, value)), PhantomData)
    }

    /// The topic name.
    pub fn name(&self) -> &str {
        &self.0.name
    }

    /// Returns a copy of this topic definition with a different name, and the same formats and
    /// settings.
    #[must_use]
    pub fn named(&self, name: &str) -> Self {
        Topic(AnyTopic { name: name.to_owned(), ..self.0.clone() }, PhantomData)
    }

    /// Sets a timestamp extractor that reads each consumed record's value. A tombstone keeps its
    /// record timestamp. A negative timestamp drops the record.
    #[must_use]
    pub fn timestamps(self, extract: impl Fn(&V) -> i64 + Send + Sync + 'static) -> Self {
        self.timestamp_extractor(move |_, value, own, _| value.map_or(own, &extract))
    }

    /// For reading: computes each record's timestamp from its key, its value, its own timestamp,
    /// and the largest timestamp of its partition so far (−1 at first). A negative result drops the
    /// record.
    #[must_use]
    pub fn timestamp_extractor(
        mut self,
        extract: impl Fn(Option<&K>, Option<&V>, i64, i64) -> i64 + Send + Sync + 'static,
    ) -> Self {
        self.0.extractor = Some(Arc::new(move |record, partition_time| {
            extract(record.typed_key(), record.typed_value(), record.timestamp, partition_time)
        }));
        self
    }

    /// Sets a custom partitioner: a record's partition is the result of `choose` modulo the number
    /// of partitions.
    #[must_use]
    pub fn partitioner(
        mut self,
        choose: impl Fn(Option<&K>, Option<&V>) -> u32 + Send + Sync + 'static,
    ) -> Self {
        self.0.partitioner =
            Some(Arc::new(move |record| choose(record.typed_key(), record.typed_value())));
        self
    }

    /// The type-erased form of this topic, for a [`Graph`](crate::graph::Graph).
    pub fn erased(&self) -> &AnyTopic {
        &self.0
    }
}

impl<K, V> Clone for Topic<K, V> {
    fn clone(&self) -> Self {
        Topic(self.0.clone(), PhantomData)
    }
}

impl<K, V> fmt::Debug for Topic<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Topic").field(&self.0.name).finish()
    }
}
