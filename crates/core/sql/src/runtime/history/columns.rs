//! Converts the records in a block of a copy to one chunk for each column that a query uses, so
//! that later queries need not decode them.
//!
//! A chunk has the start of each value (4 bytes), and then the values in the internal format. It is
//! never read by another process. A block gets no chunks if one of its records causes an error or a
//! warning, so that each query reads those records, and reports the problem itself.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_schema::{Schema, SchemaId};

use super::copied::RowKeys;
use crate::error::Result;
use crate::expr::Expr;
use crate::format::WriterSchema;
use crate::format::internal::{Input, write_value};
use crate::host::{Host, ProcessingError};
use crate::plan::Pipeline;
use crate::value::{Row, Value};

/// The columns that a query with PostgreSQL's rules needs of an input.
pub struct UsedColumns {
    input: Pipeline,
    host: Arc<dyn Host>,
    /// The positions in a row. Those that the input's filter reads come first.
    positions: Vec<usize>,
    filtered_count: usize,
}

impl UsedColumns {
    pub(super) fn new(input: Pipeline, filter: Option<&Expr>, host: &Arc<dyn Host>) -> UsedColumns {
        let filtered = filter.map(Expr::columns).unwrap_or_default();
        let used = (0..input.used.len()).filter(|position| input.used[*position]);
        let (mut positions, others): (Vec<_>, Vec<_>) = used.partition(|it| filtered.contains(it));

        let filtered_count = positions.len();
        positions.extend(others);
        UsedColumns { input, host: Arc::clone(host), positions, filtered_count }
    }

    /// Names the chunks of a block, each by the rules of decoding and a position. A query without
    /// columns has one chunk of NULLs, which shows that the records are readable.
    pub fn ids(&self) -> Vec<(u64, usize)> {
        let mut hasher = DefaultHasher::new();
        format!("{:?}", self.input.source).hash(&mut hasher);
        self.chunk_positions().map(|position| (hasher.finish(), position)).collect()
    }

    fn chunk_positions(&self) -> impl Iterator<Item = usize> {
        self.positions.iter().copied().chain(self.positions.is_empty().then_some(usize::MAX))
    }

    pub fn encoder(&self) -> Result<ColumnEncoder<'_>> {
        let probe = Arc::new(Probe { host: Arc::clone(&self.host), has_problem: false.into() });
        let rows = RowKeys::of(&self.input, &(Arc::clone(&probe) as Arc<dyn Host>))?;
        Ok(ColumnEncoder { columns: self, rows, probe })
    }

    /// Sets the values that the filter reads, or else the others, from the chunks of a block.
    #[inline]
    pub(super) fn load(&self, chunks: &[&[u8]], index: usize, is_filtered: bool, row: &mut Row) {
        let count = self.filtered_count;
        row.resize_with(self.input.used.len(), Value::default);

        for column in if is_filtered { 0..count } else { count..self.positions.len() } {
            let chunk = chunks[column];
            let start = chunk[4 * index..].first_chunk().expect("a chunk has each row's start");
            let value = Input(&chunk[u32::from_le_bytes(*start) as usize..]).value(1);
            row[self.positions[column]].set(value.expect("a chunk has passed its checksum"));
        }
    }
}

pub struct ColumnEncoder<'a> {
    columns: &'a UsedColumns,
    rows: RowKeys,
    probe: Arc<Probe>,
}

impl ColumnEncoder<'_> {
    /// The chunks of a block, in the order of [`UsedColumns::ids`]. An empty record is a deletion.
    ///
    /// Returns `None` for a block with a problem. Some warnings are given only once, so after one
    /// it does so for all blocks.
    pub fn encode(&self, records: &[&[u8]]) -> Option<Vec<Vec<u8>>> {
        let starts = |position| (position, vec![0; 4 * records.len()]);
        let mut chunks = Vec::from_iter(self.columns.chunk_positions().map(starts));

        let mut row = Row::new();
        for (index, record) in records.iter().enumerate() {
            let is_clean = record.is_empty() || self.rows.read_row(record, &mut row).ok()?;
            if !is_clean || self.probe.has_problem.load(Ordering::Relaxed) {
                return None;
            }

            for (position, chunk) in &mut chunks {
                let start = u32::try_from(chunk.len()).ok()?;
                chunk[4 * index..][..4].copy_from_slice(&start.to_le_bytes());
                write_value(&row.get_mut(*position).map(std::mem::take).unwrap_or_default(), chunk);
            }
        }
        Some(chunks.into_iter().map(|(_, chunk)| chunk).collect())
    }
}

/// A host that only notes whether anything was reported.
struct Probe {
    host: Arc<dyn Host>,
    has_problem: AtomicBool,
}

impl Host for Probe {
    fn schema(&self, subject: &str, id: SchemaId) -> Result<Option<Arc<WriterSchema>>> {
        self.host.schema(subject, id)
    }

    fn latest_schema(&self, subject: &str) -> Result<Option<(i32, Schema)>> {
        self.host.latest_schema(subject)
    }

    fn versions(&self, subject: &str) -> Result<Vec<Arc<WriterSchema>>> {
        self.host.versions(subject)
    }

    fn register_schema(&self, subject: &str, schema: &Schema) -> Result<i32> {
        self.host.register_schema(subject, schema)
    }

    fn now_ms(&self) -> i64 {
        self.host.now_ms()
    }

    fn random(&self) -> u64 {
        self.host.random()
    }

    fn log(&self, _: ProcessingError) {
        self.has_problem.store(true, Ordering::Relaxed);
    }

    fn warn(&self, _: String) {
        self.has_problem.store(true, Ordering::Relaxed);
    }
}
