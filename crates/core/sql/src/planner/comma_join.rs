//! Plans the joins of a history query that are written with commas. Their keys come from WHERE.

use super::Planner;
use super::from::Flow;
use crate::ast::{self, Comparison, ExprKind, JoinCondition, JoinKind, Query};
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::expr::scope::Scope;

/// The equalities that hold in every row that satisfies `condition`.
pub(super) fn equalities(condition: &ast::Expr) -> Vec<&ast::Expr> {
    match &condition.kind {
        ExprKind::Compare(Comparison::Equal) => vec![condition],
        ExprKind::And => condition.args.iter().flat_map(equalities).collect(),
        ExprKind::Or => {
            let branches = condition.args.iter().map(equalities);
            let common = branches.reduce(|mut common, branch| {
                common.retain(|equality| branch.contains(equality));
                common
            });
            common.unwrap_or_default()
        }
        _ => Vec::new(),
    }
}

pub(super) fn is_comma_join(join: &ast::Join) -> bool {
    join.condition == JoinCondition::None
}

/// A comma binds less tightly than JOIN. Joining from left to right gives the same rows, unless a
/// later join keeps the unmatched rows of its right side.
pub(super) fn check_order(query: &Query) -> Result<()> {
    let mut later = query.joins.iter().skip_while(|join| !is_comma_join(join));
    match later.find(|join| matches!(join.kind, JoinKind::Right | JoinKind::Full)) {
        Some(join) => Err(Error::at(
            join.relation.name.position,
            "A RIGHT or FULL JOIN must come before the commas and CROSS JOINs.",
        )),
        None => Ok(()),
    }
}

impl Planner<'_> {
    /// The pairs of a left and a right expression that one of `equalities` compares. `scope` has
    /// the columns of both sides, of which the right ones start at `left_width`.
    pub(super) fn join_keys(
        &self,
        equalities: &[&ast::Expr],
        scope: &Scope,
        left_width: usize,
    ) -> Vec<(Expr, Expr)> {
        let mut analyzer = self.analyzer(scope);
        // An equality that names a later source fails here, and is tried again for its join.
        let typed = equalities.iter().filter_map(|equality| analyzer.expr(equality).ok());
        typed
            .filter_map(|typed| super::query::check_scalar(typed, "WHERE").ok())
            .filter(|typed| !typed.is_volatile())
            .flat_map(|typed| super::join::JoinPredicates::new(&typed, left_width).pairs)
            .collect()
    }

    /// The position of the first of `candidates` that has a key in common with `left`.
    pub(super) fn first_with_key<'a>(
        &self,
        equalities: &[&ast::Expr],
        left: &Flow,
        mut candidates: impl Iterator<Item = &'a Flow>,
    ) -> Option<usize> {
        candidates.position(|right| {
            let mut scope = left.scope.clone();
            scope.append(right.scope.shifted(left.width));
            !self.join_keys(equalities, &scope, left.width).is_empty()
        })
    }
}
