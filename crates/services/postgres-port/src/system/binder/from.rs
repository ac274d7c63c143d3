//! Binds FROM and WHERE into nested loops. A condition is tested as soon as its columns are known,
//! and an equality finds its rows through an index.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use headwater_sql::Value;
use headwater_sql::ast::JoinKind;
use headwater_sql::ast::view::{Alias, ColumnAlias, Expr, ExprKind, FromItem, TableFunction};

use super::expr::no_function;
use super::{
    Binder, Entry, NAMED_ROWS_SLOT, Origin, Plan, Produce, Typed, get_all, renamed, unsupported,
};
use crate::error::{Error, Result, state};
use crate::system::casts::KEYWORDS;
use crate::system::casts::text_array;
use crate::system::catalog::{Catalog, Row, Rows, Table, find_table, get_or_try_init};
use crate::types::{Column, Type};

/// One loop: a relation, and how it joins those before it.
pub(super) struct Step<'a> {
    catalog: &'a Catalog<'a>,
    produce: Produce<'a>,
    table: Option<&'static Table>,
    /// The slot of each column.
    slots: Vec<usize>,
    /// The first slot that belongs to this step or a later one.
    first_slot: usize,
    is_left: bool,
    is_correlated: bool,
    on: Vec<Typed<'a>>,
    filters: Vec<Typed<'a>>,
    /// A column, and the value that it has in all rows that matter.
    probe: Option<(usize, Typed<'a>)>,
    rows: OnceCell<Rows>,
    index: OnceCell<BTreeMap<Value, Rows>>,
}

/// A relation of FROM, and how it joins those before it.
struct Join<'q> {
    /// A join here is one in parentheses.
    item: &'q FromItem,
    is_left: bool,
    on: Option<&'q Expr>,
    using: &'q [ColumnAlias],
}

/// The relations of an item of FROM, from left to right.
fn joins(mut item: &FromItem) -> Result<Vec<Join<'_>>> {
    let mut joins = Vec::new();
    while let FromItem::Join { sides, kind, on, using } = item {
        let (JoinKind::Inner | JoinKind::Left, Some(using)) = (kind, using) else {
            return Err(unsupported("RIGHT, FULL and NATURAL joins"));
        };
        let is_left = *kind == JoinKind::Left;
        joins.push(Join { item: &sides[1], is_left, on: on.as_deref(), using });
        item = &sides[0];
    }

    joins.push(Join { item, is_left: false, on: None, using: &[] });
    joins.reverse();
    Ok(joins)
}

/// A bound expression, and the last slot of FROM that it reads.
type Side<'a> = (Typed<'a>, usize);

/// A bound conjunct.
struct Condition<'a> {
    test: Typed<'a>,
    /// The last slot of FROM that it reads.
    last_read: usize,
    /// For each side of an equality that is a column: its slot, and the other side with the last
    /// slot that it reads.
    equalities: Vec<(usize, Typed<'a>, usize)>,
}

impl<'a> Step<'a> {
    fn key_column(&self) -> Option<usize> {
        self.table.and_then(Catalog::key_column)
    }

    fn choose_probe(&mut self, condition: &Condition<'a>) {
        for (slot, value, last_read) in &condition.equalities {
            if let Some(column) = self.slots.iter().position(|own| own == slot)
                && *last_read < self.first_slot
                && !self.is_correlated
                && (self.probe.is_none() || Some(column) == self.key_column())
            {
                self.probe = Some((column, value.clone()));
            }
        }
    }

    fn all_rows(&self, row: &mut Row) -> Result<&Rows> {
        get_or_try_init(&self.rows, || (self.produce)(row))
    }

    fn candidates(&self, row: &mut Row) -> Result<Rows> {
        if self.is_correlated {
            return (self.produce)(row);
        }
        let Some((column, value)) = &self.probe else {
            return self.all_rows(row).cloned();
        };
        if let Some(table) = self.table.filter(|_| self.key_column() == Some(*column)) {
            return self.catalog.rows_with_key(table, &value.get(row)?);
        }

        let index = get_or_try_init(&self.index, || {
            let mut index = BTreeMap::<Value, Rows>::new();
            for values in self.all_rows(row)?.iter() {
                let rows = Rc::make_mut(index.entry(values[*column].clone()).or_default());
                rows.push(self.catalog.keep(values.clone())?);
            }
            Ok(index)
        })?;
        // Without rows, the value is not needed, and so must not fail.
        if index.is_empty() {
            return Ok(Rows::default());
        }
        Ok(index.get(&value.get(row)?).cloned().unwrap_or_default())
    }
}

fn all_hold(conditions: &[Typed<'_>], row: &mut Row) -> Result<bool> {
    conditions.iter().try_fold(true, |holds, condition| Ok(holds && condition.holds(row)?))
}

/// Calls `visit` for each row of the joins.
pub(super) fn scan(
    steps: &[Step<'_>],
    row: &mut Row,
    visit: &mut dyn FnMut(&mut Row) -> Result<()>,
) -> Result<()> {
    // Tools join the columns of all relations with an empty catalog, such as that of constraints.
    for step in steps.iter().skip(1) {
        let is_cheap = !step.is_correlated && step.key_column().is_none();
        if is_cheap && !step.is_left && step.all_rows(row)?.is_empty() {
            return Ok(());
        }
    }
    scan_loops(steps, row, visit)
}

fn scan_loops(
    steps: &[Step<'_>],
    row: &mut Row,
    visit: &mut dyn FnMut(&mut Row) -> Result<()>,
) -> Result<()> {
    let Some((step, later)) = steps.split_first() else { return visit(row) };
    let mut has_match = false;
    for values in step.candidates(row)?.iter() {
        step.catalog.count_steps(1 + values.len() / 16)?;
        step.slots.iter().zip(values).for_each(|(slot, value)| row[*slot] = value.clone());
        if all_hold(&step.on, row)? {
            has_match = true;
            if all_hold(&step.filters, row)? {
                scan_loops(later, row, visit)?;
            }
        }
    }

    if step.is_left && !has_match {
        step.catalog.count_steps(1 + step.slots.len() / 16)?;
        step.slots.iter().for_each(|slot| row[*slot] = Value::Null);
        if all_hold(&step.filters, row)? {
            scan_loops(later, row, visit)?;
        }
    }
    Ok(())
}

impl<'a> Binder<'a> {
    /// Binds FROM and WHERE, and adds the columns to the innermost scope.
    pub(super) fn from(
        &mut self,
        items: &[FromItem],
        filter: Option<&Expr>,
    ) -> Result<Vec<Step<'a>>> {
        let mut steps = Vec::new();
        for item in items {
            for join in joins(item)? {
                steps.push(self.join(join)?);
            }
        }
        if steps.is_empty() {
            let produce: Produce<'a> = Rc::new(|_| Ok(Rc::new(vec![Vec::new()])));
            steps.push(self.step(produce, Vec::new(), self.slot_count));
        }

        let end = self.slot_count;
        for conjunct in filter.into_iter().flat_map(Expr::conjuncts) {
            let condition = self.condition(conjunct, end)?;
            // WHERE also rejects the NULLs of a left join, so its equalities can choose the rows.
            steps.iter_mut().for_each(|step| step.choose_probe(&condition));
            let index = steps.iter().rposition(|step| step.first_slot <= condition.last_read);
            steps[index.unwrap_or(0)].filters.push(condition.test);
        }
        Ok(steps)
    }

    /// The slots from `end` on are those of the expression's own subqueries.
    fn side(
        &mut self,
        end: usize,
        bind: impl FnOnce(&mut Self) -> Result<Typed<'a>>,
    ) -> Result<Side<'a>> {
        let mark = self.reads.len();
        let bound = bind(self)?;
        Ok((bound, self.reads_since(mark).filter(|it| *it < end).max().unwrap_or(0)))
    }

    fn condition(&mut self, conjunct: &Expr, end: usize) -> Result<Condition<'a>> {
        if let (ExprKind::Operator("="), [left, right]) = (&conjunct.kind, &conjunct.args[..]) {
            let left = self.side(end, |binder| binder.expr(left))?;
            let right = self.side(end, |binder| binder.expr(right))?;
            return self.equality(left, right);
        }

        let (test, last_read) = self.side(end, |binder| binder.predicate(conjunct))?;
        Ok(Condition { test, last_read, equalities: Vec::new() })
    }

    fn equality(&mut self, left: Side<'a>, right: Side<'a>) -> Result<Condition<'a>> {
        let last_reads = [left.1, right.1];
        let sides = self.comparable(vec![left.0, right.0])?;
        let equality = |side: usize| match sides[side].origin {
            Origin::Slot(slot) => Some((slot, sides[1 - side].clone(), last_reads[1 - side])),
            _ => None,
        };
        let equalities = (0..2).filter_map(equality).collect();
        let last_read = last_reads[0].max(last_reads[1]);
        Ok(Condition { test: self.operator("=", sides)?, last_read, equalities })
    }

    fn step(&self, produce: Produce<'a>, slots: Vec<usize>, first_slot: usize) -> Step<'a> {
        Step {
            catalog: self.catalog,
            produce,
            table: None,
            slots,
            first_slot,
            is_left: false,
            is_correlated: false,
            on: Vec::new(),
            filters: Vec::new(),
            probe: None,
            rows: OnceCell::new(),
            index: OnceCell::new(),
        }
    }

    fn join(&mut self, Join { item, is_left, on, using }: Join<'_>) -> Result<Step<'a>> {
        let (mark, first_slot) = (self.reads.len(), self.slot_count);
        let mut table = None;
        let declared = match item {
            FromItem::Join { .. } => None,
            FromItem::Subquery { query, alias, .. } => Some((self.query(query)?, alias)),
            FromItem::Lateral(query, alias) => Some((self.query(query)?, alias)),
            FromItem::Function(function) => Some((self.table_function(function)?, &function.alias)),
            FromItem::Input(input, alias) => {
                let plan;
                (plan, table) = self.table(input.schema.as_deref(), &input.name.text)?;
                Some((plan, alias))
            }
        };
        let (relation, (produce, slots)) = match declared {
            Some((plan, alias)) => (alias.name.as_str(), self.declare(plan, alias, table)?),
            None => ("", self.nested(|binder| binder.enclosed_joins(item))?),
        };

        let is_correlated = self.reads_since(mark).any(|slot| slot < first_slot);
        let mut step =
            Step { table, is_left, is_correlated, ..self.step(produce, slots, first_slot) };
        let end = self.slot_count;
        let mut conditions = Vec::new();
        for conjunct in on.into_iter().flat_map(Expr::conjuncts) {
            conditions.push(self.condition(conjunct, end)?);
        }
        for name in using {
            conditions.push(self.merge(&name.text, relation, end)?);
        }

        for condition in conditions {
            step.choose_probe(&condition);
            step.on.push(condition.test);
        }
        Ok(step)
    }

    /// Merges a column of USING in `relation` into the earlier one, and returns their equality.
    fn merge(&mut self, name: &str, relation: &str, end: usize) -> Result<Condition<'a>> {
        let scope = self.scopes.last_mut().expect("FROM is in a SELECT");
        let count = scope.iter().filter(|entry| entry.name == name && !entry.is_merged).count();
        let own = scope.iter_mut().rfind(|entry| entry.name == name && entry.relation == relation);
        let Some(own) = own.filter(|_| count == 2) else {
            let message = format!("Each side of USING must have one column {name}.");
            return Err(Error::new(state::UNDEFINED_COLUMN, message));
        };
        own.is_merged = true;

        let left = self.side(end, |binder| binder.column(None, name))?;
        let right = self.side(end, |binder| binder.column(Some(relation), name))?;
        self.equality(left, right)
    }

    /// Gives the columns of a relation slots and names.
    fn declare(
        &mut self,
        plan: Plan<'a>,
        alias: &Alias,
        table: Option<&Table>,
    ) -> Result<(Produce<'a>, Vec<usize>)> {
        let mut slots = Vec::new();
        for Column { name, ty, .. } in renamed(plan.columns, alias)? {
            let (relation, slot) = (alias.name.clone(), self.new_slot());
            let table_oid = table.and_then(|table| table.oid);
            let entry = Entry { relation, name, ty, slot, is_merged: false, table_oid };
            slots.push(entry.slot);
            self.scopes.last_mut().expect("FROM is in a SELECT").push(entry);
        }
        Ok((plan.produce, slots))
    }

    fn enclosed_joins(&mut self, joins: &FromItem) -> Result<(Produce<'a>, Vec<usize>)> {
        let steps = self.from(std::slice::from_ref(joins), None)?;
        let slots = Vec::from_iter(steps.iter().flat_map(|step| &step.slots).copied());
        let (catalog, own) = (self.catalog, slots.clone());

        let produce = move |row: &mut Row| {
            let mut rows = Vec::new();
            scan(&steps, row, &mut |row| {
                rows.push(catalog.keep(own.iter().map(|slot| row[*slot].clone()).collect())?);
                Ok(())
            })?;
            Ok(Rc::new(rows))
        };
        Ok((Rc::new(produce), slots))
    }

    fn table(
        &mut self,
        schema: Option<&str>,
        name: &str,
    ) -> Result<(Plan<'a>, Option<&'static Table>)> {
        if let Some(named) = self.named.iter().rfind(|it| schema.is_none() && it.name == name) {
            let (columns, rows) = (named.columns.clone(), Rc::clone(&named.rows));
            self.reads.push((NAMED_ROWS_SLOT, false));
            return Ok((
                Plan { columns, produce: Rc::new(move |_| Ok(rows.borrow().clone())) },
                None,
            ));
        }

        let table = find_table(schema, name).ok_or_else(|| {
            Error::new(state::UNDEFINED_TABLE, format!("There is no system relation {name}."))
        })?;
        let catalog = self.catalog;
        let produce = Rc::new(move |_: &mut Row| catalog.rows(table));
        Ok((Plan { columns: table.columns.clone(), produce }, Some(table)))
    }

    fn table_function(&mut self, function: &TableFunction) -> Result<Plan<'a>> {
        let TableFunction { call, has_ordinality, alias, .. } = function;
        let ExprKind::Call(name) = &call.kind else {
            return Err(unsupported("this expression in FROM"));
        };

        let (name, args) = (&*name.to_ascii_lowercase(), self.exprs(&call.args)?);
        let (mut columns, mut sets) = (Vec::new(), Vec::new());
        for (name, values, ty) in self.result_columns(name, args)? {
            columns.push(Column::new(name.unwrap_or(&alias.name), ty));
            sets.push(values);
        }

        columns.extend(has_ordinality.then(|| Column::new("ordinality", Type::INT8)));
        let catalog = self.catalog;
        let produce = move |row: &mut Row| {
            let sets = get_all(&sets, row)?;
            let sets = Vec::from_iter(sets.iter().map(|set| set.as_slice().unwrap_or_default()));
            let rows = (0..sets.iter().map(|set| set.len()).max().unwrap_or(0)).map(|index| {
                let values = sets.iter().map(|set| set.get(index).cloned().into());
                catalog.keep(values.chain([Value::BigInt(index as i64 + 1)]).collect())
            });
            rows.collect::<Result<_>>().map(Rc::new)
        };
        Ok(Plan { columns, produce: Rc::new(produce) })
    }

    /// For each column of a function in FROM: its own name, an array of its values, and their type.
    fn result_columns(
        &mut self,
        name: &str,
        args: Vec<Typed<'a>>,
    ) -> Result<Vec<(Option<&'static str>, Typed<'a>, Type)>> {
        match (name, &args[..]) {
            ("unnest", [_, _, ..]) => {
                let column =
                    |array: &Typed<'a>| Some((Some("unnest"), array.clone(), array.ty.element()?));
                args.iter()
                    .map(column)
                    .collect::<Option<_>>()
                    .ok_or_else(|| no_function(name, &args))
            }
            ("pg_options_to_table", [options]) => {
                let options = self.coerce(options.clone(), text_array())?;
                let column = |(index, name)| {
                    let parts = self.strict(text_array(), vec![options.clone()], move |_, args| {
                        let options = args[0].as_slice().unwrap_or_default().iter();
                        Ok(Value::array(options.map(|option| {
                            option.as_str().and_then(|it| it.splitn(2, '=').nth(index)).into()
                        })))
                    });
                    (Some(name), parts, Type::TEXT)
                };
                Ok(["option_name", "option_value"].into_iter().enumerate().map(column).collect())
            }
            ("pg_get_keywords", []) => {
                let words = Value::array(KEYWORDS.split(' ').map(Value::from));
                let words = Typed::new(text_array(), move |_| Ok(words.clone()));
                Ok(vec![(Some("word"), words, Type::TEXT)])
            }
            _ if let Some((values, ty)) = self.set_function(name, &args)? => {
                Ok(vec![(None, values, ty)])
            }
            _ => {
                let value = self.call(name, args)?;
                let ty = value.ty;
                Ok(vec![(None, Typed::new(ty, move |row| Ok(Value::array([value.get(row)?]))), ty)])
            }
        }
    }
}
