//! The rules for reading each kind of JSON text. All of them skip a byte order mark.

use std::borrow::Cow;

use headwater_json::{ReadError, Rules};

use super::Value;
use crate::SchemaError;
use crate::limits::{MAX_JSON_VALUES, too_deep};

const RECORD: Rules = Rules { max_values: MAX_JSON_VALUES, ..Rules::DEFAULT };

/// Parses the first value and ignores the text after it, as Confluent does for JSON Schema.
pub fn parse_first(text: &str) -> Result<Value, SchemaError> {
    parse_with(text, |text| Ok(Rules::DEFAULT.read_first(text)?.0))
}

/// Parses one value, which must be the whole text but may have comments, as Avro's parser does.
pub fn parse(text: &str) -> Result<Value, SchemaError> {
    parse_with(text, |text| Rules::DEFAULT.read(&without_comments(text)?))
}

/// Parses `text` as a single JSON document that contains at most [`MAX_JSON_VALUES`] values.
pub fn parse_record(text: &str) -> Result<Value, SchemaError> {
    parse_with(text, |text| RECORD.read(text))
}

/// Parses JSON like [`parse_record`], but rejects an object that has the same member twice with
/// different values.
pub fn parse_input(text: &str) -> Result<Value, SchemaError> {
    parse_with(text, |text| Rules { allows_duplicates: false, ..RECORD }.read(text))
}

fn parse_with(
    text: &str,
    read: fn(&str) -> Result<Value, ReadError>,
) -> Result<Value, SchemaError> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    read(text).map_err(|error| match error {
        ReadError::Syntax { position, problem } => SchemaError::syntax(text, position, problem),
        ReadError::TooDeep => too_deep(),
        ReadError::TooManyValues => SchemaError::limit("Too many values"),
    })
}

/// Replaces each byte of a comment with a space.
fn without_comments(text: &str) -> Result<Cow<'_, str>, ReadError> {
    let mut blanked = Cow::Borrowed(text);
    let (mut position, mut is_in_string) = (0, false);
    while let Some(rest @ [_, ..]) = text.as_bytes().get(position..) {
        let length = match rest {
            [b'\\', ..] if is_in_string => 2,
            [b'/', kind @ (b'/' | b'*'), ..] if !is_in_string => {
                let content = &text[position + 2..];
                let length = match kind {
                    b'/' => content.find(['\n', '\r']).unwrap_or(content.len()) + 2,
                    _ => content.find("*/").map(|end| end + 4).ok_or_else(|| {
                        ReadError::Syntax { position, problem: "the comment is not closed".into() }
                    })?,
                };
                blanked.to_mut().replace_range(position..position + length, &" ".repeat(length));
                length
            }
            _ => {
                is_in_string ^= rest[0] == b'"';
                1
            }
        };
        position += length;
    }
    Ok(blanked)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_a_byte_order_mark_are_skipped() {
        for (text, printed) in [
            ("\u{feff}/* é */ []", "[]"),
            ("[1, // \"\r\"\\\"//\" /*/ */] // end", r#"[1,"\"//"]"#),
        ] {
            assert_eq!(parse(text).expect(text).to_string(), printed);
            assert!(parse_record(text).is_err(), "{text}");
        }
        assert!(parse("1 /*/").is_err() && parse("[1/**/2]").is_err());
    }

    #[test]
    fn an_error_names_line_and_column() {
        let error = parse("{/*\n*/ \"é\": [1,]\n}").expect_err("a trailing comma");
        assert_eq!(error.to_string(), "Syntax error at line 2, column 12: trailing comma");
    }
}
