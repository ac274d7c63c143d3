//! How keys and values are serialized.

use std::any::{Any, TypeId, type_name};
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{Error, Result};
use crate::record::{Data, Header, Value};
use crate::window::{Window, Windowed, millis, to_ms};

/// The initial capacity for a serialized key or value, so that most need one allocation.
pub(crate) const USUAL_FIELD_BYTES: usize = 96;

/// Serializes and deserializes keys or values of the type `T` (Java's `Serde`). It is never called
/// for null.
///
/// An implementation that has to fetch a schema blocks the calling thread meanwhile, and returns
/// [`FormatError::Unavailable`] if the fetch fails.
pub trait Format<T>: Send + Sync + 'static {
    /// Appends the bytes of `value` to `out`.
    fn encode(&self, field: Field<'_>, value: &T, out: &mut Vec<u8>) -> Result<(), FormatError>;

    /// Deserializes a key or value.
    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<T, FormatError>;

    /// How many bytes at the end of a key do not count for the choice of its partition.
    fn unpartitioned_suffix(&self) -> usize {
        0
    }
}

/// The context of a serialization or deserialization: the topic, key or value, and the headers.
#[derive(Clone, Copy, Debug)]
pub struct Field<'a> {
    /// The record's topic; for a store, its changelog topic.
    pub topic: &'a str,
    /// Whether the data is the record's key or its value.
    pub part: Part,
    /// The record's headers when an input record is deserialized; empty in all other cases.
    pub headers: &'a [Header],
}

impl<'a> Field<'a> {
    /// The serialization context for a key in `topic`, without headers.
    pub fn key(topic: &'a str) -> Field<'a> {
        Field { topic, part: Part::Key, headers: &[] }
    }

    /// The serialization context for a value in `topic`, without headers.
    pub fn value(topic: &'a str) -> Field<'a> {
        Field { topic, part: Part::Value, headers: &[] }
    }
}

/// Selects the key or the value of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The record key.
    Key,
    /// The record value.
    Value,
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Part::Key { "key" } else { "value" })
    }
}

/// A serialization or deserialization error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// The data does not fit the format.
    #[error("{0}")]
    Invalid(String),
    /// Serialization or deserialization failed because a dependency, such as a schema registry, is
    /// unavailable. The data itself may be valid.
    #[error("{0}")]
    Unavailable(String),
}

fn invalid(error: impl ToString) -> FormatError {
    FormatError::Invalid(error.to_string())
}

/// Bytes as they are (`Serdes.ByteArray`).
#[derive(Clone, Copy, Debug, Default)]
pub struct Bytes;

impl Format<Vec<u8>> for Bytes {
    fn encode(&self, _: Field<'_>, value: &Vec<u8>, out: &mut Vec<u8>) -> Result<(), FormatError> {
        out.extend_from_slice(value);
        Ok(())
    }

    fn decode(&self, _: Field<'_>, bytes: &[u8]) -> Result<Vec<u8>, FormatError> {
        Ok(bytes.to_vec())
    }
}

/// Text in UTF-8 (`Serdes.String`). Other bytes are invalid.
#[derive(Clone, Copy, Debug, Default)]
pub struct Text;

impl Format<String> for Text {
    fn encode(&self, _: Field<'_>, value: &String, out: &mut Vec<u8>) -> Result<(), FormatError> {
        out.extend_from_slice(value.as_bytes());
        Ok(())
    }

    fn decode(&self, _: Field<'_>, bytes: &[u8]) -> Result<String, FormatError> {
        std::str::from_utf8(bytes).map(str::to_owned).map_err(invalid)
    }
}

/// Big-endian `i16`, `i32`, `i64`, `f32` and `f64` (`Serdes.Short`, `Integer`, `Long`, `Float`,
/// `Double`).
#[derive(Clone, Copy, Debug, Default)]
pub struct Number;

macro_rules! numbers {
    ($($number:ty),*) => {$(
        impl Format<$number> for Number {
            fn encode(&self, _: Field<'_>, value: &$number, out: &mut Vec<u8>) -> Result<(), FormatError> {
                out.extend_from_slice(&value.to_be_bytes());
                Ok(())
            }

            fn decode(&self, _: Field<'_>, bytes: &[u8]) -> Result<$number, FormatError> {
                bytes.try_into().map(<$number>::from_be_bytes).map_err(|_| {
                    let (name, size) = (stringify!($number), size_of::<$number>());
                    invalid(format!("an {name} has {size} bytes, not {}", bytes.len()))
                })
            }
        }
    )*};
}

numbers!(i16, i32, i64, f32, f64);

/// JSON, for any type that implements serde's traits.
#[derive(Clone, Copy, Debug, Default)]
pub struct Json;

impl<T: Serialize + DeserializeOwned> Format<T> for Json {
    fn encode(&self, _: Field<'_>, value: &T, out: &mut Vec<u8>) -> Result<(), FormatError> {
        serde_json::to_writer(out, value).map_err(invalid)
    }

    fn decode(&self, _: Field<'_>, bytes: &[u8]) -> Result<T, FormatError> {
        serde_json::from_slice(bytes).map_err(invalid)
    }
}

/// Keys of tumbling, hopping and sliding windows: the key, then the window's start
/// (`WindowedSerdes.TimeWindowedSerde`).
#[derive(Clone, Copy, Debug)]
pub struct TimeWindowed<F> {
    key: F,
    size_ms: i64,
}

impl<F> TimeWindowed<F> {
    /// Creates a format for time-windowed keys. It needs the window size, because the window's end
    /// is not serialized.
    pub fn new(key: F, size: Duration) -> Self {
        TimeWindowed { key, size_ms: to_ms(size) }
    }
}

impl<K, F: Format<K>> Format<Windowed<K>> for TimeWindowed<F> {
    fn encode(
        &self,
        field: Field<'_>,
        value: &Windowed<K>,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        self.key.encode(field, &value.key, out)?;
        out.extend_from_slice(&value.window.start.to_be_bytes());
        Ok(())
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<Windowed<K>, FormatError> {
        let (key, start) = split_time(bytes)?;
        Ok(Windowed {
            key: self.key.decode(field, key)?,
            window: Window::sized(start, self.size_ms),
        })
    }

    fn unpartitioned_suffix(&self) -> usize {
        8
    }
}

/// Keys of session windows: the key, then the session's end and start
/// (`WindowedSerdes.SessionWindowedSerde`).
#[derive(Clone, Copy, Debug)]
pub struct SessionWindowed<F>(pub F);

impl<K, F: Format<K>> Format<Windowed<K>> for SessionWindowed<F> {
    fn encode(
        &self,
        field: Field<'_>,
        value: &Windowed<K>,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        self.0.encode(field, &value.key, out)?;
        out.extend_from_slice(&value.window.end.to_be_bytes());
        out.extend_from_slice(&value.window.start.to_be_bytes());
        Ok(())
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<Windowed<K>, FormatError> {
        let (rest, start) = split_time(bytes)?;
        let (key, end) = split_time(rest)?;
        Ok(Windowed { key: self.0.decode(field, key)?, window: Window { start, end } })
    }

    fn unpartitioned_suffix(&self) -> usize {
        16
    }
}

fn split_time(bytes: &[u8]) -> Result<(&[u8], i64), FormatError> {
    let (rest, time) =
        bytes.split_last_chunk().ok_or_else(|| invalid("too short for a windowed key"))?;
    Ok((rest, i64::from_be_bytes(*time)))
}

/// A [`Format`] with its type erased. Cheap to clone.
#[derive(Clone)]
pub struct AnyFormat {
    format: Arc<dyn ErasedFormat>,
    type_id: TypeId,
    type_name: &'static str,
}

trait ErasedFormat: Send + Sync {
    fn encode(
        &self,
        field: Field<'_>,
        value: &dyn Any,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError>;
    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<Value, FormatError>;
    fn unpartitioned_suffix(&self) -> usize;
}

struct Erased<T, F>(F, PhantomData<fn(T) -> T>);

impl<T: Data, F: Format<T>> ErasedFormat for Erased<T, F> {
    fn encode(
        &self,
        field: Field<'_>,
        value: &dyn Any,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        let value = value
            .downcast_ref()
            .ok_or_else(|| invalid(format!("expected {}", type_name::<T>())))?;
        self.0.encode(field, value, out)
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<Value, FormatError> {
        self.0.decode(field, bytes).map(Value::new)
    }

    fn unpartitioned_suffix(&self) -> usize {
        self.0.unpartitioned_suffix()
    }
}

impl AnyFormat {
    /// Wraps a typed format in a type-erased one.
    pub fn new<T: Data>(format: impl Format<T>) -> AnyFormat {
        let format = Arc::new(Erased(format, PhantomData));
        AnyFormat { format, type_id: TypeId::of::<T>(), type_name: type_name::<T>() }
    }

    pub(crate) fn raw() -> AnyFormat {
        AnyFormat::new(Bytes)
    }

    pub(crate) fn is_for(&self, type_id: TypeId) -> bool {
        self.type_id == type_id
    }

    /// Returns an error unless this format is for the type `T`. `owner` is the store or topic name
    /// for the error message.
    pub(crate) fn expect<T: Data>(&self, part: Part, owner: &str) -> Result<()> {
        if self.is_for(TypeId::of::<T>()) {
            return Ok(());
        }
        let actual = self.type_name;
        let named = type_name::<T>();
        Err(Error::Usage(format!(
            "The {part}s of \"{owner}\" have the type {actual}, not {named}."
        )))
    }

    pub(crate) fn write(&self, field: Field<'_>, value: &dyn Any, out: &mut Vec<u8>) -> Result<()> {
        self.format.encode(field, value, out).map_err(|error| {
            Error::Format(format!(
                "A {} for {} cannot be serialized: {error}",
                field.part, field.topic
            ))
        })
    }

    pub(crate) fn to_vec(&self, field: Field<'_>, value: &dyn Any) -> Result<Vec<u8>> {
        let mut bytes = Vec::with_capacity(USUAL_FIELD_BYTES);
        self.write(field, value, &mut bytes).map(|()| bytes)
    }

    /// Deserializes bytes that the topology wrote itself, so a failure is fatal.
    pub(crate) fn read(&self, field: Field<'_>, bytes: &[u8]) -> Result<Value> {
        self.try_read(field, bytes).map_err(|error| {
            Error::Format(format!(
                "A {} of {} cannot be deserialized: {error}",
                field.part, field.topic
            ))
        })
    }

    pub(crate) fn try_read(&self, field: Field<'_>, bytes: &[u8]) -> Result<Value, FormatError> {
        self.format.decode(field, bytes)
    }

    pub(crate) fn key_suffix(&self) -> usize {
        self.format.unpartitioned_suffix()
    }
}

/// Adapts a type-erased serialization format to the typed `Format<T>` trait, so that a typed format
/// such as that of windowed keys can wrap it.
pub(crate) struct Retyped(pub AnyFormat);

impl<T: Data> Format<T> for Retyped {
    fn encode(&self, field: Field<'_>, value: &T, out: &mut Vec<u8>) -> Result<(), FormatError> {
        self.0.format.encode(field, value, out)
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<T, FormatError> {
        self.0.try_read(field, bytes).map(Value::take)
    }
}

/// The formats of the keys and values of one topic or store.
#[derive(Clone)]
pub struct Formats {
    /// The key format.
    pub key: AnyFormat,
    /// The value format.
    pub value: AnyFormat,
}

impl Formats {
    pub(crate) fn raw() -> Formats {
        Formats { key: AnyFormat::raw(), value: AnyFormat::raw() }
    }
}

/// Functions that combine a key of type `K` and a window into a `Windowed<K>`, and split it again,
/// for operators that do not know `K` at compile time.
#[derive(Clone, Copy)]
pub struct WindowedKeys {
    pub(crate) join: fn(Value, Window) -> Value,
    pub(crate) split: fn(&Value) -> (&dyn std::any::Any, Window),
    /// Builds the windowed key format from the key format and the window size, which is `None` for
    /// sessions.
    pub(crate) format: fn(AnyFormat, Option<i64>) -> AnyFormat,
}

impl WindowedKeys {
    /// The conversions between keys of type `K` and `Windowed<K>`.
    pub fn of<K: Data>() -> WindowedKeys {
        WindowedKeys {
            join: |key, window| Value::new(Windowed { key: key.take::<K>(), window }),
            split: |key| {
                let windowed = key.get::<Windowed<K>>();
                (&windowed.key, windowed.window)
            },
            format: |key, size_ms| match size_ms {
                Some(size_ms) => AnyFormat::new::<Windowed<K>>(TimeWindowed::new(
                    Retyped(key),
                    millis(size_ms as u64),
                )),
                None => AnyFormat::new::<Windowed<K>>(SessionWindowed(Retyped(key))),
            },
        }
    }
}
