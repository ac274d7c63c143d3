//! Binds the FROM and WHERE clauses of a view's SELECT.

use super::binder::{Binder, Bound, Context, Prerequisites, join_subqueries};
use super::expr::implied_conditions;
use super::relation::{ColumnSet, INNER, Relation, equated, reads_only};
use super::scope::{Entry, Scope};
use super::types::{self, typed, unsupported};
use crate::ast::view::{Alias, FromItem, Select};
use crate::ast::{JoinKind, Name};
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::plan::Pipeline;
use crate::plan::view::Matching;
use crate::source::{ColumnRole, Source, SourceKind};

/// The rows of a SELECT before it groups them.
pub(super) struct Rows {
    pub relation: Relation,
    pub scope: Scope,
    /// The conditions of WHERE that use columns of an enclosing query.
    pub correlation: Vec<Expr>,
}

pub(super) fn rename(names: &mut [String], new_names: &[Name]) -> Result<()> {
    if let Some(extra) = new_names.get(names.len()) {
        return Err(Error::at(extra.position, "There are more names than columns."));
    }
    names.iter_mut().zip(new_names).for_each(|(name, new)| name.clone_from(&new.text));
    Ok(())
}

fn aliased(alias: &Alias, mut names: Vec<String>, exprs: Vec<Expr>) -> Result<Scope> {
    rename(&mut names, &alias.columns)?;
    let entry = |(name, expr)| Entry { relation: alias.name.clone(), name, expr, is_merged: false };
    Ok(Scope { entries: names.into_iter().zip(exprs).map(entry).collect(), ..Scope::default() })
}

/// Joins the items of FROM. The next one is always the first that has an equality with those
/// before.
fn join_items(mut items: Vec<Relation>, conditions: &[Expr]) -> Relation {
    let mut joined = items.remove(0);
    while !items.is_empty() {
        let known = joined.columns();
        let next = items.iter().map(Relation::columns).position(|columns| {
            conditions.iter().any(|condition| equated(condition, [&known, &columns]).is_some())
        });
        joined = Relation::join([joined, items.remove(next.unwrap_or(0))], INNER, Vec::new(), None);
    }
    joined
}

impl Binder<'_> {
    pub fn rows(&mut self, select: &Select, outer: Option<&Context<'_>>) -> Result<Rows> {
        let mut scope = Scope::default();
        let mut items = Vec::new();
        for item in &select.from {
            let (relation, names) = self.item(item)?;
            items.push(relation);
            scope.append(names)?;
        }

        let cx = Context { scope: &scope, rows: None, outer };
        let conjuncts = select.filter.iter().flat_map(|filter| filter.conjuncts());
        let (with_subquery, plain): (Vec<_>, Vec<_>) = conjuncts.partition(|it| it.has_subquery());
        let mut conditions = Vec::new();
        for conjunct in plain {
            let condition = types::condition(self.row_expr(conjunct, &cx, "WHERE")?)?;
            conditions.extend(implied_conditions(&condition));
        }

        let mut correlation = Vec::new();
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

    fn item(&mut self, item: &FromItem) -> Result<(Relation, Scope)> {
        match item {
            FromItem::Input(name, alias) => {
                self.input(&name.text, alias).map_err(|error| error.or_at(name.position))
            }
            FromItem::Subquery(query, alias) => {
                let Bound { relation, names, mut exprs, .. } = self.query(query, None)?;
                let relation = self.compute(relation, &mut exprs);
                Ok((relation, aliased(alias, names, exprs)?))
            }
            FromItem::Join { sides, kind, on, using } => {
                let (left, mut scope) = self.nested(|it| it.item(&sides[0]))?;
                let (right, mut right_scope) = self.nested(|it| it.item(&sides[1]))?;

                let (mut conditions, mut merged) = (Vec::new(), Vec::new());
                for name in using {
                    let (equality, column) = merge([&mut scope, &mut right_scope], name, *kind)
                        .map_err(|error| error.or_at(name.position))?;
                    conditions.push(equality);
                    merged.push(column);
                }
                scope.append(right_scope)?;
                if let Some(on) = on {
                    let cx = Context { scope: &scope, rows: None, outer: None };
                    conditions =
                        implied_conditions(&types::condition(self.row_expr(on, &cx, "ON")?)?);
                }

                let join = Relation::join([left, right], Matching::Pairs(*kind), conditions, None);
                let join = self.compute(join, &mut merged);
                let names = using.iter().map(|name| name.text.clone()).collect();
                let unnamed = Alias { name: String::new(), columns: Vec::new() };
                scope.entries.splice(..0, aliased(&unnamed, names, merged)?.entries);
                Ok((join, scope))
            }
        }
    }

    /// Turns expressions into columns of the relation, so that an outer join can make them NULL.
    fn compute(&mut self, relation: Relation, exprs: &mut [Expr]) -> Relation {
        let mut added = Vec::new();
        for expr in exprs.iter_mut().filter(|expr| expr.as_column().is_none()) {
            let computed = typed(expr.clone());
            let id = self.new_column(&computed.to_string(), &computed.ty);
            *expr = self.column(id);
            added.push((id, computed));
        }
        if added.is_empty() { relation } else { Relation::Extend(Box::new(relation), added) }
    }

    fn input(&mut self, name: &str, alias: &Alias) -> Result<(Relation, Scope)> {
        let source = self.catalog.require(name)?;
        let input = self.input_index(source)?;
        self.count_relations(1)?;

        let stored = source.row_columns();
        let label = |name: &str| format!("{}.{name}", alias.name);
        let columns: Vec<_> =
            stored.iter().map(|it| self.new_column(&label(&it.name), &it.ty)).collect();

        let (mut names, mut exprs, mut key) = (Vec::new(), Vec::new(), ColumnSet::new());
        for column in &source.columns {
            let position = stored.iter().position(|it| it.name == column.name);
            let id = columns[position.expect("a row has every column")];
            let is_key = column.role == ColumnRole::Key;
            key.extend(is_key.then_some(id));
            if !(is_key && source.is_view) {
                names.push(column.name.clone());
                exprs.push(self.column(id));
            }
        }

        let mut scope = aliased(alias, names, exprs)?;
        let upstream = self.catalog.materializer(name).and_then(|it| it.plan.pipeline.view());
        let primary_key = match upstream {
            Some(view) => {
                view.unique_key.as_ref().map(|it| it.iter().map(|it| columns[*it]).collect())
            }
            None if source.kind == SourceKind::Table => {
                scope.dependencies.push((key.clone(), columns.iter().copied().collect()));
                Some(key)
            }
            None => None,
        };
        Ok((Relation::Read { input, columns, primary_key }, scope))
    }

    fn input_index(&mut self, source: &Source) -> Result<usize> {
        if source.window.is_some() {
            return Err(unsupported("a windowed input"));
        }

        match self.inputs.iter().position(|input| input.source.topic == source.topic) {
            Some(index) if self.inputs[index].source.name == source.name => Ok(index),
            Some(_) => Err(unsupported(format_args!("two inputs on the topic {}", source.topic))),
            None => {
                let used = vec![false; source.columns.len()];
                self.inputs.push(Pipeline { source: source.clone(), used, steps: Vec::new() });
                Ok(self.inputs.len() - 1)
            }
        }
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

    let operands = types::comparable(operands)?;
    let equality = types::equality(operands[0].clone(), operands[1].clone());
    match kind {
        JoinKind::Full => Ok((equality, types::coalesce(operands)?)),
        _ => Ok((equality, operands[usize::from(kind == JoinKind::Right)].clone())),
    }
}
