//! The SELECT list: expands `*`, and names the result columns.

use std::collections::BTreeSet;

use super::analyzer::{self, Analyzer};
use super::from::Flow;
use super::query::Mode;
use crate::ast::{self, Name, SelectItem};
use crate::error::{Error, Position, Result};
use crate::expr::scope::{Entry, Origin, Scope, is_pseudo_column};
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

struct Namer<'a> {
    scope: &'a Scope,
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
        let has_prefix =
            self.scope.sources.len() > 1 && !entry.source.is_empty() && (by_star || is_shared());
        if has_prefix { format!("{}_{}", entry.source, entry.name) } else { entry.name.clone() }
    }

    /// Derives the result column name for a SELECT item. A column listed in JOIN … USING keeps its
    /// plain name, without the stream or table as a prefix.
    fn selected(&mut self, written: &ast::Expr, typed: &Expr) -> String {
        match &written.kind {
            ast::ExprKind::Column { source: None, name }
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
    mode: Mode,
    analyzer: &mut Analyzer<'_>,
) -> Result<Vec<Item>> {
    let mut namer = Namer { scope: &flow.scope, generated: BTreeSet::new(), next: 0 };
    let mut items = Vec::new();

    for item in list {
        match item {
            SelectItem::Expr(expr, alias) => {
                let typed = analyzer.expr(expr)?;
                let position = expr.position;
                let name = alias
                    .as_ref()
                    .map_or_else(|| namer.selected(expr, &typed), |alias| alias.text.clone());
                if is_pseudo_column(&name)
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
                let entries = star(&flow.scope, source.as_ref(), new_keys.is_some(), mode)?;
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

/// Expands `*` to the key, window and value columns of each source. If the query changes the key,
/// the original key columns come last.
fn star<'a>(
    scope: &'a Scope,
    source: Option<&Name>,
    has_new_key: bool,
    mode: Mode,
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
            Origin::Key if has_new_key => 3,
            Origin::Key | Origin::JoinKey => 0,
            Origin::Value => 2,
            _ => 1,
        };
        (scope.sources.iter().position(|source| *source == entry.source), rank)
    });
    Ok(entries)
}
