//! Implements Kafka Connect's text converters, `StringConverter` and `SimpleHeaderConverter`.

use std::borrow::Cow;

use crate::java::{literal_text, parse_literal};
use crate::{
    ConfigDef, ConnectError, Converter, Properties, Result, Schema, SchemaAndValue, SchemaType,
    Value, Written, parsed_by, settings,
};

settings! {
    struct StringConfig {
        /// The character set of the text.
        charset: Charset = string("converter.encoding").default("UTF-8").high();
    }
}

pub(super) fn config_def() -> ConfigDef {
    StringConfig::declaration().config_def()
}

pub(super) fn create(properties: &Properties) -> Result<Box<dyn Converter>> {
    let config = StringConfig::declaration().parse(properties)?;
    Ok(Box::new(StringConverter(config.charset)))
}

/// The character sets that every Java runtime has.
#[derive(Clone, Copy, PartialEq)]
enum Charset {
    Utf8,
    /// A single-byte character set, which encodes each code point up to its maximum as one byte of
    /// the same value.
    SingleByte {
        last: u8,
    },
    /// UTF-16 with a byte order mark.
    Utf16,
    Utf16Be,
    Utf16Le,
}

parsed_by!(Charset, Charset::named);

impl Charset {
    fn named(name: &str) -> Result<Self> {
        match name.to_ascii_uppercase().replace(['-', '_'], "").as_str() {
            "UTF8" => Ok(Self::Utf8),
            "USASCII" | "ASCII" => Ok(Self::SingleByte { last: 0x7f }),
            "ISO88591" | "LATIN1" => Ok(Self::SingleByte { last: 0xff }),
            "UTF16" => Ok(Self::Utf16),
            "UTF16BE" => Ok(Self::Utf16Be),
            "UTF16LE" => Ok(Self::Utf16Le),
            _ => Err(ConnectError::config(
                "The supported character sets are UTF-8, US-ASCII, ISO-8859-1, UTF-16, UTF-16BE \
                 and UTF-16LE",
            )),
        }
    }

    fn encode(self, text: &str, out: &mut Vec<u8>) {
        match self {
            Self::Utf8 => out.extend_from_slice(text.as_bytes()),
            Self::SingleByte { last } => {
                out.extend(text.chars().map(|character| {
                    u8::try_from(character).ok().filter(|byte| *byte <= last).unwrap_or(b'?')
                }));
            }
            Self::Utf16Le => out.extend(text.encode_utf16().flat_map(u16::to_le_bytes)),
            Self::Utf16 | Self::Utf16Be => {
                let mark = (self == Self::Utf16 && !text.is_empty()).then_some(0xfeff);
                out.extend(mark.into_iter().chain(text.encode_utf16()).flat_map(u16::to_be_bytes));
            }
        }
    }

    /// Decodes bytes in this character set. As in Java, invalid bytes become the Unicode
    /// replacement character.
    fn decode(self, bytes: &[u8]) -> Cow<'_, str> {
        match (self, bytes) {
            (Self::Utf8, _) => String::from_utf8_lossy(bytes),
            (Self::SingleByte { last }, _) => {
                bytes
                    .iter()
                    .map(|byte| {
                        if *byte <= last { char::from(*byte) } else { char::REPLACEMENT_CHARACTER }
                    })
                    .collect()
            }
            (Self::Utf16, [0xff, 0xfe, rest @ ..]) => Self::Utf16Le.decode(rest),
            (Self::Utf16, [0xfe, 0xff, rest @ ..]) => Self::Utf16Be.decode(rest),
            _ => {
                let unit =
                    if self == Self::Utf16Le { u16::from_le_bytes } else { u16::from_be_bytes };
                let units: Vec<u16> =
                    bytes.chunks(2).map(|pair| pair.try_into().map_or(0xfffd, unit)).collect();
                String::from_utf16_lossy(&units).into()
            }
        }
    }
}

struct StringConverter(Charset);

impl Converter for StringConverter {
    fn serialize(&mut self, data: &SchemaAndValue, out: &mut Vec<u8>) -> Result<Written> {
        match &data.value {
            Value::Null => return Ok(Written::Null),
            Value::String(text) => self.0.encode(text, out),
            other => self.0.encode(&other.to_string(), out),
        }
        Ok(Written::Bytes)
    }

    fn deserialize(&mut self, bytes: Option<&[u8]>) -> Result<SchemaAndValue> {
        let text = bytes.map(|bytes| self.0.decode(bytes));
        Ok(SchemaAndValue::new(Schema::optional(SchemaType::String), text.as_deref()))
    }
}

pub(super) struct SimpleHeaderConverter;

impl Converter for SimpleHeaderConverter {
    fn serialize(&mut self, data: &SchemaAndValue, out: &mut Vec<u8>) -> Result<Written> {
        if data.value.is_null() {
            return Ok(Written::Null);
        }
        out.extend_from_slice(literal_text(&data.value).as_bytes());
        Ok(Written::Bytes)
    }

    fn deserialize(&mut self, bytes: Option<&[u8]>) -> Result<SchemaAndValue> {
        Ok(bytes
            .map_or(SchemaAndValue::NULL, |bytes| parse_literal(&String::from_utf8_lossy(bytes))))
    }
}
