//! Binds the FROM and WHERE clauses of a view's SELECT.

use super::binder::{Binder, Bound, Context, Prerequisites, join_subqueries};
use super::expr::implied_conditions;
use super::lateral::{begins_lateral, is_lateral, may_be_lateral};
use super::operators::operator;
use super::relation::{INNER, LEFT, Relation, Top, columns_of, equated};
use super::scope::{Case, ColumnName, Entry, Scope, WholeRow};
use super::sets::NamedRows;
use super::types::{self, typed, unsupported};
use crate::ast::JoinKind;
use crate::ast::view::{self as ast, Alias, ColumnAlias, FromItem, Qualifier, Query, Select};
use crate::error::{Error, Position, Result};
use crate::expr::Expr;
use crate::plan::view::Matching;
use crate::types::Type;

/// The rows of a SELECT before it groups them.
pub(super) struct Rows {
    pub relation: Relation,
    pub scope: Scope,
    /// The conditions that use columns of an enclosing query, and have yet to be applied.
    pub correlation: Vec<Expr>,
}

pub(super) fn rename(names: &mut [ColumnName], new_names: &[ColumnAlias]) -> Result<()> {
    if let Some(extra) = new_names.get(names.len()) {
        return Err(Error::at(extra.position, "There are more names than columns."));
    }
    names.iter_mut().zip(new_names).for_each(|(name, new)| {
        (name.text, name.spelling) = (new.text.clone(), new.spelling.clone());
    });
    Ok(())
}

pub(super) fn aliased(
    alias: &Alias,
    mut names: Vec<ColumnName>,
    exprs: Vec<Expr>,
) -> Result<Scope> {
    rename(&mut names, &alias.columns)?;
    let entry = |(name, expr)| Entry::new(&alias.qualifier, name, expr);
    Ok(Scope { entries: names.into_iter().zip(exprs).map(entry).collect(), ..Scope::default() })
}

/// Joins the items of FROM. The next one is always the first that has an equality with those
/// before.
fn join_items(mut items: Vec<Relation>, conditions: &[Expr]) -> Relation {
    let mut joined = if items.is_empty() { Relation::unit() } else { items.remove(0) };
    while !items.is_empty() {
        let known = joined.columns();
        let uses_both = |condition: &&Expr| {
            let used = condition.columns();
            used.iter().any(|id| known.contains(id)) && !used.iter().all(|id| known.contains(id))
        };
        let open = Vec::from_iter(conditions.iter().filter(uses_both));

        let next = items.iter().map(Relation::columns).position(|columns| {
            open.iter().any(|condition| equated(condition, [&known, &columns]).is_some())
        });
        joined = Relation::join([joined, items.remove(next.unwrap_or(0))], INNER, Vec::new(), None);
    }
    joined
}

/// The columns that a NATURAL JOIN compares.
fn common_names([left, right]: [&Scope; 2]) -> Result<Vec<ColumnAlias>> {
    let mut common = Vec::new();
    for Entry { name, .. } in left.visible(None).into_iter().filter(|entry| !entry.is_hidden) {
        let ColumnName { text, spelling, .. } = name.clone();
        let is_own =
            |other: &&Entry| left.has((&other.name.text, &other.name.spelling), Case::Exact);
        if right.has((&text, &spelling), Case::Exact) {
            common.push(ColumnAlias { text, spelling, position: Position::default() });
        } else if right.find(None, (&text, &spelling), Case::Folded)?.is_some_and(|it| !is_own(&it))
        {
            // A relation can have lost its database's spelling, so either choice could be wrong.
            return Err(Error::new(format!(
                "The sides of a NATURAL JOIN spell the column {spelling} differently. Write USING \
                 or ON."
            )));
        }
    }
    Ok(common)
}

impl Binder<'_> {
    pub fn rows(&mut self, select: &Select, outer: Option<&Context<'_>>) -> Result<Rows> {
        let mut scope = Scope::default();
        let mut items = Vec::new();
        for item in &select.from {
            if begins_lateral(item) {
                let left = join_items(std::mem::take(&mut items), &[]);
                items.push(self.after_comma(left, &mut scope, item, outer)?);
                continue;
            }

            // Another lateral item inside a join does not see the items before the comma, and must
            // not take an enclosing query's columns for theirs.
            let outer = outer.filter(|_| items.is_empty() || !may_be_lateral(item));
            let (relation, names) = self.item(item, outer)?;
            items.push(relation);
            scope.append(names)?;
        }
        self.count_relations(usize::from(items.is_empty()))?;

        let cx = Context::new(&scope, outer);
        let conjuncts = select.filter.iter().flat_map(|filter| filter.conjuncts());
        let (with_subquery, plain): (Vec<_>, Vec<_>) = conjuncts.partition(|it| it.has_subquery());
        let mut conditions = Vec::new();
        for conjunct in plain {
            let condition = types::condition(self.row_expr(conjunct, &cx, "WHERE")?)?;
            conditions.extend(implied_conditions(&condition));
        }

        let mut relation = join_items(items, &conditions).filtered(conditions);
        for conjunct in with_subquery {
            let mut needs = Prerequisites::default();
            let condition = self.subquery_condition(conjunct, &cx, &mut needs)?;
            relation = join_subqueries(relation, needs.only_subqueries("WHERE")?);
            relation.filter(condition);
        }

        let correlation = relation.take_correlation(&relation.columns());
        Ok(Rows { relation, scope, correlation })
    }

    /// Joins an item that [`begins_lateral`] with those before its comma, which are `left`.
    fn after_comma(
        &mut self,
        left: Relation,
        scope: &mut Scope,
        item: &FromItem,
        outer: Option<&Context<'_>>,
    ) -> Result<Relation> {
        match item {
            FromItem::Join { sides, kind, on, .. } => {
                self.join_after_comma(left, scope, sides, (*kind, on.as_deref()), outer)
            }
            _ => self.lateral(left, scope, item, (JoinKind::Inner, None), outer),
        }
    }

    // Its variables must not be in the frame of `after_comma`, which nested subqueries repeat.
    #[inline(never)]
    fn join_after_comma(
        &mut self,
        left: Relation,
        scope: &mut Scope,
        sides: &[FromItem; 2],
        (kind, on): (JoinKind, Option<&ast::Expr>),
        outer: Option<&Context<'_>>,
    ) -> Result<Relation> {
        let left = self.nested(|it| it.after_comma(left, scope, &sides[0], outer))?;
        if is_lateral(&sides[1]) {
            return self.nested(|it| it.lateral(left, scope, &sides[1], (kind, on), outer));
        }

        let outer_of_right = outer.filter(|_| !may_be_lateral(&sides[1]));
        let (right, right_scope) = self.nested(|it| it.item(&sides[1], outer_of_right))?;
        scope.append(right_scope)?;
        self.join_on([left, right], kind, Vec::new(), on, &Context::new(scope, outer))
    }

    fn item(&mut self, item: &FromItem, outer: Option<&Context<'_>>) -> Result<(Relation, Scope)> {
        match item {
            FromItem::Input(name, alias) => {
                self.input(name, alias).map_err(|error| error.or_at(name.name.position))
            }
            FromItem::Subquery { query, alias, view: Some(view), .. } => {
                self.plain_view(view, query, alias)
            }
            FromItem::Subquery { query, alias, levels_up, .. } => {
                self.derived_table(query, alias, outer.and_then(|it| it.levels().nth(*levels_up)))
            }
            FromItem::Lateral(..) | FromItem::Function(_) => {
                let mut scope = Scope::default();
                self.count_relations(1)?;
                let join = (JoinKind::Inner, None);
                Ok((self.lateral(Relation::unit(), &mut scope, item, join, outer)?, scope))
            }
            FromItem::Join { sides, kind, on, using } => {
                let on = on.as_deref();
                let (left, mut scope) = self.nested(|it| it.item(&sides[0], outer))?;
                if is_lateral(&sides[1]) && using.as_ref().is_some_and(Vec::is_empty) {
                    let join = self.lateral(left, &mut scope, &sides[1], (*kind, on), outer)?;
                    return Ok((join, scope));
                }

                let outer_of_right = outer.filter(|_| !may_be_lateral(&sides[1]));
                let (right, right_scope) = self.nested(|it| it.item(&sides[1], outer_of_right))?;
                if on.is_none() {
                    let scopes = [scope, right_scope];
                    return self.join_using([left, right], scopes, *kind, using.clone());
                }

                scope.append(right_scope)?;
                let cx = Context::new(&scope, outer);
                Ok((self.join_on([left, right], *kind, Vec::new(), on, &cx)?, scope))
            }
        }
    }

    pub fn derived_table(
        &mut self,
        query: &Query,
        alias: &Alias,
        outer: Option<&Context<'_>>,
    ) -> Result<(Relation, Scope)> {
        let mut bound = self.query(query, outer)?;
        bound.apply_correlation();
        let Bound { mut relation, names, exprs, order, .. } = bound;

        // As in PostgreSQL, a SELECT that only filters a sorted subquery returns it in its order.
        let is_sorted = !query.order_by.is_empty();
        if self.is_history()
            && is_sorted
            && (query.limit.is_none() || query.has_ties)
            && outer.is_none()
        {
            relation = Relation::Top(Box::new(Top {
                input: relation,
                partition: Vec::new(),
                order: order.clone(),
                columns: columns_of(exprs.iter().chain(order.iter().map(|(key, _)| key))),
                offset: 0,
                limit: None,
                calls: Vec::new(),
            }));
        }

        let (relation, scope) = self.named_rows((relation, names, exprs), alias)?;
        Ok((relation, Scope { is_sorted, order, ..scope }))
    }

    /// Makes the result of a query an item of FROM.
    pub fn named_rows(
        &mut self,
        (relation, names, mut exprs): NamedRows,
        alias: &Alias,
    ) -> Result<(Relation, Scope)> {
        exprs.push(types::boolean(true));
        let relation = self.compute(relation, &mut exprs);

        let whole_row = WholeRow {
            relation: Qualifier::clone(&alias.qualifier),
            is_present: exprs.pop().expect("it has just been added"),
        };
        Ok((relation, Scope { whole_rows: vec![whole_row], ..aliased(alias, names, exprs)? }))
    }

    fn join_using(
        &mut self,
        sides: [Relation; 2],
        mut scopes: [Scope; 2],
        kind: JoinKind,
        using: Option<Vec<ColumnAlias>>,
    ) -> Result<(Relation, Scope)> {
        let using = using.map_or_else(|| common_names(scopes.each_ref()), Ok)?;
        let merges = using.iter().map(|name| {
            merge(scopes.each_mut(), name, kind).map_err(|error| error.or_at(name.position))
        });
        let (conditions, names, mut merged): (Vec<_>, Vec<_>, Vec<_>) =
            merges.collect::<Result<_>>()?;
        let join = Relation::join(sides, Matching::Pairs(kind), conditions, None);
        let join = self.compute(join, &mut merged);

        let entry = |(name, expr)| Entry::new(&Qualifier::default(), name, expr);
        let entries = names.into_iter().zip(merged).map(entry).collect();
        let mut scope = Scope { entries, ..Scope::default() };
        scopes.into_iter().try_for_each(|side| scope.append(side))?;
        Ok((join, scope))
    }

    /// Joins by `conditions` and by ON. A subquery in ON is first joined with the side that it uses.
    pub fn join_on(
        &mut self,
        mut sides: [Relation; 2],
        kind: JoinKind,
        mut conditions: Vec<Expr>,
        on: Option<&ast::Expr>,
        cx: &Context<'_>,
    ) -> Result<Relation> {
        let mut needs = Prerequisites::default();
        for conjunct in on.into_iter().flat_map(ast::Expr::conjuncts) {
            let condition = self.subquery_condition(conjunct, cx, &mut needs)?;
            conditions.extend(implied_conditions(&condition));
        }

        let mut of_both = Vec::new();
        for subquery in needs.only_subqueries("ON")? {
            let used = &subquery.outer_columns() - &cx.outer_columns();
            match sides.iter_mut().rfind(|side| used.is_subset(&side.columns())) {
                Some(side) => {
                    let rows = std::mem::replace(side, Relation::Empty);
                    *side = join_subqueries(rows, vec![subquery]);
                }
                None => of_both.push(subquery),
            }
        }

        if of_both.is_empty() {
            return Ok(Relation::join(sides, Matching::Pairs(kind), conditions, None));
        } else if kind == JoinKind::Full {
            return Err(unsupported("a subquery in ON that uses both sides of a FULL JOIN"));
        } else if kind != JoinKind::Inner {
            // The side that can be NULL becomes a lateral subquery with the conditions.
            sides.rotate_left(usize::from(kind == JoinKind::Right));
            let [preserved, other] = sides;
            let mut matches = join_subqueries(other, of_both).filtered(conditions);
            let correlation = matches.take_correlation(&matches.columns());
            return Ok(Relation::join([preserved, matches], LEFT, correlation, None));
        }

        let pairs = Relation::join(sides, INNER, Vec::new(), None);
        Ok(join_subqueries(pairs, of_both).filtered(conditions))
    }

    /// Turns expressions into columns of the relation, so that an outer join can make them NULL.
    pub fn compute(&mut self, relation: Relation, exprs: &mut [Expr]) -> Relation {
        let own = relation.columns();
        let mut added = Vec::new();
        for expr in exprs.iter_mut().filter(|it| it.as_column().is_none_or(|id| !own.contains(&id)))
        {
            // No column can hold `now() - created`, but the enclosing query may only compare it.
            if self.changes_continuously(expr) {
                let is_present = self.new_column("TRUE", &Type::Boolean);
                added.push((is_present, types::boolean(true)));
                *expr = types::case(vec![self.column(is_present), expr.clone()]);
                continue;
            }

            let computed = typed(expr.clone());
            let id = self.column_for(&computed);
            *expr = self.column(id);
            added.push((id, computed));
        }
        if added.is_empty() { relation } else { Relation::Extend(Box::new(relation), added) }
    }
}

/// Merges a column of USING. The result is the join's condition, and the merged column with its name.
fn merge(
    sides: [&mut Scope; 2],
    ColumnAlias { text, spelling, .. }: &ColumnAlias,
    kind: JoinKind,
) -> Result<(Expr, ColumnName, Expr)> {
    let (mut names, mut operands) = (Vec::new(), Vec::new());
    for scope in sides {
        let Entry { name, expr, .. } = scope.require(None, (text, spelling))?.clone();
        for entry in &mut scope.entries {
            entry.is_merged |=
                (&entry.name.text, &entry.name.spelling) == (&name.text, &name.spelling);
        }
        names.push(name);
        operands.push(expr);
    }

    let declared = names[0].declared.clone().filter(|it| names[1].declared.as_ref() == Some(it));
    let name = ColumnName { text: text.clone(), spelling: names[0].spelling.clone(), declared };
    let equality = operator("=", operands.clone())?;
    let operands = types::unify(operands)?;
    match kind {
        JoinKind::Full => Ok((equality, name, types::coalesce(operands)?)),
        _ => Ok((equality, name, operands[usize::from(kind == JoinKind::Right)].clone())),
    }
}
