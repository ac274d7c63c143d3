//! Collects the decoded rows of an input into the batches that PostgreSQL's operators take.

use std::ops::Range;
use std::sync::Arc;

use headwater_columns::{Batch, BatchBuilder, Column};

use super::operators::pipeline::{Pipeline, Rows, Work};
use crate::datums;
use crate::value::Value;

/// So many consecutive rows of a copy are a batch by themselves, and need not be copied.
const MIN_SHARED_ROWS: usize = 1_024;

/// Where the rows of an input go.
pub(super) struct Destination {
    pub pipeline: Arc<Pipeline>,
    /// The number of columns of a row. All but those at `positions` are NULL.
    pub width: usize,
    pub positions: Vec<usize>,
}

pub(super) struct Batches {
    destination: Arc<Destination>,
    rows: BatchBuilder,
    /// The partitions and the offsets of a stream's rows.
    origins: [Vec<i64>; 2],
}

impl Batches {
    pub fn new(destination: &Arc<Destination>) -> Batches {
        let (rows, origins) = Default::default();
        Batches { destination: Arc::clone(destination), rows, origins }
    }

    /// Adds a row by the values of its used columns.
    #[inline]
    pub fn push<'a>(
        &mut self,
        values: impl ExactSizeIterator<Item = &'a Value>,
        origin: (i32, i64),
    ) {
        datums::push_row(&mut self.rows, values);
        if self.destination.pipeline.stream.is_some() {
            self.origins[0].push(origin.0.into());
            self.origins[1].push(origin.1);
        }
    }

    /// Adds some rows of the used columns. Returns the work that this completes.
    pub fn extend(&mut self, columns: &[Column], rows: Range<usize>) -> [Option<Work>; 2] {
        let columns = &columns[..self.destination.positions.len()];
        if rows.len() < MIN_SHARED_ROWS {
            self.rows.extend(columns, rows);
            return [None, None];
        }

        let columns = columns.iter().map(|column| column.slice(rows.clone())).collect();
        [self.finish(), Some(self.work(Batch { columns, len: rows.len() }, None))]
    }

    /// The work for the rows so far, if there are any.
    pub fn finish(&mut self) -> Option<Work> {
        let rows = (!self.rows.is_empty()).then(|| self.rows.finish())?;
        let len = self.origins[0].len();
        let columns = std::mem::take(&mut self.origins).map(Column::of_bigints);
        Some(self.work(rows, (len > 0).then(|| Batch { columns: columns.into(), len })))
    }

    fn work(&self, used: Batch, origins: Option<Batch>) -> Work {
        let Destination { pipeline, width, positions } = &*self.destination;
        let mut batch = Batch::null(*width, used.len);
        positions.iter().zip(used.columns).for_each(|(at, column)| batch.columns[*at] = column);
        Work::new(Arc::clone(pipeline), Rows { origins, ..batch.into() })
    }
}
