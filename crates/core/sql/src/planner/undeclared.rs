//! Plans subqueries and the processing log as inputs of a SQL query. Unlike other inputs, they are
//! neither declared in the catalog nor inferred from a topic.

use headwater_topology::Part;

use super::create::to_columns;
use super::parity::without_precision;
use super::{Planner, Select};
use crate::ast::{Query, Relation};
use crate::collection::Collection;
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::plan::Step;
use crate::types::{Field, Type};

/// The name of the built-in stream that reads the processing log topic. A user-defined stream with
/// this name takes precedence.
pub const PROCESSING_LOG: &str = "KSQL_PROCESSING_LOG";

/// Defines the built-in SQL stream [`PROCESSING_LOG`], which reads the queries' record processing
/// errors from `topic`.
pub fn processing_log_collection(topic: &str) -> Collection {
    let details =
        Type::Struct(["ERRORMESSAGE", "TOPIC"].map(|name| Field::new(name, Type::String)).into());
    let kinds =
        ["DESERIALIZATIONERROR", "RECORDPROCESSINGERROR", "PRODUCTIONERROR", "SERIALIZATIONERROR"];
    let message = [Field::new("TYPE", Type::Integer)]
        .into_iter()
        .chain(kinds.map(|kind| Field::new(kind, details.clone())));
    let fields = vec![
        Field::new("LOGGER", Type::String),
        Field::new("LEVEL", Type::String),
        Field::new("TIME", Type::BigInt),
        Field::new("MESSAGE", Type::Struct(message.collect())),
    ];
    Collection::undeclared(PROCESSING_LOG, topic, to_columns(fields, Part::Value).collect())
}

impl Planner<'_> {
    /// Returns the processing log as a query source if `relation` names the log's stream or topic.
    pub(super) fn processing_log(&self, relation: &Relation) -> Option<Collection> {
        let topic = self.topics.processing_log();
        [PROCESSING_LOG, topic]
            .iter()
            .any(|name| relation.spelling.eq_ignore_ascii_case(name))
            .then(|| processing_log_collection(topic))
    }

    /// Plans the UNION branches of a subquery. The result has the first branch's column names, and
    /// types common to all branches.
    pub(super) fn subquery(
        &self,
        name: &str,
        queries: &[Query],
    ) -> Result<(Collection, Vec<Select>)> {
        if queries.iter().any(|query| query.emit.is_some()) {
            return Err(Error::new("A subquery or a part of a UNION cannot have EMIT."));
        }

        let mut branches =
            queries.iter().map(|query| self.select(query)).collect::<Result<Vec<_>>>()?;
        let mut columns = branches.first().map(|first| first.columns.clone()).unwrap_or_default();
        for branch in &branches {
            if branch.columns.len() != columns.len() {
                return Err(Error::new("All parts of a UNION need the same number of columns."));
            }
            for (Field { name, ty }, other) in columns.iter_mut().zip(&branch.columns) {
                let mismatch = || {
                    Error::new(format!(
                        "The column {name} of the UNION is both {ty} and {}. Use CAST.",
                        other.ty
                    ))
                };
                let common = ty.common(&other.ty).ok_or_else(mismatch)?;
                let is_unlimited = *ty != other.ty && self.dialect() == Dialect::Postgres;
                *ty = if is_unlimited { without_precision(&common) } else { common };
            }
        }

        for branch in &mut branches {
            let Some(Step::Project(selected)) = branch.pipeline.steps.last_mut() else {
                unreachable!("a SELECT ends in a projection")
            };
            selected
                .iter_mut()
                .zip(&columns)
                .for_each(|(expr, column)| *expr = expr.clone().cast(&column.ty));
        }

        Ok((Collection::undeclared(name, "", to_columns(columns, Part::Value).collect()), branches))
    }
}
