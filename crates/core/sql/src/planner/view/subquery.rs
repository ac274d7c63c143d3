//! Rewrites the subqueries in a view's expressions as joins.

use super::aggregates::tie_breaker;
use super::binder::{Binder, Bound, Context, Prerequisites, SubqueryJoin, substitute};
use super::collate;
use super::operators::operator;
use super::relation::{BoundCall, INNER, LEFT, Relation, columns_of, equated};
use super::types::{self, boolean, is_null, typed, unsupported};
use crate::ast::view::{self as ast, ExprKind, Query, SubqueryKind};
use crate::error::{Condition, Error, Result};
use crate::expr::postgres::Function;
use crate::expr::{Expr, Op};
use crate::plan::view::{AggregateCall, AggregateFunction, Matching};
use crate::sortable::ASCENDING;
use crate::types::Type;

/// Reduces a subquery's correlation to equalities, so that its rows can be grouped for each outer
/// row, and returns their side of those. The other conditions filter the rows.
pub(super) fn partition(rows: &mut Relation, correlation: &mut Vec<Expr>) -> Vec<Expr> {
    let inner = rows.columns();
    let outer = &columns_of(&*correlation) - &inner;

    let mut keys = Vec::new();
    for condition in std::mem::take(correlation) {
        match equated(&condition, [&inner, &outer]) {
            Some([key, _]) => {
                keys.push(key.clone());
                correlation.push(condition);
            }
            None => rows.filter(condition),
        }
    }
    keys
}

/// The join with a subquery that has at most one row for each outer row.
pub(super) fn single_row_join(relation: Relation, correlation: Vec<Expr>) -> SubqueryJoin {
    // An uncorrelated subquery has its one row, so an outer row waits for that.
    let kind = if correlation.is_empty() { INNER } else { LEFT };
    SubqueryJoin { relation, kind, conditions: correlation, mark: None }
}

/// Whether a condition has `(a, b) IN (SELECT …)`.
fn has_row_in(condition: &ast::Expr) -> bool {
    match (&condition.kind, &condition.args[..]) {
        (ExprKind::Subquery(..), [value]) => matches!(value.kind, ExprKind::Row),
        (_, operands) => operands.iter().any(has_row_in),
    }
}

impl Binder<'_> {
    /// Binds a subquery. `value` is the left operand of IN.
    pub fn subquery(
        &mut self,
        kind: SubqueryKind,
        query: &Query,
        value: Option<Expr>,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let bound = self.checked_subquery(kind, query, cx)?;
        match (kind, value) {
            (SubqueryKind::Scalar, _) => Ok(self.scalar(bound, needs)),
            (SubqueryKind::Array, _) => self.array(bound, needs),
            (SubqueryKind::Exists, _) | (_, None) => {
                Ok(self.mark(bound.relation, bound.correlation, needs))
            }
            (SubqueryKind::Any("="), Some(row @ Expr { op: Op::Struct, .. }))
                if !bound.lacks_empty_group =>
            {
                self.is_row_in(row, bound, needs)
            }
            (_, Some(Expr { op: Op::Struct, .. })) => {
                Err(unsupported("this comparison of a row with a subquery"))
            }
            (SubqueryKind::Any(comparison), Some(value)) if bound.lacks_empty_group => {
                operator(comparison, vec![value, self.scalar(bound, needs)])
            }
            (SubqueryKind::Any(comparison), Some(value)) => {
                let is_found = match comparison {
                    "=" => self.is_found(value.clone(), &bound, needs)?,
                    _ => self.holds_for_extreme(comparison, &value, &bound, needs)?,
                };
                let is_unknown = self.compares_with_null(value, bound, needs)?;
                let unknown = types::null(&Type::Boolean);
                Ok(types::case(vec![is_found, boolean(true), is_unknown, unknown, boolean(false)]))
            }
        }
    }

    /// Binds a condition of WHERE. That treats NULL as false, which saves a join for IN.
    pub fn subquery_condition(
        &mut self,
        condition: &ast::Expr,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        if let ExprKind::Operator(junction @ ("AND" | "OR")) = condition.kind
            && has_row_in(condition)
        {
            let operands = (condition.args.iter())
                .map(|it| self.nested(|binder| binder.subquery_condition(it, cx, needs)));
            return operator(junction, operands.collect::<Result<_>>()?);
        }

        let ExprKind::Subquery(SubqueryKind::Any("="), query) = &condition.kind else {
            return types::condition(self.expr(condition, cx, needs)?);
        };

        let value = self.expr(&condition.args[0], cx, needs)?;
        self.checked_subquery(SubqueryKind::Any("="), query, cx)
            .and_then(|bound| match bound.lacks_empty_group {
                true => operator("=", vec![value, self.scalar(bound, needs)]),
                false => self.is_found(value, &bound, needs),
            })
            .map_err(|error| error.or_at(condition.position))
    }

    fn checked_subquery(
        &mut self,
        kind: SubqueryKind,
        query: &Query,
        cx: &Context<'_>,
    ) -> Result<Bound> {
        if !cx.allows_subqueries {
            return Err(unsupported("a subquery in this clause"));
        }

        let mut bound = self.query(query, Some(cx))?;
        // An aggregation without GROUP BY has one row, so IN and ANY take it as a scalar.
        let allows_several = kind == SubqueryKind::Exists
            || kind == SubqueryKind::Any("=") && !bound.lacks_empty_group;
        if !allows_several && bound.exprs.len() != 1 {
            return Err(
                Error::new("The subquery must have one column.").with_cause(Condition::ColumnCount)
            );
        } else if kind == SubqueryKind::Exists && bound.lacks_empty_group {
            bound.apply_correlation();
        }
        Ok(bound)
    }

    fn is_found(&mut self, value: Expr, bound: &Bound, needs: &mut Prerequisites) -> Result<Expr> {
        let values = if value.op == Op::Struct { value.args } else { vec![value] };
        if values.len() != bound.exprs.len() {
            return Err(Error::new("The subquery must have one column for each value before IN.")
                .with_cause(Condition::ColumnCount));
        }

        let mut conditions = bound.correlation.clone();
        for (value, column) in values.into_iter().zip(&bound.exprs) {
            conditions.push(operator("=", vec![value, typed(column.clone())])?);
        }
        Ok(self.mark(bound.relation.clone(), conditions, needs))
    }

    /// IN of a row. It is NULL if it has no match, but a row of the subquery differs in no field.
    fn is_row_in(&mut self, row: Expr, bound: Bound, needs: &mut Prerequisites) -> Result<Expr> {
        let is_found = self.is_found(row.clone(), &bound, needs)?;
        self.count_relations(bound.relation.read_count())?;

        let mut conditions = bound.correlation;
        for (value, column) in row.args.into_iter().zip(bound.exprs) {
            let differs = operator("IS FALSE", vec![operator("=", vec![value, typed(column)])?])?;
            conditions.push(types::predicate(Op::Not, vec![differs]));
        }

        let is_unknown = self.mark(bound.relation, conditions, needs);
        let unknown = types::null(&Type::Boolean);
        Ok(types::case(vec![is_found, boolean(true), is_unknown, unknown, boolean(false)]))
    }

    /// An inequality holds for any row of a subquery if it does for the least or the greatest.
    fn holds_for_extreme(
        &mut self,
        comparison: &str,
        value: &Expr,
        bound: &Bound,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let column = types::ordered(typed(bound.exprs[0].clone()))?;
        let mut calls = Vec::new();
        let tests = [AggregateFunction::Min, AggregateFunction::Max].map(|function| {
            let call = AggregateCall { function, is_distinct: false, ty: column.ty.clone() };
            let extreme = self.aggregate_column(call, vec![column.clone()], &mut calls);
            self.orders.sorted_arguments.extend(extreme.as_column().map(|id| (id, [1, 1])));
            operator(comparison, vec![value.clone(), collate::as_extreme(extreme)])
        });

        let mut correlation = bound.correlation.clone();
        let groups = self.for_each_outer_row(bound.relation.clone(), &mut correlation, calls);
        needs.subqueries.push(single_row_join(groups, correlation));
        operator("OR", tests.into_iter().collect::<Result<_>>()?)
    }

    /// Aggregates the rows of a subquery that belong to each outer row.
    fn for_each_outer_row(
        &mut self,
        mut rows: Relation,
        correlation: &mut Vec<Expr>,
        calls: Vec<BoundCall>,
    ) -> Relation {
        let keys = self.keys(partition(&mut rows, correlation), &rows);
        correlation.iter_mut().for_each(|it| *it = substitute(it, &keys, &self.columns));
        rows.aggregate(keys, calls)
    }

    /// Whether IN has a NULL on either side of one of its comparisons.
    fn compares_with_null(
        &mut self,
        value: Expr,
        bound: Bound,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let Bound { relation, mut exprs, mut correlation, .. } = bound;
        self.count_relations(relation.read_count())?;

        // Grouping leaves at most two rows for each outer row, which rarely change.
        let correlated = self.references(&(&columns_of(&correlation) & &relation.columns()));
        let keys = self.keys([is_null(exprs.remove(0))].into_iter().chain(correlated), &relation);
        correlation.push(types::predicate(Op::Or, vec![is_null(value), self.column(keys[0].0)]));
        Ok(self.mark_join(relation.aggregate(keys, Vec::new()), correlation, needs))
    }

    /// Whether a row of `relation` satisfies the conditions.
    fn mark(
        &mut self,
        mut relation: Relation,
        mut conditions: Vec<Expr>,
        needs: &mut Prerequisites,
    ) -> Expr {
        if columns_of(&conditions).is_subset(&relation.columns()) {
            // Otherwise each change of the subquery would visit every outer row.
            conditions.drain(..).for_each(|condition| relation.filter(condition));
            let keys = self.keys([boolean(true)], &relation);
            relation = relation.aggregate(keys, Vec::new());
        }
        self.mark_join(relation, conditions, needs)
    }

    fn mark_join(
        &mut self,
        relation: Relation,
        conditions: Vec<Expr>,
        needs: &mut Prerequisites,
    ) -> Expr {
        let id = self.new_column("EXISTS(…)", &Type::Boolean);
        let join = SubqueryJoin { relation, kind: Matching::Mark, conditions, mark: Some(id) };
        needs.subqueries.push(join);
        self.column(id)
    }

    fn scalar(&mut self, bound: Bound, needs: &mut Prerequisites) -> Expr {
        let has_one_row = bound.has_one_row();
        let Bound { mut relation, mut exprs, mut correlation, .. } = bound;
        let mut value = typed(exprs.remove(0));

        if !has_one_row {
            // The rows are counted, because several are an error for an outer row that needs them.
            let mut calls = Vec::new();
            let ty = value.ty.clone();
            let results = [
                (AggregateFunction::Min, ty.clone(), value),
                (AggregateFunction::Count, Type::BigInt, boolean(true)),
            ]
            .map(|(function, ty, arg)| {
                let call = AggregateCall { function, is_distinct: false, ty };
                self.aggregate_column(call, vec![arg], &mut calls)
            });
            value = types::call(Function::OnlyRow, ty, results.into());
            relation = self.for_each_outer_row(relation, &mut correlation, calls);
        }

        needs.subqueries.push(single_row_join(relation, correlation));
        value
    }

    /// ARRAY of a subquery, which is empty if that has no rows.
    fn array(&mut self, mut bound: Bound, needs: &mut Prerequisites) -> Result<Expr> {
        let element = typed(bound.exprs.remove(0));
        if element.ty.is_nested() {
            return Err(unsupported(format_args!("an array of {}", element.ty)));
        } else if bound.lacks_empty_group {
            bound.apply_correlation();
        }

        let ty = Type::array(element.ty.clone());
        let (mut args, mut directions) = (vec![boolean(true), element.clone()], Vec::new());
        for (key, direction) in bound.order {
            args.push(types::sort_key(key)?);
            directions.push(direction);
        }
        let key_count = directions.len();
        args.push(if directions.is_empty() { element } else { tie_breaker(&element) });
        directions.push(ASCENDING);

        let function = AggregateFunction::ArrayAgg(directions);
        let call = AggregateCall { function, is_distinct: false, ty: ty.clone() };
        let mut calls = Vec::new();
        let array = self.aggregate_column(call, args, &mut calls);
        self.orders.sorted_arguments.extend(array.as_column().map(|id| (id, [key_count; 2])));
        let groups = self.for_each_outer_row(bound.relation, &mut bound.correlation, calls);
        needs.subqueries.push(single_row_join(groups, bound.correlation));
        types::coalesce(vec![array, Expr::new(Op::Array, ty, Vec::new())])
    }
}
