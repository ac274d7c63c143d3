//! Reduces the updates of a table to its rows, for a query that is no history query.

use std::sync::Arc;

use super::Memory;
use super::table::Table;
use super::version::{TableKey, Version, write_version};
use crate::error::Result;
use crate::host::Host;
use crate::value::{Row, Value, row_bytes};

pub(in crate::runtime) struct LatestRows {
    table: Table,
    version: Vec<u8>,
}

impl LatestRows {
    /// Rows beyond `max_bytes` are spilled.
    pub fn new(max_bytes: usize, host: &Arc<dyn Host>) -> LatestRows {
        let memory = Memory::new(max_bytes);
        LatestRows { table: Table::new(None, memory, host.clone()), version: Vec::new() }
    }

    /// Replaces the row of a key; `None` deletes it.
    pub fn update(&mut self, key: &[Value], row: Option<&[Value]>) -> Result<()> {
        let columns = Vec::from_iter(0..row.map_or(0, <[Value]>::len));
        let key = TableKey::Columns(key, None);

        self.version.clear();
        write_version(key, row.map(|row| (row, 0)), &columns, &mut self.version);
        self.table.update(&self.version)
    }

    /// After the last update, takes the next rows in the order of their keys. They are empty at the
    /// end.
    pub fn take_batch(&mut self) -> Result<Vec<Row>> {
        let max_bytes = self.table.begin_batch()?;
        let (mut rows, mut bytes) = (Vec::new(), 0);

        while bytes < max_bytes {
            let take = |version: Version<'_>| {
                if !version.is_deletion() {
                    let mut row = Row::new();
                    version.read_row(&mut row)?;
                    bytes += row_bytes(&row);
                    rows.push(row);
                }
                Ok(())
            };
            if !self.table.pop_first(take)? {
                break;
            }
        }
        Ok(rows)
    }
}
