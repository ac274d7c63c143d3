//! Runs the operators of a query with PostgreSQL's rules once, in memory.
//!
//! The operators form a tree, and each passes its rows to its parent. Their inputs end one after
//! the other, a join's right side before its left. Unlike in a view, nothing is retracted, and a row
//! that cannot be computed fails the query.

use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::mem::take;
use std::sync::Arc;

use super::columns::UsedColumns;
use super::input::{Decoded, InputDecoder, Progress, Shared, TopicInput};
use super::output::Output;
use crate::error::{Error, Result};
use crate::expr::eval::Program;
use crate::plan::view::{Aggregate, Join, Matching, Operator, Top, View, Window};
use crate::planner::Select;
use crate::runtime::Next;
use crate::runtime::relational::aggregate::Accumulator;
use crate::runtime::relational::{pair, sort_key, unnested, unpaired, window};
use crate::runtime::source::TopicFormat;
use crate::value::{Row, Value, row_bytes};

pub(super) struct Operators {
    nodes: Vec<Node>,
    /// The nodes that have not ended, in the order in which they do, with the input of each Read.
    remaining: VecDeque<(usize, Option<TopicInput>)>,
}

struct Node {
    state: State,
    /// The number of nodes between this one and its parent, and which input of that it is.
    parent: Option<(usize, usize)>,
    /// The memory that `state` holds.
    bytes: usize,
}

enum State {
    Pass,
    Filter(Program),
    Project(Vec<Program>),
    Unnest,
    /// The rows of the right side by their key, each with whether it has had a match.
    Join(Box<(Join, Option<Program>)>, BTreeMap<Row, Vec<(Row, bool)>>),
    Aggregate(Aggregate, BTreeMap<Row, Vec<Accumulator>>),
    Top(Top, BTreeMap<Row, BinaryHeap<(Vec<u8>, Row)>>),
    Window(Window, BTreeMap<Row, Vec<Row>>),
}

/// Where one node sends its rows, and accounts for its memory.
struct Downstream<'a> {
    later: &'a mut [Node],
    parent: Option<(usize, usize)>,
    bytes: &'a mut usize,
    output: &'a mut Output,
}

fn first_of<'a>(nodes: &'a mut [Node], output: &'a mut Output) -> (&'a mut State, Downstream<'a>) {
    let (Node { state, parent, bytes }, later) = nodes.split_first_mut().expect("the node exists");
    (state, Downstream { later, parent: *parent, bytes, output })
}

impl Downstream<'_> {
    fn emit(&mut self, row: &[Value]) -> Result<()> {
        self.output.interrupter.check()?;
        match self.parent {
            _ if self.output.is_full() => Ok(()),
            None => self.output.add(row.to_vec()),
            Some((skipped, side)) => {
                let (state, mut next) = first_of(&mut self.later[skipped..], self.output);
                state.accept(side, row, &mut next)
            }
        }
    }

    fn hold(&mut self, bytes: usize) -> Result<()> {
        *self.bytes += bytes;
        self.output.memory.add(bytes)
    }

    fn release(&mut self, bytes: usize) {
        *self.bytes -= bytes;
        self.output.memory.release(bytes);
    }

    fn entry<'m, T: Default>(
        &mut self,
        map: &'m mut BTreeMap<Row, T>,
        key: &[Value],
    ) -> Result<&'m mut T> {
        const ENTRY_BYTES: usize = 128;
        if !map.contains_key(key) {
            self.hold(ENTRY_BYTES + row_bytes(key))?;
            map.insert(key.to_vec(), T::default());
        }
        Ok(map.get_mut(key).expect("the key has been inserted"))
    }
}

pub(super) fn evaluate(program: &Program, row: &[Value]) -> Result<Value> {
    program.try_eval(row).map_err(|error| {
        Error::new(format!("{} failed: {error}", program.text())).with_cause(error)
    })
}

pub(super) fn holds(condition: &Program, row: &[Value]) -> Result<bool> {
    Ok(evaluate(condition, row)?.as_bool() == Some(true))
}

impl State {
    fn new(operator: &Operator, shared: &Shared<'_>) -> Result<State> {
        let compile = |expr| Program::new(expr, shared.host);
        Ok(match operator {
            Operator::Read(_) | Operator::Empty | Operator::Union(_) => State::Pass,
            Operator::Filter(_, condition) => State::Filter(compile(condition)?),
            Operator::Project(_, columns) => State::Project(Program::all(columns, shared.host)?),
            Operator::Unnest(_) => State::Unnest,
            Operator::Clock(..) => unreachable!("the time of a SELECT is a constant"),
            Operator::Join(_, plan) => {
                let condition = plan.condition.as_ref().map(compile).transpose()?;
                State::Join(Box::new((plan.clone(), condition)), BTreeMap::new())
            }
            Operator::Aggregate(_, plan) => {
                let only = (Row::new(), vec![Accumulator::default(); plan.calls.len()]);
                State::Aggregate(
                    plan.clone(),
                    BTreeMap::from_iter((plan.key_count == 0).then_some(only)),
                )
            }
            Operator::Top(_, plan) => State::Top(plan.clone(), BTreeMap::new()),
            Operator::Window(_, plan) => State::Window(plan.clone(), BTreeMap::new()),
        })
    }

    fn accept(&mut self, side: usize, row: &[Value], next: &mut Downstream<'_>) -> Result<()> {
        match self {
            State::Filter(condition) if !holds(condition, row)? => Ok(()),
            State::Pass | State::Filter(_) => next.emit(row),
            State::Project(columns) => {
                next.emit(&columns.iter().map(|it| evaluate(it, row)).collect::<Result<Row>>()?)
            }
            State::Unnest => unnested(row).try_for_each(|row| next.emit(&row)),
            State::Join(join, right) if side == 0 => {
                let (key, row) = row.split_at(join.0.key_count);
                let partners = right.get_mut(key).filter(|_| !key.iter().any(Value::is_null));
                join_left_row(join, row, partners.map_or(&mut [], |it| it), next)
            }
            _ => self.store(row, next),
        }
    }

    /// Keeps a row until the input has ended.
    fn store(&mut self, row: &[Value], next: &mut Downstream<'_>) -> Result<()> {
        match self {
            State::Join(join, right) => {
                let (key, row) = row.split_at(join.0.key_count);
                let rows = next.entry(right, key)?;
                if join.0.kind != Matching::Mark || rows.last().is_none_or(|last| last.0 != row) {
                    rows.push((row.to_vec(), false));
                    next.hold(row_bytes(row))?;
                }
            }
            State::Aggregate(plan, groups) => {
                let (key, mut args) = row.split_at(plan.key_count);
                let group = next.entry(groups, key)?;
                if group.is_empty() {
                    *group = vec![Accumulator::default(); plan.calls.len()];
                    next.hold(2 * size_of_val(&group[..]))?;
                }
                for (call, accumulator) in plan.calls.iter().zip(group) {
                    next.hold(accumulator.append(call, call.take_arguments(&mut args)))?;
                }
            }
            State::Top(plan, partitions) => {
                let rows = next.entry(partitions, &row[..plan.key_count])?;
                let (sorted, row) = row[plan.key_count..].split_at(plan.order.len());
                let key = sort_key(&[], sorted, &plan.order);
                next.hold(key.len() + row_bytes(row))?;
                rows.push((key, row.to_vec()));
                if rows.len() as u64 > plan.limit.saturating_add(plan.offset)
                    && let Some((key, row)) = rows.pop()
                {
                    next.release(key.len() + row_bytes(&row));
                }
            }
            State::Window(plan, partitions) => {
                let (key, row) = row.split_at(plan.key_count);
                next.entry(partitions, key)?.push(row.to_vec());
                next.hold(row_bytes(row))?;
            }
            _ => unreachable!("the other operators keep no rows"),
        }
        Ok(())
    }

    /// Emits the rows that had to wait for the end of the input, and frees the state.
    fn finish(&mut self, next: &mut Downstream<'_>) -> Result<()> {
        next.release(*next.bytes);
        match self {
            State::Join(join, right) => take(right)
                .into_values()
                .flatten()
                .filter_map(|(row, has_match)| unpaired(&join.0, 1, &row, has_match))
                .try_for_each(|row| next.emit(&row)),
            State::Aggregate(plan, groups) => {
                take(groups).into_iter().try_for_each(|(mut row, group)| {
                    for (call, accumulator) in plan.calls.iter().zip(group) {
                        row.push(accumulator.result(call)?);
                    }
                    next.emit(&row)
                })
            }
            State::Top(plan, partitions) => take(partitions)
                .into_values()
                .flat_map(|rows| {
                    rows.into_sorted_vec().into_iter().zip(1..).skip(plan.offset as usize)
                })
                .try_for_each(|((_, mut row), number)| {
                    row.extend(plan.is_numbered.then_some(Value::BigInt(number)));
                    next.emit(&row)
                }),
            State::Window(plan, partitions) => take(partitions)
                .into_values()
                .flat_map(|rows| window::Results::new(plan, rows))
                .try_for_each(|row| next.emit(&row?)),
            _ => Ok(()),
        }
    }
}

fn join_left_row(
    (plan, condition): &(Join, Option<Program>),
    row: &[Value],
    partners: &mut [(Row, bool)],
    next: &mut Downstream<'_>,
) -> Result<()> {
    let mut has_match = false;
    for (partner, is_matched) in partners {
        if next.output.is_full() {
            return Ok(());
        }

        let joined = pair(0, row, partner);
        if condition.as_ref().map_or(Ok(true), |it| holds(it, &joined))? {
            (has_match, *is_matched) = (true, true);
            if plan.kind == Matching::Mark {
                break;
            }
            next.emit(&joined)?;
        }
    }
    unpaired(plan, 0, row, has_match).map_or(Ok(()), |row| next.emit(&row))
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
    let condition = Operator::filter_of(&view.operators, index);
    let filter = condition.map(|it| Program::new(it, shared.host)).transpose()?;
    let columns = UsedColumns::new(pipeline.clone(), condition, shared.host);

    shared.next_input = input;
    TopicInput::new(&pipeline, formats, (filter, Some(columns)), super::input_limit(select), shared)
        .map(Some)
}

impl Operators {
    pub fn new(select: &Select, view: &View, shared: &mut Shared<'_>) -> Result<Operators> {
        let mut nodes: Vec<Node> = Vec::new();
        for (index, operator) in view.operators.iter().enumerate() {
            for (side, &input) in operator.inputs().iter().enumerate() {
                nodes[input].parent = Some((index - input - 1, side));
            }
            nodes.push(Node { state: State::new(operator, shared)?, parent: None, bytes: 0 });
        }

        // The order is built from its end, so of two inputs the one that is pushed first ends first.
        let mut remaining = VecDeque::new();
        let mut waiting = vec![nodes.len() - 1];
        while let Some(index) = waiting.pop() {
            remaining.push_front((index, open(select, view, index, shared)?));
            match &view.operators[index] {
                Operator::Join([left, right], _) => waiting.extend([right, left]),
                operator => waiting.extend(operator.inputs()),
            }
        }
        Ok(Operators { nodes, remaining })
    }

    pub fn decoder(&self) -> Option<Arc<InputDecoder>> {
        Some(Arc::clone(&self.remaining.front()?.1.as_ref()?.decoder))
    }

    pub fn locate(&self, error: Error) -> Error {
        match self.remaining.front() {
            Some((_, Some(input))) => input.locate(error),
            _ => error,
        }
    }

    /// Consumes the next record, if there is one.
    pub fn feed(&mut self, records: &mut Decoded, output: &mut Output) -> Result<()> {
        let Some((index, Some(input))) = self.remaining.front_mut() else {
            unreachable!("only a topic has a decoder")
        };
        let (_, mut next) = first_of(&mut self.nodes[*index..], output);
        input.feed(records)?.map_or(Ok(()), |record| next.emit(record.row))
    }

    pub fn advance(&mut self, output: &mut Output) -> Result<Next> {
        let Some((index, input)) = self.remaining.front_mut() else { return Ok(Next::End) };
        let (state, mut next) = first_of(&mut self.nodes[*index..], output);
        match input.as_mut().map_or(Ok(Progress::Ended), TopicInput::advance)? {
            Progress::Read(input) => return Ok(Next::Read(input)),
            Progress::Rows(mut rows) => {
                while !rows.is_empty() {
                    self.feed(&mut rows, output)?;
                }
            }
            Progress::Ended => {
                state.finish(&mut next)?;
                self.remaining.pop_front();
            }
        }
        Ok(Next::Continue)
    }
}
