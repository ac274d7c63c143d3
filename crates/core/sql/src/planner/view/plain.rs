//! Binds the query of a plain view where another query reads it.
//!
//! PostgreSQL converts a constant to TIMESTAMPTZ when the view is created, and computes everything
//! else in the zone of its reader. So a view stores the zone of its creation for those constants.

use std::convert::Infallible;

use super::binder::Binder;
use super::relation::Relation;
use super::scope::Scope;
use super::time_zone::{any_expr, checked, in_named_zone};
use super::types::{call, constant_text, text};
use crate::ast::Literal;
use crate::ast::view::{Alias, Query};
use crate::error::Result;
use crate::expr::postgres::session_zone::TIME_ZONE;
use crate::expr::postgres::{Function, TIMESTAMPTZ, zoned};
use crate::expr::{Expr, Op, eval};
use crate::format::microseconds::written;
use crate::planner::Planner;

/// Whether an expression converts a string literal to one or more instants, and may need a zone.
fn is_local_constant(expr: &Expr) -> bool {
    let literal = match (&expr.op, &expr.args[..]) {
        (Op::Postgres(Function::Cast), [literal]) if *expr.ty.item_or_self() == TIMESTAMPTZ => {
            literal
        }
        (Op::Postgres(Function::RangeOfText), [name, literal])
            if constant_text(name) == Some("TSTZRANGE") =>
        {
            literal
        }
        _ => return false,
    };
    matches!(&literal.op, Op::Literal(Literal::String(text)) if !zoned::is_instant(text))
}

impl Planner<'_> {
    /// The zone to store for a plain view. A replacement keeps the `earlier` one, unless the session
    /// names another.
    pub(in crate::planner) fn zone_of_constants(
        &self,
        query: &Query,
        earlier: Option<&str>,
    ) -> Result<Option<String>> {
        let bound = Binder::new(self, Some(self.host.now_ms())).statement(query)?;
        let has_any = |expr: &Expr| expr.find(&is_local_constant).is_some();
        if !any_expr(&bound.relation, &bound.exprs, &has_any) {
            return Ok(None);
        }

        Ok(Some(match (self.properties.get(TIME_ZONE), earlier) {
            (Some(named), _) => checked(named, TIME_ZONE)?.unwrap_or_else(|| "UTC".to_owned()),
            (None, Some(earlier)) => earlier.to_owned(),
            (None, None) => self.zone_of_statement()?,
        }))
    }

    /// A constant that means in every zone what `constant` means in `zone`.
    fn fixed_constant(&self, constant: &Expr, zone: &str) -> Option<Expr> {
        let converted = in_named_zone(constant, zone).ok()?;
        if constant.ty != TIMESTAMPTZ {
            return Some(converted);
        }
        let instant = written(&eval::constant(&converted, self.host)?);
        Some(call(Function::Cast, TIMESTAMPTZ, vec![text(instant.as_str()?)]))
    }
}

impl Binder<'_> {
    // Its variables must not be in the frame of `item`, which nested subqueries repeat.
    #[inline(never)]
    pub fn plain_view(
        &mut self,
        key: &str,
        query: &Query,
        alias: &Alias,
    ) -> Result<(Relation, Scope)> {
        let mut bound = match self.is_granted(key) {
            true => self.granted(key, query, alias),
            false => self.derived_table(query, alias, None),
        };
        let zone = self.planner.catalog.plain_view(key).and_then(|view| view.time_zone.as_deref());
        if let (Ok((rows, scope)), Some(zone)) = (&mut bound, zone) {
            self.fix_constants(rows, scope, zone);
        }
        bound
    }

    #[inline(never)]
    fn fix_constants(&self, rows: &mut Relation, scope: &mut Scope, zone: &str) {
        let fixed = |expr: &Expr| {
            let Ok(fixed) = expr.rewrite(&mut |part| {
                let fixed =
                    is_local_constant(part).then(|| self.planner.fixed_constant(part, zone));
                Ok::<_, Infallible>(fixed.flatten())
            });
            fixed
        };

        rows.rewrite(&fixed);
        let columns = scope.entries.iter_mut().map(|entry| &mut entry.expr);
        for expr in columns.chain(scope.order.iter_mut().map(|(key, _)| key)) {
            *expr = fixed(expr);
        }
    }
}
