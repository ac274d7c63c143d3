//! The DSL's aggregations. Aggregator functions modify the aggregate in place, so a cached
//! aggregate is neither copied nor serialized for each record.

use std::marker::PhantomData;
use std::sync::Arc;

use super::{Builder, Handle, Stream, Table};
use crate::format::{AnyFormat, Format, Number, WindowedKeys};
use crate::graph::{Aggregation, Flow, Regrouped, Windowing};
use crate::operator::{Accumulator, Initializer};
use crate::record::{Data, Value};
use crate::store::Materialized;
use crate::window::{SessionWindows, Windowed, Windows};

fn accumulator<K: Data, V: Data, A: Data>(
    add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
) -> Accumulator {
    Arc::new(move |record, value, mut aggregate| {
        if let (Some(key), Some(value), Some(aggregate)) =
            (record.typed_key(), value, &mut aggregate)
        {
            add(key, value.get(), aggregate.get_mut());
        }
        aggregate
    })
}

/// Adapts a reduce function to an aggregation, in which a key's first value is the initial
/// aggregate.
fn reducer<V: Data>(reduce: impl Fn(&mut V, &V) + Send + Sync + 'static) -> Accumulator {
    Arc::new(move |_, value, aggregate| match (aggregate, value) {
        (Some(mut aggregate), Some(value)) => {
            reduce(aggregate.get_mut(), value.get());
            Some(aggregate)
        }
        (aggregate, value) => aggregate.or_else(|| value.cloned()),
    })
}

/// An aggregator that adds `step` to a count. Unlike [`accumulator`], it also runs for a tombstone.
fn counter(step: i64) -> Accumulator {
    Arc::new(move |_, _, mut count| {
        *count.as_mut()?.get_mut::<i64>() += step;
        count
    })
}

fn initializer<A: Data>(init: impl Fn() -> A + Send + Sync + 'static) -> Initializer {
    Arc::new(move || Some(Value::new(init())))
}

/// A partially specified aggregation, whose windows and state store are supplied later.
struct Plan<'a> {
    app: &'a Builder,
    inputs: Vec<(Flow, Accumulator)>,
    init: Initializer,
    format: Option<AnyFormat>,
}

impl<'a> Plan<'a> {
    fn count(input: Handle<'a>) -> Self {
        let format = Some(AnyFormat::new::<i64>(Number));
        Plan {
            app: input.app,
            inputs: vec![(input.flow(), counter(1))],
            init: initializer(|| 0_i64),
            format,
        }
    }

    fn reduce(input: Handle<'a>, reduce: Accumulator) -> Self {
        let flow = input.flow();
        Plan {
            app: input.app,
            format: flow.value_format.clone(),
            inputs: vec![(flow, reduce)],
            init: Arc::new(|| None),
        }
    }

    fn table<K: Data, A: Data>(self, store: Materialized) -> Table<'a, K, A> {
        Table::new(self.add(store, None, false))
    }

    fn windowed<K: Data, A: Data>(
        self,
        store: Materialized,
        windowing: Windowing,
        emit_on_close: bool,
    ) -> Table<'a, Windowed<K>, A> {
        Table::new(self.add(store, Some((windowing, WindowedKeys::of::<K>())), emit_on_close))
    }

    fn add(
        self,
        store: Materialized,
        windows: Option<(Windowing, WindowedKeys)>,
        emit_on_close: bool,
    ) -> Handle<'a> {
        let Plan { app, inputs, init, format } = self;
        app.handle(app.graph(|graph| {
            graph.aggregate(Aggregation { inputs, init, format, store, windows, emit_on_close })
        }))
    }
}

/// A stream that is grouped by its keys (Java's `KGroupedStream`). Aggregations drop records
/// without a key or a value.
pub struct GroupedStream<'a, K, V>(pub(super) Stream<'a, K, V>);

impl<'a, K: Data, V: Data> GroupedStream<'a, K, V> {
    /// Counts the records of each key.
    pub fn count(self, store: impl Into<Materialized>) -> Table<'a, K, i64> {
        Plan::count(self.0.handle).table(store.into())
    }

    /// Aggregates the values of each key into a table. `reduce` merges each new value into the
    /// aggregate, which starts as the key's first value.
    pub fn reduce(
        self,
        store: impl Into<Materialized>,
        reduce: impl Fn(&mut V, &V) + Send + Sync + 'static,
    ) -> Table<'a, K, V> {
        Plan::reduce(self.0.handle, reducer(reduce)).table(store.into())
    }

    /// Aggregates the values of each key: `init` creates the aggregate, and `add` adds each value
    /// to it.
    pub fn aggregate<A: Data>(
        self,
        store: impl Into<Materialized>,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
    ) -> Table<'a, K, A> {
        self.cogroup(add).aggregate(store, format, init)
    }

    /// Starts an aggregation of several streams into one table. `add` adds the values of this one.
    pub fn cogroup<A: Data>(
        self,
        add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
    ) -> Cogroup<'a, K, A> {
        Cogroup {
            first: self.0.handle,
            inputs: Vec::new(),
            emit_on_close: false,
            types: PhantomData,
        }
        .with(self, add)
    }

    /// Aggregates in tumbling, hopping or sliding windows.
    pub fn windowed_by(self, windows: impl Into<Windows>) -> WindowedStream<'a, K, V> {
        WindowedStream { grouped: self, windows: windows.into(), emit_on_close: false }
    }

    /// Groups each key's records into session windows for aggregation.
    pub fn sessions(self, windows: SessionWindows) -> SessionStream<'a, K, V> {
        SessionStream { grouped: self, windows, emit_on_close: false }
    }
}

/// A grouped stream in tumbling, hopping or sliding windows (Java's `TimeWindowedKStream`).
///
/// As in Kafka Streams, sliding windows drop tombstones. With tumbling and hopping windows, `count`
/// counts a tombstone, and `reduce` and `aggregate` emit the unchanged aggregate.
pub struct WindowedStream<'a, K, V> {
    grouped: GroupedStream<'a, K, V>,
    windows: Windows,
    emit_on_close: bool,
}

impl<'a, K: Data, V: Data> WindowedStream<'a, K, V> {
    /// Emits each window only once, after it has closed.
    #[must_use]
    pub fn emit_on_close(self) -> Self {
        WindowedStream { emit_on_close: true, ..self }
    }

    /// Counts the records of each key and window, like [`GroupedStream::count`].
    pub fn count(self, store: impl Into<Materialized>) -> Table<'a, Windowed<K>, i64> {
        Plan::count(self.grouped.0.handle).windowed(
            store.into(),
            Windowing::Fixed(self.windows),
            self.emit_on_close,
        )
    }

    /// Combines the values of each key and window with `reduce`, like [`GroupedStream::reduce`].
    pub fn reduce(
        self,
        store: impl Into<Materialized>,
        reduce: impl Fn(&mut V, &V) + Send + Sync + 'static,
    ) -> Table<'a, Windowed<K>, V> {
        Plan::reduce(self.grouped.0.handle, reducer(reduce)).windowed(
            store.into(),
            Windowing::Fixed(self.windows),
            self.emit_on_close,
        )
    }

    /// Aggregates the values of each key and window, like [`GroupedStream::aggregate`].
    pub fn aggregate<A: Data>(
        self,
        store: impl Into<Materialized>,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
    ) -> Table<'a, Windowed<K>, A> {
        Cogroup { emit_on_close: self.emit_on_close, ..self.grouped.cogroup(add) }
            .aggregate_windows(self.windows, store, format, init)
    }
}

/// A grouped stream with session windows (Java's `SessionWindowedKStream`). When sessions merge,
/// the result table deletes their rows and adds one for the merged session.
///
/// As in Kafka Streams, a record with a null value extends its session, but `count` is the only
/// aggregation that includes it.
pub struct SessionStream<'a, K, V> {
    grouped: GroupedStream<'a, K, V>,
    windows: SessionWindows,
    emit_on_close: bool,
}

impl<'a, K: Data, V: Data> SessionStream<'a, K, V> {
    /// Emits each session only once, after it has closed.
    #[must_use]
    pub fn emit_on_close(self) -> Self {
        SessionStream { emit_on_close: true, ..self }
    }

    /// Counts the records of each key and session, like [`GroupedStream::count`].
    pub fn count(self, store: impl Into<Materialized>) -> Table<'a, Windowed<K>, i64> {
        let windowing =
            Windowing::Sessions(self.windows, reducer(|sum: &mut i64, count| *sum += count));
        Plan::count(self.grouped.0.handle).windowed(store.into(), windowing, self.emit_on_close)
    }

    /// Combines the values of each key and session, like [`GroupedStream::reduce`]. `reduce` also
    /// merges sessions.
    pub fn reduce(
        self,
        store: impl Into<Materialized>,
        reduce: impl Fn(&mut V, &V) + Send + Sync + 'static,
    ) -> Table<'a, Windowed<K>, V> {
        let reduce = reducer(reduce);
        let windowing = Windowing::Sessions(self.windows, reduce.clone());
        Plan::reduce(self.grouped.0.handle, reduce).windowed(
            store.into(),
            windowing,
            self.emit_on_close,
        )
    }

    /// Aggregates the values of each key and session, like [`GroupedStream::aggregate`]. `merge`
    /// adds the aggregate of one session to another.
    pub fn aggregate<A: Data>(
        self,
        store: impl Into<Materialized>,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
        merge: impl Fn(&K, &A, &mut A) + Send + Sync + 'static,
    ) -> Table<'a, Windowed<K>, A> {
        let cogroup = Cogroup { emit_on_close: self.emit_on_close, ..self.grouped.cogroup(add) };
        cogroup.aggregate_sessions(self.windows, store, format, init, merge)
    }
}

/// Grouped streams that are aggregated into one value `A` for each key (Java's `CogroupedKStream`).
#[must_use]
pub struct Cogroup<'a, K, A> {
    first: Handle<'a>,
    inputs: Vec<(Flow, Accumulator)>,
    emit_on_close: bool,
    types: PhantomData<(K, A)>,
}

impl<'a, K: Data, A: Data> Cogroup<'a, K, A> {
    /// Adds another stream to the cogroup. The function `add` updates the aggregate with each of
    /// its values.
    pub fn with<V: Data>(
        mut self,
        stream: GroupedStream<'a, K, V>,
        add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
    ) -> Self {
        self.inputs.push((self.first.flow_of(stream.0.handle), accumulator(add)));
        self
    }

    /// Aggregates the records of each key into a table.
    pub fn aggregate(
        self,
        store: impl Into<Materialized>,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
    ) -> Table<'a, K, A> {
        self.plan(format, init).table(store.into())
    }

    /// Aggregates the records by key and window.
    pub fn aggregate_windows(
        self,
        windows: impl Into<Windows>,
        store: impl Into<Materialized>,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
    ) -> Table<'a, Windowed<K>, A> {
        let emit_on_close = self.emit_on_close;
        self.plan(format, init).windowed(
            store.into(),
            Windowing::Fixed(windows.into()),
            emit_on_close,
        )
    }

    /// Aggregates the records of each key per session window. `merge` combines the aggregates of
    /// two sessions that merge.
    pub fn aggregate_sessions(
        self,
        windows: SessionWindows,
        store: impl Into<Materialized>,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
        merge: impl Fn(&K, &A, &mut A) + Send + Sync + 'static,
    ) -> Table<'a, Windowed<K>, A> {
        let emit_on_close = self.emit_on_close;
        self.plan(format, init).windowed(
            store.into(),
            Windowing::Sessions(windows, accumulator(merge)),
            emit_on_close,
        )
    }

    fn plan(
        self,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
    ) -> Plan<'a> {
        Plan {
            app: self.first.app,
            inputs: self.inputs,
            init: initializer(init),
            format: Some(AnyFormat::new(format)),
        }
    }
}

/// A table whose rows are grouped by another key (Java's `KGroupedTable`). An update subtracts the
/// old row and adds the new one.
pub struct GroupedTable<'a, K, V> {
    app: &'a Builder,
    regrouped: Regrouped,
    value_format: Option<AnyFormat>,
    types: PhantomData<(K, V)>,
}

impl<'a, K: Data, V: Data> GroupedTable<'a, K, V> {
    pub(super) fn new(
        app: &'a Builder,
        regrouped: Regrouped,
        value_format: Option<AnyFormat>,
    ) -> Self {
        GroupedTable { app, regrouped, value_format, types: PhantomData }
    }

    /// Counts the rows in each group, and returns the counts as a table.
    pub fn count(&self, store: impl Into<Materialized>) -> Table<'a, K, i64> {
        self.add(
            store.into(),
            Some(AnyFormat::new::<i64>(Number)),
            initializer(|| 0_i64),
            [counter(1), counter(-1)],
        )
    }

    /// Combines the values of each group.
    pub fn reduce(
        &self,
        store: impl Into<Materialized>,
        add: impl Fn(&mut V, &V) + Send + Sync + 'static,
        subtract: impl Fn(&mut V, &V) + Send + Sync + 'static,
    ) -> Table<'a, K, V> {
        self.add(
            store.into(),
            self.value_format.clone(),
            Arc::new(|| None),
            [reducer(add), reducer(subtract)],
        )
    }

    /// Aggregates the values of each group.
    pub fn aggregate<A: Data>(
        &self,
        store: impl Into<Materialized>,
        format: impl Format<A>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
        subtract: impl Fn(&K, &V, &mut A) + Send + Sync + 'static,
    ) -> Table<'a, K, A> {
        self.add(
            store.into(),
            Some(AnyFormat::new(format)),
            initializer(init),
            [accumulator(add), accumulator(subtract)],
        )
    }

    fn add<A: Data>(
        &self,
        store: Materialized,
        format: Option<AnyFormat>,
        init: Initializer,
        functions: [Accumulator; 2],
    ) -> Table<'a, K, A> {
        Table::new(self.app.handle(
            self.app.graph(|graph| {
                graph.aggregate_table(&self.regrouped, store, format, init, functions)
            }),
        ))
    }
}
