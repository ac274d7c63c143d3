//! Lists the fields of an Avro schema, and builds an example record as JSON.

use super::records::needs_name;
use super::{AvroSchema, Field, NodeId, Primitive, Shape};
use crate::limits::Budget;
use crate::outline::{Outline, OutlineField, Outliner, is_short, zero};
use crate::value::Value;

/// The most symbols of an enum, or branches of a union, that a type's name shows.
const MAX_SHOWN: usize = 12;
const MAX_FIXED_BYTES: usize = 256;

pub(crate) fn outline(schema: &AvroSchema) -> Outline {
    let mut outliner = Outliner::default();
    let example = walk(schema, schema.root, &mut outliner);
    outliner.finish(&example.unwrap_or(Value::Null))
}

fn walk(schema: &AvroSchema, id: NodeId, outliner: &mut Outliner) -> Option<Value> {
    let logical_type = schema.nodes[id].properties.get_str("logicalType");
    outliner.expand(id, |outliner| {
        Some(match &schema.nodes[id].shape {
            _ if logical_type == Some("decimal") => zero(),
            Shape::Primitive(Primitive::Null) => Value::Null,
            Shape::Primitive(Primitive::Boolean) => Value::Bool(false),
            Shape::Primitive(Primitive::Bytes | Primitive::String) => "".into(),
            Shape::Primitive(_) => zero(),
            Shape::Fixed(size) => Value::String("0".repeat(*size.min(&MAX_FIXED_BYTES))),
            Shape::Enum { symbols, .. } => symbols.first()?.as_str().into(),
            Shape::Array(items) => {
                Value::Array(walk(schema, *items, outliner).into_iter().collect())
            }
            Shape::Map(values) => Value::Object(
                walk(schema, *values, outliner).map(|it| ("key", it)).into_iter().collect(),
            ),
            Shape::Union(branches) => {
                let shown = branches.iter().take(MAX_SHOWN).enumerate();
                let examples: Vec<_> = shown
                    .filter_map(|(index, id)| Some((index, walk(schema, *id, outliner)?)))
                    .collect();
                let (index, example) =
                    examples.into_iter().min_by_key(|(_, example)| *example == Value::Null)?;
                if schema.may_need_name(branches, index)
                    && needs_name(schema, branches, index, &example, &mut Budget::for_record(0, 0))
                {
                    Value::Object(
                        [(schema.nodes[branches[index]].branch_name(), example)]
                            .into_iter()
                            .collect(),
                    )
                } else {
                    example
                }
            }
            Shape::Record(record) => Value::Object(
                record.fields.iter().map_while(|it| field(schema, it, outliner)).collect(),
            ),
        })
    })
}

fn field(schema: &AvroSchema, field: &Field, outliner: &mut Outliner) -> Option<(String, Value)> {
    let describe = || OutlineField {
        type_name: type_name(schema, field.node),
        logical_type: logical_type(schema, field.node),
        default: field.default.as_ref().map(Value::to_string),
        doc: field.doc.clone(),
        ..OutlineField::default()
    };
    outliner.field(&field.name, describe, |outliner| {
        let example = walk(schema, field.node, outliner);
        let default = field
            .default
            .as_ref()
            .filter(|it| **it != Value::Null && logical_type(schema, field.node).is_none());
        default.filter(is_short).cloned().or(example).or(Some(Value::Null))
    })
}

fn type_name(schema: &AvroSchema, id: NodeId) -> String {
    let node = &schema.nodes[id];
    let name = node.naming.as_ref().map_or("", |naming| naming.name.simple());
    let shown = |mut names: Vec<String>, count: usize, separator| {
        names.extend((count > MAX_SHOWN).then(|| "…".to_owned()));
        names.join(separator)
    };
    match &node.shape {
        Shape::Primitive(primitive) => primitive.name().to_owned(),
        Shape::Array(items) => format!("array<{}>", type_name(schema, *items)),
        Shape::Map(values) => format!("map<{}>", type_name(schema, *values)),
        Shape::Union(branches) => shown(
            branches.iter().take(MAX_SHOWN).map(|it| type_name(schema, *it)).collect(),
            branches.len(),
            " | ",
        ),
        Shape::Enum { symbols, .. } => {
            format!(
                "enum {name} ({})",
                shown(symbols.iter().take(MAX_SHOWN).cloned().collect(), symbols.len(), ", ")
            )
        }
        Shape::Record(_) | Shape::Fixed(_) => name.to_owned(),
    }
}

fn logical_type(schema: &AvroSchema, id: NodeId) -> Option<String> {
    let node = &schema.nodes[id];
    if let Shape::Union(branches) = &node.shape {
        return branches.iter().find_map(|branch| logical_type(schema, *branch));
    }
    let number = |name| node.properties.get(name).and_then(Value::as_integer::<u32>).unwrap_or(0);
    Some(match node.properties.get_str("logicalType")? {
        "decimal" => format!("decimal({},{})", number("precision"), number("scale")),
        name => name.to_owned(),
    })
}
