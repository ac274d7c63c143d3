//! The record that passes through connectors and transforms.

use std::sync::Arc;

use crate::{Schema, Struct, Value};

/// A key, a value or a header's value. The default is null without a schema.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SchemaAndValue {
    pub schema: Option<Schema>,
    pub value: Value,
}

impl SchemaAndValue {
    pub const NULL: Self = Self { schema: None, value: Value::Null };

    pub fn new(schema: Schema, value: impl Into<Value>) -> Self {
        Self { schema: Some(schema), value: value.into() }
    }

    pub fn schemaless(value: impl Into<Value>) -> Self {
        Self { schema: None, value: value.into() }
    }

    /// Creates a string value with a non-optional string schema.
    pub fn string(text: impl Into<Arc<str>>) -> Self {
        Self::new(Schema::string(), Value::String(text.into()))
    }
}

impl From<Struct> for SchemaAndValue {
    fn from(value: Struct) -> Self {
        Self::new(value.schema().clone(), value)
    }
}

/// A record header. A record may have several headers with the same key.
#[derive(Debug, Clone, PartialEq)]
pub struct Header {
    pub key: Arc<str>,
    pub value: SchemaAndValue,
}

impl Header {
    pub fn new(key: impl Into<Arc<str>>, value: SchemaAndValue) -> Self {
        Self { key: key.into(), value }
    }
}

/// The fields that source and sink records share. Transforms see only these.
#[derive(Debug, Clone, PartialEq)]
pub struct Record {
    pub topic: Arc<str>,
    /// The partition. A source connector leaves it empty to let the producer choose.
    pub partition: Option<i32>,
    /// The offset in the topic. Only sink records have one.
    pub offset: Option<i64>,
    pub timestamp_ms: Option<i64>,
    pub key: SchemaAndValue,
    pub value: SchemaAndValue,
    pub headers: Vec<Header>,
}

impl Record {
    /// A record without partition, offset, timestamp and headers.
    pub fn new(topic: impl Into<Arc<str>>, key: SchemaAndValue, value: SchemaAndValue) -> Self {
        let topic = topic.into();
        Self {
            topic,
            partition: None,
            offset: None,
            timestamp_ms: None,
            key,
            value,
            headers: Vec::new(),
        }
    }

    pub fn is_tombstone(&self) -> bool {
        self.value.value.is_null()
    }

    /// The last header with this key.
    pub fn header(&self, key: &str) -> Option<&SchemaAndValue> {
        self.headers.iter().rfind(|header| &*header.key == key).map(|header| &header.value)
    }
}
