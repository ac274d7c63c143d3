//! Represents a record's headers as one Connect value: an array of structs with `key` and `value`
//! fields, as in Confluent's connector. A `binary` field marks base64-encoded values.

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use headwater_connect_data::java::literal_text;
use headwater_connect_data::{
    ConnectError, Header, Result, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
};

static HEADER: LazyLock<Schema> = LazyLock::new(|| {
    SchemaBuilder::structure()
        .field("key", Schema::string())
        .field("value", Schema::optional(SchemaType::String))
        .field("binary", Schema::required(SchemaType::Boolean))
        .build()
});
pub(crate) static SCHEMA: LazyLock<Schema> =
    LazyLock::new(|| SchemaBuilder::array(HEADER.clone()).build());

pub(crate) fn to_value(headers: &[Header]) -> Value {
    let item = |header: &Header| {
        let (text, is_binary) = match &header.value.value {
            Value::Null => (None, false),
            Value::Bytes(bytes) => (Some(STANDARD.encode(bytes)), true),
            other => (Some(literal_text(other)), false),
        };
        let fields = vec![header.key.clone().into(), text.into(), is_binary.into()];
        Value::from(Struct::from_values(HEADER.clone(), fields))
    };
    Value::Array(headers.iter().map(item).collect())
}

pub(crate) fn from_value(value: &Value) -> Result<Vec<Header>> {
    let header = |item: &Value| {
        let value = match (item.get("value")?.as_str(), item.get("binary")?.as_bool()?) {
            (None, _) => SchemaAndValue::NULL,
            (Some(text), false) => SchemaAndValue::string(text),
            (Some(text), true) => SchemaAndValue::new(
                Schema::required(SchemaType::Bytes),
                STANDARD.decode(text).ok()?,
            ),
        };
        Some(Header::new(item.get("key")?.as_str()?, value))
    };
    let headers =
        if let Value::Array(items) = value { items.iter().map(header).collect() } else { None };
    headers
        .ok_or_else(|| ConnectError::data("The headers are not an array of key, value and binary"))
}
