//! Aggregation in sliding windows.
//!
//! A record at time t is added to the windows that contain it, and defines two more: its *left*
//! window ends at t, and its *right* window starts at t + 1. A right window is stored only once a
//! record falls into it. A row's timestamp is that of its last record.

use super::aggregate::Aggregator;
use crate::dataflow::{Context, Node, Operator, WatermarkKind};
use crate::error::Result;
use crate::record::{AnyRecord, Row};
use crate::store::StoreKey;
use crate::window::{SlidingWindows, Window};

pub(crate) struct SlidingAggregate {
    pub aggregator: Aggregator,
    pub windows: SlidingWindows,
}

impl Operator for SlidingAggregate {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        if record.value.is_none() {
            return cx.drop_record();
        }
        let size_ms = self.windows.difference_ms;
        self.aggregator.with_key(cx, &record, |cx, table, key| {
            let time = record.timestamp;
            let close_time = cx.observe_windowed(node.id, &record) - self.windows.grace_ms;
            if time < close_time - size_ms || time == i64::MAX {
                let SlidingWindows { grace_ms, has_grace, .. } = self.windows;
                cx.report_late(&record, close_time + grace_ms, has_grace.then_some(grace_ms))?;
                return cx.drop_record();
            }
            let stored = cx.store(table.table_store()).fetch(key, time - 2 * size_ms..=time + 1)?;
            let mut step = Step {
                aggregator: &self.aggregator,
                table,
                key,
                record: &record,
                size_ms,
                close_time,
            };
            if time < size_ms {
                return step.process_early_record(cx, &stored);
            }
            step.process_regular_record(cx, &stored)?;
            self.aggregator.after_record(cx, node, &record, close_time, size_ms + 1)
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
            self.windows.difference_ms + 1,
        )
    }
}

/// The state for adding one record to its sliding windows.
struct Step<'a> {
    aggregator: &'a Aggregator,
    table: &'a Node,
    key: &'a mut StoreKey,
    record: &'a AnyRecord,
    size_ms: i64,
    close_time: i64,
}

impl Step<'_> {
    /// Adds the record to its sliding windows, visiting the stored windows from the latest back to
    /// the first one that ends before the record.
    fn process_regular_record(
        &mut self,
        cx: &mut Context<'_>,
        stored: &[(Window, Row)],
    ) -> Result<()> {
        let time = self.record.timestamp;
        let mut latest_containing = None;
        let mut before = None;
        let mut has_left = false;
        let mut previous_time = None;
        let mut starts = Vec::new();

        for (window, row) in stored.iter().rev() {
            starts.push(window.start);
            if window.start > time {
                continue;
            }
            if window.end < time {
                (before, previous_time) = (Some(row), Some(row.timestamp));
                break;
            }
            self.add(cx, window.start, Some(row.clone()))?;
            if window.end > time {
                latest_containing.get_or_insert(row);
            } else if row.timestamp < time {
                (has_left, previous_time) = (true, Some(row.timestamp));
            } else {
                // Create no windows: an earlier record with the same timestamp has already created
                // the sliding windows that this one needs.
                return Ok(());
            }
        }

        if let Some(start) = previous_time.map(|previous| previous + 1)
            && !starts.contains(&start)
            && start >= time - self.size_ms
        {
            self.add(cx, start, None)?;
        }
        if !has_left {
            let contents = before.filter(|row| row.timestamp >= time - self.size_ms);
            self.add(cx, time - self.size_ms, contents.cloned())?;
        }

        match latest_containing {
            Some(row) if !starts.contains(&(time + 1)) => self.create_right(cx, row),
            _ => Ok(()),
        }
    }

    /// Handles a record whose timestamp is below `size_ms`. A window cannot start before 1970, so
    /// all such records share the window that starts at 0.
    fn process_early_record(
        &mut self,
        cx: &mut Context<'_>,
        stored: &[(Window, Row)],
    ) -> Result<()> {
        let time = self.record.timestamp;
        let row_at =
            |start| stored.iter().find(|(window, _)| window.start == start).map(|(_, row)| row);
        let shared = row_at(0);
        let mut latest_containing = shared;
        for (window, row) in stored.iter().filter(|(window, _)| (1..=time).contains(&window.start))
        {
            self.add(cx, window.start, Some(row.clone()))?;
            latest_containing = Some(row);
        }
        if let Some(row) = latest_containing.filter(|_| row_at(time + 1).is_none()) {
            self.create_right(cx, row)?;
        }
        if let Some(row) =
            shared.filter(|row| row.timestamp < time && row_at(row.timestamp + 1).is_none())
        {
            self.add(cx, row.timestamp + 1, None)?;
        }
        self.add(cx, 0, shared.cloned())
    }

    fn add(&mut self, cx: &mut Context<'_>, start: i64, row: Option<Row>) -> Result<()> {
        let window = self.select(cx, start);
        if window.end < self.close_time {
            return cx.drop_record();
        }
        self.aggregator.add_to(cx, self.key, Some(window), self.record, row)
    }

    /// Creates the sliding window that starts 1 ms after the current record, initialized with the
    /// existing aggregate `row`. Does nothing unless that aggregate includes a record later than
    /// the current one.
    fn create_right(&mut self, cx: &mut Context<'_>, row: &Row) -> Result<()> {
        if row.timestamp <= self.record.timestamp {
            return Ok(());
        }
        let window = self.select(cx, self.record.timestamp + 1);
        let update = self.record.with(self.record.key.clone(), Some(row.value.clone()));
        cx.update(
            self.table,
            self.key,
            Some(window),
            AnyRecord { timestamp: row.timestamp, ..update },
        )
    }

    fn select(&mut self, cx: &mut Context<'_>, start: i64) -> Window {
        let window = Window::sized(start, self.size_ms);
        self.key.set_window(cx.store(self.table.table_store()).spec.segmented(), window);
        window
    }
}
