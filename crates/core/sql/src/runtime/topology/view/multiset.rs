//! Multisets of rows in a state store.
//!
//! A row's store key is a prefix that its operator chooses, and then a digest of the row. So a
//! multiset can exceed memory, and a row the size of a key. The store value lists the rows with
//! that key, so a collision of digests does no harm.

use std::sync::Arc;

use headwater_topology::{Error, FirstEntries, KeyValueStore, ProcessorContext};

use super::changes::{Failure, Outcome, sum};
use crate::ast::Direction;
use crate::limits::MAX_VIEW_KEY_BYTES;
use crate::runtime::relational::sort_key;
use crate::runtime::topology::stored_row;
use crate::sortable::{DIGEST_BYTES, digest};
use crate::value::{Row, Value};

pub(super) type Store = KeyValueStore<Vec<u8>, Row>;

/// The number of store entries that a scan has in memory.
const PAGE_ENTRIES: usize = 64;

#[derive(Clone)]
pub(super) struct Member {
    pub row: Row,
    pub count: i64,
    /// In an outer or mark join, the number of rows of the other side that match this one.
    pub matches: i64,
}

/// One store entry.
pub(super) struct Bucket {
    pub key: Vec<u8>,
    pub members: Vec<Member>,
}

/// Appends values to a store key, so that the keys sort as the values do.
pub(super) fn sorted_key(
    prefix: &[u8],
    values: &[Value],
    order: &[Direction],
) -> Result<Vec<u8>, Failure> {
    let key = sort_key(prefix, values, order);
    if key.len() > MAX_VIEW_KEY_BYTES {
        return Err(Failure::too_large("a join, group or sort key", MAX_VIEW_KEY_BYTES, values));
    }
    Ok(key)
}

impl Bucket {
    fn decode(key: Vec<u8>, mut stored: Row) -> Outcome<Bucket> {
        let members = stored.chunks_mut(3).map(|member| match *member {
            [Value::Struct(ref mut row), Value::BigInt(count), Value::BigInt(matches)] => {
                let row = Arc::get_mut(row).map(std::mem::take).unwrap_or_else(|| row.to_vec());
                Ok(Member { row, count, matches })
            }
            _ => Err(Error::Format("A view's store has an entry in an unknown format.".to_owned())),
        });
        Ok(Bucket { key, members: members.collect::<Outcome<_>>()? })
    }

    pub fn of_entry((key, value): (&[u8], &[u8])) -> Outcome<Bucket> {
        Bucket::decode(key.to_vec(), stored_row(value)?)
    }

    pub fn read<K, V>(
        cx: &mut ProcessorContext<'_, '_, K, V>,
        store: Store,
        key: Vec<u8>,
    ) -> Outcome<Bucket> {
        let stored = store.get(cx, &key)?.unwrap_or_default();
        Bucket::decode(key, stored)
    }

    /// The entry that has `row`, or would have it.
    pub fn of<K, V>(
        cx: &mut ProcessorContext<'_, '_, K, V>,
        store: Store,
        prefix: &[u8],
        row: &[Value],
    ) -> Outcome<Bucket> {
        Bucket::read(cx, store, [prefix, &digest(row)].concat())
    }

    pub fn add(&mut self, row: &[Value], count: i64) -> Outcome<&mut Member> {
        let index = self.members.iter().position(|member| member.row == row).unwrap_or_else(|| {
            self.members.push(Member { row: row.to_vec(), count: 0, matches: 0 });
            self.members.len() - 1
        });

        let member = &mut self.members[index];
        member.count = sum(member.count, count)?;
        Ok(member)
    }

    pub fn write<K, V>(self, cx: &mut ProcessorContext<'_, '_, K, V>, store: Store) -> Outcome {
        let members = self.members.into_iter().filter(|member| member.count != 0);
        let encode =
            |it: Member| [Value::Struct(it.row.into()), it.count.into(), it.matches.into()];
        let stored: Row = members.flat_map(encode).collect();
        if stored.is_empty() {
            store.delete(cx, &self.key)
        } else {
            store.put(cx, &self.key, stored)
        }
    }
}

/// Changes the count of a row. Returns 1 if that makes it a member, -1 if it no longer is one, and
/// otherwise 0.
pub(super) fn add<K, V>(
    cx: &mut ProcessorContext<'_, '_, K, V>,
    store: Store,
    prefix: &[u8],
    row: &[Value],
    count: i64,
) -> Outcome<i64> {
    let mut bucket = Bucket::of(cx, store, prefix, row)?;
    let total = bucket.add(row, count)?.count;
    bucket.write(cx, store)?;
    Ok(i64::from(total > 0) - i64::from(total > count))
}

pub(super) fn last_key(prefix: &[u8]) -> Vec<u8> {
    [prefix, &[u8::MAX; DIGEST_BYTES + 1]].concat()
}

/// Reads the entries with a prefix in the order of their keys.
pub(super) struct Scan {
    store: Store,
    /// The cached entries that precede the pages, and the index of the next one.
    cached: Option<(Arc<FirstEntries>, usize)>,
    /// The first key of the next page; `None` after the last page.
    from: Option<Vec<u8>>,
    to: Vec<u8>,
    page_entries: usize,
    page: std::vec::IntoIter<(Vec<u8>, Row)>,
}

impl Scan {
    /// `expected` is the number of entries that the caller needs at most.
    pub fn new(store: Store, prefix: &[u8], expected: usize) -> Scan {
        Scan {
            store,
            cached: None,
            from: Some(prefix.to_vec()),
            to: last_key(prefix),
            page_entries: expected.clamp(1, PAGE_ENTRIES),
            page: Vec::new().into_iter(),
        }
    }

    /// A scan of the keys from `from` to `to`.
    pub fn between(store: Store, from: Vec<u8>, to: Vec<u8>) -> Scan {
        Scan { from: (from <= to).then_some(from), to, ..Scan::new(store, &[], PAGE_ENTRIES) }
    }

    /// A scan that takes its first entries from the store's cache.
    pub fn cached<K, V>(
        cx: &mut ProcessorContext<'_, '_, K, V>,
        store: Store,
        prefix: &[u8],
    ) -> Outcome<Scan> {
        let first = store.first_entries(cx, prefix, 1)?;
        Ok(Scan {
            store,
            from: first.end().map(<[u8]>::to_vec),
            to: first.end().map(|_| last_key(prefix)).unwrap_or_default(),
            cached: Some((first, 0)),
            page_entries: PAGE_ENTRIES,
            page: Vec::new().into_iter(),
        })
    }

    /// Whether all entries that the scan has yet to return are in memory.
    pub fn is_in_memory(&self) -> bool {
        self.from.is_none()
    }

    /// Skips the entries before `key`.
    pub fn starting_at(self, key: Vec<u8>) -> Scan {
        Scan { from: self.from.clone().max(Some(key)), ..self }
    }

    pub fn next<K, V>(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, K, V>,
    ) -> Outcome<Option<Bucket>> {
        if let Some((first, index)) = &mut self.cached
            && let Some(entry) = first.get(*index)
        {
            *index += 1;
            return Bucket::of_entry(entry).map(Some);
        }

        if let Some(from) = self.from.take_if(|_| self.page.as_slice().is_empty()) {
            let page = self.store.range(cx, Some(&from), Some(&self.to), self.page_entries)?;
            self.from = page.get(self.page_entries - 1).map(|(key, _)| [key, &[0][..]].concat());
            self.page = page.into_iter();
        }
        self.page.next().map(|(key, stored)| Bucket::decode(key, stored)).transpose()
    }
}

/// The first rows with a prefix, each as often as it is a member.
pub(super) fn first_rows<K, V>(
    cx: &mut ProcessorContext<'_, '_, K, V>,
    store: Store,
    prefix: &[u8],
    limit: usize,
) -> Outcome<Vec<Row>> {
    let mut rows = Vec::new();
    let mut scan = Scan::new(store, prefix, limit);
    while rows.len() < limit
        && let Some(bucket) = scan.next(cx)?
    {
        for Member { row, count, .. } in bucket.members {
            rows.extend(std::iter::repeat_n(row, count.max(0) as usize).take(limit - rows.len()));
        }
    }
    Ok(rows)
}
