//! The JSON parser. Beyond RFC 8259 it skips a byte order mark.

use super::Value;
use crate::SchemaError;
use crate::limits::{MAX_DEPTH, MAX_JSON_VALUES, too_deep};

/// Parses the first value and ignores the text after it, as Confluent does for JSON Schema.
pub fn parse_first(text: &str) -> Result<Value, SchemaError> {
    Parser::new(text, false).value(0)
}

/// Parses one value, which must be the whole text but may have comments, as Avro's parser does.
pub fn parse(text: &str) -> Result<Value, SchemaError> {
    Parser::new(text, true).document()
}

/// Parses `text` as a single JSON document that contains at most [`MAX_JSON_VALUES`] values.
pub fn parse_record(text: &str) -> Result<Value, SchemaError> {
    Parser { values_left: MAX_JSON_VALUES, ..Parser::new(text, false) }.document()
}

/// Parses JSON like [`parse_record`], but rejects an object that has the same member twice with
/// different values.
pub fn parse_input(text: &str) -> Result<Value, SchemaError> {
    Parser { values_left: MAX_JSON_VALUES, allows_duplicates: false, ..Parser::new(text, false) }
        .document()
}

struct Parser<'a> {
    text: &'a str,
    position: usize,
    allows_comments: bool,
    allows_duplicates: bool,
    values_left: usize,
}

impl<'a> Parser<'a> {
    fn new(text: &'a str, allows_comments: bool) -> Self {
        Self {
            text: text.strip_prefix('\u{feff}').unwrap_or(text),
            position: 0,
            allows_comments,
            allows_duplicates: true,
            values_left: usize::MAX,
        }
    }

    fn document(mut self) -> Result<Value, SchemaError> {
        let value = self.value(0)?;
        match self.peek_token()? {
            None => Ok(value),
            Some(_) => Err(self.error("unexpected text after the end of the JSON value")),
        }
    }

    fn error(&self, problem: &str) -> SchemaError {
        SchemaError::syntax(self.text, self.position, problem)
    }

    fn rest(&self) -> &'a str {
        &self.text[self.position..]
    }

    fn eat(&mut self, expected: &str) -> bool {
        let found = self.rest().starts_with(expected);
        self.position += if found { expected.len() } else { 0 };
        found
    }

    /// Skips white space and comments, and returns the next byte.
    fn peek_token(&mut self) -> Result<Option<u8>, SchemaError> {
        loop {
            self.position += match self.rest().as_bytes() {
                [b' ' | b'\t' | b'\n' | b'\r', ..] => 1,
                [b'/', ..] if !self.allows_comments => return Ok(Some(b'/')),
                [b'/', b'/', ..] => self.rest().find(['\n', '\r']).unwrap_or(self.rest().len()),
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

    fn eat_token(&mut self, expected: &str) -> Result<bool, SchemaError> {
        self.peek_token()?;
        Ok(self.eat(expected))
    }

    fn value(&mut self, depth: usize) -> Result<Value, SchemaError> {
        self.values_left =
            self.values_left.checked_sub(1).ok_or_else(|| SchemaError::limit("Too many values"))?;
        match self.peek_token()? {
            Some(b'{' | b'[') if depth == MAX_DEPTH => Err(too_deep()),
            Some(b'{') => {
                let members = self.sequence("}", |parser| {
                    Ok((parser.member_name()?, parser.value(depth + 1)?))
                })?;
                if !self.allows_duplicates {
                    self.check_unique(&members)?;
                }
                Ok(Value::Object(members.into_iter().collect()))
            }
            Some(b'[') => self.sequence("]", |parser| parser.value(depth + 1)).map(Value::Array),
            Some(b'"') => self.string().map(Value::String),
            Some(b'-' | b'0'..=b'9') => self.number(),
            _ if self.eat("null") => Ok(Value::Null),
            _ if self.eat("true") => Ok(Value::Bool(true)),
            _ if self.eat("false") => Ok(Value::Bool(false)),
            _ => Err(self.error("expected a JSON value")),
        }
    }

    fn check_unique(&self, members: &[(String, Value)]) -> Result<(), SchemaError> {
        let mut seen = std::collections::BTreeMap::new();
        for (name, value) in members {
            if let Some(first) = seen.insert(name, value).filter(|first| *first != value) {
                let [first, second] = [first, value].map(Value::to_string);
                return Err(self.error(&format!(
                    "the member '{name:.60}' occurs twice, as {first:.60} and as {second:.60}"
                )));
            }
        }
        Ok(())
    }

    /// Parses the comma-separated items of an array or object, from the opening bracket to the
    /// closing bracket `close`.
    fn sequence<T>(
        &mut self,
        close: &str,
        item: impl Fn(&mut Self) -> Result<T, SchemaError>,
    ) -> Result<Vec<T>, SchemaError> {
        self.position += 1;
        let mut items = Vec::new();
        while !self.eat_token(close)? {
            if !items.is_empty() && !self.eat(",") {
                return Err(self.error(&format!("expected ',' or '{close}'")));
            }
            items.push(item(self)?);
        }
        items.shrink_to_fit();
        Ok(items)
    }

    fn member_name(&mut self) -> Result<String, SchemaError> {
        if self.peek_token()? != Some(b'"') {
            return Err(self.error("expected a member name in double quotes"));
        }
        let name = self.string()?;
        if self.eat_token(":")? { Ok(name) } else { Err(self.error("expected ':'")) }
    }

    fn number(&mut self) -> Result<Value, SchemaError> {
        let start = self.position;
        self.eat("-");
        if !self.eat("0") {
            self.digits()?;
        }
        if self.eat(".") {
            self.digits()?;
        }
        if self.eat("e") || self.eat("E") {
            let _ = self.eat("+") || self.eat("-");
            self.digits()?;
        }
        Ok(Value::Number(self.text[start..self.position].to_owned()))
    }

    fn digits(&mut self) -> Result<(), SchemaError> {
        let count = self.rest().bytes().take_while(u8::is_ascii_digit).count();
        self.position += count;
        if count == 0 { Err(self.error("expected a digit")) } else { Ok(()) }
    }

    fn string(&mut self) -> Result<String, SchemaError> {
        self.position += 1;
        let mut text = String::new();
        loop {
            let plain =
                self.rest().bytes().position(|byte| byte < b' ' || byte == b'"' || byte == b'\\');
            let plain = plain.ok_or_else(|| self.error("the string is not closed"))?;
            text.push_str(&self.rest()[..plain]);
            self.position += plain;
            if self.eat("\"") {
                return Ok(text);
            } else if self.eat("\\") {
                text.push(self.escape()?);
            } else {
                return Err(
                    self.error("a line break or control character in a string must be escaped")
                );
            }
        }
    }

    fn escape(&mut self) -> Result<char, SchemaError> {
        let escaped = match self.rest().bytes().next() {
            Some(b'u') => return self.unicode_escape(),
            Some(byte @ (b'"' | b'\\' | b'/')) => char::from(byte),
            Some(b'b') => '\x08',
            Some(b'f') => '\x0c',
            Some(b'n') => '\n',
            Some(b'r') => '\r',
            Some(b't') => '\t',
            _ => return Err(self.error("unknown escape sequence")),
        };
        self.position += 1;
        Ok(escaped)
    }

    /// Parses `uXXXX` or a surrogate pair. Half a pair becomes `?`, as when Java encodes it in
    /// UTF-8.
    fn unicode_escape(&mut self) -> Result<char, SchemaError> {
        let first =
            code_unit(self.rest()).ok_or_else(|| self.error("expected four hexadecimal digits"))?;
        self.position += 5;
        let second = self.rest().strip_prefix('\\').and_then(code_unit);
        let decoded =
            char::decode_utf16([first].into_iter().chain(second)).next().and_then(Result::ok);
        let decoded = decoded.unwrap_or('?');
        self.position += 6 * (decoded.len_utf16() - 1);
        Ok(decoded)
    }
}

fn code_unit(text: &str) -> Option<u16> {
    let digits = text.strip_prefix('u')?.get(..4).filter(|digits| !digits.starts_with('+'))?;
    u16::from_str_radix(digits, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn order_digits_and_text_are_kept() {
        for (text, printed) in [
            (
                r#" {"b": 1.50, "a": [-0, 1E+2, null, true]} // end"#,
                r#"{"b":1.50,"a":[-0,1E+2,null,true]}"#,
            ),
            (r#"{"a":1,"b":2,"a":3,"b":4,"a":5}"#, r#"{"a":5,"b":4}"#),
            (r#""\ud83d\ude00\u00e9\u001f\/\n\ud83d\u0041""#, "\"😀é\\u001F/\\n?A\""),
            ("\u{feff}/* c */ []", "[]"),
        ] {
            assert_eq!(parse(text).expect(text).to_string(), printed);
        }
    }

    #[test]
    fn an_error_names_line_and_column() {
        let error = parse("{\n \"é\": [1,]\n}").expect_err("a trailing comma");
        assert_eq!(error.to_string(), "Syntax error at line 2, column 10: expected a JSON value");
        for text in [
            "",
            "01",
            "1.",
            "-",
            "[1 2]",
            "{\"a\" 1}",
            "{a:1}",
            "\"\n\"",
            "\"\\x\"",
            "\"\\u+123\"",
            "/*/",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
