//! Lazily computed values. Decoding and hashing every schema text would take more than half of the
//! startup time, and most versions are never requested.

use std::fmt;
use std::ops::{Deref, Range};
use std::sync::OnceLock;

use serde::{Serialize, Serializer};

/// A lazily computed field. It is derived from the struct's other fields, so equality ignores it.
#[derive(Clone, Debug)]
pub(crate) struct Derived<T>(pub OnceLock<T>);

impl<T> Default for Derived<T> {
    fn default() -> Self {
        Self(OnceLock::new())
    }
}

impl<T> PartialEq for Derived<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T> Eq for Derived<T> {}

/// The text of a schema.
#[derive(Clone)]
pub struct SchemaText {
    /// The value of the `_schemas` record that contains the schema text; empty if `text` was set at
    /// construction.
    record: Box<[u8]>,
    /// The position of the schema text in `record`: a valid JSON string with its quotes.
    range: Range<usize>,
    text: OnceLock<Box<str>>,
}

impl SchemaText {
    /// Creates a schema text that refers to `range` of a record value, without copying it. The
    /// range must have passed [`Self::is_simple_json`].
    pub(crate) fn within(record: Vec<u8>, range: Range<usize>) -> Self {
        Self { record: record.into(), range, text: OnceLock::new() }
    }

    /// Whether the bytes are one JSON string whose only escapes are `\"`, `\n`, `\r` and `\t`. This
    /// subset can be validated quickly, by comparing adjacent bytes without branching.
    pub(crate) fn is_simple_json(json: &[u8]) -> bool {
        let [b'"', content @ .., b'"'] = json else { return false };
        let is_simple = json.iter().zip(content).fold(true, |is_simple, (&before, &byte)| {
            let is_escape = (byte == b'"') | (byte == b'n') | (byte == b'r') | (byte == b't');
            let is_plain = (byte != b'"') & (byte >= b' ');
            is_simple & ((before == b'\\') & is_escape | (before != b'\\') & is_plain)
        });
        is_simple
            && content.last() != Some(&b'\\')
            && (json.is_ascii() || str::from_utf8(json).is_ok())
    }

    fn json(&self) -> &[u8] {
        &self.record[self.range.clone()]
    }

    fn decode(&self) -> Box<str> {
        serde_json::from_slice(self.json()).expect("`is_simple_json` has checked it")
    }

    /// Passes the schema text to `look` without caching the decoded text.
    pub(crate) fn peek<T>(&self, look: impl FnOnce(&str) -> T) -> T {
        match self.text.get() {
            Some(text) => look(text),
            None => look(&self.decode()),
        }
    }
}

impl Deref for SchemaText {
    type Target = str;

    fn deref(&self) -> &str {
        self.text.get_or_init(|| self.decode())
    }
}

impl<T: Into<Box<str>>> From<T> for SchemaText {
    fn from(text: T) -> Self {
        Self { record: Box::default(), range: 0..0, text: OnceLock::from(text.into()) }
    }
}

impl PartialEq for SchemaText {
    fn eq(&self, other: &Self) -> bool {
        !self.range.is_empty() && self.json() == other.json() || **self == **other
    }
}

impl Eq for SchemaText {}

impl fmt::Debug for SchemaText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.peek(|text| text.fmt(f))
    }
}

impl Serialize for SchemaText {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_short_text_that_counts_as_simple_is_a_json_string() {
        const BYTES: [u8; 8] = [b'"', b'\\', b'n', b'u', b'a', b'\n', 0xc3, 0xa9];
        let mut simple = 0;
        for length in 0..=6 {
            for number in 0..8_usize.pow(length) {
                let json: Vec<u8> =
                    (0..length).map(|place| BYTES[number >> (3 * place) & 7]).collect();
                if SchemaText::is_simple_json(&json) {
                    let text = SchemaText::within(json.clone(), 0..json.len());
                    assert_eq!(
                        serde_json::from_slice::<String>(&json).ok().as_deref(),
                        Some(&*text)
                    );
                    simple += 1;
                }
            }
        }
        assert!(simple > 100 && SchemaText::is_simple_json(br#""{\"a\":\n1}""#));
    }
}
