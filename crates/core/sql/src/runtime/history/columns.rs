//! Converts the records in a segment of a copy to one chunk for each column that a query uses, so
//! that later queries need not decode them.
//!
//! A segment gets no chunks if one of its records causes an error or a warning, so that each query
//! reads those records, and reports the problem itself.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_columns::{BatchBuilder, Column};
use headwater_schema::{Schema, SchemaId};

use super::copied::RowKeys;
use crate::datums;
use crate::error::Result;
use crate::format::WriterSchema;
use crate::host::{Host, ProcessingError};
use crate::plan::Pipeline;
use crate::value::Row;

/// The columns that a query with PostgreSQL's rules needs of an input.
pub struct UsedColumns {
    input: Pipeline,
    host: Arc<dyn Host>,
    /// The positions in a row.
    positions: Vec<usize>,
}

/// The used columns of a segment.
pub struct CopiedColumns(pub(super) Vec<Column>);

impl CopiedColumns {
    /// Takes the chunks in the order of [`UsedColumns::ids`].
    pub fn new(chunks: Vec<Vec<u8>>) -> CopiedColumns {
        CopiedColumns(chunks.into_iter().map(Column::of_chunk).collect())
    }
}

impl UsedColumns {
    pub(super) fn new(input: Pipeline, host: &Arc<dyn Host>) -> UsedColumns {
        let positions = (0..input.used.len()).filter(|position| input.used[*position]).collect();
        UsedColumns { input, host: Arc::clone(host), positions }
    }

    /// Names the chunks of a segment, each by the rules of decoding and a position. A query without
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
}

pub struct ColumnEncoder<'a> {
    columns: &'a UsedColumns,
    rows: RowKeys,
    probe: Arc<Probe>,
}

impl ColumnEncoder<'_> {
    /// The chunks of a segment, in the order of [`UsedColumns::ids`]. An empty record is a deletion.
    ///
    /// Returns `None` for a segment with a problem. Some warnings are given only once, so after one
    /// it does so for all segments.
    pub fn encode<'a>(&self, records: impl Iterator<Item = &'a [u8]>) -> Option<Vec<Vec<u8>>> {
        let positions = Vec::from_iter(self.columns.chunk_positions());
        let (mut batch, mut row) = (BatchBuilder::new(positions.len()), Row::new());
        for record in records {
            let is_clean = record.is_empty() || self.rows.read_row(record, &mut row).ok()?;
            if !is_clean || self.probe.has_problem.load(Ordering::Relaxed) {
                return None;
            }

            for (column, at) in batch.next_row(positions.len()).iter_mut().zip(&positions) {
                datums::push(column, &row.get_mut(*at).map(std::mem::take).unwrap_or_default());
            }
        }
        Some(batch.finish().columns.iter().map(Column::to_chunk).collect())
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
