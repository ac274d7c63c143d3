//! Keeps the later row of a key that is in two partitions of a table's topic.
//!
//! The records of those partitions arrive in any order, and a producer can backdate one at any time.
//! So a row is stored with its source position, and no earlier record replaces it. A row that is
//! deleted or rejected leaves only its position. That of a deletion expires when the topic need no
//! longer have its tombstone.

use std::sync::Arc;

use headwater_topology::graph::{self, AnyFormat, AnyRecord, Emitter, Flow, Formats};
use headwater_topology::{
    Bytes, Data, Error, KeyValueStore, Processor, ProcessorContext, Record, Schedule, StoreHandle,
    millis,
};

use super::{Builder, Rows, with_formats};
use crate::collection::CollectionKind;
use crate::format::internal::Internal;
use crate::plan::{Pipeline, Step};
use crate::sortable::digest;
use crate::temporal::DAY_MS;
use crate::value::{Row, Value};

/// A position is the time that the record's partition had reached, that partition, the offset, and
/// whether the record only says that this position has expired.
const POSITION_VALUES: usize = 4;
/// The least time for which a deletion is remembered. It lets one partition lag behind another.
const MIN_RETENTION_MS: i64 = 7 * DAY_MS;
const EXPIRY_INTERVAL_MS: u64 = 60_000;
/// The number of deletions that expire at once. That is also done after half as many new ones.
const EXPIRY_BATCH: usize = 2_048;

type Context<'a, 'b> = ProcessorContext<'a, 'b, Row, Row>;

fn split(update: &[Value]) -> (&[Value], &[Value; POSITION_VALUES]) {
    update.split_last_chunk().expect("it has a position")
}

/// The row without its position; `None` if there is only a position.
pub(super) fn without_position(mut update: Row) -> Option<Row> {
    update.truncate(update.len() - POSITION_VALUES);
    Some(update).filter(|row| !row.is_empty())
}

/// What an update does to the stored entry of its key.
#[derive(PartialEq, Eq)]
pub(super) enum Effect {
    Nothing,
    Replaces,
    Removes,
}

pub(super) fn effect(stored: Option<&[Value]>, update: &[Value]) -> Effect {
    let (_, new @ [time, partition, _, is_expired]) = split(update);
    let old = stored.map(|stored| split(stored).1);
    if is_expired.as_bool() == Some(true) {
        let is_last = old.is_some_and(|old| old[..3] == new[..3]);
        return if is_last { Effect::Removes } else { Effect::Nothing };
    }

    // The records of one partition arrive in their order, even if a truncation lowers its offsets.
    match old {
        Some([old_time, other, ..])
            if other != partition && (old_time, other) > (time, partition) =>
        {
            Effect::Nothing
        }
        _ => Effect::Replaces,
    }
}

fn emit_with_position(mut record: AnyRecord, out: &mut Emitter<'_, '_>) -> Result<(), Error> {
    let source = out.source_position(&record);
    let position: [Value; POSITION_VALUES] =
        [source.time.into(), source.partition.into(), source.offset.into(), false.into()];
    let row = record.value.get_or_insert_with(|| graph::Value::new(Row::new()));
    row.get_mut::<Row>().extend(position);
    out.emit(record)
}

/// Takes deletions with their positions, and repeats each when it has expired.
#[derive(Clone)]
struct Expiry {
    /// The key and the position of each deletion, by the time of its arrival.
    store: KeyValueStore<Vec<u8>, Row>,
    retention_ms: i64,
    /// The store key at which the last expiry has ended.
    cursor: Option<Vec<u8>>,
    arrivals: usize,
}

impl Expiry {
    fn expire(&mut self, cx: &mut Context<'_, '_>) -> Result<(), Error> {
        self.arrivals = 0;
        let end = cx.now_ms().saturating_sub(self.retention_ms).max(0).to_be_bytes().to_vec();
        // The clock can have been set back.
        let start = self.cursor.take().filter(|cursor| *cursor < end);

        let due = self.store.range(cx, start.as_ref(), Some(&end), EXPIRY_BATCH)?;
        self.cursor = due.last().map(|(store_key, _)| store_key.clone()).or(start);
        for (store_key, mut key) in due {
            let mut position = key.split_off(key.len() - POSITION_VALUES);
            position[POSITION_VALUES - 1] = true.into();
            // The present time could move that of later changes ahead of their partitions.
            let timestamp = position[0].as_i64().unwrap_or(0).max(0);

            cx.forward(Record::new(key, position, timestamp))?;
            self.store.delete(cx, &store_key)?;
            cx.request_commit();
        }
        Ok(())
    }
}

impl Processor<Row, Row> for Expiry {
    type Key = Row;
    type Value = Row;

    fn init(&mut self, cx: &mut Context<'_, '_>) -> Result<(), Error> {
        cx.schedule_maintenance(millis(EXPIRY_INTERVAL_MS));
        Ok(())
    }

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Row, Row>) -> Result<(), Error> {
        let Some((mut entry, position)) = record.key.zip(record.value) else { return Ok(()) };
        let store_key = [&cx.now_ms().to_be_bytes()[..], &digest(&position)].concat();
        entry.extend(position);
        self.store.put(cx, &store_key, entry)?;

        self.arrivals += 1;
        if self.arrivals < EXPIRY_BATCH / 2 { Ok(()) } else { self.expire(cx) }
    }

    fn punctuate(&mut self, cx: &mut Context<'_, '_>, _: Schedule) -> Result<(), Error> {
        self.expire(cx)
    }
}

/// Passes on the updates that are the latest of their key, without their positions. Its store has
/// only those positions.
#[derive(Clone)]
struct LatestUpdates(KeyValueStore<Row, Row>);

impl Processor<Row, Row> for LatestUpdates {
    type Key = Row;
    type Value = Row;

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Row, Row>) -> Result<(), Error> {
        let (Some(key), Some(update)) = (&record.key, &record.value) else { return Ok(()) };
        match effect(self.0.get(cx, key)?.as_deref(), update) {
            Effect::Nothing => Ok(()),
            Effect::Removes => self.0.delete(cx, key),
            Effect::Replaces => {
                self.0.put(cx, key, split(update).1.to_vec())?;
                cx.forward(Record { value: record.value.and_then(without_position), ..record })
            }
        }
    }
}

impl Builder {
    fn position_store<K: Data>(&mut self, kind: &str, key: AnyFormat) -> KeyValueStore<K, Row> {
        let options = self.options(&format!("{kind}-{}", self.names)).without_cache();
        let formats = Formats { key, value: AnyFormat::new(Internal) };
        KeyValueStore::new(self.graph.key_value_store(options, formats))
    }

    /// Appends its position to each repartitioned row. A deletion becomes a row with only a position,
    /// and so does a row without columns, whose position does not expire.
    pub(super) fn position_rows(&mut self, rows: &Flow) -> Flow {
        let deletions = self.graph.transform(rows, false, |record, out| match record.value {
            None => emit_with_position(record, out),
            Some(_) => Ok(()),
        });
        let store = self.position_store("deletions", AnyFormat::new(Bytes));
        let retention_ms = self.tuning.tombstone_life_ms.max(MIN_RETENTION_MS);
        let expiry = Expiry { store, retention_ms, cursor: None, arrivals: 0 };
        let expired = self.graph.process(&deletions, false, &[store.id()], move || expiry.clone());

        let updates = self.graph.transform(rows, false, emit_with_position);
        with_formats(self.graph.merge(&updates, &expired), None)
    }

    /// Whether a source is a table that can have a key in two partitions, and its stores may have
    /// positions. Those of a format before standard values have none.
    fn takes_positions(&self, Pipeline { source, .. }: &Pipeline, steps: &[Step]) -> bool {
        matches!(steps, [Step::Repartition { keys: None, .. }, ..])
            && self.plan.has_standard_values
            && self.plan.format.restores_order()
            && source.kind == CollectionKind::Table
            && source.window.is_none()
            && !self.plan.followed_topics.contains(&source.topic)
    }

    /// Removes from the ordered updates of a source's table those that were written after a later
    /// one of their key had passed. `steps` are those before that table.
    pub(super) fn without_backdated(
        &mut self,
        pipeline: &Pipeline,
        steps: &[Step],
        updates: Flow,
    ) -> Flow {
        if steps.len() > 1 || !self.takes_positions(pipeline, steps) {
            return updates;
        }

        let updates = self.position_rows(&updates);
        let store = self.position_store("positions", AnyFormat::new(Internal));
        let latest =
            self.graph.process(&updates, false, &[store.id()], move || LatestUpdates(store));
        with_formats(latest, None)
    }

    /// Whether `steps` begin with the table of a source that [`Builder::positioned_table`] stores. The
    /// groups that follow it do not show in which order its rows have changed.
    pub(super) fn stores_positions(&self, pipeline: &Pipeline, steps: &[Step]) -> bool {
        let [_, Step::ToTable, later @ ..] = steps else { return false };
        let ignores_order =
            match later.iter().find(|it| !matches!(it, Step::Filter(_) | Step::Project(_))) {
                Some(Step::Aggregate(aggregate)) => !aggregate.lists_by_arrival(),
                next => matches!(next, Some(Step::Rank(_))),
            };
        ignores_order && self.interleaves_tables && self.takes_positions(pipeline, steps)
    }

    /// Like [`Builder::table`], for the repartitioned records of a source in any order.
    pub(super) fn positioned_table(&mut self, rows: &Rows) -> Rows {
        let input = self.storable(&rows.flow, false);
        let input = self.graph.interleave(&input, self.tuning.keeps_versions, self.order_store());
        let updates = self.position_rows(&input);
        let name = self.name("table");
        let decide = |stored: Option<&graph::Value>, update: graph::Value| {
            let effect = effect(stored.map(|it| &it.get::<Row>()[..]), update.get::<Row>());
            (effect != Effect::Nothing).then(|| (effect == Effect::Replaces).then_some(update))
        };
        let table = self.graph.to_decided_table(&updates, self.options(&name), decide);

        let plain = |_: &graph::Value, row: &graph::Value| {
            let (row, _) = split(row.get::<Row>());
            (!row.is_empty()).then(|| graph::Value::new(row.to_vec()))
        };
        let flow = self.graph.map_table(&table, Arc::new(plain));
        Rows { is_table: true, ..Rows::stream(flow, false) }
    }
}
