//! Plans the parts of a SELECT that apply to the result of its FROM clause, for persistent, push
//! and history (bounded) queries.

use std::collections::BTreeSet;

use super::analyzer::Analyzer;
use super::from::{Flow, KeyColumn, internal_encoding};
use super::projection::{self, Item};
use super::pushdown::push_down;
use super::row_number::{check_limits, is_row_number};
use super::{Planner, parity};
use crate::aggregation::Aggregation;
use crate::ast::{self, Comparison, Direction, Emit, ExprKind, Literal, Query, WindowShape};
use crate::builtins::{self, Body};
use crate::collection::{CollectionKind, KeyWindow};
use crate::dialect::Dialect;
use crate::error::{Error, Position, Result};
use crate::expr::scope::{Entry, Origin, Scope, WINDOWEND, WINDOWSTART};
use crate::expr::{Expr, Op};
use crate::plan::{Aggregate, Pipeline, Step};
use crate::types::Type;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    Persistent,
    Push,
    /// A bounded query, such as a pull query, which finishes when it has read its input to the end.
    History,
}

/// A query planned up to its projection. The expressions are evaluated on the output row of the
/// last step.
pub(super) struct QueryBody {
    pub flow: Flow,
    pub items: Vec<Item>,
    /// The type of each item in the result of a SELECT.
    pub result_types: Vec<Type>,
    pub order: Vec<(Item, Direction)>,
    /// The condition of WHERE, over the joined row.
    pub filter: Option<Expr>,
}

/// A temporary column index for the window start and end of a windowed query. It is replaced with
/// the real indexes when the aggregation is planned.
const QUERY_WINDOW: usize = usize::MAX - 1;

/// Defines the columns WINDOWSTART and WINDOWEND, at the row positions `index` and `index + 1`.
fn window_bounds(index: usize, origin: Origin) -> [Entry; 2] {
    [(WINDOWSTART, index), (WINDOWEND, index + 1)].map(|(name, index)| Entry {
        source: String::new(),
        name: name.to_owned(),
        origin,
        expr: Expr::column(index, name, Type::BigInt),
    })
}

fn body(expr: &Expr) -> Option<Body> {
    if let Op::Call(name) = &expr.op {
        builtins::find(name).map(|function| function.body)
    } else {
        None
    }
}

fn is_aggregate(expr: &Expr) -> bool {
    matches!(body(expr), Some(Body::Aggregate(_)))
}

fn is_table_function(expr: &Expr) -> bool {
    matches!(body(expr), Some(Body::Table(_)))
}

/// Whether an expression is computed by a step of its own.
fn is_lifted(expr: &Expr) -> bool {
    is_aggregate(expr) || is_table_function(expr) || is_row_number(expr)
}

/// Rejects an expression, such as an aggregate, that is allowed only in SELECT and HAVING.
pub(crate) fn check_scalar(expr: Expr, place: &str) -> Result<Expr> {
    let is_bound = |expr: &Expr| expr.as_column().is_some_and(|index| index >= QUERY_WINDOW);
    match expr.find(&|it| is_lifted(it) || is_bound(it)) {
        Some(found) if is_aggregate(found) && place == "WHERE" => {
            Err(Error::new(format!("{found} cannot be used in WHERE. Use HAVING.")))
        }
        Some(found) => Err(Error::new(format!("{found} cannot be used in {place}."))),
        None => Ok(expr),
    }
}

/// Rejects aggregates, table functions and the query's window bounds in a call's arguments.
fn check_arguments(call: &Expr) -> Result<()> {
    let Op::Call(name) = &call.op else { return Ok(()) };
    call.args.iter().try_for_each(|arg| {
        check_scalar(arg.clone(), &format!("the arguments of {name}")).map(drop)
    })
}

fn check_outside_lambdas(Item { expr, position, .. }: &Item) -> Result<()> {
    let has_lifted = |lambda: &Expr| lambda.find(&is_lifted).is_some();
    let is_wrong = |it: &Expr| {
        let first_lambda = 1 + usize::from(matches!(&it.op, Op::Call(name) if name == "REDUCE"));
        matches!(body(it), Some(Body::Lambda)) && it.args[first_lambda..].iter().any(has_lifted)
    };
    expr.find(&is_wrong).map_or(Ok(()), |_| {
        let message = "A lambda cannot contain an aggregate, a table function or ROW_NUMBER.";
        Err(Error::at(*position, message))
    })
}

fn check_clauses(query: &Query, mode: Mode) -> Result<()> {
    // The parser gives a UNION a DISTINCT. It is refused later, under its own name.
    let is_union = query.from.subquery.as_ref().is_some_and(|branches| branches.len() > 1);
    let rules = [
        (query.offset > 0 && mode != Mode::History, "A continuous query has no OFFSET."),
        (
            query.distinct && !is_union && mode != Mode::History,
            "A continuous query has no DISTINCT. Use GROUP BY.",
        ),
        (
            !query.order_by.is_empty() && mode != Mode::History,
            "A continuous query has no end, so it cannot have ORDER BY.",
        ),
        (
            query.limit.is_some() && mode == Mode::Persistent,
            "A persistent query cannot have a LIMIT.",
        ),
        (
            !query.partition_by.is_empty() && !query.group_by.is_empty(),
            "GROUP BY sets the key, so PARTITION BY cannot follow it.",
        ),
        (
            query.emit == Some(Emit::Final) && query.window.is_none(),
            "EMIT FINAL needs a WINDOW, whose end makes a result final.",
        ),
        (
            query.window.is_some() && query.group_by.is_empty() && mode != Mode::History,
            "WINDOW needs GROUP BY.",
        ),
    ];

    rules
        .iter()
        .find(|(is_broken, _)| *is_broken)
        .map_or(Ok(()), |(_, message)| Err(Error::new(*message)))
}

/// Refuses to tell texts apart by their bytes that are equal in their database.
fn check_equality(analyzer: &Analyzer<'_>, groups: &[Item], distinct: &[Item]) -> Result<()> {
    let groups = groups.iter().map(|key| (key, "GROUP BY"));
    groups.chain(distinct.iter().map(|key| (key, "DISTINCT"))).try_for_each(|(key, clause)| {
        let exact = analyzer.require_exact(std::slice::from_ref(&key.expr), clause);
        exact.map_err(|error| error.or_at(key.position))
    })
}

/// The result column to which a name or a number in GROUP BY or ORDER BY refers.
fn selected<'a>(expr: &ast::Expr, items: &'a [Item]) -> Result<Option<&'a Item>> {
    match &expr.kind {
        ExprKind::Column { source: None, name } => {
            let mut found = items.iter().filter(|item| item.name == *name);
            let first = found.next();
            match found.any(|other| first.is_some_and(|it| it.expr != other.expr)) {
                true => {
                    Err(Error::at(expr.position, format!("SELECT has several columns {name}.")))
                }
                false => Ok(first),
            }
        }
        ExprKind::Literal(Literal::Integer(number)) => {
            let item =
                usize::try_from(*number).ok().and_then(|number| items.get(number.checked_sub(1)?));
            item.map(Some).ok_or_else(|| {
                Error::at(expr.position, format!("The result has no column number {number}."))
            })
        }
        _ => Ok(None),
    }
}

impl Planner<'_> {
    pub(super) fn shape(
        &self,
        query: &Query,
        mode: Mode,
        unhashed_topics: &BTreeSet<String>,
    ) -> Result<QueryBody> {
        let shaped = self.shape_part(query, mode, unhashed_topics, false)?;
        if mode != Mode::History {
            check_limits(&shaped.flow.pipeline)?;
        }
        Ok(shaped)
    }

    /// Plans a whole query, or with `is_nested` the subquery of a continuous one.
    pub(super) fn shape_part(
        &self,
        query: &Query,
        mode: Mode,
        unhashed_topics: &BTreeSet<String>,
        is_nested: bool,
    ) -> Result<QueryBody> {
        check_clauses(query, mode)?;

        let mut flow = self.from(query, mode, unhashed_topics, is_nested)?;
        let input = flow.scope.clone();
        let scalar = |expr: &ast::Expr, place: &str| {
            let mut analyzer = self.analyzer(&input);
            let typed = if place == "WHERE" {
                analyzer.condition(expr, place)
            } else {
                analyzer.expr(expr)
            };
            check_scalar(typed?, place).map_err(|error| error.or_at(expr.position))
        };

        let filter = query.filter.as_ref().map(|filter| scalar(filter, "WHERE")).transpose()?;
        if let Some(filter) = &filter {
            self.filter(&mut flow, filter, query, mode);
        }

        let new_keys = query
            .partition_by
            .iter()
            .map(|key| scalar(key, "PARTITION BY"))
            .collect::<Result<Vec<_>>>()?;
        if query.window.is_some() {
            flow.scope.entries.extend(window_bounds(QUERY_WINDOW, Origin::QueryWindow));
        }
        let scope = flow.scope.clone();
        let has_new_keys = !new_keys.is_empty();
        let removes_key = matches!(&new_keys[..], [only] if only.ty == Type::Null);
        let new_keys = if removes_key { Vec::new() } else { new_keys };

        let analyzer = &mut self.analyzer(&scope);
        analyzer.widens_sums = mode == Mode::History;
        let follows_views = mode == Mode::History && self.dialect() == Dialect::Postgres;
        let keys = has_new_keys.then_some(&new_keys[..]);
        let items = projection::items(&query.items, &flow, keys, (mode, follows_views), analyzer)?;
        let result_type = |it: &Item| {
            if follows_views { parity::result_type(&it.expr) } else { it.expr.ty.clone() }
        };
        let result_types = items.iter().map(result_type).collect();

        let item = |expr, position| Item { name: String::new(), expr, position };
        analyzer.aliases =
            items.iter().map(|item| (item.name.clone(), item.expr.clone())).collect();
        let (mut order, mut groups) = (Vec::new(), Vec::new());
        for (expr, direction) in &query.order_by {
            let typed = selected(expr, &items)?
                .map_or_else(|| analyzer.expr(expr), |item| Ok(item.expr.clone()))?;
            order.push((item(analyzer.sort_key(typed)?, expr.position), *direction));
        }

        for key in &query.group_by {
            let is_column =
                matches!(&key.kind, ExprKind::Column { name, .. } if input.has_name(name));
            let named =
                if mode == Mode::History && !is_column { selected(key, &items)? } else { None };
            groups.push(item(
                named.map_or_else(
                    || scalar(key, "GROUP BY"),
                    |it| check_scalar(it.expr.clone(), "GROUP BY"),
                )?,
                key.position,
            ));
        }

        check_equality(analyzer, &groups, if query.distinct { &items } else { &[] })?;

        let having = query
            .having
            .as_ref()
            .map(|it| analyzer.condition(it, "HAVING").map(|typed| item(typed, it.position)))
            .transpose()?;

        let mut shaped = QueryBody { flow, items, result_types, order, filter };
        shaped.outputs().try_for_each(|item| check_outside_lambdas(item))?;

        let has_aggregate = shaped.outputs().any(|item| item.expr.find(&is_aggregate).is_some());
        if has_aggregate || having.is_some() || !groups.is_empty() || query.window.is_some() {
            let drops = is_nested || self.drops_empty_groups(&groups, mode);
            let having =
                if drops { without_empty_groups(having, shaped.flow.kind) } else { having };
            self.aggregate(&mut shaped, query, groups, having, mode)?;
        } else {
            shaped.explode()?;
            if has_new_keys && mode != Mode::History {
                shaped.partition_by(new_keys, &input, query.partition_by[0].position)?;
            }
        }
        shaped.number_rows(mode, self.dialect())?;
        Ok(shaped)
    }

    /// A total, which has a constant key, stays without rows.
    fn drops_empty_groups(&self, groups: &[Item], mode: Mode) -> bool {
        self.dialect() == Dialect::Postgres
            && mode != Mode::History
            && groups.iter().any(|key| !key.expr.columns().is_empty())
    }

    /// Adds the step of WHERE, and applies the condition early where that saves state.
    fn filter(&self, flow: &mut Flow, condition: &Expr, query: &Query, mode: Mode) {
        if query.joins.is_empty() {
            flow.limit_row_number(condition, self.host);
        } else if mode == Mode::Persistent && !query.has_subquery() {
            push_down(&mut flow.pipeline, condition);
        }
        flow.pipeline.steps.push(Step::Filter(condition.clone()));
    }

    fn aggregate(
        &self,
        shaped: &mut QueryBody,
        query: &Query,
        groups: Vec<Item>,
        mut having: Option<Item>,
        mode: Mode,
    ) -> Result<()> {
        check_keys(&groups, "GROUP BY", mode)?;
        if let Some(having) = having.as_ref().filter(|it| it.expr.find(&is_row_number).is_some()) {
            return Err(Error::at(having.position, "ROW_NUMBER() cannot be used in HAVING."));
        }

        let has_standard_values = self.dialect() == Dialect::Postgres;
        let mut lifter = AggregateRewriter {
            keys: groups.into_iter().map(|key| key.expr).collect(),
            calls: Vec::new(),
            has_null_results: has_standard_values || mode == Mode::History,
        };

        // Rewrite in two passes. The first only collects the aggregate calls, because the window
        // bounds come after them in the row, so their column positions depend on the count.
        for is_second_pass in [false, true] {
            for item in shaped.outputs().chain(&mut having) {
                let lifted = item
                    .expr
                    .rewrite(&mut |expr| lifter.lift(expr))
                    .map_err(|error| error.or_at(item.position))?;
                if is_second_pass {
                    item.expr = lifted;
                }
            }
        }

        let (AggregateRewriter { keys, calls, .. }, flow) = (lifter, &mut shaped.flow);
        let of_table = flow.kind == CollectionKind::Table && mode != Mode::History;
        let mut aggregate = Aggregate {
            keys,
            calls,
            window: query.window,
            emit_final: query.emit == Some(Emit::Final),
            of_table,
            has_standard_values,
        };
        if has_standard_values
            && flow.kind == CollectionKind::Table
            && flow.pipeline.joins().next().is_none()
            && mode == Mode::History
            && aggregate.selects_by_position()
        {
            return Err(Error::new(
                "The rows of a table have no order for LATEST_BY_OFFSET or EARLIEST_BY_OFFSET. Use \
                 MAX_BY(x, ROWTIME) or MIN_BY(x, ROWTIME), or one with a column of your own.",
            ));
        } else if mode != Mode::History {
            check_continuous(
                &aggregate,
                &Aggregation::continuous(&aggregate, self.host, usize::MAX)?,
            )?;
        }

        if of_table {
            if aggregate.extremes().next().is_some() {
                flow.pipeline.steps.push(separate_arguments(&mut aggregate));
            }
            (flow.partitioned_by, flow.fixed_by) = (Some(internal_encoding(None)), None);
        } else if mode != Mode::History {
            let own = flow
                .partitioned_by
                .clone()
                .filter(|own| own.window.is_none() && flow.is_keyed_by(&aggregate.keys));
            flow.partition(
                &aggregate.keys,
                &aggregate.keys,
                &own.unwrap_or(internal_encoding(None)),
            );
        }

        let column = |(index, key): (usize, &Expr)| {
            KeyColumn::of(&Expr::column(index, key.to_string(), key.ty.clone()))
        };
        (flow.keys, flow.kind) =
            (aggregate.keys.iter().enumerate().map(column).collect(), CollectionKind::Table);
        flow.window = query.window.map(|window| match window.shape {
            WindowShape::Tumbling { size_ms } => KeyWindow::Tumbling { size_ms },
            WindowShape::Hopping { size_ms, .. } => KeyWindow::Hopping { size_ms },
            WindowShape::Session { .. } => KeyWindow::Session,
        });
        let bounds = window_bounds(aggregate.keys.len() + aggregate.calls.len(), Origin::Window);
        flow.scope = Scope { entries: bounds.into(), ..Scope::default() };

        flow.pipeline.steps.push(Step::Aggregate(Box::new(aggregate)));
        flow.pipeline.steps.extend(having.map(|having| Step::Filter(having.expr)));
        Ok(())
    }
}

/// Gives each key and argument of an aggregation a column, and returns the step that computes them.
/// The argument of a MIN or MAX shares its column with no other, because the runtime replaces it.
pub(super) fn separate_arguments(aggregate: &mut Aggregate) -> Step {
    let mut columns = Vec::new();
    let mut append = |expr: &Expr| {
        columns.push(expr.clone());
        Expr::column(columns.len() - 1, expr.to_string(), expr.ty.clone())
    };
    aggregate.keys.iter_mut().for_each(|key| *key = append(key));

    let mut shared = Vec::<(Expr, Expr)>::new();
    for call in &mut aggregate.calls {
        let is_extreme = call.is_call_of(&["MIN", "MAX"]);
        for argument in &mut call.args {
            let known = shared.iter().find(|(expr, _)| !is_extreme && expr == argument);
            let column = known.map_or_else(|| append(argument), |(_, column)| column.clone());
            let expr = std::mem::replace(argument, column.clone());
            shared.extend((!is_extreme).then_some((expr, column)));
        }
    }
    Step::Project(columns)
}

/// Extends HAVING, so that it rejects a table's group that has lost its last row. With ksqlDB's
/// dialect, the outermost query keeps such a group.
fn without_empty_groups(having: Option<Item>, input: CollectionKind) -> Option<Item> {
    if input == CollectionKind::Stream {
        return having;
    }

    let count = Expr::new(Op::Call("COUNT".to_owned()), Type::BigInt, Vec::new());
    let zero = Expr::literal(Literal::BigInt(0), Type::BigInt);
    let has_rows = Expr::new(Op::Compare(Comparison::Greater), Type::Boolean, vec![count, zero]);

    Some(match having {
        Some(it) => Item { expr: Expr::new(Op::And, Type::Boolean, vec![has_rows, it.expr]), ..it },
        None => Item { name: String::new(), expr: has_rows, position: Position::default() },
    })
}

fn check_keys(keys: &[Item], clause: &str, mode: Mode) -> Result<()> {
    for (index, Item { expr, position, .. }) in keys.iter().enumerate() {
        let problem = if keys[..index].iter().any(|other| other.expr == *expr) {
            "is there twice"
        } else if expr.ty == Type::Null {
            "has no type"
        } else if mode != Mode::History && expr.ty.contains(&|ty| matches!(ty, Type::Map(..))) {
            "cannot be a key, because a map has no fixed order"
        } else {
            continue;
        };
        return Err(Error::at(*position, format!("{expr} in {clause} {problem}.")));
    }
    Ok(())
}

fn check_continuous(aggregate: &Aggregate, compiled: &Aggregation) -> Result<()> {
    let needed_ms = |window: ast::Window| window.shape.length_ms() + window.grace_ms.unwrap_or(0);
    let message =
        match (aggregate.window, compiled.first_irreversible().filter(|_| aggregate.of_table)) {
            _ if aggregate.keys.is_empty() => {
                "An aggregate in a continuous query needs GROUP BY. For one total, select and \
                 group by a constant."
                    .to_owned()
            }
            _ if aggregate.calls.is_empty() => {
                "GROUP BY needs an aggregate function, such as COUNT(*), in SELECT or HAVING."
                    .to_owned()
            }
            (Some(_), _) if aggregate.of_table => {
                "A table cannot be aggregated in windows. Read its topic as a stream.".to_owned()
            }
            (_, Some(index)) => format!(
                "{} cannot aggregate a table, because it cannot take an updated row out again.",
                aggregate.calls[index]
            ),
            (Some(window), _) if window.retention_ms.is_some_and(|ms| ms < needed_ms(window)) => {
                "RETENTION must be at least the size of the window plus its GRACE PERIOD."
                    .to_owned()
            }
            _ => return Ok(()),
        };
    Err(Error::new(message))
}

/// Rewrites expressions over the input of an aggregation into ones over its result.
struct AggregateRewriter {
    keys: Vec<Expr>,
    calls: Vec<Expr>,
    has_null_results: bool,
}

impl AggregateRewriter {
    fn lift(&mut self, expr: &Expr) -> Result<Option<Expr>> {
        if let Some(index) = self.keys.iter().position(|key| key == expr) {
            return Ok(Some(Expr::column(index, expr.to_string(), expr.ty.clone())));
        }
        match &expr.op {
            Op::Column(index @ QUERY_WINDOW.., name) => Ok(Some(Expr::column(
                self.keys.len() + self.calls.len() + (index - QUERY_WINDOW),
                name,
                Type::BigInt,
            ))),
            Op::Column(..) => Err(Error::new(format!(
                "{expr} is neither in GROUP BY nor inside an aggregate function."
            ))),
            Op::Call(name) if is_aggregate(expr) => {
                check_arguments(expr)?;
                Ok(Some(if self.has_null_results {
                    self.with_standard_null_result(name, expr)
                } else {
                    self.result(expr.clone())
                }))
            }
            _ if is_table_function(expr) => {
                Err(Error::new(format!("{expr} cannot be used in a query that aggregates.")))
            }
            _ => Ok(None),
        }
    }

    fn result(&mut self, call: Expr) -> Expr {
        let label = call.to_string();
        let ty = call.ty.clone();
        let index = self.calls.iter().position(|known| *known == call).unwrap_or_else(|| {
            self.calls.push(call);
            self.calls.len() - 1
        });
        Expr::column(self.keys.len() + index, label, ty)
    }

    /// Rewrites SUM, AVG and the variances to return NULL if they have too few input values. Only a
    /// continuous query with ksqlDB's dialect has 0 instead.
    fn with_standard_null_result(&mut self, name: &str, call: &Expr) -> Expr {
        let (name, least) = match name {
            "SUM" | "AVG" | "STDDEV_POP" | "VAR_POP" => (name, 1),
            "VAR_SAMP" => (name, 2),
            "STDDEV_SAMP" | "STDDEV_SAMPLE" => ("STDDEV_SAMPLE", 2),
            _ => return self.result(call.clone()),
        };
        let value = self.result(Expr { op: Op::Call(name.to_owned()), ..call.clone() });
        let count =
            self.result(Expr::new(Op::Call("COUNT".to_owned()), Type::BigInt, call.args.clone()));
        let least = Expr::literal(Literal::BigInt(least), Type::BigInt);
        let is_enough =
            Expr::new(Op::Compare(Comparison::GreaterOrEqual), Type::Boolean, vec![count, least]);
        Expr::new(
            Op::Case { has_operand: false },
            call.ty.clone(),
            vec![is_enough, value, Expr::literal(Literal::Null, call.ty.clone())],
        )
    }
}

impl QueryBody {
    pub fn outputs(&mut self) -> impl Iterator<Item = &mut Item> {
        self.items.iter_mut().chain(self.order.iter_mut().map(|(item, _)| item))
    }

    fn explode(&mut self) -> Result<()> {
        let width = self.flow.width;
        let is_table = self.flow.kind == CollectionKind::Table;
        let mut calls = Vec::<Expr>::new();
        for item in self.outputs() {
            let mut lift = |expr: &Expr| {
                if !is_table_function(expr) {
                    return Ok(None);
                } else if is_table {
                    return Err(Error::new(format!(
                        "{expr} makes several rows of one, so it cannot read a table."
                    )));
                }
                check_arguments(expr)?;
                calls.push(expr.clone());
                Ok(Some(Expr::column(width + calls.len() - 1, expr.to_string(), expr.ty.clone())))
            };
            item.expr = item.expr.rewrite(&mut lift).map_err(|error| error.or_at(item.position))?;
        }
        self.flow.pipeline.steps.extend((!calls.is_empty()).then_some(Step::Explode(calls)));
        Ok(())
    }

    fn partition_by(&mut self, keys: Vec<Expr>, input: &Scope, position: Position) -> Result<()> {
        let flow = &mut self.flow;
        if flow.kind == CollectionKind::Table {
            return Err(Error::at(
                position,
                "A table keeps its PRIMARY KEY. Use GROUP BY, or read its topic as a stream.",
            ));
        }
        let items: Vec<Item> = keys
            .iter()
            .map(|key| Item { name: String::new(), expr: key.clone(), position })
            .collect();
        check_keys(&items, "PARTITION BY", Mode::Push)?;
        let in_key = |index| {
            let is_single = input.sources.len() == 1;
            flow.keys.iter().position(|key| {
                is_single && key.equal.iter().any(|it| it.as_column() == Some(index))
            })
        };
        let from_key = keys.iter().map(|key| key.moved(in_key)).collect();
        flow.window = flow.window.filter(|_| !keys.is_empty());
        flow.keys = keys.iter().map(KeyColumn::of).collect();
        flow.pipeline.steps.push(Step::PartitionBy { keys, from_key });
        Ok(())
    }
}

/// Adds the projection, and marks the columns of each source that any step reads.
pub(super) fn finish(mut pipeline: Pipeline, columns: Vec<Expr>) -> Pipeline {
    pipeline.steps.push(Step::Project(columns));
    super::usage::mark_used_columns(&mut pipeline);
    pipeline
}
