//! Reads the rows of a copy as of one offset.

use std::sync::Arc;

use crate::Result;
use crate::cursor::Cursors;
use crate::derived::{Index, Part};
use crate::gaps::Progress;
use crate::run::Entry;
use crate::space::Home;

/// A copy at one moment, from which the states at recent offsets can be read.
#[derive(Clone)]
pub struct Version {
    /// From the oldest offsets to the newest.
    pub(crate) parts: Arc<[Arc<Part>]>,
    pub(crate) progress: Arc<Progress>,
    pub(crate) home: Arc<Home>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreadable {
    /// A later version may have the state.
    NotYet,
    /// A merge or the topic's compaction has removed rows of the state, or may have.
    Expired,
}

impl Version {
    /// The next offset that the copy will read.
    pub fn position(&self) -> i64 {
        self.progress.position
    }

    /// The last offset at which the copy was known to be between two transactions of its topic.
    pub fn stable_position(&self) -> i64 {
        self.progress.stable_position
    }

    /// Whether the copy has only been appended to and merged since `earlier` was read from it.
    pub fn continues(&self, earlier: &Snapshot) -> bool {
        Arc::ptr_eq(&self.home, &earlier.home)
    }

    /// The number of versions, which is at least that of the rows of any state.
    pub fn version_count(&self) -> u64 {
        self.parts.iter().map(|part| part.run.summary.versions).sum()
    }

    /// The state after the records before `end`. `is_marker` tells whether a transaction is known
    /// to have ended with the record before an offset.
    pub fn at(
        &self,
        end: i64,
        is_marker: impl Fn(i64) -> bool,
    ) -> std::result::Result<Snapshot, Unreadable> {
        match self.progress.spoiled_until(end, is_marker) {
            _ if end < self.progress.kept_from => Err(Unreadable::Expired),
            Some(until) if until <= self.position() => Err(Unreadable::Expired),
            None if end <= self.position() => Ok(Snapshot {
                parts: self.parts.clone(),
                end,
                kept_from: self.progress.kept_from,
                home: Arc::clone(&self.home),
            }),
            _ => Err(Unreadable::NotYet),
        }
    }
}

/// One state of a table. It keeps its runs, whatever happens to the copy.
#[derive(Clone)]
pub struct Snapshot {
    pub(crate) parts: Arc<[Arc<Part>]>,
    pub(crate) end: i64,
    pub(crate) kept_from: i64,
    pub(crate) home: Arc<Home>,
}

impl Snapshot {
    /// Whether a row can have a key below `key`. This reads no block.
    pub fn may_have_key_below(&self, key: &[u8]) -> bool {
        self.parts.iter().any(|part| part.run.blocks_before(key) > 0)
    }

    /// The record of a row.
    pub fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        Ok(self.find(key)?.map(|(_, record)| record))
    }

    fn find(&self, key: &[u8]) -> Result<Option<(i64, Vec<u8>)>> {
        for part in self.parts.iter().rev() {
            let mut versions = Cursors::seek([&part.run], key, false)?;
            while let Some(cursor) = versions.current().filter(|it| it.entry().key == key) {
                match cursor.entry() {
                    Entry { offset, .. } if offset >= self.end => versions.step()?,
                    Entry { is_deletion: true, .. } => return Ok(None),
                    Entry { offset, .. } => {
                        return Ok(Some((offset, cursor.with_record()?.1.to_vec())));
                    }
                }
            }
        }
        Ok(None)
    }

    /// Reads the rows whose index keys are from `from` and before `to`, in the order of those keys.
    /// The first use of an index builds it.
    pub fn index_range(
        &self,
        index: &Index,
        (from, to): (&[u8], &[u8]),
        is_reversed: bool,
    ) -> Result<IndexRange> {
        let runs = self.parts.iter().map(|part| part.index(index)).collect::<Result<Vec<_>>>()?;
        let entries = Cursors::seek(&runs, if is_reversed { to } else { from }, is_reversed)?;
        Ok(IndexRange { snapshot: self.clone(), entries, keys: from.to_vec()..to.to_vec() })
    }
}

pub struct IndexRange {
    snapshot: Snapshot,
    entries: Cursors,
    keys: std::ops::Range<Vec<u8>>,
}

pub struct IndexEntry {
    pub index_key: Vec<u8>,
    pub record: Vec<u8>,
}

impl IndexRange {
    /// Returns `None` at the end.
    pub fn next_row(&mut self) -> Result<Option<IndexEntry>> {
        while let Some(cursor) = self.entries.current() {
            let (Entry { key, offset, .. }, length) = cursor.with_record()?;
            if key < &self.keys.start[..] || key >= &self.keys.end[..] {
                break;
            }

            let length = u32::from_le_bytes(length.try_into().expect("an entry has a length"));
            let (index_key, key) = key.split_at(length as usize);
            let found = if offset < self.snapshot.end { self.snapshot.find(key)? } else { None };
            let row = found.filter(|(current, _)| *current == offset);
            let row = row.map(|(_, record)| IndexEntry { index_key: index_key.to_vec(), record });

            self.entries.step()?;
            if row.is_some() {
                return Ok(row);
            }
        }
        Ok(None)
    }
}
