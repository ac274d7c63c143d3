//! Parses PostgreSQL's GRANT and REVOKE, of which SELECT is the only privilege.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use crate::ast::{Grant, GrantTarget, Statement};
use crate::error::{Condition, Error, Result};
use crate::identifier::Identifier;

impl Cursor<'_, '_> {
    /// Parses what follows GRANT or REVOKE.
    pub(super) fn grant(&mut self, is_revocation: bool) -> Result<Statement> {
        let target = self.grant_target(is_revocation)?;
        self.expect(if is_revocation { "FROM" } else { "TO" })?;
        let principals = self.list(Self::principal)?;

        if self.is("WITH GRANT OPTION") {
            return Err(self.refuse_grant("Only users with ALTER on the cluster can grant."));
        }
        // No grant depends on another.
        let _ = is_revocation && (self.take("CASCADE") || self.take("RESTRICT"));
        Ok(Statement::Grant(Grant { is_revocation, target, principals }))
    }

    fn refuse_grant(&self, message: &str) -> Error {
        Error::at(self.position(), message).with_cause(Condition::Unsupported)
    }

    fn grant_target(&mut self, is_revocation: bool) -> Result<GrantTarget> {
        if self.take("USAGE ON SCHEMA") || self.take("CONNECT ON DATABASE") {
            if is_revocation {
                return Err(self.refuse_grant(
                    "Every user may connect and use every schema. Revoke SELECT instead.",
                ));
            }
            return self.list(Self::exact_identifier).map(|_| GrantTarget::Entrance);
        }

        let is_select = self.take("SELECT ON")
            || is_revocation && (self.take("ALL ON") || self.take("ALL PRIVILEGES ON"));
        if !is_select {
            return Err(self.refuse_grant(
                "The only privilege in SQL is SELECT on a whole relation. Other rights are ACLs: \
                 see `headwater acls`.",
            ));
        }

        if self.take("ALL TABLES IN SCHEMA") {
            return self.list(Self::exact_identifier).map(GrantTarget::Schemas);
        }
        self.take("TABLE");
        self.list(Self::exact_relation_name).map(GrantTarget::Relations)
    }

    /// As in PostgreSQL, an identifier without quotes is in lower case.
    fn exact_identifier(&mut self) -> Result<String> {
        let Token::Word(word) = self.peek(0) else { return Err(self.expected("a name")) };
        let identifier = Identifier::of(word).in_postgres();
        self.any_name().map(|_| identifier)
    }

    fn principal(&mut self) -> Result<String> {
        if self.take("GROUP") {
            return Ok(format!("Group:{}", self.exact_identifier()?));
        } else if let Some(user) = self.current_user()? {
            return Ok(format!("User:{user}"));
        }

        let position = self.position();
        match self.exact_identifier()?.as_str() {
            "public" => Ok("User:*".to_owned()),
            "*" => Err(Error::at(position, "Write PUBLIC for all users.")),
            user => Ok(format!("User:{user}")),
        }
    }

    /// Parses CURRENT_USER or one of its synonyms, if that is next.
    pub(super) fn current_user(&mut self) -> Result<Option<String>> {
        let position = self.position();
        if !["CURRENT_USER", "CURRENT_ROLE", "SESSION_USER"].iter().any(|word| self.take(word)) {
            return Ok(None);
        }
        let user = self.dialect.user.clone();
        user.map(Some).ok_or_else(|| Error::at(position, "The statement has no user."))
    }
}
