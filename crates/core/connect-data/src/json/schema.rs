//! The `schema` member of `JsonConverter`'s envelope.

use serde_json::value::RawValue;

use super::write::write_list;
use super::{Members, Options, read, write, write_string};
use crate::{ConnectError, Result, Schema, SchemaBuilder, SchemaType};

const MAX_DEPTH: usize = 100;

/// The JSON type names, in the order of [`SchemaType`].
const TYPE_NAMES: [&str; 12] = [
    "int8", "int16", "int32", "int64", "float", "double", "boolean", "string", "bytes", "array",
    "map", "struct",
];

pub fn write_schema(out: &mut Vec<u8>, schema: Option<&Schema>, options: Options) -> Result<()> {
    match schema {
        Some(schema) => write_named(out, schema, None, options)?,
        None => out.extend_from_slice(b"null"),
    }
    Ok(())
}

/// Writes a comma and the name of the next object member.
fn member<'a>(out: &'a mut Vec<u8>, name: &str) -> &'a mut Vec<u8> {
    out.push(b',');
    write_string(out, name);
    out.push(b':');
    out
}

fn write_named(
    out: &mut Vec<u8>,
    schema: &Schema,
    field_name: Option<&str>,
    options: Options,
) -> Result<()> {
    out.extend_from_slice(b"{\"type\":");
    write_string(out, TYPE_NAMES[schema.schema_type() as usize]);
    match schema.schema_type() {
        SchemaType::Array => write_schema(member(out, "items"), schema.value_schema(), options)?,
        SchemaType::Map => {
            write_schema(member(out, "keys"), schema.key_schema(), options)?;
            write_schema(member(out, "values"), schema.value_schema(), options)?;
        }
        SchemaType::Struct => {
            write_list(member(out, "fields"), b"[]", schema.fields(), |out, field| {
                write_named(out, &field.schema, Some(&field.name), options)
            })?
        }
        _ => {}
    }

    write(member(out, "optional"), None, &schema.is_optional().into(), options)?;
    if let Some(name) = schema.name() {
        write_string(member(out, "name"), name);
    }
    if let Some(version) = schema.version() {
        write(member(out, "version"), None, &version.into(), options)?;
    }
    if let Some(doc) = schema.doc() {
        write_string(member(out, "doc"), doc);
    }

    if !schema.parameters().is_empty() {
        write_list(member(out, "parameters"), b"{}", schema.parameters(), |out, (key, value)| {
            write_string(out, key);
            out.push(b':');
            write_string(out, value);
            Ok(())
        })?;
    }
    if let Some(default) = schema.default_value() {
        write(member(out, "default"), Some(schema), default, options)?;
    }
    if let Some(name) = field_name {
        write_string(member(out, "field"), name);
    }

    out.push(b'}');
    Ok(())
}

/// Parses a schema from JSON; `None` for `null`.
pub fn read_schema(text: &str, options: Options) -> Result<Option<Schema>> {
    if text.trim() == "null" { Ok(None) } else { schema_of(&members(text)?, options, 0).map(Some) }
}

fn members(text: &str) -> Result<Members<'_>> {
    Members::parse(text)?.ok_or_else(|| ConnectError::data("Expected a JSON object in the schema"))
}

fn schema_of(json: &Members<'_>, options: Options, depth: usize) -> Result<Schema> {
    if depth > MAX_DEPTH {
        return Err(ConnectError::data(format!("The schema has more than {MAX_DEPTH} levels")));
    }
    let mut builder = builder_of(json, options, depth)?
        .optional_if(json.typed("optional").unwrap_or(false))
        .name_if(json.typed::<String>("name").as_deref());
    if let Some(version) = json.typed("version") {
        builder = builder.version(version);
    }
    if let Some(doc) = json.typed::<String>("doc") {
        builder = builder.doc(doc);
    }
    for (key, value) in json.typed::<Members<'_>>("parameters").iter().flat_map(Members::iter) {
        let value: String = serde_json::from_str(value)
            .map_err(|_| ConnectError::data("Schema parameters must have string values."))?;
        builder = builder.parameter(key, value);
    }
    let schema = builder.try_build()?;
    let Some(default) = json.get("default") else { return Ok(schema) };
    let default = read(default, Some(&schema), options)
        .map_err(|error| error.context("Invalid default value"))?;
    Ok(schema.to_builder().default_value(default).build())
}

fn builder_of(json: &Members<'_>, options: Options, depth: usize) -> Result<SchemaBuilder> {
    let name: String =
        json.typed("type").ok_or_else(|| ConnectError::data("Schema must contain 'type' field"))?;

    let nested = |member: &str| {
        let missing =
            || ConnectError::data(format!("The schema of type {name} has no \"{member}\""));
        schema_of(&members(json.get(member).ok_or_else(missing)?)?, options, depth + 1)
    };

    match name.as_str() {
        "array" => Ok(SchemaBuilder::array(nested("items")?)),
        "map" => Ok(SchemaBuilder::map(nested("keys")?, nested("values")?)),
        "struct" => {
            let fields: Option<Vec<&RawValue>> = json.typed("fields");
            let fields = fields.ok_or_else(|| {
                ConnectError::data("Struct schema's \"fields\" argument is not an array.")
            })?;
            fields.into_iter().try_fold(SchemaBuilder::structure(), |builder, field| {
                let field = members(field.get())?;
                let name = field.typed::<String>("field");
                let name = name.ok_or_else(|| {
                    ConnectError::data("Struct schema's field name not specified properly")
                })?;
                Ok(builder.field(name, schema_of(&field, options, depth + 1)?))
            })
        }
        _ => match TYPE_NAMES.iter().position(|known| *known == name) {
            Some(index) => Ok(SchemaBuilder::new(SchemaType::PRIMITIVES[index])),
            None => Err(ConnectError::data(format!("Unknown schema type: {name}"))),
        },
    }
}
