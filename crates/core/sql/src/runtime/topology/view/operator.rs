//! What the operators of a view share, and those that need little or no state.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use headwater_topology::{Clock, Error, Processor, Record, Schedule, millis};

use super::changes::{Changes, Context, Outcome, Output};
use super::deferred::{Deferred, KeyWork};
use super::steps::Steps;
use crate::limits::MAX_FAN_OUT_BYTES;
use crate::runtime::relational::unnested;
use crate::value::Row;

/// An operator whose results for a row do not depend on other rows.
pub(super) trait Operator: Send + Sync + 'static {
    /// Applies changes of the input.
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome;
}

/// An operator that follows an exchange, and can combine the changes of a key until the commit.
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
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        _: &mut Deferred<Infallible>,
        out: &mut Output,
    ) -> Outcome {
        Operator::apply(self, cx, key, rows, out)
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

/// Runs an operator and the steps before it in a task, and passes failures by it.
pub(super) struct Runner<O: KeyedOperator> {
    steps: Arc<Steps>,
    operator: Arc<O>,
    max_row_bytes: usize,
    deferred: Deferred<O::Work>,
    /// The offset and time of the current input record, and the size of its results so far.
    fan_out: ((Option<i64>, i64), usize),
}

/// A clone is the runner of another task, so it shares only the steps and the operator.
impl<O: KeyedOperator> Clone for Runner<O> {
    fn clone(&self) -> Runner<O> {
        Runner::sharing(Arc::clone(&self.steps), Arc::clone(&self.operator), self.max_row_bytes)
    }
}

impl<O: KeyedOperator> Runner<O> {
    pub fn new(steps: Steps, operator: O, max_row_bytes: usize) -> Runner<O> {
        Runner::sharing(Arc::new(steps), Arc::new(operator), max_row_bytes)
    }

    fn sharing(steps: Arc<Steps>, operator: Arc<O>, max_row_bytes: usize) -> Runner<O> {
        Runner {
            steps,
            operator,
            max_row_bytes,
            deferred: Deferred::new(),
            fan_out: ((None, 0), 0),
        }
    }

    fn apply(&mut self, cx: &mut Context<'_, '_>, key: &[u8], rows: BTreeMap<Row, i64>) -> Outcome {
        let record = (cx.source().map(|(_, offset)| offset), cx.timestamp());
        let mut out = Output::new(self.max_row_bytes);
        if self.fan_out.0 == record {
            out.total_bytes = self.fan_out.1;
        }

        self.operator.apply(cx, key, rows, &mut self.deferred, &mut out)?;
        self.fan_out = (record, out.total_bytes);
        out.flush(cx)?;

        self.deferred.take_ended_run().map_or(Ok(()), |work| self.finish(cx, work))
    }

    /// Finishes the work of a key as part of its last record. So the results have that record's
    /// timestamp, and the limit on a record's fan-out does not apply to all keys together.
    fn finish(&self, cx: &mut Context<'_, '_>, (key, (work, record)): KeyWork<O::Work>) -> Outcome {
        cx.with_record_context(record, |cx| {
            let mut out = Output::new(self.max_row_bytes);
            self.operator.finish(cx, &key, work, &mut out)?;
            out.flush(cx)
        })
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
        let batch = (record.key.unwrap_or_default(), record.value.unwrap_or_default());
        let steps = Arc::clone(&self.steps);
        steps.run(batch, self.max_row_bytes, |key, Changes { rows, failures }| {
            if !failures.is_empty() {
                Changes { failures, ..Changes::default() }.forward(cx, Vec::new())?;
            }
            if rows.is_empty() { Ok(()) } else { self.apply(cx, &key, rows) }
        })
    }

    fn drain(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.deferred.take_all().try_for_each(|work| self.finish(cx, work))
    }

    fn flush(&mut self, _: &mut Context<'_, '_>) -> Outcome {
        assert!(self.deferred.is_empty(), "a commit would lose the deferred work");
        Ok(())
    }
}

/// Passes on the results of its steps, where no other operator can compute those.
pub(super) struct Forward;

impl Operator for Forward {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        _: &mut Output,
    ) -> Outcome {
        Changes { rows, failures: BTreeMap::new() }.forward(cx, key.to_vec())
    }
}

pub(super) struct Unnest;

impl Operator for Unnest {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        _: &[u8],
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
