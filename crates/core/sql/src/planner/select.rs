//! Plans the SELECT queries whose rows are returned to a client: push queries, and history queries,
//! which read the existing records and then finish. A pull query is the simplest history query.

use std::collections::BTreeSet;
use std::fmt;

use super::query::{self, Mode};
use super::text_order::text_column;
use super::view::keyed_text;
use super::{Bounds, Planner, volatile};
use crate::ast::{self, Direction, ExprKind, Literal, Query, SelectItem};
use crate::builtins::{self, Body};
use crate::collection::{Collection, CollectionKind};
use crate::declaration::DeclaredType;
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::expr::postgres::Function;
use crate::expr::scope::{Origin, WINDOWSTART};
use crate::expr::standard::as_result;
use crate::expr::{Expr, Op};
use crate::plan::index::IndexScan;
use crate::plan::view::Operator;
use crate::plan::{JoinMethod, Pipeline, Step};
use crate::types::{Field, Type};

/// The plan of a SELECT, which a [`Run`](crate::Run) carries out. `Display` explains it.
#[derive(Clone, Debug)]
pub struct Select {
    pub columns: Vec<Field>,
    /// The positions of the key columns.
    pub key_columns: Vec<usize>,
    /// Whether the query has EMIT, and so runs until it is closed or reaches its LIMIT.
    pub is_push: bool,
    /// Whether the result rows are table updates, which include tombstones.
    pub is_table: bool,
    pub limit: Option<u64>,
    /// The record cache of a push aggregation, which holds updates back until
    /// [`Run::flush`](crate::Run::flush).
    pub cache_bytes: usize,
    /// The JOIN sources in order, then the FROM source. A subquery is replaced by its own inputs.
    pub inputs: Vec<Input>,
    /// The query's source and steps. The last step produces the result columns, then the ORDER BY
    /// expressions.
    pub(crate) pipeline: Pipeline,
    pub(crate) order: Vec<Direction>,
    pub(crate) distinct: bool,
    pub(crate) offset: u64,
    /// For each source, in input order: its UNION branches if it is a subquery.
    pub(crate) subqueries: Vec<Option<Vec<Select>>>,
    pub(crate) is_provisional: bool,
    /// For each result column that comes from the record key: which key column or window bound it
    /// is. Used to fill in the result row for a tombstone.
    pub(crate) key_parts: Vec<Option<KeyPart>>,
    /// Whether the result is a table whose columns do not have its whole key, so that a push query
    /// keeps each row for its tombstone. It keeps no windows, because they expire without one.
    pub(crate) lacks_key: bool,
    pub(crate) is_windowed: bool,
    /// Whether the time of its planning has become a constant of the plan.
    pub(crate) has_planning_time: bool,
    /// With PostgreSQL's rules, its spelling of each column.
    pub(crate) spellings: Vec<String>,
    /// For each column of a SELECT with PostgreSQL's rules, the type that its database declares.
    pub declared_types: Vec<Option<DeclaredType>>,
    pub(crate) uses: BTreeSet<InputUse>,
    pub(crate) dialect: Dialect,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum KeyPart {
    Column(usize),
    WindowStart,
    WindowEnd,
}

/// A source of a [`Select`], with bounds on the records that must be read.
#[derive(Clone, Debug)]
pub struct Input {
    pub source: Collection,
    pub bounds: Bounds,
    /// Whether the query uses ROWPARTITION or ROWOFFSET, which are available only when reading the
    /// topic itself.
    pub reads_positions: bool,
    /// The part of an index that has the rows, if the query does not look up keys.
    pub index: Option<IndexScan>,
    /// Whether a persistent query has the source's rows in a state store, or a local copy has them.
    has_state: bool,
    /// Whether a query of streams writes the source, so that both planners read its times alike.
    pub(crate) has_own_times: bool,
}

impl Input {
    /// The number of keys that the query looks up in a state store; `None` if it scans the source.
    fn lookup_count(&self) -> Option<usize> {
        self.bounds.keys.as_ref().filter(|_| self.has_state && !self.reads_positions).map(Vec::len)
    }
}

/// One place at which a SELECT with PostgreSQL's rules reads a topic.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct InputUse {
    pub topic: String,
    /// The key of the [granted view](crate::Topics::is_granted_view) that has this place.
    pub view: Option<String>,
}

impl Select {
    /// The keys of the granted views through which it reads a topic. `None` stands for any other place.
    pub fn paths_to(&self, topic: &str) -> Vec<Option<&str>> {
        let uses = self.uses.iter().filter(|it| it.topic == topic);
        let paths = Vec::from_iter(uses.map(|it| it.view.as_deref()));
        if paths.is_empty() { vec![None] } else { paths }
    }

    pub fn dialect(&self) -> Dialect {
        self.dialect
    }

    /// Returns a copy of this query for use while its columns are only provisionally inferred. The
    /// copy fails with [`ErrorKind::Misfit`](crate::ErrorKind::Misfit) at a record that could
    /// change those columns.
    #[must_use]
    pub fn provisional(&self) -> Select {
        Select { is_provisional: true, ..self.clone() }
    }

    /// The most rows that a step of the query can form from inputs with these numbers of rows;
    /// `None` if that also depends on their values.
    pub fn max_rows(&self, counts: &[usize]) -> Option<usize> {
        let joined =
            |left: usize, right: usize| left.max(1).saturating_mul(right.saturating_add(1));
        let Some(view) = self.pipeline.view() else {
            return Some(counts.iter().copied().reduce(joined).unwrap_or(1));
        };

        let mut rows = Vec::new();
        for operator in &view.operators {
            rows.push(match operator {
                Operator::Read(input) => *counts.get(*input)?,
                Operator::Join([left, right], _) => joined(rows[*left], rows[*right]),
                Operator::Unnest(_) => return None,
                other => other.inputs().iter().map(|it| rows[*it]).fold(1, usize::saturating_add),
            });
        }
        rows.into_iter().max()
    }

    /// Whether a push query that returns only new changes of a table must still read its rows, to
    /// say which of them a tombstone deletes.
    pub fn needs_earlier_rows(&self) -> bool {
        self.lacks_key && !self.pipeline.steps.iter().any(Step::groups)
    }

    /// The tables with which a push query joins a stream.
    pub fn looked_up_tables(&self) -> impl Iterator<Item = &Collection> {
        self.pipeline.looked_up_tables()
    }

    /// Whether the query has a windowed aggregation or a stream-stream join. Later records close
    /// such windows, so the result depends on the order in which records from different partitions
    /// are processed.
    pub fn closes_windows(&self) -> bool {
        self.pipeline.steps.iter().any(|step| match step {
            Step::Aggregate(aggregate) => aggregate.window.is_some(),
            Step::Join(join) => matches!(join.method, JoinMethod::Streams(_)),
            _ => false,
        })
    }
}

fn has_aggregate(expr: &ast::Expr) -> bool {
    let function = if let ExprKind::Call(name) = &expr.kind { builtins::find(name) } else { None };
    function.is_some_and(|it| matches!(it.body, Body::Aggregate(_)))
        || expr.args.iter().any(has_aggregate)
}

/// Rewrites a push aggregation without GROUP BY to group by a constant key; `None` for any other
/// query.
fn with_one_group(query: &Query) -> Option<Query> {
    let aggregates = query
        .items
        .iter()
        .any(|item| matches!(item, SelectItem::Expr(expr, _) if has_aggregate(expr)));
    let kind = ExprKind::Literal(Literal::String("all rows".to_owned()));
    let key = ast::Expr { kind, args: Vec::new(), position: Default::default() };
    (aggregates && query.emit.is_some() && query.group_by.is_empty())
        .then(|| Query { group_by: vec![key], ..query.clone() })
}

impl Planner<'_> {
    /// `used` tells which of the source's columns and pseudo columns the query reads.
    pub(super) fn input(&self, source: &Collection, used: &[bool], bounds: Bounds) -> Input {
        let writer = self.catalog.materializer(&source.name);
        Input {
            source: source.clone(),
            has_own_times: writer.is_some_and(|it| it.plan.sink.is_some() && !it.plan.is_view()),
            bounds,
            reads_positions: used[source.columns.len()..][1..3].contains(&true),
            index: None,
            has_state: source.kind == CollectionKind::Table
                && writer.map_or_else(
                    || self.catalog.has_copied_table(&source.name),
                    |it| it.plan.serves_pull_queries(),
                ),
        }
    }

    fn inputs(
        &self,
        pipeline: &Pipeline,
        subqueries: &[Option<Vec<Select>>],
        filter: Option<&Expr>,
    ) -> Vec<Input> {
        let joined = pipeline.steps.iter().filter_map(|step| {
            if let Step::Join(join) = step { Some((&join.right, join.left_width)) } else { None }
        });
        let mut inputs = Vec::new();
        for ((Pipeline { source, used, .. }, offset), subquery) in
            joined.chain([(pipeline, 0)]).zip(subqueries)
        {
            match subquery {
                Some(branches) => {
                    inputs.extend(branches.iter().flat_map(|branch| branch.inputs.clone()))
                }
                None => {
                    let bounds = Bounds::new(source, offset, filter, self.host);
                    inputs.push(self.input(source, used, bounds));
                }
            }
        }
        inputs
    }

    /// A column of a query's result, as it is returned or written.
    pub(super) fn result(&self, value: Expr) -> Expr {
        if self.dialect() == Dialect::Postgres { as_result(value) } else { value }
    }

    pub(super) fn select(&self, query: &Query) -> Result<Select> {
        let mode = if query.emit.is_some() { Mode::Push } else { Mode::History };
        let query::QueryBody { mut flow, items, result_types, order, filter } =
            self.shape(with_one_group(query).as_ref().unwrap_or(query), mode, &BTreeSet::new())?;

        if let Some(item) = items.iter().find(|item| item.expr.ty.contains(&|ty| *ty == Type::Null))
        {
            return Err(Error::at(
                item.position,
                format!("{} has no type. Use CAST(NULL AS type).", item.expr),
            ));
        } else if let Some((key, _)) = order.iter().find(|(key, _)| {
            let sorted = match key.expr.op {
                Op::Postgres(Function::ArrayKey) => &key.expr.args[0],
                _ => keyed_text(&key.expr).unwrap_or(&key.expr),
            };
            query.distinct && items.iter().all(|it| it.expr != *sorted)
        }) {
            return Err(Error::at(
                key.position,
                "With DISTINCT, ORDER BY can use only the selected columns.",
            ));
        }

        let key_parts = items.iter().map(|item| {
            let bound = flow.scope.entry(&item.expr).filter(|entry| entry.origin == Origin::Window);
            let bound = bound.map(|entry| {
                if entry.name == WINDOWSTART { KeyPart::WindowStart } else { KeyPart::WindowEnd }
            });
            flow.keys
                .iter()
                .position(|key| key.names.contains(&item.expr))
                .map(KeyPart::Column)
                .or(bound)
        });
        let key_parts: Vec<_> = key_parts.collect();
        let has_key =
            flow.keys.iter().all(|key| items.iter().any(|it| key.names.contains(&it.expr)));
        let columns =
            items.iter().zip(result_types).map(|(item, ty)| Field::new(&item.name, ty)).collect();

        let (sort_keys, order): (Vec<_>, Vec<_>) = order.into_iter().unzip();
        let sorted_text: Vec<_> = sort_keys.iter().filter_map(|it| text_column(&it.expr)).collect();
        let results = items.into_iter().map(|item| self.result(item.expr));
        let exprs = results.chain(sort_keys.into_iter().map(|key| key.expr));
        let mut pipeline = query::finish(flow.pipeline, exprs.collect());
        if mode == Mode::Push {
            pipeline.require_grace()?;
            volatile::prepare_push(&mut pipeline);
        }

        flow.subqueries.rotate_left(1);
        // After the subquery of a push query, WHERE does not read the columns of a source.
        let source_filter = filter.filter(|_| mode == Mode::History || !query.has_subquery());
        let inputs = self.inputs(&pipeline, &flow.subqueries, source_filter.as_ref());
        self.warn_of_mixed_offsets(&pipeline, &inputs);
        self.warn_of_text_order(sorted_text, &pipeline, inputs.iter().map(|it| &it.source));

        Ok(Select {
            cache_bytes: 0,
            offset: query.offset,
            is_provisional: false,
            columns,
            key_columns: (0..key_parts.len())
                .filter(|index| flow.kind == CollectionKind::Table && key_parts[*index].is_some())
                .collect(),
            is_push: mode == Mode::Push,
            is_table: flow.kind == CollectionKind::Table,
            limit: query.limit,
            inputs,
            subqueries: flow.subqueries,
            pipeline,
            order,
            distinct: query.distinct,
            key_parts,
            lacks_key: flow.kind == CollectionKind::Table && flow.window.is_none() && !has_key,
            is_windowed: flow.window.is_some(),
            has_planning_time: false,
            spellings: Vec::new(),
            declared_types: Vec::new(),
            uses: BTreeSet::new(),
            dialect: self.dialect(),
        })
    }
}

impl fmt::Display for Select {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Steps(self).fmt(f)?;

        for input in self.inputs.iter().filter(|_| !self.is_push) {
            let name = &input.source.name;
            match input.lookup_count() {
                Some(1) => writeln!(f, "Access to {name}: lookup of 1 key")?,
                Some(count) => writeln!(f, "Access to {name}: lookup of {count} keys")?,
                None if let Some(index) = &input.index => writeln!(f, "Access to {name}: {index}")?,
                None => writeln!(f, "Access to {name}: scan")?,
            }
        }
        Ok(())
    }
}

/// Explains the steps of a query or of one of its subqueries.
struct Steps<'a>(&'a Select);

impl fmt::Display for Steps<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Steps(select) = self;
        for branch in select.subqueries.iter().flatten().flatten() {
            writeln!(f, "Subquery")?;
            Steps(branch).to_string().lines().try_for_each(|line| writeln!(f, "    {line}"))?;
        }
        select.pipeline.explain(f, "")?;
        if select.distinct {
            writeln!(f, "Remove duplicates")?;
        }
        if !select.order.is_empty() {
            writeln!(f, "Sort by the last {} of these", select.order.len())?;
        }
        if select.offset > 0 {
            writeln!(f, "Skip {} rows", select.offset)?;
        }
        select.limit.iter().try_for_each(|limit| writeln!(f, "Stop after {limit} rows"))
    }
}
