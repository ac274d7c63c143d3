//! Chooses the index through which a SELECT reads a view, and derives its ranges.
//!
//! As for a lookup, a range that is too wide does no harm, but one that is too narrow loses a row.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::collate::keyed_text;
use super::lookup::{Column, is_null_with, is_same, keeps_value};
use super::selection::{FirstRows, Selection};
use super::types::{args_of, boolean};
use crate::ast::Direction;
use crate::catalog::Index;
use crate::expr::eval::{self, Program};
use crate::expr::postgres::cast::convert;
use crate::expr::postgres::{Function, is_timestamp};
use crate::expr::{Expr, Op};
use crate::host::Host;
use crate::plan::Pipeline;
use crate::plan::index::{IndexScan, KeyColumn, KeyRange, RangeLimit, cut_range, successor};
use crate::planner::Planner;
use crate::planner::bounds::combinations;
use crate::sortable::{self, NOT_NULL};
use crate::types::Type;
use crate::value::{Row, Value};

/// With more ranges, all their rows are read, because a range with a limit needs its own request.
const MAX_LIMITED_RANGES: usize = 64;

/// How the order of an index serves ORDER BY.
struct Order {
    is_reversed: bool,
    needs_ties: bool,
}

/// Matches ORDER BY with the `free` columns of an index, which follow the `fixed` ones that have
/// one value in each range. With `is_bounded`, the first free column is never NULL.
fn match_order(
    rows: &FirstRows,
    (fixed, free): (&[KeyColumn], &[KeyColumn]),
    is_bounded: bool,
) -> Option<Order> {
    let is = |key: &Expr, column: &KeyColumn| is_same(key, &column.value);
    let keys = rows.order.iter().filter(|(key, _)| !fixed.iter().any(|column| is(key, column)));
    let keys = Vec::from_iter(keys);
    if free.is_empty() && !keys.is_empty() {
        return None;
    }

    let is_reversed =
        keys.first().is_some_and(|it| it.1.descending != free[0].direction.descending);
    let matches = keys.iter().zip(free).enumerate().all(|(at, ((key, wanted), column))| {
        let Direction { descending, nulls_first } = column.direction;
        is(key, column)
            && wanted.descending == (descending != is_reversed)
            && (wanted.nulls_first == (nulls_first != is_reversed) || at == 0 && is_bounded)
    });
    matches.then_some(Order { is_reversed, needs_ties: keys.len() > free.len() })
}

/// Derives ranges of the encoded values of one column.
struct Bounded<'a> {
    column: &'a KeyColumn,
    host: &'a Arc<dyn Host>,
}

fn all_but_null() -> KeyRange {
    (vec![NOT_NULL], vec![NOT_NULL + 1])
}

fn covering(a: KeyRange, b: KeyRange) -> KeyRange {
    (a.0.min(b.0), a.1.max(b.1))
}

/// The `x` of `NOT (x IS TRUE)`.
fn subject_of_is_not_true(condition: &Expr) -> Option<&Expr> {
    fn negated(expr: &Expr) -> Option<&Expr> {
        expr.args.first().filter(|_| expr.op == Op::Not)
    }

    match args_of(Function::IsDistinctFrom, negated(negated(condition)?)?)? {
        [subject, truth] if *truth == boolean(true) => Some(subject),
        _ => None,
    }
}

impl Bounded<'_> {
    /// A range without NULL that has the column's value wherever `condition` is true.
    fn range(&self, condition: &Expr) -> Option<KeyRange> {
        let parts = condition.args.iter().map(|part| self.range(part));
        match (&condition.op, &condition.args[..]) {
            (Op::And, _) => parts.flatten().reduce(|a, b| (a.0.max(b.0), a.1.min(b.1))),
            (Op::Or, _) => parts.collect::<Option<Vec<_>>>()?.into_iter().reduce(covering),
            // In `(a, b) > (1, 2)`, the first fields are either equal or decide.
            (Op::Case { has_operand: false }, [differs, decision, ..]) => {
                Some(covering(self.range(subject_of_is_not_true(differs)?)?, self.range(decision)?))
            }
            (Op::Not, [Expr { op: Op::IsNull, args, .. }]) => {
                is_null_with(&self.column.value, &args[0]).then(all_but_null)
            }
            (Op::Postgres(operator), [left, right]) => {
                let (is_lower, is_upper, is_inclusive) = match operator {
                    Function::Equal => (true, true, true),
                    Function::Greater => (true, false, false),
                    Function::GreaterOrEqual => (true, false, true),
                    Function::Less => (false, true, false),
                    Function::LessOrEqual => (false, true, true),
                    _ => return None,
                };
                self.compared(left, right, [is_lower, is_upper], is_inclusive)
                    .or_else(|| self.compared(right, left, [is_upper, is_lower], is_inclusive))
            }
            _ => None,
        }
    }

    /// `sides` tells whether `bound` is a lower and an upper bound of `subject`.
    fn compared(
        &self,
        subject: &Expr,
        bound: &Expr,
        mut sides: [bool; 2],
        is_inclusive: bool,
    ) -> Option<KeyRange> {
        let (value, is_exact) = self.nearest_value(subject, bound)?;
        let mut at = Vec::new();
        sortable::write(&value, self.column.direction, &mut at);
        let after = successor(&at);
        let (from, to) = if is_inclusive || !is_exact { (at, after) } else { (after, at) };

        if self.column.direction.descending {
            sides.reverse();
        }
        let (lowest, highest) = all_but_null();
        Some((if sides[0] { from } else { lowest }, if sides[1] { to } else { highest }))
    }

    /// The value of the column's type that is next to the constant `bound`, and whether it is equal.
    /// `subject` must be the column, or a cast of it that keeps different values apart and in order.
    fn nearest_value(&self, subject: &Expr, bound: &Expr) -> Option<(Value, bool)> {
        let own = &self.column.value;
        let is_cast = args_of(Function::Cast, subject).is_some_and(|args| is_same(&args[0], own));
        if !is_cast && !is_same(subject, own) {
            return None;
        }

        let bound = eval::constant(bound, self.host).filter(|value| !value.is_null())?;
        if keeps_value(&own.ty, &subject.ty) {
            return Some((bound, true));
        }

        let is_widened = match (own.ty.digits(), subject.ty.digits()) {
            (Some((_, own_scale)), Some((_, scale))) => scale >= own_scale,
            _ => own.ty == Type::Date && is_timestamp(&subject.ty),
        };
        let nearest = convert(&bound, &subject.ty, &own.ty).ok().filter(|_| is_widened)?;
        let is_exact = convert(&nearest, &own.ty, &subject.ty).is_ok_and(|back| back == bound);
        Some((nearest, is_exact))
    }
}

/// The greater of two candidates is expected to read fewer rows.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Merit {
    fixed_columns: usize,
    /// Whether a range is bounded, plus whether it is read only up to a limit.
    restrictions: u8,
    is_limited: bool,
}

impl Planner<'_> {
    /// The best index for reading the selected rows of `input`, if any helps.
    pub(super) fn index_scan(&self, input: &Pipeline, selection: &Selection) -> Option<IndexScan> {
        let name = &input.source.name;
        let candidates = self.catalog.indexes_of(name).filter_map(|index| {
            self.candidate(index, &self.key_columns(index).ok()?, input, selection)
        });
        candidates.max_by(|a, b| a.0.cmp(&b.0)).map(|(_, scan)| scan)
    }

    fn candidate(
        &self,
        index: &Index,
        columns: &[KeyColumn],
        input: &Pipeline,
        selection: &Selection,
    ) -> Option<(Merit, IndexScan)> {
        let (condition, first_rows) = (selection.condition.as_ref(), selection.first_rows.as_ref());
        let (fixed_columns, prefixes) = self.listed_prefixes(columns, condition);
        let (fixed, free) = columns.split_at(fixed_columns);
        let bounds = free
            .first()
            .zip(condition)
            .and_then(|(column, condition)| Bounded { column, host: self.host }.range(condition));
        let first_rows = first_rows.filter(|_| prefixes.len() <= MAX_LIMITED_RANGES);
        let order = first_rows.and_then(|rows| match_order(rows, (fixed, free), bounds.is_some()));

        // Without ORDER BY, a LIMIT is a reason for an index only if there is no condition to fail.
        let is_sorted = first_rows.is_some_and(|rows| !rows.order.is_empty());
        if fixed.is_empty()
            && bounds.is_none()
            && (order.is_none() || !is_sorted && condition.is_some())
        {
            return None;
        }

        let ranges = prefixes.iter().map(|values| {
            let mut prefix = Vec::new();
            for (value, column) in values.iter().zip(fixed) {
                sortable::write(value, column.direction, &mut prefix);
            }
            match &bounds {
                Some((from, to)) => ([&prefix[..], from].concat(), [&prefix[..], to].concat()),
                None if prefix.is_empty() => (prefix, vec![u8::MAX]),
                None => (prefix.clone(), successor(&prefix)),
            }
        });
        let mut ranges = Vec::from_iter(ranges.filter(|(from, to)| from < to).map(cut_range));
        ranges.dedup();

        let merit = Merit {
            fixed_columns,
            restrictions: u8::from(bounds.is_some()) + u8::from(order.is_some()),
            is_limited: order.is_some(),
        };
        let scan = IndexScan {
            name: index.name.clone(),
            id: index.id,
            ranges,
            columns: columns.to_vec(),
            is_reversed: order.as_ref().is_some_and(|order| order.is_reversed),
            limit: first_rows.zip(order).map(|(rows, order)| RangeLimit {
                rows: rows.count,
                needs_ties: order.needs_ties,
                input: input.with_record_times(),
                condition: condition.cloned(),
            }),
        };
        Some((merit, scan))
    }

    /// The sorted values that an index has in `column` where `condition` is true, if that lists them.
    fn listed_values(&self, column: &KeyColumn, condition: &Expr) -> Option<Vec<Value>> {
        let listed = |value| Column { value, host: self.host }.values(condition);

        // Most collations leave an equality with the texts themselves, whose keys the index has.
        listed(&column.value).or_else(|| {
            let texts = listed(keyed_text(&column.value)?)?;
            let mut key = column.value.clone();
            key.args[0] = Expr::column(0, "", Type::String);
            let key = Program::new(&key, self.host).ok()?;

            let keys = texts.into_iter().map(|text| key.try_eval(&[text]).ok());
            Some(Vec::from_iter(keys.collect::<Option<BTreeSet<_>>>()?))
        })
    }

    /// The number of leading columns whose values `condition` lists, and their combinations.
    fn listed_prefixes(
        &self,
        columns: &[KeyColumn],
        condition: Option<&Expr>,
    ) -> (usize, Vec<Row>) {
        let lists = columns.iter().map_while(|column| self.listed_values(column, condition?));
        let lists = Vec::from_iter(lists);

        let mut counts = (1..=lists.len()).rev();
        counts
            .find_map(|count| {
                Some((count, combinations(lists[..count].iter().cloned().map(Some))?))
            })
            .unwrap_or_else(|| (0, vec![Row::new()]))
    }
}
