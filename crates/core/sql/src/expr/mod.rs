//! Typed expressions, as stored in query plans. The planner builds them from parsed expressions, and
//! `eval` evaluates them.

pub(crate) mod differences;
pub(crate) mod eval;
pub(crate) mod meaning;
mod operators;
pub(crate) mod postgres;
pub(crate) mod scope;
pub(crate) mod standard;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ast::{Arithmetic, Comparison, Direction, Literal};
use crate::types::Type;
use postgres::Function;

/// A typed expression, with names resolved to column positions and all type conversions made
/// explicit.
///
/// An expression is serialized as a flat list in postfix order, because JSON parsers limit nesting.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(into = "Vec<(Op, Type, usize)>", try_from = "Vec<(Op, Type, usize)>")]
pub(crate) struct Expr {
    pub op: Op,
    pub ty: Type,
    pub args: Vec<Expr>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Op {
    Literal(Literal),
    /// A column: its position in the row, and its name for EXPLAIN.
    Column(usize, String),
    /// A reference to a lambda parameter, by its index among the parameters of all enclosing
    /// lambdas, outermost first.
    Variable(usize),
    Field(usize),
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
    In,
    Like {
        escape: Option<char>,
    },
    /// CASE, whose arguments are the optional operand, pairs of WHEN and THEN, and the ELSE.
    Case {
        has_operand: bool,
    },
    Cast,
    Array,
    Map,
    Struct,
    /// A call of any kind of function. A lambda argument is represented by its body.
    Call(String),
    /// A function or operator with PostgreSQL's results.
    Postgres(Function),
    /// ROW_NUMBER, with the arguments of [`ExprKind::RowNumber`](crate::ast::ExprKind::RowNumber).
    /// The planner replaces it by a column.
    RowNumber {
        partition_count: usize,
        order: Vec<Direction>,
    },
}

impl Expr {
    pub fn new(op: Op, ty: Type, args: Vec<Expr>) -> Expr {
        Expr { op, ty, args }
    }

    pub fn column(index: usize, name: impl Into<String>, ty: Type) -> Expr {
        Expr::new(Op::Column(index, name.into()), ty, Vec::new())
    }

    pub fn literal(literal: Literal, ty: Type) -> Expr {
        Expr::new(Op::Literal(literal), ty, Vec::new())
    }

    pub fn as_column(&self) -> Option<usize> {
        if let Op::Column(index, _) = self.op { Some(index) } else { None }
    }

    pub fn cast(self, ty: &Type) -> Expr {
        if self.ty == *ty { self } else { Expr::new(Op::Cast, ty.clone(), vec![self]) }
    }

    /// The operator, with PostgreSQL's comparisons, IN and BETWEEN as those of ksqlDB. Both select
    /// the same rows of a column, so a planner that looks for keys or ranges need not tell them apart.
    pub fn as_test(&self) -> Option<Op> {
        match self.op {
            Op::Compare(_) | Op::In | Op::Between | Op::And | Op::Or => Some(self.op.clone()),
            Op::Postgres(Function::In) => Some(Op::In),
            Op::Postgres(Function::Between) => Some(Op::Between),
            Op::Postgres(function) => function.comparison().map(Op::Compare),
            _ => None,
        }
    }

    /// The first expression, from the top, that satisfies `test`.
    pub fn find(&self, test: &impl Fn(&Expr) -> bool) -> Option<&Expr> {
        if test(self) { Some(self) } else { self.args.iter().find_map(|arg| arg.find(test)) }
    }

    pub fn node_count(&self) -> usize {
        1 + self.args.iter().map(Expr::node_count).sum::<usize>()
    }

    /// Whether two evaluations for the same row can differ.
    pub fn is_volatile(&self) -> bool {
        self.reads_clock() || self.calls_without_arguments(&["RANDOM", "UUID"])
    }

    pub fn reads_clock(&self) -> bool {
        self.calls_without_arguments(&["NOW", "UNIX_DATE", "UNIX_TIMESTAMP"])
    }

    fn calls_without_arguments(&self, names: &[&str]) -> bool {
        self.find(&|it| it.args.is_empty() && it.is_call_of(names)).is_some()
    }

    pub fn is_call_of(&self, names: &[&str]) -> bool {
        matches!(&self.op, Op::Call(name) if names.contains(&name.as_str()))
    }

    /// The positions of the columns that the expression reads.
    pub fn columns(&self) -> Vec<usize> {
        self.as_column().into_iter().chain(self.args.iter().flat_map(Expr::columns)).collect()
    }

    /// Copies the expression, calling `replace` on each subexpression from the root down. If
    /// `replace` returns a replacement, that is used and is not searched further.
    pub fn rewrite<E>(
        &self,
        replace: &mut impl FnMut(&Expr) -> Result<Option<Expr>, E>,
    ) -> Result<Expr, E> {
        if let Some(replacement) = replace(self)? {
            return Ok(replacement);
        }
        let args = self.args.iter().map(|arg| arg.rewrite(replace)).collect::<Result<_, E>>()?;
        Ok(Expr::new(self.op.clone(), self.ty.clone(), args))
    }

    /// A copy of the expression with its column indexes remapped by `position`; `None` if a column
    /// has no new index.
    pub fn moved(&self, position: impl Fn(usize) -> Option<usize>) -> Option<Expr> {
        let mut replace = |expr: &Expr| match &expr.op {
            Op::Column(index, name) => {
                position(*index).map(|it| Some(Expr::column(it, name, expr.ty.clone()))).ok_or(())
            }
            _ => Ok(None),
        };
        self.rewrite(&mut replace).ok()
    }

    /// A copy of the expression for a row that has `offset` more columns at its start.
    pub fn shifted(&self, offset: usize) -> Expr {
        self.moved(|index| Some(index + offset)).expect("every column has a position")
    }

    /// Splits the expression into the operands of its top-level ANDs. Any other expression is
    /// returned as the only item.
    pub fn conjuncts(&self) -> Vec<&Expr> {
        if self.op == Op::And {
            self.args.iter().flat_map(Expr::conjuncts).collect()
        } else {
            vec![self]
        }
    }

    fn flatten(self, nodes: &mut Vec<(Op, Type, usize)>) {
        let count = self.args.len();
        self.args.into_iter().for_each(|arg| arg.flatten(nodes));
        nodes.push((self.op, self.ty, count));
    }
}

impl From<Expr> for Vec<(Op, Type, usize)> {
    fn from(expr: Expr) -> Self {
        let mut nodes = Vec::new();
        expr.flatten(&mut nodes);
        nodes
    }
}

/// Why the nodes of a stored plan do not form an expression.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NodeListError {
    #[error("an operator lacks operands")]
    MissingOperands,
    #[error("the nodes are not one expression")]
    NotOneExpression,
}

impl TryFrom<Vec<(Op, Type, usize)>> for Expr {
    type Error = NodeListError;

    fn try_from(nodes: Vec<(Op, Type, usize)>) -> Result<Expr, NodeListError> {
        let mut stack = Vec::new();
        for (op, ty, count) in nodes {
            let args = stack
                .split_off(stack.len().checked_sub(count).ok_or(NodeListError::MissingOperands)?);
            stack.push(Expr::new(op, ty, args));
        }
        stack.pop().filter(|_| stack.is_empty()).ok_or(NodeListError::NotOneExpression)
    }
}

/// Formats expressions as SQL text, joined by `separator`.
pub(crate) fn joined<'a>(exprs: impl IntoIterator<Item = &'a Expr>, separator: &str) -> String {
    exprs.into_iter().map(Expr::to_string).collect::<Vec<_>>().join(separator)
}

/// Formats the expression in SQL-like syntax, for EXPLAIN and error messages.
impl fmt::Display for Expr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let args = &self.args;
        match &self.op {
            Op::Literal(Literal::String(text)) => write!(f, "'{}'", text.replace('\'', "''")),
            Op::Literal(literal) => f.write_str(&literal.text()),
            Op::Column(_, name) => f.write_str(name),
            Op::Variable(index) => write!(f, "${}", index + 1),
            Op::Field(index) => match &args[0].ty {
                Type::Struct(fields) => write!(f, "{}->{}", args[0], fields[*index].name),
                _ => Err(fmt::Error),
            },
            Op::Subscript | Op::Postgres(Function::ArrayElement) => {
                write!(f, "{}[{}]", args[0], args[1])
            }
            Op::Negate | Op::Postgres(Function::UnaryMinus) => write!(f, "-{}", args[0]),
            Op::Arithmetic(operator) => {
                write!(
                    f,
                    "({})",
                    joined(args, [" + ", " - ", " * ", " / ", " % "][*operator as usize])
                )
            }
            Op::Compare(operator) => {
                let symbols = [" = ", " <> ", " < ", " <= ", " > ", " >= ", " IS DISTINCT FROM "];
                write!(f, "({})", joined(args, symbols[*operator as usize]))
            }
            Op::Not => write!(f, "NOT {}", args[0]),
            Op::And => write!(f, "({})", joined(args, " AND ")),
            Op::Or => write!(f, "({})", joined(args, " OR ")),
            Op::IsNull => write!(f, "({} IS NULL)", args[0]),
            Op::Between | Op::Postgres(Function::Between) => {
                write!(f, "({} BETWEEN {})", args[0], joined(&args[1..], " AND "))
            }
            Op::In | Op::Postgres(Function::In) => {
                write!(f, "({} IN ({}))", args[0], joined(&args[1..], ", "))
            }
            Op::Like { .. } => write!(f, "({})", joined(args, " LIKE ")),
            Op::Case { has_operand } => {
                let (operand, branches) = args.split_at(usize::from(*has_operand));
                f.write_str("CASE")?;
                operand.iter().try_for_each(|operand| write!(f, " {operand}"))?;
                for branch in branches.chunks(2) {
                    write!(
                        f,
                        " {} {}",
                        if branch.len() == 2 { "WHEN" } else { "ELSE" },
                        joined(branch, " THEN ")
                    )?;
                }
                f.write_str(" END")
            }
            Op::Cast | Op::Postgres(Function::Cast | Function::CastOfParts) => {
                write!(f, "CAST({} AS {})", args[0], self.ty)
            }
            Op::Array => write!(f, "ARRAY[{}]", joined(args, ", ")),
            Op::Map | Op::Struct => write!(f, "{}({})", self.ty.base_name(), joined(args, ", ")),
            Op::Postgres(
                Function::AsResult | Function::InMicroseconds | Function::InMilliseconds,
            ) => args[0].fmt(f),
            Op::Postgres(Function::ParseExactly) => {
                write!(f, "PARSE_{}({})", self.ty, joined(args, ", "))
            }
            Op::Postgres(Function::Collated) => write!(f, "({} COLLATE {})", args[0], args[1]),
            Op::Postgres(function) => match function.name() {
                name if name.starts_with(char::is_alphabetic) => {
                    write!(f, "{name}({})", joined(args, ", "))
                }
                symbol => write!(f, "({})", joined(args, &format!(" {symbol} "))),
            },
            Op::RowNumber { .. } => f.write_str("ROW_NUMBER()"),
            Op::Call(name) if eval::Deferral::named(name) == Some(eval::Deferral::OrFail) => {
                args[1].fmt(f)
            }
            Op::Call(name) if name == "COUNT" && args.is_empty() => f.write_str("COUNT(*)"),
            Op::Call(name) => write!(f, "{name}({})", joined(args, ", ")),
        }
    }
}
