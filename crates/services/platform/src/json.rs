//! Converts HTTP bodies to and from JSON values, and defines the error response body that the
//! services share.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// An error response of Connect or the registry. Those of the SQL service have further fields.
#[derive(Debug, Serialize, Deserialize)]
pub struct ErrorBody {
    #[serde(default, deserialize_with = "default_if_invalid")]
    pub error_code: u32,
    pub message: String,
}

/// The message of an error response, if the body has one.
pub fn error_message(body: &Value) -> Option<String> {
    from_object::<ErrorBody>(body).map(|error| error.message)
}

/// Reads a struct only from a JSON object. serde alone also accepts an array of the fields' values.
pub fn from_object<T: DeserializeOwned>(value: &Value) -> Option<T> {
    value.as_object().and_then(|_| T::deserialize(value).ok())
}

/// Converts an HTTP body to a JSON value whose objects are serialized with sorted keys.
pub fn to_sorted(body: &impl Serialize) -> Value {
    serde_json::to_value(body).expect("bodies have only strings as map keys")
}

/// Reads a field of the wrong type as an absent one.
pub(crate) fn default_if_invalid<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    input: D,
) -> Result<T, D::Error> {
    Ok(T::deserialize(&Value::deserialize(input)?).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_error_message_is_read_from_any_object_but_not_from_an_array() {
        assert_eq!(error_message(&json!({"message": "a", "url": "/"})).as_deref(), Some("a"));
        assert_eq!(
            error_message(&json!({"message": "a", "error_code": "b"})).as_deref(),
            Some("a")
        );
        assert_eq!(error_message(&json!([404, "a"])), None);
    }
}
