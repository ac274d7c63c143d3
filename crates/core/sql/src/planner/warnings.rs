//! Warns of statements whose result is not what their text suggests.

use super::{Input, Planner};
use crate::aggregation::Aggregation;
use crate::ast::Arithmetic;
use crate::catalog::PersistentQuery;
use crate::collection::CollectionKind;
use crate::error::Result;
use crate::expr::eval::Program;
use crate::expr::{Expr, Op};
use crate::plan::{Aggregate, Pipeline, Step};
use crate::types::Type;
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

/// Whether PostgreSQL computes an integer expression over the results of `aggregate` as a decimal,
/// because that is the type of its sum of BIGINT values.
fn is_decimal_in_postgres(expr: &Expr, aggregate: &Aggregate) -> bool {
    match expr.op {
        Op::Column(index, _) => {
            let call =
                index.checked_sub(aggregate.keys.len()).and_then(|it| aggregate.calls.get(it));
            call.is_some_and(|call| {
                matches!(&call.op, Op::Call(name) if name == "SUM")
                    && call.args.iter().all(|arg| arg.ty == Type::BigInt && arg.op != Op::Cast)
            })
        }
        Op::Cast | Op::Compare(_) => false,
        _ => expr.args.iter().any(|arg| is_decimal_in_postgres(arg, aggregate)),
    }
}

impl Planner<'_> {
    /// Warns of an integer division that has a fraction in PostgreSQL, such as `SUM(x) / COUNT(*)`.
    pub(super) fn warn_of_divided_sums(&self, pipeline: &Pipeline) {
        let mut aggregate = None;
        for step in &pipeline.steps {
            let (exprs, input) = match step {
                Step::Aggregate(it) => {
                    aggregate = Some(it);
                    continue;
                }
                Step::Filter(having) => (std::slice::from_ref(having), aggregate),
                Step::Project(columns) => (&columns[..], aggregate.take()),
                _ => continue,
            };

            let drops_fraction = |expr: &Expr| {
                expr.op == Op::Arithmetic(Arithmetic::Divide)
                    && expr.ty == Type::BigInt
                    && input.is_some_and(|it| is_decimal_in_postgres(expr, it))
            };
            if let Some(division) = exprs.iter().find_map(|expr| expr.find(&drops_fraction)) {
                self.host.warn(format!(
                    "The division {division} drops its fraction, as in ksqlDB, where PostgreSQL \
                     would keep it. CAST the sum to DOUBLE or DECIMAL."
                ));
            }
        }
    }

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
        if let Some(message) = self.empty_groups_warning(steps)? {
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
