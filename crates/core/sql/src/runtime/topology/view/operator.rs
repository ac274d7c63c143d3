//! What the operators of a view share, and those that need little or no state.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use headwater_topology::{Clock, Error, Processor, Record, Schedule, millis};

use super::changes::{Changes, Context, Failure, Outcome, Output};
use super::deferred::Deferred;
use super::multiset::sorted_key;
use crate::expr::eval::Program;
use crate::limits::MAX_FAN_OUT_BYTES;
use crate::runtime::relational::unnested;
use crate::sortable::digest;
use crate::value::{Row, Value};

/// An operator whose results for a row do not depend on other rows.
pub(super) trait Operator: Send + Sync + 'static {
    /// Applies changes of the input.
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome;
}

/// An operator that follows an [`Exchange`], and can combine the changes of a key until the commit.
pub(super) trait KeyedOperator: Send + Sync + 'static {
    /// What remains to be done for one key.
    type Work: Send + Sync;

    /// Applies changes of the input whose rows have the key `key`, or defers that.
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        deferred: &mut Deferred<Self::Work>,
        out: &mut Output,
    ) -> Outcome;

    fn finish(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        work: Self::Work,
        out: &mut Output,
    ) -> Outcome;

    /// Whether the operator has a result without any input. It then gets an empty batch.
    fn starts_itself(&self) -> bool {
        false
    }
}

impl<O: Operator> KeyedOperator for O {
    type Work = Infallible;

    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        _: &[u8],
        rows: BTreeMap<Row, i64>,
        _: &mut Deferred<Infallible>,
        out: &mut Output,
    ) -> Outcome {
        Operator::apply(self, cx, rows, out)
    }

    fn finish(
        &self,
        _: &mut Context<'_, '_>,
        _: &[u8],
        work: Infallible,
        _: &mut Output,
    ) -> Outcome {
        match work {}
    }
}

/// Runs an operator in a task, and passes failures by it.
pub(super) struct Runner<O: KeyedOperator> {
    operator: Arc<O>,
    max_row_bytes: usize,
    deferred: Deferred<O::Work>,
    /// The offset and time of the current input record, and the size of its results so far.
    fan_out: ((Option<i64>, i64), usize),
}

/// A clone is the runner of another task, so it shares only the operator.
impl<O: KeyedOperator> Clone for Runner<O> {
    fn clone(&self) -> Runner<O> {
        Runner::sharing(Arc::clone(&self.operator), self.max_row_bytes)
    }
}

impl<O: KeyedOperator> Runner<O> {
    pub fn new(operator: O, max_row_bytes: usize) -> Runner<O> {
        Runner::sharing(Arc::new(operator), max_row_bytes)
    }

    fn sharing(operator: Arc<O>, max_row_bytes: usize) -> Runner<O> {
        Runner { operator, max_row_bytes, deferred: Deferred::new(), fan_out: ((None, 0), 0) }
    }

    fn apply(&mut self, cx: &mut Context<'_, '_>, key: &[u8], rows: BTreeMap<Row, i64>) -> Outcome {
        let record = (cx.source().map(|(_, offset)| offset), cx.timestamp());
        let mut out = Output::new(self.max_row_bytes);
        if self.fan_out.0 == record {
            out.total_bytes = self.fan_out.1;
        }

        self.operator.apply(cx, key, rows, &mut self.deferred, &mut out)?;
        self.fan_out = (record, out.total_bytes);
        out.flush(cx)
    }
}

/// A task keeps what it writes for one input record in memory, so that must be bounded.
pub(super) fn check_fan_out(bytes: usize) -> Outcome {
    if bytes > MAX_FAN_OUT_BYTES {
        return Err(Error::Processor(format!(
            "One input record changes more than {MAX_FAN_OUT_BYTES} bytes of the view's rows. \
             Aggregate the larger side of a join before the join, or give a window smaller \
             partitions."
        )));
    }
    Ok(())
}

impl<O: KeyedOperator> Processor<Vec<u8>, Changes> for Runner<O> {
    type Key = Vec<u8>;
    type Value = Changes;

    fn init(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        if self.operator.starts_itself() {
            cx.schedule(millis(1), Clock::WallClock);
        }
        Ok(())
    }

    fn punctuate(&mut self, cx: &mut Context<'_, '_>, schedule: Schedule) -> Outcome {
        cx.cancel(schedule);
        self.apply(cx, &[], BTreeMap::new())
    }

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        let Changes { rows, failures } = record.value.unwrap_or_default();
        if !failures.is_empty() {
            Changes { failures, ..Changes::default() }.forward(cx, Vec::new())?;
        }
        if rows.is_empty() { Ok(()) } else { self.apply(cx, &record.key.unwrap_or_default(), rows) }
    }

    fn drain(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.deferred.drain(cx, |cx, key, work| {
            let mut out = Output::new(self.max_row_bytes);
            self.operator.finish(cx, key, work, &mut out)?;
            out.flush(cx)
        })
    }

    fn flush(&mut self, _: &mut Context<'_, '_>) -> Outcome {
        assert!(self.deferred.is_empty(), "a commit would lose the deferred work");
        Ok(())
    }
}

pub(super) fn evaluate(program: &Program, row: &[Value]) -> Result<Value, Failure> {
    program.try_eval(row).map_err(|error| Failure::new(program.text(), error, row))
}

pub(super) fn holds(condition: &Program, row: &[Value]) -> Result<bool, Failure> {
    evaluate(condition, row).map(|value| value.as_bool() == Some(true))
}

pub(super) struct Filter(pub Program);

impl Operator for Filter {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome {
        rows.into_iter().try_for_each(|(row, count)| match holds(&self.0, &row) {
            Ok(false) => Ok(()),
            outcome => out.add(cx, outcome.map(|_| row), count),
        })
    }
}

pub(super) struct Project(pub Vec<Program>);

impl Operator for Project {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome {
        rows.into_iter().try_for_each(|(row, count)| {
            out.add(cx, self.0.iter().map(|column| evaluate(column, &row)).collect(), count)
        })
    }
}

pub(super) struct Unnest;

impl Operator for Unnest {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome {
        for (row, count) in rows {
            for row in unnested(&row) {
                out.add(cx, Ok(row), count)?;
                check_fan_out(out.total_bytes)?;
            }
        }
        Ok(())
    }
}

/// Splits each batch by the key that the next operator needs.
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

impl Operator for Exchange {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome {
        if rows.len() == 1
            && let Some(Ok(key)) = rows.keys().next().map(|row| self.key(row))
        {
            return Changes { rows, failures: BTreeMap::new() }.forward(cx, key);
        }

        let mut batches: BTreeMap<Vec<u8>, Changes> = BTreeMap::new();
        for (row, count) in rows {
            match self.key(&row) {
                Ok(key) => _ = batches.entry(key).or_default().rows.insert(row, count),
                Err(failure) => out.add(cx, Err(failure), count)?,
            }
        }
        batches.into_iter().try_for_each(|(key, batch)| batch.forward(cx, key))
    }
}
