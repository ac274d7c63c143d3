//! The tokens of `.proto` text. A word is any run of letters, digits, `_`, `-` and `.`: a name or a
//! number.

use std::fmt::Display;

use crate::SchemaError;
use crate::error::Quoted;
use crate::limits::{MAX_DEPTH, too_deep};

pub type Parsed<T> = Result<T, SchemaError>;

pub struct Scanner<'a> {
    text: &'a str,
    position: usize,
    depth: usize,
}

pub fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.')
}

impl<'a> Scanner<'a> {
    pub fn new(text: &'a str) -> Self {
        Self { text: text.strip_prefix('\u{feff}').unwrap_or(text), position: 0, depth: 0 }
    }

    pub fn error(&self, problem: impl Display) -> SchemaError {
        SchemaError::syntax(self.text, self.position, problem)
    }

    /// Enters one level of nesting, and fails if that exceeds the depth limit. [`Self::ascend`]
    /// leaves the level.
    pub fn descend(&mut self) -> Parsed<()> {
        self.depth += 1;
        if self.depth > MAX_DEPTH { Err(too_deep()) } else { Ok(()) }
    }

    pub fn ascend(&mut self) {
        self.depth -= 1;
    }

    fn rest(&self) -> &'a str {
        &self.text[self.position..]
    }

    /// Skips white space and comments, and returns the next byte.
    pub fn peek(&mut self) -> Parsed<Option<u8>> {
        loop {
            self.position += match self.rest().as_bytes() {
                [b' ' | b'\t' | b'\n' | b'\r', ..] => 1,
                [b'/', b'/', ..] => self.rest().find('\n').unwrap_or(self.rest().len()),
                [b'/', b'*', ..] => {
                    self.rest()[2..]
                        .find("*/")
                        .ok_or_else(|| self.error("the comment is not closed"))?
                        + 4
                }
                rest => return Ok(rest.first().copied()),
            };
        }
    }

    pub fn eat(&mut self, symbol: u8) -> Parsed<bool> {
        let found = self.peek()? == Some(symbol);
        self.position += usize::from(found);
        Ok(found)
    }

    pub fn expect(&mut self, symbol: u8) -> Parsed<()> {
        if self.eat(symbol)? {
            Ok(())
        } else {
            Err(self.error(format!("expected '{}'", char::from(symbol))))
        }
    }

    /// Returns the next word without consuming it, or an empty string if the next token is not a
    /// word.
    pub fn peek_word(&mut self) -> Parsed<&'a str> {
        self.peek()?;
        Ok(&self.rest()[..self.rest().bytes().take_while(|byte| is_word_byte(*byte)).count()])
    }

    pub fn eat_word(&mut self, word: &str) -> Parsed<bool> {
        let found = self.peek_word()? == word;
        self.position += if found { word.len() } else { 0 };
        Ok(found)
    }

    /// Reads a name or number. `expected` describes it for the error message.
    pub fn word(&mut self, expected: &str) -> Parsed<&'a str> {
        let word = self.peek_word()?;
        self.position += word.len();
        if word.is_empty() { Err(self.error(format!("expected {expected}"))) } else { Ok(word) }
    }

    /// Parses a decimal, octal or hexadecimal `int32` literal.
    pub fn integer(&mut self) -> Parsed<i32> {
        let word = self.word("a number")?;
        let (sign, digits) = word.split_at(usize::from(word.starts_with('-')));
        let (digits, radix) = match digits.as_bytes() {
            [b'0', b'x' | b'X', ..] => (&digits[2..], 16),
            [b'0', rest @ ..] if rest.iter().all(|digit| (b'0'..b'8').contains(digit)) => {
                (digits, 8)
            }
            _ => (digits, 10),
        };
        let number = i32::from_str_radix(&[sign, digits].concat(), radix);
        number.map_err(|_| self.error(format!("expected a 32-bit integer, found {}", Quoted(word))))
    }

    pub fn is_at_string(&mut self) -> Parsed<bool> {
        Ok(matches!(self.peek()?, Some(b'"' | b'\'')))
    }

    /// Parses a string literal. Adjacent literals are concatenated.
    pub fn string(&mut self) -> Parsed<String> {
        if !self.is_at_string()? {
            return Err(self.error("expected a string"));
        }
        let mut text = String::new();
        while self.is_at_string()? {
            let quote = self.string_char()?;
            loop {
                match self.string_char()? {
                    c if c == quote => break,
                    '\\' => text.push(self.escape()?),
                    c => text.push(c),
                }
            }
        }
        Ok(text)
    }

    fn string_char(&mut self) -> Parsed<char> {
        let c = self.rest().chars().next().ok_or_else(|| self.error("the string is not closed"))?;
        self.position += c.len_utf8();
        Ok(c)
    }

    fn escape(&mut self) -> Parsed<char> {
        if self.rest().starts_with(|c: char| c.is_digit(8)) {
            return self.numeric_escape(8, 3);
        }
        Ok(match self.string_char()? {
            'x' | 'X' => self.numeric_escape(16, 2)?,
            'a' => '\x07',
            'b' => '\x08',
            'f' => '\x0c',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\x0b',
            other => other,
        })
    }

    fn numeric_escape(&mut self, radix: u32, max_digits: usize) -> Parsed<char> {
        let count = self.rest().chars().take(max_digits).take_while(|c| c.is_digit(radix)).count();
        let escaped =
            u32::from_str_radix(&self.rest()[..count], radix).ok().and_then(char::from_u32);
        self.position += count;
        escaped.ok_or_else(|| self.error("expected a digit in the escape sequence"))
    }
}
