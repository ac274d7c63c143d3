//! Turns the records of a view's input into changes.
//!
//! The filters and projections that an input alone feeds are computed first, before its row is
//! measured, repartitioned or stored. So `length(body)` costs what it returns, and a row that no
//! condition selects costs at most its position.

use std::sync::Arc;

use headwater_topology::graph::Flow;
use headwater_topology::{Error, Processor, Record};

use super::changes::{Changes, Context, Failure, Outcome};
use super::multiset::Store;
use super::steps::{Computed, RowStep, compute};
use crate::error::Result;
use crate::expr::eval::Program;
use crate::host::Host;
use crate::limits::MAX_KEY_BYTES;
use crate::plan::view::{Operator, View};
use crate::runtime::topology::positions::{Effect, effect, without_position};
use crate::runtime::topology::{Builder, with_formats};
use crate::sortable::{digest, prefix};
use crate::value::{Row, Value};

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

fn row_steps(view: &View, input: usize, host: &Arc<dyn Host>) -> Result<Vec<RowStep>> {
    let operators = &view.operators;
    let reads = (0..operators.len()).filter(|it| operators[*it] == Operator::Read(input));
    let filters: Option<Vec<_>> = reads.map(|read| Operator::filter_of(operators, read)).collect();
    if let Some(filters) = filters.filter(|filters| filters.len() > 1) {
        let programs = filters.into_iter().map(|condition| Program::new(condition, host));
        return Ok(vec![RowStep::AnyFilter(programs.collect::<Result<_>>()?)]);
    }

    let step = |index: usize| match &operators[index] {
        Operator::Filter(_, condition) => Program::new(condition, host).map(RowStep::Filter),
        Operator::Project(_, columns) => Program::all(columns, host).map(RowStep::Project),
        _ => unreachable!("other operators have state or several results"),
    };
    leading_steps(view, input).into_iter().map(step).collect()
}

impl Builder {
    /// Replaces each row of an input by what its first steps compute, followed by whether that is a
    /// row or a failure. A row that they remove becomes a deletion, or with `has_positions` an empty row.
    pub(super) fn compute_rows(
        &mut self,
        rows: &Flow,
        view: &View,
        input: usize,
        has_positions: bool,
    ) -> Result<Flow> {
        let steps = row_steps(view, input, &self.host)?;
        let max_row_bytes = self.plan.max_view_row_bytes();

        let computed = self.graph.transform(rows, false, move |mut record, out| {
            record.value = record.value.take().and_then(|mut value| {
                let row = value.get_mut::<Row>();
                let Some(computed) = compute(&steps, std::mem::take(row), max_row_bytes) else {
                    return has_positions.then_some(value);
                };
                let is_row = computed.is_ok();
                *row = computed.unwrap_or_else(|failure| failure.to_row());
                row.push(is_row.into());
                Some(value)
            });
            out.emit(record)
        });
        Ok(with_formats(computed, None))
    }
}

#[derive(Clone)]
pub(super) struct InputReader {
    /// For a table, the last value of each key.
    pub store: Option<Store>,
    /// Whether the values are those of [`Builder::compute_rows`]. Otherwise they are the input's rows,
    /// whatever their size.
    pub is_computed: bool,
    /// Whether they have then passed [`Builder::position_rows`].
    pub has_positions: bool,
    pub max_row_bytes: usize,
}

impl InputReader {
    fn store_key(&self, key: &[Value]) -> Vec<u8> {
        let sortable = prefix(key);
        let is_too_long = self.is_computed && sortable.len() > MAX_KEY_BYTES;
        if is_too_long { digest(key).into() } else { sortable }
    }

    fn decode(&self, mut entry: Row) -> Outcome<Computed> {
        match self.is_computed.then(|| entry.pop()) {
            None | Some(Some(Value::Boolean(true))) => Ok(Ok(entry)),
            Some(_) => Failure::of_row(&entry)
                .map(Err)
                .ok_or_else(|| Error::Format("A view's input is in an unknown format.".to_owned())),
        }
    }

    /// Applies an update to the store. Returns the old and the new value, without positions.
    fn update(
        &self,
        cx: &mut Context<'_, '_>,
        (store, key): (Store, Vec<u8>),
        mut new: Option<Row>,
    ) -> Outcome<[Option<Row>; 2]> {
        let old = store.get(cx, &key)?;
        if let Some(update) = new.as_ref().filter(|_| self.has_positions) {
            match effect(old.as_deref(), update) {
                Effect::Nothing => return Ok([None, None]),
                Effect::Replaces => {}
                Effect::Removes => new = None,
            }
        }

        match &new {
            new if *new == old => return Ok([None, None]),
            Some(new) => store.put(cx, &key, new.clone())?,
            None => store.delete(cx, &key)?,
        }

        let values = [old, new];
        Ok(if self.has_positions { values.map(|it| it.and_then(without_position)) } else { values })
    }
}

impl Processor<Row, Row> for InputReader {
    type Key = Vec<u8>;
    type Value = Changes;

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Row, Row>) -> Outcome {
        let [old, new] = match self.store.zip(record.key) {
            Some((store, key)) => self.update(cx, (store, self.store_key(&key)), record.value)?,
            None => [None, record.value],
        };

        let mut changes = Changes::default();
        for (entry, count) in [(old, -1), (new, 1)] {
            if let Some(entry) = entry {
                changes.add(self.decode(entry)?, count, self.max_row_bytes)?;
            }
        }
        changes.forward(cx, Vec::new())
    }
}
