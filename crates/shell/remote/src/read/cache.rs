//! A cache of data downloaded from remote storage. Lookups never block.
//!
//! A download reserves its memory before it starts, and its result is protected from eviction for a
//! short time. If more partitions are read than fit, they therefore take turns, instead of evicting
//! each other's unread downloads.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::Uuid;
use headwater_runtime::Tick;
use headwater_storage::partition::ParkedFetch;

use crate::error::RemoteError;
use crate::replica::Waiters;

/// How long an entry is protected from eviction after its download, until its first read.
const UNREAD_PROTECTION: Duration = Duration::from_secs(5);
/// The default time for which a partly read cache entry is protected from eviction after each read.
const READ_PROTECTION: Duration = Duration::from_millis(400);
/// The additional time, after its eviction protection ends, before a partly read cache entry may be
/// evicted to make room for prefetched data.
const STALE_AFTER: Duration = Duration::from_secs(5);
/// How long an unused cache entry is kept after it becomes evictable. It is then dropped even if
/// the cache has space.
const IDLE_AFTER: Duration = Duration::from_secs(60);
/// The maximum number of entries, which bounds the linear searches.
const MAX_ENTRIES: u64 = 1024;

/// The key of the remote read cache: a segment id, and the index of a downloaded byte range
/// (window) of that segment.
pub(super) type Key = (Uuid, usize);

enum State<T> {
    Downloading,
    Ready(Arc<T>),
    Failed(Arc<RemoteError>),
}

struct Entry<T> {
    key: Key,
    state: State<T>,
    bytes: u64,
    protected_until: Tick,
    /// A reader has reached the end of the entry, so it is evicted first.
    is_consumed: bool,
    waiters: Waiters,
}

impl<T> Entry<T> {
    fn is_unprotected_for(&self, time: Duration, now: Tick) -> bool {
        !matches!(self.state, State::Downloading) && self.protected_until + time <= now
    }
}

/// Whether a cache entry is requested for a waiting reader or as read-ahead.
#[derive(Clone, Copy)]
pub(super) enum ReadPurpose<'a> {
    /// A reader needs the entry now. The fetch, if any, is woken when the entry or space for it is
    /// available.
    Now(Option<&'a Arc<ParkedFetch>>),
    /// A read-ahead, which may use only half of the cache.
    Ahead,
}

pub(super) enum Lookup<T> {
    Ready(Arc<T>),
    /// The entry was reserved. The caller must download it and call [`Cache::finish`].
    Reserved,
    /// The entry is being downloaded, or there is no space for it.
    Pending,
    /// The download failed; the next lookup retries it.
    Failed(Arc<RemoteError>),
}

pub(super) struct Cache<T> {
    capacity: u64,
    read_protection: Duration,
    entries: Vec<Entry<T>>,
    waiting_for_space: Waiters,
}

impl<T> Cache<T> {
    pub(super) fn new(capacity: u64) -> Self {
        Self {
            capacity,
            read_protection: READ_PROTECTION,
            entries: Vec::new(),
            waiting_for_space: Waiters::default(),
        }
    }

    pub(super) fn with_read_protection(self, read_protection: Duration) -> Self {
        Self { read_protection, ..self }
    }

    /// Finds a cached chunk of `segment` whose index is within `numbers`, and returns that index.
    pub(super) fn find(&self, segment: Uuid, numbers: Range<usize>) -> Option<usize> {
        self.entries
            .iter()
            .map(|entry| entry.key)
            .find(|(id, number)| *id == segment && numbers.contains(number))
            .map(|key| key.1)
    }

    /// Whether a reader could reserve `bytes` now.
    pub(super) fn has_space(&self, bytes: u64, now: Tick) -> bool {
        let protected = self
            .entries
            .iter()
            .filter(|it| !it.is_consumed && !it.is_unprotected_for(Duration::ZERO, now));
        protected.map(|it| it.bytes).sum::<u64>() + self.charge(bytes) <= self.capacity
    }

    /// Looks up data downloaded from remote storage. On a cache miss, tries to reserve `bytes` for
    /// the download.
    pub(super) fn get(
        &mut self,
        key: Key,
        bytes: u64,
        need: ReadPurpose<'_>,
        now: Tick,
    ) -> Lookup<T> {
        let Some(at) = self.entries.iter().position(|entry| entry.key == key) else {
            return self.reserve(key, bytes, need, now);
        };

        let entry = &mut self.entries[at];
        match (&entry.state, need) {
            (State::Ready(value), ReadPurpose::Now(_)) => {
                (entry.protected_until, entry.is_consumed) = (now + self.read_protection, false);
                Lookup::Ready(Arc::clone(value))
            }
            (State::Ready(value), ReadPurpose::Ahead) => Lookup::Ready(Arc::clone(value)),
            (_, ReadPurpose::Ahead) => Lookup::Pending,
            (State::Downloading, ReadPurpose::Now(fetch)) => {
                entry.waiters.add(fetch);
                Lookup::Pending
            }
            (State::Failed(error), ReadPurpose::Now(_)) => {
                let error = Arc::clone(error);
                let is_recent = now < entry.protected_until;
                self.entries.swap_remove(at);
                if is_recent { Lookup::Failed(error) } else { self.reserve(key, bytes, need, now) }
            }
        }
    }

    /// The cache space accounted to an entry of `bytes`: at least `1 / MAX_ENTRIES` of the
    /// capacity, and at most the whole capacity.
    fn charge(&self, bytes: u64) -> u64 {
        bytes.clamp(self.capacity / MAX_ENTRIES, self.capacity)
    }

    fn reserve(&mut self, key: Key, bytes: u64, need: ReadPurpose<'_>, now: Tick) -> Lookup<T> {
        let (limit, grace, fetch) = match need {
            ReadPurpose::Now(fetch) => (self.capacity, Duration::ZERO, fetch),
            ReadPurpose::Ahead => (self.capacity / 2, STALE_AFTER, None),
        };

        let bytes = self.charge(bytes);
        let is_evictable = |it: &Entry<T>| it.is_consumed || it.is_unprotected_for(grace, now);
        if self.entries.iter().filter(|it| !is_evictable(it)).map(|it| it.bytes).sum::<u64>()
            + bytes
            > limit
        {
            self.waiting_for_space.add(fetch);
            return Lookup::Pending;
        }

        let mut used: u64 = self.entries.iter().map(|it| it.bytes).sum();
        while used + bytes > self.capacity {
            let evictable = self.entries.iter().enumerate().filter(|(_, it)| is_evictable(it));
            let (at, _) = evictable
                .min_by_key(|(_, it)| (!it.is_consumed, it.protected_until))
                .expect("the others fit");
            used -= self.entries.swap_remove(at).bytes;
        }

        let mut waiters = Waiters::default();
        waiters.add(fetch);
        self.entries.push(Entry {
            key,
            state: State::Downloading,
            bytes,
            protected_until: now,
            is_consumed: false,
            waiters,
        });
        Lookup::Reserved
    }

    /// Stores the result of a download with its size, and wakes the fetches that wait for it.
    pub(super) fn finish(&mut self, key: Key, result: Result<(T, u64), RemoteError>, now: Tick) {
        let bytes = self.charge(result.as_ref().map_or(0, |(_, bytes)| *bytes));
        let entry = self
            .entries
            .iter_mut()
            .find(|entry| entry.key == key)
            .expect("a download is not evicted");
        entry.state = result.map_or_else(
            |error| State::Failed(Arc::new(error)),
            |(value, _)| State::Ready(Arc::new(value)),
        );
        entry.protected_until = now + UNREAD_PROTECTION;
        entry.waiters.wake();
        if std::mem::replace(&mut entry.bytes, bytes) > bytes {
            self.waiting_for_space.wake();
        }
    }

    /// Marks a cache entry as fully read, so that it can be evicted, and wakes the reads that wait
    /// for cache space.
    pub(super) fn consume(&mut self, key: Key) {
        if let Some(entry) =
            self.entries.iter_mut().find(|it| it.key == key && matches!(it.state, State::Ready(_)))
        {
            entry.is_consumed = true;
            self.waiting_for_space.wake();
        }
    }

    pub(super) fn invalidate(&mut self, key: Key) {
        self.entries.retain(|entry| entry.key != key || matches!(entry.state, State::Downloading));
    }

    pub(super) fn release_idle(&mut self, now: Tick) {
        self.entries.retain(|entry| !entry.is_unprotected_for(IDLE_AFTER, now));
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Waker};

    use super::*;

    const START: Tick = Tick(0);
    const NOW: ReadPurpose<'static> = ReadPurpose::Now(None);

    fn key(window: usize) -> Key {
        (Uuid(1), window)
    }

    /// Creates a cache that is filled to capacity by two downloaded entries, neither of which has
    /// been read yet.
    fn full() -> Cache<usize> {
        let mut cache = Cache::new(100);
        for window in 0..2 {
            assert!(matches!(cache.get(key(window), 50, NOW, START), Lookup::Reserved));
            cache.finish(key(window), Ok((window, 50)), START);
        }
        cache
    }

    fn reserves(
        cache: &mut Cache<usize>,
        window: usize,
        need: ReadPurpose<'_>,
        elapsed: Duration,
    ) -> bool {
        matches!(cache.get(key(window), 50, need, START + elapsed), Lookup::Reserved)
    }

    fn has(cache: &Cache<usize>, window: usize) -> bool {
        cache.entries.iter().any(|entry| entry.key == key(window))
    }

    fn is_woken(fetch: &ParkedFetch) -> bool {
        pin!(fetch.progress.notified()).poll(&mut Context::from_waker(Waker::noop())).is_ready()
    }

    #[test]
    fn readers_share_a_download_and_are_woken_by_it() {
        let mut cache = Cache::new(100);
        let fetches = <[Arc<ParkedFetch>; 2]>::default();
        assert!(reserves(&mut cache, 0, ReadPurpose::Now(Some(&fetches[0])), Duration::ZERO));
        assert!(!reserves(&mut cache, 0, ReadPurpose::Now(Some(&fetches[1])), Duration::ZERO));
        assert!(!fetches.iter().any(|fetch| is_woken(fetch)));
        cache.finish(key(0), Ok((7, 50)), START);
        assert!(fetches.iter().all(|fetch| is_woken(fetch)));
        assert!(matches!(cache.get(key(0), 50, NOW, START), Lookup::Ready(value) if *value == 7));
    }

    #[test]
    fn an_entry_is_evicted_only_after_its_protection() {
        let mut cache = full();
        assert!(matches!(cache.get(key(1), 50, NOW, START), Lookup::Ready(_)));
        assert!(!reserves(&mut cache, 2, NOW, READ_PROTECTION / 2));
        assert!(reserves(&mut cache, 2, NOW, READ_PROTECTION));
        assert!(has(&cache, 0) && !has(&cache, 1));
        assert!(!reserves(&mut cache, 3, NOW, UNREAD_PROTECTION / 2));
        assert!(reserves(&mut cache, 3, NOW, UNREAD_PROTECTION));
    }

    #[test]
    fn a_consumed_entry_wakes_waiting_readers_and_is_evicted_first() {
        let mut cache = full();
        let fetch = Arc::<ParkedFetch>::default();
        assert!(!reserves(&mut cache, 2, ReadPurpose::Now(Some(&fetch)), Duration::ZERO));
        cache.consume(key(1));
        assert!(is_woken(&fetch));
        assert!(reserves(&mut cache, 2, NOW, UNREAD_PROTECTION));
        assert!(has(&cache, 0) && !has(&cache, 1));
    }

    #[test]
    fn read_ahead_uses_only_half_of_the_cache() {
        let mut cache = Cache::new(100);
        assert!(reserves(&mut cache, 0, ReadPurpose::Ahead, Duration::ZERO));
        assert!(!reserves(&mut cache, 1, ReadPurpose::Ahead, Duration::ZERO));
        assert!(reserves(&mut cache, 1, NOW, Duration::ZERO));
    }

    #[test]
    fn an_oversized_download_takes_the_whole_cache_and_is_never_dropped() {
        let mut cache = Cache::new(10);
        assert!(reserves(&mut cache, 0, NOW, Duration::ZERO));
        cache.consume(key(0));
        cache.invalidate(key(0));
        cache.release_idle(START + IDLE_AFTER);
        assert!(!reserves(&mut cache, 1, NOW, IDLE_AFTER));
    }

    #[test]
    fn a_failure_is_reported_once_and_only_while_it_is_recent() {
        let mut cache = Cache::new(100);
        assert!(reserves(&mut cache, 0, NOW, Duration::ZERO));
        cache.finish(key(0), Err(RemoteError::Outdated), START);
        assert!(!reserves(&mut cache, 0, ReadPurpose::Ahead, Duration::ZERO));
        assert!(matches!(cache.get(key(0), 50, NOW, START), Lookup::Failed(_)));
        assert!(reserves(&mut cache, 0, NOW, Duration::ZERO));
        cache.finish(key(0), Err(RemoteError::Outdated), START);
        assert!(reserves(&mut cache, 0, NOW, UNREAD_PROTECTION));
    }

    #[test]
    fn invalid_and_idle_entries_are_released() {
        let mut cache = full();
        cache.invalidate(key(0));
        cache.release_idle(START + IDLE_AFTER);
        assert!(!has(&cache, 0) && has(&cache, 1));
        cache.release_idle(START + UNREAD_PROTECTION + IDLE_AFTER);
        assert!(!has(&cache, 1));
    }
}
