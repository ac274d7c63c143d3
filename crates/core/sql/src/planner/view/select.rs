//! Binds a view's queries, and applies their clauses in SQL's order: GROUP BY, HAVING, ROW_NUMBER,
//! DISTINCT and LIMIT.

use std::mem::take;

use super::binder::{
    Binder, Bound, Context, Numbering, Prerequisites, join_subqueries, substitute,
};
use super::from::Rows;
use super::lower::misplaced_correlation;
use super::output::selected;
use super::relation::{ColumnId, ColumnSet, Relation, Top, columns_of, reads_only};
use super::scope::Scope;
use super::types::{self, unsupported};
use crate::ast::Direction;
use crate::ast::view::{self as ast, Body, ExprKind, Query, Select};
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::plan::view::AggregateFunction;

/// The bound clauses of a query that follow WHERE. Each is removed when it has been applied.
#[derive(Default)]
struct Clauses {
    names: Vec<String>,
    exprs: Vec<Expr>,
    group_by: Vec<Expr>,
    having: Option<Expr>,
    is_distinct: bool,
    distinct_on: Vec<Expr>,
    order: Vec<(Expr, Direction)>,
    needs: Prerequisites,
    correlation: Vec<Expr>,
    /// In a correlated subquery, the values that tell which rows belong to one row of the enclosing
    /// query. Each grouping and each limit applies to those rows alone.
    partition: Vec<Expr>,
}

impl Clauses {
    /// The expressions that are evaluated after GROUP BY, other than those of the correlation.
    fn results(&mut self) -> Vec<&mut Expr> {
        let mut exprs: Vec<&mut Expr> = self.exprs.iter_mut().collect();
        exprs.extend(&mut self.having);
        exprs.extend(&mut self.distinct_on);
        exprs.extend(self.order.iter_mut().map(|(key, _)| key));
        exprs.extend(self.needs.subqueries.iter_mut().flat_map(|it| &mut it.conditions));
        if let Some(Numbering { partition, order, .. }) = &mut self.needs.numbering {
            exprs.extend(partition.iter_mut().chain(order.iter_mut().map(|(key, _)| key)));
        }
        exprs
    }

    fn result_columns(&mut self) -> ColumnSet {
        columns_of(self.results().into_iter().map(|expr| &*expr))
    }

    fn substitute(&mut self, keys: &[(ColumnId, Expr)], columns: &[Expr]) {
        let replace = |expr: &mut Expr| *expr = substitute(expr, keys, columns);
        self.results().into_iter().for_each(replace);
        self.correlation.iter_mut().chain(&mut self.partition).for_each(replace);
    }

    fn top(&mut self, input: Relation, partition: Vec<Expr>, order: Vec<(Expr, Direction)>) -> Top {
        let columns = &(&self.result_columns() | &columns_of(&self.partition)) & &input.columns();
        let partition = [self.partition.clone(), partition].concat();
        Top { input, partition, order, columns, offset: 0, limit: None, number: None }
    }
}

impl Binder<'_> {
    /// Binds a query. `outer` is the query whose expression contains it.
    pub fn query(&mut self, query: &Query, outer: Option<&Context<'_>>) -> Result<Bound> {
        self.nested(|binder| match &query.body {
            Body::Select(select) => binder.select(select, query, outer),
            Body::Union { branches, is_all } => binder.union(branches, *is_all, query, outer),
        })
    }

    fn union(
        &mut self,
        [left, right]: &[Query; 2],
        is_all: bool,
        query: &Query,
        outer: Option<&Context<'_>>,
    ) -> Result<Bound> {
        let (mut left, mut right) = (self.query(left, outer)?, self.query(right, outer)?);
        if left.exprs.len() != right.exprs.len() {
            return Err(Error::new("The queries of a UNION need the same number of columns."));
        } else if !left.correlation.is_empty() || !right.correlation.is_empty() {
            return Err(unsupported("UNION in a correlated subquery"));
        }

        let mut ids = Vec::new();
        for ((a, b), name) in left.exprs.iter_mut().zip(&mut right.exprs).zip(&left.names) {
            let ty = types::common_type(&[a.clone(), b.clone()])?;
            (*a, *b) = (types::cast(a.clone(), &ty)?, types::cast(b.clone(), &ty)?);
            ids.push(self.new_column(name, &ty));
        }

        let exprs = ids.iter().map(|id| self.column(*id)).collect();
        let mut clauses =
            Clauses { names: left.names, exprs, is_distinct: !is_all, ..Clauses::default() };
        for (key, direction) in &query.order_by {
            let column = selected(key, &clauses.names, &clauses.exprs)?.ok_or_else(|| {
                Error::at(key.position, "A UNION can be sorted only by its columns.")
            })?;
            clauses.order.push((column, *direction));
        }

        let branches = Box::new([(left.relation, left.exprs), (right.relation, right.exprs)]);
        self.distinct_and_limit(Relation::Union(branches, ids), clauses, query)
    }

    fn select(
        &mut self,
        select: &Select,
        query: &Query,
        outer: Option<&Context<'_>>,
    ) -> Result<Bound> {
        let Rows { mut relation, scope, correlation } = self.rows(select, outer)?;
        let cx = Context { scope: &scope, rows: Some(&relation), outer };
        let mut clauses = Clauses { correlation, ..self.clauses(select, query, &cx)? };

        let is_grouped = !clauses.group_by.is_empty()
            || !clauses.needs.aggregates.is_empty()
            || clauses.having.is_some();
        let picks_rows = clauses.is_distinct
            || !clauses.distinct_on.is_empty()
            || clauses.needs.numbering.is_some()
            || query.limit.is_some();
        if let Some(outer) = outer.filter(|_| is_grouped || picks_rows) {
            (relation, clauses.partition) =
                self.partition(relation, &mut clauses.correlation, outer)?;
        }

        let lacks_empty_group =
            is_grouped && clauses.group_by.is_empty() && !clauses.correlation.is_empty();
        if lacks_empty_group {
            if picks_rows || clauses.having.is_some() || !clauses.needs.subqueries.is_empty() {
                return Err(unsupported(
                    "HAVING, DISTINCT, LIMIT or a subquery after a correlated aggregation without \
                     GROUP BY",
                ));
            }
            count_missing_group_as_zero(&mut clauses)?;
        }
        if is_grouped {
            relation = self.group(relation, &scope, &mut clauses)?;
        }

        relation = join_subqueries(relation, take(&mut clauses.needs.subqueries));
        if let Some(having) = clauses.having.take() {
            relation.filter(having);
        }
        if let Some(Numbering { id, partition, order }) = clauses.needs.numbering.take() {
            let top = Top { number: Some(id), ..clauses.top(relation, partition, order) };
            relation = Relation::Top(Box::new(top));
        }
        Ok(Bound { lacks_empty_group, ..self.distinct_and_limit(relation, clauses, query)? })
    }

    fn clauses(&mut self, select: &Select, query: &Query, cx: &Context<'_>) -> Result<Clauses> {
        let mut clauses = Clauses { is_distinct: select.is_distinct, ..Clauses::default() };
        if let Some(having) = &select.having {
            clauses.having = Some(types::condition(self.expr(having, cx, &mut clauses.needs)?)?);
            if clauses.needs.numbering.is_some() {
                return Err(Error::at(having.position, "HAVING cannot have ROW_NUMBER."));
            }
        }
        let (names, exprs) = self.select_list(&select.items, cx, &mut clauses.needs)?;

        // GROUP BY prefers a column of FROM to a selected one, and the other clauses the opposite.
        for key in &select.group_by {
            let is_of_from = matches!(
                &key.kind,
                ExprKind::Column { name, .. } if !matches!(cx.scope.find(None, name), Ok(None))
            );
            let found = if is_of_from { None } else { selected(key, &names, &exprs)? };
            clauses.group_by.push(match found {
                Some(expr) => self.counted(expr)?,
                None => self.row_expr(key, cx, "GROUP BY")?,
            });
        }

        let mut bind = |key: &ast::Expr| match selected(key, &names, &exprs)? {
            Some(expr) => self.counted(expr),
            None => self.expr(key, cx, &mut clauses.needs),
        };
        clauses.distinct_on = select.distinct_on.iter().map(&mut bind).collect::<Result<_>>()?;
        for (key, direction) in &query.order_by {
            clauses.order.push((bind(key)?, *direction));
        }
        Ok(Clauses { names, exprs, ..clauses })
    }

    fn group(&mut self, rows: Relation, scope: &Scope, clauses: &mut Clauses) -> Result<Relation> {
        let ungrouped = rows.columns();
        if !clauses.group_by.iter().all(|key| reads_only(key, &ungrouped)) {
            return Err(Error::new("GROUP BY can compute only with the columns of FROM."));
        }

        let grouped: ColumnSet = clauses.group_by.iter().filter_map(Expr::as_column).collect();
        let mut keys = self.keys([clauses.partition.clone(), take(&mut clauses.group_by)].concat());
        clauses.substitute(&keys, &self.columns);

        // A table's primary key in GROUP BY stands for all its columns.
        for id in &(&clauses.result_columns() & &ungrouped) - &grouped {
            let mut tables = scope.dependencies.iter();
            if !tables.any(|(key, columns)| key.is_subset(&grouped) && columns.contains(&id)) {
                return Err(Error::new(format!(
                    "The column {} must be in GROUP BY or inside an aggregate function.",
                    self.column(id)
                )));
            }
            keys.push((id, self.column(id)));
        }

        let rows = join_subqueries(rows, take(&mut clauses.needs.aggregated_subqueries));
        let calls = take(&mut clauses.needs.aggregates);
        if !columns_of(calls.iter().flat_map(|call| &call.args)).is_subset(&rows.columns()) {
            return Err(misplaced_correlation());
        }
        Ok(rows.aggregate(keys, calls))
    }

    fn distinct_and_limit(
        &mut self,
        mut relation: Relation,
        mut clauses: Clauses,
        query: &Query,
    ) -> Result<Bound> {
        if clauses.is_distinct {
            if clauses.order.iter().any(|(key, _)| !clauses.exprs.contains(key)) {
                return Err(Error::new("With DISTINCT, ORDER BY can use only selected columns."));
            }
            let keys = self.keys([&clauses.partition[..], &clauses.exprs].concat());
            clauses.substitute(&keys, &self.columns);
            relation = relation.aggregate(keys, Vec::new());
        }

        if !clauses.distinct_on.is_empty() {
            let (partition, order) = (take(&mut clauses.distinct_on), clauses.order.clone());
            if order.iter().take(partition.len()).any(|(key, _)| !partition.contains(key)) {
                return Err(Error::new("ORDER BY must begin with the expressions of DISTINCT ON."));
            }
            let top = Top { limit: Some(1), ..clauses.top(relation, partition, order) };
            relation = Relation::Top(Box::new(top));
        }

        // Without a limit, ORDER BY has no effect: the rows of a table have no order.
        let Query { limit, offset, .. } = *query;
        if limit.is_some() || offset > 0 {
            let order = take(&mut clauses.order);
            let top = Top { limit, offset, ..clauses.top(relation, Vec::new(), order) };
            relation = Relation::Top(Box::new(top));
        }

        let Clauses { names, exprs, correlation, .. } = clauses;
        Ok(Bound { relation, names, exprs, correlation, lacks_empty_group: false })
    }
}

/// COUNT is the only aggregate function that is not NULL for an empty group.
fn count_missing_group_as_zero(clauses: &mut Clauses) -> Result<()> {
    let calls = clauses.needs.aggregates.iter();
    let counts = calls.filter(|it| it.call.function == AggregateFunction::Count);
    let counts: ColumnSet = counts.map(|it| it.id).collect();

    for expr in &mut clauses.exprs {
        *expr = expr.rewrite(&mut |part| {
            let is_count = part.as_column().is_some_and(|id| counts.contains(&id));
            is_count.then(|| types::coalesce(vec![part.clone(), types::bigint(0)])).transpose()
        })?;
    }
    Ok(())
}
