//! The SELECT list: expands `*`, and names the result columns.
//!
//! A SELECT without EMIT has the columns that the planner of views would give it, which are
//! PostgreSQL's. A continuous query has ksqlDB's, which are unique and begin with the key.

use std::collections::BTreeSet;

use super::analyzer::{self, Analyzer};
use super::from::Flow;
use super::query::Mode;
use crate::ast::{self, COLLATE, ExprKind, Name, SelectItem};
use crate::error::{Error, Position, Result};
use crate::expr::postgres::REAL;
use crate::expr::scope::{Entry, Origin, Scope, is_pseudo_column};
use crate::expr::standard::only_in_views;
use crate::expr::{Expr, Op};
use crate::limits::MAX_COLUMNS;
use crate::types::Type;

/// A column of the result.
#[derive(Clone)]
pub(super) struct Item {
    pub name: String,
    pub expr: Expr,
    pub position: Position,
}

/// The name that PostgreSQL takes from a column, a field or a function, if the expression has one.
fn inherited_name<'a>(expr: &'a ast::Expr, scope: &'a Scope) -> Option<&'a str> {
    Some(match &expr.kind {
        ExprKind::Column { source, name } => {
            scope.resolve(source.as_deref(), name).map_or(name, |entry| &entry.name)
        }
        ExprKind::Field(name) => name,
        ExprKind::Call(name) => match name.as_str() {
            "||" => return None,
            COLLATE => return inherited_name(&expr.args[0], scope),
            "COUNT_DISTINCT" => "COUNT",
            "TRIM" => "BTRIM",
            name => name,
        },
        ExprKind::Subscript => return inherited_name(&expr.args[0], scope),
        ExprKind::Cast(_) | ExprKind::Case { .. } => {
            return inherited_name(expr.args.last()?, scope);
        }
        ExprKind::Array => "ARRAY",
        ExprKind::Map => "MAP",
        ExprKind::Struct(_) => "STRUCT",
        ExprKind::RowNumber { .. } => "ROW_NUMBER",
        _ => return None,
    })
}

/// The name that PostgreSQL gives a column without an alias.
fn postgres_name<'a>(expr: &'a ast::Expr, scope: &'a Scope) -> &'a str {
    inherited_name(expr, scope).unwrap_or(match &expr.kind {
        ExprKind::Cast(ty) => match *ty {
            Type::Boolean => "BOOL",
            Type::SMALLINT => "INT2",
            Type::Integer => "INT4",
            Type::BigInt => "INT8",
            REAL => "FLOAT4",
            Type::Double => "FLOAT8",
            Type::Decimal { .. } => "NUMERIC",
            Type::String => "TEXT",
            Type::Bytes => "BYTEA",
            _ => ty.base_name(),
        },
        ExprKind::Case { .. } => "CASE",
        _ => "?column?",
    })
}

struct Namer<'a> {
    scope: &'a Scope,
    follows_views: bool,
    generated: BTreeSet<String>,
    /// The next number to try for `KSQL_COL_n`.
    next: usize,
}

impl Namer<'_> {
    /// The result name of a source column. In a join it is prefixed with the source's alias if
    /// another source has a column of that name, or if `*` selects it.
    fn column(&self, entry: &Entry, by_star: bool) -> String {
        let is_shared = || {
            self.scope
                .entries
                .iter()
                .any(|other| other.name == entry.name && other.source != entry.source)
        };
        let has_prefix = !self.follows_views
            && self.scope.sources.len() > 1
            && !entry.source.is_empty()
            && (by_star || is_shared());
        if has_prefix { format!("{}_{}", entry.source, entry.name) } else { entry.name.clone() }
    }

    /// Derives the result column name for a SELECT item. A column listed in JOIN … USING keeps its
    /// plain name, without the stream or table as a prefix.
    fn selected(&mut self, written: &ast::Expr, typed: &Expr) -> String {
        match &written.kind {
            _ if self.follows_views => postgres_name(written, self.scope).to_owned(),
            ExprKind::Column { source: None, name }
                if self.scope.merged.iter().any(|it| it.name == *name) =>
            {
                name.clone()
            }
            _ => self.expression(typed),
        }
    }

    /// Generates the result column name for an expression without an alias. A field keeps its name,
    /// with a number appended if that is taken; other expressions become `KSQL_COL_0` and so on.
    fn expression(&mut self, expr: &Expr) -> String {
        if let Some(entry) = self.scope.entry(expr) {
            return self.column(entry, false);
        }
        let is_free = |name: &String| !self.scope.has_name(name) && !self.generated.contains(name);
        let name = match (&expr.op, expr.args.first().map(|arg| &arg.ty)) {
            (Op::Field(index), Some(Type::Struct(fields))) => {
                let field = &fields[*index].name;
                [field.clone()]
                    .into_iter()
                    .chain((1..).map(|number| format!("{field}_{number}")))
                    .find(is_free)
            }
            _ => (self.next..)
                .inspect(|number| self.next = number + 1)
                .map(|number| format!("KSQL_COL_{number}"))
                .find(is_free),
        };
        let name = name.expect("the numbers do not end");
        self.generated.insert(name.clone());
        name
    }
}

/// Resolves the SELECT list to result columns. `new_keys` are the PARTITION BY expressions, which
/// `*` includes.
pub(super) fn items(
    list: &[SelectItem],
    flow: &Flow,
    new_keys: Option<&[Expr]>,
    (mode, follows_views): (Mode, bool),
    analyzer: &mut Analyzer<'_>,
) -> Result<Vec<Item>> {
    let mut namer =
        Namer { scope: &flow.scope, follows_views, generated: BTreeSet::new(), next: 0 };
    let mut items = Vec::new();

    for item in list {
        if follows_views {
            check_as_in_views(item, &flow.scope)?;
        }
        match item {
            SelectItem::Expr(expr, alias) => {
                let typed = analyzer.expr(expr)?;
                let position = expr.position;
                let name = alias
                    .as_ref()
                    .map_or_else(|| namer.selected(expr, &typed), |alias| alias.text.clone());
                if is_pseudo_column(&name)
                    && !follows_views
                    && (mode == Mode::Persistent
                        || flow.scope.entry(&typed).is_none_or(|it| it.name != name))
                {
                    let position = alias.as_ref().map_or(position, |alias| alias.position);
                    return Err(Error::at(
                        position,
                        format!("{name} is a pseudo column. Use another name, as in {name} AS T."),
                    ));
                }
                items.push(Item { name, expr: typed, position });
            }
            SelectItem::Fields(expr) => {
                let typed = analyzer.expr(expr)?;
                let position = expr.position;
                let Type::Struct(fields) = &typed.ty else {
                    return Err(Error::at(
                        position,
                        format!("->* needs a struct, but {typed} is {}.", typed.ty),
                    ));
                };
                for field in fields {
                    let expr = analyzer::field(typed.clone(), &field.name)?;
                    items.push(Item { name: namer.expression(&expr), expr, position });
                }
            }
            SelectItem::All(source) => {
                let computed = new_keys.into_iter().flatten().filter(|key| {
                    source.is_none()
                        && flow.scope.entry(key).is_none_or(|entry| entry.origin == Origin::Record)
                });
                let position = source.as_ref().map(|source| source.position).unwrap_or_default();
                items.extend(computed.map(|key| Item {
                    name: namer.expression(key),
                    expr: key.clone(),
                    position,
                }));
                let entries =
                    star(&flow.scope, source.as_ref(), new_keys.is_some(), (mode, follows_views))?;
                items.extend(entries.iter().map(|entry| Item {
                    name: namer.column(entry, true),
                    expr: entry.expr.clone(),
                    position,
                }));
            }
        }

        if items.len() > MAX_COLUMNS {
            return Err(Error::new(format!("A result can have at most {MAX_COLUMNS} columns.")));
        }
    }

    Ok(items)
}

/// Declines the items that have another meaning in PostgreSQL.
fn check_as_in_views(item: &SelectItem, scope: &Scope) -> Result<()> {
    match item {
        SelectItem::All(None) if !scope.merged.is_empty() => Err(only_in_views(
            "Beside a clause or function that only ksqlDB has, * cannot merge the columns of USING. \
             List the columns.",
        )),
        SelectItem::Expr(ast::Expr { kind: ExprKind::Call(name), position, .. }, _)
            if name == "GENERATE_SERIES" =>
        {
            let message = "As a column, GENERATE_SERIES returns rows. Beside a clause or function \
                           that only ksqlDB has, write EXPLODE(GENERATE_SERIES(…)).";
            Err(only_in_views(message).or_at(*position))
        }
        _ => Ok(()),
    }
}

/// Expands `*` to the columns of each source. In ksqlDB those of the key and the window come first,
/// or last if the query changes the key.
fn star<'a>(
    scope: &'a Scope,
    source: Option<&Name>,
    has_new_key: bool,
    (mode, follows_views): (Mode, bool),
) -> Result<Vec<&'a Entry>> {
    if let Some(source) = source {
        scope.check_source(&source.text).map_err(|error| error.or_at(source.position))?;
    }
    let is_selected = |entry: &&Entry| match entry.origin {
        _ if source.is_some_and(|source| source.text != entry.source) => false,
        Origin::Key | Origin::Value => true,
        Origin::JoinKey => !has_new_key,
        Origin::Window => mode != Mode::Persistent || scope.sources.len() > 1,
        Origin::QueryWindow => mode != Mode::Persistent,
        Origin::Record => false,
    };
    let mut entries: Vec<&Entry> = scope.entries.iter().filter(is_selected).collect();
    entries.sort_by_key(|entry| {
        let rank = match entry.origin {
            _ if follows_views => 0,
            Origin::Key if has_new_key => 3,
            Origin::Key | Origin::JoinKey => 0,
            Origin::Value => 2,
            _ => 1,
        };
        (scope.sources.iter().position(|source| *source == entry.source), rank)
    });
    Ok(entries)
}
