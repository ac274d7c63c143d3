//! Finds the columns of each source that a query reads. The others are not decoded or stored.

use crate::expr::Expr;
use crate::plan::{Pipeline, Step};

/// The positions of the columns that a step reads. For a join they refer to the joined row.
fn columns_read_by(step: &Step) -> Vec<usize> {
    let exprs: Vec<&Expr> = match step {
        Step::Filter(condition) => vec![condition],
        Step::Explode(exprs) | Step::PartitionBy { keys: exprs, .. } | Step::Project(exprs) => {
            exprs.iter().collect()
        }
        Step::Repartition { keys, .. } => keys.iter().flatten().collect(),
        // Any condition that filters a table also appears in the later filter step, and the other
        // steps read the result of a projection.
        Step::View(_)
        | Step::ToTable
        | Step::ToFilteredTable(_)
        | Step::Rank(_)
        | Step::RepartitionTable(_) => Vec::new(),
        Step::Join(join) => {
            let right = join.right_keys.iter().flat_map(Expr::columns);
            let left = join.left_keys.iter().chain(join.condition()).flat_map(Expr::columns);
            return left.chain(right.map(|index| index + join.left_width)).collect();
        }
        Step::Aggregate(aggregate) => aggregate.keys.iter().chain(&aggregate.calls).collect(),
    };
    exprs.into_iter().flat_map(Expr::columns).collect()
}

pub(super) fn mark_used_columns(pipeline: &mut Pipeline) {
    // A projection or an aggregation starts a new row, whose positions are unrelated to the old.
    let ends_row = |step: &Step| matches!(step, Step::Project(_) | Step::Aggregate(_));
    for (index, steps) in pipeline.steps.split_inclusive_mut(ends_row).enumerate() {
        let read: Vec<usize> = steps.iter().flat_map(columns_read_by).collect();
        let mark = |used: &mut [bool], offset: usize| {
            let own = offset..offset + used.len();
            read.iter().filter(|it| own.contains(it)).for_each(|it| used[it - offset] = true);
        };

        if index == 0 {
            mark(&mut pipeline.used, 0);
        }
        for step in steps {
            // The columns of a subquery were marked when it was planned.
            if let Step::Join(join) = step
                && !join.right.steps.iter().any(ends_row)
            {
                mark(&mut join.right.used, join.left_width);
            }
        }
    }
}
