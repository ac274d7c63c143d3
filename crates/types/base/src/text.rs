//! Decodes a user's text file, detecting its encoding.
//!
//! | The file | is |
//! |---|---|
//! | begins with a byte-order mark | UTF-8 or UTF-16, according to the mark, which is removed |
//! | is valid UTF-8 | UTF-8 |
//! | is anything else | Latin-1, as Java reads `.properties` |

/// Why bytes cannot be decoded as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    /// A UTF-16 byte-order mark is followed by invalid UTF-16.
    #[error("it begins as UTF-16 and is damaged; save it as UTF-8")]
    Utf16,
    /// The file has a UTF-32 byte-order mark.
    #[error("it is UTF-32; save it as UTF-8")]
    Utf32,
    /// The file contains NUL characters.
    #[error(
        "it holds zero bytes, so it is no text, or UTF-16 without a byte-order mark; save it as \
         UTF-8"
    )]
    Zeros,
}

/// Decodes a file's bytes as text, detecting the encoding.
///
/// # Errors
/// See [`NotText`].
pub fn decode(bytes: &[u8]) -> Result<String, NotText> {
    let text = match bytes {
        [0xFF, 0xFE, 0, 0, ..] | [0, 0, 0xFE, 0xFF, ..] => return Err(NotText::Utf32),
        [0xFF, 0xFE, rest @ ..] => utf16(rest, u16::from_le_bytes)?,
        [0xFE, 0xFF, rest @ ..] => utf16(rest, u16::from_be_bytes)?,
        [0xEF, 0xBB, 0xBF, rest @ ..] | rest => match std::str::from_utf8(rest) {
            Ok(text) => text.to_owned(),
            Err(_) => latin1(rest),
        },
    };
    if text.contains('\0') { Err(NotText::Zeros) } else { Ok(text) }
}

/// Decodes Latin-1.
#[must_use]
pub fn latin1(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| char::from(*byte)).collect()
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, NotText> {
    let (pairs, rest) = bytes.as_chunks::<2>();
    if !rest.is_empty() {
        return Err(NotText::Utf16);
    }
    let letters = char::decode_utf16(pairs.iter().map(|pair| unit(*pair)));
    letters.collect::<Result<_, _>>().map_err(|_| NotText::Utf16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_supported_encodings_decode_to_the_same_text() {
        let text = "# Größe\r\nk=ü\n";
        let units: Vec<u16> = text.encode_utf16().collect();
        let little = units.iter().flat_map(|unit| unit.to_le_bytes());
        let big = units.iter().flat_map(|unit| unit.to_be_bytes());
        let saved: [Vec<u8>; 5] = [
            text.as_bytes().to_vec(),
            [b"\xEF\xBB\xBF", text.as_bytes()].concat(),
            text.chars().map(|letter| letter as u8).collect(),
            [0xFF, 0xFE].into_iter().chain(little).collect(),
            [0xFE, 0xFF].into_iter().chain(big).collect(),
        ];
        for bytes in saved {
            assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:?}");
        }
        assert_eq!(decode(b"").as_deref(), Ok(""));
    }

    #[test]
    fn undecodable_files_report_the_cause() {
        let cases: [(&[u8], NotText); 5] = [
            (b"\xFF\xFEa", NotText::Utf16),
            (b"\xFF\xFE\x00\xD8", NotText::Utf16),
            (b"\xFF\xFE\0\0a\0\0\0", NotText::Utf32),
            (b"a\0=\0b\0", NotText::Zeros),
            (b"\xFE\xFF\0a\0\0", NotText::Zeros),
        ];
        for (bytes, expected) in cases {
            assert_eq!(decode(bytes), Err(expected), "{bytes:?}");
        }
    }
}
