//! Turns the parameters of a prepared statement into constants.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use super::expr::{literal, node};
use crate::ast::Literal;
use crate::ast::view::{CastTarget, Expr, ExprKind, Parameter};
use crate::error::{Condition, Error, Result};
use crate::types::Type;

/// PostgreSQL's name for a selected parameter.
const COLUMN_NAME: &str = "?column?";
/// Each use of a parameter copies its value, so a short statement could fill the memory.
const MAX_PARAMETER_BYTES: usize = 4 << 20;

impl Parameter {
    /// The constant that has the value; `None` for NULL.
    pub(crate) fn literal(&self) -> Option<Literal> {
        let text = self.text.as_ref()?;
        Some(match text.parse() {
            // Some functions, such as ROUND, need an integer constant.
            Ok(number) if self.ty == Some(Type::Integer) => Literal::Integer(number),
            _ => Literal::String(text.clone()),
        })
    }
}

impl ViewParser<'_, '_, '_> {
    /// The position of the parameter that comes next.
    pub(super) fn parameter_index(&self) -> Option<usize> {
        let Token::Placeholder(text) = self.peek(0) else { return None };
        text.strip_prefix('$')?.parse::<usize>().ok()?.checked_sub(1)
    }

    /// The position and the value of the parameter that comes next.
    fn next_parameter(&self) -> Option<(usize, &Parameter)> {
        let index = self.parameter_index()?;
        Some((index, self.parameters.get(index)?))
    }

    pub(super) fn parameter(&mut self) -> Result<Option<Expr>> {
        let Some((index, parameter)) = self.next_parameter() else { return Ok(None) };
        let Parameter { ty, text } = parameter;
        let position = self.position();

        let bytes = self.parameter_bytes + text.as_ref().map_or(0, String::len);
        if bytes > MAX_PARAMETER_BYTES {
            let message = "The parameters have more than 4 MiB, with each use of one counted.";
            return Err(Error::at(position, message).with_cause(Condition::LimitExceeded));
        }

        let value = match parameter.literal() {
            Some(value) => Expr { parameter: Some(index), ..literal(value, position) },
            None => node(ExprKind::NullParameter(index), Vec::new(), position)?,
        };
        let target = match ty {
            Some(Type::Decimal { .. }) => Some(CastTarget::Numeric),
            ty => ty.clone().map(CastTarget::Type),
        };

        self.parameter_bytes = bytes;
        self.value_parameters.push(index);
        self.advance();
        match target {
            Some(target) => node(ExprKind::Cast(target, COLUMN_NAME), vec![value], position),
            None => Ok(value),
        }
        .map(Some)
    }

    /// Parses the count of LIMIT or OFFSET. Returns `None` for a parameter that is NULL.
    pub(super) fn row_count(&mut self) -> Result<Option<u64>> {
        let Some((index, parameter)) = self.next_parameter() else {
            return self.number().map(Some);
        };
        let count = parameter.text.as_ref().map(|text| text.trim().parse::<u64>()).transpose();
        let count = count.map_err(|_| {
            Error::at(self.position(), "A number of rows must be an integer that is not negative.")
        })?;

        self.count_parameters.push(index);
        self.advance();
        // SQLAlchemy writes `LIMIT $1::INTEGER`.
        if self.take_token(&Token::DoubleColon) {
            self.choose(&[
                ("INTEGER", ()),
                ("INT", ()),
                ("INT4", ()),
                ("BIGINT", ()),
                ("INT8", ()),
            ])?;
        }
        Ok(count)
    }
}
