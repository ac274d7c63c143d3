//! PostgreSQL's rules for the padding of a CHAR(n).

use super::types::{call, captured_text, cast};
use crate::ast::view::{self as ast, ExprKind};
use crate::error::Result;
use crate::expr::Expr;
use crate::expr::postgres::{CHAR, Function};
use crate::types::Type;

/// Converts a CHAR(n) to text as PostgreSQL does without a cast, which removes its padding.
pub(super) fn without_padding(value: Expr) -> Expr {
    if value.ty == CHAR { call(Function::Cast, Type::String, vec![value]) } else { value }
}

/// Converts a CHAR(n) to text for the few functions that see its padding, such as LIKE.
pub(super) fn with_padding(value: Expr) -> Expr {
    if value.ty == CHAR { captured_text(value) } else { value }
}

/// PostgreSQL converts a CHAR(n) to TEXT if it meets one, but a VARCHAR to CHAR(n). Both are one
/// type here, so only the syntax can tell them apart. `args` are the bound operands of a
/// comparison.
pub(super) fn convert_char_beside_text(written: &[ast::Expr], args: &mut [Expr]) -> Result<()> {
    const KEEPING_TYPES: [&str; 4] = ["COALESCE", "GREATEST", "LEAST", "UNNEST"];
    let is_text = |operand: &ast::Expr| match &operand.kind {
        ExprKind::Cast(_, "TEXT") | ExprKind::Operator("||" | "->>" | "#>>") => true,
        ExprKind::Call(name) => !KEEPING_TYPES.contains(&name.as_str()),
        _ => false,
    };

    for other in 1..args.len() {
        let (padded, plain) = match (&args[0].ty, &args[other].ty) {
            (&CHAR, Type::String) => (0, other),
            (Type::String, &CHAR) => (other, 0),
            _ => continue,
        };

        // The first operand of a list must keep its type for the other elements.
        if matches!(written[plain].kind, ExprKind::Cast(_, "VARCHAR")) {
            args[plain] = cast(args[plain].clone(), &CHAR)?;
        } else if is_text(&written[plain]) && (padded != 0 || written[1..].iter().all(is_text)) {
            args[padded] = without_padding(args[padded].clone());
        }
    }
    Ok(())
}

/// The warning for a text beside a CHAR(n) whose syntax does not show its type.
pub(super) fn taken_for_varchar(value: &Expr) -> String {
    format!(
        "The comparison with a CHAR(n) takes {value} for a VARCHAR, and so ignores its trailing \
         spaces. Append ::text or ::varchar to it, whichever type it has."
    )
}
