//! Turns a view's relational algebra into the operators of its plan. It replaces column ids by
//! positions, and passes on only the columns that a later operator needs.

use super::relation::{self, ColumnId, ColumnSet, Relation, columns_of};
use super::types::all_of;
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::limits::{MAX_ROW_NUMBER, MAX_VIEW_OPERATORS};
use crate::plan::Pipeline;
use crate::plan::view::{Aggregate, Join, Operator, Top};

/// The index of an operator, and the columns of its rows.
type Lowered = (usize, Vec<ColumnId>);

pub(super) struct Lowering<'a> {
    /// The reference to each column, by its id.
    pub columns: &'a [Expr],
    pub inputs: &'a mut [Pipeline],
    pub operators: Vec<Operator>,
}

pub(super) fn misplaced_correlation() -> Error {
    Error::new("A subquery can use columns only of the query directly around it, in its WHERE.")
}

fn positioned(expr: &Expr, layout: &[ColumnId]) -> Result<Expr> {
    expr.moved(|id| layout.iter().position(|it| *it == id)).ok_or_else(misplaced_correlation)
}

impl Lowering<'_> {
    fn add(&mut self, operator: Operator) -> Result<usize> {
        if self.operators.len() >= MAX_VIEW_OPERATORS {
            return Err(Error::new(format!(
                "The view needs more than {MAX_VIEW_OPERATORS} operators. Split it into several."
            )));
        }
        self.operators.push(operator);
        Ok(self.operators.len() - 1)
    }

    /// Adds the operators whose rows have `exprs`, and then the columns `passed`.
    pub fn project(
        &mut self,
        relation: &Relation,
        mut exprs: Vec<Expr>,
        passed: &ColumnSet,
    ) -> Result<usize> {
        exprs.extend(passed.iter().map(|id| self.columns[*id].clone()));
        let (input, layout) = self.lower(relation, &columns_of(&exprs))?;
        if exprs.iter().map(Expr::as_column).eq(layout.iter().copied().map(Some)) {
            return Ok(input);
        }

        let exprs = exprs.iter().map(|expr| positioned(expr, &layout)).collect::<Result<_>>()?;
        self.add(Operator::Project(input, exprs))
    }

    fn lower(&mut self, relation: &Relation, needed: &ColumnSet) -> Result<Lowered> {
        match relation {
            Relation::Read { input, columns, .. } => {
                for (is_used, id) in self.inputs[*input].used.iter_mut().zip(columns) {
                    *is_used |= needed.contains(id);
                }
                Ok((self.add(Operator::Read(*input))?, columns.clone()))
            }
            Relation::Filter(input, conditions) => {
                let (input, layout) = self.lower(input, &(needed | &columns_of(conditions)))?;
                let condition = all_of(conditions.clone()).expect("a filter has a condition");
                Ok((self.add(Operator::Filter(input, positioned(&condition, &layout)?))?, layout))
            }
            Relation::Extend(input, added) => {
                let added = added.iter().filter(|(id, _)| needed.contains(id));
                let (mut layout, exprs): (Vec<_>, Vec<_>) = added.cloned().unzip();
                let passed = needed & &input.columns();
                layout.extend(&passed);
                Ok((self.project(input, exprs, &passed)?, layout))
            }
            Relation::Union(branches, columns) => {
                let kept = || (0..columns.len()).filter(|it| needed.contains(&columns[*it]));
                let [left, right] = branches.each_ref().map(|(branch, exprs)| {
                    self.project(branch, kept().map(|it| exprs[it].clone()).collect(), &[].into())
                });
                let union = self.add(Operator::Union([left?, right?]))?;
                Ok((union, kept().map(|it| columns[it]).collect()))
            }
            Relation::Join(join) => self.join(join, needed),
            Relation::Aggregate(aggregate) => self.aggregate(aggregate, needed),
            Relation::Top(top) => self.top(top, needed),
        }
    }

    fn join(&mut self, join: &relation::Join, needed: &ColumnSet) -> Result<Lowered> {
        let ([left_keys, right_keys], others) = join.split_conditions();
        let key_count = left_keys.len();
        let has_single_row = || join.sides.iter().any(Relation::has_at_most_one_row);
        if key_count == 0 && join.mark.is_none() && !has_single_row() {
            return Err(Error::new(
                "A join or correlated subquery of a materialized view needs an equality between \
                 its two sides, unless one side has at most one row.",
            ));
        }

        let needed = needed | &columns_of(&others);
        let [left, right] = join.sides.each_ref().map(|side| &needed & &side.columns());
        let inputs = [
            self.project(&join.sides[0], left_keys, &left)?,
            self.project(&join.sides[1], right_keys, &right)?,
        ];

        let widths = [left.len(), right.len()];
        let mut layout: Vec<ColumnId> = left.into_iter().chain(right).collect();
        let condition = all_of(others).map(|it| positioned(&it, &layout)).transpose()?;
        if let Some(mark) = join.mark {
            layout.truncate(widths[0]);
            layout.push(mark);
        }

        let join = Join { kind: join.kind, key_count, widths, condition };
        Ok((self.add(Operator::Join(inputs, join))?, layout))
    }

    fn aggregate(&mut self, bound: &relation::Aggregate, needed: &ColumnSet) -> Result<Lowered> {
        let (mut layout, mut exprs): (Vec<_>, Vec<_>) = bound.keys.iter().cloned().unzip();
        let mut aggregate = Aggregate { key_count: exprs.len(), calls: Vec::new() };
        for call in bound.calls.iter().filter(|call| needed.contains(&call.id)) {
            layout.push(call.id);
            exprs.extend_from_slice(&call.args);
            aggregate.calls.push(call.call.clone());
        }

        let input = self.project(&bound.input, exprs, &ColumnSet::new())?;
        Ok((self.add(Operator::Aggregate(input, aggregate))?, layout))
    }

    fn top(&mut self, bound: &relation::Top, needed: &ColumnSet) -> Result<Lowered> {
        let limit = bound.limit.filter(|it| it.saturating_add(bound.offset) <= MAX_ROW_NUMBER);
        let limit = limit.ok_or_else(|| {
            Error::new(format!(
                "A materialized view can keep the first {MAX_ROW_NUMBER} rows of an order. OFFSET \
                 needs such a LIMIT, and ROW_NUMBER an outer query with a condition like n <= 10."
            ))
        })?;

        let (sort_keys, order): (Vec<_>, Vec<_>) = bound.order.iter().cloned().unzip();
        let exprs = [bound.partition.clone(), sort_keys].concat();
        let input = self.project(&bound.input, exprs, &bound.columns)?;

        let number = bound.number.filter(|id| needed.contains(id));
        let (key_count, offset) = (bound.partition.len(), bound.offset);
        let top = Top { key_count, order, offset, limit, is_numbered: number.is_some() };
        let layout = bound.columns.iter().copied().chain(number).collect();
        Ok((self.add(Operator::Top(input, top))?, layout))
    }
}
