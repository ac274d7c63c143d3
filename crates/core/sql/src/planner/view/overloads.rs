//! Chooses the overload of a function for the types of its arguments, and converts those.

use super::operators::each;
use super::types::{self, call, cast, is_untyped, numeric, scale, to_decimal, unsupported};
use crate::ast::Literal;
use crate::error::{Condition, Error, Result};
use crate::expr::postgres::{
    self, CHAR, CITEXT, Function, INTERVAL, JSONB, QUOTIENT_PLACES, REAL, TIMESTAMPTZ, is_number,
    is_timestamp,
};
use crate::expr::{Expr, Op};
use crate::types::{Field, Type};

/// The functions that look for a part of a text.
pub(super) const TEXT_SEARCHES: [Function; 9] = [
    Function::Like,
    Function::Strpos,
    Function::Replace,
    Function::SplitPart,
    Function::RegexpLike,
    Function::RegexpMatch,
    Function::RegexpMatches,
    Function::RegexpReplace,
    Function::RegexpSplitToArray,
];

/// The function or operator that a statement names.
pub(super) fn named(name: &str) -> Result<Function> {
    postgres::find(name).ok_or_else(|| {
        unsupported(format_args!("the function {name}")).with_cause(Condition::UndefinedFunction)
    })
}

pub(super) fn no_overload(name: &str, args: &[Expr]) -> Error {
    let types: Vec<_> = args.iter().map(|arg| arg.ty.base_name()).collect();
    unsupported(format_args!("{name} for ({})", types.join(", ")))
        .with_cause(Condition::UndefinedFunction)
}

fn named_type(name: &str) -> Type {
    match name {
        "boolean" => Type::Boolean,
        "int" => Type::Integer,
        "bigint" => Type::BigInt,
        "double" => Type::Double,
        "numeric" | "whole" => types::fixed(0),
        "text" => Type::String,
        "bytea" => Type::Bytes,
        "date" => Type::Date,
        "timestamp" => Type::Timestamp,
        "timestamptz" => TIMESTAMPTZ,
        "time" => Type::Time,
        "interval" => INTERVAL,
        "real" => REAL,
        "jsonb" => JSONB,
        "uuid" => postgres::UUID,
        "array" => Type::array(Type::Null),
        _ if let Some(item) = name.strip_suffix("[]") => Type::array(named_type(item)),
        _ if let Some(value) = name.strip_prefix("key:") => Type::Struct(vec![
            Field::new("KEY", Type::String),
            Field::new("VALUE", named_type(value)),
        ]),
        _ => unreachable!("{name} is no type of a signature"),
    }
}

/// Whether a function takes an argument without an explicit cast.
fn accepts(parameter: &Type, arg: &Expr, is_first: bool) -> bool {
    match (&arg.ty, parameter) {
        _ if is_untyped(arg) => !(is_first && (is_number(parameter) || parameter.is_nested())),
        (Type::Integer | Type::BigInt, Type::BigInt | Type::Double | Type::Decimal { .. })
        | (Type::Decimal { .. }, Type::Decimal { .. })
        | (&REAL, Type::Double)
        | (&CHAR, Type::String)
        | (Type::String, &JSONB) => true,
        (ty, Type::Timestamp) => is_timestamp(ty) || *ty == Type::Date,
        (Type::Array(_), Type::Array(item)) if **item == Type::Null => true,
        (ty, _) => ty == parameter,
    }
}

/// The parameters and the result of the first signature that accepts the arguments. A decimal
/// becomes a double only if no signature takes it as it is.
fn choose<'a>(signatures: &[&'a str], args: &[Expr]) -> Option<(Vec<Type>, &'a str)> {
    let find = |rounds_decimals: bool| {
        signatures.iter().find_map(|signature| {
            let (parameters, result) = signature.split_once(" -> ")?;
            let parameters: Vec<Type> = parameters.split_whitespace().map(named_type).collect();
            let fits = |(index, (parameter, arg)): (usize, (&Type, &Expr))| {
                accepts(parameter, arg, index == 0)
                    || rounds_decimals && *parameter == Type::Double && arg.ty.is_numeric()
            };
            let all_fit =
                parameters.len() == args.len() && parameters.iter().zip(args).enumerate().all(fits);
            all_fit.then_some((parameters, result))
        })
    };
    find(false).or_else(|| find(true))
}

pub(super) fn overload(function: Function, args: Vec<Expr>) -> Result<Expr> {
    let name = function.name();

    // CITEXT has its own versions of the functions that search, and is a text for the others.
    let searches = TEXT_SEARCHES.contains(&function) || function == Function::Translate;
    let args =
        each(
            args,
            |arg| if arg.ty == CITEXT && !searches { cast(arg, &Type::String) } else { Ok(arg) },
        )?;
    let (parameters, result) =
        choose(function.signatures(), &args).ok_or_else(|| no_overload(name, &args))?;

    // `timestamp` stands for both kinds, of which PostgreSQL prefers that with a time zone.
    let timestamps = Vec::from_iter(args.iter().filter(|arg| is_timestamp(&arg.ty)).cloned());
    let timestamp =
        if timestamps.is_empty() { TIMESTAMPTZ } else { types::common_type(&timestamps)? };

    let args = args.into_iter().zip(parameters).map(|(arg, parameter)| match parameter {
        Type::Decimal { .. } => to_decimal(arg),
        Type::Timestamp => cast(arg, &timestamp),
        Type::Array(item) if *item == Type::Null => Ok(arg),
        _ => cast(arg, &parameter),
    });
    let args = args.collect::<Result<Vec<_>>>()?;

    let ty = match (result, args.get(1).map(|arg| &arg.op)) {
        ("timestamp", _) => timestamp,
        ("series", _) => Type::array(args[0].ty.clone()),
        ("element", _) if let Type::Array(item) = &args[0].ty => (**item).clone(),
        ("inexact", _) => {
            numeric(args.iter().map(|arg| scale(&arg.ty)).fold(0, u32::max) + QUOTIENT_PLACES)
        }
        ("same", _) => args[0].ty.clone(),
        ("rounded", Some(&Op::Literal(Literal::Integer(places @ -100..=100)))) => {
            types::fixed(places.max(0).unsigned_abs())
        }
        ("rounded", _) => {
            return Err(Error::new(format!("{name} needs a constant of at most 100 places.")));
        }
        _ => named_type(result),
    };

    // Binding compiles a constant regular expression, so that an invalid one is refused.
    let call = call(function, ty, args);
    drop(function.bind(&call)?);
    Ok(call)
}
