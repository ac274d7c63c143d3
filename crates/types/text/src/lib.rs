//! Decodes the text files of users, with `encoding_rs`.
//!
//! Text is UTF-8, UTF-16 with a byte order mark, or the [`Charset`] that the user names. A mark
//! overrides that name, and is removed. Anything else is refused with its line and a remedy, to
//! which the caller adds the name of the file. No charset is guessed, and no byte is replaced.
//!
//! | Function | Input |
//! | --- | --- |
//! | [`decode`] | a whole file |
//! | [`Lines`] | a stream |
//! | [`Charset::decode`] | one line, for a reader that stores byte positions |

mod lines;

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use encoding_rs::Encoding;

pub use lines::Lines;

/// Why input is refused, and where.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {cause}")]
pub struct NotText {
    /// The first line is 1.
    pub line: u64,
    pub cause: Cause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    #[error("the text is not {0}; save it as UTF-8")]
    Malformed(Charset),
    #[error(
        "the input is binary, UTF-32, or UTF-16 without a byte order mark; save it as UTF-8 text"
    )]
    Zeros,
}

/// A character encoding. The default is UTF-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Charset(&'static Encoding);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected the name of a charset, such as UTF-8, windows-1252, UTF-16LE or Shift_JIS")]
pub struct UnknownCharset;

impl Charset {
    pub const UTF_8: Self = Self(encoding_rs::UTF_8);
    pub const UTF_16LE: Self = Self(encoding_rs::UTF_16LE);
    pub const UTF_16BE: Self = Self(encoding_rs::UTF_16BE);

    /// The charset of the byte order mark with which a file starts, and the length of that mark.
    pub fn of_mark(start: &[u8]) -> Option<(Self, usize)> {
        Encoding::for_bom(start).map(|(encoding, length)| (Self(encoding), length))
    }

    /// Decodes the line with this number.
    pub fn decode(self, line: u64, bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
        let text = self.0.decode_without_bom_handling_and_without_replacement(bytes);
        let cause = match text {
            Some(text) if !shows_wide_units(line, text.as_bytes()) => return Ok(text),
            None if !self.0.is_ascii_compatible() || !shows_wide_units(line, bytes) => {
                Cause::Malformed(self)
            }
            _ => Cause::Zeros,
        };
        Err(NotText { line, cause })
    }
}

impl Default for Charset {
    fn default() -> Self {
        Self::UTF_8
    }
}

impl FromStr for Charset {
    type Err = UnknownCharset;

    /// Accepts the labels of the WHATWG Encoding Standard, without its two guesses: UTF-16 needs its
    /// byte order, and ASCII is read as UTF-8 instead of windows-1252.
    fn from_str(name: &str) -> Result<Self, UnknownCharset> {
        let name = name.trim().to_ascii_lowercase();
        match Encoding::for_label_no_replacement(name.as_bytes()).map(Self) {
            Some(charset) if charset == Self::UTF_16LE && name != "utf-16le" => Err(UnknownCharset),
            Some(_) if name.ends_with("ascii") => Ok(Self::UTF_8),
            charset => charset.ok_or(UnknownCharset),
        }
    }
}

impl fmt::Display for Charset {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.0.name())
    }
}

/// Whether a line has the zeros that UTF-16 and UTF-32 leave when they are read as bytes. Those are
/// valid UTF-8, and further down in a table they can be data.
fn shows_wide_units(line: u64, bytes: &[u8]) -> bool {
    line == 1 && bytes.contains(&0) || line == 2 && bytes.starts_with(&[0])
}

/// Decodes a whole file, such as a script or a configuration, in which no zero can be data.
pub fn decode(bytes: &[u8]) -> Result<String, NotText> {
    let mut lines = Lines::new(Charset::UTF_8);
    lines.push(bytes, true);

    let mut text = String::with_capacity(bytes.len());
    while let Some((number, line)) = lines.next_line()? {
        if line.contains('\0') {
            return Err(NotText { line: number, cause: Cause::Zeros });
        }
        text += &line;
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(unit).collect()
    }

    #[test]
    fn utf8_and_marked_utf16_give_the_same_text() {
        let text = "# Größe\r\nk=ü😀\n";
        let marked = format!("\u{feff}{text}");
        let little = utf16(&marked, u16::to_le_bytes);
        let big = utf16(&marked, u16::to_be_bytes);
        for bytes in [text.as_bytes(), marked.as_bytes(), &little, &big] {
            assert_eq!(decode(bytes).as_deref(), Ok(text), "{bytes:?}");
        }
        assert_eq!(decode(b"").as_deref(), Ok(""));
    }

    #[test]
    fn anything_else_is_refused_with_its_line() {
        let not_utf8 = Cause::Malformed(Charset::UTF_8);
        let cases: [(&[u8], u64, Cause); 9] = [
            (b"\xC3\xBC\r\nb\r\nK\xF6ln\r\n", 3, not_utf8),
            (b"a\rb\r\xF6", 3, not_utf8),
            (b"a\n\xC3", 2, not_utf8),
            (b"\xFF\xFEa", 1, Cause::Malformed(Charset::UTF_16LE)),
            (b"\xFE\xFF\0\n\xD8\0\0a", 2, Cause::Malformed(Charset::UTF_16BE)),
            (b"\xFF\xFE\0\0a\0\0\0", 1, Cause::Zeros),
            (b"\0\0\xFE\xFF\0\0\0a", 1, Cause::Zeros),
            (b"a\0\xF6\0", 1, Cause::Zeros),
            (b"a\nb\nc\0", 3, Cause::Zeros),
        ];
        for (bytes, line, cause) in cases {
            assert_eq!(decode(bytes), Err(NotText { line, cause }), "{bytes:?}");
        }
    }

    #[test]
    fn a_named_charset_is_used_unless_the_input_has_a_mark() {
        let charset: Charset = "Latin1".parse().expect("a label");
        for bytes in [&b"Zo\xEB 5\x80"[..], "\u{feff}Zoë 5€".as_bytes()] {
            let mut lines = Lines::new(charset);
            lines.push(bytes, true);
            assert_eq!(lines.next_line(), Ok(Some((1, "Zoë 5€".to_owned()))));
        }
        assert_eq!(charset.decode(1, b"\x80").as_deref(), Ok("€"));
        assert_eq!("utf-9".parse::<Charset>(), Err(UnknownCharset));
    }

    #[test]
    fn a_name_never_leads_to_a_guess() {
        for without_byte_order in ["UTF-16", "ucs-2", "unicode"] {
            assert_eq!(without_byte_order.parse::<Charset>(), Err(UnknownCharset));
        }
        assert_eq!("UTF-16LE".parse(), Ok(Charset::UTF_16LE));
        assert_eq!("UTF-16BE".parse(), Ok(Charset::UTF_16BE));
        assert_eq!("US-ASCII".parse(), Ok(Charset::UTF_8));
    }

    #[test]
    fn lines_do_not_depend_on_how_the_input_is_split() {
        for seed in seeds(500) {
            let random = &mut Random::new(seed);
            let end = *random.pick(&["\n", "\r", "\r\n"]);
            let expected = Vec::from_iter(
                (0..random.below(5)).map(|_| format!("{}{end}", random.pick(&["a", "ö", "😀"]))),
            );
            let text = format!("\u{feff}{}", expected.concat());
            let bytes =
                if seed % 2 == 0 { text.into_bytes() } else { utf16(&text, u16::to_le_bytes) };

            let mut lines = Lines::new(Charset::UTF_8);
            let mut found = Vec::new();
            for chunk in bytes.chunks(1 + random.below(4)).chain([&[][..]]) {
                lines.push(chunk, chunk.is_empty());
                while let Some((_, line)) = lines.next_line().expect("valid text") {
                    found.push(line);
                }
            }
            assert_eq!(found, expected, "seed {seed}");
        }
    }
}
