//! Keeps the result of a SELECT without EMIT from depending on the planner that has taken it.
//!
//! The planner of views defines the names, types and values. That of streams gives the same, or else
//! declines, for example because it has no intervals. The statement then goes to the planner of views,
//! and is refused if that does not accept it either. `tests/it/parity.rs` compares the two.

use super::{Planner, Select};
use crate::ast::{Query, Statement};
use crate::dialect::Dialect;
use crate::error::Result;
use crate::expr::differences::DIFFERENCE;
use crate::expr::postgres::{Function, constant_text};
use crate::expr::{Expr, Op, standard};
use crate::limits::MAX_PRECISION;
use crate::parser::parse_postgres;
use crate::plan::{ComparedColumns, Step};
use crate::types::Type;

/// The text that an expression converts to a time or a timestamp.
fn parsed_text(expr: &Expr) -> Option<&Expr> {
    let is_time = matches!(expr.ty, Type::Time | Type::Timestamp);
    match (&expr.op, &expr.args[..]) {
        (Op::Postgres(Function::CastOfParts), [text]) if is_time && text.ty == Type::String => {
            Some(text)
        }
        (Op::Postgres(Function::ParseInZone), [_, text]) => Some(text),
        _ => None,
    }
}

/// Whether the planner of views can have more digits for an expression, for some records.
fn may_differ(expr: &Expr) -> bool {
    match (&expr.op, &expr.args[..]) {
        (Op::Postgres(Function::Cast), [number @ Expr { ty: Type::Decimal { .. }, .. }]) => {
            expr.ty == Type::String && number.as_column().is_none()
        }
        _ if let Some(text) = parsed_text(expr) => constant_text(text).is_none(),
        _ => expr.is_call_of(&[DIFFERENCE]),
    }
}

/// Whether an expression has a decimal that PostgreSQL would not limit to a precision.
fn is_unlimited(expr: &Expr) -> bool {
    use Function::{
        Add, Cast, Ceil, Divide, Extract, Floor, Multiply, Remainder, Round, Sign, Subtract, Trunc,
    };
    const COMPUTING: &[&str] =
        &["AVG", "STDDEV_POP", "STDDEV_SAMPLE", "SUM", "VAR_POP", "VAR_SAMP"];

    let Type::Decimal { precision, .. } = expr.ty.item_or_self() else { return false };
    *precision == MAX_PRECISION
        || match expr.op {
            Op::Postgres(Cast) => false,
            Op::Postgres(Add | Subtract | Multiply | Divide | Remainder) => true,
            Op::Postgres(Ceil | Floor | Round | Sign | Trunc | Extract) => true,
            // An implicit conversion to the common type of several values.
            Op::Cast => ![&Type::Null, &expr.ty].contains(&&expr.args[0].ty),
            _ if expr.is_call_of(&["MAX_BY", "MIN_BY", "NULLIF"]) => is_unlimited(&expr.args[0]),
            _ => expr.is_call_of(COMPUTING) || expr.args.iter().any(is_unlimited),
        }
}

/// A decimal, or an array of decimals, with the largest precision.
pub(super) fn without_precision(ty: &Type) -> Type {
    match ty {
        Type::Decimal { scale, .. } => Type::decimal(MAX_PRECISION, *scale),
        Type::Array(item) => Type::array(without_precision(item)),
        _ => ty.clone(),
    }
}

/// The type that the planner of views gives a result column with this expression.
pub(super) fn result_type(expr: &Expr) -> Type {
    if is_unlimited(expr) { without_precision(&expr.ty) } else { expr.ty.clone() }
}

impl Select {
    /// This query, and its subqueries at any depth.
    fn with_subqueries(&self) -> Vec<&Select> {
        let branches = self.subqueries.iter().flatten().flatten();
        branches.flat_map(Select::with_subqueries).chain([self]).collect()
    }

    fn find(&self, test: fn(&Expr) -> bool) -> Option<&Expr> {
        let mut exprs = self.with_subqueries().into_iter().flat_map(|it| it.pipeline.exprs());
        exprs.find_map(|expr| expr.find(&test))
    }

    /// Whether the result depends on a time that the planner of views can read in another way: it
    /// alone has infinite timestamps and the time 24:00.
    fn reads_foreign_times(&self) -> bool {
        self.with_subqueries().into_iter().any(|select| {
            let times = ComparedColumns::exact_times(&select.pipeline);
            self.inputs.iter().any(|it| !it.has_own_times && times.is_of(&it.source))
        })
    }

    /// Gives each TIME of the result PostgreSQL's text, which always has the seconds.
    fn print_times(&mut self) {
        let Some(Step::Project(results)) = self.pipeline.steps.last_mut() else { return };
        for result in results[..self.columns.len()].iter_mut().filter(|it| it.ty == Type::Time) {
            let time = standard::in_microseconds(result.clone());
            *result = standard::call(Function::Cast, Type::String, vec![time]);
        }
    }
}

impl Planner<'_> {
    /// Plans a SELECT in the grammar of streams with either planner. `text` is that statement, or
    /// its EXPLAIN.
    pub(super) fn either(&self, query: &Query, text: &str) -> Result<Select> {
        let planned = self.select(query).map(|mut select| {
            self.print_reals(&mut select.pipeline, &select.subqueries, select.columns.len());
            select
        });
        if query.emit.is_some() || self.dialect() != Dialect::Postgres {
            return planned;
        }

        let mut own = match planned {
            Err(error) if error.is_unsupported() => return self.as_postgres(text).ok_or(error),
            planned => planned?,
        };
        let differs = own.find(may_differ).is_some() || own.reads_foreign_times();
        if let Some(other) = differs.then(|| self.as_postgres(text)).flatten() {
            return Ok(Select { key_columns: own.key_columns, ..other });
        }
        own.print_times();
        Ok(own)
    }

    fn as_postgres(&self, text: &str) -> Option<Select> {
        let select = match parse_postgres(text, &self.catalog.namespace_of(self.properties), &[]) {
            Ok(Statement::Explain(select)) => *select,
            parsed => parsed.ok()?,
        };
        let Statement::PostgresSelect(select) = select else { return None };
        self.postgres_select(&select.query).ok()
    }
}
