//! Classifies how an expression changes with the clock: in steps, or only in one direction.

use super::clock::{is_now, reads_clock, reads_only_clock};
use super::types::{args_of, call, constant_text, integer, text};
use crate::expr::postgres::{Function, is_number, is_timestamp};
use crate::expr::{Expr, Op};
use crate::temporal::calendar_unit;
use crate::types::Type;

const HOUR_MS: i64 = 3_600_000;

/// Whether an expression changes about once an hour at most, while its columns stay the same.
pub(super) fn is_stepped(expr: &Expr) -> bool {
    let constant = |index: usize| constant_text(&expr.args[index]).unwrap_or_default();
    let is_long =
        |unit| calendar_unit(unit).is_some_and(|(months, ms)| months > 0 || ms >= HOUR_MS);

    let hides_time = match &expr.op {
        _ if is_now(expr) => return false,
        _ if matches!(expr.ty, Type::Date | Type::Boolean) => true,
        Op::Postgres(function) => match function {
            Function::DateTrunc => is_long(constant(0)),
            Function::DateTruncInZone => is_long(constant(1)),
            Function::Extract => {
                !["epoch", "minute", "second"].iter().any(|it| constant(0).ends_with(it))
            }
            Function::ToChar => {
                let format = constant(1).to_uppercase();
                !["MI", "SS", "MS", "US", "FF"].iter().any(|it| format.contains(it))
            }
            _ => false,
        },
        _ => false,
    };
    hides_time || expr.args.iter().all(is_stepped)
}

/// An expression of a row and of one reading of the clock, which only grows or only shrinks with
/// that reading.
pub(super) struct Moving<'a> {
    /// A timestamp or a date.
    pub reading: &'a Expr,
    /// A reading for which the expression is small, and so does not overflow.
    pub anchor: Expr,
}

impl Moving<'_> {
    pub fn find(expr: &Expr) -> Option<Moving<'_>> {
        if is_instant(&expr.ty) && reads_only_clock(expr) {
            let anchor = call(Function::Cast, expr.ty.clone(), vec![text("epoch")]);
            return Some(Moving { reading: expr, anchor });
        }

        let Op::Postgres(function) = expr.op else { return None };
        let mut timed = expr.args.iter().enumerate().filter(|(_, arg)| reads_clock(arg));
        let (Some((at, arg)), None) = (timed.next(), timed.next()) else { return None };

        let field = || constant_text(&expr.args[0]).unwrap_or_default();
        let is_difference = args_of(Function::TimeBetween, arg).is_some();
        let is_monotonic = match (function, at) {
            (Function::TimeBetween | Function::DaysBetween, _) => {
                return Moving::difference(&expr.args, at);
            }
            // An age can shrink at the end of a long month, but its years cannot.
            (Function::Extract, 1)
                if let Some(times) = args_of(Function::Age, arg).filter(|_| field() == "year") =>
            {
                let at = times.iter().position(reads_clock)?;
                return Moving::difference(times, at);
            }
            (Function::Extract, 1) if is_difference => ["epoch", "day"].contains(&field()),
            (Function::Extract, 1) => is_instant(&arg.ty) && field() == "epoch",
            (Function::IntervalPart, 0) => is_difference && expr.args[1] == integer(0),
            (Function::Cast, 0) => {
                is_number(&arg.ty) && is_number(&expr.ty)
                    || is_instant(&arg.ty) && is_instant(&expr.ty)
            }
            // Adding months goes back at the end of a long month, and local days in a repeated hour.
            (Function::AddInterval, 0) => {
                is_instant(&arg.ty) && has_only_units(&expr.args[1], i64::MAX)
            }
            (Function::AddIntervalInZone, 1) => has_only_units(&expr.args[2], HOUR_MS),
            (Function::Add | Function::Subtract | Function::Multiply, _)
            | (
                Function::Divide
                | Function::AddDays
                | Function::UnaryMinus
                | Function::Ceil
                | Function::Floor
                | Function::Round
                | Function::Trunc,
                0,
            ) => true,
            _ => false,
        };
        Moving::find(arg).filter(|_| is_monotonic)
    }

    /// The difference of two times, of which that at the index `at` has the clock.
    fn difference(times: &[Expr], at: usize) -> Option<Moving<'_>> {
        let (timed, other) = (&times[at], &times[1 - at]);
        let moving =
            Moving::find(timed).filter(|_| is_instant(&timed.ty) && !reads_clock(other))?;
        let anchor = if moving.reading == timed { other.clone() } else { moving.anchor };
        Some(Moving { anchor, ..moving })
    }
}

fn is_instant(ty: &Type) -> bool {
    is_timestamp(ty) || *ty == Type::Date
}

/// Whether an interval is known to have no months, and no unit that is longer than `max_ms`.
fn has_only_units(interval: &Expr, max_ms: i64) -> bool {
    let has_short_unit = |text: &str| {
        let count_length = text.trim().find(|it: char| it.is_alphabetic()).unwrap_or(0);
        let (count, unit) = text.trim().split_at(count_length);
        (count.is_empty() || count.trim().parse::<f64>().is_ok())
            && calendar_unit(unit).is_some_and(|(months, ms)| months == 0 && ms <= max_ms)
    };

    let Op::Postgres(function) = interval.op else { return false };
    match (function, &interval.args[..]) {
        (
            Function::NegateInterval | Function::MultiplyInterval | Function::DivideInterval,
            [inner, ..],
        ) => has_only_units(inner, max_ms),
        // The first arguments are years, months, weeks and days.
        (Function::MakeInterval, counts) => {
            let long_units = if max_ms > HOUR_MS { 2 } else { 4 };
            counts.iter().take(long_units).all(|count| *count == integer(0))
        }
        // This is `(n || ' days')::interval`.
        (Function::Cast, [joined])
            if let Some([count, unit]) = args_of(Function::Concatenate, joined) =>
        {
            args_of(Function::Cast, count).is_some_and(|args| is_number(&args[0].ty))
                && constant_text(unit).is_some_and(has_short_unit)
        }
        (Function::Cast, [constant]) => constant_text(constant).is_some_and(has_short_unit),
        _ => false,
    }
}
