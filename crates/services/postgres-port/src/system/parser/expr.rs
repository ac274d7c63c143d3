//! Parses expressions, with PostgreSQL's precedence.

use headwater_sql::Value;

use super::{Parser, too_complex};
use crate::error::{Error, Result, state};
use crate::limits::MAX_NESTING;
use crate::system::ast::{Aggregate, Expr, SubqueryKind};
use crate::system::catalog::SYSTEM_SCHEMAS;
use crate::system::functions::{AGGREGATES, is_about_session};
use crate::tokens::Token;
use crate::types::Type;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    Lowest,
    Or,
    And,
    Not,
    Is,
    Comparison,
    Membership,
    Other,
    Sum,
    Product,
    Sign,
}

const WORD_OPERATORS: [(&str, Precedence); 14] = [
    ("or", Precedence::Or),
    ("and", Precedence::And),
    ("is", Precedence::Is),
    ("isnull", Precedence::Is),
    ("notnull", Precedence::Is),
    ("between", Precedence::Membership),
    ("not between", Precedence::Membership),
    ("in", Precedence::Membership),
    ("not in", Precedence::Membership),
    ("like", Precedence::Membership),
    ("not like", Precedence::Membership),
    ("ilike", Precedence::Membership),
    ("not ilike", Precedence::Membership),
    ("operator (", Precedence::Other),
];

/// The functions that need no parentheses.
const KEYWORD_FUNCTIONS: &[&str] = &[
    "current_catalog",
    "current_role",
    "current_schema",
    "current_timestamp",
    "current_user",
    "session_user",
    "user",
];

fn negated_if(is_negated: bool, expr: Expr) -> Expr {
    if is_negated { Expr::call("NOT", [expr]) } else { expr }
}

fn null() -> Expr {
    Expr::Constant(Value::Null, Type::UNKNOWN)
}

fn quantified(operator: &str, is_all: bool, operands: [Expr; 2]) -> Expr {
    Expr::Quantified { operator: operator.to_owned(), is_all, operands: Box::new(operands) }
}

impl<'a> Parser<'_, 'a> {
    pub(super) fn expr(&mut self) -> Result<Expr> {
        self.expr_above(Precedence::Lowest)
    }

    /// Parses an expression whose operators bind more tightly than `floor`.
    fn expr_above(&mut self, floor: Precedence) -> Result<Expr> {
        self.nested(|parser| {
            let mut left = match parser.take_any(&["not", "-"]) {
                Some("not") => Expr::call("NOT", [parser.expr_above(Precedence::Not)?]),
                Some(_) => {
                    let zero = Expr::Constant(Value::BigInt(0), Type::INT2);
                    Expr::call("-", [zero, parser.expr_above(Precedence::Sign)?])
                }
                None => parser.operand()?,
            };

            for _ in 0..MAX_NESTING {
                match parser.next_operator().filter(|(_, level)| *level > floor) {
                    Some((operator, level)) => left = parser.infix(left, operator, level)?,
                    None => return Ok(left),
                }
            }
            Err(too_complex())
        })
    }

    fn next_operator(&self) -> Option<(&'a str, Precedence)> {
        let Token::Symbol(symbol) = *self.peek() else {
            return WORD_OPERATORS.into_iter().find(|(words, _)| self.is(words));
        };
        let level = match symbol {
            "=" | "<>" | "!=" | "<" | "<=" | ">" | ">=" => Precedence::Comparison,
            "+" | "-" => Precedence::Sum,
            "*" | "/" | "%" => Precedence::Product,
            _ if symbol.starts_with(['~', '!', '|', '&', '<', '>', '@']) => Precedence::Other,
            _ => return None,
        };
        Some((symbol, level))
    }

    fn infix(&mut self, left: Expr, written: &str, level: Precedence) -> Result<Expr> {
        self.expect(written)?;
        let is_negated = written.starts_with("not");
        let operator = match written {
            "and" | "or" => {
                let mut args = vec![left, self.expr_above(level)?];
                while self.take(written) {
                    args.push(self.expr_above(level)?);
                }
                return Ok(Expr::Call(written.to_ascii_uppercase(), args));
            }
            "is" => return self.test(left),
            "isnull" | "notnull" => {
                return Ok(negated_if(is_negated, Expr::call("IS NULL", [left])));
            }
            "between" | "not between" => {
                let low = self.expr_above(level)?;
                self.expect("and")?;
                let args = [left, low, self.expr_above(level)?];
                return Ok(negated_if(is_negated, Expr::call("BETWEEN", args)));
            }
            "in" | "not in" if self.is_subquery() => {
                let operands = [left, self.subquery(SubqueryKind::Array)?];
                return Ok(negated_if(is_negated, quantified("=", false, operands)));
            }
            "in" | "not in" => {
                let mut args = self.enclosed(|it| it.separated(Self::expr))?;
                args.insert(0, left);
                return Ok(negated_if(is_negated, Expr::call("IN", args)));
            }
            "like" => "~~",
            "not like" => "!~~",
            "ilike" => "~~*",
            "not ilike" => "!~~*",
            "!=" => "<>",
            "operator (" => {
                self.take("pg_catalog .");
                let Token::Symbol(symbol) = self.next() else { return Err(self.unexpected()) };
                self.expect(")")?;
                symbol
            }
            symbol => symbol,
        };

        let Some(quantifier) = self.take_any(&["any", "some", "all"]) else {
            return Ok(Expr::call(operator, [left, self.expr_above(level)?]));
        };
        let array = match self.is_subquery() {
            true => self.subquery(SubqueryKind::Array)?,
            false => self.enclosed(Self::expr)?,
        };
        Ok(quantified(operator, quantifier == "all", [left, array]))
    }

    /// Parses what follows IS.
    fn test(&mut self, value: Expr) -> Result<Expr> {
        let is_negated = self.take("not");
        let (other, is_equal) = match self.take_any(&["null", "true", "false", "distinct from"]) {
            Some("null") => return Ok(negated_if(is_negated, Expr::call("IS NULL", [value]))),
            Some("distinct from") => (self.expr_above(Precedence::Is)?, is_negated),
            Some(word) => (Expr::Constant((word == "true").into(), Type::BOOL), !is_negated),
            None => return Err(self.unexpected()),
        };
        Ok(negated_if(is_equal, Expr::call("IS DISTINCT FROM", [value, other])))
    }

    fn operand(&mut self) -> Result<Expr> {
        let mut expr = self.primary()?;
        for _ in 0..MAX_NESTING {
            match self.take_any(&["::", "[", ".", "collate"]) {
                Some("::") => expr = Expr::Cast(Box::new(expr), self.type_name()?),
                Some("[") => {
                    expr = Expr::call("[]", [expr, self.expr()?]);
                    self.expect("]")?;
                }
                Some(".") => expr = Expr::Field(Box::new(expr), self.name()?),
                Some(_) if ["default", "C"].contains(&&*self.qualified_name()?.1) => {}
                Some(_) => return Err(Error::unsupported("other collations than \"C\"")),
                None => return Ok(expr),
            }
        }
        Err(too_complex())
    }

    fn type_name(&mut self) -> Result<Type> {
        let phrases = ["character varying", "double precision", "timestamp with time zone"];
        let name = match self.take_any(&phrases) {
            Some(phrase) => phrase.to_owned(),
            // Only `"char"` is the type of the catalogs.
            None if self.take("char") => "bpchar".to_owned(),
            None => self.qualified_name()?.1,
        };

        let mut ty = Type::named(&name);
        if self.take("[ ]") {
            ty = ty.and_then(Type::array);
        }
        self.has_session_function |= name.starts_with("reg") || name == "oid" || name == "name";
        ty.ok_or_else(|| {
            Error::new(state::UNDEFINED_OBJECT, format!("There is no type \"{name:.80}\"."))
        })
    }

    fn subquery(&mut self, kind: SubqueryKind) -> Result<Expr> {
        Ok(Expr::Subquery(kind, Box::new(self.enclosed(Self::query)?)))
    }

    fn primary(&mut self) -> Result<Expr> {
        let constant = match self.peek() {
            Token::Number(digits) => {
                let number: i64 = digits.parse().map_err(|_| self.unexpected())?;
                let ty = if i32::try_from(number).is_ok() { Type::INT4 } else { Type::INT8 };
                Expr::Constant(number.into(), ty)
            }
            Token::Text(text) => Expr::Constant(text.as_str().into(), Type::UNKNOWN),
            Token::Parameter(index) => Expr::Parameter(*index),
            _ if self.is("null") => null(),
            _ if self.is("true") || self.is("false") => {
                Expr::Constant(self.is("true").into(), Type::BOOL)
            }
            _ => return self.compound(),
        };
        self.next();
        Ok(constant)
    }

    fn compound(&mut self) -> Result<Expr> {
        if self.is_subquery() {
            self.subquery(SubqueryKind::Scalar)
        } else if self.is("(") {
            self.expect("(")?;
            let inner = self.expr()?;
            self.expect(")").map(|()| inner)
        } else if self.take("array [") {
            let items = if self.is("]") { Vec::new() } else { self.separated(Self::expr)? };
            self.expect("]").map(|()| Expr::call("array", items))
        } else if self.take("array") {
            self.subquery(SubqueryKind::Array)
        } else if self.take("exists") {
            self.subquery(SubqueryKind::Exists)
        } else if self.take("case") {
            self.case()
        } else if self.take("cast") {
            self.enclosed(|it| {
                let value = it.expr()?;
                it.expect("as")?;
                Ok(Expr::Cast(Box::new(value), it.type_name()?))
            })
        } else {
            self.column_or_call()
        }
    }

    fn case(&mut self) -> Result<Expr> {
        let operand = (!self.is("when")).then(|| self.expr().map(Box::new)).transpose()?;
        let mut branches = Vec::new();
        while self.take("when") {
            let condition = self.expr()?;
            self.expect("then")?;
            branches.push([condition, self.expr()?]);
        }

        let otherwise = Box::new(self.clause("else", Self::expr)?.unwrap_or_else(null));
        self.expect("end").map(|()| Expr::Case { operand, branches, otherwise })
    }

    fn column_or_call(&mut self) -> Result<Expr> {
        if !self.is_identifier() && *self.ahead(1) != Token::Symbol("(") {
            return Err(self.unexpected());
        }
        let is_keyword = KEYWORD_FUNCTIONS.iter().any(|word| self.is(word));
        let (qualifier, name) = self.qualified_name()?;
        if !self.is("(") && !is_keyword {
            return Ok(Expr::Column { relation: qualifier, name });
        }

        if let Some(schema) = qualifier.filter(|it| !SYSTEM_SCHEMAS.contains(&it.as_str())) {
            let message = format!("There is no function {schema}.{name}.");
            return Err(Error::new(state::UNDEFINED_FUNCTION, message));
        } else if !name.starts_with(|it: char| it.is_lowercase() || it == '_') {
            // The other names are those of operators.
            return Err(Error::new(
                state::UNDEFINED_FUNCTION,
                format!("There is no function {name}."),
            ));
        }
        self.has_session_function |= is_about_session(&name);

        if AGGREGATES.contains(&name.as_str()) {
            self.aggregate(name)
        } else if name == "row_number" {
            self.expect("( ) over")?;
            self.enclosed(|it| {
                let partition = it.listed("partition by", Self::expr)?;
                Ok(Expr::RowNumber { partition, order: it.listed("order by", Self::sort_key)? })
            })
        } else if name == "trim" && self.take("( trailing") {
            let letters = self.expr()?;
            self.expect("from")?;
            let call = Expr::call("rtrim", [self.expr()?, letters]);
            self.expect(")").map(|()| call)
        } else if self.is("(") {
            Ok(Expr::Call(name, self.enclosed(Self::arguments)?))
        } else {
            Ok(Expr::Call(name, Vec::new()))
        }
    }

    pub(super) fn arguments(&mut self) -> Result<Vec<Expr>> {
        if self.is(")") { Ok(Vec::new()) } else { self.separated(Self::expr) }
    }

    fn aggregate(&mut self, name: String) -> Result<Expr> {
        self.expect("(")?;
        let is_distinct = self.take("distinct");
        let args = match name == "count" && self.take("*") {
            true => vec![Expr::Constant(true.into(), Type::BOOL)],
            false => self.separated(Self::expr)?,
        };
        let order = self.listed("order by", Self::sort_key)?;
        self.expect(")")?;

        let filter = self.clause("filter ( where", Self::expr)?;
        if filter.is_some() {
            self.expect(")")?;
        }
        Ok(Expr::Aggregate(Box::new(Aggregate { name, is_distinct, args, order, filter })))
    }
}
