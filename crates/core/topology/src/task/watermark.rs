//! Event time after a repartition. The records of a repartition topic come from tasks that run at different speeds, so their
//! timestamps do not show which records are still to come. The runtime derives that from the upstream tasks' commits.

use super::Task;
use super::metadata::WATERMARK;
use crate::dataflow::{Context, Environment, WatermarkKind};
use crate::error::Result;

/// A task that lags keeps this many watermarks; a further one replaces the last.
const MAX_PENDING: usize = 16;

/// An event-time watermark: all records with timestamps up to `time` are before `end_offsets`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watermark {
    /// The purpose of the watermark.
    pub kind: WatermarkKind,
    /// The event time that the source partitions have reached.
    pub time: i64,
    /// Indexes of inputs, each with the offset that the task has to reach first.
    pub end_offsets: Vec<(usize, i64)>,
}

impl Task {
    /// Makes the task wait for [`Task::add_watermark`]. A runtime calls it for each [`WatermarkSpec`](crate::WatermarkSpec),
    /// after [`Task::resume`].
    pub fn expect_watermarks(&mut self, kind: WatermarkKind) {
        match kind {
            WatermarkKind::Alignment => self.state.aligns = true,
            WatermarkKind::Windows => {
                let time = *self.state.metadata.entry(WATERMARK.to_owned()).or_insert(-1);
                self.state.watermark = Some(time);
                self.state.nodes.iter_mut().for_each(|node| node.stream_time = time);
                self.state.stores.iter_mut().for_each(|store| store.set_watermark(time));
            }
        }
    }

    /// The time of the last watermark for windows that the task was given, or −1.
    pub fn last_watermark(&self) -> i64 {
        let pending = self.watermarks.iter().filter(|it| it.kind == WatermarkKind::Windows);
        pending.map(|it| it.time).chain(self.state.watermark).max().unwrap_or(-1)
    }

    /// The watermark that would release all records that wait for alignment, unless a pending one will.
    pub fn awaited_alignment(&self) -> Option<i64> {
        let latest =
            self.nodes.iter().filter_map(|node| Some(self.state.nodes[node.0].held?.latest)).max()?;
        let releases = |it: &Watermark| it.kind == WatermarkKind::Alignment && it.time >= latest;
        (!self.watermarks.iter().any(releases)).then_some(latest)
    }

    /// Queues a watermark, which [`Task::process`] applies when it has reached its offsets.
    pub fn add_watermark(&mut self, watermark: Watermark) {
        self.watermarks.truncate(MAX_PENDING - 1);
        self.watermarks.push_back(watermark);
    }

    /// Whether [`Task::process`] has a watermark to apply.
    pub fn has_due_watermark(&self) -> bool {
        let is_reached = |(input, end): &(usize, i64)| self.inputs.queues[*input].next_offset() >= Some(*end);
        self.watermarks.front().is_some_and(|it| it.end_offsets.iter().all(is_reached))
    }

    /// Applies the first watermark, or a part of it that releases about `max_records` records.
    pub(super) fn apply_watermark(&mut self, env: Environment<'_>, max_records: usize) -> Result<()> {
        let Watermark { kind, time, .. } = self.watermarks[0];
        self.worked = true;
        if kind == WatermarkKind::Windows {
            self.close_windows(env, time.min(self.earliest_held().saturating_sub(1)))?;
        } else {
            let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
            for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
                if node.operator.release(cx, node, time, max_records)? {
                    return cx.evict(self.config.cache_bytes);
                }
            }
        }
        self.watermarks.pop_front();
        Ok(())
    }

    /// The time of the earliest record that waits for alignment, or `i64::MAX`.
    pub(super) fn earliest_held(&self) -> i64 {
        let held = self.nodes.iter().filter_map(|node| self.state.nodes[node.0].held);
        held.map(|it| it.earliest).min().unwrap_or(i64::MAX)
    }

    fn close_windows(&mut self, env: Environment<'_>, time: i64) -> Result<()> {
        if self.state.watermark.is_none_or(|known| known >= time) {
            return Ok(());
        }
        let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
        // Parents first, so that what a node or its cache emits is not late for its children.
        for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
            cx.node(node.id).stream_time = time;
            node.operator.emit_due(cx, node)?;
            if let Some(store) = node.store {
                cx.flush_cache(cx.task.store_indexes[store.0])?;
            }
        }
        cx.task.stores.iter_mut().for_each(|store| store.set_watermark(time));
        cx.task.watermark = Some(time);
        cx.task.metadata.insert(WATERMARK.to_owned(), time);
        cx.task.metadata_changed = true;
        Ok(())
    }
}
