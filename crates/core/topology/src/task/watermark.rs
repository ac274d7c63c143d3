//! Event-time watermarks after a repartition. Upstream tasks write to a repartition topic at
//! different speeds, so its timestamps do not show whether older records will still arrive. The
//! runtime derives watermarks from the upstream tasks' commits instead.

use std::ops::RangeInclusive;

use super::Task;
use super::metadata::{DELAYED_WATERMARK, EARLIEST_DELAYED, EARLIEST_HELD, WATERMARK};
use crate::dataflow::{Context, Environment, WatermarkKind};
use crate::error::Result;

/// The maximum number of watermarks queued for a lagging task. If the queue is full, a new
/// watermark replaces the last one.
const MAX_PENDING: usize = 16;

/// An event-time watermark: all records with timestamps up to `time` are before `end_offsets`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watermark {
    /// Whether the watermark closes windows or releases records that are buffered for reordering.
    pub kind: WatermarkKind,
    /// The event time that the source partitions have reached.
    pub time: i64,
    /// (input index, offset) pairs. The watermark applies only once the task has reached the offset
    /// in each listed input.
    pub end_offsets: Vec<(usize, i64)>,
}

impl Task {
    /// Makes the task wait for watermarks of this kind, which are supplied through
    /// [`Task::add_watermark`]. The streams runtime calls this for each
    /// [`WatermarkSpec`](crate::WatermarkSpec), after [`Task::resume`].
    pub fn expect_watermarks(&mut self, kind: WatermarkKind) {
        match kind {
            WatermarkKind::Alignment => self.state.aligns = true,
            WatermarkKind::Windows => {
                // A task that has run without watermarks must not reopen the windows that its
                // stream time has closed.
                let closed = self.take_capped_time().unwrap_or(self.state.stream_time);
                let mut time = *self.state.metadata.entry(WATERMARK.to_owned()).or_insert(closed);
                self.state.watermark = Some(time);

                for node in &self.nodes {
                    self.state.nodes[node.0].stream_time = time;
                    if self.topology.0.node(*node).operator.delays_records() {
                        time = *self.state.metadata.get(DELAYED_WATERMARK).unwrap_or(&time);
                    }
                }
                self.state.stores.iter_mut().for_each(|store| store.set_watermark(time));
            }
        }
    }

    /// The timestamp of the task's latest window watermark, whether applied or still queued; −1 if
    /// there is none.
    pub fn last_watermark(&self) -> i64 {
        let pending = self.watermarks.iter().filter(|it| it.kind == WatermarkKind::Windows);
        pending.map(|it| it.time).chain(self.state.watermark).fold(self.reached_watermark, i64::max)
    }

    /// Returns the watermark needed to release all records that are buffered to put a join's inputs
    /// in time order. Returns `None` if there are no such records, or if a queued watermark will
    /// release them.
    pub fn awaited_alignment(&self) -> Option<i64> {
        let latest = self
            .nodes
            .iter()
            .filter_map(|node| Some(self.state.nodes[node.0].held?.latest))
            .max()?;
        let releases = |it: &Watermark| it.kind == WatermarkKind::Alignment && it.time >= latest;
        (!self.watermarks.iter().any(releases)).then_some(latest)
    }

    /// The timestamps of the records that are buffered to put the inputs in time order.
    #[doc(hidden)]
    pub fn held_times(&self) -> Option<RangeInclusive<i64>> {
        let held = self.nodes.iter().filter_map(|node| self.state.nodes[node.0].held);
        Some(self.earliest_held()..=held.map(|held| held.latest).max()?)
    }

    /// Queues a watermark. [`Task::process`] applies it once the task has reached the watermark's
    /// end offsets.
    pub fn add_watermark(&mut self, watermark: Watermark) {
        self.watermarks.truncate(MAX_PENDING - 1);
        self.watermarks.push_back(watermark);
    }

    /// Whether all inputs have reached the offsets of the oldest pending watermark, so that
    /// [`Task::process`] can apply it.
    pub fn has_due_watermark(&self) -> bool {
        let is_reached =
            |(input, end): &(usize, i64)| self.inputs.queues[*input].next_offset() >= Some(*end);
        self.watermarks.front().is_some_and(|it| it.end_offsets.iter().all(is_reached))
    }

    /// Applies the oldest pending watermark by closing windows or releasing buffered records. After
    /// releasing about `max_records`, it stops and leaves the watermark pending.
    pub(super) fn apply_watermark(
        &mut self,
        env: Environment<'_>,
        max_records: usize,
    ) -> Result<()> {
        let Watermark { kind, time, .. } = self.watermarks[0];
        self.worked = true;
        if kind == WatermarkKind::Windows {
            self.reached_watermark = self.reached_watermark.max(time);
        } else {
            let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
            for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
                if node.operator.release(cx, node, time, max_records)? {
                    return cx.evict(self.config.cache_bytes);
                }
            }
        }
        self.watermarks.pop_front();

        // Buffered records keep windows open. Those close when the records are released, because
        // no further watermark comes if the input has ended.
        let time = self.reached_watermark.min(self.earliest_held().saturating_sub(1));
        let Some(known) = self.state.watermark else { return Ok(()) };

        // The operators after an outer join can be behind the task, until its results are released.
        let may_catch_up =
            kind == WatermarkKind::Alignment && self.state.metadata.contains_key(DELAYED_WATERMARK);
        if time > known || may_catch_up { self.close_windows(env, time.max(known)) } else { Ok(()) }
    }

    /// The earliest timestamp among the records that are buffered to put a join's inputs in time
    /// order; `i64::MAX` if there are none.
    pub(super) fn earliest_held(&self) -> i64 {
        let held = self.nodes.iter().filter_map(|node| self.state.nodes[node.0].held);
        held.map(|it| it.earliest).min().unwrap_or(i64::MAX)
    }

    /// Notes in the offset metadata which records the task has read but not yet emitted.
    pub(super) fn note_buffered_records(&mut self, env: Environment<'_>) -> Result<()> {
        if self.state.aligns {
            let held = self.earliest_held();
            self.state.metadata.insert(EARLIEST_HELD.to_owned(), held);
        }

        let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
        let mut earliest = None;
        for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
            if cx.plan.uses_watermarks && node.operator.delays_records() {
                let time = node.operator.earliest_delayed(cx, node)?;
                earliest = Some(time.min(earliest.unwrap_or(time)));
            }
        }
        cx.task.metadata.extend(earliest.map(|time| (EARLIEST_DELAYED.to_owned(), time)));
        Ok(())
    }

    fn close_windows(&mut self, env: Environment<'_>, time: i64) -> Result<()> {
        let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
        // Apply the watermark to parent nodes first, so that their children do not treat the
        // emitted records as late.
        let mut node_time = time;
        for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
            let state = cx.node(node.id);
            node_time = node_time.max(state.stream_time);
            state.stream_time = node_time;
            node.operator.emit_due(cx, node)?;
            if let Some(store) = node.store {
                cx.flush_cache(cx.task.store_indexes[store.0])?;
            }

            // An alignment can just have buffered the records that an outer join has emitted.
            let held = cx.node(node.id).held.map_or(i64::MAX, |it| it.earliest - 1);
            node_time = node_time.min(held).min(node.operator.earliest_delayed(cx, node)?);
        }

        if node_time < time {
            cx.task.metadata.insert(DELAYED_WATERMARK.to_owned(), node_time);
        } else {
            cx.task.metadata.remove(DELAYED_WATERMARK);
        }
        cx.task.stores.iter_mut().for_each(|store| store.set_watermark(node_time));
        cx.task.watermark = Some(time);
        cx.task.metadata.insert(WATERMARK.to_owned(), time);
        cx.task.metadata_changed = true;
        Ok(())
    }
}
