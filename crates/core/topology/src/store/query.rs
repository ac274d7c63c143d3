//! Reads a state store from outside its stream task, for interactive queries. Keys and values stay
//! serialized, so that results can be sent to another instance.

use std::ops::RangeInclusive;

use super::layout::{DATA, INDEX, Segmented, Shape, StoreKey, bound, split_value, time_at};
use super::{Order, ReadStore, StoreKind, StoreSpec, versioned};
use crate::error::{Error, Result};
use crate::record::Value;
use crate::window::Window;

/// An entry returned by a state store query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The serialized key, without the window.
    pub key: Vec<u8>,
    /// The window or session, if the store has them.
    pub window: Option<Window>,
    /// The serialized value.
    pub value: Vec<u8>,
    /// The timestamp of the last update.
    pub timestamp: i64,
}

impl Entry {
    fn new(key: &[u8], window: Option<Window>, stored: &[u8]) -> Result<Entry> {
        let (timestamp, value) = split_value(stored)?;
        Ok(Entry { key: key.to_vec(), window, value: value.to_vec(), timestamp })
    }
}

/// One page of a full state store scan: its entries, and the position from which to continue.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// The page's entries, in the store's key order.
    pub entries: Vec<Entry>,
    /// The cursor for the next page, unless this is the last.
    pub next: Option<Vec<u8>>,
}

impl StoreSpec {
    /// Reads about `max_bytes` of entries from a key-value, window or session store, starting at
    /// `cursor`. An empty cursor selects the first page.
    pub fn page(&self, store: &dyn ReadStore, cursor: &[u8], max_bytes: usize) -> Result<Page> {
        self.require("scans", &[StoreKind::KeyValue, StoreKind::Window, StoreKind::Session])?;
        let mut entries = Vec::new();
        let mut next = None;
        let mut bytes = 0;
        store.scan(
            &[&[DATA], cursor].concat(),
            Some(&[INDEX]),
            Order::Ascending,
            &mut |key, stored| {
                if bytes >= max_bytes {
                    next = Some(key[1..].to_vec());
                    return false;
                }
                bytes += size_of::<Entry>() + key.len() + stored.len();
                entries.push(match self.layout {
                    super::Layout::Segmented(layout) => {
                        Entry::new(layout.split(key).0, Some(layout.window(key)), stored)
                    }
                    _ => Entry::new(&key[1..], None, stored),
                });
                true
            },
        )?;
        Ok(Page { entries: entries.into_iter().collect::<Result<_>>()?, next })
    }

    /// The entry of a key-value store that has this stored key and value; `None` for the store's
    /// own bookkeeping.
    #[doc(hidden)]
    pub fn stored_entry(&self, key: &[u8], stored: &[u8]) -> Result<Option<Entry>> {
        self.require("indexes", &[StoreKind::KeyValue])?;
        key.strip_prefix(&[DATA]).map(|key| Entry::new(key, None, stored)).transpose()
    }

    /// The value of a key in a key-value store, or the latest one in a versioned store.
    pub fn get(&self, store: &dyn ReadStore, key: &[u8]) -> Result<Option<Entry>> {
        if self.kind() == StoreKind::Versioned {
            return self.get_as_of(store, key, i64::MAX);
        }
        self.require("lookups by key alone", &[StoreKind::KeyValue])?;
        let stored = store.get(StoreKey::of(self.layout, &[key]).stored())?;
        stored.map(|stored| Entry::new(key, None, &stored)).transpose()
    }

    /// The value that a key of a versioned store had at a time within its history.
    pub fn get_as_of(
        &self,
        store: &dyn ReadStore,
        key: &[u8],
        timestamp: i64,
    ) -> Result<Option<Entry>> {
        self.require("lookups by time", &[StoreKind::Versioned])?;
        let version =
            versioned::version_at(store, StoreKey::of(self.layout, &[key]).stored(), timestamp)?;
        let version = version.filter(|(at, stored)| *at <= timestamp && !stored.is_empty());
        version.map(|(_, stored)| Entry::new(key, None, &stored)).transpose()
    }

    /// The first `limit` entries of a key-value store between two keys, both inclusive, in the
    /// order of their bytes.
    pub fn range(
        &self,
        store: &dyn ReadStore,
        from: Option<&[u8]>,
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<Entry>> {
        self.require("ranges of keys", &[StoreKind::KeyValue])?;
        let from = [&[DATA], from.unwrap_or_default()].concat();
        let to = to.map_or(vec![INDEX], |to| [&[DATA], to, &[0]].concat());
        let mut entries = Vec::new();
        if limit > 0 && from < to {
            store.scan(&from, Some(&to), Order::Ascending, &mut |key, stored| {
                entries.push(Entry::new(&key[1..], None, stored));
                entries.len() < limit
            })?;
        }
        entries.into_iter().collect()
    }

    /// The windows that start in `from_ms..=to_ms`, or the sessions that overlap it, of one key or
    /// of all; ordered by key and time.
    ///
    /// The result can include windows older than the store's retention period, until the store
    /// segment that holds them is removed.
    pub fn windows(
        &self,
        store: &dyn ReadStore,
        key: Option<&[u8]>,
        from_ms: i64,
        to_ms: i64,
    ) -> Result<Vec<Entry>> {
        self.require("queries of windows", &[StoreKind::Window, StoreKind::Session])?;
        let layout = self.segmented();
        let times = from_ms.max(0)..=if layout.shape == Shape::Session { i64::MAX } else { to_ms };

        let mut entries = Vec::new();
        let mut visit = |stored_key: &[u8], stored: &[u8]| {
            let window = layout.window(stored_key);
            if times.contains(&layout.time(stored_key)) && window.start <= to_ms {
                entries.push(Entry::new(layout.split(stored_key).0, Some(window), stored));
            }
            true
        };
        for segment in segments(
            store,
            times.start() / layout.segment_ms()..=times.end() / layout.segment_ms(),
        )? {
            match key {
                Some(key) => {
                    let key = &mut StoreKey::of(self.layout, &[key]);
                    scan_segment(store, layout, key, segment, &times, &mut Vec::new(), &mut visit)?;
                }
                None => {
                    let (from, to) = (bound(DATA, segment), bound(DATA, segment + 1));
                    store.scan(&from, Some(&to), Order::Ascending, &mut visit)?;
                }
            }
        }

        let mut entries = entries.into_iter().collect::<Result<Vec<_>>>()?;
        entries.sort_by(|a, b| (&a.key, a.window).cmp(&(&b.key, b.window)));
        Ok(entries)
    }

    /// The deserialized value of a key in a key-value store.
    pub(crate) fn read_row(&self, store: &dyn ReadStore, key: &StoreKey) -> Result<Option<Value>> {
        store.get(key.stored())?.map(|stored| self.read_value(split_value(&stored)?.1)).transpose()
    }

    pub(super) fn require(&self, query: &str, kinds: &[StoreKind]) -> Result<()> {
        let what = match self.kind() {
            kind if kinds.contains(&kind) => return Ok(()),
            StoreKind::KeyValue => "a key-value",
            StoreKind::Versioned => "a versioned",
            StoreKind::Window => "a window",
            StoreKind::Session => "a session",
            StoreKind::Internal => "an internal",
        };
        Err(Error::Usage(format!(
            "\"{}\" is {what} store, which does not support {query}.",
            self.name
        )))
    }
}

/// The ids of a store's non-empty time segments within `range`, found with one seek per segment.
pub(super) fn segments(store: &dyn ReadStore, range: RangeInclusive<i64>) -> Result<Vec<i64>> {
    let mut found: Vec<i64> = Vec::new();
    loop {
        let from = found.last().map_or(*range.start(), |last| last + 1);
        let mut next = None;
        store.scan(&bound(DATA, from), Some(&[INDEX]), Order::Ascending, &mut |key, _| {
            next = Some(time_at(key, 1));
            false
        })?;
        match next {
            Some(segment) if range.contains(&segment) => found.push(segment),
            _ => return Ok(found),
        }
    }
}

/// Calls `visit` for the entries of `key` in one time segment of the store whose timestamps are
/// within `times`. `from` is a scratch buffer.
pub(super) fn scan_segment(
    store: &dyn ReadStore,
    layout: Segmented,
    key: &mut StoreKey,
    segment: i64,
    times: &RangeInclusive<i64>,
    from: &mut Vec<u8>,
    visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
) -> Result<()> {
    let start = segment * layout.segment_ms();
    let first = start.max(*times.start());
    let last = start.saturating_add(layout.segment_ms() - 1).min(*times.end());
    if first > last {
        return Ok(());
    }
    key.set_tail(layout, first, &[]);
    from.clear();
    from.extend_from_slice(key.stored());
    // Append 0x80 to the upper bound to include all store keys with the last timestamp. In those
    // keys the timestamp is followed by a non-negative sequence number or session start, whose
    // first byte is below 0x80.
    key.set_tail(layout, last, &[0x80]);
    Ok(store.scan(from, Some(key.stored()), Order::Ascending, visit)?)
}
