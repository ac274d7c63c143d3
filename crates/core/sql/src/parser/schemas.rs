//! The PostgreSQL schemas of views and tables. The catalog has no schemas, so they are known only from
//! the statement that has created a view, or from the topic of a captured table.

use std::collections::BTreeMap;

use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::{Token, TokenWithSpan, Tokenizer};

use super::dialect::StreamDialect;
use crate::catalog::Catalog;
use crate::collection::Collection;

/// The schema of a view or table in upper case, if it is known.
pub(crate) fn schema_of(source: &Collection) -> Option<String> {
    if source.is_view {
        let dialect = StreamDialect::default();
        let tokens = Tokenizer::new(&dialect, &source.statement).tokenize_with_location().ok()?;
        if let Some(schema) = of_named_view(&tokens) {
            return Some(schema);
        }
    }

    // Change capture names a topic like `shop.public.orders`.
    match Vec::from_iter(source.topic.split('.'))[..] {
        [_, .., schema, table] if table.eq_ignore_ascii_case(&source.name) => {
            Some(schema.to_uppercase())
        }
        _ => None,
    }
}

/// The schema in a statement such as `DROP MATERIALIZED VIEW IF EXISTS sales.totals`.
pub(super) fn of_named_view(tokens: &[TokenWithSpan]) -> Option<String> {
    let is = |token: &Token, keyword| matches!(token, Token::Word(word) if word.keyword == keyword);
    let tokens = tokens.iter().map(|it| &it.token).filter(|it| !matches!(it, Token::Whitespace(_)));
    let mut name = tokens.skip_while(|token| !is(token, Keyword::MATERIALIZED)).skip(2).peekable();
    for keyword in [Keyword::IF, Keyword::NOT, Keyword::EXISTS] {
        name.next_if(|token| is(token, keyword));
    }

    match (name.next()?, name.next()?) {
        (Token::Word(schema), Token::Period) => Some(schema.value.to_uppercase()),
        _ => None,
    }
}

/// Whether a statement begins like CREATE UNIQUE INDEX, and so may name a view with its schema.
pub(super) fn is_about_index(tokens: &[TokenWithSpan]) -> bool {
    let mut first = tokens.iter().take(3).map(|it| &it.token);
    first.any(|token| matches!(token, Token::Word(word) if word.keyword == Keyword::INDEX))
}

/// The schema of each view that has one, by the view's name.
pub(super) fn of_views(catalog: &Catalog) -> BTreeMap<String, String> {
    let views = catalog.collections().filter(|source| source.is_view);
    views.filter_map(|view| Some((view.name.clone(), schema_of(view)?))).collect()
}
