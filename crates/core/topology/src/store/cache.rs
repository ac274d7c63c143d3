//! The write-back cache of one store: deserialized values by stored key, evicted by the CLOCK
//! algorithm.

use std::collections::BTreeSet;
use std::hash::Hasher;
use std::ops::RangeInclusive;

use hashbrown::HashTable;
use rustc_hash::FxHasher;

use super::layout::Segmented;
use crate::record::{Headers, Origin, Value};

/// The heap memory of an entry beside its key and value: the entry itself, its index slot, and
/// allocation headers.
const ENTRY_OVERHEAD: usize = size_of::<Entry>() + 80;

pub(super) struct Entry {
    /// The entry's store key; empty in a free cache slot.
    pub key: Box<[u8]>,
    /// The cached value; `None` if the key is known to be absent.
    pub value: Option<Value>,
    pub timestamp: i64,
    pub origin: Origin,
    pub headers: Headers,
    /// The key's last value that was forwarded downstream. Kept while the entry is dirty, if the
    /// table's updates include old values.
    pub old: Option<Value>,
    /// Whether the changelog may already have a value for this key. Meaningful only while the cache
    /// entry is dirty.
    pub existed: bool,
    /// Whether the entry has changed since it was last written to the changelog and emitted.
    pub dirty: bool,
    /// Whether the entry has changed since it was last written to the underlying store.
    pub unwritten: bool,
    /// Whether the underlying store may contain this cache entry's key.
    pub stored: bool,
    pub updates: u32,
    referenced: bool,
    last_update: u64,
    pub size: usize,
}

#[derive(Default)]
pub(super) struct Cache {
    index: HashTable<u32>,
    /// The index of cached windows. It is built by the first call of [`Cache::windows`], which most
    /// stores never need.
    window_index: Option<WindowIndex>,
    entries: Vec<Entry>,
    free: Vec<usize>,
    dirty: Vec<usize>,
    /// The slots whose changes are not in the underlying store yet. It may also list entries that
    /// have been written since.
    unwritten: Vec<usize>,
    /// The slot of the last access. A read is usually followed by a write of the same key.
    last: usize,
    hand: usize,
    update_count: u64,
    bytes: usize,
}

/// An index of the cached entries of a window or session store, ordered by the hash of their
/// serialized key, then by time and position in the cache.
struct WindowIndex {
    layout: Segmented,
    entries: BTreeSet<(u64, i64, usize)>,
}

fn window_index_entry(layout: Segmented, key: &[u8], slot: usize) -> (u64, i64, usize) {
    (hash(layout.split(key).0), layout.time(key), slot)
}

pub(super) fn hash(key: &[u8]) -> u64 {
    let mut hasher = FxHasher::default();
    hasher.write(key);
    hasher.finish()
}

impl Cache {
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn is_dirty(&self) -> bool {
        !self.dirty.is_empty()
    }

    pub fn entry(&mut self, slot: usize) -> &mut Entry {
        &mut self.entries[slot]
    }

    pub fn find(&mut self, key: &[u8]) -> Option<usize> {
        if self.entries.get(self.last).is_none_or(|entry| *entry.key != *key) {
            let entries = &self.entries;
            self.last =
                *self.index.find(hash(key), |slot| *entries[*slot as usize].key == *key)? as usize;
            self.entries[self.last].referenced = true;
        }
        Some(self.last)
    }

    /// The cached windows of a serialized key in a range of time, in the order of their stored
    /// keys.
    pub fn windows(
        &mut self,
        layout: Segmented,
        key: &[u8],
        times: RangeInclusive<i64>,
    ) -> Vec<&Entry> {
        let index = self.window_index.get_or_insert_with(|| {
            let used = self.entries.iter().enumerate().filter(|(_, entry)| !entry.key.is_empty());
            let entries =
                used.map(|(slot, entry)| window_index_entry(layout, &entry.key, slot)).collect();
            WindowIndex { layout, entries }
        });
        let range = (hash(key), *times.start(), 0)..=(hash(key), *times.end(), usize::MAX);
        let candidates = index.entries.range(range).map(|(_, _, slot)| &self.entries[*slot]);
        let mut found: Vec<_> =
            candidates.filter(|entry| layout.split(&entry.key).0 == key).collect();
        found.sort_unstable_by_key(|entry| &entry.key);
        found
    }

    /// Caches a value for a key that is not cached yet, without marking it dirty. Returns the
    /// entry's slot.
    pub fn insert(
        &mut self,
        key: &[u8],
        value: Option<Value>,
        timestamp: i64,
        value_size: usize,
    ) -> usize {
        let entry = Entry {
            key: key.into(),
            stored: value.is_some(),
            value,
            timestamp,
            origin: Origin::NONE,
            headers: Headers::default(),
            old: None,
            existed: false,
            dirty: false,
            unwritten: false,
            updates: 0,
            referenced: false,
            last_update: 0,
            size: 0,
        };

        let slot = self.free.pop().unwrap_or(self.entries.len());
        match self.entries.get_mut(slot) {
            Some(free) => *free = entry,
            None => self.entries.push(entry),
        }

        let entries = &self.entries;
        self.index.insert_unique(hash(key), slot as u32, |slot| hash(&entries[*slot as usize].key));
        if let Some(index) = &mut self.window_index {
            index.entries.insert(window_index_entry(index.layout, key, slot));
        }

        self.resize(slot, value_size);
        self.last = slot;
        slot
    }

    /// Updates the cache size for an entry, using its value's serialized size as an estimate of its
    /// memory.
    pub fn resize(&mut self, slot: usize, value_size: usize) {
        let entry = &mut self.entries[slot];
        let values = value_size * (1 + usize::from(entry.old.is_some()));
        let size = ENTRY_OVERHEAD + entry.key.len() + values + entry.headers.byte_size();
        self.bytes = self.bytes + size - entry.size;
        entry.size = size;
    }

    /// Marks an entry as changed. To be called before its value changes.
    pub fn begin_update(&mut self, slot: usize, keep_old: bool) -> &mut Entry {
        let entry = &mut self.entries[slot];
        if !entry.dirty {
            entry.dirty = true;
            entry.existed = entry.value.is_some();
            entry.old = if keep_old { entry.value.clone() } else { None };
            self.dirty.push(slot);
        }
        if !entry.unwritten {
            entry.unwritten = true;
            self.unwritten.push(slot);
        }
        self.update_count += 1;
        entry.last_update = self.update_count;
        entry
    }

    /// Takes the indexes of the dirty cache entries, least recently updated first. The caller must
    /// flush them all.
    pub fn take_dirty(&mut self) -> Vec<usize> {
        let mut dirty = std::mem::take(&mut self.dirty);
        dirty.sort_unstable_by_key(|slot| self.entries[*slot].last_update);
        dirty
    }

    pub fn next_unwritten(&mut self) -> Option<usize> {
        std::iter::from_fn(|| self.unwritten.pop()).find(|slot| self.entries[*slot].unwritten)
    }

    /// Evicts an entry chosen by the CLOCK algorithm. If that entry is dirty, keeps it and returns
    /// false. The cache must not be empty.
    pub fn evict(&mut self) -> bool {
        loop {
            self.hand %= self.entries.len();
            let slot = self.hand;
            let entry = &mut self.entries[self.hand];
            if entry.key.is_empty() || std::mem::take(&mut entry.referenced) {
                self.hand += 1;
                continue;
            }
            if entry.dirty {
                return false;
            }
            let indexed = self.index.find_entry(hash(&entry.key), |other| *other as usize == slot);
            indexed.expect("each entry is in the index").remove();
            if let Some(index) = &mut self.window_index {
                index.entries.remove(&window_index_entry(index.layout, &entry.key, slot));
            }
            (entry.key, entry.value) = (Box::default(), None);
            self.bytes -= entry.size;
            self.free.push(slot);
            self.hand += 1;
            return true;
        }
    }
}
