//! The key of an ordered map in memory. Most store keys are short, and a tree of boxed ones would
//! follow a pointer and call `memcmp` for each comparison.

use std::cmp::Ordering;
use std::ops::Deref;

/// With its length and its tag, a key takes 40 bytes.
const INLINE_BYTES: usize = 38;

/// Bytes that sort as a slice does, and need no allocation if they are few.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InlineKey(Bytes);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Bytes {
    /// The bytes after the length are zeros.
    Short([u8; INLINE_BYTES], u8),
    Long(Box<[u8]>),
}

impl From<&[u8]> for InlineKey {
    #[inline]
    fn from(key: &[u8]) -> InlineKey {
        let mut padded = [0; INLINE_BYTES];
        let Some(start) = padded.get_mut(..key.len()) else {
            return InlineKey(Bytes::Long(key.into()));
        };
        start.copy_from_slice(key);
        InlineKey(Bytes::Short(padded, key.len() as u8))
    }
}

impl Default for InlineKey {
    fn default() -> InlineKey {
        InlineKey(Bytes::Short([0; INLINE_BYTES], 0))
    }
}

impl Deref for InlineKey {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match &self.0 {
            Bytes::Short(padded, length) => &padded[..usize::from(*length)],
            Bytes::Long(key) => key,
        }
    }
}

impl Ord for InlineKey {
    #[inline]
    fn cmp(&self, other: &InlineKey) -> Ordering {
        let (Bytes::Short(a, a_length), Bytes::Short(b, b_length)) = (&self.0, &other.0) else {
            return (**self).cmp(&**other);
        };

        for start in [0, 8, 16, 24, INLINE_BYTES - 8] {
            let word = |key: &[u8; INLINE_BYTES]| {
                u64::from_be_bytes(*key[start..].first_chunk().expect("eight bytes"))
            };
            if word(a) != word(b) {
                return word(a).cmp(&word(b));
            }
        }
        a_length.cmp(b_length)
    }
}

impl PartialOrd for InlineKey {
    #[inline]
    fn partial_cmp(&self, other: &InlineKey) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_all_lengths_sort_as_their_bytes() {
        let mut keys = Vec::new();
        for length in 0..INLINE_BYTES + 3 {
            keys.push(vec![0; length]);
            for last in [1, 255] {
                keys.push([vec![0; length], vec![last]].concat());
                keys.push([vec![0; length], vec![last, 0, 7]].concat());
            }
        }

        for (a, b) in keys.iter().flat_map(|a| keys.iter().map(move |b| (&a[..], &b[..]))) {
            let [x, y] = [a, b].map(InlineKey::from);
            assert_eq!((&*x, x.cmp(&y), x == y), (a, a.cmp(b), a == b), "{b:?}");
        }
    }
}
