//! The last row of each key of a table. Rows that do not fit into memory are spilled as sorted runs, which are merged at the end.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Memory;
use super::spill::{Spill, Version};
use crate::error::{Error, Result};
use crate::format::internal::read_row;
use crate::host::Host;
use crate::runtime::decoder::Key;
use crate::runtime::row_bytes;
use crate::value::Row;

const MAX_BATCH_BYTES: usize = 1 << 20;
/// The share of a B-tree's nodes that one entry takes.
const NODE_BYTES: usize = 128;

pub(super) struct Table {
    rows: BTreeMap<Key, Version>,
    /// The memory of `rows`.
    bytes: usize,
    spill: Option<Spill>,
    memory: Memory,
    host: Arc<dyn Host>,
}

fn key_bytes(key: &Key) -> usize {
    NODE_BYTES + row_bytes(&key.0)
}

impl Table {
    pub fn new(memory: Memory, host: Arc<dyn Host>) -> Table {
        Table { rows: BTreeMap::new(), bytes: 0, spill: None, memory, host }
    }

    pub fn update(&mut self, key: Key, version: Version) -> Result<()> {
        let key_bytes = key_bytes(&key);
        // A deletion must be kept only if the spill file may have an earlier row of its key.
        let replaced = if version.is_deletion() && self.spill.is_none() {
            self.rows.remove(&key)
        } else {
            let bytes = key_bytes + version.row.len();
            // Spill the table before memory is full, because later stages of the query need room for their results.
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
        Ok(())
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

    /// After the last update, the next rows by key, each with its timestamp; `None` at the end.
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
                let row = read_row(&version.row).map_err(Error::new)?;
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
