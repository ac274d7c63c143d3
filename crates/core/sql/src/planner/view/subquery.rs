//! Rewrites the subqueries in a view's expressions as joins.

use super::binder::{Binder, Bound, Context, Prerequisites, SubqueryJoin, substitute};
use super::lower::misplaced_correlation;
use super::relation::{INNER, Relation, columns_of, equated};
use super::types::{self, boolean, equality, is_null, typed, unsupported};
use crate::ast::JoinKind;
use crate::ast::view::{self as ast, ExprKind, Query, SubqueryKind};
use crate::error::{Error, Result};
use crate::expr::{Expr, Op};
use crate::plan::view::{AggregateCall, AggregateFunction, Matching};
use crate::types::{Field, Type};

/// A join key that is never NULL, so that a NULL inside it has a match.
fn null_safe(value: Expr) -> Expr {
    Expr::new(Op::Struct, Type::Struct(vec![Field::new("KEY", value.ty.clone())]), vec![value])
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
            (SubqueryKind::Scalar, _) => self.scalar(bound, cx, needs),
            (_, None) => self.mark(bound.relation, bound.correlation, needs),
            (_, Some(value)) => {
                let is_found = self.is_found(value.clone(), &bound, needs)?;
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
        let ExprKind::Subquery(SubqueryKind::In, query) = &condition.kind else {
            return types::condition(self.expr(condition, cx, needs)?);
        };

        let value = self.expr(&condition.args[0], cx, needs)?;
        self.checked_subquery(SubqueryKind::In, query, cx)
            .and_then(|bound| self.is_found(value, &bound, needs))
            .map_err(|error| error.or_at(condition.position))
    }

    fn checked_subquery(
        &mut self,
        kind: SubqueryKind,
        query: &Query,
        cx: &Context<'_>,
    ) -> Result<Bound> {
        if cx.rows.is_none() {
            return Err(unsupported("a subquery in ON or GROUP BY"));
        }

        let bound = self.query(query, Some(cx))?;
        if kind != SubqueryKind::Exists && bound.exprs.len() != 1 {
            return Err(Error::new("The subquery must have one column."));
        } else if kind != SubqueryKind::Scalar && bound.lacks_empty_group {
            return Err(unsupported("EXISTS or IN over a correlated aggregation without GROUP BY"));
        }
        Ok(bound)
    }

    fn is_found(&mut self, value: Expr, bound: &Bound, needs: &mut Prerequisites) -> Result<Expr> {
        let operands = types::comparable(vec![value, typed(bound.exprs[0].clone())])?;
        let mut conditions = bound.correlation.clone();
        conditions.push(types::call("=", Type::Boolean, operands));
        self.mark(bound.relation.clone(), conditions, needs)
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
        let keys = self.keys([is_null(exprs.remove(0))].into_iter().chain(correlated));
        correlation.push(types::predicate(Op::Or, vec![is_null(value), self.column(keys[0].0)]));
        Ok(self.mark_join(relation.aggregate(keys, Vec::new()), correlation, needs))
    }

    /// Whether a row of `relation` satisfies the conditions.
    fn mark(
        &mut self,
        mut relation: Relation,
        mut conditions: Vec<Expr>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let inner = relation.columns();
        let outer = &columns_of(&conditions) - &inner;
        if outer.is_empty() {
            // Otherwise each change of the subquery would visit every outer row.
            conditions.drain(..).for_each(|condition| relation.filter(condition));
            relation = relation.aggregate(self.keys([boolean(true)]), Vec::new());
        } else if conditions.iter().all(|it| equated(it, [&outer, &inner]).is_none()) {
            return Err(unsupported(
                "a correlated subquery without an equality with the outer query",
            ));
        }
        Ok(self.mark_join(relation, conditions, needs))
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

    fn scalar(
        &mut self,
        bound: Bound,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let Bound { mut relation, mut exprs, mut correlation, lacks_empty_group, .. } = bound;
        let mut value = typed(exprs.remove(0));

        let is_one_group = matches!(&relation, Relation::Aggregate(it) if it.keys.is_empty());
        if !lacks_empty_group && !is_one_group {
            // The rows are counted, because several are an error for an outer row that needs them.
            let (rows, partition) = self.partition(relation, &mut correlation, cx)?;
            let keys = self.keys(partition);
            correlation.iter_mut().for_each(|it| *it = substitute(it, &keys, &self.columns));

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
            value = types::call("ONLY ROW", ty, results.into());
            relation = rows.aggregate(keys, calls);
        }

        // An uncorrelated subquery has its one row, so an outer row waits for that.
        let kind = if correlation.is_empty() { INNER } else { Matching::Pairs(JoinKind::Left) };
        needs.subqueries.push(SubqueryJoin { relation, kind, conditions: correlation, mark: None });
        Ok(value)
    }

    /// Reduces a subquery's correlation to equalities, so that its rows can be grouped for each
    /// outer row. Returns the new rows, and their side of the equalities.
    pub fn partition(
        &mut self,
        rows: Relation,
        correlation: &mut Vec<Expr>,
        outer: &Context<'_>,
    ) -> Result<(Relation, Vec<Expr>)> {
        let inner = rows.columns();
        let parameters = &columns_of(&*correlation) - &inner;
        let operands =
            correlation.iter().map(|it| Some(equated(it, [&inner, &parameters])?[0].clone()));
        if let Some(partition) = operands.collect() {
            return Ok((rows, partition));
        }

        // With other conditions, the rows are joined with each combination of the outer values.
        let outer_rows = outer.rows.ok_or_else(misplaced_correlation)?;
        self.count_relations(outer_rows.read_count())?;
        let copies = self.references(&parameters).into_iter();
        let copies: Vec<_> =
            copies.map(|it| (self.new_column(&it.to_string(), &it.ty), it)).collect();
        let conditions = correlation.drain(..).map(|it| substitute(&it, &copies, &self.columns));
        let conditions = conditions.collect();

        let mut partition = Vec::new();
        for (id, parameter) in &copies {
            let copy = null_safe(self.column(*id));
            correlation.push(equality(copy.clone(), null_safe(parameter.clone())));
            partition.push(copy);
        }
        let values = outer_rows.clone().aggregate(copies, Vec::new());
        Ok((Relation::join([rows, values], INNER, conditions, None), partition))
    }
}
