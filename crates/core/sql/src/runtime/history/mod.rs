//! Runs a history query, which reads the records that already exist. One with PostgreSQL's rules has
//! `operators` on batches of columns. In one with ksqlDB's grammar, the joined sources are loaded
//! into memory, and then the rows of the first source are processed one by one.
//!
//! Event-time order does not affect a query over existing records: no record is dropped as late,
//! and a table contains the last value of each key.

mod batches;
mod columns;
mod copied;
mod groups;
mod input;
mod join;
mod key_lookup;
mod latest_rows;
mod numbering;
mod operators;
mod output;
mod probe;
mod row_query;
mod sort_buffer;
mod spill;
mod table;
mod version;

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_columns::Memory;

use super::source::TopicFormat;
use super::{Interrupter, Next, ResultRow, explode};
use crate::ast::JoinKind;
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::expr::eval::{Program, eval_all_or_fail};
use crate::expr::scope::PSEUDO_COLUMNS;
use crate::host::Host;
use crate::plan::view::Operator;
use crate::plan::{ComparedColumns, Join, Pipeline, Step};
use crate::planner::{Select, own_conditions};
use crate::value::{Row, Value};
pub use columns::{ColumnEncoder, CopiedColumns, UsedColumns};
pub use copied::{CopiedIndexKeys, RowKeys, copied_record, write_copied};
use groups::Groups;
pub use input::{CopiedRows, Decoded, InputDecoder};
use input::{Progress, Shared, StreamRow, TopicInput};
use join::Lookup;
pub use key_lookup::{FoundRecord, KeyLookup};
pub(super) use latest_rows::LatestRows;
use numbering::Numbering;
use operators::Operators;
use output::Output;
pub use row_query::{RowInput, RowQuery, RowReader};

pub(super) struct History {
    /// The query's inputs that have not been read to their end.
    inputs: VecDeque<Input>,
    ended_inputs: usize,
    stages: Vec<Stage>,
    /// Whether the query's first stage is a filter that its only input already applies, so that
    /// accepted rows can skip that stage.
    is_filter_pushed_down: bool,
    output: Output,
}

enum Input {
    Topic(Box<TopicInput>),
    /// Rows come from a subquery. The queue holds its UNION branches that have not been read to the
    /// end.
    Subquery(VecDeque<History>),
    /// The one row of a SELECT without FROM.
    Unit,
    /// The result of a query with PostgreSQL's rules.
    Operators(Operators),
}

enum Stage {
    Filter(Program),
    Explode(Vec<Program>),
    Join(Lookup),
    Aggregate(Groups),
    Rank(Numbering),
    Project(Vec<Program>),
}

/// Lists the query's sources in the order in which they are read, each with the part of the WHERE
/// condition that can be pushed down below the joins.
fn sources(pipeline: &Pipeline) -> Vec<(&Pipeline, Option<Expr>)> {
    let joins: Vec<&Join> = pipeline
        .steps
        .iter()
        .filter_map(|step| if let Step::Join(join) = step { Some(&**join) } else { None })
        .collect();
    // Do not push the filter down to the NULL-padded side of an outer join: a removed row would be
    // replaced by NULLs, which may satisfy the condition.
    let keeps_left = joins.iter().all(|join| matches!(join.kind, JoinKind::Inner | JoinKind::Left));
    let condition =
        |source: &Pipeline, offset: usize, applies: bool| match pipeline.steps.get(joins.len()) {
            Some(Step::Filter(filter)) if applies && keeps_left => {
                own_conditions(offset..offset + source.used.len(), filter)
            }
            _ => None,
        };
    let joined = joins.iter().map(|join| {
        (&join.right, condition(&join.right, join.left_width, join.kind == JoinKind::Inner))
    });
    joined.chain([(pipeline, condition(pipeline, 0, true))]).collect()
}

/// The number of input rows needed for LIMIT plus OFFSET; `None` unless the query only filters and
/// projects.
fn input_limit(select: &Select) -> Option<usize> {
    let is_row_by_row = select.order.is_empty()
        && !select.distinct
        && select.pipeline.steps.iter().all(|step| match step {
            Step::View(view) => view.operators.iter().all(|it| {
                matches!(it, Operator::Read(_) | Operator::Filter(..) | Operator::Project(..))
            }),
            _ => matches!(step, Step::Filter(_) | Step::Project(_)),
        });
    select.limit.filter(|_| is_row_by_row)?.checked_add(select.offset)?.try_into().ok()
}

impl History {
    pub fn new(
        root: &Select,
        host: &Arc<dyn Host>,
        max_bytes: usize,
        interrupter: &Interrupter,
    ) -> Result<History> {
        History::of(
            root,
            &mut Shared { root, host, memory: Memory::new(max_bytes), interrupter, next_input: 0 },
        )
    }

    fn of(select: &Select, shared: &mut Shared<'_>) -> Result<History> {
        if let Some(view) = select.pipeline.view() {
            return Ok(History {
                inputs: [Input::Operators(Operators::new(select, view, shared)?)].into(),
                ended_inputs: 0,
                stages: Vec::new(),
                is_filter_pushed_down: false,
                output: Output::new(select, shared),
            });
        }

        let host = shared.host;
        let width = select.columns.len();
        let sorted = width..width + select.order.len();
        let compared = ComparedColumns::of(&select.pipeline, sorted, select.dialect);

        let mut inputs = VecDeque::new();
        for ((pipeline, filter), subquery) in
            sources(&select.pipeline).into_iter().zip(&select.subqueries)
        {
            inputs.push_back(match subquery.as_deref() {
                Some([]) => Input::Unit,
                Some(branches) => Input::Subquery(
                    branches.iter().map(|it| History::of(it, shared)).collect::<Result<_>>()?,
                ),
                None => {
                    let filter = filter.map(|it| Program::new(&it, host)).transpose()?;
                    Input::Topic(Box::new(TopicInput::new(
                        pipeline,
                        TopicFormat::of_source(pipeline, compared.as_ref(), host)?,
                        (filter, None),
                        input_limit(select),
                        shared,
                    )?))
                }
            });
        }

        let stages = select.pipeline.steps.iter().map(|step| match step {
            Step::Filter(condition) => Program::new(condition, host).map(Stage::Filter),
            Step::Explode(calls) => Program::all(calls, host).map(Stage::Explode),
            Step::Join(join) => Lookup::new(join, host).map(Stage::Join),
            Step::Aggregate(aggregate) => Groups::new(aggregate, host).map(Stage::Aggregate),
            Step::Project(columns) => Program::all(columns, host).map(Stage::Project),
            Step::Rank(rank) => Ok(Stage::Rank(Numbering::new(rank))),
            Step::PartitionBy { .. }
            | Step::RepartitionTable(_)
            | Step::Repartition { .. }
            | Step::View(_)
            | Step::ToTable
            | Step::ToFilteredTable(_) => {
                unreachable!("a history query has no partitions")
            }
        });

        Ok(History {
            inputs,
            ended_inputs: 0,
            is_filter_pushed_down: matches!(
                select.pipeline.steps.first(), Some(Step::Filter(it)) if !it.is_volatile()
            ),
            stages: stages.collect::<Result<_>>()?,
            output: Output::new(select, shared),
        })
    }

    /// The record decoder for the input topic that [`History::advance`] last told the caller to
    /// read.
    pub fn decoder(&self) -> Option<Arc<InputDecoder>> {
        match self.inputs.front()? {
            Input::Topic(input) => Some(Arc::clone(&input.decoder)),
            Input::Subquery(branches) => branches.front()?.decoder(),
            Input::Operators(operators) => operators.decoder(),
            Input::Unit => None,
        }
    }

    /// Feeds decoded records into the query, stopping early if it needs no more input or its result
    /// buffer is full. At least one record is consumed if the query needs more input.
    pub fn feed(&mut self, records: &mut Decoded) -> Result<()> {
        while !self.has_enough() && !records.is_empty() {
            let fed = self.aggregate_rows(records).and_then(|()| self.feed_next(records));
            fed.map_err(|error| self.locate(error))?;
            if self.output.must_be_taken() {
                break;
            }
        }
        Ok(())
    }

    /// Adds the record that is being processed to an error.
    fn locate(&self, error: Error) -> Error {
        match self.inputs.front() {
            Some(Input::Topic(input)) => input.locate(error),
            Some(Input::Subquery(branches)) => branches[0].locate(error),
            Some(Input::Operators(_) | Input::Unit) | None => error,
        }
    }

    /// Consumes the leading rows that go straight from the input into an aggregation. They produce
    /// no output yet, so nothing needs to be checked between them.
    fn aggregate_rows(&mut self, records: &mut Decoded) -> Result<()> {
        let skips_filter = self.is_filter_pushed_down;
        if let Some(Stage::Aggregate(groups)) = self.stages.get_mut(usize::from(skips_filter))
            && let Some(Input::Topic(input)) = self.inputs.front_mut()
        {
            while let Some((row, timestamp)) = input.next_row(records, skips_filter) {
                self.output.memory().add(groups.add(row, timestamp)?)?;
            }
        }
        Ok(())
    }

    /// Consumes the next record, if there is one.
    fn feed_next(&mut self, records: &mut Decoded) -> Result<()> {
        match self.inputs.front_mut() {
            Some(Input::Topic(input)) => match input.feed(records)? {
                Some(StreamRow { row, timestamp, is_accepted: true })
                    if self.is_filter_pushed_down =>
                {
                    pass(&mut self.stages[1..], &mut self.output, row, timestamp)
                }
                Some(StreamRow { row, timestamp, .. }) => {
                    match self.stages.get(self.ended_inputs) {
                        Some(Stage::Join(_)) => {
                            let row = row.to_vec();
                            self.accept(row, timestamp)
                        }
                        _ => pass(&mut self.stages, &mut self.output, row, timestamp),
                    }
                }
                None => Ok(()),
            },
            Some(Input::Subquery(branches)) => {
                branches[0].feed_next(records)?;
                branches[0]
                    .take_rows()
                    .into_iter()
                    .try_for_each(|row| self.accept_result(row.values))
            }
            Some(Input::Operators(operators)) => operators.feed(records, &mut self.output),
            Some(Input::Unit) | None => unreachable!("only a topic has a decoder"),
        }
    }

    /// Whether the query can stop reading its current input, because more records would not change
    /// the result.
    pub fn has_enough(&self) -> bool {
        self.output.is_full()
            || match self.inputs.front() {
                Some(Input::Subquery(branches)) => branches.front().is_none_or(History::has_enough),
                input => input.is_none(),
            }
    }

    /// Processes one input row. A row from the right side of a join is added to that join's lookup
    /// table; any other row is passed through the query's stages. The joins are the first stages,
    /// in the same order as their inputs.
    fn accept(&mut self, row: Row, timestamp: i64) -> Result<()> {
        match self.stages.get_mut(self.ended_inputs) {
            Some(Stage::Join(lookup)) => {
                Ok(self.output.memory().add(lookup.insert(row, timestamp)?)?)
            }
            _ => pass(&mut self.stages, &mut self.output, &row, timestamp),
        }
    }

    fn accept_result(&mut self, mut row: Row) -> Result<()> {
        row.resize(row.len() + PSEUDO_COLUMNS.len(), Value::Null);
        self.accept(row, 0)
    }

    pub fn advance(&mut self) -> Result<Next> {
        match self.inputs.front_mut().filter(|_| !self.output.is_full()) {
            None if self.output.release_sorted()? => return Ok(Next::Continue),
            None => return Ok(Next::End),
            Some(Input::Unit) => self.accept_result(Row::new())?,
            Some(Input::Subquery(branches)) => {
                if let Some(branch) = branches.front_mut() {
                    let mut next = branch.advance()?;
                    let rows = branch.take_rows();
                    if next == Next::End {
                        branches.pop_front();
                        next = Next::Continue;
                    }
                    return rows
                        .into_iter()
                        .try_for_each(|row| self.accept_result(row.values))
                        .map(|()| next);
                }
            }
            Some(Input::Operators(operators)) => match operators.advance(&mut self.output)? {
                Next::End => {}
                next => return Ok(next),
            },
            Some(Input::Topic(input)) => match input.advance()? {
                Progress::Read(index) => return Ok(Next::Read(index)),
                Progress::Rows(mut rows) => {
                    while !rows.is_empty() {
                        self.aggregate_rows(&mut rows)?;
                        self.feed_next(&mut rows)?;
                    }
                    return Ok(Next::Continue);
                }
                Progress::Ended => {}
            },
        }

        self.inputs.pop_front();
        self.ended_inputs += 1;
        if self.inputs.is_empty() {
            self.finish()?;
        }
        Ok(Next::Continue)
    }

    fn finish(&mut self) -> Result<()> {
        let mut stages = &mut self.stages[..];
        while let Some((stage, rest)) = stages.split_first_mut() {
            match stage {
                Stage::Join(lookup) => lookup.unmatched().try_for_each(|(row, timestamp)| {
                    pass(rest, &mut self.output, &row, timestamp)
                })?,
                Stage::Aggregate(groups) => {
                    self.output.memory().release(groups.bytes);
                    groups.finish().try_for_each(|row| pass(rest, &mut self.output, &row, 0))?;
                }
                Stage::Rank(numbering) => {
                    let mut rows = numbering.finish(self.output.memory().clone());
                    rows.try_for_each(|row| pass(rest, &mut self.output, &row, 0))?;
                }
                _ => {}
            }
            stages = rest;
        }
        Ok(())
    }

    pub fn ready(&self) -> usize {
        self.output.ready.len()
    }

    pub fn take_rows(&mut self) -> Vec<ResultRow> {
        self.output.take()
    }
}

/// Passes a row through the stages until it is dropped, added to an aggregate, or reaches the
/// output.
fn pass(stages: &mut [Stage], output: &mut Output, row: &[Value], timestamp: i64) -> Result<()> {
    let Some((stage, rest)) = stages.split_first_mut() else { return output.add(row.to_vec()) };
    match stage {
        Stage::Filter(condition) if condition.is_true_or_fail(row)? => {
            pass(rest, output, row, timestamp)
        }
        Stage::Filter(_) => Ok(()),
        Stage::Explode(calls) => {
            output.interrupter.check()?;
            explode(calls, row)?.try_for_each(|row| pass(rest, output, &row, timestamp))
        }
        Stage::Join(lookup) => {
            output.interrupter.check()?;
            lookup.join(row, timestamp, |row, timestamp| pass(rest, output, &row, timestamp))
        }
        Stage::Aggregate(groups) => Ok(output.memory().add(groups.add(row, timestamp)?)?),
        Stage::Rank(numbering) => numbering.add(row, output.memory()),
        Stage::Project(columns) if rest.is_empty() => output.add(eval_all_or_fail(columns, row)?),
        Stage::Project(columns) => pass(rest, output, &eval_all_or_fail(columns, row)?, timestamp),
    }
}
