//! Refuses a persistent query that groups the unmatched rows of an outer join of tables by one of
//! their NULLs.
//!
//! The key of its result cannot hold that group. Stopping at such a row would not do either, because
//! any row has these NULLs until its partner has been read. Where this analysis misses one, the
//! query stops as it does at every other NULL key.

use std::collections::BTreeSet;

use super::Planner;
use crate::ast::{Comparison, JoinKind};
use crate::collection::CollectionKind;
use crate::error::{Error, Result};
use crate::expr::{Expr, Op};
use crate::plan::{JoinMethod, Options, Pipeline, Step};

/// The number of persistent queries through which a column is traced. It also ends a cycle.
const MAX_CHAIN_LENGTH: usize = 8;

/// The positions of the columns that are NULL in a row without a partner.
type Padded = BTreeSet<usize>;

fn is_null(expr: &Expr, padded: &Padded) -> bool {
    let mut args = expr.args.iter().map(|arg| is_null(arg, padded));
    match expr.op {
        Op::Column(index, _) => padded.contains(&index),
        Op::IsNull | Op::Case { .. } | Op::Compare(Comparison::Distinct) => false,
        Op::Array | Op::Map | Op::Struct => false,
        _ if expr.is_call_of(&["CONCAT", "CONCAT_WS", "COUNT", "COUNT_DISTINCT"]) => false,
        _ if expr.op == Op::Or || expr.is_call_of(&["COALESCE", "IFNULL"]) => args.all(|it| it),
        _ => args.any(|it| it),
    }
}

fn rejects_unmatched(condition: &Expr, padded: &Padded) -> bool {
    match (&condition.op, &condition.args[..]) {
        (Op::And, all) => all.iter().any(|it| rejects_unmatched(it, padded)),
        (Op::Not, [Expr { op: Op::IsNull, args, .. }]) => is_null(&args[0], padded),
        _ => is_null(condition, padded),
    }
}

fn padded_among<'a>(exprs: impl Iterator<Item = &'a Expr>, input: &Padded) -> Padded {
    exprs.enumerate().filter(|(_, it)| is_null(it, input)).map(|(index, _)| index).collect()
}

impl Planner<'_> {
    pub(super) fn check_unmatched_groups(
        &self,
        pipeline: &Pipeline,
        options: &Options,
    ) -> Result<()> {
        for input in pipeline.all().filter(|_| options.has_standard_values) {
            for (index, step) in input.steps.iter().enumerate() {
                let keys = match (step, &input.steps[..index]) {
                    (Step::Aggregate(aggregate), _) if aggregate.of_table => &aggregate.keys[..],
                    (Step::Rank(rank), [.., Step::Project(row)]) => &row[..rank.partition_count],
                    _ => continue,
                };
                if keys.len() > 1 && options.keeps_null_groups {
                    continue;
                }

                // The keys of ROW_NUMBER are the first columns of the step before it.
                let before = index - usize::from(matches!(step, Step::Rank(_)));
                let padded = self.padded(input, before, MAX_CHAIN_LENGTH);
                if let Some(key) = keys.iter().find(|key| is_null(key, &padded)) {
                    return Err(Error::new(format!(
                        "{key} is NULL for a row that an outer join keeps without a partner, and \
                         the key of the result cannot hold that. Group by COALESCE({key}, …), add \
                         WHERE {key} IS NOT NULL, or create a materialized view."
                    )));
                }
            }
        }
        Ok(())
    }

    /// The padded columns after the first `step_count` steps.
    fn padded(&self, pipeline: &Pipeline, step_count: usize, chain_length: usize) -> Padded {
        let of_all = |it: &Pipeline, length| self.padded(it, it.steps.len(), length);
        let source = &pipeline.source;
        let writer = self.catalog.materializer(&source.name).filter(|query| {
            chain_length > 0 && source.kind == CollectionKind::Table && query.plan.sink.is_some()
        });
        let mut padded =
            writer.map(|it| of_all(&it.plan.pipeline, chain_length - 1)).unwrap_or_default();

        for step in &pipeline.steps[..step_count] {
            match step {
                Step::Filter(condition) | Step::ToFilteredTable(condition)
                    if rejects_unmatched(condition, &padded) =>
                {
                    padded.clear();
                }
                Step::Project(columns) => padded = padded_among(columns.iter(), &padded),
                Step::Aggregate(it) => {
                    padded = padded_among(it.keys.iter().chain(&it.calls), &padded);
                }
                Step::Join(join)
                    if matches!(join.method, JoinMethod::Tables | JoinMethod::ForeignKey) =>
                {
                    let mut right = of_all(&join.right, chain_length);
                    if matches!(join.kind, JoinKind::Left | JoinKind::Full) {
                        right.extend(0..join.right.width());
                    }
                    if matches!(join.kind, JoinKind::Right | JoinKind::Full) {
                        padded.extend(0..join.left_width);
                    }
                    padded.extend(right.iter().map(|index| index + join.left_width));
                }
                _ => {}
            }
        }
        padded
    }
}
