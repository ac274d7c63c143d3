//! Joins of a stream with a table or a global table. Only the stream's records trigger them.

use super::{JoinKind, Joiner, TableHistory};
use crate::dataflow::{Buffered, Context, Node, Operator, RecordFn, WatermarkKind};
use crate::error::{Error, Result};
use crate::format::Field;
use crate::id::{NodeId, StoreId};
use crate::record::{AnyRecord, Headers, Value};
use crate::store::{Layout, StoreKey};

/// Emits the join result for a stream record and its matching table row, if any.
fn emit(
    cx: &mut Context<'_>,
    node: &Node,
    kind: JoinKind,
    joiner: &Joiner,
    mut record: AnyRecord,
    row: Option<Value>,
) -> Result<()> {
    if row.is_none() && kind == JoinKind::Inner {
        return Ok(());
    }
    record.value = joiner(record.key.as_ref(), record.value, row);
    cx.forward(node, record)
}

pub(crate) struct StreamTableJoin {
    pub table: NodeId,
    pub kind: JoinKind,
    pub joiner: Joiner,
    /// For a join with a grace period: the state store that buffers stream records while late
    /// updates of the versioned table may arrive, and the length of that period in stream time.
    pub grace: Option<(StoreId, i64)>,
    /// The table's earlier rows, if the stream has records that an outer join has delayed.
    pub history: Option<TableHistory>,
}

impl Operator for StreamTableJoin {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        if record.value.is_none() || record.key.is_none() && self.kind == JoinKind::Inner {
            return cx.drop_record();
        }
        match self.grace.filter(|_| record.key.is_some()) {
            Some((store, grace_ms))
                if record.timestamp >= cx.node(node.id).stream_time - grace_ms =>
            {
                let due = cx.observe(node.id, record.timestamp) - grace_ms;
                buffer(cx, store, &record)?;
                self.join_buffered(cx, node, store, due)
            }
            _ => self.join(cx, node, record),
        }
    }

    fn watermark_kind(&self) -> Option<WatermarkKind> {
        (self.grace.is_some() || self.history.is_some()).then_some(WatermarkKind::Windows)
    }

    fn emit_due(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        if let Some(history) = &self.history {
            return history.expire(cx);
        }

        let Some((store, grace_ms)) = self.grace else { return Ok(()) };
        let due = cx.node(node.id).stream_time - grace_ms;
        self.join_buffered(cx, node, store, due)
    }
}

impl StreamTableJoin {
    fn join(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        if let Some((history, key)) = self.history.as_ref().zip(record.key.as_ref()) {
            let time = cx.provenance(&record).time;
            if let Some(row) = history.replaced_row(cx, key, time)? {
                return emit(cx, node, self.kind, &self.joiner, record, row);
            }
        }

        let as_of =
            if cx.plan.node(self.table).versioned { record.timestamp } else { super::LATEST };
        let row =
            record.key.as_ref().map(|key| cx.lookup(self.table, key, as_of)).transpose()?.flatten();
        emit(cx, node, self.kind, &self.joiner, record, row.map(|row| row.value))
    }

    /// Performs the join for the buffered stream records with timestamps up to `due`.
    fn join_buffered(
        &self,
        cx: &mut Context<'_>,
        node: &Node,
        store: StoreId,
        due: i64,
    ) -> Result<()> {
        let key_at = |timestamp: i64| {
            StoreKey::of(Layout::KeyValue, &[&[0], &timestamp.max(0).to_be_bytes()])
        };

        // Start the scan after the records that were already removed, so that it does not iterate
        // over their tombstones in an on-disk store.
        let from = key_at(cx.node(node.id).scan_time.replace(due).unwrap_or(0));
        let mut ready = Vec::new();
        cx.store(store).scan(
            from.stored(),
            key_at(due.saturating_add(1)).stored(),
            |key, value| {
                ready.push((key.to_vec(), value.to_vec()));
                Ok(true)
            },
        )?;

        let spec = &cx.plan.stores[store.0];
        for (stored_key, stored) in ready {
            let (buffered, _) = Buffered::decode(cx.plan, spec, &stored)?;
            let key = stored_key.get(10..stored_key.len().saturating_sub(4)).unwrap_or_default();
            self.join(cx, node, buffered.to_record(spec, key)?)?;
            let now_ms = cx.env.now_ms;
            let (state, output) = cx.store_and_output(store);
            state.put_bytes(output, &stored_key, None, now_ms, Headers::default())?;
        }
        Ok(())
    }
}

/// Buffers a stream record for the join's grace period. Its store key is a zero byte, the
/// timestamp, the record key and a sequence number.
fn buffer(cx: &mut Context<'_>, store: StoreId, record: &AnyRecord) -> Result<()> {
    let plan = cx.plan;
    let now_ms = cx.env.now_ms;
    let (state, output) = cx.store_and_output(store);
    let key = record.key.as_ref().expect("only records with a key are buffered");
    let serialized = state.spec.formats.key.to_vec(Field::key(&state.spec.topic), key.as_any())?;
    let mut key = StoreKey::default();
    state.assign_sequence(&mut key, record.timestamp, |key, sequence| {
        key.set(Layout::KeyValue, &[&[0], &record.timestamp.to_be_bytes(), &serialized, sequence]);
    })?;
    let value = Buffered::new(&state.spec, record)?.encode(plan, 0);
    state.put_bytes(output, key.stored(), Some(&value), now_ms, Headers::default())
}

pub(crate) struct GlobalJoin {
    /// The index of the joined table's store among the global stores.
    pub table: usize,
    pub kind: JoinKind,
    pub select: RecordFn<Option<Value>>,
    pub joiner: Joiner,
}

impl Operator for GlobalJoin {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        let key = record.value.as_ref().and_then(|_| (self.select)(&record));
        if record.value.is_none() || key.is_none() && self.kind == JoinKind::Inner {
            return cx.drop_record();
        }
        let spec = &cx.plan.global_stores[self.table];
        let missing =
            || Error::Usage(format!("The environment lacks the global store \"{}\".", spec.name));
        let store = *cx.env.global_stores.get(self.table).ok_or_else(missing)?;
        let row = cx.with_buffer(|_, buffer| {
            let Some(key) = key else { return Ok(None) };
            spec.fill_key(key.as_any(), buffer)?;
            spec.read_row(store, buffer)
        })?;
        emit(cx, node, self.kind, &self.joiner, record, row)
    }
}
