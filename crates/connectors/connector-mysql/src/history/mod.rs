//! Tracks the definitions of all MySQL tables, applies DDL statements to them, and stores them with
//! the connector's source offsets.
//!
//! Each table definition is stored as the source offset of a separate source partition. A worker
//! without transactions does not store several offsets atomically, so each entry also holds a
//! schema version and the previous definition, and the binlog position's offset says which version
//! applies.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use headwater_change_events::partition;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{Fields, SourceOffsets};

use crate::ddl::{Alteration, Statement, new_name};
use crate::schema::{Definition, TableId};

/// The effect of a DDL statement on one table or database.
#[derive(Debug)]
pub struct TableChange {
    pub id: TableId,
    /// The type of the table's schema change: `CREATE`, `ALTER` or `DROP`.
    pub kind: &'static str,
    /// The table's definition after the DDL statement; `None` if the table was dropped or its
    /// definition is unknown.
    pub definition: Option<Arc<Definition>>,
}

#[derive(Debug, Default)]
pub struct Schemas {
    definitions: BTreeMap<TableId, Arc<Definition>>,
    version: i64,
    /// The tables whose changed definitions are not stored yet, each with its previous definition
    /// as of schema `version`.
    changed: BTreeMap<TableId, Option<Arc<Definition>>>,
    /// Tables that no longer have a definition but still have an entry in the stored schema
    /// history. Those entries are deleted with the next schema change.
    dropped: Vec<TableId>,
}

impl Schemas {
    /// Loads the table definitions of schema history version `version` from the source offsets.
    /// With `None`, starts without definitions and replaces the stored entries.
    pub fn load(offsets: &SourceOffsets, prefix: &str, version: Option<i64>) -> Result<Self> {
        let mut schemas = Self { version: version.unwrap_or_default(), ..Self::default() };
        for (partition, entry) in
            offsets.iter().filter(|(partition, _)| partition.text("server") == Some(prefix))
        {
            let (Some(database), Some(entry)) = (partition.text("database"), entry) else {
                continue;
            };
            let id = TableId::new(database, partition.text("table").unwrap_or_default(), false);
            let is_current = entry.integer("version") <= version;
            let json = entry
                .text(if is_current { "definition" } else { "previous" })
                .filter(|_| version.is_some());
            let definition: Option<Arc<Definition>> =
                json.map(serde_json::from_str).transpose().map_err(|error| {
                    ConnectError::fatal(format!(
                        "The stored definition of {id} is not valid: {error}"
                    ))
                    .with_source(error)
                })?;
            if !is_current {
                schemas.changed.insert(id.clone(), definition.clone());
            } else if definition.is_none() {
                schemas.dropped.push(id.clone());
            }
            schemas.definitions.extend(definition.map(|definition| (id, definition)));
        }
        Ok(schemas)
    }

    pub fn version(&self) -> i64 {
        self.version
    }

    /// Starts a new schema history version, and returns the changed table definitions as source
    /// offset entries, or `None` if nothing changed. Store the entries only after a binlog position
    /// that refers to the old version is durable. They must be durable before a position that
    /// refers to the new version is stored.
    pub fn take_changes(&mut self, prefix: &str) -> Option<SourceOffsets> {
        if self.changed.is_empty() {
            return None;
        }
        self.version += 1;
        let key = |id: &TableId| {
            partition(prefix).with("database", &*id.database).with("table", &*id.name)
        };
        let json = |it: &Arc<Definition>| {
            serde_json::to_string(it).expect("a definition has only strings as keys")
        };
        let mut offsets = SourceOffsets::new();
        for id in self.dropped.drain(..) {
            offsets.set(key(&id), None);
        }
        for (id, previous) in mem::take(&mut self.changed) {
            let definition = self.definitions.get(&id);
            let entry = Fields::new()
                .with("version", self.version)
                .with("definition", definition.map(json));
            offsets.set(key(&id), entry.with("previous", previous.as_ref().map(json)));
            self.dropped.extend(definition.is_none().then_some(id));
        }
        Some(offsets)
    }

    /// Whether [`Self::take_changes`] has something to store.
    pub fn has_changes(&self) -> bool {
        !self.changed.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&TableId, &Arc<Definition>)> {
        self.definitions.iter()
    }

    pub fn get(&self, id: &TableId) -> Option<&Arc<Definition>> {
        self.definitions.get(id)
    }

    pub fn tables(&self) -> impl Iterator<Item = &TableId> {
        self.definitions.keys().filter(|id| !id.is_database())
    }

    pub fn set(&mut self, id: &TableId, definition: Option<Arc<Definition>>) {
        if self.get(id) != definition.as_ref() {
            let previous = match definition {
                Some(definition) => self.definitions.insert(id.clone(), definition),
                None => self.definitions.remove(id),
            };
            self.changed.entry(id.clone()).or_insert(previous);
        }
    }

    pub fn replace(&mut self, other: &Self) {
        for id in
            self.definitions.keys().chain(other.definitions.keys()).cloned().collect::<Vec<_>>()
        {
            self.set(&id, other.get(&id).cloned());
        }
    }

    /// The tables that a DDL statement renames, drops or replaces, so that their contents change
    /// without binlog row events. Call it before [`Self::apply`].
    pub fn replaced_by(&self, statement: &Statement) -> Vec<TableId> {
        let is_known = |id: &TableId| self.definitions.contains_key(id);
        match statement {
            Statement::RenameTables(_) => statement.targets(),
            Statement::AlterTable(id, alterations)
                if new_name(alterations).is_some_and(|new| new != id) =>
            {
                statement.targets()
            }
            // Treat CREATE TABLE of an existing table as replacing it, because it can only be
            // MariaDB's CREATE OR REPLACE.
            Statement::DropTables(_)
            | Statement::CreateTable { if_missing: false, .. }
            | Statement::CreateTableLike { if_missing: false, .. } => {
                statement.targets().into_iter().filter(is_known).collect()
            }
            Statement::DropDatabase(name) => {
                let tables = self
                    .definitions
                    .keys()
                    .filter(|id| *id.database == **name && !id.is_database());
                tables.cloned().collect()
            }
            _ => Vec::new(),
        }
    }

    /// Applies a DDL statement to the table definitions, and returns the changes. A definition that
    /// cannot be derived is removed.
    pub fn apply(&mut self, statement: &Statement) -> Vec<TableChange> {
        let database = |charset: &str| {
            Some(Arc::new(Definition { charset: charset.to_owned(), ..Definition::default() }))
        };

        match statement {
            Statement::CreateDatabase { name, charset, if_missing } => {
                vec![self.create(&TableId::of_database(name), *if_missing, database(charset))]
            }
            Statement::AlterDatabase { name, charset } => {
                let id = TableId::of_database(name);
                let definition =
                    charset.as_deref().map_or_else(|| self.get(&id).cloned(), database);
                vec![self.change(&id, "ALTER", definition)]
            }
            Statement::DropDatabase(name) => {
                for id in self
                    .definitions
                    .keys()
                    .filter(|id| *id.database == **name)
                    .cloned()
                    .collect::<Vec<_>>()
                {
                    self.set(&id, None);
                }
                vec![self.change(&TableId::of_database(name), "DROP", None)]
            }
            Statement::CreateTable { id, if_missing, alterations } => {
                let empty = Definition {
                    charset: self.database_charset(id).to_owned(),
                    ..Definition::default()
                };
                vec![self.create(id, *if_missing, self.altered(id, &empty, alterations))]
            }
            Statement::CreateTableLike { id, if_missing, original } => {
                vec![self.create(id, *if_missing, self.get(original).cloned())]
            }
            Statement::AlterTable(id, alterations) => {
                let definition = self.get(id).and_then(|old| self.altered(id, old, alterations));
                self.set(id, None);
                vec![self.change(new_name(alterations).unwrap_or(id), "ALTER", definition)]
            }
            Statement::RenameTables(pairs) => {
                pairs.iter().map(|(old, new)| self.rename(old, new)).collect()
            }
            Statement::DropTables(ids) => {
                ids.iter().map(|id| self.change(id, "DROP", None)).collect()
            }
            Statement::Unparsed(id) => vec![self.change(id, "ALTER", None)],
            Statement::Truncate(_) | Statement::ChangeRows | Statement::Other => Vec::new(),
        }
    }

    /// The database's default character set; empty if unknown.
    fn database_charset(&self, id: &TableId) -> &str {
        self.get(&TableId::of_database(&id.database)).map_or("", |database| &database.charset)
    }

    fn altered(
        &self,
        id: &TableId,
        old: &Definition,
        alterations: &[Alteration],
    ) -> Option<Arc<Definition>> {
        old.altered(alterations, self.database_charset(id)).map(Arc::new)
    }

    fn create(
        &mut self,
        id: &TableId,
        if_missing: bool,
        definition: Option<Arc<Definition>>,
    ) -> TableChange {
        let existing = self.get(id).filter(|_| if_missing).cloned();
        self.change(id, "CREATE", existing.or(definition))
    }

    fn rename(&mut self, old: &TableId, new: &TableId) -> TableChange {
        let definition = self.get(old).cloned();
        self.set(old, None);
        self.change(new, "ALTER", definition)
    }

    fn change(
        &mut self,
        id: &TableId,
        kind: &'static str,
        definition: Option<Arc<Definition>>,
    ) -> TableChange {
        self.set(id, definition.clone());
        TableChange { id: id.clone(), kind, definition }
    }
}
