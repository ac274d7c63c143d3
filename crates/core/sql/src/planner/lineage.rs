//! Finds the columns of a subquery, or of another query's result, that hold a difference of
//! timestamps. Their type is a number, which EXTRACT would otherwise read as a point in time.

use super::{Planner, Select};
use crate::collection::Collection;
use crate::expr::Expr;
use crate::expr::differences::is_difference;
use crate::plan::{Pipeline, Step};

/// The number of persistent queries through which a column is traced. It also ends a cycle.
const MAX_CHAIN_LENGTH: usize = 8;

fn differences_among<'a>(exprs: impl Iterator<Item = &'a Expr>, input: &[usize]) -> Vec<usize> {
    exprs.enumerate().filter(|(_, it)| is_difference(it, input)).map(|(index, _)| index).collect()
}

/// Each method returns the positions of the differences in a row.
#[derive(Clone, Copy)]
pub(super) struct Lineage<'a> {
    planner: &'a Planner<'a>,
    chain_length: usize,
}

impl<'a> Lineage<'a> {
    pub fn new(planner: &'a Planner<'a>) -> Lineage<'a> {
        Lineage { planner, chain_length: 0 }
    }

    pub fn of_source(self, source: &Collection) -> Vec<usize> {
        match self.planner.catalog.materializer(&source.name) {
            Some(query) if query.plan.sink.is_some() && self.chain_length < MAX_CHAIN_LENGTH => {
                let upstream = Lineage { chain_length: self.chain_length + 1, ..self };
                upstream.of_pipeline(&query.plan.pipeline, &[])
            }
            _ => Vec::new(),
        }
    }

    /// The result of a history query's subquery, which may be a UNION.
    pub fn of_branches(self, branches: &[Select]) -> Vec<usize> {
        let of_branch = |branch: &Select| {
            let mut found = self.of_pipeline(&branch.pipeline, &branch.subqueries);
            // The expressions of ORDER BY follow the result columns.
            found.retain(|index| *index < branch.columns.len());
            found
        };
        branches.iter().flat_map(of_branch).collect()
    }

    /// `subqueries` are those of a history query, in the order of [`Select::inputs`].
    pub fn of_pipeline(
        self,
        pipeline: &Pipeline,
        subqueries: &[Option<Vec<Select>>],
    ) -> Vec<usize> {
        let mut found = match subqueries.last() {
            Some(Some(branches)) => self.of_branches(branches),
            _ => self.of_source(&pipeline.source),
        };

        let mut joined = subqueries.chunks(1);
        for step in &pipeline.steps {
            match step {
                Step::Project(columns) => found = differences_among(columns.iter(), &found),
                Step::Aggregate(it) => {
                    found = differences_among(it.keys.iter().chain(&it.calls), &found);
                }
                Step::Join(join) => {
                    let right = self.of_pipeline(&join.right, joined.next().unwrap_or_default());
                    found.extend(right.iter().map(|index| index + join.left_width));
                }
                Step::View(_) => found.clear(),
                _ => {}
            }
        }
        found
    }
}
