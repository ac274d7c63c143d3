//! The context in which an operator handles a record: it can forward records, read and update
//! tables, and write to topics.

use std::collections::BTreeMap;

use super::forwarded::{EmittedRow, FORWARDED};
use super::punctuation::Schedules;
use super::{AnyProcessor, Clock, Event, Node, Plan, Provenance, SuppressBuffer};
use crate::error::{BadRecord, Error, Result};
use crate::id::{NodeId, StoreId};
use crate::output::{Destination, Output, Pending, Route};
use crate::planted::KafkaStreamsBug;
use crate::record::{AnyRecord, Row, TopicId, Value};
use crate::store::{Eviction, Put, ReadStore, State, StoreKey};
use crate::unusable::{Cause, Refusal, UnusableRecord};
use crate::window::Window;

/// The clock and the global stores that the runtime supplies to a task.
#[derive(Clone, Copy)]
pub struct Environment<'a> {
    /// The wall clock, in milliseconds since 1970.
    pub now_ms: i64,
    /// The global stores, in the order of
    /// [`Topology::global_stores`](crate::Topology::global_stores).
    pub global_stores: &'a [&'a dyn ReadStore],
}

/// The time range and positions of the records that a task buffers to align a join's inputs.
#[derive(Clone, Copy)]
pub(crate) struct AlignmentBuffer {
    pub earliest: i64,
    pub latest: i64,
    /// The join side and sequence number of the first buffered record. Scans start there, so that
    /// an on-disk store need not step over the tombstones of already removed records.
    pub first: (u8, i64),
    pub last_sequence: i64,
    /// Whether the records are released in one time order with those of the task's other such
    /// buffers.
    pub is_interleaved: bool,
}

/// The in-memory state of one operator in one task. None of it survives a restart.
pub(crate) struct NodeState {
    /// The topology node's stream time: the largest record timestamp that it has seen, or its
    /// watermark if watermarks are used.
    pub stream_time: i64,
    /// The earliest wall-clock time of the next scan for closed windows.
    pub next_emit_ms: i64,
    /// Whether the operator must look for closed windows before the next commit.
    pub has_deferred_output: bool,
    /// The buffered records, if the operator aligns the inputs of a join by time.
    pub held: Option<AlignmentBuffer>,
    /// For a join that buffers records in a state store: the timestamp that determines when, or
    /// from where, that store is next scanned.
    pub scan_time: Option<i64>,
    /// For an outer join of streams: no record without a partner has an earlier timestamp.
    pub unmatched_from: i64,
    pub buffer: SuppressBuffer,
    pub processor: Option<Box<dyn AnyProcessor>>,
}

impl Default for NodeState {
    fn default() -> Self {
        let buffer = SuppressBuffer::default();
        NodeState {
            stream_time: -1,
            next_emit_ms: 0,
            has_deferred_output: false,
            held: None,
            scan_time: None,
            unmatched_from: 0,
            buffer,
            processor: None,
        }
    }
}

/// A stream task's mutable state, excluding its inputs: stream time, operator state, state stores,
/// output and punctuation schedules.
#[derive(Default)]
pub(crate) struct TaskState {
    pub partition: i32,
    pub emit_interval_ms: i64,
    pub stream_time: i64,
    /// The state of each operator, indexed by [`NodeId`].
    pub nodes: Vec<NodeState>,
    pub stores: Vec<State>,
    /// Maps each topology-wide [`StoreId`] to that store's index in this task's `stores`.
    pub store_indexes: Vec<usize>,
    pub output: Output,
    pub schedules: Schedules,
    /// Named operator state that is committed in the offset metadata.
    pub metadata: BTreeMap<String, i64>,
    pub metadata_changed: bool,
    pub commit_requested: bool,
    pub dropped_records: u64,
    pub late_records: u64,
    /// The records that operators could not use; `None` unless the runtime reports them.
    pub unusable: Option<Vec<UnusableRecord>>,
    /// The source position of the input record that is being processed.
    pub current: Option<Provenance>,
    /// The task's current watermark. `Some` only if windows are closed by watermarks instead of by
    /// record timestamps.
    pub watermark: Option<i64>,
    /// How far a timestamp may be ahead of the clock and still close windows; `None` for any.
    pub max_ahead_ms: Option<i64>,
    /// The time that closes windows in place of `stream_time` while that is too far ahead.
    pub capped_time: Option<i64>,
    /// Whether join inputs are buffered for time alignment. Set only if the runtime will release
    /// the buffered records.
    pub aligns: bool,
    pub emitted_rows: Vec<EmittedRow>,
    pub spare_keys: Vec<StoreKey>,
}

pub(crate) struct Context<'a> {
    pub plan: &'a Plan,
    pub task: &'a mut TaskState,
    pub env: Environment<'a>,
}

impl Context<'_> {
    /// Passes a record to a node's children.
    pub fn forward(&mut self, node: &Node, record: AnyRecord) -> Result<()> {
        let Some((last, others)) = node.children.split_last() else { return Ok(()) };
        for child in others {
            self.process(*child, record.clone())?;
        }
        self.process(*last, record)
    }

    pub fn process(&mut self, node: NodeId, record: AnyRecord) -> Result<()> {
        let node = self.plan.node(node);
        node.operator.process(self, node, record)
    }

    /// Forwards a task's input record like [`Context::forward`], and tracks its source position
    /// while it is processed.
    pub fn forward_from(
        &mut self,
        provenance: Provenance,
        node: &Node,
        record: AnyRecord,
    ) -> Result<()> {
        self.task.current = Some(provenance);
        let result = self.forward(node, record);
        self.task.current = None;
        result
    }

    pub fn provenance(&self, record: &AnyRecord) -> Provenance {
        match self.task.current.clone() {
            // A join's result can be later than the record that caused it.
            Some(current) => Provenance { time: current.time.max(record.timestamp), ..current },
            None => Provenance::of(record),
        }
    }

    /// The latest time that may close windows.
    pub fn time_limit(&self) -> i64 {
        self.task.max_ahead_ms.map_or(i64::MAX, |ms| self.env.now_ms.saturating_add(ms))
    }

    /// Returns `time`, or the task's capped time if `time` is too far ahead of the clock.
    fn capped(&self, time: i64) -> i64 {
        if time <= self.time_limit() { time } else { self.task.capped_time.unwrap_or(-1) }
    }

    fn describe(&self, record: &AnyRecord, cause: Cause, reason: String) -> UnusableRecord {
        let Provenance { origin, original, .. } = self.provenance(record);
        let topic = origin.topic.and_then(|topic| self.plan.topics.get(topic.0 as usize));
        let record = BadRecord {
            topic: topic.map(|topic| topic.name.clone()).unwrap_or_default(),
            partition: origin.partition,
            offset: origin.offset,
            timestamp: original.as_ref().map_or(record.timestamp, |it| it.timestamp),
            key: original.as_ref().and_then(|it| it.key.clone()),
            value: original.as_ref().and_then(|it| it.value.clone()),
            headers: record.headers.as_slice().to_vec(),
            reason,
        };
        UnusableRecord { cause, record }
    }

    /// Reports that the input record from which `record` derives cannot be processed. It is
    /// reported only once, even if it falls into several windows.
    pub fn report(&mut self, record: &AnyRecord, cause: Cause, reason: impl FnOnce() -> String) {
        let Some(reported) = &self.task.unusable else { return };
        let new = self.describe(record, cause, reason());
        if self.task.current.is_none() || reported.last() != Some(&new) {
            self.task.unusable.get_or_insert_default().push(new);
        }
    }

    /// Reports a late record. `time` is the stream time that made it late. That fails the task unless
    /// the application has chosen a grace period, or receives the records that cannot be used.
    pub fn report_late(
        &mut self,
        record: &AnyRecord,
        time: i64,
        grace_ms: Option<i64>,
    ) -> Result<()> {
        let delay_ms = time - record.timestamp;
        let reason = || {
            let after = grace_ms.map(|ms| format!(" after the grace period of {ms} ms"));
            format!(
                "It is {delay_ms} ms late, and its window has closed{}.",
                after.unwrap_or_default()
            )
        };
        if grace_ms.is_none() && self.task.unusable.is_none() {
            return Err(Error::Processor(format!(
                "{} The window has no grace period. To drop such records, call \
                 grace(Duration::ZERO) on it. To include them, give it a longer one, and reset the \
                 application.",
                self.describe(record, Cause::Late, reason())
            )));
        }

        self.task.late_records += 1;
        self.report(record, Cause::Late, reason);
        Ok(())
    }

    /// Handles a record without a key that would have changed a table. That fails the task unless
    /// the application has chosen to drop such records, or receives those that cannot be used.
    #[cold]
    pub fn drop_keyless(&mut self, record: &AnyRecord) -> Result<()> {
        if self.plan.requires_keys && record.value.is_some() {
            let reason = || "It has no key, which an aggregation or a table needs.".to_owned();
            if self.task.unusable.is_none() {
                return Err(Error::Processor(format!(
                    "{} Give such records a key with select_key or group_by, or filter them out. \
                     To drop them as Kafka Streams does, call Builder::drop_null_keys().",
                    self.describe(record, Cause::NullKey, reason())
                )));
            }
            self.report(record, Cause::NullKey, reason);
        }
        self.drop_record()
    }

    /// Returns an accumulator's new aggregate. If the accumulator rejected the record with a
    /// [`Refusal`], reports the record and returns the unchanged aggregate.
    pub fn skip_refusal(&mut self, record: &AnyRecord, result: Option<Value>) -> Option<Value> {
        let Some(refusal) = Refusal::of(&result) else { return result };
        self.report(record, refusal.cause, || refusal.reason.clone());
        refusal.aggregate.clone()
    }

    /// Checks the result of adding a record to an aggregate. Returns the new aggregate, or an error
    /// that fails the task if the aggregation function rejected the record with a [`Refusal`].
    pub fn fail_on_refusal(
        &self,
        record: &AnyRecord,
        result: Option<Value>,
    ) -> Result<Option<Value>> {
        match Refusal::of(&result) {
            Some(it) => Err(Error::Processor(
                self.describe(record, it.cause, it.reason.clone()).to_string(),
            )),
            None => Ok(result),
        }
    }

    /// Increments the task's dropped-records metric, for a record that is skipped because it is
    /// late or lacks a key or value.
    pub fn drop_record(&mut self) -> Result<()> {
        self.task.dropped_records += 1;
        Ok(())
    }

    pub fn node(&mut self, node: NodeId) -> &mut NodeState {
        &mut self.task.nodes[node.0]
    }

    /// Returns an operator's stream time, after advancing it to `timestamp` unless the task uses
    /// watermarks.
    pub fn observe(&mut self, node: NodeId, timestamp: i64) -> i64 {
        let timestamp = self.capped(timestamp);
        let state = &mut self.task.nodes[node.0];
        if self.task.watermark.is_none() {
            state.stream_time = state.stream_time.max(timestamp);
        }
        state.stream_time
    }

    /// Advances a node's stream time like [`Context::observe`], and returns the time that decides
    /// whether the record is late for a window.
    pub fn observe_windowed(&mut self, node: NodeId, record: &AnyRecord) -> i64 {
        let source = self.task.current.as_ref().filter(|_| self.plan.uses_watermarks);
        let time = source.map_or(-1, |it| self.capped(it.time)).max(self.capped(record.timestamp));
        self.observe(node, time).max(time)
    }

    /// Whether an operator may scan for closed windows now, which is allowed once per emit
    /// interval. A denied scan runs at the next commit.
    pub fn may_emit(&mut self, node: NodeId) -> bool {
        let now_ms = self.env.now_ms;
        let interval_ms = self.task.emit_interval_ms;
        let state = self.node(node);
        let due = now_ms >= state.next_emit_ms;
        state.has_deferred_output = !due;
        if due {
            state.next_emit_ms = now_ms.saturating_add(interval_ms);
        }
        due
    }

    pub fn store(&mut self, store: StoreId) -> &mut State {
        self.store_and_output(store).0
    }

    pub fn store_and_output(&mut self, store: StoreId) -> (&mut State, &mut Output) {
        (&mut self.task.stores[self.task.store_indexes[store.0]], &mut self.task.output)
    }

    /// Runs `work` with a reusable store key buffer. Operator calls nest, so a task keeps a pool of
    /// them.
    pub fn with_buffer<T>(
        &mut self,
        work: impl FnOnce(&mut Self, &mut StoreKey) -> Result<T>,
    ) -> Result<T> {
        let mut buffer = self.task.spare_keys.pop().unwrap_or_default();
        let result = work(self, &mut buffer);
        self.task.spare_keys.push(buffer);
        result
    }

    /// Looks up a key in a table. Only a versioned table uses the timestamp `as_of`, unless it is
    /// [`FORWARDED`].
    pub fn lookup(&mut self, table: NodeId, key: &Value, as_of: i64) -> Result<Option<Row>> {
        let table = self.plan.node(table);
        let Some(store) = table.store else {
            if as_of == FORWARDED
                && let Some(row) = self.emitted_row(table, key)?
            {
                return Ok(row.clone());
            }
            return table.operator.lookup(self, table, key, as_of);
        };

        let reads_cache = self.plan.has_planted(KafkaStreamsBug::UnforwardedLookup);
        self.with_buffer(|cx, buffer| {
            let state = cx.store(store);
            state.spec.fill_table_key(key, buffer)?;
            let mut row = match as_of {
                FORWARDED if !reads_cache => state.get_forwarded(buffer)?,
                _ => state.get_as_of(buffer, as_of)?,
            };
            if let Some(row) = row.as_mut().filter(|_| state.spec.has_sessions()) {
                row.timestamp = state.spec.segmented().time(buffer.stored());
            }
            Ok(row)
        })
    }

    /// Emits an update of a table, through its store if it has one.
    pub fn publish(&mut self, table: &Node, record: AnyRecord) -> Result<()> {
        let (Some(store), Some(key)) = (table.store, record.key.clone()) else {
            return self.forward(table, record);
        };
        self.with_buffer(|cx, buffer| {
            cx.store(store).spec.fill_table_key(&key, buffer)?;
            drop(key);
            cx.update(table, buffer, None, record)
        })
    }

    /// Whether the caller must supply the old row when it updates a materialized table. A record
    /// cache tracks the old row itself.
    pub fn needs_old(&mut self, table: &Node) -> bool {
        table.send_old && !self.store(table.table_store()).is_cached()
    }

    /// Writes a table update to its store and forwards it, unless it will be emitted later by a
    /// cache flush or when its window closes.
    ///
    /// For a windowed table, pass the window in `window` and not in the record's key. It is added
    /// to the key when the update is forwarded.
    pub fn update(
        &mut self,
        table: &Node,
        key: &StoreKey,
        window: Option<Window>,
        record: AnyRecord,
    ) -> Result<()> {
        if table.joins.shared_readers.is_empty() || self.store(table.table_store()).is_cached() {
            return self.put_and_forward(table, key, window, record);
        }

        let mut table_key = record.key.clone().expect("an update of a table has a key");
        if let Some(window) = window {
            table_key = self.store(table.table_store()).spec.windowed(table_key, window);
        }
        self.change_row(table, &table_key, |cx| cx.put_and_forward(table, key, window, record))
    }

    fn put_and_forward(
        &mut self,
        table: &Node,
        key: &StoreKey,
        window: Option<Window>,
        mut record: AnyRecord,
    ) -> Result<()> {
        let (state, output) = self.store_and_output(table.table_store());
        record.latest = match state.put(output, key, &mut record)? {
            Put::Stored { latest } if state.spec.emitter.is_some() => latest,
            Put::Stored { .. } | Put::Cached => return Ok(()),
            Put::Expired => return self.drop_record(),
        };
        if !table.send_old {
            record.old = None;
        }
        if let Some(window) = window {
            record.key = record.key.map(|key| state.spec.windowed(key, window));
            if state.spec.has_sessions() {
                (record.timestamp, record.headers) = (window.end, Default::default());
            }
        }
        self.forward(table, record)
    }

    /// Writes a serialized key and value to a topic, with the timestamp and headers of the record
    /// `like`.
    pub fn send(
        &mut self,
        topic: TopicId,
        route: Route,
        key: Option<&[u8]>,
        value: &[u8],
        like: &AnyRecord,
    ) {
        let output = &mut self.task.output;
        let key = key.map(|key| output.copy(key));
        let value = Some(output.copy(value));
        let timestamp = like.timestamp;
        let headers = like.headers.clone();
        let destination = self.destination(topic);
        self.task.output.push(Pending { destination, route, key, value, timestamp, headers });
    }

    pub fn destination(&self, topic: TopicId) -> Destination {
        Destination::Written(
            self.plan.topics[topic.0 as usize].written.expect("a topic that a node writes"),
        )
    }

    pub fn call_processor(&mut self, node: &Node, event: Event) -> Result<()> {
        let mut processor = self.node(node.id).processor.take().expect("the graph has no cycle");
        let result = processor.handle(self, node, event);
        self.node(node.id).processor = Some(processor);
        result
    }

    /// Runs the punctuations that are due. Returns whether there were any.
    pub fn punctuate(&mut self, clock: Clock, time: i64) -> Result<bool> {
        let mut punctuated = false;
        while let Some((node, schedule)) = self.task.schedules.take_due(clock, time) {
            self.call_processor(self.plan.node(node), Event::Punctuation(schedule, time))?;
            punctuated = true;
        }
        Ok(punctuated)
    }

    /// Writes the dirty entries of one state store's cache to the store and its changelog, and
    /// forwards them downstream.
    pub fn flush_cache(&mut self, index: usize) -> Result<()> {
        let table = self.task.stores[index].spec.emitter.map(|table| self.plan.node(table));
        let table = table.filter(|table| !table.children.is_empty());
        for slot in self.task.stores[index].take_dirty() {
            if let Some(table) = table.filter(|table| table.joins.is_joined) {
                self.flush_joined_entry(table, slot)?;
                continue;
            }

            let update =
                self.task.stores[index].write_back(&mut self.task.output, slot, table.is_some())?;
            if let Some((table, update)) = table.zip(update) {
                self.forward(table, update)?;
            }
        }
        self.task.stores[index].write_through()
    }

    /// Evicts entries from the task's largest store caches until their total size is within
    /// `limit`. As in Kafka Streams, evicting a dirty entry flushes its whole cache.
    pub fn evict(&mut self, limit: usize) -> Result<()> {
        while self.task.stores.iter().map(State::cache_bytes).sum::<usize>() > limit {
            let stores = self.task.stores.iter_mut().enumerate();
            let (index, largest) =
                stores.max_by_key(|(_, state)| state.cache_bytes()).expect("a cache");
            if largest.evict() == Eviction::NeedsFlush {
                self.flush_cache(index)?;
            }
        }
        Ok(())
    }
}
