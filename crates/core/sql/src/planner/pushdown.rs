//! Predicate pushdown: an inner join of tables stores and joins only the rows that its WHERE can
//! accept.

use std::ops::Range;

use crate::ast::JoinKind;
use crate::expr::{Expr, Op};
use crate::plan::{JoinMethod, Pipeline, Step};
use crate::types::Type;

/// Pushes each AND term of `filter` that reads only one table's columns down to that table. The
/// caller still applies all of `filter` after the joins, which also drops the tombstones of rows
/// that were never in the result.
pub(super) fn push_down(pipeline: &mut Pipeline, filter: &Expr) {
    let mut joins = pipeline.steps.iter().filter_map(|step| match step {
        Step::Join(join) => Some(join),
        _ => None,
    });
    let has_joins = joins.clone().next().is_some();
    let are_inner_table_joins = joins.all(|join| {
        join.kind == JoinKind::Inner
            && matches!(join.method, JoinMethod::Tables | JoinMethod::ForeignKey)
    });
    if !has_joins || !are_inner_table_joins {
        return;
    }

    // Stored plans have no pushed condition with these functions, even with an argument, and a
    // replacement must store the same rows.
    let is_excluded = |it: &Expr| it.is_call_of(&["UUID", "UNIX_DATE", "UNIX_TIMESTAMP"]);
    let conjuncts = filter.conjuncts().into_iter().filter(|it| it.find(&is_excluded).is_none());
    let filter = &Expr::new(Op::And, Type::Boolean, conjuncts.cloned().collect());

    restrict(&mut pipeline.steps, 0..pipeline.used.len(), filter);
    for step in &mut pipeline.steps {
        if let Step::Join(join) = step {
            let columns = join.left_width..join.left_width + join.right.used.len();
            restrict(&mut join.right.steps, columns, filter);
        }
    }
}

/// Pushes down the WHERE conditions that refer only to one joined table, so that they filter its
/// rows before they are stored. `columns` are the positions of that table's columns in the joined
/// row.
fn restrict(steps: &mut [Step], columns: Range<usize>, filter: &Expr) {
    if let Some(condition) = own_conditions(columns, filter)
        && let Some(step) = steps.iter_mut().find(|step| **step == Step::ToTable)
    {
        *step = Step::ToFilteredTable(condition);
    }
}

/// The conjuncts of `filter` that read only `columns` of the joined row, rewritten for a row of
/// only those columns.
pub(crate) fn own_conditions(columns: Range<usize>, filter: &Expr) -> Option<Expr> {
    let own = |index: usize| columns.contains(&index).then(|| index - columns.start);

    let conjuncts = filter.conjuncts().into_iter().filter(|it| !it.is_volatile());
    let mut conjuncts: Vec<Expr> = conjuncts.filter_map(|it| it.moved(own)).collect();
    if conjuncts.len() > 1 {
        Some(Expr::new(Op::And, Type::Boolean, conjuncts))
    } else {
        conjuncts.pop()
    }
}
