//! PostgreSQL's rules for a REAL that is compared with a list of numbers.

use super::types::{self, cast};
use crate::error::Result;
use crate::expr::Expr;
use crate::expr::postgres::REAL;

/// Converts the constants of IN to REAL where PostgreSQL does: if there are several, and that is
/// their common type with the value.
pub(super) fn real_list(mut args: Vec<Expr>) -> Result<Vec<Expr>> {
    let is_constant = |item: &Expr| item.columns().is_empty();
    let constants = args[1..].iter().filter(|item| is_constant(item));
    let compared = Vec::from_iter([&args[0]].into_iter().chain(constants).cloned());

    if compared.len() > 2 && types::common_type(&compared).is_ok_and(|ty| ty == REAL) {
        for item in args[1..].iter_mut().filter(|item| is_constant(item)) {
            *item = cast(item.clone(), &REAL)?;
        }
    }
    Ok(args)
}

/// Converts the arguments after the first, which are the elements of `ANY (ARRAY[…])`, to REAL if
/// that is their common type.
pub(super) fn real_array(mut args: Vec<Expr>) -> Result<Vec<Expr>> {
    if types::common_type(&args[1..]).is_ok_and(|ty| ty == REAL) {
        let elements = types::unify(args.split_off(1))?;
        args.extend(elements);
    }
    Ok(args)
}
