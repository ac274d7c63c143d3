//! Parses standard SQL expressions that ksqlDB lacks, such as EXTRACT and INTERVAL. Most are
//! rewritten as function calls and casts.

use sqlparser::ast::{Expr, Value};
use sqlparser::tokenizer::{Span, Token};

use super::cursor::Cursor;
use super::dialect::{form, node};
use crate::ast::COLLATE;
use crate::error::{Error, Result};
use crate::types::Type;
use crate::{cast, temporal};

/// The aggregate functions that support FILTER. They must ignore NULL, because FILTER replaces
/// excluded values with NULL.
const FILTERABLE: &[&str] = &[
    "AVG",
    "BOOL_AND",
    "BOOL_OR",
    "CORRELATION",
    "COUNT",
    "COUNT_DISTINCT",
    "HISTOGRAM",
    "MAX",
    "MEDIAN",
    "MIN",
    "PERCENTILE_CONT",
    "PERCENTILE_DISC",
    "STDDEV",
    "STDDEV_POP",
    "STDDEV_SAMP",
    "STDDEV_SAMPLE",
    "STRING_AGG",
    "SUM",
    "TOPK",
    "TOPKDISTINCT",
    "VARIANCE",
    "VAR_POP",
    "VAR_SAMP",
];

fn text(text: String, span: Span) -> Expr {
    Expr::Value(Value::SingleQuotedString(text).with_span(span))
}

pub(super) fn cast_to(ty: &Type, span: Span, value: Expr) -> Expr {
    node(form::CAST, serde_json::to_string(ty).expect("a type is JSON"), span, vec![value])
}

/// Parses an interval such as `1 day 12 hours` into its months, its days, and its milliseconds
/// including those days.
fn parse_interval(text: &str) -> Option<(i64, i64, i64)> {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.first()?;
    words.chunks(2).try_fold((0_i64, 0_i64, 0_i64), |(months, days, ms), pair| {
        let count = i64::from(pair[0].parse::<i32>().ok()?);
        let (unit_months, unit_ms) = temporal::calendar_unit(pair.get(1)?)?;
        let days = days.checked_add(count * (unit_ms / temporal::DAY_MS))?;
        Some((months.checked_add(count * unit_months)?, days, ms.checked_add(count * unit_ms)?))
    })
}

impl Cursor<'_, '_> {
    pub(super) fn unsupported(&self, what: &str) -> Error {
        Error::at(
            self.position(),
            format!(
                "{what} needs a materialized view, or a history query in the PostgreSQL dialect."
            ),
        )
    }

    /// A literal such as `DATE '2024-01-31'` or `INTERVAL '1' DAY`, if one follows.
    pub(super) fn typed_literal(&mut self) -> Result<Option<Expr>> {
        let (Token::SingleQuotedString(written) | Token::Number(written, _)) = self.peek(1) else {
            return Ok(None);
        };
        let mut written = written.clone();
        let span = self.span();
        let position = self.position();
        let types = [("DATE", Type::Date), ("TIME", Type::Time), ("TIMESTAMP", Type::Timestamp)];
        if let Some((_, ty)) = types.iter().find(|(word, _)| self.take(word)) {
            cast::parse(&written, ty).map_err(|error| Error::from(error).or_at(position))?;
            return Ok(Some(cast_to(ty, span, text(self.string()?, span))));
        } else if !self.take("INTERVAL") {
            return Ok(None);
        }
        self.advance();
        if !written.trim().contains(' ') {
            written = format!("{written} {}", self.any_name()?.text);
        }
        let invalid = || {
            Error::at(
                position,
                "An INTERVAL has whole numbers and units, as in INTERVAL '1 day 12 hours'.",
            )
        };
        let (months, days, ms) = parse_interval(&written).ok_or_else(invalid)?;
        Ok(Some(node(form::INTERVAL, format!("[{months},{days},{ms}]"), span, Vec::new())))
    }

    /// Parses the name after COLLATE, which is in double quotes as in PostgreSQL.
    pub(super) fn collate(&mut self, value: Expr, span: Span) -> Result<Expr> {
        let name = text(self.spelling("the name of a collation")?, span);
        Ok(node(form::CALL, COLLATE, span, vec![value, name]))
    }

    /// Parses the rest of an `EXTRACT(field FROM value)` call.
    pub(super) fn extract(&mut self, span: Span) -> Result<Expr> {
        let field = text(self.any_name()?.text, span);
        self.expect("FROM")?;
        let args = vec![field, self.subexpr(0)?];
        self.expect_token(&Token::RParen).map(|()| node(form::CALL, "EXTRACT", span, args))
    }

    /// Parses the rest of a SUBSTRING call, which may be `SUBSTRING(text FROM start FOR length)`.
    pub(super) fn substring(&mut self, span: Span) -> Result<Expr> {
        let mut args = self.list(|cursor| cursor.subexpr(0))?;
        if args.len() == 1 && self.take("FROM") {
            args.push(self.subexpr(0)?);
            args.extend(self.clause("FOR", |cursor| cursor.subexpr(0))?);
        }
        self.expect_token(&Token::RParen)?;
        self.finish_call("SUBSTRING", span, args)
    }

    /// Parses the rest of `STRING_AGG(text, separator [ORDER BY key [ASC | DESC]])`.
    pub(super) fn string_agg(&mut self, span: Span) -> Result<Expr> {
        let mut args = self.list(|cursor| cursor.subexpr(0))?;
        if let Some(key) = self.clause("ORDER BY", |cursor| cursor.subexpr(0))? {
            let is_descending = !self.take("ASC") && self.take("DESC");
            args.extend([key, Expr::Value(Value::Boolean(is_descending).with_span(span))]);
        }
        self.expect_token(&Token::RParen)?;
        self.finish_call("STRING_AGG", span, args)
    }

    /// Parses the rest of `ROW_NUMBER() OVER ([PARTITION BY …] ORDER BY …)`.
    pub(super) fn row_number(&mut self, span: Span) -> Result<Expr> {
        self.expect_token(&Token::RParen)?;
        self.expect("OVER")?;
        self.expect_token(&Token::LParen)?;
        let partition = self.clause("PARTITION BY", |cursor| cursor.list(|it| it.subexpr(0)))?;
        let partition = partition.unwrap_or_default();

        self.expect("ORDER BY")?;
        let sort_keys = self.list(|cursor| Ok((cursor.subexpr(0)?, cursor.direction()?)))?;
        let (keys, order): (Vec<_>, Vec<_>) = sort_keys.into_iter().unzip();
        self.expect_token(&Token::RParen)?;

        let prefix = serde_json::to_string(&(partition.len(), order)).expect("directions are JSON");
        Ok(node(form::ROW_NUMBER, prefix, span, partition.into_iter().chain(keys).collect()))
    }

    /// Builds a function call, parsing any clauses after its argument list, such as WITHIN GROUP.
    pub(super) fn finish_call(
        &mut self,
        name: &str,
        span: Span,
        mut args: Vec<Expr>,
    ) -> Result<Expr> {
        if self.take("WITHIN GROUP") {
            self.expect_token(&Token::LParen)?;
            self.expect("ORDER BY")?;
            args.insert(0, self.subexpr(0)?);
            self.take("ASC");
            self.expect_token(&Token::RParen)?;
        }

        if self.is("FILTER") && *self.peek(1) == Token::LParen {
            if !FILTERABLE.contains(&name) {
                return Err(Error::at(
                    self.position(),
                    format!("FILTER does not apply to {name}. Use WHERE."),
                ));
            }

            (0..2).for_each(|_| self.advance());
            self.expect("WHERE")?;
            let value = if args.is_empty() { text(String::new(), span) } else { args.remove(0) };
            let branches = vec![self.subexpr(0)?, value, Expr::Value(Value::Null.with_span(span))];
            args.insert(0, node(form::CASE, "", span, branches));
            self.expect_token(&Token::RParen)?;
        }

        let names_window = self.word(1).is_some_and(|word| !word.eq_ignore_ascii_case("FROM"));
        if self.is("OVER") && (*self.peek(1) == Token::LParen || names_window) {
            return Err(self.unsupported("A window function other than ROW_NUMBER"));
        }

        Ok(node(form::CALL, name, span, args))
    }
}
