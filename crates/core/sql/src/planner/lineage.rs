//! Finds the [meanings](crate::expr::meaning) of the columns of a source or a subquery.

use super::{Planner, Select};
use crate::collation::{Collation, ColumnOrder};
use crate::collection::Collection;
use crate::expr::Expr;
use crate::expr::meaning::{self, Meaning, Meanings};
use crate::expr::postgres::{
    CHAR, CITEXT, ENUM, LOCAL_TIMESTAMP, MYSQL_ENUM, OPAQUE, REAL, TIMESTAMPTZ,
};
use crate::plan::{Pipeline, Step};
use crate::types::Type;

/// The number of persistent queries through which a column is traced. It also ends a cycle.
const MAX_CHAIN_LENGTH: usize = 8;

fn meanings_of<'a>(exprs: impl Iterator<Item = &'a Expr>, input: &Meanings) -> Meanings {
    let of_column = |(index, expr)| Some((index, meaning::of(expr, input)?.into_column()));
    exprs.enumerate().filter_map(of_column).collect()
}

/// The meaning of a column that has this type and order in its database or view.
fn of_type(ty: &Type, order: Option<&ColumnOrder>, default: Option<&Collation>) -> Option<Meaning> {
    Some(match (ty.item_or_self(), order) {
        (&TIMESTAMPTZ, _) => Meaning::Instant,
        (&LOCAL_TIMESTAMP, _) => Meaning::LocalTime,
        (&REAL, _) => Meaning::Real,
        (&CITEXT, _) => Meaning::Incomparable("the type CITEXT"),
        (&CHAR, _) => Meaning::Incomparable("the type CHAR(n)"),
        (_, Some(ColumnOrder::Labels(labels))) if !labels.is_empty() => {
            Meaning::Labels(labels.clone())
        }
        (&ENUM | &MYSQL_ENUM, _) | (_, Some(ColumnOrder::Labels(_))) => Meaning::ENUM,
        (&OPAQUE, _) | (_, Some(ColumnOrder::Opaque(_))) => {
            Meaning::Unordered("another type than text in its database")
        }
        (Type::String, Some(ColumnOrder::Collation(own))) => Meaning::Text(own.clone()),
        (Type::String, None) => Meaning::Text(default?.clone()),
        _ => return None,
    })
}

/// Each method returns the meanings of a row's columns.
#[derive(Clone, Copy)]
pub(super) struct Lineage<'a> {
    planner: &'a Planner<'a>,
    chain_length: usize,
}

impl<'a> Lineage<'a> {
    pub fn new(planner: &'a Planner<'a>) -> Lineage<'a> {
        Lineage { planner, chain_length: 0 }
    }

    pub fn of_source(self, source: &Collection) -> Meanings {
        let writer = self.planner.catalog.materializer(&source.name);
        let pipeline = writer.filter(|it| it.plan.sink.is_some()).map(|it| &it.plan.pipeline);
        match pipeline {
            Some(pipeline) if let Some(view) = pipeline.view() => {
                let default = view.default_collation.as_ref();
                let of_column =
                    |(at, ty)| Some((at, of_type(ty, view.column_orders.get(&at), default)?));
                view.column_types.iter().enumerate().filter_map(of_column).collect()
            }
            // The other meanings end with the query. Its result has declared types, also for views.
            Some(pipeline) if self.chain_length < MAX_CHAIN_LENGTH => {
                let upstream = Lineage { chain_length: self.chain_length + 1, ..self };
                let mut found = upstream.of_pipeline(pipeline, &[]);
                found.retain(|_, meaning| *meaning == Meaning::Difference);
                found
            }
            Some(_) => Meanings::new(),
            None => self.of_topic(source),
        }
    }

    /// The columns of a captured table, or of a topic whose schema may have Debezium's types.
    fn of_topic(self, source: &Collection) -> Meanings {
        let rules = source.capture.as_ref().map(|capture| &capture.rules);
        // Looking for that schema costs requests, and changes no date in UTC.
        let is_in_utc = || self.planner.zone_of_statement().is_ok_and(|zone| zone == "UTC");
        let has_timestamp = source.columns.iter().any(|column| column.ty == Type::Timestamp);
        if rules.is_none() && (!has_timestamp || self.chain_length > 0 || is_in_utc()) {
            return Meanings::new();
        }

        let default = rules.and_then(|it| it.default_collation.as_ref());
        let columns = source.row_columns().into_iter().zip(self.planner.zoned_types(source));
        let meanings = columns.enumerate().filter_map(|(at, (column, ty))| {
            let order = rules.and_then(|it| it.column_orders.get(&column.name));
            Some((at, of_type(&ty, order, default)?))
        });
        meanings.collect()
    }

    /// The result of a history query's subquery, which may be a UNION.
    pub fn of_branches(self, branches: &[Select]) -> Meanings {
        let of_branch = |branch: &Select| {
            let mut found = self.of_pipeline(&branch.pipeline, &branch.subqueries);
            // The expressions of ORDER BY follow the result columns.
            found.retain(|index, _| *index < branch.columns.len());
            found
        };
        branches.iter().flat_map(of_branch).collect()
    }

    /// `subqueries` are those of a history query, in the order of [`Select::inputs`].
    pub fn of_pipeline(self, pipeline: &Pipeline, subqueries: &[Option<Vec<Select>>]) -> Meanings {
        let mut found = match subqueries.last() {
            Some(Some(branches)) => self.of_branches(branches),
            _ => self.of_source(&pipeline.source),
        };

        let mut joined = subqueries.chunks(1);
        for step in &pipeline.steps {
            match step {
                Step::Project(columns) => found = meanings_of(columns.iter(), &found),
                Step::Aggregate(it) => {
                    found = meanings_of(it.keys.iter().chain(&it.calls), &found);
                }
                Step::Join(join) => {
                    let right = self.of_pipeline(&join.right, joined.next().unwrap_or_default());
                    found.extend(right.into_iter().map(|(at, it)| (at + join.left_width, it)));
                }
                Step::View(_) => found.clear(),
                _ => {}
            }
        }
        found
    }
}
