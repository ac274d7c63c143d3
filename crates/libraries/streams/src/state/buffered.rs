//! The state store that a stream task writes to. It buffers uncommitted changes in memory, and
//! reads merge them with the committed contents.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Bound;

use fjall::Slice;
use headwater_topology::{
    InlineKey, KeyFilter, Order, ReadStore, Store, StoreError, StoreSpec, WindowFilter,
};

use super::checkpoint::Checkpoint;
use super::{Lease, StoreStatus};

/// The memory of a buffered write beyond its key and value: an allocation and its share of a tree
/// node.
const ENTRY_OVERHEAD_BYTES: usize = 72;

/// A store's uncommitted writes by key; `None` is a deletion. Values are `Slice`s, so that a commit
/// moves them into the database without copying.
type Writes = BTreeMap<InlineKey, Option<Slice>>;
/// A range of store keys, whose end is exclusive.
type KeyRange = (Box<[u8]>, Box<[u8]>);

/// A state store's uncommitted changes. The range deletions apply first, and then the writes.
#[derive(Default)]
pub(super) struct Changes {
    pub(super) deleted_ranges: Vec<KeyRange>,
    pub(super) writes: Writes,
}

impl Changes {
    fn deleted_range_of(&self, key: &[u8]) -> Option<&KeyRange> {
        self.deleted_ranges.iter().find(|(from, to)| **from <= *key && *key < **to)
    }
}

/// Exclusive write access to a store partition. Dropping it discards the uncommitted changes.
pub(crate) struct BufferedStore {
    lease: Lease,
    changes: Changes,
    uncommitted_bytes: usize,
    /// A filter over the store's committed contents, used to skip disk reads that cannot find
    /// anything.
    filter: Option<WindowFilter>,
    /// A filter over both the committed and the uncommitted keys.
    key_filter: Option<KeyFilter>,
    /// Whether the committed contents are known to be empty. A view's first build is one commit.
    has_only_changes: bool,
    /// The store's changelog position, including the uncommitted changes. The next commit persists
    /// it.
    pub(crate) checkpoint: Checkpoint,
}

impl BufferedStore {
    pub(super) fn new(lease: Lease) -> BufferedStore {
        let checkpoint = lease.store.checkpoint();
        BufferedStore {
            lease,
            changes: Changes::default(),
            uncommitted_bytes: 0,
            filter: None,
            key_filter: None,
            has_only_changes: false,
            checkpoint,
        }
    }

    /// Enables the Bloom filter of a store on disk, which avoids reads of keys that cannot exist.
    pub(crate) fn enable_filter(
        &mut self,
        spec: &StoreSpec,
    ) -> Result<(), headwater_topology::Error> {
        if self.lease.store.is_on_disk() {
            self.filter = WindowFilter::open(spec, &*self.lease.store)?;
            self.key_filter = KeyFilter::open(spec, &*self)?;
            self.has_only_changes = self.key_filter.is_some() && self.uncommitted_bytes == 0;
        }
        Ok(())
    }

    fn filter_excludes(&self, from: &[u8], to: &[u8]) -> bool {
        self.filter.as_ref().is_some_and(|filter| filter.excludes(from, to))
    }

    pub(crate) fn uncommitted_bytes(&self) -> usize {
        self.uncommitted_bytes
    }

    pub(crate) fn set_status(&self, status: StoreStatus) {
        self.lease.set_status(status);
    }

    /// Writes the buffered changes and the checkpoint to the underlying state store, which makes
    /// the changes visible to queries.
    pub(crate) fn commit(&mut self) -> Result<(), StoreError> {
        if self.uncommitted_bytes == 0 && self.checkpoint == self.lease.store.checkpoint() {
            return Ok(());
        }
        let changes = self.take_changes();
        self.lease.store.commit(changes, &self.checkpoint)
    }

    /// Moves the buffered changes of a store on disk there, without making them visible to queries.
    /// The store must have a changelog.
    pub(crate) fn spill(&mut self) -> Result<(), StoreError> {
        assert!(!self.checkpoint.topic_id.is_zero(), "only a changelog can undo spilled changes");
        if self.uncommitted_bytes == 0 || !self.lease.store.is_on_disk() {
            return Ok(());
        }
        let changes = self.take_changes();
        self.lease.store.spill(changes)
    }

    fn take_changes(&mut self) -> Changes {
        self.uncommitted_bytes = 0;
        self.has_only_changes &= self.changes.writes.is_empty();
        if let Some(filter) = &mut self.filter {
            self.changes.deleted_ranges.iter().for_each(|(from, to)| filter.delete_range(from, to));
            self.changes.writes.keys().for_each(|key| filter.insert(key));
        }
        std::mem::take(&mut self.changes)
    }

    /// Deletes the committed contents, the changes and the checkpoint.
    pub(crate) fn clear(&mut self) -> Result<(), StoreError> {
        (self.changes, self.uncommitted_bytes, self.checkpoint) = Default::default();
        self.lease.store.clear()
    }

    fn write(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<(), StoreError> {
        let limit = self.lease.store.max_key_bytes();
        if key.len() > limit {
            let name = &self.lease.store.id.name;
            let length = key.len();
            return Err(StoreError(format!(
                "a key of the store {name} has {length} bytes, but a store on disk allows at most \
                 {limit}"
            )));
        }

        self.key_filter.take_if(|filter| !filter.insert(key));
        self.uncommitted_bytes += value.map_or(0, <[u8]>::len);
        match self.changes.writes.insert(key.into(), value.map(Slice::from)) {
            Some(old) => self.uncommitted_bytes -= old.map_or(0, |old| old.len()),
            None => self.uncommitted_bytes += key.len() + ENTRY_OVERHEAD_BYTES,
        }
        Ok(())
    }

    /// Visits the committed entries of a range that no deleted range covers. A deleted range is
    /// skipped, not read.
    fn scan_committed(
        &self,
        (mut from, mut to): (&[u8], Option<&[u8]>),
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        while !self.has_only_changes
            && to.is_none_or(|to| from < to && !self.filter_excludes(from, to))
        {
            let mut deleted = None;
            self.lease.store.scan(from, to, order, &mut |key, value| {
                deleted = self.changes.deleted_range_of(key);
                deleted.is_none() && visit(key, value)
            })?;
            match (deleted, order) {
                (None, _) => break,
                (Some((_, end)), Order::Ascending) => from = end,
                (Some((start, _)), Order::Descending) => to = Some(start),
            }
        }
        Ok(())
    }

    /// Scans a key range by merging the store's committed entries with the uncommitted `writes`,
    /// which must cover the same range in the same order.
    fn merge<'a>(
        &self,
        range: (&[u8], Option<&[u8]>),
        order: Order,
        writes: impl Iterator<Item = (&'a InlineKey, &'a Option<Slice>)>,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        let is_after = |a: &[u8], b: &[u8]| match order {
            Order::Ascending => a > b,
            Order::Descending => a < b,
        };
        let mut writes = writes.peekable();
        let mut wants_more = true;
        self.scan_committed(range, order, &mut |key, value| {
            while let Some((written_key, written)) = writes.next_if(|(it, _)| !is_after(it, key)) {
                wants_more = written.as_ref().is_none_or(|written| visit(written_key, written));
                if !wants_more || **written_key == *key {
                    return wants_more;
                }
            }
            wants_more = visit(key, value);
            wants_more
        })?;
        if wants_more {
            writes.all(|(key, written)| written.as_ref().is_none_or(|written| visit(key, written)));
        }
        Ok(())
    }
}

impl ReadStore for BufferedStore {
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StoreError> {
        if self.key_filter.as_ref().is_some_and(|filter| filter.excludes(key)) {
            return Ok(None);
        }

        match self.changes.writes.get(&key.into()) {
            Some(written) => Ok(written.as_deref().map(Cow::Borrowed)),
            None if self.changes.deleted_range_of(key).is_some()
                || self.filter_excludes(key, key) =>
            {
                Ok(None)
            }
            None => self.lease.store.get(key),
        }
    }

    fn scan(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        let end = to.map_or(Bound::Unbounded, |to| Bound::Excluded(InlineKey::from(to)));
        let writes = self.changes.writes.range((Bound::Included(InlineKey::from(from)), end));
        match order {
            Order::Ascending => self.merge((from, to), order, writes, visit),
            Order::Descending => self.merge((from, to), order, writes.rev(), visit),
        }
    }
}

impl Store for BufferedStore {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.write(key, Some(value))
    }

    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError> {
        self.write(key, None)
    }

    fn delete_range(&mut self, from: &[u8], to: &[u8]) -> Result<(), StoreError> {
        let (mut from, mut to): KeyRange = (from.into(), to.into());
        if from >= to {
            return Ok(());
        }
        let range = InlineKey::from(&*from)..InlineKey::from(&*to);
        for (key, value) in self.changes.writes.extract_if(range, |_, _| true) {
            self.uncommitted_bytes -=
                key.len() + value.map_or(0, |value| value.len()) + ENTRY_OVERHEAD_BYTES;
        }
        // Merge the deleted key range with those that overlap or adjoin it. This keeps the list
        // short, because expiry repeatedly deletes a growing prefix.
        let first = from.clone();
        let last = to.clone();
        for (start, end) in self
            .changes
            .deleted_ranges
            .extract_if(.., |(start, end)| *start <= last && first <= *end)
        {
            (from, to) = (from.min(start), to.max(end));
        }
        self.changes.deleted_ranges.push((from, to));
        self.uncommitted_bytes += ENTRY_OVERHEAD_BYTES;
        Ok(())
    }
}
