//! Parses PostgreSQL's CREATE INDEX and DROP INDEX. CONCURRENTLY changes nothing, because neither
//! statement blocks a view or its readers.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use crate::ast::{CreateIndex, Direction, Name, Statement};
use crate::catalog::Index;
use crate::error::Result;
use crate::identifier::folded_name;
use crate::limits::MAX_INDEX_COLUMNS;
use crate::parser::cursor::Cursor;
use crate::parser::dialect::StreamDialect;

impl Cursor<'_, '_> {
    /// Parses what follows CREATE INDEX or CREATE UNIQUE INDEX.
    pub(in crate::parser) fn create_index(&mut self, is_unique: bool) -> Result<Statement> {
        self.take("CONCURRENTLY");
        let if_not_exists = self.take("IF NOT EXISTS");
        let has_name = if_not_exists || !self.is("ON");
        let name = has_name.then(|| self.folded(Cursor::name)).transpose()?;
        self.expect("ON")?;
        self.take("ONLY");
        let view = self.relation_name()?;
        // An index is in the schema of its view.
        let schema = view.text.find('.').map_or("", |dot| &view.text[..=dot]);
        let name = name.map(|name| match name.text.starts_with(schema) {
            true => name,
            false => Name { text: format!("{schema}{}", name.text), ..name },
        });

        let mut parser = ViewParser::new(self);
        if parser.take("USING") && !parser.take("BTREE") {
            return Err(parser.refusal("another index method than btree"));
        }

        let columns = parser.enclosed(|parser| parser.separated(ViewParser::index_column))?;
        if columns.len() > MAX_INDEX_COLUMNS {
            let what = format!("an index with more than {MAX_INDEX_COLUMNS} columns");
            return Err(parser.refusal(&what));
        }

        parser.take("TABLESPACE PG_DEFAULT");
        if let Some(clause) = ["INCLUDE", "NULLS", "WITH", "WHERE"].iter().find(|it| parser.is(it))
        {
            return Err(parser.refusal(&format!("{clause} in an index")));
        }
        Ok(Statement::CreateIndex(CreateIndex { name, if_not_exists, is_unique, view, columns }))
    }

    /// Parses what follows DROP INDEX.
    pub(in crate::parser) fn drop_index(&mut self) -> Result<Statement> {
        self.take("CONCURRENTLY");
        let if_exists = self.take("IF EXISTS");
        let name = self.index_name()?;

        // Nothing depends on an index.
        let _ = self.take("CASCADE") || self.take("RESTRICT");
        Ok(Statement::DropIndex { name, if_exists })
    }

    /// Parses the name of an existing index, and returns its key.
    fn index_name(&mut self) -> Result<Name> {
        let written = self.dotted_name(Cursor::name)?;
        let StreamDialect { indexes, resolver, .. } = self.dialect;
        let name = folded_name(&written.last().in_postgres());
        let in_schema = |schema: &String| {
            let is_in_schema = |index: &Index| {
                resolver.name_of(&index.view).is_some_and(|it| it.schema == *schema)
            };
            indexes.values().find(|it| it.unqualified_name() == name && is_in_schema(it))
        };

        let found = match written.schema() {
            Some(schema) => in_schema(&schema.in_postgres()),
            None => (resolver.search_path.schemas().iter().find_map(in_schema))
                .or_else(|| indexes.get(&name).filter(|_| resolver.search_path.has_public())),
        };
        // No key begins with a dot.
        let keys = [name.clone(), written.spelling().to_uppercase(), format!(".{name}")];
        let unused = || keys.into_iter().find(|key| !indexes.contains_key(key)).unwrap_or_default();
        Ok(Name {
            text: found.map_or_else(unused, |it| it.name.clone()),
            position: written.position,
        })
    }
}

impl ViewParser<'_, '_, '_> {
    fn index_column(&mut self) -> Result<(Name, Direction)> {
        if [self.peek(0), self.peek(1)].contains(&&Token::LParen) {
            return Err(self.refusal("an index on an expression. Make it a column of the view"));
        }

        let name = self.identifier()?;
        self.refuse_any(&["COLLATE"])?;
        Ok((name, self.direction()?))
    }
}
