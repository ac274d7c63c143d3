//! Keeps all persistent state stores of an instance in one keyspace of fjall, an embedded LSM-tree
//! database, so that they share one memtable, one journal and one block cache.
//!
//! | key | value |
//! | --- | --- |
//! | store number (4 bytes, from 1), the store's key | the store's value |
//! | `00000000`, `s`, partition (4 bytes), store name | version 1, store number, [`Checkpoint`] |
//! | `00000000`, `g`, store number | empty: the entries of this number are still to be deleted |
//!
//! A commit is one atomic batch with the entries and the checkpoint. It is written to the journal
//! but not synced: a power loss can take the last batches, and the store then restores from an
//! older checkpoint.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::Bound;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use fjall::compaction::Leveled;
use fjall::config::PartitioningPolicy;
use fjall::{AbstractTree as _, Keyspace, KeyspaceCreateOptions};
use headwater_runtime::sync::lock;
use headwater_topology::{Order, StoreError};

use super::checkpoint::Checkpoint;
use super::{Changes, StoreId};
use crate::error::{Error, ErrorKind};

/// fjall's maximum key size, minus the four-byte store number that prefixes each key.
pub(super) const MAX_KEY_BYTES: usize = u16::MAX as usize - 4;
const FORMAT_VERSION: u8 = 1;
const STORES: &[u8] = b"\0\0\0\0s";
const GARBAGE: &[u8] = b"\0\0\0\0g";
/// The memtable size limit. It is small to save memory. To make up for the more frequent flushes,
/// each compaction merges more tables.
const MEMTABLE_BYTES: u64 = 10 << 20;
/// A memtable that has reached both this age and this size is flushed before it is full. It keeps
/// every version of a key, so even slow updates of a few keys would otherwise fill it.
const OLD_MEMTABLE_MS: u64 = 60_000;
const OLD_MEMTABLE_BYTES: u64 = 1 << 20;
/// The number of level 0 tables that triggers a compaction. fjall throttles writes at 20 or more.
const LEVEL_0_TABLES: u8 = 16;
const TABLE_BYTES: u64 = 32 << 20;
/// The number of background threads of fjall, the state stores' storage engine. One thread
/// dispatches compactions and busy-waits while all others are busy. With only two threads, that
/// wasted a fifth of the CPU time.
const WORKER_THREADS: usize = 4;
/// The journal size limit. It is the smallest that fjall accepts, because the journal is replayed
/// at startup.
const JOURNAL_BYTES: u64 = 64 << 20;
const DELETES_PER_BATCH: usize = 4_096;

pub(super) struct Database {
    pub(super) fjall: fjall::Database,
    /// Whether a write has failed. fjall then rejects all writes until the database is reopened.
    pub(super) has_failed: AtomicBool,
}

pub(super) struct Disk {
    pub(super) database: Arc<Database>,
    keyspace: Keyspace,
    numbers: Mutex<Numbers>,
    /// The id of the active memtable, and when [`Disk::flush_old_memtable`] first saw it.
    memtable_seen: Mutex<Option<(u64, u64)>>,
}

type Bounds = (Bound<Vec<u8>>, Bound<Vec<u8>>);
/// A store number, a key, and a value or a deletion.
pub(super) type NumberedWrite = (u32, Vec<u8>, Option<fjall::Slice>);
type TreeEntries = Box<dyn DoubleEndedIterator<Item = lsm_tree::Result<lsm_tree::InternalValue>>>;

/// One store in one version of the LSM tree. It retains the memtables and table files of that
/// version, and nothing that is written later. A snapshot of fjall would retain every later version
/// of all keyspaces, so a slow reader could fill the memory.
#[derive(Clone)]
pub(crate) struct DiskVersion {
    number: u32,
    /// A closure, because the library does not export the version's type.
    range: Arc<dyn Fn(Bounds) -> TreeEntries + Send + Sync>,
    /// The id and the number of each complete index of the store.
    indexes: Vec<(u64, u32)>,
}

impl DiskVersion {
    pub(super) fn with_indexes(self, indexes: Vec<(u64, u32)>) -> DiskVersion {
        DiskVersion { indexes, ..self }
    }

    /// The entries of an index in the same version.
    pub(crate) fn index(&self, id: u64) -> Option<DiskVersion> {
        let &(_, number) = self.indexes.iter().find(|(known, _)| *known == id)?;
        Some(DiskVersion { number, range: Arc::clone(&self.range), indexes: Vec::new() })
    }

    pub(crate) fn scan(
        &self,
        (from, to): (&[u8], Option<&[u8]>),
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        let entries = (self.range)(bounds(self.number, from, to));
        let entries = match order {
            Order::Ascending => entries,
            Order::Descending => Box::new(entries.rev()),
        };

        for entry in entries {
            let entry = entry.map_err(failed)?;
            if !visit(&entry.key.user_key[4..], &entry.value) {
                break;
            }
        }
        Ok(())
    }
}

#[derive(Default)]
struct Numbers {
    highest: u32,
    garbage: BTreeSet<u32>,
    /// The key after which garbage collection resumes deleting the data of the first state store in
    /// the list of removed stores.
    cursor: Option<Vec<u8>>,
}

/// A store that was found on disk.
pub(super) struct ExistingStore {
    pub(super) id: StoreId,
    pub(super) number: u32,
    pub(super) checkpoint: Checkpoint,
}

pub(super) enum OpenError {
    /// The files are damaged or of an unknown version. The changelogs can replace them.
    Unreadable(String),
    Io(String),
}

impl From<fjall::Error> for OpenError {
    fn from(error: fjall::Error) -> OpenError {
        use std::io::ErrorKind::{InvalidData, NotFound, UnexpectedEof};
        match &error {
            fjall::Error::Io(cause) | fjall::Error::Storage(fjall::LsmError::Io(cause))
                if !matches!(
                    cause.kind(),
                    InvalidData | NotFound | UnexpectedEof | std::io::ErrorKind::AlreadyExists
                ) =>
            {
                OpenError::Io(cause.to_string())
            }
            fjall::Error::Locked => OpenError::Io("another process has locked it".to_owned()),
            _ => OpenError::Unreadable(error.to_string()),
        }
    }
}

fn failed(error: impl Display) -> StoreError {
    StoreError(format!("the state database failed: {error}"))
}

fn prefixed(number: u32, key: &[u8]) -> Vec<u8> {
    [&number.to_be_bytes(), key].concat()
}

fn store_key(id: &StoreId) -> Vec<u8> {
    [STORES, &id.partition.to_be_bytes(), id.name.as_bytes()].concat()
}

fn store_value(number: u32, checkpoint: &Checkpoint) -> Vec<u8> {
    let mut value = vec![FORMAT_VERSION];
    value.extend(number.to_be_bytes());
    checkpoint.encode(&mut value);
    value
}

fn decode_store(key: &[u8], value: &[u8]) -> Option<ExistingStore> {
    let (partition, name) = key.strip_prefix(STORES)?.split_first_chunk()?;
    let (number, checkpoint) = value.strip_prefix(&[FORMAT_VERSION])?.split_first_chunk()?;
    let id = StoreId {
        name: String::from_utf8(name.to_vec()).ok()?,
        partition: i32::from_be_bytes(*partition),
    };
    Some(ExistingStore {
        id,
        number: u32::from_be_bytes(*number),
        checkpoint: Checkpoint::decode(checkpoint)?,
    })
}

/// Converts a store's key range to database bounds. fjall rejects a bound above the maximum key
/// size, so it is truncated to the largest valid key before it.
fn bounds(number: u32, from: &[u8], to: Option<&[u8]>) -> Bounds {
    let cut = |key: &[u8]| {
        key.get(..MAX_KEY_BYTES).filter(|it| it.len() < key.len()).map(|it| prefixed(number, it))
    };
    let start = cut(from).map_or_else(|| Bound::Included(prefixed(number, from)), Bound::Excluded);
    let end = match to {
        Some(to) => cut(to).map_or_else(|| Bound::Excluded(prefixed(number, to)), Bound::Included),
        None => Bound::Excluded(prefixed(number + 1, &[])),
    };
    (start, end)
}

/// Calls `open`, and if the database at `path` is unreadable, deletes it and calls `open` again.
pub(super) fn open_or_replace<T>(
    path: &Path,
    open: impl Fn() -> Result<T, OpenError>,
) -> Result<T, Error> {
    let opened = match open() {
        Err(OpenError::Unreadable(reason)) => {
            tracing::warn!(
                path = %path.display(), %reason, "deleting unreadable state; it will be restored"
            );
            std::fs::remove_dir_all(path)
                .map_err(|error| OpenError::Io(error.to_string()))
                .and_then(|()| open())
        }
        opened => opened,
    };
    opened.map_err(|error| error.at(path))
}

impl OpenError {
    pub(super) fn at(self, path: &Path) -> Error {
        let (OpenError::Io(reason) | OpenError::Unreadable(reason)) = self;
        Error::new(
            ErrorKind::State,
            format!("cannot open the state database {}: {reason}", path.display()),
        )
    }
}

impl Database {
    pub(super) fn open(path: &Path, cache_bytes: u64) -> Result<Arc<Database>, OpenError> {
        let builder = fjall::Database::builder(path)
            .cache_size(cache_bytes)
            .max_journaling_size(JOURNAL_BYTES);
        Ok(Arc::new(Database {
            fjall: builder.worker_threads(WORKER_THREADS).open()?,
            has_failed: AtomicBool::new(false),
        }))
    }

    pub(super) fn check_write(&self, outcome: fjall::Result<()>) -> Result<(), StoreError> {
        outcome.map_err(failed).inspect_err(|_| self.has_failed.store(true, Ordering::Relaxed))
    }
}

impl Disk {
    pub(super) fn open(
        database: &Arc<Database>,
        keyspace: &str,
    ) -> Result<(Arc<Disk>, Vec<ExistingStore>), OpenError> {
        // Partitioned filters and indexes are read in blocks, so that large state works with a
        // small cache.
        let partitioned = || PartitioningPolicy::new([false, true]);
        let compaction = Leveled::default()
            .with_l0_threshold(LEVEL_0_TABLES)
            .with_table_target_size(TABLE_BYTES);
        let keyspace = database.fjall.keyspace(keyspace, || {
            KeyspaceCreateOptions::default()
                .max_memtable_size(MEMTABLE_BYTES)
                .compaction_strategy(Arc::new(compaction))
                .filter_block_partitioning_policy(partitioned())
                .index_block_partitioning_policy(partitioned())
        })?;

        let invalid = || OpenError::Unreadable("its list of stores is invalid".to_owned());
        let mut found = Vec::new();
        let mut numbers = Numbers::default();
        for entry in keyspace.prefix(STORES) {
            let (key, value) = entry.into_inner()?;
            found.push(decode_store(&key, &value).ok_or_else(invalid)?);
        }
        for entry in keyspace.prefix(GARBAGE) {
            let number = entry.key()?[GARBAGE.len()..].try_into().map_err(|_| invalid())?;
            numbers.garbage.insert(u32::from_be_bytes(number));
        }

        let used = found.iter().map(|store| store.number).chain(numbers.garbage.iter().copied());
        numbers.highest = used.max().unwrap_or(0);

        Ok((
            Arc::new(Disk {
                database: Arc::clone(database),
                keyspace,
                numbers: Mutex::new(numbers),
                memtable_seen: Mutex::default(),
            }),
            found,
        ))
    }

    /// Allocates an unused number that identifies a new state store on disk.
    pub(super) fn allocate(&self) -> u32 {
        let mut numbers = lock(&self.numbers);
        numbers.highest += 1;
        numbers.highest
    }

    /// Allocates a number whose entries are deleted after [`Disk::release_temporary`], or when the
    /// database is next opened.
    pub(super) fn allocate_temporary(&self) -> Result<u32, StoreError> {
        let number = self.allocate();
        let marker = [GARBAGE, &number.to_be_bytes()].concat();
        self.database.check_write(self.keyspace.insert(marker, [])).map(|()| number)
    }

    pub(super) fn release_temporary(&self, number: u32) {
        let mut numbers = lock(&self.numbers);
        numbers.garbage.insert(number);
        numbers.cursor = None;
    }

    pub(super) fn write(&self, writes: Vec<NumberedWrite>) -> Result<(), StoreError> {
        self.database.check_write(self.batch_of(writes).commit())
    }

    fn batch_of(&self, writes: Vec<NumberedWrite>) -> fjall::OwnedWriteBatch {
        let mut batch = self.database.fjall.batch();
        for (number, key, value) in writes {
            match value {
                Some(value) => batch.insert(&self.keyspace, prefixed(number, &key), value),
                None => batch.remove(&self.keyspace, prefixed(number, &key)),
            }
        }
        batch
    }

    pub(super) fn get(&self, number: u32, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        if key.len() > MAX_KEY_BYTES {
            return Ok(None);
        }
        Ok(self.keyspace.get(prefixed(number, key)).map_err(failed)?.map(|value| value.to_vec()))
    }

    pub(super) fn scan(
        &self,
        number: u32,
        (from, to): (&[u8], Option<&[u8]>),
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        let mut entries = self.keyspace.range(bounds(number, from, to));
        loop {
            let next = match order {
                Order::Ascending => entries.next(),
                Order::Descending => entries.next_back(),
            };
            let Some(entry) = next else { return Ok(()) };
            let (key, value) = entry.into_inner().map_err(failed)?;
            if !visit(&key[4..], &value) {
                return Ok(());
            }
        }
    }

    /// The present contents of a store, which must not be changed during this call.
    pub(super) fn version(&self, number: u32) -> DiskVersion {
        let sequence = self.database.fjall.snapshot().seqno();
        let version = self.keyspace.tree.get_version_history_lock().latest_version();
        let range = move |bounds: Bounds| -> TreeEntries {
            Box::new(lsm_tree::Tree::create_internal_range(
                version.clone(),
                &bounds,
                sequence,
                None,
            ))
        };
        DiskVersion { number, range: Arc::new(range), indexes: Vec::new() }
    }

    /// Writes a store's changes and checkpoint to disk. Range deletions are written first, in
    /// separate batches, because an expired window segment can be of any size. After a crash in
    /// between, the store has its old checkpoint and lacks only entries whose deletion was already
    /// committed.
    pub(super) fn commit(
        &self,
        id: &StoreId,
        number: u32,
        changes: Changes,
        index_writes: Vec<NumberedWrite>,
        checkpoint: &Checkpoint,
    ) -> Result<(), StoreError> {
        for (from, to) in &changes.deleted_ranges {
            let (mut start, end) = bounds(number, from, Some(to));
            while let Some(last) = self.delete_some((start, end.clone()))? {
                start = Bound::Excluded(last);
            }
        }
        let mut batch = self.batch_of(index_writes);
        let mut full_key = number.to_be_bytes().to_vec();
        for (key, value) in changes.writes {
            full_key.truncate(4);
            full_key.extend_from_slice(&key);
            match value {
                Some(value) => batch.insert(&self.keyspace, &*full_key, value),
                None => batch.remove(&self.keyspace, &*full_key),
            }
        }
        batch.insert(&self.keyspace, store_key(id), store_value(number, checkpoint));
        self.database.check_write(batch.commit())
    }

    /// Deletes up to `DELETES_PER_BATCH` keys from the start of a range. Returns the last deleted
    /// key if more may remain.
    fn delete_some(
        &self,
        range: (Bound<Vec<u8>>, Bound<Vec<u8>>),
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let mut batch = self.database.fjall.batch();
        let mut last = None;
        for entry in self.keyspace.range(range).take(DELETES_PER_BATCH) {
            let key = entry.key().map_err(failed)?;
            batch.remove(&self.keyspace, key.clone());
            last = Some(key);
        }
        let is_full = batch.len() == DELETES_PER_BATCH;
        self.database.check_write(batch.commit())?;
        Ok(last.filter(|_| is_full).map(|key| key.to_vec()))
    }

    /// Removes a store at once. [`Disk::collect_garbage`] deletes its entries later.
    pub(super) fn remove(&self, id: &StoreId, number: u32) -> Result<(), StoreError> {
        let mut batch = self.database.fjall.batch();
        batch.remove(&self.keyspace, store_key(id));
        batch.insert(&self.keyspace, [GARBAGE, &number.to_be_bytes()].concat(), []);
        self.database.check_write(batch.commit())?;
        let mut numbers = lock(&self.numbers);
        numbers.garbage.insert(number);
        numbers.cursor = None;
        Ok(())
    }

    /// Deletes one batch of the entries of removed stores. Returns whether there was any work.
    pub(super) fn collect_garbage(&self) -> Result<bool, StoreError> {
        // Report an earlier write failure here, so that even an idle instance stops and a shared
        // database can be reopened.
        if self.database.has_failed.load(Ordering::Relaxed) {
            return Err(failed("a write was refused"));
        }
        let mut numbers = lock(&self.numbers);
        let Some(&number) = numbers.garbage.first() else { return Ok(false) };
        let (start, end) = bounds(number, &[], None);
        let start = numbers.cursor.take().map_or(start, Bound::Excluded);
        numbers.cursor = self.delete_some((start, end))?;
        if numbers.cursor.is_none() {
            self.database
                .check_write(self.keyspace.remove([GARBAGE, &number.to_be_bytes()].concat()))?;
            numbers.garbage.remove(&number);
        }
        Ok(true)
    }

    /// Starts a background flush of the active memtable if it is old and not small. A busy
    /// application fills its memtables sooner, so it writes no additional tables.
    pub(super) fn flush_old_memtable(&self, now_ms: u64) -> Result<(), StoreError> {
        let memtable = self.keyspace.tree.active_memtable();
        let mut seen = lock(&self.memtable_seen);
        seen.take_if(|(id, _)| *id != memtable.id());
        let (_, since_ms) = *seen.get_or_insert((memtable.id(), now_ms));

        if now_ms < since_ms + OLD_MEMTABLE_MS || memtable.size() < OLD_MEMTABLE_BYTES {
            return Ok(());
        }
        self.database.check_write(self.keyspace.rotate_memtable().map(drop))
    }

    #[cfg(test)]
    pub(super) fn memtable_bytes(&self) -> u64 {
        self.keyspace.tree.active_memtable().size()
    }

    /// Formats every key and value in the state database as hexadecimal, one entry per line.
    #[cfg(test)]
    pub(super) fn dump(&self) -> String {
        let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
        let entries = self.keyspace.iter().map(|entry| entry.into_inner().unwrap());
        entries.map(|(key, value)| format!("{} = [{}]\n", hex(&key), hex(&value))).collect()
    }
}
