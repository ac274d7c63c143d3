//! Splits SQL into tokens by PostgreSQL's rules.

use std::ops::Range;

use crate::error::{Error, Result, state};
use crate::limits::MAX_PARAMETERS;

const OPERATOR_CHARACTERS: &[u8] = b"+-*/<>=~!@#%^&|?";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Token<'a> {
    /// A keyword or a name without quotes, in lower case.
    Word(String),
    Quoted(String),
    Text(String),
    Number(&'a str),
    /// The position of a parameter, from 0.
    Parameter(usize),
    Symbol(&'a str),
    End,
}

fn syntax_error(message: impl Into<String>) -> Error {
    Error::new(state::SYNTAX_ERROR, message)
}

fn is_name_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii()
}

fn run_length(text: &str, is_part: impl Fn(u8) -> bool) -> usize {
    text.bytes().take_while(|byte| is_part(*byte)).count()
}

/// The length of the spaces and comments at the start of `text`.
fn blank_length(text: &str) -> Result<usize> {
    let bytes = text.as_bytes();
    let (mut offset, mut depth) = (0, 0);
    loop {
        match bytes[offset..] {
            [b'/', b'*', ..] => (offset, depth) = (offset + 2, depth + 1),
            [b'*', b'/', ..] if depth > 0 => (offset, depth) = (offset + 2, depth - 1),
            [] if depth > 0 => return Err(syntax_error("A comment has no end.")),
            [byte, ..] if depth > 0 || byte.is_ascii_whitespace() => offset += 1,
            [b'-', b'-', ..] => offset += run_length(&text[offset..], |it| !b"\r\n".contains(&it)),
            _ => return Ok(offset),
        }
    }
}

/// Reads the text in the quotes with which `text` begins. Returns it and the length of all.
fn quoted(text: &str, has_escapes: bool) -> Result<(String, usize)> {
    let mut letters = text.char_indices().peekable();
    let quote = letters.next().map(|(_, quote)| quote);
    let mut content = String::new();

    while let Some((offset, letter)) = letters.next() {
        if Some(letter) == quote && letters.next_if(|(_, next)| *next == letter).is_none() {
            return Ok((content, offset + 1));
        }
        content.push(match letters.next_if(|_| has_escapes && letter == '\\') {
            None => letter,
            Some((_, 'n')) => '\n',
            Some((_, 'r')) => '\r',
            Some((_, 't')) => '\t',
            Some((_, 'b' | 'f' | 'u' | 'U' | 'x' | '0'..='7')) => {
                return Err(Error::unsupported(r"escapes other than \n, \r, \t, \' and \\"));
            }
            Some((_, other)) => other,
        });
    }
    Err(syntax_error("A quoted text or name has no end."))
}

fn operator_length(text: &str) -> usize {
    // No operator is longer, and the bound keeps a run of signs from taking quadratic time.
    const MAX_LENGTH: usize = 4;
    let bytes = text.as_bytes();
    let is_part = |index: &usize| {
        OPERATOR_CHARACTERS.contains(&bytes[*index])
            && !matches!(bytes[*index..], [b'-', b'-', ..] | [b'/', b'*', ..])
    };
    let operator = &text[..(0..bytes.len().min(MAX_LENGTH)).take_while(is_part).count()];

    // In `a=-1`, the sign is no part of the operator.
    match operator.contains(['~', '!', '@', '#', '%', '^', '&', '|', '?']) {
        true => operator.len(),
        false => operator.trim_end_matches(['+', '-']).len().max(1),
    }
}

/// The token at the start of `text`, which is not empty, and its length.
fn first_token(text: &str) -> Result<(Token<'_>, usize)> {
    let symbol = |length: usize| (Token::Symbol(&text[..length]), length);
    Ok(match text.as_bytes() {
        [b'\'', ..] => quoted(text, false).map(|(it, length)| (Token::Text(it), length))?,
        [b'e' | b'E', b'\'', ..] => {
            quoted(&text[1..], true).map(|(it, length)| (Token::Text(it), length + 1))?
        }
        // Headwater's own statements can have names in backquotes.
        [b'"' | b'`', ..] => quoted(text, false).map(|(it, length)| (Token::Quoted(it), length))?,
        [b'$', b'0'..=b'9', ..] => {
            let length = 1 + run_length(&text[1..], |byte| byte.is_ascii_digit());
            let number =
                text[1..length].parse().ok().filter(|it| (1..=MAX_PARAMETERS).contains(it));
            let number = number.ok_or_else(|| {
                Error::new(state::UNDEFINED_PARAMETER, "The number of a parameter is out of range.")
            })?;
            (Token::Parameter(number - 1), length)
        }
        [b'$', ..] => {
            let length = 2 + run_length(&text[1..], is_name_byte);
            let Some(tag) = text.get(..length).filter(|tag| tag.ends_with('$')) else {
                return Ok(symbol(1));
            };
            let end = text[length..].find(tag).ok_or_else(|| syntax_error("A text has no end."))?;
            (Token::Text(text[length..length + end].to_owned()), end + 2 * length)
        }
        [b'0'..=b'9', ..] => {
            let length = run_length(text, |byte| is_name_byte(byte) || byte == b'.');
            (Token::Number(&text[..length]), length)
        }
        [first, ..] if is_name_byte(*first) => {
            let length = run_length(text, |byte| is_name_byte(byte) || byte == b'$');
            (Token::Word(text[..length].to_ascii_lowercase()), length)
        }
        [b':', b':', ..] => symbol(2),
        [first, ..] if OPERATOR_CHARACTERS.contains(first) => symbol(operator_length(text)),
        _ => symbol(1),
    })
}

/// The tokens of `text` with their byte ranges, up to the first error.
pub(crate) fn scan(text: &str) -> impl Iterator<Item = Result<(Token<'_>, Range<usize>)>> {
    let mut offset = 0;
    std::iter::from_fn(move || {
        let mut next = || {
            let start = offset + blank_length(&text[offset..])?;
            if start == text.len() {
                return Ok(None);
            }
            let (token, length) = first_token(&text[start..])?;
            offset = start + length;
            Ok(Some((token, start..offset)))
        };

        let outcome = next().transpose();
        if !matches!(outcome, Some(Ok(_))) {
            offset = text.len();
        }
        outcome
    })
}

/// The tokens of one statement, and a position among them.
pub(crate) struct Tokens<'a> {
    pub text: &'a str,
    pub all: Vec<(Token<'a>, Range<usize>)>,
    pub index: usize,
}

impl<'a> Tokens<'a> {
    pub fn new(text: &'a str) -> Result<Tokens<'a>> {
        Ok(Tokens { text, all: scan(text).collect::<Result<_>>()?, index: 0 })
    }

    pub fn ahead(&self, count: usize) -> &Token<'a> {
        self.all.get(self.index + count).map_or(&Token::End, |(token, _)| token)
    }

    pub fn peek(&self) -> &Token<'a> {
        self.ahead(0)
    }

    pub fn next(&mut self) -> Token<'a> {
        let token = self.peek().clone();
        self.index += usize::from(token != Token::End);
        token
    }

    pub fn is_at_end(&self) -> bool {
        self.index >= self.all.len()
    }

    /// Where the next token begins.
    pub fn offset(&self) -> usize {
        self.all.get(self.index).map_or(self.text.len(), |(_, range)| range.start)
    }

    /// Whether these keywords and symbols, separated by spaces, come next.
    pub fn is(&self, phrase: &str) -> bool {
        phrase.split(' ').enumerate().all(|(count, part)| match self.ahead(count) {
            Token::Word(word) => word == part,
            Token::Symbol(symbol) => *symbol == part,
            _ => false,
        })
    }

    pub fn take(&mut self, phrase: &str) -> bool {
        let is_next = self.is(phrase);
        if is_next {
            self.index += phrase.split(' ').count();
        }
        is_next
    }

    /// Takes the first of `phrases` that comes next.
    pub fn take_any<'p>(&mut self, phrases: &[&'p str]) -> Option<&'p str> {
        phrases.iter().copied().find(|phrase| self.take(phrase))
    }

    pub fn expect(&mut self, phrase: &str) -> Result<()> {
        if self.take(phrase) { Ok(()) } else { Err(self.unexpected()) }
    }

    pub fn expect_end(&self) -> Result<()> {
        if self.is_at_end() { Ok(()) } else { Err(self.unexpected()) }
    }

    pub fn unexpected(&self) -> Error {
        match self.all.get(self.index) {
            Some((Token::Text(_), _)) => syntax_error("Syntax error at a text in quotes."),
            Some((_, range)) => {
                syntax_error(format!("Syntax error at \"{:.80}\".", &self.text[range.clone()]))
            }
            None => syntax_error("Syntax error at the end of the statement."),
        }
    }

    pub fn name(&mut self) -> Result<String> {
        let (Token::Word(name) | Token::Quoted(name)) = self.peek().clone() else {
            return Err(self.unexpected());
        };
        self.index += 1;
        Ok(name)
    }

    /// Skips a name with its schema, and returns its text.
    pub fn qualified_name(&mut self) -> Result<&'a str> {
        let start = self.offset();
        self.name()?;
        while self.take(".") {
            self.name()?;
        }
        Ok(&self.text[start..self.all[self.index - 1].1.end])
    }

    /// Skips a part in parentheses, if one follows, and returns the text between them.
    pub fn enclosed(&mut self) -> Result<Option<&'a str>> {
        if !self.take("(") {
            return Ok(None);
        }

        let (start, mut depth) = (self.offset(), 1);
        loop {
            let end = self.offset();
            match self.next() {
                Token::Symbol("(") => depth += 1,
                Token::Symbol(")") if depth == 1 => return Ok(Some(&self.text[start..end])),
                Token::Symbol(")") => depth -= 1,
                Token::End => return Err(self.unexpected()),
                _ => {}
            }
        }
    }

    /// Parses the value of a setting or an option: a name, a text or a number.
    pub fn value(&mut self) -> Result<String> {
        let sign = if self.take("-") { "-" } else { "" };
        let value = match self.peek() {
            Token::Number(number) => format!("{sign}{number}"),
            Token::Text(text) => text.clone(),
            _ => return self.name(),
        };
        self.index += 1;
        Ok(value)
    }

    pub fn boolean(&mut self) -> Result<bool> {
        let value = self.value()?;
        parse_boolean(&value).ok_or_else(|| syntax_error(format!("{value:.80} is no Boolean.")))
    }
}

pub(crate) fn parse_boolean(text: &str) -> Option<bool> {
    match text.trim().to_ascii_lowercase().as_str() {
        "t" | "true" | "y" | "yes" | "on" | "1" => Some(true),
        "f" | "false" | "n" | "no" | "off" | "0" => Some(false),
        _ => None,
    }
}
