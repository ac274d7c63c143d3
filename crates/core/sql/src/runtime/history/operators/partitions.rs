//! The first rows of each partition, and window functions. Both sort their input.

use headwater_columns::{
    Batch, BatchBuilder, Column, Memory, Numbering, Reservation, SortKey, Sorted, Sorter, Space,
};

use crate::datums;
use crate::error::Result;
use crate::plan::view::{Top, Window};
use crate::runtime::history::output::sort_keys;
use crate::runtime::relational::window;
use crate::value::{Row, Value, row_bytes};

enum Function {
    Top(Top),
    /// With the rows of the partition that has not ended, and their memory.
    Window(Window, Vec<Row>, usize),
}

pub(super) struct Partitions {
    function: Function,
    sorter: Option<Sorter>,
    sorted: Option<Sorted>,
    numbering: Numbering,
    reservation: Reservation,
}

fn first_rows(plan: &Top, batch: Batch, numbers: Vec<i64>) -> Batch {
    let is_kept = |row: &u32| {
        let place = numbers[*row as usize].cast_unsigned();
        place > plan.offset && place - plan.offset <= plan.limit
    };
    let kept = Vec::from_iter((0..batch.len as u32).filter(is_kept));

    let (_, mut rows) = batch.split(plan.key_count + plan.order.len());
    rows.columns.extend(plan.is_numbered.then(|| Column::of_bigints(numbers)));
    rows.take(&kept)
}

/// Each result can be as large as its whole partition, so they count against the memory.
fn compute(
    plan: &Window,
    partition: Vec<Row>,
    results: &mut BatchBuilder,
    memory: &Memory,
) -> Result<()> {
    let mut reservation = memory.reservation();
    let earlier_bytes = results.byte_size();
    let mut previous = Row::new();
    for row in window::Results::new(plan, partition) {
        let row = row?;
        previous.resize(row.len(), Value::Null);
        for (at, column) in results.next_row(row.len()).iter_mut().enumerate() {
            datums::push_after(column, &previous[at], &row[at]);
        }
        previous = row;

        reservation
            .resize(results.byte_size().saturating_sub(earlier_bytes + memory.batch_bytes()));
        reservation.require_room()?;
    }
    Ok(())
}

impl Partitions {
    fn new(function: Function, key_count: usize, sorter: Option<Sorter>, memory: &Memory) -> Self {
        let (numbering, reservation) = (Numbering::new(key_count), memory.reservation());
        Partitions { function, sorter, sorted: None, numbering, reservation }
    }

    pub fn top(plan: &Top, memory: &Memory) -> Partitions {
        Partitions::new(Function::Top(plan.clone()), plan.key_count, None, memory)
    }

    pub fn window(plan: &Window, memory: &Memory) -> Partitions {
        let sorter = Sorter::new(SortKey::ascending(0..plan.key_count), memory);
        let function = Function::Window(plan.clone(), Vec::new(), 0);
        Partitions::new(function, plan.key_count, Some(sorter), memory)
    }

    pub fn add(&mut self, batch: Batch, space: &mut Space) -> Result<()> {
        if let (Function::Top(plan), None) = (&self.function, &self.sorter) {
            // As in a view, the other columns decide between rows that sort equally.
            let others = SortKey::ascending(plan.key_count + plan.order.len()..batch.columns.len());
            let order = [
                SortKey::ascending(0..plan.key_count),
                sort_keys(plan.key_count, &plan.order),
                others,
            ];
            let count = plan.limit.saturating_add(plan.offset).try_into().unwrap_or(usize::MAX);
            self.sorter =
                Some(Sorter::new(order.concat(), &space.memory).limited(plan.key_count, count));
        }
        Ok(self.sorter.as_mut().expect("the input has not ended").push(batch, space)?)
    }

    /// After the input has ended, the next rows of the result.
    pub fn next(&mut self, space: &mut Space) -> Result<Option<Batch>> {
        if let Some(sorter) = self.sorter.take() {
            self.sorted = Some(sorter.finish(space)?);
        }
        let Some(sorted) = &mut self.sorted else { return Ok(None) };
        let Some(batch) = sorted.next_up_to(None, space)? else { return Ok(None) };
        let numbers = self.numbering.numbers(&batch);

        let (plan, partition, bytes) = match &mut self.function {
            Function::Top(plan) => return Ok(Some(first_rows(plan, batch, numbers))),
            Function::Window(plan, partition, bytes) => (&*plan, partition, bytes),
        };
        let (mut results, (_, rows)) = (BatchBuilder::default(), batch.split(plan.key_count));
        for (index, number) in numbers.into_iter().enumerate() {
            if number == 1 {
                compute(plan, std::mem::take(partition), &mut results, &space.memory)?;
                *bytes = 0;
            }
            let row = datums::row(&rows, index);
            *bytes += row_bytes(&row);
            partition.push(row);
        }

        self.reservation.resize(*bytes);
        self.reservation.require_room()?;
        if sorted.has_ended() {
            compute(plan, std::mem::take(partition), &mut results, &space.memory)?;
        }
        Ok(Some(results.finish()))
    }
}
