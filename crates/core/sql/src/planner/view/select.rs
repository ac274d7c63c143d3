//! Binds a view's queries, and applies their clauses in SQL's order: GROUP BY, HAVING, windows,
//! DISTINCT and LIMIT.

use std::mem::take;

use super::aggregates::share_order;
use super::binder::{
    Binder, Bound, BoundWindow, Context, Prerequisites, SubqueryJoin, join_subqueries, substitute,
    with_empty_group,
};
use super::calls::to_jsonb;
use super::collate::without_collation;
use super::from::Rows;
use super::json_numbers;
use super::output::selected;
use super::relation::{
    Aggregate, ColumnId, ColumnSet, INNER, Relation, Top, columns_of, position_of,
};
use super::scope::{Case, ColumnName, Scope};
use super::sets::NamedRows;
use super::subquery::partition;
use super::types::{self, unsupported};
use super::windows::order_lists;
use crate::ast::Direction;
use crate::ast::view::{self as ast, Body, ExprKind, Query, Select, SelectItem};
use crate::error::{Condition, Error, Result};
use crate::expr::Expr;
use crate::expr::postgres::Function;
use crate::plan::view::AggregateFunction;
use crate::sortable::ASCENDING;
use crate::types::Type;

/// The bound clauses of a query that follow WHERE. Each is removed when it has been applied.
#[derive(Default)]
struct Clauses {
    names: Vec<ColumnName>,
    exprs: Vec<Expr>,
    group_by: Vec<Expr>,
    /// The positions in `group_by` of the keys of each grouping set.
    sets: Vec<Vec<usize>>,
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
        exprs.extend(self.needs.groupings.iter_mut().flat_map(|(_, args)| args));
        let arrays = self.needs.unnested.iter_mut().chain(&mut self.needs.further_arrays);
        exprs.extend(arrays.map(|(_, array)| array));
        for BoundWindow { partition, order, calls } in &mut self.needs.windows {
            exprs.extend(partition.iter_mut().chain(order.iter_mut().map(|(key, _)| key)));
            exprs.extend(calls.iter_mut().flat_map(|call| &mut call.args));
        }
        exprs
    }

    fn result_columns(&mut self) -> ColumnSet {
        let mut columns = columns_of(self.results().into_iter().map(|expr| &*expr));
        columns.extend(self.needs.subqueries.iter().flat_map(|it| it.relation.outer_columns()));
        columns
    }

    fn substitute(&mut self, keys: &[(ColumnId, Expr)], columns: &[Expr]) {
        self.results().into_iter().for_each(|it| *it = substitute(it, keys, columns));

        // Another key can be an outer column, which the correlation must keep.
        let keys = Vec::from_iter(keys.iter().filter(|it| self.partition.contains(&it.1)).cloned());
        for expr in self.correlation.iter_mut().chain(&mut self.partition) {
            *expr = substitute(expr, &keys, columns);
        }
    }

    fn top(&mut self, input: Relation, partition: Vec<Expr>, order: Vec<(Expr, Direction)>) -> Top {
        let columns = &(&self.result_columns() | &columns_of(&self.partition)) & &input.columns();
        let partition =
            self.partition.iter().cloned().chain(partition).map(types::group_key).collect();
        Top { input, partition, order, columns, offset: 0, limit: None, calls: Vec::new() }
    }
}

impl Binder<'_> {
    /// Binds the outermost query.
    pub fn statement(&mut self, query: &Query) -> Result<Bound> {
        let mut bound = self.query(query, None)?;
        self.decorrelate(&mut bound.relation)?;
        json_numbers::check(&bound.relation, &bound.exprs)?;
        self.collate(&mut bound).map(|()| bound)
    }

    /// Binds a query. `outer` is the query whose expression contains it.
    pub fn query(&mut self, query: &Query, outer: Option<&Context<'_>>) -> Result<Bound> {
        self.nested(|binder| match &query.body {
            Body::Select(select) => binder.select(select, query, outer),
            Body::SetOperation { operator, branches, is_all } => {
                let rows = binder.set_operation(*operator, branches, *is_all, outer)?;
                binder.sorted(rows, query)
            }
            Body::Values(rows) => binder
                .values(rows, Relation::unit(), &Context::new(&Scope::default(), outer))
                .and_then(|rows| binder.sorted(rows, query)),
        })
    }

    /// Applies ORDER BY and LIMIT to a set operation or to VALUES.
    fn sorted(&mut self, (relation, names, exprs): NamedRows, query: &Query) -> Result<Bound> {
        let mut clauses = Clauses { names, exprs, ..Clauses::default() };
        for (key, direction) in &query.order_by {
            let column =
                selected(key, (&clauses.names, &clauses.exprs), None)?.ok_or_else(|| {
                    Error::at(key.position, "This query can be sorted only by its columns.")
                })?;
            clauses.order.push((column, *direction));
        }
        if matches!(query.body, Body::Values(_)) {
            clauses.order.extend(self.element_order(&relation));
        }

        self.distinct_and_limit(relation, clauses, query)
    }

    fn select(
        &mut self,
        select: &Select,
        query: &Query,
        outer: Option<&Context<'_>>,
    ) -> Result<Bound> {
        let rows = self.rows(select, outer)?;
        self.select_from(rows, select, query, outer)
    }

    // Its variables must not be in the frame of `select`, which the subqueries of FROM repeat.
    #[inline(never)]
    fn select_from(
        &mut self,
        Rows { mut relation, scope, correlation }: Rows,
        select: &Select,
        query: &Query,
        outer: Option<&Context<'_>>,
    ) -> Result<Bound> {
        let cx = Context { windows: &select.windows, ..Context::new(&scope, outer) };
        let mut clauses = Clauses { correlation, ..self.clauses(select, query, &cx)? };

        let is_grouped = !clauses.sets.is_empty()
            || !clauses.needs.groupings.is_empty()
            || !clauses.needs.aggregates.is_empty()
            || clauses.having.is_some();
        let picks_rows = clauses.is_distinct
            || !clauses.distinct_on.is_empty()
            || !clauses.needs.windows.is_empty()
            || clauses.needs.unnested.is_some()
            || query.offset > 0
            || query.limit.is_some();
        if clauses.sets.len() > 1 || !clauses.needs.groupings.is_empty() {
            relation = relation.filtered(take(&mut clauses.correlation));
        } else if is_grouped || picks_rows {
            clauses.partition = partition(&mut relation, &mut clauses.correlation);
        }

        let keeps_order = !is_grouped && !clauses.is_distinct && clauses.needs.windows.is_empty();
        if keeps_order && clauses.order.is_empty() && !scope.order.is_empty() {
            clauses.order.extend(clauses.distinct_on.iter().map(|key| (key.clone(), ASCENDING)));
            clauses.order.extend(scope.order.iter().cloned());
        }

        let mut lacks_empty_group =
            is_grouped && clauses.group_by.is_empty() && !clauses.correlation.is_empty();
        if lacks_empty_group {
            count_missing_group_as_zero(&mut clauses)?;
        }
        if is_grouped {
            relation = self.group(relation, &cx, &mut clauses)?;
        }

        // The later operators must also see the group that has no rows.
        let continues =
            picks_rows || clauses.having.is_some() || !clauses.needs.subqueries.is_empty();
        if continues && take(&mut lacks_empty_group) {
            relation = with_empty_group(relation, take(&mut clauses.correlation));
            clauses.partition.clear();
        }

        relation = join_subqueries(relation, take(&mut clauses.needs.subqueries));
        if let Some(having) = clauses.having.take() {
            relation.filter(having);
        }
        while let Some(BoundWindow { mut calls, partition, order }) = clauses.needs.windows.pop() {
            order_lists(self, &mut calls)?;
            relation =
                Relation::Top(Box::new(Top { calls, ..clauses.top(relation, partition, order) }));
        }
        if clauses.needs.unnested.is_some() {
            relation = clauses.needs.unnest(relation);
            if !clauses.is_distinct && clauses.distinct_on.is_empty() {
                clauses.order.extend(self.element_order(&relation));
            }
        }
        Ok(Bound { lacks_empty_group, ..self.distinct_and_limit(relation, clauses, query)? })
    }

    fn clauses(&mut self, select: &Select, query: &Query, cx: &Context<'_>) -> Result<Clauses> {
        let mut clauses = Clauses {
            is_distinct: select.is_distinct,
            sets: select.group_by.sets.clone(),
            ..Clauses::default()
        };
        if let Some(having) = &select.having {
            clauses.having = Some(types::condition(self.expr(having, cx, &mut clauses.needs)?)?);
            if !clauses.needs.windows.is_empty() {
                return Err(Error::at(having.position, "HAVING cannot have a window function."));
            }
        }
        let (names, exprs) = self.select_list(select, cx, &mut clauses.needs)?;

        // GROUP BY prefers a column of FROM to a selected one, and the other clauses the opposite.
        for key in &select.group_by.keys {
            let found = if is_of_from(key, &names, cx) {
                None
            } else {
                selected(key, (&names, &exprs), Some(cx))?
            };
            clauses.group_by.push(match found.or_else(|| repeated_subquery(key, select, &exprs)) {
                Some(expr) => self.counted(expr)?,
                None => self.group_key(key, cx, &mut clauses.needs)?,
            });
        }

        let mut bind = |key: &ast::Expr| match selected(key, (&names, &exprs), Some(cx))? {
            // With COLLATE, a name is part of an expression, and so first that of a column of FROM.
            Some(_) if !key.args.is_empty() && is_of_from(key, &names, cx) => {
                self.expr(key, cx, &mut clauses.needs)
            }
            Some(expr) => self.counted(expr),
            None => self.expr(key, cx, &mut clauses.needs),
        };
        clauses.distinct_on = select.distinct_on.iter().map(&mut bind).collect::<Result<_>>()?;
        for (key, direction) in &query.order_by {
            clauses.order.push((bind(key)?, *direction));
        }
        Ok(Clauses { names, exprs, ..clauses })
    }

    /// Binds an expression of GROUP BY, which shares the functions that return rows with the select
    /// list.
    fn group_key(
        &mut self,
        key: &ast::Expr,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let mut own = Prerequisites {
            unnested: needs.unnested.take(),
            further_arrays: take(&mut needs.further_arrays),
            ..Prerequisites::default()
        };
        let bound = self.expr(key, &Context { allows_subqueries: false, ..*cx }, &mut own)?;

        needs.unnested = own.unnested.take();
        needs.further_arrays = take(&mut own.further_arrays);
        own.only_subqueries("GROUP BY").map(|_| bound).map_err(|error| error.or_at(key.position))
    }

    fn group(
        &mut self,
        mut rows: Relation,
        cx: &Context<'_>,
        clauses: &mut Clauses,
    ) -> Result<Relation> {
        let key_columns = columns_of(&clauses.group_by);
        let is_key = |subquery: &mut SubqueryJoin| {
            subquery
                .relation
                .columns()
                .iter()
                .chain(&subquery.mark)
                .any(|id| key_columns.contains(id))
        };
        rows = join_subqueries(rows, clauses.needs.subqueries.extract_if(.., is_key).collect());
        let is_unnested_key =
            |id| key_columns.contains(&id) || key_columns.contains(&position_of(id));
        if clauses.needs.unnested.as_ref().is_some_and(|it| is_unnested_key(it.0)) {
            rows = clauses.needs.unnest(rows);
        }

        let ungrouped = rows.columns();
        if !(&key_columns - &ungrouped).is_subset(&cx.outer_columns()) {
            return Err(Error::new("GROUP BY can compute only with the columns of FROM."));
        }

        convert_whole_keys(clauses)?;
        let grouped: ColumnSet = clauses.group_by.iter().filter_map(Expr::as_column).collect();
        let mut keys =
            self.keys([clauses.partition.clone(), clauses.group_by.clone()].concat(), &rows);
        clauses.substitute(&keys, &self.columns);

        // A table's primary key in GROUP BY stands for all its columns.
        for id in &(&clauses.result_columns() & &ungrouped) - &grouped {
            let mut tables = cx.scope.dependencies.iter().filter(|_| clauses.sets.len() == 1);
            if !tables.any(|(key, columns)| key.is_subset(&grouped) && columns.contains(&id)) {
                return Err(Error::new(format!(
                    "The column {} must be in GROUP BY or inside an aggregate function.",
                    self.column(id)
                ))
                .with_cause(Condition::UngroupedColumn));
            }
            keys.push((id, self.column(id)));
        }

        let rows = join_subqueries(rows, take(&mut clauses.needs.aggregated_subqueries));
        let mut calls = take(&mut clauses.needs.aggregates);
        share_order(self, &mut calls, cx)?;
        if clauses.sets.len() <= 1 && clauses.needs.groupings.is_empty() {
            return Ok(self.grouped(rows, keys, calls));
        }

        if keys.iter().any(|(_, key)| columns_of([key]).is_disjoint(&ungrouped)) {
            return Err(unsupported("a constant in a grouping set"));
        }

        let left_out = clauses.sets.iter().map(|set| {
            let is_left_out = |key| {
                clauses.group_by.contains(key) && set.iter().all(|it| clauses.group_by[*it] != *key)
            };
            keys.iter().filter(|(_, key)| is_left_out(key)).map(|(id, _)| *id).collect()
        });
        let left_out: Vec<ColumnSet> = left_out.collect();
        self.grouping_sets(
            Aggregate { input: rows, keys, calls },
            &left_out,
            &take(&mut clauses.needs.groupings),
        )
    }

    fn distinct_and_limit(
        &mut self,
        mut relation: Relation,
        mut clauses: Clauses,
        query: &Query,
    ) -> Result<Bound> {
        if clauses.is_distinct {
            if clauses.order.iter().any(|(key, _)| !is_among(key, &clauses.exprs)) {
                return Err(Error::new("With DISTINCT, ORDER BY can use only selected columns.")
                    .with_cause(Condition::InvalidColumnReference));
            }
            let keys = self.keys([&clauses.partition[..], &clauses.exprs].concat(), &relation);
            clauses.substitute(&keys, &self.columns);
            relation = self.grouped(relation, keys, Vec::new());
        }

        if !clauses.distinct_on.is_empty() {
            let (partition, order) = (take(&mut clauses.distinct_on), clauses.order.clone());
            if order.iter().take(partition.len()).any(|(key, _)| !is_among(key, &partition)) {
                return Err(Error::new("ORDER BY must begin with the expressions of DISTINCT ON."));
            }
            for (key, _) in order.iter().skip(partition.len()) {
                types::sort_key(key.clone())?;
            }
            let top = Top { limit: Some(1), ..clauses.top(relation, partition, order) };
            relation = Relation::Top(Box::new(top));
        }

        // Without a limit, ORDER BY matters only for a history query or an enclosing query.
        let Query { limit, offset, .. } = *query;
        let is_limited = limit.is_some() || offset > 0;
        if is_limited || self.is_history() {
            for (key, _) in &mut clauses.order {
                *key = types::sort_key(key.clone())?;
            }
        }

        let (mut limit, mut is_limited) = (limit, is_limited);
        if let Some(count @ 1..) = limit.filter(|_| query.has_ties) {
            if offset > 0 && !self.is_history() {
                return Err(unsupported("OFFSET together with WITH TIES in a materialized view"));
            }
            relation = self.with_ties(relation, &mut clauses, count.saturating_add(offset))?;
            (limit, is_limited) = (None, offset > 0);
        }

        if is_limited {
            let order = clauses.order.clone();
            let top = Top { limit, offset, ..clauses.top(relation, Vec::new(), order) };
            relation = Relation::Top(Box::new(top));
        }

        let Clauses { names, exprs, order, correlation, .. } = clauses;
        Ok(Bound { relation, names, exprs, order, correlation, lacks_empty_group: false })
    }

    /// Keeps the rows that sort like one of the first `count`.
    fn with_ties(&mut self, rows: Relation, clauses: &mut Clauses, count: u64) -> Result<Relation> {
        self.count_relations(rows.read_count())?;
        let order = clauses.order.clone();
        let top = Top { limit: Some(count), ..clauses.top(rows.clone(), Vec::new(), order) };

        let (mut keys, mut conditions) = (Vec::new(), Vec::new());
        for key in top.partition.iter().chain(top.order.iter().map(|(key, _)| key)) {
            let id = self.new_column(&key.to_string(), &key.ty);
            conditions.push(types::null_safe_equality(key.clone(), self.column(id)));
            keys.push((id, key.clone()));
        }

        let first = Relation::Top(Box::new(top)).aggregate(keys, Vec::new());
        Ok(Relation::join([rows, first], INNER, conditions, None))
    }
}

/// Whether a key is the name of a column of FROM, which COLLATE may follow.
fn is_of_from(key: &ast::Expr, selected: &[ColumnName], cx: &Context<'_>) -> bool {
    match &key.kind {
        ExprKind::Column { name, spelling, .. } => {
            let is_selected = selected.iter().any(|it| it.spelling == *spelling);
            cx.scope.has((name, spelling), if is_selected { Case::Exact } else { Case::Folded })
        }
        ExprKind::Collate(_) => is_of_from(&key.args[0], selected, cx),
        _ => false,
    }
}

/// The selected expression with a subquery that `key` repeats, as pg_dump writes `GROUP BY 1`.
fn repeated_subquery(key: &ast::Expr, select: &Select, exprs: &[Expr]) -> Option<Expr> {
    let mut items = select.items.iter().map_while(|item| match item {
        SelectItem::Expr(expr, _) => Some(expr),
        SelectItem::All(_) => None,
    });
    items.position(|item| key.has_subquery() && item == key).map(|index| exprs[index].clone())
}

fn is_among(key: &Expr, exprs: &[Expr]) -> bool {
    exprs.iter().any(|expr| without_collation(expr) == without_collation(key))
}

/// Undoes [`types::convert_branches`] for the keys of GROUP BY, because a group has no branch.
fn convert_whole_keys(clauses: &mut Clauses) -> Result<()> {
    for key in clauses.group_by.clone().into_iter().filter(types::mixes_scales) {
        let json = to_jsonb(key.clone())?;
        let text = types::cast(key.clone(), &Type::String).ok();
        let whole = types::call(Function::ToJsonb, json.ty.clone(), vec![key]);

        for expr in clauses.results() {
            *expr = expr.rewrite(&mut |part| match text.as_ref() == Some(part) {
                true => Err(types::varying_scale()),
                false => Ok((*part == json).then(|| whole.clone())),
            })?;
        }
    }
    Ok(())
}

/// COUNT is the only aggregate function that is not NULL for an empty group.
fn count_missing_group_as_zero(clauses: &mut Clauses) -> Result<()> {
    let calls = clauses.needs.aggregates.iter();
    let counts = calls.filter(|it| it.call.function == AggregateFunction::Count);
    let counts: ColumnSet = counts.map(|it| it.id).collect();

    for expr in clauses.results() {
        *expr = expr.rewrite(&mut |part| {
            let is_count = part.as_column().is_some_and(|id| counts.contains(&id));
            is_count.then(|| types::coalesce(vec![part.clone(), types::bigint(0)])).transpose()
        })?;
    }
    Ok(())
}
