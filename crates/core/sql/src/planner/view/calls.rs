//! Resolves the operators and scalar functions of a view for the types of their arguments.

use super::types::{
    self, bigint, boolean, call, case, cast, comparable, constant, constant_text, is_untyped,
    numeric, predicate, scale, to_decimal, unsupported,
};
use crate::ast::Literal;
use crate::error::{Error, Result};
use crate::expr::postgres::{self, time};
use crate::expr::{Expr, Op};
use crate::types::Type;
use crate::value::Value;

/// The decimal places that a quotient has beyond those of its operands. They hold all of
/// PostgreSQL's digits unless the quotient is tiny.
const QUOTIENT_PLACES: u32 = 32;

/// Other names of functions.
const SYNONYMS: [(&str, &str); 5] = [
    ("CEILING", "CEIL"),
    ("CHAR_LENGTH", "LENGTH"),
    ("CHARACTER_LENGTH", "LENGTH"),
    ("POSITION", "STRPOS"),
    ("SUBSTRING", "SUBSTR"),
];

pub(super) fn no_overload(name: &str, args: &[Expr]) -> Error {
    let types: Vec<_> = args.iter().map(|arg| arg.ty.base_name()).collect();
    unsupported(format_args!("{name} for ({})", types.join(", ")))
}

fn each(args: Vec<Expr>, convert: impl Fn(Expr) -> Result<Expr>) -> Result<Vec<Expr>> {
    args.into_iter().map(convert).collect()
}

pub(super) fn operator(name: &str, args: Vec<Expr>) -> Result<Expr> {
    Ok(match (name, &args[..]) {
        ("AND", _) => predicate(Op::And, each(args, types::condition)?),
        ("OR", _) => predicate(Op::Or, each(args, types::condition)?),
        ("NOT", _) => predicate(Op::Not, each(args, types::condition)?),
        ("IS NULL", _) => predicate(Op::IsNull, args),
        ("IS TRUE" | "IS FALSE", [value]) => {
            let args = vec![types::condition(value.clone())?, boolean(name == "IS TRUE")];
            predicate(Op::Not, vec![operator("IS DISTINCT FROM", args)?])
        }
        ("BETWEEN", [value, low, high]) => {
            let above = operator(">=", vec![value.clone(), low.clone()])?;
            predicate(Op::And, vec![above, operator("<=", vec![value.clone(), high.clone()])?])
        }
        ("LIKE", _) => overload(name, args)?,
        ("ILIKE", _) => overload("LIKE", each(args, |arg| overload("LOWER", vec![arg]))?)?,
        ("||", _) if args.iter().any(|arg| matches!(arg.ty, Type::String | Type::Null)) => {
            call(name, Type::String, each(args, |arg| cast(arg, &Type::String))?)
        }
        ("||", _) => return Err(no_overload(name, &args)),
        ("-", [_]) => overload("UNARY MINUS", args)?,
        ("+" | "-" | "*" | "/" | "%", _) => arithmetic(name, args)?,
        _ => call(name, Type::Boolean, comparable(args)?),
    })
}

fn arithmetic(name: &str, mut args: Vec<Expr>) -> Result<Expr> {
    match (name, &args[0].ty, &args[1].ty) {
        ("+", Type::Date, Type::Integer) => return overload("ADD DAYS", args),
        ("+", Type::Integer, Type::Date) => {
            args.reverse();
            return overload("ADD DAYS", args);
        }
        ("-", Type::Date, Type::Integer) => {
            let days = overload("UNARY MINUS", args.split_off(1))?;
            return overload("ADD DAYS", vec![args.remove(0), days]);
        }
        _ => {}
    }

    match (name, types::common_type(&args)?) {
        ("-", Type::Date) => overload("DAYS BETWEEN", args),
        ("-", Type::Timestamp) => Err(Error::new(
            "A materialized view has no INTERVAL values. Use EXTRACT(EPOCH FROM a - b).",
        )),
        (_, Type::Decimal { .. }) => {
            let args = each(args, to_decimal)?;
            let (left, right) = (scale(&args[0].ty), scale(&args[1].ty));
            let scale = match name {
                "*" => left + right,
                "/" => left.max(right) + QUOTIENT_PLACES,
                _ => left.max(right),
            };
            Ok(call(name, numeric(scale), args))
        }
        ("%", Type::Double) => Err(no_overload(name, &args)),
        (_, ty) if ty.is_numeric() => Ok(call(name, ty, types::unify(args)?)),
        _ => Err(no_overload(name, &args)),
    }
}

/// Adds an INTERVAL constant to a date or timestamp, or subtracts it if `sign` is -1.
pub(super) fn add_interval(time: Expr, interval: &str, sign: i64) -> Result<Expr> {
    let (months, micros) = time::parse_interval(interval).ok_or_else(|| {
        Error::new("Write an INTERVAL with whole numbers and units, as in '1 month 2 days'.")
    })?;
    overload("ADD INTERVAL", vec![time, bigint(months * sign), bigint(micros.saturating_mul(sign))])
}

pub(super) fn function(name: &str, args: Vec<Expr>) -> Result<Expr> {
    match (name, &args[..]) {
        ("COALESCE", [_, ..]) => types::coalesce(args),
        ("NULLIF", [first, second]) => {
            // The result has the type in which PostgreSQL's `=` takes its first operand.
            let value = match types::common_type(&args)? {
                Type::Decimal { .. } => to_decimal(first.clone())?,
                ty if ty == Type::Double || is_untyped(first) => cast(first.clone(), &ty)?,
                _ => first.clone(),
            };
            let is_equal = operator("=", vec![first.clone(), second.clone()])?;
            Ok(case(vec![is_equal, types::null(&value.ty), value]))
        }
        ("GREATEST" | "LEAST", [_, ..]) => {
            Ok(call(name, types::common_type(&args)?, comparable(args)?))
        }
        // These functions write a BOOLEAN as `t` or `f`, unlike its cast.
        ("CONCAT", [_, ..]) | ("CONCAT_WS", [Expr { ty: Type::String, .. }, _, ..])
            if args.iter().all(|arg| arg.ty != Type::Boolean) =>
        {
            Ok(call(name, Type::String, each(args, |arg| cast(arg, &Type::String))?))
        }
        ("MOD", [_, _]) => arithmetic("%", args),
        ("DATE", [value]) => cast(value.clone(), &Type::Date),
        ("EXTRACT", [field, time]) => extract(field, time.clone()),
        ("DATE_PART", [field, time]) if time.ty.is_temporal() => {
            cast(extract(field, cast(time.clone(), &Type::Timestamp)?)?, &Type::Double)
        }
        ("DATE_TRUNC" | "TO_CHAR", _) => with_valid_pattern(name, overload(name, args)?),
        // With a text as its second argument, SUBSTRING matches a regular expression.
        ("SUBSTRING", [_, start, ..]) if is_untyped(start) => Err(no_overload(name, &args)),
        _ => overload(SYNONYMS.iter().find(|it| it.0 == name).map_or(name, |it| it.1), args),
    }
}

fn extract(field: &Expr, time: Expr) -> Result<Expr> {
    let field = constant_text(field).ok_or_else(|| unsupported("a field that is no constant"))?;
    let field = field.to_lowercase();

    let scale = match (field.as_str(), &time.ty) {
        ("epoch" | "second", Type::Timestamp | Type::Time) => 6,
        ("hour" | "minute", Type::Time) | (_, Type::Timestamp) => 0,
        (field, Type::Date) if !["hour", "minute", "second"].contains(&field) => 0,
        _ => return Err(no_overload(&format!("the field '{field}'"), &[time])),
    };
    let args = vec![constant(&Literal::String(field))?, time];
    with_valid_pattern("EXTRACT", call("EXTRACT", numeric(scale), args))
}

/// `EXTRACT(EPOCH FROM a - b)`, where `times` are the operands of the subtraction.
pub(super) fn epoch_of_difference(field: &Expr, times: Vec<Expr>) -> Result<Expr> {
    if times.iter().all(|time| time.ty != Type::Timestamp) {
        return extract(field, arithmetic("-", times)?);
    }
    arithmetic("-", each(types::unify(times)?, |time| extract(field, time))?)
}

/// Checks the unit, field or format of a time function, by calling that once.
fn with_valid_pattern(name: &str, call: Expr) -> Result<Expr> {
    let sample = |arg: &Expr| match arg.ty {
        Type::String => constant_text(arg).map(Value::from),
        _ => Some(Value::Timestamp(0)),
    };
    let args: Option<Vec<Value>> = call.args.iter().map(sample).collect();
    let args = args.ok_or_else(|| unsupported("a unit or format that is no constant"))?;

    let function = postgres::find(name).expect("the call has been resolved");
    (function.body)(&args, &call.ty)?;
    Ok(call)
}

fn named_type(name: &str) -> Type {
    match name {
        "boolean" => Type::Boolean,
        "int" => Type::Integer,
        "bigint" => Type::BigInt,
        "double" => Type::Double,
        "numeric" | "whole" => numeric(0),
        "text" => Type::String,
        "date" => Type::Date,
        "timestamp" => Type::Timestamp,
        _ => unreachable!("{name} is no type of a signature"),
    }
}

/// Whether a function takes an argument without an explicit cast. A decimal never becomes a double,
/// because PostgreSQL would choose an overload for decimals.
fn accepts(parameter: &Type, arg: &Expr, is_first: bool) -> bool {
    match (&arg.ty, parameter) {
        _ if is_untyped(arg) => !(is_first && parameter.is_numeric()),
        (Type::Integer | Type::BigInt, Type::BigInt | Type::Double | Type::Decimal { .. })
        | (Type::Decimal { .. }, Type::Decimal { .. })
        | (Type::Date, Type::Timestamp) => true,
        (ty, _) => ty == parameter,
    }
}

/// Calls the first overload of a function that accepts the arguments.
fn overload(name: &str, args: Vec<Expr>) -> Result<Expr> {
    let function =
        postgres::find(name).ok_or_else(|| unsupported(format_args!("the function {name}")))?;
    let chosen = function.signatures.iter().find_map(|signature| {
        let (parameters, result) = signature.split_once(" -> ")?;
        let parameters: Vec<Type> = parameters.split(' ').map(named_type).collect();
        let fits = parameters.len() == args.len()
            && (0..args.len()).all(|index| accepts(&parameters[index], &args[index], index == 0));
        fits.then_some((parameters, result))
    });
    let (parameters, result) = chosen.ok_or_else(|| no_overload(name, &args))?;

    let args = args.into_iter().zip(parameters).map(|(arg, parameter)| match parameter {
        Type::Decimal { .. } => to_decimal(arg),
        _ => cast(arg, &parameter),
    });
    let args = args.collect::<Result<Vec<_>>>()?;

    let ty = match (result, args.get(1).map(|arg| &arg.op)) {
        ("same", _) => args[0].ty.clone(),
        ("rounded", Some(&Op::Literal(Literal::Integer(places @ -100..=100)))) => {
            numeric(places.max(0).unsigned_abs())
        }
        ("rounded", _) => {
            return Err(Error::new(format!("{name} needs a constant of at most 100 places.")));
        }
        _ => named_type(result),
    };
    Ok(call(name, ty, args))
}
