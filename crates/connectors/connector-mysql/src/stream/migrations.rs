//! Reports a gap when a statement in the binlog changes a captured table's rows without row events,
//! or moves its keys to other partitions.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_change_events::ColumnRules;
use headwater_change_events::gaps::{self, ColumnChange};
use headwater_connect_data::Result;
use headwater_connector_api::gaps::{Gap, Repair};

use crate::ddl::{Alteration, Migration, SqlMode, Statement, new_name};
use crate::history::Schemas;
use crate::schema::{Column, Definition, TableId};
use crate::server::Connection;
use crate::session::Session;
use crate::shadow::{is_shadow_table, originals};
use crate::table::Table;

/// The tables that a statement concerns, with their definitions before it.
pub struct Before {
    pub definitions: BTreeMap<TableId, Arc<Definition>>,
    pub replaced: Vec<TableId>,
}

impl Before {
    pub fn new(statement: &Statement, schemas: &Schemas) -> Self {
        let known = |id: TableId| Some((id.clone(), schemas.get(&id)?.clone()));
        Self {
            definitions: statement.targets().into_iter().filter_map(known).collect(),
            replaced: schemas.replaced_by(statement),
        }
    }
}

/// Reports the gaps at one position of the binlog.
pub struct Reporter<'a> {
    pub session: &'a Session,
    pub file: &'a str,
    pub offset: u64,
}

impl Reporter<'_> {
    pub fn report(&self, gap: Gap) {
        self.session.context.report_gap(gap.at(format_args!("{}:{}", self.file, self.offset)));
    }

    /// Whether the table's topic is expected to follow its rows. That of a shadow table is not.
    fn follows(&self, id: &TableId) -> bool {
        !id.is_database() && self.session.settings.captures(id) && !is_shadow_table(id)
    }

    /// Reports the gaps of a statement that has been applied to `schemas`.
    pub async fn statement(
        &self,
        statement: &Statement,
        sql_mode: SqlMode,
        before: &Before,
        schemas: &Schemas,
    ) -> Result<()> {
        self.replacements(statement, before);
        for (id, old) in before.definitions.iter().filter(|(id, _)| self.follows(id)) {
            if let Some(new) = schemas.get(id) {
                self.compare_keys(id, old, new)?;
            }
        }

        match statement {
            Statement::AlterTable(id, alterations) => {
                let new_id = new_name(alterations).unwrap_or(id);
                self.unlogged_rows(id, alterations);
                let Some((old, new)) = before.definitions.get(id).zip(schemas.get(new_id)) else {
                    self.unknown_effect(new_id);
                    return Ok(());
                };

                let has_explicit_defaults =
                    self.session.server.variable("explicit_defaults_for_timestamp") != "OFF";
                let migration = Migration { old, alterations, sql_mode, has_explicit_defaults };
                for column in &new.columns {
                    if let Some(index) = migration.source_of(&column.name) {
                        let former = &old.columns[index].name;
                        self.require_hidden((id, former), (new_id, &column.name))?;
                    }
                }
                if id == new_id && self.follows(id) {
                    let outcome = self.columns(id, &migration, (old, new)).await;
                    self.session.settings.common.isolate(outcome, id, &self.session.context)?;
                }
            }
            Statement::RenameTables(pairs) => {
                for (id, former) in final_names(pairs) {
                    for column in schemas.get(id).iter().flat_map(|it| &it.columns) {
                        self.require_hidden((former, &column.name), (id, &column.name))?;
                    }
                }
            }
            Statement::CreateTableLike { id, original, .. } if self.follows(id) => {
                self.warn_of_unmasked_copy(id, original, schemas);
            }
            // The log has CREATE TABLE … SELECT as a list of columns, without the selected table.
            Statement::CreateTable { id, .. }
                if self.follows(id) && self.session.settings.common.restricts_columns() =>
            {
                for original in tables_with_same_columns(id, schemas) {
                    self.warn_of_unmasked_copy(id, original, schemas);
                }
            }
            Statement::Unparsed(id) => self.unknown_effect(id),
            _ => {}
        }
        Ok(())
    }

    /// Reports the tables that a statement drops, renames, replaces or creates again.
    fn replacements(&self, statement: &Statement, before: &Before) {
        let exists = |id: &TableId| match statement {
            Statement::RenameTables(pairs) => final_names(pairs).contains_key(id),
            Statement::AlterTable(_, alterations) => new_name(alterations) == Some(id),
            _ => matches!(
                statement,
                Statement::CreateTable { .. } | Statement::CreateTableLike { .. }
            ),
        };
        let replaced = |id: &TableId| {
            let cause = format!(
                "Another table has taken the name {id}. The rows that this removed or added have \
                 no events."
            );
            gaps::removed_rows(id, cause)
        };
        // A table that was dropped earlier has left its rows in the topic.
        let was_removed = |id: &TableId| {
            let removal = gaps::removed(id).id();
            let gaps = self.session.context.gaps();
            gaps.iter().any(|it| it.id == removal && it.gap.repair == Repair::Manual)
        };

        let mut tables = [statement.targets(), before.replaced.clone()].concat();
        tables.sort();
        tables.dedup();
        for id in tables.iter().filter(|id| self.follows(id)) {
            let is_replaced = before.replaced.contains(id);
            let is_temporary_name = matches!(statement, Statement::RenameTables(pairs)
                if final_names(pairs).values().all(|first| *first != id));
            match exists(id) {
                true if is_replaced || was_removed(id) => self.report(replaced(id)),
                false if is_replaced && !is_temporary_name => self.report(gaps::removed(id)),
                _ => {}
            }
        }
    }

    fn unlogged_rows(&self, id: &TableId, alterations: &[Alteration]) {
        for alteration in alterations {
            let Alteration::UnloggedRows { other } = alteration else { continue };
            for table in [id].into_iter().chain(other).filter(|table| self.follows(table)) {
                let cause = format!(
                    "ALTER TABLE has removed or replaced rows of {table} without events, for \
                     example those of a partition of {id}."
                );
                self.report(gaps::missed_changes(table, cause));
            }
        }
    }

    fn unknown_effect(&self, id: &TableId) {
        if self.follows(id) {
            let cause = format!(
                "The connector cannot tell how a statement has altered {id}, so its existing rows \
                 may have values that no event has."
            );
            self.report(gaps::missed_changes(id, cause));
        }
    }

    /// Reports DDL that has changed a table from `old` to `new` without being in the binlog.
    pub fn unlogged_ddl(
        &self,
        id: &TableId,
        old: &Arc<Definition>,
        new: &Arc<Definition>,
    ) -> Result<()> {
        if !self.follows(id) {
            return Ok(());
        }
        let cause = format!(
            "The table {id} was altered by a statement that is not in the binary log. Its rows may \
             have values that no event has, and events since then may be wrong."
        );
        self.report(gaps::missed_changes(id, cause));
        self.compare_keys(id, old, new)
    }

    fn compare_keys(
        &self,
        id: &TableId,
        old: &Arc<Definition>,
        new: &Arc<Definition>,
    ) -> Result<()> {
        let key = |definition: &Arc<Definition>| {
            Table::new(id.clone(), definition.clone(), self.session).map(|it| it.key_fingerprint())
        };
        if old == new {
            return Ok(());
        }

        // The key of a stopped table is not known, so it counts as another one.
        let Session { settings, context, .. } = self.session;
        let former = settings.common.isolate(key(old), id, context)?;
        let present = settings.common.isolate(key(new), id, context)?;
        if present.is_some() && former != present {
            self.report(gaps::keys_moved(id));
        }
        Ok(())
    }

    async fn columns(
        &self,
        id: &TableId,
        migration: &Migration<'_>,
        (old, new): (&Arc<Definition>, &Arc<Definition>),
    ) -> Result<()> {
        let before = Table::new(id.clone(), old.clone(), self.session)?;
        let after = Table::new(id.clone(), new.clone(), self.session)?;
        let change = |(index, column)| {
            let representation = after.representation(index)?;
            migration.change_of(column).or_else(|| {
                let source = migration.source_of(&column.name)?;
                (before.representation(source) != Some(representation))
                    .then(|| ColumnChange::Converted(column.name.clone()))
            })
        };
        let changes = Vec::from_iter(new.columns.iter().enumerate().filter_map(change));

        // Each row that an empty table once had has a delete event, or a gap of its own.
        if !changes.is_empty() && !self.is_empty(id).await? {
            self.report(gaps::altered(id, &changes));
        }
        Ok(())
    }

    /// Whether the table is known to have no rows now. It may be locked, or gone.
    async fn is_empty(&self, id: &TableId) -> Result<bool> {
        let mut connection = Connection::open(&self.session.settings).await?;
        connection.run("SET lock_wait_timeout = 1").await?;
        let rows = connection.rows::<1>(&format!("SELECT 1 FROM {} LIMIT 1", id.quoted())).await;
        Ok(rows.is_ok_and(|rows| rows.is_empty()))
    }

    /// Warns if a new table may become a copy of `original`, without that table's rules.
    fn warn_of_unmasked_copy(&self, id: &TableId, original: &TableId, schemas: &Schemas) {
        let Session { settings, context, .. } = self.session;
        for Column { name, .. } in schemas.get(id).iter().flat_map(|it| &it.columns) {
            if settings.common.hides(original, name) && !settings.common.hides(id, name) {
                context.warn(format!(
                    "The table {id} was created like {original}, whose column {name} is excluded \
                     or masked. Its own events have that column in clear."
                ));
            }
        }
    }

    /// Fails if a rename has taken a column of a captured table out of its mask or exclusion.
    fn require_hidden(&self, old: (&TableId, &str), new: (&TableId, &str)) -> Result<()> {
        // A shadow table takes the place of its original later.
        if old == new || !(self.session.settings.captures(new.0) || is_shadow_table(new.0)) {
            return Ok(());
        }
        let [former, present] = [old, new].map(|(id, column)| {
            ColumnRules::new(&self.session.settings.common, id, &originals(id), &[column])
        });
        present.require_hidden_after_rename(new.1, &former, old.1)
    }
}

fn tables_with_same_columns<'a>(id: &TableId, schemas: &'a Schemas) -> Vec<&'a TableId> {
    let Some(table) = schemas.get(id) else { return Vec::new() };
    let is_same = |other: &Definition| {
        other.columns.iter().map(|it| &it.name).eq(table.columns.iter().map(|it| &it.name))
    };
    schemas.iter().filter(|(_, other)| is_same(other)).map(|(other, _)| other).collect()
}

/// Maps each name that is in use after a RENAME TABLE statement to its table's name before it.
pub fn final_names(pairs: &[(TableId, TableId)]) -> BTreeMap<&TableId, &TableId> {
    let mut names = BTreeMap::new();
    for (old, new) in pairs {
        let first = names.remove(old).unwrap_or(old);
        names.insert(new, first);
    }
    names
}
