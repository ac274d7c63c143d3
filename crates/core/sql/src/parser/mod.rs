//! Parses SQL text into [`Statement`]s.
//!
//! The `sqlparser` crate tokenizes the text and parses expressions. The module `dialect` adapts its
//! syntax, and `convert` maps its expressions to this crate's syntax tree. Statements, queries and
//! types are parsed here, directly from the tokens.

mod choice;
mod convert;
mod cursor;
mod dialect;
mod grant;
mod managed;
mod names;
mod objects;
mod passwords;
mod query;
mod script;
mod standard;
mod statement;
mod subquery;
mod types;
mod view;

use sqlparser::keywords::Keyword;
use sqlparser::parser::Parser;
use sqlparser::tokenizer::{Token, TokenWithSpan, Tokenizer};

use crate::ast::view::{CatalogQuery, Parameter};
use crate::ast::{Expr, Statement};
use crate::catalog::{Catalog, Namespace};
use crate::dialect::Dialect;
use crate::error::{Error, Position, Result};
use crate::identifier::SearchPath;
use crate::limits::{MAX_NESTING, MAX_OPERATORS, MAX_STATEMENT_BYTES};
use cursor::Cursor;
use dialect::StreamDialect;

pub use passwords::{may_have_password, without_password};
pub use script::{is_complete, split, substitute};

/// The words of the language, for completion and for suggestions.
#[rustfmt::skip]
pub const KEYWORDS: &[&str] = &[
    "ADD", "ADVANCE", "ALL", "ALTER", "AND", "ARRAY", "AS", "ASC", "ASSERT", "BEGINNING", "BETWEEN", "BIGINT", "BOOLEAN", "BY", "BYTES",
    "CASE", "CAST", "CHANGES", "COLUMN", "CONNECTOR", "CONNECTORS", "CREATE", "DATE", "DAYS", "DECIMAL", "DEFINE", "DELETE", "DESC",
    "DESCRIBE", "DISTINCT", "DOUBLE", "DROP", "ELSE", "EMIT", "END", "ESCAPE", "EXISTS", "EXPLAIN", "EXTENDED", "FALSE", "FINAL", "FROM",
    "FULL", "FUNCTION", "FUNCTIONS", "GRACE", "GROUP", "HAVING", "HEADER", "HEADERS", "HOPPING", "HOURS", "IF", "IN", "INNER", "INSERT",
    "INT", "INTEGER", "INTERVAL", "INTO", "IS", "JOIN", "KEY", "LEFT", "LIKE", "LIMIT", "LIST", "MAP", "MILLISECONDS", "MINUTES", "NOT",
    "NULL", "ON", "OR", "ORDER", "OUTER", "PARTITION", "PAUSE", "PERIOD", "PRIMARY", "PRINT", "PROPERTIES", "QUERIES", "REPLACE",
    "RESUME", "RETENTION", "RIGHT", "ROWOFFSET", "ROWPARTITION", "ROWTIME", "SECONDS", "SELECT", "SESSION", "SET", "SHOW", "SINK",
    "SIZE", "SOURCE", "STREAM", "STREAMS", "STRING", "STRUCT", "TABLE", "TABLES", "TERMINATE", "THEN", "TIME", "TIMESTAMP", "TOPIC",
    "TOPICS", "TRUE", "TUMBLING", "TYPE", "TYPES", "UNDEFINE", "UNSET", "VALUES", "VARCHAR", "VARIABLES", "WHEN", "WHERE", "WINDOW",
    "WINDOWEND", "WINDOWSTART", "WITH", "WITHIN",
];

/// Parses one statement, with or without its semicolon. `catalog` resolves the names of relations,
/// types and functions.
pub fn parse<'a>(text: &str, catalog: impl Into<Namespace<'a>>) -> Result<Statement> {
    parse_in(None, text, catalog)
}

/// Like [`parse`], for a session that may have named a dialect.
pub fn parse_in<'a>(
    dialect: Option<Dialect>,
    text: &str,
    catalog: impl Into<Namespace<'a>>,
) -> Result<Statement> {
    choice::statement(text, &catalog.into(), dialect)
        .map_err(|error| passwords::without_token(error, text))
}

pub(crate) fn parse_postgres(
    text: &str,
    catalog: &Namespace<'_>,
    parameters: &[Parameter],
) -> Result<Statement> {
    parse_with(text, catalog, |cursor| cursor.postgres_select(parameters))
}

pub(crate) fn parse_catalog_query(text: &str) -> Result<CatalogQuery> {
    check_length(text)?;
    let dialect = StreamDialect { is_for_catalogs: true, ..StreamDialect::default() };
    parse_nested(&dialect, text, |cursor| cursor.catalog_query())
}

pub(crate) fn parse_expression(text: &str) -> Result<Expr> {
    parse_with(text, &(&Catalog::default()).into(), |cursor| cursor.expr())
}

fn check_length(text: &str) -> Result<()> {
    if text.len() > MAX_STATEMENT_BYTES {
        let length = text.len();
        return Err(Error::new(format!(
            "The statement has {length} bytes; the limit is {MAX_STATEMENT_BYTES}."
        )));
    }
    Ok(())
}

fn parse_with<T>(
    text: &str,
    catalog: &Namespace<'_>,
    parse: impl FnOnce(&mut Cursor<'_, '_>) -> Result<T>,
) -> Result<T> {
    check_length(text)?;
    let mut dialect = StreamDialect {
        types: catalog.shared_types(),
        functions: catalog.shared_functions(),
        indexes: catalog.shared_indexes(),
        resolver: catalog.resolver(),
        user: catalog.user.clone(),
        is_for_catalogs: false,
    };
    let tokens = tokenize(&dialect, text)?;

    // Each call parses a function's body again, and must find the same relations.
    let begins_with = |words: &str| {
        words.split(' ').zip(&tokens).all(|(word, token)| {
            matches!(&token.token, Token::Word(it) if it.value.eq_ignore_ascii_case(word))
        })
    };
    if begins_with("CREATE FUNCTION") || begins_with("CREATE OR REPLACE FUNCTION") {
        dialect.resolver.search_path = SearchPath::default();
        dialect.resolver.is_stored = true;
    }

    parse_all(&dialect, tokens, parse)
}

/// Parses a text within a statement, such as the body of a function.
fn parse_nested<T>(
    dialect: &StreamDialect,
    text: &str,
    parse: impl FnOnce(&mut Cursor<'_, '_>) -> Result<T>,
) -> Result<T> {
    parse_all(dialect, tokenize(dialect, text)?, parse)
}

fn parse_all<T>(
    dialect: &StreamDialect,
    tokens: Vec<TokenWithSpan>,
    parse: impl FnOnce(&mut Cursor<'_, '_>) -> Result<T>,
) -> Result<T> {
    let mut parser = Parser::new(dialect)
        .with_recursion_limit(MAX_NESTING + 1)
        .with_tokens_with_locations(tokens);
    let mut cursor = Cursor { parser: &mut parser, dialect };
    let parsed = parse(&mut cursor)?;
    cursor.take_token(&Token::SemiColon);
    if *cursor.peek(0) != Token::EOF {
        return Err(cursor.expected("the end of the statement"));
    }
    Ok(parsed)
}

/// Splits SQL text into tokens, dropping whitespace and comments. Appends an EOF token with a
/// position in the text.
fn tokenize(dialect: &StreamDialect, text: &str) -> Result<Vec<TokenWithSpan>> {
    let blanked = script::blank_carriage_return_comments(text);
    let found = Tokenizer::new(dialect, &blanked).tokenize_with_location().map_err(|error| {
        let position = Position {
            line: error.location.line as u32,
            column: error.location.column as u32,
            length: 1,
        };
        Error::at(position, format!("{}.", error.message.trim_end_matches('.')))
    })?;

    let mut tokens = Vec::new();
    let mut operators = 0;
    for token in found.into_iter().filter(|token| !matches!(token.token, Token::Whitespace(_))) {
        operators += usize::from(is_operator(&token.token));
        if operators > MAX_OPERATORS && !dialect.is_for_catalogs {
            let message = format!(
                "A statement can have at most {MAX_OPERATORS} operators. Use IN for a long list."
            );
            return Err(Error::at(cursor::position(token.span), message));
        }

        dialect::push_token(&mut tokens, token);
    }

    let mut end = tokens.last().map_or(sqlparser::tokenizer::Span::empty(), |token| token.span);
    end.start = end.end;
    tokens.push(TokenWithSpan::new(Token::EOF, end));
    Ok(tokens)
}

/// Whether a token counts against the operator limit. An operator can deepen the syntax tree
/// without parser recursion, but dropping that tree does recurse. PostgreSQL's grammar limits the
/// depth of its tree itself.
fn is_operator(token: &Token) -> bool {
    match token {
        Token::Word(word) => word.keyword == Keyword::NOT || dialect::precedence(token).is_some(),
        Token::Arrow | Token::LBracket | Token::DoubleColon | Token::ShiftRight => true,
        _ => dialect::precedence(token).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn is_distinct_from_binds_tighter_than_not_and_and_or() {
        for (text, grouped) in [
            ("x AND a # b OR c", "(x AND (a # b)) OR c"),
            ("NOT a # b AND c", "(NOT (a # b)) AND c"),
            ("a # b AND c # d OR e", "((a # b) AND (c # d)) OR e"),
            ("a + 1 # b = c", "(a + 1) # (b = c)"),
            ("a IS NULL # some IS NULL", "(a IS NULL) # (some IS NULL)"),
        ] {
            for operator in ["IS DISTINCT FROM", "is not distinct from"] {
                let parse = |text: &str| parse_expression(&text.replace('#', operator)).unwrap();
                assert_eq!(parse(text), parse(grouped), "{text}");
            }
        }

        assert_eq!(
            parse_expression("a IS NOT DISTINCT FROM b").unwrap(),
            parse_expression("NOT (a IS DISTINCT FROM b)").unwrap()
        );
    }

    #[test]
    fn a_subquery_after_any_is_refused_before_it_is_parsed() {
        let error = parse_expression(&"a = ANY (SELECT ".repeat(MAX_NESTING)).unwrap_err();
        assert!(error.message.contains("any subquery outside FROM"), "{error}");
    }
}
