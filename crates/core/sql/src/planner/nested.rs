//! Plans a subquery in the FROM clause of a continuous query. Its steps end in a projection, and
//! those of the query around it follow in the same pipeline.

use std::collections::BTreeSet;

use super::from::{Flow, KeyColumn};
use super::lineage::Lineage;
use super::query::{self, Mode, QueryBody};
use super::{Planner, row_number};
use crate::ast::{Emit, Query};
use crate::collection::CollectionKind;
use crate::error::{Error, Result};
use crate::expr::Expr;
use crate::expr::scope::{Entry, Origin, Scope};
use crate::plan::{KeyEncoding, Pipeline, Step};

impl Planner<'_> {
    pub(super) fn nested_flow(
        &self,
        queries: &[Query],
        (alias, is_joined): (&str, bool),
        mode: Mode,
        unhashed_topics: &BTreeSet<String>,
    ) -> Result<Flow> {
        let query = match queries {
            [] => return Err(Error::new("A continuous query needs FROM.")),
            [query] if query.limit.is_some() || query.emit == Some(Emit::Final) => {
                return Err(Error::new(
                    "A subquery of a continuous query has no LIMIT or EMIT FINAL.",
                ));
            }
            [query] => query,
            _ => {
                return Err(Error::new(
                    "A continuous query has no UNION. Merge streams with INSERT INTO … SELECT.",
                ));
            }
        };

        let QueryBody { mut flow, items, .. } =
            self.shape_part(query, mode, unhashed_topics, true)?;
        if flow.window.is_some() || query.window.is_some() {
            return Err(Error::new(
                "A subquery of a continuous query cannot have windows. Move WINDOW out of it.",
            ));
        } else if is_joined {
            row_number::check_limits(&flow.pipeline)?;
        }

        let is_stream = flow.kind == CollectionKind::Stream;
        let record_columns = if is_stream { row_number::tie_breakers(&flow) } else { Vec::new() };

        let entries = items.iter().enumerate().map(|(index, item)| {
            let name = item.name.clone();
            let label = if is_joined { format!("{alias}.{name}") } else { name.clone() };
            let expr = Expr::column(index, label, item.expr.ty.clone());
            Entry { source: alias.to_owned(), name, origin: Origin::Value, expr }
        });
        flow.scope = Scope {
            entries: entries.collect(),
            sources: vec![alias.to_owned()],
            merged: Vec::new(),
            has_inferred_columns: flow.scope.has_inferred_columns,
            meanings: Default::default(),
        };

        let mut columns: Vec<Expr> = items.into_iter().map(|item| item.expr).collect();
        flow.keys = flow.keys.iter().map(|key| key.projected(&mut columns, &flow.scope)).collect();

        // A later ROW_NUMBER decides ties by the record's time and place, which get no names.
        for column in record_columns {
            let expr = Expr::column(columns.len(), column.to_string(), column.ty.clone());
            let (source, name) = (alias.to_owned(), String::new());
            flow.scope.entries.push(Entry { source, name, origin: Origin::Record, expr });
            columns.push(column);
        }

        if matches!(flow.pipeline.steps.last(), Some(Step::PartitionBy { .. })) {
            flow.partitioned_by = None;
        }
        flow.width = columns.len();
        flow.pipeline = query::finish(flow.pipeline, columns);
        flow.scope.meanings = Lineage::new(self).of_pipeline(&flow.pipeline, &[]);
        Ok(flow)
    }
}

impl KeyColumn {
    /// This key column in the result of a subquery, whose `columns` have the names of `scope`. A
    /// key that it does not select is appended without a name.
    fn projected(&self, columns: &mut Vec<Expr>, scope: &Scope) -> KeyColumn {
        let selected = columns.iter().zip(&scope.entries).filter(|(it, _)| self.equal.contains(it));
        let mut equal: Vec<Expr> = selected.map(|(_, entry)| entry.expr.clone()).collect();
        if equal.is_empty() {
            let key = &self.equal[0];
            equal.push(Expr::column(columns.len(), key.to_string(), key.ty.clone()));
            columns.push(key.clone());
        }
        KeyColumn { names: equal.clone(), equal }
    }
}

impl Flow {
    /// Gives the table of a subquery the partitioning of the table with which it is joined.
    pub(super) fn repartition_table(&mut self, encoding: KeyEncoding) {
        if self.partitioned_by.as_ref().is_none_or(|own| own.format != encoding.format) {
            self.pipeline.steps.push(Step::RepartitionTable(encoding.clone()));
            (self.partitioned_by, self.fixed_by) = (Some(encoding), None);
        }
    }
}

/// Checks that a subquery can be the right side of a join. `is_lookup` says whether the join is one
/// of a stream with a table.
pub(super) fn check_joined(right: &Pipeline, is_lookup: bool) -> Result<()> {
    let mut steps = right.steps.iter();
    if right.all().count() > 1 {
        Err(Error::new(
            "In a continuous query, only the first source can be a subquery with a JOIN.",
        ))
    } else if is_lookup && steps.any(|step| matches!(step, Step::Aggregate(_) | Step::Rank(_))) {
        Err(Error::new(
            "A stream cannot be joined with a subquery that has GROUP BY or ROW_NUMBER. CREATE a \
             TABLE for it.",
        ))
    } else {
        Ok(())
    }
}
