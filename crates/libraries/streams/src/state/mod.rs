//! The state stores of one process, in memory or on disk.
//!
//! Invariants:
//! - The committed contents of a store equal its changelog up to its [`Checkpoint`]. Changes reach
//!   them only after the commit in Kafka, so neither a crash nor an aborted transaction requires a
//!   restore from the start.
//! - A store partition has at most one [`BufferedStore`], even while a fenced thread still runs its
//!   task.

mod buffered;
mod checkpoint;
mod committed;
mod directory;
mod disk;
mod index;
mod shared;
mod snapshot;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use headwater_client::Uuid;
use headwater_runtime::sync::lock;
use headwater_topology::StoreError;

pub(crate) use buffered::BufferedStore;
use buffered::Changes;
pub(crate) use checkpoint::Checkpoint;
pub(crate) use committed::CommittedStore;
use directory::Directory;
use disk::{Database, Disk, open_or_replace};
pub(crate) use index::{KeyFunction, split_entry};
pub(crate) use shared::SharedDatabase;
pub(crate) use snapshot::Snapshot;

use crate::error::Result;

/// The reserved partition number in the [`StoreId`] of a global table.
pub(crate) const GLOBAL: i32 = -1;

/// Identifies one partition of a state store. It omits the subtopology, so that local state
/// survives a topology change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StoreId {
    pub(crate) name: String,
    pub(crate) partition: i32,
}

/// The state of the task that owns a state store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StoreStatus {
    Restoring,
    Standby,
    Active,
}

/// The database for the stores of an instance with a state directory.
pub(crate) enum Storage<'a> {
    Own,
    /// Keep the state stores in the database that several streams applications share, unless this
    /// instance's state directory already has its own database.
    Shared(&'a SharedDatabase),
    /// The topology has no stores.
    None,
}

struct Slot {
    store: Arc<CommittedStore>,
    /// The state store's status; `None` while no stream thread holds the store.
    status: Option<StoreStatus>,
    /// When the cleanup first saw that no thread holds the store.
    unused_since_ms: Option<u64>,
}

impl Slot {
    fn new(store: CommittedStore) -> Slot {
        Slot { store: Arc::new(store), status: None, unused_since_ms: None }
    }
}

/// The process's state stores, database and state directory. The field order ensures that the
/// database closes before the directory is unlocked.
#[derive(Default)]
struct Registry {
    slots: BTreeMap<StoreId, Slot>,
    disk: Option<Arc<Disk>>,
    directory: Option<Directory>,
}

/// The state stores and the process id of one instance of a streams application.
#[derive(Clone)]
pub(crate) struct State {
    pub(crate) process_id: Uuid,
    registry: Arc<Mutex<Registry>>,
}

/// A guard that marks a state store as in use until the guard is dropped.
struct Lease {
    store: Arc<CommittedStore>,
    registry: Arc<Mutex<Registry>>,
}

impl Lease {
    fn update(&self, status: Option<StoreStatus>) {
        if let Some(slot) = lock(&self.registry).slots.get_mut(&self.store.id) {
            (slot.status, slot.unused_since_ms) = (status, None);
        }
    }

    fn set_status(&self, status: StoreStatus) {
        self.update(Some(status));
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.update(None);
    }
}

impl State {
    /// State without a directory: all stores are in memory.
    pub(crate) fn in_memory(process_id: Uuid) -> State {
        State { process_id, registry: Arc::default() }
    }

    /// Locks an instance directory and opens its database. An unreadable database is deleted.
    pub(crate) fn on_disk(
        state_dir: &Path,
        application_id: &str,
        storage: Storage<'_>,
        cache_bytes: u64,
        new_process_id: Uuid,
    ) -> Result<State> {
        let directory = Directory::lock(state_dir, application_id, new_process_id)?;
        let path = directory.path.join("stores");
        let (disk, found) = match storage {
            Storage::None => {
                let state = State::in_memory(directory.process_id);
                lock(&state.registry).directory = Some(directory);
                return Ok(state);
            }
            Storage::Shared(database) if !path.exists() => database.open(application_id)?,
            _ => open_or_replace(&path, || {
                Disk::open(&Database::open(&path, cache_bytes)?, "state")
            })?,
        };

        tracing::info!(
            path = %directory.path.display(), stores = found.len(), "opened the state directory"
        );

        let slot = |it: disk::ExistingStore| {
            (
                it.id.clone(),
                Slot::new(CommittedStore::on_disk(it.id, &disk, it.number, it.checkpoint)),
            )
        };
        let slots = found.into_iter().map(slot).collect();
        let process_id = directory.process_id;
        let registry = Registry { slots, disk: Some(disk), directory: Some(directory) };
        Ok(State { process_id, registry: Arc::new(Mutex::new(registry)) })
    }

    /// Opens a store partition for writing, and creates it if needed. `None` while another thread
    /// holds it.
    pub(crate) fn acquire(
        &self,
        id: &StoreId,
        in_memory: bool,
    ) -> Result<Option<BufferedStore>, StoreError> {
        let registry = &mut *lock(&self.registry);
        let disk = registry.disk.as_ref().filter(|_| !in_memory);
        let create = || match disk {
            Some(disk) => {
                CommittedStore::on_disk(id.clone(), disk, disk.allocate(), Checkpoint::default())
            }
            None => CommittedStore::in_memory(id.clone()),
        };
        let slot = registry.slots.entry(id.clone()).or_insert_with(|| Slot::new(create()));
        if slot.status.is_some() {
            return Ok(None);
        }
        if slot.store.is_on_disk() != disk.is_some() {
            slot.store.clear()?;
            *slot = Slot::new(create());
        }
        slot.status = Some(StoreStatus::Restoring);
        let lease = Lease { store: Arc::clone(&slot.store), registry: Arc::clone(&self.registry) };
        Ok(Some(BufferedStore::new(lease)))
    }

    /// Returns a state store's committed contents and status; `None` unless a stream thread has the
    /// store open.
    pub(crate) fn read(&self, id: &StoreId) -> Option<(Arc<CommittedStore>, StoreStatus)> {
        let registry = lock(&self.registry);
        let slot = registry.slots.get(id)?;
        Some((Arc::clone(&slot.store), slot.status?))
    }

    /// The local partitions of a store, each with whether it is active or a standby.
    pub(crate) fn partitions_of(&self, name: &str) -> Vec<(Arc<CommittedStore>, bool)> {
        let registry = lock(&self.registry);
        let slots = registry.slots.iter().filter(|(id, _)| id.name == name);
        let is_restored = |slot: &Slot| slot.status.is_some_and(|it| it != StoreStatus::Restoring);
        slots.map(|(_, slot)| (Arc::clone(&slot.store), is_restored(slot))).collect()
    }

    /// Returns the changelog checkpoint of every local state store, whether or not a stream thread
    /// is using it.
    pub(crate) fn checkpoints(&self) -> Vec<(StoreId, Checkpoint)> {
        lock(&self.registry)
            .slots
            .iter()
            .map(|(id, slot)| (id.clone(), slot.store.checkpoint()))
            .collect()
    }

    /// Removes the stores that have been unused for `delay_ms`, counted from the first call that
    /// found them unused.
    pub(crate) fn remove_unused(&self, now_ms: u64, delay_ms: u64) -> Result<(), StoreError> {
        let is_expired = |_: &StoreId, slot: &mut Slot| {
            slot.status.is_none()
                && now_ms.saturating_sub(*slot.unused_since_ms.get_or_insert(now_ms)) >= delay_ms
        };
        // Hold the registry lock while clearing the unused stores, so that no thread recreates a
        // store before its removal is complete.
        for (id, slot) in lock(&self.registry).slots.extract_if(.., is_expired) {
            tracing::info!(store = %id.name, partition = id.partition, "removing an unused store");
            slot.store.clear()?;
        }
        Ok(())
    }

    /// Frees some of the disk space of removed stores. Returns whether there was any work.
    pub(crate) fn collect_garbage(&self) -> Result<bool, StoreError> {
        let disk = lock(&self.registry).disk.clone();
        disk.map_or(Ok(false), |disk| disk.collect_garbage())
    }

    /// Limits the memory of stores that are written slowly. Call it every few seconds.
    pub(crate) fn flush_old_memtable(&self, now_ms: u64) -> Result<(), StoreError> {
        let disk = lock(&self.registry).disk.clone();
        disk.map_or(Ok(()), |disk| disk.flush_old_memtable(now_ms))
    }

    /// Closes the database and unlocks the directory, although query handles may still exist.
    pub(crate) fn close(&self) {
        let Registry { slots, disk, directory } = std::mem::take(&mut *lock(&self.registry));
        drop((slots, disk, directory));
    }
}
