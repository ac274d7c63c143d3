//! The options and the rows of COPY TO.

use headwater_sql::Value;

use crate::encode::{Format, styled, write_row, write_text};
use crate::error::{Error, Result, state};
use crate::tokens::{Token, Tokens};
use crate::types::{Column, Type};

/// The signature, the flags and the length of the header's extension.
const BINARY_HEADER: &[u8] = b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Layout {
    Text,
    Csv,
    Binary,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopyFormat {
    layout: Layout,
    delimiter: u8,
    null: String,
    has_header: bool,
}

impl CopyFormat {
    /// Parses what follows TO STDOUT, with or without parentheses.
    pub(crate) fn parse(tokens: &mut Tokens<'_>) -> Result<CopyFormat> {
        let (mut layout, mut delimiter, mut null, mut has_header) =
            (Layout::Text, None, None, false);

        tokens.take("with");
        let is_enclosed = tokens.take("(");
        while !tokens.is_at_end() && !tokens.is(")") {
            let mut option = tokens.name()?;
            if option == "format" {
                option = tokens.value()?.to_ascii_lowercase();
            }
            tokens.take("as");

            match option.as_str() {
                "text" => layout = Layout::Text,
                "csv" => layout = Layout::Csv,
                "binary" => layout = Layout::Binary,
                "delimiter" => delimiter = Some(tokens.value()?),
                "null" => null = Some(tokens.value()?),
                "header" if !is_enclosed || matches!(tokens.peek(), Token::Symbol(_)) => {
                    has_header = true;
                }
                "header" => has_header = tokens.boolean()?,
                _ => return Err(Error::unsupported(format_args!("the COPY option {option}"))),
            }
            tokens.take(",");
        }
        if is_enclosed {
            tokens.expect(")")?;
        }

        let is_csv = layout == Layout::Csv;
        let delimiter = match delimiter.as_deref().map(str::as_bytes) {
            None if is_csv => b',',
            None => b'\t',
            Some(&[byte]) if !byte.is_ascii_alphanumeric() && !b"\r\n\\\".".contains(&byte) => byte,
            Some(_) => {
                let message = "The delimiter of COPY must be one punctuation mark, space or tab.";
                return Err(Error::new(state::INVALID_PARAMETER_VALUE, message));
            }
        };
        let null = null.unwrap_or_else(|| if is_csv { "" } else { "\\N" }.to_owned());
        if null.len() > crate::limits::MAX_SETTING_BYTES {
            return Err(Error::new(
                state::PROGRAM_LIMIT_EXCEEDED,
                "The text for NULL is too long.",
            ));
        }
        Ok(CopyFormat { layout, delimiter, null, has_header })
    }

    pub fn format(&self) -> Format {
        if self.layout == Layout::Binary { Format::Binary } else { Format::Text }
    }

    pub fn write_header(&self, columns: &[Column], out: &mut Vec<u8>) -> Result<()> {
        if self.layout == Layout::Binary {
            out.extend(BINARY_HEADER);
        } else if self.has_header {
            let names = Vec::from_iter(columns.iter().map(|it| Value::from(it.name.as_str())));
            self.write_row(&names, &vec![Column::new("", Type::TEXT); names.len()], "UTC", out)?;
        }
        Ok(())
    }

    pub fn write_trailer(&self, out: &mut Vec<u8>) {
        if self.layout == Layout::Binary {
            out.extend((-1_i16).to_be_bytes());
        }
    }

    pub fn write_row(
        &self,
        row: &[Value],
        columns: &[Column],
        zone: &str,
        out: &mut Vec<u8>,
    ) -> Result<()> {
        if self.layout == Layout::Binary {
            out.extend((columns.len() as i16).to_be_bytes());
            return write_row(row, columns, &vec![Format::Binary; columns.len()], zone, out);
        }

        for (index, (value, column)) in row.iter().zip(columns).enumerate() {
            out.extend((index > 0).then_some(self.delimiter));
            if value.is_null() {
                out.extend(self.null.as_bytes());
                continue;
            }

            let (start, (value, ty)) = (out.len(), styled(value, column)?);
            write_text(&value, ty, zone, out)?;
            // Most values stay as they are.
            match self.layout {
                Layout::Csv if self.needs_quotes(&out[start..], columns.len() == 1) => {
                    write_quoted(&out.split_off(start), out);
                }
                Layout::Text if self.needs_escapes(&out[start..]) => {
                    self.write_escaped(&out.split_off(start), out);
                }
                _ => {}
            }
        }
        out.push(b'\n');
        Ok(())
    }

    fn write_escaped(&self, text: &[u8], out: &mut Vec<u8>) {
        for &byte in text {
            match b"\x08\t\n\x0b\x0c\r".iter().position(|control| *control == byte) {
                Some(index) => out.extend([b'\\', b"btnvfr"[index]]),
                None if byte == b'\\' || byte == self.delimiter => out.extend([b'\\', byte]),
                None => out.push(byte),
            }
        }
    }

    fn needs_escapes(&self, text: &[u8]) -> bool {
        text.iter().any(|byte| matches!(byte, 8..=b'\r' | b'\\') || *byte == self.delimiter)
    }

    fn needs_quotes(&self, text: &[u8], is_alone: bool) -> bool {
        // `\.` alone on a line would end the data.
        text == self.null.as_bytes()
            || is_alone && text == b"\\."
            || text.iter().any(|it| matches!(it, b'"' | b'\n' | b'\r') || *it == self.delimiter)
    }
}

fn write_quoted(text: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    for &byte in text {
        out.extend((byte == b'"').then_some(b'"'));
        out.push(byte);
    }
    out.push(b'"');
}
