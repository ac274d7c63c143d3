//! The contents of a store partition at one commit, which later commits do not change.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use headwater_topology::{Order, ReadStore, StoreError};

use super::disk::DiskVersion;

pub(super) type Entries = BTreeMap<Box<[u8]>, fjall::Slice>;

#[derive(Clone)]
pub(crate) enum Snapshot {
    /// The next commit copies the map if a snapshot still has it.
    Memory(Arc<Entries>),
    Disk(DiskVersion),
}

pub(super) fn scan_entries(
    entries: &Entries,
    (from, to): (&[u8], Option<&[u8]>),
    order: Order,
    visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
) {
    let end = to.map_or(Bound::Unbounded, Bound::Excluded);
    let mut range = entries.range::<[u8], _>((Bound::Included(from), end));
    match order {
        Order::Ascending => range.all(|(key, value)| visit(key, value)),
        Order::Descending => range.rev().all(|(key, value)| visit(key, value)),
    };
}

impl ReadStore for Snapshot {
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StoreError> {
        let next_key = [key, &[0]].concat();
        let mut found = None;
        self.scan(key, Some(&next_key), Order::Ascending, &mut |_, value| {
            found = Some(Cow::Owned(value.to_vec()));
            false
        })?;
        Ok(found)
    }

    fn scan(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        match self {
            Snapshot::Disk(version) => version.scan((from, to), order, visit),
            Snapshot::Memory(entries) => {
                scan_entries(entries, (from, to), order, visit);
                Ok(())
            }
        }
    }
}
