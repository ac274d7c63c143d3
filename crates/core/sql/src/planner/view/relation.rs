//! The relational algebra into which a view's query is bound.
//!
//! A column has an id that is unique in the statement, and expressions refer to that instead of a
//! position. So a condition can move through the tree unchanged.

use std::collections::BTreeSet;

use super::types::{args_of, group_key};
use crate::ast::{Direction, JoinKind, Literal};
use crate::expr::postgres::Function;
use crate::expr::{Expr, Op};
use crate::plan::clock::Clocked;
use crate::plan::view::{AggregateCall, AggregateFunction, Matching, WindowCall, WindowFunction};

pub(super) type ColumnId = usize;
pub(super) type ColumnSet = BTreeSet<ColumnId>;

pub(super) const INNER: Matching = Matching::Pairs(JoinKind::Inner);
pub(super) const LEFT: Matching = Matching::Pairs(JoinKind::Left);

/// The number of unique keys that are tracked for one relation.
const MAX_UNIQUE_KEYS: usize = 16;

#[derive(Clone)]
pub(super) enum Relation {
    /// An input, with its columns in the order of its rows. A stream has no primary key.
    Read {
        input: usize,
        columns: Vec<ColumnId>,
        primary_key: Option<ColumnSet>,
    },
    Filter(Box<Relation>, Vec<Expr>),
    /// Adds computed columns.
    Extend(Box<Relation>, Vec<(ColumnId, Expr)>),
    /// UNION ALL. Each branch has an expression for each column.
    Union(Box<[(Relation, Vec<Expr>); 2]>, Vec<ColumnId>),
    Join(Box<Join>),
    Aggregate(Box<Aggregate>),
    Top(Box<Top>),
    /// Repeats each row for the elements of an array, which are a new column. Their
    /// [positions](position_of) are another.
    Unnest(Box<Relation>, ColumnId, Expr),
    /// Adds a column that follows the clock. It is the last operator that planning inserts.
    Clock(Box<Relation>, ColumnId, Box<Clocked>),
    Empty,
}

#[derive(Clone)]
pub(super) struct Join {
    pub sides: [Relation; 2],
    pub kind: Matching,
    pub conditions: Vec<Expr>,
    /// The result of a mark join.
    pub mark: Option<ColumnId>,
}

#[derive(Clone)]
pub(super) struct Aggregate {
    pub input: Relation,
    /// A key that is a column of the input may keep its id.
    pub keys: Vec<(ColumnId, Expr)>,
    pub calls: Vec<BoundCall>,
}

#[derive(Clone)]
pub(super) struct BoundCall {
    pub id: ColumnId,
    pub call: AggregateCall,
    pub args: Vec<Expr>,
}

#[derive(Clone)]
pub(super) struct BoundWindowCall {
    pub id: ColumnId,
    pub call: WindowCall,
    pub args: Vec<Expr>,
}

/// Sorts each partition, to keep its first rows or to compute window functions.
#[derive(Clone)]
pub(super) struct Top {
    pub input: Relation,
    pub partition: Vec<Expr>,
    pub order: Vec<(Expr, Direction)>,
    /// The columns that pass. They decide between rows that sort equally, so unused ones are kept:
    /// each use of one query must choose the same rows.
    pub columns: ColumnSet,
    pub offset: u64,
    /// For ROW_NUMBER, a condition of an enclosing query sets the limit.
    pub limit: Option<u64>,
    pub calls: Vec<BoundWindowCall>,
}

impl Top {
    /// The column of ROW_NUMBER, if that is the only function.
    pub fn number(&self) -> Option<ColumnId> {
        let [only] = &self.calls[..] else { return None };
        (only.call.function == WindowFunction::RowNumber).then_some(only.id)
    }
}

pub(super) fn position_of(element: ColumnId) -> ColumnId {
    element + 1
}

pub(super) fn columns_of<'a>(exprs: impl IntoIterator<Item = &'a Expr>) -> ColumnSet {
    exprs.into_iter().flat_map(Expr::columns).collect()
}

pub(super) fn reads_only(expr: &Expr, columns: &ColumnSet) -> bool {
    expr.columns().iter().all(|id| columns.contains(id))
}

/// The operands of an equality between two sets of columns, in the order of the sets.
pub(super) fn equated<'a>(condition: &'a Expr, sides: [&ColumnSet; 2]) -> Option<[&'a Expr; 2]> {
    one_of_each(args_of(Function::Equal, condition)?, sides)
}

/// The operands of `value = ANY (array)`, if each is of another set of columns.
pub(super) fn membership<'a>(condition: &'a Expr, sides: [&ColumnSet; 2]) -> Option<[&'a Expr; 2]> {
    let operands = args_of(Function::InArray, condition)?;
    one_of_each(operands, sides).map(|_| [&operands[0], &operands[1]])
}

fn one_of_each<'a>(operands: &'a [Expr], sides: [&ColumnSet; 2]) -> Option<[&'a Expr; 2]> {
    let [a, b] = operands else { return None };
    let is_of = |expr: &Expr, side| !expr.columns().is_empty() && reads_only(expr, side);
    [[a, b], [b, a]].into_iter().find(|[a, b]| is_of(a, sides[0]) && is_of(b, sides[1]))
}

/// The column that a condition equates with a constant.
fn fixed_column(condition: &Expr) -> Option<ColumnId> {
    let [a, b] = args_of(Function::Equal, condition)? else { return None };
    [[a, b], [b, a]].into_iter().find(|[_, other]| other.columns().is_empty())?[0].as_column()
}

impl Relation {
    pub fn join(
        sides: [Relation; 2],
        kind: Matching,
        conditions: Vec<Expr>,
        mark: Option<ColumnId>,
    ) -> Relation {
        let mut join = Join { sides, kind, conditions: Vec::new(), mark };
        for condition in conditions {
            let kept = join.push_into_side(condition, |side| !kind.preserves(side));
            join.conditions.extend(kept);
        }
        Relation::Join(Box::new(join))
    }

    /// One row without columns.
    pub fn unit() -> Relation {
        Relation::Empty.aggregate(Vec::new(), Vec::new())
    }

    pub fn is_unit(&self) -> bool {
        matches!(self, Relation::Aggregate(it) if it.keys.is_empty() && it.calls.is_empty())
    }

    pub fn aggregate(self, keys: Vec<(ColumnId, Expr)>, calls: Vec<BoundCall>) -> Relation {
        Relation::Aggregate(Box::new(Aggregate { input: self, keys, calls }))
    }

    pub fn columns(&self) -> ColumnSet {
        let mut columns = Vec::new();
        self.list_columns(&mut columns);
        ColumnSet::from_iter(columns)
    }

    /// Visits each operator once. A set for each one would make a join of many tables slow to plan.
    fn list_columns(&self, list: &mut Vec<ColumnId>) {
        match self {
            Relation::Read { columns, .. } | Relation::Union(_, columns) => {
                list.extend_from_slice(columns);
            }
            Relation::Filter(input, _) => input.list_columns(list),
            Relation::Extend(input, added) => {
                input.list_columns(list);
                list.extend(added.iter().map(|(id, _)| *id));
            }
            Relation::Join(join) => {
                join.sides[0].list_columns(list);
                match join.mark {
                    Some(mark) => list.push(mark),
                    None => join.sides[1].list_columns(list),
                }
            }
            Relation::Aggregate(aggregate) => {
                list.extend(aggregate.keys.iter().map(|(id, _)| *id));
                list.extend(aggregate.calls.iter().map(|call| call.id));
            }
            Relation::Top(top) => {
                list.extend(&top.columns);
                list.extend(top.calls.iter().map(|call| call.id));
            }
            Relation::Unnest(input, id, _) => {
                input.list_columns(list);
                list.extend([*id, position_of(*id)]);
            }
            Relation::Clock(input, id, _) => {
                input.list_columns(list);
                list.push(*id);
            }
            Relation::Empty => {}
        }
    }

    fn has_columns_of(&self, expr: &Expr) -> bool {
        let mut own = Vec::new();
        self.list_columns(&mut own);
        expr.columns().iter().all(|id| own.contains(id))
    }

    /// Whether the statement bounds the number of rows, or they are generated from such rows.
    pub fn is_small(&self) -> bool {
        let is_bounded = match self {
            Relation::Read { .. } => return self.has_at_most_one_row(),
            Relation::Top(top) if top.partition.is_empty() && top.limit.is_some() => true,
            Relation::Filter(input, conditions) => {
                let fixed = conditions.iter().filter_map(fixed_column).collect();
                input.unique_keys().iter().any(|key| key.is_subset(&fixed))
            }
            _ => self.has_at_most_one_row(),
        };
        is_bounded || self.inputs().into_iter().all(Relation::is_small)
    }

    pub fn filtered(mut self, conditions: impl IntoIterator<Item = Expr>) -> Relation {
        conditions.into_iter().for_each(|condition| self.filter(condition));
        self
    }

    /// Keeps the rows that satisfy a condition, which it applies as early as possible.
    pub fn filter(&mut self, condition: Expr) {
        if let Some(condition) = self.push_down(condition) {
            let input = std::mem::replace(self, Relation::Empty);
            *self = Relation::Filter(Box::new(input), vec![condition]);
        }
    }

    /// Moves a condition into the tree, or returns it if it must be applied to the result.
    fn push_down(&mut self, condition: Expr) -> Option<Expr> {
        match self {
            Relation::Filter(input, conditions) => conditions.extend(input.push_down(condition)),
            Relation::Extend(input, _) | Relation::Unnest(input, ..)
                if input.has_columns_of(&condition) =>
            {
                input.filter(condition);
            }
            Relation::Join(join) => {
                // A side can be padded with NULLs only if the other one is preserved.
                let kind = join.kind;
                let kept = join.push_into_side(condition, |side| !kind.preserves(1 - side));
                if kind != INNER {
                    return kept;
                }
                join.conditions.extend(kept);
            }
            Relation::Top(top) => {
                let highest = top.number().and_then(|id| highest_value(id, &condition));
                top.limit = top.limit.into_iter().chain(highest).min();
                return Some(condition);
            }
            _ => return Some(condition),
        }
        None
    }

    /// Sets of columns in which no two rows are equal. An empty set means at most one row.
    pub fn unique_keys(&self) -> Vec<ColumnSet> {
        let mut keys = match self {
            Relation::Read { primary_key, .. } => Vec::from_iter(primary_key.clone()),
            Relation::Filter(input, _)
            | Relation::Extend(input, _)
            | Relation::Clock(input, ..) => input.unique_keys(),
            Relation::Union(..) | Relation::Unnest(..) | Relation::Empty => Vec::new(),
            Relation::Join(join) => join.unique_keys(),
            Relation::Aggregate(aggregate) => aggregate.unique_keys(),
            Relation::Top(top) => {
                let partition: Option<ColumnSet> =
                    top.partition.iter().map(Expr::as_column).collect();
                let own = partition.filter(|_| top.limit == Some(1));
                own.into_iter().chain(top.input.unique_keys()).collect()
            }
        };
        keys.truncate(MAX_UNIQUE_KEYS);
        keys
    }

    pub fn has_at_most_one_row(&self) -> bool {
        self.unique_keys().iter().any(ColumnSet::is_empty)
    }
}

impl Aggregate {
    /// The least of the values that have one key is as unique as that key.
    fn unique_keys(&self) -> Vec<ColumnSet> {
        let shown = |(id, key): &(ColumnId, Expr)| {
            let mut minimums =
                self.calls.iter().filter(|it| it.call.function == AggregateFunction::Min);
            let collated = args_of(Function::CollationKey, key).map(|args| &args[0]);
            let has_key =
                |value: &Expr| group_key(value.clone()) == *key || collated == Some(value);
            minimums.find(|it| has_key(&it.args[0])).map_or(*id, |it| it.id)
        };

        let mut keys: Vec<ColumnSet> = vec![
            self.keys.iter().map(|(id, _)| *id).collect(),
            self.keys.iter().map(shown).collect(),
        ];
        keys.dedup();
        keys
    }
}

impl Join {
    /// Filters a side that has all columns of a condition, or else returns the condition.
    fn push_into_side(&mut self, condition: Expr, may: impl Fn(usize) -> bool) -> Option<Expr> {
        match (0..2).find(|&it| may(it) && self.sides[it].has_columns_of(&condition)) {
            Some(side) => self.sides[side].filter(condition),
            None => return Some(condition),
        }
        None
    }

    /// The key expressions of both sides, and the other conditions.
    pub fn split_conditions(&self) -> ([Vec<Expr>; 2], Vec<Expr>) {
        let columns = self.sides.each_ref().map(Relation::columns);
        let (mut keys, mut others) = ([Vec::new(), Vec::new()], Vec::new());
        for condition in &self.conditions {
            match equated(condition, columns.each_ref()) {
                Some(operands) => (0..2).for_each(|it| keys[it].push(operands[it].clone())),
                None => others.push(condition.clone()),
            }
        }
        (keys, others)
    }

    fn unique_keys(&self) -> Vec<ColumnSet> {
        match self.kind {
            Matching::Mark => return self.sides[0].unique_keys(),
            // An unmatched row of each side can be NULL in all key columns.
            Matching::Pairs(JoinKind::Full) => return Vec::new(),
            Matching::Pairs(_) => {}
        }
        let unique = self.sides.each_ref().map(Relation::unique_keys);
        let (join_keys, _) = self.split_conditions();

        // A side keeps its keys if each of its rows has at most one match.
        let mut keys = Vec::new();
        for (side, other) in [(0, 1), (1, 0)] {
            // A null-safe key is a struct.
            let column = |key: &Expr| match &key.args[..] {
                [field] if key.op == Op::Struct => field.as_column(),
                _ => key.as_column(),
            };
            let joined: ColumnSet = join_keys[other].iter().filter_map(column).collect();
            if !self.kind.preserves(other) && unique[other].iter().any(|it| it.is_subset(&joined)) {
                keys.extend(unique[side].iter().cloned());
            }
        }
        keys.extend(unique[0].iter().flat_map(|left| unique[1].iter().map(move |it| left | it)));
        keys
    }
}

/// The highest value of a column that a condition such as `n <= 3` allows.
fn highest_value(column: ColumnId, condition: &Expr) -> Option<u64> {
    let Op::Postgres(operator) = condition.op else { return None };
    let bound = match (operator, &condition.args[..]) {
        (Function::Equal | Function::LessOrEqual | Function::Less, [value, bound])
            if value.as_column() == Some(column) =>
        {
            bound
        }
        (Function::Equal | Function::GreaterOrEqual | Function::Greater, [bound, value])
            if value.as_column() == Some(column) =>
        {
            bound
        }
        _ => return None,
    };

    let Op::Literal(Literal::Integer(bound)) = args_of(Function::Cast, bound)?[0].op else {
        return None;
    };
    let is_excluded = matches!(operator, Function::Less | Function::Greater);
    Some(u64::try_from(i64::from(bound) - i64::from(is_excluded)).unwrap_or(0))
}
