//! Type-checks SQL function calls, including those with lambda arguments.

use super::{Analyzer, boolean, shared};
use crate::ast::{self, ExprKind, Literal};
use crate::builtins::signature::{self, Argument};
use crate::builtins::{self, Body, Call, Function};
use crate::dialect::Dialect;
use crate::error::{Error, Result, ValueError, suggestion};
use crate::expr::postgres::constant_text;
use crate::expr::{Expr, Op, differences, eval, standard};
use crate::reference::names::{is_only_of_views, own_name};
use crate::temporal;
use crate::types::Type;

/// Converts an argument of a calendar function to TIMESTAMP from a DATE, a STRING, or epoch
/// milliseconds such as ROWTIME.
pub(super) fn as_timestamp(expr: Expr) -> Expr {
    match expr.ty {
        Type::Date | Type::String => expr.cast(&Type::Timestamp),
        Type::BigInt => {
            Expr::new(Op::Call("FROM_UNIXTIME".to_owned()), Type::Timestamp, vec![expr])
        }
        _ => expr,
    }
}

fn is_epoch(field: &Expr) -> bool {
    constant_text(field).is_some_and(|it| it.eq_ignore_ascii_case("epoch"))
}

impl Analyzer<'_> {
    pub(super) fn call(&mut self, written: &str, args: &[ast::Expr]) -> Result<Expr> {
        let is_standard = self.dialect == Dialect::Postgres;
        let name = match own_name(written) {
            "STDDEV_SAMP" if is_standard => "STDDEV_SAMPLE",
            name => name,
        };

        // A plan with ksqlDB's dialect has an earlier format, whose readers lack these functions.
        if !is_standard && ["STDDEV_POP", "VAR_POP", "VAR_SAMP"].contains(&name) {
            return Err(Error::new(format!("ksqlDB's dialect has no function {written}.")));
        }

        let Some(function) = builtins::find(name) else {
            let further = (is_standard && is_only_of_views(name)).then(|| self.all(args));
            let resolved = further.transpose()?.and_then(|it| shared::further_function(name, it));
            return resolved.ok_or_else(|| {
                let hint = match is_only_of_views(name) {
                    true => " A materialized view has it.".to_owned(),
                    false => suggestion(name, builtins::all().map(|function| function.name)),
                };
                Error::new(format!("There is no function {name}.{hint}"))
            });
        };
        if matches!(function.body, Body::Lambda) {
            return self.lambda_call(function, args);
        }

        let (mut typed, mut arguments) = self.arguments(written, function, args)?;
        if is_standard && ["CONCAT", "CONCAT_WS"].contains(&written) {
            self.print_numbers(&mut typed, &mut arguments)?;
        }
        match (name, &typed[..]) {
            ("DATE_PART", [field, time]) if self.is_difference(time) => {
                let part = differences::extract(field, time.clone(), self.dialect)?;
                let exact = match part.ty {
                    _ if !is_standard => return Ok(part),
                    Type::Double => part.cast(&Type::decimal(25, 6)),
                    _ => part.cast(&Type::decimal(19, 0)),
                };
                Ok(if written == "DATE_PART" { exact.cast(&Type::Double) } else { exact })
            }
            _ if !is_standard => self.resolve(function, typed, &arguments),
            _ if written == "||" => {
                let as_text = |arg| match self.is_instant(&arg) || self.is_real(&arg) {
                    true => self.cast(arg, &Type::String),
                    false => Ok(arg),
                };
                standard::concatenation(typed.into_iter().map(as_text).collect::<Result<_>>()?)
            }
            ("DATE_PART", [field, time]) if self.is_instant(time) && !is_epoch(field) => {
                shared::extract(written, field.clone(), self.local_time(time.clone())?)
            }
            ("DATE_TRUNC", [_, time]) if self.is_instant(time) => {
                let checked = self.resolve(function, typed, &arguments)?;
                self.truncate_instant(&checked.args[0], &checked.args[1])
            }
            ("DATE_PART", [field, time @ Expr { ty: Type::Time | Type::Timestamp, .. }]) => {
                shared::extract(written, field.clone(), time.clone())
            }
            (_, [value]) if let Some(ty) = standard::exact_result(name, &value.ty) => {
                Ok(Expr::new(Op::Call(name.to_owned()), ty, typed))
            }
            ("SUM", [value @ Expr { ty: Type::Integer, .. }]) => {
                let args = vec![value.clone().cast(&Type::BigInt)];
                Ok(Expr::new(Op::Call(name.to_owned()), Type::BigInt, args))
            }
            _ if let Some(call) = shared::shared_function(name, &typed)? => Ok(call),
            _ => {
                Ok(standard::null_if_undefined(written, self.resolve(function, typed, &arguments)?))
            }
        }
    }

    /// As in PostgreSQL, CONCAT takes numbers and dates as text.
    fn print_numbers(&self, typed: &mut [Expr], arguments: &mut [Argument]) -> Result<()> {
        for (arg, argument) in typed.iter_mut().zip(arguments) {
            if arg.ty.is_numeric() || arg.ty.is_temporal() {
                *arg = self.cast(arg.clone(), &Type::String)?;
                argument.ty = Type::String;
            }
        }
        Ok(())
    }

    fn arguments(
        &mut self,
        written: &str,
        function: &Function,
        args: &[ast::Expr],
    ) -> Result<(Vec<Expr>, Vec<Argument>)> {
        let widens_sums = self.widens_sums && self.dialect == Dialect::Ksqldb;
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
                || self.operand(arg),
                |ms| Ok(Expr::literal(Literal::BigInt(ms), Type::BigInt)),
            )?;
            let expr = match (function.name, widens_sums, &expr.ty) {
                _ if written.starts_with("BOOL_") => boolean(expr, written)?,
                ("DATE_PART", ..) if self.is_difference(&expr) => expr,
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
        Ok((typed, arguments))
    }

    /// Chooses the overload of a built-in function, and converts its arguments.
    pub(super) fn resolve(
        &self,
        function: &Function,
        typed: Vec<Expr>,
        arguments: &[Argument],
    ) -> Result<Expr> {
        let name = function.name;
        let (types, mut result) = signature::resolve(function, arguments)?;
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
        let collection = self.operand(args.first().ok_or_else(misuse)?)?;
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
                let state = self.operand(state)?;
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
        let body = self.operand(&lambda.args[0]);
        self.variables.truncate(outer);
        body
    }
}
