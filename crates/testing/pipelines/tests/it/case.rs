//! A test case: topics, a chain of queries as SQL text, and a schedule of records and faults.
//!
//! Every stream and table has the columns `K INT`, which is its key, `G INT` and `V BIGINT`, so that
//! any query can read any other. A relation is named by its index: the topics, then the queries.

use std::fmt;

use headwater_streams::CutTopics;
use headwater_streams::topology::KafkaStreamsBug;

#[derive(Clone, Debug, Default)]
pub struct Case {
    pub seed: u64,
    pub partitions: i32,
    /// How far a stream's record can be behind the latest one of the schedule.
    pub disorder_ms: i64,
    pub topics: Vec<Topic>,
    pub queries: Vec<Query>,
    pub schedule: Vec<Step>,
    /// The corrected bugs of the Streams library with which the queries run.
    pub planted: Vec<KafkaStreamsBug>,
    /// The statement of each relation, if they are not derived from the topics and queries.
    pub statements: Vec<String>,
    /// Whether tables are compacted, and streams expire after a day.
    pub cleans_logs: bool,
    /// The relations whose topics keep all records nevertheless.
    pub uncompacted: Vec<usize>,
}

#[derive(Clone, Debug)]
pub struct Topic {
    pub is_table: bool,
    pub key_format: &'static str,
    pub value_format: &'static str,
    pub partitioner: Partitioner,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partitioner {
    Murmur2,
    /// Another hash of the key, as librdkafka has.
    OtherHash,
    /// Any partition, so that one key is in several, as after partitions were added.
    Scattered,
}

#[derive(Clone, Debug, Default)]
pub struct Query {
    pub from: usize,
    pub joins: Vec<Join>,
    /// WHERE drops the rows whose value has this remainder by 3.
    pub filter: Option<i64>,
    /// Whether that value is the first relation's, so that the condition can precede the joins.
    pub filters_first: bool,
    /// Whether each joined relation is read through a subquery in WITH.
    pub joins_subqueries: bool,
    pub shape: Shape,
    pub cache_bytes: usize,
    pub commit_interval_ms: u64,
    /// The stream threads, each of which commits on its own.
    pub threads: usize,
    /// Set for a view that commits only at the cuts of a source.
    pub cuts: Option<CutTopics>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Column {
    K,
    G,
}

/// A join of a column of the query's first relation with one of `right`.
#[derive(Clone, Copy, Debug)]
pub struct Join {
    pub right: usize,
    pub kind: JoinKind,
    pub on: [Column; 2],
    pub within: Option<Within>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JoinKind {
    Inner,
    Left,
    Right,
    Full,
}

#[derive(Clone, Copy, Debug)]
pub struct Within {
    pub before_ms: i64,
    pub after_ms: i64,
    pub grace_ms: Option<i64>,
}

#[derive(Clone, Copy, Debug, Default)]
pub enum Shape {
    #[default]
    Select,
    /// PARTITION BY the column G.
    PartitionBy,
    /// Two rows for each, by EXPLODE.
    Explode,
    Aggregate(Aggregate),
    /// A materialized view of tables. K is not its key, so no other query reads it.
    View,
}

#[derive(Clone, Copy, Debug)]
pub struct Aggregate {
    pub key: Column,
    pub function: Function,
    pub window: Option<Window>,
    /// HAVING keeps the groups with at least this many rows.
    pub min_rows: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Function {
    Count,
    CountDistinct,
    Sum,
    Min,
    Max,
    SecondLargest,
    Earliest,
    Latest,
    SecondCollected,
    /// The greatest value, by ROW_NUMBER in a subquery instead of GROUP BY.
    FirstNumbered,
    /// The sum of the two greatest values, as an aggregation of a Top-N.
    SumOfTopTwo,
    /// COUNT in a subquery, which needs no HAVING to remove a group that has lost its rows.
    NestedCount,
}

#[derive(Clone, Copy, Debug)]
pub struct Window {
    pub shape: WindowShape,
    pub grace_ms: i64,
    pub emit_final: bool,
}

#[derive(Clone, Copy, Debug)]
pub enum WindowShape {
    Tumbling { size_ms: i64 },
    Hopping { size_ms: i64, advance_ms: i64 },
    Session { gap_ms: i64 },
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    Send(Event),
    WaitMs(u64),
    /// Starts the query with this index among the queries, unless it runs. All begin stopped.
    Start(usize),
    Stop(usize),
    Kill(usize),
    KillAndLoseState(usize),
}

/// A record of a topic. The times of a case's events ascend, apart from its disorder.
#[derive(Clone, Copy, Debug)]
pub struct Event {
    pub topic: usize,
    pub time: i64,
    pub key: Option<i64>,
    /// The columns G and V; `None` for a tombstone.
    pub value: Option<[Option<i64>; 2]>,
}

impl JoinKind {
    /// Whether the left and the right side keep their rows without a partner.
    pub fn keeps(self) -> [bool; 2] {
        [matches!(self, Self::Left | Self::Full), matches!(self, Self::Right | Self::Full)]
    }
}

impl Query {
    pub fn aggregate(&self) -> Option<Aggregate> {
        if let Shape::Aggregate(aggregate) = self.shape { Some(aggregate) } else { None }
    }

    pub fn is_view(&self) -> bool {
        matches!(self.shape, Shape::View)
    }

    /// The WITH clause, or nothing.
    fn with(&self) -> String {
        let joins = self.joins.iter().filter(|_| self.joins_subqueries);
        let subqueries: Vec<_> =
            joins.map(|it| format!("W{0} AS (SELECT K, G, V FROM R{0})", it.right)).collect();
        if subqueries.is_empty() {
            String::new()
        } else {
            format!("WITH {} ", subqueries.join(", "))
        }
    }

    pub fn inputs(&self) -> impl Iterator<Item = usize> {
        [self.from].into_iter().chain(self.joins.iter().map(|join| join.right))
    }
}

impl Case {
    pub fn query_of(&self, relation: usize) -> Option<&Query> {
        self.queries.get(relation.checked_sub(self.topics.len())?)
    }

    pub fn is_table(&self, relation: usize) -> bool {
        match self.query_of(relation) {
            Some(query) => query.aggregate().is_some() || self.is_table(query.from),
            None => self.topics[relation].is_table,
        }
    }

    pub fn events(&self) -> impl Iterator<Item = Event> {
        self.schedule.iter().filter_map(|step| match step {
            Step::Send(event) => Some(*event),
            _ => None,
        })
    }

    /// The statement that creates a relation.
    pub fn statement(&self, relation: usize) -> String {
        if let Some(statement) = self.statements.get(relation) {
            return statement.clone();
        }

        let kind = if self.is_table(relation) { "TABLE" } else { "STREAM" };
        if let Some(query) = self.query_of(relation) {
            let kind = if query.is_view() { "MATERIALIZED VIEW" } else { kind };
            return format!("CREATE {kind} R{relation} AS {}{};", query.with(), self.select(query));
        }

        let Topic { is_table, key_format, value_format, .. } = self.topics[relation];
        let key = if is_table { "PRIMARY KEY" } else { "KEY" };
        let nulls = match value_format {
            "PROTOBUF" => ", VALUE_PROTOBUF_NULLABLE_REPRESENTATION='OPTIONAL'",
            _ => "",
        };
        format!(
            "CREATE {kind} R{relation} (K INT {key}, G INT, V BIGINT) WITH \
             (KAFKA_TOPIC='R{relation}', PARTITIONS={}, KEY_FORMAT='{key_format}', \
             VALUE_FORMAT='{value_format}'{nulls});",
            self.partitions
        )
    }

    fn select(&self, query: &Query) -> String {
        let mut from = format!("R{} A0", query.from);
        let mut value = "A0.V".to_owned();
        let prefix = if query.joins_subqueries { "W" } else { "R" };
        for (Join { right, kind, on: [left_column, right_column], within }, alias) in
            query.joins.iter().zip(1..)
        {
            let within = within.map_or(String::new(), |it| it.to_string());
            from += &format!(
                " {kind:?} JOIN {prefix}{right} A{alias}{within} ON A0.{left_column:?} = \
                 A{alias}.{right_column:?}"
            );
            let zero = "CAST(0 AS BIGINT)";
            value = format!("(COALESCE({value}, {zero}) * 7 + COALESCE(A{alias}.V, {zero}))");
        }

        let tested = if query.filters_first { "A0.V" } else { &value };
        let filter =
            query.filter.map_or(String::new(), |it| format!(" WHERE {tested} % 3 <> {it}"));
        let last = query.joins.len();
        let key = match query.joins.last() {
            Some(Join { kind: JoinKind::Full, .. }) => "ROWKEY".to_owned(),
            Some(Join { kind: JoinKind::Right, on, .. }) => format!("A{last}.{:?}", on[1]),
            Some(Join { on, .. }) if !self.is_table(query.from) => format!("A0.{:?}", on[0]),
            _ => "A0.K".to_owned(),
        };

        let group = format!("AS_VALUE(A{last}.G) AS G");
        let numbered = |key: Column| {
            format!(
                "(SELECT A0.{key:?} AS K, {value} AS V, ROW_NUMBER() OVER (PARTITION BY A0.{key:?} \
                 ORDER BY {value} DESC NULLS LAST) AS N FROM {from}{filter})"
            )
        };
        match query.shape {
            Shape::Select => {
                format!("SELECT {key} AS K, {group}, {value} AS V FROM {from}{filter}")
            }
            Shape::View => {
                format!("SELECT A{last}.G AS G, {value} AS V, A0.K AS K FROM {from}{filter}")
            }
            Shape::Explode => format!(
                "SELECT {key} AS K, {group}, EXPLODE(ARRAY[{value}, {value} + 1]) AS V FROM \
                 {from}{filter}"
            ),
            Shape::PartitionBy => format!(
                "SELECT A0.G AS K, {group}, {value} AS V FROM {from}{filter} PARTITION BY A0.G"
            ),
            Shape::Aggregate(Aggregate { key, function: Function::FirstNumbered, .. }) => {
                format!("SELECT K, CAST(V % 4 AS INT) AS G, V FROM {} WHERE N = 1", numbered(key))
            }
            Shape::Aggregate(Aggregate { key, function: Function::SumOfTopTwo, .. }) => format!(
                "SELECT K, CAST(COUNT(*) AS INT) AS G, {} AS V FROM {} WHERE N <= 2 GROUP BY K \
                 HAVING COUNT(*) > 0",
                Function::Sum.call("V"),
                numbered(key)
            ),
            Shape::Aggregate(Aggregate { key, function: Function::NestedCount, .. }) => format!(
                "SELECT K, CAST(N % 4 AS INT) AS G, V FROM (SELECT A0.{key:?} AS K, COUNT(*) AS N, \
                 COUNT({value}) AS V FROM {from}{filter} GROUP BY A0.{key:?})"
            ),
            Shape::Aggregate(Aggregate { key, function, window, min_rows }) => {
                let result = function.call(&value);
                let emit = if window.is_some_and(|it| it.emit_final) { "FINAL" } else { "CHANGES" };
                let window = window.map_or(String::new(), |it| it.to_string());
                format!(
                    "SELECT A0.{key:?} AS K, CAST(COUNT(*) % 4 AS INT) AS G, {result} AS V FROM \
                     {from}{window}{filter} GROUP BY A0.{key:?} HAVING COUNT(*) >= {min_rows} EMIT \
                     {emit}"
                )
            }
        }
    }
}

impl Function {
    fn call(self, value: &str) -> String {
        match self {
            Function::Count | Function::NestedCount => format!("COUNT({value})"),
            Function::CountDistinct => format!("COUNT_DISTINCT({value} % 5)"),
            // Like this, both dialects have the same value and type.
            Function::Sum | Function::SumOfTopTwo => {
                format!("CAST(COALESCE(SUM({value}), 0) AS BIGINT)")
            }
            Function::Min => format!("MIN({value})"),
            Function::Max | Function::FirstNumbered => format!("MAX({value})"),
            Function::SecondLargest => format!("TOPK({value}, 2)[2]"),
            Function::Earliest => format!("EARLIEST_BY_OFFSET({value})"),
            Function::Latest => format!("LATEST_BY_OFFSET({value})"),
            Function::SecondCollected => format!("COLLECT_LIST({value})[2]"),
        }
    }
}

impl fmt::Display for Within {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, " WITHIN ({} MILLISECONDS, {} MILLISECONDS)", self.before_ms, self.after_ms)?;
        self.grace_ms.iter().try_for_each(|ms| write!(f, " GRACE PERIOD {ms} MILLISECONDS"))
    }
}

impl fmt::Display for Window {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.shape {
            WindowShape::Tumbling { size_ms } => {
                write!(f, " WINDOW TUMBLING (SIZE {size_ms} MILLISECONDS")
            }
            WindowShape::Hopping { size_ms, advance_ms } => write!(
                f,
                " WINDOW HOPPING (SIZE {size_ms} MILLISECONDS, ADVANCE BY {advance_ms} MILLISECONDS"
            ),
            WindowShape::Session { gap_ms } => write!(f, " WINDOW SESSION ({gap_ms} MILLISECONDS"),
        }?;
        write!(f, ", GRACE PERIOD {} MILLISECONDS)", self.grace_ms)
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (relation, topic) in self.topics.iter().enumerate() {
            writeln!(f, "{} -- {:?}", self.statement(relation), topic.partitioner)?;
        }
        for (query, relation) in self.queries.iter().zip(self.topics.len()..) {
            let Query { cache_bytes, commit_interval_ms: interval_ms, threads, .. } = query;
            let statement = self.statement(relation);
            writeln!(f, "{statement} -- cache {cache_bytes}, {interval_ms} ms, {threads} threads")?;
        }
        self.schedule.iter().try_for_each(|step| writeln!(f, "{step:?}"))
    }
}
