//! Runs the operators of a query with PostgreSQL's rules once, on batches of columns.
//!
//! The operators form a tree. They end one after the other, each after its inputs, and return the
//! rows that they have kept until then. The way of those rows up to the next operator that keeps
//! rows is a [`Pipeline`]. It changes no state, so the threads that decode an input also run it.
//! Their results are taken in the order of the input, which makes them independent of the threads.
//!
//! Unlike in a view, nothing is retracted, and a row that cannot be computed fails the query.

mod groups;
mod join;
mod partitions;
pub(super) mod pipeline;
mod states;

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_columns::{Batch, Space};

use super::columns::UsedColumns;
use super::input::{Decoded, InputDecoder, Progress, Shared, TopicInput};
use super::output::Output;
use crate::ast::JoinKind;
use crate::collection::CollectionKind;
use crate::error::Result;
use crate::expr::Expr;
use crate::expr::eval::Program;
use crate::plan::view::{Join, Matching, Operator, View};
use crate::planner::Select;
use crate::runtime::Next;
use crate::runtime::source::TopicFormat;
use groups::Groups;
use join::{Joiner, filtered_parts};
use partitions::Partitions;
use pipeline::{Pipeline, Rows, Sink, Stage, Work};

/// The steps after which [`Operators::advance`] returns, so that a connection can be kept alive.
const MAX_STEPS: usize = 256;

pub(super) struct Operators {
    nodes: Vec<Node>,
    /// The nodes that have not ended, in the order in which they do, with the input of each Read.
    remaining: VecDeque<(usize, Option<TopicInput>)>,
    /// Rows of the first of those that are on their way.
    pending: Option<Decoded>,
}

struct Node {
    state: State,
    /// The index of its parent, and which input of that it is.
    parent: Option<(usize, usize)>,
    /// Stages that remove the rows for which a later join has no partner.
    key_filters: Vec<Stage>,
}

enum State {
    Pass,
    Stage(Stage),
    /// With the node and the columns that each filtered part of its later side's keys comes from.
    Join(Box<Joiner>, Vec<(usize, Vec<usize>)>),
    Aggregate(Box<Groups>),
    Partitions(Box<Partitions>),
}

/// The lowest operator from `index` on whose rows can be removed if they lack certain values in
/// `columns`, and the positions that those have there.
fn origin_of(operators: &[Operator], index: usize, columns: Vec<usize>) -> (usize, Vec<usize>) {
    let all = || columns.iter().copied();
    let below = match &operators[index] {
        // One key is tested in less time than most conditions, and several in more.
        Operator::Filter(input, _)
            if columns.len() == 1 || !matches!(operators[*input], Operator::Read(_)) =>
        {
            Some((*input, columns.clone()))
        }
        Operator::Project(input, exprs) => {
            all().map(|at| exprs[at].as_column()).collect::<Option<_>>().map(|it| (*input, it))
        }
        Operator::Aggregate(input, plan) if all().all(|at| at < plan.key_count) => {
            Some((*input, columns.clone()))
        }
        Operator::Join([left, right], plan) => {
            let moved = |start: usize| all().map(|at| at - start + plan.key_count).collect();
            if !plan.kind.preserves(1) && all().all(|at| at < plan.widths[0]) {
                Some((*left, moved(0)))
            } else {
                let is_inner = plan.kind == Matching::Pairs(JoinKind::Inner);
                let is_right = is_inner && all().all(|at| at >= plan.widths[0]);
                is_right.then(|| (*right, moved(plan.widths[0])))
            }
        }
        _ => None,
    };
    below.map_or((index, columns), |(input, columns)| origin_of(operators, input, columns))
}

/// Whether the join at `index`, or the filter after it, removes the left rows without a partner.
fn needs_partners(operators: &[Operator], index: usize, plan: &Join) -> bool {
    let conditions = Operator::filter_of(operators, index).map(Expr::conjuncts).unwrap_or_default();
    let requires_mark = conditions.iter().any(|it| it.as_column() == Some(plan.widths[0]));
    !plan.kind.preserves(0) || plan.kind == Matching::Mark && requires_mark
}

impl State {
    fn new(operators: &[Operator], index: usize, shared: &Shared<'_>) -> Result<State> {
        let Shared { host, memory, .. } = shared;
        Ok(match &operators[index] {
            Operator::Read(_) | Operator::Empty | Operator::Union(_) => State::Pass,
            Operator::Filter(_, it) => {
                State::Stage(Stage::Filter(Program::condition(it, host)?.into()))
            }
            Operator::Project(_, it) => {
                State::Stage(Stage::Project(Program::all(it, host)?.into()))
            }
            Operator::Unnest(_) => State::Stage(Stage::Unnest),
            Operator::Clock(..) => unreachable!("the time of a SELECT is a constant"),
            Operator::Join(sides, plan) => {
                let keeps_keys = plan.reads_left_first
                    || plan.has_large_left_side && needs_partners(operators, index, plan);
                let later = sides[usize::from(plan.reads_left_first)];
                State::Join(
                    Box::new(Joiner::new(plan, keeps_keys, host, memory)?),
                    filtered_parts(plan.key_count)
                        .map(|part| origin_of(operators, later, part.collect()))
                        .collect(),
                )
            }
            Operator::Aggregate(_, plan) => {
                State::Aggregate(Groups::new(Arc::new(plan.clone()), host.random(), memory).into())
            }
            Operator::Top(_, plan) => State::Partitions(Partitions::top(plan, memory).into()),
            Operator::Window(_, plan) => State::Partitions(Partitions::window(plan, memory).into()),
        })
    }

    fn add(&mut self, side: usize, rows: Rows, space: &mut Space) -> Result<()> {
        match self {
            State::Join(joiner, _) if side == 0 => joiner.add_left(rows.batch, space),
            State::Join(joiner, _) => joiner.add_right(rows.batch, space),
            State::Aggregate(groups) => groups.add(rows.batch, rows.is_combined, space),
            State::Partitions(partitions) => partitions.add(rows.batch, space),
            State::Pass | State::Stage(_) => unreachable!("they keep no rows"),
        }
    }

    /// After the inputs have ended, the next rows, and a stage that they have yet to pass.
    fn next(&mut self, space: &mut Space) -> Result<Option<(Batch, Option<Stage>)>> {
        let batch = match self {
            State::Join(joiner, _) => return joiner.next(space),
            State::Aggregate(groups) => groups.next(space)?,
            State::Partitions(partitions) => partitions.next(space)?,
            State::Pass | State::Stage(_) => None,
        };
        Ok(batch.map(|batch| (batch, None)))
    }
}

/// Opens the input of the operator `index`, if that is a Read.
fn open(
    select: &Select,
    view: &View,
    index: usize,
    shared: &mut Shared<'_>,
) -> Result<Option<TopicInput>> {
    let Operator::Read(input) = view.operators[index] else { return Ok(None) };
    let pipeline = view.checked_input(select.pipeline.all().nth(input).expect("the input exists"));
    let formats = TopicFormat::with_microseconds(&pipeline, shared.host)?;
    let columns = UsedColumns::new(pipeline.clone(), shared.host);

    // A table that is read from its topic is kept until that ends, but not its rejected rows.
    let condition = Operator::filter_of(&view.operators, index);
    let condition = condition.filter(|_| pipeline.source.kind == CollectionKind::Table);
    let filter = condition.map(|it| Program::new(it, shared.host)).transpose()?;

    shared.next_input = input;
    TopicInput::new(&pipeline, formats, (filter, Some(columns)), super::input_limit(select), shared)
        .map(Some)
}

/// The way of the rows of the node `index`, which begins with `stage`.
fn pipeline(nodes: &[Node], mut index: usize, stage: Option<Stage>, output: &Output) -> Pipeline {
    let mut stages = Vec::from_iter(stage);
    let (sink, combiner) = loop {
        stages.extend_from_slice(&nodes[index].key_filters);
        let Some((parent, side)) = nodes[index].parent else { break (Sink::Output, None) };
        match &nodes[parent].state {
            State::Pass => {}
            State::Stage(stage) => stages.push(stage.clone()),
            State::Join(joiner, _) if let Some(right) = joiner.whole_right_side() => {
                stages.push(Stage::Probe(right));
            }
            State::Aggregate(groups) => break (Sink::Node(parent, side), groups.combiner()),
            State::Join(..) | State::Partitions(_) => break (Sink::Node(parent, side), None),
        }
        index = parent;
    };

    let (batch_bytes, interrupter) = (output.memory().batch_bytes(), output.interrupter.clone());
    Pipeline { stages, sink, combiner, batch_bytes, interrupter, stream: None }
}

impl Operators {
    pub fn new(select: &Select, view: &View, shared: &mut Shared<'_>) -> Result<Operators> {
        let mut nodes: Vec<Node> = Vec::new();
        for (index, operator) in view.operators.iter().enumerate() {
            for (side, &input) in operator.inputs().iter().enumerate() {
                nodes[input].parent = Some((index, side));
            }
            let state = State::new(&view.operators, index, shared)?;
            nodes.push(Node { state, parent: None, key_filters: Vec::new() });
        }

        // The order is built from its end, so of two inputs the one that is pushed first ends first.
        let mut remaining = VecDeque::new();
        let mut waiting = vec![nodes.len() - 1];
        while let Some(index) = waiting.pop() {
            remaining.push_front((index, open(select, view, index, shared)?));
            match &view.operators[index] {
                Operator::Join([left, right], plan) if !plan.reads_left_first => {
                    waiting.extend([right, left]);
                }
                operator => waiting.extend(operator.inputs()),
            }
        }
        Ok(Operators { nodes, remaining, pending: None })
    }

    pub fn decoder(&self) -> Option<Arc<InputDecoder>> {
        let input = self.remaining.front()?.1.as_ref().filter(|input| input.is_requested)?;
        Some(Arc::clone(&input.decoder))
    }

    /// Takes one step with the next records, if there are any.
    pub fn feed(&mut self, records: &mut Decoded, output: &mut Output) -> Result<()> {
        let Some(work) = records.first_work() else {
            let input = self.remaining.front_mut().and_then(|(_, input)| input.as_mut());
            return input.expect("only a topic has a decoder").feed(records).map(drop);
        };

        match (work.next()?, work.sink()) {
            (None, _) => {}
            (Some(rows), Sink::Node(index, side)) => {
                self.nodes[index].state.add(side, rows, &mut output.space)?;
            }
            (Some(rows), Sink::Output) => {
                output.add_batch(rows.batch)?.into_iter().for_each(|rest| {
                    work.put_back(rest.into());
                })
            }
        }
        records.remove_finished_work();
        Ok(())
    }

    pub fn advance(&mut self, output: &mut Output) -> Result<Next> {
        for _ in 0..MAX_STEPS {
            output.interrupter.check()?;
            if let Some(mut rows) = self.pending.take().filter(|rows| !rows.is_empty()) {
                self.feed(&mut rows, output)?;
                self.pending = Some(rows);
            } else if let Some(next) = self.produce(output)? {
                return Ok(next);
            }
            if output.is_full() || output.must_be_taken() {
                break;
            }
        }
        Ok(Next::Continue)
    }

    /// Makes the next rows of the first remaining node pending, or ends that node.
    fn produce(&mut self, output: &mut Output) -> Result<Option<Next>> {
        let Some((index, input)) = self.remaining.front_mut() else { return Ok(Some(Next::End)) };
        let index = *index;

        self.pending = match input {
            Some(input) => {
                if !input.is_requested {
                    input.connect(pipeline(&self.nodes, index, None, output));
                }
                match input.advance()? {
                    Progress::Read(input) => return Ok(Some(Next::Read(input))),
                    Progress::Rows(rows) => Some(rows),
                    Progress::Ended => None,
                }
            }
            None => self.nodes[index].state.next(&mut output.space)?.map(|(batch, stage)| {
                Work::new(pipeline(&self.nodes, index, stage, output).into(), batch.into()).into()
            }),
        };

        if self.pending.is_none() {
            self.remaining.pop_front();
            self.end(index, &mut output.space)?;
        }
        Ok(None)
    }

    fn end(&mut self, index: usize, space: &mut Space) -> Result<()> {
        self.nodes[index].state = State::Pass;
        self.nodes[index].key_filters.clear();
        let Some((parent, side)) = self.nodes[index].parent else { return Ok(()) };
        let State::Join(joiner, origins) = &mut self.nodes[parent].state else {
            return Ok(());
        };

        if side == 1 {
            joiner.end_right(space)?;
        }
        let filters = joiner.take_first_keys();
        let origins = if filters.is_empty() { Vec::new() } else { std::mem::take(origins) };
        for (keys, (origin, columns)) in filters.into_iter().zip(origins) {
            // A lower join has been expected to remove more rows, so its keys are tested first.
            self.nodes[origin].key_filters.insert(0, Stage::Keys(Arc::new((keys, columns))));
        }
        Ok(())
    }
}
