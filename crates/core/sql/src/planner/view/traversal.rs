//! Visits the inputs and the expressions of a relation.

use super::relation::{ColumnId, ColumnSet, INNER, Relation, columns_of, reads_only};
use crate::expr::Expr;

impl Relation {
    pub fn inputs(&self) -> Vec<&Relation> {
        match self {
            Relation::Read { .. } | Relation::Empty => Vec::new(),
            Relation::Filter(input, _)
            | Relation::Extend(input, _)
            | Relation::Clock(input, ..)
            | Relation::Unnest(input, ..) => vec![input],
            Relation::Union(branches, _) => branches.iter().map(|it| &it.0).collect(),
            Relation::Join(join) => join.sides.iter().collect(),
            Relation::Aggregate(aggregate) => vec![&aggregate.input],
            Relation::Top(top) => vec![&top.input],
        }
    }

    pub fn inputs_mut(&mut self) -> Vec<&mut Relation> {
        match self {
            Relation::Read { .. } | Relation::Empty => Vec::new(),
            Relation::Filter(input, _)
            | Relation::Extend(input, _)
            | Relation::Clock(input, ..)
            | Relation::Unnest(input, ..) => vec![input],
            Relation::Union(branches, _) => branches.iter_mut().map(|it| &mut it.0).collect(),
            Relation::Join(join) => join.sides.iter_mut().collect(),
            Relation::Aggregate(aggregate) => vec![&mut aggregate.input],
            Relation::Top(top) => vec![&mut top.input],
        }
    }

    /// The expressions of the topmost operator, each with the column that is computed from it.
    pub fn exprs(&self) -> Vec<(Option<ColumnId>, &Expr)> {
        let mut exprs = Vec::new();
        match self {
            Relation::Read { .. } | Relation::Clock(..) | Relation::Empty => {}
            Relation::Filter(_, conditions) => exprs.extend(conditions.iter().map(|it| (None, it))),
            Relation::Extend(_, added) => exprs.extend(added.iter().map(|it| (Some(it.0), &it.1))),
            Relation::Unnest(_, id, array) => exprs.push((Some(*id), array)),
            Relation::Union(branches, ids) => {
                exprs.extend(
                    branches.iter().flat_map(|it| ids.iter().copied().map(Some).zip(&it.1)),
                );
            }
            Relation::Join(join) => exprs.extend(join.conditions.iter().map(|it| (None, it))),
            Relation::Aggregate(aggregate) => {
                exprs.extend(aggregate.keys.iter().map(|(id, key)| (Some(*id), key)));
                for call in &aggregate.calls {
                    exprs.extend(call.args.iter().map(|arg| (Some(call.id), arg)));
                }
            }
            Relation::Top(top) => {
                exprs.extend(top.partition.iter().map(|key| (None, key)));
                exprs.extend(top.order.iter().map(|(key, _)| (None, key)));
                for call in &top.calls {
                    exprs.extend(call.args.iter().map(|arg| (Some(call.id), arg)));
                }
            }
        }
        exprs
    }

    /// The expressions of the topmost operator.
    pub fn exprs_mut(&mut self) -> Vec<&mut Expr> {
        match self {
            Relation::Read { .. } | Relation::Clock(..) | Relation::Empty => Vec::new(),
            Relation::Filter(_, conditions) => conditions.iter_mut().collect(),
            Relation::Extend(_, added) => added.iter_mut().map(|(_, expr)| expr).collect(),
            Relation::Unnest(_, _, array) => vec![array],
            Relation::Union(branches, _) => {
                branches.iter_mut().flat_map(|(_, exprs)| exprs).collect()
            }
            Relation::Join(join) => join.conditions.iter_mut().collect(),
            Relation::Aggregate(aggregate) => {
                let args = aggregate.calls.iter_mut().flat_map(|call| &mut call.args);
                aggregate.keys.iter_mut().map(|(_, key)| key).chain(args).collect()
            }
            Relation::Top(top) => {
                let args = top.calls.iter_mut().flat_map(|call| &mut call.args);
                let order = top.order.iter_mut().map(|(key, _)| key);
                top.partition.iter_mut().chain(order).chain(args).collect()
            }
        }
    }

    /// Replaces every expression of the tree.
    pub fn rewrite(&mut self, replacement: &dyn Fn(&Expr) -> Expr) {
        self.exprs_mut().into_iter().for_each(|expr| *expr = replacement(expr));
        self.inputs_mut().into_iter().for_each(|input| input.rewrite(replacement));
    }

    /// How often the tree reads an input.
    pub fn read_count(&self) -> usize {
        self.inputs().into_iter().map(Relation::read_count).sum::<usize>().max(1)
    }

    /// The columns of enclosing queries that the tree uses.
    pub fn outer_columns(&self) -> ColumnSet {
        let mut used = columns_of(self.exprs().into_iter().map(|(_, expr)| expr));
        // The right side of a join can use the left one.
        for input in self.inputs().into_iter().rev() {
            used = &(&used - &input.columns()) | &input.outer_columns();
        }
        used
    }

    /// Removes and returns the conditions that use more than the columns `own`, as far as they can
    /// be applied to the result instead.
    pub fn take_correlation(&mut self, own: &ColumnSet) -> Vec<Expr> {
        let is_correlated = |condition: &mut Expr| !reads_only(condition, own);
        let mut taken = Vec::new();
        match self {
            Relation::Filter(input, conditions) => {
                taken = input.take_correlation(own);
                taken.extend(conditions.extract_if(.., is_correlated));
                if conditions.is_empty() {
                    *self = std::mem::replace(&mut **input, Relation::Empty);
                }
            }
            Relation::Extend(input, _) | Relation::Unnest(input, ..) => {
                taken = input.take_correlation(own);
            }
            Relation::Join(join) => {
                for side in (0..2).filter(|side| !join.kind.preserves(1 - side)) {
                    taken.extend(join.sides[side].take_correlation(own));
                }
                if join.kind == INNER {
                    taken.extend(join.conditions.extract_if(.., is_correlated));
                }
            }
            _ => {}
        }
        taken
    }
}
