//! The last row of each key of a table. Rows that do not fit into memory are spilled as sorted
//! runs, which are merged at the end.
//!
//! With a LIMIT, the first pass over the topic keeps only the rows with the smallest keys. If
//! tombstones or a filter leave too few rows, a second pass reads the remaining keys.

use std::sync::Arc;
use std::vec::IntoIter;

use super::Memory;
use super::sort_buffer::{Slot, SortBuffer, buffered_bytes};
use super::spill::Spill;
use super::version::Version;
use crate::error::Result;
use crate::host::Host;

const MAX_BATCH_BYTES: usize = 1 << 20;
/// The size at which replaced versions are first removed. It also limits the first pass of a query
/// with a LIMIT, unless that needs more rows.
const MIN_COMPACTION_BYTES: usize = 16 << 20;
/// The factor by which the versions in memory may grow between two compactions.
const COMPACTION_GROWTH: usize = 4;

/// Which of a table's keys are kept in memory during one pass over its topic: all, only the
/// smallest, or those from a given key on.
enum Keys {
    All,
    Smallest { min_count: usize, end: Option<Vec<u8>> },
    From(Vec<u8>),
}

impl Keys {
    #[inline(always)]
    fn contains(&self, version: Version<'_>) -> bool {
        match self {
            Keys::Smallest { end: Some(end), .. } => version.key() < &end[..],
            Keys::From(start) => version.key() >= &start[..],
            _ => true,
        }
    }
}

pub(super) struct Table {
    keys: Keys,
    buffer: SortBuffer,
    /// The size of the buffer at which it is compacted next.
    compaction_bytes: usize,
    /// After the last update, the versions in the buffer that have not been taken.
    remaining: Option<IntoIter<Slot>>,
    spill: Option<Spill>,
    memory: Memory,
    host: Arc<dyn Host>,
}

fn min_compaction_bytes(memory: &Memory) -> usize {
    MIN_COMPACTION_BYTES.min(memory.max / 4)
}

impl Table {
    /// Creates an empty table. If the query is expected to end after `limit` rows, the first scan
    /// of the input keeps only the rows with the smallest keys.
    pub fn new(limit: Option<usize>, memory: Memory, host: Arc<dyn Host>) -> Table {
        let keys = limit.map_or(Keys::All, |min_count| Keys::Smallest { min_count, end: None });
        Table {
            keys,
            buffer: SortBuffer::default(),
            compaction_bytes: min_compaction_bytes(&memory),
            remaining: None,
            spill: None,
            memory,
            host,
        }
    }

    /// Applies a sequence of encoded versions.
    pub fn update(&mut self, mut versions: &[u8]) -> Result<()> {
        while !versions.is_empty() {
            let version = Version::first_of(versions);
            versions = &versions[version.0.len()..];

            let bytes = buffered_bytes(version);
            if (self.lacks_room(bytes) || self.buffer.bytes() > self.compaction_bytes)
                && self.keys.contains(version)
            {
                self.compact(bytes)?;
            }

            // A compaction can have narrowed the keys.
            if self.keys.contains(version) {
                self.memory.add(bytes)?;
                self.buffer.push(version);
            }
        }
        Ok(())
    }

    /// The table must not fill the memory, because later stages need room for their results.
    fn lacks_room(&self, bytes: usize) -> bool {
        self.memory.free() < bytes + self.buffer.bytes() / 4
    }

    /// A deletion is needed only if the spill file may have an earlier row with its key.
    fn latest(&self) -> Vec<Slot> {
        self.buffer.latest(self.spill.is_some())
    }

    /// Removes replaced versions, or spills the buffer if that would leave too little room.
    fn compact(&mut self, needed_bytes: usize) -> Result<()> {
        let mut slots = self.latest();
        self.drop_largest_keys(&mut slots);

        let before = self.buffer.bytes();
        let after = self.buffer.bytes_of(&slots);
        if self.lacks_room(needed_bytes) && after + needed_bytes > before / 4 * 3 {
            return self.spill_rows(&slots);
        }

        self.buffer.retain(slots);
        self.memory.release(before - after);
        self.compaction_bytes = self.compaction_bytes.max(after * COMPACTION_GROWTH);
        Ok(())
    }

    /// Drops the largest keys to keep the first pass within its memory limit. Does nothing after a
    /// spill, because a spilled run may contain any key in the current range.
    fn drop_largest_keys(&mut self, slots: &mut Vec<Slot>) {
        let (Keys::Smallest { min_count, end }, None) = (&mut self.keys, &self.spill) else {
            return;
        };

        let max_bytes = min_compaction_bytes(&self.memory) / COMPACTION_GROWTH;
        let mut bytes = 0;
        let fitting = slots.iter().take_while(|slot| {
            bytes += buffered_bytes(self.buffer.get(**slot));
            bytes <= max_bytes
        });

        let count = fitting.count().max(*min_count);
        if let Some(dropped) = slots.get(count) {
            *end = Some(self.buffer.get(*dropped).key().to_vec());
            slots.truncate(count);
        }
    }

    /// Prepares a second pass over the records, for the keys that the first pass dropped. Returns
    /// false if it dropped none. Call it after taking the last batch.
    pub fn start_second_pass(&mut self) -> bool {
        let Keys::Smallest { end: Some(end), .. } = &self.keys else { return false };
        self.keys = Keys::From(end.clone());
        self.remaining = None;
        self.spill = None;
        true
    }

    pub fn is_in_second_pass(&self) -> bool {
        matches!(self.keys, Keys::From(_))
    }

    /// Writes some versions as a sorted run, and empties the buffer.
    fn spill_rows(&mut self, slots: &[Slot]) -> Result<()> {
        let buffer = self.take_buffer();
        if slots.is_empty() {
            return Ok(());
        }

        let spill = match &mut self.spill {
            Some(spill) => spill,
            none => none.insert(Spill::new(&*self.host, self.memory.clone())?),
        };
        spill.write_run(slots.iter().map(|slot| buffer.get(*slot)))
    }

    fn take_buffer(&mut self) -> SortBuffer {
        self.memory.release(self.buffer.bytes());
        std::mem::take(&mut self.buffer)
    }

    /// Prepares for taking rows, after the last update. Returns the memory that they may take.
    pub fn begin_batch(&mut self) -> Result<usize> {
        let mut remaining = self.remaining.take().unwrap_or_else(|| self.latest().into_iter());

        // The buffer can be freed only as a whole, so it is spilled if later stages need its memory.
        if self.spill.is_some() || self.lacks_room(0) {
            self.spill_rows(std::mem::take(&mut remaining).as_slice())?;
        }
        self.remaining = Some(remaining);
        Ok((self.memory.free() / 16).clamp(1, MAX_BATCH_BYTES))
    }

    /// Visits the latest version of the next key, which may be a deletion. Returns false if no key
    /// is left.
    pub fn pop_first(&mut self, mut visit: impl FnMut(Version<'_>) -> Result<()>) -> Result<bool> {
        if let Some(spill) = &mut self.spill {
            return spill.pop_first(visit);
        }

        let Some(slot) = self.remaining.as_mut().and_then(Iterator::next) else {
            self.take_buffer();
            return Ok(false);
        };
        visit(self.buffer.get(slot)).map(|()| true)
    }
}

impl Drop for Table {
    fn drop(&mut self) {
        self.memory.release(self.buffer.bytes());
    }
}
