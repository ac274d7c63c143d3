//! Parses PostgreSQL's CREATE INDEX and DROP INDEX. CONCURRENTLY changes nothing, because neither
//! statement blocks a view or its readers.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use crate::ast::{CreateIndex, Direction, Name, Statement};
use crate::error::Result;
use crate::limits::MAX_INDEX_COLUMNS;
use crate::parser::cursor::Cursor;

impl Cursor<'_, '_> {
    /// Parses what follows CREATE INDEX or CREATE UNIQUE INDEX.
    pub(in crate::parser) fn create_index(&mut self, is_unique: bool) -> Result<Statement> {
        self.take("CONCURRENTLY");
        let if_not_exists = self.take("IF NOT EXISTS");
        let has_name = if_not_exists || !self.is("ON");
        let name = has_name.then(|| self.folded(Cursor::name)).transpose()?;
        self.expect("ON")?;
        self.take("ONLY");
        let view = self.view_name()?;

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
        self.skip_schema()?;
        let name = self.folded(Cursor::name)?;

        // Nothing depends on an index.
        let _ = self.take("CASCADE") || self.take("RESTRICT");
        Ok(Statement::DropIndex { name, if_exists })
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
