//! Decides whether a schema of the target is that of an exported record.

use std::collections::BTreeSet;

use headwater_import::{SchemaDefinition, Schemas, checksum};
use headwater_serdes::{Frame, JsonOptions, RecordCodec, ResolvedSchema, SchemaType};

/// Whether `schema` and its references have the texts of the definition.
pub(crate) fn has_definition(
    schema: &ResolvedSchema,
    definition: &SchemaDefinition,
    schemas: &Schemas,
) -> bool {
    let mut dependencies = BTreeSet::new();
    let mut unvisited = Vec::from_iter(&definition.references);
    while let Some(reference) = unvisited.pop() {
        let referenced = schemas.get(&reference.label).expect("references resolve");
        if dependencies.insert((&reference.name, &referenced.schema)) {
            unvisited.extend(&referenced.references);
        }
    }

    schema.format().as_str() == definition.schema_type
        && schema.source().text == definition.schema
        && dependencies == schema.dependencies().iter().map(|(name, text)| (name, text)).collect()
}

/// Whether `schema` reads a key or value as `json`. The console and `consume` name Protobuf fields
/// differently.
pub(crate) fn gives_json(schema: &ResolvedSchema, frame: &Frame<'_>, json: &str) -> bool {
    let Some((codec, record)) = schema.codec().ok().and_then(|it| it.open(frame).ok()) else {
        return false;
    };

    let prints_json = [false, true].into_iter().any(|protobuf_declared_names| {
        let options = JsonOptions { protobuf_declared_names, ..JsonOptions::default() };
        let mut own = String::new();
        codec.clone().with_options(options).to_json(record, &mut own).is_ok()
            && (own == json || checksum(&own, &[]) == checksum(json, &[]))
    });
    prints_json || has_former_form(schema, &codec, record, json)
}

/// Whether `json` is the record in the form that stored exports may have, with some Avro decimals
/// as bytes and some dates as numbers. Connect's converter has written all schemas with such types.
fn has_former_form(
    schema: &ResolvedSchema,
    codec: &RecordCodec,
    record: &[u8],
    json: &str,
) -> bool {
    let mut encoded = Vec::new();
    schema.format() == SchemaType::Avro
        && schema.source().text.contains("\"connect.name\"")
        && codec.from_json(json, &mut encoded).is_ok()
        && encoded == record
}

/// Whether a key or value is valid. A JSON Schema also decodes records that are not.
pub(crate) fn accepts(schema: &ResolvedSchema, frame: &Frame<'_>) -> bool {
    let opened = schema.codec().ok().and_then(|it| it.open(frame).ok());
    opened.is_some_and(|(codec, record)| codec.validate(record).is_ok())
}
