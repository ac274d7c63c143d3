//! Query plans, each a sequence of steps over rows. Plans are stored, so that a query runs
//! unchanged after a server upgrade.
//!
//! A row read from a stream or table has the columns of [`Collection::row_columns`], followed by the
//! pseudo columns. Each plan step documents the columns that it outputs. The record key is passed
//! alongside the row, which also has a copy of the key columns.

pub(crate) mod clock;
mod compared;
mod differences;
mod format;
mod grace;
pub(crate) mod index;
mod rank;
pub(crate) mod view;

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ast::{JoinKind, Window, Within};
use crate::collection::{Collection, CollectionKind, ColumnRole, KeyWindow};
use crate::dialect::Dialect;
use crate::expr::{Expr, Op, joined};
use crate::format::FormatSpec;
use crate::temporal::DAY_MS;
use crate::types::{Field, Type};
pub(crate) use compared::ComparedColumns;
pub use format::PlanFormat;
pub(crate) use grace::{former_open_ms, grace_ms};
pub(crate) use rank::Rank;

/// The plan of a persistent query. `Display` explains it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The query's source and steps. The last step produces the value columns of the sink.
    #[serde(rename = "pipeline_v2")]
    pub(crate) pipeline: Pipeline,
    /// The stream or table that the query writes; `None` for the query that materializes a SOURCE
    /// table.
    pub sink: Option<Collection>,
    pub(crate) options: Options,
}

/// The options that a replacement of the query must keep, because its internal topics depend on
/// them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Options {
    /// The topic that gets the results instead of the sink's, while a view's next query is built.
    #[serde(skip)]
    pub staging_topic: Option<String>,
    #[serde(flatten)]
    pub format: PlanFormat,
    /// The partition count of the repartition topics. It is fixed, so that partitions can be added
    /// to the source topics.
    pub partitions: Option<i32>,
    /// The source topics whose records are not assumed to be partitioned by the hash of their key.
    pub unhashed_topics: BTreeSet<String>,
    /// Whether this query replaced one with a different filter. The sink table may then contain
    /// rows that the new filter rejects, so each rejected update is written as a tombstone.
    pub has_replaced_filter: bool,
    /// The sink topic's RETENTION_MS. It also sets the window store's retention if the WINDOW
    /// clause has no RETENTION.
    pub retention_ms: Option<i64>,
    /// The source topics that other queries wrote when this one was created. Their event time is
    /// derived from those queries' progress.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub followed_topics: BTreeSet<String>,
    /// The followed topics with records that an outer join of streams has delayed. For them a joined
    /// table keeps its earlier rows, and collected values keep their positions.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub delayed_topics: BTreeSet<String>,
    /// The time of the query's creation, if stream records up to it are joined with the rows that
    /// their tables had then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backfill_until_ms: Option<i64>,
    /// Whether grouped rows come from an outer join of tables, which gives a row NULLs until its
    /// partner arrives. With ksqlDB's dialect, the query then counts the rows that have no group at
    /// present.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub counts_ungrouped_rows: bool,
    /// Whether the steps have PostgreSQL's dialect. Formats 1 to 4 had only ksqlDB's.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_standard_values: bool,
    /// Whether a key of several columns can have NULLs. The state of a query without this lacks
    /// those groups. It implies standard values, and so their format.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_null_groups: bool,
    /// Whether a view takes every row that a source does, and stores only what it computes from its
    /// inputs. The state of another view has its inputs' rows, and counts those above 1 MiB as failures.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_large_rows: bool,
    /// Whether the tasks of a partitioned view tell each other of its failures, so that it can hold
    /// its results back. It implies large rows, and so their format.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sends_holds: bool,
}

impl Options {
    pub(crate) fn max_view_row_bytes(&self) -> usize {
        use crate::limits::{MAX_SMALL_VIEW_ROW_BYTES, MAX_VIEW_ROW_BYTES};
        if self.has_large_rows { MAX_VIEW_ROW_BYTES } else { MAX_SMALL_VIEW_ROW_BYTES }
    }
}

/// The choices that can differ between two starts of a query, because its topics and stores do not
/// depend on them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tuning {
    /// Whether a table is written with every version of each row, in the order of its sources.
    /// See [`Links::keeps_versions`](crate::Links::keeps_versions).
    pub keeps_versions: bool,
    /// Whether the windows of an idle partition close even if the query has no repartition.
    pub closes_idle_partitions: bool,
    /// Whether a view holds its results back while it cannot compute a row. A release before format
    /// 5 would lose them, and so would a later start without this.
    pub holds_results: bool,
    /// For how long the topics of the query's tables keep a tombstone, and so the query the position
    /// of a deleted row.
    pub tombstone_life_ms: i64,
}

/// Part of a query plan: a source stream or table, and the sequence of operations, such as filters
/// and joins, applied to its rows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Pipeline {
    pub source: Collection,
    /// For each column of the row, whether a step of the query reads it. Unused columns are NULL,
    /// which keeps stored rows small.
    pub used: Vec<bool>,
    pub steps: Vec<Step>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Step {
    Filter(Expr),
    /// Expands each row into one row per result of these table functions, such as EXPLODE,
    /// appending a column for each function.
    Explode(Vec<Expr>),
    /// PARTITION BY: computes a new record key from `keys`. For a tombstone, `from_key` computes
    /// those key columns that depend only on the old key.
    PartitionBy {
        keys: Vec<Expr>,
        from_key: Vec<Option<Expr>>,
    },
    /// Repartitions the rows by their existing key, or by the new key that the `keys` expressions
    /// compute.
    Repartition {
        keys: Option<Vec<Expr>>,
        encoding: KeyEncoding,
    },
    /// Keeps the last row of each key.
    ToTable,
    /// Converts the rows to a table of the latest row per key. A row that fails the filter
    /// condition acts as a tombstone for its key.
    ToFilteredTable(Expr),
    /// A join. Its output row is the left row, the right row and the join key.
    Join(Box<Join>),
    /// An aggregation. Its output row is the group keys, the aggregate results, and the window's
    /// start and end.
    Aggregate(Box<Aggregate>),
    Project(Vec<Expr>),
    /// ROW_NUMBER. Its output row is the input row and its number.
    Rank(Rank),
    /// Stores the table of a subquery again, partitioned by another encoding of its key.
    RepartitionTable(KeyEncoding),
    View(Box<view::View>),
}

/// The serialization of a key in state stores and repartition topics. The hash of the serialized
/// key selects the partition, so both sides of a join must use the same encoding.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeyEncoding {
    /// The key format and columns of a topic; `None` for the internal format.
    pub format: Option<(FormatSpec, Vec<Field>)>,
    pub window: Option<KeyWindow>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Join {
    pub kind: JoinKind,
    pub method: JoinMethod,
    pub right: Pipeline,
    pub left_width: usize,
    /// The join key expressions of each side, evaluated on that side's row. A continuous query has
    /// one for each side.
    pub left_keys: Vec<Expr>,
    pub right_keys: Vec<Expr>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum JoinMethod {
    Streams(Within),
    StreamTable,
    Tables,
    ForeignKey,
    /// The in-memory join of a history query. The condition is evaluated on the joined row.
    InMemory {
        within: Option<Within>,
        condition: Option<Expr>,
    },
}

impl Join {
    /// What a history query tests on the joined row, beside the keys.
    pub fn condition(&self) -> Option<&Expr> {
        match &self.method {
            JoinMethod::InMemory { condition, .. } => condition.as_ref(),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Aggregate {
    pub keys: Vec<Expr>,
    pub calls: Vec<Expr>,
    pub window: Option<Window>,
    pub emit_final: bool,
    /// Whether the aggregation's input is a table. Each update must then also subtract the old row
    /// from its group.
    pub of_table: bool,
    /// Whether it has PostgreSQL's dialect, in which no function leaves out or estimates values.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_standard_values: bool,
}

impl Step {
    /// Whether the step computes its rows from groups of rows.
    pub fn groups(&self) -> bool {
        matches!(self, Step::Aggregate(_) | Step::Rank(_))
    }
}

impl Join {
    /// Whether a record without a partner is emitted only when its window has closed.
    pub fn delays_records(&self) -> bool {
        self.kind != JoinKind::Inner
            && matches!(self.method, JoinMethod::Streams(Within { grace_ms: Some(_), .. }))
    }

    /// Whether a record is emitted alone if no partner has arrived before it.
    pub fn emits_unmatched_at_once(&self) -> bool {
        self.kind != JoinKind::Inner
            && matches!(self.method, JoinMethod::Streams(Within { grace_ms: None, .. }))
    }
}

impl Aggregate {
    /// Whether one of the aggregate functions has one of these names.
    pub fn calls_any(&self, names: &[&str]) -> bool {
        let is_named =
            |call: &Expr| matches!(&call.op, Op::Call(name) if names.contains(&name.as_str()));
        self.calls.iter().any(is_named)
    }

    /// The arguments of the functions, except for the INTEGER columns that are only widened.
    pub fn computed_arguments(&self) -> impl Iterator<Item = &Expr> {
        let is_widened = |arg: &Expr| match (&arg.op, &arg.ty, &arg.args[..]) {
            (Op::Cast, Type::BigInt, [inner]) => {
                inner.ty == Type::Integer && inner.as_column().is_some()
            }
            _ => false,
        };
        self.calls.iter().flat_map(|call| &call.args).filter(move |arg| !is_widened(arg))
    }

    /// Whether a function selects values by the position of their source records.
    pub fn selects_by_position(&self) -> bool {
        self.calls_any(&["EARLIEST_BY_OFFSET", "LATEST_BY_OFFSET"])
    }

    /// Whether a function lists values in the order in which they arrive.
    pub fn lists_by_arrival(&self) -> bool {
        self.calls_any(&["COLLECT_LIST", "COLLECT_SET"])
    }
}

impl Plan {
    pub fn format(&self) -> PlanFormat {
        self.options.format
    }

    pub fn dialect(&self) -> Dialect {
        let is_standard = self.options.has_standard_values || self.is_view();
        if is_standard { Dialect::Postgres } else { Dialect::Ksqldb }
    }

    /// Whether a release that knows only format 4 would compute other values, or misread its state.
    pub(crate) fn has_values_of_format_5(&self) -> bool {
        self.options.has_standard_values || self.options.has_large_rows
    }

    /// The retention of the window store from which table scans read; `None` if the statement sets
    /// RETENTION explicitly.
    pub fn implicit_window_retention_ms(&self) -> Option<i64> {
        let window = self.pipeline.steps.iter().find_map(|step| match step {
            Step::Aggregate(aggregate) if !aggregate.emit_final => aggregate.window,
            _ => None,
        })?;
        let retention_ms = self.options.retention_ms.unwrap_or(retention_ms(&window));
        (self.format().stores_all_rows() && window.retention_ms.is_none()).then_some(retention_ms)
    }

    /// Raises the default window retention of the query's state store to at least `retention_ms`;
    /// an explicit RETENTION is not changed. Use it only before the query has first run.
    pub fn extend_window_retention(&mut self, retention_ms: i64) {
        if self.implicit_window_retention_ms().is_some_and(|own| own < retention_ms) {
            self.options.retention_ms = Some(retention_ms);
        }
    }

    /// Whether the query has a state store.
    pub fn is_stateful(&self) -> bool {
        self.last_stateful_step().is_some()
    }

    fn last_stateful_step(&self) -> Option<&Step> {
        self.pipeline.steps.iter().rfind(|step| {
            matches!(
                step,
                Step::ToTable
                    | Step::ToFilteredTable(_)
                    | Step::Join(_)
                    | Step::Aggregate(_)
                    | Step::Rank(_)
                    | Step::View(_)
            )
        })
    }

    /// Whether the query's last state store yields the rows of its table's topic. A store has no
    /// headers, and with EMIT FINAL it has results that are not final. Filters and projections are
    /// applied again to the stored rows, so they must be deterministic.
    pub(crate) fn serves_pull_queries(&self) -> bool {
        let table = self.sink.as_ref().unwrap_or(&self.pipeline.source);
        let has_headers =
            table.columns.iter().any(|it| !matches!(it.role, ColumnRole::Key | ColumnRole::Value));
        let is_volatile = self.pipeline.steps.iter().any(|step| match step {
            Step::Filter(condition) => condition.is_volatile(),
            Step::Project(columns) => columns.iter().any(Expr::is_volatile),
            _ => false,
        });
        let stores_results = match self.last_stateful_step() {
            Some(Step::Aggregate(aggregate)) => !aggregate.emit_final,
            step => step.is_some(),
        };

        stores_results && !has_headers && !is_volatile
    }

    /// Whether the query emits some results only when their window closes, as with EMIT FINAL.
    pub fn emits_on_close(&self) -> bool {
        self.pipeline.emits_on_close()
    }

    /// Returns the source topics that must be partitioned by the murmur2 hash of their keys, as
    /// Kafka's default partitioner does.
    pub fn hashed_topics(&self) -> Vec<&str> {
        // A plan without a partitioning check needs murmur2 only if it repartitions records or has
        // a foreign-key join. Otherwise any partitioner works.
        let is_foreign =
            |step: &Step| matches!(step, Step::Join(join) if join.method == JoinMethod::ForeignKey);
        let hashes = self.pipeline.all().any(Pipeline::starts_with_repartition)
            || self.pipeline.steps.iter().any(is_foreign);
        self.pipeline
            .keyed_inputs(self.format().checks_all_keys() && self.sink.is_some())
            .filter(|_| self.format().checks_partitioning() || hashes)
            .map(|source| source.topic.as_str())
            .collect()
    }

    /// The same plan, which writes the records of its sink to `topic` if there is one.
    #[must_use]
    pub fn staged_in(&self, topic: Option<String>) -> Plan {
        let mut plan = self.clone();
        plan.options.staging_topic = topic;
        plan
    }

    /// The streams and tables that the query reads, from left to right.
    pub fn sources(&self) -> Vec<&Collection> {
        let inputs = self.pipeline.all().filter(|pipeline| !pipeline.has_no_input());
        inputs.map(|pipeline| &pipeline.source).collect()
    }
}

impl Pipeline {
    /// The pipeline's first step that requires records to be partitioned by key or that
    /// repartitions them: a stream aggregation, a join or a repartition.
    fn first_keyed_step(&self) -> Option<&Step> {
        self.steps.iter().find(|step| match step {
            Step::Aggregate(aggregate) => !aggregate.of_table,
            step => matches!(step, Step::Repartition { .. } | Step::Join(_)),
        })
    }

    /// The number of columns that the right input of a join has, which may be a subquery.
    pub fn width(&self) -> usize {
        let projected = self.steps.iter().rev().find_map(|step| match step {
            Step::Project(columns) => Some(columns.len()),
            _ => None,
        });
        projected.unwrap_or(self.used.len())
    }

    pub fn emits_on_close(&self) -> bool {
        self.steps.iter().any(|step| match step {
            Step::Aggregate(aggregate) => aggregate.emit_final,
            Step::Join(join) => join.delays_records(),
            _ => false,
        })
    }

    fn starts_with_repartition(&self) -> bool {
        matches!(self.first_keyed_step(), Some(Step::Repartition { .. }))
    }

    /// Whether a step of this pipeline or of a joined one repartitions rows by [`Step::Repartition`].
    pub fn repartitions(&self) -> bool {
        self.all().flat_map(|it| &it.steps).any(|step| matches!(step, Step::Repartition { .. }))
    }

    /// Whether the pipeline reads only tables, joins them only by their keys, and does so before any
    /// aggregation or ROW_NUMBER. One task then reads all of them, and can order their updates.
    pub fn joins_plain_tables(&self) -> bool {
        let last_join = self.steps.iter().rposition(|step| matches!(step, Step::Join(_)));
        let right_steps = self.joins().flat_map(|join| &join.right.steps);
        let mut joined = self.steps[..last_join.unwrap_or(0)].iter().chain(right_steps);

        self.all().all(|it| it.source.kind == CollectionKind::Table)
            && self.joins().all(|join| join.method == JoinMethod::Tables)
            && !joined.any(|step| step.groups() || matches!(step, Step::RepartitionTable(_)))
    }

    pub fn joins(&self) -> impl Iterator<Item = &Join> {
        self.steps.iter().filter_map(|step| match step {
            Step::Join(join) => Some(&**join),
            _ => None,
        })
    }

    pub fn looked_up_tables(&self) -> impl Iterator<Item = &Collection> {
        let lookups = self.joins().filter(|join| join.method == JoinMethod::StreamTable);
        lookups.map(|join| &join.right.source)
    }

    pub fn aggregate(&self) -> Option<&Aggregate> {
        self.steps.iter().find_map(|step| match step {
            Step::Aggregate(aggregate) => Some(&**aggregate),
            _ => None,
        })
    }

    /// The non-windowed sources that are joined or grouped without repartitioning, and so rely on
    /// how their topics are partitioned. With `includes_tables`, so does every other table, since
    /// it would have a key once for each partition that has it.
    pub fn keyed_inputs(&self, includes_tables: bool) -> impl Iterator<Item = &Collection> {
        let is_keyed = self.first_keyed_step().is_some()
            || includes_tables
                && self.source.kind == CollectionKind::Table
                && self.view().is_none();
        let keyed = self.all().filter(move |it| is_keyed && !it.starts_with_repartition());
        keyed.map(|it| &it.source).filter(|source| source.window.is_none())
    }

    /// Iterates over this pipeline and the right input of each of its joins, or a view's other
    /// inputs. Those contain no joins, so no recursion is needed.
    pub fn all(&self) -> impl Iterator<Item = &Pipeline> {
        let of_view = self.view().into_iter().flat_map(|view| &view.other_inputs);
        [self].into_iter().chain(self.joins().map(|join| &join.right)).chain(of_view)
    }

    pub fn explain(&self, f: &mut fmt::Formatter<'_>, indent: &str) -> fmt::Result {
        let Collection { kind, name, topic, .. } = &self.source;
        match topic.as_str() {
            _ if self.has_no_input() => writeln!(f, "{indent}Read no input")?,
            "" => writeln!(f, "{indent}Read the subquery {name}")?,
            _ => writeln!(f, "{indent}Read {kind} {name} from topic {topic}")?,
        }

        for step in &self.steps {
            f.write_str(indent)?;
            match step {
                Step::Filter(condition) => writeln!(f, "Filter {condition}")?,
                Step::Explode(calls) => writeln!(f, "Expand {}", joined(calls, ", "))?,
                Step::PartitionBy { keys, .. } if keys.is_empty() => writeln!(f, "Remove the key")?,
                Step::PartitionBy { keys, .. } => {
                    writeln!(f, "Set the key to {}", joined(keys, ", "))?
                }
                Step::Repartition { keys: Some(keys), .. } => {
                    writeln!(f, "Repartition by {}", joined(keys, ", "))?
                }
                Step::Repartition { keys: None, .. } => writeln!(f, "Repartition by the key")?,
                Step::ToTable => writeln!(f, "Keep the last row of each key")?,
                Step::ToFilteredTable(condition) => {
                    writeln!(f, "Keep the last row of each key if {condition}")?
                }
                Step::Join(join) => {
                    let method = match join.method {
                        JoinMethod::Streams(_) => "stream-stream",
                        JoinMethod::StreamTable => "stream-table",
                        JoinMethod::Tables => "table-table",
                        JoinMethod::ForeignKey => "foreign-key",
                        JoinMethod::InMemory { .. } => "in-memory",
                    };
                    let left = joined(&join.left_keys, ", ");
                    let right = joined(&join.right_keys, ", ");
                    writeln!(f, "{:?} {method} join on {left} = {right} with", join.kind)?;
                    join.right.explain(f, "    ")?;
                }
                Step::Aggregate(aggregate) => {
                    let windows = if aggregate.window.is_some() { " in windows" } else { "" };
                    writeln!(
                        f,
                        "Aggregate {} by ({}){windows}",
                        joined(&aggregate.calls, ", "),
                        joined(&aggregate.keys, ", ")
                    )?;
                }
                Step::View(view) => view.explain(f, self)?,
                Step::Rank(rank) => writeln!(f, "{rank}")?,
                Step::RepartitionTable(_) => writeln!(f, "Repartition the table by its key")?,
                Step::Project(columns) => writeln!(f, "Select {}", joined(columns, ", "))?,
            }
        }

        Ok(())
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.pipeline.explain(f, "")?;
        self.sink.iter().try_for_each(|Collection { kind, name, topic, .. }| {
            writeln!(f, "Write {kind} {name} to topic {topic}")
        })
    }
}

/// How long a table keeps its windows, in its store and in its topic.
pub(crate) fn retention_ms(window: &Window) -> i64 {
    const BROKER_DEFAULT_MS: i64 = 7 * DAY_MS;
    window
        .retention_ms
        .unwrap_or(BROKER_DEFAULT_MS.max(window.shape.length_ms() + window.grace_ms.unwrap_or(0)))
}
