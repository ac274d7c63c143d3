//! Keeps a table consistent if its query reads the clock or a random number.
//!
//! An update retracts the old row by applying the query's steps to it again. A volatile step can
//! then give another result than when the row was added, so its results are stored instead.

use super::query::separate_arguments;
use crate::expr::Expr;
use crate::plan::{JoinMethod, Options, Pipeline, Step};

fn is_volatile(step: &Step) -> bool {
    match step {
        Step::Filter(condition) => condition.is_volatile(),
        Step::Project(columns) => columns.iter().any(Expr::is_volatile),
        Step::Aggregate(it) => it.keys.iter().chain(&it.calls).any(Expr::is_volatile),
        _ => false,
    }
}

/// Whether the rows after a step are those of a table without windows.
fn gives_table(step: &Step, reads_table: bool) -> bool {
    match step {
        Step::ToTable | Step::ToFilteredTable(_) | Step::Rank(_) => true,
        Step::Aggregate(aggregate) => aggregate.window.is_none(),
        _ => reads_table,
    }
}

/// Whether a table passes a volatile filter, or a volatile step before one with state. Not every
/// plan format stores the results of such a step.
pub(crate) fn retracts_volatile_results(pipeline: &Pipeline) -> bool {
    let mut stored = pipeline.clone();
    let mut options = Options::default();
    prepare_persistent(&mut stored, &mut options);
    options.has_replaced_filter || stored != *pipeline
}

/// Prepares a push query, which stores the results of all volatile steps but its SELECT list.
pub(super) fn prepare_push(pipeline: &mut Pipeline) {
    store_results(pipeline, pipeline.steps.len() - 1);
}

/// Prepares a persistent query. The steps after the last one with state get no store, because OR
/// REPLACE can change them. Their filters write a tombstone for each rejected update instead.
pub(super) fn prepare_persistent(pipeline: &mut Pipeline, options: &mut Options) {
    if options.format.stores_volatile_results() {
        let has_state =
            |it: &Step| matches!(it, Step::Join(_) | Step::Aggregate(_) | Step::Rank(_));
        let end = pipeline.steps.iter().rposition(has_state).map_or(0, |last| last + 1);
        store_results(pipeline, end);
    }

    let (mut is_table, mut can_differ) = (false, false);
    for step in &pipeline.steps {
        is_table = gives_table(step, is_table);
        match step {
            Step::Filter(_) | Step::Project(_) => can_differ |= is_table && is_volatile(step),
            _ => can_differ = false,
        }
        options.has_replaced_filter |= can_differ && matches!(step, Step::Filter(_));
    }
}

/// Stores the results of the volatile steps of a table, among the pipeline's first `count` steps.
fn store_results(pipeline: &mut Pipeline, count: usize) {
    let mut is_table = false;
    for (index, mut step) in std::mem::take(&mut pipeline.steps).into_iter().enumerate() {
        let steps = &mut pipeline.steps;
        let needs_store = is_table && index < count && is_volatile(&step);
        is_table = gives_table(&step, is_table);

        match &mut step {
            Step::Filter(condition) if needs_store => {
                steps.pop_if(|last| *last == Step::ToTable);
                step = Step::ToFilteredTable(condition.clone());
            }
            Step::Project(_) if needs_store => {
                steps.push(std::mem::replace(&mut step, Step::ToTable));
            }
            Step::Aggregate(aggregate) if needs_store => {
                steps.extend([separate_arguments(aggregate), Step::ToTable]);
            }
            // A stream's record only looks up a row, and is never retracted.
            Step::Join(join) if join.method != JoinMethod::StreamTable => {
                store_results(&mut join.right, usize::MAX);
            }
            _ => {}
        }
        steps.push(step);
    }
}
