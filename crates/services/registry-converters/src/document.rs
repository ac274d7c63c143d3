//! Builds schema documents in JSON. They are represented as Connect values, because those preserve
//! the order of object members.

use headwater_connect_data::{ConnectError, Result, Schema, SchemaBuilder, Value, json};

/// A JSON object that is being built. Null members are left out.
#[derive(Default)]
#[must_use]
pub(crate) struct Object(Vec<(Value, Value)>);

impl Object {
    pub fn of_type(name: &str) -> Self {
        Self::default().with("type", name)
    }

    pub fn with(self, name: &str, value: impl Into<Value>) -> Self {
        let value = value.into();
        if value.is_null() { self } else { self.with_nullable(name, value) }
    }

    pub fn with_nullable(mut self, name: &str, value: Value) -> Self {
        self.0.push((name.into(), value));
        self
    }

    /// Adds the Connect schema's version and parameters to this JSON object, as `connect.version`
    /// and `connect.parameters`.
    pub fn with_connect_metadata(self, schema: &Schema) -> Self {
        let parameters: Vec<_> = schema
            .parameters()
            .iter()
            .map(|(key, value)| (key.as_str().into(), value.as_str().into()))
            .collect();
        self.with("connect.version", schema.version())
            .with("connect.parameters", (!parameters.is_empty()).then_some(Value::Map(parameters)))
    }
}

impl From<Object> for Value {
    fn from(object: Object) -> Self {
        Self::Map(object.0)
    }
}

pub(crate) fn print(document: &Value) -> Result<String> {
    let mut text = Vec::new();
    json::write(&mut text, None, document, json::Options::default())?;
    Ok(String::from_utf8(text).expect("JSON is UTF-8"))
}

pub(crate) fn parse(text: &str) -> Result<Value> {
    json::read(text, None, json::Options::default())
}

pub(crate) fn text<'a>(object: &'a Value, name: &str) -> Option<&'a str> {
    object.get(name)?.as_str()
}

pub(crate) fn integer(object: &Value, name: &str) -> Option<i32> {
    object.get(name)?.as_i64()?.try_into().ok()
}

/// The items of an array; empty for any other value.
pub(crate) fn items(value: Option<&Value>) -> &[Value] {
    if let Some(Value::Array(items)) = value { items } else { &[] }
}

/// The members of an object; empty for any other value.
pub(crate) fn members(value: Option<&Value>) -> impl Iterator<Item = (&str, &Value)> {
    let entries = if let Some(Value::Map(entries)) = value { &entries[..] } else { &[] };
    entries.iter().filter_map(|(key, value)| Some((key.as_str()?, value)))
}

/// Copies `connect.version` and `connect.parameters` from a JSON object to a Connect schema. The
/// inverse of [`Object::with_connect_metadata`].
pub(crate) fn read_connect_metadata(builder: SchemaBuilder, object: &Value) -> SchemaBuilder {
    let builder =
        integer(object, "connect.version").into_iter().fold(builder, SchemaBuilder::version);
    members(object.get("connect.parameters"))
        .fold(builder, |builder, (key, value)| builder.parameter(key, value.to_string()))
}

/// Bounds the expansion of a schema: a named type is expanded wherever it is used, so a short text
/// can describe a huge tree.
#[derive(Default)]
pub(crate) struct Expansion {
    /// The stack of named types whose definitions are being inlined, used to detect recursion and
    /// to limit the depth.
    open: Vec<String>,
    types: usize,
}

impl Expansion {
    const MAX_DEPTH: usize = 64;
    const MAX_TYPES: usize = 100_000;

    pub fn count_type(&mut self) -> Result<()> {
        self.types += 1;
        if self.types > Self::MAX_TYPES {
            return Err(ConnectError::data(format!(
                "It expands to more than {} types",
                Self::MAX_TYPES
            )));
        }
        Ok(())
    }

    /// Enters a nested type, rejecting recursion and excessive depth. `name` is empty for an
    /// anonymous type.
    pub fn enter(&mut self, name: &str) -> Result<()> {
        if !name.is_empty() && self.open.iter().any(|open| open == name) {
            return Err(ConnectError::data(format!(
                "The type {name} contains itself, which is not supported"
            )));
        }
        if self.open.len() == Self::MAX_DEPTH {
            return Err(ConnectError::data(format!("It has more than {} levels", Self::MAX_DEPTH)));
        }
        self.open.push(name.to_owned());
        self.count_type()
    }

    pub fn leave(&mut self) {
        self.open.pop();
    }
}
