//! The Processor API: user-defined operators with their own state stores and punctuation.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use crate::dataflow::{AnyProcessor, Clock, Context, Event, Node, Operator, Provenance, Schedule};
use crate::error::{Error, Result};
use crate::id::StoreId;
use crate::operator::Emitter;
use crate::output::Output;
use crate::record::{AnyRecord, Data, Origin, Record, Value};
use crate::store::{FirstEntries, State, StoreKey};
use crate::window::{Window, to_ms};

/// Processes records with keys `K` and values `V`. Each task has its own instance. An error fails
/// the task.
pub trait Processor<K, V>: Send + 'static {
    /// The type of the keys that the processor forwards.
    type Key: Data;
    /// The type of the values that the processor forwards.
    type Value: Data;

    /// Runs before the task's first record, after its stores have been restored.
    fn init(
        &mut self,
        _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>,
    ) -> Result<(), Error> {
        Ok(())
    }

    /// Handles a record.
    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>,
        record: Record<K, V>,
    ) -> Result<(), Error>;

    /// Runs when a scheduled punctuation is due. [`ProcessorContext::timestamp`] is then the stream
    /// time or wall-clock time, depending on the schedule.
    fn punctuate(
        &mut self,
        _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>,
        _schedule: Schedule,
    ) -> Result<(), Error> {
        Ok(())
    }

    /// Runs before each commit, so that the processor finishes the work that it has deferred. The
    /// records that it forwards may reach state stores, and later processors are drained after it.
    #[doc(hidden)]
    fn drain(
        &mut self,
        _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>,
    ) -> Result<(), Error> {
        Ok(())
    }

    /// Runs before each commit. The caches have been flushed, so the records that it forwards must
    /// not reach a state store of this task.
    #[doc(hidden)]
    fn flush(
        &mut self,
        _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>,
    ) -> Result<(), Error> {
        Ok(())
    }
}

/// The timestamp and source position of a record, which a processor keeps with deferred work.
#[doc(hidden)]
pub struct RecordContext {
    timestamp: i64,
    origin: Origin,
    provenance: Option<Provenance>,
}

/// A [`Processor`]'s access to its task. The processor forwards keys `K` and values `V`.
pub struct ProcessorContext<'a, 'b, K, V> {
    cx: &'a mut Context<'b>,
    node: &'a Node,
    timestamp: i64,
    origin: Origin,
    types: PhantomData<fn(K, V)>,
}

impl<K: Data, V: Data> ProcessorContext<'_, '_, K, V> {
    /// Forwards a record. Downstream operators process it before this call returns.
    pub fn forward(&mut self, record: Record<K, V>) -> Result<()> {
        Emitter::new(self.cx, self.node).emit(AnyRecord::from_typed(record, self.origin))
    }

    /// Reports the current input record as an [`UnusableRecord`](crate::UnusableRecord).
    #[doc(hidden)]
    pub fn report_unusable(&mut self, cause: crate::Cause, reason: String) {
        let timestamp = self.timestamp;
        let record = Record::<K, V> { key: None, value: None, timestamp, headers: Vec::new() };
        self.cx.report(&AnyRecord::from_typed(record, self.origin), cause, || reason);
    }
}

impl<K, V> ProcessorContext<'_, '_, K, V> {
    /// Calls [`Processor::punctuate`] once in each interval, which is at least a millisecond.
    pub fn schedule(&mut self, interval: Duration, clock: Clock) -> Schedule {
        self.cx.task.schedules.add(self.node.id, clock, to_ms(interval).max(1), self.cx.env.now_ms)
    }

    /// Schedules a wall-clock punctuation that recurs for ever, so that a drain of the task does not
    /// wait for its cancellation. If it changes a result, it must [request a commit](Self::request_commit).
    #[doc(hidden)]
    pub fn schedule_maintenance(&mut self, interval: Duration) {
        let schedule = self.schedule(interval, Clock::WallClock);
        self.cx.task.schedules.mark_as_maintenance(schedule);
    }

    /// Cancels a scheduled punctuation.
    pub fn cancel(&mut self, schedule: Schedule) {
        self.cx.task.schedules.cancel(schedule);
    }

    /// Asks the runtime to commit soon.
    pub fn request_commit(&mut self) {
        self.cx.task.commit_requested = true;
    }

    /// The timestamp of the current record or punctuation.
    pub fn timestamp(&self) -> i64 {
        self.timestamp
    }

    /// The largest timestamp that the task has processed, or −1.
    pub fn stream_time(&self) -> i64 {
        self.cx.task.stream_time
    }

    /// The wall clock.
    pub fn now_ms(&self) -> i64 {
        self.cx.env.now_ms
    }

    /// Returns the input partition number of the stream task that runs this processor.
    pub fn partition(&self) -> i32 {
        self.cx.task.partition
    }

    /// The topic and offset of the input record that caused the current one.
    pub fn source(&self) -> Option<(&str, i64)> {
        self.origin.topic.map(|topic| (self.cx.plan.topic(topic), self.origin.offset))
    }

    /// The context of the current record or punctuation.
    #[doc(hidden)]
    pub fn record_context(&self) -> RecordContext {
        let provenance = self.cx.task.current.clone();
        RecordContext { timestamp: self.timestamp, origin: self.origin, provenance }
    }

    /// Runs `work` as part of an earlier record, to which its writes and forwarded records are
    /// attributed.
    #[doc(hidden)]
    pub fn with_record_context<T>(
        &mut self,
        context: RecordContext,
        work: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let own = self.replace_record_context(context);
        let result = work(self);
        self.replace_record_context(own);
        result
    }

    fn replace_record_context(&mut self, context: RecordContext) -> RecordContext {
        RecordContext {
            timestamp: std::mem::replace(&mut self.timestamp, context.timestamp),
            origin: std::mem::replace(&mut self.origin, context.origin),
            provenance: std::mem::replace(&mut self.cx.task.current, context.provenance),
        }
    }

    fn connected(&mut self, store: StoreId) -> Result<&mut State> {
        if self.node.other_stores.contains(&store) {
            return Ok(self.cx.store(store));
        }
        let name = self.cx.plan.stores.get(store.0).map_or("?", |spec| &spec.name);
        Err(Error::Usage(format!(
            "A processor uses the store \"{name}\", which was not passed to process()."
        )))
    }

    fn with_key<T>(
        &mut self,
        store: StoreId,
        key: &dyn std::any::Any,
        work: impl FnOnce(&mut State, &mut Output, &mut StoreKey) -> Result<T>,
    ) -> Result<T> {
        self.connected(store)?;
        self.cx.with_buffer(|cx, buffer| {
            let (state, output) = cx.store_and_output(store);
            state.spec.fill_key(key, buffer)?;
            work(state, output, buffer)
        })
    }

    fn write(
        &mut self,
        store: StoreId,
        key: &dyn std::any::Any,
        window: Option<Window>,
        value: Option<Value>,
    ) -> Result<()> {
        if window.is_some_and(|window| window.start < 0 || window.end < window.start) {
            return Err(Error::Usage(
                "A window must not start before 1970 or end before its start.".to_owned(),
            ));
        }
        let mut record = AnyRecord::new(None, value, self.timestamp.max(0), self.origin);
        self.with_key(store, key, |state, output, key| {
            if let Some(window) = window {
                key.set_window(state.spec.segmented(), window);
            }
            state.put(output, key, &mut record).map(drop)
        })
    }
}

/// A store that can be connected to processors.
pub trait StoreHandle {
    /// The store's id within its topology.
    fn id(&self) -> StoreId;
}

macro_rules! handle {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        pub struct $name<K, V>(pub(crate) StoreId, pub(crate) PhantomData<(K, V)>);

        impl<K, V> Clone for $name<K, V> {
            fn clone(&self) -> Self {
                *self
            }
        }

        impl<K, V> Copy for $name<K, V> {}

        impl<K, V> StoreHandle for $name<K, V> {
            fn id(&self) -> StoreId {
                self.0
            }
        }
    };
}

handle! {
    /// A processor's store with one value for each key. Writes carry the timestamp of the current
    /// record or punctuation.
    KeyValueStore
}

handle! {
    /// A processor's store with one value for each key and window start. Windows expire after the
    /// retention.
    WindowStore
}

handle! {
    /// A processor's store with one value for each key and session. Sessions expire after the
    /// retention.
    SessionStore
}

impl<K: Data, V: Data> KeyValueStore<K, V> {
    /// The handle of a store from [`Graph::key_value_store`](crate::graph::Graph::key_value_store),
    /// whose formats must be those of `K` and `V`.
    pub fn new(id: StoreId) -> Self {
        KeyValueStore(id, PhantomData)
    }

    /// The value of a key.
    pub fn get<A, B>(self, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K) -> Result<Option<V>> {
        self.get_as_of(cx, key, i64::MAX)
    }

    /// The value that a key had at a time, if the store is versioned; otherwise its present value.
    pub fn get_as_of<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        timestamp: i64,
    ) -> Result<Option<V>> {
        cx.with_key(self.0, key, |state, _, key| {
            Ok(state.get_as_of(key, timestamp)?.map(|row| row.value.take()))
        })
    }

    /// Sets the value of a key.
    pub fn put<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        value: V,
    ) -> Result<()> {
        cx.write(self.0, key, None, Some(Value::new(value)))
    }

    /// Removes a key.
    pub fn delete<A, B>(self, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K) -> Result<()> {
        cx.write(self.0, key, None, None)
    }

    /// The first `limit` entries between two keys, both inclusive, in the order of their serialized
    /// keys. Not for versioned stores.
    pub fn range<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        from: Option<&K>,
        to: Option<&K>,
        limit: usize,
    ) -> Result<Vec<(K, V)>> {
        let state = cx.connected(self.0)?;
        state.write_through()?;
        let spec = &state.spec;
        let serialize = |key: Option<&K>| key.map(|key| spec.encode_key(key)).transpose();
        let entries = spec.range(
            &*state.store,
            serialize(from)?.as_deref(),
            serialize(to)?.as_deref(),
            limit,
        )?;
        entries
            .iter()
            .map(|entry| Ok((spec.decode_key(&entry.key)?, spec.decode_value(&entry.value)?)))
            .collect()
    }

    /// At least the first `count` entries whose serialized keys start with `prefix`, or else all of
    /// them. They are cached, and if two calls return the same `Arc`, they have not changed in
    /// between. Not for versioned stores.
    #[doc(hidden)]
    pub fn first_entries<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        prefix: &[u8],
        count: usize,
    ) -> Result<Arc<FirstEntries>> {
        cx.connected(self.0)?.first_entries(prefix, count)
    }

    /// All entries, in the order of their serialized keys. Not for versioned stores.
    pub fn all<A, B>(self, cx: &mut ProcessorContext<'_, '_, A, B>) -> Result<Vec<(K, V)>> {
        self.range(cx, None, None, usize::MAX)
    }
}

impl<K: Data, V: Data> WindowStore<K, V> {
    /// The windows of a key that start in `from_ms..=to_ms`, earliest first.
    pub fn fetch<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        from_ms: i64,
        to_ms: i64,
    ) -> Result<Vec<(Window, V)>> {
        let windows =
            cx.with_key(self.0, key, |state, _, key| state.fetch(key, from_ms..=to_ms))?;
        Ok(windows.into_iter().map(|(window, row)| (window, row.value.take())).collect())
    }

    /// The value of a key in the window with this start.
    pub fn get<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        start: i64,
    ) -> Result<Option<V>> {
        cx.with_key(self.0, key, |state, _, key| {
            key.set_window(state.spec.segmented(), Window::sized(start, 0));
            Ok(state.get(key)?.map(|row| row.value.take()))
        })
    }

    /// Sets the value of a key in the window with this start.
    pub fn put<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        start: i64,
        value: V,
    ) -> Result<()> {
        cx.write(self.0, key, Some(Window::sized(start, 0)), Some(Value::new(value)))
    }

    /// Removes a key's window with this start.
    pub fn delete<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        start: i64,
    ) -> Result<()> {
        cx.write(self.0, key, Some(Window::sized(start, 0)), None)
    }
}

impl<K: Data, V: Data> SessionStore<K, V> {
    /// The sessions of a key that overlap `from_ms..=to_ms`, in the order of their ends.
    pub fn find<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        from_ms: i64,
        to_ms: i64,
    ) -> Result<Vec<(Window, V)>> {
        let sessions =
            cx.with_key(self.0, key, |state, _, key| state.fetch(key, from_ms..=i64::MAX))?;
        let overlapping = sessions.into_iter().filter(|(session, _)| session.start <= to_ms);
        Ok(overlapping.map(|(session, row)| (session, row.value.take())).collect())
    }

    /// Sets the value of a key in a session.
    pub fn put<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        session: Window,
        value: V,
    ) -> Result<()> {
        cx.write(self.0, key, Some(session), Some(Value::new(value)))
    }

    /// Removes a session of a key.
    pub fn delete<A, B>(
        self,
        cx: &mut ProcessorContext<'_, '_, A, B>,
        key: &K,
        session: Window,
    ) -> Result<()> {
        cx.write(self.0, key, Some(session), None)
    }
}

pub(crate) struct Typed<K, V, P>(pub P, pub PhantomData<fn(K, V)>);

impl<K: Data, V: Data, P: Processor<K, V>> AnyProcessor for Typed<K, V, P> {
    fn handle(&mut self, cx: &mut Context<'_>, node: &Node, event: Event) -> Result<()> {
        let (timestamp, origin) = match &event {
            Event::Init | Event::Drain | Event::Flush => (cx.task.stream_time, Origin::NONE),
            Event::Record(record) => (record.timestamp, record.origin),
            Event::Punctuation(_, time) => (*time, Origin::NONE),
        };
        let cx = &mut ProcessorContext { cx, node, timestamp, origin, types: PhantomData };
        match event {
            Event::Init => self.0.init(cx),
            Event::Record(record) => self.0.process(cx, record.into_typed()),
            Event::Punctuation(schedule, _) => self.0.punctuate(cx, schedule),
            Event::Drain => self.0.drain(cx),
            Event::Flush => self.0.flush(cx),
        }
    }
}

/// Makes a processor for each task.
pub(crate) struct ProcessorSupplier(pub Box<dyn Fn() -> Box<dyn AnyProcessor> + Send + Sync>);

impl Operator for ProcessorSupplier {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        cx.call_processor(node, Event::Record(record))
    }

    fn start(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        cx.node(node.id).processor = Some(self.0());
        cx.call_processor(node, Event::Init)
    }

    fn drain(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        cx.call_processor(node, Event::Drain)
    }

    fn flush(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        cx.call_processor(node, Event::Flush)
    }
}
