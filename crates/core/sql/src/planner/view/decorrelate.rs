//! Removes dependent joins, whose right side uses columns of the left one.
//!
//! A subquery that is correlated only by equalities in its WHERE is bound as a plain join. Any other
//! keeps its outer columns, the parameters. Here it is joined with their distinct values, and so is
//! computed once for each combination of them.

use std::mem::{replace, take};

use super::binder::{Binder, substitute};
use super::relation::{
    Aggregate, ColumnId, ColumnSet, INNER, Join, LEFT, Relation, columns_of, equated, membership,
    reads_only,
};
use super::types::{self, args_of, bigint, boolean, equality, null_safe_equality, unsupported};
use crate::ast::JoinKind;
use crate::error::Result;
use crate::expr::postgres::Function;
use crate::expr::{Expr, Op};
use crate::plan::view::{AggregateFunction, Matching};

/// The part of `rows` that has all values of some columns. It leaves out the joins of earlier
/// subqueries, because each copy of those would double the plan.
fn origin<'a>(rows: &'a Relation, columns: &ColumnSet) -> &'a Relation {
    let is_null_safe =
        |it: &Expr| args_of(Function::Equal, it).is_some_and(|args| args[0].op == Op::Struct);
    let input = match rows {
        Relation::Filter(input, _) => {
            let found = origin(input, columns);
            return if std::ptr::eq(found, &**input) { rows } else { found };
        }
        Relation::Extend(input, _) => input,
        Relation::Join(join)
            if matches!(join.kind, LEFT | Matching::Mark)
                || join.kind == INNER && join.conditions.iter().all(is_null_safe) =>
        {
            &join.sides[0]
        }
        _ => return rows,
    };
    if columns.is_subset(&input.columns()) { origin(input, columns) } else { rows }
}

/// Removes and returns the conditions that need no other columns than those of two relations.
fn take_applicable(conditions: &mut Vec<Expr>, [a, b]: [&Relation; 2]) -> Vec<Expr> {
    let columns = &a.columns() | &b.columns();
    conditions.extract_if(.., |it| reads_only(it, &columns)).collect()
}

/// `value IN (a, b)` as `value = ANY (ARRAY[a, b])`.
fn as_membership(condition: &Expr) -> Option<Expr> {
    let (value, list) = args_of(Function::In, condition)?.split_first()?;
    let args = vec![value.clone(), types::array(list.to_vec())];
    (!value.ty.is_nested()).then(|| types::call(Function::InArray, condition.ty.clone(), args))
}

/// Whether a condition holds for all rows of a partition or for none.
fn is_of_partition(condition: &Expr, partition: &[Expr]) -> bool {
    partition.contains(condition)
        || condition.as_column().is_none()
            && condition.args.iter().all(|arg| is_of_partition(arg, partition))
}

/// Whether a relation has an equality with the parameters, and whether it uses them itself.
fn connection(rows: &Relation, conditions: &[Expr], parameters: &ColumnSet) -> (bool, bool) {
    let columns = rows.columns();
    let has_key = conditions.iter().any(|it| equated(it, [&columns, parameters]).is_some());
    (has_key, !rows.outer_columns().is_empty())
}

/// Makes the left side of a join the one that is joined with the parameters' values.
fn orient(join: &mut Join, conditions: &[Expr], parameters: &ColumnSet) -> Result<()> {
    let preference = |side| connection(side, conditions, parameters);
    let [left, right] = &join.sides;
    match join.kind {
        Matching::Pairs(JoinKind::Full) => {
            return Err(unsupported("a FULL JOIN that uses columns of an enclosing query"));
        }
        Matching::Pairs(JoinKind::Right) => join.kind = LEFT,
        INNER
            if preference(right) > preference(left)
                && right.outer_columns().is_subset(parameters) => {}
        _ => return Ok(()),
    }
    join.sides.reverse();
    Ok(())
}

impl Binder<'_> {
    /// Rewrites the outermost joins first, so that a left side never has outer columns itself.
    pub fn decorrelate(&mut self, relation: &mut Relation) -> Result<()> {
        let Relation::Join(join) = relation else {
            return relation.inputs_mut().into_iter().try_for_each(|it| self.decorrelate(it));
        };

        self.decorrelate(&mut join.sides[0])?;
        self.remove_dependency(join)?;
        self.decorrelate(&mut join.sides[1])?;
        self.join_by_elements(join)
    }

    fn remove_dependency(&mut self, join: &mut Join) -> Result<()> {
        let [left, right] = &mut join.sides;
        let used = right.outer_columns();
        if used.is_empty() {
            return Ok(());
        }

        // The join's equalities are repeated inside, as the keys of the join with the values.
        let columns = [left.columns(), right.columns()];
        let is_key = |it: &&Expr| equated(it, columns.each_ref()).is_some();
        let keys = Vec::from_iter(join.conditions.iter().filter(is_key).cloned());
        let parameters = &used | &(&columns_of(&keys) & &columns[0]);

        let mut copies = Vec::new();
        for parameter in self.references(&parameters) {
            let id = self.new_column(&parameter.to_string(), &parameter.ty);
            join.conditions.push(null_safe_equality(parameter.clone(), self.column(id)));
            copies.push((id, parameter));
        }
        let copied = |expr: &Expr| substitute(expr, &copies, &self.columns);
        right.rewrite(&copied);
        let keys = keys.iter().map(copied).collect();

        let values = origin(left, &parameters).clone().aggregate(copies, Vec::new());
        self.parameterize(right, keys, &values)
    }

    /// Gives a relation its rows for each row of `values`, together with that row's columns. It
    /// also applies `conditions`, as early as possible.
    fn parameterize(
        &mut self,
        relation: &mut Relation,
        mut conditions: Vec<Expr>,
        values: &Relation,
    ) -> Result<()> {
        let parameters = values.columns();
        let is_independent = relation.outer_columns().is_empty();

        match relation {
            _ if is_independent => {
                self.count_relations(values.read_count())?;
                *relation = match replace(relation, Relation::Empty) {
                    rows if rows.is_unit() => values.clone(),
                    rows => Relation::join([rows, values.clone()], INNER, Vec::new(), None),
                };
            }
            Relation::Filter(input, own) => {
                own.append(&mut conditions);
                self.parameterize(input, take(own), values)?;
                *relation = replace(&mut **input, Relation::Empty);
            }
            Relation::Extend(input, _) | Relation::Unnest(input, ..) => {
                let early = take_applicable(&mut conditions, [input, values]);
                self.parameterize(input, early, values)?;
            }
            Relation::Union(branches, ids) => {
                for (branch, exprs) in branches.iter_mut() {
                    let columns = Vec::from_iter(ids.iter().copied().zip(exprs.clone()));
                    let early = self.inlined(&conditions, &columns)?;
                    self.parameterize(branch, early, values)?;
                    exprs.extend(self.references(&parameters));
                }
                ids.extend(parameters);
                conditions.clear();
            }
            // The right side then depends on the left one, which a later step resolves.
            Relation::Join(join) => {
                self.make_inner(join, &conditions, &parameters);
                if join.kind == INNER {
                    conditions.splice(..0, take(&mut join.conditions));
                }
                orient(join, &conditions, &parameters)?;
                let early = take_applicable(&mut conditions, [&join.sides[0], values]);
                self.parameterize(&mut join.sides[0], early, values)?;
            }
            Relation::Aggregate(aggregate) if aggregate.keys.is_empty() => {
                *relation = self.with_empty_groups((**aggregate).clone(), values)?;
            }
            Relation::Aggregate(aggregate) => {
                aggregate.keys.extend(parameters.iter().map(|id| (*id, self.column(*id))));
                let keys = aggregate.keys.iter().map(|(id, _)| *id).collect();
                let early = Vec::from_iter(conditions.extract_if(.., |it| reads_only(it, &keys)));
                let early = self.inlined(&early, &aggregate.keys)?;
                self.parameterize(&mut aggregate.input, early, values)?;
            }
            Relation::Top(top) => {
                top.partition.extend(self.references(&parameters));
                top.columns.extend(parameters);
                let early = conditions.extract_if(.., |it| is_of_partition(it, &top.partition));
                self.parameterize(&mut top.input, early.collect(), values)?;
            }
            Relation::Read { .. } | Relation::Empty => unreachable!("these use no columns"),
            Relation::Clock(..) => unreachable!("the clock's operators are added later"),
        }

        conditions.into_iter().for_each(|condition| relation.filter(condition));
        Ok(())
    }

    /// Turns the join with a subquery into an inner one, if only that subquery connects the left
    /// side with the parameters, as in `b.id IN (SELECT … WHERE c.k = a.k)`.
    fn make_inner(&mut self, join: &mut Join, conditions: &[Expr], parameters: &ColumnSet) {
        let [left, right] = &mut join.sides;
        if !matches!(join.kind, LEFT | Matching::Mark)
            || left.is_small()
            || connection(left, conditions, parameters) != (false, false)
            || !right.outer_columns().is_subset(parameters)
        {
            return;
        }

        let columns = [left.columns(), &right.columns() | parameters];
        let (own, shared): (Vec<_>, Vec<_>) =
            join.conditions.iter().cloned().partition(|it| reads_only(it, &columns[1]));
        let keys = shared.iter().map(|it| Some(equated(it, columns.each_ref())?[1].clone()));
        let required = join.mark.filter(|id| conditions.contains(&self.column(*id)));

        if shared.is_empty() {
            let sides = [Relation::unit(), replace(right, Relation::Empty)];
            *right = Relation::join(sides, join.kind, own, join.mark);
            join.conditions.clear();
        } else if let Some((mark, keys)) = required.zip(keys.collect::<Option<Vec<_>>>()) {
            let mut keys = self.keys(keys, right);
            join.conditions =
                shared.iter().map(|it| substitute(it, &keys, &self.columns)).collect();
            keys.push((mark, boolean(true)));
            *right = replace(right, Relation::Empty).filtered(own).aggregate(keys, Vec::new());
        } else {
            return;
        }
        (join.kind, join.mark) = (INNER, None);
    }

    /// Replaces computed columns by their expressions.
    fn inlined(&mut self, conditions: &[Expr], computed: &[(ColumnId, Expr)]) -> Result<Vec<Expr>> {
        let mut inline = |part: &Expr| {
            let found = computed.iter().find(|(id, _)| Some(*id) == part.as_column());
            found.map(|(_, expr)| self.counted(expr.clone())).transpose()
        };
        conditions.iter().map(|condition| condition.rewrite(&mut inline)).collect()
    }

    /// An aggregation without GROUP BY has a row also for the values for which its input has none.
    fn with_empty_groups(&mut self, aggregate: Aggregate, values: &Relation) -> Result<Relation> {
        let Aggregate { input, mut calls, .. } = aggregate;
        let mut counts = Vec::new();
        for call in calls.iter_mut().filter(|it| it.call.function == AggregateFunction::Count) {
            let id = replace(&mut call.id, self.new_column("COUNT", &call.call.ty));
            counts.push((id, types::coalesce(vec![self.column(call.id), bigint(0)])?));
        }

        self.count_relations(values.read_count())?;
        let keys = self.keys([boolean(true)], &input);
        let sides = [values.clone(), input.aggregate(keys, calls)];
        Ok(Relation::Extend(Box::new(Relation::join(sides, LEFT, Vec::new(), None)), counts))
    }

    /// Gives a join on `value = ANY (array)` its keys, by way of the distinct pairs of an array and
    /// one of its elements.
    fn join_by_elements(&mut self, join: &mut Join) -> Result<()> {
        let ([keys, _], _) = join.split_conditions();
        if !keys.is_empty() || join.sides.iter().any(Relation::is_small) {
            return Ok(());
        }

        let columns = join.sides.each_ref().map(Relation::columns);
        let lists = Vec::from_iter(join.conditions.iter().filter_map(as_membership));
        let found =
            join.conditions.iter().chain(&lists).find_map(|it| membership(it, columns.each_ref()));
        let extended = (0..2).find(|side| !join.kind.preserves(*side));
        let Some(([value, array], extended)) = found.zip(extended) else { return Ok(()) };
        let array_side = usize::from(reads_only(array, &columns[1]));

        let arrays = origin(&join.sides[array_side], &columns_of([array])).clone();
        self.count_relations(arrays.read_count())?;
        let element = self.element_column("ELEMENT", array);
        let copy = self.new_column(&array.to_string(), &array.ty);
        let pairs = Relation::Unnest(Box::new(arrays), element, array.clone())
            .aggregate(vec![(copy, array.clone()), (element, self.column(element))], Vec::new());

        let mut keys = vec![
            equality(array.clone(), self.column(copy)),
            equality(value.clone(), self.column(element)),
        ];
        let side = replace(&mut join.sides[extended], Relation::Empty);
        let early = take_applicable(&mut keys, [&side, &pairs]);
        join.sides[extended] = Relation::join([side, pairs], INNER, early, None);
        join.conditions.extend(keys);
        Ok(())
    }
}
