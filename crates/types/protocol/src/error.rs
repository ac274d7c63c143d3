//! Decoding and encoding errors.

/// Why bytes could not be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The input ends within the message, or a length points past its end.
    #[error("the bytes end inside of the message")]
    Truncated,
    /// A length below zero, or null, where neither is allowed.
    #[error("null or a negative length where none is allowed")]
    Null,
    /// A variable-length number of more than five bytes.
    #[error("a variable-length number of more than five bytes")]
    Varint,
    /// A string longer than 32,767 bytes.
    #[error("a string of more than 32767 bytes")]
    StringTooLong,
    /// An array's declared length is more than the remaining bytes could hold.
    #[error("more elements than the remaining bytes could hold")]
    ArrayTooLong,
    /// A known tagged field is shorter than its declared length, or does not exist in this message
    /// version.
    #[error("a tagged field of the wrong length or version")]
    Tag,
    /// The decoded form would exceed the memory that was granted to the reader.
    #[error("the decoded message exceeds the memory granted to it")]
    OverBudget,
    /// The requested version is not defined for this message type.
    #[error("version {0} does not exist")]
    Version(i16),
}

/// Why a message could not be encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    /// A field has a non-default value, but does not exist in this message version.
    #[error("the version does not carry the value of {0}")]
    NotInVersion(&'static str),
    /// Null in a field that cannot be null in this version.
    #[error("null where the version allows none")]
    Null,
    /// A string longer than 32,767 bytes.
    #[error("a string of more than 32767 bytes")]
    StringTooLong,
    /// An array, bytes or records of more than 2^31 - 2 bytes or elements.
    #[error("more than 2^31 - 2 bytes or elements")]
    TooLong,
    /// The message contains [`crate::Records::InPlace`], which cannot be encoded because it holds
    /// only a position in another message, not the bytes.
    #[error("records that lie in another message")]
    RecordsElsewhere,
    /// A version that the message does not have.
    #[error("version {0} does not exist")]
    Version(i16),
}
