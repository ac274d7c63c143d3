//! Tracks the owners of SQL streams, tables and types. Ownership is derived from the catalog's
//! records, each of which names the user who made the change.

use std::collections::{BTreeMap, BTreeSet};

use headwater_sql::{Change, Command};

/// The authorization data of a stream or table: its owner, the topics that it reads, and the topics
/// that it may hide from SQL queries by having the same name.
#[derive(Clone, Default)]
pub(crate) struct Ownership {
    /// The user who created the stream or table. A replacement keeps the owner.
    pub user: String,
    /// In SQL, a stream or table hides a topic of the same name. These are the topics that this one
    /// is allowed to hide; `None` allows any.
    pub may_hide: Option<Vec<String>>,
    /// The topics read by the statements that created or replaced this stream or table. Like the
    /// statement, they are kept after its query is terminated.
    pub read_topics: BTreeSet<String>,
}

#[derive(Clone, Default)]
pub(crate) struct Owners {
    pub sources: BTreeMap<String, Ownership>,
    pub types: BTreeMap<String, String>,
}

impl Owners {
    /// Updates the owners of streams, tables and types for an applied catalog command.
    pub(crate) fn apply(&mut self, command: &Command, user: String, may_hide: Option<Vec<String>>) {
        match &command.change {
            Change::Create { source, query, .. } => {
                let created = || Ownership { user, ..Ownership::default() };
                let ownership = self.sources.entry(source.name.clone()).or_insert_with(created);
                ownership.may_hide = may_hide;
                let read = query.iter().flat_map(|query| query.plan.sources());
                ownership.read_topics.extend(read.map(|source| source.topic.clone()));
            }
            Change::Drop(name) => drop(self.sources.remove(name)),
            Change::CreateType(name, _) => drop(self.types.insert(name.clone(), user)),
            Change::DropType(name) => drop(self.types.remove(name)),
            _ => {}
        }
    }
}
