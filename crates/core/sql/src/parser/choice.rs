//! Chooses the grammar, and so the planner, that a SELECT without EMIT tries first.
//!
//! The choice changes no name, type or value of the result, which `planner/parity.rs` ensures. The
//! planners accept different clauses. That of views has subqueries, window functions, indexes and
//! the local copies of tables. That of streams has WINDOW, WITHIN, lambdas and ksqlDB's aggregates,
//! and only it can compute ksqlDB's values.

use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::{Token, Word};

use super::cursor::{Cursor, is_above_limit};
use super::parse_with;
use crate::ast::{COLLATE, Expr, ExprKind, Name, Query, SelectItem, Statement};
use crate::builtins;
use crate::catalog::{Catalog, Namespace};
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::reference::names::{is_only_of_streams, is_only_of_views};
use crate::types::Type;

pub(super) fn statement(
    text: &str,
    catalog: &Namespace<'_>,
    named: Option<Dialect>,
) -> Result<Statement> {
    let mut has_choice = false;
    let parsed = parse_with(text, catalog, |cursor| {
        has_choice = named != Some(Dialect::Ksqldb) && cursor.is_history_query();
        cursor.statement()
    });
    let as_postgres = || parse_with(text, catalog, |cursor| cursor.postgres_select(&[]));

    match parsed {
        parsed if !has_choice => parsed,
        Ok(select) if calls_ksqldb(&select, catalog) => Ok(select),
        Ok(select) if has_postgres_inputs(&select, catalog) => as_postgres(),
        Ok(select) if named.is_some() || needs_views(&select) => {
            Ok(as_postgres().unwrap_or(select))
        }
        Err(first) if named.is_some() || !is_above_limit(&first) => {
            as_postgres().map_err(|second| further(first, second))
        }
        parsed => parsed,
    }
}

/// Whether a SELECT calls a function of ksqlDB that views lack, and that no user has defined.
fn calls_ksqldb(select: &Statement, catalog: &Catalog) -> bool {
    let is_of_ksqldb = |kind: &ExprKind| {
        matches!(kind, ExprKind::Call(name) if builtins::find(name).is_some()
            && is_only_of_streams(name)
            && catalog.function(name).is_none())
    };
    match select {
        Statement::Explain(select) => calls_ksqldb(select, catalog),
        Statement::Select(query) => has_expr(query, &is_of_ksqldb),
        _ => false,
    }
}

/// Whether a SELECT calls a function that only views have, and has nothing that they lack.
fn needs_views(select: &Statement) -> bool {
    fn calls(kind: &ExprKind, test: fn(&str) -> bool) -> bool {
        matches!(kind, ExprKind::Call(name) if test(name))
    }
    let is_of_views = |kind: &ExprKind| {
        matches!(kind, ExprKind::Cast(Type::Postgres(_)))
            || calls(kind, |name| name == COLLATE || is_only_of_views(name))
    };
    let needs_streams =
        |kind: &ExprKind| matches!(kind, ExprKind::Field(_)) || calls(kind, is_only_of_streams);

    match select {
        Statement::Explain(select) => needs_views(select),
        Statement::Select(query) => {
            has_expr(query, &is_of_views) && !has_expr(query, &needs_streams)
        }
        _ => false,
    }
}

fn has_expr(query: &Query, test: &dyn Fn(&ExprKind) -> bool) -> bool {
    fn has(expr: &Expr, test: &dyn Fn(&ExprKind) -> bool) -> bool {
        test(&expr.kind) || expr.args.iter().any(|arg| has(arg, test))
    }

    let nested = query.relations().into_iter().filter_map(|it| it.subquery.as_deref()).flatten();
    nested.chain([query]).any(|query| {
        let items = query.items.iter().filter_map(|item| match item {
            SelectItem::Expr(expr, _) => Some(expr),
            _ => None,
        });
        let clauses = query.filter.iter().chain(&query.group_by).chain(&query.having);
        items.chain(clauses).chain(query.order_by.iter().map(|it| &it.0)).any(|it| has(it, test))
    })
}

fn has_postgres_inputs(select: &Statement, catalog: &Catalog) -> bool {
    let is_postgres = |name: &&Name| {
        let source = catalog.collection(&name.text);
        source.is_some_and(|source| source.is_view || source.capture.is_some())
    };
    let names = select.relations();
    let is_plain_view = |name: &&Name| catalog.plain_view(&name.text).is_some();
    !names.is_empty() && names.iter().all(is_postgres) || names.iter().any(is_plain_view)
}

/// The error of the grammar that has accepted more of the statement.
fn further(first: Error, second: Error) -> Error {
    let place = |error: &Error| error.position.map(|it| (it.line, it.column));
    if first.position.is_some() && place(&second) > place(&first) { second } else { first }
}

impl Cursor<'_, '_> {
    fn is_history_query(&self) -> bool {
        let tokens = (0..).map(|index| &self.parser.token_at(index).token);
        let mut words =
            tokens.take_while(|it| **it != Token::EOF).filter_map(|token| match token {
                Token::Word(word) if word.quote_style.is_none() => Some(word),
                _ => None,
            });

        let is = |word: &Word, text| word.value.eq_ignore_ascii_case(text);
        let is_emit = |(word, next)| is(word, "EMIT") && (is(next, "CHANGES") || is(next, "FINAL"));
        let first = words.find(|word| word.keyword != Keyword::EXPLAIN);
        first.is_some_and(|word| matches!(word.keyword, Keyword::SELECT | Keyword::WITH))
            && !words.clone().zip(words.skip(1)).any(is_emit)
    }
}
