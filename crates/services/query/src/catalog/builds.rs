//! The views and captured tables that have not had a complete result yet.
//!
//! A command begins a build, and a [`BuildEnd`] ends it. That is a record of the catalog topic, but
//! no command.

use std::collections::BTreeMap;

use headwater_sql::{Change, Collection};
use serde::{Deserialize, Serialize};

/// By the name of a view or table, the sequence number of the command that created it.
pub(crate) type Builds = BTreeMap<String, u64>;

#[derive(Serialize, Deserialize)]
pub(crate) struct BuildEnd {
    /// The name of the view or table.
    pub built: String,
    /// Tells it from a later one with the same name.
    pub sequence: u64,
}

impl BuildEnd {
    pub(super) fn apply(&self, builds: &mut Builds) {
        if builds.get(&self.built) == Some(&self.sequence) {
            builds.remove(&self.built);
        }
    }
}

/// The views and captured tables that a change declares. They may exist already.
pub(super) fn declared_by(change: &Change) -> &[Collection] {
    match change {
        Change::Create { source, .. } if source.is_view => std::slice::from_ref(source),
        Change::PutConnector(_, tables) => tables,
        _ => &[],
    }
}
