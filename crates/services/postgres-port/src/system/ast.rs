//! The syntax tree of a query of the system catalogs.

use headwater_sql::Value;

use crate::types::Type;

#[derive(Debug)]
pub(super) struct Query {
    pub with: Vec<NamedQuery>,
    pub body: Body,
    pub order: Vec<SortKey>,
    pub limit: Option<Expr>,
    pub offset: Option<Expr>,
}

#[derive(Debug)]
pub(super) struct NamedQuery {
    pub alias: Alias,
    pub query: Query,
    pub is_recursive: bool,
}

#[derive(Debug, Default)]
pub(super) struct Alias {
    pub name: String,
    /// New names for the first columns.
    pub columns: Vec<String>,
}

#[derive(Debug)]
pub(super) enum Body {
    Select(Box<Select>),
    Values(Vec<Vec<Expr>>),
    Union { branches: Box<[Query; 2]>, is_all: bool },
}

#[derive(Debug)]
pub(super) struct Select {
    pub is_distinct: bool,
    pub items: Vec<Item>,
    pub from: Vec<Join>,
    pub filter: Option<Expr>,
    pub group_by: Vec<Expr>,
    pub having: Option<Expr>,
}

#[derive(Debug)]
pub(super) enum Item {
    /// `*` or `relation.*`.
    All(Option<String>),
    Expr(Expr, Option<String>),
}

/// A relation of FROM, and how it joins those before it.
#[derive(Debug)]
pub(super) struct Join {
    pub source: Source,
    pub alias: Alias,
    pub is_left: bool,
    pub on: Option<Expr>,
    pub using: Vec<String>,
}

#[derive(Debug)]
pub(super) enum Source {
    Table {
        schema: Option<String>,
        name: String,
    },
    Query(Box<Query>),
    Function {
        name: String,
        args: Vec<Expr>,
        has_ordinality: bool,
    },
    /// Joins in parentheses.
    Joins(Vec<Join>),
}

#[derive(Debug)]
pub(super) struct SortKey {
    pub expr: Expr,
    pub direction: Direction,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Direction {
    pub is_descending: bool,
    pub has_nulls_first: bool,
}

#[derive(Debug)]
pub(super) enum Expr {
    Constant(Value, Type),
    Parameter(usize),
    Column {
        relation: Option<String>,
        name: String,
    },
    /// A function with its name in lower case, or an operator such as `=`, `AND` or `IS NULL`.
    Call(String, Vec<Expr>),
    Cast(Box<Expr>, Type),
    Field(Box<Expr>, String),
    Case {
        operand: Option<Box<Expr>>,
        branches: Vec<[Expr; 2]>,
        otherwise: Box<Expr>,
    },
    /// An operator with ANY or ALL of an array.
    Quantified {
        operator: String,
        is_all: bool,
        operands: Box<[Expr; 2]>,
    },
    Subquery(SubqueryKind, Box<Query>),
    Aggregate(Box<Aggregate>),
    RowNumber {
        partition: Vec<Expr>,
        order: Vec<SortKey>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SubqueryKind {
    Scalar,
    Array,
    Exists,
}

#[derive(Debug)]
pub(super) struct Aggregate {
    pub name: String,
    pub is_distinct: bool,
    pub args: Vec<Expr>,
    pub order: Vec<SortKey>,
    pub filter: Option<Expr>,
}

impl Expr {
    pub fn call(name: &str, args: impl Into<Vec<Expr>>) -> Expr {
        Expr::Call(name.to_owned(), args.into())
    }

    /// The operands of the top-level ANDs.
    pub fn conjuncts(&self) -> Vec<&Expr> {
        match self {
            Expr::Call(name, args) if name == "AND" => {
                args.iter().flat_map(Expr::conjuncts).collect()
            }
            _ => vec![self],
        }
    }

    /// The name that PostgreSQL gives a column without an alias.
    pub fn default_name(&self) -> &str {
        self.inherited_name().unwrap_or_else(|| match self {
            Expr::Cast(_, ty) => ty.element().unwrap_or(*ty).definition().map_or("", |it| it.name),
            Expr::Case { .. } => "case",
            _ => "?column?",
        })
    }

    fn inherited_name(&self) -> Option<&str> {
        match self {
            Expr::Column { name, .. } | Expr::Field(_, name) => Some(name),
            Expr::Call(name, args) if name == "[]" => args[0].inherited_name(),
            Expr::Call(name, _) if name.starts_with(|it: char| it.is_lowercase() || it == '_') => {
                Some(name)
            }
            Expr::Aggregate(call) => Some(&call.name),
            Expr::RowNumber { .. } => Some("row_number"),
            Expr::Cast(inner, _) | Expr::Case { otherwise: inner, .. } => inner.inherited_name(),
            Expr::Subquery(SubqueryKind::Array, _) => Some("array"),
            Expr::Subquery(SubqueryKind::Exists, _) => Some("exists"),
            Expr::Subquery(SubqueryKind::Scalar, query) => match &query.body {
                Body::Select(select) if let [Item::Expr(expr, alias)] = &select.items[..] => {
                    Some(alias.as_deref().unwrap_or_else(|| expr.default_name()))
                }
                _ => None,
            },
            _ => None,
        }
    }
}
