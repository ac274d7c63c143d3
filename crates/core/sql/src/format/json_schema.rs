//! JSON Schema to a type and back, with the annotations of Kafka Connect.

use headwater_schema::{JsonObject, JsonValue};

use super::json_logical::JsonShape;
use super::logical::Logical;
use super::registry::Expansion;
use crate::limits::MAX_TYPE_DEPTH;
use crate::types::{Field, Type};

const CONNECT_TYPES: &str = "org.apache.kafka.connect.data.";

/// Converts a JSON Schema to a SQL type. A schema without a single type, such as a union or an
/// external reference, becomes a STRING that holds the JSON.
pub(super) fn to_type(
    root: &JsonValue,
    schema: &JsonValue,
    expansion: &mut Expansion,
) -> Option<Type> {
    expansion.expand(std::ptr::from_ref(schema).addr(), |expansion| {
        if let Some(target) = alias_of(root, schema) {
            return to_type(root, target, expansion);
        }

        let names: Vec<&str> = items(schema, "type")
            .iter()
            .map(|it| it.as_str().unwrap_or_default())
            .filter(|name| *name != "null")
            .collect();
        let name = if let [only] = names[..] { only } else { text(schema, "type") };
        let properties = member(schema, "properties").as_object();

        Some(match (name, logical_type(schema), text(schema, "connect.type")) {
            (_, "Date", _) => Type::Date,
            (_, "Time", _) => Type::Time,
            (_, "Timestamp", _) => Type::Timestamp,
            (_, "Decimal", _) => Type::stored_decimal(
                number(member(schema, "connect.parameters"), "connect.decimal.precision"),
                scale(schema).unwrap_or(0),
            ),
            ("boolean", ..) => Type::Boolean,
            ("integer", _, "int8" | "int16" | "int32") => Type::Integer,
            ("integer", ..) => Type::BigInt,
            ("number", ..) => Type::Double,
            ("string", _, "bytes") => Type::Bytes,
            ("array", _, "map") => Type::map(
                Type::String,
                to_type(
                    root,
                    ["items", "properties", "value"].into_iter().fold(schema, member),
                    expansion,
                )?,
            ),
            ("array", ..) => Type::array(to_type(root, member(schema, "items"), expansion)?),
            ("object" | "", ..) if properties.is_some_and(|it| !it.is_empty()) => {
                let mut properties: Vec<_> =
                    properties.into_iter().flat_map(JsonObject::iter).collect();
                properties.sort_by_key(|(_, property)| number(property, "connect.index"));
                let field = |(name, property): (&str, &JsonValue)| {
                    Some(Field::new(name, to_type(root, property, expansion)?))
                };
                Type::Struct(properties.into_iter().filter_map(field).collect())
            }
            ("object", ..) => Type::map(
                Type::String,
                to_type(root, member(schema, "additionalProperties"), expansion)?,
            ),
            _ => Type::String,
        })
    })
}

/// The target of a local `$ref`, or the only non-null branch of a union. `None` for any other
/// schema.
fn alias_of<'a>(root: &'a JsonValue, schema: &'a JsonValue) -> Option<&'a JsonValue> {
    if let Some(path) = text(schema, "$ref").strip_prefix('#') {
        return Some(path.split('/').skip(1).fold(root, member));
    }
    let branches = ["oneOf", "anyOf", "allOf"].iter().flat_map(|keyword| items(schema, keyword));
    let mut branches = branches.filter(|branch| text(branch, "type") != "null");
    branches.next().filter(|_| branches.next().is_none())
}

/// Follows references and nullable unions. The number of steps is limited, because references can
/// form a cycle.
fn resolve<'a>(root: &'a JsonValue, schema: &'a JsonValue) -> &'a JsonValue {
    let aliases = std::iter::successors(Some(schema), |schema| alias_of(root, schema));
    aliases.take(3 * MAX_TYPE_DEPTH).last().unwrap_or(schema)
}

fn logical_type(schema: &JsonValue) -> &str {
    text(schema, "title").strip_prefix(CONNECT_TYPES).unwrap_or_default()
}

fn scale(schema: &JsonValue) -> Option<i64> {
    let parameters = member(schema, "connect.parameters");
    member(parameters, "scale").as_integer().or_else(|| text(parameters, "scale").parse().ok())
}

/// A part of a JSON Schema, after its references and nullable unions.
#[derive(Clone, Copy)]
pub(crate) struct Subschema<'a> {
    root: &'a JsonValue,
    schema: &'a JsonValue,
}

impl<'a> Subschema<'a> {
    pub fn root(root: &'a JsonValue) -> Subschema<'a> {
        Subschema { root, schema: resolve(root, root) }
    }

    fn at(self, schema: &'a JsonValue) -> Subschema<'a> {
        Subschema { schema: resolve(self.root, schema), ..self }
    }
}

impl<'a> JsonShape<'a> for Subschema<'a> {
    fn logical(self) -> Option<Logical> {
        Logical::named(text(self.schema, "title"), scale(self.schema))
    }

    fn fields(self) -> Vec<(&'a str, Self)> {
        let properties = member(self.schema, "properties").as_object().into_iter();
        properties.flat_map(JsonObject::iter).map(|(name, it)| (name, self.at(it))).collect()
    }

    fn items(self) -> Option<Self> {
        Some(self.at(member(self.schema, "items")))
    }

    fn values(self) -> Option<Self> {
        Some(self.at(match text(self.schema, "type") {
            "array" => ["items", "properties", "value"].into_iter().fold(self.schema, member),
            _ => member(self.schema, "additionalProperties"),
        }))
    }
}

/// The member of an object, or JSON null if there is none.
fn member<'a>(object: &'a JsonValue, name: &str) -> &'a JsonValue {
    object.as_object().and_then(|object| object.get(name)).unwrap_or(&JsonValue::Null)
}

fn text<'a>(object: &'a JsonValue, name: &str) -> &'a str {
    member(object, name).as_str().unwrap_or_default()
}

fn items<'a>(object: &'a JsonValue, name: &str) -> &'a [JsonValue] {
    member(object, name).as_array().unwrap_or_default()
}

/// Reads the member `name` of a JSON object as an integer, which may also be written as a string.
fn number(object: &JsonValue, name: &str) -> Option<u32> {
    member(object, name).as_integer().or_else(|| text(object, name).parse().ok())
}

pub(super) fn derive(ty: &Type) -> String {
    format!("{{{}}}", keywords(ty))
}

fn nullable(ty: &Type) -> String {
    format!(r#""oneOf":[{{"type":"null"}},{}]"#, derive(ty))
}

fn keywords(ty: &Type) -> String {
    let simple =
        |json: &str, connect: &str| format!(r#""type":"{json}","connect.type":"{connect}""#);
    let logical = |name: &str, base: String| {
        format!(r#"{base},"title":"{CONNECT_TYPES}{name}","connect.version":1"#)
    };

    match ty {
        Type::Boolean => r#""type":"boolean""#.to_owned(),
        Type::String | Type::Null | Type::Postgres(_) => r#""type":"string""#.to_owned(),
        Type::Integer => simple("integer", "int32"),
        Type::BigInt => simple("integer", "int64"),
        Type::Double => simple("number", "float64"),
        Type::Bytes => simple("string", "bytes"),
        Type::Date => logical("Date", simple("integer", "int32")),
        Type::Time => logical("Time", simple("integer", "int32")),
        Type::Timestamp => logical("Timestamp", simple("integer", "int64")),
        Type::Decimal { precision, scale } => {
            let parameters =
                format!(r#"{{"scale":"{scale}","connect.decimal.precision":"{precision}"}}"#);
            format!(
                r#"{},"connect.parameters":{parameters}"#,
                logical("Decimal", simple("number", "bytes"))
            )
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
