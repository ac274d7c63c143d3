//! A hash join, which keeps its right side in memory and passes its left side through.
//!
//! If the right side does not fit, both are sorted by their keys, and joined one range of keys at a
//! time. A left side that the planner expects to be far smaller is read first and kept. The keys of
//! the side that ends first can filter the other one.

use std::ops::Range;
use std::sync::Arc;

use headwater_columns::{
    BATCH_ROWS, Batch, JoinBuilder, JoinTable, KeptRows, KeyFilter, Memory, Pairs, Probe,
    Reservation, SortKey, Sorted, Sorter, Space,
};

use super::pipeline::{Stage, failure};
use crate::error::{Error, Result};
use crate::expr::eval::Program;
use crate::host::Host;
use crate::plan::view::{Join, Matching};
use crate::runtime::Interrupter;

/// A filter of this size stays in a core's cache, and has few false matches up to a million keys.
const MAX_FILTER_BYTES: usize = 1 << 20;

/// The parts of a key that get a filter: the whole, and then each of its first columns. One column
/// is much cheaper to test, and can often be tested earlier.
pub(super) fn filtered_parts(key_count: usize) -> impl Iterator<Item = Range<usize>> {
    const MAX_SINGLE_COLUMNS: usize = 3;
    let singles = if key_count > 1 { key_count.min(MAX_SINGLE_COLUMNS) } else { 0 };
    std::iter::once(0..key_count).chain((0..singles).rev().map(|at| at..at + 1))
}

struct Plan {
    kind: Matching,
    key_count: usize,
    widths: [usize; 2],
    condition: Option<Program>,
    seed: u64,
}

/// The right rows of a join, or those of one range of keys.
pub(in crate::runtime::history) struct RightSide {
    plan: Arc<Plan>,
    table: JoinTable,
    _reservation: Reservation,
}

/// One step of the join of a batch.
pub(super) struct Joined {
    pub batch: Batch,
    /// The left row of each row.
    pub sources: Vec<u32>,
    /// The left row at which the condition has failed after those.
    pub failure: Option<(usize, Error)>,
    pub rest: Option<Probe>,
}

impl RightSide {
    /// The left rows without their keys, and the search for their partners.
    pub(super) fn begin(&self, left: Batch) -> (Batch, Probe) {
        let (keys, rows) = left.split(self.plan.key_count);
        (rows, self.table.probe(&keys))
    }

    fn paired(&self, left: &Batch, pairs: &Pairs) -> Batch {
        left.take(&pairs.left).beside(self.table.rows.take_or_null(&pairs.right))
    }

    /// The indexes of the pairs that satisfy a condition, up to the first at which it fails.
    fn test(
        &self,
        condition: &Program,
        left: &Batch,
        pairs: &Pairs,
    ) -> (Vec<u32>, Option<(usize, Error)>) {
        let (accepted, failed) = condition.filter_batch(&self.paired(left, pairs));
        (accepted, failed.map(|(at, error)| (at, failure(condition, error))))
    }

    pub(super) fn next(&self, left: &Batch, mut probe: Probe, interrupter: &Interrupter) -> Joined {
        if self.plan.kind == Matching::Mark {
            let (marks, error) = match &self.plan.condition {
                Some(condition) => probe.marks(&self.table, |pairs| match interrupter.check() {
                    Ok(()) => self.test(condition, left, pairs),
                    Err(error) => (Vec::new(), Some((0, error))),
                }),
                None => (probe.has_partners(), None),
            };
            let len = marks.len();
            let (batch, failure) =
                (left.slice(0..len).with_column(marks), error.map(|it| (len, it)));
            return Joined { batch, sources: (0..len as u32).collect(), failure, rest: None };
        }

        let (mut pairs, mut failure) = (probe.next_pairs(&self.table), None);
        if let Some(condition) = &self.plan.condition {
            let (accepted, failed) = self.test(condition, left, &pairs);
            failure = failed.map(|(at, error)| (pairs.left[at] as usize, error));
            pairs = pairs.take(&accepted);
        }
        self.table.note_partners(&pairs);

        let end = failure.as_ref().map_or(probe.position(), |(row, _)| *row);
        if self.plan.kind.preserves(0) {
            pairs = probe.padded(&pairs, end);
        }
        let (batch, rest) = (self.paired(left, &pairs), (end < left.len).then_some(probe));
        Joined { batch, sources: pairs.left, failure, rest }
    }
}

impl Plan {
    fn builder(&self) -> JoinBuilder {
        let kept = match self.kind {
            Matching::Mark if self.condition.is_none() => KeptRows::Keys,
            kind if kind.preserves(1) => KeptRows::All,
            _ => KeptRows::Matchable,
        };
        JoinBuilder::new(self.key_count, self.widths[1], kept, self.seed)
    }

    fn sorter(&self, memory: &Memory) -> Sorter {
        Sorter::new(SortKey::ascending(0..self.key_count), memory)
    }
}

pub(super) struct Joiner {
    plan: Arc<Plan>,
    builder: JoinBuilder,
    reservation: Reservation,
    /// For each side, the rows that have to wait. The right side has some only if it is too large.
    waiting: [Option<Sorter>; 2],
    /// The same after the side has ended.
    sorted: [Option<Sorted>; 2],
    /// The [`filtered_parts`] of the side that ends first, if they are to filter the other one.
    first_keys: Vec<KeyFilter>,
    /// The right rows in memory, with their last key if others follow.
    right: Option<(Arc<RightSide>, Option<Vec<u8>>)>,
}

impl Joiner {
    pub fn new(
        join: &Join,
        keeps_keys: bool,
        host: &Arc<dyn Host>,
        memory: &Memory,
    ) -> Result<Joiner> {
        let condition =
            join.condition.as_ref().map(|it| Program::condition(it, host)).transpose()?;
        let &Join { kind, key_count, widths, .. } = join;
        let plan = Arc::new(Plan { kind, key_count, widths, condition, seed: host.random() });

        let filter = |_| KeyFilter::new(MAX_FILTER_BYTES.min(memory.batch_bytes()), !plan.seed);
        Ok(Joiner {
            builder: plan.builder(),
            reservation: memory.reservation(),
            waiting: [None, None],
            sorted: [None, None],
            first_keys: filtered_parts(key_count).filter(|_| keeps_keys).map(filter).collect(),
            right: None,
            plan,
        })
    }

    /// The right side, if it has ended and is in memory, so that left rows need not wait.
    pub fn whole_right_side(&self) -> Option<Arc<RightSide>> {
        self.right.as_ref().map(|(right, _)| Arc::clone(right))
    }

    fn note_keys(&mut self, batch: &Batch) {
        for (keys, part) in self.first_keys.iter_mut().zip(filtered_parts(self.plan.key_count)) {
            keys.insert(&batch.project(part));
        }
    }

    pub fn add_left(&mut self, batch: Batch, space: &mut Space) -> Result<()> {
        self.note_keys(&batch);
        let unsorted = || Sorter::new(Vec::new(), &space.memory);
        Ok(self.waiting[0].get_or_insert_with(unsorted).push(batch, space)?)
    }

    /// Must be called when a side has ended.
    pub fn take_first_keys(&mut self) -> Vec<KeyFilter> {
        std::mem::take(&mut self.first_keys)
    }

    pub fn add_right(&mut self, batch: Batch, space: &mut Space) -> Result<()> {
        let batch = self.builder.needed(batch);
        self.note_keys(&batch);
        if let Some(sorter) = &mut self.waiting[1] {
            return Ok(sorter.push(batch, space)?);
        }

        let count = batch.len.clamp(1, BATCH_ROWS);
        self.builder.push(batch);
        self.reservation.resize(self.builder.byte_size());
        if self.plan.key_count == 0 {
            return Ok(self.reservation.require_room()?);
        } else if self.reservation.is_full() {
            self.reservation.resize(0);
            let sorter = self.waiting[1].insert(self.plan.sorter(&space.memory));
            self.builder.drain(count).try_for_each(|batch| sorter.push(batch, space))?;
        }
        Ok(())
    }

    pub fn end_right(&mut self, space: &mut Space) -> Result<()> {
        let Some(right) = self.waiting[1].take() else {
            self.keep_built(None, space);
            return Ok(());
        };
        self.sorted[1] = Some(right.finish(space)?);

        let mut left = self.plan.sorter(&space.memory);
        if let Some(earlier) = self.waiting[0].take() {
            let mut earlier = earlier.finish(space)?;
            while let Some(batch) = earlier.next_up_to(None, space)? {
                left.push(batch, space)?;
            }
        }
        self.waiting[0] = Some(left);
        Ok(())
    }

    fn keep_built(&mut self, last_key: Option<Vec<u8>>, space: &Space) {
        let right = RightSide {
            plan: Arc::clone(&self.plan),
            table: std::mem::replace(&mut self.builder, self.plan.builder()).finish(),
            _reservation: std::mem::replace(&mut self.reservation, space.memory.reservation()),
        };
        self.right = Some((Arc::new(right), last_key));
    }

    /// After both sides have ended, the next left rows with the stage that joins them, or else right
    /// rows that have had no partner. All earlier rows must have passed that stage.
    pub fn next(&mut self, space: &mut Space) -> Result<Option<(Batch, Option<Stage>)>> {
        if let Some(left) = self.waiting[0].take() {
            self.sorted[0] = Some(left.finish(space)?);
        }

        if self.right.is_none() {
            let Some(mut right) = self.sorted[1].take() else { return Ok(None) };
            let last_key = right.next_part(space, |batch, _| {
                self.builder.push(batch);
                self.reservation.resize(self.builder.byte_size());
                self.reservation.require_room().map(|()| self.reservation.is_full())
            })?;
            self.sorted[1] = last_key.is_some().then_some(right);
            self.keep_built(last_key, space);
        }

        let (right, last_key) = self.right.as_ref().expect("a part has been built");
        if let Some(left) = &mut self.sorted[0]
            && let Some(batch) = left.next_up_to(last_key.as_deref(), space)?
        {
            return Ok(Some((batch, Some(Stage::Probe(Arc::clone(right))))));
        }

        let unpaired = right.table.unpaired();
        self.right = None;
        Ok(Some((Batch::null(self.plan.widths[0], unpaired.len).beside(unpaired), None)))
    }
}
