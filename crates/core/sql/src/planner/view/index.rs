//! Plans CREATE INDEX, and derives the compared values of an index's columns.

use headwater_topology::Part;

use super::collate::ordered_column;
use super::types::{cast, comparable, scale};
use crate::ast::CreateIndex;
use crate::catalog::{Index, IndexColumn};
use crate::collection::{Capture, Collection, Column};
use crate::error::{Error, Result, suggestion};
use crate::expr::Expr;
use crate::expr::postgres::{TEXTUAL, is_number, is_timestamp};
use crate::plan::Plan;
use crate::plan::index::{KeyColumn, column_position};
use crate::planner::Planner;
use crate::types::{Field, Type};

/// The type as which a query reads a column of type `ty` that is stored as `stored`. It then casts
/// the value to `ty`, for example from text.
pub(super) fn read_type<'a>(ty: &'a Type, stored: &'a Type, is_view: bool) -> &'a Type {
    let keeps_value = is_timestamp(ty.item_or_self())
        || ty.is_numeric() && (scale(ty) == scale(stored) || !is_view)
        || TEXTUAL.contains(ty)
        || matches!(ty, Type::Array(item) if TEXTUAL.contains(item));
    if keeps_value { ty } else { stored }
}

/// The value by which a query compares the column `stored` at `position`, whose type there is `ty`.
fn compared_value(stored: &Column, position: usize, ty: &Type, is_view: bool) -> Result<Expr> {
    let name = &stored.name;
    let read = Expr::column(position, name, read_type(ty, &stored.ty, is_view).clone());
    let values = cast(read, ty).and_then(|value| comparable(vec![value])).ok();

    // The elements of a table's array can have a type or an order that only the database knows.
    let is_array = matches!(ty, Type::Array(_));
    let is_refused = if is_view { has_converted_elements(ty) } else { is_array };
    let value = values.filter(|_| !is_refused).map(|mut values| values.remove(0));
    value.ok_or_else(|| {
        Error::new(format!("The column {name} has the type {ty}, which has no index."))
    })
}

fn unknown_column(relation: &Collection, name: &str) -> Error {
    let hint = suggestion(name, relation.columns.iter().map(|it| it.name.as_str()));
    let kind = if relation.is_view { "view" } else { "table" };
    Error::new(format!("The {kind} {} has no column {name}.{hint}", relation.name))
}

impl Index {
    /// The columns of the index's keys, for the plan of its view.
    pub(crate) fn key_columns(&self, plan: &Plan) -> Result<Vec<KeyColumn>> {
        let view = plan.sink.as_ref().expect("a view has a table");
        let operators = plan.pipeline.view().expect("a view has operators");
        let key_column = |IndexColumn { name, direction }: &IndexColumn| {
            let found = column_position(view, name).zip(view.column(name));
            let (position, stored) = found.ok_or_else(|| unknown_column(view, name))?;

            let ty = plan.view_column_type(name).unwrap_or(&stored.ty);
            let value = ordered_column(
                compared_value(stored, position, ty, true)?,
                operators.column_orders.get(&position),
                operators.default_collation.as_ref(),
            );
            Ok(KeyColumn { position, value, direction: *direction })
        };
        self.columns.iter().map(key_column).collect()
    }

    /// Refuses a plan of the view that the index does not fit.
    pub(in crate::planner) fn check_plan(&self, plan: &Plan) -> Result<()> {
        let columns = self.key_columns(plan)?;
        let is_indexed = |position: &usize| columns.iter().any(|it| it.position == *position);
        let unique_key = plan.pipeline.view().and_then(|view| view.unique_key.as_ref());

        if self.is_unique && !unique_key.is_some_and(|key| key.iter().all(is_indexed)) {
            return Err(Error::new(
                "A view cannot reject a row, so a UNIQUE index must have all columns of its unique \
                 key, such as those of GROUP BY.",
            ));
        }
        Ok(())
    }
}

impl Planner<'_> {
    /// The columns of the keys of an index of a view or a captured table.
    pub(super) fn key_columns(&self, index: &Index) -> Result<Vec<KeyColumn>> {
        let table = self.catalog.require(&index.view)?;
        let Some(Capture { rules, .. }) = &table.capture else {
            let query = self.catalog.materializer(&index.view);
            let switching = || Error::new(format!("The view {} is being replaced.", index.view));
            return index.key_columns(&query.ok_or_else(switching)?.plan);
        };

        let (stored, types) = (table.row_columns(), self.zoned_types(table));
        let key_column = |IndexColumn { name, direction }: &IndexColumn| {
            let position = stored.iter().position(|column| column.name == *name);
            let position = position.ok_or_else(|| unknown_column(table, name))?;
            let value = ordered_column(
                compared_value(stored[position], position, &types[position], false)?,
                rules.column_orders.get(name),
                rules.default_collation.as_ref(),
            );
            Ok(KeyColumn { position, value, direction: *direction })
        };
        index.columns.iter().map(key_column).collect()
    }

    fn check_table_index(&self, index: &Index, table: &Collection) -> Result<()> {
        self.key_columns(index)?;
        let is_indexed = |key: &Field| index.columns.iter().any(|it| it.name == key.name);
        if index.is_unique && !table.fields(Part::Key).iter().all(is_indexed) {
            return Err(Error::new(
                "Only its database can reject a row of a table, so a UNIQUE index must have all \
                 columns of the primary key.",
            ));
        }
        Ok(())
    }

    /// Plans CREATE INDEX, without regard to IF NOT EXISTS.
    pub fn plan_index(&self, create: &CreateIndex) -> Result<Index> {
        let view = &create.view.text;
        let is_indexable = |it: &&Collection| it.is_view || self.catalog.has_copied_table(&it.name);
        let Some(relation) = self.catalog.collection(view).filter(is_indexable) else {
            let message = format!(
                "There is no materialized view {view}, and only a view or a table of a source can \
                 have an index. SHOW VIEWS lists them."
            );
            return Err(Error::at(create.view.position, message));
        };

        let columns = create.columns.iter();
        let index = Index {
            name: create.name.as_ref().map_or_else(|| self.free_name(create), |it| it.text.clone()),
            id: self.host.random(),
            view: view.clone(),
            columns: columns
                .map(|(name, direction)| IndexColumn {
                    name: name.text.clone(),
                    direction: *direction,
                })
                .collect(),
            is_unique: create.is_unique,
        };

        if let Some(query) = self.catalog.keeper(view) {
            index.check_plan(&query.plan)?;
        } else if !relation.is_view {
            self.check_table_index(&index, relation)?;
        }
        self.catalog.check_index(&index).map(|()| index)
    }

    /// The name that PostgreSQL gives an index without one.
    fn free_name(&self, create: &CreateIndex) -> String {
        let columns = Vec::from_iter(create.columns.iter().map(|(name, _)| name.text.as_str()));
        let base = format!("{}_{}_IDX", create.view.text, columns.join("_"));

        let mut names = [base.clone()].into_iter().chain((1..).map(|it| format!("{base}{it}")));
        names.find(|name| self.catalog.index(name).is_none()).expect("the names do not end")
    }
}

/// Whether a view's table can have the elements of this array in another form than its query has.
fn has_converted_elements(ty: &Type) -> bool {
    let Type::Array(item) = ty else { return false };
    let is_fraction = is_number(item) && !matches!(**item, Type::Integer | Type::BigInt);
    is_fraction || is_timestamp(item) || **item == Type::Time
}
