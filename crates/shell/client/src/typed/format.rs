//! Formats of keys and values, those of Kafka's own serializers among them.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// Why a value does not fit a format.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unfit(pub String);

/// Turns values into the bytes of a key or a value.
pub trait Serializer<T: ?Sized> {
    /// Serializes `value` for a record of `topic`.
    ///
    /// # Errors
    /// The format cannot represent the value.
    fn serialize(&self, topic: &str, value: &T) -> Result<Vec<u8>, Unfit>;
}

/// Decodes the bytes of a key or a value. It is not called for null, which becomes `None`.
pub trait Deserializer<T> {
    /// Deserializes `bytes` from a record of `topic`.
    ///
    /// # Errors
    /// The bytes are not valid in this format.
    fn deserialize(&self, topic: &str, bytes: &[u8]) -> Result<T, Unfit>;
}

/// A format that both serializes and deserializes.
pub trait Format<T>: Serializer<T> + Deserializer<T> + Send + Sync {}

impl<T, F: Serializer<T> + Deserializer<T> + Send + Sync> Format<T> for F {}

/// The format that passes bytes through unchanged, like Kafka's `ByteArraySerializer`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bytes;

impl Serializer<Vec<u8>> for Bytes {
    fn serialize(&self, _: &str, value: &Vec<u8>) -> Result<Vec<u8>, Unfit> {
        Ok(value.clone())
    }
}

impl Serializer<[u8]> for Bytes {
    fn serialize(&self, _: &str, value: &[u8]) -> Result<Vec<u8>, Unfit> {
        Ok(value.to_vec())
    }
}

impl Deserializer<Vec<u8>> for Bytes {
    fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<Vec<u8>, Unfit> {
        Ok(bytes.to_vec())
    }
}

/// Serializes strings as UTF-8, like `StringSerializer`. Deserializing invalid UTF-8 fails; use
/// [`LossyText`] to accept it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Text;

impl Serializer<String> for Text {
    fn serialize(&self, _: &str, value: &String) -> Result<Vec<u8>, Unfit> {
        Ok(value.clone().into_bytes())
    }
}

impl Serializer<str> for Text {
    fn serialize(&self, _: &str, value: &str) -> Result<Vec<u8>, Unfit> {
        Ok(value.as_bytes().to_vec())
    }
}

impl Deserializer<String> for Text {
    fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<String, Unfit> {
        std::str::from_utf8(bytes).map(str::to_owned).map_err(|error| Unfit(error.to_string()))
    }
}

/// As [`Text`], but invalid UTF-8 is read as replacement characters, like `StringDeserializer`.
#[derive(Clone, Copy, Debug, Default)]
pub struct LossyText;

impl Serializer<String> for LossyText {
    fn serialize(&self, topic: &str, value: &String) -> Result<Vec<u8>, Unfit> {
        Text.serialize(topic, value)
    }
}

impl Deserializer<String> for LossyText {
    fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<String, Unfit> {
        Ok(String::from_utf8_lossy(bytes).into_owned())
    }
}

/// Serializes `i16`, `i32`, `i64`, `f32` and `f64` in big-endian order, and `bool` as one byte,
/// like Java's `ShortSerializer`, `IntegerSerializer`, `LongSerializer`, `FloatSerializer`,
/// `DoubleSerializer` and `BooleanSerializer`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Number;

fn wrong_size(name: &str, size: usize) -> Unfit {
    Unfit(format!("Size of data received by {name} is not {size}"))
}

macro_rules! numbers {
    ($($kind:ty, $name:literal;)*) => {$(
        impl Serializer<$kind> for Number {
            fn serialize(&self, _: &str, value: &$kind) -> Result<Vec<u8>, Unfit> {
                Ok(value.to_be_bytes().to_vec())
            }
        }

        impl Deserializer<$kind> for Number {
            fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<$kind, Unfit> {
                let bytes = bytes.try_into().map_err(|_| wrong_size($name, size_of::<$kind>()))?;
                Ok(<$kind>::from_be_bytes(bytes))
            }
        }
    )*};
}

numbers! {
    i16, "ShortDeserializer";
    i32, "IntegerDeserializer";
    i64, "LongDeserializer";
    f32, "FloatDeserializer";
    f64, "DoubleDeserializer";
}

impl Serializer<bool> for Number {
    fn serialize(&self, _: &str, value: &bool) -> Result<Vec<u8>, Unfit> {
        Ok(vec![u8::from(*value)])
    }
}

impl Deserializer<bool> for Number {
    fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<bool, Unfit> {
        match bytes {
            [0] => Ok(false),
            [1] => Ok(true),
            [other] => {
                Err(Unfit(format!("Unexpected byte received by BooleanDeserializer: {other}")))
            }
            _ => Err(wrong_size("BooleanDeserializer", 1)),
        }
    }
}

/// JSON, for any type that serde can serialize and deserialize.
#[derive(Clone, Copy, Debug, Default)]
pub struct Json;

impl<T: Serialize + ?Sized> Serializer<T> for Json {
    fn serialize(&self, _: &str, value: &T) -> Result<Vec<u8>, Unfit> {
        serde_json::to_vec(value).map_err(|error| Unfit(error.to_string()))
    }
}

impl<T: DeserializeOwned> Deserializer<T> for Json {
    fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<T, Unfit> {
        serde_json::from_slice(bytes).map_err(|error| Unfit(error.to_string()))
    }
}
