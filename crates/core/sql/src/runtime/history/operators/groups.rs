//! GROUP BY with a hash table.
//!
//! Once the table is full, it takes no new keys. The rows of those are sorted, and then aggregated
//! one range of keys at a time. So no state is ever written to a file.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_columns::{
    ABSENT, BATCH_ROWS, Batch, Counts, KeyTable, Memory, Reservation, SortKey, Sorted, Sorter,
    Space, sorted_rows,
};

use super::states::State;
use crate::error::Result;
use crate::plan::view::{Aggregate, AggregateCall, AggregateFunction};
use crate::types::Type;

/// Up to this many groups are returned in the order of their keys, and more in that of their arrival.
const MAX_SORTED_GROUPS: usize = 10_000;
/// A smaller batch is not worth combining.
const MIN_COMBINED_ROWS: usize = 64;

/// Whether the results for some rows can take the place of those rows.
fn is_combinable(plan: &Aggregate) -> bool {
    use AggregateFunction::{Count, Max, Min, Sum};
    let is_exact =
        |call: &AggregateCall| call.function == Sum && matches!(call.ty, Type::Decimal { .. });
    let has_parts =
        |call: &AggregateCall| matches!(call.function, Count | Min | Max) || is_exact(call);
    plan.calls.iter().all(|call| has_parts(call) && !call.is_distinct)
}

/// Aggregates each batch by itself, on the thread that has computed it.
pub(in crate::runtime::history) struct Combiner {
    plan: Arc<Aggregate>,
    seed: u64,
    /// Set after a batch that had so many groups that this only doubles the work.
    is_futile: AtomicBool,
}

impl Combiner {
    pub(super) fn combine(&self, batch: &Batch) -> Result<Option<Batch>> {
        if batch.len < MIN_COMBINED_ROWS || self.is_futile.load(Ordering::Relaxed) {
            return Ok(None);
        }

        let mut space = Space::unlimited();
        let mut table = Table::new(&self.plan, self.seed, &space.memory);
        let ids = table.keys.insert(&batch.project(0..self.plan.key_count));
        table.add(&self.plan, &ids, batch, false, &mut space)?;

        let count = table.keys.len();
        if count > batch.len / 8 && batch.len >= BATCH_ROWS / 8 {
            self.is_futile.store(true, Ordering::Relaxed);
        }
        let keys = table.keys.take_keys();
        table.results(&self.plan, &keys, &Vec::from_iter(0..count as u32)).map(Some)
    }
}

struct Table {
    keys: KeyTable,
    states: Vec<State>,
    reservation: Reservation,
}

impl Table {
    fn new(plan: &Aggregate, seed: u64, memory: &Memory) -> Table {
        let mut keys = KeyTable::new(plan.key_count, seed);
        if plan.key_count == 0 {
            keys.insert(&Batch::null(0, 1));
        }
        let states = plan.calls.iter().map(|call| State::new(call, seed, memory)).collect();
        Table { keys, states, reservation: memory.reservation() }
    }

    /// `ids` has the group of each row.
    fn add(
        &mut self,
        plan: &Aggregate,
        ids: &[u32],
        batch: &Batch,
        is_combined: bool,
        space: &mut Space,
    ) -> Result<()> {
        let mut columns = &batch.columns[plan.key_count..];
        for (call, state) in plan.calls.iter().zip(&mut self.states) {
            let args = call.take_arguments(&mut columns);
            state.add(call, (ids, self.keys.len()), args, is_combined, space)?;
        }

        let state_bytes: usize = self.states.iter().map(State::byte_size).sum();
        self.reservation.resize(self.keys.byte_size() + state_bytes);
        // The other states of a group have a bound.
        if plan.calls.iter().any(AggregateCall::reads_all_members) {
            self.reservation.require_room()?;
        }
        Ok(())
    }

    fn results(&self, plan: &Aggregate, keys: &Batch, groups: &[u32]) -> Result<Batch> {
        let mut batch = keys.take(groups);
        for (call, state) in plan.calls.iter().zip(&self.states) {
            batch.columns.push(state.results(call, groups)?);
        }
        Ok(batch)
    }
}

/// The groups of a table that has all their rows.
struct Results {
    keys: Batch,
    order: Vec<u32>,
    position: usize,
}

pub(super) struct Groups {
    plan: Arc<Aggregate>,
    seed: u64,
    table: Table,
    /// The rows whose keys the table lacks. They are combined ones if the plan allows that.
    overflow: Option<Sorter>,
    /// The same after the input has ended.
    sorted: Option<Sorted>,
    results: Option<Results>,
}

impl Groups {
    pub fn new(plan: Arc<Aggregate>, seed: u64, memory: &Memory) -> Groups {
        let table = Table::new(&plan, seed, memory);
        let mut groups = Groups { plan, seed, table, overflow: None, sorted: None, results: None };
        // The lists of a full table would keep growing.
        if groups.plan.calls.iter().any(AggregateCall::reads_all_members) {
            groups.close(memory);
        }
        groups
    }

    fn close(&mut self, memory: &Memory) {
        let order = SortKey::ascending(0..self.plan.key_count);
        self.overflow = (!order.is_empty()).then(|| Sorter::new(order, memory));
    }

    pub fn combiner(&self) -> Option<Arc<Combiner>> {
        let (plan, seed) = (Arc::clone(&self.plan), self.seed);
        is_combinable(&plan).then(|| Arc::new(Combiner { plan, seed, is_futile: false.into() }))
    }

    pub fn add(&mut self, batch: Batch, is_combined: bool, space: &mut Space) -> Result<()> {
        let (plan, keys) = (&*self.plan, batch.project(0..self.plan.key_count));
        let Some(overflow) = &mut self.overflow else {
            let ids = self.table.keys.insert(&keys);
            self.table.add(plan, &ids, &batch, is_combined, space)?;
            if self.table.reservation.is_full() {
                self.close(&space.memory);
            }
            return Ok(());
        };

        let mut ids = self.table.keys.find(&keys);
        let (new, known): (Vec<u32>, Vec<u32>) =
            (0..batch.len as u32).partition(|row| ids[*row as usize] == ABSENT);
        ids.retain(|id| *id != ABSENT);
        self.table.add(plan, &ids, &batch.take(&known), is_combined, space)?;

        let mut new = batch.take(&new);
        if !is_combined && is_combinable(plan) {
            let args = plan.calls.iter().zip(&mut new.columns[plan.key_count..]);
            let counted = args.filter(|(call, _)| call.function == AggregateFunction::Count);
            counted.for_each(|(_, column)| *column = Counts::of_rows(column));
        }
        Ok(overflow.push(new, space)?)
    }

    /// After the input has ended, the next groups with their results.
    pub fn next(&mut self, space: &mut Space) -> Result<Option<Batch>> {
        if let Some(overflow) = self.overflow.take() {
            self.sorted = Some(overflow.finish(space)?);
        }

        loop {
            let Results { keys, order, position } = match &mut self.results {
                Some(results) => results,
                none => none.insert(complete(&self.plan, &mut self.table, space)?),
            };
            if let Some(groups) = order[*position..].chunks(BATCH_ROWS).next() {
                *position += groups.len();
                return self.table.results(&self.plan, keys, groups).map(Some);
            }

            let Some(mut sorted) = self.sorted.take() else { return Ok(None) };
            (self.table, self.results) = (Table::new(&self.plan, self.seed, &space.memory), None);
            let (plan, table) = (&*self.plan, &mut self.table);
            let last_key = sorted.next_part(space, |batch, space| {
                let ids = table.keys.insert(&batch.project(0..plan.key_count));
                let added = table.add(plan, &ids, &batch, is_combinable(plan), space);
                added.map(|()| table.reservation.is_full())
            })?;
            self.sorted = last_key.map(|_| sorted);
        }
    }
}

fn complete(plan: &Aggregate, table: &mut Table, space: &mut Space) -> Result<Results> {
    let keys = table.keys.take_keys();
    for (call, state) in plan.calls.iter().zip(&mut table.states) {
        state.complete(call, keys.len, space)?;
    }

    let order = match keys.len {
        2..=MAX_SORTED_GROUPS => sorted_rows(&keys, &SortKey::ascending(0..plan.key_count)),
        count => (0..count as u32).collect(),
    };
    Ok(Results { keys, order, position: 0 })
}
