//! The functions and operators of materialized views, with PostgreSQL's results.
//!
//! This table is an allow-list, and a test compares each row with PostgreSQL. Stored plans refer to
//! a row by its name. A view retracts a row by computing it again, so a result may depend only on
//! the arguments, and must never change.

mod addresses;
mod arrays;
pub(crate) mod cast;
mod formatting;
mod interval;
mod json;
mod numbers;
mod order;
mod powers;
pub(crate) mod ranges;
pub(crate) mod regexp;
pub(crate) mod statistics;
mod text;
mod time;
mod uuids;
mod zoned;

use std::f64::consts::PI;

use super::{Expr, Op};
use crate::ast::{Arithmetic, Literal};
use crate::builtins::Bound;
use crate::error::ValueError;
use crate::types::{PostgresType, Type};
use crate::value::{Outcome, Value};
use powers::of_doubles;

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

/// Computes a result of the given type from the arguments.
type Compute = fn(&[Value], &Type) -> Outcome;
/// Makes the function for one call, from the types of its arguments and from its constants.
type Prepare = fn(&Expr) -> Result<Bound, ValueError>;

enum Body {
    Plain(Compute),
    Prepared(Prepare),
}

pub(crate) struct Function {
    pub name: &'static str,
    /// The overloads, such as `text int -> text`, the preferred one first. Without any, the planner
    /// has a rule of its own for the function.
    pub signatures: &'static [&'static str],
    /// Whether the body is called when an argument is NULL. Otherwise the result is NULL.
    pub takes_nulls: bool,
    body: Body,
}

impl Function {
    pub fn bind(&self, call: &Expr) -> Result<Bound, ValueError> {
        let ty = call.ty.clone();
        match self.body {
            Body::Plain(compute) => Ok(Box::new(move |args| compute(args, &ty))),
            Body::Prepared(prepare) => prepare(call),
        }
    }
}

const fn strict(
    name: &'static str,
    signatures: &'static [&'static str],
    body: Compute,
) -> Function {
    Function { name, signatures, takes_nulls: false, body: Body::Plain(body) }
}

const fn prepared(
    name: &'static str,
    signatures: &'static [&'static str],
    body: Prepare,
) -> Function {
    Function { name, signatures, takes_nulls: false, body: Body::Prepared(body) }
}

const fn taking_nulls(name: &'static str, body: Compute) -> Function {
    Function { takes_nulls: true, ..strict(name, &[], body) }
}

const SIGNED: &[&str] =
    &["int -> int", "bigint -> bigint", "real -> real", "double -> double", "numeric -> same"];
const BITWISE: &[&str] = &["int int -> int", "bigint bigint -> bigint"];
const DOUBLE: &[&str] = &["double -> double"];
const INEXACT: &[&str] = &["double -> double", "numeric -> inexact"];
const SERIES: &[&str] = &[
    "int int -> series",
    "int int int -> series",
    "bigint bigint -> series",
    "bigint bigint bigint -> series",
    "timestamp timestamp interval -> series",
];
const WHOLE: &[&str] = &["double -> double", "numeric -> whole"];
const ROUNDED: &[&str] = &["double -> double", "numeric -> whole", "numeric int -> rounded"];
const TRIMMED: &[&str] = &["text -> text", "text text -> text"];
const PADDED: &[&str] = &["text int -> text", "text int text -> text"];
const NAMED: &[&str] = &["uuid text -> uuid"];
const SHIFTED: &[&str] = &["int int -> int", "bigint int -> bigint"];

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
    taking_nulls("NUM_NONNULLS", |args, _| Ok((not_null(args).count() as i32).into())),
    taking_nulls("NUM_NULLS", |args, _| Ok(((args.len() - not_null(args).count()) as i32).into())),
    taking_nulls("ONLY ROW", only_row),
    prepared("CAST", &[], |call| {
        let (from, to) = (call.args[0].ty.clone(), call.ty.clone());
        Ok(Box::new(move |args| cast::convert(&args[0], &from, &to)))
    }),
    strict("AS SMALLINT", &[], cast::to_smallint),
    strict("AS ENUM", &["text -> text"], |args, _| Ok(args[0].clone())),
    strict("AS RESULT", &[], cast::to_result),
    strict("+", &[], |args, ty| numbers::arithmetic(Arithmetic::Add, args, ty)),
    strict("-", &[], |args, ty| numbers::arithmetic(Arithmetic::Subtract, args, ty)),
    strict("*", &[], |args, ty| numbers::arithmetic(Arithmetic::Multiply, args, ty)),
    strict("/", &[], |args, ty| numbers::arithmetic(Arithmetic::Divide, args, ty)),
    strict("%", &[], |args, ty| numbers::arithmetic(Arithmetic::Remainder, args, ty)),
    strict("&", BITWISE, |args, _| numbers::bitwise(args, |a, b| a & b)),
    strict("|", BITWISE, |args, _| numbers::bitwise(args, |a, b| a | b)),
    strict("UNARY MINUS", SIGNED, numbers::negate),
    strict("ABS", SIGNED, numbers::abs),
    strict("SIGN", WHOLE, numbers::sign),
    strict("CEIL", WHOLE, numbers::ceil),
    strict("FLOOR", WHOLE, numbers::floor),
    strict("ROUND", ROUNDED, numbers::round),
    strict("TRUNC", ROUNDED, numbers::trunc),
    strict("DIV", &["numeric numeric -> whole"], numbers::div),
    strict("WIDTH_BUCKET", &["numeric numeric numeric int -> int"], numbers::width_bucket),
    strict("SQRT", INEXACT, powers::sqrt),
    strict("EXP", INEXACT, powers::exp),
    strict("LN", INEXACT, powers::ln),
    strict(
        "LOG",
        &["double -> double", "numeric -> inexact", "numeric numeric -> inexact"],
        powers::log,
    ),
    strict("POWER", &["double double -> double", "numeric numeric -> inexact"], powers::power),
    strict("CBRT", DOUBLE, |args, _| of_doubles(args, |x, _| libm::cbrt(x))),
    strict("SIN", DOUBLE, |args, _| of_doubles(args, |x, _| libm::sin(x))),
    strict("COS", DOUBLE, |args, _| of_doubles(args, |x, _| libm::cos(x))),
    strict("TAN", DOUBLE, |args, _| of_doubles(args, |x, _| libm::tan(x))),
    strict("ASIN", DOUBLE, |args, _| of_doubles(args, |x, _| libm::asin(x))),
    strict("ACOS", DOUBLE, |args, _| of_doubles(args, |x, _| libm::acos(x))),
    strict("ATAN", DOUBLE, |args, _| of_doubles(args, |x, _| libm::atan(x))),
    strict("ATAN2", &["double double -> double"], |args, _| of_doubles(args, libm::atan2)),
    strict("RADIANS", DOUBLE, |args, _| of_doubles(args, |x, _| x * (PI / 180.0))),
    strict("DEGREES", DOUBLE, |args, _| of_doubles(args, |x, _| x / (PI / 180.0))),
    strict("PI", &[" -> double"], |_, _| Ok(PI.into())),
    strict("STATISTIC", &[], statistics::statistic),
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
    strict("REVERSE", &["text -> text"], text::reverse),
    strict("REPEAT", &["text int -> text"], text::repeat),
    strict("TRANSLATE", &["text text text -> text"], text::translate),
    strict("ASCII", &["text -> int"], text::ascii),
    strict("CHR", &["int -> text"], text::chr),
    strict("OCTET_LENGTH", &["text -> int"], |args, _| Ok((string(&args[0]).len() as i32).into())),
    prepared("REGEXP_LIKE", &["text text -> boolean", "text text text -> boolean"], |call| {
        regexp::prepare(call, 2, regexp::is_match)
    }),
    prepared("REGEXP_MATCH", &["text text -> text[]", "text text text -> text[]"], |call| {
        regexp::prepare(call, 2, regexp::groups)
    }),
    prepared(
        "REGEXP_REPLACE",
        &["text text text -> text", "text text text text -> text"],
        |call| regexp::prepare(call, 3, regexp::replace),
    ),
    prepared("REGEXP_MATCHES", &["text text -> text[][]", "text text text -> text[][]"], |call| {
        regexp::prepare(call, 2, regexp::all_groups)
    }),
    prepared("REGEXP_SPLIT_TO_ARRAY", &["text text -> text[]"], |call| {
        regexp::prepare(call, 2, regexp::split)
    }),
    strict("ADD DAYS", &["date int -> date"], time::add_days),
    strict("DAYS BETWEEN", &["date date -> int"], time::days_between),
    strict(
        "ADD INTERVAL",
        &["timestamp interval -> same", "time interval -> time"],
        time::add_interval,
    ),
    strict("DATE_TRUNC", &["text timestamp -> timestamp"], time::date_trunc),
    strict("DATE_BIN", &["interval timestamp timestamp -> timestamp"], time::date_bin),
    strict("EXTRACT", &[], |args, ty| match args[1] {
        Value::Struct(_) => interval::extract(args, ty),
        _ => time::extract(args, ty),
    }),
    strict("TIMEZONE", &["text timestamp -> timestamp"], time::at_time_zone),
    strict("MAKE_DATE", &["int int int -> date"], time::make_date),
    strict("MAKE_TIME", &["int int double -> time"], time::make_time),
    taking_nulls("OVERLAPS", time::overlaps),
    strict("FROM EPOCH", &["double -> timestamptz"], time::from_epoch),
    strict("TO_CHAR", &["timestamp text -> text"], formatting::to_char),
    strict(
        "NUMBER TO_CHAR",
        &["numeric text -> text", "double text -> text"],
        formatting::number_to_char,
    ),
    strict("TO_DATE", &["text text -> date"], formatting::parse_time),
    strict("TO_TIMESTAMP", &["text text -> timestamptz"], formatting::parse_time),
    strict("AGE", &["timestamp timestamp -> interval"], interval::age),
    strict(
        "TIME BETWEEN",
        &["timestamp timestamp -> interval", "time time -> interval"],
        interval::between,
    ),
    strict("ADD INTERVALS", &["interval interval -> interval"], interval::add),
    strict("NEGATE INTERVAL", &["interval -> interval"], interval::negate),
    strict("MULTIPLY INTERVAL", &["interval double -> interval"], interval::multiply),
    strict("DIVIDE INTERVAL", &["interval double -> interval"], interval::divide),
    strict("MAKE_INTERVAL", &["int int int int int int double -> interval"], interval::make),
    strict("JUSTIFY_HOURS", &["interval -> interval"], |args, _| interval::justify(args, false)),
    strict("JUSTIFY_INTERVAL", &["interval -> interval"], |args, _| interval::justify(args, true)),
    strict("INTERVAL PART", &[], interval::part),
    strict("INTERVAL OF PARTS", &[], interval::from_parts),
    strict("ARRAY ELEMENT", &["array int -> element"], arrays::element),
    strict("ARRAY SLICE", &["array int int -> same"], arrays::slice),
    taking_nulls("ARRAY_CAT", arrays::concatenate),
    strict("WITH ORDINALITY", &[], arrays::numbered),
    strict("CARDINALITY", &["array -> int"], arrays::cardinality),
    strict("ARRAY_LENGTH", &["array int -> int"], arrays::length),
    strict("ARRAY_TO_STRING", &["text[] text -> text"], arrays::to_string),
    Function {
        takes_nulls: true,
        ..strict("STRING_TO_ARRAY", &["text text -> text[]"], arrays::from_string)
    },
    taking_nulls("ARRAY_POSITION", arrays::position),
    taking_nulls("ARRAY_REMOVE", arrays::remove),
    taking_nulls("IN ARRAY", arrays::contains),
    strict("ARRAY CONTAINS", &[], |args, _| Ok(arrays::found(args).all(|it| it).into())),
    strict("&&", &[], |args, _| Ok(arrays::found(args).any(|it| it).into())),
    strict("GENERATE_SERIES", SERIES, arrays::series),
    prepared("TO_JSONB", &[], |call| {
        let ty = call.args[0].ty.clone();
        Ok(Box::new(move |args| json::encode(&args[0], &ty).map(Value::from)))
    }),
    strict("JSONB OF PAIRS", &[], json::from_pairs),
    strict("->", &["jsonb text -> jsonb", "jsonb int -> jsonb"], json::part),
    strict("#>", &["jsonb text[] -> jsonb"], json::part),
    strict("@>", &["jsonb jsonb -> boolean"], json::contains),
    strict("?", &["jsonb text -> boolean"], json::has_key),
    strict("JSONB_TYPEOF", &["jsonb -> text"], json::type_name),
    strict("JSONB WITHOUT ZEROS", &[], json::without_zeros),
    strict("JSONB TEXT", &["jsonb -> text"], json::unquoted),
    strict("JSONB TEXTS", &["jsonb -> text[]"], json::to_texts),
    strict("JSONB ELEMENTS", &["jsonb -> jsonb[]"], json::to_array),
    strict("JSONB KEYS", &["jsonb -> text[]"], |args, _| json::each(args, |key, _| Ok(key))),
    strict("JSONB MEMBERS", &["jsonb -> key:jsonb[]"], |args, _| {
        json::each(args, |key, value| Ok(Value::structure([key, value])))
    }),
    strict("JSONB MEMBER TEXTS", &["jsonb -> key:text[]"], |args, ty| {
        json::each(args, |key, value| Ok(Value::structure([key, json::unquoted(&[value], ty)?])))
    }),
    strict("JSONB_CONCAT", &["jsonb jsonb -> jsonb"], json::concatenate),
    strict("JSONB WITHOUT KEY", &["jsonb text -> jsonb"], json::without_key),
    strict("JSONB_STRIP_NULLS", &["jsonb -> jsonb"], json::strip_nulls),
    strict("WITH OWN INFINITY", &[], |args, _| Ok(time::with_own_infinity(&args[0]))),
    strict("<<", SHIFTED, |args, _| numbers::shift(args, i32::wrapping_shl, i64::wrapping_shl)),
    strict(">>", SHIFTED, |args, _| numbers::shift(args, i32::wrapping_shr, i64::wrapping_shr)),
    strict("INTERVAL TRUNC", &["text interval -> interval"], interval::truncate),
    taking_nulls("GREATEST BY KEY", |args, _| order::extreme(args, true)),
    taking_nulls("LEAST BY KEY", |args, _| order::extreme(args, false)),
    prepared("SORT KEY", &[], |call| order::prepare_key(call, true)),
    prepared("COLLATION KEY", &[], |call| order::prepare_key(call, false)),
    prepared("ENUM KEY", &[], order::prepare_enum_key),
    strict("TEXT OF KEY", &[], order::text_of_key),
    strict("CLOCK VALUE", &[], clock_value),
    strict("IN ZONE", &[], zoned::convert),
    strict("ADD INTERVAL IN ZONE", &[], zoned::add_interval),
    strict("DATE_TRUNC IN ZONE", &["text text timestamptz -> timestamptz"], zoned::date_trunc),
    strict("SERIES IN ZONE", &[], zoned::series),
    strict("TEXT IN ZONE", &[], zoned::to_text),
    strict("PARSE IN ZONE", &[], zoned::parse),
    strict("LOWER BY RULES", &[], |args, _| text::convert_case(args, false)),
    strict("UPPER BY RULES", &[], |args, _| text::convert_case(args, true)),
    strict("ADDRESS TEXT", &[], text::address),
    strict("ADDRESS SPELLING", &[], |args, _| {
        Ok(addresses::respelled(&args[0], args[1] == true.into()))
    }),
    prepared("ARRAY KEY", &[], order::prepare_array_key),
    strict("ROUND TIMESTAMP", &[], time::round),
    strict("REAL TO_CHAR", &["real text -> text"], formatting::real_to_char),
    strict("?|", &["jsonb text[] -> boolean"], |args, _| json::has_keys(args, false)),
    strict("?&", &["jsonb text[] -> boolean"], |args, _| json::has_keys(args, true)),
    strict("UUID_GENERATE_V3", NAMED, |args, _| uuids::of_name::<md5::Md5>(args, 3)),
    strict("UUID_GENERATE_V5", NAMED, |args, _| uuids::of_name::<sha1::Sha1>(args, 5)),
    strict("UUID_NS_DNS", &[" -> uuid"], |_, _| uuids::namespace(0)),
    strict("UUID_NS_URL", &[" -> uuid"], |_, _| uuids::namespace(1)),
    strict("UUID_NS_OID", &[" -> uuid"], |_, _| uuids::namespace(2)),
    strict("UUID_NS_X500", &[" -> uuid"], |_, _| uuids::namespace(4)),
    strict("ARRAY_LOWER", &["array int -> int"], arrays::lower_bound),
    strict("ADDRESS AS INET", &[], addresses::to_inet),
    strict("ADDRESS AS CIDR", &[], addresses::to_cidr),
    strict("ADDRESS HOST", &[], addresses::host),
    strict("ADDRESS MASKLEN", &[], addresses::masklen),
    strict("ADDRESS FAMILY", &[], addresses::family),
    strict("ADDRESS NETWORK", &[], addresses::network),
    strict("ADDRESS BROADCAST", &[], addresses::broadcast),
    strict("ADDRESS NETMASK", &[], addresses::netmask),
    strict("ADDRESS HOSTMASK", &[], addresses::hostmask),
    strict("ADDRESS SET_MASKLEN", &[], addresses::set_masklen),
    strict("ADDRESS WITHIN", &[], addresses::is_within),
    strict("ADDRESS KEY", &[], addresses::key),
    strict("RANGE OF TEXT", &[], ranges::of_text),
    taking_nulls("RANGE OF BOUNDS", ranges::of_bounds),
    strict("RANGE BOUND", &[], ranges::bound),
    strict("RANGE INCLUDES BOUND", &[], ranges::includes_bound),
    strict("RANGE IS UNBOUNDED", &[], ranges::is_unbounded),
    strict("RANGE IS EMPTY", &[], ranges::is_empty),
    strict("RANGE CONTAINS", &[], ranges::contains),
    strict("RANGE BEFORE", &[], ranges::is_before),
    strict("RANGE INTERSECTION", &[], ranges::intersection),
    strict("ARRAY TEXT", &[], arrays::to_text),
    strict("ENCODE", &["bytea text -> text"], text::encode),
    strict("LOWER ELEMENTS", &[], arrays::lower_case),
    taking_nulls("ROW TEXT", text::of_row),
    taking_nulls("PADDED ARRAY", arrays::padded),
];

pub(crate) fn all() -> impl Iterator<Item = &'static Function> {
    FUNCTIONS.iter()
}

pub(crate) fn find(name: &str) -> Option<&'static Function> {
    all().find(|function| function.name == name)
}

/// The value in the column of a clock operator, or its error.
fn clock_value(args: &[Value], _: &Type) -> Outcome {
    match args[0].as_slice() {
        Some([value, Value::Null]) => Ok(value.clone()),
        Some([_, message]) => Err(ValueError::argument(string(message))),
        _ => unreachable!("the operator writes a value and a message"),
    }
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
        return Err(ValueError::cardinality("A scalar subquery has more than one row."));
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
        Op::Postgres(name) if name == "CAST" && expr.ty == Type::String => {
            constant_text(&expr.args[0])
        }
        _ => None,
    }
}
