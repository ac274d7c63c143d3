//! Keeps the value of a SELECT without EMIT from depending on the grammar that has accepted it.
//!
//! The planner of streams has no intervals, gives all results of CASE one scale, and lacks some
//! overloads. Where that would show, the planner of views gets the statement if it accepts it.

use super::{Planner, Select};
use crate::ast::{Query, SelectItem, Statement};
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::expr::differences::DIFFERENCE;
use crate::expr::postgres::Function;
use crate::expr::{Expr, Op};
use crate::parser::parse_postgres;
use crate::types::Type;

fn depends_on_planner(expr: &Expr) -> bool {
    match (&expr.op, &expr.args[..]) {
        (Op::Postgres(Function::Cast), [number @ Expr { ty: Type::Decimal { .. }, .. }]) => {
            expr.ty == Type::String && number.as_column().is_none()
        }
        _ => expr.is_call_of(&[DIFFERENCE]),
    }
}

impl Select {
    fn depends_on_planner(&self) -> bool {
        let mut branches = self.subqueries.iter().flatten().flatten();
        self.pipeline.exprs().iter().any(|expr| expr.find(&depends_on_planner).is_some())
            || branches.any(Select::depends_on_planner)
    }
}

impl Planner<'_> {
    /// Plans a SELECT in the grammar of streams with either planner. `text` is that statement, or
    /// its EXPLAIN.
    pub(super) fn either(&self, query: &Query, text: &str) -> Result<Select> {
        let planned = self.select(query);
        let has_choice = query.emit.is_none() && self.dialect() == Dialect::Postgres;
        let differs =
            || planned.as_ref().map_or_else(Error::is_unsupported, Select::depends_on_planner);
        let Some(mut other) = (has_choice && differs()).then(|| self.as_postgres(text)).flatten()
        else {
            return planned;
        };

        // The statement keeps the names that its grammar gives to the columns.
        if let Ok(own) = planned
            && query.items.iter().all(|item| matches!(item, SelectItem::Expr(..)))
        {
            other.columns.iter_mut().zip(own.columns).for_each(|(it, own)| it.name = own.name);
        }
        Ok(other)
    }

    fn as_postgres(&self, text: &str) -> Option<Select> {
        let select = match parse_postgres(text, &self.catalog.namespace_of(self.properties), &[]) {
            Ok(Statement::Explain(select)) => *select,
            parsed => parsed.ok()?,
        };
        let Statement::PostgresSelect(select) = select else { return None };
        self.postgres_select(&select.query).ok()
    }
}
