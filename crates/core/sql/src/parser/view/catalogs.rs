//! The rules that only a query of PostgreSQL's system catalogs has. See [`CatalogQuery`].

use sqlparser::tokenizer::Token;

use super::ViewParser;
use super::expr::{literal, negated_if, node};
use crate::ast::view::{
    CatalogQuery, Expr, ExprKind, FromItem, InputName, SubqueryKind, TableFunction,
};
use crate::ast::{Literal, Name};
use crate::error::Result;
use crate::identifier::{Identifier, SYSTEM_SCHEMAS};
use crate::parser::cursor::Cursor;

/// The functions about the session that need no parentheses.
const SESSION_WORDS: [&str; 6] =
    ["CURRENT_CATALOG", "CURRENT_ROLE", "CURRENT_SCHEMA", "CURRENT_USER", "SESSION_USER", "USER"];

impl Cursor<'_, '_> {
    pub(in crate::parser) fn catalog_query(&mut self) -> Result<CatalogQuery> {
        let mut parser = ViewParser::new(self);
        Ok(CatalogQuery { query: parser.query()?, names: parser.used })
    }
}

impl ViewParser<'_, '_, '_> {
    /// Parses a name, and gives it PostgreSQL's case.
    pub(super) fn catalog_name(&mut self) -> Result<Name> {
        let unquoted = self.word(0).map(str::to_ascii_lowercase);
        let name = self.any_name()?;
        Ok(Name { text: unquoted.unwrap_or(name.text), ..name })
    }

    /// The name of the function whose call comes next, and the number of names before it.
    fn next_function(&self) -> Option<(String, usize)> {
        let qualifiers = (0..2).take_while(|it| *self.peek(2 * it + 1) == Token::Period).count();
        match [self.peek(2 * qualifiers), self.peek(2 * qualifiers + 1)] {
            [Token::Word(name), Token::LParen] => {
                Some((name.value.to_ascii_lowercase(), qualifiers))
            }
            _ => None,
        }
    }

    pub(super) fn catalog_relation(&mut self) -> Result<FromItem> {
        self.take("ONLY");
        if let Some((name, _)) = self.next_function() {
            let call = self.operand()?;
            let has_ordinality = self.take("WITH ORDINALITY");
            let alias = self.relation_alias(&name)?;
            let function = TableFunction { call, has_ordinality, alias, column_types: Vec::new() };
            return Ok(FromItem::Function(Box::new(function)));
        }

        let written = self.qualified_name()?;
        let input = InputName {
            schema: written.schema().map(Identifier::in_postgres),
            name: Name { text: written.last().in_postgres(), position: written.position },
            spelling: written.spelling(),
        };
        if input.schema.is_some() || self.named.iter().all(|(it, ..)| it.name != input.name.text) {
            self.used.relations.push(input.clone());
        }
        let alias = self.relation_alias(&input.name.text)?;
        Ok(FromItem::Input(Box::new(input), alias))
    }

    /// Parses an operand that a view cannot have, if one is next.
    pub(super) fn catalog_operand(&mut self) -> Result<Option<Expr>> {
        let position = self.position();
        let function = self.next_function();
        if let Some((name, qualifiers @ 1..)) = &function {
            let mut schema = String::new();
            for _ in 0..*qualifiers {
                schema = self.label()?.text;
                self.advance();
            }
            return match SYSTEM_SCHEMAS.contains(&schema.as_str()) {
                true => self.call().map(Some),
                false => Err(self.refusal(&format!("the function {schema}.{name}"))),
            };
        }

        let text = |text: &String| literal(Literal::String(text.clone()), position);
        let operand = match self.peek(0) {
            Token::EscapedStringLiteral(content) => text(content),
            Token::DollarQuotedString(quoted) => text(&quoted.value),
            _ if let Some(index) = self.parameter_index() => {
                node(ExprKind::Parameter(index), Vec::new(), position)?
            }
            _ if function.is_none()
                && let Some(word) = SESSION_WORDS.into_iter().find(|word| self.is(word)) =>
            {
                node(self.call_kind(word.to_owned(), position), Vec::new(), position)?
            }
            _ => return Ok(None),
        };
        self.advance();
        Ok(Some(operand))
    }

    /// Parses a type, and returns its name in `pg_type`.
    pub(super) fn catalog_type(&mut self) -> Result<String> {
        // CHAR is BPCHAR, but `pg_catalog.char` is `"char"`.
        let built_in = if self.skip_schema()?.is_some() { None } else { self.built_in_type() };
        let name = match built_in {
            Some((_, name)) => name.to_ascii_lowercase(),
            None => self.label()?.text,
        };
        self.used.types.insert(name.clone());
        Ok(name)
    }

    /// Parses the array or subquery after ANY or ALL.
    pub(super) fn catalog_quantified(
        &mut self,
        left: Expr,
        operator: &'static str,
        is_negated: bool,
        is_all: bool,
    ) -> Result<Expr> {
        let position = self.position();
        let array = if self.is_subquery() {
            let kind = ExprKind::Subquery(SubqueryKind::Array, self.correlated_subquery()?);
            node(kind, Vec::new(), position)?
        } else {
            self.enclosed(Self::expr)?
        };

        // NOT LIKE ANY is the negation of LIKE ALL.
        let kind = ExprKind::Quantified { operator, is_all: is_all != is_negated };
        negated_if(is_negated, node(kind, vec![left, array], position)?)
    }
}
