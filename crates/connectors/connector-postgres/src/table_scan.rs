//! The state of a table that is read while the stream continues, and the events of its rows.

use headwater_change_events::{Batch, Change, ChunkBackoff, Operation, SnapshotMarker};
use headwater_connect_data::{Result, Value};
use headwater_connector_api::{Progress, now_us};

use crate::session::Session;
use crate::source::Source;
use crate::table::Table;
use crate::wire::{Lsn, Row};

/// The table that an incremental snapshot is reading.
pub struct TableScan {
    pub table: Table,
    /// The columns by which the table's rows are sorted.
    pub order: Vec<usize>,
    /// The publication's condition for rows.
    pub row_filter: String,
    pub estimated_rows: u64,
    pub rows: u64,
    /// The end of the WAL when the table's definition was read.
    pub defined_at: Lsn,
    /// The transactions that must end before the first chunk is read.
    pub writers: Vec<u32>,
    pub backoff: ChunkBackoff,
}

impl TableScan {
    /// The columns that match a streamed change to a row of the snapshot chunk: the table's unique
    /// columns, or else the scan's sort columns.
    pub fn identity(&self) -> &[usize] {
        if self.table.unique_columns.is_empty() { &self.order } else { &self.table.unique_columns }
    }
}

/// Adds a read event for each row to the batch.
pub fn send_rows<'a>(
    scan: &mut TableScan,
    rows: impl Iterator<Item = &'a Row>,
    session: &mut Session,
    batch: &mut Batch,
) -> Result<()> {
    let table = &scan.table;
    let source = Source {
        time_us: now_us(),
        snapshot: Some(SnapshotMarker::Incremental),
        ..Source::default()
    };
    let source = session.events.shared_source(&table.id, &source);
    for row in rows {
        scan.rows += 1;
        let Some((key, after)) = table.convert_or_skip(&row.cells())? else { continue };
        let change = Change::new(Operation::Read, key, Value::Null, after);
        batch.records.push(session.events.change(table, change, source.clone(), Value::Null));
    }

    session.context.set_progress(Some(Progress {
        description: format!("incremental snapshot of {}", table.id),
        done: scan.rows,
        total: (scan.estimated_rows > 0).then(|| scan.estimated_rows.max(scan.rows)),
    }));
    Ok(())
}
