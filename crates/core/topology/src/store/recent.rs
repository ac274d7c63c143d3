//! A read cache of each key's recent windows, so that joins, sessions and sliding windows need not
//! scan the byte store per record.
//!
//! Invariant: a key's cached list contains exactly its existing windows from the list's start time
//! on, including those not yet written to the underlying store. Lists never need writing back, so
//! any can be evicted.

use std::ops::RangeInclusive;

use super::cache::{Cache, hash};
use super::layout::{Segmented, StoreKey};
use crate::record::{Row, Value};
use crate::window::Window;

/// The suffix of a store key, which orders a record key's windows: the time, then the sequence
/// number or the session start.
type Position = (i64, [u8; 8]);

#[derive(Clone)]
pub(super) struct Item {
    position: Position,
    pub window: Window,
    pub row: Row,
    size: usize,
}

impl Item {
    pub fn new(layout: Segmented, stored_key: &[u8], row: Row, value_size: usize) -> Item {
        let position = position(layout, stored_key);
        let window = layout.window(stored_key);
        Item { position, window, row, size: size_of::<Item>() + value_size }
    }

    /// Returns this entry's time: the window start for a time window, or the session end for a
    /// session window.
    pub fn time(&self) -> i64 {
        self.position.0
    }
}

fn position(layout: Segmented, stored_key: &[u8]) -> Position {
    let rest = &layout.split(stored_key).1[8..];
    let mut padded = [0; 8];
    padded[..rest.len()].copy_from_slice(rest);
    (layout.time(stored_key), padded)
}

#[derive(Clone)]
struct List {
    from: i64,
    items: Vec<Item>,
    size: usize,
}

impl List {
    /// The minimum number of a key's old cached windows before they are evicted; they must also be
    /// the majority of its cached windows. Keeping them until then lets a slightly late record
    /// still hit the cache.
    const STALE_ITEMS: usize = 32;

    fn select(&mut self, times: &RangeInclusive<i64>) -> Vec<(Window, Row)> {
        let older = self.items.partition_point(|item| item.position.0 < *times.start());
        let selected =
            self.items[older..].iter().take_while(|item| item.position.0 <= *times.end());
        let selected = selected.map(|item| (item.window, item.row.clone())).collect();
        if older >= Self::STALE_ITEMS && older > self.items.len() / 2 {
            self.size -= self.items.drain(..older).map(|item| item.size).sum::<usize>();
            self.from = *times.start();
        }
        selected
    }
}

#[derive(Default)]
pub(super) struct RecentWindows {
    lists: Cache,
    /// Fingerprints of the keys of recent cache misses, indexed by hash. Empty until the first
    /// miss.
    missed: Vec<u16>,
}

impl RecentWindows {
    /// The maximum number of windows after a requested range that are read in order to cache a
    /// key's windows.
    pub const MAX_READ_AHEAD: usize = 8;
    const MISSED_SLOTS: usize = 8_192;

    /// Records a cache miss. Returns whether the same key probably had another recent miss.
    pub fn record_miss(&mut self, key: &StoreKey) -> bool {
        self.missed.resize(Self::MISSED_SLOTS, 0);
        let hash = hash(key.with_length());
        let fingerprint = (hash >> 48) as u16;
        std::mem::replace(&mut self.missed[hash as usize % Self::MISSED_SLOTS], fingerprint)
            == fingerprint
    }

    pub fn bytes(&self) -> usize {
        self.lists.bytes()
    }

    pub fn evict(&mut self) {
        self.lists.evict();
    }

    /// The cached windows of a key in a time range; `None` if the cache does not cover the range.
    pub fn fetch(
        &mut self,
        key: &StoreKey,
        times: &RangeInclusive<i64>,
    ) -> Option<Vec<(Window, Row)>> {
        self.with_list(key, *times.start(), |list| list.select(times))
    }

    /// Whether the key's window is known not to exist.
    pub fn lacks(&mut self, layout: Segmented, key: &StoreKey) -> bool {
        let position = position(layout, key.stored());
        let search =
            |list: &mut List| list.items.binary_search_by_key(&position, |item| item.position);
        self.with_list(key, position.0, search).is_some_and(|found| found.is_err())
    }

    /// Caches all windows of a key from the time `from` on.
    pub fn fill(&mut self, key: &StoreKey, from: i64, items: Vec<Item>) {
        let size = items.iter().map(|item| item.size).sum();
        let slot = self
            .lists
            .find(key.with_length())
            .unwrap_or_else(|| self.lists.insert(key.with_length(), None, -1, 0));
        self.lists.entry(slot).value = Some(Value::new(List { from, items, size }));
        self.lists.resize(slot, size);
    }

    /// Applies a store write to the cached windows of its key. A `row` of `None` deletes the
    /// window.
    pub fn update(
        &mut self,
        layout: Segmented,
        key: &StoreKey,
        row: Option<Row>,
        value_size: usize,
    ) {
        let position = position(layout, key.stored());
        self.with_list(key, position.0, |list| {
            let found = list.items.binary_search_by_key(&position, |item| item.position);
            let (Ok(at) | Err(at)) = found;
            let item = row.map(|row| Item::new(layout, key.stored(), row, value_size));
            list.size += item.as_ref().map_or(0, |item| item.size);
            list.size -= list
                .items
                .splice(at..at + usize::from(found.is_ok()), item)
                .map(|old| old.size)
                .sum::<usize>();
        });
    }

    fn with_list<T>(
        &mut self,
        key: &StoreKey,
        time: i64,
        work: impl FnOnce(&mut List) -> T,
    ) -> Option<T> {
        let slot = (self.bytes() > 0).then(|| self.lists.find(key.with_length()))??;
        let list = self
            .lists
            .entry(slot)
            .value
            .as_mut()
            .map(Value::get_mut::<List>)
            .filter(|list| list.from <= time)?;
        let result = work(list);
        let size = list.size;
        self.lists.resize(slot, size);
        Some(result)
    }
}
