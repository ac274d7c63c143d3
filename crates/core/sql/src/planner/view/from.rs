//! Binds the FROM and WHERE clauses of a view's SELECT.

use super::binder::{Binder, Bound, Context, Prerequisites, join_subqueries};
use super::expr::implied_conditions;
use super::lower::misplaced_correlation;
use super::operators::operator;
use super::overloads::overload;
use super::relation::{INNER, Relation, Top, columns_of, equated, reads_only};
use super::scope::{Entry, Scope};
use super::subquery::single_row_join;
use super::types::{self, typed, unsupported};
use crate::ast::view::{self as ast, Alias, Body, ExprKind, FromItem, Query, Select};
use crate::ast::{JoinKind, Literal, Name};
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::plan::view::Matching;

/// The rows of a SELECT before it groups them.
pub(super) struct Rows {
    pub relation: Relation,
    pub scope: Scope,
    /// The conditions of WHERE and ON that use columns of an enclosing query.
    pub correlation: Vec<Expr>,
}

pub(super) fn rename(names: &mut [String], new_names: &[Name]) -> Result<()> {
    if let Some(extra) = new_names.get(names.len()) {
        return Err(Error::at(extra.position, "There are more names than columns."));
    }
    names.iter_mut().zip(new_names).for_each(|(name, new)| name.clone_from(&new.text));
    Ok(())
}

pub(super) fn aliased(alias: &Alias, mut names: Vec<String>, exprs: Vec<Expr>) -> Result<Scope> {
    rename(&mut names, &alias.columns)?;
    let entry = |(name, expr)| Entry {
        relation: alias.name.clone(),
        name,
        expr,
        is_merged: false,
        is_hidden: false,
    };
    Ok(Scope { entries: names.into_iter().zip(exprs).map(entry).collect(), ..Scope::default() })
}

/// Joins the items of FROM. The next one is always the first that has an equality with those
/// before.
fn join_items(mut items: Vec<Relation>, conditions: &[Expr]) -> Relation {
    let mut joined = if items.is_empty() { Relation::unit() } else { items.remove(0) };
    while !items.is_empty() {
        let known = joined.columns();
        let next = items.iter().map(Relation::columns).position(|columns| {
            conditions.iter().any(|condition| equated(condition, [&known, &columns]).is_some())
        });
        joined = Relation::join([joined, items.remove(next.unwrap_or(0))], INNER, Vec::new(), None);
    }
    joined
}

/// Whether an item of FROM can use the columns of those before it.
fn is_lateral(item: &FromItem) -> bool {
    fn has_column(expr: &ast::Expr) -> bool {
        matches!(expr.kind, ExprKind::Column { .. }) || expr.args.iter().any(has_column)
    }

    match item {
        FromItem::Function(call, _) => has_column(call),
        _ => matches!(item, FromItem::Lateral(..)),
    }
}

/// The columns that a NATURAL JOIN compares.
fn common_names([left, right]: [&Scope; 2]) -> Vec<Name> {
    let is_common =
        |entry: &&Entry| !entry.is_hidden && !matches!(right.find(None, &entry.name), Ok(None));
    let common = left.visible(None).into_iter().filter(is_common);
    common.map(|entry| Name { text: entry.name.clone(), position: Default::default() }).collect()
}

impl Binder<'_> {
    pub fn rows(&mut self, select: &Select, outer: Option<&Context<'_>>) -> Result<Rows> {
        let mut scope = Scope::default();
        let mut items = Vec::new();
        for item in &select.from {
            if is_lateral(item) {
                let left = join_items(std::mem::take(&mut items), &[]);
                items.push(self.lateral(left, &mut scope, item, JoinKind::Inner, None)?);
                continue;
            }

            let (relation, names) = self.item(item, outer)?;
            items.push(relation);
            scope.append(names)?;
        }
        self.count_relations(usize::from(items.is_empty()))?;

        let cx = Context { outer, ..Context::new(&scope, None) };
        let conjuncts = select.filter.iter().flat_map(|filter| filter.conjuncts());
        let (with_subquery, plain): (Vec<_>, Vec<_>) = conjuncts.partition(|it| it.has_subquery());
        let mut conditions = Vec::new();
        for conjunct in plain {
            let condition = types::condition(self.row_expr(conjunct, &cx, "WHERE")?)?;
            conditions.extend(implied_conditions(&condition));
        }

        let mut correlation = scope.correlation.clone();
        let mut apply = |relation: &mut Relation, condition: Expr| match reads_only(
            &condition,
            &relation.columns(),
        ) {
            true => relation.filter(condition),
            false => correlation.push(condition),
        };
        let mut relation = join_items(items, &conditions);
        conditions.into_iter().for_each(|condition| apply(&mut relation, condition));

        let before_subqueries = relation.clone();
        let cx = Context { rows: Some(&before_subqueries), ..cx };
        for conjunct in with_subquery {
            let mut needs = Prerequisites::default();
            let condition = self.subquery_condition(conjunct, &cx, &mut needs)?;
            relation = join_subqueries(relation, needs.only_subqueries("WHERE")?);
            apply(&mut relation, condition);
        }
        Ok(Rows { relation, scope, correlation })
    }

    /// `outer` is the enclosing query, if the item's conditions can move into WHERE.
    fn item(&mut self, item: &FromItem, outer: Option<&Context<'_>>) -> Result<(Relation, Scope)> {
        match item {
            FromItem::Input(name, alias) => {
                self.input(name, alias).map_err(|error| error.or_at(name.name.position))
            }
            FromItem::Subquery(query, alias) => self.derived_table(query, alias),
            FromItem::Lateral(..) | FromItem::Function(..) => {
                let mut scope = Scope::default();
                self.count_relations(1)?;
                Ok((
                    self.lateral(Relation::unit(), &mut scope, item, JoinKind::Inner, None)?,
                    scope,
                ))
            }
            FromItem::Join { sides, kind, on, using } => {
                let outer_of_left =
                    outer.filter(|_| matches!(kind, JoinKind::Inner | JoinKind::Left));
                let outer = outer.filter(|_| *kind == JoinKind::Inner);
                let (left, mut scope) = self.nested(|it| it.item(&sides[0], outer_of_left))?;
                if is_lateral(&sides[1]) && using.as_ref().is_some_and(Vec::is_empty) {
                    return Ok((
                        self.lateral(left, &mut scope, &sides[1], *kind, on.as_deref())?,
                        scope,
                    ));
                }

                let (right, right_scope) = self.nested(|it| it.item(&sides[1], outer))?;
                if on.is_none() {
                    return self.join_using(
                        [left, right],
                        [scope, right_scope],
                        *kind,
                        using.clone(),
                    );
                }
                scope.append(right_scope)?;
                let join = self.join_on(
                    [left, right],
                    &mut scope,
                    *kind,
                    Vec::new(),
                    on.as_deref(),
                    outer,
                )?;
                Ok((join, scope))
            }
        }
    }

    fn derived_table(&mut self, query: &Query, alias: &Alias) -> Result<(Relation, Scope)> {
        let Bound { mut relation, names, mut exprs, order, .. } = self.query(query, None)?;
        // As in PostgreSQL, a SELECT that only filters a sorted subquery returns it in its order.
        if self.is_history() && !order.is_empty() {
            let (columns, partition, calls) = (columns_of(&exprs), Vec::new(), Vec::new());
            relation = Relation::Top(Box::new(Top {
                input: relation,
                partition,
                order,
                columns,
                offset: 0,
                limit: None,
                calls,
            }));
        }

        let relation = self.compute(relation, &mut exprs);
        Ok((
            relation,
            Scope { is_sorted: !query.order_by.is_empty(), ..aliased(alias, names, exprs)? },
        ))
    }

    fn join_using(
        &mut self,
        sides: [Relation; 2],
        mut scopes: [Scope; 2],
        kind: JoinKind,
        using: Option<Vec<Name>>,
    ) -> Result<(Relation, Scope)> {
        let using = using.unwrap_or_else(|| common_names(scopes.each_ref()));
        let merges = using.iter().map(|name| {
            merge(scopes.each_mut(), name, kind).map_err(|error| error.or_at(name.position))
        });
        let (conditions, mut merged): (Vec<_>, Vec<_>) = merges.collect::<Result<_>>()?;
        let join = Relation::join(sides, Matching::Pairs(kind), conditions, None);
        let join = self.compute(join, &mut merged);

        let names = using.into_iter().map(|name| name.text).collect();
        let mut scope =
            aliased(&Alias { name: String::new(), columns: Vec::new() }, names, merged)?;
        scopes.into_iter().try_for_each(|side| scope.append(side))?;
        Ok((join, scope))
    }

    /// Joins by `conditions` and by ON. A subquery in ON is first joined with the side that it uses.
    fn join_on(
        &mut self,
        mut sides: [Relation; 2],
        scope: &mut Scope,
        kind: JoinKind,
        mut conditions: Vec<Expr>,
        on: Option<&ast::Expr>,
        outer: Option<&Context<'_>>,
    ) -> Result<Relation> {
        let conjuncts = on.into_iter().flat_map(ast::Expr::conjuncts);
        let (with_subquery, plain): (Vec<_>, Vec<_>) = conjuncts.partition(|it| it.has_subquery());
        let own_columns = &sides[0].columns() | &sides[1].columns();
        for conjunct in plain {
            let cx = Context { outer, ..Context::new(scope, None) };
            let condition = types::condition(self.row_expr(conjunct, &cx, "ON")?)?;
            for implied in implied_conditions(&condition) {
                match reads_only(&implied, &own_columns) {
                    true => conditions.push(implied),
                    false => scope.correlation.push(implied),
                }
            }
        }

        let mut needs = Prerequisites::default();
        if !with_subquery.is_empty() {
            let pairs = Relation::join(sides.clone(), INNER, conditions.clone(), None);
            let cx = Context::new(scope, Some(&pairs));
            for conjunct in with_subquery {
                conditions.push(self.subquery_condition(conjunct, &cx, &mut needs)?);
            }
        }

        for subquery in needs.only_subqueries("ON")? {
            let used = &columns_of(&subquery.conditions) - &subquery.relation.columns();
            let side = sides.iter_mut().rfind(|side| used.is_subset(&side.columns()));
            let side = side.ok_or_else(|| unsupported("a subquery in ON that uses both sides"))?;
            *side = join_subqueries(std::mem::replace(side, Relation::Empty), vec![subquery]);
        }
        Ok(Relation::join(sides, Matching::Pairs(kind), conditions, None))
    }

    /// Joins `left` with an item that uses its columns, and adds the item's names to `scope`.
    fn lateral(
        &mut self,
        left: Relation,
        scope: &mut Scope,
        item: &FromItem,
        kind: JoinKind,
        on: Option<&ast::Expr>,
    ) -> Result<Relation> {
        let is_true = |on: &ast::Expr| on.kind == ExprKind::Literal(Literal::Boolean(true));
        let on = on.filter(|on| !is_true(on));
        let mut joined = match item {
            _ if matches!(kind, JoinKind::Right | JoinKind::Full) => {
                return Err(Error::new("LATERAL needs an inner or a LEFT JOIN."));
            }
            FromItem::Lateral(query, alias)
                if let Query { body: Body::Values(rows), limit: None, offset: 0, .. } =
                    &**query
                    && (kind == JoinKind::Inner || on.is_none()) =>
            {
                let (joined, names, mut exprs) = self.values(rows, left, scope)?;
                let joined = self.compute(joined, &mut exprs);
                scope.append(aliased(alias, names, exprs)?).map(|()| joined)?
            }
            FromItem::Lateral(query, alias) => {
                return self.lateral_query(left, scope, (query, alias), kind, on);
            }
            FromItem::Function(call, alias) if kind == JoinKind::Inner || on.is_none() => {
                self.function(left, scope, (call, alias), kind)?
            }
            _ => return Err(unsupported("a LEFT JOIN with a function, other than ON TRUE")),
        };

        if let Some(on) = on {
            joined.filter(types::condition(self.row_expr(
                on,
                &Context::new(scope, None),
                "ON",
            )?)?);
        }
        Ok(joined)
    }

    fn lateral_query(
        &mut self,
        left: Relation,
        scope: &mut Scope,
        (query, alias): (&Query, &Alias),
        kind: JoinKind,
        on: Option<&ast::Expr>,
    ) -> Result<Relation> {
        let Bound { relation, names, mut exprs, correlation, lacks_empty_group, .. } =
            self.query(query, Some(&Context::new(scope, Some(&left))))?;

        let is_one_group = matches!(&relation, Relation::Aggregate(it) if it.keys.is_empty());
        let joined = match (on, kind) {
            (None, _) if lacks_empty_group || is_one_group && correlation.is_empty() => {
                join_subqueries(left, vec![single_row_join(relation, correlation)])
            }
            (None, JoinKind::Inner) => Relation::join([left, relation], INNER, correlation, None),
            _ if lacks_empty_group => {
                return Err(unsupported(
                    "a LATERAL aggregation without GROUP BY, other than ON TRUE",
                ));
            }
            _ => {
                let right = self.compute(relation, &mut exprs);
                if !columns_of(&exprs).is_subset(&right.columns()) {
                    return Err(misplaced_correlation());
                }
                scope.append(aliased(alias, names, exprs)?)?;
                return self.join_on([left, right], scope, kind, correlation, on, None);
            }
        };

        let joined = self.compute(joined, &mut exprs);
        scope.append(aliased(alias, names, exprs)?).map(|()| joined)
    }

    fn function(
        &mut self,
        left: Relation,
        scope: &mut Scope,
        (call, alias): (&ast::Expr, &Alias),
        kind: JoinKind,
    ) -> Result<Relation> {
        let mut needs = Prerequisites::default();
        let column = self.expr(call, &Context::new(scope, Some(&left)), &mut needs)?;
        let Some((id, mut array)) =
            needs.unnested.take().filter(|it| Some(it.0) == column.as_column())
        else {
            return Err(unsupported("this function in FROM").or_at(call.position));
        };
        if kind == JoinKind::Left {
            let is_filled = operator(
                ">",
                vec![overload("CARDINALITY", vec![array.clone()])?, types::integer(0)],
            )?;
            array =
                types::case(vec![is_filled, array, types::array(vec![types::null(&column.ty)])]);
        }

        // The alias stands for the only column, also where that has a name of its own.
        let is_json = matches!(&call.kind, ExprKind::Call(name) if name.starts_with("JSON"));
        let name = if is_json { "VALUE" } else { &alias.name };
        let mut names = aliased(alias, vec![name.to_owned()], vec![column])?;
        let whole = Entry { name: alias.name.clone(), is_hidden: true, ..names.entries[0].clone() };
        let is_new = whole.name != names.entries[0].name
            && matches!(scope.find(None, &whole.name), Ok(None));
        names.entries.extend(is_new.then_some(whole));
        scope.append(names)?;

        let rows = join_subqueries(left, needs.only_subqueries("FROM")?);
        Ok(Relation::Unnest(Box::new(rows), id, array))
    }

    /// Turns expressions into columns of the relation, so that an outer join can make them NULL.
    pub fn compute(&mut self, relation: Relation, exprs: &mut [Expr]) -> Relation {
        let mut added = Vec::new();
        for expr in exprs.iter_mut().filter(|expr| expr.as_column().is_none()) {
            let computed = typed(expr.clone());
            let id = self.new_column(&computed.to_string(), &computed.ty);
            *expr = self.column(id);
            added.push((id, computed));
        }
        if added.is_empty() { relation } else { Relation::Extend(Box::new(relation), added) }
    }
}

/// Merges a column of USING. The result is the join's condition and the merged column.
fn merge(sides: [&mut Scope; 2], name: &Name, kind: JoinKind) -> Result<(Expr, Expr)> {
    let mut operands = Vec::new();
    for scope in sides {
        let found = scope.find(None, &name.text)?.cloned();
        let found = found.ok_or_else(|| scope.unknown(None, &name.text))?;
        scope.entries.iter_mut().for_each(|it| it.is_merged |= it.name == found.name);
        operands.push(found.expr);
    }

    let equality = operator("=", operands.clone())?;
    let operands = types::unify(operands)?;
    match kind {
        JoinKind::Full => Ok((equality, types::coalesce(operands)?)),
        _ => Ok((equality, operands[usize::from(kind == JoinKind::Right)].clone())),
    }
}
