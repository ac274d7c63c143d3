//! The joins of a stream. All drop tombstones; inner joins also drop records without a key.

use std::sync::Arc;
use std::time::Duration;

use super::{GlobalTable, Stream, Table};
use crate::operator::{JoinKind, Joiner};
use crate::record::{AnyRecord, Data, Value};
use crate::store::Materialized;
use crate::window::Within;

impl<'a, K: Data, V: Data> Stream<'a, K, V> {
    /// Pairs each record with every record of another stream that has the same key and a timestamp
    /// within the window.
    ///
    /// The names of the join's stores and repartition topics begin with `name`.
    pub fn join<V2: Data>(
        self,
        name: impl Into<Materialized>,
        other: Stream<'a, K, V2>,
        within: Within,
    ) -> Stream<'a, K, (V, V2)> {
        self.join_stream(name.into(), other, JoinKind::Inner, within, Option::zip)
    }

    /// The left join form of [`Stream::join`]. An unmatched record of this stream is emitted when
    /// its window has closed.
    pub fn left_join<V2: Data>(
        self,
        name: impl Into<Materialized>,
        other: Stream<'a, K, V2>,
        within: Within,
    ) -> Stream<'a, K, (V, Option<V2>)> {
        self.join_stream(name.into(), other, JoinKind::Left, within, |left, right| {
            Some((left?, right))
        })
    }

    /// The outer join form of [`Stream::join`]. An unmatched record of either stream is emitted
    /// when its window has closed.
    pub fn outer_join<V2: Data>(
        self,
        name: impl Into<Materialized>,
        other: Stream<'a, K, V2>,
        within: Within,
    ) -> Stream<'a, K, (Option<V>, Option<V2>)> {
        self.join_stream(name.into(), other, JoinKind::Outer, within, |left, right| {
            Some((left, right))
        })
    }

    fn join_stream<V2: Data, R: Data>(
        self,
        name: Materialized,
        other: Stream<'a, K, V2>,
        kind: JoinKind,
        within: Within,
        pair: fn(Option<V>, Option<V2>) -> Option<R>,
    ) -> Stream<'a, K, R> {
        let other = self.handle.flow_of(other.handle);
        let joiner: Joiner = Arc::new(move |_, left, right| {
            pair(left.map(Value::take), right.map(Value::take)).map(Value::new)
        });
        Stream::new(self.handle.then::<K, R>(|graph, flow| {
            graph.join_streams([flow, &other], name, kind, within, joiner)
        }))
    }

    /// Joins each stream record with the table row that has the same key, if there is one. For a
    /// versioned table, uses the row's version at the record's timestamp.
    ///
    /// If an earlier operator has changed the stream's keys, call [`Stream::repartition`] before
    /// joining it with a table.
    pub fn join_table<T: Data, R: Data>(
        self,
        table: Table<'a, K, T>,
        join: impl Fn(V, &T) -> R + Send + Sync + 'static,
    ) -> Stream<'a, K, R> {
        self.lookup(table, JoinKind::Inner, None, inner(join))
    }

    /// The left join form of [`Stream::join_table`]: it also emits records that have no matching
    /// table row.
    pub fn left_join_table<T: Data, R: Data>(
        self,
        table: Table<'a, K, T>,
        join: impl Fn(V, Option<&T>) -> R + Send + Sync + 'static,
    ) -> Stream<'a, K, R> {
        self.lookup(table, JoinKind::Left, None, left(join))
    }

    /// Joins the stream with a versioned table, like [`Stream::join_table`]. Each record is first
    /// buffered for `grace` of stream time, to allow for late table updates.
    pub fn join_table_with_grace<T: Data, R: Data>(
        self,
        name: impl Into<Materialized>,
        table: Table<'a, K, T>,
        grace: Duration,
        join: impl Fn(V, &T) -> R + Send + Sync + 'static,
    ) -> Stream<'a, K, R> {
        self.lookup(table, JoinKind::Inner, Some((name.into(), grace)), inner(join))
    }

    /// The left join form of [`Stream::join_table_with_grace`]: it also emits records that have no
    /// matching table row.
    pub fn left_join_table_with_grace<T: Data, R: Data>(
        self,
        name: impl Into<Materialized>,
        table: Table<'a, K, T>,
        grace: Duration,
        join: impl Fn(V, Option<&T>) -> R + Send + Sync + 'static,
    ) -> Stream<'a, K, R> {
        self.lookup(table, JoinKind::Left, Some((name.into(), grace)), left(join))
    }

    fn lookup<T: Data, R: Data>(
        self,
        table: Table<'a, K, T>,
        kind: JoinKind,
        grace: Option<(Materialized, Duration)>,
        joiner: Joiner,
    ) -> Stream<'a, K, R> {
        let table = self.handle.flow_of(table.handle);
        Stream::new(
            self.handle.then::<K, R>(|graph, flow| {
                graph.join_stream_table(flow, &table, kind, grace, joiner)
            }),
        )
    }

    /// Joins each record with the row of a global table whose key `select` returns, if there is
    /// one. It needs no repartitioning.
    pub fn join_global<G: Data, T: Data, R: Data>(
        self,
        table: GlobalTable<'a, G, T>,
        select: impl Fn(Option<&K>, &V) -> Option<G> + Send + Sync + 'static,
        join: impl Fn(V, &T) -> R + Send + Sync + 'static,
    ) -> Stream<'a, K, R> {
        self.lookup_global(table, JoinKind::Inner, select, inner(join))
    }

    /// The left join form of [`Stream::join_global`]: it also emits records that have no matching
    /// row in the global table.
    pub fn left_join_global<G: Data, T: Data, R: Data>(
        self,
        table: GlobalTable<'a, G, T>,
        select: impl Fn(Option<&K>, &V) -> Option<G> + Send + Sync + 'static,
        join: impl Fn(V, Option<&T>) -> R + Send + Sync + 'static,
    ) -> Stream<'a, K, R> {
        self.lookup_global(table, JoinKind::Left, select, left(join))
    }

    fn lookup_global<G: Data, T: Data, R: Data>(
        self,
        table: GlobalTable<'a, G, T>,
        kind: JoinKind,
        select: impl Fn(Option<&K>, &V) -> Option<G> + Send + Sync + 'static,
        joiner: Joiner,
    ) -> Stream<'a, K, R> {
        self.handle.is_with(table.app);
        let select = Arc::new(move |record: &AnyRecord| {
            select(record.typed_key(), record.typed_value()?).map(Value::new)
        });
        Stream::new(
            self.handle.then::<K, R>(|graph, flow| {
                graph.join_global(flow, table.id, kind, select, joiner)
            }),
        )
    }
}

fn inner<V: Data, T: Data, R: Data>(join: impl Fn(V, &T) -> R + Send + Sync + 'static) -> Joiner {
    Arc::new(move |_, value, row| Some(Value::new(join(value?.take(), row?.get()))))
}

fn left<V: Data, T: Data, R: Data>(
    join: impl Fn(V, Option<&T>) -> R + Send + Sync + 'static,
) -> Joiner {
    Arc::new(move |_, value, row| {
        Some(Value::new(join(value?.take(), row.as_ref().map(Value::get))))
    })
}
