//! Ids as `org.apache.kafka.common.Uuid` reads them, with the messages of Java's base64 decoder.

use headwater_base::Uuid;

/// Why a text is not an id. The messages are those of Kafka's `IllegalArgumentException`.
#[derive(Debug, thiserror::Error)]
pub enum UuidError {
    #[error("Input string with prefix `{prefix}` is too long to be decoded as a base64 UUID")]
    TooLong { prefix: String },
    #[error(
        "Input string `{text}` decoded as {decoded} bytes, which is not equal to the expected 16 \
         bytes of a base64-encoded UUID"
    )]
    WrongLength { text: String, decoded: usize },
    #[error("Input string `{text}` is no base64 UUID")]
    Malformed { text: String },
    #[error("Illegal base64 character {0:x}")]
    IllegalCharacter(u8),
    #[error("Input byte array has incorrect ending byte at {index}")]
    AfterPadding { index: usize },
    #[error("Input byte array has wrong 4-byte ending unit")]
    WrongPadding,
    #[error("Input byte[] should at least have 2 bytes for base64 bytes")]
    TooShort,
    #[error("Last unit does not have enough valid bits")]
    Truncated,
}

/// Parses a base64 id like Kafka's `Uuid.fromString`.
pub fn parse_uuid(text: &str) -> Result<Uuid, UuidError> {
    if text.len() > 24 {
        return Err(UuidError::TooLong { prefix: text.chars().take(24).collect() });
    }
    let decoded = decoded_length(text)?;
    if decoded != 16 {
        return Err(UuidError::WrongLength { text: text.to_owned(), decoded });
    }
    text.trim_end_matches('=').parse().map_err(|_| UuidError::Malformed { text: text.to_owned() })
}

/// The decoded length of URL-safe base64 text.
fn decoded_length(text: &str) -> Result<usize, UuidError> {
    let mut letters = 0;
    let mut bytes = text.bytes().peekable();
    while let Some(byte) = bytes.next() {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_' => letters += 1,
            b'=' => {
                let padded = match letters % 4 {
                    2 => bytes.next() == Some(b'='),
                    3 => true,
                    _ => false,
                };
                if !padded {
                    return Err(UuidError::WrongPadding);
                }
                if bytes.next().is_some() {
                    return Err(UuidError::AfterPadding { index: text.len() - bytes.count() - 1 });
                }
                break;
            }
            other => return Err(UuidError::IllegalCharacter(other)),
        }
    }
    match letters % 4 {
        1 if letters == 1 => Err(UuidError::TooShort),
        1 => Err(UuidError::Truncated),
        _ => Ok(letters * 3 / 4),
    }
}

#[cfg(test)]
mod tests {
    use super::parse_uuid;

    #[test]
    fn error_messages_match_java() {
        let cases = [
            ("x", "Input byte[] should at least have 2 bytes for base64 bytes"),
            ("abcde", "Last unit does not have enough valid bits"),
            ("a+b", "Illegal base64 character 2b"),
            (
                "abcd",
                "Input string `abcd` decoded as 3 bytes, which is not equal to the expected 16 \
                 bytes of a base64-encoded UUID",
            ),
        ];
        for (text, message) in cases {
            assert_eq!(parse_uuid(text).expect_err(text).to_string(), message);
        }
        assert!(parse_uuid("JEXY6aqzQY-32P5TStzaFg").is_ok());
        assert!(parse_uuid("JEXY6aqzQY-32P5TStzaFg==").is_ok());
    }
}
