//! Marks the columns that a statement gives a [listed name](crate::listed_columns), and the
//! tables that it gives the name of one with an [identity](crate::identity).

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_connect_data::Result;

use super::migrations::{Before, Reporter, final_names};
use crate::ddl::{Migration, SqlMode, Statement, new_name};
use crate::history::Schemas;
use crate::identity;
use crate::schema::{Definition, TableId};
use crate::session::Session;
use crate::shadow::originals;

/// The column list that applies to a table.
struct List<'a> {
    columns: &'a [String],
    /// The value of a new mark. It is empty if the list was given after the statement.
    mark: &'a str,
}

impl Reporter<'_> {
    /// Call it after the statement has been applied to `schemas`.
    pub fn mark_replaced_columns(
        &self,
        statement: &Statement,
        sql_mode: SqlMode,
        before: &Before,
        schemas: &mut Schemas,
    ) {
        match statement {
            Statement::AlterTable(id, alterations) => {
                let new_id = new_name(alterations).unwrap_or(id);
                if let Some(old) = before.definitions.get(id) {
                    let migration =
                        Migration { old, alterations, sql_mode, has_explicit_defaults: true };
                    self.mark_renamed(new_id, &migration, schemas);
                }
                self.mark_other_table(new_id, id, before, schemas);
            }
            Statement::RenameTables(pairs) => {
                for (id, former) in final_names(pairs) {
                    self.mark_other_table(id, former, before, schemas);
                }
            }
            _ => {}
        }
    }

    /// Call it after the statement has been applied to `schemas`.
    pub fn mark_replaced_tables(
        &self,
        statement: &Statement,
        before: &Before,
        schemas: &mut Schemas,
    ) -> Result<()> {
        let arrivals = match statement {
            Statement::AlterTable(id, alterations) => {
                Vec::from_iter(new_name(alterations).map(|new| (new, Some(id))))
            }
            Statement::RenameTables(pairs) => {
                Vec::from_iter(final_names(pairs).into_iter().map(|(id, it)| (id, Some(it))))
            }
            Statement::CreateTable { id, if_missing, .. }
            | Statement::CreateTableLike { id, if_missing, .. }
                if !(*if_missing && before.definitions.contains_key(id)) =>
            {
                vec![(id, None)]
            }
            _ => Vec::new(),
        };

        let Session { settings, context, .. } = self.session;
        for (id, former) in arrivals.into_iter().filter(|(id, former)| Some(*id) != *former) {
            let Some(mark) = self.mark_of(id, former, before) else { continue };
            let Some(mut definition) = schemas.get(id).cloned() else { continue };
            Arc::make_mut(&mut definition).replaced_table = Some(mark);

            // The table may have no change for a long time, and its grants should end before.
            let outcome = identity::require_same(id, &definition, self.session);
            schemas.set(id, Some(definition));
            settings.common.isolate(outcome, id, context)?;
        }
        Ok(())
    }

    /// The identity that a table contradicts by getting the name `id`. A new table has no `former`.
    fn mark_of(&self, id: &TableId, former: Option<&TableId>, before: &Before) -> Option<String> {
        let is_shadow_of = |shadow, table: &TableId| originals(shadow).contains(&table.to_string());
        let names = match former {
            Some(former) if is_shadow_of(former, id) => {
                let common = &self.session.settings.common;
                let inherited = before.definitions.get(id)?.replaced_table.clone();
                return inherited.filter(|it| common.identity(id) == Some(it));
            }
            Some(former) if is_shadow_of(id, former) => vec![id.to_string()],
            // Another table must not become the original by way of a shadow table's name.
            Some(_) => [vec![id.to_string()], originals(id)].concat(),
            None => vec![id.to_string()],
        };

        let identity = names.iter().find_map(|name| self.session.settings.common.identity(name))?;
        (!self.precedes(identity)).then(|| identity.to_owned())
    }

    fn precedes(&self, version: &str) -> bool {
        identity::precedes(version, (self.file, self.offset), &self.session.server)
    }

    /// A shadow table has the list of its original, whose place it takes later.
    fn list(&self, id: &TableId) -> Option<List<'_>> {
        let lists = &self.session.settings.common.captured_columns;
        std::iter::once(id.to_string()).chain(originals(id)).find_map(|table| {
            let baseline = lists.baseline(&table)?;
            let is_earlier = self.precedes(&baseline.version);
            let mark = if is_earlier { "" } else { &baseline.version };
            Some(List { columns: lists.list(&table), mark })
        })
    }

    fn mark_renamed(&self, id: &TableId, migration: &Migration<'_>, schemas: &mut Schemas) {
        let Some(list) = self.list(id) else { return };
        let Some(new) = schemas.get(id) else { return };

        let mut marks = BTreeMap::new();
        for name in list.columns.iter().filter(|name| new.position(name).is_some()) {
            let Some(index) = migration.source_of(name) else { continue };
            let former = &migration.old.columns[index].name;
            let mark = match list.columns.contains(former) {
                true => migration.old.replaced_columns.get(former).cloned(),
                false => Some(list.mark.to_owned()),
            };
            marks.extend(mark.map(|mark| (name.clone(), mark)));
        }
        set_marks(id, marks, schemas);
    }

    /// Marks all listed columns of a table that had the name `former`, unless it is the shadow table
    /// of an online schema change. That one keeps its own marks, and gets those of its original.
    fn mark_other_table(
        &self,
        id: &TableId,
        former: &TableId,
        before: &Before,
        schemas: &mut Schemas,
    ) {
        let Some(list) = self.list(id).filter(|_| id != former) else { return };
        let Some(new) = schemas.get(id) else { return };

        let mut marks = new.replaced_columns.clone();
        if originals(former).contains(&id.to_string()) {
            let original = before.definitions.get(id);
            marks.extend(original.into_iter().flat_map(|it| it.replaced_columns.clone()));
        } else {
            marks.extend(list.columns.iter().map(|name| (name.clone(), list.mark.to_owned())));
        }

        marks.retain(|name, _| new.position(name).is_some());
        set_marks(id, marks, schemas);
    }
}

fn set_marks(id: &TableId, replaced_columns: BTreeMap<String, String>, schemas: &mut Schemas) {
    let marked = schemas.get(id).map(|it| Definition { replaced_columns, ..Definition::clone(it) });
    schemas.set(id, marked.map(Arc::new));
}
