//! Aggregate functions whose rows can be retracted. The state of one is a count, a sum, and for
//! some functions the sorted multiset of its arguments.

use std::collections::BTreeMap;

use bigdecimal::BigDecimal;

use super::sort_key;
use crate::ast::Direction;
use crate::builtins::aggregate::exact;
use crate::cast::fit_number;
use crate::decimal::Exact;
use crate::error::ValueError;
use crate::expr::postgres::cast::from_decimal;
use crate::expr::postgres::statistics::add_moments;
use crate::format::internal::max_size;
use crate::limits::MAX_LIST_BYTES;
use crate::plan::view::{AggregateCall, AggregateFunction};
use crate::types::Type;
use crate::value::{Outcome, Row, Value, row_bytes};

const DESCENDING: Direction = Direction { descending: true, nulls_first: false };

impl AggregateCall {
    /// Removes this function's arguments from the start of a row.
    pub(crate) fn take_arguments<'a, T>(&self, row: &mut &'a [T]) -> &'a [T] {
        let count = match &self.function {
            AggregateFunction::StringAgg(order) | AggregateFunction::ArrayAgg(order) => {
                2 + order.len()
            }
            AggregateFunction::PercentileCont(_) | AggregateFunction::PercentileDisc(_) => 2,
            _ => 1,
        };
        row.split_off(..count).expect("a row has the arguments of each function")
    }

    /// The values and directions by which the multiset sorts; `None` if the function needs none.
    pub(crate) fn sorting<'a>(
        &'a self,
        args: &'a [Value],
    ) -> Option<(&'a [Value], &'a [Direction])> {
        match &self.function {
            AggregateFunction::StringAgg(order) | AggregateFunction::ArrayAgg(order) => {
                Some((&args[2..], order))
            }
            AggregateFunction::PercentileCont(direction)
            | AggregateFunction::PercentileDisc(direction)
            | AggregateFunction::Mode(direction) => {
                Some((&args[..1], std::slice::from_ref(direction)))
            }
            AggregateFunction::Min => Some((args, &[])),
            AggregateFunction::Max => Some((args, &[DESCENDING])),
            AggregateFunction::Count
            | AggregateFunction::Sum
            | AggregateFunction::DoubleSum
            | AggregateFunction::Moments => self.is_distinct.then_some((&[], &[])),
            AggregateFunction::Earliest | AggregateFunction::Latest => None,
        }
    }

    pub(crate) fn needs_only_first(&self) -> bool {
        matches!(self.function, AggregateFunction::Min | AggregateFunction::Max)
    }

    /// Whether the time to compute the result grows with the number of arguments.
    pub(crate) fn reads_all_members(&self) -> bool {
        use AggregateFunction::{ArrayAgg, Mode, PercentileCont, PercentileDisc, StringAgg};
        matches!(
            self.function,
            StringAgg(_) | ArrayAgg(_) | PercentileCont(_) | PercentileDisc(_) | Mode(_)
        )
    }

    pub(crate) fn add_to_sum(&self, sum: &mut Value, value: &Value, count: i64) {
        match self.function {
            AggregateFunction::Sum | AggregateFunction::DoubleSum if self.ty == Type::Double => {
                exact::add_to_sum(sum, value, count)
            }
            AggregateFunction::Sum => {
                let small = || {
                    let added = value.as_exact()?.checked_mul(Exact::integer(count))?;
                    Some(Value::Decimal(sum.as_exact()?.checked_add(added)?.into()))
                };
                *sum = small().unwrap_or_else(|| {
                    (exact::decimal(sum) + exact::decimal(value) * BigDecimal::from(count)).into()
                });
            }
            AggregateFunction::Moments => {
                add_moments(sum, value.as_slice().unwrap_or_default(), count)
            }
            AggregateFunction::Earliest if sum.is_null() => sum.clone_from(value),
            AggregateFunction::Latest => sum.clone_from(value),
            _ => {}
        }
    }

    /// `members` yields the multiset's arguments in their order, each with its count.
    pub(crate) fn result(
        &self,
        count: i64,
        sum: &Value,
        members: &mut dyn Iterator<Item = (Row, i64)>,
    ) -> Outcome {
        let mut members = members.map(|(args, copies)| {
            (args, if self.is_distinct { 1 } else { copies.max(0) as usize })
        });
        let value =
            |member: Option<(Row, usize)>| member.map(|(mut args, _)| args.swap_remove(0)).into();

        match self.function {
            AggregateFunction::Count => Ok(count.into()),
            _ if count == 0 => Ok(Value::Null),
            AggregateFunction::DoubleSum => exact::checked_sum(sum),
            AggregateFunction::Sum if self.ty == Type::Double => Ok(exact::sum(sum)),
            AggregateFunction::Sum => match self.ty {
                Type::Decimal { precision, scale } => fit_number(sum, precision, scale),
                _ => from_decimal(exact::decimal(sum), &self.ty),
            },
            AggregateFunction::Moments
            | AggregateFunction::Earliest
            | AggregateFunction::Latest => Ok(sum.clone()),
            AggregateFunction::Min | AggregateFunction::Max => Ok(value(members.next())),
            AggregateFunction::Mode(_) => {
                Ok(value(members.min_by_key(|(_, copies)| usize::MAX - copies)))
            }
            AggregateFunction::StringAgg(_) => joined_text(members),
            AggregateFunction::ArrayAgg(_) => array(members),
            AggregateFunction::PercentileCont(_) => percentile(members, count, true),
            AggregateFunction::PercentileDisc(_) => percentile(members, count, false),
        }
    }
}

fn too_large() -> ValueError {
    ValueError::limit(format!("The result has more than {MAX_LIST_BYTES} bytes."))
}

fn joined_text(members: impl Iterator<Item = (Row, usize)>) -> Outcome {
    let mut joined = String::new();
    let mut first_separator = None;
    for (args, copies) in members {
        let [text, separator] = [0, 1].map(|index| args[index].as_str().unwrap_or(""));
        first_separator.get_or_insert(separator.len());

        let part = [separator, text].concat();
        if part.len().saturating_mul(copies) > MAX_LIST_BYTES - joined.len() {
            return Err(too_large());
        }
        joined.push_str(&part.repeat(copies));
    }
    Ok(first_separator.and_then(|length| joined.get(length..)).into())
}

fn array(members: impl Iterator<Item = (Row, usize)>) -> Outcome {
    let mut elements = Vec::new();
    let mut room = MAX_LIST_BYTES;
    for (args, copies) in members {
        room =
            room.checked_sub(max_size(&args[1..2]).saturating_mul(copies)).ok_or_else(too_large)?;
        elements.extend(std::iter::repeat_n(args[1].clone(), copies));
    }
    Ok(elements.into())
}

fn percentile(
    members: impl Iterator<Item = (Row, usize)>,
    count: i64,
    is_continuous: bool,
) -> Outcome {
    let mut members = members.peekable();
    let Some(fraction) = members.peek().and_then(|(args, _)| args[1].as_f64()) else {
        return Ok(Value::Null);
    };
    if !(0.0..=1.0).contains(&fraction) {
        return Err(ValueError::argument("A percentile must be between 0 and 1."));
    }

    let mut values =
        members.flat_map(|(mut args, copies)| std::iter::repeat_n(args.swap_remove(0), copies));
    if !is_continuous {
        return Ok(values
            .nth(((fraction * count as f64).ceil() as usize).saturating_sub(1))
            .into());
    }

    let place = fraction * (count - 1) as f64;
    let (low, high) = (values.nth(place as usize), values.next().filter(|_| place.fract() > 0.0));
    Ok(Value::structure([low.into(), high.into(), place.fract().into()]))
}

/// The state of one function in memory.
#[derive(Clone, Default)]
pub(crate) struct Accumulator {
    count: i64,
    sum: Value,
    members: BTreeMap<(Vec<u8>, Row), i64>,
}

impl Accumulator {
    /// Adds arguments, or retracts them if `count` is -1. Returns the bytes of a new member.
    pub fn add(&mut self, call: &AggregateCall, args: &[Value], mut count: i64) -> usize {
        if args[0].is_null() {
            return 0;
        }

        let mut bytes = 0;
        if let Some((values, order)) = call.sorting(args) {
            let member = (sort_key(&[], values, order), args.to_vec());
            let before = self.members.remove(&member).unwrap_or(0);
            if before == 0 {
                bytes = 2 * size_of_val(&member) + member.0.len() + row_bytes(args);
            }
            if before + count > 0 {
                self.members.insert(member, before + count);
            }
            if call.is_distinct {
                count = i64::from(before + count > 0) - i64::from(before > 0);
            }
        }

        self.count += count;
        call.add_to_sum(&mut self.sum, &args[0], count);
        bytes
    }

    /// Adds arguments that are never retracted. Returns the memory that this takes.
    pub fn append(&mut self, call: &AggregateCall, args: &[Value]) -> usize {
        // A tree allocates a node for eleven entries at once.
        const NODE_BYTES: usize = 11 * size_of::<(Vec<u8>, Row, i64)>();

        let bytes = self.add(call, args, 1);
        if self.members.len() == 1 && bytes > 0 { NODE_BYTES + bytes } else { bytes }
    }

    pub fn result(&self, call: &AggregateCall) -> Outcome {
        let mut members = self.members.iter().map(|((_, args), count)| (args.clone(), *count));
        call.result(self.count, &self.sum, &mut members)
    }
}
