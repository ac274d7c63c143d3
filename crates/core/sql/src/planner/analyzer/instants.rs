//! Computes the dates and the times of day of a TIMESTAMPTZ in the statement's zone, with the
//! functions of views.
//!
//! They are also called for UTC, so that a plan tells whether it depends on a zone.

use super::Analyzer;
use crate::ast::Literal;
use crate::error::Result;
use crate::expr::meaning::Meaning;
use crate::expr::postgres::{
    Function, INTERVAL, LOCAL_TIMESTAMP, TIMESTAMPTZ, constant_text, session_zone, zoned,
};
use crate::expr::standard::call;
use crate::expr::{Expr, Op};
use crate::types::Type;

fn text(text: String) -> Expr {
    Expr::literal(Literal::String(text), Type::String)
}

/// A timestamp of a stream as one of a view, with the type `kind`.
fn of_view(time: Expr, kind: Type) -> Expr {
    call(Function::InMicroseconds, kind, vec![time.cast(&Type::Timestamp)])
}

fn of_stream(time: Expr) -> Expr {
    call(Function::InMilliseconds, Type::Timestamp, vec![time])
}

impl Analyzer<'_> {
    pub(super) fn is_instant(&self, expr: &Expr) -> bool {
        expr.ty == Type::Timestamp && self.standard_meaning(expr) == Some(Meaning::Instant)
    }

    fn in_zone(&self, function: Function, ty: Type, mut args: Vec<Expr>) -> Result<Expr> {
        let zone = self.planner.map_or(Ok("UTC".to_owned()), |it| it.zone_of_statement())?;
        args.insert(0, text(session_zone::argument(&zone)));
        Ok(call(function, ty, args))
    }

    /// The TIMESTAMP that the clocks of the zone show at an instant.
    pub(super) fn local_time(&self, instant: Expr) -> Result<Expr> {
        let args = vec![of_view(instant, TIMESTAMPTZ)];
        self.in_zone(Function::InZone, LOCAL_TIMESTAMP, args).map(of_stream)
    }

    pub(super) fn text_of_instant(&self, instant: Expr) -> Result<Expr> {
        self.in_zone(Function::TextInZone, Type::String, vec![of_view(instant, TIMESTAMPTZ)])
    }

    /// The cast of a text, a date or a timestamp to TIMESTAMPTZ.
    pub(super) fn instant(&self, value: Expr) -> Result<Expr> {
        let mut time = value.cast(&Type::Timestamp);
        let instant = match (self.standard_meaning(&time), &time.op, &time.args[..]) {
            (Some(Meaning::Instant), ..) => return Ok(time),
            (_, Op::Cast, [written]) if constant_text(written).is_some_and(zoned::is_instant) => {
                of_view(time, TIMESTAMPTZ)
            }
            (_, Op::Cast, [Expr { ty: Type::String, .. }]) => {
                self.in_zone(Function::ParseInZone, TIMESTAMPTZ, vec![time.args.remove(0)])?
            }
            (Some(Meaning::LocalTime), ..) => {
                self.in_zone(Function::InZone, TIMESTAMPTZ, vec![of_view(time, LOCAL_TIMESTAMP)])?
            }
            _ => of_view(time, TIMESTAMPTZ),
        };
        Ok(of_stream(instant))
    }

    /// Converts the local times among the operands of an expression that also has an instant.
    pub(super) fn unify_instants(&self, mut expr: Expr) -> Result<Expr> {
        let keeps_operands = matches!(expr.op, Op::Struct | Op::RowNumber { .. })
            || expr.is_call_of(&["MAX_BY", "MIN_BY"]);
        if !keeps_operands && expr.args.iter().any(|arg| self.is_instant(arg)) {
            for arg in expr.args.iter_mut().filter(|arg| arg.ty == Type::Timestamp) {
                if self.standard_meaning(arg) == Some(Meaning::LocalTime) {
                    *arg = self.instant(arg.clone())?;
                }
            }
        }
        Ok(expr)
    }

    pub(super) fn truncate_instant(&self, unit: &Expr, instant: &Expr) -> Result<Expr> {
        let args = vec![unit.clone(), of_view(instant.clone(), TIMESTAMPTZ)];
        self.in_zone(Function::DateTruncInZone, TIMESTAMPTZ, args).map(of_stream)
    }

    /// Adds an interval of months, days and microseconds.
    pub(super) fn add_to_instant(&self, instant: Expr, parts: [i64; 3]) -> Result<Expr> {
        let parts = parts.map(|count| Expr::literal(Literal::BigInt(count), Type::BigInt));
        let interval = call(Function::IntervalOfParts, INTERVAL, parts.into());
        let args = vec![of_view(instant, TIMESTAMPTZ), interval];
        self.in_zone(Function::AddIntervalInZone, TIMESTAMPTZ, args).map(of_stream)
    }
}
