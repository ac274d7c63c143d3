//! The SQL dialect for the parser. It defines the supported operators, and parses expressions that
//! standard SQL lacks (`->`, lambdas, constructors, nested types).
//!
//! The dialect parses every expression operand itself, so that `sqlparser` never backtracks, which
//! can take exponential time.

use std::collections::BTreeMap;
use std::sync::Arc;

use sqlparser::ast::{Expr, Ident, UnaryOperator, Value};
use sqlparser::dialect::{Dialect, Precedence};
use sqlparser::keywords::Keyword;
use sqlparser::parser::{Parser, ParserError};
use sqlparser::tokenizer::{Span, Token, TokenWithSpan};

use super::cursor::{Cursor, to_parser_error};
use super::standard::cast_to;
use crate::catalog::{Index, Resolver, SqlFunction};
use crate::error::{Error, Result};
use crate::limits::MAX_NESTING;
use crate::types::Type;

const SUBQUERY: &str = "A correlated subquery, or any subquery outside FROM,";
pub(super) const IS_NOT_DISTINCT_FROM: &str = "IS NOT DISTINCT FROM";

#[derive(Debug, Default)]
pub(super) struct StreamDialect {
    /// The custom types defined by CREATE TYPE.
    pub types: Arc<BTreeMap<String, Type>>,
    /// The functions defined by CREATE FUNCTION.
    pub functions: Arc<BTreeMap<String, SqlFunction>>,
    pub indexes: Arc<BTreeMap<String, Arc<Index>>>,
    pub resolver: Resolver,
    pub user: Option<String>,
    /// Whether the text is a query of PostgreSQL's system catalogs, which has PostgreSQL's tokens.
    pub is_for_catalogs: bool,
}

/// Tags for the SQL constructs that [`Expr`] has no variant for. Each such construct is stored as a
/// tuple expression with a text prefix, and the prefix's quote character holds the tag.
pub(super) mod form {
    /// The tag that identifies a function call in the syntax tree. The call is stored as a tuple
    /// expression with a text prefix, which holds the function name.
    pub const CALL: char = '(';
    /// The tag that identifies a struct field access in the syntax tree. The access is stored as a
    /// tuple expression with a text prefix, which holds the field name.
    pub const FIELD: char = '>';
    pub const SUBSCRIPT: char = '[';
    /// The tag that identifies a CAST in the syntax tree. The cast is stored as a tuple expression
    /// with a text prefix, which holds the target type as JSON.
    pub const CAST: char = ':';
    /// The tag that identifies an INTERVAL literal in the syntax tree. The literal is stored as a
    /// tuple expression with a text prefix, which holds the interval's months, days and
    /// milliseconds as JSON.
    pub const INTERVAL: char = 'i';
    /// The tag that identifies a CASE expression in the parser's intermediate tree. Its arguments
    /// are the WHEN, THEN and ELSE expressions.
    pub const CASE: char = '?';
    pub const ARRAY: char = 'a';
    /// Marks a MAP constructor, whose arguments alternate between keys and values.
    pub const MAP: char = 'm';
    /// Marks a STRUCT constructor, whose arguments alternate between field names and values.
    pub const STRUCT: char = 's';
    /// Marks a lambda, whose arguments are the parameters and then the body.
    pub const LAMBDA: char = '=';
    /// Marks ROW_NUMBER. The prefix holds the number of PARTITION BY expressions and the directions
    /// of ORDER BY as JSON.
    pub const ROW_NUMBER: char = '#';
}

pub(super) fn node(form: char, prefix: impl Into<String>, span: Span, args: Vec<Expr>) -> Expr {
    let prefix = Ident { value: prefix.into(), quote_style: Some(form), span };
    Expr::Prefixed { prefix, value: Box::new(Expr::Tuple(args)) }
}

/// Appends a token, in the form in which `sqlparser` must see it.
pub(super) fn push_token(tokens: &mut Vec<TokenWithSpan>, mut next: TokenWithSpan) {
    match &mut next.token {
        // `>>` closes two nested types, so only the grammar of views joins the two again.
        Token::ShiftRight => {
            next.token = Token::Gt;
            tokens.push(next.clone());
        }
        // After an operator, these keywords would lead into `sqlparser`'s own grammar of queries.
        Token::Word(word)
            if matches!(word.keyword, Keyword::ALL | Keyword::ANY | Keyword::SOME) =>
        {
            word.keyword = Keyword::NoKeyword;
        }
        // IS [NOT] DISTINCT FROM becomes one binary operator, because `sqlparser` would include any
        // later AND and OR in its right operand.
        Token::Word(word) if word.keyword == Keyword::FROM => {
            let is = |token: &TokenWithSpan, keyword| matches!(&token.token, Token::Word(word) if word.keyword == keyword);
            let forms: [(&str, &[Keyword]); 2] = [
                ("IS DISTINCT FROM", &[Keyword::IS, Keyword::DISTINCT]),
                (IS_NOT_DISTINCT_FROM, &[Keyword::IS, Keyword::NOT, Keyword::DISTINCT]),
            ];
            for (name, keywords) in forms {
                if let Some(start) = tokens.len().checked_sub(keywords.len())
                    && tokens[start..].iter().zip(keywords).all(|(token, word)| is(token, *word))
                {
                    next.span.start = tokens[start].span.start;
                    next.token = Token::CustomBinaryOperator(name.to_owned());
                    tokens.truncate(start);
                    break;
                }
            }
        }
        _ => {}
    }
    tokens.push(next);
}

/// The precedence of a binary or postfix operator.
pub(super) fn precedence(token: &Token) -> Option<Precedence> {
    Some(match token {
        Token::Mul | Token::Div | Token::Mod => Precedence::MulDivModOp,
        Token::Plus | Token::Minus | Token::StringConcat => Precedence::PlusMinus,
        Token::Eq | Token::Neq | Token::Lt | Token::LtEq | Token::Gt | Token::GtEq => {
            Precedence::Eq
        }
        // IS [NOT] DISTINCT FROM has the level between IS NULL and NOT.
        Token::CustomBinaryOperator(_) => Precedence::PgOther,
        Token::Word(word) => match word.keyword {
            Keyword::BETWEEN | Keyword::IN => Precedence::Between,
            Keyword::LIKE | Keyword::ILIKE => Precedence::Like,
            Keyword::IS => Precedence::Is,
            Keyword::AND => Precedence::And,
            Keyword::OR => Precedence::Or,
            _ => return None,
        },
        _ => return None,
    })
}

impl Dialect for StreamDialect {
    fn is_identifier_start(&self, character: char) -> bool {
        character.is_alphabetic()
            || character == '_'
            || self.is_for_catalogs && !character.is_ascii()
    }

    fn is_identifier_part(&self, character: char) -> bool {
        let symbol = if self.is_for_catalogs { '$' } else { '@' };
        self.is_identifier_start(character) || character.is_numeric() || character == symbol
    }

    fn supports_string_escape_constant(&self) -> bool {
        self.is_for_catalogs
    }

    fn supports_nested_comments(&self) -> bool {
        self.is_for_catalogs
    }

    fn parse_prefix(&self, parser: &mut Parser) -> Option<Result<Expr, ParserError>> {
        Some(Cursor { parser, dialect: self }.operand().map_err(to_parser_error))
    }

    fn parse_infix(
        &self,
        parser: &mut Parser,
        _: &Expr,
        _: u8,
    ) -> Option<Result<Expr, ParserError>> {
        Cursor { parser, dialect: self }.check_predicate().map_err(to_parser_error).err().map(Err)
    }

    fn get_next_precedence(&self, parser: &Parser) -> Option<Result<u8, ParserError>> {
        let is_not = matches!(
            &parser.peek_token_ref().token, Token::Word(word) if word.keyword == Keyword::NOT
        );
        let found = precedence(&parser.peek_nth_token_ref(usize::from(is_not)).token)
            .filter(|found| !is_not || matches!(found, Precedence::Between | Precedence::Like));
        Some(Ok(found.map_or(0, |found| self.prec_value(found))))
    }
}

impl Cursor<'_, '_> {
    /// Rejects IS and IN syntax that `sqlparser` accepts but this dialect does not. A subquery
    /// after IN is rejected here, before `sqlparser` tries to parse it.
    fn check_predicate(&mut self) -> Result<()> {
        if self.is("IS") && !self.is("IS NULL") && !self.is("IS NOT NULL") {
            self.advance();
            return Err(
                self.expected_among("[NOT] NULL or [NOT] DISTINCT FROM", &["NULL", "DISTINCT"])
            );
        }

        if self.is("IN") || self.is("NOT IN") {
            let list = 1 + usize::from(self.is("NOT"));
            let first = (list..list + MAX_NESTING)
                .find(|ahead| *self.peek(*ahead) != Token::LParen)
                .unwrap_or(list);
            let starts = [
                "SELECT", "WITH", "VALUES", "VALUE", "TABLE", "FROM", "INSERT", "UPDATE", "DELETE",
                "MERGE",
            ];
            let is_query = self
                .word(first)
                .is_some_and(|word| starts.iter().any(|it| it.eq_ignore_ascii_case(word)));
            if first == list
                || is_query && !matches!(self.peek(first + 1), Token::Comma | Token::RParen)
            {
                (0..first).for_each(|_| self.advance());
                return Err(if is_query {
                    self.unsupported(SUBQUERY)
                } else {
                    self.expected_among("a list of values in parentheses", &[])
                });
            }
        }

        Ok(())
    }

    fn operand(&mut self) -> Result<Expr> {
        let mut expr = self.primary()?;
        loop {
            let span = self.span();
            if *self.peek(0) == Token::Arrow && *self.peek(1) != Token::Mul {
                self.advance();
                let span = self.span();
                expr = node(form::FIELD, self.any_name()?.text, span, vec![expr]);
            } else if self.take_token(&Token::LBracket) {
                expr = node(form::SUBSCRIPT, "", span, vec![expr, self.subexpr(0)?]);
                self.expect_token(&Token::RBracket)?;
            } else if self.take_token(&Token::DoubleColon) {
                expr = cast_to(&self.cast_type()?, span, expr);
            } else if self.is("COLLATE")
                && matches!(self.peek(1), Token::Word(name) if name.quote_style.is_some())
            {
                self.advance();
                expr = self.collate(expr, span)?;
            } else if *self.peek(0) == Token::Period {
                return Err(Error::at(
                    self.position(),
                    "Use -> and not '.' for the field of a struct.",
                ));
            } else if self.is("AT TIME ZONE") {
                return Err(Error::at(
                    self.position(),
                    "Only a view and a SELECT with PostgreSQL's clauses have AT TIME ZONE. Use \
                     CONVERT_TZ(time, 'UTC', 'Europe/Berlin').",
                ));
            } else if *self.peek(0) == Token::DoubleEq {
                return Err(Error::at(self.position(), "Use = and not == to compare."));
            } else {
                return Ok(expr);
            }
        }
    }

    fn primary(&mut self) -> Result<Expr> {
        let span = self.span();
        let sign = usize::from(*self.peek(0) == Token::Minus);
        let value = match self.peek(sign) {
            Token::Number(digits, _) => {
                Value::Number(format!("{}{digits}", "-".repeat(sign)), false)
            }
            Token::SingleQuotedString(text) if sign == 0 => Value::SingleQuotedString(text.clone()),
            _ if self.is("TRUE") || self.is("FALSE") => Value::Boolean(self.is("TRUE")),
            _ if self.is("NULL") => Value::Null,
            _ => return self.compound(),
        };
        (0..=sign).for_each(|_| self.advance());
        Ok(Expr::Value(value.with_span(span)))
    }

    fn compound(&mut self) -> Result<Expr> {
        let unary = match self.peek(0) {
            Token::Minus => Some((UnaryOperator::Minus, Precedence::MulDivModOp)),
            Token::Plus => Some((UnaryOperator::Plus, Precedence::MulDivModOp)),
            _ => self.is("NOT").then_some((UnaryOperator::Not, Precedence::UnaryNot)),
        };
        if let Some((op, precedence)) = unary {
            self.advance();
            return Ok(Expr::UnaryOp {
                op,
                expr: Box::new(self.subexpr(self.dialect.prec_value(precedence))?),
            });
        }

        let span = self.span();
        if self.take_token(&Token::LParen) {
            let inner = Expr::Nested(Box::new(self.subexpr(0)?));
            self.expect_token(&Token::RParen).map(|()| inner)
        } else if self.take("CASE") {
            self.parser.parse_case_expr().map_err(|error| self.error(error))
        } else if self.is("SELECT") {
            Err(self.unsupported(SUBQUERY))
        } else if let Some(literal) = self.typed_literal()? {
            Ok(literal)
        } else if !matches!(self.peek(0), Token::Word(_)) || self.is_reserved() && !self.is_call() {
            Err(self.expected_among("an expression", &[]))
        } else if self.is("ARRAY") && *self.peek(1) == Token::LBracket {
            (0..2).for_each(|_| self.advance());
            Ok(node(
                form::ARRAY,
                "",
                span,
                self.list_until(&Token::RBracket, |cursor| cursor.subexpr(0))?,
            ))
        } else if *self.peek(1) == Token::LParen {
            self.call()
        } else {
            let first = self.identifier()?;
            let is_qualified = self.take_token(&Token::Period);
            Ok(if is_qualified {
                Expr::CompoundIdentifier(vec![first, self.identifier()?])
            } else {
                Expr::Identifier(first)
            })
        }
    }

    /// Whether the next word is a keyword that is also the name of a function.
    fn is_call(&self) -> bool {
        self.is("CAST") || (self.is("LEFT") || self.is("RIGHT")) && *self.peek(1) == Token::LParen
    }

    fn identifier(&mut self) -> Result<Ident> {
        let span = self.span();
        Ok(Ident::with_span(span, self.any_name()?.text))
    }

    fn call(&mut self) -> Result<Expr> {
        let span = self.span();
        let name = self.any_name()?.text.to_uppercase();
        self.advance();
        let end = &Token::RParen;

        match name.as_str() {
            "CAST" => {
                let value = self.subexpr(0)?;
                self.expect("AS")?;
                let ty = self.cast_type()?;
                self.expect_token(end).map(|()| cast_to(&ty, span, value))
            }
            "EXTRACT" => self.extract(span),
            "ROW_NUMBER" => self.row_number(span),
            "SUBSTRING" => self.substring(span),
            "STRING_AGG" if !self.is("DISTINCT") => self.string_agg(span),
            "ROLLUP" | "CUBE" => Err(self.unsupported(&name)),
            "MAP" | "STRUCT" => {
                let pairs = self.list_until(end, |cursor| {
                    let key = if name == "MAP" {
                        cursor.subexpr(0)?
                    } else {
                        Expr::Identifier(cursor.identifier()?)
                    };
                    cursor.expect_token(&Token::Assignment)?;
                    Ok([key, cursor.subexpr(0)?])
                })?;
                Ok(node(
                    if name == "MAP" { form::MAP } else { form::STRUCT },
                    "",
                    span,
                    pairs.into_iter().flatten().collect(),
                ))
            }
            _ if self.take_token(&Token::Mul) => {
                self.expect_token(end)?;
                self.finish_call(&name, span, Vec::new())
            }
            "COUNT" if self.take("DISTINCT") => {
                let args = self.list_until(end, Self::argument)?;
                self.finish_call("COUNT_DISTINCT", span, args)
            }
            _ if self.is("DISTINCT") => Err(Error::at(
                self.position(),
                "Only COUNT takes DISTINCT. Use SELECT DISTINCT in a subquery.",
            )),
            _ => {
                let args = self.list_until(end, Self::argument)?;
                self.finish_call(&name, span, args)
            }
        }
    }

    fn argument(&mut self) -> Result<Expr> {
        const MAX_PARAMETER_TOKENS: usize = 8;
        let span = self.span();
        let is_parameter =
            |ahead: &usize| matches!(self.peek(*ahead), Token::Word(_) | Token::Comma);
        let closing = (1..MAX_PARAMETER_TOKENS).find(|ahead| !is_parameter(ahead)).unwrap_or(0);
        let parameters = if *self.peek(1) == Token::RArrow {
            vec![self.identifier()?]
        } else if [self.peek(0), self.peek(closing), self.peek(closing + 1)]
            == [&Token::LParen, &Token::RParen, &Token::RArrow]
        {
            self.parenthesized(Self::identifier)?
        } else {
            return self.subexpr(0);
        };
        self.advance();
        let parts = parameters.into_iter().map(Expr::Identifier).chain([self.subexpr(0)?]);
        Ok(node(form::LAMBDA, "", span, parts.collect()))
    }
}
