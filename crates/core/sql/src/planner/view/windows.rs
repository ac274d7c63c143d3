//! Binds window functions and their frames.

use super::aggregates::list_order;
use super::binder::{Binder, BoundWindow, Context, Prerequisites};
use super::operators::operator;
use super::overloads::no_overload;
use super::relation::BoundWindowCall;
use super::types::{self, cast, typed, unsupported};
use crate::ast::Direction;
use crate::ast::view::{self as ast, ExprKind, Frame, Window};
use crate::error::{Error, Result};
use crate::expr::postgres::{INTERVAL, LOCAL_TIMESTAMP, is_timestamp};
use crate::expr::{Expr, eval};
use crate::plan::view::{FrameBound, WindowCall, WindowFunction};
use crate::types::Type;

/// A window with the clauses of the named windows that it extends.
fn resolved(window: &Window, mut named: &[(String, Window)]) -> Result<Window> {
    let mut window = window.clone();
    while let Some(name) = window.base.take() {
        let error =
            |problem| Error::at(name.position, format!("The window {} {problem}.", name.text));
        let index =
            named.iter().position(|it| it.0 == name.text).ok_or_else(|| error("does not exist"))?;
        let base = named[index].1.clone();
        if !window.partition.is_empty() || !window.order.is_empty() && !base.order.is_empty() {
            return Err(error("cannot get another partition or order"));
        }

        window = Window {
            order: [base.order, window.order].concat(),
            frame: window.frame.or(base.frame),
            ..base
        };
        named = &named[..index];
    }
    Ok(window)
}

/// The sort key of a RANGE with an offset, in a type that can also hold the bounds of its frames.
fn range_key(key: Expr) -> Result<Expr> {
    match &key.ty {
        Type::Date => cast(key, &LOCAL_TIMESTAMP),
        ty if ty.digits().is_some() => types::to_decimal(key),
        ty if is_timestamp(ty) || *ty == Type::Double => Ok(key),
        ty => Err(unsupported(format_args!("RANGE with an offset for {ty}"))),
    }
}

/// Makes the lists over one window break ties as the window does: by the arguments of all its calls.
pub(super) fn order_lists(binder: &mut Binder<'_>, calls: &mut [BoundWindowCall]) -> Result<()> {
    let all_args = calls.iter().flat_map(|call| &call.args);
    let keys = Vec::from_iter(all_args.filter(|arg| !arg.columns().is_empty()).cloned());

    for BoundWindowCall { call, args, .. } in calls {
        let WindowFunction::Aggregate(aggregate) = &mut call.function else { continue };
        let Some(order) = list_order(aggregate) else { continue };
        let bounds = args.split_off(2 + order.len());
        for key in &keys {
            if !args[2..].contains(key) {
                order.push(Direction { descending: false, nulls_first: true });
                args.push(binder.counted(key.clone())?);
            }
        }
        args.extend(bounds);

        for bound in &mut call.frame {
            if let FrameBound::Value(position) = bound {
                *position += args.len() - call.argument_count;
            }
        }
        call.argument_count = args.len();
    }
    Ok(())
}

impl Binder<'_> {
    pub fn window_function(
        &mut self,
        call: &ast::Expr,
        window: &Window,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let window = resolved(window, cx.windows)?;
        let cx = &Context { windows: &[], ..*cx };
        let mut windows = std::mem::take(&mut needs.windows);

        let counts_rows = window.frame.as_ref().is_some_and(|frame| frame.counts_rows);
        if window.order.is_empty() && (counts_rows || matches!(call.kind, ExprKind::Call(_))) {
            cx.scope.check_unordered("A window function")?;
        }

        let partition = self.exprs(&window.partition, cx, needs)?;
        let mut order = self.sort_keys(&window.order, cx, needs)?;
        let (frame, bounds) = self.frame(window.frame.as_deref(), &mut order, cx)?;
        for (key, _) in &mut order {
            *key = types::sort_key(key.clone())?;
        }

        // The values of a RANGE's bounds follow the function's own arguments.
        let mut calls = Vec::new();
        let mut add = |id, function, args: Vec<Expr>| {
            let frame = frame.map(|bound| match bound {
                FrameBound::Value(index) => FrameBound::Value(args.len() + index),
                _ => bound,
            });
            let args = [args, bounds.clone()].concat();
            calls.push(BoundWindowCall {
                id,
                call: WindowCall { function, argument_count: args.len(), frame },
                args,
            });
        };
        let result = match &call.kind {
            ExprKind::Aggregate(aggregate)
                if !aggregate.is_distinct && aggregate.order_by.is_empty() =>
            {
                // STRING_AGG and ARRAY_AGG take their rows in the window's order.
                let aggregate =
                    ast::AggregateCall { order_by: window.order, ..(**aggregate).clone() };
                let mut parts = Vec::new();
                let result = self.aggregate(&aggregate, &call.args, cx, needs, &mut parts)?;
                parts
                    .into_iter()
                    .for_each(|it| add(it.id, WindowFunction::Aggregate(it.call), it.args));
                result
            }
            ExprKind::Call(name) => {
                let args = self.exprs(&call.args, cx, needs)?;
                let (function, ty, args) = self.resolve_window_function(name, &args)?;
                let id = self.new_column(&format!("{name}()"), &ty);
                add(id, function, args);
                self.column(id)
            }
            _ => return Err(Error::new("This call cannot have OVER.")),
        };
        if !needs.windows.is_empty() {
            return Err(Error::new("A window function cannot contain another one."));
        }

        match windows.iter_mut().find(|it| it.partition == partition && it.order == order) {
            Some(known) => known.calls.extend(calls),
            None => {
                self.count_relations(1)?;
                windows.push(BoundWindow { calls, partition, order });
            }
        }
        needs.windows = windows;
        Ok(result)
    }

    fn constant_count(&self, count: &Expr, lowest: i32) -> Result<i32> {
        let value = eval::constant(&cast(count.clone(), &Type::Integer)?, self.planner.host);
        let value =
            value.and_then(|it| i32::try_from(it.as_i64()?).ok()).filter(|it| *it >= lowest);
        value.ok_or_else(|| Error::new(format!("{count} must be a constant of at least {lowest}.")))
    }

    /// A function, its type and its arguments.
    fn resolve_window_function(
        &self,
        name: &str,
        args: &[Expr],
    ) -> Result<(WindowFunction, Type, Vec<Expr>)> {
        let of_place = |function, ty| (function, ty, Vec::new());
        let of_value =
            |function, value: &Expr| (function, typed(value.clone()).ty, vec![value.clone()]);
        let positive = |count| self.constant_count(count, 1).map(|it| it as usize);

        Ok(match (name, args) {
            ("ROW_NUMBER", []) => of_place(WindowFunction::RowNumber, Type::BigInt),
            ("RANK", []) => of_place(WindowFunction::Rank, Type::BigInt),
            ("DENSE_RANK", []) => of_place(WindowFunction::DenseRank, Type::BigInt),
            ("PERCENT_RANK", []) => of_place(WindowFunction::PercentRank, Type::Double),
            ("CUME_DIST", []) => of_place(WindowFunction::CumeDist, Type::Double),
            ("NTILE", [count]) => of_place(WindowFunction::Ntile(positive(count)?), Type::Integer),
            ("FIRST_VALUE", [value]) => of_value(WindowFunction::NthValue(1), value),
            ("NTH_VALUE", [value, number]) => {
                of_value(WindowFunction::NthValue(positive(number)?), value)
            }
            ("LAST_VALUE", [value]) => of_value(WindowFunction::LastValue, value),
            ("LAG" | "LEAD", [value, rest @ ..]) if rest.len() <= 2 => {
                let distance =
                    rest.first().map_or(Ok(1), |it| self.constant_count(it, 0))? as isize;
                let default = rest.get(1).cloned().unwrap_or(types::null(&Type::Null));
                let args = types::unify(vec![value.clone(), default])?;
                (
                    WindowFunction::Lead(if name == "LAG" { -distance } else { distance }),
                    args[0].ty.clone(),
                    args,
                )
            }
            _ => return Err(no_overload(&format!("the window function {name}"), args)),
        })
    }

    /// The bounds of a frame, and the values that they refer to.
    fn frame(
        &mut self,
        frame: Option<&Frame>,
        order: &mut [(Expr, Direction)],
        cx: &Context<'_>,
    ) -> Result<([FrameBound; 2], Vec<Expr>)> {
        let (mut bounds, mut values) = ([FrameBound::Unbounded, FrameBound::Peers], Vec::new());
        let Some(frame) = frame else { return Ok((bounds, values)) };

        for (bound, written) in bounds.iter_mut().zip(&frame.bounds) {
            *bound = match written {
                ast::FrameBound::Unbounded => FrameBound::Unbounded,
                ast::FrameBound::CurrentRow if frame.counts_rows => FrameBound::Rows(0),
                ast::FrameBound::CurrentRow => FrameBound::Peers,
                ast::FrameBound::Offset { distance, precedes } => {
                    let distance = self.row_expr(distance, cx, "A frame")?;
                    if frame.counts_rows {
                        let count = self.constant_count(&distance, 0)? as isize;
                        FrameBound::Rows(if *precedes { -count } else { count })
                    } else {
                        values.push(range_bound(order, distance, *precedes)?);
                        FrameBound::Value(values.len() - 1)
                    }
                }
            };
        }
        Ok((bounds, values))
    }
}

fn range_bound(order: &mut [(Expr, Direction)], distance: Expr, precedes: bool) -> Result<Expr> {
    let ([(key, direction)], []) = (order, &distance.columns()[..]) else {
        return Err(Error::new("RANGE with an offset needs a constant, and one value to sort by."));
    };

    *key = range_key(key.clone())?;
    let distance = match &key.ty {
        Type::Decimal { .. } => types::to_decimal(distance)?,
        ty => cast(distance, if is_timestamp(ty) { &INTERVAL } else { ty })?,
    };
    operator(if precedes == direction.descending { "+" } else { "-" }, vec![key.clone(), distance])
}
