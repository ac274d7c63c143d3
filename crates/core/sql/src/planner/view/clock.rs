//! Moves the clock out of a view's expressions, into operators that follow it (decision 159).
//!
//! A comparison with the clock becomes a column that changes at one time for each row. What then
//! remains must change at most once an hour, such as CURRENT_DATE, and becomes a column too.

use std::mem::{replace, take};

use super::binder::Binder;
use super::monotonic::{Moving, is_stepped};
use super::overloads::overload;
use super::relation::{
    ColumnId, ColumnSet, INNER, Join, Relation, columns_of, equated, reads_only,
};
use super::types::{self, args_of, call, constant_text, equality, predicate, text};
use crate::ast::Literal;
use crate::error::{Error, Result};
use crate::expr::postgres::{Function, TIMESTAMPTZ, is_timestamp};
use crate::expr::{Expr, Op};
use crate::plan::clock::{Clocked, Crossing};
use crate::types::Type;

/// The column by which [`Clocked::value`] refers to the reading, until it is lowered.
pub(super) const READING: ColumnId = ColumnId::MAX;

pub(super) fn now() -> Expr {
    call(Function::Now, TIMESTAMPTZ, Vec::new())
}

pub(super) fn is_now(expr: &Expr) -> bool {
    args_of(Function::Now, expr).is_some()
}

pub(super) fn reads_clock(expr: &Expr) -> bool {
    expr.find(&is_now).is_some()
}

pub(super) fn reads_only_clock(expr: &Expr) -> bool {
    reads_clock(expr) && expr.columns().is_empty()
}

fn replaced(expr: &Expr, old: &Expr, new: &Expr) -> Expr {
    let Ok(result) = expr
        .rewrite(&mut |part| Ok::<_, std::convert::Infallible>((part == old).then(|| new.clone())));
    result
}

fn continuous(expr: &Expr) -> Error {
    let moves_clock = |part: &Expr| {
        let added = args_of(Function::AddInterval, part)
            .or_else(|| args_of(Function::AddIntervalInZone, part));
        matches!(added, Some([.., time, interval]) if reads_clock(time) && !interval.columns().is_empty())
    };
    if expr.ty == Type::Boolean && expr.find(&moves_clock).is_some() {
        return Error::new(format!(
            "{expr} changes continuously as far as a view can tell, because months, or days in a \
             time zone, can make the sum go back. Add the row's interval to the row's time instead, \
             as in sent + days * INTERVAL '1 day' > now()."
        ));
    }

    Error::new(format!(
        "{expr} changes continuously, so a view cannot store it. Compare a value of the row with \
         the clock, as in created > now() - INTERVAL '1 day', or use CURRENT_DATE, or compute it in \
         the SELECT that reads the view."
    ))
}

/// The columns to add to the inputs of one operator.
#[derive(Default)]
struct Additions {
    /// Each column with the index of its input, after those that it uses.
    columns: Vec<(usize, ColumnId, Clocked)>,
    /// The columns of each side, if the operator is a join.
    sides: Option<[ColumnSet; 2]>,
}

impl Additions {
    /// The input that has all columns of an expression.
    fn side_of(&self, expr: &Expr) -> Option<usize> {
        self.sides
            .as_ref()
            .map_or(Some(0), |sides| sides.iter().position(|it| reads_only(expr, it)))
    }

    fn add_to(&self, rows: &mut Relation, side: usize) {
        for (_, id, clocked) in self.columns.iter().filter(|it| it.0 == side) {
            let input = Box::new(replace(rows, Relation::Empty));
            *rows = Relation::Clock(input, *id, Box::new(clocked.clone()));
        }
    }
}

impl Binder<'_> {
    /// Whether an expression can be only compared, and not stored in a column.
    pub fn changes_continuously(&mut self, expr: &Expr) -> bool {
        reads_clock(expr) && self.without_clock(expr, &mut Additions::default()).is_err()
    }

    /// Removes the clock from a relation, and from expressions over its rows.
    pub fn follow_clock(&mut self, rows: &mut Relation, exprs: Vec<&mut Expr>) -> Result<()> {
        self.follow_clock_within(rows)?;
        self.add_clock_columns(rows, exprs)
    }

    fn add_clock_columns(&mut self, rows: &mut Relation, exprs: Vec<&mut Expr>) -> Result<()> {
        let mut additions = Additions::default();
        for expr in exprs {
            *expr = self.without_clock(expr, &mut additions)?;
        }
        additions.add_to(rows, 0);
        Ok(())
    }

    /// Lets a series that ends at the clock run until the next midnight, so that it changes only
    /// once a day. Returns the condition that hides each of the further elements until its time.
    fn extend_series(&mut self, relation: &mut Relation) -> Option<Expr> {
        let Relation::Unnest(_, element, series) = relation else { return None };
        args_of(Function::GenerateSeries, series)
            .or_else(|| args_of(Function::SeriesInZone, series))?;
        let [.., stop, step] = &mut series.args[..] else { return None };

        let written_step =
            args_of(Function::Cast, step).and_then(|args| constant_text(&args[0]))?;
        let is_ascending =
            !written_step.contains('-') && !written_step.to_lowercase().contains("ago");
        if !is_ascending || !is_timestamp(&stop.ty) || !self.changes_continuously(stop) {
            return None;
        }

        let day = overload(Function::DateTrunc, vec![text("day"), stop.clone()]).ok()?;
        let midnight = overload(Function::AddInterval, vec![day, text("1 day")]).ok()?;
        if self.changes_continuously(&midnight) {
            return None;
        }
        Some(call(
            Function::LessOrEqual,
            Type::Boolean,
            vec![self.column(*element), replace(stop, midnight)],
        ))
    }

    fn follow_clock_within(&mut self, relation: &mut Relation) -> Result<()> {
        if let Some(is_due) = self.extend_series(relation) {
            filter_result(relation, vec![is_due]);
        }

        match relation {
            Relation::Read { .. } | Relation::Empty => Ok(()),
            Relation::Union(branches, _) => branches
                .iter_mut()
                .try_for_each(|(rows, exprs)| self.follow_clock(rows, exprs.iter_mut().collect())),
            Relation::Filter(input, conditions) if conditions.iter().any(reads_clock) => {
                // The other conditions come first, so that fewer rows are stored.
                self.follow_clock_within(input)?;
                let plain = Vec::from_iter(conditions.extract_if(.., |it| !reads_clock(it)));
                filter_result(input, plain);
                self.add_clock_columns(input, conditions.iter_mut().collect())
            }
            Relation::Join(join) => {
                let mut later = self.follow_clock_in_join(join)?;
                self.add_clock_columns(relation, later.iter_mut().collect())?;
                filter_result(relation, later);
                Ok(())
            }
            _ => {
                let mut input = replace(relation.inputs_mut().remove(0), Relation::Empty);
                self.follow_clock(&mut input, relation.exprs_mut())?;
                *relation.inputs_mut().remove(0) = input;
                Ok(())
            }
        }
    }

    /// Returns the conditions that are to be applied to the result of the join instead.
    fn follow_clock_in_join(&mut self, join: &mut Join) -> Result<Vec<Expr>> {
        join.sides.iter_mut().try_for_each(|side| self.follow_clock_within(side))?;
        let sides = join.sides.each_ref().map(Relation::columns);

        let mut later = Vec::new();
        let mut additions = Additions { sides: Some(sides.clone()), ..Additions::default() };
        for condition in take(&mut join.conditions) {
            let is_key = equated(&condition, sides.each_ref()).is_some();
            match self.without_clock(&condition, &mut additions) {
                resolved if !reads_clock(&condition) || join.kind != INNER => {
                    join.conditions.push(resolved?);
                }
                Ok(key) if is_key => join.conditions.push(key),
                _ => later.push(condition),
            }
        }

        join.sides.iter_mut().zip(0..).for_each(|(rows, side)| additions.add_to(rows, side));
        Ok(later)
    }

    fn without_clock(&mut self, expr: &Expr, additions: &mut Additions) -> Result<Expr> {
        if !reads_clock(expr) {
            return Ok(expr.clone());
        }
        let compared = self.without_comparisons(expr, additions)?;
        self.without_steps(&compared, 0, additions).ok_or_else(|| continuous(expr))
    }

    /// Replaces the comparisons between a row and the clock by columns.
    fn without_comparisons(&mut self, expr: &Expr, additions: &mut Additions) -> Result<Expr> {
        if !reads_clock(expr) || reads_only_clock(expr) {
            return Ok(expr.clone());
        }

        let args = expr.args.iter().map(|arg| self.without_comparisons(arg, additions));
        let expr = Expr::new(expr.op.clone(), expr.ty.clone(), args.collect::<Result<_>>()?);
        let Op::Postgres(function) = expr.op else { return Ok(expr) };

        let rewritten = match (function, &expr.args[..]) {
            _ if !reads_clock(&expr) => return Ok(expr),
            _ if let Some(case) = lifted_case(&expr) => case,
            (Function::Greatest | Function::Least, _)
                if let Some(case) = chosen_time(function, &expr) =>
            {
                case
            }
            (Function::In, [value, list @ ..]) => predicate(
                Op::Or,
                list.iter().map(|it| equality(value.clone(), it.clone())).collect(),
            ),
            (
                Function::Equal
                | Function::NotEqual
                | Function::Less
                | Function::LessOrEqual
                | Function::Greater
                | Function::GreaterOrEqual,
                _,
            ) => {
                return Ok(self.comparison(function, &expr, additions).unwrap_or(expr));
            }
            _ => return Ok(expr),
        };
        let rewritten = self.counted(rewritten)?;
        self.nested(|binder| binder.without_comparisons(&rewritten, additions))
    }

    /// The column for a comparison, if the time at which its result changes can be found.
    fn comparison(
        &mut self,
        operator: Function,
        test: &Expr,
        additions: &mut Additions,
    ) -> Option<Expr> {
        let side = additions.side_of(test)?;
        let at = test.args.iter().position(reads_clock)?;
        let (timed, other) = (&test.args[at], &test.args[1 - at]);
        if reads_clock(other) {
            return None;
        }

        if reads_only_clock(timed) {
            let crossing = match (operator, at) {
                (Function::Equal | Function::NotEqual, _) => Crossing::Equals,
                (Function::Greater | Function::LessOrEqual, 0)
                | (Function::Less | Function::GreaterOrEqual, 1) => Crossing::Exceeds,
                _ => Crossing::Reaches,
            };
            return Some(self.clock_column(timed, test, crossing(other.clone()), side, additions));
        }

        // An equality begins to hold at one time, and ends at another.
        let Moving { reading, anchor } = Moving::find(timed)?;
        let mut column = |operator: Function| {
            let test = call(operator, Type::Boolean, test.args.clone());
            self.clock_column(reading, &test, Crossing::Near(anchor.clone()), side, additions)
        };
        Some(match operator {
            Function::Equal => predicate(
                Op::And,
                vec![column(Function::LessOrEqual), column(Function::GreaterOrEqual)],
            ),
            Function::NotEqual => {
                predicate(Op::Or, vec![column(Function::Less), column(Function::Greater)])
            }
            _ => column(operator),
        })
    }

    /// Replaces the parts that change in steps by columns. Returns `None` if another part has the
    /// clock. `side` is the input of the enclosing expression, so that a join's key stays one.
    fn without_steps(
        &mut self,
        expr: &Expr,
        side: usize,
        additions: &mut Additions,
    ) -> Option<Expr> {
        if !reads_clock(expr) {
            return Some(expr.clone());
        } else if reads_only_clock(expr) {
            let crossing = Crossing::Everywhere;
            return is_stepped(expr)
                .then(|| self.clock_column(expr, expr, crossing, side, additions));
        }

        let side = additions.side_of(expr).unwrap_or(side);
        let args = expr.args.iter().map(|arg| self.without_steps(arg, side, additions));
        Some(Expr::new(expr.op.clone(), expr.ty.clone(), args.collect::<Option<_>>()?))
    }

    /// The expression that reads `value` from a new column, or from an equal one.
    fn clock_column(
        &mut self,
        reading: &Expr,
        value: &Expr,
        crossing: Crossing,
        side: usize,
        additions: &mut Additions,
    ) -> Expr {
        let clocked = Clocked {
            reading: replaced(reading, &now(), &Expr::column(0, "NOW()", TIMESTAMPTZ)),
            value: replaced(value, reading, &Expr::column(READING, "…", reading.ty.clone())),
            crossing,
        };

        let known = additions.columns.iter().find(|it| it.0 == side && it.2 == clocked);
        let id = known.map(|it| it.1).unwrap_or_else(|| {
            let ty = types::structure(vec![value.clone(), types::text("")]).ty;
            let id = self.new_column(&value.to_string(), &ty);
            additions.sides.iter_mut().for_each(|sides| _ = sides[side].insert(id));
            additions.columns.push((side, id, clocked));
            id
        });
        call(Function::ClockValue, value.ty.clone(), vec![self.column(id)])
    }
}

/// Filters the result itself, because the conditions must not move before the clock's columns.
fn filter_result(rows: &mut Relation, conditions: Vec<Expr>) {
    if !conditions.is_empty() {
        *rows = Relation::Filter(Box::new(replace(rows, Relation::Empty)), conditions);
    }
}

/// GREATEST or LEAST of a row's time and the clock as a CASE, which [`lifted_case`] can take apart.
fn chosen_time(function: Function, extreme: &Expr) -> Option<Expr> {
    let [a, b] = &extreme.args[..] else { return None };
    let is_never_null = |time: &Expr| {
        reads_only_clock(time)
            && Moving::find(time).is_some()
            && time
                .find(&|it| matches!(it.op, Op::Case { .. } | Op::Literal(Literal::Null)))
                .is_none()
    };
    let [own, clock] = [[a, b], [b, a]]
        .into_iter()
        .find(|[own, clock]| !reads_clock(own) && is_never_null(clock) && !is_stepped(clock))?;

    let operator = if function == Function::Least { Function::Less } else { Function::Greater };
    let wins = call(operator, Type::Boolean, vec![own.clone(), clock.clone()]);
    Some(types::case(vec![wins, own.clone(), clock.clone()]))
}

/// Turns a call of a CASE into a CASE of calls, if a result of that CASE has the clock. So
/// `coalesce(ended, now()) > due` becomes one comparison with the clock, and one without it.
fn lifted_case(outer: &Expr) -> Option<Expr> {
    let is_needed =
        |result: &Expr| reads_clock(result) && (outer.ty == Type::Boolean || !is_stepped(result));
    let at = outer.args.iter().position(|arg| {
        matches!(arg.op, Op::Case { .. })
            && !columns_of([arg]).is_empty()
            && arg.args.chunks(2).filter_map(<[_]>::last).any(is_needed)
    })?;

    let mut branches = outer.args[at].args.clone();
    if branches.len().is_multiple_of(2) {
        branches.push(types::null(&outer.args[at].ty));
    }
    for result in branches.chunks_mut(2).filter_map(<[_]>::last_mut) {
        let mut call = outer.clone();
        std::mem::swap(&mut call.args[at], result);
        *result = call;
    }
    Some(types::case(branches))
}
