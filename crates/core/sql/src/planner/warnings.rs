//! Warns of statements whose result is not what their text suggests.

use super::{Input, Planner};
use crate::aggregation::Aggregation;
use crate::catalog::PersistentQuery;
use crate::collection::CollectionKind;
use crate::dialect::Dialect;
use crate::error::Result;
use crate::expr::Expr;
use crate::expr::eval::Program;
use crate::plan::{Aggregate, Pipeline, Step};
use crate::value::Value;
use crate::warning::WarningCode;

/// Whether a step's result would change as time passes. A column that only records the time of an
/// update does not count.
fn depends_on_clock(step: &Step, is_last: bool) -> bool {
    let compares = |expr: &Expr| expr.reads_clock() && !expr.columns().is_empty();
    match step {
        Step::Filter(condition) | Step::ToFilteredTable(condition) => condition.reads_clock(),
        Step::Project(columns) if is_last => columns.iter().any(compares),
        Step::Project(columns) => columns.iter().any(Expr::reads_clock),
        Step::Aggregate(it) => it.calls.iter().any(compares),
        Step::Join(join) => join.right.steps.iter().any(|step| depends_on_clock(step, false)),
        _ => false,
    }
}

impl Planner<'_> {
    /// Warns of the rows of a derived table that standard SQL would not have.
    pub(super) fn warn_of_stale_rows(&self, query: &mut PersistentQuery) -> Result<()> {
        let steps = &query.plan.pipeline.steps;
        if steps.iter().zip(1..).any(|(step, count)| depends_on_clock(step, count == steps.len())) {
            self.host.warn(
                "The query reads the clock only when it processes a record, so the table does not \
                 change as time passes. Use a WINDOW, or compare with the clock in the SELECT that \
                 reads the table."
                    .to_owned(),
            );
        }

        // A replaced query has the warning of its earlier statement.
        query.warnings.retain(|it| it.code != WarningCode::EmptyGroups);
        if self.dialect() == Dialect::Ksqldb
            && let Some(message) = self.empty_groups_warning(steps)?
        {
            self.host.warn(message.to_owned());
            query.warnings.push(WarningCode::EmptyGroups.with(message));
        }
        Ok(())
    }

    /// As in ksqlDB, only a filter removes a group from the aggregation of a table.
    fn empty_groups_warning(&self, steps: &[Step]) -> Result<Option<&'static str>> {
        let last = steps.iter().rfind(|step| matches!(step, Step::Aggregate(_) | Step::Filter(_)));
        if matches!(last, Some(Step::Aggregate(it)) if it.of_table) {
            return Ok(Some(
                "A group that loses its last row stays in the result, as in ksqlDB. To remove it \
                 as standard SQL does, add HAVING COUNT(*) > 0.",
            ));
        }

        for pair in steps.windows(2) {
            if let [Step::Aggregate(aggregate), Step::Filter(having)] = pair
                && aggregate.of_table
                && !self.rejects_empty_groups(aggregate, having)?
            {
                return Ok(Some(
                    "A group that loses its last row can meet HAVING, and then stays in the \
                     result, as in ksqlDB. To remove it as standard SQL does, add AND COUNT(*) > 0.",
                ));
            }
        }
        Ok(None)
    }

    /// Whether HAVING is false for a group without rows, whatever its key.
    fn rejects_empty_groups(&self, aggregate: &Aggregate, having: &Expr) -> Result<bool> {
        let aggregation = Aggregation::continuous(aggregate, self.host, usize::MAX)?;
        let key = vec![Value::Null; aggregate.keys.len()];
        let empty = aggregation.row(&key, None, &aggregation.initial());

        for condition in having.conjuncts() {
            if condition.columns().iter().all(|index| *index >= key.len())
                && Program::new(condition, self.host)?.try_eval(&empty).ok() != Some(true.into())
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Warns if a push or history query selects values by offset from a stream that another query
    /// may have written out of time order. Only a persistent query restores that order.
    pub(super) fn warn_of_mixed_offsets(&self, pipeline: &Pipeline, inputs: &[Input]) {
        if !pipeline.aggregate().is_some_and(Aggregate::selects_by_position) {
            return;
        }

        for Input { source, .. } in
            inputs.iter().filter(|it| it.source.kind == CollectionKind::Stream)
        {
            let is_mixed = self.catalog.time_writers(source).any(|writer| {
                let options = &writer.plan.options;
                options.partitions != Some(1) || !options.followed_topics.is_empty()
            });
            if is_mixed {
                self.host.warn(format!(
                    "After a backlog, the offsets of {} are not in time order, because a query \
                     writes it from several partitions. For the latest or earliest value, use \
                     MAX_BY(x, ROWTIME) or MIN_BY(x, ROWTIME).",
                    source.name
                ));
            }
        }
    }
}
