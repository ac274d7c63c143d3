//! The state of one aggregate function for all groups.
//!
//! COUNT, SUM, MIN and MAX have kernels. The other functions, and the numbers that a kernel rejects,
//! go through the code that views use.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_columns::{
    Batch, Builder, Column, Counts, Datum, DoubleSums, Extremes, Memory, Space, Sums, numbers,
};

use super::groups::Groups;
use crate::datums;
use crate::decimal::Decimal;
use crate::error::Result;
use crate::plan::view::{Aggregate, AggregateCall, AggregateFunction};
use crate::runtime::relational::aggregate::Accumulator;
use crate::types::Type;
use crate::value::{Outcome, Row, Value};

/// The estimated memory of a sum that no kernel keeps.
const REST_BYTES: usize = 256;

/// By group, the sum of what a kernel has rejected.
type Rests = BTreeMap<u32, Value>;

pub(super) enum State {
    Count(Counts),
    Sum(Sums, Rests),
    DoubleSum(DoubleSums, Rests),
    Extreme(Extremes),
    /// The distinct pairs of a group and a value, which the second state gets at the end.
    Distinct(Box<(Groups, State)>),
    /// With the memory of their members.
    Other(Vec<Accumulator>, usize),
}

fn add_rests(call: &AggregateCall, rests: &mut Rests, rejected: Vec<(u32, Datum<'_>)>) {
    for (group, number) in rejected {
        call.add_to_sum(rests.entry(group).or_default(), &datums::value(number), 1);
    }
}

/// The result of a sum that consists of the `parts` in a kernel, and a rest.
fn total(
    call: &AggregateCall,
    parts: impl Iterator<Item = Value>,
    rest: Option<&Value>,
) -> Outcome {
    let mut sum = rest.cloned().unwrap_or_default();
    parts.for_each(|part| call.add_to_sum(&mut sum, &part, 1));
    call.result((!sum.is_null()).into(), &sum, &mut std::iter::empty())
}

fn collected(groups: &[u32], result: impl Fn(u32) -> Outcome) -> Result<Column> {
    let mut column = Builder::default();
    for group in groups {
        datums::push(&mut column, &result(*group)?);
    }
    Ok(column.finish())
}

impl State {
    pub fn new(call: &AggregateCall, seed: u64, memory: &Memory) -> State {
        let plain = match (&call.function, &call.ty) {
            (AggregateFunction::Count, _) => State::Count(Counts::default()),
            (AggregateFunction::Sum, Type::Decimal { .. }) => {
                State::Sum(Sums::default(), Rests::new())
            }
            (AggregateFunction::DoubleSum, _) => {
                State::DoubleSum(DoubleSums::default(), Rests::new())
            }
            (AggregateFunction::Min, _) => return State::Extreme(Extremes::new(Ordering::Less)),
            (AggregateFunction::Max, _) => return State::Extreme(Extremes::new(Ordering::Greater)),
            _ => return State::Other(Vec::new(), 0),
        };
        if !call.is_distinct {
            return plain;
        }

        let pairs = Arc::new(Aggregate { key_count: 2, calls: Vec::new() });
        State::Distinct(Box::new((Groups::new(pairs, seed, memory), plain)))
    }

    pub fn byte_size(&self) -> usize {
        match self {
            State::Count(counts) => counts.byte_size(),
            State::Sum(sums, rests) => sums.byte_size() + REST_BYTES * rests.len(),
            State::DoubleSum(sums, rests) => sums.byte_size() + REST_BYTES * rests.len(),
            State::Extreme(extremes) => extremes.byte_size(),
            State::Distinct(_) => 0,
            State::Other(all, member_bytes) => 2 * size_of_val(&all[..]) + member_bytes,
        }
    }

    /// Takes the group of each row, and the number of groups.
    pub fn add(
        &mut self,
        call: &AggregateCall,
        (groups, count): (&[u32], usize),
        args: &[Column],
        is_combined: bool,
        space: &mut Space,
    ) -> Result<()> {
        let first = &args[0];
        match self {
            State::Count(counts) => counts.add(groups, count, first, is_combined),
            State::Sum(sums, rests) => add_rests(call, rests, sums.add(groups, count, first)),
            State::DoubleSum(sums, rests) => add_rests(call, rests, sums.add(groups, count, first)),
            State::Extreme(extremes) => extremes.add(groups, count, first),
            State::Distinct(distinct) => {
                let ids = Column::of_bigints(groups.iter().map(|it| i64::from(*it)).collect());
                let pairs = Batch { columns: vec![ids, first.clone()], len: groups.len() };
                distinct.0.add(pairs, false, space)?;
            }
            State::Other(all, member_bytes) => {
                all.resize(count, Accumulator::default());
                let mut values = Row::new();
                for (row, group) in groups.iter().enumerate() {
                    values.clear();
                    values.extend(args.iter().map(|column| datums::value(column.get(row))));
                    *member_bytes += all[*group as usize].append(call, &values);
                }
            }
        }
        Ok(())
    }

    /// Must be called after the last row, with the number of groups.
    pub fn complete(
        &mut self,
        call: &AggregateCall,
        count: usize,
        space: &mut Space,
    ) -> Result<()> {
        if let State::Distinct(distinct) = self {
            let (pairs, plain) = &mut **distinct;
            while let Some(Batch { columns, len }) = pairs.next(space)? {
                let group = |row| datums::value(columns[0].get(row)).as_i64().map(|it| it as u32);
                let groups = Vec::from_iter((0..len).filter_map(group));
                plain.add(call, (&groups, count), &columns[1..], false, space)?;
            }
            *self = std::mem::replace(plain, State::Other(Vec::new(), 0));
        }
        Ok(())
    }

    pub fn results(&self, call: &AggregateCall, groups: &[u32]) -> Result<Column> {
        match self {
            State::Count(counts) => Ok(counts.results(groups)),
            State::Extreme(extremes) => Ok(extremes.results(groups)),
            State::Sum(sums, rests)
                if rests.is_empty()
                    && let Some((small, (precision, scale))) =
                        sums.results(groups).zip(call.ty.digits())
                    && let Some(results) = numbers::to_decimal(&small, precision, scale) =>
            {
                Ok(results)
            }
            State::Sum(sums, rests) => collected(groups, |group| {
                let part = sums.total(group as usize);
                let part = part.map(|(digits, it)| Decimal::from_digits(digits, it, it.into()));
                total(call, part.map(Value::Decimal).into_iter(), rests.get(&group))
            }),
            State::DoubleSum(sums, rests)
                if rests.is_empty()
                    && let Some(it) = sums.results(groups) =>
            {
                Ok(it)
            }
            State::DoubleSum(sums, rests) => collected(groups, |group| {
                let parts = sums.parts(group as usize).into_iter().flatten();
                total(call, parts.map(Value::Double), rests.get(&group))
            }),
            State::Other(all, _) => collected(groups, |group| match all.get(group as usize) {
                Some(accumulator) => accumulator.result(call),
                None => Accumulator::default().result(call),
            }),
            State::Distinct(_) => unreachable!("it has been completed"),
        }
    }
}
