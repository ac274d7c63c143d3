//! Decides from what a SELECT names whether it is a query of the system catalogs.

use headwater_sql::ast::view::{CatalogQuery, InputName, Query};
use headwater_sql::postgres::parse_catalog_query;

use super::catalog::{SYSTEM_SCHEMAS, find_table};
use super::functions::is_about_session;
use crate::error::{Error, Result, state};
use crate::tokens::{Token, Tokens};

/// The types that the SQL engine lacks.
const SYSTEM_TYPES: [&str; 7] =
    ["name", "oid", "regclass", "regnamespace", "regproc", "regprocedure", "regtype"];

/// Returns `None` for a query that is for the SQL engine.
pub(super) fn system_query(tokens: &Tokens<'_>) -> Result<Option<Query>> {
    // Most queries have none of these names, and so need not be parsed twice.
    let is_system_name = |name: &str| {
        SYSTEM_SCHEMAS.contains(&name)
            || SYSTEM_TYPES.contains(&name)
            || is_about_session(name)
            || find_table(None, name).is_some()
    };
    let mut all = tokens.all.iter().map(|(token, _)| token);
    if !all.any(|it| matches!(it, Token::Word(name) | Token::Quoted(name) if is_system_name(name)))
    {
        return Ok(None);
    }

    let CatalogQuery { query, names } = match parse_catalog_query(tokens.text) {
        Ok(parsed) => parsed,
        Err(error) if names_system_table(tokens) => return Err(unanswered(&error)),
        Err(_) => return Ok(None),
    };
    let needs_session = names.functions.iter().any(|name| is_about_session(name))
        || SYSTEM_TYPES.iter().any(|name| names.types.contains(*name));

    match names.relations.iter().filter(|input| is_system_relation(input)).count() {
        0 => Ok((needs_session && names.relations.is_empty()).then_some(query)),
        count if count == names.relations.len() => Ok(Some(query)),
        _ => {
            Err(Error::unsupported("reading the system catalogs and other relations in one query"))
        }
    }
}

fn is_system_relation(InputName { schema, name, .. }: &InputName) -> bool {
    match schema {
        Some(schema) => SYSTEM_SCHEMAS.contains(&schema.as_str()),
        None => find_table(None, &name.text).is_some(),
    }
}

/// Whether a query that has failed to parse has the name of a system relation anywhere.
fn names_system_table(tokens: &Tokens<'_>) -> bool {
    tokens.all.iter().any(|(token, _)| match token {
        Token::Word(word) => word == SYSTEM_SCHEMAS[1] || find_table(None, word).is_some(),
        _ => false,
    })
}

/// The grammar is a part of PostgreSQL's, so a query that it refuses may well be valid.
fn unanswered(error: &headwater_sql::Error) -> Error {
    let Error { state, message } = Error::of_sql(error, state::FEATURE_NOT_SUPPORTED);
    Error::new(state, format!("The system catalogs cannot answer this query: {message}"))
}
