//! Rows as columns of one length.

use std::ops::Range;

use arrow_buffer::NullBuffer;

use crate::builder::Builder;
use crate::column::Column;

/// It can have rows without having a column.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    pub columns: Vec<Column>,
    pub len: usize,
}

impl Batch {
    pub fn null(width: usize, len: usize) -> Batch {
        Batch { columns: vec![Column::null(len); width], len }
    }

    pub fn byte_size(&self) -> usize {
        self.columns.iter().map(Column::byte_size).sum()
    }

    /// Only these columns.
    pub fn project(&self, columns: impl IntoIterator<Item = usize>) -> Batch {
        let columns = columns.into_iter().map(|index| self.columns[index].clone());
        Batch { columns: columns.collect(), len: self.len }
    }

    /// The first `count` columns, and the others.
    pub fn split(mut self, count: usize) -> (Batch, Batch) {
        let others = Batch { columns: self.columns.split_off(count), len: self.len };
        (self, others)
    }

    /// These columns, and then those of `other`.
    pub fn beside(mut self, other: Batch) -> Batch {
        self.columns.extend(other.columns);
        self
    }

    pub fn with_column(mut self, column: Column) -> Batch {
        self.columns.push(column);
        self
    }

    fn map(&self, len: usize, of_column: impl Fn(&Column) -> Column) -> Batch {
        Batch { columns: self.columns.iter().map(of_column).collect(), len }
    }

    pub fn slice(&self, rows: Range<usize>) -> Batch {
        self.map(rows.len(), |column| column.slice(rows.clone()))
    }

    pub fn take(&self, rows: &[u32]) -> Batch {
        if rows.len() == self.len && rows.iter().zip(0..).all(|(row, at)| *row == at) {
            return self.clone();
        }
        self.map(rows.len(), |column| column.take(rows))
    }

    /// See [`Column::take_or_null`].
    pub fn take_or_null(&self, rows: &[u32]) -> Batch {
        self.map(rows.len(), |column| column.take_or_null(rows))
    }

    /// The rows that have a NULL in any column.
    pub(crate) fn nulls(&self) -> Option<NullBuffer> {
        let all = self.columns.iter().filter_map(Column::nulls);
        all.reduce(|a, b| (a.inner() & b.inner()).into())
    }
}

/// It takes its width from its rows, once it has any.
#[derive(Default)]
pub struct BatchBuilder {
    columns: Vec<Builder>,
    len: usize,
}

impl BatchBuilder {
    pub fn new(width: usize) -> BatchBuilder {
        BatchBuilder { columns: (0..width).map(|_| Builder::default()).collect(), len: 0 }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn byte_size(&self) -> usize {
        self.columns.iter().map(Builder::byte_size).sum()
    }

    /// Begins a row. The caller must push one value to each column.
    #[inline]
    pub fn next_row(&mut self, width: usize) -> &mut [Builder] {
        self.widen(width);
        self.len += 1;
        &mut self.columns
    }

    #[inline]
    fn widen(&mut self, width: usize) {
        if self.len == 0 {
            self.columns.resize_with(width, Builder::default);
        }
    }

    pub fn extend(&mut self, columns: &[Column], rows: Range<usize>) {
        self.widen(columns.len());
        self.len += rows.len();
        self.columns.iter_mut().zip(columns).for_each(|(own, it)| own.extend(it, rows.clone()));
    }

    pub fn append(&mut self, batch: &Batch) {
        self.extend(&batch.columns, 0..batch.len);
    }

    /// Takes the rows, and begins the next batch.
    pub fn finish(&mut self) -> Batch {
        let columns = self.columns.iter_mut().map(|it| std::mem::take(it).finish()).collect();
        Batch { columns, len: std::mem::take(&mut self.len) }
    }
}
