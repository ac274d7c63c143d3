//! Gives PostgreSQL's values to the expressions of statements in ksqlDB's grammar.
//!
//! The analyzer checks an expression with ksqlDB's types. This module then replaces each operator,
//! cast and function whose result differs by the one that views call, so that a value does not
//! depend on the kind of statement. With ksqlDB's dialect, the analyzer skips this module.

use super::postgres::{
    Function, LOCAL_TIMESTAMP, MIN_PADDED_PLACES, QUOTIENT_PLACES, constant_text,
};
use super::{Expr, Op};
use crate::ast::{Arithmetic, Comparison, Literal};
use crate::error::{Condition, Error, Result};
use crate::limits::MAX_PRECISION;
use crate::temporal::micros_of_text;
use crate::types::Type;

pub(crate) const COMPARISONS: [(Comparison, Function); 6] = [
    (Comparison::Equal, Function::Equal),
    (Comparison::NotEqual, Function::NotEqual),
    (Comparison::Less, Function::Less),
    (Comparison::LessOrEqual, Function::LessOrEqual),
    (Comparison::Greater, Function::Greater),
    (Comparison::GreaterOrEqual, Function::GreaterOrEqual),
];

/// The functions of ksqlDB that PostgreSQL has under the same name, with other results for some
/// arguments.
#[rustfmt::skip]
pub(crate) const SHARED: &[&str] = &[
    "ABS", "ACOS", "ASIN", "ATAN", "ATAN2", "CBRT", "CEIL", "CHR", "COS", "DEGREES", "EXP", "FLOOR",
    "INITCAP", "LN", "LOG", "LPAD", "POWER", "RADIANS", "REGEXP_REPLACE", "REGEXP_SPLIT_TO_ARRAY",
    "REPLACE", "ROUND", "RPAD", "SIGN", "SIN", "SQRT", "SUBSTRING", "TAN", "TRUNC",
];

/// The functions of ksqlDB that PostgreSQL has under another name.
pub(crate) const RENAMED: [(&str, &str); 4] =
    [("LCASE", "LOWER"), ("LEN", "LENGTH"), ("TRIM", "BTRIM"), ("UCASE", "UPPER")];

/// The digits that a sum can have beyond those of its argument.
const COUNT_DIGITS: u32 = 19;

pub(crate) fn call(function: Function, ty: Type, args: Vec<Expr>) -> Expr {
    Expr::new(Op::Postgres(function), ty, args)
}

/// Replaces the operator at the root of a checked expression.
pub(crate) fn operator(expr: Expr) -> Result<Expr> {
    let function = match expr.op {
        Op::Arithmetic(operator) if expr.ty.is_numeric() => return Ok(arithmetic(operator, expr)),
        Op::Compare(operator) => match COMPARISONS.iter().find(|it| it.0 == operator) {
            Some((_, function)) => *function,
            None => return Ok(expr),
        },
        Op::Negate => Function::UnaryMinus,
        Op::Between => Function::Between,
        Op::In => Function::In,
        Op::Like { escape: None } => {
            return Ok(Expr { op: Op::Like { escape: Some('\\') }, ..expr });
        }
        Op::Subscript if matches!(expr.args[0].ty, Type::Array(_)) => return element(expr),
        _ => return Ok(expr),
    };
    Ok(Expr { op: Op::Postgres(function), ..expr })
}

fn arithmetic(operator: Arithmetic, Expr { mut ty, args, .. }: Expr) -> Expr {
    if operator == Arithmetic::Divide
        && matches!(ty, Type::Decimal { .. })
        && let (Some((p1, s1)), Some((_, s2))) = (args[0].ty.digits(), args[1].ty.digits())
    {
        let scale = s1.max(s2) + QUOTIENT_PLACES;
        ty = Type::decimal(p1 - s1 + s2 + 1 + scale, scale);
    }

    let function = match operator {
        Arithmetic::Add => Function::Add,
        Arithmetic::Subtract => Function::Subtract,
        Arithmetic::Multiply => Function::Multiply,
        Arithmetic::Divide => Function::Divide,
        Arithmetic::Remainder => Function::Remainder,
    };
    call(function, ty, args)
}

/// A negative constant is refused, because it would be NULL where its author means an element.
fn element(expr: Expr) -> Result<Expr> {
    let (array, index) = (&expr.args[0], &expr.args[1]);
    if let [Expr { op: Op::Literal(Literal::Integer(place @ ..0)), .. }] = &index.args[..]
        && index.op == Op::Cast
    {
        let before = if *place == -1 { String::new() } else { format!(" - {}", -1 - place) };
        return Err(Error::new(format!(
            "An array has no negative positions. Write {array}[ARRAY_LENGTH({array}){before}]."
        )));
    }
    Ok(Expr { op: Op::Postgres(Function::ArrayElement), ..expr })
}

/// A time or timestamp as the functions of views take it.
pub(crate) fn in_microseconds(time: Expr) -> Expr {
    let ty = if time.ty == Type::Time { Type::Time } else { LOCAL_TIMESTAMP };
    call(Function::InMicroseconds, ty, vec![time])
}

/// Replaces the conversions from texts to times, at any depth, by those that keep microseconds.
pub(crate) fn keep_microseconds(expr: &mut Expr) {
    expr.args.iter_mut().for_each(keep_microseconds);
    if let (Op::Cast, [from]) = (&expr.op, &expr.args[..])
        && expr.ty.has_time()
        && from.ty.contains(&|it| *it == Type::String)
        && constant_text(from).is_none_or(|text| micros_of_text(text) > 0)
    {
        expr.op = Op::Postgres(Function::CastOfParts);
    }
    if expr.is_call_of(&["PARSE_TIME", "PARSE_TIMESTAMP"]) && may_have_microseconds(&expr.args[1]) {
        expr.op = Op::Postgres(Function::ParseExactly);
    }
}

/// Whether a pattern of Java can have a field that is finer than milliseconds.
pub(crate) fn may_have_microseconds(pattern: &Expr) -> bool {
    constant_text(pattern).is_none_or(|text| text.contains("SSSS") || text.contains(['n', 'N']))
}

pub(crate) fn varying_scale() -> Error {
    Error::new("This decimal has no fixed scale in PostgreSQL. ROUND it before it becomes text.")
}

/// The refusal of what a query of streams would compute in another way than PostgreSQL. A SELECT
/// without EMIT then goes to the planner of views.
pub(crate) fn only_in_views(message: impl Into<String>) -> Error {
    Error::new(message).with_cause(Condition::Unsupported)
}

/// Whether a decimal is one of several values, some of which have fewer places in PostgreSQL.
fn mixes_scales(number: &Expr) -> bool {
    let scale = |expr: &Expr| expr.ty.digits().map(|(_, scale)| scale);
    let is_rounded =
        matches!(number.op, Op::Postgres(Function::Cast | Function::Round | Function::Trunc));
    scale(number).is_some_and(|own| own > 0 && !is_rounded)
        && number.args.iter().any(|arg| match (&arg.op, &arg.args[..]) {
            (Op::Cast, [inner]) if scale(inner).is_some() && scale(inner) < scale(arg) => true,
            _ => mixes_scales(arg),
        })
}

/// An explicit cast, which the analyzer has found possible.
pub(crate) fn cast(value: Expr, to: &Type) -> Result<Expr> {
    let is_widening = value.ty == Type::Integer && *to == Type::BigInt;
    let is_padded = value.ty.digits().is_some_and(|it| i64::from(it.1) >= MIN_PADDED_PLACES);

    let (function, value) = match (&value.ty, to) {
        (Type::Time | Type::Timestamp, Type::String) => (Function::Cast, in_microseconds(value)),
        (_, Type::String) if is_padded && value.as_column().is_none() => {
            return Err(varying_scale());
        }
        // A source's NUMERIC without a scale has the largest precision.
        (Type::Decimal { precision: MAX_PRECISION, scale: 1.. }, Type::String)
            if value.op != Op::Postgres(Function::Round)
                && value.op != Op::Postgres(Function::Trunc) =>
        {
            return Err(only_in_views(varying_scale().message));
        }
        (_, Type::String) if mixes_scales(&value) => {
            return Err(only_in_views(varying_scale().message));
        }
        (from, _) if from.is_nested() && to.is_nested() => (Function::CastOfParts, value),
        (from, _) if is_widening || !has_own_cast(from, to) => {
            return Ok(Expr::new(Op::Cast, to.clone(), vec![value]));
        }
        _ => (Function::Cast, value),
    };
    Ok(call(function, to.clone(), vec![value]))
}

/// Whether PostgreSQL converts between two types in its own way.
pub(crate) fn has_own_cast(from: &Type, to: &Type) -> bool {
    let is_simple = |ty: &Type| ty.is_numeric() || matches!(ty, Type::Boolean | Type::String);
    from != to && is_simple(from) && is_simple(to)
}

/// `||`, which converts an operand to text if the other one is text.
pub(crate) fn concatenation(args: Vec<Expr>) -> Result<Expr> {
    let has = |ty: &Type| args.iter().any(|arg| arg.ty == *ty);
    let ty = if has(&Type::Bytes) { Type::Bytes } else { Type::String };
    let is_convertible = |arg: &Expr| !arg.ty.is_nested() && crate::cast::is_castable(&arg.ty, &ty);
    if !(has(&ty) || has(&Type::Null)) || !args.iter().all(is_convertible) {
        let (left, right) = (&args[0].ty, &args[1].ty);
        return Err(Error::new(format!("|| cannot join {left} and {right}. Use CAST.")));
    }

    let args = args.into_iter().map(|arg| if arg.ty == ty { Ok(arg) } else { cast(arg, &ty) });
    Ok(call(Function::Concatenate, ty.clone(), args.collect::<Result<_>>()?))
}

/// ROUND or TRUNC with a number of places, which here need not be a constant.
pub(crate) fn with_places(name: &str, args: &[Expr]) -> Expr {
    let (function, of_double) = match name {
        "ROUND" => (Function::Round, Function::RoundDouble),
        _ => (Function::Trunc, Function::TruncDouble),
    };
    let Some((precision, scale)) = args[0].ty.digits() else {
        return call(of_double, Type::Double, args.to_vec());
    };

    let places = match args[1].op {
        Op::Literal(Literal::Integer(places)) => places.max(0).unsigned_abs(),
        _ => scale,
    };
    let number = args[0].clone().cast(&Type::decimal(precision, scale));
    let ty = Type::decimal((precision - scale + 1).saturating_add(places), places);
    call(function, ty, vec![number, args[1].clone()])
}

/// The result type of an aggregate function of integers or decimals, if it is a decimal.
pub(crate) fn exact_result(name: &str, argument: &Type) -> Option<Type> {
    let (precision, scale) = argument.digits()?;
    let whole = precision - scale;
    let (whole, scale) = match name {
        "SUM" if *argument != Type::Integer => (whole + COUNT_DIGITS, scale),
        "AVG" => (whole, scale + QUOTIENT_PLACES),
        "STDDEV_POP" | "STDDEV_SAMPLE" => (whole + 1, 2 * scale + QUOTIENT_PLACES),
        "VAR_POP" | "VAR_SAMP" => (2 * whole + 1, 2 * scale + QUOTIENT_PLACES),
        _ => return None,
    };
    Some(Type::decimal(whole + scale, scale))
}

/// Makes an aggregate function NULL where ksqlDB's is NaN or empty. `written` is its name.
pub(crate) fn null_if_undefined(written: &str, aggregate: Expr) -> Expr {
    let ty = aggregate.ty.clone();
    let undefined = match written {
        "CORR" | "CORRELATION" => Expr::literal(Literal::String("NaN".to_owned()), Type::Double),
        "ARRAY_AGG" => Expr::new(Op::Array, ty.clone(), Vec::new()),
        _ => return aggregate,
    };
    Expr::new(Op::Call("NULLIF".to_owned()), ty, vec![aggregate, undefined])
}

/// A value in a query's result: a quotient has no zeros that only fill the scale of its type.
pub(crate) fn as_result(value: Expr) -> Expr {
    match value.ty {
        Type::Decimal { scale, .. } if i64::from(scale) >= MIN_PADDED_PLACES => {
            call(Function::AsResult, value.ty.clone(), vec![value])
        }
        _ => value,
    }
}
