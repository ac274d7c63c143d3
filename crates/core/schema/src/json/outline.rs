//! Lists the properties of a JSON Schema and generates an example record. Only `$ref`s within the
//! same schema document are followed.

use crate::SchemaError;
use crate::outline::{Outline, OutlineField, Outliner, is_short, zero};
use crate::value::{self, Object, Value};

/// The maximum number of entries of a JSON Schema list, such as the alternatives of `oneOf`, that
/// the schema outline shows or expands.
const MAX_SHOWN: usize = 12;

pub(crate) fn outline(text: &str) -> Result<Outline, SchemaError> {
    let root = value::parse(text)?;
    let mut outliner = Outliner::default();
    let example = walk(&root, &root, &mut outliner);
    Ok(outliner.finish(&example.unwrap_or(Value::Null)))
}

fn list<'a>(schema: &'a Object, keyword: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    schema.get(keyword).and_then(Value::as_array).unwrap_or_default().iter().take(MAX_SHOWN)
}

fn alternatives(schema: &Object) -> impl Iterator<Item = &Value> {
    ["oneOf", "anyOf", "allOf"].into_iter().flat_map(|keyword| list(schema, keyword))
}

fn types(schema: &Object) -> impl Iterator<Item = &str> {
    schema.get_str("type").into_iter().chain(list(schema, "type").filter_map(Value::as_str))
}

fn walk(root: &Value, node: &Value, outliner: &mut Outliner) -> Option<Value> {
    let schema = node.as_object()?;
    outliner.expand(std::ptr::from_ref(node).addr(), |outliner| {
        let example = if let Some(pointer) = schema.get_str("$ref") {
            let mut segments = pointer.strip_prefix('#')?.split('/').skip(1);
            walk(
                root,
                segments.try_fold(root, |value, segment| value.as_object()?.get(segment))?,
                outliner,
            )
        } else if let Some(properties) = schema.get("properties").and_then(Value::as_object) {
            let member = |(name, it)| {
                outliner.field(name, || describe(it), |outliner| walk(root, it, outliner))
            };
            Some(Value::Object(properties.iter().filter_map(member).collect()))
        } else if let Some(items) = schema.get("items") {
            Some(Value::Array(walk(root, items, outliner).into_iter().collect()))
        } else {
            let examples: Vec<_> =
                alternatives(schema).filter_map(|it| walk(root, it, outliner)).collect();
            examples
                .into_iter()
                .chain(types(schema).map(|name| empty(name, schema)))
                .min_by_key(|it| *it == Value::Null)
        };

        let given = ["const", "default"].into_iter().filter_map(|keyword| schema.get(keyword));
        given
            .chain(list(schema, "examples"))
            .chain(list(schema, "enum"))
            .find(is_short)
            .cloned()
            .or(example)
    })
}

fn empty(type_name: &str, schema: &Object) -> Value {
    match type_name {
        "string" => "".into(),
        "integer" | "number" => {
            schema.get("minimum").filter(is_short).cloned().unwrap_or_else(zero)
        }
        "boolean" => Value::Bool(false),
        "array" => Value::Array(Vec::new()),
        "object" => Value::Object(Object::default()),
        _ => Value::Null,
    }
}

fn describe(node: &Value) -> OutlineField {
    let keyword = |name| node.as_object()?.get(name);
    let text = |name| keyword(name)?.as_str().map(str::to_owned);
    let logical_type = text("format");
    let default = keyword("default").map(Value::to_string);
    let doc = text("description");
    OutlineField {
        type_name: type_name(node),
        logical_type,
        default,
        doc,
        ..OutlineField::default()
    }
}

fn type_name(node: &Value) -> String {
    let Some(schema) = node.as_object() else { return "any".to_owned() };
    let names: Vec<_> = match (schema.get_str("$ref"), schema.get("items")) {
        (Some(pointer), _) => pointer.rsplit('/').take(1).map(str::to_owned).collect(),
        (_, Some(items)) => vec![format!("array<{}>", type_name(items))],
        _ if schema.get("enum").is_some() => list(schema, "enum").map(Value::to_string).collect(),
        _ => types(schema).map(str::to_owned).chain(alternatives(schema).map(type_name)).collect(),
    };
    if names.is_empty() { "any".to_owned() } else { names.join(" | ") }
}
