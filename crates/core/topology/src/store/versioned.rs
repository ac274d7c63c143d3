//! Versioned stores: one entry for each key and timestamp, where an empty value is a tombstone.

use super::layout::{Layout, StoreKey, time_at};
use super::{Order, ReadStore, Store};
use crate::error::Result;

pub(super) fn version_key(prefix: &[u8], timestamp: i64) -> Vec<u8> {
    [prefix, &timestamp.to_be_bytes()].concat()
}

/// The timestamp and stored value of the last version at or before `as_of`.
pub(super) fn version_at(
    store: &dyn ReadStore,
    prefix: &[u8],
    as_of: i64,
) -> Result<Option<(i64, Vec<u8>)>> {
    let mut end = version_key(prefix, as_of.max(0));
    end.push(0);
    let mut found = None;
    store.scan(prefix, Some(&end), Order::Descending, &mut |key, value| {
        found = Some((time_at(key, prefix.len()), value.to_vec()));
        false
    })?;
    Ok(found)
}

/// Whether the key's latest version is a value with this timestamp, and the version before it is
/// absent or a tombstone.
pub(super) fn is_only_value_since_deletion(
    store: &dyn ReadStore,
    prefix: &[u8],
    timestamp: i64,
) -> Result<bool> {
    let is_latest = version_at(store, prefix, i64::MAX)?
        .is_some_and(|(at, stored)| at == timestamp && !stored.is_empty());
    Ok(is_latest
        && (timestamp == 0
            || version_at(store, prefix, timestamp - 1)?
                .is_none_or(|(_, stored)| stored.is_empty())))
}

/// For each version in a range of the time index, deletes the key's older versions, and the version
/// itself if it is a tombstone. The range must be older than the history retention.
pub(super) fn prune(store: &mut dyn Store, layout: Layout, from: &[u8], to: &[u8]) -> Result<()> {
    let mut expired = Vec::new();
    store.scan(from, Some(to), Order::Ascending, &mut |entry, _| {
        expired.push((time_at(entry, 1), StoreKey::of(layout, &[&entry[9..]])));
        true
    })?;
    for (timestamp, key) in expired {
        let version = version_key(key.stored(), timestamp);
        store.delete_range(key.stored(), &version)?;
        if store.get(&version)?.is_some_and(|value| value.is_empty()) {
            store.delete(&version)?;
        }
    }
    Ok(store.delete_range(from, to)?)
}
