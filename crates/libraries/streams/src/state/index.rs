//! The secondary indexes of one store partition on disk.
//!
//! An index is derived from the committed contents, and has no changelog. Its entries have a
//! temporary store number, so they are deleted when the database is next opened, by any release.
//!
//! | key | value |
//! | --- | --- |
//! | the index key, the store's key | the length of the index key (4 bytes) |
//!
//! Invariant: an index has exactly the entries for the store's keys before `unread_from`, because
//! commits and the steps of a build exclude each other.

#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex, MutexGuard};

use headwater_runtime::sync::lock;
use headwater_topology::{Order, StoreError};

use super::Changes;
use super::disk::{Disk, DiskVersion, NumberedWrite};

/// One step of a build reads this many bytes of the store. A commit waits for at most one step.
const STEP_BYTES: usize = 32 << 10;

/// Computes the index key from a stored key and value. `None` leaves the entry out.
pub(crate) type KeyFunction = Arc<dyn Fn(&[u8], &[u8]) -> Option<Vec<u8>> + Send + Sync>;

struct Index {
    id: u64,
    key: KeyFunction,
    number: u32,
    /// The store's key at which the build continues; `None` once it is complete.
    unread_from: Option<Vec<u8>>,
}

impl Index {
    fn covers(&self, key: &[u8]) -> bool {
        self.unread_from.as_deref().is_none_or(|unread| key < unread)
    }

    fn write(&self, index_key: &[u8], key: &[u8], is_insert: bool) -> NumberedWrite {
        let length = u32::try_from(index_key.len()).expect("an index key is short");
        (self.number, [index_key, key].concat(), is_insert.then(|| length.to_be_bytes().into()))
    }
}

/// Splits an entry of an index into the index key and the store's key.
pub(crate) fn split_entry<'a>(key: &'a [u8], value: &[u8]) -> Option<(&'a [u8], &'a [u8])> {
    key.split_at_checked(u32::from_be_bytes(value.try_into().ok()?) as usize)
}

#[derive(Default)]
pub(super) struct Indexes {
    /// Held while waiting for `all`, so that a build cannot overtake a waiting commit.
    queue: Mutex<()>,
    all: Mutex<Vec<Index>>,
    /// The id and number of each complete index. Readers do not wait for `all`.
    complete: Mutex<Vec<(u64, u32)>>,
}

/// The exclusive right to change a store or its indexes.
pub(super) struct IndexesGuard<'a> {
    all: MutexGuard<'a, Vec<Index>>,
    complete: &'a Mutex<Vec<(u64, u32)>>,
    disk: &'a Disk,
}

impl Indexes {
    pub(super) fn lock<'a>(&'a self, disk: &'a Disk) -> IndexesGuard<'a> {
        let _first_in_queue = lock(&self.queue);
        IndexesGuard { all: lock(&self.all), complete: &self.complete, disk }
    }

    /// The present contents of the store `number`, with its complete indexes.
    pub(super) fn version(&self, disk: &Disk, number: u32) -> DiskVersion {
        // The lock keeps the entries of a dropped index from being deleted before the capture.
        let complete = lock(&self.complete);
        disk.version(number).with_indexes(complete.clone())
    }
}

impl IndexesGuard<'_> {
    pub(super) fn retain(&mut self, is_wanted: impl Fn(u64) -> bool) {
        lock(self.complete).retain(|(id, _)| is_wanted(*id));
        for index in self.all.extract_if(.., |index| !is_wanted(index.id)) {
            self.disk.release_temporary(index.number);
        }
    }

    /// The writes that the indexes need in the commit of `changes` to the store `number`.
    pub(super) fn writes(
        &mut self,
        number: u32,
        changes: &Changes,
    ) -> Result<Vec<NumberedWrite>, StoreError> {
        // A deleted range can be of any size, so the indexes are built again instead.
        if !changes.deleted_ranges.is_empty() {
            self.retain(|_| false);
        }

        let mut writes = Vec::new();
        if self.all.is_empty() {
            return Ok(writes);
        }

        for (key, new) in &changes.writes {
            let old = self.disk.get(number, key)?;
            for index in self.all.iter().filter(|index| index.covers(key)) {
                let [old, new] =
                    [old.as_deref(), new.as_deref()].map(|value| (index.key)(key, value?));
                if old != new {
                    writes.extend(old.map(|old| index.write(&old, key, false)));
                    writes.extend(new.map(|new| index.write(&new, key, true)));
                }
            }
        }
        Ok(writes)
    }

    /// Does one step of building an index of the store `number`. Returns false if it was complete.
    pub(super) fn build(
        &mut self,
        number: u32,
        id: u64,
        key: &KeyFunction,
    ) -> Result<bool, StoreError> {
        if self.all.iter().all(|index| index.id != id) {
            let number = self.disk.allocate_temporary()?;
            self.all.push(Index {
                id,
                key: Arc::clone(key),
                number,
                unread_from: Some(Vec::new()),
            });
        }

        let index = self.all.iter_mut().find(|index| index.id == id).expect("it has been added");
        let Some(from) = &index.unread_from else { return Ok(false) };

        let (mut writes, mut bytes, mut next) = (Vec::new(), 0, None);
        self.disk.scan(number, (from, None), Order::Ascending, &mut |key, value| {
            if bytes >= STEP_BYTES {
                next = Some(key.to_vec());
                return false;
            }
            bytes += key.len() + value.len();
            writes.extend((index.key)(key, value).map(|it| index.write(&it, key, true)));
            true
        })?;
        self.disk.write(writes)?;

        index.unread_from = next;
        if index.unread_from.is_none() {
            lock(self.complete).push((id, index.number));
        }
        Ok(true)
    }
}
