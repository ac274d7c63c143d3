//! Aggregations without windows, with tumbling and hopping windows, and with sessions.
//!
//! An aggregation has one node for each input (several for a cogroup). They all update the store of
//! one table node.

use super::{Accumulator, Initializer};
use crate::dataflow::{Context, Node, Operator, WatermarkKind};
use crate::error::Result;
use crate::id::NodeId;
use crate::planted::KafkaStreamsBug;
use crate::record::{AnyRecord, Row, Value};
use crate::store::StoreKey;
use crate::window::{SessionWindows, TimeWindows, Window};

/// The result table and functions that every aggregation operator has.
pub(crate) struct Aggregator {
    pub table: NodeId,
    pub init: Initializer,
    pub add: Accumulator,
    pub emit_on_close: bool,
}

impl Aggregator {
    /// Serializes the record's key, and calls `work` with it and the aggregation's result table
    /// node. A record without a key goes to [`Context::drop_keyless`].
    pub fn with_key(
        &self,
        cx: &mut Context<'_>,
        record: &AnyRecord,
        work: impl FnOnce(&mut Context<'_>, &Node, &mut StoreKey) -> Result<()>,
    ) -> Result<()> {
        let Some(key) = &record.key else { return cx.drop_keyless(record) };
        let table = cx.plan.node(self.table);
        cx.with_buffer(|cx, buffer| {
            cx.store(table.table_store()).spec.fill_key(key.as_any(), buffer)?;
            work(cx, table, buffer)
        })
    }

    /// Adds a record to its key's current aggregate in `row`, or to the initial value if there is
    /// none, and updates the result table.
    pub fn add_to(
        &self,
        cx: &mut Context<'_>,
        key: &StoreKey,
        window: Option<Window>,
        record: &AnyRecord,
        row: Option<Row>,
    ) -> Result<()> {
        let table = cx.plan.node(self.table);
        let timestamp =
            row.as_ref().map_or(record.timestamp, |row| row.timestamp.max(record.timestamp));
        let has_old = row.is_some() || cx.plan.has_planted(KafkaStreamsBug::InitialValueAsOld);
        let aggregate = row.map(|row| row.value).or_else(|| (self.init)());
        let old = if has_old && cx.needs_old(table) { aggregate.clone() } else { None };
        let value = cx.skip_refusal(record, (self.add)(record, record.value.as_ref(), aggregate));
        cx.update(
            table,
            key,
            window,
            AnyRecord { timestamp, old, ..record.with(record.key.clone(), value) },
        )
    }

    /// Called after each record to emit the final results of closed windows
    /// ([`Aggregator::emit_closed`]), unless emitting them is deferred to the next commit or
    /// watermark.
    pub fn after_record(
        &self,
        cx: &mut Context<'_>,
        node: &Node,
        record: &AnyRecord,
        close_time: i64,
        lag_ms: i64,
    ) -> Result<()> {
        if self.emit_on_close && cx.task.watermark.is_none() && cx.may_emit(node.id) {
            self.emit_closed(cx, record, close_time, lag_ms)?;
        }
        Ok(())
    }

    /// Emits the results of closed windows, if the aggregation emits on window close. A window
    /// counts as closed if its start time (for a session, its end time) is at most
    /// `close_time - lag_ms`.
    ///
    /// The time up to which closed windows were emitted is stored in the committed offset metadata,
    /// keyed by the store's name.
    pub fn emit_closed(
        &self,
        cx: &mut Context<'_>,
        record: &AnyRecord,
        close_time: i64,
        lag_ms: i64,
    ) -> Result<()> {
        if !self.emit_on_close {
            return Ok(());
        }

        let table = cx.plan.node(self.table);
        let spec = &cx.plan.stores[table.table_store().0];
        let from =
            cx.task.metadata.get(&spec.name).map_or(0, |emitted| (emitted - lag_ms + 1).max(0));
        let to = close_time - lag_ms;
        if to < from {
            return Ok(());
        }

        for key in cx.store(table.table_store()).indexed_keys(from..=to)? {
            let Some(row) = cx.store(table.table_store()).get_indexed(&key)? else { continue };
            let timestamp = if spec.has_sessions() {
                spec.segmented().time(key.stored())
            } else {
                row.timestamp
            };
            let result = record.with(Some(spec.table_key(key.stored())?), Some(row.value));
            // Clear the current input record while forwarding, so that a window's final result is
            // not attributed to the record that closed the window.
            let current = cx.task.current.take();
            cx.forward(table, AnyRecord { timestamp, ..result })?;
            cx.task.current = current;
        }

        cx.store(table.table_store()).keep_from = to + 1;
        cx.task.metadata.insert(spec.name.clone(), close_time);
        cx.task.metadata_changed = true;
        Ok(())
    }
}

pub(crate) struct Aggregate(pub Aggregator);

impl Operator for Aggregate {
    fn process(&self, cx: &mut Context<'_>, _: &Node, record: AnyRecord) -> Result<()> {
        if record.value.is_none() {
            return cx.drop_record();
        }
        self.0.with_key(cx, &record, |cx, table, key| {
            let row = cx.store(table.table_store()).take(key)?;
            self.0.add_to(cx, key, None, &record, row)
        })
    }
}

/// The operator that aggregates a grouped table. For each update, it subtracts the old row from the
/// aggregate and then adds the new row.
pub(crate) struct TableAggregate {
    pub aggregator: Aggregator,
    pub subtract: Accumulator,
}

impl Operator for TableAggregate {
    fn process(&self, cx: &mut Context<'_>, _: &Node, record: AnyRecord) -> Result<()> {
        let Aggregator { init, add, .. } = &self.aggregator;
        self.aggregator.with_key(cx, &record, |cx, table, key| {
            let row = cx.store(table.table_store()).take(key)?;
            let timestamp =
                row.as_ref().map_or(record.timestamp, |row| row.timestamp.max(record.timestamp));
            let mut value = row.map(|row| row.value);
            let old = if cx.needs_old(table) { value.clone() } else { None };
            if record.old.is_some() && value.is_some() {
                value = cx.fail_on_refusal(
                    &record,
                    (self.subtract)(&record, record.old.as_ref(), value),
                )?;
            }
            if record.value.is_some() {
                value = cx.fail_on_refusal(
                    &record,
                    add(&record, record.value.as_ref(), value.or_else(|| init())),
                )?;
            }
            cx.update(
                table,
                key,
                None,
                AnyRecord { timestamp, old, ..record.with(record.key.clone(), value) },
            )
        })
    }
}

pub(crate) struct WindowAggregate {
    pub aggregator: Aggregator,
    pub windows: TimeWindows,
}

impl Operator for WindowAggregate {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        self.aggregator.with_key(cx, &record, |cx, table, key| {
            let time = cx.observe_windowed(node.id, &record);
            let close_time = time - self.windows.grace_ms;
            for window in self.windows.containing(record.timestamp) {
                if window.end <= close_time {
                    let TimeWindows { grace_ms, has_grace, .. } = self.windows;
                    cx.report_late(&record, time, has_grace.then_some(grace_ms))?;
                    cx.drop_record()?;
                    continue;
                }
                let state = cx.store(table.table_store());
                key.set_window(state.spec.segmented(), window);
                let row = state.take(key)?;
                self.aggregator.add_to(cx, key, Some(window), &record, row)?;
            }
            self.aggregator.after_record(cx, node, &record, close_time, self.windows.size_ms)
        })
    }

    fn watermark_kind(&self) -> Option<WatermarkKind> {
        Some(WatermarkKind::Windows)
    }

    fn emit_due(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        let time = cx.node(node.id).stream_time;
        self.aggregator.emit_closed(
            cx,
            &AnyRecord::timer(time),
            time - self.windows.grace_ms,
            self.windows.size_ms,
        )
    }
}

pub(crate) struct SessionAggregate {
    pub aggregator: Aggregator,
    pub windows: SessionWindows,
    /// Adds the aggregate of one session to another.
    pub merge: Accumulator,
}

impl Operator for SessionAggregate {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        let SessionWindows { gap_ms, grace_ms, has_grace } = self.windows;
        let time = record.timestamp;
        self.aggregator.with_key(cx, &record, |cx, table, key| {
            let close_time = cx.observe_windowed(node.id, &record) - grace_ms - gap_ms;

            let state = cx.store(table.table_store());
            let layout = state.spec.segmented();
            let mut sessions = state.fetch(key, time - gap_ms..=i64::MAX)?;
            sessions.retain(|(session, _)| session.start - gap_ms <= time);
            // Ignore closed sessions. Otherwise the result would depend on whether they are still
            // stored, which varies with retention and watermark lag.
            if cx.plan.uses_watermarks {
                sessions.retain(|(session, _)| session.end >= close_time);
            }

            let alone = Window { start: time, end: time };
            let merged = sessions.iter().fold(alone, |merged, (session, _)| Window {
                start: merged.start.min(session.start),
                end: merged.end.max(session.end),
            });
            if merged.end < close_time {
                cx.report_late(
                    &record,
                    close_time + grace_ms + gap_ms,
                    has_grace.then_some(grace_ms),
                )?;
                cx.drop_record()?;
                return self.aggregator.after_record(cx, node, &record, close_time, 1);
            }

            let mut update =
                |cx: &mut Context<'_>, window, value: Option<Value>, old: Option<Value>| {
                    key.set_window(layout, window);
                    cx.update(
                        table,
                        key,
                        Some(window),
                        AnyRecord { old, ..record.with(record.key.clone(), value) },
                    )
                };

            let mut aggregate = (self.aggregator.init)();
            for (session, row) in sessions {
                aggregate = cx
                    .fail_on_refusal(&record, (self.merge)(&record, Some(&row.value), aggregate))?;
                if merged != alone {
                    update(cx, session, None, Some(row.value))?;
                }
            }

            let aggregate = cx.skip_refusal(
                &record,
                (self.aggregator.add)(&record, record.value.as_ref(), aggregate),
            );
            update(cx, merged, aggregate, None)?;
            self.aggregator.after_record(cx, node, &record, close_time, 1)
        })
    }

    fn watermark_kind(&self) -> Option<WatermarkKind> {
        Some(WatermarkKind::Windows)
    }

    fn emit_due(&self, cx: &mut Context<'_>, node: &Node) -> Result<()> {
        let time = cx.node(node.id).stream_time;
        self.aggregator.emit_closed(
            cx,
            &AnyRecord::timer(time),
            time - self.windows.grace_ms - self.windows.gap_ms,
            1,
        )
    }
}
