//! Converts the records in a segment of a copy to one chunk for each column, so that later queries
//! need not decode them.
//!
//! A segment gets no chunks if one of its records causes an error or a warning, so that each query
//! reads those records, and reports the problem itself. A problem in one column does not concern the
//! queries of the others, so those then get chunks of their own.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use headwater_columns::{BatchBuilder, Column, Datum};

use super::copied::RowKeys;
use super::probe::Probe;
use crate::collation::ColumnOrder;
use crate::datums;
use crate::host::Host;
use crate::plan::Pipeline;
use crate::value::{Row, Value};

/// A query of a wider table converts only the columns that it uses.
const MAX_SHARED_COLUMNS: usize = 256;
/// The position of a chunk of NULLs, which shows a query without columns that the records are readable.
const NO_COLUMN: usize = usize::MAX;

/// The columns that a query with PostgreSQL's rules needs of an input.
pub struct UsedColumns {
    input: Pipeline,
    host: Arc<dyn Host>,
}

/// The used columns of a segment.
pub struct CopiedColumns(pub(super) Vec<Column>);

impl CopiedColumns {
    /// Takes the chunks in the order of [`ColumnEncoder::used`].
    pub fn new(chunks: Vec<Vec<u8>>) -> CopiedColumns {
        CopiedColumns(chunks.into_iter().map(Column::of_chunk).collect())
    }
}

fn positions(input: &Pipeline) -> impl Iterator<Item = usize> {
    (0..input.used.len()).filter(|position| input.used[*position])
}

impl UsedColumns {
    pub(super) fn new(input: Pipeline, host: &Arc<dyn Host>) -> UsedColumns {
        UsedColumns { input, host: Arc::clone(host) }
    }

    /// The input with all its columns and all checks, whose chunks serve every query.
    fn whole_input(&self) -> Option<Pipeline> {
        let count = self.input.source.columns.len();
        if count > MAX_SHARED_COLUMNS || self.input.used[count..].contains(&true) {
            return None;
        }

        let mut whole = self.input.clone();
        whole.used[..count].fill(true);
        if let Some(rules) = whole.source.capture.as_mut().map(|capture| &mut capture.rules) {
            for (column, order) in &rules.column_orders {
                if let ColumnOrder::Labels(labels) = order {
                    rules.checked_enums.insert(column.clone(), labels.clone());
                }
            }
            rules.checked_texts =
                Some(whole.source.columns.iter().map(|it| it.name.clone()).collect());
        }
        Some(whole)
    }

    /// The ways to get the columns, the preferred one first. The last converts only the used ones.
    pub fn encoders(&self) -> Vec<ColumnEncoder> {
        let encoder = |input: Pipeline| {
            let mut hasher = DefaultHasher::new();
            format!("{:?}", input.source).hash(&mut hasher);
            let all = positions(&input).chain([NO_COLUMN]);
            let ids = Vec::from_iter(all.map(|position| (hasher.finish(), position)));

            let is_used = |index: &usize| match self.input.used.get(ids[*index].1) {
                Some(is_used) => *is_used,
                None => !self.input.used.contains(&true),
            };
            let used = (0..ids.len()).filter(is_used).collect();
            ColumnEncoder { input, host: Arc::clone(&self.host), ids, used }
        };
        self.whole_input().into_iter().chain([self.input.clone()]).map(encoder).collect()
    }
}

pub struct ColumnEncoder {
    input: Pipeline,
    host: Arc<dyn Host>,
    /// Names the chunks of a segment, each by the rules of decoding and a position.
    pub ids: Vec<(u64, usize)>,
    /// The indexes of those that the query needs.
    pub used: Vec<usize>,
}

impl ColumnEncoder {
    /// The chunks of a segment, in the order of their ids; `None` for a segment with a problem. An
    /// empty record is a deletion.
    pub fn encode<'a>(&self, records: impl Iterator<Item = &'a [u8]>) -> Option<Vec<Vec<u8>>> {
        let probe = Probe::new(&self.host);
        let rows = RowKeys::of(&self.input, &probe.as_host()).ok()?;
        let (positions, width) = (Vec::from_iter(positions(&self.input)), rows.flat_width());
        let is_flat = positions.iter().all(|position| *position < width);

        let mut batch = BatchBuilder::new(positions.len());
        let (mut flat, mut row) = (vec![Datum::Null; self.input.used.len()], Row::new());
        for record in records {
            flat.fill(Datum::Null);
            row.resize_with(flat.len(), Value::default);
            let is_read = record.is_empty()
                || is_flat
                    && rows.read_flat(record, &mut flat[..width], &mut row[..width]).is_some()
                || {
                    flat.fill(Datum::Null);
                    row.clear();
                    rows.read_row(record, &mut row).ok()?
                };
            if !is_read || probe.has_problem() {
                return None;
            }

            for (column, &at) in batch.next_row(positions.len()).iter_mut().zip(&positions) {
                match flat[at] {
                    Datum::Null => datums::push(column, row.get(at).unwrap_or(&Value::Null)),
                    datum => column.push(datum),
                }
            }
            row.iter_mut().filter(|it| !it.is_null()).for_each(|it| it.set(Value::Null));
        }

        let batch = batch.finish();
        let nulls = Column::null(batch.len);
        Some(batch.columns.iter().chain([&nulls]).map(Column::to_chunk).collect())
    }
}
