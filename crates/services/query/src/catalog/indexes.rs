//! CREATE INDEX and DROP INDEX in the catalog topic.
//!
//! Their records are no commands, so they take no sequence number.

use headwater_sql::{Catalog, Index};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct IndexRecord {
    /// The number of commands before the change was planned and authorized. It has no effect after
    /// a further one, which may have replaced the view.
    pub sequence: u64,
    pub user: String,
    pub index_change: IndexChange,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum IndexChange {
    Create(Index),
    /// Drops the index with this id.
    Drop(u64),
}

impl IndexRecord {
    pub(super) fn apply(self, catalog: &mut Catalog, sequence: u64) {
        match self.index_change {
            _ if self.sequence != sequence => {}
            // All servers reject it if another index has taken its name, and its writer reports that.
            IndexChange::Create(index) => drop(catalog.create_index(index)),
            IndexChange::Drop(id) => catalog.drop_index(id),
        }
    }
}

impl IndexChange {
    pub(super) fn is_in_effect(&self, catalog: &Catalog) -> bool {
        let exists = |id: u64| catalog.indexes().any(|index| index.id == id);
        match self {
            IndexChange::Create(index) => exists(index.id),
            IndexChange::Drop(id) => !exists(*id),
        }
    }
}
