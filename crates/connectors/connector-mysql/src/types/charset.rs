//! Decodes text in MySQL's character sets. Both snapshots and the binlog deliver values as raw
//! bytes in the column's character set.

use std::borrow::Cow;

use encoding_rs::Encoding;

#[derive(Clone, Copy, Debug)]
pub enum Charset {
    Encoding(&'static Encoding),
    Utf32,
    /// A character set of which only the ASCII characters can be decoded.
    Unsupported,
}

impl Charset {
    pub fn named(name: &str) -> Self {
        let label = match name {
            "utf8" | "utf8mb3" | "utf8mb4" | "ascii" | "binary" => "utf-8",
            "utf32" => return Self::Utf32,
            "ucs2" | "utf16" => "utf-16be",
            "utf16le" => "utf-16le",
            "latin7" => "iso-8859-13",
            "koi8r" => "koi8-r",
            "koi8u" => "koi8-u",
            "cp932" => "sjis",
            "ujis" | "eucjpms" => "euc-jp",
            "euckr" => "euc-kr",
            "tis620" => "tis-620",
            "macroman" => "macintosh",
            // Use all other charset names directly as encoding labels. This is right for `latin1`
            // too: both MySQL and the label mean windows-1252.
            other => other,
        };
        Encoding::for_label(label.as_bytes()).map_or(Self::Unsupported, Self::Encoding)
    }

    /// Returns `None` if a byte is not part of a character.
    pub fn decode_exactly(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        match self {
            Self::Encoding(it) => it.decode_without_bom_handling_and_without_replacement(bytes),
            Self::Utf32 | Self::Unsupported => self.decode(bytes),
        }
    }

    /// Replaces the invalid bytes of an encoding with U+FFFD.
    pub fn decode(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        match self {
            Self::Encoding(encoding) => Some(encoding.decode_without_bom_handling(bytes).0),
            Self::Utf32 => bytes
                .as_chunks()
                .0
                .iter()
                .map(|unit| char::from_u32(u32::from_be_bytes(*unit)))
                .collect(),
            Self::Unsupported => bytes.is_ascii().then(|| String::from_utf8_lossy(bytes)),
        }
    }
}
