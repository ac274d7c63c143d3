//! Binds one SELECT: its list of columns, and the stages between FROM and that.

use std::collections::BTreeSet;
use std::rc::Rc;

use headwater_sql::ast::view::{Expr, ExprKind, Select, SelectItem, SortKey};

use super::aggregates::{Grouping, Stages};
use super::from::scan;
use super::names::column_name;
use super::{Binder, Plan, Typed, get_all, selected, unsupported};
use crate::error::{Error, Result, state};
use crate::limits::MAX_COLUMNS;
use crate::system::catalog::Row;
use crate::types::{Column, Type};

impl<'a> Binder<'a> {
    /// Also returns the position in the rows of each sort key, and then of each key of DISTINCT ON.
    pub(super) fn select(
        &mut self,
        select: &Select,
        order: &[SortKey],
    ) -> Result<(Plan<'a>, Vec<usize>)> {
        if !select.windows.is_empty() || select.group_by.sets.len() > 1 {
            return Err(unsupported("WINDOW and grouping sets"));
        }

        self.scopes.push(Vec::new());
        let first_slot = self.slot_count;
        let steps = self.from(&select.from, select.filter.as_ref())?;
        let (own_slots, mark) = (first_slot..self.slot_count, self.reads.len());

        self.stages = Some(Stages::default());
        let (columns, mut outputs) = self.select_list(&select.items)?;
        let mut positions = Vec::new();
        for expr in order.iter().map(|(key, _)| key).chain(&select.distinct_on) {
            let position = selected(expr, &columns)?;
            positions.push(position.unwrap_or(outputs.len()));
            outputs.extend(position.is_none().then(|| self.expr(expr)).transpose()?);
        }
        let having = select.having.as_ref().map(|having| self.predicate(having)).transpose()?;
        let stages = self.stages.take().expect("a subquery restores the stages");

        let keys_mark = self.reads.len();
        let keys = select.group_by.keys.iter().map(|key| self.group_key(key, select, &columns));
        let keys = keys.collect::<Result<Vec<_>>>()?;
        let is_grouped =
            !select.group_by.sets.is_empty() || having.is_some() || stages.has_aggregates();
        if is_grouped {
            let grouped = BTreeSet::from_iter(self.reads_since(keys_mark));
            let is_loose = |(slot, is_aggregated): &(usize, bool)| {
                own_slots.contains(slot) && !is_aggregated && !grouped.contains(slot)
            };
            let scope = self.scopes.last().expect("it has been pushed");
            let mut loose = self.reads[mark..keys_mark].iter().filter(|read| is_loose(read));
            if let Some(entry) =
                loose.find_map(|(slot, _)| scope.iter().find(|it| it.slot == *slot))
            {
                let message = format!("{} must be in GROUP BY or in an aggregate.", entry.name);
                return Err(Error::new(state::GROUPING_ERROR, message));
            }
        }
        self.scopes.pop();

        let mut kept =
            BTreeSet::from_iter(self.reads_since(mark).filter(|it| own_slots.contains(it)));
        kept.extend(stages.slots());
        let grouping = is_grouped.then_some(Grouping { keys, having });
        let (catalog, kept, is_distinct) = (self.catalog, Vec::from_iter(kept), select.is_distinct);
        let width = columns.len();

        let produce = move |row: &mut Row| {
            let mut rows = Vec::new();
            scan(&steps, row, &mut |row| {
                rows.push(catalog.keep(kept.iter().map(|slot| row[*slot].clone()).collect())?);
                Ok(())
            })?;

            let (mut result, mut seen) = (Vec::new(), BTreeSet::new());
            stages.run(catalog, grouping.as_ref(), &kept, rows, row, &mut |row| {
                let values = catalog.keep(get_all(&outputs, row)?)?;
                if !is_distinct || seen.insert(values[..width].to_vec()) {
                    result.push(values);
                }
                Ok(())
            })?;
            Ok(Rc::new(result))
        };
        Ok((Plan { columns, produce: Rc::new(produce) }, positions))
    }

    fn select_list(&mut self, items: &[SelectItem]) -> Result<(Vec<Column>, Vec<Typed<'a>>)> {
        let mut list = Vec::new();
        for item in items {
            match item {
                SelectItem::Expr(expr, alias) => {
                    list.push((column_name(expr, alias.as_ref()), self.expr(expr)?));
                }
                SelectItem::All(relation) => {
                    let before = list.len();
                    for entry in self.scopes.last().expect("it has been pushed") {
                        if relation.is_none() && entry.is_merged {
                            return Err(Error::unsupported("* of a join with USING"));
                        } else if relation
                            .as_ref()
                            .is_none_or(|relation| relation.name == entry.relation)
                        {
                            self.reads.push((entry.slot, false));
                            list.push((entry.name.clone(), Typed::slot(entry.slot, entry.ty)));
                        }
                    }
                    if list.len() == before {
                        return Err(Error::new(state::UNDEFINED_TABLE, "No relation matches a *."));
                    }
                }
            }

            if list.len() > MAX_COLUMNS {
                let message = format!("A result can have at most {MAX_COLUMNS} columns.");
                return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
            }
        }
        Ok(list.into_iter().map(|(name, expr)| (Column::new(name, expr.ty), expr)).unzip())
    }

    fn group_key(&mut self, key: &Expr, select: &Select, columns: &[Column]) -> Result<Typed<'a>> {
        // Unlike in ORDER BY, a name is first that of an input column.
        let scope = self.scopes.last().expect("it has been pushed");
        let is_in_scope = |name: &str| scope.iter().any(|it| it.name == name);
        let is_input = matches!(&key.kind, ExprKind::Column { name, .. } if is_in_scope(name));
        let Some(position) = selected(key, columns)?.filter(|_| !is_input) else {
            return self.expr(key);
        };

        match &select.items[..] {
            items
                if items.len() == columns.len()
                    && let SelectItem::Expr(expr, _) = &items[position] =>
            {
                self.expr(expr)
            }
            _ => Err(Error::unsupported("GROUP BY a position in a list with *")),
        }
    }

    pub(super) fn predicate(&mut self, expr: &Expr) -> Result<Typed<'a>> {
        self.expr(expr).and_then(|bound| self.coerce(bound, Type::BOOL))
    }
}
