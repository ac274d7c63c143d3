//! The type and version framing of metadata and coordinator records, and the macros that define
//! their record enums.

use crate::{DecodeError, Message, Reader, Writer};

/// The only version of the frame around records (`AbstractApiMessageSerde`).
const FRAME_VERSION: u32 = 1;

/// Why the bytes of a record could not be understood.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// A frame version that is not known.
    #[error("record frame version {0} is not known")]
    FrameVersion(u32),
    /// A kind of record that is not known. Readers of coordinator topics skip such a record.
    #[error("record kind {0} is not known")]
    UnknownKey(u32),
    /// The framed message cannot be decoded.
    #[error("record kind {key} version {version}: {error}")]
    Message {
        /// The numeric type id of the record that could not be decoded.
        key: i16,
        /// The version that the record declares for its message.
        version: i16,
        /// The decoding error.
        error: DecodeError,
    },
    /// The number of unexpected bytes after the message.
    #[error("{0} bytes after the record's message")]
    Trailing(usize),
    /// The record ends within its type and version prefix.
    #[error("record frame: {0}")]
    Frame(DecodeError),
}

/// Reads and checks a metadata record's frame version, and returns the record type id and version
/// that follow it.
pub(crate) fn open_frame(r: &mut Reader<'_>) -> Result<(u32, i16), FrameError> {
    let frame = r.unsigned_varint();
    if r.error().is_none() && frame != FRAME_VERSION {
        return Err(FrameError::FrameVersion(frame));
    }
    let key = r.unsigned_varint();
    let version = i16::try_from(r.unsigned_varint()).unwrap_or(i16::MAX);
    r.error().map_or(Ok((key, version)), |error| Err(FrameError::Frame(error)))
}

/// Writes the header of a metadata record: the frame version, the record type (API key) and the
/// record version.
pub(crate) fn put_frame(w: &mut Writer, key: i16, version: i16) {
    w.unsigned_varint(FRAME_VERSION);
    w.unsigned_varint(u32::from(key.cast_unsigned()));
    w.unsigned_varint(u32::from(version.cast_unsigned()));
}

/// Decodes the message that follows a metadata record's frame header, and fails if any bytes remain
/// after it.
pub(crate) fn whole<M: Message>(r: &mut Reader<'_>, version: i16) -> Result<M, FrameError> {
    let message = M::decode_message(r, version).map_err(|error| FrameError::Message {
        key: M::KEY,
        version,
        error,
    })?;
    match r.remaining() {
        0 => Ok(message),
        bytes => Err(FrameError::Trailing(bytes)),
    }
}

/// Reads a coordinator record's message. Trailing bytes are ignored, as in Kafka.
pub(crate) fn leading<M: Message>(r: &mut Reader<'_>, version: i16) -> Result<M, FrameError> {
    M::decode_message(r, version).map_err(|error| FrameError::Message {
        key: M::KEY,
        version,
        error,
    })
}

/// Reads the record type or version that precedes a coordinator record's key or value.
pub(crate) fn open_short(r: &mut Reader<'_>) -> Result<i16, FrameError> {
    let number = r.i16();
    r.error().map_or(Ok(number), |error| Err(FrameError::Frame(error)))
}

/// Defines an enum of records that are prefixed with a frame version, a record type and a version.
macro_rules! framed_records {
    ($name:ident $($key:literal => $variant:ident($message:ident),)*) => {
        /// A record, with one variant per record type.
        #[derive(Clone, Debug, PartialEq)]
        pub enum $name { $($variant($message),)* }

        impl $name {
            /// The record type id.
            #[must_use]
            pub const fn key(&self) -> i16 {
                match self { $(Self::$variant(_) => $key,)* }
            }

            /// Kafka's name of the message.
            #[must_use]
            pub const fn name(&self) -> &'static str {
                match self { $(Self::$variant(_) => stringify!($message),)* }
            }

            /// The highest version of the record type.
            #[must_use]
            pub const fn max_version(&self) -> i16 {
                match self { $(Self::$variant(_) => <$message as $crate::Message>::MAX_VERSION,)* }
            }

            /// Reads a record's value: frame version, kind, version, message.
            pub fn decode_value(bytes: &[u8]) -> Result<Self, $crate::FrameError> {
                let mut r = $crate::Reader::new(bytes);
                let (key, version) = $crate::framing::open_frame(&mut r)?;
                match key {
                    $($key => $crate::framing::whole(&mut r, version).map(Self::$variant),)*
                    _ => Err($crate::FrameError::UnknownKey(key)),
                }
            }

            /// Writes a record's value in `version`: frame version, kind, version, message.
            pub fn encode_value(&self, w: &mut $crate::Writer, version: i16) -> Result<(), $crate::EncodeError> {
                $crate::framing::put_frame(w, self.key(), version);
                match self { $(Self::$variant(message) => message.encode(w, version),)* }
            }

            /// Encodes the record's value in its highest version and returns the bytes.
            pub fn to_value(&self) -> Result<Vec<u8>, $crate::EncodeError> {
                let mut w = $crate::Writer::new();
                self.encode_value(&mut w, self.max_version())?;
                Ok(w.into_bytes())
            }
        }

        $(impl From<$message> for $name {
            fn from(message: $message) -> Self {
                Self::$variant(message)
            }
        })*
    };
}

/// Defines the enum of a coordinator's record keys.
macro_rules! record_keys {
    ($($key:literal => $variant:ident($message:ident),)*) => {
        /// The key of a coordinator record, with one variant for each record type.
        #[derive(Clone, Debug, PartialEq)]
        pub enum RecordKey { $($variant($message),)* }

        impl RecordKey {
            /// The record type id.
            #[must_use]
            pub const fn key(&self) -> i16 {
                match self { $(Self::$variant(_) => $key,)* }
            }

            /// Decodes a coordinator record's key: a 16-bit record type, followed by the key
            /// message of that type.
            pub fn decode(bytes: &[u8]) -> Result<Self, $crate::FrameError> {
                let mut r = $crate::Reader::new(bytes);
                let key = $crate::framing::open_short(&mut r)?;
                match key {
                    $($key => $crate::framing::leading(&mut r, <$message as $crate::Message>::MAX_VERSION)
                        .map(Self::$variant),)*
                    _ => Err($crate::FrameError::UnknownKey(u32::from(key.cast_unsigned()))),
                }
            }

            /// Encodes a record's key: the INT16 record type, followed by the key's fields.
            pub fn encode(&self) -> Result<Vec<u8>, $crate::EncodeError> {
                let mut w = $crate::Writer::new();
                w.i16(self.key());
                match self {
                    $(Self::$variant(message) => {
                        message.encode(&mut w, <$message as $crate::Message>::MAX_VERSION)?;
                    })*
                }
                Ok(w.into_bytes())
            }
        }

        $(impl From<$message> for RecordKey {
            fn from(message: $message) -> Self {
                Self::$variant(message)
            }
        })*
    };
}

/// Defines the enum of a coordinator's record values.
macro_rules! record_values {
    ($($key:literal => $variant:ident($message:ident),)*) => {
        /// The value of a record, by its kind.
        #[derive(Clone, Debug, PartialEq)]
        pub enum RecordValue { $($variant($message),)* }

        impl RecordValue {
            /// The record type id.
            #[must_use]
            pub const fn key(&self) -> i16 {
                match self { $(Self::$variant(_) => $key,)* }
            }

            /// Decodes the value of a coordinator record of type `key`: a 16-bit version, followed
            /// by the message.
            pub fn decode(key: i16, bytes: &[u8]) -> Result<Self, $crate::FrameError> {
                let mut r = $crate::Reader::new(bytes);
                let version = $crate::framing::open_short(&mut r)?;
                match key {
                    $($key => $crate::framing::leading(&mut r, version).map(Self::$variant),)*
                    _ => Err($crate::FrameError::UnknownKey(u32::from(key.cast_unsigned()))),
                }
            }

            /// Encodes a coordinator record's value: `version` as an INT16, followed by the message
            /// in that version.
            pub fn encode(&self, version: i16) -> Result<Vec<u8>, $crate::EncodeError> {
                let mut w = $crate::Writer::new();
                w.i16(version);
                match self { $(Self::$variant(message) => message.encode(&mut w, version)?,)* }
                Ok(w.into_bytes())
            }
        }

        $(impl From<$message> for RecordValue {
            fn from(message: $message) -> Self {
                Self::$variant(message)
            }
        })*
    };
}

pub(crate) use {framed_records, record_keys, record_values};
