//! Parses PostgreSQL's statements about schemas, names and comments, and DROP VIEW.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use crate::ast::{Name, ObjectStatement, Statement, Subject};
use crate::collection::CollectionKind;
use crate::error::{Condition, Error, Result};
use crate::limits::MAX_NAME_BYTES;

impl Cursor<'_, '_> {
    /// Parses one identifier, and returns its spelling in PostgreSQL.
    fn single_identifier(&mut self) -> Result<String> {
        let name = self.dotted_name(Self::any_name)?;
        let spelling = name.last().in_postgres();
        if name.parts.len() > 1 || spelling.len() > MAX_NAME_BYTES {
            let message =
                format!("Expected a name without dots, of at most {MAX_NAME_BYTES} bytes.");
            return Err(Error::at(name.position, message));
        }
        Ok(spelling)
    }

    fn cascades(&mut self) -> bool {
        !self.take("RESTRICT") && self.take("CASCADE")
    }

    /// Parses what follows CREATE SCHEMA.
    pub(super) fn create_schema(&mut self) -> Result<Statement> {
        let if_not_exists = self.take("IF NOT EXISTS");
        let name = self.single_identifier()?;
        Ok(ObjectStatement::CreateSchema { name, if_not_exists }.into())
    }

    /// Parses what follows DROP SCHEMA.
    pub(super) fn drop_schemas(&mut self) -> Result<Statement> {
        let if_exists = self.take("IF EXISTS");
        let names = self.list(Self::single_identifier)?;
        Ok(ObjectStatement::DropSchemas { names, if_exists, cascades: self.cascades() }.into())
    }

    /// Parses the name of a view that is dropped or altered. `VIEW` alone also stands for a
    /// materialized view.
    fn changed_view(&mut self, is_materialized: bool) -> Result<Name> {
        let name = self.exact_relation_name()?;
        if is_materialized && self.dialect.resolver.is_plain_view(&name.text) {
            let message = format!("{} is not a materialized view.", name.text);
            return Err(Error::at(name.position, message).with_cause(Condition::WrongObjectType));
        }
        Ok(name)
    }

    /// Parses what follows DROP VIEW or DROP MATERIALIZED VIEW.
    pub(super) fn drop_views(&mut self, is_materialized: bool) -> Result<Statement> {
        let if_exists = self.take("IF EXISTS");
        let mut views = self.list(|it| it.changed_view(is_materialized))?;
        if views.len() > 1 {
            let cascades = self.cascades();
            return Ok(ObjectStatement::DropViews { views, if_exists, cascades }.into());
        }

        Ok(Statement::Drop {
            kind: CollectionKind::Table,
            name: views.remove(0),
            if_exists,
            delete_topic: self.take("DELETE TOPIC"),
            is_view: true,
            cascades: self.cascades(),
        })
    }

    /// Whether `TABLE name RENAME` or `TABLE name SET SCHEMA` follows. In PostgreSQL, and so for
    /// dbt, those also alter a view.
    fn is_renaming_table(&self) -> bool {
        let mut ahead = if self.is("TABLE IF EXISTS") { 3 } else { 1 };
        while *self.peek(ahead + 1) == Token::Period {
            ahead += 2;
        }
        let verb = self.word(ahead + 1).unwrap_or_default();
        self.is("TABLE") && ["RENAME", "SET"].iter().any(|it| it.eq_ignore_ascii_case(verb))
    }

    /// Parses what follows ALTER, if that is about a view.
    pub(super) fn alter_view(&mut self) -> Result<Option<Statement>> {
        let is_materialized = self.take("MATERIALIZED VIEW");
        if !(is_materialized || self.take("VIEW") || self.is_renaming_table() && self.take("TABLE"))
        {
            return Ok(None);
        }

        let if_exists = self.take("IF EXISTS");
        let view = self.changed_view(is_materialized)?;
        let (schema, identifier) = if self.take("RENAME TO") {
            (None, Some(self.single_identifier()?))
        } else if self.take("SET SCHEMA") {
            (Some(self.single_identifier()?), None)
        } else {
            let message = "Expected RENAME TO or SET SCHEMA. CREATE OR REPLACE changes the query \
                           and the columns of a view.";
            return Err(Error::at(self.position(), message).with_cause(Condition::Unsupported));
        };
        Ok(Some(ObjectStatement::Rename { view, if_exists, schema, identifier }.into()))
    }

    /// Parses what follows COMMENT.
    pub(super) fn comment(&mut self) -> Result<Statement> {
        self.expect("ON")?;
        let kinds = ["SCHEMA", "COLUMN", "TABLE", "STREAM", "VIEW", "MATERIALIZED VIEW"];
        let subject = match self.choose(&kinds.map(|words| (words, words)))? {
            "SCHEMA" => Subject::Schema(self.single_identifier()?),
            "COLUMN" => {
                let mut name = self.dotted_name(Self::any_name)?;
                let column = name.parts.pop().filter(|_| !name.parts.is_empty());
                let unqualified = || Error::at(name.position, "A column needs its relation here.");
                let column = column.ok_or_else(unqualified)?.in_postgres();
                Subject::Column(self.exact_key(&name).text, column)
            }
            _ => Subject::Relation(self.exact_relation_name()?.text),
        };

        self.expect("IS")?;
        let text = match self.peek(0).clone() {
            Token::DollarQuotedString(quoted) => quoted.value,
            Token::SingleQuotedString(text) | Token::EscapedStringLiteral(text) => text,
            _ if self.is("NULL") => String::new(),
            _ => return Err(self.expected("a text or NULL")),
        };
        self.advance();
        let text = Some(text).filter(|it| !it.is_empty());
        Ok(ObjectStatement::Comment { subject, text }.into())
    }
}
