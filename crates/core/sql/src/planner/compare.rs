//! Decides whether a statement defines what the catalog has, for `headwater apply`.
//!
//! A stored plan is never compared with a new one, because a later planner may plan the same text
//! in another way. Instead, this planner plans the stored statement and the new one, and compares
//! those two plans.

use super::{Planned, Planner, Prepared};
use crate::ast::{Create, Name, Query, Statement};
use crate::catalog::{Catalog, Change, PersistentQuery, Switch, TopicState};
use crate::collection::Collection;
use crate::error::{Error, Result};
use crate::parser::parse;

impl Create {
    /// The statement without OR REPLACE and IF NOT EXISTS, which do not change what it defines.
    #[must_use]
    pub fn plain(&self) -> Create {
        Create { or_replace: false, if_not_exists: false, ..self.clone() }
    }
}

impl Catalog {
    /// The CREATE of a stream, table or view, as it was last written.
    pub fn stored_statement(&self, source: &Collection) -> Option<Create> {
        let query = self.materializer(&source.name);
        let namespace = query.map_or(self.into(), |query| self.namespace_of(&query.properties));
        match parse(self.statement_of(source), namespace) {
            Ok(Statement::Create(create)) => {
                let name = Name { text: source.name.clone(), position: create.name.position };
                Some(Create { name, ..create.plain() })
            }
            _ => None,
        }
    }

    /// Completes the replacements of views in a copy of the catalog.
    pub fn complete_replacements(&mut self) -> Result<()> {
        let next = self.queries().filter(|query| query.replacement.is_some());

        for id in Vec::from_iter(next.map(|query| query.id.clone())) {
            let switch =
                Switch { server: String::new(), attempt: 0, earlier_application: String::new() };
            let start = TopicState { id: String::new(), end_offsets: Vec::new() };
            self.apply(&Change::SwitchView(id.clone(), switch).into())?;
            self.apply(&Change::ReplaceView(id, start).into())?;
        }
        Ok(())
    }
}

fn created(prepared: &Prepared) -> &Collection {
    match &prepared.command.change {
        Change::Create { source, .. } => source,
        _ => unreachable!("the name is free, so CREATE replaces nothing"),
    }
}

fn column_names(source: &Collection) -> Vec<&str> {
    source.columns.iter().map(|column| column.name.as_str()).collect()
}

/// Whether two plans compute the same rows and write them to the same place.
fn has_same_result(left: Option<&PersistentQuery>, right: Option<&PersistentQuery>) -> bool {
    left.map(|it| (&it.plan.pipeline, &it.plan.sink))
        == right.map(|it| (&it.plan.pipeline, &it.plan.sink))
}

impl Planner<'_> {
    /// Whether `create` defines the stream, table or view `old`.
    pub fn is_defined_by(&self, old: &Collection, create: &Create) -> Result<bool> {
        let create = create.plain();
        let Some(stored) = self.catalog.stored_statement(old) else { return Ok(false) };
        if create.view.is_some() != old.is_view {
            return Ok(false);
        }

        if stored == create {
            return Ok(match old.is_view {
                // `SELECT *` has other columns after an input has changed. A view that can no
                // longer be planned keeps running, so it is no difference.
                true => !self
                    .plan_instead_of(old, create)
                    .is_ok_and(|new| column_names(created(&new)) != column_names(old)),
                false => !is_altered(old, &stored),
            });
        }

        let new = self.plan_instead_of(old, create)?;
        if stored.query.is_none() && stored.view.is_none() && is_altered(old, &stored) {
            let mut old = Collection { statement: String::new(), ..old.clone() };
            // Only a statement that creates its topic chooses `optional` fields unasked.
            old.value_format.protobuf_nulls = created(&new).value_format.protobuf_nulls;
            return Ok(*created(&new) == old);
        }

        Ok(self.plan_instead_of(old, stored).is_ok_and(|stored| {
            let has_query = new.command.query().is_some();
            let has_columns = match has_query {
                true => column_names(created(&new)) == column_names(old),
                // Inferred columns change with the topic, so the stored statement lacks them.
                false => created(&new).columns == old.columns,
            };
            has_columns
                && created(&new) == created(&stored)
                && has_same_result(new.command.query(), stored.command.query())
        }))
    }

    /// Plans a statement as if `old` did not exist. The plan has no text.
    fn plan_instead_of(&self, old: &Collection, create: Create) -> Result<Prepared> {
        if create.view.is_some() {
            return self.plan_in_place_of(old, self.catalog, create, "");
        }

        let properties = &self.properties_for(self.catalog.materializer(&old.name));
        let catalog = &self.catalog.without_collection(&old.name);
        let planner = Planner { catalog, properties, ..*self };
        match planner.plan(&Statement::Create(create), "")? {
            Planned::Command(prepared) => Ok(*prepared),
            _ => Err(Error::new("This statement has no plan.")),
        }
    }

    /// The running query that does what INSERT INTO `target` with this SELECT would do.
    pub fn find_insert(&self, target: &Name, select: &Query) -> Option<&PersistentQuery> {
        let has_target = |query: &&PersistentQuery| {
            query.plan.sink.as_ref().is_some_and(|sink| sink.name == target.text)
        };
        self.catalog.queries().filter(has_target).find(|query| {
            let Ok(Statement::InsertSelect { query: stored, .. }) =
                parse(&query.statement, self.catalog.namespace_of(&query.properties))
            else {
                return false;
            };
            let planner = Planner { properties: &self.properties_for(Some(query)), ..*self };
            let planned = |select| planner.insert_select(target, &Vec::new(), select, "").ok();
            *stored == *select
                || planned(select).zip(planned(&stored)).is_some_and(|(new, stored)| {
                    has_same_result(new.command.query(), stored.command.query())
                })
        })
    }
}

/// Whether ALTER has added columns to those that a statement lists.
pub fn is_altered(source: &Collection, stored: &Create) -> bool {
    let is_value = |role: &crate::ColumnRole| *role == crate::ColumnRole::Value;
    let listed = stored.columns.iter().filter(|column| is_value(&column.role)).count();
    listed > 0 && listed < source.columns.iter().filter(|column| is_value(&column.role)).count()
}
