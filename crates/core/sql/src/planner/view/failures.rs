//! Lets a row fail a SELECT only if the conditions and the joins have kept that row.
//!
//! The binder moves conditions down, computes the columns of a subquery at once, and aggregates a
//! correlated subquery for all keys. PostgreSQL may never look at those rows. So what can fail moves
//! up again here, and a copy that cannot fail stays below the joins to remove rows early.

use std::convert::Infallible;
use std::mem::{replace, take};

use super::binder::Binder;
use super::relation::{Aggregate, BoundCall, ColumnId, INNER, Join, Relation, equated, reads_only};
use super::types::{all_of, args_of, boolean, case, null};
use crate::expr::eval::Deferral;
use crate::expr::postgres::{Function, REAL, TEXTUAL, UUID, is_number, is_timestamp};
use crate::expr::{Expr, Op};
use crate::limits::MAX_PRECISION;
use crate::plan::view::{AggregateCall, AggregateFunction};
use crate::types::Type;

/// A larger expression is not copied to its uses, because nested ones multiply their size.
pub(super) const MAX_INLINED_NODES: usize = 64;

/// The columns of a sum and of the count of its values, whose quotient cannot fail.
type Average = [ColumnId; 2];

fn without_casts(value: &Expr) -> &Expr {
    args_of(Function::Cast, value).map_or(value, |args| without_casts(&args[0]))
}

fn is_safe_cast(from: &Type, to: &Type) -> bool {
    let is_time = |ty: &Type| *ty == Type::Date || is_timestamp(ty);
    match (from.digits(), to.digits()) {
        (Some((p, s)), Some((q, t))) if matches!(to, Type::Decimal { .. }) => {
            s <= t && (p - s <= q - t || is_unbounded(to))
        }
        _ => match to {
            Type::String => true,
            Type::BigInt => *from == Type::Integer,
            Type::Double => is_number(from),
            &REAL | &UUID => false,
            _ => TEXTUAL.contains(to) || is_time(from) && is_time(to),
        },
    }
}

/// Whether a type stands for PostgreSQL's NUMERIC without a precision.
fn is_unbounded(ty: &Type) -> bool {
    matches!(ty, Type::Decimal { precision, .. } if *precision >= MAX_PRECISION - 1)
}

fn is_safe_division(dividend: &Expr, divisor: &Expr, averages: &[Average]) -> bool {
    let [dividend, divisor] = [dividend, divisor].map(without_casts);
    match (&divisor.op, dividend.as_column()) {
        (Op::Literal(number), _) => number.text().parse().is_ok_and(|it: f64| it >= 1.0),
        (Op::Column(count, _), Some(sum)) => averages.contains(&[sum, *count]),
        _ => false,
    }
}

/// Whether the operator at the root has a result for all values that a table can have.
fn is_safe(expr: &Expr, averages: &[Average]) -> bool {
    use Function as F;
    let is_constant = |args: &[Expr]| args.iter().all(|it| it.columns().is_empty());
    let function = match &expr.op {
        Op::Postgres(function) => *function,
        Op::Call(name) => return name == "COALESCE",
        Op::Column(..) | Op::Literal(_) | Op::Array | Op::Struct | Op::Field(_) => return true,
        op => return matches!(op, Op::And | Op::Or | Op::Not | Op::IsNull | Op::Case { .. }),
    };

    match function {
        F::Cast => is_safe_cast(&expr.args[0].ty, &expr.ty),
        F::Add | F::Subtract | F::Multiply => is_unbounded(&expr.ty),
        F::Divide | F::Remainder => is_safe_division(&expr.args[0], &expr.args[1], averages),
        F::Like | F::RegexpLike | F::Substr => is_constant(&expr.args[1..]),
        F::Extract | F::DateTrunc => is_constant(&expr.args[..1]),
        F::IsDistinctFrom | F::In | F::InArray | F::Between | F::Greatest | F::Least => true,
        F::Concatenate | F::Concat | F::Lower | F::Upper | F::LowerByRules | F::Length => true,
        F::Btrim | F::Ltrim | F::Rtrim | F::Left | F::Right | F::StartsWith | F::Strpos => true,
        F::JsonbPart | F::JsonbPath | F::JsonbText | F::JsonbContains | F::JsonbHasKey => true,
        F::ArrayElement | F::ArrayContains | F::ArraysOverlap | F::LowerElements => true,
        // The planner compares values by these, and an index must still serve that.
        F::SortKey | F::CollationKey | F::EnumKey | F::ArrayKey | F::JsonbKey => true,
        F::AddressKey | F::AddressSpelling | F::JsonbWithoutZeros | F::IntervalPart => true,
        F::TextOfKey | F::WithOwnInfinity | F::AsEnum => true,
        _ => function.comparison().is_some(),
    }
}

/// Whether an expression reads a column, and whether it can fail for only some rows.
fn risks(expr: &Expr, averages: &[Average]) -> (bool, bool) {
    let (mut varies, mut can_fail) = (expr.as_column().is_some(), false);
    for arg in &expr.args {
        let risks = risks(arg, averages);
        (varies, can_fail) = (varies || risks.0, can_fail || risks.1);
    }
    (varies, can_fail || varies && !is_safe(expr, averages))
}

/// Whether evaluating an expression for more rows, or more often, can change a query's outcome.
pub(super) fn has_effects(expr: &Expr) -> bool {
    risks(expr, &[]).1 || expr.is_volatile()
}

/// Replaces columns by their expressions.
pub(super) fn inlined(expr: &Expr, columns: &[(ColumnId, Expr)]) -> Expr {
    let Ok(result) = expr.rewrite(&mut |part| {
        let found = part.as_column().and_then(|id| columns.iter().find(|it| it.0 == id));
        Ok::<_, Infallible>(found.map(|(_, value)| value.clone()))
    });
    result
}

/// What has yet to be computed for the rows of a relation.
#[derive(Default)]
struct Deferred {
    columns: Vec<(ColumnId, Expr)>,
    /// In their order, each with whether the rows for which it is not true have been removed.
    conditions: Vec<(Expr, bool)>,
}

fn extend(relation: &mut Relation, columns: Vec<(ColumnId, Expr)>) {
    if !columns.is_empty() {
        *relation = Relation::Extend(Box::new(replace(relation, Relation::Empty)), columns);
    }
}

/// Adds a condition after all others of a relation.
fn filter_last(relation: &mut Relation, condition: Expr) {
    match relation {
        Relation::Filter(_, conditions) => conditions.push(condition),
        Relation::Extend(input, _) if reads_only(&condition, &input.columns()) => {
            filter_last(input, condition);
        }
        _ => {
            *relation = Relation::Filter(replace(relation, Relation::Empty).into(), vec![condition])
        }
    }
}

/// Whether a relation is an input, of which some rows may have been removed.
fn is_input(relation: &Relation) -> bool {
    match relation {
        Relation::Filter(input, _) => is_input(input),
        _ => matches!(relation, Relation::Read { .. }),
    }
}

impl Deferred {
    fn inline(&self, exprs: Vec<&mut Expr>) {
        if !self.columns.is_empty() {
            exprs.into_iter().for_each(|expr| *expr = inlined(expr, &self.columns));
        }
    }

    fn take_conditions(&mut self) -> Vec<Expr> {
        self.conditions.drain(..).map(|(condition, _)| condition).collect()
    }

    fn apply_conditions(&mut self, relation: &mut Relation) {
        self.take_conditions().into_iter().for_each(|it| filter_last(relation, it));
    }

    /// Removes the rows that a condition rejects without failing.
    fn filter_leniently(&mut self, relation: &mut Relation) {
        for (condition, is_applied) in &mut self.conditions {
            if !replace(is_applied, true) {
                relation.filter(Deferral::OrElse.of(vec![condition.clone(), boolean(true)]));
            }
        }
    }
}

struct Pass<'a, 'b> {
    binder: &'a mut Binder<'b>,
    averages: Vec<Average>,
}

impl Binder<'_> {
    /// `exprs` are the results of the query.
    pub fn defer_failures(&mut self, relation: &mut Relation, exprs: &mut [Expr]) {
        let mut deferred = Pass { binder: self, averages: Vec::new() }.visit(relation, false);
        deferred.apply_conditions(relation);
        deferred.inline(exprs.iter_mut().collect());
    }
}

impl Pass<'_, '_> {
    fn can_fail(&self, expr: &Expr) -> bool {
        risks(expr, &self.averages).1
    }

    /// `is_joined` tells whether a join may yet remove the rows.
    fn visit(&mut self, relation: &mut Relation, is_joined: bool) -> Deferred {
        let is_input_joined = match relation {
            Relation::Join(_) => true,
            Relation::Filter(..) | Relation::Extend(..) | Relation::Aggregate(_) => is_joined,
            _ => false,
        };
        let mut below = Vec::new();
        for input in relation.inputs_mut() {
            below.push(self.visit(input, is_input_joined));
        }
        self.pass(relation, below, is_joined)
    }

    // Its variables must not be in the frame of `visit`, which a deep plan repeats.
    #[inline(never)]
    fn pass(&mut self, rows: &mut Relation, mut below: Vec<Deferred>, is_joined: bool) -> Deferred {
        if let Relation::Union(..) | Relation::Top(_) | Relation::Unnest(..) = rows {
            for (input, mut deferred) in rows.inputs_mut().into_iter().zip(take(&mut below)) {
                deferred.apply_conditions(input);
                extend(input, deferred.columns);
            }
        }
        below.iter().for_each(|deferred| deferred.inline(rows.exprs_mut()));

        let mut deferred = below.pop().unwrap_or_default();
        match rows {
            Relation::Filter(_, conditions) if conditions.iter().any(Expr::is_volatile) => {
                conditions.splice(..0, deferred.take_conditions());
                conditions.sort_by_key(|it| self.can_fail(it));
            }
            Relation::Filter(input, conditions) => {
                let fallible = conditions.extract_if(.., |it| self.can_fail(it));
                deferred.conditions.extend(fallible.map(|it| (it, false)));
                if conditions.is_empty() {
                    *rows = replace(&mut **input, Relation::Empty);
                }
            }
            // These columns only give the stored values their types.
            Relation::Extend(input, _) if is_input(input) => {}
            Relation::Extend(input, added) => {
                deferred.columns.extend(added.extract_if(.., |(_, it)| {
                    self.can_fail(it) && !it.is_volatile() && it.node_count() <= MAX_INLINED_NODES
                }));
                if added.iter().any(|(_, it)| self.can_fail(it)) {
                    deferred.apply_conditions(input);
                }
            }
            Relation::Join(join) => return self.join(join, [below.remove(0), deferred]),
            Relation::Aggregate(aggregate) => {
                self.note_averages(aggregate);
                if is_joined
                    && !aggregate.calls.iter().flat_map(|it| &it.args).any(Expr::is_volatile)
                {
                    return self.joined_groups(aggregate, deferred);
                }
                deferred.apply_conditions(&mut aggregate.input);
                deferred.columns.clear();
            }
            _ => {}
        }
        deferred
    }

    fn join(&mut self, join: &mut Join, sides: [Deferred; 2]) -> Deferred {
        let (mut above, mut of_pairs) = (Deferred::default(), Vec::new());
        for (index, mut deferred) in sides.into_iter().enumerate() {
            let side = &mut join.sides[index];
            if !join.kind.preserves(1 - index) {
                deferred.filter_leniently(side);
                above.conditions.extend(deferred.conditions);
                above.columns.extend(deferred.columns);
                continue;
            }

            // The side is padded with NULLs, or only gives a mark.
            if join.kind.preserves(index) {
                deferred.apply_conditions(side);
            } else {
                deferred.filter_leniently(side);
                of_pairs.extend(deferred.take_conditions());
            }
            if join.mark.is_none() && !deferred.columns.is_empty() {
                let is_present = self.binder.new_column("TRUE", &Type::Boolean);
                extend(side, vec![(is_present, boolean(true))]);
                let padded = |(id, value)| (id, case(vec![self.binder.column(is_present), value]));
                above.columns.extend(deferred.columns.into_iter().map(padded));
            }
        }

        join.conditions.splice(..0, of_pairs);
        join.conditions.sort_by_cached_key(|it| self.can_fail(it));
        if join.kind == INNER && !join.conditions.iter().any(Expr::is_volatile) {
            let columns = join.sides.each_ref().map(Relation::columns);
            let is_key = |it: &Expr| equated(it, columns.each_ref()).is_some();
            let fallible = join.conditions.extract_if(.., |it| self.can_fail(it) && !is_key(it));
            above.conditions.extend(fallible.map(|it| (it, false)));
        }
        above
    }

    fn note_averages(&mut self, aggregate: &Aggregate) {
        use AggregateFunction::{Count, DoubleSum, Sum};
        let calls = || aggregate.calls.iter();
        for sum in calls().filter(|it| matches!(it.call.function, Sum | DoubleSum)) {
            let is_same =
                |it: &BoundCall| without_casts(&it.args[0]) == without_casts(&sum.args[0]);
            let counts = calls().filter(|it| it.call.function == Count && is_same(it));
            self.averages.extend(counts.map(|count| [sum.id, count.id]));
        }
    }

    /// Adds a call that gives each group one of the errors that `value` has for its rows.
    fn failure_of(&mut self, value: Expr, calls: &mut Vec<BoundCall>) -> Expr {
        let id = self.binder.new_column(&value.to_string(), &Type::String);
        let call = AggregateCall {
            function: AggregateFunction::Min,
            is_distinct: false,
            ty: Type::String,
        };
        calls.push(BoundCall { id, call, args: vec![Deferral::Failure.of(vec![value])] });
        self.binder.column(id)
    }

    /// Lets a group fail only if it has a partner.
    fn joined_groups(&mut self, aggregate: &mut Aggregate, mut below: Deferred) -> Deferred {
        let (mut above, mut added) = (Deferred::default(), Vec::new());
        below.filter_leniently(&mut aggregate.input);
        let of_rows = all_of(below.take_conditions()).map(|it| self.failure_of(it, &mut added));
        if let Some(failure) = of_rows.clone() {
            above.conditions.push((Deferral::OrFail.of(vec![boolean(true), failure]), true));
        }

        for BoundCall { id, args, .. } in &mut aggregate.calls {
            let mut failures = Vec::from_iter(of_rows.clone());
            for arg in args {
                if self.can_fail(arg) {
                    failures.push(self.failure_of(arg.clone(), &mut added));
                    *arg = Deferral::OrElse.of(vec![arg.clone(), null(&arg.ty)]);
                }
            }

            if !failures.is_empty() {
                let result = self.binder.column(*id);
                let unchecked = self.binder.column_for(&result);
                let checked = |value, failure| Deferral::OrFail.of(vec![value, failure]);
                let value = failures.into_iter().fold(self.binder.column(unchecked), checked);
                above.columns.push((replace(id, unchecked), value));
            }
        }
        aggregate.calls.extend(added);
        above
    }
}
