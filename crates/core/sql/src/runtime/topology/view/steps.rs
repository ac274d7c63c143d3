//! The operators without state: filters, projections, and the choice of a key.
//!
//! They are no processors of their own. The next operator with state computes them, so a batch passes
//! all of them at once, and no record or batch is made between two of them.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::changes::{BATCH_BYTES, Changes, Failure, Outcome, size_of_change, within_limit};
use super::multiset::sorted_key;
use crate::expr::eval::Program;
use crate::sortable::digest;
use crate::value::{Row, Value};

pub(super) type Computed = Result<Row, Failure>;

pub(super) enum RowStep {
    Filter(Program),
    Project(Vec<Program>),
    /// The filters that follow the uses of an input, of which a row must pass or fail in one.
    AnyFilter(Vec<Program>),
}

pub(super) fn evaluate(program: &Program, row: &[Value]) -> Result<Value, Failure> {
    match program.column(row) {
        Some(value) => Ok(value.clone()),
        None => program.try_eval(row).map_err(|error| Failure::new(program.text(), error, row)),
    }
}

pub(super) fn holds(condition: &Program, row: &[Value]) -> Result<bool, Failure> {
    evaluate(condition, row).map(|value| value.as_bool() == Some(true))
}

fn project(columns: &[Program], row: &[Value]) -> Computed {
    // The reader of an input appends a value.
    let mut projected = Row::with_capacity(columns.len() + 1);
    for column in columns {
        projected.push(evaluate(column, row)?);
    }
    Ok(projected)
}

/// Computes the steps for one row, and measures only their last result. `None` if a filter removes it.
pub(super) fn compute(steps: &[RowStep], mut row: Row, max_row_bytes: usize) -> Option<Computed> {
    for step in steps {
        let computed = match step {
            RowStep::Filter(condition) => match holds(condition, &row) {
                Ok(false) => return None,
                outcome => outcome.map(|_| row),
            },
            RowStep::Project(columns) => project(columns, &row),
            RowStep::AnyFilter(all) if all.iter().all(|it| holds(it, &row) == Ok(false)) => {
                return None;
            }
            RowStep::AnyFilter(_) => Ok(row),
        };
        match computed {
            Ok(next) => row = next,
            failure => return Some(failure),
        }
    }
    Some(within_limit(row, max_row_bytes))
}

/// Splits each batch by the key that the next operator needs.
#[derive(Clone)]
pub(super) enum Exchange {
    /// The key is the sortable encoding of this number of first columns.
    Prefix(usize),
    /// The key is a digest of these columns, or else of all.
    Digest(Option<Vec<usize>>),
}

impl Exchange {
    fn key(&self, row: &[Value]) -> Result<Vec<u8>, Failure> {
        match self {
            Exchange::Prefix(width) => sorted_key(&[], &row[..*width], &[]),
            Exchange::Digest(None) => Ok(digest(row).into()),
            Exchange::Digest(Some(columns)) => {
                Ok(digest(&Row::from_iter(columns.iter().map(|it| row[*it].clone()))).into())
            }
        }
    }
}

/// What a batch passes before it reaches an operator.
#[derive(Clone, Default)]
pub(super) struct Steps {
    pub of_rows: Vec<Arc<RowStep>>,
    /// It follows the steps of rows. Without it, a batch keeps its key.
    pub exchange: Option<Exchange>,
}

impl Steps {
    pub fn is_empty(&self) -> bool {
        self.of_rows.is_empty() && self.exchange.is_none()
    }

    /// Passes the results for a batch to `emit` with their keys, in batches of a bounded size.
    pub fn run(
        &self,
        (key, changes): (Vec<u8>, Changes),
        max_row_bytes: usize,
        mut emit: impl FnMut(Vec<u8>, Changes) -> Outcome,
    ) -> Outcome {
        if self.of_rows.is_empty() {
            return self.split(key, changes, &mut emit);
        }

        let mut batch = Changes { rows: BTreeMap::new(), failures: changes.failures };
        let (is_single, mut bytes) = (changes.rows.len() == 1, 0);
        for (row, count) in changes.rows {
            let Some(computed) = self.compute(row, max_row_bytes) else { continue };
            bytes += if is_single { 0 } else { size_of_change(&computed) };
            batch.add_measured(computed, count)?;

            if bytes >= BATCH_BYTES {
                bytes = 0;
                self.split(key.clone(), std::mem::take(&mut batch), &mut emit)?;
            }
        }
        self.split(key, batch, &mut emit)
    }

    /// Measures the result of every step, because the stored failures of a view depend on that.
    fn compute(&self, mut row: Row, max_row_bytes: usize) -> Option<Computed> {
        for step in &self.of_rows {
            match compute(std::slice::from_ref(&**step), row, max_row_bytes)? {
                Ok(next) => row = next,
                failure => return Some(failure),
            }
        }
        Some(Ok(row))
    }

    fn split(
        &self,
        key: Vec<u8>,
        mut changes: Changes,
        emit: &mut impl FnMut(Vec<u8>, Changes) -> Outcome,
    ) -> Outcome {
        let Some(exchange) = &self.exchange else { return emit(key, changes) };
        if changes.rows.len() == 1
            && let Some(Ok(key)) = changes.rows.keys().next().map(|row| exchange.key(row))
        {
            return emit(key, changes);
        }

        let mut batches: BTreeMap<Vec<u8>, Changes> = BTreeMap::new();
        for (row, count) in std::mem::take(&mut changes.rows) {
            match exchange.key(&row) {
                Ok(key) => _ = batches.entry(key).or_default().rows.insert(row, count),
                Err(failure) => changes.add_measured(Err(failure), count)?,
            }
        }

        emit(Vec::new(), changes)?;
        batches.into_iter().try_for_each(|(key, batch)| emit(key, batch))
    }
}
