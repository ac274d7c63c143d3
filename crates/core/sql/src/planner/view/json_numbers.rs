//! Refuses text that is taken from JSON with a decimal whose trailing zeros are unknown.
//!
//! The JSON itself is accepted, because 3 and 3.0 are the same JSONB value.

use super::relation::{ColumnSet, Relation};
use super::types::{args_of, has_varying_scale, varying_scale};
use crate::error::Result;
use crate::expr::postgres::{Function, JSONB, is_number};
use crate::expr::{Expr, Op};
use crate::types::Type;

pub(super) fn check(relation: &Relation, exprs: &[Expr]) -> Result<()> {
    let mut affected = ColumnSet::new();
    collect(relation, &mut affected)?;
    exprs.iter().try_for_each(|expr| is_affected(expr, &affected).map(drop))
}

/// Adds the columns that are computed from such JSON.
fn collect(relation: &Relation, affected: &mut ColumnSet) -> Result<()> {
    relation.inputs().into_iter().try_for_each(|input| collect(input, affected))?;
    for (column, expr) in relation.exprs() {
        if is_affected(expr, affected)? {
            affected.extend(column);
        }
    }
    Ok(())
}

fn is_affected(expr: &Expr, affected: &ColumnSet) -> Result<bool> {
    // The zeros do not matter for text that becomes a number again.
    if let Some([text]) = args_of(Function::Cast, expr).filter(|_| is_number(&expr.ty))
        && let Some([json]) = args_of(Function::JsonbText, text)
    {
        return is_affected(json, affected).map(|_| false);
    }

    let mut is_found = expr.as_column().is_some_and(|id| affected.contains(&id))
        || args_of(Function::ToJsonb, expr)
            .is_some_and(|args| args[0].ty.contains(&has_varying_scale));
    for arg in &expr.args {
        is_found |= is_affected(arg, affected)?;
    }

    let conversions =
        [Function::Cast, Function::JsonbText, Function::JsonbTexts, Function::JsonbMemberTexts];
    let is_converted = matches!(expr.op, Op::Postgres(it) if conversions.contains(&it));
    if is_found && is_converted && expr.ty.contains(&|ty| *ty == Type::String) {
        return Err(varying_scale());
    }
    Ok(is_found && expr.ty.contains(&|ty| *ty == JSONB))
}
