//! Recognizes the serializer of a key by its bytes.

/// The length of the Schema Registry's magic byte and schema id.
const SCHEMA_PREFIX_BYTES: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum KeyFormat {
    Text,
    /// The output of Kafka's `IntegerSerializer`.
    Int32,
    /// The output of Kafka's `LongSerializer`.
    Int64,
    /// A schema id, followed by data in that schema.
    Schema,
    Binary,
}

impl KeyFormat {
    /// The likeliest format of one key. A key of eight bytes may instead have a schema id.
    pub fn of(key: &[u8]) -> Self {
        let is_printable = |it: char| !it.is_control() || it.is_ascii_whitespace();

        match key.len() {
            _ if str::from_utf8(key).is_ok_and(|text| text.chars().all(is_printable)) => Self::Text,
            4 => Self::Int32,
            8 => Self::Int64,
            length if length > SCHEMA_PREFIX_BYTES && key[0] == 0 => Self::Schema,
            _ => Self::Binary,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Int32 => "int32",
            Self::Int64 => "int64",
            Self::Schema => "schema",
            Self::Binary => "binary",
        }
    }
}

/// The number in a key that has the format of a binary integer.
pub fn integer_key(key: &[u8]) -> Option<i64> {
    match KeyFormat::of(key) {
        KeyFormat::Int32 => Some(i32::from_be_bytes(key.try_into().ok()?).into()),
        KeyFormat::Int64 => Some(i64::from_be_bytes(key.try_into().ok()?)),
        _ => None,
    }
}

/// Whether a key is the binary integer with these digits, even if its bytes look like text.
pub fn encodes_integer(key: &[u8], digits: &str) -> bool {
    let short = key.try_into().map(|bytes| i32::from_be_bytes(bytes).into());
    short.or(key.try_into().map(i64::from_be_bytes)).is_ok_and(|it: i64| it.to_string() == digits)
}
