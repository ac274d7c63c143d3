//! The names that PostgreSQL gives the columns of a result.

use headwater_sql::ast::Name;
use headwater_sql::ast::view::{Body, Expr, ExprKind, SelectItem, SubqueryKind};

use super::expr::cast_type;

pub(super) fn column_name(expr: &Expr, alias: Option<&Name>) -> String {
    let name = alias.map(|alias| alias.text.clone()).or_else(|| inherited_name(expr));
    name.unwrap_or_else(|| {
        let name = match &expr.kind {
            ExprKind::Cast(target, _) if let Ok(ty) = cast_type(target) => {
                ty.element().unwrap_or(ty).definition().map_or("", |it| it.name)
            }
            ExprKind::Case { .. } => "case",
            _ => "?column?",
        };
        name.to_owned()
    })
}

fn inherited_name(expr: &Expr) -> Option<String> {
    match &expr.kind {
        ExprKind::Column { name, .. } | ExprKind::Field(name) => Some(name.clone()),
        ExprKind::Call(name) => Some(name.to_ascii_lowercase()),
        ExprKind::Aggregate(call) => Some(call.name.to_ascii_lowercase()),
        ExprKind::Operator("[]") => inherited_name(&expr.args[0]),
        ExprKind::Cast(..) | ExprKind::Case { .. } | ExprKind::Collate(_) | ExprKind::Window(_) => {
            inherited_name(expr.args.last()?)
        }
        ExprKind::Subquery(SubqueryKind::Array, _) => Some("array".to_owned()),
        ExprKind::Subquery(SubqueryKind::Exists, _) => Some("exists".to_owned()),
        ExprKind::Subquery(SubqueryKind::Scalar, query) => match &query.body {
            Body::Select(select) if let [SelectItem::Expr(expr, alias)] = &select.items[..] => {
                Some(column_name(expr, alias.as_ref()))
            }
            _ => None,
        },
        _ => None,
    }
}
