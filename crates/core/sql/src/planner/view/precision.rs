//! Gives a view's computed decimals 38 digits where that is enough, because Spark and Flink read no
//! more.
//!
//! Only the view's table and topic get the narrower type. Expressions keep theirs, also in the
//! views that read this one. The narrowing is a cast, so a value that exceeds its estimate is
//! reported like any row that cannot be computed.

use std::collections::{BTreeMap, BTreeSet};

use super::binder::Binder;
use super::relation::{ColumnId, Relation};
use super::types::{args_of, call, scale};
use crate::ast::Literal;
use crate::collection::Collection;
use crate::expr::postgres::Function;
use crate::expr::{Expr, Op};
use crate::limits::MAX_PRECISION;
use crate::plan::view::{AggregateCall, AggregateFunction, Digits, FrameBound, WindowFunction};
use crate::types::{Field, Type};

const PORTABLE_PRECISION: u32 = 38;
/// The digits that a sum is assumed to add, which suffice for 10^12 of the largest values.
const SUM_DIGITS: u32 = 12;
/// An average keeps this many places, and [`SIGNIFICANT_PLACES`] more than its argument. They hold
/// all of PostgreSQL's digits unless the average is tiny.
const MIN_AVERAGE_PLACES: u32 = 24;
const SIGNIFICANT_PLACES: u32 = 16;
/// The digits of the longest result of EXTRACT, which is the epoch of an interval.
const EXTRACT_DIGITS: u32 = 19;

impl Digits {
    const UNBOUNDED: Digits = Digits { whole: MAX_PRECISION, places: MAX_PRECISION };
    const NONE: Digits = Digits { whole: 0, places: 0 };

    fn of_type(ty: &Type) -> Digits {
        match ty.digits() {
            Some((precision, scale)) => Digits { whole: precision - scale, places: scale },
            None => Digits::UNBOUNDED,
        }
    }

    /// What holds the values of both.
    fn or(self, other: Digits) -> Digits {
        Digits { whole: self.whole.max(other.whole), places: self.places.max(other.places) }
    }

    fn within(self, ty: &Type) -> Digits {
        let limit = Digits::of_type(ty);
        Digits { whole: self.whole.min(limit.whole), places: self.places.min(limit.places) }
    }

    fn plus_whole(self, digits: u32) -> Digits {
        Digits { whole: self.whole + digits, ..self }
    }
}

/// A call of an aggregate function in a grouping or a window.
struct Aggregation<'a> {
    id: ColumnId,
    call: &'a AggregateCall,
    args: &'a [Expr],
    frame: Option<[FrameBound; 2]>,
}

/// What is known about the columns of a relation and of its inputs.
#[derive(Default)]
struct Estimates {
    columns: BTreeMap<ColumnId, Digits>,
    /// The digits of each average, by the columns of its sum and its count.
    averages: BTreeMap<[ColumnId; 2], Digits>,
}

impl Estimates {
    fn set(&mut self, id: ColumnId, digits: Digits) {
        self.columns.entry(id).and_modify(|known| *known = known.or(digits)).or_insert(digits);
    }

    /// `inputs` has the digits of the columns of each view that is read.
    fn add(&mut self, relation: &Relation, inputs: &[&BTreeMap<usize, Digits>]) {
        relation.inputs().into_iter().for_each(|input| self.add(input, inputs));

        match relation {
            Relation::Read { input, columns, .. } => {
                inputs[*input].iter().for_each(|(index, it)| self.set(columns[*index], *it));
            }
            Relation::Extend(..) | Relation::Union(..) => {
                for (id, expr) in relation.exprs() {
                    id.into_iter().for_each(|id| self.set(id, self.of(expr)));
                }
            }
            Relation::Aggregate(aggregate) => {
                aggregate.keys.iter().for_each(|(id, key)| self.set(*id, self.of(key)));

                let calls = aggregate.calls.iter().map(|bound| Aggregation {
                    id: bound.id,
                    call: &bound.call,
                    args: &bound.args,
                    frame: None,
                });
                self.add_aggregations(&Vec::from_iter(calls));
            }
            Relation::Top(top) => {
                let mut aggregations = Vec::new();
                for bound in &top.calls {
                    let (id, args, frame) = (bound.id, &bound.args[..], Some(bound.call.frame));
                    match &bound.call.function {
                        WindowFunction::Aggregate(call) => {
                            aggregations.push(Aggregation { id, call, args, frame });
                        }
                        WindowFunction::Lead(_) => self.set(id, self.of_any(args)),
                        WindowFunction::NthValue(_) | WindowFunction::LastValue => {
                            self.set(id, self.of(&args[0]));
                        }
                        _ => {}
                    }
                }
                self.add_aggregations(&aggregations);
            }
            _ => {}
        }
    }

    fn add_aggregations(&mut self, all: &[Aggregation<'_>]) {
        use AggregateFunction::{Count, Max, Min, Mode, PercentileDisc, Sum};

        for one in all {
            let Some(argument) = one.args.first().map(|arg| self.of(arg)) else { continue };
            match one.call.function {
                Min | Max | Mode(_) | PercentileDisc(_) => self.set(one.id, argument),
                Sum => self.set(one.id, argument.plus_whole(SUM_DIGITS)),
                _ => {}
            }

            let has_same_rows = |other: &&Aggregation<'_>| {
                (&one.call.function, &other.call.function) == (&Sum, &Count)
                    && (other.args, other.frame) == (one.args, one.frame)
                    && other.call.is_distinct == one.call.is_distinct
            };
            let places = MIN_AVERAGE_PLACES.max(argument.places + SIGNIFICANT_PLACES);
            for count in all.iter().filter(has_same_rows) {
                self.averages.insert([one.id, count.id], Digits { places, ..argument });
            }
        }
    }

    fn of_any<'a>(&self, values: impl IntoIterator<Item = &'a Expr>) -> Digits {
        values.into_iter().map(|value| self.of(value)).fold(Digits::NONE, Digits::or)
    }

    fn of(&self, expr: &Expr) -> Digits {
        let digits = match &expr.op {
            Op::Literal(Literal::Null) => Digits::NONE,
            _ if expr.ty.digits().is_none() => Digits::UNBOUNDED,
            Op::Literal(Literal::Integer(number)) => {
                Digits { whole: number.unsigned_abs().checked_ilog10().unwrap_or(0) + 1, places: 0 }
            }
            Op::Column(id, _) => self.columns.get(id).copied().unwrap_or(Digits::UNBOUNDED),
            Op::Case { has_operand: false } => {
                self.of_any(expr.args.chunks(2).filter_map(<[_]>::last))
            }
            Op::Call(_) if expr.is_call_of(&["COALESCE", "NULLIF"]) => self.of_any(&expr.args),
            Op::Postgres(function) => self.of_call(*function, &expr.args, scale(&expr.ty)),
            _ => Digits::UNBOUNDED,
        };
        digits.within(&expr.ty)
    }

    fn of_call(&self, function: Function, args: &[Expr], places: u32) -> Digits {
        let with_whole = |whole| Digits { whole, places };

        match (function, args) {
            (Function::Cast, [value]) if scale(&value.ty) <= places => self.of(value),
            (Function::Abs | Function::UnaryMinus, [value]) => self.of(value),
            (Function::Greatest | Function::Least, _) => self.of_any(args),
            (Function::Add | Function::Subtract, _) => self.of_any(args).plus_whole(1),
            // Rounding up can add a digit.
            (
                Function::Cast
                | Function::Ceil
                | Function::Floor
                | Function::Round
                | Function::Trunc
                | Function::Sqrt,
                [value, ..],
            ) => with_whole(self.of(value).whole + 1),
            (Function::Multiply, [left, right]) => {
                with_whole(self.of(left).whole + self.of(right).whole)
            }
            (Function::Remainder, [dividend, _]) => with_whole(self.of(dividend).whole),
            (Function::Divide | Function::Div, [dividend, divisor]) => {
                let average =
                    self.of_average(dividend, divisor).filter(|_| function == Function::Divide);
                average.unwrap_or_else(|| with_whole(self.of(dividend).whole + scale(&divisor.ty)))
            }
            (Function::Sign, _) => with_whole(1),
            (Function::Extract, _) => with_whole(EXTRACT_DIGITS),
            _ => Digits::UNBOUNDED,
        }
    }

    fn of_average(&self, sum: &Expr, count: &Expr) -> Option<Digits> {
        let count = args_of(Function::Cast, count)?.first()?;
        self.averages.get(&[sum.as_column()?, count.as_column()?]).copied()
    }
}

/// The scale with which a computed decimal fits into 38 digits, if it does. Only an average loses
/// places, and only if `may_round`.
fn portable_scale(digits: Digits, own_scale: u32, may_round: bool) -> Option<u32> {
    let room = PORTABLE_PRECISION.checked_sub(digits.whole)?;
    let needed = if may_round { digits.places } else { own_scale };
    (needed <= room).then_some(own_scale.min(room))
}

/// The columns of a view with their expressions.
pub(super) struct Columns<'a> {
    pub fields: &'a mut [Field],
    pub exprs: &'a mut [Expr],
    /// The positions of the columns whose values identify a row, and so must not be rounded.
    pub unique_key: BTreeSet<usize>,
}

impl Binder<'_> {
    /// Narrows the computed decimals of a view, which replaces the table `earlier` if there is one.
    /// Returns the digits of those columns by position, for the views that will read them.
    pub fn narrow_decimals(
        &self,
        relation: &Relation,
        Columns { fields, exprs, unique_key }: Columns<'_>,
        earlier: Option<&Collection>,
    ) -> BTreeMap<usize, Digits> {
        let unknown = BTreeMap::new();
        let inputs = self.inputs.iter().map(|input| {
            let writer = self.planner.catalog.materializer(&input.source.name);
            let view = writer.and_then(|query| query.plan.pipeline.view());
            view.map_or(&unknown, |view| &view.narrowed_columns)
        });
        let mut estimates = Estimates::default();
        estimates.add(relation, &Vec::from_iter(inputs));

        let mut narrowed = BTreeMap::new();
        for (index, (field, expr)) in fields.iter_mut().zip(exprs).enumerate() {
            let Type::Decimal { precision: MAX_PRECISION, scale: own_scale } = field.ty else {
                continue;
            };

            let digits = estimates.of(expr);
            let may_round = !unique_key.contains(&index);
            let new_scale = portable_scale(digits, own_scale, may_round);

            // A replacement keeps the column's type if it can, because readers depend on it.
            let earlier_column = earlier.and_then(|table| table.column(&field.name));
            let scale = match earlier_column.and_then(|column| column.ty.digits()) {
                Some((MAX_PRECISION, _)) => None,
                Some((PORTABLE_PRECISION, kept))
                    if kept == own_scale
                        || may_round && new_scale >= Some(kept) && kept >= digits.places =>
                {
                    Some(kept)
                }
                _ => new_scale,
            };

            if let Some(scale) = scale {
                field.ty = Type::decimal(PORTABLE_PRECISION, scale);
                *expr = call(Function::Cast, field.ty.clone(), vec![expr.clone()]);
                narrowed.insert(index, digits.within(&field.ty));
            }
        }
        narrowed
    }
}
