//! The windowed join of two streams.
//!
//! Each side looks for matches in the other side's window store, then adds its record to its own. A
//! record of an outer side without a match waits in a third store until its window has closed.
//! There the key is the timestamp, a side byte and the record's key, and the value is a list in the
//! format of Java's `ListSerde`, each item a side byte and a value.

use std::sync::Arc;

use super::{JoinKind, Joiner, Side};
use crate::dataflow::{Context, Node, Operator, WatermarkKind};
use crate::error::{Error, Result};
use crate::format::Field;
use crate::id::{NodeId, StoreId};
use crate::planted::KafkaStreamsBug;
use crate::reader::{Reader, put_nullable};
use crate::record::{AnyRecord, Headers};
use crate::store::{Layout, StoreKey};
use crate::window::Within;

/// The first byte of a serialized list, which indicates that each item has a length prefix.
const VARIABLE_SIZE: u8 = 1;

pub(crate) struct StreamJoin {
    /// The topology node that emits the join's results and tracks the stream time across both
    /// inputs.
    pub result: NodeId,
    pub kind: JoinKind,
    pub within: Within,
    pub joiner: Joiner,
    /// The window stores of the join's left and right side.
    pub stores: [StoreId; 2],
    pub unmatched: Option<StoreId>,
}

pub(crate) struct StreamJoinSide(pub Arc<StreamJoin>, pub Side);

impl Operator for StreamJoinSide {
    fn process(&self, cx: &mut Context<'_>, _: &Node, record: AnyRecord) -> Result<()> {
        let StreamJoinSide(join, side) = self;
        let stream_time = cx.observe(join.result, record.timestamp);
        let Some(key) = &record.key else {
            return match record.value.is_some() && side.is_outer(join.kind) {
                true => join.emit_alone(cx, *side, record),
                false => cx.drop_record(),
            };
        };
        cx.with_buffer(|cx, buffer| {
            cx.store(join.store(*side)).spec.fill_key(key.as_any(), buffer)?;
            join.process(cx, *side, buffer, &record, stream_time)
        })
    }
}

/// The operator that emits the results of a stream-stream join.
pub(crate) struct StreamJoinResult(pub Arc<StreamJoin>);

impl Operator for StreamJoinResult {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        cx.forward(node, record)
    }

    fn watermark_kind(&self) -> Option<WatermarkKind> {
        Some(WatermarkKind::Windows)
    }

    fn delays_records(&self) -> bool {
        self.0.unmatched.is_some()
    }

    fn earliest_delayed(&self, cx: &mut Context<'_>, node: &Node) -> Result<i64> {
        let Some(store) = self.0.unmatched else { return Ok(i64::MAX) };

        // Start at the last known bound, so that an on-disk store need not step over tombstones.
        let from = unmatched_key(cx.node(node.id).unmatched_from, Side::Right, &[]);
        let mut earliest = i64::MAX;
        cx.store(store).scan(from.stored(), &[1], |key, _| {
            (earliest, ..) = split_unmatched_key(key)?;
            Ok(false)
        })?;

        cx.node(node.id).unmatched_from = earliest;
        Ok(earliest)
    }

    fn emit_due(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        let StreamJoinResult(join) = self;
        let Some(store) = join.unmatched else { return Ok(()) };
        let time = cx.node(node.id).stream_time;
        let mut closed = Vec::new();
        cx.store(store).scan(&[0], &[1], |key, list| {
            let (timestamp, side, _) = split_unmatched_key(key)?;
            let is_open = |side| join.is_open(timestamp, side, time);
            if !is_open(side) {
                closed.push((key.to_vec(), list.to_vec()));
            }
            Ok(!is_open(Side::Left) || !is_open(Side::Right))
        })?;
        join.emit_closed(cx, store, closed, &AnyRecord::timer(time))
    }
}

impl StreamJoin {
    /// Whether a record's join window, including the grace period, is still open at `stream_time`,
    /// so that the record can still be matched.
    fn is_open(&self, timestamp: i64, side: Side, stream_time: i64) -> bool {
        timestamp >= stream_time - self.window_bounds_ms(side).1 - self.within.grace_ms
    }

    fn store(&self, side: Side) -> StoreId {
        self.stores[usize::from(side == Side::Right)]
    }

    /// The join window for a record from `side`: how many milliseconds earlier and later a matching
    /// record of the other stream may be.
    fn window_bounds_ms(&self, side: Side) -> (i64, i64) {
        let Within { before_ms, after_ms, .. } = self.within;
        if side == Side::Left { (before_ms, after_ms) } else { (after_ms, before_ms) }
    }

    fn process(
        &self,
        cx: &mut Context<'_>,
        side: Side,
        key: &mut StoreKey,
        record: &AnyRecord,
        stream_time: i64,
    ) -> Result<()> {
        if record.value.is_some() {
            if !self.is_open(record.timestamp, side, stream_time) {
                let Within { grace_ms, has_grace, .. } = self.within;
                cx.report_late(record, stream_time, has_grace.then_some(grace_ms))?;
            } else if record.timestamp >= stream_time && cx.task.watermark.is_none() {
                self.emit_unmatched(cx, side, record, stream_time)?;
            }
            self.join(cx, side, key, record, stream_time)?;
        }
        let (state, output) = cx.store_and_output(self.store(side));
        let layout = state.spec.segmented();
        state.assign_sequence(key, record.timestamp, |key, sequence| {
            key.set_tail(layout, record.timestamp, sequence);
        })?;
        if record.value.is_none() {
            state.log_tombstone(output, key.stored(), record);
            return cx.drop_record();
        }
        state.put(output, key, &mut record.with(None, record.value.clone())).map(drop)
    }

    fn join(
        &self,
        cx: &mut Context<'_>,
        side: Side,
        key: &mut StoreKey,
        record: &AnyRecord,
        stream_time: i64,
    ) -> Result<()> {
        let (earlier_ms, later_ms) = self.window_bounds_ms(side);
        let last = record.timestamp.saturating_add(later_ms);
        let matches =
            cx.store(self.store(side.other())).fetch(key, record.timestamp - earlier_ms..=last)?;

        if matches.is_empty() && side.is_outer(self.kind) {
            let waits = match cx.plan.has_planted(KafkaStreamsBug::UnmatchedWithinGrace) {
                true => last >= stream_time,
                false => self.is_open(record.timestamp, side, stream_time),
            };
            return match self.unmatched.filter(|_| waits) {
                Some(store) => self.add_unmatched(cx, store, side, key.serialized(), record),
                None => self.emit_alone(cx, side, record.clone()),
            };
        }

        for (window, row) in matches {
            if let Some(store) = self.unmatched.filter(|_| side.other().is_outer(self.kind)) {
                let waiting = unmatched_key(window.start, side.other(), key.serialized());
                let (state, output) = cx.store_and_output(store);
                if state.get_bytes(waiting.stored())?.is_some() {
                    state.put_bytes(
                        output,
                        waiting.stored(),
                        None,
                        record.timestamp,
                        Headers::default(),
                    )?;
                }
            }

            let value =
                side.join(&self.joiner, record.key.as_ref(), record.value.clone(), Some(row.value));
            let timestamp = record.timestamp.max(window.start);
            cx.forward(
                cx.plan.node(self.result),
                AnyRecord { timestamp, ..record.with(record.key.clone(), value) },
            )?;
        }

        Ok(())
    }

    fn emit_alone(&self, cx: &mut Context<'_>, side: Side, mut record: AnyRecord) -> Result<()> {
        record.value = side.join(&self.joiner, record.key.as_ref(), record.value, None);
        cx.forward(cx.plan.node(self.result), record)
    }

    fn add_unmatched(
        &self,
        cx: &mut Context<'_>,
        store: StoreId,
        side: Side,
        key: &[u8],
        record: &AnyRecord,
    ) -> Result<()> {
        let state = cx.node(self.result);
        state.unmatched_from = state.unmatched_from.min(record.timestamp);
        let earliest = state.scan_time.get_or_insert(record.timestamp);
        *earliest = record.timestamp.min(*earliest);
        let mut item = vec![side_byte(side)];
        if let Some(value) = &record.value {
            let spec = &cx.plan.stores[store.0];
            let format = &cx.plan.stores[self.store(side).0].formats.value;
            format.write(Field::value(&spec.topic), value.as_any(), &mut item)?;
        }
        let key = unmatched_key(record.timestamp, side, key);
        let (state, output) = cx.store_and_output(store);
        let mut list =
            state.get_bytes(key.stored())?.unwrap_or_else(|| vec![VARIABLE_SIZE, 0, 0, 0, 0]);
        let count = items(&list)?.len() as i32 + 1;
        list[1..5].copy_from_slice(&count.to_be_bytes());
        put_nullable(&mut list, Some(&item));
        state.put_bytes(output, key.stored(), Some(&list), record.timestamp, Headers::default())
    }

    /// For a left or outer join, emits the records that found no match before their join window
    /// closed.
    fn emit_unmatched(
        &self,
        cx: &mut Context<'_>,
        side: Side,
        record: &AnyRecord,
        stream_time: i64,
    ) -> Result<()> {
        let Some(store) = self.unmatched else { return Ok(()) };
        let is_open = |timestamp: i64, side| self.is_open(timestamp, side, stream_time);
        cx.node(self.result).has_deferred_output |=
            cx.plan.uses_watermarks && cx.task.emit_interval_ms > 0;
        // As in Kafka Streams, the next scan for unmatched records waits until the window of the
        // last entry scanned has closed, not that of the first open one.
        if cx.node(self.result).scan_time.is_some_and(|time| is_open(time, side))
            || !cx.may_emit(self.result)
        {
            return Ok(());
        }

        let mut closed = Vec::new();
        let mut last_seen = None;
        let mut open_sides = [false; 2];
        cx.store(store).scan(&[0], &[1], |key, list| {
            let (timestamp, side, _) = split_unmatched_key(key)?;
            last_seen = Some(timestamp);
            if open_sides == [true; 2] {
                return Ok(false);
            }
            if !is_open(timestamp, side) {
                closed.push((key.to_vec(), list.to_vec()));
                return Ok(true);
            }
            open_sides[usize::from(side_byte(side))] = true;
            Ok(open_sides != [true; 2] || items(list)?.len() == 1)
        })?;

        cx.node(self.result).scan_time = last_seen;
        self.emit_closed(cx, store, closed, record)
    }

    /// Emits join results for the records whose join window closed without a match, and removes
    /// them from the store of unmatched records.
    fn emit_closed(
        &self,
        cx: &mut Context<'_>,
        store: StoreId,
        closed: Vec<(Vec<u8>, Vec<u8>)>,
        record: &AnyRecord,
    ) -> Result<()> {
        // Clear the task's current input record while emitting unmatched join results, so that they
        // are not attributed to the record that merely closed their window.
        let current = cx.task.current.take();
        for (stored_key, list) in closed {
            let (timestamp, side, key) = split_unmatched_key(&stored_key)?;
            let topic = &cx.plan.stores[store.0].topic;
            let formats = &cx.plan.stores[self.store(side).0].formats;
            for item in items(&list)? {
                let key = formats.key.read(Field::key(topic), key)?;
                let value = formats.value.read(Field::value(topic), item)?;
                self.emit_alone(
                    cx,
                    side,
                    AnyRecord { timestamp, ..record.with(Some(key), Some(value)) },
                )?;
            }
            let (state, output) = cx.store_and_output(store);
            state.put_bytes(output, &stored_key, None, record.timestamp, Headers::default())?;
        }
        cx.task.current = current;
        Ok(())
    }
}

fn side_byte(side: Side) -> u8 {
    u8::from(side == Side::Left)
}

fn unmatched_key(timestamp: i64, side: Side, key: &[u8]) -> StoreKey {
    StoreKey::of(Layout::KeyValue, &[&timestamp.to_be_bytes(), &[side_byte(side)], key])
}

fn split_unmatched_key(stored: &[u8]) -> Result<(i64, Side, &[u8])> {
    let mut reader = Reader(&stored[1..]);
    let (timestamp, side) = reader.i64().zip(reader.u8()).ok_or_else(corrupt)?;
    Ok((timestamp, if side == 1 { Side::Left } else { Side::Right }, reader.0))
}

/// Decodes a stored list of unmatched records into their values, without the bytes that mark the
/// join side.
fn items(list: &[u8]) -> Result<Vec<&[u8]>> {
    let mut reader = Reader(list);
    let count = reader
        .u8()
        .filter(|kind| *kind == VARIABLE_SIZE)
        .and_then(|_| reader.i32())
        .ok_or_else(corrupt)?;
    (0..count).map(|_| reader.sized().and_then(|item| item.get(1..)).ok_or_else(corrupt)).collect()
}

fn corrupt() -> Error {
    Error::Format(
        "The store of a join's unmatched records has an entry in an unknown format.".to_owned(),
    )
}
