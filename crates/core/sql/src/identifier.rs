//! Identifiers in the spellings of the two dialects, and the search path.
//!
//! A name without quotes is in upper case for ksqlDB, and in lower case for PostgreSQL. The catalog,
//! the plans and the records have ksqlDB's spelling.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use sqlparser::dialect::GenericDialect;
use sqlparser::tokenizer::{Token, Tokenizer, Word};

use crate::reserved::is_plain_name;

/// The schemas of PostgreSQL's catalogs.
pub const SYSTEM_SCHEMAS: [&str; 2] = ["pg_catalog", "information_schema"];
/// The schema of a relation that was created without one.
pub const PUBLIC_SCHEMA: &str = "public";
/// The schema of the topics, which follows every search path.
pub const TOPICS_SCHEMA: &str = "topics";
/// The session's property with its [`SearchPath`].
pub const SEARCH_PATH: &str = "ksql.search.path";

/// PostgreSQL's spelling of one of ksqlDB's names: lower case, unless it needs quotes anyway.
pub fn presented_name(name: &str) -> String {
    let is_plain = |it: u8| it.is_ascii_uppercase() || it.is_ascii_digit() || it == b'_';
    if name.bytes().all(is_plain) { name.to_ascii_lowercase() } else { name.to_owned() }
}

/// The inverse of [`presented_name`].
pub(crate) fn folded_name(name: &str) -> String {
    let is_plain = |it: u8| it.is_ascii_lowercase() || it.is_ascii_digit() || it == b'_';
    if name.bytes().all(is_plain) { name.to_ascii_uppercase() } else { name.to_owned() }
}

/// One part of a name, as a statement has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Identifier {
    pub written: String,
    pub quote: Option<char>,
}

impl Identifier {
    pub fn of(word: &Word) -> Identifier {
        Identifier { written: word.value.clone(), quote: word.quote_style }
    }

    pub fn in_ksqldb(&self) -> String {
        if self.quote.is_some() { self.written.clone() } else { self.written.to_uppercase() }
    }

    /// Only ksqlDB has backquotes, so they enclose its spelling.
    pub fn in_postgres(&self) -> String {
        match self.quote {
            None => self.written.to_lowercase(),
            Some('`') => presented_name(&self.written),
            Some(_) => self.written.clone(),
        }
    }
}

/// The tokens of a text, without its spaces and comments, up to the first that is malformed.
pub(crate) fn tokens_of(text: &str) -> impl Iterator<Item = Token> {
    let mut tokens = Vec::new();
    let _ = Tokenizer::new(&GenericDialect, text).tokenize_with_location_into_buf(&mut tokens);
    tokens.into_iter().map(|it| it.token).filter(|it| !matches!(it, Token::Whitespace(_)))
}

/// The name of a stream, table or view, in PostgreSQL's spelling.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RelationName {
    pub schema: String,
    pub name: String,
}

impl RelationName {
    pub fn new(schema: impl Into<String>, name: impl Into<String>) -> RelationName {
        RelationName { schema: schema.into(), name: name.into() }
    }

    /// The name in ksqlDB's spelling, which has no schema for `public`.
    pub fn in_ksqldb(&self) -> String {
        match self.schema == PUBLIC_SCHEMA {
            true => folded_name(&self.name),
            false => format!("{}.{}", folded_name(&self.schema), folded_name(&self.name)),
        }
    }
}

/// Formats the name as a statement can have it, with its schema.
impl fmt::Display for RelationName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", written_identifier(&self.schema), written_identifier(&self.name))
    }
}

/// An identifier of PostgreSQL, in double quotes if either grammar needs them.
pub fn written_identifier(name: &str) -> String {
    let folded = folded_name(name);
    match folded != name && is_plain_name(&folded) {
        true => name.to_owned(),
        false => format!("\"{}\"", name.replace('"', "\"\"")),
    }
}

/// Whether a schema is one of those in which nothing can be created.
pub(crate) fn is_reserved_schema(name: &str) -> bool {
    name == TOPICS_SCHEMA || SYSTEM_SCHEMAS.contains(&name)
}

/// The schemas in which a name without one is looked up. The first also gets new views.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchPath(Vec<String>);

impl Default for SearchPath {
    fn default() -> SearchPath {
        SearchPath(vec![PUBLIC_SCHEMA.to_owned()])
    }
}

impl SearchPath {
    /// Parses the value of PostgreSQL's `search_path`. No schema belongs to a user, and those of the
    /// system and of the topics are always searched.
    pub fn parse(text: &str) -> SearchPath {
        let schemas = text.split(',').map(str::trim).map(|schema| {
            let quoted = schema.strip_prefix('"').and_then(|it| it.strip_suffix('"'));
            quoted.map_or_else(|| schema.to_lowercase(), |it| it.replace("\"\"", "\""))
        });
        let implicit = ["", "$user", "pg_catalog", "pg_temp", TOPICS_SCHEMA];
        SearchPath(schemas.filter(|schema| !implicit.contains(&schema.as_str())).collect())
    }

    /// The path of a session, or that with which a persistent query was created.
    pub fn of(properties: &BTreeMap<String, String>) -> SearchPath {
        properties.get(SEARCH_PATH).map_or_else(SearchPath::default, |it| SearchPath::parse(it))
    }

    pub fn schemas(&self) -> &[String] {
        &self.0
    }

    pub(crate) fn has_public(&self) -> bool {
        self.0.iter().any(|schema| schema == PUBLIC_SCHEMA)
    }
}

/// PostgreSQL's spelling of the columns for which it is not their [`presented_name`].
///
/// It affects no record, and an earlier release leaves it out of the plans that it writes. So two
/// definitions of a table that differ only in it are equal.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Spellings(BTreeMap<String, String>);

impl PartialEq for Spellings {
    fn eq(&self, _: &Spellings) -> bool {
        true
    }
}

impl Spellings {
    pub fn of(&self, column: &str) -> String {
        self.0.get(column).cloned().unwrap_or_else(|| presented_name(column))
    }

    pub fn differs_from(&self, other: &Spellings) -> bool {
        self.0 != other.0
    }

    pub(crate) fn insert(&mut self, column: &str, spelling: &str) {
        if presented_name(column) != spelling {
            self.0.insert(column.to_owned(), spelling.to_owned());
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
