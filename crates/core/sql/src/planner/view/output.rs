//! The select list of a view's query, and the clauses that can refer to it by name or position.

use super::binder::{Binder, Context, Prerequisites};
use super::collate::collated;
use super::scope::{Case, ColumnName};
use super::types::{cast, fixed, numeric, unsupported};
use crate::ast::Literal;
use crate::ast::view::{self as ast, Body, CastTarget, ExprKind, Query, SelectItem, SubqueryKind};
use crate::declaration::DeclaredType;
use crate::error::{Condition, Error, Result};
use crate::expr::Expr;
use crate::expr::postgres::{JSONB, REAL, TEXTUAL, is_timestamp};
use crate::identifier::{Identifier, folded_name};
use crate::limits::MAX_COLUMNS;
use crate::types::{Field, Type};

/// The name that PostgreSQL gives a column without an alias.
fn default_name(expr: &ast::Expr) -> &str {
    inherited_name(expr).unwrap_or(match expr.kind {
        ExprKind::Cast(_, name) => name,
        ExprKind::Case { .. } => "CASE",
        _ => "?column?",
    })
}

fn inherited_name(expr: &ast::Expr) -> Option<&str> {
    match &expr.kind {
        ExprKind::Column { name, .. } | ExprKind::Field(name) | ExprKind::Call(name) => Some(name),
        ExprKind::UserCall { name, .. } => Some(name),
        ExprKind::Aggregate(call) => Some(&call.name),
        ExprKind::Window(_) | ExprKind::Collate(_) | ExprKind::Operator("[]" | "[:]") => {
            inherited_name(&expr.args[0])
        }
        ExprKind::Operator("AT TIME ZONE") => Some("TIMEZONE"),
        ExprKind::Subquery(SubqueryKind::Array, _) => Some("ARRAY"),
        ExprKind::Subquery(SubqueryKind::Exists, _) => Some("EXISTS"),
        ExprKind::Subquery(SubqueryKind::Scalar, query) => first_name(query),
        ExprKind::Cast(..) | ExprKind::Case { .. } => inherited_name(expr.args.last()?),
        _ => None,
    }
}

/// The name that the planner of streams gives a column without an alias, where that can be another
/// one: it has the case of the column's declaration, and its grammar has no `+x` and one text type.
fn name_in_streams(expr: &ast::Expr, cx: &Context<'_>) -> Option<String> {
    match &expr.kind {
        ExprKind::Column { relation, name, spelling } => {
            let own = Context::new(cx.scope, None);
            Some(own.column(relation.as_deref(), (name, spelling)).ok()?.name.text.clone())
        }
        ExprKind::Operator("+") if let [only] = &expr.args[..] => {
            name_in_streams(only, cx).or_else(|| Some(default_name(only).to_owned()))
        }
        ExprKind::Cast(_, "VARCHAR") if inherited_name(expr).is_none() => Some("TEXT".to_owned()),
        _ => None,
    }
}

fn first_name(query: &Query) -> Option<&str> {
    match &query.body {
        Body::Values(_) => Some("COLUMN1"),
        Body::SetOperation { branches, .. } => first_name(&branches[0]),
        Body::Select(select) => match select.items.first()? {
            SelectItem::Expr(_, Some(alias)) => Some(&alias.text),
            SelectItem::Expr(expr, None) => Some(default_name(expr)),
            SelectItem::All(_) => None,
        },
    }
}

/// The type that PostgreSQL reports for a selected expression, where that is more than its values' type.
fn declared_type(expr: &ast::Expr, cx: &Context<'_>) -> Option<DeclaredType> {
    match &expr.kind {
        ExprKind::Column { relation, name, spelling } => {
            cx.column(relation.as_deref(), (name, spelling)).ok()?.name.declared.clone()
        }
        ExprKind::Collate(_) => declared_type(&expr.args[0], cx),
        ExprKind::Cast(CastTarget::Varchar(length), _) => {
            Some(DeclaredType::Varchar(Some(*length)))
        }
        ExprKind::Cast(CastTarget::Char(length), _) => Some(DeclaredType::Char(*length)),
        _ => None,
    }
}

/// The selected expression that `key` refers to by its position or name, if it does. A name in another
/// case gives way to a column that has exactly that name in `cx`.
pub(super) fn selected(
    key: &ast::Expr,
    (names, exprs): (&[ColumnName], &[Expr]),
    cx: Option<&Context<'_>>,
) -> Result<Option<Expr>> {
    match &key.kind {
        ExprKind::Literal(Literal::Integer(position @ 1..))
            if *position as usize <= exprs.len() =>
        {
            Ok(Some(exprs[*position as usize - 1].clone()))
        }
        ExprKind::Literal(_) => {
            Err(Error::at(key.position, "This constant is not the position of a selected column.")
                .with_cause(Condition::InvalidColumnReference))
        }
        ExprKind::Column { relation: None, name, spelling } => {
            let mut levels = cx.into_iter().flat_map(Context::levels);
            let is_exact = names.iter().any(|it| it.spelling == *spelling)
                || levels.any(|level| level.scope.has((name, spelling), Case::Exact));
            let is_meant = |it: &ColumnName| {
                if is_exact {
                    it.spelling == *spelling
                } else {
                    it.text == *name || folded_name(&it.text) == *name
                }
            };
            let mut found = names.iter().zip(exprs).filter(|it| is_meant(it.0)).map(|it| it.1);
            let first = found.next();
            if found.any(|other| Some(other) != first) {
                return Err(Error::at(key.position, format!("SELECT has several columns {name}.")));
            }
            Ok(first.cloned())
        }
        ExprKind::Collate(name) if matches!(key.args[0].kind, ExprKind::Column { .. }) => {
            let found = selected(&key.args[0], (names, exprs), cx)?;
            found.map(|value| collated(value, name)).transpose()
        }
        _ => Ok(None),
    }
}

/// The columns of a result, and the expressions for them. Types that no table has become text.
pub(super) fn stored_columns(
    names: &[String],
    exprs: Vec<Expr>,
) -> Result<(Vec<Field>, Vec<Expr>)> {
    if exprs.is_empty() {
        return Err(unsupported("a result without columns"));
    }

    let needs_conversion =
        |ty: &Type| matches!(ty, Type::Null | Type::Time | Type::Timestamp | Type::Postgres(_));
    let column = |(name, expr): (&String, Expr)| {
        let (ty, expr) = match &expr.ty {
            ty if is_timestamp(ty) => (Type::Timestamp, expr),
            // The text keeps 0.1 from becoming 0.10000000149.
            &REAL => (Type::Double, cast(cast(expr, &Type::String)?, &Type::Double)?),
            Type::Array(item) if **item == REAL => {
                let [texts, doubles] = [Type::String, Type::Double].map(Type::array);
                (doubles.clone(), cast(cast(expr, &texts)?, &doubles)?)
            }
            ty if TEXTUAL.contains(ty) => (Type::String, expr),
            Type::Array(item) if TEXTUAL.contains(item) || **item == JSONB => {
                (Type::array(Type::String), expr)
            }
            Type::Array(item) if is_timestamp(item) => (Type::array(Type::Timestamp), expr),
            Type::Time => (Type::Time, cast(expr, &Type::String)?),
            Type::Array(item) if **item == Type::Time => {
                (Type::array(Type::Time), cast(expr, &Type::array(Type::String))?)
            }
            Type::Postgres(_) => (Type::String, cast(expr, &Type::String)?),
            &Type::Decimal { scale, .. } if expr.ty == fixed(scale) => (numeric(scale), expr),
            ty if ty.contains(&needs_conversion) => {
                return Err(unsupported(format_args!("the type {ty} of the column {name}")));
            }
            ty => (ty.clone(), expr),
        };
        Ok((Field::new(name, ty), expr))
    };
    names.iter().zip(exprs).map(column).collect()
}

impl Binder<'_> {
    pub fn select_list(
        &mut self,
        select: &ast::Select,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<(Vec<ColumnName>, Vec<Expr>)> {
        let mut columns = Vec::new();
        for (item, spellings) in select.items.iter().zip(&select.spellings) {
            match item {
                SelectItem::Expr(expr, alias) => {
                    let name = alias.as_ref().map_or(default_name(expr), |alias| &alias.text);
                    let mut name = ColumnName::new(name);
                    if let Some(written) = spellings.iter().find(|it| it.in_ksqldb() == name.text) {
                        name.spelling = written.in_postgres();
                    }
                    if self.is_history() {
                        name.text = match alias {
                            Some(_) => spellings.first().map_or(name.text, Identifier::in_ksqldb),
                            None => name_in_streams(expr, cx).unwrap_or(name.text),
                        };
                    }
                    name.declared = declared_type(expr, cx);
                    columns.push((name, self.expr(expr, cx, needs)?));
                }
                SelectItem::All(relation) => {
                    let own = Context::new(cx.scope, None);
                    let relation = relation.as_ref().map(|it| own.relation(it)).transpose()?;
                    let relation = relation.map(|(_, own)| own);
                    let mut entries = cx.scope.visible(relation);
                    entries.retain(|entry| !entry.is_hidden);
                    if entries.is_empty() {
                        return Err(cx.scope.unknown(relation, "*"));
                    }
                    columns.extend(entries.iter().map(|it| (it.name.clone(), it.expr.clone())));
                }
            }

            if columns.len() > MAX_COLUMNS {
                return Err(Error::new(format!(
                    "A result can have at most {MAX_COLUMNS} columns."
                )));
            }
        }
        Ok(columns.into_iter().unzip())
    }
}
