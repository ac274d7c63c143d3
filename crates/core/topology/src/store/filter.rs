//! Bloom filters over the keys of a key-value store, or of each segment of a store with windows.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};

use super::layout::{DATA, Layout, bound};
use super::{Order, ReadStore, StoreSpec, query};
use crate::error::Result;

/// The number of keys per 64-bit word of a Bloom filter. Sixteen bits per key give about 0.5 %
/// false positives per layer.
const KEYS_PER_WORD: usize = 4;
const FIRST_LAYER_WORDS: usize = 128;
/// The size limit of the Bloom filters: 1 MiB, or about half a million keys.
const MAX_WORDS: usize = 1 << 17;

/// Per-segment Bloom filters that let a window or session store skip reads of keys that it does not
/// contain.
///
/// Joins and session aggregations scan one key's windows, and for a new key there are none. This
/// filter avoids such scans. An LSM tree's own Bloom filters do not apply to ranges, so it would
/// seek in every sorted run.
///
/// The filter tracks only keys of store segments that begin after it was opened. If it grows beyond
/// 1 MiB, it stops tracking the oldest segments.
pub struct WindowFilter {
    /// The first segment that the Bloom filters cover. They contain every store key of this and all
    /// later segments.
    first_covered: i64,
    segments: BTreeMap<i64, Bloom>,
}

impl WindowFilter {
    /// Creates a store's Bloom filter; `None` if the store has no windows. Each key that is put
    /// into `store` afterwards must be [inserted](Self::insert).
    pub fn open(spec: &StoreSpec, store: &dyn ReadStore) -> Result<Option<WindowFilter>> {
        let Layout::Segmented(_) = spec.layout else { return Ok(None) };
        let first_covered = query::segments(store, 0..=i64::MAX)?.last().map_or(0, |last| last + 1);
        Ok(Some(WindowFilter { first_covered, segments: BTreeMap::new() }))
    }

    /// Adds a store key to the Bloom filter.
    pub fn insert(&mut self, key: &[u8]) {
        let Some((segment, prefix)) = self.covered_prefix(key) else { return };
        let has_grown = self.segments.entry(segment).or_default().insert(hash(prefix));
        while has_grown
            && self.segments.values().map(Bloom::words).sum::<usize>() > MAX_WORDS
            && let Some((oldest, _)) = self.segments.pop_first()
        {
            self.first_covered = oldest + 1;
        }
    }

    /// Drops the Bloom filters of the window store segments that lie entirely within a deleted key
    /// range.
    pub fn delete_range(&mut self, from: &[u8], to: &[u8]) {
        self.segments.retain(|segment, _| {
            bound(DATA, *segment)[..] < *from || *to < bound(DATA, segment + 1)[..]
        });
    }

    /// True only if the store has no key with `from <= key <= to`.
    pub fn excludes(&self, from: &[u8], to: &[u8]) -> bool {
        self.covered_prefix(from).is_some_and(|(segment, prefix)| {
            to.starts_with(prefix)
                && self.segments.get(&segment).is_none_or(|bloom| !bloom.contains(hash(prefix)))
        })
    }

    /// Returns a store key's time segment and its bytes before the window suffix; `None` if the
    /// filter does not cover that segment.
    fn covered_prefix<'a>(&self, key: &'a [u8]) -> Option<(i64, &'a [u8])> {
        let (segment, rest) = key.strip_prefix(&[DATA])?.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let window = rest.get(u32::from_be_bytes(*length) as usize..)?;
        let segment = i64::from_be_bytes(*segment);
        (segment >= self.first_covered).then(|| (segment, &key[..key.len() - window.len()]))
    }
}

/// A Bloom filter over the keys of a key-value store that was empty when its task started.
///
/// While a table is first loaded, nearly every lookup is for a new key. An LSM tree would search its
/// memtable and the filter of each sorted run for it.
pub struct KeyFilter(Bloom);

impl KeyFilter {
    /// Creates the filter of an empty key-value store; `None` for any other store. Each key that is
    /// put into `store` afterwards must be [inserted](Self::insert).
    pub fn open(spec: &StoreSpec, store: &dyn ReadStore) -> Result<Option<KeyFilter>> {
        if spec.layout != Layout::KeyValue || spec.internal {
            return Ok(None);
        }

        let mut filter = Some(KeyFilter(Bloom::default()));
        store.scan(&[], None, Order::Ascending, &mut |_, _| {
            filter = None;
            false
        })?;
        Ok(filter)
    }

    /// Adds a key. Returns false if the filter has outgrown 1 MiB, and should be dropped.
    pub fn insert(&mut self, key: &[u8]) -> bool {
        !self.0.insert(hash(key)) || self.0.words() <= MAX_WORDS
    }

    /// True only if the store does not have the key.
    pub fn excludes(&self, key: &[u8]) -> bool {
        !self.0.contains(hash(key))
    }
}

fn hash(bytes: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(bytes);
    hasher.finish()
}

/// A scalable Bloom filter: when the current bit array is full, another one of twice the size is
/// added. Each key sets four bits within a single 64-bit word.
#[derive(Default)]
struct Bloom {
    layers: Vec<Box<[u64]>>,
    /// The remaining capacity of the Bloom filter's last layer, in keys.
    room: usize,
}

impl Bloom {
    fn words(&self) -> usize {
        self.layers.iter().map(|layer| layer.len()).sum()
    }

    fn bits(hash: u64) -> u64 {
        [40, 46, 52, 58].iter().fold(0, |bits, shift| bits | 1 << (hash >> shift & 63))
    }

    fn contains(&self, hash: u64) -> bool {
        let bits = Self::bits(hash);
        self.layers
            .iter()
            .rev()
            .any(|layer| layer[hash as usize & (layer.len() - 1)] & bits == bits)
    }

    /// Adds a key's hash, and returns whether the Bloom filter grew by a layer.
    fn insert(&mut self, hash: u64) -> bool {
        if self.contains(hash) {
            return false;
        }
        let is_full = self.room == 0;
        if is_full {
            let words = FIRST_LAYER_WORDS << self.layers.len();
            self.layers.push(vec![0; words].into());
            self.room = words * KEYS_PER_WORD;
        }
        let layer = self.layers.last_mut().expect("a layer with room");
        layer[hash as usize & (layer.len() - 1)] |= Self::bits(hash);
        self.room -= 1;
        is_full
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::StoreKey;
    use crate::store::layout::{INDEX, Segmented, Shape};

    const LAYOUT: Segmented = Segmented::new(Shape::Window { size_ms: 1 }, 1);

    fn stored(segment: i64, key: u32, offset_ms: i64) -> Vec<u8> {
        let mut stored = StoreKey::of(Layout::Segmented(LAYOUT), &[key.to_string().as_bytes()]);
        stored.set_tail(LAYOUT, segment * LAYOUT.segment_ms() + offset_ms, &[0; 4]);
        stored.stored().to_vec()
    }

    /// Builds a Bloom filter whose store segment `i` contains the keys `0..counts[i]`.
    fn filter_of(counts: &[u32]) -> WindowFilter {
        let mut filter = WindowFilter { first_covered: 0, segments: BTreeMap::new() };
        for (segment, count) in (0..).zip(counts) {
            (0..*count).for_each(|key| filter.insert(&stored(segment, key, 5)));
        }
        filter
    }

    fn excluded(filter: &WindowFilter, segment: i64, keys: std::ops::Range<u32>) -> usize {
        keys.filter(|key| filter.excludes(&stored(segment, *key, 0), &stored(segment, *key, 9)))
            .count()
    }

    #[test]
    fn no_present_key_is_excluded_and_nearly_all_absent_ones_are() {
        let filter = filter_of(&[20_000]);
        assert_eq!(excluded(&filter, 0, 0..20_000), 0);
        assert!(excluded(&filter, 0, 20_000..30_000) > 9_500);
        assert_eq!(excluded(&filter, 1, 0..100), 100);
    }

    #[test]
    fn a_range_over_several_keys_is_never_excluded() {
        let filter = filter_of(&[]);
        let key = stored(0, 1, 0);
        assert!(!filter.excludes(&key, &stored(0, 2, 0)));
        assert!(!filter.excludes(&key, &stored(1, 1, 0)));
        assert!(!filter.excludes(&key[..13], &key));
        assert!(!filter.excludes(&bound(INDEX, 0), &bound(INDEX, 0)));
    }

    #[test]
    fn the_oldest_segments_are_not_covered_above_the_limit() {
        let mut filter = filter_of(&[1; MAX_WORDS / FIRST_LAYER_WORDS + 2]);
        filter.insert(&stored(1, 1, 0));
        assert_eq!([0, 1, 2].map(|segment| excluded(&filter, segment, 0..3)), [0, 0, 2]);
    }

    #[test]
    fn a_deleted_range_frees_only_whole_segments() {
        let mut filter = filter_of(&[1; 3]);
        filter.delete_range(&stored(0, 0, 9), &stored(2, 0, 0));
        assert_eq!([0, 1, 2].map(|segment| excluded(&filter, segment, 0..1)), [0, 1, 0]);
    }
}
