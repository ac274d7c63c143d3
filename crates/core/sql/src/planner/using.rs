//! Plans JOIN … USING.

use crate::ast::{self, Comparison, ExprKind, JoinKind, Name};
use crate::error::{Error, Result};
use crate::expr::scope::{Entry, Scope};
use crate::expr::{Expr, Op};

/// Converts USING to an ON condition, and returns the column to which each name refers after the
/// join.
pub(super) fn expand(
    names: &[Name],
    kind: JoinKind,
    left: &Scope,
    right: &Scope,
) -> Result<(ast::Expr, Vec<Entry>)> {
    let mut equalities = Vec::new();
    let mut merged = Vec::new();

    for &Name { text: ref name, position } in names {
        let first = left.resolve(None, name).map_err(|error| error.or_at(position))?;
        let second = right.resolve(None, name).map_err(|error| error.or_at(position))?;

        let column = |entry: &Entry| {
            let source = Some(entry.source.clone()).filter(|it| !it.is_empty());
            ast::Expr {
                kind: ExprKind::Column { source, name: entry.name.clone() },
                args: Vec::new(),
                position,
            }
        };
        equalities.push(ast::Expr {
            kind: ExprKind::Compare(Comparison::Equal),
            args: vec![column(first), column(second)],
            position,
        });

        merged.push(match kind {
            JoinKind::Inner | JoinKind::Left => first.clone(),
            JoinKind::Right => second.clone(),
            JoinKind::Full => {
                let ty = first.expr.ty.common(&second.expr.ty);
                let ty = ty.ok_or_else(|| {
                    Error::at(position, format!("The two columns {name} have different types."))
                })?;
                let args = [first, second].map(|it| it.expr.clone().cast(&ty)).into();
                Entry {
                    source: String::new(),
                    expr: Expr::new(Op::Call("COALESCE".to_owned()), ty, args),
                    ..first.clone()
                }
            }
        });
    }

    let condition = match equalities.len() {
        0 => return Err(Error::new("USING needs a column.")),
        1 => equalities.remove(0),
        _ => ast::Expr { kind: ExprKind::And, position: names[0].position, args: equalities },
    };
    Ok((condition, merged))
}
