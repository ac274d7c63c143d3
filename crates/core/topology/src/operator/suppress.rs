//! Holds back the updates of a table and emits only the last one of each key.
//!
//! The suppression buffer is held in memory. At each commit its changes are written to the state
//! store and the changelog, from which a new task restores it.

use std::time::Duration;

use crate::dataflow::{Buffered, Context, Node, Operator, Plan, SuppressBuffer, WatermarkKind};
use crate::error::{Error, Result};
use crate::format::{Field, WindowedKeys};
use crate::id::{NodeId, StoreId};
use crate::record::{AnyRecord, Headers, Row, Value};
use crate::store::{Layout, StoreKey};
use crate::window::to_ms;

/// How long [`Table::suppress`](crate::Table::suppress) holds updates back, and how many. By
/// default the buffer has no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Suppressed {
    /// How long updates are suppressed; `None` means until the window closes.
    pub(crate) time_limit_ms: Option<i64>,
    max_records: usize,
    max_bytes: usize,
    emit_early: bool,
}

impl Suppressed {
    /// Emits only the final result of each window. A full buffer fails the task.
    pub fn until_window_closes() -> Self {
        Suppressed {
            time_limit_ms: None,
            max_records: usize::MAX,
            max_bytes: usize::MAX,
            emit_early: false,
        }
    }

    /// Buffers each key's updates, and emits the latest once `limit` of stream time has passed
    /// since the first. If the buffer is full, the oldest entries are emitted early.
    pub fn until_time_limit(limit: Duration) -> Self {
        Suppressed {
            time_limit_ms: Some(to_ms(limit)),
            emit_early: true,
            ..Self::until_window_closes()
        }
    }

    /// Limits the number of keys in the buffer of each task.
    #[must_use]
    pub fn max_records(self, max_records: usize) -> Self {
        Suppressed { max_records, ..self }
    }

    /// Limits the serialized size of the buffer of each task.
    #[must_use]
    pub fn max_bytes(self, max_bytes: usize) -> Self {
        Suppressed { max_bytes, ..self }
    }

    /// Makes the task fail when the suppression buffer is full, instead of emitting records early.
    #[must_use]
    pub fn fail_when_full(self) -> Self {
        Suppressed { emit_early: false, ..self }
    }
}

pub(crate) struct Suppress {
    pub parent: NodeId,
    pub store: StoreId,
    pub options: Suppressed,
    pub wait_ms: i64,
    /// Reads the window from a record's key. Set only if updates are suppressed based on the end of
    /// their window instead of their timestamp.
    pub window_end: Option<WindowedKeys>,
}

impl Suppress {
    fn serialize_key(&self, plan: &Plan, key: &Value) -> Result<Vec<u8>> {
        let spec = &plan.stores[self.store.0];
        spec.formats.key.to_vec(Field::key(&spec.topic), key.as_any())
    }
}

impl Operator for Suppress {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        let Some(key) = &record.key else { return cx.drop_record() };
        let plan = cx.plan;
        cx.observe(node.id, record.timestamp);
        let spec = &plan.stores[self.store.0];
        let time = self.window_end.map_or(record.timestamp, |keys| (keys.split)(key).1.end);
        let key = self.serialize_key(plan, key)?;
        let buffer = &mut cx.node(node.id).buffer;
        if !buffer.changed.contains(&key) {
            buffer.changed.insert(key.clone());
        }
        buffer.put(plan, key, time, Buffered::new(spec, &record)?);
        self.emit_due(cx, node)
    }

    fn watermark_kind(&self) -> Option<WatermarkKind> {
        Some(WatermarkKind::Windows)
    }

    fn emit_due(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        let plan = cx.plan;
        let spec = &plan.stores[self.store.0];
        let due = cx.node(node.id).stream_time - self.wait_ms;

        loop {
            let buffer = &mut cx.node(node.id).buffer;
            let records = buffer.entries.len();
            let bytes = buffer.bytes;
            if buffer.by_time.first().is_none_or(|(time, _)| *time > due) {
                if records <= self.options.max_records && bytes <= self.options.max_bytes {
                    return Ok(());
                } else if !self.options.emit_early {
                    let name = &spec.name;
                    return Err(Error::Processor(format!(
                        "The suppression buffer \"{name}\" is over its limit with {records} \
                         records and {bytes} bytes."
                    )));
                }
            }

            let (_, key) =
                buffer.by_time.first().expect("a buffer that is due or full has entries");
            let (_, update) = &buffer.entries[key];
            // Skip the tombstone of a window that was suppressed until it closed: no result was
            // emitted for it, so there is nothing to delete.
            if update.new.is_some() || self.window_end.is_none() {
                let record = update.to_record(spec, key)?;
                cx.forward(node, record)?;
            }

            // Remove the buffered update only after forwarding it, as in Kafka Streams: a
            // downstream join that looks up the key still finds the prior row.
            cx.node(node.id).buffer.remove_first(plan);
        }
    }

    fn lookup(
        &self,
        cx: &mut Context<'_>,
        node: &Node,
        key: &Value,
        _: i64,
    ) -> Result<Option<Row>> {
        let serialized = self.serialize_key(cx.plan, key)?;
        let spec = &cx.plan.stores[self.store.0];
        let Some((_, update)) = cx.node(node.id).buffer.entries.get(&serialized) else {
            return cx.lookup(self.parent, key, super::LATEST);
        };
        update
            .prior
            .as_ref()
            .map(|prior| Ok(Row { value: spec.read_value(prior)?, timestamp: -1 }))
            .transpose()
    }

    fn start(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        let plan = cx.plan;
        let mut buffer = SuppressBuffer::default();
        cx.store(self.store).scan(&[0], &[1], |key, value| {
            let (update, time) = Buffered::decode(plan, &plan.stores[self.store.0], value)?;
            buffer.put(plan, key[1..].to_vec(), time, update);
            Ok(true)
        })?;
        cx.node(node.id).buffer = buffer;
        Ok(())
    }

    fn flush(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        let plan = cx.plan;
        let now_ms = cx.env.now_ms;
        let version = Headers::from(vec![("v".to_owned(), Some(vec![3]))]);
        for key in std::mem::take(&mut cx.node(node.id).buffer.changed) {
            let value = cx
                .node(node.id)
                .buffer
                .entries
                .get(&key)
                .map(|(time, update)| update.encode(plan, *time));
            let headers = if value.is_some() { version.clone() } else { Headers::default() };
            let (state, output) = cx.store_and_output(self.store);
            state.put_bytes(
                output,
                StoreKey::of(Layout::KeyValue, &[&key]).stored(),
                value.as_deref(),
                now_ms,
                headers,
            )?;
        }
        Ok(())
    }
}
