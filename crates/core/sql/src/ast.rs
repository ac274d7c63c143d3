//! Statements as the parser returns them. Names without quotes are in upper case, except those of
//! topics, variables and queries.

mod grant;
mod managed;
mod objects;
pub mod view;

use serde::{Deserialize, Serialize};

use crate::collection::{CollectionKind, ColumnRole};
use crate::error::Position;
use crate::types::Type;
pub use grant::{Grant, GrantTarget};
pub use managed::{
    AllTables, ConnectorKind, DatabaseUrl, Manage, ManageAction, TableMapping, database_name,
    default_sql_name,
};
pub use objects::{ObjectStatement, Subject};
pub use view::{CreateFunction, ViewDefinition};

/// A parsed SQL statement. [`Planner::plan`](crate::Planner::plan) handles the variants up to and
/// including `PostgresSelect`; the others need no planning.
#[derive(Clone, Debug, PartialEq)]
pub enum Statement {
    Create(Create),
    InsertSelect {
        target: Name,
        properties: Properties,
        query: Box<Query>,
    },
    InsertValues {
        target: Name,
        columns: Vec<Name>,
        rows: Vec<Vec<Expr>>,
    },
    Drop {
        kind: CollectionKind,
        name: Name,
        if_exists: bool,
        delete_topic: bool,
        /// Whether the statement is DROP VIEW or DROP MATERIALIZED VIEW.
        is_view: bool,
        /// Whether the views that read this one are dropped too.
        cascades: bool,
    },
    Alter {
        kind: CollectionKind,
        name: Name,
        added: Vec<ColumnDefinition>,
    },
    CreateType {
        name: Name,
        ty: Type,
        if_not_exists: bool,
    },
    DropType {
        name: Name,
        if_exists: bool,
    },
    Object(Box<ObjectStatement>),
    CreateFunction(Box<CreateFunction>),
    DropFunction {
        name: Name,
        if_exists: bool,
    },
    /// TERMINATE with a query id. `None` means ALL, as it does for PAUSE and RESUME.
    Terminate(Option<String>),
    Pause(Option<String>),
    Resume(Option<String>),
    /// ALTER QUERY id SET 'name' = 'value'.
    AlterQuery {
        id: String,
        name: String,
        value: String,
    },
    /// ACKNOWLEDGE with a query id.
    Acknowledge(String),
    RefreshView(Name),
    CreateIndex(CreateIndex),
    DropIndex {
        name: Name,
        if_exists: bool,
    },
    Select(Box<Query>),
    /// A history query with PostgreSQL's rules.
    PostgresSelect(Box<ViewDefinition>),
    Show {
        what: Listing,
        extended: bool,
    },
    Describe {
        name: Name,
        extended: bool,
    },
    /// DESCRIBE STREAMS or TABLES.
    DescribeAll {
        kind: CollectionKind,
        extended: bool,
    },
    Grant(Grant),
    DescribeFunction(Name),
    DescribeConnector(Name),
    ExplainQuery(String),
    Explain(Box<Statement>),
    Print {
        topic: String,
        from_beginning: bool,
        interval: Option<u64>,
        limit: Option<u64>,
    },
    /// CREATE CONNECTOR. The names of the connector's settings keep their case.
    CreateConnector {
        name: Name,
        is_source: bool,
        if_not_exists: bool,
        config: Vec<(String, String)>,
    },
    DropConnector {
        name: Name,
        if_exists: bool,
    },
    Manage(Manage),
    /// DESCRIBE SOURCE or SINK.
    DescribeManaged(ConnectorKind, Name),
    Define {
        name: String,
        value: String,
    },
    Undefine(String),
    Set {
        name: String,
        value: String,
    },
    Unset(String),
    RunScript(String),
    AssertTopic {
        topic: String,
        exists: bool,
        partitions: Option<i32>,
        replicas: Option<i16>,
        timeout_ms: Option<i64>,
    },
    AssertSchema {
        subject: Option<String>,
        id: Option<i32>,
        exists: bool,
        timeout_ms: Option<i64>,
    },
}

impl From<ObjectStatement> for Statement {
    fn from(statement: ObjectStatement) -> Statement {
        Statement::Object(Box::new(statement))
    }
}

impl Statement {
    /// The streams, tables and topics whose columns the statement refers to.
    pub fn relations(&self) -> Vec<&Name> {
        let (target, query) = match self {
            Statement::PostgresSelect(select) => return select.inputs.iter().collect(),
            Statement::Object(statement) => return statement.relations(),
            Statement::CreateFunction(function) => return function.inputs.iter().collect(),
            Statement::Create(Create { view: Some(view), name, or_replace, .. }) => {
                return or_replace.then_some(name).into_iter().chain(&view.inputs).collect();
            }
            Statement::Create(create) => {
                (create.or_replace.then_some(&create.name), create.query.as_deref())
            }
            Statement::InsertSelect { target, query, .. } => (Some(target), Some(&**query)),
            Statement::InsertValues { target: name, .. } | Statement::Alter { name, .. } => {
                (Some(name), None)
            }
            Statement::Select(query) => (None, Some(&**query)),
            Statement::Explain(statement) => return statement.relations(),
            _ => (None, None),
        };
        let sources = query
            .into_iter()
            .flat_map(Query::relations)
            .filter(|relation| relation.subquery.is_none());
        target.into_iter().chain(sources.map(|relation| &relation.name)).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listing {
    Streams,
    Tables,
    Views,
    MaterializedViews,
    Indexes,
    Topics,
    AllTopics,
    Queries,
    Properties,
    Functions,
    Types,
    Variables,
    Connectors,
    SourceConnectors,
    SinkConnectors,
    ConnectorPlugins,
    /// SOURCES or SINKS.
    Managed(ConnectorKind),
}

/// A SQL identifier, with its position in the statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    pub text: String,
    pub position: Position,
}

/// The entries of a WITH clause, with their names in upper case.
pub type Properties = Vec<(Name, Literal)>;

/// CREATE STREAM or TABLE, plain or AS SELECT, and CREATE MATERIALIZED VIEW.
#[derive(Clone, Debug, PartialEq)]
pub struct Create {
    pub kind: CollectionKind,
    pub name: Name,
    pub or_replace: bool,
    pub if_not_exists: bool,
    /// Whether the statement has the keyword SOURCE, which makes the stream or table read-only.
    pub read_only: bool,
    pub columns: Vec<ColumnDefinition>,
    pub properties: Properties,
    pub query: Option<Box<Query>>,
    pub view: Option<Box<ViewDefinition>>,
}

/// CREATE INDEX, which [`Planner::plan_index`](crate::Planner::plan_index) plans.
#[derive(Clone, Debug, PartialEq)]
pub struct CreateIndex {
    pub name: Option<Name>,
    pub if_not_exists: bool,
    pub is_unique: bool,
    pub view: Name,
    pub columns: Vec<(Name, Direction)>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ColumnDefinition {
    pub name: Name,
    pub ty: Type,
    pub role: ColumnRole,
}

/// The syntax tree of a SELECT query, with all its clauses.
#[derive(Clone, Debug, PartialEq)]
pub struct Query {
    pub distinct: bool,
    pub items: Vec<SelectItem>,
    pub from: Relation,
    pub joins: Vec<Join>,
    pub window: Option<Window>,
    pub filter: Option<Expr>,
    pub group_by: Vec<Expr>,
    pub partition_by: Vec<Expr>,
    pub having: Option<Expr>,
    pub emit: Option<Emit>,
    pub order_by: Vec<(Expr, Direction)>,
    pub limit: Option<u64>,
    pub offset: u64,
}

impl Query {
    pub(crate) fn has_subquery(&self) -> bool {
        self.relations().iter().any(|relation| relation.subquery.is_some())
    }

    /// The relations in the query's FROM and JOIN clauses, including those of its subqueries.
    pub fn relations(&self) -> Vec<&Relation> {
        let own = [&self.from].into_iter().chain(self.joins.iter().map(|join| &join.relation));
        let inner = own
            .clone()
            .filter_map(|relation| relation.subquery.as_deref())
            .flatten()
            .flat_map(Query::relations);
        own.chain(inner).collect()
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum SelectItem {
    /// Selects all columns: `*` or `source.*`.
    All(Option<Name>),
    /// Selects all fields of a struct: `expression->*`.
    Fields(Expr),
    Expr(Expr, Option<Name>),
}

/// A stream, a table, a topic or a subquery after FROM or JOIN.
#[derive(Clone, Debug, PartialEq)]
pub struct Relation {
    pub name: Name,
    /// The name in its original case, which is needed to look up a topic.
    pub spelling: String,
    /// For a subquery, the queries whose rows are concatenated. An empty list gives the single
    /// empty row of a SELECT without FROM.
    pub subquery: Option<std::sync::Arc<[Query]>>,
    pub alias: Option<Name>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Join {
    pub kind: JoinKind,
    pub relation: Relation,
    pub within: Option<Within>,
    pub condition: JoinCondition,
}

#[derive(Clone, Debug, PartialEq)]
pub enum JoinCondition {
    On(Expr),
    Using(Vec<Name>),
    /// A comma or CROSS JOIN.
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JoinKind {
    Inner,
    Left,
    Right,
    Full,
}

/// The WITHIN clause of a stream-stream join: how much earlier or later than the left record the
/// right one may be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Within {
    pub before_ms: i64,
    pub after_ms: i64,
    pub grace_ms: Option<i64>,
}

/// A WINDOW clause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    pub shape: WindowShape,
    pub retention_ms: Option<i64>,
    pub grace_ms: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WindowShape {
    Tumbling { size_ms: i64 },
    Hopping { size_ms: i64, advance_ms: i64 },
    Session { gap_ms: i64 },
}

impl WindowShape {
    /// The window size, or the inactivity gap of a session window.
    pub fn length_ms(self) -> i64 {
        match self {
            WindowShape::Tumbling { size_ms } | WindowShape::Hopping { size_ms, .. } => size_ms,
            WindowShape::Session { gap_ms } => gap_ms,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Emit {
    Changes,
    Final,
}

/// The direction of one expression of ORDER BY.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Direction {
    pub descending: bool,
    pub nulls_first: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Literal {
    Null,
    Boolean(bool),
    Integer(i32),
    BigInt(i64),
    Double(f64),
    /// A decimal literal as text, with its decimal point.
    Decimal(String),
    String(String),
}

impl Literal {
    /// The literal's text without quotes.
    pub fn text(&self) -> String {
        match self {
            Literal::Null => "NULL".to_owned(),
            Literal::Boolean(value) => value.to_string(),
            Literal::Integer(number) => number.to_string(),
            Literal::BigInt(number) => number.to_string(),
            Literal::Double(number) => format!("{number:E}"),
            Literal::Decimal(text) | Literal::String(text) => text.clone(),
        }
    }
}

/// An expression.
#[derive(Clone, Debug, PartialEq)]
pub struct Expr {
    pub kind: ExprKind,
    pub args: Vec<Expr>,
    pub position: Position,
}

/// The operation that an [`Expr`] applies to its arguments.
#[derive(Clone, Debug, PartialEq)]
pub enum ExprKind {
    Literal(Literal),
    Column {
        source: Option<String>,
        name: String,
    },
    /// Struct field access: `struct->name`.
    Field(String),
    /// Array or map access: `collection[index]`.
    Subscript,
    Negate,
    Arithmetic(Arithmetic),
    Compare(Comparison),
    Not,
    And,
    Or,
    IsNull,
    /// BETWEEN, whose arguments are the value, the lower bound and the upper bound.
    Between,
    /// IN, whose arguments are the value and then the list items.
    In,
    Like {
        escape: Option<char>,
    },
    /// CASE, whose arguments are the optional operand, pairs of WHEN and THEN, and the ELSE, which
    /// defaults to NULL.
    Case {
        has_operand: bool,
    },
    Cast(Type),
    Array,
    /// A MAP constructor, whose arguments alternate between keys and values.
    Map,
    Struct(Vec<String>),
    /// A function call, with the name in upper case. `f(*)` has no arguments.
    Call(String),
    /// An INTERVAL literal, which can only be added to a time or subtracted from it.
    Interval {
        months: i64,
        /// The days and weeks, in days. The milliseconds include them.
        days: i64,
        milliseconds: i64,
    },
    /// `ROW_NUMBER() OVER (…)`, whose arguments are the expressions of PARTITION BY and then those
    /// of ORDER BY.
    RowNumber {
        partition_count: usize,
        order: Vec<Direction>,
    },
    /// A lambda with its parameter names. Its only argument is the body.
    Lambda(Vec<String>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    /// `IS DISTINCT FROM`: an inequality test that treats NULL as an ordinary value.
    Distinct,
}

/// The name of the call that stands for `text COLLATE name`. No statement can write it.
pub(crate) const COLLATE: &str = "(collate)";
