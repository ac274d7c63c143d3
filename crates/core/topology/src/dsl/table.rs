//! Tables, their operators and their joins.

use std::any::TypeId;
use std::marker::PhantomData;
use std::sync::Arc;

use super::{Builder, GroupedTable, Handle, Stream, Topic};
use crate::format::{AnyFormat, Format};
use crate::graph::GlobalTableId;
use crate::operator::{JoinKind, Joiner, Suppressed};
use crate::record::{Data, Value};
use crate::store::Materialized;

/// A table with keys `K` and values `V`, and the stream of its updates (Java's `KTable`).
///
/// Functions passed to table operators may run more than once per row, so they must be pure. A
/// table read from a topic or built by an aggregation has a state store; other tables compute their
/// rows on demand, unless [`Table::materialize`] stores them.
pub struct Table<'a, K, V> {
    pub(super) handle: Handle<'a>,
    types: PhantomData<(K, V)>,
}

/// A table of which every instance has all rows (Java's `GlobalKTable`). It is updated
/// independently of stream time.
pub struct GlobalTable<'a, K, V> {
    pub(super) app: &'a Builder,
    pub(super) id: GlobalTableId,
    types: PhantomData<(K, V)>,
}

impl<'a, K, V> GlobalTable<'a, K, V> {
    pub(super) fn new(app: &'a Builder, id: GlobalTableId) -> Self {
        GlobalTable { app, id, types: PhantomData }
    }
}

impl<'a, K: Data, V: Data> Table<'a, K, V> {
    pub(super) fn new(handle: Handle<'a>) -> Self {
        Table { handle, types: PhantomData }
    }

    /// Sets the format in which later operators store and repartition the keys.
    #[must_use]
    pub fn with_key_format(self, format: impl Format<K>) -> Self {
        Table::new(self.handle.with(|flow| flow.key_format = Some(AnyFormat::new(format))))
    }

    /// Sets the format in which later operators store and repartition the values.
    #[must_use]
    pub fn with_value_format(self, format: impl Format<V>) -> Self {
        Table::new(self.handle.with(|flow| flow.value_format = Some(AnyFormat::new(format))))
    }

    /// Materializes the result of a filter, mapping or join in a state store, so that it can be
    /// queried.
    pub fn materialize(self, store: impl Into<Materialized>) -> Self {
        let store = store.into();
        let flow = self.handle.flow();
        self.handle.app.graph(|graph| graph.materialize(&flow, store));
        self
    }

    /// The rows that satisfy a predicate.
    #[must_use]
    pub fn filter(self, keep: impl Fn(&K, &V) -> bool + Send + Sync + 'static) -> Self {
        let keep = Arc::new(move |key: &Value, value: &Value| keep(key.get(), value.get()));
        Table::new(self.handle.then::<K, V>(|graph, flow| graph.filter_table(flow, keep)))
    }

    /// Maps the value of each row.
    pub fn map_values<V2: Data>(
        self,
        map: impl Fn(&K, &V) -> V2 + Send + Sync + 'static,
    ) -> Table<'a, K, V2> {
        self.filter_map_values(move |key, value| Some(map(key, value)))
    }

    /// Maps the value of each row, and omits the row if the result is `None`.
    pub fn filter_map_values<V2: Data>(
        self,
        map: impl Fn(&K, &V) -> Option<V2> + Send + Sync + 'static,
    ) -> Table<'a, K, V2> {
        let map =
            Arc::new(move |key: &Value, value: &Value| map(key.get(), value.get()).map(Value::new));
        Table::new(self.handle.then::<K, V2>(|graph, flow| graph.map_table(flow, map)))
    }

    /// Holds updates back in the store `NAME-store`, and emits only the last one of each key.
    #[must_use]
    pub fn suppress(self, name: impl Into<Materialized>, options: Suppressed) -> Self {
        let name = name.into();
        Table::new(self.handle.then::<K, V>(|graph, flow| graph.suppress(flow, name, options)))
    }

    /// The table's updates as a stream; a deleted row is a tombstone.
    pub fn to_stream(self) -> Stream<'a, K, V> {
        Stream::new(self.handle.then::<K, V>(|graph, flow| graph.to_stream(flow)))
    }

    /// Writes the updates to a topic.
    pub fn to(self, topic: &Topic<K, V>) {
        let flow = self.handle.flow();
        self.handle.app.graph(|graph| graph.sink(&flow, topic.erased()));
    }

    /// Groups the rows by a new key, with a new value, through the topic
    /// `APPLICATION-NAME-repartition`.
    pub fn group_by<K2: Data, V2: Data>(
        self,
        name: &str,
        key_format: impl Format<K2>,
        select: impl Fn(&K, &V) -> (K2, V2) + Send + Sync + 'static,
    ) -> GroupedTable<'a, K2, V2> {
        let app = self.handle.app;
        let flow = self.handle.flow();
        let value_format = app.format_of(TypeId::of::<V2>(), flow.value_format.clone());
        let select = Arc::new(move |key: &Value, value: &Value| {
            let (key, value) = select(key.get(), value.get());
            Some((Value::new(key), Value::new(value)))
        });
        let regrouped = app.graph(|graph| {
            graph.regroup(&flow, name, AnyFormat::new(key_format), value_format.clone(), select)
        });
        GroupedTable::new(app, regrouped, value_format)
    }

    /// Joins the rows that have the same key in both tables.
    pub fn join<V2: Data, R: Data>(
        self,
        other: Table<'a, K, V2>,
        join: impl Fn(&V, &V2) -> R + Send + Sync + 'static,
    ) -> Table<'a, K, R> {
        self.join_by_key(
            other,
            JoinKind::Inner,
            joiner(move |left, right| Some(join(left?, right?))),
        )
    }

    /// The left join form of [`Table::join`]: the result includes keys that only this table has.
    pub fn left_join<V2: Data, R: Data>(
        self,
        other: Table<'a, K, V2>,
        join: impl Fn(&V, Option<&V2>) -> R + Send + Sync + 'static,
    ) -> Table<'a, K, R> {
        self.join_by_key(other, JoinKind::Left, joiner(move |left, right| Some(join(left?, right))))
    }

    /// The outer join form of [`Table::join`]: the result includes keys that only one of the tables
    /// has.
    pub fn outer_join<V2: Data, R: Data>(
        self,
        other: Table<'a, K, V2>,
        join: impl Fn(Option<&V>, Option<&V2>) -> R + Send + Sync + 'static,
    ) -> Table<'a, K, R> {
        self.join_by_key(other, JoinKind::Outer, joiner(move |left, right| Some(join(left, right))))
    }

    fn join_by_key<V2: Data, R: Data>(
        self,
        other: Table<'a, K, V2>,
        kind: JoinKind,
        joiner: Joiner,
    ) -> Table<'a, K, R> {
        let other = self.handle.flow_of(other.handle);
        Table::new(
            self.handle.then::<K, R>(|graph, flow| graph.join_tables([flow, &other], kind, joiner)),
        )
    }

    /// Joins each row with the row of another table whose key `select` returns. The tables need not
    /// be co-partitioned.
    ///
    /// The names of the join's store and topics begin with `name`. Before it is joined again,
    /// regrouped or suppressed, the result must be materialized.
    pub fn foreign_key_join<K2: Data, V2: Data, R: Data>(
        self,
        name: impl Into<Materialized>,
        other: Table<'a, K2, V2>,
        select: impl Fn(&K, &V) -> Option<K2> + Send + Sync + 'static,
        join: impl Fn(&V, &V2) -> R + Send + Sync + 'static,
    ) -> Table<'a, K, R> {
        let joiner = joiner(move |left, right| Some(join(left?, right?)));
        self.join_by_foreign_key(name.into(), other, JoinKind::Inner, select, joiner)
    }

    /// The left join form of [`Table::foreign_key_join`]: the result includes rows without a
    /// foreign key or without a match.
    pub fn foreign_key_left_join<K2: Data, V2: Data, R: Data>(
        self,
        name: impl Into<Materialized>,
        other: Table<'a, K2, V2>,
        select: impl Fn(&K, &V) -> Option<K2> + Send + Sync + 'static,
        join: impl Fn(&V, Option<&V2>) -> R + Send + Sync + 'static,
    ) -> Table<'a, K, R> {
        let joiner = joiner(move |left, right| Some(join(left?, right)));
        self.join_by_foreign_key(name.into(), other, JoinKind::Left, select, joiner)
    }

    fn join_by_foreign_key<K2: Data, V2: Data, R: Data>(
        self,
        name: Materialized,
        other: Table<'a, K2, V2>,
        kind: JoinKind,
        select: impl Fn(&K, &V) -> Option<K2> + Send + Sync + 'static,
        joiner: Joiner,
    ) -> Table<'a, K, R> {
        let other = self.handle.flow_of(other.handle);
        let select = Arc::new(move |key: &Value, value: &Value| {
            select(key.get(), value.get()).map(Value::new)
        });
        Table::new(self.handle.then::<K, R>(|graph, flow| {
            graph.join_on_foreign_key([flow, &other], name, kind, select, joiner)
        }))
    }
}

fn joiner<V: Data, V2: Data, R: Data>(
    join: impl Fn(Option<&V>, Option<&V2>) -> Option<R> + Send + Sync + 'static,
) -> Joiner {
    Arc::new(move |_, left, right| {
        join(left.as_ref().map(Value::get), right.as_ref().map(Value::get)).map(Value::new)
    })
}
