//! Improves the joins of a history query, whose rows may come in any order.
//!
//! A join keeps its right side in memory, and passes the rows of its left side through. So the
//! largest relation goes to the far left, and those that remove most of its rows come next. A view
//! keeps the order of its FROM, on which its stored state depends.

use super::binder::Binder;
use super::failures::{MAX_INLINED_NODES, has_effects, inlined};
use super::relation::{ColumnSet, INNER, Join, Relation, equated, reads_only};
use super::types::{all_of, args_of, predicate};
use crate::expr::postgres::{Function, REAL};
use crate::expr::{Expr, Op};
use crate::plan::view::Matching;
use crate::types::Type;

/// Smaller joins keep their written order, and so the order of their rows.
const MIN_ORDERED_ROWS: f64 = 10_000.0;

/// The assumed share of the rows that satisfy an equality or LIKE, and any other condition.
const EQUALITY_SHARE: f64 = 0.1;
const OTHER_SHARE: f64 = 0.3;
/// The assumed number of rows in a group, and of elements in an array.
const GROUP_ROWS: f64 = 4.0;

#[derive(Clone, Copy)]
struct Size {
    rows: f64,
    /// The share of its rows that the relation's conditions leave.
    share: f64,
}

impl Binder<'_> {
    pub fn row_counts(&self) -> Vec<Option<u64>> {
        self.inputs.iter().map(|input| self.planner.topics.row_count(&input.source.topic)).collect()
    }
}

impl Relation {
    /// `counts` has the number of rows of each input, if that is known.
    pub fn optimize_joins(&mut self, counts: &[Option<u64>]) {
        self.share_constants();
        self.order_joins(counts);
    }

    /// Filters each side of a join by the constants that the other side's key is compared with. A
    /// constant first moves up to the highest join that it affects, and then down.
    fn share_constants(&mut self) {
        fn visit(relation: &mut Relation, is_upward: bool) {
            if let Relation::Join(join) = relation
                && !is_upward
            {
                join.share_constants();
            } else if !is_upward {
                relation.filter_before_grouping();
            }
            relation.inputs_mut().into_iter().for_each(|input| visit(input, is_upward));
            if let Relation::Join(join) = relation
                && is_upward
            {
                join.share_constants();
            }
        }
        visit(self, true);
        visit(self, false);
    }

    /// Moves the conditions on the keys of groups to the rows of those groups.
    fn filter_before_grouping(&mut self) {
        let Relation::Filter(input, conditions) = self else { return };
        let Relation::Aggregate(groups) = &mut **input else { return };

        // A condition can tell the two zeros of a double apart, which are one group.
        let keys = groups.keys.iter().filter(|(_, key)| {
            !key.ty.contains(&|it| [Type::Double, REAL].contains(it))
                && key.node_count() <= MAX_INLINED_NODES
        });
        let keys: ColumnSet = keys.map(|(id, _)| *id).collect();
        conditions.retain(|condition| {
            let moved = (!keys.is_empty() && reads_only(condition, &keys))
                .then(|| inlined(condition, &groups.keys));
            moved.filter(|it| !has_effects(it)).map(|it| groups.input.filter(it)).is_none()
        });

        if conditions.is_empty() {
            *self = std::mem::replace(&mut **input, Relation::Empty);
        }
    }

    /// Adds the conditions that all rows of the relation satisfy.
    fn list_facts<'a>(&'a self, facts: &mut Vec<&'a Expr>) {
        match self {
            Relation::Filter(input, conditions) => {
                facts.extend(conditions);
                input.list_facts(facts);
            }
            Relation::Extend(input, _) => input.list_facts(facts),
            Relation::Join(join) if join.kind == Matching::Mark => join.sides[0].list_facts(facts),
            Relation::Join(join) => {
                let never_padded = (0..2).filter(|side| !join.kind.preserves(1 - side));
                never_padded.for_each(|side| join.sides[side].list_facts(facts));
            }
            _ => {}
        }
    }

    fn size(&self, counts: &[Option<u64>]) -> Option<Size> {
        let sizes = self.inputs().into_iter().map(|input| input.size(counts));
        let sizes = sizes.collect::<Option<Vec<_>>>()?;
        let whole = |rows| Size { rows, share: 1.0 };

        Some(match (self, &sizes[..]) {
            (Relation::Read { input, .. }, _) => whole(counts[*input]? as f64),
            (Relation::Filter(_, conditions), [Size { rows, share }]) => {
                let own = match self.is_small() {
                    true => 1.0 / rows.max(1.0),
                    false => conditions.iter().map(share_of).product(),
                };
                Size { rows: rows * own, share: share * own }
            }
            (Relation::Join(join), [a, b]) if join.kind == INNER => {
                let share = a.share * b.share;
                Size { rows: (a.rows * b.share).max(b.rows * a.share), share }
            }
            (Relation::Join(join), [a, b]) if join.kind != Matching::Mark => {
                Size { rows: a.rows.max(b.rows), share: a.share }
            }
            (Relation::Aggregate(it), _) if it.keys.is_empty() => whole(1.0),
            (Relation::Aggregate(_), [input]) => Size { rows: input.rows / GROUP_ROWS, ..*input },
            (Relation::Unnest(..), [input]) => Size { rows: input.rows * GROUP_ROWS, ..*input },
            (Relation::Union(..), [a, b]) => whole(a.rows + b.rows),
            // A join returns the rows of a sorted subquery in their order, so it must stay as it is.
            (Relation::Top(_), _) => return None,
            (_, sizes) => sizes.first().copied().unwrap_or(whole(0.0)),
        })
    }

    /// Adds the relations that consecutive inner joins combine.
    fn list_joined<'a>(&'a mut self, parts: &mut Vec<&'a mut Relation>, on: &mut Vec<Expr>) {
        if !matches!(self, Relation::Join(join) if join.kind == INNER) {
            return parts.push(self);
        }
        if let Relation::Join(join) = self {
            on.extend_from_slice(&join.conditions);
            join.sides.iter_mut().for_each(|side| side.list_joined(parts, on));
        }
    }

    fn order_joins(&mut self, counts: &[Option<u64>]) {
        if !matches!(self, Relation::Join(join) if join.kind == INNER) {
            return self.inputs_mut().into_iter().for_each(|input| input.order_joins(counts));
        }

        let (mut parts, mut conditions) = (Vec::new(), Vec::new());
        self.list_joined(&mut parts, &mut conditions);
        for part in &mut parts {
            let disjunctions = conditions.iter().filter(|it| it.op == Op::Or && has_large(counts));
            for implied in Vec::from_iter(disjunctions.filter_map(|it| implied_for(part, it))) {
                part.filter(implied);
            }
            part.order_joins(counts);
        }

        let sizes = parts.iter().map(|part| part.size(counts)).collect::<Option<Vec<_>>>();
        let is_large = |size: &Size| size.rows >= MIN_ORDERED_ROWS * size.share;
        if let Some(sizes) = sizes.filter(|sizes| sizes.iter().any(is_large))
            && !conditions.iter().any(Expr::is_volatile)
        {
            let parts = parts.into_iter().map(|part| std::mem::replace(part, Relation::Empty));
            let parts = parts.zip(sizes).collect();
            *self = ordered(parts, &conditions).filtered(conditions);
        }
    }
}

fn has_large(counts: &[Option<u64>]) -> bool {
    counts.iter().flatten().any(|count| *count as f64 >= MIN_ORDERED_ROWS)
}

fn share_of(condition: &Expr) -> f64 {
    match condition.op {
        Op::Postgres(Function::Equal | Function::Like) => EQUALITY_SHARE,
        _ => OTHER_SHARE,
    }
}

/// What an OR requires of one relation, if each of its branches requires something. What they all
/// require is a condition by itself already.
fn implied_for(part: &Relation, disjunction: &Expr) -> Option<Expr> {
    let columns = part.columns();
    let branches = Vec::from_iter(disjunction.args.iter().map(Expr::conjuncts));
    let is_own = |it: &&Expr| {
        reads_only(it, &columns)
            && !has_effects(it)
            && !branches.iter().all(|other| other.contains(it))
    };

    let own =
        |branch: &Vec<&Expr>| all_of(branch.iter().copied().filter(is_own).cloned().collect());
    Some(predicate(Op::Or, branches.iter().map(own).collect::<Option<_>>()?))
}

/// Joins `parts` without their conditions.
fn ordered(mut parts: Vec<(Relation, Size)>, conditions: &[Expr]) -> Relation {
    let largest =
        (0..parts.len()).rev().max_by(|a, b| parts[*a].1.rows.total_cmp(&parts[*b].1.rows));
    let (mut joined, _) = parts.remove(largest.expect("a join has sides"));

    while !parts.is_empty() {
        let known = joined.columns();
        let costs = parts.iter().map(|(part, size)| cost(part, *size, &known, conditions));
        let next =
            costs.enumerate().min_by(|(_, a), (_, b)| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)));
        let (part, _) = parts.remove(next.expect("a part remains").0);
        joined = Relation::join([joined, part], INNER, Vec::new(), None);
    }
    joined
}

/// Ranks the next part of a join. One that has at most one match for each row cannot add rows, and
/// one without an equality multiplies them.
fn cost(part: &Relation, size: Size, known: &ColumnSet, conditions: &[Expr]) -> (u8, f64) {
    let own = part.columns();
    let keys = conditions.iter().filter_map(|it| Some(equated(it, [known, &own])?[1]));
    let keys = Vec::from_iter(keys);
    let columns: ColumnSet = keys.iter().filter_map(|key| plain_column(key)).collect();

    if part.unique_keys().iter().any(|key| key.is_subset(&columns)) {
        (0, size.share)
    } else {
        (if keys.is_empty() { 2 } else { 1 }, size.rows)
    }
}

/// The column that a key is, apart from a cast that cannot fail.
fn plain_column(key: &Expr) -> Option<usize> {
    match args_of(Function::Cast, key) {
        Some([column]) if (&column.ty, &key.ty) == (&Type::Integer, &Type::BigInt) => {
            column.as_column()
        }
        _ => key.as_column(),
    }
}

/// `fact` for `other` instead of `key`, if it lists the values of `key`.
fn transferred(fact: &Expr, key: &Expr, other: &Expr) -> Option<Expr> {
    let Op::Postgres(Function::Equal | Function::In | Function::InArray) = fact.op else {
        return None;
    };
    let (subject, constants) = fact.args.split_first()?;
    let is_constant = |it: &Expr| it.columns().is_empty() && !it.is_volatile();

    (subject == key && constants.iter().all(is_constant)).then(|| {
        let mut transferred = fact.clone();
        transferred.args[0] = other.clone();
        transferred
    })
}

impl Join {
    /// Whether the right side is large, and the left one will have partners for only a small part
    /// of it. `counts` may be empty.
    pub fn has_few_left_keys(&self, counts: &[Option<u64>]) -> bool {
        if self.kind.preserves(1) || !has_large(counts) {
            return false;
        }

        let [Some(left), Some(right)] = self.sides.each_ref().map(|side| side.size(counts)) else {
            return false;
        };
        // The keys also remove the rows of which groups are formed.
        let is_grouped = matches!(&self.sides[1], Relation::Aggregate(it) if !it.keys.is_empty());
        let rows = if is_grouped { right.rows * GROUP_ROWS } else { right.rows };
        // A kept row costs less than a grouped one, so a selective left side may be as large.
        let weight = if is_grouped && left.share <= OTHER_SHARE { 1.0 } else { GROUP_ROWS };
        rows >= MIN_ORDERED_ROWS && left.share < 1.0 && left.rows * weight <= rows
    }

    /// Whether the left side reads so many rows that it pays to remove those without a partner early.
    pub fn has_large_left_side(&self, counts: &[Option<u64>]) -> bool {
        let size = has_large(counts).then(|| self.sides[0].size(counts)).flatten();
        size.is_some_and(|it| it.rows >= MIN_ORDERED_ROWS * it.share && !self.sides[0].is_small())
    }

    fn share_constants(&mut self) {
        let (keys, _) = self.split_conditions();
        for (from, to) in [(0, 1), (1, 0)].into_iter().filter(|(_, to)| !self.kind.preserves(*to)) {
            let [mut facts, mut known] = [Vec::new(), Vec::new()];
            self.sides[from].list_facts(&mut facts);
            self.sides[to].list_facts(&mut known);

            let mut added = Vec::new();
            for (key, other) in keys[from].iter().zip(&keys[to]) {
                let is_plain = plain_column(other).is_some() && key.ty == other.ty;
                for fact in facts.iter().filter_map(|it| transferred(it, key, other)) {
                    if is_plain && !known.contains(&&fact) && !added.contains(&fact) {
                        added.push(fact);
                    }
                }
            }
            added.into_iter().for_each(|fact| self.sides[to].filter(fact));
        }
    }
}
