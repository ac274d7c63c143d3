//! A store inside a task: its cache, its byte store and its changelog.
//!
//! With a cache, an update changes only the cached value. It is serialized, stored, logged and
//! emitted when the cache is flushed. A scan first writes changed values to the byte store, without
//! logging or emitting them, so it need not merge two sources.
//!
//! As in Kafka Streams, a windowed table's retention does not apply to its cache. That shows in a
//! cogroup: each input has its own stream time, so a lagging input can update a window that another
//! input has pushed past the retention.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

use super::cache::Cache;
use super::layout::{INDEX, Layout, StoreKey, bound, split_value, time_at};
use super::prefixes::{FirstEntries, PrefixCache};
use super::recent::{Item, RecentWindows};
use super::writer::{WATERMARK_HEADER, Writer};
use super::{CHANGELOG_MARGIN_MS, Order, Store, StoreKind, StoreSpec, query, versioned};
use crate::error::Result;
use crate::output::Output;
use crate::record::{AnyRecord, Headers, Row, Value};
use crate::window::Window;

/// The outcome of writing an update to a state store.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Put {
    /// The update is in the record cache, which will emit it later.
    Cached,
    /// The update was written to the store. `latest` is false if a versioned store has a newer
    /// version.
    Stored { latest: bool },
    /// The update is older than the history retention of a versioned store.
    Expired,
}

#[derive(PartialEq, Eq)]
pub(crate) enum Eviction {
    Done,
    NeedsFlush,
}

pub(crate) struct State {
    pub spec: StoreSpec,
    pub store: Box<dyn Store>,
    /// This state store's index in its task's list of stores.
    index: usize,
    cache: Option<Cache>,
    recent: Option<RecentWindows>,
    prefixes: PrefixCache,
    keep_old: bool,
    writer: Writer,
    /// The largest window start that the cache has flushed.
    flushed_time: i64,
    /// Headers that carry a new watermark, to be attached to the next changelog record.
    watermark_headers: Option<Headers>,
    /// The ids of the time segments of a window or session store that may contain entries.
    segments: BTreeSet<i64>,
    /// Windows from this time on have not been emitted and must not expire.
    pub keep_from: i64,
    /// A sequence number that makes the store keys of records with the same key and timestamp
    /// unique.
    pub sequence: i32,
    /// The stream time at which the task resumed. Records up to it may be from an earlier run.
    pub resumed_time: i64,
    pub hits: u64,
    pub misses: u64,
    scratch: Vec<u8>,
}

impl State {
    pub fn open(
        spec: StoreSpec,
        store: Box<dyn Store>,
        index: usize,
        cache_bytes: usize,
        keep_old: bool,
    ) -> Result<State> {
        let cached = cache_bytes > 0;
        let (segments, indexed) = match spec.layout {
            Layout::Segmented(layout) => (query::segments(&*store, 0..=i64::MAX)?, layout.indexed),
            _ => (Vec::new(), false),
        };

        let prefixes = PrefixCache::open(&spec, &*store, cache_bytes)?;

        Ok(State {
            store,
            index,
            cache: (cached && spec.cached).then(Cache::default),
            recent: (cached && matches!(spec.layout, Layout::Segmented(_)))
                .then(RecentWindows::default),
            prefixes,
            keep_old,
            writer: Writer::new(spec.layout),
            flushed_time: -1,
            watermark_headers: None,
            segments: segments.into_iter().collect(),
            keep_from: if indexed { 0 } else { i64::MAX },
            sequence: 0,
            resumed_time: -1,
            hits: 0,
            misses: 0,
            scratch: Vec::new(),
            spec,
        })
    }

    pub fn set_watermark(&mut self, time: i64) {
        if self.spec.follows_watermarks {
            // Expire by a time 1 ms before the watermark, because a record at the watermark can
            // still join a record, or extend a session, that is exactly one retention period older.
            self.writer.watermark = time - 1;
            let header =
                (WATERMARK_HEADER.to_owned(), Some(self.writer.watermark.to_be_bytes().to_vec()));
            self.watermark_headers = Some(vec![header].into());
        }
    }

    /// Measures the retention from `time` instead of from later windows in the store.
    pub fn cap_expiry(&mut self, time: Option<i64>) {
        if matches!(self.spec.layout, Layout::Segmented(_)) {
            self.writer.watermark = time.unwrap_or(i64::MAX);
        }
    }

    pub fn changelog_needed_from(&self) -> Option<i64> {
        let time = self.writer.expired_before - CHANGELOG_MARGIN_MS;
        ((self.spec.purges_changelog || self.spec.may_purge_changelog) && time > 0).then_some(time)
    }

    pub fn is_cached(&self) -> bool {
        self.cache.is_some()
    }

    pub fn cache_bytes(&self) -> usize {
        self.cache.as_ref().map_or(0, Cache::bytes)
            + self.recent.as_ref().map_or(0, RecentWindows::bytes)
            + self.prefixes.bytes()
    }

    pub fn is_dirty(&self) -> bool {
        self.cache.as_ref().is_some_and(Cache::is_dirty)
    }

    /// Completes a record's store key by calling `set` with the next sequence number. Skips numbers
    /// that an earlier run has used, since one input record can have consumed several.
    pub fn assign_sequence(
        &mut self,
        key: &mut StoreKey,
        timestamp: i64,
        set: impl Fn(&mut StoreKey, &[u8]),
    ) -> Result<()> {
        loop {
            self.sequence = self.sequence.wrapping_add(1) & i32::MAX;
            set(key, &self.sequence.to_be_bytes());
            if timestamp > self.resumed_time || self.store.get(key.stored())?.is_none() {
                return Ok(());
            }
        }
    }

    pub fn get(&mut self, key: &StoreKey) -> Result<Option<Row>> {
        self.get_as_of(key, i64::MAX)
    }

    /// Reads a key's row as of a timestamp. Only a versioned store uses the timestamp.
    pub fn get_as_of(&mut self, key: &StoreKey, as_of: i64) -> Result<Option<Row>> {
        if let Layout::Versioned { .. } = self.spec.layout {
            // For a time before the history retention, only the latest version is considered,
            // because older ones may have been removed.
            let bound = if as_of < self.writer.retained_from() { i64::MAX } else { as_of };
            let version = versioned::version_at(&*self.store, key.stored(), bound)?;
            let version =
                version.filter(|(timestamp, stored)| *timestamp <= as_of && !stored.is_empty());
            return version.map(|(_, stored)| self.decode(&stored)).transpose();
        }
        if self.is_expired(key) {
            return Ok(None);
        }
        if !self.is_cached() {
            return self.store.get(key.stored())?.map(|stored| self.decode(&stored)).transpose();
        }
        let keeps_absent = self.spec.caches_new_keys;
        let Some(slot) = self.try_load(key.stored(), keeps_absent)? else { return Ok(None) };
        let entry = self.cache().entry(slot);
        Ok(entry.value.clone().map(|value| Row { value, timestamp: entry.timestamp }))
    }

    /// Reads the row that a joined table last forwarded, ignoring later changes in the cache.
    pub fn get_forwarded(&mut self, key: &StoreKey) -> Result<Option<Row>> {
        let Some(slot) = self.unforwarded_slot(key) else { return self.get(key) };
        self.hits += 1;
        let entry = self.cache().entry(slot);
        Ok(entry.old.clone().map(|value| Row { value, timestamp: entry.old_timestamp }))
    }

    /// Returns the slot of a key's cache entry, if the next flush will forward it.
    pub fn unforwarded_slot(&mut self, key: &StoreKey) -> Option<usize> {
        let cache = self.cache.as_mut().filter(|_| self.spec.emitter.is_some())?;
        cache.find(key.stored()).filter(|slot| cache.entry(*slot).dirty)
    }

    /// Returns the table key of a cache entry.
    pub fn cached_key(&mut self, slot: usize) -> Result<Value> {
        self.spec.table_key(&self.cache.as_mut().expect("a store with a cache").entry(slot).key)
    }

    /// Reads a row like [`State::get`], but moves the value out of the cache so that it can be
    /// modified in place. The caller must then call `put`.
    pub fn take(&mut self, key: &StoreKey) -> Result<Option<Row>> {
        if !self.is_cached() || self.is_expired(key) {
            return self.get(key);
        }
        let slot = self.load(key.stored())?;
        let keep_old = self.keep_old;
        let entry = self.cache().begin_update(slot, keep_old);
        Ok(entry.value.take().map(|value| Row { value, timestamp: entry.timestamp }))
    }

    /// Stores the record's value. If the result is [`Put::Cached`], its value and headers have
    /// moved into the cache.
    pub fn put(
        &mut self,
        output: &mut Output,
        key: &StoreKey,
        record: &mut AnyRecord,
    ) -> Result<Put> {
        self.observe(key.stored());
        self.prefixes.update(key.serialized(), || {
            encode(&self.spec, &mut self.scratch, record.value.as_ref(), record.timestamp)?;
            Ok(record.value.is_some().then_some(&self.scratch[8..]))
        })?;
        let takes_any = self.spec.caches_new_keys;
        if self.cache.as_mut().is_some_and(|it| takes_any || it.find(key.stored()).is_some()) {
            return self.put_in_cache(key, record).map(|()| Put::Cached);
        }

        let timestamp = record.timestamp;
        let present = record.value.is_some();
        self.encode(record.value.as_ref(), timestamp)?;
        // Write record headers to the changelog only for internal stores, because Kafka Streams
        // does so only for join stores.
        let headers = if self.spec.internal { record.headers.clone() } else { Headers::default() };
        self.log(output, key.stored(), present, timestamp, headers);

        let stored = present.then_some(self.scratch.as_slice());
        if let Layout::Versioned { .. } = self.spec.layout {
            let newest = versioned::version_at(&*self.store, key.stored(), i64::MAX)?;
            let latest = newest.is_none_or(|(newest, _)| newest <= timestamp);
            let written = self.writer.write_version(&mut *self.store, key, timestamp, stored)?;
            return Ok(if written { Put::Stored { latest } } else { Put::Expired });
        }
        self.writer.write(&mut *self.store, key.stored(), stored)?;
        if let Some(recent) = &mut self.recent {
            let row = record.value.clone().map(|value| Row { value, timestamp });
            recent.update(self.spec.segmented(), key, row, self.scratch.len());
        }

        Ok(Put::Stored { latest: true })
    }

    /// Stores and logs a serialized value. For internal stores, which have no cache.
    pub fn put_bytes(
        &mut self,
        output: &mut Output,
        key: &[u8],
        value: Option<&[u8]>,
        timestamp: i64,
        headers: Headers,
    ) -> Result<()> {
        self.observe(key);
        self.encode(None, timestamp)?;
        self.scratch.extend_from_slice(value.unwrap_or_default());
        self.log(output, key, value.is_some(), timestamp, headers);
        self.writer.write(&mut *self.store, key, value.map(|_| self.scratch.as_slice()))
    }

    /// Writes a tombstone for `key` to the changelog, without changing the state store or its
    /// stream time.
    pub fn log_tombstone(&mut self, output: &mut Output, key: &[u8], record: &AnyRecord) {
        self.log(output, key, false, record.timestamp, record.headers.clone());
    }

    /// The serialized value of a key in an internal store.
    pub fn get_bytes(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.store.get(key)?.map(|stored| Ok(split_value(&stored)?.1.to_vec())).transpose()
    }

    /// Visits the stored keys and serialized values with `from <= key < to` until `visit` returns
    /// false.
    pub fn scan(
        &mut self,
        from: &[u8],
        to: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool>,
    ) -> Result<()> {
        self.write_through()?;
        let mut result = Ok(true);
        self.store.scan(from, Some(to), Order::Ascending, &mut |key, stored| {
            result = split_value(stored).and_then(|(_, value)| visit(key, value));
            result == Ok(true)
        })?;
        result.map(drop)
    }

    /// At least the first `count` entries whose serialized keys start with `prefix`, or else all.
    pub fn first_entries(&mut self, prefix: &[u8], count: usize) -> Result<Arc<FirstEntries>> {
        if let Some(first) = self.prefixes.get(prefix, count) {
            self.hits += 1;
            return Ok(first);
        }

        self.spec.require("ranges of keys", &[StoreKind::KeyValue])?;
        self.misses += 1;
        self.write_through()?;
        self.prefixes.load(&*self.store, prefix, count)
    }

    /// Returns a key's windows that start in a time range, or its sessions that end in it, ordered
    /// by that time. Overwrites the window suffix of `key`.
    pub fn fetch(
        &mut self,
        key: &mut StoreKey,
        times: RangeInclusive<i64>,
    ) -> Result<Vec<(Window, Row)>> {
        let from = 0.max(*times.start());
        let to = *times.end();
        let readable_from = self.readable_from();
        let retained = self.fetch_retained(key, from.max(readable_from)..=to)?;
        if from >= readable_from || from > to || !self.is_cached_table() {
            return Ok(retained);
        }
        let layout = self.spec.segmented();
        let expired =
            self.cache().windows(layout, key.serialized(), from..=to.min(readable_from - 1));
        let expired = expired.into_iter().filter_map(|entry| {
            Some((
                layout.window(&entry.key),
                Row { value: entry.value.clone()?, timestamp: entry.timestamp },
            ))
        });
        Ok(expired.chain(retained).collect())
    }

    fn fetch_retained(
        &mut self,
        key: &mut StoreKey,
        times: RangeInclusive<i64>,
    ) -> Result<Vec<(Window, Row)>> {
        if times.is_empty() {
            return Ok(Vec::new());
        }

        if let Some(found) = self.recent.as_mut().and_then(|recent| recent.fetch(key, &times)) {
            self.hits += 1;
            return Ok(found);
        }
        self.misses += u64::from(self.recent.is_some());

        // Read past the requested time range, because a cache entry must also hold all of the key's
        // later windows. Do not cache the result if there are too many of them, as happens when one
        // side of a join lags.
        let end = if self.recent.is_some() { i64::MAX } else { *times.end() };
        let mut later = 0;
        let mut items = self.scan_windows(key, &(*times.start()..=end), |item| {
            later += usize::from(item.time() > *times.end());
            later <= RecentWindows::MAX_READ_AHEAD
        })?;
        let Some(recent) = self.recent.as_mut().filter(|_| later <= RecentWindows::MAX_READ_AHEAD)
        else {
            items.truncate(items.len() - later);
            return Ok(items.into_iter().map(|item| (item.window, item.row)).collect());
        };

        // Cache a key without windows only after its second miss. One side of a one-to-many join
        // looks up each key only once, so caching at the first miss would fill the cache with the
        // other side's records, which are never read.
        if items.is_empty() && self.cache.is_none() && !recent.record_miss(key) {
            return Ok(Vec::new());
        }
        recent.fill(key, *times.start(), items);
        Ok(recent.fetch(key, &times).expect("just filled"))
    }

    /// Reads a key's windows in a time range, and stops after the first one for which `continues`
    /// returns false.
    fn scan_windows(
        &mut self,
        key: &mut StoreKey,
        times: &RangeInclusive<i64>,
        mut continues: impl FnMut(&Item) -> bool,
    ) -> Result<Vec<Item>> {
        self.write_through()?;

        let layout = self.spec.segmented();
        let mut from = std::mem::take(&mut self.scratch);
        let mut found = Vec::new();
        let mut outcome = Ok(true);

        for segment in self
            .segments
            .range(times.start() / layout.segment_ms()..=times.end() / layout.segment_ms())
        {
            let mut visit = |key: &[u8], stored: &[u8]| {
                outcome = self.decode(stored).map(|row| {
                    found.push(Item::new(layout, key, row, stored.len()));
                    found.last().is_some_and(&mut continues)
                });
                outcome == Ok(true)
            };
            query::scan_segment(&*self.store, layout, key, *segment, times, &mut from, &mut visit)?;
            if outcome != Ok(true) {
                break;
            }
        }

        self.scratch = from;
        outcome.map(|_| found)
    }

    /// Looks up the time range `times` in the store's time index, and returns the store keys of the
    /// windows found.
    pub fn indexed_keys(&mut self, times: RangeInclusive<i64>) -> Result<Vec<StoreKey>> {
        self.write_through()?;
        let layout = self.spec.segmented();
        let from = bound(INDEX, *times.start());
        let to = bound(INDEX, times.end() + 1);
        let mut keys = Vec::new();
        self.store.scan(&from, Some(&to), Order::Ascending, &mut |entry, _| {
            let (tail, serialized) = entry[1..].split_at(layout.tail_len());
            let mut key = StoreKey::of(self.spec.layout, &[serialized]);
            key.set_tail(layout, time_at(tail, 0), &tail[8..]);
            keys.push(key);
            true
        })?;
        Ok(keys)
    }

    /// Reads the row of a key returned by [`State::indexed_keys`], even if its window is past the
    /// retention.
    pub fn get_indexed(&self, key: &StoreKey) -> Result<Option<Row>> {
        self.store.get(key.stored())?.map(|stored| self.decode(&stored)).transpose()
    }

    /// Returns and clears the list of dirty cache entries, as slot indexes. The caller must pass
    /// each to [`State::write_back`].
    pub fn take_dirty(&mut self) -> Vec<usize> {
        self.cache.as_mut().map(Cache::take_dirty).unwrap_or_default()
    }

    /// Writes a dirty cache entry to the store and its changelog. Returns the table update to
    /// forward downstream, if any.
    pub fn write_back(
        &mut self,
        output: &mut Output,
        slot: usize,
        emit: bool,
    ) -> Result<Option<AnyRecord>> {
        self.write_entry(slot)?;
        let entry = self.cache.as_mut().expect("a store with a cache").entry(slot);
        entry.dirty = false;

        if let Layout::Segmented(layout) = self.spec.layout
            && !self.spec.has_sessions()
        {
            // Omit the old value of a window that is past the retention, as Kafka Streams does: it
            // reads old values from the underlying store, not from its cache.
            let time = layout.time(&entry.key);
            entry.old.take_if(|_| {
                time <= self.flushed_time.min(self.writer.watermark) - layout.retention_ms
            });
            self.flushed_time = self.flushed_time.max(time);
        }

        let mut record = AnyRecord::new(None, entry.value.clone(), entry.timestamp, entry.origin);
        (record.old, record.headers) = (entry.old.take(), std::mem::take(&mut entry.headers));
        if record.value.is_none() && !entry.existed {
            return Ok(None);
        }

        let key = &*entry.key;
        let value = record.value.as_ref().map(|_| &self.scratch[8..]);
        log(
            output,
            &self.spec,
            self.index,
            key,
            value,
            record.timestamp,
            self.watermark_headers.take().unwrap_or_default(),
        );

        if !emit {
            return Ok(None);
        }
        record.key = Some(self.spec.table_key(key)?);
        if self.spec.has_sessions() {
            record.timestamp = self.spec.segmented().time(key);
        }
        Ok(Some(record))
    }

    pub fn evict(&mut self) -> Eviction {
        let values = self.cache.as_ref().map_or(0, Cache::bytes);
        if let Some(recent) = self.recent.as_mut().filter(|recent| recent.bytes() > values) {
            recent.evict();
            return Eviction::Done;
        }
        if self.prefixes.bytes() > values {
            self.prefixes.evict();
            return Eviction::Done;
        }
        if self.cache().evict() { Eviction::Done } else { Eviction::NeedsFlush }
    }

    /// Removes the store's entries that are past the retention. The cache must have been flushed.
    pub fn expire(&mut self) -> Result<()> {
        self.write_through()?;
        let keep_from = self.keep_from.min(self.readable_from());
        let before = self.writer.expire(&mut *self.store, keep_from)?;
        if let Layout::Segmented(layout) = self.spec.layout {
            self.segments.retain(|segment| *segment >= before / layout.segment_ms());
        }
        Ok(())
    }

    /// Writes the cache's changes to the byte store.
    pub fn write_through(&mut self) -> Result<()> {
        while let Some(slot) = self.cache.as_mut().and_then(Cache::next_unwritten) {
            self.write_entry(slot)?;
        }
        Ok(())
    }

    /// Serializes a cache entry's value into `scratch`, and writes it to the underlying store
    /// unless that is up to date.
    fn write_entry(&mut self, slot: usize) -> Result<()> {
        let cache = self.cache.as_mut().expect("a store with a cache");
        let entry = cache.entry(slot);
        encode(&self.spec, &mut self.scratch, entry.value.as_ref(), entry.timestamp)?;
        if std::mem::take(&mut entry.unwritten) && (entry.stored || entry.value.is_some()) {
            entry.stored = entry.value.is_some();
            let stored = entry.value.as_ref().map(|_| self.scratch.as_slice());
            self.writer.write(&mut *self.store, &entry.key, stored)?;
        }
        cache.resize(slot, self.scratch.len());
        Ok(())
    }

    fn put_in_cache(&mut self, key: &StoreKey, record: &mut AnyRecord) -> Result<()> {
        // On a cache miss, read the underlying store only if the previous value is needed. A
        // deletion needs it: if the key was never flushed from the cache, as is true of most
        // session windows, no tombstone is logged or emitted.
        let needs_previous = self.keep_old || record.value.is_none() || self.spec.has_sessions();
        let (slot, unread) = match self.cache().find(key.stored()) {
            Some(slot) => (slot, false),
            None => {
                let absent = self
                    .recent
                    .as_mut()
                    .is_some_and(|recent| recent.lacks(self.spec.segmented(), key));
                match needs_previous && !absent {
                    true => (self.load(key.stored())?, false),
                    false => (self.cache().insert(key.stored(), None, -1, 0), !absent),
                }
            }
        };

        let cache = self.cache.as_mut().expect("a store with a cache");
        let entry = cache.begin_update(slot, self.keep_old);
        entry.existed |= unread;
        entry.stored |= unread;
        (entry.value, entry.timestamp, entry.origin) =
            (record.value.take(), record.timestamp, record.origin);
        entry.headers = std::mem::take(&mut record.headers);
        entry.updates = entry.updates.wrapping_add(1);

        // Recompute the cache entry's serialized size only when its update count is a power of two.
        // This tracks a growing aggregate within a factor of two, at a constant amortized cost per
        // update.
        if entry.updates.is_power_of_two() {
            encode(&self.spec, &mut self.scratch, entry.value.as_ref(), entry.timestamp)?;
            cache.resize(slot, self.scratch.len());
        }

        if let Some(recent) = self.recent.as_mut().filter(|recent| recent.bytes() > 0) {
            let entry = cache.entry(slot);
            let row = entry.value.clone().map(|value| Row { value, timestamp: entry.timestamp });
            recent.update(self.spec.segmented(), key, row, entry.size);
        }
        Ok(())
    }

    /// Returns the index of a key's cache entry, loading the entry from the underlying store on a
    /// miss.
    fn load(&mut self, key: &[u8]) -> Result<usize> {
        self.try_load(key, true).map(|slot| slot.expect("an absent key gets an entry too"))
    }

    /// Like [`State::load`], but an absent key gets no entry unless `keeps_absent` is set.
    fn try_load(&mut self, key: &[u8], keeps_absent: bool) -> Result<Option<usize>> {
        if let Some(slot) = self.cache().find(key) {
            self.hits += 1;
            return Ok(Some(slot));
        }
        self.misses += 1;
        let (value, timestamp, size) = match self.store.get(key)? {
            Some(stored) => {
                self.decode(&stored).map(|row| (Some(row.value), row.timestamp, stored.len()))?
            }
            None if keeps_absent => (None, -1, 0),
            None => return Ok(None),
        };
        Ok(Some(self.cache().insert(key, value, timestamp, size)))
    }

    fn cache(&mut self) -> &mut Cache {
        self.cache.as_mut().expect("a store with a cache")
    }

    /// The timestamp of the earliest window that reads may still return from the underlying byte
    /// store.
    fn readable_from(&self) -> i64 {
        let margin_ms = if self.is_cached() { self.spec.cache_margin_ms() } else { 0 };
        self.writer.retained_from().saturating_sub(margin_ms + self.spec.join_margin_ms)
    }

    fn is_cached_table(&self) -> bool {
        self.is_cached() && self.spec.emitter.is_some()
    }

    fn is_expired(&mut self, key: &StoreKey) -> bool {
        matches!(
            self.spec.layout,
            Layout::Segmented(layout) if layout.time(key.stored()) < self.readable_from()
        ) && !(self.is_cached_table() && self.cache().find(key.stored()).is_some())
    }

    fn observe(&mut self, key: &[u8]) {
        if let Layout::Segmented(layout) = self.spec.layout {
            self.writer.observed = self.writer.observed.max(layout.time(key));
            let segment = time_at(key, 1);
            if self.segments.last() != Some(&segment) {
                self.segments.insert(segment);
            }
        }
    }

    fn encode(&mut self, value: Option<&Value>, timestamp: i64) -> Result<()> {
        encode(&self.spec, &mut self.scratch, value, timestamp)
    }

    fn decode(&self, stored: &[u8]) -> Result<Row> {
        let (timestamp, value) = split_value(stored)?;
        Ok(Row { value: self.spec.read_value(value)?, timestamp })
    }

    /// Writes the serialized value in `scratch`, or a tombstone, to the changelog.
    fn log(
        &mut self,
        output: &mut Output,
        key: &[u8],
        present: bool,
        timestamp: i64,
        headers: Headers,
    ) {
        let headers = self.watermark_headers.take().unwrap_or(headers);
        log(
            output,
            &self.spec,
            self.index,
            key,
            present.then(|| &self.scratch[8..]),
            timestamp,
            headers,
        );
    }
}

fn encode(
    spec: &StoreSpec,
    out: &mut Vec<u8>,
    value: Option<&Value>,
    timestamp: i64,
) -> Result<()> {
    out.clear();
    out.extend_from_slice(&timestamp.to_be_bytes());
    value.map_or(Ok(()), |value| spec.write_value(value, out))
}

fn log(
    output: &mut Output,
    spec: &StoreSpec,
    index: usize,
    key: &[u8],
    value: Option<&[u8]>,
    timestamp: i64,
    headers: Headers,
) {
    if let Some(topic) = spec.changelog_id {
        output.log(topic, index, &key[spec.layout.prefix_len()..], value, timestamp, headers);
    }
}
