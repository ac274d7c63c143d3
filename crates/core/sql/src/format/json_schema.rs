//! JSON Schema to a type and back, with the annotations of Kafka Connect.

use super::registry::Expansion;
use super::tree::Tree;
use crate::types::{Field, Type};

const CONNECT_TYPES: &str = "org.apache.kafka.connect.data.";

/// Converts a JSON Schema to a SQL type. A schema without a single type, such as a union or an external reference, becomes a STRING
/// that holds the JSON.
pub(super) fn to_type(root: &Tree, schema: &Tree, expansion: &mut Expansion) -> Option<Type> {
    expansion.expand(std::ptr::from_ref(schema).addr(), |expansion| {
        if let Some(path) = schema.get("$ref").text().strip_prefix('#') {
            return to_type(root, path.split('/').skip(1).fold(root, Tree::get), expansion);
        }
        let branches = ["oneOf", "anyOf", "allOf"].iter().flat_map(|keyword| schema.get(keyword).items());
        if let [only] = branches.filter(|branch| branch.get("type").text() != "null").collect::<Vec<_>>()[..]
        {
            return to_type(root, only, expansion);
        }
        let names: Vec<&str> =
            schema.get("type").items().iter().map(Tree::text).filter(|name| *name != "null").collect();
        let name = if let [only] = names[..] { only } else { schema.get("type").text() };
        let logical = schema.get("title").text().strip_prefix(CONNECT_TYPES).unwrap_or_default();
        Some(match (name, logical, schema.get("connect.type").text()) {
            (_, "Date", _) => Type::Date,
            (_, "Time", _) => Type::Time,
            (_, "Timestamp", _) => Type::Timestamp,
            (_, "Decimal", _) => {
                let parameter = |name| schema.get("connect.parameters").get(name).number();
                Type::decimal(
                    parameter("connect.decimal.precision").unwrap_or(64),
                    parameter("scale").unwrap_or(0),
                )
            }
            ("boolean", ..) => Type::Boolean,
            ("integer", _, "int8" | "int16" | "int32") => Type::Integer,
            ("integer", ..) => Type::BigInt,
            ("number", ..) => Type::Double,
            ("string", _, "bytes") => Type::Bytes,
            ("array", _, "map") => Type::map(
                Type::String,
                to_type(root, schema.get("items").get("properties").get("value"), expansion)?,
            ),
            ("array", ..) => Type::array(to_type(root, schema.get("items"), expansion)?),
            ("object" | "", ..) if !schema.get("properties").members().is_empty() => {
                let mut properties: Vec<_> = schema.get("properties").members().iter().collect();
                properties.sort_by_key(|(_, property)| property.get("connect.index").number());
                let field = |(name, property): &(String, Tree)| {
                    Some(Field::new(name, to_type(root, property, expansion)?))
                };
                Type::Struct(properties.into_iter().filter_map(field).collect())
            }
            ("object", ..) => {
                Type::map(Type::String, to_type(root, schema.get("additionalProperties"), expansion)?)
            }
            _ => Type::String,
        })
    })
}

pub(super) fn derive(ty: &Type) -> String {
    format!("{{{}}}", keywords(ty))
}

fn nullable(ty: &Type) -> String {
    format!(r#""oneOf":[{{"type":"null"}},{}]"#, derive(ty))
}

fn keywords(ty: &Type) -> String {
    let simple = |json: &str, connect: &str| format!(r#""type":"{json}","connect.type":"{connect}""#);
    let logical =
        |name: &str, base: String| format!(r#"{base},"title":"{CONNECT_TYPES}{name}","connect.version":1"#);
    match ty {
        Type::Boolean => r#""type":"boolean""#.to_owned(),
        Type::String | Type::Null => r#""type":"string""#.to_owned(),
        Type::Integer => simple("integer", "int32"),
        Type::BigInt => simple("integer", "int64"),
        Type::Double => simple("number", "float64"),
        Type::Bytes => simple("string", "bytes"),
        Type::Date => logical("Date", simple("integer", "int32")),
        Type::Time => logical("Time", simple("integer", "int32")),
        Type::Timestamp => logical("Timestamp", simple("integer", "int64")),
        Type::Decimal { precision, scale } => {
            let parameters = format!(r#"{{"scale":"{scale}","connect.decimal.precision":"{precision}"}}"#);
            format!(r#"{},"connect.parameters":{parameters}"#, logical("Decimal", simple("number", "bytes")))
        }
        Type::Array(item) => format!(r#""type":"array","items":{{{}}}"#, nullable(item)),
        Type::Map(_, value) => {
            format!(r#"{},"additionalProperties":{{{}}}"#, simple("object", "map"), nullable(value))
        }
        Type::Struct(fields) => {
            let property = |(index, field): (usize, &Field)| {
                format!(
                    r#"{}:{{"connect.index":{index},{}}}"#,
                    serde_json::Value::from(&*field.name),
                    nullable(&field.ty)
                )
            };
            format!(
                r#""type":"object","properties":{{{}}}"#,
                fields.iter().enumerate().map(property).collect::<Vec<_>>().join(",")
            )
        }
    }
}
