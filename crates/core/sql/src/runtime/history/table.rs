//! The last row of each key of a table. If they do not fit into memory, the topic is read once for each range of keys that does.

use std::collections::BTreeMap;

use super::Memory;
use crate::error::{Error, Result};
use crate::format::internal::{read_row, write_list};
use crate::runtime::decoder::Key;
use crate::runtime::{out_of_memory, row_bytes};
use crate::value::Row;

/// A pass gets at least this part of the query's memory, which limits the number of passes.
const MIN_SHARE: usize = 8;
const MAX_BATCH_BYTES: usize = 1 << 20;

pub(super) struct Table {
    /// Serialized, each with its timestamp.
    rows: BTreeMap<Key, (Box<[u8]>, i64)>,
    /// The first key of this pass.
    start: Option<Key>,
    /// The first key of the next pass. It decreases while the rows are above their budget.
    end: Option<Key>,
    bytes: usize,
    memory: Memory,
}

fn entry_bytes(key: &Key, row: &[u8]) -> usize {
    const NODE_BYTES: usize = 64;
    NODE_BYTES + row_bytes(&key.0) + row.len()
}

impl Table {
    pub fn new(memory: Memory) -> Table {
        Table { rows: BTreeMap::new(), start: None, end: None, bytes: 0, memory }
    }

    pub fn is_in_pass(&self, key: &Key) -> bool {
        self.start.as_ref().is_none_or(|start| key >= start) && self.end.as_ref().is_none_or(|end| key < end)
    }

    pub fn is_first_pass(&self) -> bool {
        self.start.is_none()
    }

    pub fn update(&mut self, key: Key, row: Option<Row>, timestamp: i64) -> Result<()> {
        if let Some((old, _)) = self.rows.remove(&key) {
            self.release(&key, &old);
        }
        let Some(row) = row else { return Ok(()) };
        let mut bytes = Vec::new();
        write_list(&row, &mut bytes);
        self.bytes += entry_bytes(&key, &bytes);
        self.memory.add(entry_bytes(&key, &bytes))?;
        self.rows.insert(key, (bytes.into(), timestamp));
        // The later stages need room for what they make of the rows.
        while self.memory.free() < self.bytes / 4
            && let Some((key, (row, _))) = self.rows.pop_last()
        {
            self.release(&key, &row);
            self.end = Some(key);
            if self.bytes <= self.memory.max / MIN_SHARE {
                return Err(out_of_memory(self.memory.max));
            }
        }
        Ok(())
    }

    fn release(&mut self, key: &Key, row: &[u8]) {
        self.bytes -= entry_bytes(key, row);
        self.memory.release(entry_bytes(key, row));
    }

    /// The next rows of this pass, by key; none at its end.
    pub fn take_batch(&mut self) -> Result<Vec<(Row, i64)>> {
        let until = self.bytes.saturating_sub((self.memory.free() / 16).clamp(1, MAX_BATCH_BYTES));
        let mut batch = Vec::new();
        while self.bytes > until
            && let Some((key, (row, timestamp))) = self.rows.pop_first()
        {
            self.release(&key, &row);
            batch.push((read_row(&row).map_err(Error::new)?, timestamp));
        }
        Ok(batch)
    }

    /// Returns false after the last pass.
    pub fn start_next_pass(&mut self) -> bool {
        self.start = self.end.take();
        self.start.is_some()
    }
}

impl Drop for Table {
    fn drop(&mut self) {
        self.memory.release(self.bytes);
    }
}
