//! Resolves calls in ksqlDB's grammar to the functions of views, and the other way around.

use std::sync::Arc;

use super::Analyzer;
use super::coerce::with_microseconds;
use super::texts::{EQUATING, ORDERING};
use crate::builtins::signature::Argument;
use crate::builtins::{self, Body};
use crate::dialect::Dialect;
use crate::error::Result;
use crate::expr::postgres::{Function, REAL, constant_text, is_timestamp};
use crate::expr::scope::Scope;
use crate::expr::standard::{RENAMED, SHARED, call, in_microseconds, with_places};
use crate::expr::{Expr, Op};
use crate::host::Host;
use crate::planner::view::{postgres_cast, postgres_function};
use crate::reference::names::is_only_of_streams;
use crate::types::Type;

/// Whether both planners represent the values of a type in the same way.
fn is_plain(ty: &Type) -> bool {
    !ty.has_time() && !ty.contains(&|it| matches!(it, Type::Postgres(_)))
}

/// EXTRACT or DATE_PART, which `name` says, of a time or a timestamp.
pub(super) fn extract(name: &str, field: Expr, time: Expr) -> Result<Expr> {
    const EPOCH_DIGITS: u32 = 12;

    let extracted = postgres_function(name, vec![field, in_microseconds(time)])?;
    Ok(match extracted.ty {
        Type::Decimal { scale, .. } => {
            Expr { ty: Type::decimal(EPOCH_DIGITS + scale, scale), ..extracted }
        }
        _ => extracted,
    })
}

/// The call of a function of ksqlDB, if PostgreSQL has that function for these arguments.
pub(super) fn shared_function(name: &str, args: &[Expr]) -> Result<Option<Expr>> {
    let renamed = RENAMED.iter().find(|it| it.0 == name).map(|it| it.1);
    let is_simple = |arg: &Expr| is_plain(&arg.ty) && arg.ty != Type::Bytes;
    let types = Vec::from_iter(args.iter().map(|arg| &arg.ty));

    let resolved = match (name, &types[..]) {
        ("ROUND" | "TRUNC", [number, Type::Integer]) if number.is_numeric() => {
            return Ok(Some(with_places(name, args)));
        }
        ("LOG", [Type::Double, other] | [other, Type::Double]) if other.is_numeric() => {
            let ln = |arg: &Expr| postgres_function("LN", vec![arg.clone().cast(&Type::Double)]);
            return Ok(Some(call(
                Function::Divide,
                Type::Double,
                vec![ln(&args[1])?, ln(&args[0])?],
            )));
        }
        // The result has the type of the first value.
        ("NULLIF", [first, second])
            if first.is_numeric() && first.common(second).is_some_and(|ty| ty != **first) =>
        {
            postgres_function(name, args.to_vec())
        }
        ("INSTR", [Type::String, Type::String, rest @ ..])
            if rest.len() <= 2 && rest.iter().all(|ty| **ty == Type::Integer) =>
        {
            return Ok(Some(call(Function::Instr, Type::Integer, args.to_vec())));
        }
        _ if args.iter().all(is_simple) && (renamed.is_some() || SHARED.contains(&name)) => {
            postgres_function(renamed.unwrap_or(name), args.to_vec())
        }
        _ => return Ok(None),
    };

    match resolved {
        Ok(expr) => Ok(Some(narrowed(expr))),
        Err(error) if error.is_undefined_function() => Ok(None),
        Err(error) => Err(error),
    }
}

/// The call of a function that only PostgreSQL has, if a stream can have the types involved.
pub(super) fn further_function(name: &str, args: Vec<Expr>) -> Option<Expr> {
    let are_plain = args.iter().all(|arg| is_plain(&arg.ty));
    let resolved = are_plain.then(|| postgres_function(name, args).ok()).flatten()?;
    is_plain(&resolved.ty).then_some(resolved)
}

/// The call of a scalar function of ksqlDB with the values of the planner of views. `None` if there
/// is no such function, or if its result could depend on a collation or on microseconds.
pub(in crate::planner) fn ksqldb_function(
    name: &str,
    args: &[Expr],
    host: &Arc<dyn Host>,
) -> Result<Option<Expr>> {
    let Some(function) = builtins::find(name).filter(|it| {
        matches!(it.body, Body::Plain(_) | Body::Prepared(_))
            && is_only_of_streams(name)
            && ![EQUATING, ORDERING, &["INSTR"]].concat().contains(&name)
    }) else {
        return Ok(None);
    };

    let (mut typed, mut arguments) = (Vec::new(), Vec::new());
    for arg in args.iter().cloned() {
        let arg = match &arg.ty {
            ty if is_timestamp(ty) => call(Function::InMilliseconds, Type::Timestamp, vec![arg]),
            ty if is_plain(ty) => arg,
            &REAL => postgres_cast(arg, &Type::Double)?,
            Type::Postgres(_) => postgres_cast(arg, &Type::String)?,
            _ => return Ok(None),
        };
        let is_text = constant_text(&arg).is_some();
        arguments.push(Argument { ty: arg.ty.clone(), is_unit: false, is_text });
        typed.push(arg);
    }

    let takes_time = typed.iter().any(|arg| arg.ty.has_time());
    let scope = Scope::default();
    let found =
        Analyzer::new(&scope, Dialect::Postgres, host).resolve(function, typed, &arguments)?;
    let found = with_microseconds(found, Dialect::Postgres);
    Ok(match &found.ty {
        // The planner of views copies expressions, and each copy would have another value.
        _ if found.is_volatile() => None,
        Type::Timestamp if !takes_time => {
            Some(call(Function::InMicroseconds, Type::Timestamp, vec![found]))
        }
        ty => is_plain(ty).then_some(found),
    })
}

/// A view's decimals have the largest precision. The column of a stream gets only what it needs.
fn narrowed(expr: Expr) -> Expr {
    use Function::{Ceil, Floor, Round, Sign, Trunc};

    match (&expr.op, expr.args.first().and_then(|arg| arg.ty.digits())) {
        (Op::Postgres(Ceil | Floor | Round | Sign | Trunc), Some((precision, scale))) => {
            Expr { ty: Type::decimal(precision - scale + 1, 0), ..expr }
        }
        _ => expr,
    }
}
