//! The rows in which two states of a copy differ.

use std::sync::Arc;

use crate::Result;
use crate::cursor::Cursors;
use crate::derived::Part;
use crate::run::Entry;
use crate::snapshot::Snapshot;
use crate::space::checksum;

/// About how many versions a scan passes in the time of one lookup.
const VERSIONS_PER_LOOKUP: u64 = 256;

/// The records of one row in an earlier and in a later state. It has at least one of them.
#[derive(Debug, PartialEq, Eq)]
pub struct RowChange {
    pub old: Option<Vec<u8>>,
    pub new: Option<Vec<u8>>,
}

impl RowChange {
    /// What the change adds, with wrapping, to the *digest* of a state. That is the sum of the
    /// hashes of its records, so it tells whether two copies have the same rows at an offset.
    pub fn digest(&self) -> u64 {
        let hash = |record: &Option<Vec<u8>>| {
            // A CRC is linear, so the sum of several would hide related changes.
            let crc = record.as_deref().map_or(0, |it| u64::from(checksum(it)) + 1);
            let mixed = crc.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            (mixed ^ mixed >> 31).wrapping_mul(0xbf58_476d_1ce4_e5b9)
        };
        hash(&self.new).wrapping_sub(hash(&self.old))
    }
}

/// Reads the changes in the order of their keys.
pub struct Diff {
    start: i64,
    end: i64,
    versions: Cursors,
    /// The runs that `versions` does not read. They have only offsets before `start`.
    older: Snapshot,
    key: Vec<u8>,
}

impl Snapshot {
    /// The offset before which the state has all records.
    pub fn end(&self) -> i64 {
        self.end
    }

    /// The state at an offset before this one's, unless a merge has removed rows of it. The topic's
    /// compaction may have done so before the copy read them, which only a digest shows.
    pub fn earlier(&self, end: i64) -> Option<Snapshot> {
        (self.kept_from..=self.end).contains(&end).then(|| Snapshot { end, ..self.clone() })
    }

    /// The state without rows, since which all rows have changed.
    #[must_use]
    pub fn empty(&self) -> Snapshot {
        Snapshot { end: 0, ..self.clone() }
    }

    /// The changes since a state that [`Snapshot::earlier`] or [`Snapshot::empty`] has returned.
    pub fn diff_from(&self, earlier: &Snapshot) -> Result<Diff> {
        let count = |parts: &[Arc<Part>]| parts.iter().map(|it| it.run.summary.versions).sum();
        let is_older = |part: &&Arc<Part>| part.run.summary.end <= earlier.end;

        let mut first = self.parts.iter().take_while(is_older).count();
        let [older, recent]: [u64; 2] = [&self.parts[..first], &self.parts[first..]].map(count);
        if recent.min((self.end - earlier.end) as u64) * VERSIONS_PER_LOOKUP > older {
            first = 0;
        }

        Ok(Diff {
            start: earlier.end,
            end: self.end,
            versions: Cursors::seek(self.parts[first..].iter().map(|it| &it.run), &[], false)?,
            older: Snapshot { parts: self.parts[..first].into(), ..earlier.clone() },
            key: Vec::new(),
        })
    }
}

impl Diff {
    /// Returns `None` at the end.
    pub fn next_change(&mut self) -> Result<Option<RowChange>> {
        while let Some(cursor) = self.versions.current() {
            let Entry { key, offset, .. } = cursor.entry();
            if offset >= self.end {
                self.versions.step()?;
                continue;
            }

            key.clone_into(&mut self.key);
            let mut change = RowChange { old: None, new: None };
            if offset >= self.start {
                change.new = self.record_before(self.end)?.flatten();
                change.old = match self.record_before(self.start)? {
                    Some(old) => old,
                    None => self.older.get(&self.key)?,
                };
            }

            self.record_before(i64::MIN)?;
            if change.old != change.new {
                return Ok(Some(change));
            }
        }
        Ok(None)
    }

    /// Moves to the current key's last version before `end`, or to the next key if it has none.
    /// The inner `None` is a deletion.
    fn record_before(&mut self, end: i64) -> Result<Option<Option<Vec<u8>>>> {
        while let Some(cursor) = self.versions.current().filter(|it| it.entry().key == self.key) {
            match cursor.entry() {
                Entry { offset, .. } if offset >= end => self.versions.step()?,
                Entry { is_deletion: true, .. } => return Ok(Some(None)),
                _ => return Ok(Some(Some(cursor.with_record()?.1.to_vec()))),
            }
        }
        Ok(None)
    }
}
