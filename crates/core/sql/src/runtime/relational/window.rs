//! Computes window functions for the rows of one partition.

use std::ops::Range;

use super::aggregate::Accumulator;
use super::sort_key;
use crate::error::ValueError;
use crate::plan::view::{FrameBound, Window, WindowCall, WindowFunction};
use crate::value::{Outcome, Row, Value};

/// Yields the result's rows in the window's order.
pub(crate) struct Results<'a> {
    partition: Partition<'a>,
    calls: Vec<CallState<'a>>,
    /// The position of the first column that passes into the result.
    first_passed: usize,
}

struct Partition<'a> {
    plan: &'a Window,
    /// The rows after their sort keys. Their values decide ties, so the order of arrival does not.
    rows: Vec<(Vec<u8>, Row)>,
    current: usize,
    peers: Range<usize>,
    dense_rank: i64,
}

struct CallState<'a> {
    call: &'a WindowCall,
    first_argument: usize,
    /// For an aggregate function: the rows of its last frame, their state, and the result.
    frame: Range<usize>,
    accumulator: Accumulator,
    result: Option<Value>,
}

impl<'a> Results<'a> {
    /// `rows` begin with their sort columns.
    pub fn new(plan: &'a Window, rows: Vec<Row>) -> Results<'a> {
        let keyed = |row: Row| (sort_key(&[], &row[..plan.order.len()], &plan.order), row);
        let mut rows: Vec<_> = rows.into_iter().map(keyed).collect();
        rows.sort_unstable();

        let mut calls = Vec::new();
        let mut first_argument = plan.order.len();
        for call in &plan.calls {
            let accumulator = Accumulator::default();
            calls.push(CallState { call, first_argument, frame: 0..0, accumulator, result: None });
            first_argument += call.argument_count;
        }

        let partition = Partition { plan, rows, current: 0, peers: 0..0, dense_rank: 0 };
        Results { partition, calls, first_passed: first_argument }
    }

    /// The sort key and the input row of the next result.
    pub fn upcoming(&self) -> Option<&(Vec<u8>, Row)> {
        self.partition.rows.get(self.partition.current)
    }
}

impl Iterator for Results<'_> {
    type Item = Result<Row, ValueError>;

    fn next(&mut self) -> Option<Self::Item> {
        let Partition { rows, current, peers, dense_rank, .. } = &mut self.partition;
        let (key, row) = rows.get(*current)?;
        let passed = row[self.first_passed..].to_vec();
        if *current == peers.end {
            *peers =
                *current..*current + rows[*current..].iter().take_while(|it| it.0 == *key).count();
            *dense_rank += 1;
        }

        let computed = self.calls.iter_mut().map(|call| call.compute(&self.partition));
        let result = passed.into_iter().map(Ok).chain(computed).collect();
        self.partition.current += 1;
        Some(result)
    }
}

impl Partition<'_> {
    /// The rows of the current row's frame, for a function with these arguments.
    fn frame(&self, bounds: [FrameBound; 2], args: &[Value]) -> Range<usize> {
        let [start, end] = [0, 1].map(|side| match bounds[side] {
            FrameBound::Unbounded => [0, self.rows.len()][side],
            FrameBound::Rows(distance) => {
                (self.current + side).saturating_add_signed(distance).min(self.rows.len())
            }
            FrameBound::Peers => [self.peers.start, self.peers.end][side],
            FrameBound::Value(index) => {
                let bound = sort_key(&[], &args[index..=index], &self.plan.order);
                self.rows.partition_point(
                    |(key, _)| if side == 0 { *key < bound } else { *key <= bound },
                )
            }
        });
        start..end.max(start)
    }
}

/// The positions that are in `range` but not in `other`.
fn difference(range: &Range<usize>, other: &Range<usize>) -> impl Iterator<Item = usize> + use<> {
    (range.start..range.end.min(other.start)).chain(range.start.max(other.end)..range.end)
}

/// NTILE gives the first buckets one more row than the others.
fn bucket(position: usize, row_count: usize, bucket_count: usize) -> usize {
    let (size, larger) = (row_count / bucket_count, row_count % bucket_count);
    if position < larger * (size + 1) { position / (size + 1) } else { (position - larger) / size }
}

impl CallState<'_> {
    fn compute(&mut self, partition: &Partition<'_>) -> Outcome {
        let &Partition { ref rows, current, ref peers, dense_rank, .. } = partition;
        let args = |position: usize| &rows[position].1[self.first_argument..];
        let value = |position: usize| args(position)[0].clone();
        let mut frame = partition.frame(self.call.frame, args(current));

        Ok(match &self.call.function {
            WindowFunction::RowNumber => Value::BigInt(current as i64 + 1),
            WindowFunction::Rank => Value::BigInt(peers.start as i64 + 1),
            WindowFunction::DenseRank => dense_rank.into(),
            WindowFunction::PercentRank => {
                (peers.start as f64 / (rows.len() - 1).max(1) as f64).into()
            }
            WindowFunction::CumeDist => (peers.end as f64 / rows.len() as f64).into(),
            WindowFunction::Ntile(count) => {
                Value::Integer(bucket(current, rows.len(), *count) as i32 + 1)
            }
            WindowFunction::Lead(distance) => {
                let other = current.checked_add_signed(*distance).filter(|it| *it < rows.len());
                other.map_or_else(|| args(current)[1].clone(), value)
            }
            WindowFunction::NthValue(number) => frame.nth(number - 1).map(value).into(),
            WindowFunction::LastValue => frame.next_back().map(value).into(),
            WindowFunction::Aggregate(call) => {
                let (entering, leaving) =
                    (difference(&frame, &self.frame), difference(&self.frame, &frame));
                for (position, count) in
                    entering.map(|it| (it, 1)).chain(leaving.map(|it| (it, -1)))
                {
                    self.accumulator.add(call, call.take_arguments(&mut args(position)), count);
                    self.result = None;
                }
                self.frame = frame;

                let result =
                    self.result.take().map_or_else(|| self.accumulator.result(call), Ok)?;
                self.result.insert(result).clone()
            }
        })
    }
}
