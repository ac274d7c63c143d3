//! Secondary indexes of a key-value store on disk, for the SQL service.
//!
//! Each instance derives them from its own copy of the store, so they are no part of the topology,
//! and are built again after a restart. A complete index changes in the same commit as its store.

use std::sync::Arc;

use headwater_topology::{Entry, Order, ReadStore as _, StoreError};

use super::{StoreReader, StoreSnapshot};
use crate::error::Result;
use crate::state::{KeyFunction, Snapshot, split_entry};

/// The definition of an index.
#[doc(hidden)]
#[derive(Clone)]
pub struct StoreIndex {
    id: u64,
    key: KeyFunction,
}

impl StoreReader {
    /// Defines an index. `key` computes the index key from an entry's value, and must always give
    /// the same result for one `id`. No index key may be a proper prefix of another, and together
    /// with its entry's key it must fit into a key of a store on disk.
    #[doc(hidden)]
    pub fn define_index(
        &self,
        id: u64,
        key: impl Fn(&[u8]) -> Vec<u8> + Send + Sync + 'static,
    ) -> StoreIndex {
        let spec = Arc::clone(&self.spec);
        let key = move |stored_key: &[u8], stored: &[u8]| {
            Some(key(&spec.stored_entry(stored_key, stored).ok()??.value))
        };
        StoreIndex { id, key: Arc::new(key) }
    }

    /// Drops the indexes that are not `wanted`, and does one short step of building a missing one in
    /// a local active or standby partition. Returns whether there was such a step.
    ///
    /// # Errors
    /// The state cannot be read or written.
    #[doc(hidden)]
    pub fn build_indexes(&self, wanted: &[StoreIndex]) -> Result<bool> {
        let partitions = self.instance.state.partitions_of(&self.spec.name);
        for (store, _) in &partitions {
            store.retain_indexes(|id| wanted.iter().any(|index| index.id == id));
        }

        for (store, _) in partitions.iter().filter(|(_, is_restored)| *is_restored) {
            for index in wanted {
                if store.build_index(index.id, &index.key)? {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}

/// Some entries of a range of an index.
#[doc(hidden)]
pub struct IndexPage {
    /// Each entry with its index key.
    pub entries: Vec<(Vec<u8>, Entry)>,
    /// The part of the range that has not been read, if it has an entry.
    pub rest: Option<(Vec<u8>, Vec<u8>)>,
}

impl StoreSnapshot {
    /// Whether the index was complete when the snapshot was taken.
    #[doc(hidden)]
    #[must_use]
    pub fn has_index(&self, id: u64) -> bool {
        matches!(&self.contents, Snapshot::Disk(version) if version.index(id).is_some())
    }

    /// Reads the entries whose index keys are in a range without its end, until `is_enough` returns
    /// true for one.
    ///
    /// # Errors
    /// The snapshot lacks the index, or the state cannot be read.
    #[doc(hidden)]
    pub fn index_page(
        &self,
        id: u64,
        (from, to): (&[u8], &[u8]),
        order: Order,
        mut is_enough: impl FnMut(&Entry) -> bool,
    ) -> Result<IndexPage> {
        let index = match &self.contents {
            Snapshot::Disk(version) => version.index(id),
            Snapshot::Memory(_) => None,
        };
        let index = index.ok_or_else(|| StoreError("the index has not been built".to_owned()))?;

        let (mut entries, mut rest, mut is_full) = (Vec::new(), None, false);
        if from < to {
            index.scan((from, Some(to)), order, &mut |key, value| {
                if is_full {
                    rest = Some(match order {
                        Order::Ascending => (key.to_vec(), to.to_vec()),
                        Order::Descending => (from.to_vec(), [key, &[0]].concat()),
                    });
                    return false;
                }

                let found = self.indexed_entry(key, value);
                is_full = found.as_ref().map_or(true, |(_, entry)| is_enough(entry));
                entries.push(found);
                true
            })?;
        }
        Ok(IndexPage { entries: entries.into_iter().collect::<Result<_>>()?, rest })
    }

    fn indexed_entry(&self, key: &[u8], value: &[u8]) -> Result<(Vec<u8>, Entry)> {
        let invalid = || StoreError(format!("an index of the store {} is invalid", self.spec.name));
        let (index_key, key) = split_entry(key, value).ok_or_else(invalid)?;

        let stored = self.contents.get(key)?.ok_or_else(invalid)?;
        Ok((index_key.to_vec(), self.spec.stored_entry(key, &stored)?.ok_or_else(invalid)?))
    }
}
