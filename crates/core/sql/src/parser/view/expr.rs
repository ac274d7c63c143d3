//! Parses the operators of a view's expressions, with PostgreSQL's precedence.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use crate::ast::Literal;
use crate::ast::view::{Expr, ExprKind, SubqueryKind};
use crate::error::{Error, Position, Result};
use crate::limits::MAX_VIEW_NESTING;
use crate::parser::dialect::IS_NOT_DISTINCT_FROM;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precedence {
    Lowest,
    Or,
    And,
    Not,
    Is,
    Comparison,
    /// BETWEEN, IN, LIKE and ILIKE.
    Membership,
    /// `||`, and the operators that pg_dump writes for LIKE.
    Other,
    Sum,
    Product,
    Sign,
}

const WORD_OPERATORS: [(&str, Precedence); 11] = [
    ("OR", Precedence::Or),
    ("AND", Precedence::And),
    ("IS", Precedence::Is),
    ("BETWEEN", Precedence::Membership),
    ("NOT BETWEEN", Precedence::Membership),
    ("IN", Precedence::Membership),
    ("NOT IN", Precedence::Membership),
    ("LIKE", Precedence::Membership),
    ("NOT LIKE", Precedence::Membership),
    ("ILIKE", Precedence::Membership),
    ("NOT ILIKE", Precedence::Membership),
];

pub(super) fn node(kind: ExprKind, args: Vec<Expr>, position: Position) -> Result<Expr> {
    let depth = 1 + args.iter().map(|arg| arg.depth).max().unwrap_or(0);
    if depth > MAX_VIEW_NESTING {
        let message = format!("An expression of a view can have {MAX_VIEW_NESTING} levels.");
        return Err(Error::at(position, message));
    }
    Ok(Expr { kind, args, position, depth })
}

pub(super) fn literal(value: Literal, position: Position) -> Expr {
    Expr { kind: ExprKind::Literal(value), args: Vec::new(), position, depth: 1 }
}

impl ViewParser<'_, '_, '_> {
    pub(super) fn expr(&mut self) -> Result<Expr> {
        self.expr_above(Precedence::Lowest)
    }

    /// Parses an expression whose operators bind more tightly than `floor`.
    pub(super) fn expr_above(&mut self, floor: Precedence) -> Result<Expr> {
        self.nested(|parser| {
            let mut left = parser.prefixed()?;
            while let Some(operator) = parser.next_operator()?.filter(|it| it.1 > floor) {
                left = parser.infix(left, operator)?;
            }
            Ok(left)
        })
    }

    fn prefixed(&mut self) -> Result<Expr> {
        let position = self.position();
        let (name, precedence) = match [self.peek(0), self.peek(1), self.peek(2)] {
            // The sign belongs to the constant, so that -2147483648 is an INTEGER.
            [Token::Minus, Token::Number(..), next] if *next != Token::DoubleColon => {
                self.advance();
                return self.number_literal("-");
            }
            [Token::Minus, ..] => ("-", Precedence::Sign),
            _ if self.is("NOT") => ("NOT", Precedence::Not),
            _ => return self.operand(),
        };

        self.advance();
        node(ExprKind::Operator(name), vec![self.expr_above(precedence)?], position)
    }

    /// The operator that comes next. The name of a negated one begins with NOT.
    fn next_operator(&self) -> Result<Option<(&'static str, Precedence)>> {
        Ok(Some(match self.peek(0) {
            Token::Eq => ("=", Precedence::Comparison),
            Token::Neq => ("<>", Precedence::Comparison),
            Token::Lt => ("<", Precedence::Comparison),
            Token::LtEq => ("<=", Precedence::Comparison),
            Token::Gt => (">", Precedence::Comparison),
            Token::GtEq => (">=", Precedence::Comparison),
            Token::StringConcat => ("||", Precedence::Other),
            Token::DoubleTilde => ("LIKE", Precedence::Other),
            Token::DoubleTildeAsterisk => ("ILIKE", Precedence::Other),
            Token::ExclamationMarkDoubleTilde => ("NOT LIKE", Precedence::Other),
            Token::ExclamationMarkDoubleTildeAsterisk => ("NOT ILIKE", Precedence::Other),
            Token::Plus => ("+", Precedence::Sum),
            Token::Minus => ("-", Precedence::Sum),
            Token::Mul => ("*", Precedence::Product),
            Token::Div => ("/", Precedence::Product),
            Token::Mod => ("%", Precedence::Product),
            Token::CustomBinaryOperator(name) if name == IS_NOT_DISTINCT_FROM => {
                ("NOT IS DISTINCT FROM", Precedence::Is)
            }
            Token::CustomBinaryOperator(_) => ("IS DISTINCT FROM", Precedence::Is),
            token @ (Token::Caret | Token::Tilde | Token::LongArrow | Token::LBracket) => {
                return Err(self.refusal(&format!("the operator {token}")));
            }
            _ => {
                self.refuse_any(&["AT TIME ZONE", "COLLATE", "SIMILAR TO", "ESCAPE"])?;
                return Ok(WORD_OPERATORS.into_iter().find(|(words, _)| self.is(words)));
            }
        }))
    }

    fn infix(&mut self, left: Expr, (name, level): (&'static str, Precedence)) -> Result<Expr> {
        let position = self.position();
        if !self.take(name) {
            self.advance();
        }
        let mut is_negated = name.starts_with("NOT ");
        let mut name = name.trim_start_matches("NOT ");

        let is_any = name == "=" && (self.take("ANY") || self.take("SOME"));
        let is_all = name == "<>" && self.take("ALL");
        is_negated |= is_all;

        let mut args = vec![left];
        let mut subquery = None;
        match name {
            _ if (is_any || is_all || name == "IN") && self.is_subquery() => {
                subquery = Some(ExprKind::Subquery(SubqueryKind::In, self.subquery()?.into()));
            }
            _ if is_any || is_all => {
                name = "IN";
                args.extend(self.enclosed(Self::array_elements)?);
            }
            "IN" => args.extend(self.enclosed(|it| it.separated(Self::expr))?),
            "IS" => {
                is_negated = self.take("NOT");
                let tests = [("NULL", "IS NULL"), ("TRUE", "IS TRUE"), ("FALSE", "IS FALSE")];
                name = self.choose(&tests)?;
            }
            "BETWEEN" => {
                args.push(self.expr_above(level)?);
                self.expect("AND")?;
                args.push(self.expr_above(level)?);
            }
            _ => {
                args.push(self.expr_above(level)?);
                while level <= Precedence::And && self.take(name) {
                    args.push(self.expr_above(level)?);
                }
            }
        }

        let expr = node(subquery.unwrap_or(ExprKind::Operator(name)), args, position)?;
        if is_negated { node(ExprKind::Operator("NOT"), vec![expr], position) } else { Ok(expr) }
    }

    /// Parses `ARRAY[…]` or `(ARRAY[…])::text[]`, which pg_dump writes for the list of IN.
    fn array_elements(&mut self) -> Result<Vec<Expr>> {
        if *self.peek(0) == Token::LParen {
            let elements = self.enclosed(|it| it.nested(Self::array_elements))?;
            self.expect_token(&Token::DoubleColon)?;
            let (position, cast) = (self.position(), self.cast_target()?);
            self.expect_token(&Token::LBracket)?;
            self.expect_token(&Token::RBracket)?;
            return elements.into_iter().map(|it| node(cast.clone(), vec![it], position)).collect();
        }

        self.expect("ARRAY")?;
        self.expect_token(&Token::LBracket)?;
        let elements = self.separated(Self::expr)?;
        self.expect_token(&Token::RBracket).map(|()| elements)
    }
}
