//! Turns a view's relational algebra into the operators of its plan. It replaces column ids by
//! positions, and passes on only the columns that a later operator needs.

use super::binder::Binder;
use super::clock::READING;
use super::relation::{self, ColumnId, ColumnSet, Relation, columns_of, position_of};
use super::types::{self, all_of, unsupported};
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::expr::postgres::Function;
use crate::limits::{MAX_ROW_NUMBER, MAX_UNKEYED_JOIN_ROWS, MAX_VIEW_DEPTH, MAX_VIEW_OPERATORS};
use crate::plan::Pipeline;
use crate::plan::clock::Clocked;
use crate::plan::view::{Aggregate, Join, Operator, Top, Window};
use crate::types::Type;

/// The index of an operator, and the columns of its rows.
type Lowered = (usize, Vec<ColumnId>);

struct Lowering<'a> {
    /// The reference to each column, by its id.
    columns: &'a [Expr],
    inputs: &'a mut [Pipeline],
    operators: Vec<Operator>,
    /// For each operator, the weighted length of the longest path from an input to it.
    depths: Vec<usize>,
    /// Whether the plan runs once, so that the cost of a change does not matter.
    is_history: bool,
    /// For such a plan, the number of rows of each input, where that is known.
    row_counts: Vec<Option<u64>>,
}

impl Binder<'_> {
    /// The inputs and operators of a plan whose rows have `exprs`.
    pub fn lower(
        self,
        relation: &Relation,
        exprs: Vec<Expr>,
    ) -> Result<(Vec<Pipeline>, Vec<Operator>)> {
        let is_history = self.is_history();
        let row_counts = if is_history { self.row_counts() } else { Vec::new() };
        let Binder { mut inputs, columns, .. } = self;
        let mut lowering = Lowering {
            columns: &columns,
            inputs: &mut inputs,
            operators: Vec::new(),
            depths: Vec::new(),
            is_history,
            row_counts,
        };
        lowering.project(relation, exprs, &ColumnSet::new())?;

        let operators = lowering.operators;
        Ok((inputs, operators))
    }
}

fn positioned(expr: &Expr, layout: &[ColumnId]) -> Result<Expr> {
    expr.moved(|id| layout.iter().position(|it| *it == id))
        .ok_or_else(|| unsupported(format_args!("{expr} in this part of a query")))
}

/// Whether a relation has as few groups as those with which EXISTS and NOT IN test a subquery.
fn has_only_boolean_keys(relation: &Relation) -> bool {
    matches!(relation, Relation::Aggregate(it) if it.keys.iter().all(|(_, key)| key.ty == Type::Boolean))
}

impl Lowering<'_> {
    fn add(&mut self, operator: Operator) -> Result<usize> {
        // A join of a view needs as much stack as several other operators.
        let is_view_join = matches!(operator, Operator::Join(..)) && !self.is_history;
        let below = operator.inputs().iter().map(|input| self.depths[*input]).max().unwrap_or(0);
        let depth = below + if is_view_join { 3 } else { 1 };

        // A plan with few operators is never too deep.
        let count = self.operators.len() + 1;
        if count > MAX_VIEW_OPERATORS || count.min(depth) > MAX_VIEW_DEPTH {
            return Err(Error::new(format!(
                "The query needs more than {MAX_VIEW_OPERATORS} operators, or more than \
                 {MAX_VIEW_DEPTH} after one another. Split it into views."
            )));
        }

        self.depths.push(depth);
        self.operators.push(operator);
        Ok(self.operators.len() - 1)
    }

    /// Adds the operators whose rows have `exprs`, and then the columns `passed`.
    fn project(
        &mut self,
        relation: &Relation,
        mut exprs: Vec<Expr>,
        passed: &ColumnSet,
    ) -> Result<usize> {
        exprs.extend(passed.iter().map(|id| self.columns[*id].clone()));
        let (input, layout) = self.lower(relation, &columns_of(&exprs))?;
        if exprs.iter().map(Expr::as_column).eq(layout.iter().copied().map(Some)) {
            return Ok(input);
        }

        let exprs = exprs.iter().map(|expr| positioned(expr, &layout)).collect::<Result<_>>()?;
        self.add(Operator::Project(input, exprs))
    }

    fn lower(&mut self, relation: &Relation, needed: &ColumnSet) -> Result<Lowered> {
        match relation {
            Relation::Read { input, columns, .. } => {
                for (is_used, id) in self.inputs[*input].used.iter_mut().zip(columns) {
                    *is_used |= needed.contains(id);
                }
                Ok((self.add(Operator::Read(*input))?, columns.clone()))
            }
            Relation::Filter(input, conditions) => {
                let (input, layout) = self.lower(input, &(needed | &columns_of(conditions)))?;
                let condition = all_of(conditions.clone()).expect("a filter has a condition");
                Ok((self.add(Operator::Filter(input, positioned(&condition, &layout)?))?, layout))
            }
            Relation::Extend(input, added) if added.iter().all(|it| !needed.contains(&it.0)) => {
                self.lower(input, needed)
            }
            Relation::Extend(input, added) => {
                let added = added.iter().filter(|(id, _)| needed.contains(id));
                let (mut layout, exprs): (Vec<_>, Vec<_>) = added.cloned().unzip();
                let passed = needed & &input.columns();
                layout.extend(&passed);
                Ok((self.project(input, exprs, &passed)?, layout))
            }
            Relation::Union(branches, columns) => {
                let kept = || (0..columns.len()).filter(|it| needed.contains(&columns[*it]));
                let [left, right] = branches.each_ref().map(|(branch, exprs)| {
                    self.project(branch, kept().map(|it| exprs[it].clone()).collect(), &[].into())
                });
                let union = self.add(Operator::Union([left?, right?]))?;
                Ok((union, kept().map(|it| columns[it]).collect()))
            }
            Relation::Join(join) => self.join(join, needed),
            Relation::Aggregate(aggregate) => self.aggregate(aggregate, needed),
            Relation::Top(top) => self.top(top, needed),
            Relation::Unnest(input, id, array) => self.unnest(input, *id, array, needed),
            Relation::Clock(input, id, _) if !needed.contains(id) => self.lower(input, needed),
            Relation::Clock(input, id, clocked) => self.clock(input, *id, clocked, needed),
            Relation::Empty => Ok((self.add(Operator::Empty)?, Vec::new())),
        }
    }

    fn clock(
        &mut self,
        input: &Relation,
        id: ColumnId,
        clocked: &Clocked,
        needed: &ColumnSet,
    ) -> Result<Lowered> {
        let used = columns_of([&clocked.value].into_iter().chain(clocked.crossing.expr()));
        let passed = &(needed | &used) & &input.columns();
        let input = self.project(input, Vec::new(), &passed)?;

        let with_reading = Vec::from_iter(passed.iter().copied().chain([READING]));
        let mut clocked = Box::new(clocked.clone());
        for expr in [&mut clocked.value].into_iter().chain(clocked.crossing.expr_mut()) {
            *expr = positioned(expr, &with_reading)?;
        }
        Ok((self.add(Operator::Clock(input, clocked))?, passed.into_iter().chain([id]).collect()))
    }

    fn unnest(
        &mut self,
        input: &Relation,
        element: ColumnId,
        array: &Expr,
        needed: &ColumnSet,
    ) -> Result<Lowered> {
        let passed = needed & &input.columns();
        let mut layout = Vec::from_iter([element].into_iter().chain(passed.clone()));
        let position = position_of(element);
        if !needed.contains(&position) {
            let input = self.project(input, vec![array.clone()], &passed)?;
            return Ok((self.add(Operator::Unnest(input))?, layout));
        }

        let pair = types::structure(self.columns[element..=position].to_vec()).ty;
        let pairs =
            types::call(Function::WithOrdinality, Type::array(pair.clone()), vec![array.clone()]);
        let input = self.project(input, vec![pairs], &passed)?;
        let input = self.add(Operator::Unnest(input))?;

        let mut exprs = types::fields(&Expr::column(0, "ELEMENT", pair));
        for id in passed {
            exprs.push(positioned(&self.columns[id], &layout)?);
        }
        layout.insert(1, position);
        Ok((self.add(Operator::Project(input, exprs))?, layout))
    }

    fn join(&mut self, join: &relation::Join, needed: &ColumnSet) -> Result<Lowered> {
        let ([left_keys, right_keys], others) = join.split_conditions();
        let key_count = left_keys.len();
        let is_bounded = |side: &Relation| side.is_small() || has_only_boolean_keys(side);
        let is_unbounded = key_count == 0 && !self.is_history && !join.sides.iter().any(is_bounded);
        let max_rows = is_unbounded.then_some(MAX_UNKEYED_JOIN_ROWS);

        let needed = needed | &columns_of(&others);
        let [left, right] = join.sides.each_ref().map(|side| &needed & &side.columns());
        let inputs = [
            self.project(&join.sides[0], left_keys, &left)?,
            self.project(&join.sides[1], right_keys, &right)?,
        ];

        let widths = [left.len(), right.len()];
        let mut layout: Vec<ColumnId> = left.into_iter().chain(right).collect();
        let condition = all_of(others).map(|it| positioned(&it, &layout)).transpose()?;
        if let Some(mark) = join.mark {
            layout.truncate(widths[0]);
            layout.push(mark);
        }

        let reads_left_first = key_count > 0 && join.has_few_left_keys(&self.row_counts);
        let has_large_left_side = key_count > 0 && join.has_large_left_side(&self.row_counts);
        let kind = join.kind;
        let join = Join {
            kind,
            key_count,
            widths,
            condition,
            max_rows,
            reads_left_first,
            has_large_left_side,
        };
        Ok((self.add(Operator::Join(inputs, join))?, layout))
    }

    fn aggregate(&mut self, bound: &relation::Aggregate, needed: &ColumnSet) -> Result<Lowered> {
        let (mut layout, mut exprs): (Vec<_>, Vec<_>) = bound.keys.iter().cloned().unzip();
        let mut aggregate = Aggregate { key_count: exprs.len(), calls: Vec::new() };
        for call in bound.calls.iter().filter(|call| needed.contains(&call.id)) {
            layout.push(call.id);
            exprs.extend_from_slice(&call.args);
            aggregate.calls.push(call.call.clone());
        }

        let input = self.project(&bound.input, exprs, &ColumnSet::new())?;
        Ok((self.add(Operator::Aggregate(input, aggregate))?, layout))
    }

    fn top(&mut self, bound: &relation::Top, needed: &ColumnSet) -> Result<Lowered> {
        let (sort_keys, order): (Vec<_>, Vec<_>) = bound.order.iter().cloned().unzip();
        let mut exprs = [bound.partition.clone(), sort_keys].concat();
        let limit = bound.limit.unwrap_or(u64::MAX);
        let is_small = limit.saturating_add(bound.offset) <= MAX_ROW_NUMBER;

        if !is_small && !bound.calls.is_empty() {
            exprs.extend(bound.calls.iter().flat_map(|it| it.args.clone()));
            let input = self.project(&bound.input, exprs, &bound.columns)?;
            let calls = bound.calls.iter().map(|it| it.call.clone()).collect();
            let window = Window { key_count: bound.partition.len(), order, calls };
            let layout = bound.columns.iter().copied().chain(bound.calls.iter().map(|it| it.id));
            return Ok((self.add(Operator::Window(input, window))?, layout.collect()));
        } else if !is_small && !self.is_history {
            return Err(Error::new(format!(
                "In a materialized view, OFFSET and LIMIT must end within {MAX_ROW_NUMBER} rows."
            )));
        }

        let input = self.project(&bound.input, exprs, &bound.columns)?;

        let number = bound.number().filter(|id| needed.contains(id));
        let (key_count, offset) = (bound.partition.len(), bound.offset);
        let top = Top { key_count, order, offset, limit, is_numbered: number.is_some() };
        let layout = bound.columns.iter().copied().chain(number).collect();
        Ok((self.add(Operator::Top(input, top))?, layout))
    }
}
