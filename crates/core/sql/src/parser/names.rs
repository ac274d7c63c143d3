//! Parses the names of relations, and replaces them by their keys in the catalog. A name that
//! means no relation gets a key that none has.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use crate::ast::Name;
use crate::error::{Error, Position, Result};
use crate::identifier::{
    Identifier, PUBLIC_SCHEMA, RelationName, folded_name, is_reserved_schema, presented_name,
};

/// A name of the form `[[database.]schema.]name`, or that of a topic with dots.
pub(super) struct DottedName {
    pub parts: Vec<Identifier>,
    /// The position of the last part.
    pub position: Position,
}

impl DottedName {
    pub fn last(&self) -> &Identifier {
        self.parts.last().expect("a name has a part")
    }

    pub fn schema(&self) -> Option<&Identifier> {
        self.parts.iter().nth_back(1)
    }

    /// All parts in their original case, as a topic would have them.
    pub fn spelling(&self) -> String {
        Vec::from_iter(self.parts.iter().map(|part| part.written.as_str())).join(".")
    }

    fn with_key(&self, key: impl Into<String>) -> Name {
        Name { text: key.into(), position: self.position }
    }
}

/// The characters in the name of a stream or table are restricted, because it becomes part of topic
/// names.
pub(super) fn require_collection_name(name: Name) -> Result<Name> {
    let is_legal = |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
    if !name.text.chars().all(is_legal) || name.text.len() > 128 {
        let rule = "The name of a stream or table has at most 128 ASCII letters, digits, '.', '_' \
                    and '-'.";
        return Err(Error::at(name.position, rule));
    }
    Ok(name)
}

impl Cursor<'_, '_> {
    /// Parses a name whose first part `first` accepts. The others may be reserved words.
    pub(super) fn dotted_name(
        &mut self,
        first: fn(&mut Self) -> Result<Name>,
    ) -> Result<DottedName> {
        let mut parts = Vec::new();
        loop {
            let word =
                if let Token::Word(it) = self.peek(0) { Some(Identifier::of(it)) } else { None };
            let Name { text, position } =
                if parts.is_empty() { first(self)? } else { self.any_name()? };
            parts.push(word.unwrap_or(Identifier { written: text, quote: None }));

            if !self.take_token(&Token::Period) {
                return Ok(DottedName { parts, position });
            }
        }
    }

    /// The key of a name that means no relation.
    fn unused_key(&self, name: &DottedName) -> String {
        let resolver = &self.dialect.resolver;
        let first = resolver.search_path.schemas().first().cloned();
        let schema = name.schema().map(Identifier::in_postgres).or(first).unwrap_or_default();

        // The relation exists if only its database is wrong.
        let key = resolver.key_for(&RelationName::new(schema, name.last().in_postgres()));
        if resolver.has_key(&key) { name.spelling().to_uppercase() } else { key }
    }

    /// Resolves a name in FROM, which the planner looks up among the topics if it means no relation.
    pub(super) fn input_key(&self, name: &DottedName, is_in_definition: bool) -> Name {
        let found = self.dialect.resolver.find_input(&name.parts, is_in_definition);
        name.with_key(found.map_or_else(|| self.unused_key(name), str::to_owned))
    }

    pub(super) fn relation_key(&self, name: &DottedName) -> Name {
        let found = self.dialect.resolver.find(&name.parts);
        name.with_key(found.map_or_else(|| self.unused_key(name), str::to_owned))
    }

    /// Parses the name of an existing stream, table or view.
    pub(super) fn relation_name(&mut self) -> Result<Name> {
        self.dotted_name(Self::name).map(|name| self.relation_key(&name))
    }

    /// Whether `name` means the relation `key` also by PostgreSQL's rules, or is that key in backquotes.
    fn is_exact(&self, name: &DottedName, key: &str) -> bool {
        let resolver = &self.dialect.resolver;
        let is_own = |own: &RelationName| {
            own.name == name.last().in_postgres()
                && (name.schema().is_some() || resolver.is_on_path(key))
        };
        name.last().quote == Some('`') || resolver.name_of(key).is_some_and(is_own)
    }

    /// A short key must not let a change reach another spelling, or a schema outside the search path.
    pub(super) fn exact_key(&self, name: &DottedName) -> Name {
        let found = self.dialect.resolver.find(&name.parts).filter(|key| self.is_exact(name, key));
        name.with_key(found.map_or_else(|| self.unused_key(name), str::to_owned))
    }

    /// Parses the name in a statement that drops or renames a view, or is about rights or comments.
    pub(super) fn exact_relation_name(&mut self) -> Result<Name> {
        self.dotted_name(Self::name).map(|name| self.exact_key(&name))
    }

    /// Parses the name in a statement that changes a stream or table. As in ksqlDB, a name in quotes
    /// is the key of one in `public`.
    pub(super) fn ksqldb_name(&mut self) -> Result<Name> {
        let name = self.dotted_name(Self::name)?;
        let (resolver, exact) = (&self.dialect.resolver, self.exact_key(&name));
        let is_in_public =
            resolver.name_of(&exact.text).is_none_or(|it| it.schema == PUBLIC_SCHEMA);
        let means_key = is_in_public && resolver.search_path.has_public();

        let key = match &name.parts[..] {
            _ if resolver.is_view(&exact.text) => return Ok(exact),
            [only @ Identifier { quote: Some(quote), .. }] if *quote == '`' || means_key => {
                name.with_key(&only.written)
            }
            _ => self.relation_key(&name),
        };
        Ok(if resolver.is_view(&key.text) { name.with_key(self.unused_key(&name)) } else { key })
    }

    /// Parses the name in CREATE STREAM or CREATE TABLE.
    pub(super) fn new_collection_name(&mut self) -> Result<Name> {
        let name = self.dotted_name(Self::name)?;
        let key = self.new_key(&name)?;
        let [only] = &name.parts[..] else { return require_collection_name(key) };

        // A declaration keeps no properties, so its text alone must tell its schema.
        if self.dialect.resolver.search_path.schemas()[0] != PUBLIC_SCHEMA {
            let message = "With this search path, a new stream or table needs its schema.";
            return Err(Error::at(name.position, message));
        }
        let resolver = &self.dialect.resolver;
        let is_taken = only.quote.is_none()
            && (resolver.has_key(&key.text) || resolver.is_renamed(&only.in_ksqldb()));
        require_collection_name(if is_taken { key } else { name.with_key(only.in_ksqldb()) })
    }

    /// Parses the name in CREATE MATERIALIZED VIEW.
    pub(super) fn new_view_name(&mut self) -> Result<Name> {
        let name = self.dotted_name(Self::name)?;
        match &name.parts[..] {
            [only] if only.quote == Some('`') && self.dialect.resolver.has_key(&only.written) => {
                Ok(name.with_key(&only.written))
            }
            _ => require_collection_name(self.new_key(&name)?),
        }
    }

    /// Parses the name in CREATE VIEW, and returns it after its key.
    pub(super) fn new_relation_name(&mut self) -> Result<(Name, RelationName)> {
        let name = self.dotted_name(Self::name)?;
        Ok((require_collection_name(self.new_key(&name)?)?, self.new_name(&name)?))
    }

    fn new_key(&self, name: &DottedName) -> Result<Name> {
        Ok(name.with_key(self.dialect.resolver.key_for(&self.new_name(name)?)))
    }

    fn new_name(&self, name: &DottedName) -> Result<RelationName> {
        let resolver = &self.dialect.resolver;
        let refuse = |message: String| Err(Error::at(name.position, message));

        let schema = match (name.schema(), resolver.search_path.schemas().first()) {
            _ if name.parts.len() > 3 => return refuse("A name has at most three parts.".into()),
            (Some(schema), _) => schema.in_postgres(),
            // Only the key tells the schema later.
            (None, Some(schema))
                if presented_name(&folded_name(schema)) == *schema
                    && !schema.contains([' ', '.'])
                    && (schema == PUBLIC_SCHEMA || !name.last().written.contains('.')) =>
            {
                schema.clone()
            }
            (None, _) => return refuse("With this search path, the name needs a schema.".into()),
        };
        if is_reserved_schema(&schema) {
            return refuse(format!("Nothing can be created in the schema {schema}."));
        }
        Ok(RelationName::new(schema, name.last().in_postgres()))
    }
}
