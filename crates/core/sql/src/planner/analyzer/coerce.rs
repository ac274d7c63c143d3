//! Implicit SQL type conversions. A literal is converted to whichever type is required; other
//! expressions are converted only to a wider type.

use bigdecimal::ToPrimitive;

use crate::ast::Literal;
use crate::cast;
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::expr::{Expr, Op, standard};
use crate::types::Type;

/// The common type to which both `target` and the expression `expr` can be coerced, if there is
/// one.
fn merge(target: &Type, expr: &Expr) -> Option<Type> {
    let all = |first: &Type, args: &mut dyn Iterator<Item = &Expr>| {
        let mut ty = first.clone();
        for arg in args {
            ty = merge(&ty, arg)?;
        }
        Some(ty)
    };

    match (&expr.op, target, &expr.ty) {
        (Op::Literal(Literal::String(text)), Type::Boolean, _) => {
            cast::parse_boolean(text.trim()).map(|_| Type::Boolean)
        }
        (Op::Literal(Literal::String(text)), ..) if target.is_temporal() => {
            cast::parse(text, target).ok().map(|_| target.clone())
        }
        (Op::Literal(Literal::String(text)), ..) if target.is_numeric() => {
            let number = cast::parse_decimal(text.trim())?;
            target.common(&match number.to_i64().filter(|_| number.fractional_digit_count() <= 0) {
                Some(whole) if i32::try_from(whole).is_ok() => Type::Integer,
                Some(_) => Type::BigInt,
                None => cast::decimal_type(&number),
            })
        }
        (Op::Literal(_), Type::String, _) => Some(Type::String),
        (Op::Cast, ..) if expr.args[0].ty == Type::Null => {
            target.common(&expr.ty).or_else(|| Some(target.clone()))
        }
        (Op::Array, Type::Array(item), _) => all(item, &mut expr.args.iter()).map(Type::array),
        (Op::Map, Type::Map(key, value), _) => Some(Type::map(
            all(key, &mut expr.args.iter().step_by(2))?,
            all(value, &mut expr.args.iter().skip(1).step_by(2))?,
        )),
        (Op::Struct, Type::Struct(known), Type::Struct(given)) => {
            let mut fields = known.clone();
            for (field, arg) in given.iter().zip(&expr.args) {
                match fields.iter_mut().find(|known| known.name == field.name) {
                    Some(known) => known.ty = merge(&known.ty, arg)?,
                    None => fields.push(field.clone()),
                }
            }
            Some(Type::Struct(fields))
        }
        _ => target.common(&expr.ty),
    }
}

/// Converts expressions to a common type: that of the first non-NULL expression, widened as the
/// others require.
pub(super) fn unify(exprs: Vec<Expr>) -> Result<(Vec<Expr>, Type)> {
    let mut ty = Type::Null;
    for expr in &exprs {
        ty = merge(&ty, expr).ok_or_else(|| {
            Error::new(format!("{expr} ({}) does not convert to {ty}. Use CAST.", expr.ty))
        })?;
    }
    Ok((exprs.into_iter().map(|expr| expr.cast(&ty)).collect(), ty))
}

/// Converts an expression to the type of a column, for INSERT.
pub(crate) fn assign(expr: Expr, target: &Type, dialect: Dialect) -> Option<Expr> {
    is_assignable(&expr, target).then(|| with_microseconds(expr.cast(target), dialect))
}

/// Completes an expression. Until then, each of its conversions from a text is a plain cast.
pub(super) fn with_microseconds(mut expr: Expr, dialect: Dialect) -> Expr {
    if dialect == Dialect::Postgres {
        standard::keep_microseconds(&mut expr);
    }
    expr
}

fn is_assignable(expr: &Expr, target: &Type) -> bool {
    match (&expr.op, &expr.ty, target) {
        (Op::Array, _, Type::Array(item)) => expr.args.iter().all(|arg| is_assignable(arg, item)),
        (Op::Map, _, Type::Map(key, value)) => expr
            .args
            .chunks(2)
            .all(|entry| is_assignable(&entry[0], key) && is_assignable(&entry[1], value)),
        (Op::Struct, Type::Struct(given), Type::Struct(fields)) => {
            given.iter().zip(&expr.args).all(|(given, arg)| {
                fields.iter().any(|field| field.name == given.name && is_assignable(arg, &field.ty))
            })
        }
        // Accept any numeric type for a DECIMAL column; the conversion itself checks that the value
        // fits.
        (_, from, Type::Decimal { .. }) if from.is_numeric() => true,
        (Op::Literal(_), from, Type::String) => matches!(from, Type::String | Type::Null),
        _ => merge(target, expr).as_ref() == Some(target),
    }
}
