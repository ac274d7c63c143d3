//! Numbers, hashes, dates and regular expressions as Java defines them.
//!
//! Kafka's formats, partitioning and messages depend on these results. Every crate that must reproduce one uses this crate.

pub mod calendar;
mod number;
pub mod regex;

pub use number::{FloatText, parse_float};

/// `String.hashCode`.
#[must_use]
pub fn string_hash(text: &str) -> i32 {
    text.encode_utf16().fold(0, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}

#[cfg(test)]
mod tests {
    #[test]
    fn strings_are_hashed_by_utf16_code_units() {
        let hashes = ["", "hello", "polygenelubricants", "😀"].map(super::string_hash);
        assert_eq!(hashes, [0, 99_162_322, i32::MIN, 1_772_899]);
    }
}
