//! A read cache of the first entries with a key prefix, so that a Top-N, a maximum or a join need
//! not seek in the byte store for each record.
//!
//! Invariant: a cached range has exactly the store's entries from its prefix up to its end,
//! including uncommitted ones. The cache belongs to a task, so an abort discards it.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use super::layout::{DATA, prefix_end, split_value};
use super::{InlineKey, KeyFilter, Order, ReadStore, StoreSpec};
use crate::error::Result;

/// The number of entries that a range keeps beyond those requested, to replace deleted ones.
const SPARE_ENTRIES: usize = 3;
/// The memory of a range and of an entry, beside their keys and values.
const RANGE_OVERHEAD: usize = 160;
const ENTRY_OVERHEAD: usize = 48;

#[derive(Clone)]
struct Entry {
    key_and_value: Arc<[u8]>,
    key_len: usize,
}

impl Entry {
    fn new(key: &[u8], value: &[u8]) -> Entry {
        Entry { key_and_value: [key, value].concat().into(), key_len: key.len() }
    }

    fn parts(&self) -> (&[u8], &[u8]) {
        self.key_and_value.split_at(self.key_len)
    }
}

/// A snapshot of the first entries with a key prefix, as serialized keys and values.
#[derive(Clone)]
pub struct FirstEntries {
    entries: Vec<Entry>,
    end: Option<Box<[u8]>>,
}

impl FirstEntries {
    /// The key and value of the entry at a position.
    pub fn get(&self, index: usize) -> Option<(&[u8], &[u8])> {
        self.entries.get(index).map(Entry::parts)
    }

    /// The keys and values, in the order of the keys.
    pub fn iter(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.entries.iter().map(Entry::parts)
    }

    /// The key from which the store may have more entries with the prefix; `None` if it has none.
    pub fn end(&self) -> Option<&[u8]> {
        self.end.as_deref()
    }

    /// Reads entries until there are `count`. Continuing at the end skips the tombstones of the
    /// earlier first entries, which a store on disk would have to step over.
    fn fill(&mut self, store: &dyn ReadStore, prefix: &[u8], count: usize) -> Result<()> {
        let Some(end) = self.end.take() else { return Ok(()) };
        let from = [&[DATA], &end[..]].concat();
        let to = prefix_end(&[&[DATA], prefix].concat());

        let mut outcome = Ok(());
        store.scan(&from, Some(&to), Order::Ascending, &mut |key, stored| {
            let key = &key[1..];
            if self.entries.len() >= count {
                self.end = Some(key.into());
                return false;
            }
            outcome = split_value(stored).map(|it| self.entries.push(Entry::new(key, it.1)));
            outcome.is_ok()
        })?;
        self.entries.shrink_to_fit();
        outcome
    }
}

struct Range {
    first: Arc<FirstEntries>,
    max_entries: usize,
    /// Whether the range has been read since the eviction last passed it.
    is_referenced: bool,
}

impl Range {
    fn bytes(&self, prefix: &[u8]) -> usize {
        let entries = self.first.entries.iter().map(|it| ENTRY_OVERHEAD + it.key_and_value.len());
        let bounds = prefix.len() + self.first.end().map_or(0, <[u8]>::len);
        RANGE_OVERHEAD + bounds + entries.sum::<usize>()
    }

    fn update(&mut self, key: &[u8], value: Option<&[u8]>) {
        let FirstEntries { entries, end } = Arc::make_mut(&mut self.first);
        match (entries.binary_search_by(|it| it.parts().0.cmp(key)), value) {
            (Ok(index), Some(value)) => entries[index] = Entry::new(key, value),
            (Ok(index), None) => _ = entries.remove(index),
            (Err(index), Some(value)) => entries.insert(index, Entry::new(key, value)),
            (Err(_), None) => {}
        }

        if entries.len() > self.max_entries {
            *end = entries.pop().map(|it| it.parts().0.into());
        }
    }
}

pub(super) struct PrefixCache {
    /// No prefix starts with another, so a key can only belong to the last one that is not above it.
    ranges: BTreeMap<InlineKey, Range>,
    /// The prefix that the CLOCK algorithm evicted last.
    hand: InlineKey,
    bytes: usize,
    /// The limit while one record is processed. The task evicts only between records.
    max_bytes: usize,
    /// The number of bytes that follow each prefix, and the prefixes that may have entries. While a
    /// table is first loaded, a join looks up many that have none.
    filter: Option<(usize, KeyFilter)>,
    no_entries: Arc<FirstEntries>,
}

impl PrefixCache {
    pub fn open(spec: &StoreSpec, store: &dyn ReadStore, max_bytes: usize) -> Result<PrefixCache> {
        let filter = spec.suffix_bytes.map(|_| KeyFilter::open(spec, store)).transpose()?;
        Ok(PrefixCache {
            ranges: BTreeMap::new(),
            hand: InlineKey::default(),
            bytes: 0,
            max_bytes,
            filter: spec.suffix_bytes.zip(filter.flatten()),
            no_entries: Arc::new(FirstEntries { entries: Vec::new(), end: None }),
        })
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// The cached entries of a prefix, if they are at least `count` or all that it has.
    pub fn get(&mut self, prefix: &[u8], count: usize) -> Option<Arc<FirstEntries>> {
        if self.filter.as_ref().is_some_and(|(_, filter)| filter.excludes(prefix)) {
            return Some(Arc::clone(&self.no_entries));
        }

        let Range { first, is_referenced, .. } = self.ranges.get_mut(&prefix.into())?;
        *is_referenced = true;
        (first.entries.len() >= count || first.end.is_none()).then(|| Arc::clone(first))
    }

    /// Reads and caches the first entries of a prefix. `store` must have all writes.
    pub fn load(
        &mut self,
        store: &dyn ReadStore,
        prefix: &[u8],
        count: usize,
    ) -> Result<Arc<FirstEntries>> {
        let mut first = self.remove(prefix).unwrap_or_else(|| {
            Arc::new(FirstEntries { entries: Vec::new(), end: Some(prefix.into()) })
        });
        let max_entries = count.saturating_add(SPARE_ENTRIES);
        Arc::make_mut(&mut first).fill(store, prefix, max_entries)?;

        while let Some(other) = self.overlapping(prefix) {
            self.remove(&other);
        }
        while self.bytes > self.max_bytes {
            self.evict();
        }

        let range = Range { first: Arc::clone(&first), max_entries, is_referenced: false };
        self.bytes += range.bytes(prefix);
        self.ranges.insert(prefix.into(), range);
        Ok(first)
    }

    /// Applies a write of the store. `value` is called only if the key is in a cached range, and
    /// returns `None` for a deletion.
    pub fn update<'a>(
        &mut self,
        key: &[u8],
        value: impl FnOnce() -> Result<Option<&'a [u8]>>,
    ) -> Result<()> {
        self.filter.take_if(|(suffix_bytes, filter)| {
            !filter.insert(&key[..key.len().saturating_sub(*suffix_bytes)])
        });

        let mut earlier = self.ranges.range_mut(..=InlineKey::from(key));
        if let Some((prefix, range)) = earlier.next_back()
            && key.starts_with(prefix)
            && range.first.end().is_none_or(|end| key < end)
        {
            let value = value()?;
            self.bytes -= range.bytes(prefix);
            range.update(key, value);
            self.bytes += range.bytes(prefix);
        }
        Ok(())
    }

    /// Evicts the next range that has not been read lately, or else returns to the first range.
    pub fn evict(&mut self) {
        let mut later = self.ranges.range_mut(self.hand.clone()..);
        let unread = later.find_map(|(prefix, range)| {
            (!std::mem::take(&mut range.is_referenced)).then(|| prefix.clone())
        });

        if let Some(prefix) = &unread {
            self.remove(prefix);
        }
        self.hand = unread.unwrap_or_default();
    }

    /// A cached prefix that starts with `prefix`, or with which `prefix` starts.
    fn overlapping(&self, prefix: &[u8]) -> Option<InlineKey> {
        let key = InlineKey::from(prefix);
        let before = self.ranges.range(..key.clone()).next_back();
        let after = self.ranges.range((Excluded(key), Unbounded)).next();
        let mut neighbours = before.into_iter().chain(after).map(|(other, _)| other);
        neighbours.find(|other| prefix.starts_with(other) || other.starts_with(prefix)).cloned()
    }

    fn remove(&mut self, prefix: &[u8]) -> Option<Arc<FirstEntries>> {
        let range = self.ranges.remove(&prefix.into())?;
        self.bytes -= range.bytes(prefix);
        Some(range.first)
    }
}
