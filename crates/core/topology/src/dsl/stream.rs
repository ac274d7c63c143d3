//! Streams and their stateless operators.

use std::marker::PhantomData;
use std::sync::Arc;

use super::{GroupedStream, Handle, Table, Topic};
use crate::error::Result;
use crate::format::{AnyFormat, Format};
use crate::operator::Emitter;
use crate::processor::{Processor, StoreHandle};
use crate::record::{AnyRecord, Data, Record, Value};
use crate::store::Materialized;

/// A stream of records with keys `K` and values `V` (Java's `KStream`).
///
/// A record's key may be null, so user functions receive it as an `Option`. They are not called for
/// tombstones (null values): operators that keep the key forward a tombstone, and those that
/// compute a new key drop it. Use [`Stream::nullable`] to process tombstones.
pub struct Stream<'a, K, V> {
    pub(super) handle: Handle<'a>,
    types: PhantomData<(K, V)>,
}

impl<'a, K: Data, V: Data> Stream<'a, K, V> {
    pub(super) fn new(handle: Handle<'a>) -> Self {
        Stream { handle, types: PhantomData }
    }

    fn transform<K2: Data, V2: Data>(
        self,
        changes_keys: bool,
        transform: impl Fn(AnyRecord, &mut Emitter<'_, '_>) -> Result<()> + Send + Sync + 'static,
    ) -> Stream<'a, K2, V2> {
        Stream::new(
            self.handle
                .then::<K2, V2>(|graph, flow| graph.transform(flow, changes_keys, transform)),
        )
    }

    /// Sets the format in which later operators store and repartition the keys.
    #[must_use]
    pub fn with_key_format(self, format: impl Format<K>) -> Self {
        Stream::new(self.handle.with(|flow| flow.key_format = Some(AnyFormat::new(format))))
    }

    /// Sets the format in which later operators store and repartition the values.
    #[must_use]
    pub fn with_value_format(self, format: impl Format<V>) -> Self {
        Stream::new(self.handle.with(|flow| flow.value_format = Some(AnyFormat::new(format))))
    }

    /// Keeps only the records that satisfy the predicate. Tombstones are always kept.
    #[must_use]
    pub fn filter(self, keep: impl Fn(Option<&K>, &V) -> bool + Send + Sync + 'static) -> Self {
        self.transform(false, move |record, out| {
            if record.typed_value().is_none_or(|value| keep(record.typed_key(), value)) {
                out.emit(record)
            } else {
                Ok(())
            }
        })
    }

    /// Filters out tombstones, that is, records with a null value.
    #[must_use]
    pub fn drop_tombstones(self) -> Self {
        self.transform(
            false,
            |record, out| if record.value.is_some() { out.emit(record) } else { Ok(()) },
        )
    }

    /// Turns tombstones into the value `None`. [`Stream::flatten`] is the inverse.
    pub fn nullable(self) -> Stream<'a, K, Option<V>> {
        self.transform(false, |mut record, out| {
            record.value = Some(Value::new(record.value.map(Value::take::<V>)));
            out.emit(record)
        })
    }

    /// Maps each value.
    pub fn map_values<V2: Data>(
        self,
        map: impl Fn(V) -> V2 + Send + Sync + 'static,
    ) -> Stream<'a, K, V2> {
        self.map_values_with_key(move |_, value| map(value))
    }

    /// Maps each value with a function that also receives the key.
    pub fn map_values_with_key<V2: Data>(
        self,
        map: impl Fn(Option<&K>, V) -> V2 + Send + Sync + 'static,
    ) -> Stream<'a, K, V2> {
        self.transform(false, move |mut record, out| {
            record.value =
                record.value.take().map(|value| Value::new(map(record.typed_key(), value.take())));
            out.emit(record)
        })
    }

    /// Maps each value, and drops the record if the result is `None`.
    pub fn filter_map_values<V2: Data>(
        self,
        map: impl Fn(V) -> Option<V2> + Send + Sync + 'static,
    ) -> Stream<'a, K, V2> {
        self.flat_map_values(map)
    }

    /// Turns each value into any number of values with the same key.
    pub fn flat_map_values<I: IntoIterator<Item: Data>>(
        self,
        map: impl Fn(V) -> I + Send + Sync + 'static,
    ) -> Stream<'a, K, I::Item> {
        self.transform(false, move |mut record, out| match record.value.take() {
            Some(value) => map(value.take()).into_iter().try_for_each(|value| {
                out.emit(record.with(record.key.clone(), Some(Value::new(value))))
            }),
            None => out.emit(record),
        })
    }

    /// Gives each record a new key.
    pub fn select_key<K2: Data>(
        self,
        select: impl Fn(Option<&K>, &V) -> K2 + Send + Sync + 'static,
    ) -> Stream<'a, K2, V> {
        self.transform(true, move |mut record, out| {
            let Some(value) = record.typed_value() else { return Ok(()) };
            record.key = Some(Value::new(select(record.typed_key(), value)));
            out.emit(record)
        })
    }

    /// Gives each record a new key and value.
    pub fn map<K2: Data, V2: Data>(
        self,
        map: impl Fn(Option<K>, V) -> (K2, V2) + Send + Sync + 'static,
    ) -> Stream<'a, K2, V2> {
        self.flat_map(move |key, value| [map(key, value)])
    }

    /// Turns each record into any number of keys and values.
    pub fn flat_map<K2: Data, V2: Data, I: IntoIterator<Item = (K2, V2)>>(
        self,
        map: impl Fn(Option<K>, V) -> I + Send + Sync + 'static,
    ) -> Stream<'a, K2, V2> {
        self.transform(true, move |mut record, out| {
            let Some(value) = record.value.take() else { return Ok(()) };
            let mut results = map(record.key.take().map(Value::take), value.take()).into_iter();
            results.try_for_each(|(key, value)| {
                out.emit(record.with(Some(Value::new(key)), Some(Value::new(value))))
            })
        })
    }

    /// Turns each record, also a tombstone, into any number of records, with access to timestamps,
    /// headers and nulls.
    pub fn flat_map_records<K2: Data, V2: Data, I: IntoIterator<Item = Record<K2, V2>>>(
        self,
        map: impl Fn(Record<K, V>) -> I + Send + Sync + 'static,
    ) -> Stream<'a, K2, V2> {
        self.transform(true, move |record, out| {
            let origin = record.origin;
            map(record.into_typed())
                .into_iter()
                .try_for_each(|result| out.emit(AnyRecord::from_typed(result, origin)))
        })
    }

    /// Calls a function for each record and passes the record on. After a failure it may be called
    /// again for a record.
    pub fn peek(self, look: impl Fn(Option<&K>, &V) + Send + Sync + 'static) -> Self {
        self.filter(move |key, value| {
            look(key, value);
            true
        })
    }

    /// Calls a function for each record. This is the terminal form of [`Stream::peek`].
    pub fn for_each(self, look: impl Fn(Option<&K>, &V) + Send + Sync + 'static) {
        self.peek(look);
    }

    /// Merges two streams into one.
    #[must_use]
    pub fn merge(self, other: Stream<'a, K, V>) -> Self {
        let other = self.handle.flow_of(other.handle);
        Stream::new(self.handle.then::<K, V>(|graph, flow| graph.merge(flow, &other)))
    }

    /// Splits the stream into `N` branches. `choose` returns the branch index of each record,
    /// including tombstones; an out-of-range index drops the record.
    pub fn branch<const N: usize>(
        self,
        choose: impl Fn(Option<&K>, Option<&V>) -> usize + Send + Sync + 'static,
    ) -> [Self; N] {
        let app = self.handle.app;
        let flow = self.handle.flow();
        let choose =
            Arc::new(move |record: &AnyRecord| choose(record.typed_key(), record.typed_value()));
        let branches = app.graph(|graph| graph.branch(&flow, N, choose));
        std::array::from_fn(|index| Stream::new(app.handle(branches[index].clone())))
    }

    /// Repartitions the stream through the topic `<application id>-<name>-repartition`, so that
    /// equal keys reach the same task.
    #[must_use]
    pub fn repartition(self, name: &str) -> Self {
        Stream::new(self.handle.then::<K, V>(|graph, flow| graph.repartition(flow, name, None)))
    }

    /// Repartitions the stream like [`Stream::repartition`], through a topic with exactly
    /// `partitions` partitions.
    #[must_use]
    pub fn repartition_into(self, name: &str, partitions: i32) -> Self {
        Stream::new(
            self.handle.then::<K, V>(|graph, flow| graph.repartition(flow, name, Some(partitions))),
        )
    }

    /// Groups the records by key. If an upstream operator changed the keys, the aggregation uses a
    /// repartition topic named after its store.
    pub fn group_by_key(self) -> GroupedStream<'a, K, V> {
        GroupedStream(self)
    }

    /// Groups the records by a new key, through the topic `APPLICATION-NAME-repartition`.
    pub fn group_by<K2: Data>(
        self,
        name: &str,
        format: impl Format<K2>,
        select: impl Fn(Option<&K>, &V) -> K2 + Send + Sync + 'static,
    ) -> GroupedStream<'a, K2, V> {
        self.select_key(select).with_key_format(format).repartition(name).group_by_key()
    }

    /// Converts the stream to a table of each key's last value. If an earlier operator changed the
    /// keys, the stream is first repartitioned through a topic named after the store.
    pub fn to_table(self, store: impl Into<Materialized>) -> Table<'a, K, V> {
        let store = store.into();
        Table::new(self.handle.then::<K, V>(|graph, flow| graph.to_table(flow, store)))
    }

    /// Writes the records to a topic.
    pub fn to(self, topic: &Topic<K, V>) {
        let flow = self.handle.flow();
        self.handle.app.graph(|graph| graph.sink(&flow, topic.erased()));
    }

    /// Writes each record to the topic whose name `choose` returns, which must already exist. Uses
    /// the serialization formats and the partitioner of the topic `like`.
    pub fn to_dynamic(
        self,
        like: &Topic<K, V>,
        choose: impl Fn(Option<&K>, Option<&V>) -> String + Send + Sync + 'static,
    ) {
        let flow = self.handle.flow();
        let choose =
            Arc::new(move |record: &AnyRecord| choose(record.typed_key(), record.typed_value()));
        self.handle.app.graph(|graph| graph.dynamic_sink(&flow, like.erased(), choose));
    }

    /// Runs a processor that can use the given stores. `supplier` makes one instance for each task.
    pub fn process<P: Processor<K, V>>(
        self,
        stores: &[&dyn StoreHandle],
        supplier: impl Fn() -> P + Send + Sync + 'static,
    ) -> Stream<'a, P::Key, P::Value> {
        self.add_processor(true, stores, supplier)
    }

    /// Runs a processor like [`Stream::process`], without causing a repartition. The processor must
    /// forward only keys of its own partition.
    pub fn process_values<P: Processor<K, V, Key = K>>(
        self,
        stores: &[&dyn StoreHandle],
        supplier: impl Fn() -> P + Send + Sync + 'static,
    ) -> Stream<'a, K, P::Value> {
        self.add_processor(false, stores, supplier)
    }

    fn add_processor<P: Processor<K, V>>(
        self,
        changes_keys: bool,
        stores: &[&dyn StoreHandle],
        supplier: impl Fn() -> P + Send + Sync + 'static,
    ) -> Stream<'a, P::Key, P::Value> {
        let stores: Vec<_> = stores.iter().map(|store| store.id()).collect();
        Stream::new(self.handle.then::<P::Key, P::Value>(|graph, flow| {
            graph.process(flow, changes_keys, &stores, supplier)
        }))
    }
}

impl<'a, K: Data, V: Data> Stream<'a, K, Option<V>> {
    /// Unwraps a stream of optional values. A `None` value becomes a tombstone.
    pub fn flatten(self) -> Stream<'a, K, V> {
        self.transform(false, |mut record, out| {
            record.value = record.value.and_then(Value::take::<Option<V>>).map(Value::new);
            out.emit(record)
        })
    }
}
