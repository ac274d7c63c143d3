//! Kafka's deserializers by class name. Their results are formatted like Java's `toString`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::console::Thrown;
use crate::java::{double_text, float_text, utf8_text};

const PACKAGE: &str = "org.apache.kafka.common.serialization.";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Deserializer {
    Boolean,
    ByteArray,
    ByteBuffer,
    Bytes,
    Double,
    Float,
    Integer,
    Long,
    Short,
    Text(Charset),
    Uuid(Charset),
    Void,
}

/// A character encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Charset {
    Utf8,
    Latin1,
    Ascii,
    Utf16 { little: bool, marked: bool },
}

impl Deserializer {
    /// Creates the deserializer for the Java class name `class`, configured by the formatter
    /// properties with the prefix `key`. On failure, returns the exception that Kafka's tool logs
    /// before it continues without a deserializer.
    pub(super) fn new(
        class: &str,
        key: &str,
        is_key: bool,
        properties: &BTreeMap<String, String>,
    ) -> Result<Self, Thrown> {
        let unknown = || Thrown::new("java.lang.ClassNotFoundException", class);
        let charset = || {
            let own =
                if is_key { "key.deserializer.encoding" } else { "value.deserializer.encoding" };
            let name = [own, "deserializer.encoding"]
                .into_iter()
                .find_map(|name| properties.get(&format!("{key}.{name}")));
            name.map_or(Ok(Charset::Utf8), |name| Charset::of(name))
        };

        Ok(match class.strip_prefix(PACKAGE).ok_or_else(unknown)? {
            "BooleanDeserializer" => Self::Boolean,
            "ByteArrayDeserializer" => Self::ByteArray,
            "ByteBufferDeserializer" => Self::ByteBuffer,
            "BytesDeserializer" => Self::Bytes,
            "DoubleDeserializer" => Self::Double,
            "FloatDeserializer" => Self::Float,
            "IntegerDeserializer" => Self::Integer,
            "LongDeserializer" => Self::Long,
            "ShortDeserializer" => Self::Short,
            "StringDeserializer" => Self::Text(charset()?),
            "UUIDDeserializer" => Self::Uuid(charset()?),
            "VoidDeserializer" => Self::Void,
            _ => return Err(unknown()),
        })
    }

    /// Deserializes `data` and formats the result.
    pub(super) fn text(self, data: &[u8]) -> Result<String, Thrown> {
        Ok(match self {
            Self::Boolean => match word::<1>("BooleanDeserializer", data)?[0].cast_signed() {
                0 => "false".to_owned(),
                1 => "true".to_owned(),
                other => {
                    return Err(failed(format!(
                        "Unexpected byte received by BooleanDeserializer: {other}"
                    )));
                }
            },
            // Print a byte array like Java's `toString`: `[B@` and a hash, instead of its contents.
            Self::ByteArray => format!("[B@{:x}", address(data)),
            Self::ByteBuffer => {
                let length = data.len();
                format!("java.nio.HeapByteBuffer[pos=0 lim={length} cap={length}]")
            }
            Self::Bytes => printable(data),
            Self::Double => double_text(f64::from_be_bytes(word("Deserializer", data)?)),
            Self::Float => float_text(f32::from_be_bytes(word("Deserializer", data)?)),
            Self::Integer => i32::from_be_bytes(word("IntegerDeserializer", data)?).to_string(),
            Self::Long => i64::from_be_bytes(word("LongDeserializer", data)?).to_string(),
            Self::Short => i16::from_be_bytes(word("ShortDeserializer", data)?).to_string(),
            Self::Text(charset) => charset.text(data),
            Self::Uuid(charset) => uuid(&charset.text(data))
                .ok_or_else(|| failed("Error parsing data into UUID".to_owned()))?,
            Self::Void => {
                return Err(Thrown::illegal_argument(
                    "Data should be null for a VoidDeserializer.",
                ));
            }
        })
    }
}

fn failed(message: String) -> Thrown {
    Thrown::new("org.apache.kafka.common.errors.SerializationException", message)
}

fn word<const N: usize>(name: &str, data: &[u8]) -> Result<[u8; N], Thrown> {
    data.try_into().map_err(|_| failed(format!("Size of data received by {name} is not {N}")))
}

/// A content hash, used in place of a Java array's identity hash.
fn address(data: &[u8]) -> u32 {
    data.iter()
        .fold(0x811c_9dc5, |hash: u32, byte| (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193))
}

/// Formats bytes like Kafka's `Bytes.toString`: printable ASCII is kept, and backslashes and all
/// other bytes become `\xNN`.
fn printable(data: &[u8]) -> String {
    let mut text = String::new();
    for byte in data {
        if matches!(byte, 32..=126) && *byte != b'\\' {
            text.push(char::from(*byte));
        } else {
            let _ = write!(text, "\\x{byte:02X}");
        }
    }
    text
}

/// Normalizes a UUID like Java's `UUID.fromString(text).toString()`: five hyphen-separated
/// hexadecimal numbers, each truncated to its low digits.
fn uuid(text: &str) -> Option<String> {
    if text.len() > 36 {
        return None;
    }
    let parts: Vec<&str> = text.split('-').collect();
    let parts: [&str; 5] = parts.try_into().ok()?;
    let widths = [8, 4, 4, 4, 12];
    let mut shown = Vec::new();
    for (part, width) in parts.into_iter().zip(widths) {
        let digits = part.strip_prefix('+').unwrap_or(part);
        let number = i64::from_str_radix(digits, 16).ok()?;
        let low = number & ((1_i64 << (4 * width)) - 1);
        shown.push(format!("{low:0width$x}"));
    }
    Some(shown.join("-"))
}

impl Charset {
    fn of(name: &str) -> Result<Self, Thrown> {
        Ok(match name.to_ascii_lowercase().as_str() {
            "utf-8" | "utf8" => Self::Utf8,
            "iso-8859-1" | "iso8859-1" | "iso8859_1" | "latin1" => Self::Latin1,
            "us-ascii" | "ascii" => Self::Ascii,
            "utf-16" | "utf16" => Self::Utf16 { little: false, marked: true },
            "utf-16be" => Self::Utf16 { little: false, marked: false },
            "utf-16le" => Self::Utf16 { little: true, marked: false },
            _ => {
                let message = format!("Unsupported encoding: {name}");
                return Err(failed(message));
            }
        })
    }

    /// Bytes as Java's `new String(bytes, charset)` reads them.
    fn text(self, data: &[u8]) -> String {
        match self {
            Self::Utf8 => utf8_text(data),
            Self::Latin1 => data.iter().map(|byte| char::from(*byte)).collect(),
            Self::Ascii => {
                let letter = |byte: &u8| {
                    if byte.is_ascii() { char::from(*byte) } else { char::REPLACEMENT_CHARACTER }
                };
                data.iter().map(letter).collect()
            }
            Self::Utf16 { little, marked } => {
                let (little, data) = match data {
                    [0xfe, 0xff, rest @ ..] if marked => (false, rest),
                    [0xff, 0xfe, rest @ ..] if marked => (true, rest),
                    _ => (little, data),
                };

                let (pairs, rest) = data.as_chunks::<2>();
                let units = pairs.iter().map(|pair| {
                    if little { u16::from_le_bytes(*pair) } else { u16::from_be_bytes(*pair) }
                });
                let mut text: String = char::decode_utf16(units)
                    .map(|letter| letter.unwrap_or(char::REPLACEMENT_CHARACTER))
                    .collect();
                if !rest.is_empty() {
                    text.push(char::REPLACEMENT_CHARACTER);
                }
                text
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(name: &str, data: &[u8]) -> Result<String, String> {
        let class = format!("{PACKAGE}{name}Deserializer");
        let deserializer = Deserializer::new(&class, "key.deserializer", true, &BTreeMap::new())
            .map_err(|it| it.class)?;
        deserializer.text(data).map_err(|it| it.text().to_owned())
    }

    #[test]
    fn values_are_formatted_as_in_java() {
        let cases: [(&str, &[u8], &str); 12] = [
            ("Integer", &[0xff; 4], "-1"),
            ("Integer", b"null", "1853189228"),
            ("Long", &[0, 0, 0, 0, 0, 0, 1, 0], "256"),
            ("Short", &[0x80, 0], "-32768"),
            ("Double", &1.5e-5_f64.to_be_bytes(), "1.5E-5"),
            ("Float", &0.1_f32.to_be_bytes(), "0.1"),
            ("Float", &1e10_f32.to_be_bytes(), "1.0E10"),
            ("Boolean", &[1], "true"),
            ("String", b"a\xff", "a\u{fffd}"),
            ("Bytes", b"a\\\x00", "a\\x5C\\x00"),
            ("ByteBuffer", b"abc", "java.nio.HeapByteBuffer[pos=0 lim=3 cap=3]"),
            ("UUID", b"1-2-3-4-FF", "00000001-0002-0003-0004-0000000000ff"),
        ];
        for (name, data, text) in cases {
            assert_eq!(shown(name, data), Ok(text.to_owned()), "{name}");
        }
        let refusals: [(&str, &[u8], &str); 5] = [
            ("Long", b"null", "Size of data received by LongDeserializer is not 8"),
            ("Boolean", &[0xff], "Unexpected byte received by BooleanDeserializer: -1"),
            ("UUID", b"x", "Error parsing data into UUID"),
            ("Void", b"", "Data should be null for a VoidDeserializer."),
            ("Nothing", b"", "java.lang.ClassNotFoundException"),
        ];
        for (name, data, text) in refusals {
            assert_eq!(shown(name, data), Err(text.to_owned()), "{name}");
        }
    }

    #[test]
    fn encodings() {
        let class = format!("{PACKAGE}StringDeserializer");
        let of = |encoding: &str| {
            let key = "value.deserializer.deserializer.encoding".to_owned();
            let properties = BTreeMap::from([(key, encoding.to_owned())]);
            Deserializer::new(&class, "value.deserializer", false, &properties)
        };
        for (encoding, data, text) in [
            ("ISO-8859-1", &b"\xe4"[..], "ä"),
            ("UTF-16LE", &[0xe4, 0][..], "ä"),
            ("UTF-16", &[0xff, 0xfe, 0xe4, 0][..], "ä"),
            ("US-ASCII", &b"a\xe4"[..], "a\u{fffd}"),
        ] {
            let deserializer = of(encoding).expect("a known encoding");
            assert_eq!(deserializer.text(data), Ok(text.to_owned()), "{encoding}");
        }
        assert!(of("no-such").is_err());
    }
}
