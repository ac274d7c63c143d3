//! Java's UTF-8 decoding.

/// `new String(bytes, UTF_8)`. Like Rust's lossy decoding, except that a three-byte UTF-16
/// surrogate is one replacement character.
pub fn utf8_text(bytes: &[u8]) -> String {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return text.to_owned();
    }
    let half = |pair: &[u8]| pair[0] == 0xED && (0xA0..=0xBF).contains(&pair[1]);
    let mut text = String::new();
    let mut rest = bytes;
    while let Some(at) = rest.windows(2).position(half) {
        text.push_str(&String::from_utf8_lossy(&rest[..at]));
        text.push(char::REPLACEMENT_CHARACTER);
        let third = rest.get(at + 2).is_some_and(|byte| (0x80..=0xBF).contains(byte));
        rest = &rest[at + 2 + usize::from(third)..];
    }
    text.push_str(&String::from_utf8_lossy(rest));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Hashes the decoding of all sequences of up to four sample bytes, and compares the hash with
    /// Java's.
    #[test]
    fn invalid_utf8_is_decoded_as_in_java() {
        const BYTES: [u8; 16] = [
            0x41, 0x80, 0x90, 0xA0, 0xBF, 0xC0, 0xC2, 0xDF, 0xE0, 0xE4, 0xED, 0xEF, 0xF0, 0xF4,
            0xF5, 0xFF,
        ];
        let mut hash = 0_i64;
        for length in 1..=4 {
            for number in 0..1_usize << (4 * length) {
                let bytes: Vec<u8> = (0..length).map(|at| BYTES[number >> (4 * at) & 15]).collect();
                let units = utf8_text(&bytes);
                for unit in units.encode_utf16().map(i64::from).chain([7]) {
                    hash = hash.wrapping_mul(31).wrapping_add(unit);
                }
            }
        }
        assert_eq!(hash, -8_402_984_394_136_084_066);
    }
}
