//! Helpers that parse keywords, identifiers and literals from a `sqlparser` token stream, and build
//! the syntax errors for them.

use sqlparser::parser::{Parser, ParserError};
use sqlparser::tokenizer::{Span, Token};

use super::dialect::StreamDialect;
use super::{KEYWORDS, convert};
use crate::ast::{Expr, ExprKind, Literal, Name};
use crate::error::{Error, Position, Result, suggestion};
use crate::limits::{MAX_DURATION_MS, MAX_NESTING};
use crate::reserved::IN_KSQLDB;
use crate::temporal;

/// The separator between the text and the position in `sqlparser`'s error messages.
const AT_LINE: &str = " at Line: ";

pub(super) struct Cursor<'p, 'd> {
    pub parser: &'p mut Parser<'d>,
    pub dialect: &'p StreamDialect,
}

pub(super) fn position(span: Span) -> Position {
    let length = if span.end.line == span.start.line {
        span.end.column.saturating_sub(span.start.column)
    } else {
        1
    };
    Position {
        line: span.start.line as u32,
        column: span.start.column as u32,
        length: length as u32,
    }
}

/// The cause of an error for a statement that is too large or too deeply nested.
#[derive(Debug, thiserror::Error)]
#[error("the statement is above a limit")]
struct AboveLimit;

pub(super) fn is_above_limit(error: &Error) -> bool {
    error.cause.as_ref().is_some_and(|cause| cause.is::<AboveLimit>())
}

/// Converts an error to `sqlparser`'s error type, with the position appended to the message.
pub(super) fn to_parser_error(error: Error) -> ParserError {
    if is_above_limit(&error) {
        return ParserError::RecursionLimitExceeded;
    }

    let Position { line, column, .. } = error.position.unwrap_or_default();
    ParserError::ParserError(format!("{}{AT_LINE}{line}, Column: {column}", error.message))
}

impl Cursor<'_, '_> {
    pub fn peek(&self, ahead: usize) -> &Token {
        &self.parser.peek_nth_token_ref(ahead).token
    }

    pub fn span(&self) -> Span {
        self.parser.peek_token_ref().span
    }

    pub fn position(&self) -> Position {
        position(self.span())
    }

    pub fn advance(&mut self) {
        self.parser.advance_token();
    }

    /// The text of the token `ahead` positions from here, if it is an unquoted word.
    pub fn word(&self, ahead: usize) -> Option<&str> {
        match self.peek(ahead) {
            Token::Word(word) if word.quote_style.is_none() => Some(&word.value),
            _ => None,
        }
    }

    /// Whether the next tokens are these words, which are separated by spaces.
    pub fn is(&self, words: &str) -> bool {
        let mut words = words.split(' ').enumerate();
        words.all(|(ahead, word)| {
            self.word(ahead).is_some_and(|found| found.eq_ignore_ascii_case(word))
        })
    }

    pub fn take(&mut self, words: &str) -> bool {
        let found = self.is(words);
        words.split(' ').filter(|_| found).for_each(|_| self.advance());
        found
    }

    pub fn expect(&mut self, words: &str) -> Result<()> {
        words.split(' ').try_for_each(|word| self.choose(&[(word, ())]))
    }

    /// Consumes the first keyword phrase of `choices` that matches the next tokens, and returns its
    /// value.
    pub fn choose<T: Copy>(&mut self, choices: &[(&str, T)]) -> Result<T> {
        if let Some((_, choice)) = choices.iter().find(|(words, _)| self.take(words)) {
            return Ok(*choice);
        }
        let words: Vec<&str> = choices.iter().map(|(words, _)| *words).collect();
        let what = match words.split_last() {
            Some((last, others)) if !others.is_empty() => {
                format!("{} or {last}", others.join(", "))
            }
            _ => words.concat(),
        };
        Err(self.expected_among(&what, &words))
    }

    pub fn take_token(&mut self, token: &Token) -> bool {
        self.parser.consume_token(token)
    }

    pub fn expect_token(&mut self, token: &Token) -> Result<()> {
        if self.take_token(token) { Ok(()) } else { Err(self.expected(&format!("'{token}'"))) }
    }

    pub fn above_limit(&self, message: String) -> Error {
        Error::at(self.position(), message).with_cause(AboveLimit)
    }

    pub fn expected(&self, what: &str) -> Error {
        self.expected_among(what, KEYWORDS)
    }

    /// Builds a syntax error that suggests one of `words` for the next token or the previous one,
    /// because a misspelled keyword is often parsed as an alias.
    pub fn expected_among(&self, what: &str, words: &[&str]) -> Error {
        let hint = |token: &Token| match token {
            Token::Word(word) if word.quote_style.is_none() && word.value.len() > 2 => {
                let is_keyword =
                    KEYWORDS.iter().any(|keyword| keyword.eq_ignore_ascii_case(&word.value));
                Some(suggestion(&word.value, words.iter().copied()))
                    .filter(|it| !is_keyword && !it.is_empty())
            }
            _ => None,
        };

        let next = self.peek(0);
        let previous = self.parser.get_current_token();
        if let (None, Some(hint), true) =
            (hint(next), hint(&previous.token), self.parser.index() > 0)
        {
            return Error::at(
                position(previous.span),
                format!("Expected {what} after {}.{hint}", previous.token),
            );
        }

        let found = match next {
            Token::EOF | Token::SemiColon => "the end of the statement".to_owned(),
            Token::Word(_) | Token::Number(..) | Token::SingleQuotedString(_) => {
                next.to_string().chars().take(60).collect()
            }
            _ => format!("'{next}'"),
        };
        Error::at(
            self.position(),
            format!("Expected {what}, found {found}.{}", hint(next).unwrap_or_default()),
        )
    }

    pub fn is_reserved(&self) -> bool {
        self.word(0).is_some_and(|word| {
            IN_KSQLDB.iter().any(|reserved| reserved.eq_ignore_ascii_case(word))
        })
    }

    pub fn name(&mut self) -> Result<Name> {
        if let Some(word) = self.word(0).filter(|_| self.is_reserved()).map(str::to_uppercase) {
            let message = format!(
                "Expected a name, found the keyword {word}. As a name it needs backquotes: \
                 `{word}`."
            );
            return Err(Error::at(self.position(), message));
        }
        self.any_name()
    }

    /// Parses an identifier, and accepts reserved words too.
    pub fn any_name(&mut self) -> Result<Name> {
        let text = match self.peek(0) {
            Token::Word(word) if word.quote_style.is_none() => word.value.to_uppercase(),
            Token::Word(word) if !word.value.is_empty() => word.value.clone(),
            // Join a number and a directly adjacent word into one identifier, because the tokenizer
            // splits a name that begins with digits.
            Token::Number(..)
                if self.word(1).is_some()
                    && self.parser.peek_nth_token_ref(1).span.start == self.span().end =>
            {
                let position = self.position();
                return Ok(Name { text: self.spelling("a name")?.to_uppercase(), position });
            }
            _ => return Err(self.expected_among("a name", &[])),
        };
        let name = Name { text, position: self.position() };
        self.advance();
        Ok(name)
    }

    pub fn string(&mut self) -> Result<String> {
        let Token::SingleQuotedString(text) = self.peek(0).clone() else {
            return Err(self.expected_among("a text in single quotes", &[]));
        };
        self.advance();
        Ok(text)
    }

    /// Parses a name, such as a topic name, exactly as written: either quoted text, or the adjacent
    /// tokens up to the next space.
    pub fn spelling(&mut self, what: &str) -> Result<String> {
        let mut text = String::new();
        let mut end = self.span().start;
        loop {
            match self.peek(0) {
                Token::SingleQuotedString(_) if text.is_empty() => return self.string(),
                Token::Word(word) if word.quote_style.is_some() && text.is_empty() => {
                    return Ok(self.any_name()?.text);
                }
                token @ (Token::Word(_) | Token::Number(..) | Token::Minus | Token::Period)
                    if self.span().start == end =>
                {
                    text += &token.to_string();
                }
                _ if text.is_empty() => return Err(self.expected_among(what, &[])),
                _ => return Ok(text),
            }
            end = self.span().end;
            self.advance();
        }
    }

    pub fn number<T: std::str::FromStr>(&mut self) -> Result<T> {
        let number =
            if let Token::Number(digits, _) = self.peek(0) { digits.parse().ok() } else { None };
        let number =
            number.ok_or_else(|| self.expected_among("a whole number within range", &[]))?;
        self.advance();
        Ok(number)
    }

    /// Parses a duration such as `5 SECONDS` into milliseconds.
    pub fn duration(&mut self) -> Result<i64> {
        const UNITS: [&str; 5] = ["MILLISECONDS", "SECONDS", "MINUTES", "HOURS", "DAYS"];
        let position = self.position();
        let count = self.number::<i64>()?;
        let unit = self.word(0).and_then(temporal::unit_ms);
        let unit = unit.ok_or_else(|| {
            self.expected_among("MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS", &UNITS)
        })?;
        self.advance();
        let duration = count.checked_mul(unit).filter(|ms| *ms <= MAX_DURATION_MS);
        duration.ok_or_else(|| Error::at(position, "A duration can be at most 365000 DAYS."))
    }

    pub fn literal(&mut self) -> Result<Literal> {
        match self.expr()? {
            Expr { kind: ExprKind::Literal(literal), .. } => Ok(literal),
            other => Err(Error::at(
                other.position,
                "Expected a number, TRUE, FALSE or a text in single quotes.",
            )),
        }
    }

    /// One or more items with commas between them.
    pub fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.take_token(&Token::Comma) {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// Parses a possibly empty comma-separated list, and then the closing token `end`.
    pub fn list_until<T>(
        &mut self,
        end: &Token,
        item: impl FnMut(&mut Self) -> Result<T>,
    ) -> Result<Vec<T>> {
        let items = if self.peek(0) == end { Vec::new() } else { self.list(item)? };
        if self.take_token(end) {
            Ok(items)
        } else {
            Err(self.expected(&format!("',' or '{end}'")))
        }
    }

    pub fn parenthesized<T>(&mut self, item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        self.expect_token(&Token::LParen)?;
        self.list_until(&Token::RParen, item)
    }

    pub fn expr(&mut self) -> Result<Expr> {
        let start = self.position();
        convert::expr(self.subexpr(0)?).map_err(|error| error.or_at(start))
    }

    /// Parses an expression with `sqlparser`, consuming only operators that bind tighter than
    /// `precedence`.
    pub fn subexpr(&mut self, precedence: u8) -> Result<sqlparser::ast::Expr> {
        self.parser.parse_subexpr(precedence).map_err(|error| self.error(error))
    }

    /// Converts an error of `sqlparser`. Its text is parsed, because it has neither a code nor a
    /// field for the position.
    pub fn error(&self, error: ParserError) -> Error {
        let (ParserError::ParserError(text) | ParserError::TokenizerError(text)) = error else {
            let message = format!("Expressions can be nested at most {MAX_NESTING} levels deep.");
            return self.above_limit(message);
        };
        let (message, place) = text.rsplit_once(AT_LINE).unwrap_or((&text, ""));
        let place = place
            .split_once(", Column: ")
            .and_then(|(line, column)| line.parse().ok().zip(column.parse().ok()));
        let spans = (0..=self.parser.index()).rev().map(|index| self.parser.token_at(index).span);
        let span =
            spans.into_iter().find(|span| Some((span.start.line, span.start.column)) == place);
        let message = match message.strip_prefix("Expected: ") {
            Some(rest) => format!(
                "Expected {}.",
                rest.replace("found: EOF", "found the end").replace("found:", "found")
            ),
            None => message.to_owned(),
        };
        Error::at(position(span.unwrap_or_else(|| self.span())), message)
    }
}
