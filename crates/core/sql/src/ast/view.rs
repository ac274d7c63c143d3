//! The syntax tree of a materialized view's query, which has PostgreSQL's grammar.

use std::sync::Arc;

use super::{Direction, JoinKind, Literal, Name};
use crate::error::Position;
use crate::types::Type;

/// What follows the name in CREATE MATERIALIZED VIEW.
#[derive(Clone, Debug, PartialEq)]
pub struct ViewDefinition {
    /// New names for the first columns of the query.
    pub(crate) columns: Vec<Name>,
    pub(crate) query: Query,
    /// The streams, tables and views that the query names.
    pub(crate) inputs: Vec<Name>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Query {
    pub body: Body,
    pub order_by: Vec<SortKey>,
    pub limit: Option<u64>,
    pub offset: u64,
}

pub(crate) type SortKey = (Expr, Direction);

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Body {
    Select(Box<Select>),
    Union { branches: Box<[Query; 2]>, is_all: bool },
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Select {
    pub is_distinct: bool,
    pub distinct_on: Vec<Expr>,
    pub items: Vec<SelectItem>,
    pub from: Vec<FromItem>,
    pub filter: Option<Expr>,
    pub group_by: Vec<Expr>,
    pub having: Option<Expr>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum SelectItem {
    /// `*` or `relation.*`.
    All(Option<Name>),
    Expr(Expr, Option<Name>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum FromItem {
    Input(Name, Alias),
    /// A subquery, or the query of WITH that a name refers to.
    Subquery(Arc<Query>, Alias),
    Join {
        sides: Box<[FromItem; 2]>,
        kind: JoinKind,
        on: Option<Box<Expr>>,
        using: Vec<Name>,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Alias {
    pub name: String,
    /// New names for the first columns.
    pub columns: Vec<Name>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Expr {
    pub kind: ExprKind,
    pub args: Vec<Expr>,
    pub position: Position,
    /// The height of the tree, which the parser limits.
    pub depth: usize,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ExprKind {
    Literal(Literal),
    /// The text of an INTERVAL constant.
    Interval(String),
    Column {
        relation: Option<String>,
        name: String,
    },
    /// `struct->name`.
    Field(String),
    /// An operator, such as `+`, `AND` or `IS NULL`.
    Operator(&'static str),
    /// A function, with its name in upper case.
    Call(String),
    Aggregate(Box<AggregateCall>),
    /// `ROW_NUMBER() OVER (…)`, whose arguments are the expressions of PARTITION BY.
    RowNumber(Vec<SortKey>),
    /// A cast, and PostgreSQL's internal name of the type, which can become a column's name.
    Cast(CastTarget, &'static str),
    /// CASE, whose arguments are the optional operand, pairs of WHEN and THEN, and the ELSE.
    Case {
        has_operand: bool,
    },
    Subquery(SubqueryKind, Box<Query>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct AggregateCall {
    pub name: String,
    pub is_distinct: bool,
    pub order_by: Vec<SortKey>,
    pub filter: Option<Expr>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum CastTarget {
    Type(Type),
    /// NUMERIC without a precision.
    Numeric,
    /// VARCHAR with a length.
    Varchar(i32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SubqueryKind {
    Scalar,
    Exists,
    /// The expression's only argument is the value that IN looks for.
    In,
}

impl Expr {
    pub fn has_subquery(&self) -> bool {
        matches!(self.kind, ExprKind::Subquery(..)) || self.args.iter().any(Expr::has_subquery)
    }

    /// The operands of the top-level ANDs.
    pub fn conjuncts(&self) -> Vec<&Expr> {
        match self.kind {
            ExprKind::Operator("AND") => self.args.iter().flat_map(Expr::conjuncts).collect(),
            _ => vec![self],
        }
    }
}
