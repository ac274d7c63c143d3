//! Converts `sqlparser` expressions to this crate's syntax tree.

use sqlparser::ast::{self as sql, BinaryOperator, Ident, UnaryOperator};

use super::cursor::position;
use super::dialect::{IS_NOT_DISTINCT_FROM, form};
use crate::ast::{Arithmetic, Comparison, Expr, ExprKind, Literal};
use crate::error::{Error, Position, Result};
use crate::limits::{MAX_EXPRESSION_DEPTH, MAX_PRECISION};

pub(super) fn expr(expr: sql::Expr) -> Result<Expr> {
    convert(&expr, 0)
}

/// An expression node's operation, its operands, whether it is negated, and its own position if it
/// has one.
struct Parts<'a> {
    kind: ExprKind,
    args: Vec<&'a sql::Expr>,
    negated: bool,
    position: Option<Position>,
}

fn parts<'a>(kind: ExprKind, args: impl IntoIterator<Item = &'a sql::Expr>) -> Parts<'a> {
    Parts { kind, args: args.into_iter().collect(), negated: false, position: None }
}

fn convert(mut expr: &sql::Expr, depth: usize) -> Result<Expr> {
    if depth > MAX_EXPRESSION_DEPTH {
        return Err(Error::new(format!(
            "An expression can be at most {MAX_EXPRESSION_DEPTH} operators deep."
        )));
    }

    while let sql::Expr::Nested(inner)
    | sql::Expr::UnaryOp { op: UnaryOperator::Plus, expr: inner } = expr
    {
        expr = inner;
    }
    let Parts { kind, args: operands, negated, position } = decompose(expr)?;
    let mut args = Vec::with_capacity(operands.len());
    for operand in operands {
        args.push(convert(operand, depth + 1)?);
    }
    let position = position.or(args.first().map(|first| first.position)).unwrap_or_default();

    if matches!(expr, sql::Expr::Case { else_result: None, .. }) {
        args.push(Expr { kind: ExprKind::Literal(Literal::Null), args: Vec::new(), position });
    }
    if matches!(expr, sql::Expr::ILike { .. }) {
        let lower =
            |arg| Expr { kind: ExprKind::Call("LCASE".to_owned()), args: vec![arg], position };
        args = args.into_iter().map(lower).collect();
    }

    let mut converted = Expr { kind, args, position };
    if negated {
        converted = Expr { kind: ExprKind::Not, args: vec![converted], position };
    }
    Ok(converted)
}

/// Flattens a chain of one operator, such as `a AND b AND c`, into a list of its operands.
fn chain<'a>(mut expr: &'a sql::Expr, operator: &BinaryOperator) -> Vec<&'a sql::Expr> {
    let mut operands = Vec::new();
    while let sql::Expr::BinaryOp { left, op, right } = expr
        && op == operator
    {
        operands.push(&**right);
        expr = left;
    }
    operands.push(expr);
    operands.reverse();
    operands
}

fn decompose(expr: &sql::Expr) -> Result<Parts<'_>> {
    let column = |source: Option<&Ident>, name: &Ident| {
        let kind = ExprKind::Column {
            source: source.map(|it| it.value.clone()),
            name: name.value.clone(),
        };
        Parts {
            position: Some(position(source.map_or(name.span, |it| it.span.union(&name.span)))),
            ..parts(kind, [])
        }
    };

    let negated_if = |negated: bool, parts| Parts { negated, ..parts };
    let distinct = ExprKind::Compare(Comparison::Distinct);

    Ok(match expr {
        sql::Expr::Identifier(name) => column(None, name),
        sql::Expr::CompoundIdentifier(names) if names.len() == 2 => {
            column(Some(&names[0]), &names[1])
        }
        sql::Expr::Value(value) => {
            let position = position(value.span);
            let literal = literal(&value.value).map_err(|error| error.or_at(position))?;
            Parts { position: Some(position), ..parts(ExprKind::Literal(literal), []) }
        }
        sql::Expr::Prefixed { prefix, value } => extension(prefix, value)?,
        sql::Expr::UnaryOp { op: UnaryOperator::Not, expr } => parts(ExprKind::Not, [&**expr]),
        sql::Expr::UnaryOp { expr, .. } => parts(ExprKind::Negate, [&**expr]),
        sql::Expr::BinaryOp { op: op @ BinaryOperator::And, .. } => {
            parts(ExprKind::And, chain(expr, op))
        }
        sql::Expr::BinaryOp { op: op @ BinaryOperator::Or, .. } => {
            parts(ExprKind::Or, chain(expr, op))
        }
        sql::Expr::BinaryOp { left, op: BinaryOperator::Custom(name), right } => {
            negated_if(name == IS_NOT_DISTINCT_FROM, parts(distinct, [&**left, right]))
        }
        sql::Expr::BinaryOp { left, op, right } => parts(operator(op)?, [&**left, right]),
        sql::Expr::IsNull(value) => parts(ExprKind::IsNull, [&**value]),
        sql::Expr::IsNotNull(value) => negated_if(true, parts(ExprKind::IsNull, [&**value])),
        sql::Expr::Between { expr, negated, low, high } => {
            negated_if(*negated, parts(ExprKind::Between, [&**expr, low, high]))
        }
        sql::Expr::InList { expr, list, negated } => {
            negated_if(*negated, parts(ExprKind::In, [&**expr].into_iter().chain(list)))
        }
        sql::Expr::Like { negated, any: false, expr, pattern, escape_char }
        | sql::Expr::ILike { negated, any: false, expr, pattern, escape_char } => {
            let escape = escape_char.as_ref().map(|escape| match &escape.value {
                sql::Value::SingleQuotedString(text) => text.parse::<char>().ok(),
                _ => None,
            });
            let escape = escape.map(|it| {
                it.ok_or_else(|| Error::new("ESCAPE takes one character in single quotes."))
            });
            negated_if(
                *negated,
                parts(ExprKind::Like { escape: escape.transpose()? }, [&**expr, pattern]),
            )
        }
        sql::Expr::Case { case_token, operand, conditions, else_result, .. } => {
            let branches = conditions.iter().flat_map(|when| [&when.condition, &when.result]);
            let args = operand.as_deref().into_iter().chain(branches).chain(else_result.as_deref());
            let kind = ExprKind::Case { has_operand: operand.is_some() };
            Parts { position: Some(position(case_token.0.span)), ..parts(kind, args) }
        }
        _ => return Err(unsupported()),
    })
}

fn unsupported() -> Error {
    Error::new("This kind of expression is not part of the language.")
}

fn extension<'a>(prefix: &Ident, value: &'a sql::Expr) -> Result<Parts<'a>> {
    let (Some(form), sql::Expr::Tuple(args)) = (prefix.quote_style, value) else {
        return Err(unsupported());
    };
    let name = |expr: &sql::Expr| {
        if let sql::Expr::Identifier(name) = expr { Some(name.value.clone()) } else { None }
    };

    let found = match form {
        form::CALL => parts(ExprKind::Call(prefix.value.clone()), args),
        form::FIELD => parts(ExprKind::Field(prefix.value.clone()), args),
        form::SUBSCRIPT => parts(ExprKind::Subscript, args),
        form::CAST => parts(
            ExprKind::Cast(serde_json::from_str(&prefix.value).map_err(|_| unsupported())?),
            args,
        ),
        form::INTERVAL => {
            let (months, days, milliseconds) =
                serde_json::from_str(&prefix.value).map_err(|_| unsupported())?;
            parts(ExprKind::Interval { months, days, milliseconds }, args)
        }
        form::ROW_NUMBER => {
            let (partition_count, order) =
                serde_json::from_str(&prefix.value).map_err(|_| unsupported())?;
            parts(ExprKind::RowNumber { partition_count, order }, args)
        }
        form::CASE => parts(ExprKind::Case { has_operand: false }, args),
        form::ARRAY => parts(ExprKind::Array, args),
        form::MAP => parts(ExprKind::Map, args),
        form::STRUCT => parts(
            ExprKind::Struct(args.iter().step_by(2).filter_map(name).collect()),
            args.iter().skip(1).step_by(2),
        ),
        form::LAMBDA => {
            let (body, parameters) = args.split_last().ok_or_else(unsupported)?;
            parts(ExprKind::Lambda(parameters.iter().filter_map(name).collect()), [body])
        }
        _ => return Err(unsupported()),
    };

    Ok(Parts { position: Some(position(prefix.span)), ..found })
}

fn operator(operator: &BinaryOperator) -> Result<ExprKind> {
    Ok(match operator {
        BinaryOperator::Plus => ExprKind::Arithmetic(Arithmetic::Add),
        BinaryOperator::Minus => ExprKind::Arithmetic(Arithmetic::Subtract),
        BinaryOperator::Multiply => ExprKind::Arithmetic(Arithmetic::Multiply),
        BinaryOperator::Divide => ExprKind::Arithmetic(Arithmetic::Divide),
        BinaryOperator::Modulo => ExprKind::Arithmetic(Arithmetic::Remainder),
        BinaryOperator::StringConcat => ExprKind::Call("||".to_owned()),
        BinaryOperator::Eq => ExprKind::Compare(Comparison::Equal),
        BinaryOperator::NotEq => ExprKind::Compare(Comparison::NotEqual),
        BinaryOperator::Lt => ExprKind::Compare(Comparison::Less),
        BinaryOperator::LtEq => ExprKind::Compare(Comparison::LessOrEqual),
        BinaryOperator::Gt => ExprKind::Compare(Comparison::Greater),
        BinaryOperator::GtEq => ExprKind::Compare(Comparison::GreaterOrEqual),
        _ => return Err(unsupported()),
    })
}

/// Converts a literal. A number with an exponent is a DOUBLE, one with a decimal point is a
/// DECIMAL, and any other is an INT or, if it is too large, a BIGINT.
fn literal(value: &sql::Value) -> Result<Literal> {
    match value {
        sql::Value::Boolean(value) => Ok(Literal::Boolean(*value)),
        sql::Value::SingleQuotedString(text) => Ok(Literal::String(text.clone())),
        sql::Value::Number(digits, _) if digits.len() > MAX_PRECISION as usize => {
            Err(Error::new(format!("A number can have at most {MAX_PRECISION} digits.")))
        }
        sql::Value::Number(digits, _) if digits.contains(['e', 'E']) => {
            let number = digits.parse().ok().filter(|number: &f64| number.is_finite());
            number
                .map(Literal::Double)
                .ok_or_else(|| Error::new(format!("{digits} is outside the range of DOUBLE.")))
        }
        sql::Value::Number(digits, _) if digits.contains('.') => {
            Ok(Literal::Decimal(digits.clone()))
        }
        sql::Value::Number(digits, _) => (digits.parse().map(Literal::Integer))
            .or_else(|_| digits.parse().map(Literal::BigInt))
            .map_err(|_| {
                Error::new(format!(
                    "{digits} is outside the range of BIGINT. Write {digits}.0 for a DECIMAL."
                ))
            }),
        _ => Ok(Literal::Null),
    }
}
