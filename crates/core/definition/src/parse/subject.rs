//! Our kind `Subject`: the latest schema of a subject, and its compatibility level.

use super::Resource;
use crate::model::{Reference, SchemaSource, Subject};
use crate::yaml::{Node, Result};

const TYPES: [&str; 3] = ["AVRO", "JSON", "PROTOBUF"];
const LEVELS: [&str; 7] = [
    "NONE",
    "BACKWARD",
    "BACKWARD_TRANSITIVE",
    "FORWARD",
    "FORWARD_TRANSITIVE",
    "FULL",
    "FULL_TRANSITIVE",
];

pub(super) fn read(resource: &Resource<'_>) -> Result<Subject> {
    let fields = ["compatibility", "type", "schema", "schemaFile", "references"];
    let spec = resource.spec.with_fields(&fields)?;

    let text = spec.optional("schema", Node::name_text)?;
    let schema = match (text, spec.optional("schemaFile", Node::name_text)?) {
        (Some(_), Some(_)) => return Err(spec.invalid("Give either schema or schemaFile.")),
        (text, file) => text.map(SchemaSource::Text).or(file.map(SchemaSource::File)),
    };
    if schema.is_none()
        && let Some(field) = spec.get("type").or(spec.get("references"))
    {
        return Err(field.invalid(format!("{} needs schema or schemaFile.", field.name)));
    }

    let schema_type = match spec.optional("type", |it| it.choice(&TYPES.map(|it| (it, it))))? {
        Some(name) => name,
        None => implied_type(schema.as_ref()).ok_or_else(|| {
            spec.invalid(format!("spec lacks the field type: {}.", TYPES.join(", ")))
        })?,
    };

    let level = spec.optional("compatibility", |it| it.choice(&LEVELS.map(|it| (it, it))))?;
    let references = spec.optional("references", Node::items)?.unwrap_or_default();
    Ok(Subject {
        place: resource.place.clone(),
        compatibility: level.map(str::to_owned),
        schema_type: schema_type.to_owned(),
        schema,
        references: references.iter().map(reference).collect::<Result<_>>()?,
    })
}

/// The type that a file's extension shows. Both Avro and JSON Schema can be in a `.json` file.
fn implied_type(schema: Option<&SchemaSource>) -> Option<&'static str> {
    match schema {
        None => Some("AVRO"),
        Some(SchemaSource::Text(_)) => None,
        Some(SchemaSource::File(path)) => match &*path.rsplit('.').next()?.to_ascii_lowercase() {
            "avsc" => Some("AVRO"),
            "proto" => Some("PROTOBUF"),
            _ => None,
        },
    }
}

fn reference(node: &Node) -> Result<Reference> {
    node.with_fields(&["name", "subject", "version"])?;

    Ok(Reference {
        name: node.require("name")?.name_text()?,
        subject: node.require("subject")?.name_text()?,
        version: node.optional("version", Node::count)?,
    })
}
