//! Turns the records of a view's input into changes.
//!
//! The filters and projections that an input alone feeds are computed here, before its row is measured
//! or stored. So `length(body)` costs what it returns, and a row that no condition selects costs
//! nothing.

use std::sync::Arc;

use headwater_topology::{Error, Processor, Record};

use super::changes::{Changes, Context, Failure, Outcome, within_limit};
use super::multiset::Store;
use super::operator::{evaluate, holds};
use crate::expr::eval::Program;
use crate::limits::MAX_KEY_BYTES;
use crate::plan::view::{Operator, View};
use crate::sortable::{digest, prefix};
use crate::value::{Row, Value};

type Computed = Result<Row, Failure>;

pub(super) enum RowStep {
    Filter(Program),
    Project(Vec<Program>),
}

/// The indexes of the filters and projections through which all rows of an input pass, in order.
pub(super) fn leading_steps(view: &View, input: usize) -> Vec<usize> {
    let only = |test: &dyn Fn(&Operator) -> bool| {
        let mut found = view.operators.iter().enumerate().filter(|(_, it)| test(it));
        found.next().filter(|_| found.next().is_none()).map(|(index, _)| index)
    };
    let next = |step: &usize| {
        let reader = only(&|it| it.inputs().contains(step))?;
        matches!(view.operators[reader], Operator::Filter(..) | Operator::Project(..))
            .then_some(reader)
    };
    let read = only(&|it| *it == Operator::Read(input));
    std::iter::successors(read, next).skip(1).collect()
}

#[derive(Clone)]
pub(super) struct InputReader {
    /// For a table, what was computed from the last row of each key.
    pub store: Option<Store>,
    /// `None` if the store has the rows themselves, whatever their size.
    pub steps: Option<Arc<[RowStep]>>,
    pub max_row_bytes: usize,
}

impl InputReader {
    fn compute(&self, mut row: Row) -> Option<Computed> {
        let Some(steps) = &self.steps else { return Some(Ok(row)) };
        for step in steps.iter() {
            let computed = match step {
                RowStep::Filter(condition) => match holds(condition, &row) {
                    Ok(false) => return None,
                    outcome => outcome.map(|_| row),
                },
                RowStep::Project(columns) => columns.iter().map(|it| evaluate(it, &row)).collect(),
            };
            match computed {
                Ok(next) => row = next,
                failure => return Some(failure),
            }
        }
        Some(within_limit(row, self.max_row_bytes))
    }

    fn store_key(&self, key: &[Value]) -> Vec<u8> {
        let sortable = prefix(key);
        let is_too_long = self.steps.is_some() && sortable.len() > MAX_KEY_BYTES;
        if is_too_long { digest(key).into() } else { sortable }
    }

    /// With steps, an entry ends with whether it is a row or a failure.
    fn encode(&self, computed: &Computed) -> Row {
        let mut entry = computed.as_ref().map_or_else(Failure::to_row, Row::clone);
        entry.extend(self.steps.as_ref().map(|_| Value::Boolean(computed.is_ok())));
        entry
    }

    fn decode(&self, mut entry: Row) -> Outcome<Computed> {
        let decoded = match self.steps.as_ref().map(|_| entry.pop()) {
            None | Some(Some(Value::Boolean(true))) => Some(Ok(entry)),
            Some(_) => Failure::of_row(&entry).map(Err),
        };
        decoded.ok_or_else(|| Error::Format("A view's input is in an unknown format.".to_owned()))
    }
}

impl Processor<Row, Row> for InputReader {
    type Key = Vec<u8>;
    type Value = Changes;

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Row, Row>) -> Outcome {
        let (mut old, new) = (None, record.value.and_then(|row| self.compute(row)));
        if let Some((store, key)) = self.store.zip(record.key) {
            let key = self.store_key(&key);
            old = store.get(cx, &key)?.map(|entry| self.decode(entry)).transpose()?;
            match &new {
                new if *new == old => return Ok(()),
                Some(new) => store.put(cx, &key, self.encode(new))?,
                None => store.delete(cx, &key)?,
            }
        }

        let mut changes = Changes::default();
        for (computed, count) in [(old, -1), (new, 1)] {
            computed.map_or(Ok(()), |it| changes.add(it, count, self.max_row_bytes))?;
        }
        changes.forward(cx, Vec::new())
    }
}
