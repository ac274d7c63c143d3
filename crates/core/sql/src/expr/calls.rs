//! Type-checks SQL function calls, including those with lambda arguments.

use super::analyze::{Analyzer, boolean};
use super::{Expr, Op, differences, eval};
use crate::ast::{self, ExprKind, Literal};
use crate::builtins::signature::{self, Argument};
use crate::builtins::{self, Body, Call, Function};
use crate::error::{Error, Result, ValueError, suggestion};
use crate::temporal;
use crate::types::Type;

/// The names that other dialects have for some functions.
const SYNONYMS: [(&str, &str); 16] = [
    ("ARG_MAX", "MAX_BY"),
    ("ARG_MIN", "MIN_BY"),
    ("ARRAY_AGG", "COLLECT_LIST"),
    ("BOOL_AND", "MIN"),
    ("BOOL_OR", "MAX"),
    ("CEILING", "CEIL"),
    ("CHAR_LENGTH", "LEN"),
    ("CORR", "CORRELATION"),
    ("LENGTH", "LEN"),
    ("LOWER", "LCASE"),
    ("POW", "POWER"),
    ("QUANTILE_CONT", "PERCENTILE_CONT"),
    ("QUANTILE_DISC", "PERCENTILE_DISC"),
    ("STDDEV", "STDDEV_SAMPLE"),
    ("SUBSTR", "SUBSTRING"),
    ("UPPER", "UCASE"),
];

/// Converts an argument of a calendar function to TIMESTAMP from a DATE, a STRING, or epoch
/// milliseconds such as ROWTIME.
fn as_timestamp(expr: Expr) -> Expr {
    match expr.ty {
        Type::Date | Type::String => expr.cast(&Type::Timestamp),
        Type::BigInt => {
            Expr::new(Op::Call("FROM_UNIXTIME".to_owned()), Type::Timestamp, vec![expr])
        }
        _ => expr,
    }
}

impl Analyzer<'_> {
    pub(super) fn call(&mut self, name: &str, args: &[ast::Expr]) -> Result<Expr> {
        let condition_for = Some(name).filter(|name| name.starts_with("BOOL_"));
        let name =
            SYNONYMS.iter().find(|(synonym, _)| *synonym == name).map_or(name, |(_, own)| own);
        let Some(function) = builtins::find(name) else {
            let hint = suggestion(name, builtins::all().map(|function| function.name));
            return Err(Error::new(format!("There is no function {name}.{hint}")));
        };
        if matches!(function.body, Body::Lambda) {
            return self.lambda_call(function, args);
        }

        let (mut typed, mut arguments) = (Vec::new(), Vec::new());
        for (index, arg) in args.iter().enumerate() {
            let unit = match &arg.kind {
                ExprKind::Column { source: None, name }
                    if signature::takes_unit(function, index) =>
                {
                    temporal::unit_ms(name)
                }
                _ => None,
            };
            let expr = unit.map_or_else(
                || self.expr(arg),
                |ms| Ok(Expr::literal(Literal::BigInt(ms), Type::BigInt)),
            )?;
            let expr = match (name, self.widens_sums, &expr.ty) {
                _ if let Some(name) = condition_for => boolean(expr, name)?,
                ("DATE_PART", ..) if index == 1 && args.len() == 2 && self.is_difference(&expr) => {
                    return differences::extract(&typed[0], expr);
                }
                ("DATE_PART" | "DATE_TRUNC", ..) if index == 1 => as_timestamp(expr),
                ("ADD_INTERVAL", ..) if index == 0 => as_timestamp(expr),
                ("SUM", true, Type::Integer) => expr.cast(&Type::BigInt),
                ("SUM", true, &Type::Decimal { precision, scale }) => {
                    expr.cast(&Type::decimal(precision + 19, scale))
                }
                _ => expr,
            };

            let is_text = matches!(expr.op, Op::Literal(Literal::String(_)));
            arguments.push(Argument { ty: expr.ty.clone(), is_unit: unit.is_some(), is_text });
            typed.push(expr);
        }

        let (types, mut result) = signature::resolve(function, &arguments)?;
        let typed: Vec<Expr> =
            typed.into_iter().zip(&types).map(|(arg, ty)| arg.cast(ty)).collect();
        let constants: Vec<_> = typed.iter().map(|arg| eval::constant(arg, self.host)).collect();
        let in_call =
            |error: Error| Error { message: format!("{name}: {}", error.message), ..error };
        let failed = |error: ValueError| in_call(error.into());

        if let Some(result_type) = function.result_type {
            result = result_type(&Call {
                types: &types,
                constants: &constants,
                result: &result,
                host: self.host,
            })
            .map_err(failed)?;
        }

        // Prepare the function now and discard the result, to report an invalid pattern or limit
        // before the query starts.
        let call = Call { types: &types, constants: &constants, result: &result, host: self.host };
        match function.body {
            Body::Prepared(prepare) => drop(prepare(&call).map_err(failed)?),
            Body::Aggregate(prepare) => drop(prepare(&call).map_err(failed)?),
            _ => {}
        }

        result.check_size().map_err(in_call)?;
        Ok(Expr::new(Op::Call(function.name.to_owned()), result, typed))
    }

    fn lambda_call(&mut self, function: &Function, args: &[ast::Expr]) -> Result<Expr> {
        let misuse = || signature::usage_error(function, "these arguments");
        let collection = self.expr(args.first().ok_or_else(misuse)?)?;
        let item = match &collection.ty {
            Type::Array(item) => vec![(**item).clone()],
            Type::Map(key, value) => vec![(**key).clone(), (**value).clone()],
            _ => return Err(misuse()),
        };

        let (ty, rest) = match (function.name, &args[1..], item.len()) {
            ("FILTER", [test], _) => {
                (collection.ty.clone(), vec![boolean(self.lambda(test, &item)?, "FILTER")?])
            }
            ("TRANSFORM", [element], 1) => {
                let element = self.lambda(element, &item)?;
                (Type::array(element.ty.clone()), vec![element])
            }
            ("TRANSFORM", [key, value], 2) => {
                let (key, value) = (self.lambda(key, &item)?, self.lambda(value, &item)?);
                (Type::map(key.ty.clone(), value.ty.clone()), vec![key, value])
            }
            ("REDUCE", [state, step], _) => {
                let state = self.expr(state)?;
                let step = self.lambda(step, &[vec![state.ty.clone()], item].concat())?;
                if step.ty.common(&state.ty).as_ref() != Some(&state.ty) {
                    let given = &step.ty;
                    let needed = &state.ty;
                    let message = format!(
                        "The lambda of REDUCE returns {given}, but the state is {needed}. CAST one \
                         of them."
                    );
                    return Err(Error::new(message));
                }
                (state.ty.clone(), vec![state.clone(), step.cast(&state.ty)])
            }
            _ => return Err(misuse()),
        };

        ty.check_size()?;
        Ok(Expr::new(Op::Call(function.name.to_owned()), ty, [vec![collection], rest].concat()))
    }

    /// Resolves and type-checks the body of a SQL lambda expression whose parameters have the given
    /// types.
    fn lambda(&mut self, lambda: &ast::Expr, types: &[Type]) -> Result<Expr> {
        let names = match &lambda.kind {
            ExprKind::Lambda(names) if names.len() == types.len() => names,
            _ => {
                let example = ["x", "(x, y)", "(s, x, y)"][types.len() - 1];
                return Err(Error::at(
                    lambda.position,
                    format!("Expected a lambda such as {example} => …."),
                ));
            }
        };
        let outer = self.variables.len();
        self.variables.extend(names.iter().cloned().zip(types.iter().cloned()));
        let body = self.expr(&lambda.args[0]);
        self.variables.truncate(outer);
        body
    }
}
