//! The indexes of views (decision 153) and of captured tables (decision 180).
//!
//! An index changes no result, topic or plan. So it is no [`Command`](super::Command), and a
//! server that does not know indexes skips its record.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Catalog;
use crate::ast::Direction;
use crate::error::{Error, Result};
use crate::limits::MAX_INDEXES;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Index {
    pub name: String,
    /// A random number that tells the index from an earlier one with the same name.
    pub id: u64,
    /// The view or the captured table.
    pub view: String,
    pub columns: Vec<IndexColumn>,
    /// Whether the columns include the view's unique key, which a replacement must then keep.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unique: bool,
}

impl Index {
    /// The name without the schema, which precedes it if that does the key of its view.
    pub fn unqualified_name(&self) -> &str {
        let schema = self.view.find('.').map_or("", |dot| &self.view[..=dot]);
        self.name.strip_prefix(schema).unwrap_or(&self.name)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexColumn {
    pub name: String,
    pub direction: Direction,
}

/// Formats the column's name, and its direction as in CREATE INDEX.
impl fmt::Display for IndexColumn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let direction = match (self.direction.descending, self.direction.nulls_first) {
            (false, false) => "",
            (false, true) => " NULLS FIRST",
            (true, true) => " DESC",
            (true, false) => " DESC NULLS LAST",
        };
        write!(f, "{}{direction}", self.name)
    }
}

impl Catalog {
    pub fn index(&self, name: &str) -> Option<&Index> {
        self.indexes.get(name).map(|index| &**index)
    }

    pub fn indexes(&self) -> impl Iterator<Item = &Index> {
        self.indexes.values().map(|index| &**index)
    }

    pub(crate) fn shared_indexes(&self) -> Arc<BTreeMap<String, Arc<Index>>> {
        self.indexes.clone()
    }

    /// Whether `table` is a captured table that a SELECT reads from a local copy, at a cut.
    pub fn has_copied_table(&self, table: &str) -> bool {
        self.capturer(table).is_some_and(|source| source.writes_cuts)
            && self.collection(table).is_some_and(|table| table.keeps_rows())
    }

    pub fn indexes_of<'a>(&'a self, view: &'a str) -> impl Iterator<Item = &'a Index> {
        self.indexes().filter(move |index| index.view == view)
    }

    /// Adds an index, or rejects it without changing anything.
    pub fn create_index(&mut self, index: Index) -> Result<()> {
        self.check_index(&index)?;
        Arc::make_mut(&mut self.indexes).insert(index.name.clone(), Arc::new(index));
        Ok(())
    }

    pub fn drop_index(&mut self, id: u64) {
        Arc::make_mut(&mut self.indexes).retain(|_, index| index.id != id);
    }

    pub(crate) fn check_index(&self, index: &Index) -> Result<()> {
        let Index { name, view, .. } = index;
        if !self.next_query(view).is_some_and(|next| next.inherits_topic()) {
            self.require_settled(view)?;
        }

        let problem = if self.indexes.contains_key(name) {
            format!("The index {name} exists already. Use IF NOT EXISTS, or DROP it.")
        } else if self.indexes_of(view).count() >= MAX_INDEXES {
            format!("A view or table can have at most {MAX_INDEXES} indexes.")
        } else if !self.has_columns_of(index) {
            format!("The view {view} does not have the columns of the index {name}.")
        } else {
            return Ok(());
        };
        Err(Error::new(problem))
    }

    fn has_columns_of(&self, index: &Index) -> bool {
        let view = self.collection(&index.view).filter(|it| it.is_view || it.capture.is_some());
        view.is_some_and(|view| index.columns.iter().all(|it| view.column(&it.name).is_some()))
    }

    /// Removes the indexes of dropped relations, and those whose column is gone, because its
    /// database has dropped it, or a server that knows no indexes has replaced their view.
    pub(super) fn drop_orphaned_indexes(&mut self) {
        let mut indexes = std::mem::take(&mut self.indexes);
        Arc::make_mut(&mut indexes).retain(|_, index| self.has_columns_of(index));
        self.indexes = indexes;
    }
}
