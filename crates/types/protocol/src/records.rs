//! The field that carries record batches.

use std::ops::Range;

/// The record batches in a message, which this crate treats as opaque bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Records {
    /// A null records field.
    #[default]
    Null,
    /// Record batches that the message holds in memory.
    Bytes(Vec<u8>),
    /// `len` bytes that the encoder omits. The writer records a [`crate::Gap`] with this token, and
    /// the sender inserts the bytes, for example from a file. Decoding never produces this variant.
    External {
        /// The size in bytes of the record batches that are sent separately from the encoded
        /// message.
        len: u32,
        /// An opaque id of record batches that are stored outside the message. The code that sends
        /// the message uses it to insert their bytes.
        token: u64,
    },
    /// The position of record batches in the decoder's input buffer, which avoids copying them; see
    /// [`crate::Reader::records_in_place`]. This variant is never encoded.
    InPlace {
        /// The start position in the reader's input.
        start: usize,
        /// The size of the batches in bytes.
        len: usize,
    },
}

impl Records {
    /// Whether the records field is null. An empty field is not null.
    #[must_use]
    pub const fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// How many bytes the records have, zero when they are null.
    #[must_use]
    pub const fn len(&self) -> usize {
        match self {
            Self::Null => 0,
            Self::Bytes(bytes) => bytes.len(),
            Self::External { len, .. } => *len as usize,
            Self::InPlace { len, .. } => *len,
        }
    }

    /// Whether the records field is null or empty.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The byte range of the batches in the reader's input, if they were not copied.
    #[must_use]
    pub const fn range(&self) -> Option<Range<usize>> {
        match self {
            Self::InPlace { start, len } => Some(*start..*start + *len),
            _ => None,
        }
    }

    /// The bytes of the batches, if the message owns them.
    #[must_use]
    pub fn bytes(&self) -> Option<&[u8]> {
        match self {
            Self::Bytes(bytes) => Some(bytes),
            _ => None,
        }
    }
}

impl From<Vec<u8>> for Records {
    fn from(bytes: Vec<u8>) -> Self {
        Self::Bytes(bytes)
    }
}
