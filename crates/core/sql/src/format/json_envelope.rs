//! Kafka Connect's JSON envelope, `{"schema": …, "payload": …}`, which its JsonConverter writes by
//! default.

use serde::Deserialize;
use serde_json::value::RawValue;

use super::json_logical::JsonShape;
use super::logical::Logical;
use crate::limits::MAX_TYPE_DEPTH;
use crate::types::{Field, Type};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Envelope<'a> {
    #[serde(borrow)]
    pub schema: &'a RawValue,
    #[serde(borrow)]
    pub payload: &'a RawValue,
}

impl<'a> Envelope<'a> {
    /// A quick test that every envelope passes, and nearly no other record.
    #[inline]
    pub fn may_be(bytes: &[u8]) -> bool {
        bytes.trim_ascii_start().strip_prefix(b"{").is_some_and(|members| {
            let first = members.trim_ascii_start();
            first.starts_with(b"\"schema\"") || first.starts_with(b"\"payload\"")
        })
    }

    pub fn parse(text: &'a str) -> Option<Envelope<'a>> {
        Envelope::may_be(text.as_bytes()).then(|| serde_json::from_str(text).ok())?
    }

    /// Whether a column has the name of one of the envelope's own members.
    pub fn has_member(column: &str) -> bool {
        column.eq_ignore_ascii_case("schema") || column.eq_ignore_ascii_case("payload")
    }

    /// The payload's schema, which has no fields if it is null. `None` if the member is anything
    /// else, so that the record only resembles an envelope.
    pub fn connect_schema(&self) -> Option<ConnectSchema> {
        serde_json::from_str::<Option<_>>(self.schema.get()).ok().map(Option::unwrap_or_default)
    }
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum ConnectType {
    Int8,
    Int16,
    Int32,
    Int64,
    Float,
    Double,
    Boolean,
    #[default]
    String,
    Bytes,
    Array,
    Map,
    Struct,
}

#[derive(Default, Deserialize)]
pub(crate) struct ConnectSchema {
    #[serde(rename = "type")]
    kind: ConnectType,
    name: Option<String>,
    #[serde(default)]
    parameters: Parameters,
    /// The name of the struct's field that has this schema.
    #[serde(default)]
    field: String,
    #[serde(default)]
    fields: Vec<ConnectSchema>,
    items: Option<Box<ConnectSchema>>,
    values: Option<Box<ConnectSchema>>,
}

#[derive(Default, Deserialize)]
struct Parameters {
    scale: Option<String>,
    #[serde(rename = "connect.decimal.precision")]
    precision: Option<String>,
}

impl ConnectSchema {
    /// The SQL type that the same Connect schema has in the formats with a registry.
    pub fn to_type(&self) -> Type {
        self.type_at(0)
    }

    fn type_at(&self, depth: usize) -> Type {
        let inner = |schema: Option<&ConnectSchema>| {
            schema.map_or(Type::String, |schema| schema.type_at(depth + 1))
        };
        let is_connects = self.name.as_ref().is_some_and(|name| name.starts_with("org.apache."));

        match (self.kind, self.logical().filter(|_| is_connects)) {
            _ if depth >= MAX_TYPE_DEPTH => Type::String,
            (_, Some(Logical::Date)) => Type::Date,
            (_, Some(Logical::Time { .. })) => Type::Time,
            (_, Some(Logical::Timestamp { .. })) => Type::Timestamp,
            (_, Some(Logical::Decimal { scale })) => {
                let precision = self.parameters.precision.as_ref().and_then(|it| it.parse().ok());
                Type::stored_decimal(precision, scale)
            }
            (ConnectType::Int8 | ConnectType::Int16 | ConnectType::Int32, _) => Type::Integer,
            (ConnectType::Int64, _) => Type::BigInt,
            (ConnectType::Float | ConnectType::Double, _) => Type::Double,
            (ConnectType::Boolean, _) => Type::Boolean,
            (ConnectType::String, _) => Type::String,
            (ConnectType::Bytes, _) => Type::Bytes,
            (ConnectType::Array, _) => Type::array(inner(self.items())),
            (ConnectType::Map, _) => Type::map(Type::String, inner(self.values())),
            (ConnectType::Struct, _) => Type::Struct(
                self.fields.iter().map(|it| Field::new(&it.field, inner(Some(it)))).collect(),
            ),
        }
    }
}

impl<'a> JsonShape<'a> for &'a ConnectSchema {
    fn logical(self) -> Option<Logical> {
        let scale = self.parameters.scale.as_ref().and_then(|scale| scale.parse().ok());
        Logical::named(self.name.as_ref()?, scale)
    }

    fn fields(self) -> Vec<(&'a str, Self)> {
        self.fields.iter().map(|field| (field.field.as_str(), field)).collect()
    }

    fn items(self) -> Option<Self> {
        self.items.as_deref()
    }

    fn values(self) -> Option<Self> {
        self.values.as_deref()
    }
}
