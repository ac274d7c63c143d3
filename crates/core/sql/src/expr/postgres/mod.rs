//! The functions and operators of materialized views, with PostgreSQL's results.

mod addresses;
mod arrays;
pub(crate) mod bytea;
pub(crate) mod cast;
mod formatting;
mod functions;
pub(crate) mod interval;
mod json;
mod json_path;
mod json_tree;
mod kernels;
pub(crate) mod numbers;
mod order;
mod powers;
pub(crate) mod ranges;
pub(crate) mod regexp;
pub(crate) mod session_zone;
pub(crate) mod statistics;
mod text;
mod time;
mod uuids;
pub(crate) mod zoned;

use super::{Expr, Op};
use crate::ast::Literal;
use crate::error::ValueError;
use crate::types::{PostgresType, Type};
use crate::value::{Outcome, Value};
pub(crate) use functions::{Function, find};
pub(crate) use kernels::Kernel;

pub(crate) const REAL: Type = Type::Postgres(PostgresType::Real);
pub(crate) const INTERVAL: Type = Type::Postgres(PostgresType::Interval);
pub(crate) const JSONB: Type = Type::Postgres(PostgresType::Jsonb);
pub(crate) const TIMESTAMPTZ: Type = Type::Postgres(PostgresType::TimestampTz);
pub(crate) const LOCAL_TIMESTAMP: Type = Type::Postgres(PostgresType::LocalTimestamp);
pub(crate) const CHAR: Type = Type::Postgres(PostgresType::Char);
pub(crate) const CITEXT: Type = Type::Postgres(PostgresType::Citext);
pub(crate) const ENUM: Type = Type::Postgres(PostgresType::Enum);
pub(crate) const UUID: Type = Type::Postgres(PostgresType::Uuid);
pub(crate) const OPAQUE: Type = Type::Postgres(PostgresType::Opaque);
pub(crate) const MYSQL_ENUM: Type = Type::Postgres(PostgresType::MysqlEnum);
/// The types whose values are plain text, but which compare differently.
pub(crate) const TEXTUAL: [Type; 6] = [CHAR, CITEXT, ENUM, MYSQL_ENUM, OPAQUE, UUID];

/// The decimal places that a quotient or another inexact result has beyond those of its operands.
/// They hold all of PostgreSQL's digits unless the result is tiny.
pub(crate) const QUOTIENT_PLACES: u32 = 32;
/// The least scale of a quotient, or of a captured NUMERIC that has none in its database.
pub(crate) const MIN_PADDED_PLACES: i64 = 30;

/// The aggregate functions, which the planner translates.
#[rustfmt::skip]
pub(crate) const AGGREGATES: &[&str] = &[
    "ARRAY_AGG", "AVG", "BOOL_AND", "BOOL_OR", "CORR", "COUNT", "COVAR_POP", "COVAR_SAMP", "EVERY",
    "GROUP_CONCAT", "JSONB_AGG", "JSONB_OBJECT_AGG", "JSON_AGG", "JSON_OBJECT_AGG", "MAX", "MIN",
    "MODE", "PERCENTILE_CONT", "PERCENTILE_DISC", "REGR_INTERCEPT", "REGR_SLOPE", "STDDEV",
    "STDDEV_POP", "STDDEV_SAMP", "STRING_AGG", "SUM", "VARIANCE", "VAR_POP", "VAR_SAMP",
];

fn not_null(values: &[Value]) -> impl Iterator<Item = &Value> {
    values.iter().filter(|value| !value.is_null())
}

fn is_in(args: &[Value], _: &Type) -> Outcome {
    let is_found = not_null(&args[1..]).any(|item| *item == args[0]);
    Ok((is_found || !args.iter().any(Value::is_null)).then_some(is_found).into())
}

/// The arguments are the value and its two bounds.
fn is_between(args: &[Value], _: &Type) -> Outcome {
    let is_outside = |low: &Value, high: &Value| !low.is_null() && !high.is_null() && low > high;
    let is_false = is_outside(&args[1], &args[0]) || is_outside(&args[0], &args[2]);
    Ok((is_false || !args.iter().any(Value::is_null)).then_some(!is_false).into())
}

fn integer(value: &Value) -> i64 {
    value.as_i64().expect("the planner has checked the argument's type")
}

fn string(value: &Value) -> &str {
    value.as_str().expect("the planner has checked the argument's type")
}

fn out_of_range(ty: &Type) -> ValueError {
    ValueError::out_of_range(format!("The result is outside the range of {ty}."))
}

fn double(value: &Value) -> f64 {
    value.as_f64().expect("the planner has checked the argument's type")
}

/// The message for SQL that PostgreSQL may accept.
pub(crate) fn refusal(what: impl std::fmt::Display) -> String {
    format!("Headwater's PostgreSQL dialect does not support {what}.")
}

fn unsupported(what: &str, name: &str) -> ValueError {
    ValueError::argument(refusal(format_args!("the {what} '{name}'")))
}

pub(crate) fn is_number(ty: &Type) -> bool {
    ty.is_numeric() || *ty == REAL
}

pub(crate) fn is_timestamp(ty: &Type) -> bool {
    matches!(*ty, Type::Timestamp | TIMESTAMPTZ | LOCAL_TIMESTAMP)
}

/// The text of a string constant, which may be cast to text.
pub(crate) fn constant_text(expr: &Expr) -> Option<&str> {
    match &expr.op {
        Op::Literal(Literal::String(text)) => Some(text),
        Op::Postgres(Function::Cast) if expr.ty == Type::String => constant_text(&expr.args[0]),
        _ => None,
    }
}
