//! The functions and operators of materialized views, with PostgreSQL's results.
//!
//! This table is an allow-list, and a test compares each row with PostgreSQL. Stored plans refer to
//! a row by its name. A view retracts a row by computing it again, so a result may depend only on
//! the arguments, and must never change.

pub(crate) mod cast;
mod numbers;
mod text;
pub(crate) mod time;

use crate::ast::Arithmetic;
use crate::error::ValueError;
use crate::types::Type;
use crate::value::{Outcome, Value};

/// The aggregate functions, which the planner translates.
pub(crate) const AGGREGATES: [&str; 9] =
    ["AVG", "BOOL_AND", "BOOL_OR", "COUNT", "EVERY", "MAX", "MIN", "STRING_AGG", "SUM"];

/// Computes a result of the given type from the arguments.
type Body = fn(&[Value], &Type) -> Outcome;

pub(crate) struct Function {
    pub name: &'static str,
    /// The overloads, such as `text int -> text`, the preferred one first. Without any, the planner
    /// has a rule of its own for the function.
    pub signatures: &'static [&'static str],
    /// Whether the body is called when an argument is NULL. Otherwise the result is NULL.
    pub takes_nulls: bool,
    pub body: Body,
}

const fn strict(name: &'static str, signatures: &'static [&'static str], body: Body) -> Function {
    Function { name, signatures, takes_nulls: false, body }
}

const fn taking_nulls(name: &'static str, body: Body) -> Function {
    Function { name, signatures: &[], takes_nulls: true, body }
}

const SIGNED: &[&str] = &["int -> int", "bigint -> bigint", "double -> double", "numeric -> same"];
const WHOLE: &[&str] = &["double -> double", "numeric -> whole"];
const ROUNDED: &[&str] = &["double -> double", "numeric -> whole", "numeric int -> rounded"];
const TRIMMED: &[&str] = &["text -> text", "text text -> text"];
const PADDED: &[&str] = &["text int -> text", "text int text -> text"];

pub(crate) static FUNCTIONS: &[Function] = &[
    strict("=", &[], |args, _| Ok((args[0] == args[1]).into())),
    strict("<>", &[], |args, _| Ok((args[0] != args[1]).into())),
    strict("<", &[], |args, _| Ok((args[0] < args[1]).into())),
    strict("<=", &[], |args, _| Ok((args[0] <= args[1]).into())),
    strict(">", &[], |args, _| Ok((args[0] > args[1]).into())),
    strict(">=", &[], |args, _| Ok((args[0] >= args[1]).into())),
    taking_nulls("IS DISTINCT FROM", |args, _| Ok((args[0] != args[1]).into())),
    taking_nulls("IN", is_in),
    taking_nulls("GREATEST", |args, _| Ok(not_null(args).max().cloned().into())),
    taking_nulls("LEAST", |args, _| Ok(not_null(args).min().cloned().into())),
    taking_nulls("ONLY ROW", only_row),
    strict("CAST", &[], |args, ty| cast::convert(&args[0], ty)),
    strict("+", &[], |args, ty| numbers::arithmetic(Arithmetic::Add, args, ty)),
    strict("-", &[], |args, ty| numbers::arithmetic(Arithmetic::Subtract, args, ty)),
    strict("*", &[], |args, ty| numbers::arithmetic(Arithmetic::Multiply, args, ty)),
    strict("/", &[], |args, ty| numbers::arithmetic(Arithmetic::Divide, args, ty)),
    strict("%", &[], |args, ty| numbers::arithmetic(Arithmetic::Remainder, args, ty)),
    strict("UNARY MINUS", SIGNED, numbers::negate),
    strict("ABS", SIGNED, numbers::abs),
    strict("SIGN", WHOLE, numbers::sign),
    strict("CEIL", WHOLE, numbers::ceil),
    strict("FLOOR", WHOLE, numbers::floor),
    strict("ROUND", ROUNDED, numbers::round),
    strict("TRUNC", ROUNDED, numbers::trunc),
    strict("SQRT", &["double -> double"], numbers::sqrt),
    strict("||", &[], |args, _| text::join(args, "")),
    taking_nulls("CONCAT", |args, _| text::join(args, "")),
    taking_nulls("CONCAT_WS", text::concat_ws),
    strict("LIKE", &["text text -> boolean"], text::like),
    strict("LOWER", &["text -> text"], text::lower),
    strict("UPPER", &["text -> text"], text::upper),
    strict("INITCAP", &["text -> text"], text::initcap),
    strict("LENGTH", &["text -> int"], text::length),
    strict("MD5", &["text -> text"], text::md5),
    strict("BTRIM", TRIMMED, |args, _| text::trim(args, true, true)),
    strict("LTRIM", TRIMMED, |args, _| text::trim(args, true, false)),
    strict("RTRIM", TRIMMED, |args, _| text::trim(args, false, true)),
    strict("LPAD", PADDED, |args, _| text::pad(args, true)),
    strict("RPAD", PADDED, |args, _| text::pad(args, false)),
    strict("LEFT", &["text int -> text"], text::left),
    strict("RIGHT", &["text int -> text"], text::right),
    strict("SUBSTR", &["text int -> text", "text int int -> text"], text::substr),
    strict("STRPOS", &["text text -> int"], text::strpos),
    strict("STARTS_WITH", &["text text -> boolean"], text::starts_with),
    strict("REPLACE", &["text text text -> text"], text::replace),
    strict("SPLIT_PART", &["text text int -> text"], text::split_part),
    strict("ADD DAYS", &["date int -> date"], time::add_days),
    strict("DAYS BETWEEN", &["date date -> int"], time::days_between),
    strict("ADD INTERVAL", &["timestamp bigint bigint -> timestamp"], time::add_interval),
    strict("DATE_TRUNC", &["text timestamp -> timestamp"], time::date_trunc),
    strict("EXTRACT", &[], time::extract),
    strict("TO_CHAR", &["timestamp text -> text"], time::to_char),
];

pub(crate) fn find(name: &str) -> Option<&'static Function> {
    FUNCTIONS.iter().find(|function| function.name == name)
}

fn not_null(values: &[Value]) -> impl Iterator<Item = &Value> {
    values.iter().filter(|value| !value.is_null())
}

fn is_in(args: &[Value], _: &Type) -> Outcome {
    let is_found = not_null(&args[1..]).any(|item| *item == args[0]);
    Ok((is_found || !args.iter().any(Value::is_null)).then_some(is_found).into())
}

/// The value of a scalar subquery, from one of its values and the number of its rows.
fn only_row(args: &[Value], _: &Type) -> Outcome {
    if args[1].as_i64() > Some(1) {
        return Err(ValueError::argument("A scalar subquery has more than one row."));
    }
    Ok(args[0].clone())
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
