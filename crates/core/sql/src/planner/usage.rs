//! Finds the columns of each source that a query reads. The others are not decoded or stored.

use crate::plan::{Pipeline, Step};

pub(super) fn mark_used_columns(pipeline: &mut Pipeline) {
    // A projection or an aggregation starts a new row, whose positions are unrelated to the old.
    let ends_row = |step: &Step| matches!(step, Step::Project(_) | Step::Aggregate(_));
    for (index, steps) in pipeline.steps.split_inclusive_mut(ends_row).enumerate() {
        let read: Vec<usize> = steps.iter().flat_map(Step::columns_read).collect();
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
