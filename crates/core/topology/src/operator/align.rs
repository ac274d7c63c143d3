//! Reorders the records of one or two streams into the order in which a single task would have read
//! them from their source partitions.
//!
//! Records are buffered in a state store until a watermark releases them. The store key is the
//! source partition's time (8 bytes), the join side (1) and a sequence number (8). Partition time
//! never decreases, so each partition's records keep their order. The store value is the timestamp
//! (8 bytes), the record key, the header count (4), the header names and values, the old row if the
//! records are changes of a regrouped table, and then the value as encoded for a repartition topic.
//!
//! In a followed topic each record has its own time, which can decrease. If that topic is a table,
//! the store also maps [`KEY_INDEX`] and a record key to the store key of that key's last buffered
//! update. The next update gets at least the same time, so that it cannot overtake that one.

use std::sync::Arc;

use crate::dataflow::{AlignmentBuffer, Context, Node, Operator, Provenance, WatermarkKind};
use crate::error::{Error, Result};
use crate::format::{Field, Formats};
use crate::id::{NodeId, StoreId};
use crate::reader::{Reader, put_nullable};
use crate::record::{AnyRecord, Header, Headers, Value};
use crate::store::{Layout, StoreKey};

/// The first byte of the entries that index a table's keys. No time begins with it.
const KEY_INDEX: u8 = 0x80;
/// The end of the buffered records in the store.
const RECORDS_END: &[u8] = &[0, KEY_INDEX];

impl Align {
    fn note_buffered(&self, held: &mut Option<AlignmentBuffer>, (time, side, sequence): Position) {
        let first = (side, sequence);
        let held = held.get_or_insert(AlignmentBuffer {
            earliest: time,
            latest: time,
            first,
            last_sequence: sequence,
            is_interleaved: self.is_interleaved,
        });
        (held.earliest, held.first) = (held.earliest, held.first).min((time, first));
        held.latest = held.latest.max(time);
        held.last_sequence = held.last_sequence.max(sequence);
    }
}

/// A buffered record's sort key: its source partition's time, its join side and its sequence
/// number.
type Position = (i64, u8, i64);

pub(crate) struct Align {
    pub store: StoreId,
    /// The operator node of each stream. The first keeps the [`AlignmentBuffer`] state of all.
    pub nodes: Vec<NodeId>,
    pub formats: Vec<Formats>,
    /// Whether new records are buffered. Those of an earlier run are released in any case.
    pub is_enabled: bool,
    /// Whether the only input has a table's updates, which are released in one time order with
    /// those of the task's other such inputs.
    pub is_interleaved: bool,
    /// Whether the records are the changes of a regrouped table, and so have an old row.
    pub has_old_rows: bool,
    /// Whether the first input is a table from a followed topic.
    pub first_is_followed_table: bool,
    /// Whether the first input of the join is a table that was not repartitioned. If so, the task
    /// reads the table's updates before any later stream record, so a stream record has to be
    /// buffered only while earlier table updates are still buffered.
    pub first_is_direct_table: bool,
}

pub(crate) struct AlignSide(pub Arc<Align>, pub u8);

impl Operator for AlignSide {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        let AlignSide(align, side) = self;
        let held = cx.node(align.nodes[0]).held;
        // A table's update must not overtake those that an earlier run has buffered.
        let must_buffer = align.is_enabled || align.is_interleaved && held.is_some();
        if !must_buffer || !cx.task.aligns {
            return cx.forward(node, record);
        }

        let provenance = cx.provenance(&record);
        let is_next = *side == 1
            && align.first_is_direct_table
            && held.is_none_or(|it| it.earliest > provenance.time);
        if is_next {
            return cx.forward(node, record);
        }

        let mut position = (provenance.time, *side, held.map_or(0, |it| it.last_sequence + 1));
        if let Some(index_key) = align.index_key(cx, *side, &record)? {
            if let Some((time, ..)) = align.last_update(cx, &index_key)? {
                position.0 = position.0.max(time);
            }
            align.put(cx, &index_key, Some(store_key(position).stored()))?;
        }

        align.note_buffered(&mut cx.node(align.nodes[0]).held, position);
        let topic = &cx.plan.stores[align.store.0].topic;
        let value = encode(align, usize::from(*side), topic, &record, &provenance)?;
        align.put(cx, &store_key(position), Some(&value))
    }

    fn start(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        let AlignSide(align, 0) = self else { return Ok(()) };
        let mut held = None;
        cx.store(align.store).scan(&[0], RECORDS_END, |key, _| {
            align.note_buffered(&mut held, position_of(key)?);
            Ok(true)
        })?;
        cx.node(node.id).held = held;
        Ok(())
    }

    fn watermark_kind(&self) -> Option<WatermarkKind> {
        Some(WatermarkKind::Alignment)
    }

    fn release(
        &self,
        cx: &mut Context<'_>,
        node: &Node,
        time: i64,
        max_records: usize,
    ) -> Result<bool> {
        let AlignSide(align, _) = self;
        let time = if align.is_interleaved { time.min(earliest_of_others(cx, node)) } else { time };
        let Some(held) = cx.node(node.id).held.filter(|held| held.earliest <= time) else {
            return Ok(false);
        };

        let mut due = Vec::new();
        let mut remaining = None;
        let from = store_key((held.earliest, held.first.0, held.first.1));
        cx.store(align.store).scan(from.stored(), RECORDS_END, |key, value| {
            let position @ (earliest, side, sequence) = position_of(key)?;
            if earliest <= time && due.len() < max_records {
                due.push((position, value.to_vec()));
            } else {
                remaining = Some(AlignmentBuffer { earliest, first: (side, sequence), ..held });
            }
            Ok(remaining.is_none())
        })?;
        cx.node(node.id).held = remaining;

        for (position, value) in due {
            let side = usize::from(position.1);
            let (record, provenance) =
                decode(align, side, &cx.plan.stores[align.store.0].topic, &value)?;
            if let Some(index_key) = align.index_key(cx, position.1, &record)?
                && align.last_update(cx, &index_key)? == Some(position)
            {
                align.put(cx, &index_key, None)?;
            }

            cx.forward_from(provenance, cx.plan.node(align.nodes[side]), record)?;
            align.put(cx, &store_key(position), None)?;
        }
        Ok(true)
    }
}

impl Align {
    fn put(&self, cx: &mut Context<'_>, key: &StoreKey, value: Option<&[u8]>) -> Result<()> {
        let now_ms = cx.env.now_ms;
        let (state, output) = cx.store_and_output(self.store);
        state.put_bytes(output, key.stored(), value, now_ms, Headers::default())
    }

    /// The key of a record's index entry; `None` if its side has no index.
    fn index_key(
        &self,
        cx: &Context<'_>,
        side: u8,
        record: &AnyRecord,
    ) -> Result<Option<StoreKey>> {
        let is_indexed = side == 0 && self.first_is_followed_table;
        let Some(key) = record.key.as_ref().filter(|_| is_indexed) else { return Ok(None) };

        let topic = &cx.plan.stores[self.store.0].topic;
        let key = self.formats[0].key.to_vec(Field::key(topic), key.as_any())?;
        Ok(Some(StoreKey::of(Layout::KeyValue, &[&[KEY_INDEX], &key])))
    }

    fn last_update(&self, cx: &mut Context<'_>, index_key: &StoreKey) -> Result<Option<Position>> {
        let stored = cx.store(self.store).get_bytes(index_key.stored())?;
        stored.as_deref().map(position_of).transpose()
    }
}

/// The earliest time in the task's other interleaved buffers; `i64::MAX` if they are empty.
fn earliest_of_others(cx: &Context<'_>, node: &Node) -> i64 {
    let others = cx.task.nodes.iter().enumerate().filter(|(index, _)| *index != node.id.0);
    let buffers = others.filter_map(|(_, state)| state.held).filter(|it| it.is_interleaved);
    buffers.map(|it| it.earliest).min().unwrap_or(i64::MAX)
}

fn store_key((time, side, sequence): Position) -> StoreKey {
    StoreKey::of(Layout::KeyValue, &[&time.to_be_bytes(), &[side], &sequence.to_be_bytes()])
}

fn position_of(stored: &[u8]) -> Result<Position> {
    let mut reader = Reader(&stored[1..]);
    let mut read = || Some((reader.i64()?, reader.u8().filter(|side| *side <= 1)?, reader.i64()?));
    read().ok_or_else(corrupt)
}

fn encode(
    align: &Align,
    side: usize,
    topic: &str,
    record: &AnyRecord,
    provenance: &Provenance,
) -> Result<Vec<u8>> {
    let formats = &align.formats[side];
    let mut out = record.timestamp.to_be_bytes().to_vec();
    let key = record
        .key
        .as_ref()
        .map(|key| formats.key.to_vec(Field::key(topic), key.as_any()))
        .transpose()?;
    put_nullable(&mut out, key.as_deref());
    out.extend((record.headers.as_slice().len() as i32).to_be_bytes());
    for (name, value) in record.headers.as_slice() {
        put_nullable(&mut out, Some(name.as_bytes()));
        put_nullable(&mut out, value.as_deref());
    }

    if align.has_old_rows {
        let write = |old: &Value| formats.value.to_vec(Field::value(topic), old.as_any());
        put_nullable(&mut out, record.old.as_ref().map(write).transpose()?.as_deref());
    }

    provenance.write(record.value.is_some(), &mut out);
    if let Some(value) = &record.value {
        formats.value.write(Field::value(topic), value.as_any(), &mut out)?;
    }
    Ok(out)
}

fn decode(
    align: &Align,
    side: usize,
    topic: &str,
    bytes: &[u8],
) -> Result<(AnyRecord, Provenance)> {
    let formats = &align.formats[side];
    let mut reader = Reader(bytes);
    let (timestamp, key) = reader.i64().zip(reader.nullable()).ok_or_else(corrupt)?;
    let headers = (0..reader.i32().ok_or_else(corrupt)?).map(|_| {
        Some((
            String::from_utf8(reader.sized()?.to_vec()).ok()?,
            reader.nullable()?.map(<[u8]>::to_vec),
        ))
    });
    let headers: Vec<Header> = headers.collect::<Option<_>>().ok_or_else(corrupt)?;
    let old = if align.has_old_rows { reader.nullable().ok_or_else(corrupt)? } else { None };
    let (provenance, value) = Provenance::split(reader.0).ok_or_else(corrupt)?;

    let old = old.map(|old| formats.value.read(Field::value(topic), old)).transpose()?;
    let key = key.map(|key| formats.key.read(Field::key(topic), key)).transpose()?;
    let value = value.map(|value| formats.value.read(Field::value(topic), value)).transpose()?;
    Ok((
        AnyRecord {
            headers: headers.into(),
            old,
            ..AnyRecord::new(key, value, timestamp, provenance.origin)
        },
        provenance,
    ))
}

fn corrupt() -> Error {
    Error::Format("The store of an alignment has an entry in an unknown format.".to_owned())
}
