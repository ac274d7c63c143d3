//! Plans ROW_NUMBER. A continuous query keeps only the first rows of each partition, so the query
//! around it must limit the number.

use std::convert::Infallible;
use std::sync::Arc;

use super::bounds;
use super::from::{Flow, KeyColumn, internal_encoding};
use super::query::{Mode, QueryBody};
use crate::ast::{Direction, Literal};
use crate::collection::CollectionKind;
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::expr::scope::{Origin, Scope};
use crate::expr::{Expr, Op};
use crate::host::Host;
use crate::limits::MAX_ROW_NUMBER;
use crate::plan::{Pipeline, Rank, Step};
use crate::types::Type;

pub(super) fn is_row_number(expr: &Expr) -> bool {
    matches!(expr.op, Op::RowNumber { .. })
}

/// The expressions that decide among rows with equal ORDER BY values, so that timing does not. For
/// a table they are its key, and for a stream the time and the place of its record.
pub(super) fn tie_breakers(flow: &Flow) -> Vec<Expr> {
    if flow.kind == CollectionKind::Table {
        return flow.keys.iter().map(|key| key.equal[0].clone()).collect();
    }
    let Scope { entries, sources, .. } = &flow.scope;
    let own = entries.iter().filter(|it| it.origin == Origin::Record && it.source == sources[0]);
    own.map(|entry| entry.expr.clone()).collect()
}

fn column_for(index: usize, expr: &Expr) -> Expr {
    Expr::column(index, expr.to_string(), expr.ty.clone())
}

impl QueryBody {
    /// Adds the steps that compute the ROW_NUMBER of the result columns, if they have one.
    pub(super) fn number_rows(&mut self, mode: Mode, dialect: Dialect) -> Result<()> {
        let found = self.outputs().find_map(|item| item.expr.find(&is_row_number).cloned());
        let Some(call @ Expr { op: Op::RowNumber { partition_count, order }, .. }) = &found else {
            return Ok(());
        };
        let is_other = |expr: &Expr| is_row_number(expr) && expr != call;
        if let Some(item) = self.outputs().find(|item| item.expr.find(&is_other).is_some()) {
            let message = "A SELECT can have one ROW_NUMBER. Compute the other in a subquery.";
            return Err(Error::at(item.position, message));
        } else if mode != Mode::History && call.is_volatile() {
            return Err(Error::new("ROW_NUMBER must give a row the same place each time."));
        }

        // Without PARTITION BY, all rows have one constant partition.
        let is_global = *partition_count == 0;
        let constant = is_global.then(|| Expr::literal(Literal::Integer(0), Type::Integer));
        let ties = tie_breakers(&self.flow);
        let tie_order = Direction { nulls_first: false, ..order[order.len() - 1] };
        let rank = Rank {
            partition_count: *partition_count.max(&1),
            is_global,
            order: order.iter().copied().chain(ties.iter().map(|_| tie_order)).collect(),
            limit: None,
            has_standard_values: dialect == Dialect::Postgres,
        };

        let mut columns: Vec<Expr> = constant.into_iter().chain(call.args.clone()).collect();
        columns.extend(ties);
        self.move_outputs(&mut columns, *partition_count);
        self.flow.rank(columns, rank, mode);
        Ok(())
    }

    /// Makes the result columns read a row of `columns` that is followed by its number, and appends
    /// to `columns` what they need. The first `key_count` columns become the key.
    fn move_outputs(&mut self, columns: &mut Vec<Expr>, key_count: usize) {
        // The number's position is known only after a first pass has collected the columns.
        for is_second_pass in [false, true] {
            for item in self.outputs() {
                let Ok(moved) = item.expr.rewrite::<Infallible>(&mut |expr| {
                    if is_row_number(expr) {
                        return Ok(Some(number_column(columns.len())));
                    } else if expr.as_column().is_none() && !columns[..key_count].contains(expr) {
                        return Ok(None);
                    }
                    let index = columns.iter().position(|it| it == expr).unwrap_or_else(|| {
                        columns.push(expr.clone());
                        columns.len() - 1
                    });
                    Ok(Some(column_for(index, expr)))
                });
                if is_second_pass {
                    item.expr = moved;
                }
            }
        }
    }
}

fn number_column(index: usize) -> Expr {
    Expr::column(index, "ROW_NUMBER()", Type::BigInt)
}

impl Flow {
    fn rank(&mut self, columns: Vec<Expr>, rank: Rank, mode: Mode) {
        let partition = columns[..rank.partition_count].iter().enumerate();
        let partition: Vec<Expr> = partition.map(|(index, it)| column_for(index, it)).collect();
        let number = number_column(columns.len());
        self.pipeline.steps.push(Step::Project(columns));
        self.scope = Scope::default();
        self.keys.clear();

        if mode != Mode::History {
            let encoding = internal_encoding(None);
            if self.kind == CollectionKind::Stream {
                let keys = Some(partition.clone());
                self.pipeline.steps.push(Step::Repartition { keys, encoding: encoding.clone() });
            }
            let keys = partition.iter().filter(|_| !rank.is_global).chain([&number]);
            self.keys = keys.map(KeyColumn::of).collect();
            (self.kind, self.partitioned_by, self.fixed_by) =
                (CollectionKind::Table, Some(encoding), None);
        }
        self.pipeline.steps.push(Step::Rank(rank));
    }

    /// Limits the ROW_NUMBER of the subquery in FROM to what the WHERE of this query accepts.
    pub(super) fn limit_row_number(&mut self, filter: &Expr, host: &Arc<dyn Host>) {
        let pipeline = match &mut self.subqueries[..] {
            [Some(branches)] => match &mut branches[..] {
                [only] if only.limit.is_none() && only.offset == 0 => &mut only.pipeline,
                _ => return,
            },
            _ => &mut self.pipeline,
        };
        let ([.., Step::Project(input), Step::Rank(rank), Step::Project(selected)]
        | [
            ..,
            Step::Project(input),
            Step::Repartition { .. },
            Step::Rank(rank),
            Step::Project(selected),
        ]) = &mut pipeline.steps[..]
        else {
            return;
        };

        let number = number_column(input.len());
        let positions = (0..selected.len()).filter(|index| selected[*index] == number);
        let last = positions.map(|index| *bounds::range(filter, index, host).end()).min();
        rank.limit = last.filter(|last| *last < i64::MAX).map(|last| last.max(1).cast_unsigned());

        if rank.limit.is_some() && !rank.has_number_in_key() {
            self.keys.pop();
        }
    }
}

/// Checks that a continuous query has limited each ROW_NUMBER.
pub(super) fn check_limits(pipeline: &Pipeline) -> Result<()> {
    let mut steps = pipeline.all().flat_map(|pipeline| &pipeline.steps);
    if steps
        .any(|it| matches!(it, Step::Rank(rank) if rank.limit.is_none_or(|n| n > MAX_ROW_NUMBER)))
    {
        return Err(Error::new(format!(
            "A continuous query must limit ROW_NUMBER to at most {MAX_ROW_NUMBER} before it does \
             anything else, as in SELECT … FROM (SELECT …, ROW_NUMBER() OVER (…) AS n FROM …) \
             WHERE n <= 10."
        )));
    }
    Ok(())
}
