//! Plans CREATE INDEX, and derives the compared values of an index's columns.

use super::collate::ordered_column;
use super::types::{cast, comparable, scale};
use crate::ast::CreateIndex;
use crate::catalog::{Index, IndexColumn};
use crate::error::{Error, Result, suggestion};
use crate::expr::Expr;
use crate::expr::postgres::{TEXTUAL, is_number, is_timestamp};
use crate::plan::Plan;
use crate::plan::index::{KeyColumn, column_position};
use crate::planner::Planner;
use crate::types::Type;

/// The type as which a query reads a column of type `ty` that is stored as `stored`. It then casts
/// the value to `ty`, for example from text.
pub(super) fn read_type<'a>(ty: &'a Type, stored: &'a Type, is_view: bool) -> &'a Type {
    let keeps_value = is_timestamp(ty.item_or_self())
        || ty.is_numeric() && (scale(ty) == scale(stored) || !is_view)
        || TEXTUAL.contains(ty)
        || matches!(ty, Type::Array(item) if TEXTUAL.contains(item));
    if keeps_value { ty } else { stored }
}

impl Index {
    /// The columns of the index's keys, for the plan of its view.
    pub(crate) fn key_columns(&self, plan: &Plan) -> Result<Vec<KeyColumn>> {
        let view = plan.sink.as_ref().expect("a view has a table");
        let operators = plan.pipeline.view().expect("a view has operators");
        let key_column = |IndexColumn { name, direction }: &IndexColumn| {
            let (Some(position), Some(stored)) = (column_position(view, name), view.column(name))
            else {
                let hint = suggestion(name, view.columns.iter().map(|it| it.name.as_str()));
                return Err(Error::new(format!(
                    "The view {} has no column {name}.{hint}",
                    view.name
                )));
            };

            let ty = plan.view_column_type(name).unwrap_or(&stored.ty);
            let read_type = read_type(ty, &stored.ty, true);
            let value = cast(Expr::column(position, name, read_type.clone()), ty)
                .and_then(|value| comparable(vec![value]))
                .ok()
                .filter(|_| !has_converted_elements(ty))
                .ok_or_else(|| {
                    Error::new(format!("The column {name} has the type {ty}, which has no index."))
                })?
                .remove(0);
            let value = ordered_column(value, operators, position);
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
    /// Plans CREATE INDEX, without regard to IF NOT EXISTS.
    pub fn plan_index(&self, create: &CreateIndex) -> Result<Index> {
        let view = &create.view.text;
        if !self.catalog.collection(view).is_some_and(|source| source.is_view) {
            let message = format!(
                "There is no materialized view {view}, and only a view can have an index. SHOW \
                 VIEWS lists them."
            );
            return Err(Error::at(create.view.position, message));
        }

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

        // During a switch, the view has no query, and the catalog refuses the index.
        if let Some(query) = self.catalog.materializer(view) {
            index.check_plan(&query.plan)?;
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
