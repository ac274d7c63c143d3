//! The last row of each key of a table. Rows that do not fit into memory are spilled as sorted
//! runs, which are merged at the end.
//!
//! With a LIMIT, the first pass over the topic keeps only the rows with the smallest keys. If
//! tombstones or a filter leave too few rows, a second pass reads the remaining keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Memory;
use super::spill::{Spill, Version};
use crate::error::Result;
use crate::format::internal::read_row;
use crate::host::Host;
use crate::runtime::decoder::Key;
use crate::value::{Row, row_bytes};

const MAX_BATCH_BYTES: usize = 1 << 20;
/// The estimated B-tree memory overhead per entry, in bytes.
const NODE_BYTES: usize = 128;
/// The memory limit for the rows that a LIMIT query keeps in its first pass over a table. It is
/// exceeded only if the LIMIT needs more rows.
const MAX_FIRST_PASS_BYTES: usize = 16 << 20;

/// Which of a table's keys are kept in memory during one pass over its topic: all, only the
/// smallest, or those from a given key on.
enum Keys {
    All,
    Smallest { min_count: usize, end: Option<Key> },
    From(Key),
}

pub(super) struct Table {
    keys: Keys,
    rows: BTreeMap<Key, Version>,
    /// The memory used by the table's in-memory rows, in bytes.
    bytes: usize,
    spill: Option<Spill>,
    memory: Memory,
    host: Arc<dyn Host>,
}

fn key_bytes(key: &Key) -> usize {
    NODE_BYTES + row_bytes(&key.0)
}

impl Table {
    /// Creates an empty table. If the query is expected to end after `limit` rows, the first scan
    /// of the input keeps only the rows with the smallest keys.
    pub fn new(limit: Option<usize>, memory: Memory, host: Arc<dyn Host>) -> Table {
        let keys = limit.map_or(Keys::All, |min_count| Keys::Smallest { min_count, end: None });
        Table { keys, rows: BTreeMap::new(), bytes: 0, spill: None, memory, host }
    }

    pub fn update(&mut self, key: Key, version: Version) -> Result<()> {
        match &self.keys {
            Keys::Smallest { end: Some(end), .. } if key >= *end => return Ok(()),
            Keys::From(start) if key < *start => return Ok(()),
            _ => {}
        }
        let key_bytes = key_bytes(&key);
        // Keep a tombstone only if rows were spilled to disk, because the spill file may have an
        // earlier row with the same key.
        let replaced = if version.is_deletion() && self.spill.is_none() {
            self.rows.remove(&key)
        } else {
            let bytes = key_bytes + version.row.len();
            // Spill the table before memory is full, because later stages of the query need room
            // for their results.
            if self.memory.free() < bytes + self.bytes / 4 {
                self.spill_rows()?;
            }
            self.bytes += bytes;
            self.memory.add(bytes)?;
            self.rows.insert(key, version)
        };
        if let Some(old) = replaced {
            self.release(key_bytes + old.row.len());
        }
        self.drop_largest_keys();
        Ok(())
    }

    /// Drops the largest keys to keep the first pass within its memory limit. Does nothing after a
    /// spill, because a spilled run may contain any key in the current range.
    fn drop_largest_keys(&mut self) {
        while let Keys::Smallest { min_count, .. } = self.keys
            && self.spill.is_none()
            && self.rows.len() > min_count
            && self.bytes > MAX_FIRST_PASS_BYTES.min(self.memory.max / 4)
            && let Some((key, version)) = self.rows.pop_last()
        {
            self.release(key_bytes(&key) + version.row.len());
            self.keys = Keys::Smallest { min_count, end: Some(key) };
        }
    }

    /// Prepares a second pass over the records, for the keys that the first pass dropped. Returns
    /// false if it dropped none. Call it after taking the last batch.
    pub fn start_second_pass(&mut self) -> bool {
        let Keys::Smallest { end: Some(end), .. } = &self.keys else { return false };
        self.keys = Keys::From(end.clone());
        self.spill = None;
        true
    }

    pub fn is_in_second_pass(&self) -> bool {
        matches!(self.keys, Keys::From(_))
    }

    fn spill_rows(&mut self) -> Result<()> {
        if self.rows.is_empty() {
            return Ok(());
        }
        self.release(self.bytes);
        let spill = match &mut self.spill {
            Some(spill) => spill,
            none => none.insert(Spill::new(&*self.host, self.memory.clone())?),
        };
        spill.write_run(std::mem::take(&mut self.rows))
    }

    fn release(&mut self, bytes: usize) {
        self.bytes -= bytes;
        self.memory.release(bytes);
    }

    fn pop_first(&mut self) -> Result<Option<Version>> {
        if let Some(spill) = &mut self.spill {
            return spill.pop_first();
        }
        let Some((key, version)) = self.rows.pop_first() else { return Ok(None) };
        self.release(key_bytes(&key) + version.row.len());
        Ok(Some(version))
    }

    /// Removes and returns the next rows in key order, each with its timestamp; `None` at the end.
    /// Call it only after all updates are applied.
    pub fn take_batch(&mut self) -> Result<Option<Vec<(Row, i64)>>> {
        if self.spill.is_some() {
            self.spill_rows()?;
        }
        let max_bytes = (self.memory.free() / 16).clamp(1, MAX_BATCH_BYTES);
        let mut bytes = 0;
        let mut batch = Vec::new();
        while bytes < max_bytes
            && let Some(version) = self.pop_first()?
        {
            bytes += NODE_BYTES;
            if !version.is_deletion() {
                let row = read_row(&version.row)?;
                bytes += row_bytes(&row);
                batch.push((row, version.timestamp));
            }
        }
        Ok((bytes > 0).then_some(batch))
    }
}

impl Drop for Table {
    fn drop(&mut self) {
        self.memory.release(self.bytes);
    }
}
