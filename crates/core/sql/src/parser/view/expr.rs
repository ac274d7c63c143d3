//! Parses the operators of a view's expressions, with PostgreSQL's precedence.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use crate::ast::Literal;
use crate::ast::view::{CastTarget, Expr, ExprKind, QUANTIFIED, SubqueryKind};
use crate::error::{Condition, Error, Position, Result};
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
    /// `||`, and the symbols for patterns and JSON.
    Other,
    Sum,
    Product,
    Power,
    TimeZone,
    Sign,
}

const WORD_OPERATORS: [(&str, Precedence); 17] = [
    ("OVERLAPS", Precedence::Other),
    ("AT TIME ZONE", Precedence::TimeZone),
    ("ISNULL", Precedence::Is),
    ("NOTNULL", Precedence::Is),
    ("SIMILAR TO", Precedence::Membership),
    ("NOT SIMILAR TO", Precedence::Membership),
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

/// The comparisons, in pairs of opposites.
const COMPARISONS: [&str; 6] = ["=", "<>", "<", ">=", ">", "<="];

pub(super) fn negated_if(is_negated: bool, expr: Expr) -> Result<Expr> {
    let position = expr.position;
    if is_negated { node(ExprKind::Operator("NOT"), vec![expr], position) } else { Ok(expr) }
}

/// The elements of `ARRAY[…]` or of `(ARRAY[…])::text[]`, which pg_dump writes for the list of IN.
fn array_elements(array: &Expr) -> Option<Vec<Expr>> {
    match &array.kind {
        ExprKind::Call(name) if name == "ARRAY" && !array.args.is_empty() => {
            Some(array.args.clone())
        }
        ExprKind::Cast(CastTarget::Array(item), name) => {
            let cast =
                |it| node(ExprKind::Cast((**item).clone(), name), vec![it], array.position).ok();
            array_elements(&array.args[0])?.into_iter().map(cast).collect()
        }
        _ => None,
    }
}

/// The pattern of SIMILAR TO, which pg_dump writes as `text ~ similar_to_escape(pattern)`.
fn similar_pattern(regex: &Expr) -> Option<Expr> {
    let is_null =
        |value: &Expr| value.args.first().unwrap_or(value).kind == ExprKind::Literal(Literal::Null);
    match (&regex.kind, &regex.args[..]) {
        (ExprKind::Call(name), [pattern]) if name == "SIMILAR_TO_ESCAPE" => Some(pattern.clone()),
        (
            ExprKind::Call(name),
            [pattern, escape @ Expr { kind: ExprKind::Cast(..) | ExprKind::Literal(_), .. }],
        ) if name == "SIMILAR_ESCAPE" && is_null(escape) => Some(pattern.clone()),
        _ => None,
    }
}

pub(super) fn node(kind: ExprKind, args: Vec<Expr>, position: Position) -> Result<Expr> {
    let depth = 1 + args.iter().map(|arg| arg.depth).max().unwrap_or(0);
    if depth > MAX_VIEW_NESTING {
        let message = format!("An expression can have at most {MAX_VIEW_NESTING} levels.");
        return Err(Error::at(position, message).with_cause(Condition::TooComplex));
    }
    Ok(Expr { kind, args, position, depth, parameter: None })
}

pub(super) fn literal(value: Literal, position: Position) -> Expr {
    Expr { kind: ExprKind::Literal(value), args: Vec::new(), position, depth: 1, parameter: None }
}

impl ViewParser<'_, '_, '_> {
    pub(super) fn expr(&mut self) -> Result<Expr> {
        self.expr_above(Precedence::Lowest)
    }

    /// Parses an expression whose operators bind more tightly than `floor`.
    pub(super) fn expr_above(&mut self, floor: Precedence) -> Result<Expr> {
        self.nested(|parser| {
            let mut left = parser.prefixed()?;
            while let Some(operator) = parser.next_operator().filter(|it| it.1 > floor) {
                left = match operator.0 {
                    "OPERATOR" => parser.qualified_operator(left)?,
                    _ => parser.infix(left, operator)?,
                };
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
            [Token::Plus, ..] => ("+", Precedence::Sign),
            _ if self.is("NOT") => ("NOT", Precedence::Not),
            _ => return self.operand(),
        };

        self.advance();
        node(ExprKind::Operator(name), vec![self.expr_above(precedence)?], position)
    }

    /// The operator that comes next. The name of a negated one begins with NOT.
    fn next_operator(&self) -> Option<(&'static str, Precedence)> {
        Some(match self.peek(0) {
            Token::ShiftLeft if *self.peek(1) == Token::Eq => ("<<=", Precedence::Other),
            Token::ShiftLeft => ("<<", Precedence::Other),
            Token::Gt if self.parser.peek_nth_token_ref(1).span == self.span() => {
                (if *self.peek(2) == Token::Eq { ">>=" } else { ">>" }, Precedence::Other)
            }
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
            Token::Caret => ("^", Precedence::Power),
            Token::Tilde => ("~", Precedence::Other),
            Token::TildeAsterisk => ("~*", Precedence::Other),
            Token::ExclamationMarkTilde => ("NOT ~", Precedence::Other),
            Token::ExclamationMarkTildeAsterisk => ("NOT ~*", Precedence::Other),
            Token::Arrow => ("->", Precedence::Other),
            Token::LongArrow => ("->>", Precedence::Other),
            Token::HashArrow => ("#>", Precedence::Other),
            Token::HashLongArrow => ("#>>", Precedence::Other),
            Token::HashMinus => ("#-", Precedence::Other),
            Token::AtQuestion => ("@?", Precedence::Other),
            Token::AtAt => ("@@", Precedence::Other),
            Token::Overlap => ("&&", Precedence::Other),
            Token::AtArrow => ("@>", Precedence::Other),
            Token::ArrowAt => ("<@", Precedence::Other),
            Token::Question => ("?", Precedence::Other),
            Token::Placeholder(text) if text == "?" => match self.peek(1) {
                Token::Pipe => ("?|", Precedence::Other),
                Token::Ampersand => ("?&", Precedence::Other),
                _ => ("?", Precedence::Other),
            },
            _ if self.is("OPERATOR") && *self.peek(1) == Token::LParen => {
                ("OPERATOR", Precedence::Other)
            }
            Token::Ampersand => ("&", Precedence::Other),
            Token::Pipe => ("|", Precedence::Other),
            _ => return WORD_OPERATORS.into_iter().find(|(words, _)| self.is(words)),
        })
    }

    fn skip_operator(&mut self, name: &str) {
        if !self.take(name) {
            let token_count = match name {
                ">>=" => 3,
                ">>" | "<<=" | "?|" | "?&" => 2,
                _ => 1,
            };
            (0..token_count).for_each(|_| self.advance());
        }
    }

    /// Parses `OPERATOR(public.=)`, which pg_dump writes for the operators of an extension.
    fn qualified_operator(&mut self, mut left: Expr) -> Result<Expr> {
        let position = self.position();
        self.expect("OPERATOR")?;
        let (schema, name) = self.enclosed(|parser| {
            let schema = parser.skip_schema()?;
            let symbol = parser.next_operator().filter(|_| parser.word(0).is_none());
            let (name, _) = symbol.ok_or_else(|| parser.refusal("this operator"))?;
            parser.skip_operator(name);
            Ok((schema, name))
        })?;

        // Anyone can define an operator, so the planner accepts it only for the types that it knows.
        if schema.is_some_and(|schema| schema != "PG_CATALOG") {
            left = node(ExprKind::Operator("OF EXTENSION"), vec![left], position)?;
        }
        self.right_operands(left, (name, Precedence::Other), position)
    }

    fn infix(&mut self, left: Expr, operator: (&'static str, Precedence)) -> Result<Expr> {
        let position = self.position();
        self.skip_operator(operator.0);
        self.right_operands(left, operator, position)
    }

    fn right_operands(
        &mut self,
        left: Expr,
        (name, level): (&'static str, Precedence),
        position: Position,
    ) -> Result<Expr> {
        let mut is_negated = name.starts_with("NOT ");
        let mut name = name.trim_start_matches("NOT ");

        if ["ANY", "SOME", "ALL"].iter().any(|word| self.is(word)) {
            return self.quantified(left, name, is_negated);
        }

        let mut args = vec![left];
        let mut subquery = None;
        match name {
            "IN" if self.is_subquery() => {
                subquery =
                    Some(ExprKind::Subquery(SubqueryKind::Any("="), self.correlated_subquery()?));
            }
            "ISNULL" | "NOTNULL" => (name, is_negated) = ("IS NULL", name == "NOTNULL"),
            "IN" => args.extend(self.enclosed(|it| it.separated(Self::expr))?),
            "IS" => {
                is_negated = self.take("NOT");
                let tests = [
                    ("NULL", "IS NULL"),
                    ("UNKNOWN", "IS NULL"),
                    ("TRUE", "IS TRUE"),
                    ("FALSE", "IS FALSE"),
                ];
                name = self.choose(&tests)?;
            }
            "LIKE" | "ILIKE" => args.push(self.like_pattern(level)?),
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

        if name == "~"
            && let Some(pattern) = similar_pattern(&args[1])
        {
            (name, args[1]) = ("SIMILAR TO", pattern);
        }
        negated_if(is_negated, node(subquery.unwrap_or(ExprKind::Operator(name)), args, position)?)
    }

    /// Parses a pattern of LIKE, and rewrites one with ESCAPE for the default escape character.
    fn like_pattern(&mut self, level: Precedence) -> Result<Expr> {
        let given = self.expr_above(level)?;
        if !self.take("ESCAPE") {
            return Ok(given);
        }

        let (position, escape) = (given.position, self.string()?);
        let text = |text: &str| literal(Literal::String(text.to_owned()), position);
        let (written, escape) = match (&given.kind, escape.parse::<char>()) {
            (_, Ok('\\')) => return Ok(given),
            // No character escapes another. Hibernate writes this after each pattern.
            _ if escape.is_empty() => {
                let args = vec![given, text("\\"), text("\\\\")];
                return node(ExprKind::Call("REPLACE".to_owned()), args, position);
            }
            (ExprKind::Literal(Literal::String(written)), Ok(escape))
                if given.parameter.is_none() =>
            {
                (written, escape)
            }
            _ => return Err(self.refusal("this ESCAPE")),
        };

        let mut pattern = String::new();
        let mut letters = written.chars();
        while let Some(letter) = letters.next() {
            pattern.extend((letter == escape || letter == '\\').then_some('\\'));
            pattern.extend(if letter == escape { letters.next() } else { Some(letter) });
        }
        Ok(text(&pattern))
    }

    /// Parses ANY or ALL after an operator. ALL is the negation of ANY with the opposite operator.
    fn quantified(&mut self, left: Expr, name: &'static str, is_negated: bool) -> Result<Expr> {
        let position = self.position();
        let is_all = self.choose(&[("ALL", true), ("ANY", false), ("SOME", false)])?;
        if self.dialect.is_for_catalogs {
            return self.catalog_quantified(left, name, is_negated, is_all);
        }

        let comparison = COMPARISONS.iter().position(|it| *it == name);
        let comparison = comparison.map(|index| COMPARISONS[index ^ usize::from(is_all)]);

        let mut args = vec![left];
        if let Some(comparison) = comparison.filter(|_| self.is_subquery()) {
            let kind =
                ExprKind::Subquery(SubqueryKind::Any(comparison), self.correlated_subquery()?);
            return negated_if(is_all, node(kind, args, position)?);
        }

        let array = self.enclosed(Self::expr)?;
        let (name, operands) = match (comparison.unwrap_or(name), array_elements(&array)) {
            ("=", Some(elements)) => ("= ANY", elements),
            ("=", None) => ("IN ARRAY", vec![array]),
            (name, Some(elements))
                if QUANTIFIED.contains(&name) && (comparison.is_some() || is_negated == is_all) =>
            {
                (name, elements)
            }
            _ => return Err(self.refusal("this operator with ANY or ALL of an array")),
        };
        args.extend(operands);
        negated_if(is_all, node(ExprKind::Operator(name), args, position)?)
    }
}
