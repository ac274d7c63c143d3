//! Several reads of one committed state.

use std::sync::Arc;

use headwater_topology::{Entry, Page, StoreSpec};

use super::{Query, local};
use crate::error::Result;
use crate::state::Snapshot;

/// A local store partition as it was at one commit. Cheap to clone.
///
/// Commits do not wait for it, and it stays readable after its task has moved. Until it is dropped,
/// it retains the memory and the files that the state had when it was taken. A store in memory is
/// copied once, by the next commit.
#[derive(Clone)]
pub struct StoreSnapshot {
    pub(super) spec: Arc<StoreSpec>,
    pub(super) contents: Snapshot,
}

impl StoreSnapshot {
    /// Reads about `max_bytes` of entries. Pass an empty `cursor` for the first page.
    ///
    /// # Errors
    /// The state cannot be read, or its kind of store has no scans.
    pub fn page(&self, cursor: &[u8], max_bytes: usize) -> Result<Page> {
        Ok(self.spec.page(&self.contents, cursor, max_bytes)?)
    }

    /// Runs a query on this partition.
    ///
    /// # Errors
    /// The state cannot be read, or the query does not fit the kind of store.
    pub fn query(&self, query: &Query) -> Result<Vec<Entry>> {
        local::run(&self.spec, &self.contents, query)
    }
}
