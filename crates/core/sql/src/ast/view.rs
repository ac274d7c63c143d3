//! The syntax tree of a query in PostgreSQL's grammar. The planner of views binds it, and so does
//! the PostgreSQL port for a [`CatalogQuery`].

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use super::{Direction, JoinKind, Literal, Name};
use crate::error::Position;
use crate::identifier::{Identifier, folded_name};
use crate::types::Type;

/// What follows the name in the CREATE of a view, or a SELECT with PostgreSQL's rules.
#[derive(Clone, Debug, PartialEq)]
pub struct ViewDefinition {
    /// New names for the first columns of the query.
    pub(crate) columns: Vec<ColumnAlias>,
    pub(crate) query: Query,
    /// The streams, tables and views that the query may refer to.
    pub(crate) inputs: Vec<Name>,
    /// The positions of the parameters in LIMIT and OFFSET.
    pub(crate) count_parameters: Vec<usize>,
    /// The position of the parameter of each `$1`, `$2` and so on outside LIMIT and OFFSET.
    pub(crate) value_parameters: Vec<usize>,
    /// The names of relations in the text, beginning with that of the view that it creates.
    pub(crate) mentions: Vec<Mention>,
    /// The functions of the catalog that it calls.
    pub(crate) calls: BTreeSet<String>,
}

/// The name of a relation in the text of a statement. Like positions, all compare equal.
#[derive(Clone, Debug)]
pub(crate) struct Mention {
    pub key: String,
    /// The line and the column of its start, of the start of its last part, and of its end.
    pub places: [(u64, u64); 3],
    pub has_alias: bool,
}

impl PartialEq for Mention {
    fn eq(&self, _: &Mention) -> bool {
        true
    }
}

/// A query that may read PostgreSQL's system catalogs, with what it names.
///
/// Its tree leaves to the binder what the parser resolves for a view: the queries of WITH,
/// parameters, counts of rows and types. The names of relations, columns and types have
/// PostgreSQL's case, so those without quotes are in lower case.
#[derive(Debug)]
pub struct CatalogQuery {
    pub query: Query,
    pub names: UsedNames,
}

#[derive(Debug, Default)]
pub struct UsedNames {
    /// The relations that are no queries of WITH.
    pub relations: Vec<InputName>,
    /// The functions and types, in lower case.
    pub functions: BTreeSet<String>,
    pub types: BTreeSet<String>,
}

/// CREATE FUNCTION with LANGUAGE sql.
#[derive(Clone, Debug, PartialEq)]
pub struct CreateFunction {
    pub name: Name,
    pub or_replace: bool,
    pub(crate) schema: Option<String>,
    pub(crate) parameters: Vec<FunctionParameter>,
    pub(crate) result: CastTarget,
    /// Whether the result is NULL if an argument is.
    pub(crate) is_strict: bool,
    pub(crate) body: Expr,
    /// The streams, tables and views that the body may refer to.
    pub(crate) inputs: Vec<Name>,
    /// The functions of the catalog that it calls.
    pub(crate) calls: BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct FunctionParameter {
    pub name: Option<String>,
    pub ty: CastTarget,
    pub default: Option<Expr>,
}

/// The value of `$1`, `$2` and so on. It becomes a constant of the syntax tree, and is never
/// parsed as SQL.
#[derive(Clone, Debug, PartialEq)]
pub struct Parameter {
    /// `None` if the context decides, as for a string constant. A DECIMAL's digits are ignored.
    pub ty: Option<Type>,
    /// The value in PostgreSQL's text format; `None` for NULL.
    pub text: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Query {
    pub body: Body,
    pub order_by: Vec<SortKey>,
    pub limit: Option<u64>,
    pub offset: u64,
    /// Whether the limit also lets the rows pass that sort like the last one.
    pub has_ties: bool,
    /// Only a [`CatalogQuery`] has these clauses.
    pub unresolved: Option<Box<UnresolvedClauses>>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct UnresolvedClauses {
    pub with: Vec<NamedQuery>,
    pub limit: Option<Expr>,
    pub offset: Option<Expr>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct NamedQuery {
    pub alias: Alias,
    pub query: Arc<Query>,
    pub is_recursive: bool,
}

pub type SortKey = (Expr, Direction);

#[derive(Clone, Debug, PartialEq)]
pub enum Body {
    Select(Box<Select>),
    SetOperation { operator: SetOperator, branches: Box<[Query; 2]>, is_all: bool },
    Values(Vec<Vec<Expr>>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SetOperator {
    Union,
    Intersect,
    Except,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Select {
    pub is_distinct: bool,
    pub distinct_on: Vec<Expr>,
    pub items: Vec<SelectItem>,
    /// For each item, the identifiers that may name its column, and whose spelling in PostgreSQL
    /// does not follow from their text, as that of `"ID"`.
    pub(crate) spellings: Vec<Vec<Identifier>>,
    pub from: Vec<FromItem>,
    pub filter: Option<Expr>,
    pub group_by: GroupBy,
    pub having: Option<Expr>,
    pub windows: Vec<(String, Window)>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct GroupBy {
    pub keys: Vec<Expr>,
    /// The positions of the keys of each grouping set. A plain GROUP BY has one set.
    pub sets: Vec<Vec<usize>>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Window {
    /// The window of the WINDOW clause that this one extends.
    pub base: Option<Name>,
    pub partition: Vec<Expr>,
    pub order: Vec<SortKey>,
    pub frame: Option<Box<Frame>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    /// Whether the frame has ROWS instead of RANGE.
    pub counts_rows: bool,
    pub bounds: [FrameBound; 2],
}

#[derive(Clone, Debug, PartialEq)]
pub enum FrameBound {
    Unbounded,
    CurrentRow,
    Offset { distance: Expr, precedes: bool },
}

/// The name of a stream, table, view or topic.
#[derive(Clone, Debug, PartialEq)]
pub struct InputName {
    pub schema: Option<String>,
    /// The key in the catalog, or in a [`CatalogQuery`] the name without its schema.
    pub name: Name,
    /// All parts in their original case, as a topic would have them.
    pub spelling: String,
}

#[derive(Clone, Debug, PartialEq)]
pub enum SelectItem {
    /// `*` or `relation.*`.
    All(Option<Qualifier>),
    Expr(Expr, Option<Name>),
}

#[derive(Clone, Debug, PartialEq)]
pub enum FromItem {
    Input(Box<InputName>, Alias),
    /// A subquery, or the query of WITH that a name refers to.
    Subquery {
        query: Arc<Query>,
        alias: Alias,
        /// The number of enclosing queries that it cannot see, because its WITH is outside them.
        levels_up: usize,
        /// The key of the plain view whose query it is.
        view: Option<Box<str>>,
    },
    Lateral(Box<Query>, Alias),
    Function(Box<TableFunction>),
    Join {
        sides: Box<[FromItem; 2]>,
        kind: JoinKind,
        on: Option<Box<Expr>>,
        /// `None` for a NATURAL JOIN.
        using: Option<Vec<ColumnAlias>>,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub struct TableFunction {
    pub call: Expr,
    pub has_ordinality: bool,
    pub alias: Alias,
    /// For a function such as JSONB_TO_RECORD, the types of the alias's columns.
    pub column_types: Vec<CastTarget>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Alias {
    pub name: String,
    pub qualifier: Box<Qualifier>,
    /// New names for the first columns.
    pub columns: Vec<ColumnAlias>,
}

/// What precedes the columns of a relation in FROM, in PostgreSQL's spelling.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Qualifier {
    /// A relation with an alias has none.
    pub schema: Option<String>,
    pub name: String,
}

impl Qualifier {
    pub(crate) fn new(name: impl Into<String>) -> Qualifier {
        Qualifier { schema: None, name: name.into() }
    }
}

/// Formats it in ksqlDB's spelling, as messages have all names.
impl fmt::Display for Qualifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.schema.iter().try_for_each(|schema| write!(f, "{}.", folded_name(schema)))?;
        f.write_str(&folded_name(&self.name))
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct ColumnAlias {
    pub text: String,
    /// The name for PostgreSQL's clients.
    pub spelling: String,
    pub position: Position,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Expr {
    pub kind: ExprKind,
    pub args: Vec<Expr>,
    pub position: Position,
    /// The height of the tree, which the parser limits.
    pub depth: usize,
    /// For a constant that is the value of a parameter, the position of that.
    pub parameter: Option<usize>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum ExprKind {
    Literal(Literal),
    /// The parameter at this position, which is NULL.
    NullParameter(usize),
    /// The parameter at this position in a [`CatalogQuery`], whose value comes later.
    Parameter(usize),
    /// An operator with ANY or ALL of an array, in a [`CatalogQuery`].
    Quantified {
        operator: &'static str,
        is_all: bool,
    },
    /// A list of values in parentheses.
    Row,
    Column {
        relation: Option<Box<Qualifier>>,
        name: String,
        /// PostgreSQL's spelling, which tells `id` from `"ID"`.
        spelling: String,
    },
    /// `relation.*` as a value.
    WholeRow(Qualifier),
    /// `struct->name`, or `(record).name` in a [`CatalogQuery`].
    Field(String),
    /// An operator, such as `+`, `AND` or `IS NULL`.
    Operator(&'static str),
    /// A function, with its name in upper case.
    Call(String),
    /// A function of CREATE FUNCTION.
    UserCall {
        name: String,
        has_subquery: bool,
    },
    Collate(String),
    Aggregate(Box<AggregateCall>),
    /// OVER, whose only argument is the call before it.
    Window(Box<Window>),
    /// A cast, and PostgreSQL's internal name of the type, which can become a column's name.
    Cast(CastTarget, &'static str),
    /// CASE, whose arguments are the optional operand, pairs of WHEN and THEN, and the ELSE.
    Case {
        has_operand: bool,
    },
    Subquery(SubqueryKind, Box<Query>),
}

#[derive(Clone, Debug, PartialEq)]
pub struct AggregateCall {
    pub name: String,
    pub is_distinct: bool,
    pub order_by: Vec<SortKey>,
    pub filter: Option<Expr>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum CastTarget {
    Type(Type),
    /// NUMERIC without a precision.
    Numeric,
    /// VARCHAR with a length.
    Varchar(i32),
    Char(i32),
    /// The type of a string constant that is not built in, and so may be an enum. Also any type in
    /// a [`CatalogQuery`].
    Custom(String),
    SmallInt,
    /// A timestamp with fewer than six places.
    Rounded(Type, i32),
    /// A built-in type whose values are texts here, such as INET, with its name.
    Opaque(&'static str),
    /// A type with a schema, as pg_dump writes it for the label of an enum.
    Qualified,
    /// The schema and the exact name of a type that is not built in, for any other value than a
    /// constant without a type.
    Named(Option<String>, String),
    Array(Box<CastTarget>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubqueryKind {
    Scalar,
    Array,
    Exists,
    /// ANY with this comparison, which is `=` for IN. The expression's only argument is the left
    /// operand.
    Any(&'static str),
}

/// The operators that hold if they do for the first argument and any other. That is their form
/// before `ANY (ARRAY[…])`.
pub(crate) const QUANTIFIED: [&str; 13] =
    ["LIKE", "ILIKE", "~", "~*", "<>", "<", "<=", ">", ">=", "<<", "<<=", ">>", ">>="];

impl Expr {
    pub fn has_subquery(&self) -> bool {
        matches!(self.kind, ExprKind::Subquery(..) | ExprKind::UserCall { has_subquery: true, .. })
            || self.args.iter().any(Expr::has_subquery)
    }

    /// The operands of the top-level ANDs.
    pub fn conjuncts(&self) -> Vec<&Expr> {
        match self.kind {
            ExprKind::Operator("AND") => self.args.iter().flat_map(Expr::conjuncts).collect(),
            _ => vec![self],
        }
    }
}
