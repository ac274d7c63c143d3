//! Chooses the dialect of a SELECT.
//!
//! A SELECT without EMIT has PostgreSQL's rules if it reads only views and the tables of sources, or
//! if only PostgreSQL's grammar accepts it. So no statement that ran before those existed changes
//! its meaning. A session can instead choose one dialect for all of them.

use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::{Token, Word};

use super::cursor::{Cursor, is_above_limit};
use super::parse_with;
use crate::ast::{Name, Statement};
use crate::catalog::{Catalog, Namespace};
use crate::error::{Error, Result};

/// The grammar, functions and rules of a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    Ksqldb,
    Postgres,
}

impl Dialect {
    /// The name in a response, and in the property with which a session chooses it.
    pub fn name(self) -> &'static str {
        match self {
            Dialect::Ksqldb => "ksqlDB",
            Dialect::Postgres => "PostgreSQL",
        }
    }

    pub fn named(name: &str) -> Option<Dialect> {
        [Dialect::Ksqldb, Dialect::Postgres]
            .into_iter()
            .find(|it| it.name().eq_ignore_ascii_case(name))
    }
}

pub(super) fn statement(
    text: &str,
    catalog: &Namespace<'_>,
    mut chosen: Option<Dialect>,
) -> Result<Statement> {
    let mut has_choice = false;
    let parsed = parse_with(text, catalog, |cursor| {
        has_choice = cursor.is_history_query();
        // Parentheses choose for one statement, and so override the session.
        chosen =
            chosen.filter(|_| *cursor.peek(usize::from(cursor.is("EXPLAIN"))) != Token::LParen);
        cursor.statement()
    });
    let as_postgres = || parse_with(text, catalog, |cursor| cursor.postgres_select(&[]));

    match parsed {
        _ if has_choice && chosen == Some(Dialect::Postgres) => as_postgres(),
        parsed if chosen.is_some() => parsed,
        Ok(select) if has_choice && has_postgres_inputs(&select, catalog) => as_postgres(),
        // The size of a statement must not decide its meaning.
        Err(first) if has_choice && !is_above_limit(&first) => {
            as_postgres().map_err(|second| further(first, second))
        }
        parsed => parsed,
    }
}

fn has_postgres_inputs(select: &Statement, catalog: &Catalog) -> bool {
    let is_postgres = |name: &&Name| {
        let source = catalog.collection(&name.text);
        source.is_some_and(|source| source.is_view || source.capture.is_some())
    };
    let names = select.relations();
    !names.is_empty() && names.iter().all(is_postgres)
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
