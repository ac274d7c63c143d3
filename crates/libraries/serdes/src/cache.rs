//! A map that is bounded in entries and in bytes, and drops the least recently used entry.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The maximum total size of the schema texts in one cache, in bytes.
const MAX_BYTES: usize = 64 << 20;

pub(crate) struct Cache<K, V> {
    capacity: usize,
    state: Mutex<State<K, V>>,
}

struct State<K, V> {
    entries: BTreeMap<K, Entry<V>>,
    bytes: usize,
    uses: u64,
}

struct Entry<V> {
    value: V,
    bytes: usize,
    last_use: u64,
}

impl<K: Ord + Clone, V: Clone> Cache<K, V> {
    pub fn new(capacity: usize) -> Self {
        Self { capacity, state: Mutex::new(State { entries: BTreeMap::new(), bytes: 0, uses: 0 }) }
    }

    fn lock(&self) -> MutexGuard<'_, State<K, V>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let state = &mut *self.lock();
        let entry = state.entries.get_mut(key)?;
        state.uses += 1;
        entry.last_use = state.uses;
        Some(entry.value.clone())
    }

    /// Inserts an entry and evicts the least recently used ones. Eviction scans all entries, which
    /// is cheap compared with the registry request before each insertion.
    pub fn insert(&self, key: K, value: V, bytes: usize) {
        let state = &mut *self.lock();
        state.uses += 1;
        let replaced = state.entries.insert(key, Entry { value, bytes, last_use: state.uses });
        state.bytes = state.bytes + bytes - replaced.map_or(0, |entry| entry.bytes);
        while state.entries.len() > self.capacity || state.bytes > MAX_BYTES {
            let oldest = state.entries.iter().min_by_key(|(_, entry)| entry.last_use);
            let Some(key) = oldest.map(|(key, _)| key.clone()) else { break };
            state.bytes -= state.entries.remove(&key).map_or(0, |entry| entry.bytes);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_recently_used_entry_is_dropped() {
        let cache = Cache::new(2);
        cache.insert(1, 'a', 0);
        cache.insert(2, 'b', 0);
        cache.get(&1);
        cache.insert(3, 'c', 0);
        assert_eq!([1, 2, 3].map(|key| cache.get(&key)), [Some('a'), None, Some('c')]);
    }

    #[test]
    fn bytes_are_bounded_and_a_replaced_entry_counts_once() {
        let cache = Cache::new(10);
        cache.insert(1, 'a', MAX_BYTES / 2);
        cache.insert(2, 'b', MAX_BYTES / 2);
        cache.insert(2, 'b', MAX_BYTES / 2);
        assert_eq!(cache.get(&1), Some('a'));
        cache.insert(3, 'c', 1);
        assert_eq!([1, 2, 3].map(|key| cache.get(&key)), [Some('a'), None, Some('c')]);
    }
}
