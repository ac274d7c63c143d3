//! The committed contents of one store partition, which any thread may read.

use std::borrow::Cow;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock};

use headwater_runtime::sync::lock;
use headwater_topology::{Order, ReadStore, StoreError};

use super::checkpoint::Checkpoint;
use super::disk::{Disk, MAX_KEY_BYTES};
use super::index::{Indexes, KeyFunction};
use super::snapshot::{Entries, Snapshot, scan_entries};
use super::{Changes, StoreId};

enum Backend {
    Memory(RwLock<Arc<Entries>>),
    Disk { disk: Arc<Disk>, number: AtomicU32 },
}

pub(crate) struct CommittedStore {
    pub(super) id: StoreId,
    backend: Backend,
    checkpoint: Mutex<Checkpoint>,
    /// The contents on disk before the change that is being written. A change becomes visible entry
    /// by entry, so a reader gets this snapshot meanwhile, and neither waits for the other.
    before_change: Mutex<Option<Snapshot>>,
    indexes: Indexes,
}

impl CommittedStore {
    pub(super) fn in_memory(id: StoreId) -> CommittedStore {
        CommittedStore {
            id,
            backend: Backend::Memory(RwLock::default()),
            checkpoint: Mutex::default(),
            before_change: Mutex::default(),
            indexes: Indexes::default(),
        }
    }

    pub(super) fn on_disk(
        id: StoreId,
        disk: &Arc<Disk>,
        number: u32,
        checkpoint: Checkpoint,
    ) -> CommittedStore {
        let backend = Backend::Disk { disk: Arc::clone(disk), number: number.into() };
        CommittedStore {
            id,
            backend,
            checkpoint: Mutex::new(checkpoint),
            before_change: Mutex::default(),
            indexes: Indexes::default(),
        }
    }

    pub(super) fn is_on_disk(&self) -> bool {
        matches!(self.backend, Backend::Disk { .. })
    }

    pub(super) fn max_key_bytes(&self) -> usize {
        if self.is_on_disk() { MAX_KEY_BYTES } else { usize::MAX }
    }

    pub(super) fn checkpoint(&self) -> Checkpoint {
        lock(&self.checkpoint).clone()
    }

    pub(crate) fn snapshot(&self) -> Snapshot {
        // The lock keeps a change from beginning during the capture.
        let before_change = lock(&self.before_change);
        before_change.clone().unwrap_or_else(|| self.capture())
    }

    fn capture(&self) -> Snapshot {
        match &self.backend {
            Backend::Disk { disk, number } => {
                Snapshot::Disk(self.indexes.version(disk, number.load(Ordering::Acquire)))
            }
            Backend::Memory(entries) => Snapshot::Memory(Arc::clone(
                &entries.read().unwrap_or_else(PoisonError::into_inner),
            )),
        }
    }

    /// Makes `change` atomic for snapshots.
    fn change_disk(
        &self,
        change: impl FnOnce() -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        lock(&self.before_change).get_or_insert_with(|| self.capture());
        change()?;
        *lock(&self.before_change) = None;
        Ok(())
    }

    pub(super) fn commit(
        &self,
        changes: Changes,
        checkpoint: &Checkpoint,
    ) -> Result<(), StoreError> {
        match &self.backend {
            Backend::Disk { disk, number } => {
                let mut indexes = self.indexes.lock(disk);
                let number = number.load(Ordering::Acquire);
                let indexed = indexes.writes(number, &changes)?;
                self.change_disk(|| disk.commit(&self.id, number, changes, indexed, checkpoint))?;
            }
            Backend::Memory(entries) => {
                let mut entries = entries.write().unwrap_or_else(PoisonError::into_inner);
                let entries = Arc::make_mut(&mut entries);
                for (from, to) in changes.deleted_ranges {
                    entries.extract_if(from..to, |_, _| true).for_each(drop);
                }
                for (key, value) in changes.writes {
                    match value {
                        Some(value) => entries.insert((*key).into(), value),
                        None => entries.remove(&*key),
                    };
                }
            }
        }
        lock(&self.checkpoint).clone_from(checkpoint);
        Ok(())
    }

    /// Writes changes that are not committed yet to disk, to free their memory. Snapshots keep the
    /// earlier contents until the commit. The store has no checkpoint meanwhile, so without that
    /// commit it is restored from its changelog.
    pub(super) fn spill(&self, changes: Changes) -> Result<(), StoreError> {
        let Backend::Disk { disk, number } = &self.backend else {
            unreachable!("only a store on disk is spilled")
        };

        let mut indexes = self.indexes.lock(disk);
        let number = number.load(Ordering::Acquire);
        lock(&self.before_change).get_or_insert_with(|| self.capture());
        *lock(&self.checkpoint) = Checkpoint::default();

        let indexed = indexes.writes(number, &changes)?;
        disk.commit(&self.id, number, changes, indexed, &Checkpoint::default())
    }

    /// The committed contents, if the store now has other changes too.
    pub(crate) fn before_change(&self) -> Option<Snapshot> {
        lock(&self.before_change).clone()
    }

    /// Does one step of building an index, and returns whether there was one. A store in memory has
    /// no indexes.
    pub(crate) fn build_index(&self, id: u64, key: &KeyFunction) -> Result<bool, StoreError> {
        let Backend::Disk { disk, number } = &self.backend else { return Ok(false) };
        let mut indexes = self.indexes.lock(disk);
        indexes.build(number.load(Ordering::Acquire), id, key)
    }

    pub(crate) fn retain_indexes(&self, is_wanted: impl Fn(u64) -> bool) {
        if let Backend::Disk { disk, .. } = &self.backend {
            self.indexes.lock(disk).retain(is_wanted);
        }
    }

    /// Deletes all entries and the checkpoint.
    pub(super) fn clear(&self) -> Result<(), StoreError> {
        match &self.backend {
            Backend::Disk { disk, number } => {
                let mut indexes = self.indexes.lock(disk);
                indexes.retain(|_| false);
                self.change_disk(|| {
                    disk.remove(&self.id, number.swap(disk.allocate(), Ordering::AcqRel))
                })?
            }
            Backend::Memory(entries) => {
                *entries.write().unwrap_or_else(PoisonError::into_inner) = Arc::default()
            }
        }
        *lock(&self.checkpoint) = Checkpoint::default();
        Ok(())
    }
}

impl ReadStore for CommittedStore {
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StoreError> {
        let value = match &self.backend {
            Backend::Disk { disk, number } => disk.get(number.load(Ordering::Acquire), key)?,
            Backend::Memory(entries) => entries
                .read()
                .unwrap_or_else(PoisonError::into_inner)
                .get(key)
                .map(|value| value.to_vec()),
        };
        Ok(value.map(Cow::Owned))
    }

    fn scan(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        match &self.backend {
            Backend::Disk { disk, number } => {
                disk.scan(number.load(Ordering::Acquire), (from, to), order, visit)
            }
            Backend::Memory(entries) => {
                let entries = entries.read().unwrap_or_else(PoisonError::into_inner);
                scan_entries(&entries, (from, to), order, visit);
                Ok(())
            }
        }
    }
}
