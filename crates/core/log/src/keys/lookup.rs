//! The questions that the index answers.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use headwater_base::Offset;
use headwater_base::key_versions::KeyStart;
use headwater_key_marks::requests::{KeyStatus, MAX_COUNTED};
use headwater_key_marks::{KeptVersion, KeyHash, Mark};
use headwater_records::{Scratch, batches};

use super::index::all_of;
use super::{
    ERASED_BIT, ERASURE_MARKS, Entry, KeyError, KeyIndex, RECORDS_LIMIT, aborted_of, kept_of,
};
use crate::compact::Erased;

/// The record or the mark that has a key's version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyVersion {
    /// The record's version; 0 if it has none.
    pub version: u64,
    /// The record's offset.
    pub offset: Offset,
    /// The offset of the record, or of its commit marker. Until the high watermark has passed it, a
    /// failover can undo the version.
    pub decided_at: Offset,
    /// Whether the version is that of an erasure.
    pub is_erased: bool,
}

impl KeyVersion {
    /// The version of a key without records.
    pub const NONE: Self =
        Self { version: 0, offset: Offset::NONE, decided_at: Offset::NONE, is_erased: false };

    pub(super) fn of(entry: Entry, decided_at: Offset) -> Self {
        let (version, is_erased) = (entry.version & !ERASED_BIT, entry.is_erasure());
        Self { version, offset: entry.offset, decided_at, is_erased }
    }
}

/// The offsets below which a log no longer has all records that its index lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Visible {
    /// The log start offset.
    pub log_start: Offset,
    /// Compaction has left only each key's last record below this offset.
    pub compacted_to: Offset,
}

/// The keys that these batches have or keep within `offsets`, with the offsets of their marks and
/// their last records.
///
/// # Errors
/// A batch is unreadable.
pub fn keys_in(
    bytes: &[u8],
    offsets: Range<Offset>,
    scratch: &mut Scratch,
) -> Result<BTreeSet<(KeyHash, Offset)>, KeyError> {
    let (mut keys, mut space) = (BTreeSet::new(), Vec::new());
    for batch in batches(bytes).map_while(Result::ok).filter(|batch| !batch.is_control()) {
        let unreadable = |error| KeyError::Records(batch.base_offset, error);
        let mut last = BTreeMap::new();
        for record in batch.records(scratch, &mut space, RECORDS_LIMIT).map_err(unreadable)? {
            let record = record.map_err(unreadable)?;
            let offset = record.offset;
            match Mark::of(&record) {
                _ if !offsets.contains(&offset) => {}
                Some(Mark::Erasure(key)) => keys.extend([(key, offset)]),
                Some(Mark::Versions(kept)) => keys.extend(kept.iter().map(|it| (it.key, offset))),
                None => last.extend(record.key.map(|key| (KeyHash::of(key), offset))),
            }
        }
        // Only a batch's last record of a key can be its last of all, but a later batch may have
        // been aborted.
        keys.extend(last);
    }
    Ok(keys)
}

/// The last of the marks with the highest version. A delayed or renewed mark can follow one with a
/// higher version.
fn highest(marks: Vec<Entry>) -> Option<KeyVersion> {
    marks.into_iter().map(|it| KeyVersion::of(it, it.offset)).max_by_key(|it| it.version)
}

impl KeyIndex {
    /// The last committed entry under this hash that is `wanted`.
    pub(super) fn last(
        &self,
        key: KeyHash,
        wanted: &dyn Fn(&Entry) -> bool,
    ) -> Result<KeyVersion, KeyError> {
        let recent = self.recent.range(all_of(key)).rev();
        let mut last = recent
            .map(|(&(_, offset), &(version, decided_at))| {
                (Entry { key, offset, version }, decided_at)
            })
            .find(|(entry, _)| wanted(entry))
            .map_or(KeyVersion::NONE, |(entry, decided_at)| KeyVersion::of(entry, decided_at));

        // Before versions were enabled, a transaction could commit after a later record of its key.
        // So an older run may have a higher offset.
        for run in self.runs.iter().rev() {
            if run.coverage.to.offset <= last.offset {
                break;
            }
            if let Some(entry) = run.last(key, wanted)?.filter(|it| it.offset > last.offset) {
                last = KeyVersion::of(entry, entry.offset);
            }
        }
        Ok(last)
    }

    /// The first `limit` committed entries under this hash, from `from` on.
    fn entries(&self, key: KeyHash, from: Offset, limit: usize) -> Result<Vec<Entry>, KeyError> {
        let recent = self.recent.range((key, from)..=(key, Offset(i64::MAX))).take(limit);
        let mut entries = Vec::from_iter(recent.map(|(&(_, offset), &(version, _))| Entry {
            key,
            offset,
            version,
        }));
        for run in &self.runs {
            entries.extend(run.entries(key, from, limit)?);
        }
        entries.sort_unstable();
        entries.truncate(limit);
        Ok(entries)
    }

    /// What has the key's version in a log that starts at `log_start`: its last committed record,
    /// unless a mark keeps a higher version.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn version(&self, key: KeyHash, log_start: Offset) -> Result<KeyVersion, KeyError> {
        let last = self.last(key, &|_| true)?;
        let last = if last.offset < log_start { KeyVersion::NONE } else { last };

        let kept = highest(self.kept(key, log_start)?);
        Ok(kept.filter(|it| it.version > last.version || last == KeyVersion::NONE).unwrap_or(last))
    }

    /// The entries of the marks that keep a version of the key, from `from` on.
    fn kept(&self, key: KeyHash, from: Offset) -> Result<Vec<Entry>, KeyError> {
        if !self.has_version_marks {
            return Ok(Vec::new());
        }
        self.entries(kept_of(key), from, usize::MAX)
    }

    /// What the log would lose of a key that has a record or a mark at `offset`, by starting just
    /// after that: its version, its last erasure, or both.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn versions_held_at(
        &self,
        key: KeyHash,
        offset: Offset,
    ) -> Result<Vec<KeptVersion>, KeyError> {
        // Even an aborted record stays in its segment, so its key must remain known to an erasure.
        let current = self.version(key, offset)?;
        let current =
            if current == KeyVersion::NONE { KeyVersion { offset, ..current } } else { current };

        let mut marks = self.kept(key, offset)?;
        if self.last_erasure() >= offset {
            marks = [self.entries(key, offset, 1)?, marks].concat();
        }
        marks.retain(Entry::is_erasure);

        let held = highest(marks).into_iter().chain([current]).filter(|it| it.offset == offset);
        let kept =
            |it: KeyVersion| KeptVersion { key, version: it.version, is_erased: it.is_erased };
        Ok(held.map(kept).collect())
    }

    /// The offset at which a read of the key begins.
    fn first_offset(
        &self,
        key: KeyHash,
        start: KeyStart,
        Visible { log_start, compacted_to }: Visible,
    ) -> Result<Offset, KeyError> {
        let from = match start {
            KeyStart::Offset(offset) => Offset(offset),
            KeyStart::Last => self.last(key, &|_| true)?.offset,
            KeyStart::Version(0) if compacted_to <= log_start => log_start,
            KeyStart::Version(version) => {
                let is_earlier =
                    |it: &Entry| it.version & !ERASED_BIT < version || it.offset < compacted_to;
                let last = self.last(key, &is_earlier)?;
                last.offset + i64::from(last.version < version)
            }
        };
        Ok(from.max(log_start))
    }

    /// The offsets of the key's next committed records from `start` on, at most `limit`. If the mark
    /// of an erasure is among them, they begin with it.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn offsets(
        &self,
        key: KeyHash,
        start: KeyStart,
        visible: Visible,
        limit: usize,
    ) -> Result<Vec<Offset>, KeyError> {
        let entries = self.entries(key, self.first_offset(key, start, visible)?, limit)?;
        let first = entries.iter().rposition(Entry::is_erasure).unwrap_or(0);
        Ok(entries[first..].iter().map(|entry| entry.offset).collect())
    }

    /// What an erasure of the key would do, and the offset whose commit makes that certain.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn status(&self, key: KeyHash, visible: Visible) -> Result<(KeyStatus, Offset), KeyError> {
        let last = self.version(key, visible.log_start)?;
        let unerased = (self.last(key, &Entry::is_erasure)?.offset + 1).max(visible.log_start);
        let first = self.first_offset(key, KeyStart::Version(0), visible)?.max(unerased);

        let limit = MAX_COUNTED as usize;
        let committed = self.entries(key, first, limit)?.len();
        let aborted =
            self.entries(aborted_of(key), unerased.max(visible.compacted_to), limit)?.len();
        let records = MAX_COUNTED.min((committed + aborted) as u64);
        let erased_at = (last.is_erased && records == 0).then_some(last.offset);
        let is_known = last != KeyVersion::NONE || records > 0;
        Ok((KeyStatus { version: last.version, records, erased_at, is_known }, last.decided_at))
    }

    /// The erasures whose marks are at or after `from`.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn erasures(&self, from: Offset) -> Result<Erased, KeyError> {
        let [high, low] = ERASURE_MARKS.map(|half| self.entries(half, from, usize::MAX));
        let marks = high?.into_iter().zip(low?);
        Ok(Erased::new(marks.map(|(a, b)| (a.offset, KeyHash([a.version, b.version]))).collect()))
    }

    /// Adds to `found` an offset in each segment that the index knows to have a committed or aborted
    /// record of the key below `end`. The segments begin at `bases`.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn find_segments(
        &self,
        (end, key): (Offset, KeyHash),
        bases: &[Offset],
        found: &mut BTreeSet<Offset>,
    ) -> Result<(), KeyError> {
        for hash in [key, aborted_of(key)].into_iter().filter(|_| key != Erased::ALL_KEYS) {
            let mut next = bases.first().copied();
            while let Some(from) = next
                && let Some(entry) = self.entries(hash, from, 1)?.pop().filter(|it| it.offset < end)
            {
                // An earlier mark stays, and the records before it may be gone already.
                if entry.is_erasure() {
                    next = Some(entry.offset + 1);
                    continue;
                }
                found.insert(entry.offset);
                next = bases.get(bases.partition_point(|base| *base <= entry.offset)).copied();
            }
        }
        Ok(())
    }
}
