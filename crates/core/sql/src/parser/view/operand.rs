//! Parses the operands of a view's expressions: constants, columns, calls, casts and subqueries.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use super::expr::{Precedence, literal, node};
use crate::ast::Literal;
use crate::ast::view::{AggregateCall, CastTarget, Expr, ExprKind, SubqueryKind};
use crate::error::{Error, Position, Result};
use crate::expr::postgres::AGGREGATES;
use crate::limits::MAX_PRECISION;
use crate::types::Type;

const CLOCK_WORDS: [&str; 5] =
    ["CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP", "LOCALTIME", "LOCALTIMESTAMP"];
const CLOCK_FUNCTIONS: [&str; 4] =
    ["NOW", "CLOCK_TIMESTAMP", "STATEMENT_TIMESTAMP", "TRANSACTION_TIMESTAMP"];

/// The spellings of each type, the longer ones first and PostgreSQL's internal name last.
const TYPES: [(&[&str], Type); 10] = [
    (&["BOOLEAN", "BOOL"], Type::Boolean),
    (&["INTEGER", "INT", "INT4"], Type::Integer),
    (&["BIGINT", "INT8"], Type::BigInt),
    (&["DOUBLE PRECISION", "FLOAT", "FLOAT8"], Type::Double),
    (&["TEXT"], Type::String),
    (&["CHARACTER VARYING", "VARCHAR"], Type::String),
    (&["DATE"], Type::Date),
    (&["TIME WITHOUT TIME ZONE", "TIME"], Type::Time),
    (&["TIMESTAMP WITH TIME ZONE", "TIMESTAMPTZ"], Type::Timestamp),
    (&["TIMESTAMP WITHOUT TIME ZONE", "TIMESTAMP"], Type::Timestamp),
];

impl ViewParser<'_, '_, '_> {
    pub(super) fn operand(&mut self) -> Result<Expr> {
        let mut expr = self.primary()?;
        loop {
            let position = self.position();
            if self.take_token(&Token::DoubleColon) {
                expr = self.cast(expr)?;
            } else if self.take_token(&Token::Arrow) {
                expr = node(ExprKind::Field(self.label()?.text), vec![expr], position)?;
            } else {
                return Ok(expr);
            }
        }
    }

    fn primary(&mut self) -> Result<Expr> {
        self.refuse_clock()?;
        self.refuse_any(&["ARRAY", "ANY", "ALL", "SOME", "GROUPING SETS"])?;

        let position = self.position();
        let kind = match [self.peek(0), self.peek(1)] {
            [Token::Number(..), _] => return self.number_literal(""),
            [Token::SingleQuotedString(_), _] => ExprKind::Literal(Literal::String(self.string()?)),
            _ if self.is_subquery() => {
                ExprKind::Subquery(SubqueryKind::Scalar, self.subquery()?.into())
            }
            [Token::LParen, _] => return self.enclosed(Self::expr),
            _ if self.is("CASE") => return self.case(),
            [Token::Word(_), Token::SingleQuotedString(_)] => return self.typed_literal(),
            [Token::Word(_), Token::LParen] => return self.call(),
            [Token::Word(_), Token::Period] if *self.peek(3) == Token::LParen => {
                return Err(self.refusal(&format!(
                    "the function {}.{}",
                    self.peek(0),
                    self.peek(2)
                )));
            }
            _ => self.column_or_keyword()?,
        };
        node(kind, Vec::new(), position)
    }

    fn refuse_clock(&self) -> Result<()> {
        let functions = CLOCK_FUNCTIONS.iter().filter(|_| *self.peek(1) == Token::LParen);
        let Some(name) = CLOCK_WORDS.iter().chain(functions).find(|it| self.is(it)) else {
            return Ok(());
        };

        let message = format!(
            "A materialized view changes only with its inputs, so it cannot use {name}. Group by \
             the day or hour, and compare with the clock in the SELECT that reads the view."
        );
        Err(Error::at(self.position(), message))
    }

    fn column_or_keyword(&mut self) -> Result<ExprKind> {
        for constant in [Literal::Null, Literal::Boolean(true), Literal::Boolean(false)] {
            if self.take(&constant.text()) {
                return Ok(ExprKind::Literal(constant));
            }
        }
        if !self.is_identifier() {
            return Err(self.expected("an expression"));
        }

        let first = self.label()?.text;
        Ok(match self.take_token(&Token::Period) {
            true => ExprKind::Column { relation: Some(first), name: self.label()?.text },
            false => ExprKind::Column { relation: None, name: first },
        })
    }

    pub(super) fn number_literal(&mut self, sign: &str) -> Result<Expr> {
        let (position, end) = (self.position(), self.span().end);
        let text = format!("{sign}{}", self.peek(0));
        self.advance();

        // Otherwise 1_000 would be 1 with an alias.
        if self.word(0).is_some() && self.span().start == end {
            return Err(self.expected_among("a space after the number", &[]));
        }
        let integer = text.parse().map(Literal::Integer).or(text.parse().map(Literal::BigInt));
        Ok(literal(integer.unwrap_or(Literal::Decimal(text)), position))
    }

    /// Parses a constant such as `DATE '2024-01-31'` or `INTERVAL '3' MONTH`.
    fn typed_literal(&mut self) -> Result<Expr> {
        let position = self.position();
        if !self.take("INTERVAL") {
            let cast = self.cast_target()?;
            return node(cast, vec![literal(Literal::String(self.string()?), position)], position);
        }

        let text = self.string()?;
        let units = ["YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND"];
        let unit = units.into_iter().find(|unit| self.take(unit));
        if unit.is_some() && text.parse::<i64>().is_err() {
            return Err(Error::at(position, "An INTERVAL before a unit must be a whole number."));
        }
        node(ExprKind::Interval(format!("{text} {}", unit.unwrap_or(""))), Vec::new(), position)
    }

    fn cast(&mut self, value: Expr) -> Result<Expr> {
        let position = self.position();
        if let ExprKind::Literal(Literal::String(text)) = &value.kind
            && self.take("INTERVAL")
        {
            return node(ExprKind::Interval(text.clone()), Vec::new(), position);
        }
        node(self.cast_target()?, vec![value], position)
    }

    pub(super) fn cast_target(&mut self) -> Result<ExprKind> {
        if self.take("NUMERIC") || self.take("DECIMAL") {
            let digits = self.type_modifiers()?;
            let scale = digits.get(1).copied().unwrap_or(0);
            let target = match digits[..] {
                [] => CastTarget::Numeric,
                [precision] | [precision, _]
                    if (scale.max(1)..=MAX_PRECISION).contains(&precision) =>
                {
                    CastTarget::Type(Type::decimal(precision, scale))
                }
                _ => return Err(self.refusal("this precision and scale")),
            };
            return Ok(ExprKind::Cast(target, "NUMERIC"));
        }

        let found = TYPES.into_iter().find(|(names, _)| names.iter().any(|it| self.take(it)));
        let Some(([.., name], ty)) = found else {
            return Err(self.refusal(&format!("a cast to {}", self.peek(0))));
        };
        let target = match (*name, &self.type_modifiers()?[..]) {
            (_, []) => CastTarget::Type(ty),
            ("VARCHAR", &[length]) if let Ok(length) = length.try_into() => {
                CastTarget::Varchar(length)
            }
            _ => return Err(self.refusal(&format!("a precision of {name}"))),
        };
        Ok(ExprKind::Cast(target, name))
    }

    fn type_modifiers(&mut self) -> Result<Vec<u32>> {
        match self.peek(0) {
            Token::LParen => self.parenthesized(|it| it.number()),
            _ => Ok(Vec::new()),
        }
    }

    fn case(&mut self) -> Result<Expr> {
        let position = self.position();
        self.expect("CASE")?;
        let has_operand = !self.is("WHEN");
        let mut args = if has_operand { vec![self.expr()?] } else { Vec::new() };

        while args.len() < 2 || self.is("WHEN") {
            for word in ["WHEN", "THEN"] {
                self.expect(word)?;
                args.push(self.expr()?);
            }
        }
        args.push(if self.take("ELSE") { self.expr()? } else { literal(Literal::Null, position) });
        self.expect("END")?;
        node(ExprKind::Case { has_operand }, args, position)
    }

    fn call(&mut self) -> Result<Expr> {
        let position = self.position();
        let name = self.label()?.text;

        let call = match name.as_str() {
            "EXISTS" => {
                let kind = ExprKind::Subquery(SubqueryKind::Exists, self.subquery()?.into());
                node(kind, Vec::new(), position)
            }
            "CAST" => self.enclosed(|it| {
                let value = it.expr()?;
                it.expect("AS").and_then(|()| it.cast(value))
            }),
            "ROW_NUMBER" => self.row_number(position),
            "TRIM" => self.enclosed(|it| it.trim(position)),
            known if AGGREGATES.contains(&known) => self.aggregate(name, position),
            _ => {
                let args = self.enclosed(|it| it.arguments(&name))?;
                node(ExprKind::Call(name), args, position)
            }
        }?;

        if self.is("OVER") {
            return Err(self.refusal("window functions other than ROW_NUMBER"));
        }
        self.refuse_any(&["WITHIN GROUP"]).map(|()| call)
    }

    fn arguments(&mut self, function: &str) -> Result<Vec<Expr>> {
        let position = self.position();
        if self.is("DISTINCT") {
            return Err(self.refusal(&format!("the aggregate function {function}")));
        }

        match function {
            _ if *self.peek(0) == Token::RParen => Ok(Vec::new()),
            "EXTRACT" => {
                let field = literal(Literal::String(self.spelling("a field")?), position);
                self.expect("FROM")?;
                Ok(vec![field, self.expr()?])
            }
            "POSITION" => {
                let part = self.expr_above(Precedence::Membership)?;
                self.expect("IN")?;
                Ok(vec![self.expr()?, part])
            }
            _ => {
                let mut args = self.separated(Self::expr)?;
                if function == "SUBSTRING" && args.len() == 1 {
                    let start = self.take("FROM").then(|| self.expr()).transpose()?;
                    args.push(start.unwrap_or(literal(Literal::Integer(1), position)));
                    args.extend(self.take("FOR").then(|| self.expr()).transpose()?);
                }
                Ok(args)
            }
        }
    }

    fn trim(&mut self, position: Position) -> Result<Expr> {
        let sides = [("LEADING", "LTRIM"), ("TRAILING", "RTRIM"), ("BOTH", "BTRIM")];
        let name = sides.iter().find(|(word, _)| self.take(word)).map_or("BTRIM", |it| it.1);

        self.take("FROM");
        let mut args = self.separated(Self::expr)?;
        if self.take("FROM") {
            args.insert(0, self.expr()?);
        }
        node(ExprKind::Call(name.to_owned()), args, position)
    }

    fn aggregate(&mut self, name: String, position: Position) -> Result<Expr> {
        self.expect_token(&Token::LParen)?;
        let is_distinct = !self.take("ALL") && self.take("DISTINCT");
        let args = match name == "COUNT" && !is_distinct && self.take_token(&Token::Mul) {
            true => vec![literal(Literal::Boolean(true), position)],
            false => self.separated(Self::expr)?,
        };
        let order_by = self.listed("ORDER BY", Self::sort_key)?;
        self.expect_token(&Token::RParen)?;

        let condition = |it: &mut Self| it.expect("WHERE").and_then(|()| it.expr());
        let filter = self.take("FILTER").then(|| self.enclosed(condition)).transpose()?;
        let call = AggregateCall { name, is_distinct, order_by, filter };
        node(ExprKind::Aggregate(Box::new(call)), args, position)
    }

    fn row_number(&mut self, position: Position) -> Result<Expr> {
        self.enclosed(|_| Ok(()))?;
        self.expect("OVER")?;
        self.enclosed(|it| {
            let partition = it.listed("PARTITION BY", Self::expr)?;
            node(ExprKind::RowNumber(it.listed("ORDER BY", Self::sort_key)?), partition, position)
        })
    }
}
